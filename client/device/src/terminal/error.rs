//! The errors of a [`Terminal`](super::Terminal).

use crate::{DeliveryError, DeviceError};
use tamga_author::author::AuthorError;
use tamga_author::counting::{CountingError, PartError};
use tamga_author::drafting::DraftError;
use tamga_keys::KeyFileError;
use tamga_verify::verify::VerifyError;

/// The reason why a [`Terminal`](super::Terminal) could not file a record.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum TerminalError {
    /// The record could not be stored, or is stored but has no answer yet.
    #[error(transparent)]
    Delivery(#[from] DeliveryError),
    /// The record is stored and promised, but has no verdict yet.
    #[error("the record has no verdict yet: collect its receipt later")]
    NoVerdict,
    /// A node refuses the record, or says that the ledger would reject it. The field holds its explanation.
    #[error("the node does not accept this record: {0}")]
    Refused(String),
    /// The record must not be filed now, for example because of the embargo.
    #[error(transparent)]
    Draft(#[from] DraftError),
    /// The record is malformed, or a protocol breaks one of its form's hard relations.
    #[error(transparent)]
    Record(#[from] AuthorError),
    /// The counts do not fit the election's ballots.
    #[error(transparent)]
    Counts(#[from] CountingError),
    /// The batches do not continue those that were filed before.
    #[error(transparent)]
    Batches(#[from] PartError),
    /// The ledger cannot be read, or is not that of the expected election.
    #[error(transparent)]
    Verify(#[from] Box<VerifyError>),
    /// None of the addresses is that of a usable node.
    #[error(transparent)]
    Nodes(#[from] DeviceError),
    /// A key or the unit's seed cannot be read or written.
    #[error(transparent)]
    Key(#[from] KeyFileError),
    /// The terminal's folder cannot be used, or its runtime cannot start.
    #[error(transparent)]
    Io(#[from] std::io::Error),
    /// The address is that of a mirror.
    #[error("this server accepts no records: use the address of a node")]
    NotANode,
    /// The election's definition lacks the unit.
    #[error("the election has no unit {0}")]
    UnknownUnit(String),
    /// The election's definition lacks the form.
    #[error("the election has no form {0}")]
    UnknownForm(String),
    /// Hidden counts cannot be proven without holders.
    #[error("the ledger has not named any holders")]
    NoHolders,
    /// A device's key is in a hardware token.
    #[error("a device's key must be in a file")]
    KeyInHardware,
    /// The registry's answer says neither who the voter is, nor that they are on no roll.
    #[error("this is not an answer of the registry: ask it again")]
    RegistryAnswer,
}

impl From<VerifyError> for TerminalError {
    fn from(error: VerifyError) -> Self {
        Self::Verify(Box::new(error))
    }
}
