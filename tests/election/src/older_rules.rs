//! Test worlds under rules version 2 or later.

use super::{EMBARGO_MS, NOON_MS, STATIONS, World, election_1, record_key, sign_genesis, title, unit};
use crate::planned::legal_act;
use tamga_ledger::kinds::Code;
use tamga_ledger::kinds::*;
use tamga_ledger::record::Scope;
use tamga_ledger::verdict::Verdict;

/// The stations' closing time, as defined in [`super::parts`].
pub const CLOSES_MS: u64 = NOON_MS + 900_000;

pub fn election_2() -> Election {
    election_under(2)
}

/// Returns the test election under the given rules version, which must be 2 or later.
pub fn election_under(rules_version: u32) -> Election {
    Election { rules_version, title: title("second"), ..election_1() }
}

impl World {
    /// Returns a test ledger under rules version 2 that contains only the genesis record.
    pub fn new_2() -> Self {
        Self::new_under(2)
    }

    fn new_under(rules: u32) -> Self {
        let mut world = Self::empty();
        assert_eq!(world.submit(&sign_genesis(&election_under(rules))), Verdict::Accepted(vec![]));
        world
    }

    /// Returns a world with the definition, the keys and the ordinary stations' rolls. The roll is not sealed yet.
    pub fn enrolled_2() -> Self {
        Self::enrolled_under(2)
    }

    fn enrolled_under(rules: u32) -> Self {
        let mut world = if rules == 1 { Self::new_1() } else { Self::new_under(rules) };
        world.define();
        world.register_keys();
        for (station, ..) in STATIONS.into_iter().filter(|(_, kind, _)| *kind == 0) {
            assert_eq!(world.roll(station), Verdict::Accepted(vec![]));
        }
        world
    }

    /// Returns a test ledger under rules version 2, in which the roll is sealed and the given stations are open.
    pub fn open_2(stations: &[u32]) -> Self {
        Self::open_under(2, stations)
    }

    /// Returns a test ledger in which the roll is sealed and the given stations are open.
    pub fn open_under(rules: u32, stations: &[u32]) -> Self {
        let mut world = Self::enrolled_under(rules);
        assert_eq!(world.seal(Stage::Roll), Verdict::Accepted(vec![]));
        for station in stations {
            assert_eq!(world.phase(*station, Phase::Open, Counters::default()), Verdict::Accepted(vec![]));
        }
        world
    }

    /// Closes each of these stations by submitting an empty final ballot batch and the closing report.
    pub fn finish(&mut self, stations: &[u32]) {
        for station in stations {
            assert!(self.batch(*station, 1, [[0; 5]; 2], true).is_accepted());
            assert!(self.phase(*station, Phase::Close, Counters::default()).is_accepted());
        }
    }

    /// Submits a Voting seal that lists these stations' units as never opened.
    pub fn seal_voting(&mut self, never_opened: &[u32]) -> Verdict {
        let seal = self.seal_of(Stage::Voting);
        let units = never_opened.iter().copied().map(unit).collect();
        self.record(Scope::Election, &[&record_key(1)], &VotingSeal { seal, units })
    }

    /// Returns a test ledger under rules version 2 in which voting is sealed. The given stations opened and closed
    /// without any ballots. The others never opened.
    pub fn evening_2(stations: &[u32]) -> Self {
        Self::evening_under(2, stations)
    }

    /// Returns a test ledger in which voting is sealed and only the given stations ever opened. `rules` is the rules
    /// version, and must be 2 or later.
    pub fn evening_under(rules: u32, stations: &[u32]) -> Self {
        let mut world = Self::open_under(rules, stations);
        world.time_ms = CLOSES_MS;
        world.finish(stations);
        let others: Vec<u32> = STATIONS.iter().map(|one| one.0).filter(|one| !stations.contains(one)).collect();
        assert!(world.seal_voting(&others).is_accepted());
        world.time_ms = EMBARGO_MS;
        world
    }

    pub fn close_by_commission(&mut self, station: u32, reason: u8) -> Verdict {
        self.record(Scope::Unit(unit(station)), &[&record_key(1)], &UnitClosure { reason: Code::from_number(reason) })
    }

    /// Submits the commission's legal act about a station.
    pub fn act(&mut self, station: u32, number: &str, effect: ActEffect) -> Verdict {
        self.by_organisations(&[1], Scope::Station(station), &legal_act(number, Issuer::Central, effect))
    }
}
