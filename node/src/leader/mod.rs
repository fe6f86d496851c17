//! The leader's duties, and the checks that the other nodes make on it.
//!
//! | file | contents |
//! |---|---|
//! | `forwarded` | checks the records that other nodes forward |
//! | `queue` | holds records until they are sequenced |
//! | `sequencer` | proposes the queued records in signed batches |
//! | `in_flight` | tracks the proposed batches until they are applied |
//! | `proofs` | verifies forwarded cell proofs before they are queued |
//! | `totals` | checks nationwide totals again just before they are sequenced |
//! | `unpublished`, `restore` | collect the records that a recovery took out, and sequence them at their old times |
//! | `relay` | routes records around an unreachable leader, and replaces one that most nodes cannot call |
//! | `watch` | reports and blocks a leader that holds records back |

pub(crate) mod forwarded;
mod in_flight;
pub(crate) mod proofs;
pub(crate) mod queue;
pub(crate) mod relay;
mod restore;
pub(crate) mod sequencer;
mod totals;
pub(crate) mod unpublished;
pub(crate) mod watch;
