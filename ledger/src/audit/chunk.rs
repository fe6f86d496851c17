//! The checks that need no state except the registered keys: encodings, hashes, signatures and cell proofs. They run
//! on all cores, ahead of the judging.

use crate::entry::{Entry, EntryError, Payload};
use crate::ids::ElectionId;
use crate::kinds::Content;
use crate::rules::remote::ProofCheck;
use crate::state::State;
use crate::submission::{
    Authentic, Authenticated, Confidential, KeyRing, RandomnessSource, Rejection, Submission, authenticate_all,
    authenticate_in_parallel,
};
use crate::tree::LeafHashes;
use crate::verdict::{Refusal, Verdict};
use rayon::prelude::*;
use std::collections::VecDeque;

/// The number of range proofs that all cores together verify at once, each core in one batch. A range proof needs about
/// 250 KiB of memory meanwhile.
const RANGE_PROOFS_AT_ONCE: usize = 128;
/// A batch is never limited to fewer range proofs than this, because its fixed cost equals that of several proofs.
const BATCH_LIMIT_MIN: usize = 16;

/// After this many records whose keys were registered too late for their chunk, the following ones are batched.
const LATE_SINGLES_MAX: u32 = 32;
/// The number of such records in one batch.
const LATE_BATCH: usize = 2_048;

/// Consecutive entries to audit, with their confidential bodies and stored leaf hashes.
#[derive(Debug, Clone, Default)]
pub struct Chunk {
    /// The encoded entries, in leaf order.
    pub entries: Vec<Vec<u8>>,
    /// Each entry's confidential body. A body is empty if the entry has none or the body is withheld. This list may be
    /// shorter than `entries`.
    pub confidential: Vec<Vec<u8>>,
    /// The entries' leaf hashes, read from the audited copy's intact Merkle tree tiles. The list may be shorter than
    /// `entries`.
    pub hashes: Vec<LeafHashes>,
}

/// A chunk of consecutive entries, and the results of checking them in parallel.
pub(super) struct CheckedChunk {
    chunk: Chunk,
    /// The results, in consecutive parts. They are large, so joining the parts would cost time.
    parts: Vec<Authenticated<ParsedEntry>>,
}

impl CheckedChunk {
    pub(super) fn len(&self) -> u64 {
        self.chunk.entries.len() as u64
    }

    /// Returns the entries in leaf order.
    pub(super) fn entries(&self) -> impl Iterator<Item = CheckedEntry<'_>> {
        let results = self.chunk.entries.iter().zip(self.parts.iter().flatten()).enumerate();
        results.map(|(offset, (bytes, (parsed, authentic)))| CheckedEntry {
            bytes,
            body: self.chunk.confidential.get(offset).map_or(&[][..], Vec::as_slice),
            entry: parsed.entry.as_ref(),
            authentic: authentic.as_ref(),
            hashes: parsed.hashes,
            differs: self.chunk.hashes.get(offset).is_some_and(|stored| *stored != parsed.hashes),
        })
    }
}

impl Chunk {
    /// Runs the checks that need no state other than the registered keys. `start` is the first entry's leaf index.
    pub(super) fn check(self, election: &ElectionId, keys: &KeyRing, start: u64) -> CheckedChunk {
        let read = |offset: usize| {
            let bytes = &self.entries[offset];
            let entry = Entry::from_bytes(bytes);
            let submission = match &entry {
                Ok(Entry { payload: Payload::Full(signed), .. }) => {
                    let confidential = self.confidential.get(offset).cloned().unwrap_or_default();
                    // The genesis record precedes the election id, so it carries the zero id.
                    let election = if start + offset as u64 == 0 { ElectionId::ZERO } else { *election };
                    Some((Submission { signed: signed.clone(), confidential }, election))
                }
                _ => None,
            };
            (ParsedEntry { entry, hashes: LeafHashes::from_entry(bytes) }, submission)
        };
        let parts = authenticate_in_parallel(self.entries.len(), read, keys);
        let checked = CheckedChunk { chunk: self, parts };
        verify_proofs(&checked.entries().filter_map(|entry| entry.proof_to_verify()).collect::<Vec<_>>());
        checked
    }
}

/// Authenticates again, in batches, the records of one chunk whose keys were unknown when the chunk was checked.
#[derive(Default)]
pub(super) struct LateRecords {
    /// The records that have passed, by ascending offset in the chunk.
    passed: VecDeque<(usize, Authentic)>,
    singles: u32,
}

impl LateRecords {
    /// Returns the record at `offset` if it lacked a key, and is authentic with the keys in `state`. Keys are never
    /// removed, so a record that passes early also passes at its own leaf. The caller checks any other record singly.
    pub(super) fn recheck(
        &mut self,
        chunk: &CheckedChunk,
        offset: usize,
        checked: &CheckedEntry<'_>,
        state: &State,
    ) -> Option<Result<Authentic, Rejection>> {
        if !checked.wants_key() {
            return None;
        }
        let is_next = |passed: &VecDeque<(usize, Authentic)>| passed.front().is_some_and(|(next, _)| *next == offset);
        if !is_next(&self.passed) {
            self.singles += 1;
            if self.singles < LATE_SINGLES_MAX {
                return None;
            }
            *self = Self { passed: authenticate_late(chunk, offset, state), singles: 0 };
        }
        is_next(&self.passed).then(|| self.passed.pop_front())?.map(|(_, authentic)| Ok(authentic))
    }
}

fn authenticate_late(chunk: &CheckedChunk, first: usize, state: &State) -> VecDeque<(usize, Authentic)> {
    let late = chunk.entries().enumerate().skip(first).filter(|(_, checked)| checked.wants_key()).take(LATE_BATCH);
    let items = late.map(|(offset, checked)| match checked.entry {
        Ok(Entry { payload: Payload::Full(signed), .. }) => {
            let submission = Submission { signed: signed.clone(), confidential: checked.body.to_vec() };
            (offset, Some((submission, state.election_id())))
        }
        _ => (offset, None),
    });
    let results = authenticate_all(items, state, Confidential::MayBeWithheld, RandomnessSource::Public).into_iter();
    results.filter_map(|(offset, result)| Some((offset, result?.ok().filter(|one| !one.wants_key())?))).collect()
}

/// Verifies cell proofs in batches, so that judging finds their results cached.
fn verify_proofs(records: &[&Authentic]) {
    let range_proofs = |record: &Authentic| match record.content() {
        Content::CellProof(body, _) => body.proof.range_proofs.len(),
        _ => 0,
    };
    let total: usize = records.iter().map(|record| range_proofs(record)).sum();
    let cores = rayon::current_num_threads();
    let target = total.div_ceil(cores).min((RANGE_PROOFS_AT_ONCE / cores).max(BATCH_LIMIT_MIN));
    let mut in_batch = 0;
    let batches = records.split_inclusive(|record| {
        in_batch += range_proofs(record);
        let is_full = in_batch >= target;
        if is_full {
            in_batch = 0;
        }
        is_full
    });
    batches.collect::<Vec<_>>().into_par_iter().with_max_len(1).for_each(ProofCheck::verify_batch);
}

struct ParsedEntry {
    entry: Result<Entry, EntryError>,
    hashes: LeafHashes,
}

/// One entry of a chunk, with the results of checking it in isolation.
pub(super) struct CheckedEntry<'a> {
    pub(super) bytes: &'a [u8],
    /// The confidential body, which is empty if there is none or it is withheld.
    pub(super) body: &'a [u8],
    pub(super) entry: Result<&'a Entry, &'a EntryError>,
    pub(super) authentic: Option<&'a Result<Authentic, Rejection>>,
    /// The hashes of `bytes`. They are computed by the audit, never taken from the copy's tiles.
    pub(super) hashes: LeafHashes,
    /// Whether the entry's hash differs from the leaf hash stored in the audited copy's tiles.
    pub(super) differs: bool,
}

impl<'a> CheckedEntry<'a> {
    /// Returns whether the record names a key that was not registered when its chunk was checked.
    fn wants_key(&self) -> bool {
        self.authentic.is_some_and(|result| result.as_ref().map_or_else(Rejection::wants_key, Authentic::wants_key))
    }

    /// Returns the record if it is a cell proof and the entry's stated verdict depends on the proof's validity. Such
    /// proofs are verified in advance as an optimisation. Any other proof is verified during judging, if needed.
    fn proof_to_verify(&self) -> Option<&'a Authentic> {
        let authentic = self.authentic?.as_ref().ok()?;
        let stated = &self.entry.ok()?.verdict;
        let is_needed = stated.is_accepted() || *stated == Verdict::Refused(Refusal::ProofInvalid);
        (is_needed && matches!(authentic.content(), Content::CellProof(..))).then_some(authentic)
    }
}
