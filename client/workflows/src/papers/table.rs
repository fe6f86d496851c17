//! Reads the figures of paper protocols from a table, and turns typed figures into one.

use crate::import::read_published_layout;
use crate::support::error::{Failure, library_error, usage_error};
use crate::support::ledger::{find_station, select_form};
use crate::table::TableInput;
use tamga_import::election::{HiddenCounts, ImportError, TypedProtocols, protocol_headings, read_confirmed_protocols};
use tamga_labels::ballot::omits_against_all;
use tamga_labels::names::station_name;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::Form;
use tamga_spreadsheets::{Cell, Table};
use tamga_tables::read::Omissions;
use tamga_words::Language;

/// Reads a table of papers, in which a unit may have several rows.
///
/// The table has the layout of `tamga protocols template`. On a ledger of protocols, it may have the layout of the
/// commission's exports instead. If neither fits, the errors are those of the layout that fits better.
pub fn read_papers(
    input: &TableInput,
    definition: &Definition,
    form: &Form,
) -> Result<((TypedProtocols, HiddenCounts), Omissions), ImportError> {
    let read_template = |input: &TableInput| read_confirmed_protocols(input, definition, form, true);
    // A trial must not leave its questions in the log that the user sees.
    let for_trial = || TableInput { log: Default::default(), ..input.clone() };
    let fits_better = |errors: usize| match read_template(&for_trial()) {
        Ok(((typed, _), _)) => errors == 0 && !typed.unused.is_empty(),
        Err(ImportError::Rows(faults)) => errors < faults.list.len(),
        Err(_) => true,
    };
    let is_published = definition.is_protocols_only()
        && read_published_layout(&for_trial(), definition).is_ok_and(|(_, faults)| fits_better(faults.list.len()));
    match is_published.then(|| read_published_layout(input, definition).ok()).flatten() {
        Some((typed, faults)) if faults.list.is_empty() => Ok(((typed, HiddenCounts::new()), Omissions::default())),
        Some((_, faults)) => Err(ImportError::Rows(faults)),
        None => read_template(input),
    }
}

/// The fields in which a clerk types one station's paper protocol.
#[derive(Debug)]
pub struct PaperForm {
    /// The station's name.
    pub title: String,
    /// The numbers of the station's units.
    pub units: Vec<u32>,
    /// The label of each figure.
    pub labels: Vec<String>,
    code: String,
    /// The headings of the station's and the unit's columns, and of "against all" if the ballot lacks it.
    other_headings: Vec<String>,
    language: Language,
}

impl PaperForm {
    /// Lists the figures of the station that a user means by `station`.
    pub(crate) fn new(definition: &Definition, station: &str, language: Language) -> Result<Self, Failure> {
        let number = find_station(definition, station)?;
        let unknown =
            || usage_error!("cli.unknown_station_code", "no station has the number or code {typed}", typed = station);
        let known = definition.station(number).ok_or_else(unknown)?;
        let form = select_form(definition, None)?;
        let home = definition.constituency(definition.shown_constituency(number));
        let candidates = home.map_or(&[][..], |home| &home.candidates);
        let mut other_headings = protocol_headings(definition, form, Some(candidates), language);
        let mut labels = other_headings.split_off(2);
        if home.is_none() {
            labels.truncate(form.lines.len());
        } else if omits_against_all(definition) {
            other_headings.push(labels.remove(form.lines.len() + candidates.len()));
        }
        let title = station_name(definition, known, language);
        Ok(Self {
            title,
            units: known.units.clone(),
            labels,
            code: definition.station_code(number),
            other_headings,
            language,
        })
    }

    /// Writes a CSV file with one figure for each label. Typed figures take the same path as any other table, so that
    /// the command can repeat the report.
    pub fn write_table(&self, unit: u32, figures: &[Option<u32>]) -> Result<Vec<u8>, Failure> {
        let fixed = self.other_headings.iter().zip([Cell::from(&self.code), unit.into(), 0_u32.into()]);
        let (headings, cells): (Vec<_>, Vec<_>) = fixed.unzip();
        let headings = headings.into_iter().chain(&self.labels).map(String::as_str);
        let mut table = Table::new(self.title.as_str(), self.language, headings);
        table.push(cells.into_iter().chain(figures.iter().map(|figure| Cell::from(*figure))));
        table.write(tamga_spreadsheets::Form::Csv).map_err(library_error)
    }
}
