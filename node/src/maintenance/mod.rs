//! Operations on a stopped node: [`repair`] restores damaged files from other nodes, [`recovery`] restarts a cluster
//! that has permanently lost its majority, [`erase`] deletes data that may no longer be kept, and [`disclose`] copies
//! it for a court. [`startable`] finds out whether the node would start.

pub mod disclose;
mod dry_run_disk;
pub mod erase;
pub(crate) mod files;
pub mod recovery;
pub mod repair;
pub mod startable;
