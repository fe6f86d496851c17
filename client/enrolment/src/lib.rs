//! The enrolment protocol, with which a station's computer gets its keys registered by the commission.
//!
//! ```text
//! station ─► request ─► service ─► commission ─► ledger
//!    ▲                     │
//!    └── receipts, addresses
//! ```
//!
//! | module | purpose |
//! |---|---|
//! | `code` | the sheet's code, and the codes and fingerprints on the key form |
//! | `request` | [`EnrolmentRequest`]: a computer's and its members' public keys |
//! | `messages` | what a station and the commission's service say to each other |
//! | `answer` | verifies what the service sends against the genesis digest |
//! | `correction` | [`CorrectionChain`]: proves that a corrected ledger replaces the station's |
//! | `registry_pin` | [`RegistryPin`]: the registry's signed TLS key |
//! | `connection` | [`ServiceConnection`]: JSON over TLS, with the service's key pinned |
//! | `new_passphrase` | the fields and checks of a new passphrase |
//! | `error` | [`Rejection`], [`EnrolmentError`]: why the service refused a call, or a step failed |
//!
//! This crate knows nothing about the desk or the console. The service is trusted only for addresses: everything else
//! that it sends is verified against the genesis digest.

mod answer;
mod code;
mod connection;
mod correction;
mod error;
mod messages;
pub mod new_passphrase;
mod registry_pin;
mod request;

pub use answer::{Addresses, Answer, AnswerFile, CarriedAnswer, ElectionData, ProvenKeys, VerifiedElection};
pub use code::{EnrolmentCode, FormCode, fingerprint};
pub use connection::{RESPONSE_BYTES_MAX, ServiceConnection};
pub use correction::{CorrectionChain, CorrectionProof, FollowedChain};
pub use error::{EnrolmentError, Rejection};
pub use messages::{
    CASE_TEXT_PATH, CORRECTION_PATH, CaseText, Credentials, DayStage, HEARTBEAT_EVERY, Heartbeat, HexBytes,
    NEXT_ROUND_PATH, NextSheet, Poll, Progress, QUIET_HEARTBEAT_EVERY, Role, STATION_PATH, Seat, SignedMessage,
    StationCall, Welcome, to_json,
};
pub use registry_pin::{RegistryPin, registry_client};
pub use request::{
    DESKS_MAX, EnrolmentRequest, MEMBERS_MAX, NAME_BYTES_MAX, REQUEST_BYTES_MAX, RequestedMember, desks_max,
    member_scope,
};
