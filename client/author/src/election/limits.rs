//! Parses and checks the stations' limits of rules version 5: seats, desks and the ceiling on a unit's voters.
//!
//! `[rules]` states the usual limits, and a `[[stations]]` group may override any of them.

use super::lists::WithLocation;
use super::main_file::MainFile;
use crate::document::{FileLocation, Problems, Section};
use tamga_ledger::definition::{SEATS_MAX, StationLimits};

const KEYS: [&str; 3] = ["seats", "desks", "voters_max"];
/// The most identification desks that a file can give one unit.
const DESKS_MAX: u64 = 64;

/// The limits that one section states.
#[derive(Debug, Clone, Default)]
pub(super) struct StatedLimits {
    /// The first of the keys that the section has, even if its value is invalid.
    first_use: Option<WithLocation<String>>,
    seats: Option<WithLocation<u32>>,
    desks: Option<u32>,
    voters_max: Option<u32>,
}

impl StatedLimits {
    pub(super) fn read(section: &Section<'_, '_>) -> Self {
        let first_use = section.keys().into_iter().find(|key| KEYS.contains(&key.value.as_str()));
        let seats = section.number("seats", 1..=u64::from(SEATS_MAX));
        Self {
            first_use: first_use.map(|key| WithLocation { at: section.at(&key.span), value: key.value }),
            seats: seats.map(|seats| WithLocation { value: seats.value as u32, at: section.at(&seats.span) }),
            desks: section.number("desks", 1..=DESKS_MAX).map(|desks| desks.value as u32),
            voters_max: section.number("voters_max", 0..=u64::from(u32::MAX)).map(|voters| voters.value as u32),
        }
    }

    /// Returns the limits of `station`, taking those that this section does not state from `usual`.
    fn apply(&self, station: u32, usual: StationLimits) -> StationLimits {
        let seats = self.seats.as_ref().map_or(usual.seats, |seats| seats.value);
        let desks = self.desks.unwrap_or(usual.desks);
        StationLimits::new(station, seats, desks, self.voters_max.unwrap_or(usual.voters_max))
    }
}

/// Checks the limits and returns definition part 10. `groups` pairs each group's limits with its station numbers.
///
/// A version 5 definition always has the usual limits, so that its parts alone show which version it needs.
pub(super) fn station_limits(
    main_file: &MainFile,
    groups: &[(StatedLimits, Vec<u32>)],
    problems: &mut Problems,
) -> Vec<StationLimits> {
    let sections = || std::iter::once(&main_file.limits).chain(groups.iter().map(|(limits, _)| limits));
    if main_file.version < 5 {
        // The missing version is one mistake, however many keys need it.
        if let Some(WithLocation { value: key, at }) = sections().find_map(|limits| limits.first_use.as_ref()) {
            problems.add(at.problem(&format!("{key} needs version = 6 in [rules]")));
        }
        return Vec::new();
    }
    let quorum = main_file.rules.member_quorum;
    for WithLocation { value: seats, at } in sections().filter_map(|limits| limits.seats.as_ref()) {
        check_seats(*seats, quorum, at, problems);
    }
    let implied = StationLimits::new(0, (2 * quorum).saturating_sub(1), 1, 0);
    let usual = main_file.limits.apply(0, implied);
    let mut list = vec![usual];
    for (limits, stations) in groups.iter().filter(|(limits, _)| limits.apply(0, usual) != usual) {
        list.extend(stations.iter().map(|station| limits.apply(*station, usual)));
    }
    list.sort_by_key(|limits| limits.station);
    list
}

fn check_seats(seats: u32, quorum: u32, at: &FileLocation, problems: &mut Problems) {
    if seats < quorum {
        let what = format!("seats is {seats} but member_quorum is {quorum}, so the members could never sign");
        problems.add(at.problem(&what));
    }
}
