//! `tamga roll import` turns a table of voters into a roll without personal numbers.

use super::station_codes::{require_same_codes, write_codes};
use super::unread_columns::{collect_unread_columns, write_unread_columns};
use super::{BUFFER_BYTES, NAME, RollSummary, read_roll_for_election, stations_with_ballot};
use crate::registry::options::RollImportOptions;
use crate::registry::tag_key::{check_fingerprint, load_tag_keys, require_encrypted, write_fingerprint};
use crate::support::definition::read_named_plan;
use crate::support::error::{CliResult, Failure, library_error, read_error, usage_error, write_error};
use crate::support::outputs::check_replaceable;
use crate::support::session::{Session, advance};
use crate::support::table_file::TableFile;
use serde::Serialize;
use std::io::{self, BufWriter};
use std::path::Path;
use tamga_author::election::{ElectionFile, ElectionPlan};
use tamga_author::streams::{FileReader, StagedFile};
use tamga_import::election::{OmittedView, format_skipped_totals};
use tamga_import::roll::{RollFault, RollFileError, RollRead};
use tamga_labels::stations::StationIndex;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::{OsEntropy, random_bytes};
use tamga_verify::verify::FailureKind;
use tamga_words::{Language, say};
use zeroize::Zeroizing;

/// The output of a roll import. It shows which columns and rows were read, so that the user can spot a wrong column
/// before submitting the roll.
#[derive(Serialize)]
struct RollImportOutput {
    #[serde(flatten)]
    roll: RollSummary,
    table: TableSummary,
}

#[derive(Serialize)]
struct TableSummary {
    /// The column that holds the voters' personal numbers, given as its column number and heading.
    pin_column: String,
    station_column: String,
    /// The line number of the first voter in the table.
    first_line: u64,
    last_line: u64,
    /// The line numbers of the totals rows that the import skipped. Only the first few are listed.
    sums: Vec<u64>,
    #[serde(flatten)]
    omitted: OmittedView,
}

impl TableSummary {
    fn new(read: RollRead, omitted: OmittedView) -> Self {
        let name = |(number, name): (usize, String)| {
            if name.is_empty() { number.to_string() } else { format!("{number} ({name})") }
        };
        Self {
            pin_column: name(read.pin),
            station_column: name(read.station),
            first_line: read.first_line,
            last_line: read.last_line,
            sums: read.sums,
            omitted,
        }
    }
}

impl RollImportOutput {
    fn text(&self, codes: &StationIndex<'_>, language: Language) -> String {
        let TableSummary {
            pin_column: pin,
            station_column: station,
            first_line: first,
            last_line: last,
            sums,
            omitted,
        } = &self.table;
        let table = say!(
            language,
            "read: personal numbers from column {pin}, stations from column {station}, voters from line {first} to \
             line {last}",
            pin,
            station,
            first,
            last
        );
        let stations = self.roll.counts.first_key_value().zip(self.roll.counts.last_key_value());
        let stations = stations.map_or_else(String::new, |((first, _), (last, _))| {
            say!(
                language,
                "the first station is {first}, the last one {last}",
                first = codes.name(*first),
                last = codes.name(*last)
            ) + "\n"
        });
        format!(
            "{table}\n{stations}{}{}{}",
            format_skipped_totals(sums, language),
            omitted.text(language),
            self.roll.text(None, language)
        )
    }
}

#[derive(Serialize)]
struct RollErrors {
    /// The total number of errors found in the roll.
    total: u64,
    /// The errors found, sorted by line number. If there are many, only the first ones are listed.
    faults: Vec<RollErrorView>,
}

#[derive(Serialize)]
struct RollErrorView {
    line: u64,
    /// A description in English.
    what: String,
}

/// Generates each of the two tag keys if it does not exist yet. This is only allowed for a rehearsal.
fn create_missing_keys(arguments: &RollImportOptions, election: Option<&ElectionFile>, disk: &dyn Disk) -> CliResult {
    if !election.is_some_and(|election| election.rehearsal) {
        return Err(usage_error!(
            "cli.not_a_rehearsal",
            "these files are not for a rehearsal: the registry and the commission must each create their own key"
        ));
    }
    for path in [&arguments.keys.registry_key, &arguments.keys.commission_key] {
        if !path.exists() {
            let key = Zeroizing::new(random_bytes::<32>(&OsEntropy));
            let text = Zeroizing::new(hex::encode(*key));
            disk.replace(path, text.as_bytes()).map_err(|error| write_error(path, error))?;
        }
    }
    Ok(())
}

pub(crate) fn import_roll(arguments: &RollImportOptions, mut table: TableFile, session: &Session) -> CliResult {
    check_replaceable(&**session.disk(), &arguments.out, b"tamga roll v1\n")?;
    let election =
        arguments.definition.as_deref().map(|definition| read_named_plan(&**session.disk(), definition)).transpose()?;
    if arguments.new_keys {
        create_missing_keys(arguments, election.as_ref().map(ElectionPlan::file), &**session.disk())?;
    }
    if election.as_ref().is_some_and(|plan| !plan.file().rehearsal) {
        require_encrypted(&**session.disk(), &arguments.keys)?;
    }
    let keys = load_tag_keys(&arguments.keys, session)?;
    let known = election.as_ref().map(|plan| stations_with_ballot(plan.definition()));
    let labels = election.as_ref().map_or(&[][..], |plan| plan.definition().station_labels());
    // The errors in rows are printed only after the last attempt.
    let mut row_errors = None;
    let imported = table.import(session, |input| {
        row_errors = None;
        let read_earlier = |path: &Path| {
            let earlier = read_roll_for_election(path, &arguments.keys.pinned.genesis, &**session.disk())?;
            if let Some(plan) = &election {
                require_same_codes((path, &earlier), plan.definition(), &**session.disk())?;
            }
            check_fingerprint(&**session.disk(), path, &keys).map(|_| earlier)
        };
        let earlier = arguments.earlier.as_deref().map(read_earlier).transpose()?;
        let unread = |error: io::Error| read_error(&arguments.table, error);
        let reader = FileReader::open(&**session.disk(), &arguments.table).map_err(unread)?;
        let bytes = reader.len_bytes().map_err(unread)?;
        let bar = session.progress("importing voters");
        let progress = |_, done| advance(&bar, done, bytes);
        let imported = input.open_roll(reader).with_codes(labels).import(&keys, known.as_ref(), earlier, progress);
        bar.finish_and_clear();
        imported.map_err(|error| {
            if let RollFileError::Faults { faults, total } = &error {
                row_errors = Some((faults.clone(), *total));
            }
            library_error(error)
        })
    });
    if let Some((faults, total)) = row_errors {
        return Err(report_roll_errors(&faults, total, session));
    }
    let (roll, read, omitted) = imported?;
    super::interrupted::require_replaceable(&arguments.out, &roll, &**session.disk())?;
    table.print_skipped_rows(session);
    let unread = collect_unread_columns(&omitted, &table.input, arguments, &**session.disk())?;
    let unwritten = |error: io::Error| write_error(&arguments.out, error);
    let file = StagedFile::create(&**session.disk(), &arguments.out).map_err(unwritten)?;
    let mut writer = BufWriter::with_capacity(BUFFER_BYTES, file);
    let digest = roll.write(&mut writer).map_err(unwritten)?;
    let file = writer.into_inner().map_err(|error| unwritten(error.into_error()))?;
    write_unread_columns(&arguments.out, &unread, &**session.disk())?;
    // A crash before this point leaves the earlier roll, or no file, at the output path.
    file.finish(&**session.disk()).map_err(unwritten)?;
    write_fingerprint(&**session.disk(), &arguments.out, &keys)?;
    write_codes(&arguments.out, labels, &**session.disk())?;
    table.save(session)?;
    let content =
        RollImportOutput { roll: RollSummary::new(&roll, digest), table: TableSummary::new(read, omitted.into()) };
    session.print(NAME, "imported", &content, || content.text(&StationIndex::from_labels(labels), session.language()));
    Ok(())
}

fn report_roll_errors(faults: &[RollFault], total: u64, session: &Session) -> Failure {
    let view = |error: &RollFault| RollErrorView { line: error.line, what: error.what.in_words(Language::En) };
    let content = RollErrors { total, faults: faults.iter().map(view).collect() };
    let language = session.language();
    session.print(NAME, "faults", &content, || {
        let listed = faults.iter().map(|error| error.in_words(language)).collect::<Vec<_>>().join("\n");
        let more = match total.saturating_sub(faults.len() as u64) {
            0 => String::new(),
            more => format!("\n{} {more}", language.say("and more:")),
        };
        say!(language, "{listed}{more}\nErrors: {total}; nothing was imported", listed, more, total)
    });
    Failure::Reported(FailureKind::Refuted)
}
