//! The errors of enrolment, at a station and at the commission.

use serde::{Deserialize, Serialize};
use std::io;
use std::path::{Path, PathBuf};
use tamga_keys::KeyFileError;
use tamga_platform::stored::StoredError;
use tamga_registry::{IdentityError, VoterListError};

/// The reason the enrolment service refused a call.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error, tamga_message::ToMessage)]
#[serde(rename_all = "kebab-case")]
#[error_code("enrolment_rejection")]
pub enum Rejection {
    /// The code is not the station's current one.
    #[error("this code is no longer valid; ask the commission for a new one")]
    CodeInvalid,
    /// Another computer has been registered with this code.
    #[error("another computer has already been enrolled with this code; ask the commission for a new one")]
    CodeUsed,
    /// So many computers have used the code that it was probably stolen.
    #[error("too many computers have used this code; ask the commission for a new one")]
    TooManyRequests,
    /// The ledger has revoked or replaced the computer's key.
    #[error("this computer's key has been revoked or replaced")]
    ComputerRevoked,
    /// The election has no such station.
    #[error("the election has no station {station}")]
    UnknownStation {
        /// The station's code.
        #[serde(with = "code_or_number")]
        station: String,
    },
    /// The station has no such unit.
    #[error("the station has no mobile box with this number")]
    UnknownUnit,
    /// The definition gives the polling room fewer desks.
    #[error("the station has no desk with this number")]
    UnknownDesk,
    /// The table of appointed members has no rows for the station.
    #[error("the table of members has no rows for station {station}; the commission must import it first")]
    NoMembers {
        /// The station's code.
        #[serde(with = "code_or_number")]
        station: String,
    },
    /// Too few members have created a key to form a quorum.
    #[error("at least {quorum} members must create a key")]
    NoQuorum {
        /// The number of members who must sign a report.
        quorum: u32,
    },
    /// The message is malformed, or a signature in it is invalid.
    #[error("the request is damaged or belongs to another election")]
    RequestInvalid,
    /// The access file was not issued by this service, was withdrawn, or does not allow the call.
    #[error("the enrolment service does not accept this access file for this action")]
    AccessDenied,
    /// The station is in another commission's territory.
    #[error("station {station} belongs to another commission")]
    OtherTerritory {
        /// The station's code.
        #[serde(with = "code_or_number")]
        station: String,
    },
    /// The key of the station's computer is not in the ledger.
    #[error("the keys of station {station} are not in the ledger yet")]
    NotEnrolled {
        /// The station's code.
        #[serde(with = "code_or_number")]
        station: String,
    },
    /// The service could not get the offline voter list for an answer file.
    #[error("the registry has not supplied the offline voter list; try again in a minute")]
    RegistryUnavailable,
    /// The sender's earlier messages have not been collected.
    #[error("the enrolment service holds too many undelivered messages; try again later")]
    MailboxFull,
    /// The service could not write to its folder.
    #[error("the enrolment service cannot write to its disk")]
    StorageFailed,
    /// The table of members, or a request, has more members than the station has seats.
    #[error("station {station} has more members than seats ({seats}); the commission must decide who holds the seats")]
    BeyondSeats {
        /// The station's code.
        #[serde(with = "code_or_number")]
        station: String,
        /// The number of seats in the election's definition.
        seats: u32,
    },
    /// A correction is being founded, and would not carry over a key that is registered now.
    #[error("enrolment is paused while the election's definition is being corrected; try again later")]
    Paused,
    /// A correction has replaced the ledger.
    #[error("a corrected ledger has replaced this one, and enrolment continues there")]
    Replaced,
}

/// Encodes a code that is a plain number as a JSON number, which is all that earlier releases read.
mod code_or_number {
    use serde::{Deserialize, Deserializer, Serializer};
    use serde_json::Value;

    pub(super) fn serialize<S: Serializer>(code: &str, serializer: S) -> Result<S::Ok, S::Error> {
        match code.parse::<u32>() {
            Ok(number) if number.to_string() == code => serializer.serialize_u32(number),
            _ => serializer.serialize_str(code),
        }
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
        Ok(match Value::deserialize(deserializer)? {
            Value::String(code) => code,
            number => number.to_string(),
        })
    }
}

/// The reason a step of enrolment failed.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("enrolment")]
pub enum EnrolmentError {
    /// The enrolment service refused the request.
    #[error(transparent)]
    Rejected(#[from] Rejection),
    /// The service could not be reached, or did not answer in time.
    #[error("the enrolment service does not answer: {0}")]
    Unreachable(String),
    /// The server's TLS key is not the pinned one.
    #[error("the server at this address is not the commission's enrolment service")]
    OtherService,
    /// The service's answer or the answer file failed verification.
    #[error("the answer is damaged, or is meant for another computer or election")]
    AnswerInvalid,
    /// The file is not an access file.
    #[error("this is not an access file of the enrolment service")]
    AccessFileInvalid,
    /// The ledger does not have the whole definition.
    #[error("the election's definition is not in the ledger yet")]
    DefinitionMissing,
    /// A member's passphrase does not decrypt their key.
    #[error("the passphrase is wrong")]
    PassphraseWrong,
    /// A saved file failed verification.
    #[error("{path} is damaged or belongs to another election")]
    Damaged {
        /// The file's path.
        path: PathBuf,
    },
    /// Another process holds the folder's lock.
    #[error("another program is using {0}; stop it first")]
    InUse(PathBuf),
    /// A file could not be read or written.
    #[error("{path}: {error}")]
    File {
        /// The file's path.
        path: PathBuf,
        /// The underlying I/O error.
        error: io::Error,
    },
    /// A socket could not be opened.
    #[error(transparent)]
    Io(#[from] io::Error),
    /// A member's key file could not be read or written.
    #[error(transparent)]
    Key(#[from] KeyFileError),
    /// The TLS key could not be loaded or created.
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// The offline voter list could not be decrypted.
    #[error(transparent)]
    VoterList(#[from] VoterListError),
}

impl EnrolmentError {
    /// Returns a function that attaches `path` to an I/O error.
    pub fn in_file(path: &Path) -> impl FnOnce(io::Error) -> Self {
        move |error| Self::File { path: path.to_owned(), error }
    }
}

impl From<StoredError> for EnrolmentError {
    fn from(error: StoredError) -> Self {
        match error {
            StoredError::Damaged { path } | StoredError::Shortened { path, .. } => Self::Damaged { path },
            StoredError::Unreadable { path, error } | StoredError::Unwritable { path, error } => {
                Self::File { path, error }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn station_in_a_rejection_stays_a_json_number_unless_it_is_a_code() {
        for (station, json) in [("7", "7"), ("07", "\"07\""), ("North/7", "\"North/7\"")] {
            let rejection = Rejection::NoMembers { station: station.to_owned() };
            let json = format!("{{\"no-members\":{{\"station\":{json}}}}}");
            assert_eq!(serde_json::to_string(&rejection).unwrap(), json);
            assert_eq!(serde_json::from_str::<Rejection>(&json).unwrap(), rejection);
        }
    }
}
