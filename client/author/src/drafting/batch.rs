//! Commits a ballot scanner's batches.

use super::DraftError;
use crate::counting::{CountingError, CountsByConstituency, Part, PartError, UnitSeed};
use std::collections::BTreeMap;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::BallotBatch;
use tamga_ledger::record::UnitId;
use tamga_ledger::trust::Trust;
use tamga_ledger::verdict::{FlagCode, Refusal};
use tamga_verify::source::DraftAnswer;

/// The data from which a unit's next batch is built.
pub struct BatchInput<'a> {
    /// The unit that counted the ballots.
    pub unit: UnitId,
    /// The batch's number, starting at 1.
    pub number: u32,
    /// Whether this is the unit's final ballot batch.
    pub last: bool,
    /// The counts of all batches so far, by batch number.
    pub counts: &'a BTreeMap<u32, CountsByConstituency>,
    /// The secret seed from which the unit's blinding factors are derived, as read from storage.
    pub seed: UnitSeed,
    /// The unit's secret running totals as saved with the previous batch, if there was one.
    pub earlier: Option<Part>,
}

/// A unit's next ballot batch, together with the updated part: the secret counts that open the unit's commitments.
///
/// Preview the batch, call [`check_resumed`](Self::check_resumed), save the part, and then call
/// [`check_not_recorded`](Self::check_not_recorded). Saving before the last check lets a unit recreate a lost part even
/// if the batch is already in the ledger.
pub struct NextBatch {
    /// The secret counts and blinding factors that open the unit's cells. Save them before anyone signs the batch,
    /// because the batch's commitments cannot be opened without them.
    pub part: Part,
    /// The record's body.
    pub body: BallotBatch,
    number: u32,
    /// Whether the previous ballot batch was marked as the unit's final one.
    follows_last: bool,
}

impl NextBatch {
    /// Builds the next batch, with commitments to its counts.
    ///
    /// # Errors
    /// Fails if the counts or the seed do not match the totals saved with the previous batch.
    pub fn new(trust: &Trust, definition: &Definition, input: BatchInput<'_>) -> Result<Self, PartError> {
        let BatchInput { unit, number, last, counts, seed, mut earlier } = input;
        let election = *trust.election_id();
        // A unit closed by mistake can resume voting, so more batches may follow its "last" one.
        let mut follows_last = false;
        if let Some(part) = earlier.as_mut().filter(|part| part.complete && number > part.batches) {
            part.complete = false;
            follows_last = true;
        }
        let seed = seed.of_unit(&election, unit);
        let (part, body) =
            Part::with_batch((election, unit), earlier.as_ref(), seed, definition, counts, (number, last))?;
        Ok(Self { part, body, number, follows_last })
    }

    /// If this batch follows one that was marked as the last, checks that the unit has resumed voting. Only the ledger
    /// records whether voting has resumed, so the check needs a node's `preview` of the batch.
    ///
    /// # Errors
    /// Returns [`CountingError::AfterLast`] if the unit is still closed, or if no node was asked.
    pub fn check_resumed(&self, preview: Option<&DraftAnswer>) -> Result<(), CountingError> {
        if self.follows_last && preview.is_none_or(is_after_last) { Err(CountingError::AfterLast) } else { Ok(()) }
    }

    /// Uses a node's `preview` to check that the ledger does not have this batch yet. The batch may already be there if
    /// the connection dropped before the verdict. It may also be there when recreating a lost part (the file of the
    /// unit's secret counts).
    ///
    /// Recording the batch again would count its ballots twice and make the unit's totals impossible to open. If the
    /// two records had different counts, their commitments would also reveal the difference.
    ///
    /// # Errors
    /// Returns [`DraftError::BatchRecorded`] or [`DraftError::LastBatchRecorded`] if the batch must not be signed.
    pub fn check_not_recorded(&self, preview: &DraftAnswer) -> Result<(), DraftError> {
        if is_after_last(preview) {
            return Err(DraftError::LastBatchRecorded);
        }
        let gap = preview.flags.iter().find(|flag| flag.code == FlagCode::BatchNumberGap.number());
        match gap.and_then(|gap| gap.detail).filter(|latest| *latest >= u64::from(self.number)) {
            Some(latest) => Err(DraftError::BatchRecorded { number: self.number, next: latest.saturating_add(1) }),
            None => Ok(()),
        }
    }
}

fn is_after_last(preview: &DraftAnswer) -> bool {
    preview.refusal.as_ref().is_some_and(|refusal| refusal.code == Refusal::BatchAfterLast.number())
}
