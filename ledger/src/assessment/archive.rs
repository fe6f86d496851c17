//! Decides which entries an assessment reads, and what an Archive seal closes. A signed seal can be held back, so it
//! closes nothing that its signers did not see. Only a quorum's rejection does that.

use super::dispute::have_same_outcome;
use super::lone::{can_decide, concerns};
use super::{ContestAssessment, RunningResults, Standing};
use crate::kinds::Basis;
use crate::record::{Scope, UnitId};
use crate::state::{ArchiveTiming, Document, Legal, RecordedAct, State, in_force};
use crate::submission::{Authentic, parse_unsigned};
use crate::verdict::{Refusal, RefusalKind};
use itertools::Itertools as _;
use tamga_platform::planted;

/// The entries that an assessment reads. The default reads them all, and takes the ledger to be open.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Cutoff {
    /// Claims from this leaf on are listed, but dispute nothing.
    size: Option<u64>,
    /// Whether the ledger was archived under revision 2. The doubts that revision 3 added are then not raised.
    pub(super) is_revision_2: bool,
    pub(super) is_archived: bool,
    /// The size in a seal that is taken as recorded. No record below it is lone.
    sealed_size: u64,
    /// From this leaf on, acts and withdrawals of claims are left out, and a hand protocol may hold anything.
    unseen_from: Option<u64>,
    /// Whether lone acts and withdrawals of claims are left out.
    omits_lone: bool,
}

impl Cutoff {
    pub(super) fn from_state(state: &State) -> Self {
        let Some(seal) = state.archive_timing() else { return Self::default() };
        Self {
            size: state.rejected_acts().map(|_| seal.size),
            is_revision_2: !seal.states_seen_size,
            is_archived: true,
            ..Self::default()
        }
    }

    pub(super) const fn without_lone_records(self) -> Self {
        Self { omits_lone: true, ..self }
    }

    /// Returns the first leaf whose claims dispute nothing.
    pub(super) fn size(self) -> u64 {
        self.size.unwrap_or(u64::MAX)
    }

    /// Returns whether only the commission vouches for the record at `leaf`.
    pub(super) fn is_lone(self, state: &State, leaf: u64) -> bool {
        leaf >= self.sealed_size && state.is_lone(leaf)
    }

    fn is_unseen(self, leaf: u64) -> bool {
        self.unseen_from.is_some_and(|size| leaf >= size)
    }

    /// Returns whether the commission's record at `leaf` is left out.
    pub(super) fn omits(self, state: &State, leaf: u64) -> bool {
        let is_rejected = leaf >= self.size();
        self.is_unseen(leaf) || ((self.omits_lone || is_rejected) && self.is_lone(state, leaf))
    }

    /// Iterates over the recorded and the proposed acts that are not left out, oldest first.
    pub(super) fn list_acts<'a>(
        self,
        state: &'a State,
        legal: &'a Legal,
    ) -> impl DoubleEndedIterator<Item = &'a RecordedAct> {
        let is_omitted =
            move |act: &RecordedAct| self.is_unseen(act.leaf) || (can_decide(act) && self.omits(state, act.leaf));
        state.acts().iter().filter(move |act| !is_omitted(act)).chain(&legal.proposed)
    }

    /// Returns `legal` as if the acts that are left out had never been recorded.
    pub(super) fn restrict(self, state: &State, legal: &Legal) -> Legal {
        let mut kept = self.list_acts(state, legal).cloned().collect_vec();
        // `legal` may be that of a later time than the ledger's.
        for act in kept.iter_mut().filter(|act| legal.in_force.binary_search(&act.leaf).is_ok()) {
            act.act.effective_ms = 0;
        }
        let law = state.legal_from(in_force(&kept, state.legal_time_ms(state.time_ms())));
        Legal { proposed: legal.proposed.clone(), ..law }
    }

    /// Returns the units whose hand protocol has figures that a seal's signers have not seen in force, each with the
    /// leaf of that protocol.
    pub(super) fn list_unseen_protocols(self, state: &State) -> Vec<(UnitId, u64)> {
        let units = self.unseen_from.into_iter().flat_map(|_| state.definition().units());
        let find = |unit| {
            let leaf = state.hand_protocol(unit)?.leaf;
            self.has_unseen_figures(&state.unit_claims(unit)?.documents, leaf).then_some((unit, leaf))
        };
        units.filter_map(find).collect()
    }

    /// Returns whether the hand count at `leaf` is unseen, and differs from the last one of `documents` that was seen.
    fn has_unseen_figures(self, documents: &[Document], leaf: u64) -> bool {
        let seen = documents.iter().rfind(|one| one.is_original(Basis::Hand) && !self.is_unseen(one.leaf));
        let own = documents.iter().find(|one| one.leaf == leaf);
        self.is_unseen(leaf) && !seen.zip(own).is_some_and(|(seen, own)| seen.has_same_figures(own))
    }
}

impl State {
    /// Returns why a node keeps this record out of the ledger although the rules would accept it now.
    #[must_use]
    pub fn admission_refusal(&self, time_ms: u64, authentic: &Authentic) -> Option<Refusal> {
        let refusal = self.exact_admission_refusal(time_ms, authentic);
        refusal.or_else(|| self.archive_refusal(time_ms, authentic)).map(RefusalKind::general)
    }

    /// Like [`admission_refusal`](Self::admission_refusal), for a record that is not signed yet.
    #[must_use]
    pub fn draft_admission_refusal(&self, time_ms: u64, record: &[u8]) -> Option<Refusal> {
        self.admission_refusal(time_ms, &parse_unsigned(record, &self.election_id(), self).ok()?)
    }

    /// Turns an Archive seal away if some contest would be archived with another outcome or standing than its signers
    /// saw. A harmless late record does not count. Nor does any that a quorum has rejected beforehand, so one
    /// organisation cannot keep delaying the seal.
    pub(crate) fn archive_refusal(&self, time_ms: u64, authentic: &Authentic) -> Option<RefusalKind> {
        let seal = self.read_archive_timing(authentic.content(), authentic.record())?;
        if planted::is("overtaken-archive-accepted") && self.check_quorum(authentic.record()).is_ok() {
            return None;
        }
        self.review(time_ms, authentic).filter(|verdict| verdict.is_accepted())?;
        let is_harmless = if self.has_rejection() {
            let mut rejected = self.clone();
            rejected.remove_lone_records_from(seal.size);
            rejected.is_as_seen(time_ms, seal)
        } else {
            self.is_as_seen(time_ms, seal)
        };
        (!is_harmless).then_some(RefusalKind::SealPremature)
    }

    /// Returns whether every contest would be archived as the signers of `seal` saw it.
    fn is_as_seen(&self, time_ms: u64, seal: ArchiveTiming) -> bool {
        let size = Some(seal.size);
        let archived = Cutoff {
            size: size.filter(|_| self.has_rejection()),
            is_archived: true,
            sealed_size: seal.size,
            ..Cutoff::default()
        };
        let seen = Cutoff { size, is_revision_2: !seal.states_seen_size, unseen_from: size, ..archived };
        let legal = self.legal_at(time_ms);
        let assess = |state: &Self, cutoff: Cutoff| {
            RunningResults::default().update_within(state, &cutoff.restrict(state, &legal), cutoff).assess_contests()
        };
        let earlier = self.without_totals_from(seal.size);
        // The figures that such a protocol or total replaced are still a claim, so a settled result holds for them too.
        let unseen = seen.list_unseen_protocols(self);
        let has_unseen_figures = |number: u32| {
            let total = self.remote_total(Basis::Hand, number);
            total.is_some_and(|total| seen.has_unseen_figures(self.stated_remote_totals(number), total.leaf))
                || unseen.iter().any(|(unit, _)| concerns(self, Scope::Unit(*unit), number))
        };
        let is_same = |(now, then): (&ContestAssessment, &ContestAssessment)| {
            now.standing == then.standing
                && have_same_outcome(&now.result, &then.result)
                && (now.standing == Standing::Settled || !has_unseen_figures(now.result.constituency))
        };
        assess(self, archived).iter().zip(&assess(earlier.as_ref().unwrap_or(self), seen)).all(is_same)
    }
}
