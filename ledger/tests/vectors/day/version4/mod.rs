//! A ledger of rules version 4 (docs/reference/): a whole day that shows every kind, code and flag of that version.
//!
//! | file | covers |
//! |---|---|
//! | `founding` | definition, keys carried over from a first round, territories, scanners, holders |
//! | `voting` | a clock that steps back, a failed scanner, the admission table, the Voting seal |
//! | `counting` | protocols, capacities, cell proofs, complaints about shares, a territorial table |
//! | `releasing` | both releases, a repair, and the last two seals |
//! | `auditing` | the paper audit, and the replacement of a station's keys |
//!
//! Stations 1 and 2 belong to constituency 1, and station 3 to constituency 2. Station 1 has a mobile box, and
//! station 2 has no scanner. Stations 4 to 13 are remote, and the last of them never opens.

mod auditing;
mod counting;
pub(super) mod founding;
mod releasing;
mod voting;

use crate::prelude::*;
use std::ops::RangeInclusive;
use tamga_ledger::tree::TwinFrontier;

/// The remote stations that open.
const REMOTE_STATIONS: RangeInclusive<u32> = 4..=12;
/// The ballots of each of them.
const CELLS: [Hidden; 2] = [(1, [2, 1, 0, 0, 1]), (2, [0, 2, 0, 0, 0])];
/// The organisations that form a quorum without the commission.
const QUORUM: [u32; 3] = [2, 3, 4];

impl Day {
    /// The day of version 4.
    pub fn version_4() -> Self {
        let mut day = founding::run();
        auditing::plan_too_early(&mut day);
        voting::run(&mut day);
        counting::run(&mut day);
        releasing::run(&mut day);
        day.checked()
    }

    /// Runs routine steps of the test world, and adds their leaves. They must not set the time back or be stubs.
    pub(super) fn routine(&mut self, what: &str, steps: impl FnOnce(&mut World)) {
        steps(&mut self.world);
        let mut frontier = TwinFrontier::new();
        for (index, leaf) in self.world.leaves.iter().enumerate() {
            frontier.push_entry(&leaf.entry).unwrap();
            if index >= self.what.len() {
                self.what.push(what.to_owned());
                self.submissions.push(Submission { signed: signed(leaf), confidential: leaf.confidential.clone() });
                self.times.push(Entry::from_bytes(&leaf.entry).unwrap().time_ms);
                self.heads.push(frontier.head());
            }
        }
    }

    pub(super) fn organisations<B: Body>(
        &mut self,
        what: &str,
        numbers: &[u32],
        scope: Scope,
        body: &B,
        due: &Due,
    ) -> u64 {
        let keys: Vec<SigningKey> = numbers.iter().copied().map(record_key).collect();
        self.record(what, scope, &keys.iter().collect::<Vec<_>>(), body, due)
    }

    pub(super) fn holder<B: Body>(&mut self, what: &str, number: u8, body: &B, due: &Due) -> u64 {
        self.record(what, Scope::Election, &[&holder_key(number)], body, due)
    }

    /// Submits the correct seal of a stage.
    pub(super) fn seal_4(&mut self, what: &str, organisations: &[u32], stage: Stage, due: &Due) -> u64 {
        let mut seal = self.world.seal_of(stage);
        if stage == Stage::Results {
            seal.tally = Maybe(Some(results_digest(&self.world.state, self.world.time_ms)));
        }
        if stage != Stage::Voting {
            return self.organisations(what, organisations, Scope::Election, &seal, due);
        }
        let units = self.world.state.never_opened().collect();
        self.organisations(what, organisations, Scope::Election, &VotingSeal { seal, units }, due)
    }
}
