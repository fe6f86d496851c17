//! Plays the election day and the count in a [`World`].

use super::{CLOSES_MS, EMBARGO_MS, Setting, World, form, key, unit};
use std::collections::BTreeMap;
use tamga_author::author::{IdentificationFacts, close_phase, lines_of, phase};
use tamga_author::counting::{BatchBuilder, CountsByConstituency, Opening, UnitSeed, hide_cells};
use tamga_ledger::ids::{Maybe, Nonce};
use tamga_ledger::kinds::{Basis, Code, Phase, Protocol, Stage};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::sign::public_key;
use tamga_test_election::bodies::balanced_counters;
use tamga_test_election::counted::blank_protocol;

/// Returns the ballots in a station's room, by constituency and position: three candidates, against all and invalid.
/// The scanners of stations 1 to 4 read exactly these.
pub fn counted(station: u32) -> CountsByConstituency {
    match station {
        1 => BTreeMap::from([(1, vec![2, 1, 0, 0, 0])]),
        2 => BTreeMap::from([(1, vec![0, 1, 0, 0, 0]), (2, vec![1, 1, 0, 0, 1])]),
        3 => BTreeMap::from([(1, vec![1, 0, 0, 0, 0])]),
        4 => BTreeMap::from([(1, vec![0, 0, 0, 1, 0])]),
        5 => BTreeMap::from([(2, vec![2, 1, 0, 0, 0])]),
        6 => BTreeMap::from([(2, vec![0, 1, 0, 0, 1])]),
        _ => BTreeMap::new(),
    }
}

pub fn seed(station: u32) -> UnitSeed {
    UnitSeed::new([station as u8; 32])
}

pub fn home(station: u32) -> Option<u32> {
    [Some(1), Some(2), None, Some(1), Some(2), Some(2), Some(2)][station as usize - 1]
}

/// Returns a protocol that satisfies all relations.
pub fn protocol(world: &World, station: u32, basis: Basis) -> (Protocol, Vec<Opening>) {
    unit_protocol(world, unit(station), &counted(station), basis)
}

pub(super) fn unit_protocol(
    world: &World,
    unit: UnitId,
    counts: &CountsByConstituency,
    basis: Basis,
) -> (Protocol, Vec<Opening>) {
    let station = unit.station;
    let own = home(station).and_then(|home| counts.get(&home)).filter(|own| own.iter().sum::<u64>() >= 2);
    let shown = own.and(home(station));
    let (cells, openings) = match basis {
        Basis::Machine => (Vec::new(), Vec::new()),
        Basis::Hand => {
            let state = &world.state;
            hide_cells(&seed(station), &state.election_id(), unit, state.definition(), counts, shown).unwrap()
        }
    };
    let papers: u64 = counts.values().flatten().sum();
    let invalid = own.map_or(0, |own| own[4]);
    let valid = own.map_or(0, |own| own[..4].iter().sum());
    let value = |code: &str| match code {
        "9" => invalid,
        "10" => valid,
        _ => papers,
    };
    let [chair, secretary] = World::members(station);
    let protocol = Protocol {
        basis: Code::from_number(basis as u8),
        lines: lines_of(&form(), value),
        counts: own.cloned().unwrap_or_default(),
        cells,
        seals: vec!["S-1".to_owned()],
        present: vec![public_key(&chair).id(), public_key(&secretary).id()],
        closing_salt: Maybe((basis == Basis::Machine).then_some(Nonce([station as u8; 16]))),
        ..blank_protocol()
    };
    (protocol, openings)
}

impl World {
    /// Admits three local voters at station 1, three voters at station 2 (one remote), one remote voter at station 3,
    /// and one offline at station 4. Stations 5 and 6 admit all their seven voters.
    pub fn vote(&mut self) {
        for (station, number) in [
            (1, "10000000000001"),
            (1, "10000000000002"),
            (1, "10000000000003"),
            (2, "20000000000001"),
            (2, "20000000000002"),
            (2, "20000000000003"),
            (2, "10000000000004"),
            (3, "40000000000001"),
        ] {
            let submission = self.identify(station, number);
            self.accept(submission);
        }
        let report = self.report(4, &phase(Phase::OfflineStart));
        self.accept(report);
        let (facts, _) = self.attest(4, "40000000000002");
        let submission = self.identify_as(4, IdentificationFacts { attestation: None, ..facts });
        self.accept(submission);
        let report = self.report(4, &phase(Phase::OfflineEnd));
        self.accept(report);
        if self.setting.is_untidy {
            self.vote_at_added_units();
        }
    }

    /// Submits the batches and closing reports, and returns the builders that open the cells of scanners 1 to 4.
    pub fn count_and_close(&mut self) -> BTreeMap<u32, BatchBuilder> {
        let mut builders = BTreeMap::new();
        for station in 1..=4 {
            let mut builder = BatchBuilder::new(seed(station), self.state.definition()).unwrap();
            let scanner = key(&format!("scanner {station}"));
            let empty = builder.batch(&BTreeMap::new(), false).unwrap();
            let submission = self.scribe.ballot_batch(&scanner, unit(station), &empty).unwrap();
            self.accept(submission);
            let last = builder.batch(&counted(station), true).unwrap();
            let submission = self.scribe.ballot_batch(&scanner, unit(station), &last).unwrap();
            self.accept(submission);
            builders.insert(station, builder);
        }
        self.time_ms = self.setting.base_ms + CLOSES_MS;
        for station in 1..=4 {
            let state = self.state.unit(unit(station)).unwrap();
            let counters = balanced_counters(state.identified_local, state.identified_remote);
            let (machine, _) = protocol(self, station, Basis::Machine);
            let report = self.report(station, &close_phase(4, counters, Some(machine.closing_digest())));
            self.accept(report);
        }
        self.close_added_units();
        builders
    }

    /// Ends the embargo, submits the protocols and the scanners' openings, and opens the total of the hidden cells.
    pub fn publish_counts(&mut self, builders: &BTreeMap<u32, BatchBuilder>) {
        self.time_ms = self.setting.base_ms + EMBARGO_MS;
        let mut hidden = BTreeMap::new();
        for station in 1..=4 {
            let [chair, secretary] = Self::members(station);
            for basis in Basis::ALL {
                let (body, openings) = protocol(self, station, basis);
                let members = [&chair, &secretary];
                let submission = self.scribe.protocol(&members, unit(station), &form(), &body, None).unwrap();
                self.accept(submission);
                if !openings.is_empty() {
                    hidden.insert(station, openings);
                }
            }
        }
        if self.setting.is_untidy {
            self.publish_added_units();
        }
        for station in [1, 2] {
            let [chair, secretary] = Self::members(station);
            let opening = builders[&station].opening(home(station).unwrap()).unwrap();
            let submission = self.scribe.own_opening(&[&chair, &secretary], unit(station), &opening).unwrap();
            self.accept(submission);
        }
        if self.state.rules() < 4 {
            return self.open_totals_before_4(builders, &hidden);
        }
        for (station, openings) in &hidden {
            self.prove_cells(*station, openings);
        }
        self.release_hidden_totals();
    }

    /// Submits the admission table, as a node would, and then the Voting seal.
    pub fn seal_voting(&mut self) {
        if self.state.rules() >= 4 {
            for table in self.state.admission_tables(self.time_ms) {
                let table = self.scribe.write(Scope::Election, &[&key("cec/promise")], &table).unwrap();
                self.accept(table);
            }
        }
        self.accept_seal(Stage::Voting);
    }

    pub fn seal_results(&mut self) {
        self.accept_seal(Stage::Results);
    }

    /// Plays the day from the first voter to the published counts.
    pub fn vote_and_count(&mut self) {
        self.vote();
        let builders = self.count_and_close();
        self.seal_voting();
        self.publish_counts(&builders);
    }

    /// Plays the election up to the Voting seal.
    pub fn sealed() -> Self {
        let mut world = Self::newest().opened();
        world.vote();
        world.count_and_close();
        world.seal_voting();
        world
    }

    /// Plays the election up to the Results seal.
    pub fn finished() -> Self {
        Self::finished_in(Setting::NEWEST)
    }

    pub fn finished_in(setting: Setting) -> Self {
        let mut world = Self::founded(0, setting).opened();
        world.vote_and_count();
        world.seal_results();
        world
    }
}
