//! The protocols that were typed in from paper, with one row per unit. `table::typed` reads them.

use super::hidden_counts::HiddenCounts;
use super::{ImportError, RowFault, RowFaults};
use crate::table::TableInput;
use crate::table::typed::{TypedLayout, read_typed_protocols};
use std::io::Read;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::Form;
use tamga_ledger::record::UnitId;
use tamga_tables::read::{Omissions, Table};

/// One protocol read from a table.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TypedProtocol {
    /// The row number in the table.
    pub row: u64,
    /// The unit that the protocol belongs to.
    pub unit: UnitId,
    /// The row's figures, as pairs of form line code and value.
    pub lines: Vec<(String, u64)>,
    /// The counts in ballot order: the candidates, then "against all", then invalid ballots. The list is empty if the
    /// row has no counts. `None` marks a count that is illegible on an observer's copy.
    pub counts: Vec<Option<u64>>,
}

/// The protocols read from a table, together with the rows and columns that were skipped.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TypedProtocols {
    /// The protocols, in row order.
    pub protocols: Vec<TypedProtocol>,
    /// Figures that are illegible on an observer's copy of a protocol, each with its row.
    pub illegible: Vec<(u64, RowFault)>,
    /// The numbers of the rows that contain no figures.
    pub blank: Vec<u64>,
    /// The numbers of the rows that were skipped because they hold totals.
    pub totals: Vec<u64>,
    /// Columns that match neither a form line nor a ballot position.
    pub unused: Vec<String>,
    /// The columns that have figures which are in no protocol, unless the user has asked to ignore them.
    pub dropped: Vec<String>,
}

/// Reads a table of protocols that all use the same form. Each column's heading is either a form line's code or title,
/// or a candidate's ballot number or name. On a ledger of protocols, it may also be as the commission published it.
///
/// # Errors
/// [`ImportError`] if the table cannot be read or has invalid rows. All such rows are listed.
pub fn protocols(table: Table<impl Read>, known: &Definition, form: &Form) -> Result<TypedProtocols, ImportError> {
    read_protocols(table, known, form, false).map(|(typed, _)| typed)
}

/// Like [`protocols`], but for observers' copies of protocols. One unit may have several copies.
///
/// # Errors
/// Same as [`protocols`].
pub fn copies(table: Table<impl Read>, known: &Definition, form: &Form) -> Result<TypedProtocols, ImportError> {
    read_protocols(table, known, form, true).map(|(typed, _)| typed)
}

/// Reads a table of protocols, and also returns the rows and columns that were skipped. If `several` is true, a unit
/// may appear more than once, as in [`copies`]. Otherwise this behaves like [`protocols`].
///
/// # Errors
/// Same as [`protocols`].
pub fn read_protocols(
    table: Table<impl Read>,
    known: &Definition,
    form: &Form,
    several: bool,
) -> Result<(TypedProtocols, Omissions), ImportError> {
    let layout = TypedLayout { several, allows_hidden: false, confirms_notes: false };
    let ((typed, _), omitted) = read_typed_protocols(table, &TableInput::default(), known, form, layout)?;
    Ok((typed, omitted))
}

/// Like [`read_protocols`], but a protocol may have a row for each constituency whose ballots the unit counted.
///
/// An unread column that may hold notes on the rows stops the import, unless the user ignores it. Notes on observers'
/// copies, which are never recorded, only stop it if they withdraw a row.
///
/// # Errors
/// Same as [`protocols`].
pub fn read_confirmed_protocols(
    input: &TableInput,
    known: &Definition,
    form: &Form,
    several: bool,
) -> Result<((TypedProtocols, HiddenCounts), Omissions), ImportError> {
    let layout = TypedLayout { several, allows_hidden: !known.is_protocols_only(), confirms_notes: true };
    read_typed_protocols(input.open()?, input, known, form, layout)
}

/// Checks that every row is a complete protocol that a commission could record: it must have a figure for each line of
/// the form, and the vote counts.
///
/// # Errors
/// [`ImportError::Rows`] with every incomplete row.
pub fn check_complete(
    typed: &TypedProtocols,
    hidden: &HiddenCounts,
    known: &Definition,
    form: &Form,
) -> Result<(), ImportError> {
    let mut faults = RowFaults::default();
    for one in &typed.protocols {
        for line in form.lines.iter().filter(|line| !one.lines.iter().any(|(code, _)| *code == line.code)) {
            faults.add(one.row, RowFault::Line { code: line.code.clone() });
        }
        if known.shown_constituency(one.unit.station) == 0 {
            if !hidden.contains_key(&one.row) {
                faults.add(one.row, RowFault::Homeless { station: known.station_code(one.unit.station) });
            }
        } else if one.counts.is_empty() {
            faults.add(one.row, RowFault::Votes);
        }
    }
    faults.into_result(())
}
