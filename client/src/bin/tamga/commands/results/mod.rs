//! Commands that show results and reports. A ledger must pass its audit before anything from it is shown.

pub(super) mod anomalies;
pub(super) mod args;
pub(super) mod custody;
pub(super) mod export;
mod parallel;
pub(super) mod protocols;
mod published;
pub(super) mod tables;
pub(super) mod tally;
pub(super) mod unit;
mod unit_details;
mod unit_history;
