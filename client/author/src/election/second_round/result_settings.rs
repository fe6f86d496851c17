//! Carries the settings of rules version 6 into a second round. Counting rules and links belong to the first alone.

use super::write::quoted;
use std::fmt::Write as _;
use tamga_ledger::definition::Definition;

/// Writes the sections `[ballot]` and `[protocols]`, where they differ from the defaults.
pub(super) fn write_settings(text: &mut String, definition: &Definition) {
    let sex = definition.has_sex();
    let against_all = definition.offers_against_all();
    if !sex || !against_all {
        let _ = writeln!(text, "[ballot]\nsex = {sex}\nagainst_all = {against_all}\n");
    }
    if let Some(settings) = definition.protocols_only() {
        let list = |codes: &[String]| codes.iter().map(|code| quoted(code)).collect::<Vec<_>>().join(", ");
        let _ = writeln!(text, "[protocols]\npublish_small_stations = {}", settings.publishes_every_station);
        let _ = writeln!(text, "electorate_lines = [{}]", list(&settings.electorate_lines));
        let _ = writeln!(text, "took_part_lines = [{}]\n", list(&settings.took_part_lines));
    }
}

/// Formats the lines that label a station, if it has a label.
pub(super) fn format_label(definition: &Definition, station: u32) -> String {
    let Some(label) = definition.station_label(station) else { return String::new() };
    format!(
        "district = {}\ncode = {}\nelectorate = {}\n",
        quoted(&label.district),
        quoted(&label.code),
        label.electorate
    )
}
