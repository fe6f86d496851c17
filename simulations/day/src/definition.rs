//! A rehearsal of the election of 30 November 2025. It uses the definition that ships with `tamga`
//! (`client/data/elections/kg-2025-parliament-v6`), scaled to the run's size and moved to its hours.

use crate::scale::{CONSTITUENCIES, Size};
use crate::schedule::Schedule;
use std::sync::LazyLock;
use tamga_author::author::{DefinitionPlan, GenesisPlan};
use tamga_author::election::{ElectionFile, ElectionPlan};
use tamga_ledger::kinds::{Constituency, Decree, Form, OfficialHour, Station, StationKind};

/// The name of the built-in election definition that the simulation uses.
pub const ELECTION: &str = "kg-2025-parliament-v6";
/// The code of the protocol form.
pub const FORM: &str = "kg-2025-rehearsal";
/// The version of the protocol form.
pub const FORM_VERSION: u32 = 1;

pub(crate) static PARLIAMENT: LazyLock<ElectionPlan> = LazyLock::new(|| load_shipped(ELECTION));

pub(crate) fn load_shipped(name: &str) -> ElectionPlan {
    // The definition is compiled into the program, and the client's tests check that it is valid.
    ElectionPlan::from_shipped(name).unwrap_or_else(|problems| panic!("a shipped definition: {problems}"))
}

/// Returns the built-in definition of the 2025 election, unchanged.
#[must_use]
pub fn election() -> &'static ElectionFile {
    PARLIAMENT.file()
}

/// The validity period of an attestation in a simulated election. On an overloaded machine, an identification can wait
/// up to a minute for the device's previous record and another minute for its own verdict.
const ATTESTATION_VALIDITY_MS: u64 = 150_000;

/// Returns the citation of the decree that called the election. The decree's text gives neither a number nor a signing
/// date, so those fields hold an explanatory note instead.
#[must_use]
pub fn decree() -> &'static Decree {
    &election().decree
}

/// Returns the 30 constituencies. Each has 15 or 16 candidates, 460 in total.
#[must_use]
pub fn constituencies() -> &'static [Constituency] {
    &election().definition.constituencies
}

/// Returns the maximum number of winners of the same sex in a constituency.
#[must_use]
pub fn same_sex_max() -> u32 {
    election().definition.seat_rule.same_sex_max
}

/// Returns the stations for an election of the given size, with opening hours from `schedule`. They are numbered from
/// 1: ordinary stations first, then remote ones, then those abroad.
#[must_use]
pub fn stations(size: &Size, schedule: &Schedule) -> Vec<Station> {
    let of_kind = |kind: StationKind, count: u32| {
        let all = election().definition.stations.iter().filter(move |station| station.station_kind == kind);
        all.take(count as usize)
    };
    let ordinary = of_kind(StationKind::Ordinary, size.ordinary);
    let remote = of_kind(StationKind::Remote, size.remote);
    let abroad = of_kind(StationKind::Abroad, size.abroad);
    let all = ordinary.chain(remote).chain(abroad).zip(1..);
    all.map(|(station, number)| Station { number, ..reschedule(station, schedule) }).collect()
}

/// Returns a copy of the station with its opening and closing times taken from `schedule`.
pub(crate) fn reschedule(station: &Station, schedule: &Schedule) -> Station {
    let is_abroad = station.station_kind == StationKind::Abroad;
    let closes_ms = if is_abroad { schedule.embargo_ms() } else { schedule.closes_ms() };
    Station { opens_ms: schedule.opens_ms, closes_ms, ..station.clone() }
}

/// Returns the kind of station `number` in a run of this size.
#[must_use]
pub const fn kind_of(size: &Size, number: u32) -> StationKind {
    if number <= size.ordinary {
        StationKind::Ordinary
    } else if number <= size.ordinary + size.remote {
        StationKind::Remote
    } else {
        StationKind::Abroad
    }
}

/// Returns the constituency of station `number`, or 0 if it has none.
#[must_use]
pub const fn constituency_of(size: &Size, number: u32) -> u32 {
    match kind_of(size, number) {
        StationKind::Ordinary => (number - 1) % CONSTITUENCIES + 1,
        StationKind::Remote | StationKind::Abroad => 0,
    }
}

/// Returns the results form that stations use for their protocols.
#[must_use]
pub fn form() -> Form {
    let found = election().definition.forms.iter().find(|form| form.code == FORM && form.version == FORM_VERSION);
    found.cloned().unwrap_or_else(|| panic!("the shipped definition has form {FORM} version {FORM_VERSION}"))
}

/// Returns the settings from which the election's definition is built, for a run of this size and schedule.
#[must_use]
pub fn plan(size: &Size, schedule: &Schedule) -> DefinitionPlan {
    DefinitionPlan { stations: stations(size, schedule), ..election().definition.clone() }
}

/// Replaces the times in a genesis plan with those of the run.
pub(crate) fn reschedule_genesis(plan: GenesisPlan, schedule: &Schedule) -> GenesisPlan {
    let hour = |(label, at_ms): (&str, u64)| OfficialHour { label: label.to_owned(), at_ms };
    GenesisPlan {
        // Nodes remember each used attestation until it expires. On a compressed day, the shipped ten minutes would
        // keep half of the country in memory.
        attestation_validity_ms: ATTESTATION_VALIDITY_MS,
        embargo_ms: schedule.embargo_ms(),
        official_hours: schedule.hours().map(hour).collect(),
        ..plan
    }
}
