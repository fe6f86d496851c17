//! The reasons why an analysis cannot be made.

use tamga_ledger::ids::Digest;

/// Why the input cannot be analysed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("analysis")]
pub enum AnalysisError {
    /// The mapping has no columns of votes.
    #[error("the mapping names no columns of votes: add candidates under [votes]")]
    NoCandidates,
    /// No row of a table has usable figures.
    #[error("no row has usable figures: tamga protocols check lists the errors")]
    NoFigures,
    /// An analysis option refers to a form line that the table does not have.
    #[error("line {code} is not in the form, or the mapping gives it no column")]
    UnknownLine {
        /// The code of the form line that the table does not have.
        code: String,
    },
    /// Two tables disagree about the candidates' columns.
    #[error("the candidates' columns must have the same headings, in the same order, in all tables")]
    OtherCandidates,
    /// A table has too many constituencies.
    #[error("the table has more than {max} constituencies: check the constituency column of the mapping")]
    TooManyConstituencies {
        /// The maximum number of constituencies.
        max: usize,
    },
    /// No ballot has a candidate at the requested position.
    #[error("no ballot has a candidate number {position}")]
    UnknownCandidate {
        /// The position on the ballot, starting at 1.
        position: usize,
    },
    /// The requested sample is too small or too large.
    #[error("the size of the sample must be between 2 and the number of stations, which is {stations}")]
    SampleSize {
        /// The number of stations to draw from.
        stations: usize,
    },
    /// The file cannot be parsed as a sample.
    #[error("this is not a sample file written by tamga analyse sample")]
    NotASample,
    /// The stations listed in the sample file differ from those that its random seed selects.
    #[error("the sample has been edited: its stations are not those that its seed draws")]
    SampleEdited,
    /// The sample is not the one that was committed to.
    #[error("the sample does not match the commitment: the file's SHA-256 is {found}")]
    OtherCommitment {
        /// The actual SHA-256 of the sample file.
        found: Digest,
    },
    /// The sample and the copies have no station in common.
    #[error("none of the copies is from a station of the sample: check that both belong to this election")]
    SampleWithoutCopies,
}
