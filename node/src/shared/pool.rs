//! Pools the records of concurrent callers under heavy load, so that their signatures are verified together.
//!
//! A group of a few hundred signatures costs half as much as checking them singly, but a small group gains nothing. So
//! the pool only opens while many records are in progress, and a lone voter never waits for it.
//!
//! A group with one bad signature is verified again singly, which gives its neighbours their true results. The pool
//! then closes for a while, so that a stream of forgeries cannot make every group pay twice.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tamga_ledger::batch::Item;
use tamga_ledger::kinds::Content;
use tamga_ledger::submission::{AttestationCheck, Secret};
use tokio::sync::oneshot;
use tokio::time::Instant;

use super::linger::{AdaptiveLinger, wait_for_more};
use super::verify::{CheckedItem, Verifier};

/// The pool opens when this many records are in progress, and a group stops waiting at twice this size.
const LARGE_GROUP: usize = 128;
/// How long the pool stays closed after a group had a bad record.
const CLOSED_AFTER_FORGERY: Duration = Duration::from_secs(1);

/// The records that wait for the next group.
#[derive(Debug)]
pub(crate) struct SignaturePool(Mutex<PoolState>);

#[derive(Debug)]
struct PoolState {
    items: Vec<Item>,
    /// The callers, in the order of their items, each with its number of items.
    callers: Vec<(usize, oneshot::Sender<Vec<CheckedItem>>)>,
    load: AdaptiveLinger,
    closed_until: Option<Instant>,
}

impl Default for SignaturePool {
    fn default() -> Self {
        let load = AdaptiveLinger::new(LARGE_GROUP);
        Self(Mutex::new(PoolState { items: Vec::new(), callers: Vec::new(), load, closed_until: None }))
    }
}

impl SignaturePool {
    /// Returns whether records should be pooled, given that `in_progress` others are waiting for their verdicts.
    pub(crate) fn is_open(&self, in_progress: usize) -> bool {
        let state = self.0.lock();
        !state.load.is_light_load(in_progress) && state.closed_until.is_none_or(|until| Instant::now() >= until)
    }

    /// Adds a caller's records. Returns the channel for their results, and whether they begin a new group.
    fn join(&self, items: Vec<Item>) -> (oneshot::Receiver<Vec<CheckedItem>>, bool) {
        let (send, results) = oneshot::channel();
        let mut state = self.0.lock();
        state.callers.push((items.len(), send));
        state.items.extend(items);
        (results, state.callers.len() == 1)
    }

    /// Waits for the group to fill, has it checked, and gives each caller its results.
    async fn check_group<F: Future<Output = Vec<CheckedItem>>>(&self, check: impl FnOnce(Vec<Item>) -> F) {
        wait_for_more(2 * LARGE_GROUP, || self.0.lock().items.len()).await;
        let (items, callers) = {
            let state = &mut *self.0.lock();
            state.load.took(state.items.len());
            (std::mem::take(&mut state.items), std::mem::take(&mut state.callers))
        };
        let checked = check(items).await;
        if checked.iter().any(is_forged) {
            self.0.lock().closed_until = Some(Instant::now() + CLOSED_AFTER_FORGERY);
        }
        let mut checked = checked.into_iter();
        for (count, caller) in callers {
            // The caller may have gone away.
            let _ = caller.send(checked.by_ref().take(count).collect());
        }
    }
}

fn is_forged((_, result): &CheckedItem) -> bool {
    match result {
        Ok(record) => {
            matches!(record.content(), Content::Identification(_, Secret::Known(_, AttestationCheck::Invalid)))
        }
        Err(rejection) => !rejection.wants_key(),
    }
}

impl Verifier {
    /// Like [`check_items`](Self::check_items), in one group with the records of other callers. Returns nothing if the
    /// node stops meanwhile.
    pub(crate) async fn check_pooled(self: &Arc<Self>, items: Vec<Item>) -> Vec<CheckedItem> {
        let (results, is_first) = self.pool.join(items);
        if is_first {
            // The group has a task of its own, because its first caller may be cancelled.
            let this = Arc::clone(self);
            tokio::spawn(async move { this.pool.check_group(|items| this.check_items(items)).await });
        }
        results.await.unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use tamga_ledger::submission::Rejection;

    use super::*;

    /// Pools groups of the given sizes from separate callers. Checks that each gets its own items back.
    async fn pool_callers(pool: &SignaturePool, sizes: &[usize], rejection: Rejection) {
        let own_items = |caller: usize| vec![Item(vec![caller as u8]); sizes[caller]];
        let joined: Vec<_> = (0..sizes.len()).map(|caller| pool.join(own_items(caller))).collect();
        let reject = |item| (item, Err(rejection.clone()));
        pool.check_group(async |items: Vec<Item>| items.into_iter().map(reject).collect()).await;
        for (caller, (results, is_first)) in joined.into_iter().enumerate() {
            assert_eq!(is_first, caller == 0);
            let items: Vec<Item> = results.await.unwrap().into_iter().map(|(item, _)| item).collect();
            assert_eq!(items, own_items(caller));
        }
    }

    fn unknown_key() -> Rejection {
        tamga_ledger::record::RecordError::UnknownKey(tamga_ledger::ids::KeyId([0; 16])).into()
    }

    #[tokio::test(start_paused = true)]
    async fn pool_is_open_only_under_load() {
        let pool = SignaturePool::default();
        assert!(!pool.is_open(LARGE_GROUP - 1) && pool.is_open(LARGE_GROUP));
        pool_callers(&pool, &[1, LARGE_GROUP, 3], unknown_key()).await;
        assert!(pool.is_open(0), "verdicts leave together, so few records are in progress between large groups");
        for _ in 0..3 {
            pool_callers(&pool, &[1], unknown_key()).await;
        }
        assert!(!pool.is_open(0));
    }

    #[tokio::test(start_paused = true)]
    async fn bad_record_closes_the_pool_for_a_while() {
        let pool = SignaturePool::default();
        pool_callers(&pool, &[2, LARGE_GROUP], Rejection::ConfidentialDigest).await;
        assert!(!pool.is_open(LARGE_GROUP));
        tokio::time::sleep(CLOSED_AFTER_FORGERY).await;
        assert!(pool.is_open(LARGE_GROUP));
    }
}
