//! Matches a table's rows with an election's stations or constituencies.

use crate::define::index_constituencies;
use crate::table::{Grid, PLACE_KEYS, Role};
use crate::{Problem, WorkflowError};
use std::collections::BTreeMap;
use tamga_labels::stations::StationIndex;
use tamga_ledger::definition::Definition;
use tamga_ledger::record::{Scope, UnitId};

/// The place of each row, by its line.
pub(super) type RowScopes = BTreeMap<u64, Result<Scope, Problem>>;

/// Returns each row's station, going by whichever columns identify the most stations.
fn find_stations(grid: &Grid, definition: &Definition) -> Vec<Result<u32, Problem>> {
    let stations = StationIndex::new(definition);
    let codes = grid.list_texts(&[Role::Station]);
    let has_districts = stations.has_districts();
    let find = |(district, code): (String, &String)| match stations.find_in_district(&district, code)[..] {
        [station] => Ok(station),
        _ => Err(Problem::UnknownStation {
            name: if district.is_empty() { code.clone() } else { format!("{district}/{code}") },
        }),
    };
    let count = |found: &[Result<u32, Problem>]| found.iter().flatten().count();
    let mut best = Vec::new();
    for key in PLACE_KEYS {
        let districts = grid.list_texts(if has_districts { key } else { &[] });
        let found: Vec<_> = districts.into_iter().zip(&codes).map(find).collect();
        if best.is_empty() || count(&found) > count(&best) {
            best = found;
        }
        if count(&best) == codes.len() {
            break;
        }
    }
    best
}

/// Returns the constituency that each row names, or the only one.
pub(super) fn find_constituencies(grid: &Grid, definition: &Definition) -> Vec<Option<u32>> {
    let all = definition.constituencies();
    let find_index = index_constituencies(&all.iter().map(|one| &one.title).collect::<Vec<_>>());
    let find = |name: &String| if all.len() == 1 { Some(1) } else { find_index(name).map(|index| all[index].number) };
    grid.list_texts(&[Role::Constituency]).iter().map(find).collect()
}

pub(super) fn find_scopes(grid: &Grid, definition: &Definition, is_remote: bool) -> Result<RowScopes, WorkflowError> {
    let stated = grid.list_texts(&[Role::Constituency]).into_iter().zip(find_constituencies(grid, definition));
    let lines = grid.rows.iter().map(|row| row.line);
    if is_remote {
        if definition.constituencies().len() > 1 {
            grid.require(&Role::Constituency)?;
        }
        let find = |(name, number): (String, Option<u32>)| {
            number.map(Scope::Constituency).ok_or(Problem::UnknownConstituency { name })
        };
        return Ok(lines.zip(stated.map(find)).collect());
    }
    grid.require(&Role::Station)?;
    let check = |(station, (name, number)): (Result<u32, Problem>, (String, Option<u32>))| {
        let station = station?;
        if number.is_some_and(|number| number != definition.shown_constituency(station)) {
            return Err(Problem::OtherConstituency { name });
        }
        Ok(Scope::Unit(UnitId { station, unit: 1 }))
    };
    Ok(lines.zip(find_stations(grid, definition).into_iter().zip(stated).map(check)).collect())
}

/// Rejects all rows of a place that has several, because nothing says which one is right.
pub(super) fn reject_repeats(scopes: &mut RowScopes, definition: &Definition) {
    let mut lines: BTreeMap<Scope, Vec<u64>> = BTreeMap::new();
    for (line, scope) in scopes.iter().filter_map(|(line, scope)| Some((*line, *scope.as_ref().ok()?))) {
        lines.entry(scope).or_default().push(line);
    }
    for (scope, lines) in lines.into_iter().filter(|(_, lines)| lines.len() > 1) {
        for (index, line) in lines.iter().enumerate() {
            let other = lines[usize::from(index == 0)];
            scopes.insert(*line, Err(Problem::Repeated { name: name_scope(definition, scope), other }));
        }
    }
}

/// Returns a station's code, or a constituency's number.
pub(super) fn name_scope(definition: &Definition, scope: Scope) -> String {
    match scope {
        Scope::Constituency(number) => number.to_string(),
        other => other.station().map(|station| definition.station_code(station)).unwrap_or_default(),
    }
}
