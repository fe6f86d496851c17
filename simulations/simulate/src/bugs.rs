//! The bugs planted in the product's code (feature `planted-bugs`), and the number of seeds within which each must be
//! found.
//!
//! Each limit is at least twice the measured number of seeds, or an estimate if a scenario finds the bug.

/// A planted bug.
#[derive(Debug, Clone, Copy)]
pub struct Bug {
    /// The bug's name, as given to `--bug`.
    pub name: &'static str,
    /// A description of the faulty behaviour.
    pub what: &'static str,
    /// The highest seed to try. At least one seed from 1 to this value must make the simulator detect the bug.
    pub seeds: u64,
}

/// All planted bugs.
pub const ALL: &[Bug] = &[
    Bug { name: "wal-sync-skipped", what: "the write-ahead log answers without a sync", seeds: 10 },
    Bug { name: "vote-not-durable", what: "a Raft vote is granted but never written", seeds: 20 },
    Bug { name: "truncation-lost", what: "entries dropped from the log stay on disk", seeds: 10 },
    Bug { name: "election-ignores-logs", what: "a vote goes to candidates with shorter logs", seeds: 40 },
    Bug { name: "read-without-barrier", what: "a linearizable read skips the quorum check", seeds: 10 },
    Bug { name: "promise-before-commit", what: "a verdict is promised from local state, before the commit", seeds: 10 },
    Bug { name: "time-of-own-clock", what: "apply takes the time from its own clock", seeds: 10 },
    Bug { name: "cosigning-not-synced", what: "a cosignature is sent before it is recorded durably", seeds: 10 },
    Bug {
        name: "published-before-synced",
        what: "a checkpoint is shown before ledger and archive are durable",
        seeds: 10,
    },
    Bug { name: "outbox-forgets-early", what: "a record leaves the outbox when it is forwarded", seeds: 200 },
    Bug { name: "outbox-sync-skipped", what: "a pending promise is sent before its record is durable", seeds: 400 },
    Bug { name: "stall-unnoticed", what: "a node with a hung disk or without a quorum stays ready", seeds: 60 },
    Bug { name: "stalled-leader-stays", what: "a leader whose disk hangs keeps its leadership", seeds: 200 },
    Bug { name: "unreachable-leader-stays", what: "a leader that cannot be called is not replaced", seeds: 200 },
    Bug { name: "records-not-relayed", what: "a node that cannot call the leader tries no other route", seeds: 1_000 },
    Bug { name: "transfer-has-deadline", what: "a transfer gets a fixed time, whatever its size", seeds: 100 },
    Bug { name: "vote-before-history", what: "a new node gets its vote before it has the ledger", seeds: 100 },
];

/// The maximum number of seeds that a regular test run tries for each planted bug. Bugs that need more seeds are tested
/// only before a release.
pub const SEEDS_IN_TESTS: u64 = 40;
