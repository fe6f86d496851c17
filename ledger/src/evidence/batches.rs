//! Evidence against a proposer: two different batches for the same position, or a batch with an inauthentic item.

use super::EvidenceError;
use super::holder::KeyHolders;
use super::verified::{Consequence, EvidenceKind, Statement, StatementContent, VerifiedEvidence, VerifiedSigner};
use crate::batch::SignedBatch;
use crate::ids::{ElectionId, PublicKey};
use crate::record::RecordError;
use crate::sign::VerificationKey;
use crate::submission::{KeyRing, Rejection, authenticate};
use crate::trust::Trust;

struct ProposedBatch {
    batch: SignedBatch,
    signer: VerifiedSigner,
}

impl ProposedBatch {
    fn read(trust: &Trust, holders: &KeyHolders, bytes: &[u8]) -> Result<Self, EvidenceError> {
        let key_of = |id| trust.registry().batch_key(id);
        let batch = SignedBatch::verify(bytes, trust.election_id(), key_of)?;
        let key = key_of(batch.batch().proposer).ok_or(EvidenceError::UnknownKey)?;
        Ok(Self { batch, signer: VerifiedSigner { holder: holders.name(&key), time_s: None } })
    }

    fn statement(&self) -> Statement {
        let batch = self.batch.batch();
        let what = StatementContent::Batch {
            epoch: batch.epoch,
            term: batch.term,
            number: batch.number,
            time_ms: batch.time_ms,
            items: batch.items.len() as u64,
            blake3: hex::encode(blake3::hash(self.batch.bytes()).as_bytes()),
        };
        Statement { what, signers: vec![self.signer.clone()] }
    }

    fn convicts(&self) -> Consequence {
        Consequence::Convicts {
            keys: vec![self.signer.holder.clone()],
            organisations: self.signer.holder.organisation.clone().into_iter().collect(),
        }
    }
}

pub(super) fn verify_two(
    trust: &Trust,
    holders: &KeyHolders,
    first: &[u8],
    second: &[u8],
) -> Result<VerifiedEvidence, EvidenceError> {
    let [first, second] = [first, second].map(|bytes| ProposedBatch::read(trust, holders, bytes));
    let first = first?;
    let second = second?;
    let one = first.batch.batch();
    let other = second.batch.batch();
    if one.proposer != other.proposer {
        return Err(EvidenceError::NoContradiction("the batches have different proposers"));
    }
    if (one.epoch, one.term, one.number) != (other.epoch, other.term, other.number) {
        return Err(EvidenceError::NoContradiction("the batches are for different places"));
    }
    if one == other {
        return Err(EvidenceError::NoContradiction("it is one batch twice"));
    }
    // Batch items include their confidential bodies, which makes the evidence file confidential too.
    let confidential = one.items.len() + other.items.len() > 0;
    let statements = vec![first.statement(), second.statement()];
    Ok(VerifiedEvidence::new(EvidenceKind::TwoBatches, statements, first.convicts(), confidential))
}

pub(super) fn verify_item(
    trust: &Trust,
    holders: &KeyHolders,
    batch: &[u8],
    item: u64,
    keys: &[PublicKey],
) -> Result<VerifiedEvidence, EvidenceError> {
    let proposed = ProposedBatch::read(trust, holders, batch)?;
    let place = usize::try_from(item).ok();
    let bytes = place.and_then(|place| proposed.batch.batch().items.get(place)).ok_or(EvidenceError::NoItem(item))?;
    let mut ring = KeyRing::of_rules(trust.election().rules_version);
    let organisations = trust.election().organisations.iter().map(|organisation| &organisation.record_key);
    for key in organisations.chain(keys) {
        ring.insert(key.id(), VerificationKey::new(key));
    }
    let Err(rejection) = authenticate(&bytes.0, trust.election_id(), &ring) else {
        return Err(EvidenceError::Authentic);
    };
    if let Some(why) = why_undecidable(&rejection) {
        return Err(EvidenceError::Undecided(why));
    }
    let rejected =
        StatementContent::Item { number: item, code: rejection.slug().to_owned(), why: rejection.to_string() };
    let statements = vec![proposed.statement(), Statement { what: rejected, signers: Vec::new() }];
    let consequence = proposed.convicts();
    Ok(VerifiedEvidence::new(EvidenceKind::UnauthenticItem, statements, consequence, true))
}

/// Explains why an invalid submission in a batch does not prove that the leader misbehaved.
///
/// It proves nothing if its validity depends on the registered keys, its position in the ledger or the software
/// version. Returns `None` if the submission's bytes alone make it invalid.
fn why_undecidable(rejection: &Rejection) -> Option<String> {
    match rejection {
        Rejection::Record(RecordError::UnknownKey(key)) => {
            Some(format!("the public key of {key} is not in it, so that its signature cannot be verified"))
        }
        Rejection::WrongElection(ElectionId::ZERO) => {
            Some("a genesis record is authentic as leaf 0, and a batch does not say where it stands".to_owned())
        }
        Rejection::UnknownKind(_)
        | Rejection::UnknownKindVersion { .. }
        | Rejection::Record(RecordError::Format(_)) => Some(format!("{rejection}; later software may know it")),
        _ => None,
    }
}
