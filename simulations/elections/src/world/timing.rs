//! Records that are signed before others and submitted after them, on a ledger of protocols.

use super::{World, organisations};
use crate::oracle::Act;
use crate::story::size;
use tamga_ledger::kinds::{ActEffect, Countersign, Issuer, LineValue};
use tamga_ledger::record::{Scope, UnitId};
use tamga_test_election::planned::legal_act;

impl World<'_> {
    /// Has two organisations confirm, without counting, each protocol that nothing speaks against. Somebody holds the
    /// acts back.
    pub(super) fn hold_confirmations(&mut self) {
        for unit in self.scenario.units() {
            let cell = self.scenario.constituency_of(unit.station) as usize - 1;
            let truth = &self.units[&unit];
            let Some(filed) = truth.filed.filter(|_| truth.versions.len() == 1 && !truth.is_witnessed[cell]) else {
                continue;
            };
            // Its signers would notice that the protocol's own figures do not add up.
            let stated = filed.figures.paper(cell);
            let paper = truth.figures().paper(cell);
            if size(&stated.ballots) != size(&paper.ballots) || stated.signatures != paper.signatures {
                continue;
            }
            let body = legal_act("held", Issuer::Central, ActEffect::Confirm { protocol: filed.id });
            let act =
                Act { decision: None, confirms: Some(filed.id), sets_aside: None, effective_ms: 0, is_joint: true };
            let signed = self.sign(Scope::Unit(unit), &self.two_organisations(), &body, None, Vec::new());
            self.held.push((signed, Some(act)));
        }
    }

    /// Has the honest observers type the protocol in force as their copy by mistake. The copy is delayed.
    pub(super) fn hold_mistaken_copy(&mut self, unit: UnitId) {
        let cell = self.scenario.constituency_of(unit.station) as usize - 1;
        let Some(filed) = self.units[&unit].filed else { return };
        let copy = self.build_copy(&filed.figures.cells[cell]);
        let signed = self.sign(Scope::Unit(unit), &organisations(&[4]), &copy, None, Vec::new());
        self.held.push((signed, None));
    }

    pub(super) fn submit_held(&mut self) {
        for (signed, act) in std::mem::take(&mut self.held) {
            if self.admit(&signed).is_accepted() {
                self.coverage.count("held records", if act.is_some() { "confirmation" } else { "copy" });
                let id = self.last_id();
                self.acts.extend(act.map(|act| (act, id, true)));
            }
        }
    }

    /// Has an organisation file the true number of voters, and then the counts that the protocol shows.
    pub(super) fn copy_in_parts(&mut self, unit: UnitId) {
        let cell = self.scenario.constituency_of(unit.station) as usize - 1;
        let truth = &self.units[&unit];
        let Some(filed) = truth.filed else { return };
        let counts = self.build_copy(&filed.figures.cells[cell]);
        let lines = vec![LineValue { code: "1".to_owned(), value: truth.figures().signatures }];
        let voters = Countersign { lines, counts: Vec::new(), ..counts.clone() };
        if self.submit(Scope::Unit(unit), &organisations(&[2]), &voters).is_accepted() {
            self.units.get_mut(&unit).unwrap().has_witnessed_voters = true;
            self.submit(Scope::Unit(unit), &organisations(&[2]), &counts);
            self.coverage.count("held records", "copy in two parts");
        }
    }
}
