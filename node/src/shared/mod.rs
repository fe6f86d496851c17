//! The state and services that the stages share. Nothing here imports a stage or `core`.
//!
//! | file | contents |
//! |---|---|
//! | `settings`, `answer` | the inputs for starting a core, and the types that it returns |
//! | `context` | the node's id, keys, settings, injected dependencies and shutdown state |
//! | `supervisor`, `stall` | supervision of tasks; reasons why a node cannot work |
//! | `ledger`, `lock` | access to the ledger's files, the judging state and the published checkpoint |
//! | `receipts` | builds receipts against the published checkpoint |
//! | `damage` | remembers corruption that a read has found |
//! | `clock` | estimates the cluster's time, and keeps a node with a wrong clock from leading |
//! | `disk_space` | tracks free disk space, so that nothing is accepted that could not be stored |
//! | `outbox` | stores records that were promised and are not applied yet |
//! | `restoration` | keeps the polls closed after a recovery, until the unpublished records are back |
//! | `waiters` | delivers verdicts to the submissions that wait for them |
//! | `verify`, `key_cache` | verify signatures once, in parallel, ahead of judging |
//! | `pool` | groups the signatures of concurrent submissions under heavy load |
//! | `proofs` | verifies cell proofs once, without holding up identifications |
//! | `linger` | delays batches and calls briefly under heavy load to make them larger |
//! | `pipelining` | decides which records may be sent while earlier ones are still in flight |

pub(crate) mod answer;
pub(crate) mod clock;
pub(crate) mod context;
pub(crate) mod damage;
pub(crate) mod disk_space;
pub(crate) mod key_cache;
pub(crate) mod ledger;
pub(crate) mod linger;
pub(crate) mod lock;
pub(crate) mod outbox;
pub(crate) mod pipelining;
pub(crate) mod pool;
pub(crate) mod proofs;
mod receipts;
pub(crate) mod restoration;
pub(crate) mod settings;
pub(crate) mod stall;
pub(crate) mod supervisor;
pub(crate) mod verify;
pub(crate) mod waiters;
