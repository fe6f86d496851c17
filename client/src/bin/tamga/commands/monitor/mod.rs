//! Commands that copy, publish and watch a ledger.

pub(super) mod args;
pub(super) mod log;
pub(super) mod mirror;
pub(super) mod status;
pub(super) mod watch;
