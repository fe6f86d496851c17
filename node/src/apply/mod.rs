//! Turns committed batches into ledger leaves. No other module changes the judging state or appends to the store.
//!
//! | file | purpose |
//! |---|---|
//! | `observer` | checks a batch's time when it is proposed, and starts verifying its signatures |
//! | `judge` | judges one batch at a time, producing verdicts, leaves and pending checkpoints |
//! | `open`, `replay`, `rejudge` | rebuild the judging state from the ledger's files at startup |
//! | `state_cache`, `view_cache` | cache the judging state and the published view on disk for fast startup |
//! | `disk_index` | moves old entries and whole rolls to the on-disk index to bound memory use |
//! | `compaction` | purges the Raft log below a published checkpoint |
//! | `retention` | withholds and erases the confidential bodies after the retention period |
//! | `catchup` | fetches entries from peers whose Raft logs no longer go back far enough |
//! | `damage_watch` | makes a damaged node give up leadership, and reports how to repair it |

pub(crate) mod catchup;
pub(crate) mod compaction;
pub(crate) mod damage_watch;
mod disk_index;
pub(crate) mod judge;
pub(crate) mod observer;
pub(crate) mod open;
mod rejudge;
mod replay;
pub(crate) mod retention;
pub(crate) mod state_cache;
pub(crate) mod view_cache;
