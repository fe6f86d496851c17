//! Names stations by their official codes. Where a definition has codes, people never see a station's number.

use crate::abbreviate_list;
use tamga_ledger::definition::Definition;
use tamga_ledger::record::{Scope, UnitId};
use tamga_words::Language;
use tamga_words::stations::station_key;

/// Returns whether people know the stations by codes, and not by their numbers in records.
#[must_use]
pub fn has_codes(definition: &Definition) -> bool {
    !definition.station_labels().is_empty()
}

/// Returns a unit's short name: `7/1`, or its station's code.
#[must_use]
pub fn unit_code(definition: &Definition, unit: UnitId) -> String {
    let station = definition.station_code(unit.station);
    if has_codes(definition) && !unit.is_mobile() { station } else { format!("{station}/{}", unit.unit) }
}

/// Returns the [`unit_code`] of each unit.
#[must_use]
pub fn unit_codes(definition: &Definition, units: &[UnitId]) -> Vec<String> {
    units.iter().map(|unit| unit_code(definition, *unit)).collect()
}

/// Lists the first few units by their [`unit_code`].
#[must_use]
pub fn list_units(definition: &Definition, units: &[UnitId]) -> String {
    abbreviate_list(&unit_codes(definition, units))
}

/// Returns the code of each station, or its number in an election without codes.
#[must_use]
pub fn station_codes<'a>(definition: &Definition, stations: impl IntoIterator<Item = &'a u32>) -> Vec<String> {
    stations.into_iter().map(|station| definition.station_code(*station)).collect()
}

/// Lists the first few of the [`station_codes`].
#[must_use]
pub fn list_stations<'a>(definition: &Definition, stations: impl IntoIterator<Item = &'a u32>) -> String {
    abbreviate_list(&station_codes(definition, stations))
}

/// Returns the name that people give a unit's file, without its extension: `7-1`, or with a code `North-4-1`.
#[must_use]
pub fn unit_file_stem(definition: &Definition, unit: UnitId) -> String {
    format!("{}-{}", definition.station_code(unit.station).replace(['/', '\\'], "-"), unit.unit)
}

/// Names a unit at the start of a sentence: `Unit 7/1`, or `Station` and its code.
#[must_use]
pub fn unit_title(definition: &Definition, unit: UnitId, language: Language) -> String {
    let word = if has_codes(definition) { language.say("Station") } else { language.say("Unit") };
    format!("{word} {}", unit_code(definition, unit))
}

/// Names a station or unit by its code. Returns `None` for a wider scope, and for a station without a code.
#[must_use]
pub fn coded_place(definition: &Definition, scope: Scope, language: Language) -> Option<String> {
    let station = definition.station_label(scope.station()?)?.station;
    let code =
        if let Scope::Unit(unit) = scope { unit_code(definition, unit) } else { definition.station_code(station) };
    Some(format!("{} {code}", language.say("station")))
}

/// Returns a station's title without a trailing code, unless that leaves nothing which its label does not say.
#[must_use]
pub fn distinct_title(definition: &Definition, station: u32) -> Option<&str> {
    let title = definition.station(station)?.title.as_str();
    let Some(label) = definition.station_label(station) else { return (!title.is_empty()).then_some(title) };
    // A title such as `УИК № 2` only repeats the code.
    if station_key(title) == station_key(&label.code) {
        return None;
    }
    let shortened = title.strip_suffix(&label.code).and_then(|rest| rest.strip_suffix([' ', '/']));
    let title = shortened.filter(|rest| !rest.ends_with('№')).unwrap_or(title);
    (!title.is_empty() && title != label.code && title != label.district).then_some(title)
}

/// Returns the cell that identifies a station in a table: its code as text, or else its number.
#[cfg(feature = "tables")]
#[must_use]
pub fn station_cell(definition: &Definition, station: u32) -> tamga_spreadsheets::Cell {
    if has_codes(definition) { definition.station_code(station).into() } else { station.into() }
}
