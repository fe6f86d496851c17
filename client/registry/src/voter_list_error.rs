//! The errors of building and opening offline voter lists.

use tamga_author::counting::HolderError;
use tamga_import::roll::RollFileError;
use tamga_tables::read::TableError;

/// Maximum number of voters per station. The largest have about 3,000.
pub(crate) const VOTERS_MAX: usize = 100_000;

/// The reason an offline voter list could not be created or used.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("voter_list")]
pub enum VoterListError {
    /// The table of voters is unreadable or invalid.
    #[error(transparent)]
    Table(#[from] RollFileError),
    /// The table of names is unreadable or invalid.
    #[error(transparent)]
    Names(#[from] TableError),
    /// The encryption key on the device's key card is unusable.
    #[error(transparent)]
    Key(#[from] HolderError),
    /// The table has no voters for this station.
    #[error("the table has no voters of station {0}")]
    NoVoters(String),
    /// The station has too many voters.
    #[error("more than {VOTERS_MAX} voters for one station")]
    TooMany,
    /// The file is not a list for this election, station and device, or it has been altered.
    #[error(
        "this offline voter list is damaged, or is for another election, station or device; ask the registry for this \
         device's list"
    )]
    NotOpened,
}
