//! Committed batches become leaves of the ledger. Nothing else changes what the judging state says or appends to the store.
//!
//! | file | what |
//! |---|---|
//! | `verify` | signatures, verified once, ahead of judging and in parallel |
//! | `judge` | one batch at a time: verdicts, leaves, checkpoint candidates |
//! | `ledger`, `lock` | the ledger as the other parts see it: files, judging state, what is published |
//! | `open`, `replay`, `rejudge` | the ledger's files into the judging state, at a start |
//! | `state_cache`, `index` | the judging state and the published view on disk, so that a start is quick |
//! | `shelving` | older entries and whole rolls leave the judging state for files, so that memory does not grow |
//! | `compaction` | the log is purged below a published checkpoint |
//! | `catchup` | entries from peers, where the others' logs no longer reach back |
//! | `damage` | with a damaged ledger a node neither leads nor cosigns nor serves, and says how it is repaired |

pub(crate) mod catchup;
pub(crate) mod compaction;
pub(crate) mod damage;
pub(crate) mod index;
pub(crate) mod judge;
pub(crate) mod ledger;
pub(crate) mod lock;
pub(crate) mod open;
mod rejudge;
mod replay;
mod shelving;
pub(crate) mod state_cache;
pub(crate) mod verify;
