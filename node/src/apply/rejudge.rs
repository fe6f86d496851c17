//! Re-judges entries that this or another node has already judged. Shared by replay and catch-up.
//!
//! Signatures are re-verified in parallel. Judging must then reproduce every entry byte for byte.

use std::sync::Arc;

use futures::future::join_all;
use tamga_ledger::entry::{Entry, EntryError, Payload};
use tamga_ledger::ids::{ElectionId, RecordId};
use tamga_ledger::judge::NewLeaf;
use tamga_ledger::state::State;
use tamga_ledger::submission::{
    Authentic, Confidential, Rejection, Submission, authenticate_all, authenticate_submission,
};
use tamga_ledger::tree::LeafIndex;
use tamga_ledger::verdict::{Refusal, Verdict};
use tamga_platform::blocking::{BlockingExecutor, BlockingExt as _};

use crate::shared::key_cache::KeyCache;
use crate::shared::proofs::is_cell_proof;

/// The number of threads that verify signatures when entries are re-judged.
const TASKS: usize = 4;
/// Minimum number of entries per thread. Batch verification is faster per signature for larger batches.
const ENTRIES_A_TASK: usize = 512;

/// A parsed entry that is waiting to be re-judged.
#[derive(Debug, Clone)]
pub(crate) struct ParsedEntry {
    pub(crate) leaf: LeafIndex,
    /// The encoded entry, as hashed into both Merkle trees.
    pub(crate) bytes: Vec<u8>,
    pub(crate) entry: Entry,
    /// The confidential body. Empty if there is none or it was withheld.
    pub(crate) body: Vec<u8>,
}

impl ParsedEntry {
    /// Parses an encoded entry.
    pub(crate) fn new(leaf: LeafIndex, bytes: Vec<u8>, body: Vec<u8>) -> Result<Self, EntryError> {
        Ok(Self { leaf, entry: Entry::from_bytes(&bytes)?, bytes, body })
    }

    /// Returns the id of the entry's record.
    pub(crate) fn id(&self) -> RecordId {
        match &self.entry.payload {
            Payload::Full(signed) => signed.id(),
            Payload::Stub(stub) => stub.id,
        }
    }

    /// Reconstructs the original submission. Returns `None` for a stub.
    fn submission(&self) -> Option<Submission> {
        match &self.entry.payload {
            Payload::Full(signed) => Some(Submission { signed: signed.clone(), confidential: self.body.clone() }),
            Payload::Stub(_) => None,
        }
    }
}

/// An entry and the result of verifying its signatures. The result is `None` for a stub, which has no signatures.
pub(crate) type VerifiedEntry = (ParsedEntry, Option<Result<Box<Authentic>, Rejection>>);

/// Verifies stored entries and judges them again. An entry's confidential body may be missing. If it is present, it
/// must match its digest.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Rejudge<'a> {
    pub(crate) election: ElectionId,
    pub(crate) blocking: &'a Arc<dyn BlockingExecutor>,
}

/// A mismatch between an existing entry and the result of judging its record again.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("ledger entry {leaf}: {what}")]
pub(crate) struct EntryMismatch {
    pub(crate) leaf: LeafIndex,
    pub(crate) what: String,
}

impl Rejudge<'_> {
    /// Verifies the signatures of a group of entries against the currently registered keys.
    pub(crate) async fn verify(&self, round: Vec<ParsedEntry>, keys: &KeyCache) -> Vec<VerifiedEntry> {
        let size = round.len().div_ceil(TASKS).max(ENTRIES_A_TASK);
        let mut rest = round.into_iter();
        let mut running = Vec::with_capacity(TASKS);
        for _ in 0..TASKS {
            let part: Vec<ParsedEntry> = rest.by_ref().take(size).collect();
            if part.is_empty() {
                break;
            }
            let keys = keys.clone();
            let election = self.election;
            running.push(self.blocking.run(move || -> Vec<VerifiedEntry> {
                let due = part.into_iter().map(|read| {
                    let expected = if read.leaf == LeafIndex::ZERO { ElectionId::ZERO } else { election };
                    let submission = read.submission().map(|submission| (submission, expected));
                    (read, submission)
                });
                let all = authenticate_all(due, &keys, Confidential::MayBeWithheld, keys.randomness).into_iter();
                all.map(|(read, result)| (read, result.map(|result| result.map(Box::new)))).collect()
            }));
        }
        let verified: Vec<VerifiedEntry> = join_all(running).await.into_iter().flatten().collect();
        self.verify_proofs(&verified).await;
        verified
    }

    /// Verifies the cell proofs that judging will need, in parallel. Each task verifies a clone of a record. Clones
    /// share their cached verification result with the original.
    async fn verify_proofs(&self, round: &[VerifiedEntry]) {
        let mut proofs = Vec::new();
        for (read, result) in round {
            let is_needed =
                matches!(read.entry.verdict, Verdict::Accepted(_) | Verdict::Refused(Refusal::ProofInvalid));
            if let Some(Ok(proof)) = result
                && is_cell_proof(proof)
                && is_needed
            {
                proofs.push(proof);
            }
        }
        for group in proofs.chunks(TASKS) {
            let mut running = Vec::with_capacity(TASKS);
            for proof in group {
                let proof = Authentic::clone(proof);
                running.push(self.blocking.run(move || proof.verify_proof()));
            }
            join_all(running).await;
        }
    }

    /// Re-judges one entry and applies it to the state. Returns the entry and the new leaf, which is `None` for a stub.
    pub(crate) fn judge(
        &self,
        state: &mut State,
        verified: VerifiedEntry,
    ) -> Result<(ParsedEntry, Option<NewLeaf>), EntryMismatch> {
        let (read, result) = verified;
        let differs = |what: String| EntryMismatch { leaf: read.leaf, what };
        let authentic = match result {
            None => {
                state.replay_unread(Some(&read.entry), &read.bytes);
                return Ok((read, None));
            }
            Some(Ok(authentic)) if !authentic.wants_key() => Ok(authentic),
            Some(Err(rejection)) if !rejection.wants_key() => Err(rejection),
            // The key may have been registered earlier in this round, so verify again.
            Some(_) => {
                let again = read.submission().ok_or_else(|| differs("its record is not there".to_owned()))?;
                authenticate_submission(again, &self.election, &&*state, Confidential::MayBeWithheld).map(Box::new)
            }
        };
        let authentic = authentic.map_err(|rejection| differs(rejection.to_string()))?;
        let leaf = state.replay(&read.entry, &read.bytes, *authentic);
        let leaf = leaf.ok_or_else(|| differs("the ledger is full".to_owned()))?;
        if leaf.entry != read.bytes {
            let what = format!("it states \"{}\", judging gives \"{}\"", read.entry.verdict, leaf.verdict);
            return Err(differs(what));
        }
        Ok((read, Some(leaf)))
    }
}
