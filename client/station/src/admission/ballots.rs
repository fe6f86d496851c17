//! Tracks whether an admitted voter has received their ballot.
//!
//! The ledger admits a voter once, irreversibly. A voter who leaves without a ballot stays admitted, and can return for
//! it until the unit closes. At closing, the members sign that the ballot was not collected, which is also
//! irreversible.

use super::Admission;
use crate::context::{DeskError, ReportBody, ReportOutcome};
use crate::storage::VisitState;
use tamga_ledger::ids::{RecordId, RollLeaf};
use tamga_ledger::kinds::{IdentificationVoid, VoidedBallot};
use tamga_ledger::sign::Signer;
use tamga_ledger::verdict::Refusal;

/// The ballot that the desk most recently told the clerk to hand out. Once the next voter arrives, the desk assumes
/// that the ballot was handed out. Until then, the clerk can report that it was not.
#[derive(Debug, Clone, Copy)]
pub(crate) struct AnnouncedBallot {
    pub(crate) voter: RollLeaf,
    pub(crate) at_ms: u64,
}

/// Associates an identification result on the clerk's screen with the voter that it refers to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct AnswerSubject {
    pub(crate) voter: RollLeaf,
    /// Whether this is the voter to whom the clerk was most recently told to give a ballot. If so, the clerk can still
    /// report that the ballot was not handed out.
    pub(crate) holds_ballot: bool,
}

/// The period during which entering the same voter again counts as a retry, for example after an error or a double
/// press of Enter. Once it has passed, the voter's ballot is assumed to have been handed out.
const RETRY_WINDOW_MS: u64 = 2 * 60_000;

impl Admission {
    pub(crate) async fn ballot_given(&self) -> Result<(), DeskError> {
        self.update_last_visit(*self.last_announced.lock().await, VisitState::Due, VisitState::Given)
    }

    pub(crate) async fn keep_ballot(&self) -> Result<(), DeskError> {
        let mut last_announced = self.last_announced.lock().await;
        self.update_last_visit(*last_announced, VisitState::Given, VisitState::Due)?;
        *last_announced = None;
        Ok(())
    }

    pub(crate) fn can_keep_ballot(&self) -> bool {
        self.last_announced.try_lock().is_ok_and(|last| last.is_some())
    }

    /// Records whether `voter` received a ballot, even if other voters have been identified in the meantime. Returns
    /// `false` and changes nothing if the unit has closed or the members have reported that the voter left.
    pub(crate) fn record_ballot(
        &self,
        last_announced: &mut Option<AnnouncedBallot>,
        voter: RollLeaf,
        handed_out: bool,
    ) -> Result<bool, DeskError> {
        let day = self.context.day();
        if day.is_closed() || day.visits.get(&voter).is_none_or(|visit| day.has_left(visit)) {
            return Ok(false);
        }
        if handed_out {
            self.update_visit(voter, VisitState::Due, VisitState::Given)?;
        } else {
            self.update_visit(voter, VisitState::Given, VisitState::Due)?;
            // Otherwise the ballot would count as handed out again when the next voter comes.
            last_announced.take_if(|last| last.voter == voter);
        }
        Ok(true)
    }

    /// Marks the most recently admitted voter's ballot as handed out once `RETRY_WINDOW_MS` has passed, even if no
    /// other voter has arrived since.
    pub(crate) fn hand_out_after_timeout(&self, last: Option<AnnouncedBallot>) -> Result<(), DeskError> {
        let late = last.filter(|last| self.context.now_ms().abs_diff(last.at_ms) > RETRY_WINDOW_MS);
        self.update_last_visit(late, VisitState::Due, VisitState::Given)
    }

    /// Changes the state of the most recently admitted voter's visit to `to`. Does nothing unless its current state is
    /// `from`.
    pub(crate) fn update_last_visit(
        &self,
        last: Option<AnnouncedBallot>,
        from: VisitState,
        to: VisitState,
    ) -> Result<(), DeskError> {
        last.map_or(Ok(()), |last| self.update_visit(last.voter, from, to))
    }

    fn update_visit(&self, voter: RollLeaf, from: VisitState, to: VisitState) -> Result<(), DeskError> {
        Ok(self.store.update(|day| {
            if let Some(visit) = day.visits.get_mut(&voter).filter(|visit| visit.progress() == from) {
                visit.progress = to as u8;
            }
        })?)
    }

    pub(crate) fn mark_ballot_given(&self, identification: &RecordId) -> Result<(), DeskError> {
        Ok(self.store.update(|day| {
            let mut due = day.visits.values_mut().filter(|visit| visit.progress() == VisitState::Due);
            if let Some(visit) = due.find(|visit| visit.records.contains(identification)) {
                visit.progress = VisitState::Given as u8;
            }
        })?)
    }

    pub(crate) async fn left_without_ballot(
        &self,
        members: &[&dyn Signer],
        identification: &RecordId,
        ballot: VoidedBallot,
    ) -> Result<ReportOutcome, DeskError> {
        let day = self.context.day();
        // Otherwise the ballot would count as handed out when the next voter comes.
        self.last_announced
            .lock()
            .await
            .take_if(|last| day.visits.get(&last.voter).is_some_and(|visit| visit.records.contains(identification)));
        let visit = day.due().into_iter().find(|visit| visit.records.contains(identification));
        let mut records = visit.map(|visit| visit.records.clone()).unwrap_or_default();
        let mut outcome = ReportOutcome::Refused(Refusal::VoidTargetInvalid);
        // Try the newest record first. If the connection failed midway, an earlier one may have admitted the voter.
        while let Some(target) = records.pop() {
            let left = IdentificationVoid { target, ballot: ballot as u8 };
            outcome = self.context.sign(members, ReportBody::Left(&left)).await?;
            if outcome != ReportOutcome::Refused(Refusal::VoidTargetInvalid) {
                break;
            }
        }
        Ok(outcome)
    }

    /// Waits for the current identification, and keeps others from starting while the result is held.
    pub(crate) async fn lock_last_announced(&self) -> tokio::sync::MutexGuard<'_, Option<AnnouncedBallot>> {
        self.last_announced.lock().await
    }

    /// Settles the ballot of the day's last voter, who has no successor to confirm it.
    pub(crate) fn hand_out_if_idle(&self) {
        if let Ok(last_announced) = self.last_announced.try_lock() {
            // A disk error shows up at the next identification.
            let _ = self.hand_out_after_timeout(*last_announced);
        }
    }
}
