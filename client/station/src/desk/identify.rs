//! Identifies voters one at a time, and saves each step before the next.
//!
//! ```text
//! online:   registry attests ─► journal: asked ─► device: stored, sent, judged ─► journal: ballot due ─► answer
//! offline:  voter list has the voter ─► journal: asked ─► device: stored ─► journal: ballot due ─► answer
//!           later: device delivers in order ─► journal: verdict applied, or a conflict for the commission
//! ```
//!
//! A power cut between any two steps neither costs a voter their ballot nor gives them a second one. An unanswered
//! identification is retried, and an admitted voter is shown as still being due a ballot.

use super::ballots::{AnnouncedBallot, AnswerSubject};
use super::{Desk, DeskAnswer, DeskError, attested_secret};
use crate::storage::{Day, Visit, VisitState};
use std::time::Duration;
use tamga_author::author::{IdentificationFacts, Mode};
use tamga_author::registry::{PersonalNumber, RegistryError};
use tamga_device::{DeliveryError, DeviceError, SubmitOutcome};
use tamga_ledger::ids::{RecordId, RollLeaf, Tag};
use tamga_ledger::submission::Submission;
use tamga_ledger::verdict::{Refusal, Verdict};
use tamga_registry::{AttestationRequest, AttestationResponse};
use tokio::time::timeout;

/// The timeout for a request to the registry. A voter is kept waiting during the request.
pub(super) const REGISTRY_WITHIN: Duration = Duration::from_secs(8);

impl Desk {
    /// Identifies a voter and returns which ballot they should get, if any. The previous voter is assumed to have
    /// received their ballot, unless [`keep_ballot`](Self::keep_ballot) has been called since they were identified.
    pub async fn identify(&self, number: &PersonalNumber, method: u8) -> DeskAnswer {
        self.identify_subject(number, method).await.0
    }

    /// Like [`identify`](Self::identify), but also returns the voter that the answer refers to, if any.
    pub(crate) async fn identify_subject(
        &self,
        number: &PersonalNumber,
        method: u8,
    ) -> (DeskAnswer, Option<AnswerSubject>) {
        let mut last_announced = self.last_announced.lock().await;
        match self.answer_next(&mut last_announced, number, method).await {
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
        method: u8,
    ) -> Result<(DeskAnswer, Option<RollLeaf>), DeskError> {
        let at_ms = self.now_ms();
        self.hand_out_after_timeout(*last_announced)?;
        let (answer, voter) = self.answer(number, method).await?;
        let Some(voter) = voter else { return Ok((answer, None)) };
        if last_announced.is_none_or(|last| last.voter != voter) {
            // A different voter is at the desk, so the previous one has their ballot.
            self.update_last_visit(*last_announced, VisitState::Due, VisitState::Given)?;
            *last_announced = answer.is_ballot().then_some(AnnouncedBallot { voter, at_ms });
        }
        Ok((answer, Some(voter)))
    }

    async fn answer(&self, number: &PersonalNumber, method: u8) -> Result<(DeskAnswer, Option<RollLeaf>), DeskError> {
        let day = self.day();
        if !day.is_open() {
            return Ok((if day.is_closed() { DeskAnswer::Closed } else { DeskAnswer::NotOpen }, None));
        }
        if day.is_offline() {
            // Verdicts may have arrived since the connection failed.
            self.apply_pending_verdicts()?;
            return self.answer_offline(number, method, &self.day());
        }
        let Some(attestor) = &self.attestor else { return Ok((DeskAnswer::NoLine, None)) };
        let request = AttestationRequest { unit: self.unit, device: self.device_id(), method };
        let attested = match timeout(REGISTRY_WITHIN, attestor.attest(number, request)).await {
            Ok(Ok(attested)) => attested,
            Ok(Err(error @ (RegistryError::Refused | RegistryError::Revoked))) => {
                return Ok((DeskAnswer::NotTaken(error.to_string()), None));
            }
            Ok(Err(_)) | Err(_) => return Ok((DeskAnswer::NoLine, None)),
        };
        let Some(attested) = attested else { return Ok((DeskAnswer::NotListed, None)) };
        let voter = attested.voter.tag.roll_leaf();
        let answer = match self.answer_known_voter(&voter).await? {
            Some(answer) => answer,
            None => {
                let listed = self.voter_list().and_then(|voter_list| voter_list.lookup_hash_of(number));
                self.admit(attested.clone(), (&voter, listed), method).await?
            }
        };
        if answer == DeskAnswer::Elsewhere && self.was_on_failed_machine(attested, method).await? {
            let visit = self.day().visits.remove(&voter);
            return Ok((visit.as_ref().and_then(answer_from_visit).unwrap_or(answer), Some(voter)));
        }
        Ok((answer, Some(voter)))
    }

    /// Returns the answer for a voter whom this station has seen before, or `None` if a new identification is needed.
    async fn answer_known_voter(&self, voter: &RollLeaf) -> Result<Option<DeskAnswer>, DeskError> {
        let Some(visit) = self.day().visits.remove(voter) else { return Ok(None) };
        // The connection or the power failed before the verdict arrived. Resending the record yields the same verdict.
        if let (VisitState::Asked, Some(record)) = (visit.progress(), visit.records.last())
            && let Some(submission) = self.device.submission(record)?
        {
            return match self.submit_identification(&submission).await? {
                // An attestation is only valid for a few minutes.
                DeskAnswer::Refused(Refusal::AttestationExpired) => Ok(None),
                answer => Ok(Some(answer)),
            };
        }
        Ok(answer_from_visit(&visit))
    }

    async fn admit(
        &self,
        attested: AttestationResponse,
        (voter, listed): (&RollLeaf, Option<[u8; 16]>),
        method: u8,
    ) -> Result<DeskAnswer, DeskError> {
        let AttestationResponse { voter: entry, attestation } = attested;
        let home = self.definition.station(entry.home_station);
        let constituency = self.definition.shown_constituency(entry.home_station);
        let remote = entry.home_station != self.unit.station;
        let is_served = match self.has_rules_4() {
            true => self.definition.admits(self.unit.station, entry.home_station),
            false => !remote || constituency != self.station.constituency,
        };
        if !is_served {
            let title = home.map(|home| home.title.clone()).unwrap_or_default();
            return Ok(DeskAnswer::OtherStation { station: entry.home_station, title });
        }
        let facts = self.identification_facts(entry.tag, entry.home_station, method)?;
        let facts = IdentificationFacts {
            mode: if remote { Mode::Remote } else { Mode::Local },
            attestation: Some(attestation),
            ..facts
        };
        let submission = self.builder.identification(&self.key, &facts)?;
        self.record_visit((*voter, listed), submission.signed.id(), (constituency, remote), false)?;
        self.submit_identification(&submission).await
    }

    /// Identifies a voter offline. Only the station's own voters, on the offline voter list, can be admitted.
    fn answer_offline(
        &self,
        number: &PersonalNumber,
        method: u8,
        day: &Day,
    ) -> Result<(DeskAnswer, Option<RollLeaf>), DeskError> {
        let Some(voter_list) = self.voter_list() else { return Ok((DeskAnswer::NoPack, None)) };
        let Some(tag) = voter_list.find(number) else { return Ok((DeskAnswer::OnlyOwn, None)) };
        let voter = tag.roll_leaf();
        if let Some(answer) = day.visits.get(&voter).and_then(answer_from_visit) {
            return Ok((answer, Some(voter)));
        }
        let constituency = self.definition.shown_constituency(self.unit.station);
        // If the connection or the power failed after a record was stored but before the journal had its outcome, reuse
        // that record. A second one would count the voter twice.
        let asked = day.visits.get(&voter).filter(|visit| visit.progress() == VisitState::Asked);
        let stored = match asked.and_then(|visit| visit.records.last()) {
            Some(record) => self.device.submission(record)?,
            None => None,
        };
        let unanswered =
            stored.as_ref().filter(|stored| attested_secret(stored).is_some()).map(|stored| stored.signed.id());
        if stored.is_none() {
            if day.identified_offline >= self.offline_max {
                return Ok((DeskAnswer::OfflineLimit(self.offline_max), None));
            }
            let submission = self.build_offline_identification(tag, method)?;
            self.record_visit(
                (voter, voter_list.lookup_hash_of(number)),
                submission.signed.id(),
                (constituency, false),
                true,
            )?;
            self.device.keep(&submission)?;
        }
        self.journal().update(|day| {
            if let Some(visit) = day.visits.get_mut(&voter) {
                visit.progress = VisitState::Due as u8;
            }
            if let Some(record) = unanswered {
                day.unanswered.get_or_insert_default().push(record);
            }
        })?;
        Ok((DeskAnswer::Ballot { constituency, remote: false }, Some(voter)))
    }

    /// Builds the record stating that one of the station's own voters was identified offline.
    pub(crate) fn build_offline_identification(&self, tag: Tag, method: u8) -> Result<Submission, DeskError> {
        Ok(self.builder.identification(&self.key, &self.identification_facts(tag, self.unit.station, method)?)?)
    }

    /// Builds the details of a local voter's identification, leaving the attestation empty.
    fn identification_facts(&self, tag: Tag, home_station: u32, method: u8) -> Result<IdentificationFacts, DeskError> {
        // Take the counter from disk rather than memory, so that a record that could not be stored leaves no gap.
        let device_counter = self.device.used_numbers(&self.device_id())?.identifications + 1;
        let unit = self.unit;
        let mode = Mode::Local;
        Ok(IdentificationFacts { unit, tag, home_station, method, mode, device_counter, attestation: None })
    }

    fn record_visit(
        &self,
        (voter, listed): (RollLeaf, Option<[u8; 16]>),
        record: RecordId,
        (constituency, remote): (u32, bool),
        offline: bool,
    ) -> Result<(), DeskError> {
        let at_ms = self.clock.now_ms();
        let progress = VisitState::Asked as u8;
        let visit = Visit { at_ms, constituency, remote, records: Vec::new(), leaves: Vec::new(), progress, listed };
        Ok(self.journal().update(|day| {
            let visit = day.visits.entry(voter).or_insert(visit);
            visit.records.push(record);
            visit.progress = progress;
            day.identified_offline += u32::from(offline);
        })?)
    }

    /// Stores and sends an identification, and converts the verdict into an answer.
    async fn submit_identification(&self, submission: &Submission) -> Result<DeskAnswer, DeskError> {
        let record = submission.signed.id();
        let answered = match self.device.submit_for_verdict(submission).await {
            Ok(answered) => answered,
            Err(DeliveryError::Nodes(DeviceError::Deadline { .. })) => return Ok(DeskAnswer::NoAnswer),
            Err(error) => return Err(error.into()),
        };
        match answered.outcome {
            SubmitOutcome::Promised { promise, .. } => {
                let Some(judged) = promise.judged else { return Ok(DeskAnswer::NoAnswer) };
                self.apply_verdict(&record, &judged)?;
                let visit = self.day().visits.into_values().find(|visit| visit.records.contains(&record));
                Ok(match (judged.verdict, visit) {
                    (Verdict::Accepted(_), Some(visit)) => {
                        DeskAnswer::Ballot { constituency: visit.constituency, remote: visit.remote }
                    }
                    (Verdict::Refused(Refusal::AlreadyAdmitted), _) => DeskAnswer::Elsewhere,
                    (Verdict::Refused(refusal), _) => DeskAnswer::Refused(refusal),
                    (Verdict::Accepted(_), None) => DeskAnswer::NoAnswer,
                })
            }
            SubmitOutcome::Refused { refusal, .. } => {
                // The record is not in the ledger, so discard it and tell the voter.
                self.device.withdraw(&record)?;
                Ok(DeskAnswer::NotTaken(refusal.text))
            }
        }
    }
}

/// Returns the desk's answer for a voter based on their earlier visit, or `None` if the ledger must be asked again.
fn answer_from_visit(visit: &Visit) -> Option<DeskAnswer> {
    let Visit { at_ms, constituency, .. } = *visit;
    match visit.progress() {
        VisitState::Due => Some(DeskAnswer::StillDue { at_ms, constituency }),
        VisitState::Given => Some(DeskAnswer::HadBallot { at_ms }),
        VisitState::Refused if visit.was_elsewhere() => Some(DeskAnswer::Elsewhere),
        VisitState::Refused if visit.was_on_failed_machine() => Some(DeskAnswer::SeePaperList { constituency }),
        VisitState::Asked | VisitState::Refused => None,
    }
}
