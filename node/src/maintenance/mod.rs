//! What an operator does with a node that is not running: [`repair`] of damaged files from the other nodes, [`recovery`] of
//! a cluster that has lost its majority for good, and [`erase`] of what may not be kept any longer.

pub mod erase;
pub mod recovery;
pub mod repair;
pub(crate) mod startable;
