//! Records that the rules would accept, but that nodes turn away (docs/reference/RULES.md §19).
//!
//! The verdicts of a released version never change, so this is how a later finding can protect an older ledger. A
//! dishonest node can skip these checks.

use super::Content;
use super::acts::RecordedAct;
use super::protocols::ProtocolBasis;
use super::seals::Stage;
use super::versions::Guard;
use crate::record::{Record, Scope};
use crate::state::State;
use crate::submission::Authentic;
use crate::verdict::RefusalKind;
use std::collections::BTreeSet;

impl State {
    /// Returns why a node keeps this record out of the ledger although the rules would accept it now. The assessment
    /// adds one more reason.
    pub(crate) fn exact_admission_refusal(&self, time_ms: u64, authentic: &Authentic) -> Option<RefusalKind> {
        let content = authentic.content();
        let record = authentic.record();
        let is_older = self.enforces(Guard::Admission) && !self.has_rules_5();
        let refusal = match content {
            // A quorum could cancel the acts, and must be able to end an election whose list of acts is full.
            Content::Seal(seal) if seal.stage == Stage::Archive && self.enforces(Guard::PendingActs) => {
                let is_early = !self.pending_acts(self.sequenced_ms(time_ms)).is_empty();
                (is_early && self.check_quorum(record).is_err()).then_some(RefusalKind::SealPremature)?
            }
            _ if is_older && self.takes_reserved_room(content, record) => RefusalKind::TooManyActs,
            _ if is_older && self.exposes_unscanned_ballots(content, record) => RefusalKind::SmallCell,
            _ if self.enforces(Guard::Admission) && !self.has_rules_6() => {
                self.version_6_refusal(content, record, self.sequenced_ms(time_ms))?
            }
            _ => return None,
        };
        self.review(time_ms, authentic)?.is_accepted().then_some(refusal)
    }

    /// Returns why rules version 6 would reject a record of an older ledger, whose recounts cannot name their orders.
    fn version_6_refusal(&self, content: &Content, record: &Record, time_ms: u64) -> Option<RefusalKind> {
        if let (Content::Protocol(body), Scope::Unit(unit)) = (content, record.scope) {
            if body.basis == ProtocolBasis::Hand && self.awaits_recount(unit, &self.legal_at(time_ms)) {
                return Some(RefusalKind::OrderNotNamed);
            }
            if self.undoes_confirmation(body.basis, unit, time_ms) {
                return Some(RefusalKind::ProtocolConfirmed);
            }
        }
        if self.exposes_small_box(content, record) {
            return Some(RefusalKind::SmallCell);
        }
        self.takes_over_unused_box(content, record).then_some(RefusalKind::BoxUnused)
    }

    /// Returns the acts that take effect after `time_ms`, except those that an act in force has set aside.
    #[must_use]
    pub fn pending_acts(&self, time_ms: u64) -> Vec<&RecordedAct> {
        let in_force = super::acts::in_force(&self.proceedings.acts, time_ms);
        let set_aside: BTreeSet<_> = in_force.iter().filter_map(|act| act.act.effect.about()).collect();
        self.proceedings
            .acts
            .iter()
            .filter(|act| act.act.effective_ms > time_ms && !set_aside.contains(&act.id))
            .collect()
    }
}
