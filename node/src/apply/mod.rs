//! Turns committed batches into ledger leaves. No other module changes the judging state or appends to the store.
//!
//! | file | purpose |
//! |---|---|
//! | `verify` | verifies signatures once, in parallel, ahead of judging |
//! | `proofs` | verifies cell proofs once, without holding up identifications |
//! | `judge` | judges one batch at a time, producing verdicts, leaves and pending checkpoints |
//! | `ledger`, `lock` | give other components access to the files, the judging state and the published checkpoint |
//! | `open`, `replay`, `rejudge` | rebuild the judging state from the ledger's files at startup |
//! | `state_cache`, `index` | cache the judging state and the published view on disk for fast startup |
//! | `shelving` | moves old entries and whole rolls to the on-disk index to bound memory use |
//! | `compaction` | purges the Raft log below a published checkpoint |
//! | `catchup` | fetches entries from peers whose Raft logs no longer go back far enough |
//! | `damage` | stops a damaged node from leading, cosigning and serving, and reports how to repair it |

pub(crate) mod catchup;
pub(crate) mod compaction;
pub(crate) mod damage;
pub(crate) mod index;
pub(crate) mod judge;
pub(crate) mod ledger;
pub(crate) mod lock;
pub(crate) mod open;
pub(crate) mod proofs;
mod rejudge;
mod replay;
mod shelving;
pub(crate) mod state_cache;
pub(crate) mod verify;
