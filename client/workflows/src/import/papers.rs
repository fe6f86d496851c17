//! Reads the figures of paper protocols from a table in the layout that a commission publishes.

use super::layout::Layout;
use super::{ImportRequest, places};
use crate::WorkflowError;
use crate::table::{Grid, Role, TableInput};
use tamga_import::election::{RowFault, RowFaults, TypedProtocol, TypedProtocols};
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::Basis;
use tamga_ledger::record::Scope;
use tamga_message::ToMessage as _;

/// Returns the rows that could be read, and the errors in the others. Unlike an export, the table may lack the invalid
/// ballots and any line of the form: those figures are then unknown.
pub(crate) fn read_published_layout(
    input: &TableInput,
    definition: &Definition,
) -> Result<(TypedProtocols, RowFaults), WorkflowError> {
    let mut request = ImportRequest::new(input.clone(), Basis::Hand);
    request.table.mapping.no_invalid = true;
    let mut grid = Grid::read(&request.table)?;
    let layout = Layout::recognise_partial(&mut grid, definition, &request)?;
    let mut scopes = places::find_scopes(&grid, definition, false)?;
    grid.remove_totals(|line| scopes.get(&line).is_some_and(Result::is_err));
    let has_invalid = !grid.columns(&Role::Invalid).is_empty();
    let mut typed = TypedProtocols { totals: grid.to_reading().totals, ..TypedProtocols::default() };
    let mut problems: Vec<_> = grid.problems.iter().map(|one| (one.row, one.problem.to_message())).collect();
    for row in &grid.rows {
        let Some(scope) = scopes.remove(&row.line) else { continue };
        let read = scope.and_then(|scope| {
            let Scope::Unit(unit) = scope else { return Ok(None) };
            let counts = layout.ballots.read_counts(&grid, row, definition.shown_constituency(unit.station))?;
            let Some(counts) = counts else { return Ok(None) };
            let invalid = counts.len().saturating_sub(1);
            let counts =
                counts.into_iter().enumerate().map(|(at, count)| (at < invalid || has_invalid).then_some(count));
            let lines = layout.read_stated_lines(&grid, row)?;
            Ok(Some(TypedProtocol { row: row.line, unit, lines, counts: counts.collect() }))
        });
        match read {
            Ok(Some(protocol)) => typed.protocols.push(protocol),
            Ok(None) => typed.blank.push(row.line),
            Err(problem) => problems.push((row.line, problem.to_message())),
        }
    }
    let list = problems.into_iter().map(|(row, message)| (row, RowFault::Other(message))).collect();
    Ok((typed, RowFaults { list }))
}
