//! Errors in building and signing records. Problems with a record's contents are found before anyone signs.

use super::protocol::BrokenRelation;
use tamga_ledger::definition::DefinitionError;
use tamga_ledger::ids::KeyId;
use tamga_ledger::judge::GenesisError;
use tamga_ledger::record::{RECORD_BYTES_MAX, SIGNERS_MAX};

/// The reason a record cannot be built or signed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("author")]
pub enum AuthorError {
    /// The record exceeds the size limit.
    #[error("the record is {bytes} bytes long, and the limit is {RECORD_BYTES_MAX}: split it")]
    TooLong {
        /// The record's size in bytes.
        bytes: usize,
    },
    /// On a ledger of protocols, a seal or a declaration would imply that the list of stations is complete.
    #[error(
        "the commission has not recorded that its list of stations is complete. Publish the last export with tamga \
         protocols publish --complete, or tick that box under “Publish protocols” in the console"
    )]
    StationListOpen,
    /// The bytes are not a valid draft.
    #[error("this is not a record draft: {0}")]
    Malformed(String),
    /// The record has no signers, or too many.
    #[error("{0} signers; a record must have 1 to {SIGNERS_MAX}")]
    SignerCount(usize),
    /// A key is listed twice as a signer.
    #[error("key {0} is listed twice among the signers")]
    SignerTwice(KeyId),
    /// The key is not one of the record's signers.
    #[error("key {0} is not one of the record's signers; remove its signature share")]
    NotASigner(KeyId),
    /// A signer has not signed yet.
    #[error("key {0} has not signed yet")]
    ShareMissing(KeyId),
    /// A signer's signature does not verify.
    #[error("the signature of key {0} does not match this record; it may be for an earlier draft")]
    ShareInvalid(KeyId),
    /// A single item of the definition, such as a constituency, is too large to fit in one record.
    #[error("a single {what} takes {bytes} bytes, more than fits in a definition part")]
    PartItem {
        /// The kind of item that is too large.
        what: &'static str,
        /// The item's size in bytes.
        bytes: usize,
    },
    /// The definition breaks a rule.
    #[error(transparent)]
    Definition(#[from] DefinitionError),
    /// The genesis record breaks a rule.
    #[error("genesis record: {0}")]
    Genesis(#[from] GenesisError),
    /// A trust policy cannot be built from the organisations.
    #[error("trust policy: {0}")]
    Policy(String),
    /// A voter is listed more than once on one roll.
    #[error("a voter appears {times} times on the roll of station number {number}")]
    RollDuplicate {
        /// The number in records of the station whose roll has the duplicate.
        number: u32,
        /// How many times the voter is listed.
        times: usize,
    },
    /// Too many voters for one station.
    #[error("the roll of station number {number} has {voters} voters, more than can be recorded")]
    RollTooLong {
        /// The number in records of the station whose roll is too long.
        number: u32,
        /// The number of voters on the station's roll.
        voters: usize,
    },
    /// The protocol was checked against a different form from the one it names.
    #[error("the protocol names form {named}, but was checked against {form}")]
    OtherForm {
        /// The code and version of the form that the protocol names.
        named: String,
        /// The code and version of the form that the protocol was checked against.
        form: String,
    },
    /// The protocol's lines do not match the form's.
    #[error("line {place} of the protocol is {found:?}, but the form requires line {due:?}")]
    Line {
        /// The position of the mismatched form line, starting at 1.
        place: usize,
        /// The line code that the protocol has at the mismatched position, or an empty string if the line is missing.
        found: String,
        /// The line code that the form expects at the mismatched position, or an empty string if the form ends
        /// before that position.
        due: String,
    },
    /// The hardware device that holds the key failed to sign.
    #[error(transparent)]
    Signer(#[from] tamga_ledger::sign::SignerError),
    /// A cell proof could not be created for the unit's hidden cells.
    #[error(transparent)]
    Proof(#[from] tamga_ledger::hidden::HiddenError),
    /// The drafts cannot be signed as one set: there are none, or their elections or signers differ.
    #[error("a set of drafts needs at least one record, and the same election and signers in all of them")]
    MixedSet,
    /// The protocol violates hard control relations, the mandatory arithmetic checks of its form.
    #[error("do not sign: {}", .0.iter().map(ToString::to_string).collect::<Vec<_>>().join("; "))]
    RelationsBroken(Vec<BrokenRelation>),
    /// The election has a rules version whose records this release no longer writes. Names the last that does.
    #[error(
        "this election has rules version {0}, which this release serves and audits but no longer writes: finish the \
         election with Tamga {1}"
    )]
    RetiredRules(u32, &'static str),
}
