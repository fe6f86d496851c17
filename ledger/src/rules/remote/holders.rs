//! The holders of the shares: who they are, and the key test that they must pass before the Roll seal.

use super::{RemoteTotals, deny_field};
use crate::codec;
use crate::hidden::{EncryptionKey, HiddenError, HolderSet, KeyProof};
use crate::ids::{Digest, ElectionId, KeyId, Maybe, PublicKey, RecordId, Signature};
use crate::record::Record;
use crate::rules::denial::{Denial, require};
use crate::rules::keys::{HolderClass, KeyEntry};
use crate::rules::seals::Stage;
use crate::rules::statements::{Statement, Topic};
use crate::rules::{Context, Decision, accept, kinds_of};
use crate::sign::{self, Domain};
use crate::state::State;
use crate::verdict::Refusal;
use itertools::Itertools as _;
use minicbor::{Decode, Encode};
use std::collections::BTreeMap;

/// A record that appoints the holders. Scope: the election; signed by a quorum that includes each holder's
/// organisation.
///
/// Before the Roll seal, a later record replaces this one entirely. After the seal, only signing keys may change,
/// because stations may already have encrypted shares to the holders.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Holders {
    /// The number of holders that are needed to open a total.
    #[n(0)]
    pub threshold: u8,
    /// The holders, who are numbered from 1 in this order.
    #[n(1)]
    pub holders: Vec<Holder>,
}

body!(Holders, Holders);

/// One holder and its keys.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Holder {
    /// The name of the holder's organisation in the genesis record. Each holder must belong to a different
    /// organisation.
    #[n(0)]
    pub organisation: String,
    /// The key with which the holder signs records.
    #[n(1)]
    pub signing_key: PublicKey,
    /// The key to which stations encrypt this holder's shares.
    #[n(2)]
    pub encryption_key: EncryptionKey,
    /// The holder's proof that it possesses its signing key: a signature over [`Holder::possession_message`].
    #[n(3)]
    pub possession: Signature,
    /// The proof that the holder knows the secret of its encryption key.
    #[n(4)]
    pub key_proof: KeyProof,
}

impl Holder {
    /// Returns the message that a holder signs, in [`Domain::Possession`], to prove possession of its signing key.
    #[must_use]
    pub fn possession_message(
        election: &ElectionId,
        organisation: &str,
        signing_key: &PublicKey,
        encryption_key: &EncryptionKey,
    ) -> Vec<u8> {
        codec::encode(&(election, signing_key, HolderClass::ShareHolder, organisation, encryption_key))
    }

    /// Returns whether the holder's proofs of possession of its signing key and encryption key are valid for this
    /// election.
    #[must_use]
    pub fn possesses_keys(&self, election: &ElectionId) -> bool {
        let message = Self::possession_message(election, &self.organisation, &self.signing_key, &self.encryption_key);
        sign::verify(&self.signing_key, Domain::Possession, &message, &self.possession)
            && self.encryption_key.verify_possession(*election, &self.signing_key, &self.key_proof).is_ok()
    }
}

/// The holders who are currently appointed, and their threshold.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct RecordedHolders {
    /// The id of the last Holders record before the Roll seal. Proofs are bound to this id, so this field does not
    /// change even if a later Holders record replaces a signing key.
    #[n(0)]
    pub id: RecordId,
    /// The leaf index of the last Holders record before the Roll seal.
    #[n(1)]
    pub leaf: u64,
    /// The number of holders that are needed to open a total.
    #[n(2)]
    pub threshold: u8,
    /// The holders with their current keys.
    #[n(3)]
    pub holders: Vec<Holder>,
}

impl RecordedHolders {
    /// Returns the holders' encryption keys, in order.
    #[must_use]
    pub fn encryption_keys(&self) -> Vec<EncryptionKey> {
        self.holders.iter().map(|holder| holder.encryption_key).collect()
    }

    /// Builds the statement record in which a holder reports the result of its key test. The record's scope is the
    /// whole election.
    #[must_use]
    pub fn key_test_statement(&self, result: &KeyProof) -> Statement {
        Statement { topic: Topic::Probe.code(), subject: Maybe(Some(Digest(self.id.0))), text: hex::encode(result.0) }
    }

    fn to_set(&self, election: ElectionId) -> Result<HolderSet, HiddenError> {
        HolderSet::new(election, self.id, self.threshold, &self.encryption_keys())
    }
}

impl State {
    /// Returns the holders, or `None` before the first Holders record.
    #[must_use]
    pub fn holders(&self) -> Option<&RecordedHolders> {
        self.totals.remote.as_ref().map(|remote| &remote.holders)
    }

    /// Returns the holders in the form that is needed to prove cells and decrypt shares.
    #[must_use]
    pub fn holder_set(&self) -> Option<HolderSet> {
        self.holders()?.to_set(self.election_id()).ok()
    }

    /// Returns the number of the holder who currently uses this signing key.
    #[must_use]
    pub fn holder_number(&self, key: &KeyId) -> Option<u8> {
        let mut numbered = self.holders()?.holders.iter().zip(1..);
        numbered.find(|(holder, _)| holder.signing_key.id() == *key).map(|(_, number)| number)
    }

    /// Returns the numbers of the holders who have not passed the key test. Only a holder's latest statement on
    /// [`Topic::Probe`] counts.
    #[must_use]
    pub fn untested_holders(&self) -> Vec<u8> {
        let (Some(recorded), Some(set)) = (self.holders(), self.holder_set()) else { return Vec::new() };
        let has_passed = |holder: &Holder, number: u8| {
            let Some(latest) = self.signers.statements.get(&(holder.signing_key.id(), Topic::Probe.code())) else {
                return false;
            };
            let mut result = KeyProof([0; 64]);
            hex::decode_to_slice(&latest.statement.text, &mut result.0).is_ok()
                && latest.statement == recorded.key_test_statement(&result)
                && set.verify_key_test(number, &result).is_ok()
        };
        let numbered = recorded.holders.iter().zip(1..);
        numbered.filter(|(holder, number)| !has_passed(holder, *number)).map(|(_, number)| number).collect()
    }

    /// Checks that holders have been appointed and that all of them have passed the key test. The Roll seal requires
    /// both.
    ///
    /// # Errors
    /// [`Refusal::HoldersMissing`] if either condition is not met.
    pub fn check_holders_ready(&self) -> Result<(), Refusal> {
        let is_ready = self.holders().is_some() && self.untested_holders().is_empty();
        if is_ready { Ok(()) } else { Err(Refusal::HoldersMissing) }
    }

    /// Checks that the record's only signer is a holder, and returns that holder's number.
    pub(super) fn check_holder(&self, record: &Record) -> Result<u8, Refusal> {
        let key = self.check_single(record, HolderClass::ShareHolder)?;
        self.holder_number(&key.key.id()).ok_or(Refusal::KeyNotAuthorised)
    }
}

pub(in crate::rules) fn decide(state: &State, body: &Holders, &Context { record, id, .. }: &Context<'_>) -> Decision {
    state.check_quorum(record)?;
    let named = RecordedHolders { id, leaf: 0, threshold: body.threshold, holders: body.holders.clone() };
    named.to_set(state.election_id()).map_err(|error| deny_field(error, "holders"))?;
    require(body.holders.iter().map(|holder| &holder.organisation).all_unique(), "organisation")?;
    require(body.holders.iter().map(|holder| holder.signing_key).all_unique(), "signing_key")?;
    for holder in &body.holders {
        check_new_holder(state, holder, record)?;
    }
    let is_fixed = state.seal(Stage::Roll).is_some();
    if is_fixed && !state.holders().is_some_and(|fixed| differs_only_in_signing_keys(fixed, body)) {
        return Err(Refusal::HoldersFixed.into());
    }
    accept(Vec::new(), move |state, leaf| {
        replace_signing_keys(state, &named.holders, leaf);
        match &mut state.totals.remote {
            Some(remote) if is_fixed => remote.holders.holders = named.holders,
            // No proof is accepted before the Roll seal, so nothing is lost.
            remote => {
                let holders = RecordedHolders { leaf, ..named };
                *remote = Some(RemoteTotals { holders, proofs: BTreeMap::new(), totals: BTreeMap::new() });
            }
        }
    })
}

fn check_new_holder(state: &State, holder: &Holder, record: &Record) -> Result<(), Denial> {
    let organisation = state.record_key(&holder.organisation).ok_or(Refusal::OrganisationUnknown)?;
    if !record.signers.contains(&organisation.id()) {
        return Err(Refusal::OrganisationConsent.into());
    }
    let id = holder.signing_key.id();
    let is_taken = state.signers.keys.contains_key(&id) || state.signers.nodes.holds_key(&holder.signing_key);
    if is_taken && state.holder_number(&id).is_none() {
        return Err(Refusal::KeyAlreadyRegistered.into());
    }
    if !sign::is_acceptable(&holder.signing_key) {
        return Err(Refusal::KeyUnacceptable.into());
    }
    if holder.possesses_keys(&state.election_id()) { Ok(()) } else { Err(Refusal::PossessionInvalid.into()) }
}

fn differs_only_in_signing_keys(fixed: &RecordedHolders, body: &Holders) -> bool {
    let is_same = |(old, new): (&Holder, &Holder)| {
        old.organisation == new.organisation && old.encryption_key == new.encryption_key
    };
    fixed.threshold == body.threshold
        && fixed.holders.len() == body.holders.len()
        && fixed.holders.iter().zip(&body.holders).all(is_same)
}

/// Revokes the signing keys that are no longer listed in `holders`, and registers the new ones.
fn replace_signing_keys(state: &mut State, holders: &[Holder], leaf: u64) {
    let earlier = state.holders().map_or(&[][..], |recorded| recorded.holders.as_slice());
    let earlier: Vec<PublicKey> = earlier.iter().map(|holder| holder.signing_key).collect();
    let current: Vec<PublicKey> = holders.iter().map(|holder| holder.signing_key).collect();
    for key in earlier.iter().filter(|key| !current.contains(key)) {
        state.revoke(&key.id(), leaf);
    }
    let kinds = kinds_of(HolderClass::ShareHolder, state.rules());
    let entry = |key| KeyEntry::for_whole_election(key, HolderClass::ShareHolder, kinds.clone(), leaf);
    let added = current.into_iter().filter(|key| !earlier.contains(key));
    state.insert_keys(added.map(|key| (key.id(), entry(key))).collect(), leaf);
}
