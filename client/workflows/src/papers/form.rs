//! The fields in which a clerk types one paper protocol, and the value that they make.

use crate::support::error::{Failure, library_error, usage_error};
use crate::table::{Role, find_equated_invalid_line, list_template_columns};
use tamga_import::election::TypedProtocol;
use tamga_labels::names::station_name;
use tamga_labels::stations::StationIndex;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::Form;
use tamga_ledger::record::UnitId;
use tamga_spreadsheets::{Cell, Table};
use tamga_tables::read::vocabulary::UNIT;
use tamga_words::Language;

/// The row that a paper has in the table of [`write_paper_table`].
const TABLE_ROW: u64 = 2;

/// The fields of one station's paper protocol.
#[derive(Debug)]
pub struct PaperForm {
    /// The station's name.
    pub title: String,
    /// The numbers of the station's units.
    pub units: Vec<u32>,
    /// The label of each figure.
    pub labels: Vec<String>,
    /// The role of each figure.
    roles: Vec<Role>,
    station: u32,
    /// The code of the line that is also the count of invalid ballots, if they have no field of their own.
    invalid_line: Option<String>,
}

impl PaperForm {
    /// Lists the figures of the station that a user means by `typed`.
    pub fn new(definition: &Definition, form: &Form, typed: &str, language: Language) -> Result<Self, Failure> {
        let unknown = || usage_error!("cli.unknown_station_code", "no station has the number or code {typed}", typed);
        let station = StationIndex::new(definition).find(typed).map_err(library_error)?;
        let known = definition.station(station).ok_or_else(unknown)?;
        let home = definition.constituency(definition.shown_constituency(station));
        let mut columns = list_template_columns(definition, form, home, language);
        columns.retain(|(role, _)| role.is_line() || (role.is_ballots() && home.is_some()));
        let (roles, labels) = columns.into_iter().unzip();
        Ok(Self {
            title: station_name(definition, known, language),
            units: known.units.clone(),
            labels,
            roles,
            station,
            invalid_line: find_equated_invalid_line(form).cloned(),
        })
    }

    /// Returns the paper of a unit. `figures` has an item for each label, and `None` for an empty field.
    pub fn fill(&self, unit: u32, figures: &[Option<u32>]) -> TypedProtocol {
        let fields = || self.roles.iter().zip(figures.iter().map(|figure| figure.map(u64::from)));
        let find = |wanted: &Role| fields().find(|(role, _)| *role == wanted).map(|(_, figure)| figure);
        let to_line = |(role, figure): (&Role, Option<u64>)| match role {
            Role::Line(code) => Some((code.clone(), figure?)),
            _ => None,
        };
        let mut counts = Vec::new();
        if fields().any(|(role, figure)| role.is_ballots() && figure.is_some()) {
            counts.extend(fields().filter(|(role, _)| role.is_votes()).map(|(_, figure)| figure));
            counts.push(find(&Role::AgainstAll).unwrap_or(Some(0)));
            counts.push(find(&self.invalid_line.clone().map_or(Role::Invalid, Role::Line)).flatten());
        }
        let unit = UnitId { station: self.station, unit };
        TypedProtocol { row: TABLE_ROW, unit, lines: fields().filter_map(to_line).collect(), counts }
    }
}

/// Writes a paper as a CSV file in the template's layout. The report attaches it, so that the other party's command
/// reads the same paper.
pub fn write_paper_table(
    paper: &TypedProtocol,
    definition: &Definition,
    form: &Form,
    language: Language,
) -> Result<Vec<u8>, Failure> {
    let home = definition.shown_constituency(paper.unit.station);
    let count = |place: Option<usize>| Cell::from(place.and_then(|place| *paper.counts.get(place)?));
    let to_cell = |role: &Role| match role {
        Role::Station => definition.station_code(paper.unit.station).into(),
        Role::Field(name) if name == UNIT.title => paper.unit.unit.into(),
        Role::Line(code) => paper.lines.iter().find(|(own, _)| own == code).map(|(_, value)| *value).into(),
        Role::Number(number) => count(definition.find_position(home, *number).map(|position| position as usize - 1)),
        Role::AgainstAll => count(paper.counts.len().checked_sub(2)),
        Role::Invalid => count(paper.counts.len().checked_sub(1)),
        _ => Cell::Empty,
    };
    // The candidates are numbered, because two of them may have the same name.
    let columns = list_template_columns(definition, form, None, language);
    let mut table = Table::new(form.code.as_str(), language, columns.iter().map(|(_, heading)| heading.as_str()));
    table.push(columns.iter().map(|(role, _)| to_cell(role)));
    table.write(tamga_spreadsheets::Form::Csv).map_err(library_error)
}
