//! Prepares what goes into a Tamga ledger.

pub mod author;
pub mod counting;
pub mod document;
pub mod drafting;
pub mod election;
pub mod holder;
pub mod protocols;
pub mod registry;
pub mod streams;
