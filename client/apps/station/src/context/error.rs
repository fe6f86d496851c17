//! Desk errors, and the outcome of submitting a report.

use std::io;
use tamga_author::author::AuthorError;
use tamga_device::DeliveryError;
use tamga_ledger::verdict::Refusal;

/// The reason a desk could not be opened or a report could not be signed.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("desk")]
pub enum DeskError {
    /// The definition has no such unit.
    #[error("the election has no unit {0}")]
    UnknownUnit(String),
    /// The device could not store or deliver a record.
    #[error(transparent)]
    Device(#[from] DeliveryError),
    /// The station journal could not be read or written.
    #[error("station journal: {0}")]
    Book(#[from] io::Error),
    /// The record could not be built.
    #[error(transparent)]
    Author(#[from] AuthorError),
    /// The station cannot create its cell proofs, because it has not yet read the list of holders from the ledger.
    #[error("this machine has not read the holders from the ledger yet: restore the connection and try again")]
    HoldersUnknown,
    /// The definition gives the unit fewer desks.
    #[error("the election's definition gives this unit no desk {0}")]
    UnknownDesk(u32),
    /// A correction has replaced the ledger.
    #[error("a corrected ledger has replaced this one, so the polls cannot open here")]
    Corrected,
}

/// The outcome of submitting a report.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ReportOutcome {
    /// The report is in the ledger, with these flag codes.
    Recorded(Vec<u16>),
    /// The station is offline, so the report is stored and will be sent later.
    Kept,
    /// The ledger rejected the report.
    Refused(Refusal),
    /// The nodes refused the submission, so the report never entered the ledger.
    NotTaken(String),
}
