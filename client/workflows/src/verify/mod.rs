//! Commands for anyone who verifies a ledger, or a file that was taken from one.

pub mod audit;
mod audit_chain;
pub mod bundle;
pub mod checkpoint;
mod document;
pub mod download;
pub(crate) mod evidence;
pub mod file;
pub mod lookup;
pub mod options;
pub mod prove;
mod receipt;
pub mod trust;
