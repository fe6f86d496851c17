//! Verifies evidence that a node broke a promise.
//!
//! A promise says that a published checkpoint will cover the record by a deadline. It is refuted by a published
//! checkpoint that lacks the record and whose quorum cosigned *after* the deadline.
//!
//! One late cosignature is not enough, because a node that was offline may honestly cosign an old size late. A late
//! quorum is enough: it shares an honest organisation with the quorum of any larger checkpoint published earlier, and
//! an honest cosigner never signs a smaller size than before.

use super::holder::{KeyHolder, KeyHolders};
use super::verified::{Consequence, EvidenceKind, Statement, StatementContent, VerifiedEvidence, VerifiedSigner};
use super::{Entries, EvidenceError, LedgerCopy};
use crate::entry::Entry;
use crate::ids::PublicKey;
use crate::note::{Cosignature, VerifiedCheckpoint};
use crate::promise::{Promise, PromiseError};
use crate::receipt::Receipt;
use crate::tree::{LeafIndex, TwinFrontier};
use crate::trust::Trust;

struct VerifiedPromise {
    promise: Promise,
    holder: KeyHolder,
    organisation: String,
}

impl VerifiedPromise {
    fn read(trust: &Trust, holders: &KeyHolders, bytes: &[u8]) -> Result<Self, EvidenceError> {
        let promise = Promise::verify(bytes, |id| trust.registry().promise_keys(id))?;
        if promise.election != *trust.election_id() {
            return Err(EvidenceError::OtherElection(promise.election));
        }
        let node = trust.registry().get(promise.node).ok_or(PromiseError::UnknownNode(promise.node))?;
        let mut keys = trust.registry().promise_keys(promise.node);
        let signed = keys.find(|key| Promise::verify(bytes, |_| Some(*key)).is_ok()).unwrap_or(node.keys.promise_key);
        Ok(Self { holder: holders.name(&signed), organisation: node.organisation.clone(), promise })
    }

    fn statement(&self) -> Statement {
        let Promise { record, deadline_ms, judged, .. } = &self.promise;
        let what = StatementContent::Promise {
            record: *record,
            deadline_ms: *deadline_ms,
            leaf: judged.as_ref().map(|judged| judged.leaf.get()),
            verdict: judged.as_ref().map(|judged| judged.verdict.to_string()),
        };
        Statement { what, signers: vec![VerifiedSigner { holder: self.holder.clone(), time_s: None }] }
    }

    fn convicts(self) -> Consequence {
        Consequence::Convicts { keys: vec![self.holder], organisations: vec![self.organisation] }
    }
}

fn checkpoint_statement(checkpoint: &VerifiedCheckpoint, holders: &KeyHolders) -> Statement {
    let head = checkpoint.checkpoint();
    let what = StatementContent::Checkpoint {
        size: head.size.get(),
        sha256: head.roots.sha256.to_base64(),
        blake3: head.roots.blake3.to_base64(),
        published: true,
    };
    let signer = |one: &Cosignature| VerifiedSigner {
        holder: holders.name(&PublicKey(*one.key.key_bytes())),
        time_s: Some(one.time_s),
    };
    Statement { what, signers: checkpoint.cosignatures().iter().map(signer).collect() }
}

/// Returns whether a quorum cosigned the checkpoint after the promise's deadline. The quorum must include the
/// organisation whose node made the promise.
fn is_due(trust: &Trust, promised: &VerifiedPromise, checkpoint: &VerifiedCheckpoint) -> bool {
    let deadline_ms = promised.promise.deadline_ms;
    let late = checkpoint.cosignatures().iter().filter(|one| one.time_s.saturating_mul(1_000) > deadline_ms);
    let late = trust.policy_at(checkpoint.checkpoint().size).evaluate(late.map(|one| &one.key));
    late.satisfied && late.organisations.iter().any(|name| name.as_str() == promised.organisation)
}

pub(super) fn verify_broken(
    trust: &Trust,
    holders: &KeyHolders,
    promise: &[u8],
    checkpoint: &str,
    entries: &Entries,
    copy: &mut dyn LedgerCopy,
) -> Result<VerifiedEvidence, EvidenceError> {
    let promised = VerifiedPromise::read(trust, holders, promise)?;
    let checkpoint = trust.verify_checkpoint(checkpoint.as_bytes())?;
    if !is_due(trust, &promised, &checkpoint) {
        let organisation = promised.organisation;
        let deadline_ms = promised.promise.deadline_ms;
        return Err(EvidenceError::NotDue { organisation, deadline_ms });
    }
    let size = checkpoint.checkpoint().size.get();
    let mut scan = Scan { promised: &promised.promise, frontier: TwinFrontier::default() };
    match entries {
        Entries::Here(entries) => {
            if entries.len() as u64 != size {
                return Err(EvidenceError::WrongEntries(size));
            }
            entries.iter().try_for_each(|entry| scan.entry(entry))?;
        }
        Entries::Copy => {
            while scan.frontier.size().get() < size {
                let from = scan.frontier.size().get();
                let some = copy.entries(from).map_err(EvidenceError::Copy)?;
                if some.is_empty() {
                    return Err(EvidenceError::Copy(format!("it ends after {from} of {size} entries")));
                }
                let due = usize::try_from(size - from).unwrap_or(usize::MAX);
                some.iter().take(due).try_for_each(|entry| scan.entry(entry))?;
            }
        }
    }
    if scan.frontier.roots() != checkpoint.checkpoint().roots {
        return Err(EvidenceError::WrongEntries(size));
    }
    let absent =
        Statement { what: StatementContent::Absent { record: promised.promise.record, size }, signers: Vec::new() };
    let statements = vec![promised.statement(), checkpoint_statement(&checkpoint, holders), absent];
    let kind = EvidenceKind::BrokenPromise;
    let consequence = promised.convicts();
    Ok(VerifiedEvidence::new(kind, statements, consequence, false))
}

struct Scan<'a> {
    promised: &'a Promise,
    frontier: TwinFrontier,
}

impl Scan<'_> {
    fn entry(&mut self, bytes: &[u8]) -> Result<(), EvidenceError> {
        let leaf = LeafIndex::new(self.frontier.size().get()).unwrap_or_default();
        // An unreadable entry is not the promised record. The roots will show whether it is the published entry. Only
        // half of the id is compared, as for duplicates: the rules keep a record out of the ledger if its author has
        // made another with the same half, which the promising node could not have known.
        if Entry::from_bytes(bytes).is_ok_and(|entry| entry.record_id().short() == self.promised.record.short()) {
            return Err(EvidenceError::Kept(leaf));
        }
        self.frontier.push_entry(bytes).map_err(|error| EvidenceError::Copy(error.to_string()))?;
        Ok(())
    }
}

pub(super) fn verify_leaf(
    trust: &Trust,
    holders: &KeyHolders,
    promise: &[u8],
    receipt: &[u8],
) -> Result<VerifiedEvidence, EvidenceError> {
    let promised = VerifiedPromise::read(trust, holders, promise)?;
    let judged = promised.promise.judged.clone().ok_or(EvidenceError::NothingPromised)?;
    let receipt = Receipt::from_bytes(receipt)?.verify(trust)?;
    if receipt.leaf() != judged.leaf {
        return Err(EvidenceError::OtherLeaf { found: receipt.leaf(), promised: judged.leaf });
    }
    let entry = receipt.entry();
    if entry.record_id() == promised.promise.record
        && entry.verdict == judged.verdict
        && entry.time_ms == judged.time_ms
    {
        return Err(EvidenceError::AsPromised(judged.leaf));
    }
    let there = StatementContent::Entry {
        leaf: receipt.leaf().get(),
        record: entry.record_id(),
        verdict: entry.verdict.to_string(),
        time_ms: entry.time_ms,
    };
    let statements = vec![
        promised.statement(),
        checkpoint_statement(receipt.checkpoint(), holders),
        Statement { what: there, signers: Vec::new() },
    ];
    let kind = EvidenceKind::FalsePromise;
    let consequence = promised.convicts();
    Ok(VerifiedEvidence::new(kind, statements, consequence, false))
}
