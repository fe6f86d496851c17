//! Reads the tables that `tamga analyse` is given, all with one form and one mapping.

use super::args::{AnalyseTableArgs, TableLayoutArgs};
use crate::support::error::{Failure, invalid_file, library_error, read_error};
use crate::support::output::{Output, advance};
use crate::support::protocol_tables::{read_form, read_mapping};
use std::io::BufReader;
use std::path::Path;
use tamga_analysis::{AnalysisError, Dataset, TableDataset, TurnoutLines};
use tamga_client::election::FormFile;
use tamga_client::protocols::{Mapping, ProtocolTable, read};
use tamga_client::streams::FileReader;
use tamga_platform::disk::Disk;

const BUFFER_BYTES: usize = 1 << 18;

/// A function that adds a table to a dataset as official protocols, machine protocols or observers' copies.
type AddTable = fn(&mut TableDataset, &ProtocolTable) -> Result<(), AnalysisError>;

struct TableReader<'a> {
    form: FormFile,
    mapping: Mapping,
    disk: &'a dyn Disk,
    output: &'a Output,
}

impl<'a> TableReader<'a> {
    fn new(layout: &TableLayoutArgs, disk: &'a dyn Disk, output: &'a Output) -> Result<Self, Failure> {
        let form = read_form(disk, &layout.form)?;
        let mapping = read_mapping(disk, &layout.mapping, &form)?.with_sheet(layout.input.sheet.as_deref());
        Ok(Self { form, mapping, disk, output })
    }

    fn read(&self, path: &Path) -> Result<ProtocolTable, Failure> {
        let file = FileReader::open(self.disk, path).map_err(|error| read_error(path, error))?;
        let bytes = file.len_bytes().map_err(|error| read_error(path, error))?;
        let bar = self.output.progress("reading");
        let file = BufReader::with_capacity(BUFFER_BYTES, file);
        let table = read(file, &self.form, &self.mapping, |done, _| advance(&bar, done, bytes));
        bar.finish_and_clear();
        table.map_err(|error| invalid_file(path, error))
    }

    /// Reads all tables into one dataset. The first table determines the column layout.
    fn build(
        &self,
        title: &str,
        lines: TurnoutLines<'_>,
        (path, add): (&Path, AddTable),
        others: impl IntoIterator<Item = (&'a Path, AddTable)>,
    ) -> Result<Dataset, Failure> {
        let first = self.read(path)?;
        let mut dataset = TableDataset::new(title, &self.form.form, &first, lines).map_err(library_error)?;
        add(&mut dataset, &first).map_err(|error| invalid_file(path, error))?;
        drop(first);
        for (path, add) in others {
            add(&mut dataset, &self.read(path)?).map_err(|error| invalid_file(path, error))?;
        }
        Ok(dataset.build())
    }
}

/// Reads the tables given on the command line: official protocols, machine protocols and observers' copies.
pub(super) fn read_dataset(arguments: &AnalyseTableArgs, disk: &dyn Disk, output: &Output) -> Result<Dataset, Failure> {
    let roles: [(_, AddTable); 3] = [
        (arguments.file.as_deref(), TableDataset::add_official),
        (arguments.machine.as_deref(), TableDataset::add_machine),
        (arguments.report.copies.as_deref(), TableDataset::add_copies),
    ];
    let mut tables = roles.into_iter().filter_map(|(path, add)| Some((path?, add)));
    let first = tables.next().ok_or_else(|| library_error(AnalysisError::NoFigures))?;
    let file_name = first.0.file_name().unwrap_or_default().to_string_lossy();
    let title = arguments.title.as_deref().unwrap_or(&file_name);
    let lines = TurnoutLines { voters: arguments.voters_line.as_deref(), visitors: arguments.visitors_line.as_deref() };
    TableReader::new(&arguments.layout, disk, output)?.build(title, lines, first, tables)
}

/// Reads the ids of the stations that a table lists.
pub(super) fn read_station_ids(
    path: &Path,
    layout: &TableLayoutArgs,
    disk: &dyn Disk,
    output: &Output,
) -> Result<Vec<String>, Failure> {
    let reader = TableReader::new(layout, disk, output)?;
    Ok(reader.build("", TurnoutLines::default(), (path, TableDataset::add_stations), [])?.station_ids())
}
