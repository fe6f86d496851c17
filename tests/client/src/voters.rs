//! The table of voters, and the election file that a command needs to read its station codes.

use super::{World, untidy};
use std::fmt::Write as _;
use tamga_author::registry::{ImportedRegistry, ImportedRoll, TagKeys};
use tamga_import::roll::RollFile;
use tamga_ledger::kinds::Sex;

/// The 17 voters, as the register lists them. A personal number starts with the internal number of its station.
pub const ROLL: &str = "pin,station\n\
    10000000000001,North/2\n10000000000002,North/2\n10000000000003,North/2\n10000000000004,North/2\n\
    20000000000001,North/4\n20000000000002,North/4\n20000000000003,North/4\n\
    40000000000001,South/1\n40000000000002,South/1\n40000000000003,South/1\n\
    50000000000001,East-1/2\n50000000000002,East-1/2\n50000000000003,East-1/2\n\
    60000000000001,East-1/3\n60000000000002,East-1/3\n60000000000003,East-1/3\n60000000000004,East-1/3\n";

/// The ten voters of a tidy election, whose stations are known by their numbers.
pub(super) const TIDY_ROLL: &str = "pin,station\n\
    10000000000001,1\n10000000000002,1\n10000000000003,1\n10000000000004,1\n\
    20000000000001,2\n20000000000002,2\n20000000000003,2\n\
    40000000000001,4\n40000000000002,4\n40000000000003,4\n";

/// Opens a table like [`ROLL`], which names stations by their codes.
pub fn open_voters(table: &str) -> RollFile<&[u8]> {
    RollFile::new(table.as_bytes()).with_codes(&untidy::station_labels())
}

pub fn import_voters(table: &str, keys: &TagKeys) -> ImportedRoll {
    open_voters(table).import(keys, None, None, |_, _| {}).unwrap().0
}

/// Returns a registry with the voters of [`ROLL`].
pub fn build_registry(keys: TagKeys) -> ImportedRegistry {
    import_voters(ROLL, &keys).into_registry(keys).unwrap()
}

const SETTINGS: &str = r#"forms = ["kg-2025-rehearsal"]
rehearsal = true
origin = "rehearsal.tamga.test"
title = { ky = "Машыгуу: сыноо", ru = "Тренировка: тест", en = "Rehearsal: a test" }
day = 2026-05-17
utc_offset = "+06:00"
opens = "08:00"
closes = "20:00"
official_hours = ["20:00"]
embargo = 2026-05-18T00:00:00+06:00
decree = { number = "1", date = "2025-09-30", text = "A test." }

[rules]
version = 6
member_quorum = 2
seats = 3
desks = 1
voters_max = 3000
same_sex_max = 1
ballot_design = "test"
cell_papers_min = 10
attestation_validity_s = 600
offline_identifications_max = 10
checkpoint_interval_ms = 1000
retention_months = 12
"#;

impl World {
    /// Returns an election file for `--definition`. Only its constituencies and stations are those of this world.
    pub fn format_election_file(&self) -> String {
        let definition = self.state.definition();
        let mut text = SETTINGS.to_owned();
        for constituency in definition.constituencies() {
            let number = constituency.number;
            let title = &constituency.title.en;
            writeln!(text, "[[constituency]]\nnumber = {number}\nseats = {}", constituency.seats).unwrap();
            writeln!(text, "title = {{ ky = {title:?}, ru = {title:?}, en = {title:?} }}").unwrap();
            for candidate in &constituency.candidates {
                let position = candidate.position;
                let name = &candidate.name_ru;
                let sex = if candidate.sex == Sex::Female { "woman" } else { "man" };
                writeln!(text, "[[constituency.candidate]]\nposition = {position}\nsex = {sex:?}").unwrap();
                writeln!(text, "name = {{ ky = {name:?}, ru = {name:?} }}").unwrap();
                writeln!(text, "ballot_number = {}", definition.ballot_number(number, position)).unwrap();
            }
        }
        for station in definition.stations().values() {
            writeln!(text, "[[stations]]\nnumber = {}\ntitle = {:?}", station.number, station.title).unwrap();
            match station.constituency {
                0 => text.push_str("kind = \"remote\"\n"),
                number => writeln!(text, "kind = \"ordinary\"\nconstituency = {number}").unwrap(),
            }
            if let Some(label) = definition.station_label(station.number) {
                writeln!(text, "district = {:?}\ncode = {:?}", label.district, label.code).unwrap();
            }
        }
        text
    }
}
