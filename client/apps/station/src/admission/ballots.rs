//! Tracks whether an admitted voter has received their ballot.
//!
//! The ledger admits a voter once, irreversibly. A voter who leaves without a ballot stays admitted, and can return for
//! it until the unit closes. At closing, the members sign that the ballot was not collected, which is also
//! irreversible.
//!
//! The journal notes that a ballot is being announced before the answer leaves the desk. Until somebody says whether it
//! was handed out, the desk only asks about that voter. It repeats the instruction for a program's own retry alone.

use super::{Admission, DeskAnswer};
use crate::context::{DeskError, ReportBody, ReportOutcome};
use crate::storage::{DeviceAnswer, Visit, VisitState};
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
    /// Whether the instruction went to a program that does not name its requests, so that its next one is a retry.
    is_repeatable: bool,
}

/// The source of a request about a voter. It decides whether asking again is a retry.
#[derive(Clone, Copy)]
pub(crate) enum Asker<'a> {
    /// A page. Somebody may have acted on the earlier answer, for example in another tab.
    Clerk,
    /// A caller of [`Desk::identify`](crate::Desk::identify).
    Library,
    /// The device API, with the id that the answer will have. If the device has named its request, a retry has the same
    /// id.
    Device { id: &'a str, is_named: bool },
}

/// An answer about a voter who came at `at_ms`. Nobody has seen it yet.
pub(super) struct AnswerDraft {
    pub(super) answer: DeskAnswer,
    pub(super) voter: RollLeaf,
    pub(super) at_ms: u64,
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
    /// Saves that `asker` is about to get an answer about `voter`, and returns the answer that may be shown.
    pub(super) fn announce(
        &self,
        last_announced: &mut Option<AnnouncedBallot>,
        AnswerDraft { answer, voter, at_ms }: AnswerDraft,
        asker: Asker<'_>,
    ) -> Result<DeskAnswer, DeskError> {
        let earlier = last_announced.filter(|last| last.voter == voter);
        if earlier.is_none() {
            // A different voter is at the desk, so the previous one has their ballot.
            self.hand_out_last(*last_announced)?;
            *last_announced = None;
        }
        let Some(visit) = self.visit(&voter).filter(|_| answer.is_ballot()) else { return Ok(answer) };
        let is_retry = match asker {
            Asker::Clerk => false,
            Asker::Device { id, is_named: true } => {
                self.device_answer().is_some_and(|last| last.id == id && last.voter == voter && last.is_ballot)
            }
            Asker::Library | Asker::Device { .. } => earlier.is_some_and(|last| last.is_repeatable),
        };
        let is_ballot = visit.is_without_ballot() || is_retry;
        // The annex comes first. If the power fails before the journal is written, the ballot is still unannounced.
        self.store.update_device_answer(|last| match asker {
            Asker::Device { id, .. } => *last = Some(DeviceAnswer { id: id.to_owned(), voter, is_ballot }),
            Asker::Clerk | Asker::Library => drop(last.take_if(|last| last.voter == voter)),
        })?;
        self.update_visit(voter, Visit::is_without_ballot, VisitState::Due as u8)?;
        let is_repeatable = is_ballot && matches!(asker, Asker::Library | Asker::Device { is_named: false, .. });
        let at_ms = earlier.map_or(at_ms, |last| last.at_ms);
        *last_announced = Some(AnnouncedBallot { voter, at_ms, is_repeatable });
        let question = DeskAnswer::MayHaveBallot { at_ms: visit.at_ms, constituency: visit.constituency };
        Ok(if is_ballot { answer } else { question })
    }

    pub(crate) fn device_answer(&self) -> Option<DeviceAnswer> {
        self.context.annex().content().device_answer.clone()
    }

    /// Like [`record_ballot`](Self::record_ballot), for the device's last answer, which may be from before a restart.
    /// A ballot that is known to be handed out stays so, because the request may be an old one that is sent again.
    pub(crate) fn record_device_ballot(
        &self,
        last_announced: &mut Option<AnnouncedBallot>,
        id: &str,
        handed_out: bool,
    ) -> Result<bool, DeskError> {
        let Some(last) = self.device_answer().filter(|last| last.id == id) else { return Ok(false) };
        if self.visit(&last.voter).is_some_and(|visit| visit.progress() == VisitState::Given) {
            return Ok(handed_out);
        }
        self.record_ballot(last_announced, last.voter, handed_out)
    }

    pub(crate) async fn ballot_given(&self) -> Result<(), DeskError> {
        self.hand_out_last(*self.last_announced.lock().await)
    }

    pub(crate) async fn keep_ballot(&self) -> Result<(), DeskError> {
        let mut last_announced = self.last_announced.lock().await;
        last_announced.map_or(Ok(()), |last| self.take_back(last.voter))?;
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
            self.hand_out(voter)?;
        } else {
            self.take_back(voter)?;
            // Otherwise the ballot would count as handed out again when the next voter comes.
            last_announced.take_if(|last| last.voter == voter);
        }
        Ok(true)
    }

    /// Marks the most recently admitted voter's ballot as handed out once `RETRY_WINDOW_MS` has passed, even if no
    /// other voter has arrived since.
    pub(crate) fn hand_out_after_timeout(&self, last: Option<AnnouncedBallot>) -> Result<(), DeskError> {
        let late = last.filter(|last| self.context.now_ms().abs_diff(last.at_ms) > RETRY_WINDOW_MS);
        self.hand_out_last(late)
    }

    /// Marks the most recently announced ballot as handed out.
    pub(crate) fn hand_out_last(&self, last: Option<AnnouncedBallot>) -> Result<(), DeskError> {
        last.map_or(Ok(()), |last| self.hand_out(last.voter))
    }

    fn hand_out(&self, voter: RollLeaf) -> Result<(), DeskError> {
        self.update_visit(voter, |visit| visit.progress() == VisitState::Due, VisitState::Given as u8)
    }

    fn take_back(&self, voter: RollLeaf) -> Result<(), DeskError> {
        let is_admitted = |visit: &Visit| matches!(visit.progress(), VisitState::Due | VisitState::Given);
        self.update_visit(voter, is_admitted, Visit::WITHOUT_BALLOT)
    }

    fn update_visit(&self, voter: RollLeaf, applies: fn(&Visit) -> bool, progress: u8) -> Result<(), DeskError> {
        Ok(self.store.update(|day| {
            if let Some(visit) = day.visits.get_mut(&voter).filter(|visit| applies(visit)) {
                visit.progress = progress;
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
            let left = IdentificationVoid { target, ballot: ballot.code() };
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
