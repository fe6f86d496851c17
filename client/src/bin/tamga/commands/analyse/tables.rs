//! Reads the tables that `tamga analyse` is given, with one form and mapping or by their own headings.

use super::args::{AnalyseTableArgs, TableLayoutArgs};
use crate::support::error::{Failure, invalid_file, library_error, read_error, usage_error};
use crate::support::protocol_tables::{read_form, read_mapping};
use crate::support::session::{Session, advance};
use std::cell::RefCell;
use std::collections::HashSet;
use std::io::BufReader;
use std::path::{Path, PathBuf};
use tamga_analysis::{AnalysisError, Dataset, TableDataset, TurnoutLines};
use tamga_author::election::FormFile;
use tamga_import::election::list_rows;
use tamga_import::protocols::{Mapping, ProtocolTable, Unlikely, read_corrected};
use tamga_words::Language;
use tamga_words::stations::station_key;
use tamga_workflows::Notice;
use tamga_workflows::table::{AnalysedTable, ColumnChoice, MAPPING_FILE, Role, RowProblem, TableReading, WantedVotes};

const BUFFER_BYTES: usize = 1 << 18;

/// A function that adds a table to a dataset as official protocols, machine protocols or observers' copies.
type AddTable = fn(&mut TableDataset, &ProtocolTable) -> Result<(), AnalysisError>;

struct TableSource<'a> {
    path: &'a Path,
    /// The sheet that was chosen for this table alone.
    sheet: Option<&'a str>,
    add: AddTable,
}

struct TableReader<'a> {
    layout: &'a TableLayoutArgs,
    /// The form and the mapping, if the user gave them.
    given: Option<(FormFile, Mapping)>,
    needs_votes: bool,
    has_several_tables: bool,
    /// The file that keeps the corrected columns.
    saved: Option<PathBuf>,
    readings: RefCell<Vec<TableReading>>,
    session: &'a Session,
}

impl<'a> TableReader<'a> {
    fn new(layout: &'a TableLayoutArgs, session: &'a Session) -> Result<Self, Failure> {
        let disk = &**session.disk();
        let mut given = None;
        if let (Some(form), Some(mapping)) = (&layout.form, &layout.mapping) {
            let form = read_form(disk, form)?;
            let mapping = read_mapping(disk, mapping, &form)?;
            given = Some((form, mapping));
        }
        Ok(Self {
            layout,
            given,
            needs_votes: true,
            has_several_tables: false,
            saved: None,
            readings: RefCell::default(),
            session,
        })
    }

    fn read(&self, source: &TableSource<'_>, wanted: WantedVotes<'_>) -> Result<(FormFile, ProtocolTable), Failure> {
        let Some((form, mapping)) = self.given.clone() else { return self.recognise(source, wanted) };
        let path = source.path;
        let mut file = self.layout.reading.prepare(path, None, &**self.session.disk())?;
        file.input.sheet = source.sheet.map(str::to_owned).or(file.input.sheet);
        if matches!(wanted, WantedVotes::Like(_)) {
            file.input.skipped_rows.clear();
        }
        let table = file.stream(self.session, |reader, input| {
            let bytes = reader.len_bytes().map_err(|error| read_error(path, error))?;
            let bar = self.session.progress("reading");
            let reader = BufReader::with_capacity(BUFFER_BYTES, reader);
            let table = read_corrected(reader, input, &form, &mapping, |done, _| advance(&bar, done, bytes));
            bar.finish_and_clear();
            table.map_err(|error| invalid_file(path, error))
        })?;
        describe_doubts(&table, self.session.language()).for_each(|line| file.print_notice(&line, self.session));
        file.save(self.session)?;
        Ok((form, table))
    }

    /// Recognises a table's columns, and tells the user which were taken for what.
    fn recognise(
        &self,
        source: &TableSource<'_>,
        wanted: WantedVotes<'_>,
    ) -> Result<(FormFile, ProtocolTable), Failure> {
        let Self { layout, session, .. } = *self;
        let mut file = layout.reading.read(source.path, self.saved.clone(), &**session.disk())?;
        file.input.mapping.empty_is_zero |= layout.empty_is_zero;
        let range = layout.candidate_columns.first_chunk().map(|[first, last]| format!("{first}..{last}"));
        let named = [
            (Role::Station, &layout.station_column),
            (Role::Region, &layout.region_column),
            (Role::District, &layout.district_column),
            (Role::Electorate, &layout.roll_column),
            (Role::Votes, &range),
        ];
        file.input
            .columns
            .extend(named.into_iter().filter_map(|(role, column)| Some(ColumnChoice::new(role, column.as_ref()?))));
        if let Some(sheet) = source.sheet {
            file.input.sheet = Some(sheet.to_owned());
        } else if self.has_several_tables {
            file.drop_needless_sheet();
        }
        if self.has_several_tables {
            file.input.drop_absent_choices();
        }
        if matches!(wanted, WantedVotes::Like(_)) {
            file.input.skipped_rows.clear();
        }
        let read = file.import(session, |input| AnalysedTable::read(input, wanted));
        let AnalysedTable { form, table, reading, problems } =
            read.map_err(|error| invalid_file(source.path, error))?;
        if self.needs_votes && table.candidates.is_empty() {
            return Err(usage_error!(
                "cli.no_candidate_columns",
                "{file}: no column looks like a candidate's votes: choose them with --candidate-columns",
                file = source.path.display()
            ));
        }
        let language = session.language();
        let lines = [reading.describe_notices(language), RowProblem::describe_all(&problems, language)].concat();
        lines.iter().for_each(|line| file.print_notice(line, session));
        self.readings.borrow_mut().push(reading);
        file.save(session)?;
        Ok((form, table))
    }

    /// Reads all tables into one dataset. The first table determines the column layout.
    fn build(
        &self,
        title: &str,
        lines: TurnoutLines<'_>,
        source: &TableSource<'_>,
        others: impl IntoIterator<Item = TableSource<'a>>,
    ) -> Result<Dataset, Failure> {
        let (form, mut first) =
            self.read(source, if self.needs_votes { WantedVotes::Any } else { WantedVotes::None })?;
        // Observers rarely type the territories, so tables are matched by the stations' numbers where possible.
        let is_matched_by_number = self.given.is_none() && has_unique_numbers(&first);
        let identify = |table: &mut ProtocolTable| {
            if is_matched_by_number {
                table.is_identifying = [false; 3];
            }
        };
        identify(&mut first);
        let mut dataset = TableDataset::new(title, &form.form, &first, lines).map_err(library_error)?;
        (source.add)(&mut dataset, &first).map_err(|error| invalid_file(source.path, error))?;
        let candidates = std::mem::take(&mut first.candidates);
        drop(first);
        for source in others {
            let (_, mut table) = self.read(&source, WantedVotes::Like(&candidates))?;
            identify(&mut table);
            (source.add)(&mut dataset, &table).map_err(|error| invalid_file(source.path, error))?;
        }
        Ok(dataset.build())
    }
}

/// Returns a line for each group of rows that was left out because the table puts it in doubt.
fn describe_doubts(table: &ProtocolTable, language: Language) -> impl Iterator<Item = String> {
    table.report.notices.iter().filter_map(move |notice| {
        let rows = list_rows(&notice.places.iter().map(|place| place.line).collect::<Vec<_>>());
        let rows = if notice.rows > notice.places.len() as u64 { rows + ", …" } else { rows };
        Some(language.translate_error(&match &notice.what {
            Unlikely::Unfinished { heading } => Notice::UnfinishedRows { heading: heading.clone(), rows },
            Unlikely::BelowOtherHeading { .. } => Notice::RowsInDoubt { rows },
            _ => return None,
        }))
    })
}

/// Returns whether no station's number occurs in two territories.
fn has_unique_numbers(table: &ProtocolTable) -> bool {
    let named = table.rows.iter().filter(|row| !row.station.is_empty());
    let places: HashSet<(String, usize)> = named.map(|row| (station_key(&row.station), row.area)).collect();
    places.iter().map(|(number, _)| number).collect::<HashSet<_>>().len() == places.len()
}

/// Reads the tables given on the command line: official protocols, machine protocols and observers' copies.
pub(super) fn read_dataset(
    arguments: &AnalyseTableArgs,
    session: &Session,
) -> Result<(Dataset, Vec<TableReading>), Failure> {
    let roles: [(_, _, AddTable); 3] = [
        (arguments.file.as_deref(), None, TableDataset::add_official),
        (arguments.machine.as_deref(), arguments.machine_sheet.as_deref(), TableDataset::add_machine),
        (arguments.report.copies.as_deref(), arguments.copies_sheet.as_deref(), TableDataset::add_copies),
    ];
    let mut tables =
        roles.into_iter().filter_map(|(path, sheet, add)| Some(TableSource { path: path?, sheet, add })).peekable();
    let first = tables.next().ok_or_else(|| library_error(AnalysisError::NoFigures))?;
    let file_name = first.path.file_name().unwrap_or_default().to_string_lossy();
    let title = arguments.title.as_deref().unwrap_or(&file_name);
    let lines = TurnoutLines { voters: arguments.voters_line.as_deref(), visitors: arguments.visitors_line.as_deref() };
    let reader = TableReader {
        has_several_tables: tables.peek().is_some(),
        saved: Some(arguments.report.out.join(MAPPING_FILE)),
        ..TableReader::new(&arguments.layout, session)?
    };
    let dataset = reader.build(title, lines, &first, tables)?;
    Ok((dataset, reader.readings.into_inner()))
}

/// Reads the ids of the stations that a table lists.
pub(super) fn read_station_ids(
    path: &Path,
    layout: &TableLayoutArgs,
    session: &Session,
) -> Result<Vec<String>, Failure> {
    let reader = TableReader { needs_votes: false, ..TableReader::new(layout, session)? };
    let source = TableSource { path, sheet: None, add: TableDataset::add_stations };
    Ok(reader.build("", TurnoutLines::default(), &source, [])?.station_ids())
}
