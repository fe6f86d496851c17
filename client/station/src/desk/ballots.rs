//! Tracks whether an admitted voter has received their ballot.
//!
//! The ledger admits a voter once, irreversibly. A voter who leaves without a ballot stays admitted, and can return for
//! it until the unit closes. At closing, the members sign that the ballot was not collected, which is also
//! irreversible.

use super::{Desk, DeskError, ReportOutcome};
use crate::storage::{Day, Visit, VisitState};
use tamga_ledger::ids::{RecordId, RollLeaf};
use tamga_ledger::kinds::{IdentificationVoid, Setup, StationPhase, VoidedBallot};
use tamga_ledger::record::UnitId;
use tamga_ledger::sign::Signer;
use tamga_ledger::verdict::Refusal;

/// A report that members sign during voting.
#[derive(Clone, Copy)]
pub(crate) enum ReportBody<'a> {
    /// A change in the unit's phase.
    Phase(&'a StationPhase),
    /// An admitted voter has left without a ballot.
    Left(&'a IdentificationVoid),
    /// This unit's scanner has failed, or one of the station's mobile boxes was not used.
    Setup(UnitId, Setup),
}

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

impl Day {
    /// Returns the voters who were admitted on this machine, except those who left without a ballot.
    pub(crate) fn visits_with_ballot(&self) -> impl Iterator<Item = &Visit> {
        let has_ballot = |visit: &&Visit| match visit.progress() {
            VisitState::Given => true,
            VisitState::Due => !self.has_left(visit),
            VisitState::Asked | VisitState::Refused => false,
        };
        self.visits.values().filter(has_ballot)
    }
}

impl Desk {
    /// Records that the most recently admitted voter has received their ballot.
    ///
    /// # Errors
    /// [`DeskError::Book`] if the journal cannot be written.
    pub async fn ballot_given(&self) -> Result<(), DeskError> {
        self.update_last_visit(*self.last_announced.lock().await, VisitState::Due, VisitState::Given)
    }

    /// Records that the most recently admitted voter has not received their ballot and is still due one, even if the
    /// desk had assumed otherwise.
    ///
    /// # Errors
    /// [`DeskError::Book`] if the journal cannot be written.
    pub async fn keep_ballot(&self) -> Result<(), DeskError> {
        let mut last_announced = self.last_announced.lock().await;
        self.update_last_visit(*last_announced, VisitState::Given, VisitState::Due)?;
        *last_announced = None;
        Ok(())
    }

    /// Returns whether [`keep_ballot`](Self::keep_ballot) can be called now. This requires that the desk has told the
    /// clerk to hand out a ballot, and that no other voter has arrived since then.
    #[must_use]
    pub fn can_keep_ballot(&self) -> bool {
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
        let day = self.day();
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
        let late = last.filter(|last| self.now_ms().abs_diff(last.at_ms) > RETRY_WINDOW_MS);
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
        Ok(self.journal().update(|day| {
            if let Some(visit) = day.visits.get_mut(&voter).filter(|visit| visit.progress() == from) {
                visit.progress = to as u8;
            }
        })?)
    }

    /// Records the members' statement that a ballot was in fact handed out, although the desk still lists it as waiting
    /// to be issued. After a power cut, only the members know whether the voter received the ballot.
    ///
    /// # Errors
    /// [`DeskError::Book`] if the journal cannot be written.
    pub fn mark_ballot_given(&self, identification: &RecordId) -> Result<(), DeskError> {
        Ok(self.journal().update(|day| {
            let mut due = day.visits.values_mut().filter(|visit| visit.progress() == VisitState::Due);
            if let Some(visit) = due.find(|visit| visit.records.contains(identification)) {
                visit.progress = VisitState::Given as u8;
            }
        })?)
    }

    /// Signs and sends the members' statement that an admitted voter left without a ballot.
    ///
    /// Without this statement, the unit's figures do not add up and its protocol cannot be signed. Members should sign
    /// the statement just before closing, because the figures would also fail to add up if the voter came back for the
    /// ballot afterwards.
    ///
    /// # Errors
    /// Same as [`report`](Self::report).
    pub async fn left_without_ballot(
        &self,
        members: &[&dyn Signer],
        identification: &RecordId,
        ballot: VoidedBallot,
    ) -> Result<ReportOutcome, DeskError> {
        let day = self.day();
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
            outcome = self.sign(members, ReportBody::Left(&left)).await?;
            if outcome != ReportOutcome::Refused(Refusal::VoidTargetInvalid) {
                break;
            }
        }
        Ok(outcome)
    }
}
