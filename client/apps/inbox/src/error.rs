//! The inbox's errors.

use std::io;
use tamga_analysis::AnalysisError;
use tamga_author::document::Problems;
use tamga_ledger::documents::DocumentError;
use tamga_platform::stored::StoredError;

/// The reason that the inbox refused a request, or could not carry it out.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("inbox")]
pub enum InboxError {
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error(transparent)]
    Image(#[from] DocumentError),
    #[error(transparent)]
    Picture(#[from] tamga_pictures::PictureError),
    #[error(transparent)]
    Election(#[from] Problems),
    #[error(transparent)]
    Sample(#[from] AnalysisError),
    #[error("{folder} is not an inbox; create one with tamga inbox create")]
    NoInbox { folder: String },
    #[error("{folder} is not empty; a new inbox needs a new folder")]
    NotEmpty { folder: String },
    #[error("{file} is outside the election's folder; move it into that folder")]
    OutsideFolder { file: String },
    #[error("{file} is damaged; restore the inbox from a backup")]
    Damaged { file: String },
    #[error("the form or the ballot of station {station} was edited after copies had arrived; undo that edit")]
    BallotChanged { station: String },
    #[error("“{url}” cannot be the inbox's address; write it like https://inbox.example.org")]
    Url { url: String },
    #[error("the disk reported an error, so the inbox has stopped; check the disk and start it again")]
    Failed,
    #[error("the inbox's disk is almost full")]
    DiskFull,
    #[error("the photograph is not in the inbox")]
    MissingImage,
    #[error("a photograph must be a JPEG or PNG image")]
    NotAnImage,
    #[error("a copy needs 1 to {max} different photographs")]
    ImageCount { max: usize },
    #[error("the election has no station {station}")]
    UnknownStation { station: String },
    #[error("station {station} has no unit {unit}")]
    UnknownUnit { station: String, unit: u32 },
    #[error("the figures do not match this station's form")]
    Figures,
    #[error("the copy's identifier is missing or too long")]
    SubmissionId,
    #[error("this link has sent too many copies; ask the coordinator for a new one")]
    TooManyCopies,
    #[error("this link is not valid; ask the coordinator for a new one")]
    Link,
    #[error("there is no link number {person}")]
    UnknownPerson { person: u32 },
    #[error("an inbox has at most {max} links")]
    TooManyPeople { max: usize },
    #[error("everybody in this table already has a link. To replace a lost link, revoke it first")]
    AllInvited,
    #[error(
        "no links were made, because people in this table may have one already (stations: {stations}). Remove their \
         rows, or choose to invite everybody again (--again)"
    )]
    MaybeInvited { stations: String },
    #[error("the name or the phone number is too long")]
    ContactTooLong,
    #[error("there is no copy number {copy}")]
    UnknownCopy { copy: u32 },
    #[error("somebody else has changed this copy, or it has been filed; nothing was saved")]
    Outdated,
    #[error("a different person must type this copy")]
    SameTypist,
    #[error("a sample is drawn only once, before the first copy arrives")]
    SampleTooLate,
    #[error("this sample was drawn from another list of stations")]
    OtherSample,
    #[error("a caller needs one of these regions: {regions}")]
    Region { regions: String },
    #[error("the note is too long")]
    NoteTooLong,
    #[error("this link has sent too many messages; call your coordinator")]
    TooManySignals,
    #[error(transparent)]
    Stored(StoredError),
}

impl From<StoredError> for InboxError {
    fn from(error: StoredError) -> Self {
        match error {
            StoredError::Damaged { path } => Self::Damaged { file: path.display().to_string() },
            other => Self::Stored(other),
        }
    }
}

impl InboxError {
    /// Returns whether the same request may succeed later.
    #[must_use]
    pub(crate) const fn is_temporary(&self) -> bool {
        matches!(
            self,
            Self::Io(_)
                | Self::Stored(_)
                | Self::Damaged { .. }
                | Self::BallotChanged { .. }
                | Self::Failed
                | Self::DiskFull
                | Self::MissingImage
        )
    }
}
