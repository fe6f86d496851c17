//! The records that differ under rules versions 1 to 3. No program writes them any more, but every one must read them.

use super::{World, key};
use std::collections::BTreeMap;
use tamga_author::counting::{BatchBuilder, Opening};
use tamga_ledger::kinds::{KeyGrant, KeyRegistration, Stage};
use tamga_ledger::record::Scope;
use tamga_ledger::submission::Submission;

impl World {
    pub(super) fn register_before_4(&mut self, grants: &[KeyGrant]) {
        let registration = KeyRegistration { grants: grants.to_vec() };
        self.accept(self.scribe.write(Scope::Election, &[&key("cec/record")], &registration).unwrap());
    }

    pub(super) fn sign_seal_before_4(&mut self, stage: Stage) -> Submission {
        let seal = self.seal_of(stage);
        self.scribe.write(Scope::Election, &[&key("cec/record")], &seal).unwrap()
    }

    /// Has the commission open the machine and hand totals of constituency 1. The other one has no hidden ballots.
    pub(super) fn open_totals_before_4(
        &mut self,
        builders: &BTreeMap<u32, BatchBuilder>,
        hidden: &BTreeMap<u32, Vec<Opening>>,
    ) {
        let machine: Vec<_> = hidden.keys().map(|station| builders[station].opening(1).unwrap()).collect();
        for cells in [machine, hidden.values().flatten().cloned().collect()] {
            let add = |sum: Opening, cell: Opening| Opening {
                counts: sum.counts.add(&cell.counts).unwrap(),
                blinding: sum.blinding.add(&cell.blinding),
                ..sum
            };
            let total = cells.into_iter().reduce(add).unwrap().body();
            self.accept(self.scribe.write(Scope::Constituency(1), &[&key("cec/record")], &total).unwrap());
        }
    }
}
