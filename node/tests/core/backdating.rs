//! A cosigner refuses a backdated entry, and signs again after a clock was corrected. One node, on simulated time.

use crate::prelude::*;
use tamga_ledger::judge::RULES_VERSION;
use tamga_ledger::kinds::KeyRegistration;

const START_MS: u64 = 1_760_000_000_000;
const NIGHT_MS: u64 = START_MS + 4 * 3_600_000;

struct Node {
    election: TestElection,
    clock: Arc<ManualClock>,
    setup: AloneSetup,
    alone: Alone,
}

impl Node {
    async fn start(rules: u32) -> Self {
        let election = TestElection::under_rules(rules, 3, 1, 10, START_MS);
        let clock = Arc::new(ManualClock::at(START_MS));
        let entropy = Arc::new(SeededEntropy::new(1));
        let deps = alone_deps(Arc::new(SimDisk::new(1)), Arc::clone(&clock) as _, entropy, Arc::new(Inline));
        let setup = AloneSetup::new(&election, Path::new("/data/node"), deps);
        setup.begin().await.unwrap();
        let alone = setup.start().await.unwrap();
        Self { election, clock, setup, alone }
    }

    /// Sets the clock, appends an entry at that time, and returns its leaf.
    async fn append_at(&self, time_ms: u64) -> u64 {
        self.clock.set(time_ms);
        let record = self.election.record(Scope::Election, &[&record_key(1)], &KeyRegistration { grants: Vec::new() });
        let judged = self.alone.submit(record, Duration::from_secs(10)).await.unwrap().judged.unwrap();
        assert_eq!(judged.time_ms, time_ms);
        judged.leaf.get()
    }

    async fn cosigns(&self, leaf: u64) -> bool {
        self.alone.eventually(|alone| alone.core.status().cosigned_size > leaf).await
    }

    async fn assert_refuses(&self, leaf: u64) {
        let reason = format!("entry {leaf} is backdated");
        let status = || self.alone.core.status();
        assert!(self.alone.eventually(|_| status().cosigner.contains(&reason)).await, "{:?}", status());
        assert!(status().cosigned_size <= leaf);
    }
}

#[tokio::test(start_paused = true)]
async fn a_cosigner_refuses_an_entry_dated_before_a_checkpoint_that_it_signed() {
    for (rules, restarts) in [(3, false), (3, true), (RULES_VERSION, false), (RULES_VERSION, true)] {
        let mut node = Node::start(rules).await;
        assert!(node.cosigns(node.append_at(NIGHT_MS).await).await);
        if restarts {
            node.alone.publish(&other_cosigners(&node.election), NIGHT_MS / 1_000).await.unwrap();
        }
        // Only the batch has the false time: the clock is right again before anything is cosigned.
        let backdated = node.append_at(START_MS).await;
        node.append_at(NIGHT_MS + 1_000).await;
        node.assert_refuses(backdated).await;
        if restarts {
            node.alone.core.shutdown().await;
            node.alone = node.setup.start().await.unwrap();
        }
        let later = node.append_at(NIGHT_MS + 2_000).await;
        assert!(!node.cosigns(later).await, "later checkpoints cover the entry too");
        node.assert_refuses(backdated).await;
        node.alone.core.shutdown().await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_cosigner_signs_the_step_back_after_all_clocks_were_ahead() {
    for rules in [3, RULES_VERSION] {
        let node = Node::start(rules).await;
        assert!(node.cosigns(node.append_at(NIGHT_MS).await).await);
        node.alone.publish(&other_cosigners(&node.election), NIGHT_MS / 1_000).await.unwrap();
        assert!(node.cosigns(node.append_at(START_MS + 1_000).await).await);
        // The real time reaches what the clocks showed.
        assert!(node.cosigns(node.append_at(NIGHT_MS).await).await);
        node.alone.core.shutdown().await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_cosigner_signs_the_step_back_after_one_batch_was_ahead() {
    let node = Node::start(RULES_VERSION).await;
    assert!(node.cosigns(node.append_at(START_MS + 1_000).await).await);
    node.append_at(NIGHT_MS).await;
    assert!(node.cosigns(node.append_at(START_MS + 2_000).await).await);
    node.alone.core.shutdown().await;
}
