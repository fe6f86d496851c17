//! Invariant 4 for these stories: whatever one organisation has done, the others can still reach a final result.

use super::night::{Headline, Night};
use super::story::{COMMISSION, Export, Figures, Intent, Move, Signers, Step};
use crate::invariants::Symptom;
use crate::story::Decision;
use itertools::Itertools as _;
use tamga_ledger::assessment::Standing;
use tamga_ledger::kinds::{Basis, Stage};
use tamga_ledger::quorum::QuorumStatement;
use tamga_ledger::record::Scope;
use tamga_ledger::state::ExportFact;
use tamga_test_election::unit;

const TRUE_HAND_COUNT: Export = Export {
    basis: Basis::Hand,
    figures: Figures::True,
    is_partial: false,
    intent: Intent::Insist,
    is_elsewhere: false,
};

impl Night<'_> {
    /// Carries out the honest procedure once the lone organisation has stopped, and checks its result.
    pub(super) fn apply_remedy(&mut self) {
        match self.archive.as_ref().map(|archive| (archive.size, archive.seen.clone())) {
            Some((size, seen)) => self.close_unseen_acts(size, &seen),
            None => self.finish_election(),
        }
    }

    /// Only statements can follow the Archive seal. Rejecting the unseen records must restore what its signers saw.
    fn close_unseen_acts(&mut self, size: u64, seen: &Headline) {
        // A seal that a dishonest node has let in may also overtake an honest record, which nobody would reject.
        if self.read_headline().standing == Standing::Settled || self.last_shared_leaf >= size {
            return;
        }
        if !self.setting.prefers_rejection && !self.assess().0.to_endorse.is_empty() {
            self.take(Step::EndorseOpen);
            self.check();
            let left = self.assess().0.to_endorse;
            if left.iter().any(|leaf| !self.false_protocols.contains(leaf)) {
                self.violate(Symptom::NoRemedy, format!("the endorsed acts {left:?} stay open in the archive"));
            }
            return self.coverage.count("acts behind the Archive seal", "endorsed");
        }
        self.reject_later_records();
        self.coverage.count("acts behind the Archive seal", "rejected");
        let now = self.read_headline();
        if now != *seen {
            self.violate(Symptom::NoRemedy, format!("the signers saw {seen:?}, and the archive stays at {now:?}"));
        }
    }

    /// Closes the open acts, has the wrong stations recounted, confirms every protocol, and seals the result.
    fn finish_election(&mut self) {
        // No act is delayed for longer. The ledger's time only moves with an entry.
        self.play(Move::WaitDays(5));
        self.complete_list();
        self.close_lone_acts();
        let law = self.find_law(true);
        let counted = self.list_stations().filter(|(station, _)| !law.annuls(unit(*station))).collect_vec();
        for (station, truth) in &counted {
            if self.find_protocol(*station, Basis::Hand).is_none_or(|(_, counts)| counts != truth.paper) {
                self.enact_jointly(Decision::Recount(Scope::Station(*station)));
            }
        }
        self.publish(TRUE_HAND_COUNT);
        counted.iter().for_each(|(station, _)| self.take(Step::Confirm(*station)));
        self.take(Step::EndorseOpen);
        self.check();

        let winners = self.find_true_leaders();
        if winners.len() != 1 {
            return;
        }
        let expected = Headline { standing: Standing::Settled, winners };
        let now = self.read_headline();
        if now != expected {
            return self.violate(Symptom::NoRemedy, format!("the procedure ends at {now:?}, not at {expected:?}"));
        }
        for stage in [Stage::Voting, Stage::Results] {
            if self.state().seal(stage).is_none() {
                self.take(Step::Seal(stage, Signers::Honest));
            }
        }
        self.take(Step::Declare(Signers::Commission));
        if self.setting.lone == COMMISSION && self.setting.prefers_rejection {
            self.archive_despite_commission();
        } else {
            self.take(Step::Seal(Stage::Archive, Signers::Honest));
        }
        let status = self.assess().1;
        if self.archive.is_some() && status.is_certified() && status.winners == expected.winners {
            self.coverage.count("remedy", "archived a certified result");
        } else {
            self.violate(Symptom::NoRemedy, format!("the result cannot be archived and certified: {status:?}"));
        }
    }

    /// Seals the archive although the commission overtakes every seal, with an annulment and a false recount.
    fn archive_despite_commission(&mut self) {
        self.reject_later_records();
        let seal = self.sign_step(Step::Seal(Stage::Archive, Signers::Honest));
        let (station, _) = self.list_stations().find(|(_, truth)| truth.wrong != truth.paper).unwrap();
        for decision in [Decision::Annul(Scope::Station(station % 3 + 1)), Decision::Recount(Scope::Station(station))] {
            self.take(Step::Act { decision, signers: Signers::Commission, delay_days: 0 });
        }
        self.publish(Export { figures: Figures::Wrong, ..TRUE_HAND_COUNT });
        for record in seal {
            self.submit(record, false);
        }
    }

    fn reject_later_records(&mut self) {
        self.has_rejected = true;
        for record in self.state_jointly(&QuorumStatement::reject_later_records(), Signers::Honest) {
            self.submit(record, false);
        }
    }

    fn enact_jointly(&mut self, decision: Decision) {
        self.take(Step::Act { decision, signers: Signers::Honest, delay_days: 0 });
    }

    /// Has the organisations confirm that no station is missing.
    fn complete_list(&mut self) {
        let leaf = self.size();
        let note = self.sign_note(COMMISSION, &[ExportFact::ListComplete]);
        self.submit(note, false);
        for record in self.endorse(&[leaf], Signers::Honest, false) {
            self.submit(record, false);
        }
    }

    /// Endorses or cancels every act that only the commission has signed.
    fn close_lone_acts(&mut self) {
        for index in (0..self.acts.len()).rev() {
            if self.acts[index].act.is_joint {
                continue;
            }
            if self.setting.prefers_rejection {
                self.enact_jointly(Decision::Cancel(self.acts.len() - 1 - index));
                continue;
            }
            let leaf = self.acts[index].leaf;
            for record in self.endorse(&[leaf], Signers::Honest, true) {
                self.submit(record, false);
            }
        }
    }
}
