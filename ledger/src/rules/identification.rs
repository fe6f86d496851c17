//! Identifications, which admit each voter only once across all stations, and the voiding of an identification whose
//! voter received no ballot.
//!
//! An online identification asks for permission, so breaking a rule refuses it. An offline identification reports
//! something that has already happened, so it is recorded and flagged if it breaks a rule. So does a `restored`
//! one, which repeats an admission that a cluster recovery lost. After the Voting seal, `late_admissions` judges it.

mod restored;

use super::denial::{Denial, require};
use super::keys::unit_of;
use super::keys::{HolderClass, KeyEntry};
use super::{Content, Context, Decision, Effect, accept, late_admissions};
use crate::code::Code;
use crate::codec;
use crate::codec::CodecError;
use crate::ids::{Digest, KeyId, Nonce, RecordId, Signature, Tag};
use crate::record::{Body as _, CONFIDENTIAL_BYTES_MAX, Record, Scope, SignedRecord, UnitId};
use crate::sign::{Domain, SignatureCheck};
use crate::state::{State, UnitStatus};
use crate::submission::{Authentic, KeySource, Rejection};
use crate::verdict::{Flag, FlagCode, Refusal, Verdict};
use hashbrown::HashSet;
use minicbor::{Decode, Encode};
use std::collections::VecDeque;

/// The public part of an identification record. Its scope is a unit, and that unit's device signs it.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Identification {
    /// Whether the voter is at their own station.
    #[n(0)]
    pub mode: Code<VoterMode>,
    /// Whether the device asks before it admits the voter, or reports afterwards.
    #[n(1)]
    pub online: Code<Connection>,
    /// The device's running count of identifications, which should have no gaps.
    #[n(2)]
    pub device_counter: u64,
}

body!(Identification, Identification);

tamga_proof::numbered! {
    /// Where a voter votes.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub enum VoterMode: u8 {
        /// At their own station.
        Local = 0,
        /// At another station.
        Remote = 1,
    }
}

tamga_proof::numbered! {
    /// When a device tells the ledger of an admission.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub enum Connection: u8 {
        /// The device was offline, and reports the admission afterwards.
        Offline = 0,
        /// The device is online, and asks for permission to admit the voter.
        Online = 1,
        /// The device reports an online admission that a cluster recovery lost. Since rules version 5.
        Restored = 2,
    }
}

tamga_proof::numbered! {
    /// How a voter was identified.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub enum IdentificationMethod: u8 {
        /// By a fingerprint.
        Fingerprint = 1,
        /// By their face.
        Face = 2,
        /// By the state's mobile application, Tunduk.
        Application = 3,
        /// By an identity document.
        Document = 4,
    }
}

/// A record stating that an admitted voter received no ballot. Its scope is a unit, and at least two of its members
/// sign it.
///
/// The voter stays admitted: if an admission could be undone, a voter could vote twice.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct IdentificationVoid {
    /// The record id of the identification whose voter received no ballot.
    #[n(0)]
    pub target: RecordId,
    /// The state of the ballot that the voter did not receive.
    #[n(1)]
    pub ballot: Code<VoidedBallot>,
}

body!(IdentificationVoid, IdentificationVoid);

tamga_proof::numbered! {
    /// The state of a ballot that an admitted voter did not receive.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize, serde::Deserialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum VoidedBallot: u8 {
        /// No ballot was printed.
        NotPrinted = 1,
        /// The ballot was printed but not handed out, and counts as spoiled.
        Spoiled = 2,
    }
}

/// The confidential body of an identification. It belongs to confidentiality class V (voter data), which becomes public
/// at the Voting seal.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct IdentificationSecret {
    /// A random salt, so that the body's contents cannot be guessed from its digest.
    #[n(0)]
    pub salt: Digest,
    /// The voter's tag.
    #[n(1)]
    pub tag: Tag,
    /// The station whose roll lists the voter.
    #[n(2)]
    pub home_station: u32,
    /// How the voter was identified.
    #[n(3)]
    pub method: Code<IdentificationMethod>,
    /// The registry's attestation that this voter was present at this unit. Empty for an offline identification.
    #[n(4)]
    pub attestation: Vec<Attestation>,
}

/// The registry's single-use statement that a voter was identified at one unit by one device.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Attestation {
    /// The registry key that signed the attestation.
    #[n(0)]
    pub registry: KeyId,
    /// When the attestation was issued, in Unix milliseconds.
    #[n(1)]
    pub at_ms: u64,
    /// A nonce that prevents the attestation from being used twice.
    #[n(2)]
    pub nonce: Nonce,
    /// The signature over [`Attestation::message`].
    #[n(3)]
    pub signature: Signature,
}

/// The facts that an attestation covers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AttestedVoter {
    /// The unit at which the voter is present.
    pub unit: UnitId,
    /// The device that requested the attestation.
    pub device: KeyId,
    /// The voter's tag.
    pub tag: Tag,
    /// The station whose roll lists the voter.
    pub home_station: u32,
    /// How the voter was identified.
    pub method: Code<IdentificationMethod>,
}

impl Attestation {
    /// Returns the bytes that the registry signs.
    #[must_use]
    pub fn message(election: &crate::ids::ElectionId, voter: &AttestedVoter, at_ms: u64, nonce: &Nonce) -> Vec<u8> {
        codec::encode(&(
            election,
            voter.unit,
            voter.device,
            voter.tag,
            voter.home_station,
            voter.method,
            (at_ms, nonce),
        ))
    }
}

/// The nonces of attestations that have been used. Each is kept until its attestation expires, to prevent reuse.
#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) struct UsedAttestations {
    /// The nonces of used attestations in order of arrival, each with its expiry time.
    recent: VecDeque<(u64, Nonce)>,
    /// The unexpired nonces. The set is only used for lookups, so its iteration order, which differs between nodes,
    /// affects nothing.
    set: HashSet<Nonce>,
}

/// Prints the nonces in order of arrival, so that equal states print identically. The hash set is omitted because its
/// order varies.
impl std::fmt::Debug for UsedAttestations {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_list().entries(&self.recent).finish()
    }
}

impl UsedAttestations {
    pub(crate) fn contains(&self, nonce: &Nonce) -> bool {
        self.set.contains(nonce)
    }

    /// Remembers `nonce` until the ledger's time reaches `until_ms`, and forgets the nonces that have expired by
    /// `now_ms`.
    pub(crate) fn insert(&mut self, nonce: Nonce, now_ms: u64, until_ms: u64) {
        while let Some((expires_ms, old)) = self.recent.front()
            && *expires_ms < now_ms
        {
            self.set.remove(old);
            self.recent.pop_front();
        }
        // Return the memory of the busiest hour. Waiting until most of it is unused keeps the amortised cost constant.
        if self.recent.len() < self.recent.capacity() / 8 {
            self.recent.shrink_to_fit();
            self.set.shrink_to_fit();
        }
        if self.set.insert(nonce) {
            self.recent.push_back((until_ms, nonce));
        }
    }
}

impl<C> Encode<C> for UsedAttestations {
    fn encode<W: minicbor::encode::Write>(
        &self,
        encoder: &mut minicbor::Encoder<W>,
        context: &mut C,
    ) -> Result<(), minicbor::encode::Error<W::Error>> {
        self.recent.encode(encoder, context)
    }
}

impl<'b, C> Decode<'b, C> for UsedAttestations {
    fn decode(decoder: &mut minicbor::Decoder<'b>, context: &mut C) -> Result<Self, minicbor::decode::Error> {
        let recent: VecDeque<(u64, Nonce)> = Decode::decode(decoder, context)?;
        Ok(Self { set: recent.iter().map(|(_, nonce)| *nonce).collect(), recent })
    }
}

/// The confidential part of an identification.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Secret {
    /// The confidential body is available, along with the result of verifying the attestation in it.
    Known(Box<IdentificationSecret>, AttestationCheck),
    /// The confidential body is unavailable. Either it has been erased, or an auditor is reading the ledger before the
    /// Voting seal.
    Withheld,
}

/// The result of verifying an attestation's signature.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AttestationCheck {
    /// The identification contains no attestation.
    Absent,
    /// The attestation is validly signed by the given registry key.
    Valid(KeyId),
    /// The attestation is invalid.
    Invalid,
    /// The registry key is not known.
    UnknownKey(KeyId),
}

/// Parses an identification's public part. The confidential part is parsed after the signatures are verified.
pub(super) fn read(record: &Record, _: u32) -> Result<Content, CodecError> {
    Identification::from_bytes(&record.body).map(|public| Content::Identification(public, Secret::Withheld))
}

/// Reads the confidential part of an identification and verifies the registry's attestation in it.
pub(crate) fn read_secret(
    record: &Record,
    signed: &SignedRecord,
    body: &[u8],
    keys: &impl KeySource,
    holds: &mut SignatureCheck<'_>,
) -> Result<Secret, Rejection> {
    let secret: IdentificationSecret =
        codec::decode(body, CONFIDENTIAL_BYTES_MAX).map_err(Rejection::ConfidentialBody)?;
    if contains(&signed.record, secret.tag.as_ref()) || contains(&signed.record, secret.salt.as_ref()) {
        return Err(Rejection::SecretInClear);
    }
    let check = verify_attestation(record, &secret, keys, holds);
    Ok(Secret::Known(Box::new(secret), check))
}

fn contains(haystack: &[u8], needle: &[u8]) -> bool {
    // Comparing the first byte rules out most positions without a function call.
    haystack.windows(needle.len()).any(|window| window.first() == needle.first() && window == needle)
}

fn verify_attestation(
    record: &Record,
    secret: &IdentificationSecret,
    keys: &impl KeySource,
    holds: &mut SignatureCheck<'_>,
) -> AttestationCheck {
    let [attestation] = secret.attestation.as_slice() else {
        return if secret.attestation.is_empty() { AttestationCheck::Absent } else { AttestationCheck::Invalid };
    };
    let (Scope::Unit(unit), Some(device)) = (record.scope, record.author_key()) else {
        return AttestationCheck::Invalid;
    };
    let Some(key) = keys.find(&attestation.registry) else { return AttestationCheck::UnknownKey(attestation.registry) };
    let voter =
        AttestedVoter { unit, device, tag: secret.tag, home_station: secret.home_station, method: secret.method };
    let message = Attestation::message(&record.election, &voter, attestation.at_ms, &attestation.nonce);
    if holds(&key, Domain::Attestation, &message, &attestation.signature) {
        AttestationCheck::Valid(attestation.registry)
    } else {
        AttestationCheck::Invalid
    }
}

pub(super) fn decide(
    state: &State,
    public: &Identification,
    secret: &Secret,
    &Context { record, time_ms, .. }: &Context<'_>,
) -> Decision {
    let flags = public_flags(state, public, record, time_ms)?;
    let unit = unit_of(record)?;
    let Secret::Known(secret, attestation) = secret else { return Err(Denial::field("confidential")) };
    match public.online.known() {
        _ if state.is_open_to_late_admissions(record.scope) => late_admissions::decide(state, secret, unit, flags),
        Some(Connection::Online) => decide_online(state, public, secret, *attestation, unit, flags, time_ms),
        Some(Connection::Restored) => restored::decide(state, public, secret, *attestation, unit, flags, time_ms),
        _ => decide_offline(state, secret, unit, flags, time_ms),
    }
}

/// Runs the identification checks that do not need the confidential body. Returns the flags, in ascending order, that
/// the record gets if it is accepted. These checks run first, so if they reject the record, the confidential body
/// cannot change the verdict.
pub(crate) fn public_flags(
    state: &State,
    public: &Identification,
    record: &Record,
    time_ms: u64,
) -> Result<Vec<Flag>, Denial> {
    let device = state.check_single(record, HolderClass::Device)?;
    let unit_id = unit_of(record)?;
    require(public.mode.known().is_some(), "mode")?;
    if state.is_open_to_late_admissions(record.scope) {
        return late_admissions::public_flags(state, public, unit_id);
    }
    if public.online == Connection::Restored {
        return restored::public_flags(state, public, unit_id, device);
    }
    require(matches!(public.online.known(), Some(Connection::Offline | Connection::Online)), "online")?;
    if public.online == Connection::Online {
        if state.stations.units.get(&unit_id).map(|unit| unit.status) != Some(UnitStatus::Open) {
            return Err(Refusal::UnitNotOpen.into());
        }
        return Ok(online_flags(state, public, unit_id, device, time_ms));
    }
    let unit = state.unit_with_voters(unit_id)?;
    let mut flags = Vec::new();
    if !unit.offline {
        flags.push(Flag::new(FlagCode::OfflineNotDeclared));
    }
    if public.device_counter != device.device_counter + 1 {
        flags.push(Flag::with(FlagCode::CounterGap, device.device_counter));
    }
    let cap = state.election.as_ref().map_or(0, |election| election.offline_identifications_max);
    if unit.identified_offline >= cap {
        flags.push(Flag::new(FlagCode::LateIdentification));
    }
    Ok(flags)
}

/// Judges an online identification. The device waits for the verdict before it admits the voter, so any rule violation
/// causes a rejection.
fn decide_online(
    state: &State,
    public: &Identification,
    secret: &IdentificationSecret,
    check: AttestationCheck,
    unit: UnitId,
    flags: Vec<Flag>,
    time_ms: u64,
) -> Decision {
    let attestation = check_attestation(state, secret, check, time_ms)?;
    let (position, first) = on_roll(state, secret).ok_or(Refusal::NotOnRoll)?;
    if first.is_some() {
        return Err(Refusal::AlreadyAdmitted.into());
    }
    let remote = check_mode(state, public, unit, secret.home_station)?;
    let identify = IdentificationEffect {
        unit,
        remote,
        online: true,
        mark: Some((secret.home_station, position)),
        collision: None,
        attestation: Some(attestation),
    };
    accept(flags, move |state, leaf| identify.apply(state, leaf, time_ms))
}

/// Judges an offline identification. The voter has already been admitted, so most rule violations cause a flag rather
/// than a rejection.
fn decide_offline(
    state: &State,
    secret: &IdentificationSecret,
    unit_id: UnitId,
    mut flags: Vec<Flag>,
    time_ms: u64,
) -> Decision {
    let (position, first) = on_roll(state, secret).ok_or(Refusal::NotOnRoll)?;
    if let Some(leaf) = first {
        flags.push(Flag::with(FlagCode::OfflineCollision, leaf));
    }
    if secret.home_station != unit_id.station {
        flags.push(Flag::new(FlagCode::OfflineForeignVoter));
    }
    let identify = IdentificationEffect {
        unit: unit_id,
        remote: secret.home_station != unit_id.station,
        online: false,
        mark: first.is_none().then_some((secret.home_station, position)),
        collision: first,
        attestation: None,
    };
    accept(flags, move |state, leaf| identify.apply(state, leaf, time_ms))
}

/// Judges a record stating that a voter admitted at this unit received no ballot. The admission itself is not undone.
pub(super) fn decide_void(state: &State, void: &IdentificationVoid, &Context { record, .. }: &Context<'_>) -> Decision {
    state.check_two_members(record)?;
    let id = unit_of(record)?;
    let ballot = void.ballot.known().ok_or(Denial::field("ballot"))?;
    let unit = state.stations.units.get(&id).ok_or(Refusal::UnitNotOpen)?;
    let leaf = state.leaf_with(&void.target.short()).ok_or(Refusal::VoidTargetInvalid)?;
    if state.admitted_at(leaf) != Some(id) || unit.voided.contains_key(&leaf) {
        return Err(Refusal::VoidTargetInvalid.into());
    }
    let closed = unit.status == UnitStatus::Closed;
    let flags = closed.then(|| Flag::new(FlagCode::UnitNotOpen)).into_iter().collect();
    accept(flags, move |state, _| {
        state.unit_entry(id).voided.insert(leaf, ballot);
    })
}

fn online_flags(state: &State, public: &Identification, unit: UnitId, device: &KeyEntry, time_ms: u64) -> Vec<Flag> {
    let mut flags = Vec::new();
    if !state.within_hours(unit, time_ms) {
        flags.push(Flag::new(FlagCode::OutsideHours));
    }
    // A device's online records travel through several nodes and may be reordered, so only a counter that fails to
    // increase is flagged. Offline records are sent in order.
    if public.device_counter <= device.device_counter {
        flags.push(Flag::with(FlagCode::CounterGap, device.device_counter));
    }
    flags
}

/// Checks that the attestation is signed by a registry key that is valid at `time_ms` and has not been revoked.
fn check_registry(state: &State, check: AttestationCheck, time_ms: u64) -> Result<(), Refusal> {
    let registry = match check {
        AttestationCheck::Absent => return Err(Refusal::AttestationMissing),
        AttestationCheck::Invalid | AttestationCheck::UnknownKey(_) => return Err(Refusal::AttestationInvalid),
        AttestationCheck::Valid(registry) => registry,
    };
    let key = state.signers.keys.get(&registry).filter(|key| key.class == HolderClass::Registry);
    let key = key.ok_or(Refusal::AttestationInvalid)?;
    if key.revoked.is_some() || time_ms < key.valid_from_ms || time_ms > key.valid_until_ms {
        return Err(Refusal::AttestationInvalid);
    }
    Ok(())
}

/// Validates the attestation, and returns its nonce and the time until which the nonce must be remembered.
fn check_attestation(
    state: &State,
    secret: &IdentificationSecret,
    check: AttestationCheck,
    time_ms: u64,
) -> Result<(Nonce, u64), Refusal> {
    check_registry(state, check, time_ms)?;
    let attestation = secret.attestation.first().ok_or(Refusal::AttestationMissing)?;
    let validity_ms = state.election.as_ref().map_or(0, |election| election.attestation_validity_ms);
    let until_ms = attestation.at_ms.saturating_add(validity_ms);
    if time_ms > until_ms || attestation.at_ms > time_ms.saturating_add(validity_ms) {
        return Err(Refusal::AttestationExpired);
    }
    if state.voters.attestations.contains(&attestation.nonce) {
        return Err(Refusal::AttestationReused);
    }
    Ok((attestation.nonce, until_ms))
}

/// Looks up a voter on their station's roll. Returns their position on the roll and, if they have been admitted, the
/// leaf index of the admission.
pub(super) fn on_roll(state: &State, secret: &IdentificationSecret) -> Option<(usize, Option<u64>)> {
    let voters = &state.voters.rolls.get(&secret.home_station)?.voters;
    let leaf = secret.tag.roll_leaf();
    let position = voters.find(&leaf)?;
    Some((position, voters.admission(position, &leaf)))
}

/// Returns whether a voter from station `home` is a remote voter at `unit`. Fails if the election's definition does not
/// allow them to vote at `unit`, or if the record states the other mode.
fn check_mode(state: &State, public: &Identification, unit: UnitId, home: u32) -> Result<bool, Refusal> {
    let remote = home != unit.station;
    if remote && !state.definition.admits(unit.station, home) {
        return Err(Refusal::WrongStation);
    }
    if remote == (public.mode == VoterMode::Remote) { Ok(remote) } else { Err(Refusal::ModeMismatch) }
}

/// Derives the state change of an accepted identification from its public body and the flags in its entry. This is for
/// auditors who do not have the confidential body.
pub(crate) fn stated_effect(authentic: &Authentic, time_ms: u64, stated: &[Flag]) -> Option<Effect> {
    let Content::Identification(public, _) = authentic.content() else { return None };
    let unit = unit_of(authentic.record()).ok()?;
    if let Some(effect) = late_admissions::stated_effect(unit, stated) {
        return Some(effect);
    }
    let online = public.online != Connection::Offline;
    let detail = |code: FlagCode| stated.iter().find(|flag| flag.code == code as u16).map(|flag| flag.detail);
    let identify = IdentificationEffect {
        unit,
        // Online, the rules check `mode` against the roll. Offline they do not, and the station numbers decide.
        remote: if online { public.mode == VoterMode::Remote } else { detail(FlagCode::OfflineForeignVoter).is_some() },
        online,
        mark: None,
        collision: detail(FlagCode::OfflineCollision),
        attestation: None,
    };
    Some(Box::new(move |state, leaf| identify.apply(state, leaf, time_ms)))
}

/// Returns whether an identification's verdict depends on the voter having been admitted before. An auditor can only
/// reproduce such a verdict after seeing the earlier admission's confidential body. Without that body, the auditor
/// would wrongly report an honest ledger as incorrect.
pub(crate) fn refers_to_admission(verdict: &Verdict) -> bool {
    let repeats = [FlagCode::OfflineCollision, FlagCode::PossibleDoubleVote].map(FlagCode::number);
    matches!(verdict, Verdict::Refused(Refusal::AlreadyAdmitted | Refusal::AttestationReused))
        || verdict.flags().iter().any(|flag| repeats.contains(&flag.code))
}

/// Applies the state changes that even a rejected identification causes. Counts second attempts and attempts at the
/// wrong station, and advances the device's counter so that its next record does not appear to skip a number.
pub(crate) fn count_attempt(state: &mut State, public: &Identification, record: &Record, verdict: &Verdict) {
    if let Some(device) = record.author_key().and_then(|id| state.signers.keys.get_mut(&id)) {
        device.device_counter = device.device_counter.max(public.device_counter);
    }
    let Verdict::Refused(refusal) = verdict else { return };
    match refusal {
        Refusal::AlreadyAdmitted => state.indexes.counts.second_attempts += 1,
        Refusal::WrongStation => state.indexes.counts.wrong_station += 1,
        _ => {}
    }
    if let Scope::Unit(unit) = record.scope
        && let Some(unit) = state.stations.units.get_mut(&unit)
    {
        unit.refused += 1;
    }
}

/// The state change that an accepted identification makes: it either admits the voter or records that they had already
/// been admitted (a collision).
#[derive(Debug)]
pub(crate) struct IdentificationEffect {
    pub(crate) unit: UnitId,
    pub(crate) remote: bool,
    pub(crate) online: bool,
    /// The voter to mark as admitted, as (home station, position on that station's roll). `None` if the voter was
    /// already admitted, or if their identity is unknown.
    pub(crate) mark: Option<(u32, usize)>,
    /// If the voter was already admitted, the leaf index of their first admission.
    pub(crate) collision: Option<u64>,
    /// The attestation's nonce, and the time until which it must be remembered.
    pub(crate) attestation: Option<(Nonce, u64)>,
}

impl IdentificationEffect {
    fn apply(self, state: &mut State, leaf: u64, time_ms: u64) {
        if let Some((nonce, until_ms)) = self.attestation {
            state.voters.attestations.insert(nonce, time_ms, until_ms);
        }
        if let Some((station, position)) = self.mark
            && let Some(roll) = state.voters.rolls.get_mut(&station)
        {
            roll.voters.set_mark(position, u32::try_from(leaf + 1).unwrap_or(u32::MAX));
            state.mark_other_rolls(station, position);
        }
        if let Some((home, _)) = self.mark.filter(|_| self.remote) {
            state.count_visitor(self.unit, home);
        }
        state.voters.admitted_unseen += u64::from(self.mark.is_none() && self.collision.is_none());
        let unit_id = self.unit;
        let unit = state.unit_entry(unit_id);
        unit.identified_offline += u32::from(!self.online);
        if let Some(first) = self.collision {
            unit.conflicts += 1;
            state.indexes.counts.conflicts += 1;
            state.remember_collision(leaf, unit_id, self.remote, first);
            return;
        }
        if self.remote {
            unit.identified_remote += 1;
        } else {
            unit.identified_local += 1;
        }
        unit.admissions.push(u32::try_from(leaf).unwrap_or(u32::MAX));
        let row = state.definition.station(unit_id.station).map_or(0, |station| station.constituency as usize);
        let hours = state.election.as_ref().map_or(&[][..], |election| &election.official_hours);
        let column = hours.partition_point(|hour| hour.at_ms < time_ms);
        if let Some(count) = state.indexes.turnout.get_mut(row).and_then(|row| row.get_mut(column)) {
            if self.remote {
                count.remote += 1;
            } else {
                count.local += 1;
            }
        }
    }
}
