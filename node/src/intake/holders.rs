//! Admission of Release and ShareComplaint records, which one key can repeat and which are slow to judge.
//!
//! A proposal makes the rules visit every hidden cell of the election, and a sum or a complaint needs group arithmetic
//! for each of its constituencies. The rules cannot limit these records without letting someone block a total, so nodes
//! protect themselves:
//!
//! - Each key may submit only a few such records in a given time. The others are answered with "busy".
//! - Rejected proposals, sums and complaints never enter the ledger, so other nodes and auditors do not pay for them.
//!   An accepted one cannot be repeated until the set of cells changes.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use tamga_ledger::ids::{KeyId, RecordId};
use tamga_ledger::kinds::{Content, ReleaseStep};
use tamga_ledger::submission::Authentic;
use tamga_ledger::verdict::{Refusal, Verdict};
use tamga_platform::blocking::BlockingExt as _;
use tokio::time::Instant;

use super::admission::{Intake, state_not_current};
use crate::shared::answer::Answer;

/// The number of records that a key may submit without a pause. In the largest election, the sums fill 23 records.
const BURST: u32 = 32;
/// The time between two records once a key has used up its burst.
const INTERVAL: Duration = Duration::from_secs(2);
/// The number of each key's latest records that are recognised when they are submitted again.
const RECENT_MAX: usize = 64;

/// Returns whether a record is a Release or a ShareComplaint.
pub(super) const fn is_holder_record(authentic: &Authentic) -> bool {
    matches!(authentic.content(), Content::Release(_) | Content::ShareComplaint(_))
}

/// The rate at which each key submits holders' records to this node. Only registered keys get an entry, because the
/// signature is checked first.
#[derive(Debug, Default)]
pub(crate) struct HolderLimits(Mutex<BTreeMap<KeyId, KeyUsage>>);

#[derive(Debug, Default)]
struct KeyUsage {
    recent: VecDeque<RecordId>,
    new_records: TokenBucket,
    /// Resubmissions have their own limit. Otherwise anyone who has a copy of a rejected record could replay it to lock
    /// out its honest author.
    resubmissions: TokenBucket,
}

#[derive(Debug, Default)]
struct TokenBucket {
    full_at: Option<Instant>,
}

impl TokenBucket {
    /// Takes a token, or returns the time until there is one.
    fn take(&mut self) -> Result<(), Duration> {
        let now = Instant::now();
        let full_at = self.full_at.map_or(now, |full_at| full_at.max(now)) + INTERVAL;
        let wait = (full_at - now).saturating_sub(INTERVAL * BURST);
        if !wait.is_zero() {
            return Err(wait);
        }
        self.full_at = Some(full_at);
        Ok(())
    }
}

impl HolderLimits {
    /// Counts a record against its author's limit, or returns how long the author must wait.
    fn charge(&self, author: KeyId, record: RecordId) -> Result<(), Duration> {
        let mut by_key = self.0.lock();
        let usage = by_key.entry(author).or_default();
        if usage.recent.contains(&record) {
            return usage.resubmissions.take();
        }
        usage.new_records.take()?;
        if usage.recent.len() == RECENT_MAX {
            usage.recent.pop_front();
        }
        usage.recent.push_back(record);
        Ok(())
    }
}

impl Intake {
    /// Decides whether a Release or ShareComplaint may enter the outbox. If not, returns the answer for the submitter.
    pub(super) async fn admit_holder_record(&self, bytes: &Bytes, record: Arc<Authentic>) -> Result<(), Answer> {
        let author = record.record().author_key();
        if let Some(author) = author {
            self.holder_limits.charge(author, *record.id()).map_err(too_many_records)?;
        }
        if self.reason_to_turn_away(Arc::clone(&record)).await.is_none() {
            return Ok(());
        }
        // This node may lag behind the checkpoint that the holder has seen.
        if !self.wait_for_current_state().await {
            return Err(state_not_current());
        }
        match self.reason_to_turn_away(record).await {
            Some(refusal) => Err(self.turn_away(bytes.clone(), author, refusal.into()).await),
            None => Ok(()),
        }
    }

    /// Judges the record on a blocking thread, and returns its rejection code if it must stay out of the ledger. A
    /// rejected approval is cheap and reveals nothing, so it is recorded like any other rejected record.
    async fn reason_to_turn_away(&self, record: Arc<Authentic>) -> Option<Refusal> {
        let content = record.content();
        let is_harmless = matches!(content, Content::Release(release) if release.step == ReleaseStep::Approve)
            && !content.discloses_shares();
        let ledger = Arc::clone(&self.ledger);
        let now_ms = self.time.now_ms();
        match self.context.deps.blocking.run(move || ledger.state.read().review(now_ms, &record)).await? {
            Verdict::Refused(refusal) => (!is_harmless || refusal == Refusal::KeyRevoked).then_some(refusal),
            Verdict::Accepted(_) => None,
        }
    }
}

fn too_many_records(wait: Duration) -> Answer {
    // Zero would mean that the node should not be asked again.
    let retry_after_ms = u32::try_from(wait.as_millis()).unwrap_or(u32::MAX).max(1);
    let text = "this key has submitted too many records; submit this one again later".to_owned();
    Answer::Unavailable { code: "busy", text, retry_after_ms }
}

#[cfg(test)]
mod tests {
    use tokio::time::sleep;

    use super::*;

    const fn holder(number: u8) -> KeyId {
        KeyId([number; 16])
    }

    /// Charges the records until one has to wait, and returns how many did not.
    fn count_taken(limits: &HolderLimits, number: u8, records: impl Iterator<Item = u8>) -> u32 {
        records.map_while(|record| limits.charge(holder(number), RecordId([record; 32])).ok().map(|()| 1)).sum()
    }

    #[tokio::test(start_paused = true)]
    async fn a_key_waits_after_its_burst_and_delays_no_other_key() {
        let limits = HolderLimits::default();
        assert_eq!(count_taken(&limits, 1, 0..100), BURST);
        assert_eq!(limits.charge(holder(1), RecordId([100; 32])), Err(INTERVAL));
        assert_eq!(count_taken(&limits, 2, 0..100), BURST);
        sleep(INTERVAL).await;
        assert_eq!(count_taken(&limits, 1, 100..150), 1);
        sleep(INTERVAL * BURST * 10).await;
        assert_eq!(count_taken(&limits, 1, 150..250), BURST);
    }

    #[tokio::test(start_paused = true)]
    async fn replaying_a_record_does_not_lock_out_its_author() {
        let limits = HolderLimits::default();
        assert_eq!(count_taken(&limits, 1, std::iter::repeat_n(0, 100)), 1 + BURST);
        assert_eq!(count_taken(&limits, 1, 1..100), BURST - 1);
    }
}
