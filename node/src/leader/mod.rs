//! What a leader does, and what the others watch it for.
//!
//! | file | what |
//! |---|---|
//! | `sequencer` | the queue of records, and signed batches of them, one in flight at a time |
//! | `clocks` | which time it is; a node whose clock is wrong does not lead |
//! | `relay` | records go through other nodes if the leader cannot be called; a leader that most cannot call is replaced |
//! | `watch` | a leader that holds records back is alarmed on and shunned |

pub(crate) mod clocks;
pub(crate) mod relay;
pub(crate) mod sequencer;
pub(crate) mod watch;
