//! The leader's duties, and the checks that the other nodes make on it.
//!
//! | file | contents |
//! |---|---|
//! | `sequencer` | queues records and proposes them in signed batches, one at a time |
//! | `proofs` | verifies forwarded cell proofs before they are queued |
//! | `clocks` | estimates the cluster's time, and keeps a node with a wrong clock from leading |
//! | `relay` | routes records around an unreachable leader, and replaces one that most nodes cannot call |
//! | `watch` | reports and blocks a leader that holds records back |

pub(crate) mod clocks;
pub(crate) mod proofs;
pub(crate) mod relay;
pub(crate) mod sequencer;
pub(crate) mod watch;
