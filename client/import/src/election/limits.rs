//! Adds limits to the stations that were just imported: each one's seats from the table of appointed members, and the
//! desks and ceiling of those abroad. No member's name is written, because a definition is public.

use super::STATIONS_FILE;
use super::omitted::list_ranges;
use crate::table::TableInput;
use crate::table::members::{Appointments, MemberImport, MemberTable};
use crate::table::people::TableProblem;
use std::collections::BTreeMap;
use tamga_author::election::DefinitionFiles;
use toml_edit::{DocumentMut, Item, Table, TomlError, value};

/// The limits of stations abroad, which can serve a whole city. `None` keeps the usual limit.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct LimitsAbroad {
    /// The most desks at one station.
    pub desks: Option<u32>,
    /// The most voters that one station may admit.
    pub voters_max: Option<u32>,
}

impl LimitsAbroad {
    /// Gives these limits to every imported station abroad.
    pub fn apply(self, files: &mut DefinitionFiles) -> Result<(), TomlError> {
        if self == Self::default() {
            return Ok(());
        }
        edit_stations(files, |station| {
            let is_abroad = station.get("kind").and_then(Item::as_str) == Some("abroad");
            for (key, limit) in [("desks", self.desks), ("voters_max", self.voters_max)] {
                if let Some(limit) = limit.filter(|_| is_abroad) {
                    // The station's electorate may already have raised its ceiling.
                    let own = station.get(key).and_then(Item::as_integer).unwrap_or(0);
                    station.insert(key, value(own.max(limit.into())));
                }
            }
        })
    }
}

fn edit_stations(files: &mut DefinitionFiles, edit: impl FnMut(&mut Table)) -> Result<(), TomlError> {
    let Some(text) = files.get_mut(STATIONS_FILE) else { return Ok(()) };
    let mut document: DocumentMut = text.parse()?;
    if let Some(stations) = document.get_mut("stations").and_then(Item::as_array_of_tables_mut) {
        stations.iter_mut().for_each(edit);
    }
    *text = document.to_string();
    Ok(())
}

/// Parses the files, and skips those that are not valid TOML.
fn parse_files(files: &DefinitionFiles) -> Vec<toml::Table> {
    files.values().filter_map(|text| text.parse().ok()).collect()
}

fn list_stations(files: &[toml::Table]) -> impl Iterator<Item = &toml::Value> {
    files.iter().filter_map(|file| file.get("stations")?.as_array()).flatten()
}

fn read_number(section: &toml::Value, key: &str) -> Option<u32> {
    u32::try_from(section.get(key)?.as_integer()?).ok()
}

/// Returns whether any station states its own seats.
#[must_use]
pub fn has_own_seats(files: &DefinitionFiles) -> bool {
    list_stations(&parse_files(files)).any(|station| station.get("seats").is_some())
}

/// Reads the table of appointed members. It must have a quorum for every imported station, and no other station.
pub fn read_members(input: &TableInput, files: &DefinitionFiles) -> Result<MemberImport, Vec<TableProblem>> {
    let files = parse_files(files);
    let quorum = files.iter().find_map(|file| read_number(file.get("rules")?, "member_quorum")).unwrap_or(1);
    let numbers = list_stations(&files).filter_map(|station| read_number(station, "number"));
    let stations = numbers.map(|number| (number, Vec::new())).collect();
    let election = Appointments { stations, ..Appointments::default() };
    let import = MemberTable::import(input, Some(&election))?;
    let is_short = |station: &u32| import.table.members_of(*station).len() < quorum as usize;
    let short: Vec<u64> = election.stations.into_keys().filter(is_short).map(u64::from).collect();
    if short.is_empty() {
        return Ok(import);
    }
    Err(vec![TableProblem::Understaffed { stations: list_ranges(&short), quorum }])
}

/// Gives each imported station a seat for each of its members. The most common number becomes the usual one, in
/// `[rules]`, so that the founders read only the exceptions.
pub fn set_seats(files: &mut DefinitionFiles, main: &str, members: &MemberTable) -> Result<(), TomlError> {
    let mut frequencies: BTreeMap<usize, usize> = BTreeMap::new();
    for station in members.by_station().values() {
        *frequencies.entry(station.len()).or_default() += 1;
    }
    let Some((usual, _)) = frequencies.into_iter().max_by_key(|(_, stations)| *stations) else { return Ok(()) };
    edit_stations(files, |station| {
        let number = station.get("number").and_then(Item::as_integer).and_then(|number| u32::try_from(number).ok());
        if let Some(seats) = number.map(|number| members.members_of(number).len()).filter(|seats| *seats != usual) {
            station.insert("seats", value(seats as i64));
        }
    })?;
    let Some(text) = files.get_mut(main) else { return Ok(()) };
    let mut document: DocumentMut = text.parse()?;
    if let Some(rules) = document.get_mut("rules").and_then(Item::as_table_like_mut) {
        rules.insert("seats", value(usual as i64));
    }
    *text = document.to_string();
    Ok(())
}
