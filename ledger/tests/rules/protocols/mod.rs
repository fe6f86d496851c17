//! Protocols, their corrections and recounts, and the documents behind them.

pub(crate) mod capacity;
pub(crate) mod documents;
pub(crate) mod embargo;
pub(crate) mod limits;
pub(crate) mod opened_totals;
pub(crate) mod order;
pub(crate) mod photographs;
pub(crate) mod recounts;
pub(crate) mod summary_tables;
