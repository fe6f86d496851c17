//! Parses and authenticates submitted records. Input that is rejected here never becomes a leaf.
//!
//! Only this module can create an [`Authentic`], so unverified bytes cannot reach the judge. A key id is a hash of the
//! key, so the result depends only on the bytes and on *which keys are known*. Authentication can therefore run early
//! and in parallel, and only has to be repeated if a key was not yet known.

use crate::batch_verify::{BatchVerifier, Cores};
use crate::codec;
use crate::entry::{Entry, Payload};
use crate::ids::{ElectionId, KeyId, RecordId, Signature};
use crate::record::{Kind, RECORD_BYTES_MAX, Record, RecordError, SignedRecord};
use crate::rules;
use crate::rules::identification::read_secret;
use crate::sign::{Domain, SignatureCheck, VerificationKey};
use crate::state::State;
use crate::verdict::Verdict;
use rayon::prelude::*;

pub use crate::batch_verify::RandomnessSource;
pub use crate::key_ring::KeyRing;
use crate::rules::Content;
pub use crate::rules::identification::{AttestationCheck, Secret};
pub use tamga_proof::submission::{
    LARGE_SUBMISSION_BYTES_MAX, Rejection, SHARES_BYTES_MAX, SUBMISSION_BYTES_MAX, Submission, confidential_digest,
    record_of, submission_digest,
};

/// Looks up public keys by id.
pub trait KeySource {
    /// Returns the key with this id, if it is registered.
    fn find(&self, id: &KeyId) -> Option<VerificationKey>;

    /// Returns the rules version named in the genesis record. Record kinds and body versions that were added in later
    /// rules are rejected.
    ///
    /// The default is version 1, the safe choice: it may reject too much, but never accepts too much. A node would fork
    /// the ledger if it accepted a record that the other nodes reject.
    fn rules(&self) -> u32 {
        1
    }

    /// Verifies one signature. An implementation may use precomputed data, but must return the same result as
    /// [`VerificationKey::verify`].
    fn verify_signature(&self, key: &VerificationKey, domain: Domain, bytes: &[u8], signature: &Signature) -> bool {
        key.verify(domain, bytes, signature)
    }
}

/// An empty key source. It is sufficient for the genesis record, which contains its own keys.
#[derive(Debug, Clone, Copy)]
pub struct NoKeys;

impl KeySource for NoKeys {
    fn find(&self, _: &KeyId) -> Option<VerificationKey> {
        None
    }
}

impl<T: KeySource + ?Sized> KeySource for &T {
    fn find(&self, id: &KeyId) -> Option<VerificationKey> {
        (**self).find(id)
    }

    fn rules(&self) -> u32 {
        (**self).rules()
    }

    fn verify_signature(&self, key: &VerificationKey, domain: Domain, bytes: &[u8], signature: &Signature) -> bool {
        (**self).verify_signature(key, domain, bytes, signature)
    }
}

/// A canonically encoded record whose signatures have all been verified. Only [`authenticate`],
/// [`authenticate_submission`] and [`authenticate_all`] create one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Authentic {
    signed: SignedRecord,
    record: Record,
    id: RecordId,
    content: Content,
    confidential: Vec<u8>,
}

impl Authentic {
    /// The signed record.
    #[must_use]
    pub const fn signed(&self) -> &SignedRecord {
        &self.signed
    }

    /// Returns the decoded record, without its signatures.
    #[must_use]
    pub const fn record(&self) -> &Record {
        &self.record
    }

    /// The record's id.
    #[must_use]
    pub const fn id(&self) -> &RecordId {
        &self.id
    }

    /// Returns the record's parsed body.
    #[must_use]
    pub const fn content(&self) -> &Content {
        &self.content
    }

    /// Returns the bytes of the confidential body, or an empty slice if there is none.
    #[must_use]
    pub fn confidential(&self) -> &[u8] {
        &self.confidential
    }

    /// If this record is a cell proof, verifies the proof and returns whether it is valid. Returns `None` for any other
    /// kind of record.
    ///
    /// The first call takes tens of milliseconds and needs no ledger state. The result is cached and shared with
    /// clones, so calling this early on another thread makes judging faster. It never changes the verdict.
    #[must_use]
    pub fn verify_proof(&self) -> Option<bool> {
        let Content::CellProof(body, check) = &self.content else { return None };
        Some(check.verify(body, &self.record))
    }

    /// Makes a cell proof that has not been verified count as valid. The result is only for previews, and must never be
    /// added to the ledger.
    fn assume_valid_proof(mut self) -> Self {
        if let Content::CellProof(_, check) = &mut self.content {
            *check = check.assume_valid();
        }
        self
    }

    /// Returns whether this record is an identification whose attestation was signed with an unknown key. An unknown
    /// key is not yet an error, because it may be registered before the record is judged.
    #[must_use]
    pub const fn wants_key(&self) -> bool {
        matches!(&self.content, Content::Identification(_, Secret::Known(_, AttestationCheck::UnknownKey(_))))
    }
}

impl State {
    /// Like [`review`](Self::review), but assumes that an unverified cell proof is valid. Nodes call this before
    /// verifying a proof, so that they waste no time on a record that would be rejected anyway.
    #[must_use]
    pub fn review_without_proof(&self, time_ms: u64, authentic: &Authentic) -> Option<Verdict> {
        match authentic.content {
            Content::CellProof(..) => self.review(time_ms, &authentic.clone().assume_valid_proof()),
            _ => self.review(time_ms, authentic),
        }
    }
}

/// Whether a record's confidential body must be present.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Confidential {
    /// A record is rejected if its confidential body is missing. Nodes use this mode.
    Required,
    /// The confidential body may be missing, as it can be in an audit. An identification then gets
    /// [`Secret::Withheld`], and a cell proof is authenticated without its body.
    MayBeWithheld,
}

/// Parses and verifies a submission for `election`. Pass [`ElectionId::ZERO`] before the genesis record exists.
///
/// Never panics, whatever the input.
///
/// # Errors
/// Returns a [`Rejection`] for the first check that fails.
pub fn authenticate(bytes: &[u8], election: &ElectionId, keys: &impl KeySource) -> Result<Authentic, Rejection> {
    let submission = Submission::from_bytes(bytes).map_err(Rejection::Submission)?;
    authenticate_submission(submission, election, keys, Confidential::Required)
}

/// Like [`authenticate`], for a submission that is already split into its signed record and confidential body.
///
/// # Errors
/// Returns a [`Rejection`] for the first check that fails.
pub fn authenticate_submission(
    submission: Submission,
    election: &ElectionId,
    keys: &impl KeySource,
    policy: Confidential,
) -> Result<Authentic, Rejection> {
    let mut authentic = parse(submission, election, keys, policy)?;
    verify(&mut authentic, keys, &mut single_check(keys))?;
    Ok(authentic)
}

/// The output of [`authenticate_all`]: each item with its result, or with `None` if the item had no submission.
pub type Authenticated<T> = Vec<(T, Option<Result<Authentic, Rejection>>)>;

/// Authenticates many submissions, each against its own election id. The results are the same as those of
/// [`authenticate_submission`], but hundreds of signatures are faster to verify as a batch.
pub fn authenticate_all<T>(
    items: impl IntoIterator<Item = (T, Option<(Submission, ElectionId)>)>,
    keys: &impl KeySource,
    policy: Confidential,
    randomness: RandomnessSource,
) -> Authenticated<T> {
    let mut parsed = ParsedGroup::new(items, keys, policy);
    let batched = (parsed.signatures() >= randomness.group_min()).then(|| parsed.collect_batch(keys, randomness));
    match batched.filter(|(_, batch)| batch.verify(Cores::One)) {
        Some((results, _)) => parsed.finish(results),
        None => parsed.verify_singly(keys),
    }
}

/// Like [`authenticate_all`] for an audit, but on all cores. `read` returns the item at each index below `count`.
/// The results come in consecutive parts.
pub(crate) fn authenticate_in_parallel<T: Send>(
    count: usize,
    read: impl Fn(usize) -> (T, Option<(Submission, ElectionId)>) + Sync,
    keys: &KeyRing,
) -> Vec<Authenticated<T>> {
    /// The number of items in one task. Small tasks keep all cores busy.
    const PART: usize = 256;
    let randomness = RandomnessSource::Public;
    let prepare = |first: usize| {
        let items = (first..count.min(first + PART)).map(&read);
        let mut parsed = ParsedGroup::new(items, keys, Confidential::MayBeWithheld);
        let (results, batch) = parsed.collect_batch(keys, randomness);
        ((parsed, results), batch)
    };
    let (parts, batches): (Vec<_>, Vec<_>) = (0..count).into_par_iter().step_by(PART).map(prepare).unzip();
    let signatures: usize = parts.iter().map(|(parsed, _)| parsed.signatures()).sum();
    let are_valid =
        signatures >= randomness.group_min() && BatchVerifier::from_parts(randomness, batches).verify(Cores::All);
    let finish = |(parsed, results): (ParsedGroup<T>, _)| {
        if are_valid { parsed.finish(results) } else { parsed.verify_singly(keys) }
    };
    parts.into_par_iter().map(finish).collect()
}

/// Submissions that are parsed, but whose signatures are not verified yet.
struct ParsedGroup<T>(Authenticated<T>);

/// The outcome of the signature checks for each record of a [`ParsedGroup`] that could be parsed.
type SignatureResults = Vec<Result<(), Rejection>>;

impl<T> ParsedGroup<T> {
    fn new(
        items: impl IntoIterator<Item = (T, Option<(Submission, ElectionId)>)>,
        keys: &impl KeySource,
        policy: Confidential,
    ) -> Self {
        let parse = |(submission, election): (Submission, ElectionId)| parse(submission, &election, keys, policy);
        Self(items.into_iter().map(|(item, submission)| (item, submission.map(parse))).collect())
    }

    fn signatures(&self) -> usize {
        let records = self.0.iter().filter_map(|(_, parsed)| parsed.as_ref()?.as_ref().ok());
        // An identification has one more signature, in its confidential body.
        records.map(|one| one.signed.signatures.len() + usize::from(!one.confidential.is_empty())).sum()
    }

    fn check_each(&mut self, keys: &impl KeySource, holds: &mut SignatureCheck<'_>) -> SignatureResults {
        let records = self.0.iter_mut().filter_map(|(_, parsed)| parsed.as_mut()?.as_mut().ok());
        records.map(|authentic| verify(authentic, keys, holds)).collect()
    }

    /// Collects the signatures in a batch. The results only hold if that batch passes verification.
    fn collect_batch(
        &mut self,
        keys: &impl KeySource,
        randomness: RandomnessSource,
    ) -> (SignatureResults, BatchVerifier) {
        let mut batch = BatchVerifier::new(randomness);
        let results = self.check_each(keys, &mut |key, domain, bytes, one| batch.add(key, domain, bytes, one));
        (results, batch)
    }

    fn verify_singly(mut self, keys: &impl KeySource) -> Authenticated<T> {
        let results = self.check_each(keys, &mut single_check(keys));
        self.finish(results)
    }

    fn finish(mut self, results: SignatureResults) -> Authenticated<T> {
        let mut results = results.into_iter();
        for (_, outcome) in &mut self.0 {
            if let Some(Ok(_)) = outcome
                && let Some(Err(rejection)) = results.next()
            {
                *outcome = Some(Err(rejection));
            }
        }
        self.0
    }
}

/// Returns a callback that verifies each signature individually.
fn single_check(keys: &impl KeySource) -> impl FnMut(&VerificationKey, Domain, &[u8], &Signature) -> bool {
    |key, domain, bytes, signature| keys.verify_signature(key, domain, bytes, signature)
}

/// Verifies a parsed record's signatures, then reads the confidential body if the record is an identification.
fn verify(authentic: &mut Authentic, keys: &impl KeySource, holds: &mut SignatureCheck<'_>) -> Result<(), Rejection> {
    let Authentic { signed, record, content, confidential, .. } = authentic;
    match content {
        Content::Election(genesis) => signed.verify_by(record, |id| genesis.record_key(id), holds)?,
        _ => signed.verify_by(record, |id| keys.find(id), holds)?,
    }
    if let Content::Identification(_, secret) = content
        && !confidential.is_empty()
    {
        *secret = read_secret(record, signed, confidential, keys, holds)?;
    }
    Ok(())
}

/// Authenticates the record in an entry again, verifying every signature. Returns `None` for a stub.
///
/// # Errors
/// Returns a [`Rejection`] for the first check that fails.
pub fn reread(
    entry: &Entry,
    confidential: Vec<u8>,
    election: &ElectionId,
    keys: &impl KeySource,
) -> Result<Option<Authentic>, Rejection> {
    let Payload::Full(signed) = &entry.payload else { return Ok(None) };
    let submission = Submission { signed: signed.clone(), confidential };
    authenticate_submission(submission, election, keys, Confidential::MayBeWithheld).map(Some)
}

/// Parses an unsigned draft record. The result is only for [`State::review_draft`](crate::state::State::review_draft)
/// and must never become a leaf.
pub(crate) fn parse_unsigned(
    record: &[u8],
    election: &ElectionId,
    keys: &impl KeySource,
) -> Result<Authentic, Rejection> {
    let header: Record = codec::decode(record, RECORD_BYTES_MAX).map_err(RecordError::from)?;
    let signatures = vec![Signature([0; 64]); header.signers.len()];
    let submission = Submission::public(SignedRecord { record: record.to_vec(), signatures });
    // A CellProof's signers only see its public body. Anyone can send a draft, so its proof is not verified.
    let policy = if header.is_kind(Kind::CellProof) { Confidential::MayBeWithheld } else { Confidential::Required };
    parse(submission, election, keys, policy).map(Authentic::assume_valid_proof)
}

/// Parses a submission and runs every check except signature verification.
fn parse(
    submission: Submission,
    election: &ElectionId,
    keys: &impl KeySource,
    policy: Confidential,
) -> Result<Authentic, Rejection> {
    let Submission { signed, confidential } = submission;
    let record = signed.parse()?;
    if record.election != *election {
        return Err(Rejection::WrongElection(record.election));
    }
    let kind = known_kind(&record, keys.rules())?;
    check_confidential(kind, &record, &confidential, policy)?;
    let unknown = Rejection::UnknownKindVersion { kind: record.kind, version: record.kind_version };
    let content = rules::read(kind, &record, keys.rules()).ok_or(unknown)?.map_err(Rejection::Body)?;
    if let Content::CellProof(body, _) = &content
        && !confidential.is_empty()
        && (confidential.len() > SHARES_BYTES_MAX || body.proof.check_ciphertexts(&confidential).is_err())
    {
        return Err(Rejection::ConfidentialDigest);
    }
    Ok(Authentic { id: signed.id(), signed, record, content, confidential })
}

/// Returns the record's kind, if the ledger's rules version supports that kind and its body version.
fn known_kind(record: &Record, rules: u32) -> Result<Kind, Rejection> {
    let kind = record.kind;
    let version = record.kind_version;
    let known = Kind::from_number(kind).filter(|kind| kind.rules_of(1).is_some_and(|since| since <= rules));
    let known = known.ok_or(Rejection::UnknownKind(kind))?;
    let has_version = known.rules_of(version).is_some_and(|since| since <= rules);
    if has_version { Ok(known) } else { Err(Rejection::UnknownKindVersion { kind, version }) }
}

fn check_confidential(kind: Kind, record: &Record, body: &[u8], policy: Confidential) -> Result<(), Rejection> {
    match (kind.confidential_class(), record.confidential.0, body) {
        (None, None, []) => Ok(()),
        (Some(_), Some(_), []) if policy == Confidential::MayBeWithheld => Ok(()),
        (Some(_), Some(digest), body) if !body.is_empty() && confidential_digest(body) == digest => Ok(()),
        _ => Err(Rejection::ConfidentialDigest),
    }
}
