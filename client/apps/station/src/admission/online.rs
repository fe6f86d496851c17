//! Identifies a voter with the registry's attestation, without relying on any one instance of the registry.
//!
//! | an instance | then the desk |
//! |---|---|
//! | gives an attestation that the ledger rejects | asks the next instance about the same voter |
//! | sends the voter to another station | asks the next instance, and believes it only if none disagrees |
//! | gives another tag than the station's own list | asks the next instance, and then tries the list's tag first |
//!
//! If no instance confirms a voter who is on the station's own list, the ledger decides (`offline`). The instance that
//! attested last is asked first for the next voter.

use super::identify::answer_from_visit;
use super::{Admission, DeskAnswer};
use crate::context::DeskError;
use crate::storage::Visit;
use std::time::Duration;
use tamga_author::registry::{PersonalNumber, RegistryError, RollEntry};
use tamga_device::{PATIENCE, Question};
use tamga_ledger::entry::Payload;
use tamga_ledger::ids::{RollLeaf, Tag};
use tamga_ledger::inquiry::VoterPresence;
use tamga_ledger::kinds::{Code, IdentificationMethod};
use tamga_ledger::record::Scope;
use tamga_ledger::tree::LeafIndex;
use tamga_ledger::verdict::Refusal;
use tamga_registry::{AttestationRequest, AttestationResponse};
use tokio::time::timeout;

/// The timeout for a request to the registry. A voter is kept waiting during the request.
pub(super) const REGISTRY_WITHIN: Duration = Duration::from_secs(8);
/// The shorter timeout for asking the other instances, once one has said where the voter belongs.
const SECOND_OPINION_WITHIN: Duration = Duration::from_secs(4);

/// The answers of the registry's instances about a voter who has not been admitted yet.
struct Opinions {
    /// The instances whose attestation did not admit the voter.
    tried: Vec<usize>,
    /// The answer that tells the clerk the most.
    answer: DeskAnswer,
    /// An attestation whose tag differs from the one on the station's list.
    other_tag: Option<AttestationResponse>,
}

impl Opinions {
    fn add(&mut self, answer: DeskAnswer) {
        let rank = |answer: &DeskAnswer| match answer {
            DeskAnswer::OtherStation { .. } => 5,
            DeskAnswer::NotListed => 4,
            DeskAnswer::Refused(_) => 3,
            DeskAnswer::NotTaken(_) => 2,
            DeskAnswer::RateLimited { .. } => 1,
            _ => 0,
        };
        if rank(&answer) > rank(&self.answer) {
            self.answer = answer;
        }
    }

    /// Whether the registry has claimed that the voter may not vote here, as opposed to failing.
    const fn denies_voter(&self) -> bool {
        matches!(self.answer, DeskAnswer::OtherStation { .. } | DeskAnswer::NotListed | DeskAnswer::Refused(_))
    }
}

impl Admission {
    pub(super) async fn answer_online(
        &self,
        number: &PersonalNumber,
        method: Code<IdentificationMethod>,
    ) -> Result<(DeskAnswer, Option<RollLeaf>), DeskError> {
        let own_tag = self.voter_list().and_then(|voter_list| voter_list.find(number));
        let mut opinions = Opinions { tried: Vec::new(), answer: DeskAnswer::NoLine, other_tag: None };
        let mut subject = None;
        while let Some(attested) = self.ask_next_instance(number, method, &mut opinions).await {
            if own_tag.is_some_and(|tag| tag != attested.voter.tag) {
                opinions.add(DeskAnswer::NotListed);
                opinions.other_tag = Some(attested);
                continue;
            }
            subject = Some(attested.voter.tag.roll_leaf());
            let registry_key = attested.attestation.registry;
            match self.answer_attested(number, attested, method).await? {
                // For the clerk, an instance whose attestations are worthless is the same as one that is down.
                DeskAnswer::Refused(Refusal::AttestationInvalid) => self.note_rejected_key(registry_key),
                DeskAnswer::Refused(Refusal::AttestationExpired | Refusal::AttestationReused) => {}
                doubtful @ (DeskAnswer::Refused(Refusal::NotOnRoll | Refusal::WrongStation)
                | DeskAnswer::OtherStation { .. }
                | DeskAnswer::NotTaken(_)) => opinions.add(doubtful),
                decided => return Ok((decided, subject)),
            }
        }
        match own_tag {
            Some(tag) => self.answer_own_voter(number, tag, method, opinions).await,
            None => Ok((opinions.answer, subject)),
        }
    }

    /// Returns an attestation from an instance that has not been tried yet. If there is none, adds the reason to
    /// `opinions`.
    async fn ask_next_instance(
        &self,
        number: &PersonalNumber,
        method: Code<IdentificationMethod>,
        opinions: &mut Opinions,
    ) -> Option<AttestationResponse> {
        let request = AttestationRequest { unit: self.context.unit(), device: self.context.device_id(), method };
        let within = if opinions.denies_voter() { SECOND_OPINION_WITHIN } else { REGISTRY_WITHIN };
        let asking = self.attestor.as_ref()?.attest_except(number, request, &opinions.tried);
        let reply = timeout(within, asking).await.ok()?;
        let failure = match (reply.answer, reply.retry_after_s) {
            (Ok(Some(attested)), _) => {
                opinions.tried.push(reply.instance);
                return Some(attested);
            }
            (Ok(None), _) => DeskAnswer::NotListed,
            (Err(_), Some(wait_s)) => DeskAnswer::RateLimited { wait_s },
            (Err(error @ (RegistryError::Refused | RegistryError::Revoked)), _) => {
                DeskAnswer::NotTaken(error.to_string())
            }
            (Err(_), None) => DeskAnswer::NoLine,
        };
        opinions.add(failure);
        None
    }

    /// Answers for a voter who is on the station's own list, but whom no attestation has admitted.
    async fn answer_own_voter(
        &self,
        number: &PersonalNumber,
        tag: Tag,
        method: Code<IdentificationMethod>,
        opinions: Opinions,
    ) -> Result<(DeskAnswer, Option<RollLeaf>), DeskError> {
        let voter = tag.roll_leaf();
        if !opinions.denies_voter() {
            // The journal needs no registry to recognise a voter who has been here.
            return Ok(match self.visit(&voter).as_ref().and_then(answer_from_visit) {
                Some(known) => (known, Some(voter)),
                None => (opinions.answer, None),
            });
        }
        Ok(match (self.answer_against_registry(number, tag, method).await?, opinions.other_tag) {
            (Some(answer), _) => (answer, Some(voter)),
            // The ledger does not know the list's tag, so the list may have been made with the wrong keys.
            (None, Some(attested)) => {
                let voter = attested.voter.tag.roll_leaf();
                (self.answer_attested(number, attested, method).await?, Some(voter))
            }
            (None, None) => (opinions.answer, Some(voter)),
        })
    }

    async fn answer_attested(
        &self,
        number: &PersonalNumber,
        attested: AttestationResponse,
        method: Code<IdentificationMethod>,
    ) -> Result<DeskAnswer, DeskError> {
        let voter = attested.voter.tag.roll_leaf();
        let answer = match self.answer_known_voter(&voter).await? {
            Some(answer) => answer,
            None => self.admit(number, attested.clone(), method).await?,
        };
        if answer == DeskAnswer::Elsewhere && self.was_on_failed_machine(attested, method).await? {
            return Ok(self.visit(&voter).as_ref().and_then(answer_from_visit).unwrap_or(answer));
        }
        Ok(answer)
    }

    async fn admit(
        &self,
        number: &PersonalNumber,
        AttestationResponse { voter, attestation }: AttestationResponse,
        method: Code<IdentificationMethod>,
    ) -> Result<DeskAnswer, DeskError> {
        let home = voter.home_station;
        if !self.context.definition().admits(self.context.unit().station, home) {
            let title =
                self.context.definition().station(home).map(|station| station.title.clone()).unwrap_or_default();
            let code = self.context.definition().station_code(home);
            return Ok(DeskAnswer::OtherStation { station: home, code, title });
        }
        // The voter is missing from this desk's list, but may be on their own desk's.
        if let Some(desk) = self.other_desk_for(number).filter(|_| home == self.context.unit().station) {
            return Ok(DeskAnswer::OtherDesk(desk));
        }
        let submission = self.store_identification(number, voter, Some(attestation), method)?;
        self.submit_identification(&voter.tag.roll_leaf(), &submission).await
    }

    /// Asks a node whether this voter was admitted on the failed machine that this machine replaced. If they were,
    /// there is no local record of whether they got a ballot. Returns `false` if no node answers.
    async fn was_on_failed_machine(
        &self,
        attested: AttestationResponse,
        method: Code<IdentificationMethod>,
    ) -> Result<bool, DeskError> {
        if !self.lacks_earlier_visits() {
            return Ok(false);
        }
        let AttestationResponse { voter: RollEntry { tag, home_station }, attestation } = attested;
        let unit = self.context.unit();
        let client = self.context.device().client();
        let question = Question { home_station, tag, standing: Some(VoterPresence { unit, method, attestation }) };
        let Ok(answer) = client.inquire(&question, self.context.device_key(), self.context.node_time_ms()).await else {
            return Ok(false);
        };
        let Some(leaf) = answer.answer.admitted else { return Ok(false) };
        self.note_if_on_failed_machine(&tag.roll_leaf(), leaf.get()).await
    }

    /// Checks whether a voter's earlier admission at `leaf` was made in this unit, and if so notes that in the journal.
    pub(super) async fn note_if_on_failed_machine(&self, voter: &RollLeaf, leaf: u64) -> Result<bool, DeskError> {
        let Some(leaf) = LeafIndex::new(leaf).ok().filter(|_| self.lacks_earlier_visits()) else {
            return Ok(false);
        };
        let Ok(receipt) = self.context.device().client().receipt_of_leaf(leaf, PATIENCE.deadline).await else {
            return Ok(false);
        };
        let Payload::Full(admission) = &receipt.receipt.entry().payload else { return Ok(false) };
        let here = admission.parse().is_ok_and(|admission| admission.scope == Scope::Unit(self.context.unit()));
        if here {
            self.store.update(|day| {
                if let Some(visit) = day.visits.get_mut(voter).filter(|visit| visit.was_elsewhere()) {
                    visit.progress = Visit::ON_FAILED_MACHINE;
                }
            })?;
        }
        Ok(here)
    }
}
