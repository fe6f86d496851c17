//! Parses and checks the list entries that only rules version 4 has: territories, units without a scanner, and the
//! candidates' order of registration.

use super::form::TITLE_BYTES_MAX;
use super::lists::{WithLocation, check_letters};
use crate::document::{FileLocation, Problems, Section, TextOrNumber};
use std::collections::{BTreeMap, BTreeSet};
use tamga_ledger::definition::{TERRITORIES_MAX, Territory};
use tamga_ledger::record::UnitId;

/// The settings that only rules version 4 supports, collected from all of the definition's files.
#[derive(Debug, Default)]
pub(super) struct Extras {
    /// The name and location of the first TOML key that requires rules version 4.
    pub(super) first_use: Option<WithLocation<&'static str>>,
    /// The territories read so far. Their stations are filled in later.
    territories: Vec<WithLocation<Territory>>,
    /// Whether any territory failed to parse. If so, checks that need all territories are skipped to avoid follow-on
    /// errors.
    pub(super) lacks_territories: bool,
    /// One pair for each `[[stations]]` group: its territory number (0 if it has none) and its station numbers.
    groups: Vec<(WithLocation<u32>, Vec<u32>)>,
    without_scanner: BTreeSet<UnitId>,
    /// The order in which each constituency's candidates were registered, as one rank per ballot position.
    registrations: BTreeMap<u32, Vec<WithLocation<Option<u64>>>>,
    /// Whether any candidate's registration rank (first to register, second, and so on) failed to parse.
    lacks_registrations: bool,
}

impl Extras {
    fn note_use(&mut self, section: &Section<'_, '_>, key: &'static str) {
        if self.first_use.is_none()
            && let Some(found) = section.keys().into_iter().find(|found| found.value == key)
        {
            self.first_use = Some(WithLocation { value: key, at: section.at(&found.span) });
        }
    }

    /// Reads the territories from one definition file and adds them to those read so far.
    pub(super) fn read_territories(&mut self, file: &Section<'_, '_>) {
        self.note_use(file, "territory");
        for section in file.sections("territory") {
            match read_territory(&section) {
                Some(value) => self.territories.push(WithLocation { value, at: section.at(&section.span()) }),
                None => self.lacks_territories = true,
            }
            section.finish();
        }
    }

    /// Reads the territory and scanner settings of a group of stations, each with `rooms` polling rooms and `boxes`
    /// mobile boxes.
    pub(super) fn read_group(&mut self, section: &Section<'_, '_>, stations: &[u32], rooms: u32, boxes: u32) {
        for key in ["territory", "scanner", "mobile_scanner"] {
            self.note_use(section, key);
        }
        match section.number("territory", 1..=TERRITORIES_MAX as u64) {
            None if section.has("territory") => self.lacks_territories = true,
            stated => {
                let at = section.at(&stated.as_ref().map_or_else(|| section.span(), |number| number.span.clone()));
                let value = stated.map_or(0, |number| number.value as u32);
                self.groups.push((WithLocation { value, at }, stations.to_vec()));
            }
        }
        let rooms_scan = section.flag("scanner").is_none_or(|flag| flag.value);
        let boxes_scan = section.flag("mobile_scanner").is_some_and(|flag| flag.value);
        let has_scanner = |unit: u32| if unit <= rooms { rooms_scan } else { boxes_scan };
        for unit in (1..=rooms + boxes).filter(|unit| !has_scanner(*unit)) {
            self.without_scanner.extend(stations.iter().map(|station| UnitId { station: *station, unit }));
        }
    }

    /// Reads a candidate's rank in the order in which the candidates were registered. The rank is only stored for
    /// candidates who are on the ballot.
    pub(super) fn read_registration(&mut self, section: &Section<'_, '_>, constituency: u32, is_on_ballot: bool) {
        self.note_use(section, "registration");
        let value = section.number("registration", 1..=u64::from(u32::MAX)).map(|number| number.value);
        self.lacks_registrations |= value.is_none() && section.has("registration");
        if is_on_ballot {
            self.registrations
                .entry(constituency)
                .or_default()
                .push(WithLocation { value, at: section.at(&section.span()) });
        }
    }

    /// Returns the units without a scanner, ascending.
    pub(super) fn without_scanner(&self) -> Vec<UnitId> {
        self.without_scanner.iter().copied().collect()
    }

    /// Returns each constituency's ballot positions in the order in which the candidates were registered, and reports
    /// gaps and duplicates.
    pub(super) fn registration_order(&self, problems: &mut Problems) -> Vec<Vec<u32>> {
        let mut orders = Vec::new();
        for candidates in self.registrations.values().filter(|_| !self.lacks_registrations) {
            let mut positions: BTreeMap<u64, u32> = BTreeMap::new();
            for (candidate, position) in candidates.iter().zip(1..) {
                let Some(place) = candidate.value else {
                    let what = "ties go to the candidate registered first, so every candidate needs registration = N";
                    problems.add(candidate.at.problem(what));
                    break;
                };
                if let Some(other) = positions.insert(place, position) {
                    let what = format!("the candidate at position {other} also has registration = {place}");
                    problems.add(candidate.at.problem(&what));
                }
            }
            orders.push(positions.into_values().collect());
        }
        orders
    }

    /// Returns the territories with their stations, and reports inconsistencies. `lacks_stations` is true if a group of
    /// stations could not be read.
    pub(super) fn territories(&self, lacks_stations: bool, problems: &mut Problems) -> Vec<Territory> {
        if self.lacks_territories {
            return Vec::new();
        }
        let errors_before = problems.total;
        let mut territories = self.numbered_territories(problems);
        if problems.total == errors_before {
            self.assign_stations(&mut territories, problems);
        }
        // Any earlier error may be the reason why a territory is empty.
        if problems.total == errors_before && !lacks_stations {
            let parents: BTreeSet<u32> = territories.iter().map(|one| one.value.parent).collect();
            for WithLocation { value, at } in &territories {
                let number = value.number;
                if value.stations.is_empty() && !parents.contains(&number) {
                    problems.add(at.problem(&format!("no station belongs to territory {number}")));
                }
            }
        }
        territories.into_iter().map(|one| one.value).collect()
    }

    /// Sorts the territories and checks their numbers, their parent regions and their positions on the results map.
    fn numbered_territories(&self, problems: &mut Problems) -> Vec<WithLocation<Territory>> {
        let mut territories = self.territories.clone();
        territories.sort_by_key(|one| one.value.number);
        let misnumbered = territories.iter().zip(1..).find(|(one, due)| one.value.number != *due);
        if let Some((WithLocation { value: Territory { number, .. }, at }, due)) = misnumbered {
            let what = format!("territory {number} comes where {due} is expected: number them from 1 without gaps");
            problems.add(at.problem(&what));
            return territories;
        }
        let mut tiles: BTreeMap<(u32, (u8, u8)), &FileLocation> = BTreeMap::new();
        for (index, WithLocation { value, at }) in territories.iter().enumerate() {
            let region = value.parent;
            let is_parent = |other: &WithLocation<Territory>| other.value.number == region && other.value.is_region();
            if !value.is_region() && !territories[..index].iter().any(is_parent) {
                problems.add(at.problem(&format!("territory {region} is not a region with a lower number")));
            }
            if let Some(other) = value.tile_position().and_then(|tile| tiles.insert((region, tile), at)) {
                problems.add(at.problem(&format!("this tile is already taken at {other}")));
            }
        }
        territories
    }

    fn assign_stations(&self, territories: &mut [WithLocation<Territory>], problems: &mut Problems) {
        let mut unknown = BTreeSet::new();
        for (WithLocation { value: number, at }, stations) in &self.groups {
            let has_territories = !territories.is_empty();
            match (*number as usize).checked_sub(1).map(|index| territories.get_mut(index)) {
                Some(Some(territory)) => territory.value.stations.extend(stations),
                Some(None) if unknown.insert(number) => {
                    problems.add(at.problem(&format!("territory {number} does not exist")));
                }
                None if has_territories => {
                    problems.add(at.problem("this election has territories, so these stations need territory = N"));
                }
                _ => {}
            }
        }
        territories.iter_mut().for_each(|one| one.value.stations.sort_unstable());
    }
}

fn read_territory(section: &Section<'_, '_>) -> Option<Territory> {
    let number = section.number_due("number", 1..=TERRITORIES_MAX as u64);
    let region = section.number("region", 1..=TERRITORIES_MAX as u64);
    let title = section.title_due("title", TITLE_BYTES_MAX);
    let tile = read_tile(section);
    let title = title?;
    check_letters(section, &section.span(), &[&title.ky, &title.ru, &title.en]);
    let parent = if section.has("region") { region?.value as u32 } else { 0 };
    let mut territory = Territory::new(number?.value as u32, parent, title, Vec::new());
    territory.tile = tile;
    Some(territory)
}

fn read_tile(section: &Section<'_, '_>) -> Vec<u8> {
    let items = section.items("tile");
    let coordinate = |item: &TextOrNumber| match item {
        TextOrNumber::Number(number) => u8::try_from(*number).ok(),
        TextOrNumber::Text(_) => None,
    };
    let tile: Option<Vec<u8>> = items.iter().map(|item| coordinate(&item.value)).collect();
    let tile = tile.filter(|tile| tile.len() == 2);
    if let (None, Some(first)) = (&tile, items.first()) {
        section.problem(&first.span, "a tile is a column and a row from 0 to 255, such as [3, 1]");
    }
    tile.unwrap_or_default()
}
