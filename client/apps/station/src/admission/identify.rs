//! Identifies voters one at a time, and saves each step before the next.
//!
//! ```text
//! online:   registry attests ─► journal: asked ─► device: stored, sent, judged ─► journal: due, announced ─► answer
//! offline:  voter list has the voter ─► journal: asked ─► device: stored ─► journal: due, announced ─► answer
//!           later: device delivers in order ─► journal: verdict applied, or a conflict for the commission
//! ```
//!
//! A power cut between any two steps neither costs a voter their ballot nor gives them a second one. An unanswered
//! identification is retried, and an admitted voter is still due a ballot. If that was announced already, the desk asks
//! whether they have it (`ballots`).

use super::ballots::{AnnouncedBallot, AnswerDraft, AnswerSubject, Asker};
use super::restored::is_number_taken;
use super::{Admission, DeskAnswer};
use crate::context::DeskError;
use crate::storage::{Visit, VisitState};
use std::sync::PoisonError;
use tamga_author::author::{IdentificationFacts, Mode, check_writable};
use tamga_author::registry::{PersonalNumber, RollEntry};
use tamga_device::{DeliveryError, DeviceError, SubmitOutcome};
use tamga_ledger::ids::RollLeaf;
use tamga_ledger::kinds::{Attestation, Code, IdentificationMethod};
use tamga_ledger::submission::Submission;
use tamga_ledger::verdict::{FlagCode, Refusal, Verdict};

/// How often one voter is submitted if the ledger already has the number of the identification.
const NUMBERING_ATTEMPTS_MAX: u32 = 3;

impl Admission {
    pub(crate) async fn identify(&self, number: &PersonalNumber, method: Code<IdentificationMethod>) -> DeskAnswer {
        self.identify_subject(number, method, Asker::Library).await.0
    }

    /// Like [`identify`](Self::identify), but also returns the voter that the answer refers to, if any.
    pub(crate) async fn identify_subject(
        &self,
        number: &PersonalNumber,
        method: Code<IdentificationMethod>,
        asker: Asker<'_>,
    ) -> (DeskAnswer, Option<AnswerSubject>) {
        let mut last_announced = self.last_announced.lock().await;
        match self.answer_next(&mut last_announced, number, method, asker).await {
            Ok((answer, voter)) => {
                (answer, voter.map(|voter| AnswerSubject { voter, holds_ballot: last_announced.is_some() }))
            }
            Err(error) => (DeskAnswer::Disk(error.to_string()), None),
        }
    }

    async fn answer_next(
        &self,
        last_announced: &mut Option<AnnouncedBallot>,
        number: &PersonalNumber,
        method: Code<IdentificationMethod>,
        asker: Asker<'_>,
    ) -> Result<(DeskAnswer, Option<RollLeaf>), DeskError> {
        let at_ms = self.context.now_ms();
        self.hand_out_after_timeout(*last_announced)?;
        let (answer, voter) = self.answer(number, method).await?;
        let Some(voter) = voter else { return Ok((answer, None)) };
        Ok((self.announce(last_announced, AnswerDraft { answer, voter, at_ms }, asker)?, Some(voter)))
    }

    async fn answer(
        &self,
        number: &PersonalNumber,
        method: Code<IdentificationMethod>,
    ) -> Result<(DeskAnswer, Option<RollLeaf>), DeskError> {
        if self.context.is_corrected() {
            return Ok((DeskAnswer::Corrected, None));
        }
        let day = self.context.day();
        if !day.is_open() {
            return Ok((if day.is_closed() { DeskAnswer::Closed } else { DeskAnswer::NotOpen }, None));
        }
        if let Some(answer) = self.answer_for_other_desks(number) {
            return Ok(answer);
        }
        self.context.device().resume_after_failure()?;
        if day.is_offline() {
            return self.answer_offline(number, method);
        }
        let mut attempts = 1;
        loop {
            match self.answer_online(number, method).await? {
                (DeskAnswer::Refused(refusal), _) if is_number_taken(refusal) && attempts < NUMBERING_ATTEMPTS_MAX => {
                    attempts += 1
                }
                answer => return Ok(answer),
            }
        }
    }

    /// Returns the answer for a voter who belongs, or might belong, to another desk in this room.
    pub(super) fn answer_for_other_desks(&self, number: &PersonalNumber) -> Option<(DeskAnswer, Option<RollLeaf>)> {
        if self.context.is_replaced() {
            return Some((DeskAnswer::Replaced, None));
        }
        if self.must_choose_desks() {
            return Some((DeskAnswer::DesksUnknown, None));
        }
        let desk = self.other_desk_for(number)?;
        Some((DeskAnswer::OtherDesk(desk), Some(self.voter_list()?.find(number)?.roll_leaf())))
    }

    pub(super) fn visit(&self, voter: &RollLeaf) -> Option<Visit> {
        self.context.journal().day().visits.get(voter).cloned()
    }

    /// Returns the voter's identification if the connection or the power failed before its verdict arrived.
    pub(super) fn find_unjudged(&self, voter: &RollLeaf) -> Result<Option<Submission>, DeskError> {
        let asked = self.visit(voter).filter(|visit| visit.progress() == VisitState::Asked);
        let Some(record) = asked.and_then(|visit| visit.records.last().copied()) else { return Ok(None) };
        Ok(self.context.device().submission(&record)?)
    }

    /// Returns the answer for a voter whom this station has seen before, or `None` if a new identification is needed.
    pub(super) async fn answer_known_voter(&self, voter: &RollLeaf) -> Result<Option<DeskAnswer>, DeskError> {
        let Some(submission) = self.find_unjudged(voter)? else {
            return Ok(self.visit(voter).as_ref().and_then(answer_from_visit));
        };
        // Resending the record yields the same verdict. A rejection may be due to its old attestation.
        let answer = self.submit_identification(voter, &submission).await?;
        Ok(Some(answer).filter(|answer| !matches!(answer, DeskAnswer::Refused(_) | DeskAnswer::NotTaken(_))))
    }

    /// Builds an identification, notes it in the journal and stores it. Without an attestation, it is an offline one.
    pub(super) fn store_identification(
        &self,
        number: &PersonalNumber,
        RollEntry { tag, home_station }: RollEntry,
        attestation: Option<Attestation>,
        method: Code<IdentificationMethod>,
    ) -> Result<Submission, DeskError> {
        check_writable(self.context.election())?;
        let _numbering = self.numbering.lock().unwrap_or_else(PoisonError::into_inner);
        let is_offline = attestation.is_none();
        let remote = home_station != self.context.unit().station;
        let mode = if remote { Mode::Remote } else { Mode::Local };
        let device_counter = self.next_device_counter()?;
        let facts = IdentificationFacts {
            unit: self.context.unit(),
            tag,
            home_station,
            method,
            mode,
            device_counter,
            attestation,
        };
        let submission = self.context.builder().identification(self.context.device_key(), &facts)?;
        let constituency = self.context.definition().shown_constituency(home_station);
        let progress = VisitState::Asked as u8;
        let listed = self.voter_list().and_then(|voter_list| voter_list.lookup_hash_of(number));
        let at_ms = self.context.now_ms();
        let first = Visit { at_ms, constituency, remote, records: Vec::new(), leaves: Vec::new(), progress, listed };
        self.store.update(|day| {
            let visit = day.visits.entry(tag.roll_leaf()).or_insert(first);
            visit.records.push(submission.signed.id());
            // A faulty registry instance may have named another home station in an earlier attempt.
            visit.constituency = constituency;
            visit.remote = remote;
            visit.progress = progress;
            day.identified_offline += u32::from(is_offline);
        })?;
        self.context.device().keep(&submission)?;
        Ok(submission)
    }

    /// Sends a voter's identification, and converts the verdict into an answer.
    pub(super) async fn submit_identification(
        &self,
        voter: &RollLeaf,
        submission: &Submission,
    ) -> Result<DeskAnswer, DeskError> {
        let record = submission.signed.id();
        let answered = match self.context.device().submit_for_verdict(submission).await {
            Ok(answered) => answered,
            Err(DeliveryError::Nodes(DeviceError::Deadline { .. })) => return Ok(DeskAnswer::NoAnswer),
            Err(error) => return Err(error.into()),
        };
        let judged = match answered.outcome {
            SubmitOutcome::Promised { promise, .. } => promise.judged,
            SubmitOutcome::Refused { refusal, .. } => {
                // The record is not in the ledger, so discard it and tell the voter.
                self.context.device().withdraw(&record)?;
                return Ok(DeskAnswer::NotTaken(refusal.text));
            }
        };
        let Some(judged) = judged else { return Ok(DeskAnswer::NoAnswer) };
        self.context.apply_verdict(&record, &judged)?;
        let flags = match judged.verdict {
            Verdict::Accepted(flags) => flags,
            Verdict::Refused(Refusal::AlreadyAdmitted) => return Ok(DeskAnswer::Elsewhere),
            Verdict::Refused(refusal) => {
                if is_number_taken(refusal) {
                    self.renumber_after(submission)?;
                }
                return Ok(DeskAnswer::Refused(refusal));
            }
        };
        if let Some(collision) = flags.iter().find(|flag| flag.code == FlagCode::OfflineCollision.number()) {
            self.note_if_on_failed_machine(voter, collision.detail).await?;
        }
        Ok(match self.visit(voter) {
            Some(visit) if visit.progress() == VisitState::Due => {
                DeskAnswer::Ballot { constituency: visit.constituency, remote: visit.remote }
            }
            visit => visit.as_ref().and_then(answer_from_visit).unwrap_or(DeskAnswer::NoAnswer),
        })
    }
}

/// Returns the desk's answer for a voter based on their earlier visit, or `None` if the ledger must be asked again.
pub(super) fn answer_from_visit(visit: &Visit) -> Option<DeskAnswer> {
    let Visit { at_ms, constituency, .. } = *visit;
    match visit.progress() {
        VisitState::Due => Some(DeskAnswer::StillDue { at_ms, constituency }),
        VisitState::Given => Some(DeskAnswer::HadBallot { at_ms }),
        VisitState::Refused if visit.was_elsewhere() => Some(DeskAnswer::Elsewhere),
        VisitState::Refused if visit.was_on_failed_machine() => Some(DeskAnswer::SeePaperList { constituency }),
        VisitState::Asked | VisitState::Refused => None,
    }
}
