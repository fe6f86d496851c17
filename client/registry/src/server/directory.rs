//! Answers the requests that need the registry's [`VoterDirectory`](crate::VoterDirectory): surname checks and
//! downloads of offline voter lists.

use super::service::{AttestationService, RegistryRefusal, RequestKind};
use crate::protocol::{SurnameRequest, SurnameResponse};
use crate::surname::SurnameStart;
use crate::{StationCard, SurnameCheck, VoterListFile};
use axum::Json;
use axum::http::HeaderMap;
use std::sync::{Arc, PoisonError};
use tamga_author::registry::{PersonalNumber, RegistryAdapter};

impl<A: RegistryAdapter> AttestationService<A> {
    /// Says whether a voter's surname begins with the given letters. The name itself never leaves the registry.
    pub(super) fn check_surname(
        &self,
        card: Option<&StationCard>,
        headers: &HeaderMap,
        body: &[u8],
    ) -> Result<Json<SurnameResponse>, RegistryRefusal> {
        let directory = self.directory.as_ref().filter(|directory| directory.has_names());
        let directory = directory.ok_or(RegistryRefusal::NotOffered)?;
        let now_ms = self.clock.now_ms();
        let payload: SurnameRequest = serde_json::from_slice(body).map_err(|_| RegistryRefusal::Malformed)?;
        let (key, unit) = self.identify_device(card, &payload.device, now_ms)?;
        let device = key.id();
        if !self.check_signature(&key, headers, body, now_ms)? {
            return Err(RegistryRefusal::SignatureRequired);
        }
        self.take_budget(device, RequestKind::SurnameCheck, now_ms)?;
        if (payload.station, payload.unit, payload.device) != (unit.station, unit.unit, device) {
            return Err(RegistryRefusal::OtherDevice);
        }
        let number: PersonalNumber = payload.personal_number.parse().map_err(|_| RegistryRefusal::Malformed)?;
        let voter = self.voters.find(&number).map_err(|_| RegistryRefusal::Unavailable)?;
        let surname = voter.and_then(|voter| SurnameStart::new(directory.list(voter.home_station)?.name_of(&number)?));
        let (Some(voter), Some(surname)) = (voter, surname) else {
            return Ok(Json(SurnameResponse { result: SurnameCheck::Unknown }));
        };
        // Hold the lock until the miss is counted, or parallel requests could exceed the limit.
        let mut guesses = self.guesses.lock().unwrap_or_else(PoisonError::into_inner);
        let limit = guesses.entry(device).or_default();
        let voter = voter.tag.roll_leaf();
        let result = if !limit.allows(&voter) {
            SurnameCheck::TooManyGuesses
        } else if SurnameStart::new(&payload.letters) == Some(surname) {
            SurnameCheck::Match
        } else {
            limit.record_miss(voter);
            SurnameCheck::NoMatch
        };
        Ok(Json(SurnameResponse { result }))
    }

    /// Returns the signed offline voter list for the device whose card is in `body`.
    ///
    /// Anyone may request the list. For example, the commission can fetch it for an offline station. This is safe
    /// because the card is signed with a registered device key, and only that device can decrypt the list.
    pub(super) async fn seal_voter_list(
        &self,
        caller: Option<&StationCard>,
        body: &[u8],
    ) -> Result<Vec<u8>, RegistryRefusal> {
        let directory = Arc::clone(self.directory.as_ref().ok_or(RegistryRefusal::NotOffered)?);
        let now_ms = self.clock.now_ms();
        let card = StationCard::from_json(body).map_err(|_| RegistryRefusal::Malformed)?;
        let (key, unit) = self.identify_device(caller, &card.record_key.id(), now_ms)?;
        if (key, unit) != (card.record_key, card.unit_id()) {
            return Err(RegistryRefusal::OtherDevice);
        }
        self.take_budget(key.id(), RequestKind::VoterList, now_ms)?;
        if !self.has_valid_key(now_ms) {
            return Err(RegistryRefusal::Unavailable);
        }
        let election = *self.signer.election();
        let signer = self.signer.key();
        let secret = self.sealing_secret.clone();
        // The signing key may be in a slow hardware device.
        let sealed = tokio::task::spawn_blocking(move || {
            let list = directory.list(card.station).ok_or(RegistryRefusal::NotOffered)?;
            let encrypted = list.seal_repeatably(&card, &election, &secret).map_err(|_| RegistryRefusal::Malformed)?;
            VoterListFile::sign(&encrypted, &election, &*signer).map_err(|_| RegistryRefusal::Unavailable)
        });
        sealed.await.map_err(|_| RegistryRefusal::Unavailable)?
    }
}
