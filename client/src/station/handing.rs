//! Whether a voter who was admitted has the ballot.
//!
//! The ledger admits a voter once, and nothing undoes that. Who leaves without a ballot stays admitted, and can come back for
//! it until the unit closes. With the closing members sign that it was not taken: nothing undoes that either.

use super::book::Progress;
use super::desk::Desk;
use super::error::{DeskError, Reported};
use tamga_ledger::ids::{RecordId, RollLeaf};
use tamga_ledger::kinds::{IdentificationVoid, StationPhase, VoidedBallot};
use tamga_ledger::sign::Signer;
use tamga_ledger::verdict::Refusal;

/// What members sign while people vote.
#[derive(Clone, Copy)]
pub(super) enum ToSign<'a> {
    /// How the unit's day goes.
    Phase(&'a StationPhase),
    /// An admitted voter has left without a ballot.
    Left(&'a IdentificationVoid),
}

/// Whose ballot was announced last. It counts as handed out when the next voter comes; until then it can be taken back.
#[derive(Debug, Clone, Copy)]
pub(super) struct Announced {
    pub(super) voter: RollLeaf,
    pub(super) at_ms: u64,
}

/// The voter whom an answer is about.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Subject {
    pub(super) voter: RollLeaf,
    /// This voter's ballot was the last one announced, so the clerk may still say that it was not handed out.
    pub(super) holds_ballot: bool,
}

/// The same voter once more within this time is the same question again: after a failure, or a second press of Enter.
/// Later the ballot has been handed out.
const SAME_QUESTION_MS: u64 = 2 * 60_000;

impl Desk {
    /// The ballot that was announced last is in the voter's hand.
    ///
    /// # Errors
    /// [`DeskError::Book`].
    pub async fn ballot_given(&self) -> Result<(), DeskError> {
        self.mark(*self.in_hand.lock().await, Progress::Due, Progress::Given)
    }

    /// The ballot that was announced last was not handed out, also if it was taken for that meanwhile: it is due.
    ///
    /// # Errors
    /// [`DeskError::Book`].
    pub async fn keep_ballot(&self) -> Result<(), DeskError> {
        let mut in_hand = self.in_hand.lock().await;
        self.mark(*in_hand, Progress::Given, Progress::Due)?;
        *in_hand = None;
        Ok(())
    }

    /// Whether [`keep_ballot`](Self::keep_ballot) has a ballot to speak of: no other voter came since it was announced.
    #[must_use]
    pub fn can_keep_ballot(&self) -> bool {
        self.in_hand.try_lock().is_ok_and(|last| last.is_some())
    }

    /// Records whether this voter has the ballot, even if another voter has been identified since. Returns `false`
    /// and changes nothing once the members have closed the unit or signed that the voter has left.
    pub(super) fn record_ballot(
        &self,
        in_hand: &mut Option<Announced>,
        voter: RollLeaf,
        handed_out: bool,
    ) -> Result<bool, DeskError> {
        let day = self.day();
        if day.is_closed() || day.visits.get(&voter).is_none_or(|visit| day.has_left(visit)) {
            return Ok(false);
        }
        if handed_out {
            self.mark_voter(voter, Progress::Due, Progress::Given)?;
        } else {
            self.mark_voter(voter, Progress::Given, Progress::Due)?;
            // Otherwise the ballot would count as handed out again when the next voter comes.
            in_hand.take_if(|last| last.voter == voter);
        }
        Ok(true)
    }

    /// After a while the ballot that was announced last counts as handed out without another voter, too.
    pub(super) fn hand_out_late(&self, last: Option<Announced>) -> Result<(), DeskError> {
        let late = last.filter(|last| self.now_ms().abs_diff(last.at_ms) > SAME_QUESTION_MS);
        self.mark(late, Progress::Due, Progress::Given)
    }

    /// Says of the last voter's ballot what is so now, if it was so before.
    pub(super) fn mark(&self, last: Option<Announced>, from: Progress, to: Progress) -> Result<(), DeskError> {
        last.map_or(Ok(()), |last| self.mark_voter(last.voter, from, to))
    }

    fn mark_voter(&self, voter: RollLeaf, from: Progress, to: Progress) -> Result<(), DeskError> {
        Ok(self.book().change(|day| {
            if let Some(visit) = day.visits.get_mut(&voter).filter(|visit| visit.progress() == from) {
                visit.progress = to as u8;
            }
        })?)
    }

    /// Members say that a ballot that was still due is in the voter's hand. After a power cut the program does not know it.
    ///
    /// # Errors
    /// [`DeskError::Book`].
    pub fn has_ballot(&self, identification: &RecordId) -> Result<(), DeskError> {
        Ok(self.book().change(|day| {
            let mut due = day.visits.values_mut().filter(|visit| visit.progress() == Progress::Due);
            if let Some(visit) = due.find(|visit| visit.records.contains(identification)) {
                visit.progress = Progress::Given as u8;
            }
        })?)
    }

    /// Members say that a voter whose ballot was still due has left without it. Unless they do, the unit's figures do not add
    /// up, and its protocol cannot be signed. If the voter comes back for the ballot afterwards, they do not add up either: so
    /// it is signed just before the closing.
    ///
    /// # Errors
    /// As [`report`](Self::report).
    pub async fn left_without_ballot(
        &self,
        members: &[&dyn Signer],
        identification: &RecordId,
        ballot: VoidedBallot,
    ) -> Result<Reported, DeskError> {
        let day = self.day();
        // Else the ballot would count as handed out when the next voter comes.
        self.in_hand
            .lock()
            .await
            .take_if(|last| day.visits.get(&last.voter).is_some_and(|visit| visit.records.contains(identification)));
        let visit = day.due().into_iter().find(|visit| visit.records.contains(identification));
        let mut records = visit.map(|visit| visit.records.clone()).unwrap_or_default();
        let mut reported = Reported::Refused(Refusal::VoidTargetInvalid);
        // The newest first. If the line broke while the ledger was asked, an earlier one may be what has admitted the voter.
        while let Some(target) = records.pop() {
            let left = IdentificationVoid { target, ballot: ballot as u8 };
            reported = self.sign(members, ToSign::Left(&left)).await?;
            if reported != Reported::Refused(Refusal::VoidTargetInvalid) {
                break;
            }
        }
        Ok(reported)
    }
}
