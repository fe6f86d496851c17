//! Holds back the rows of an export that everything else known puts in doubt.

use super::ImportRequest;
use super::added::to_unit;
use super::layout::Layout;
use super::places::RowScopes;
use super::records::RowDrafter;
use crate::table::{Accident, AccidentSearch, Doubt, Grid, GridRow};
use std::collections::{BTreeMap, BTreeSet};
use tamga_ledger::kinds::Basis;
use tamga_ledger::record::Scope;
use tamga_ledger::state::State;

/// Returns the doubts about an export. One about the whole file comes first.
pub(super) fn compare_export(
    request: &ImportRequest,
    state: &State,
    (grid, layout): (&Grid, &Layout<'_>),
    scopes: &RowScopes,
    drafter: &RowDrafter<'_>,
) -> Vec<Doubt> {
    let definition = state.definition();
    let find_place = |line: &u64| scopes.get(line)?.as_ref().ok().copied();
    let stations: BTreeMap<u64, u32> =
        scopes.keys().filter_map(|line| Some((*line, find_place(line)?.station()?))).collect();
    let listed: BTreeSet<u32> = stations.values().copied().collect();
    let find_protocol = |station: u32, basis: Basis| state.unit(to_unit(station))?.protocol(basis);
    let find_electorate = |station: &u32| {
        let protocol = find_protocol(*station, Basis::Hand).or_else(|| find_protocol(*station, Basis::Machine))?;
        Some((*station, definition.stated_electorate(&protocol.lines)?))
    };
    let absent = definition.stations().keys().filter(|station| !request.is_remote && !listed.contains(station));
    let search = AccidentSearch {
        grid,
        definition,
        ballots: &layout.ballots,
        sums: &layout.sums,
        stations,
        published: absent.filter_map(|one| Some((*one, &find_protocol(*one, request.basis)?.counts[..]))).collect(),
        electorates: definition.stations().keys().filter_map(find_electorate).collect(),
        is_rehearsal: state.election().is_some_and(|election| election.real.is_false()),
    };
    let compare_history = |row: &GridRow| {
        let scope = find_place(&row.line)?;
        let constituency = match scope {
            Scope::Constituency(number) => number,
            Scope::Unit(unit) if drafter.answers_recount_order(unit) => return None,
            other => definition.shown_constituency(other.station()?),
        };
        let counts = layout.ballots.read_counts(grid, row, constituency).ok()??;
        let ballots = layout.ballots.add_up(grid, row);
        let ceiling = definition.remote_ballots_max(constituency);
        if request.is_remote && ceiling > 0 && ballots > ceiling {
            return Some(Accident::AboveCeiling { ballots, ceiling }.hold_row(row.line));
        }
        let matches: Vec<bool> = state.filed_counts(scope, request.basis).map(|filed| filed == counts).collect();
        (matches.contains(&true) && matches.last() == Some(&false)).then(|| Accident::SupersededRow.hold_row(row.line))
    };
    let mut doubts = Vec::from_iter(search.doubt_file());
    doubts.extend(search.doubt_rows());
    doubts.extend(grid.rows.iter().filter_map(compare_history));
    doubts
}
