//! Enrolment: how a station's computer gets its keys registered and becomes a working desk, in a browser alone.
//!
//! ```text
//! sheet ─► code ─► election pinned ─► members' keys ─► request ─► service ─► commission ─► ledger
//!                                          └─► key form, signed on paper ───────┘            │
//!                                                       desk ◄── receipts, addresses ◄───────┘
//! ```
//!
//! | module | purpose |
//! |---|---|
//! | `code` | the sheet's code, and the codes and fingerprints on the key form |
//! | `request` | [`EnrolmentRequest`]: a computer's and its members' public keys |
//! | `messages` | what a station and the commission's service say to each other |
//! | `answer` | verifies what the service sends against the genesis digest |
//! | `registry_pin` | [`RegistryPin`]: the registry's signed TLS key |
//! | `connection` | [`ServiceConnection`]: JSON over TLS, with the service's key pinned |
//! | `folder` | what the computer saves, so that it starts again after a power cut |
//! | `elections` | one folder for each election that the computer serves |
//! | `session` | the steps of enrolment, as changes to that saved state |
//! | `carry_over` | starts a second round with the first round's keys |
//! | `app` | [`StationApp`]: serves the enrolment pages, and then the desk |
//! | `sync` | sends requests and heartbeats, and fetches the offline voter list |
//! | `case_texts` | sends the texts of the station's cases to the commission |
//! | `replace` | replaces a member's key with the remaining members' signatures |
//! | `new_passphrase` | the fields and checks of a new passphrase |
//! | `pages` | the browser interface |
//!
//! Invariants: no secret key leaves the computer. The service is trusted only for addresses; the definition, the
//! registration of keys, the registry's TLS key and the voter list's signer are verified against the genesis digest.

mod answer;
mod app;
mod carry_over;
mod case_texts;
mod code;
mod connection;
mod elections;
mod error;
mod folder;
mod messages;
pub mod new_passphrase;
mod pages;
mod registry_pin;
mod replace;
mod request;
mod session;
mod sync;

pub use answer::{Addresses, Answer, AnswerFile, ElectionData, ProvenKeys, VerifiedElection};
pub use app::{StationApp, StationPlan};
pub use case_texts::{CASE_TEXT_PATH, CaseText};
pub use code::{EnrolmentCode, FormCode, fingerprint};
pub use connection::{RESPONSE_BYTES_MAX, ServiceConnection};
pub use error::{EnrolmentError, Rejection};
pub use messages::{
    DayStage, HEARTBEAT_EVERY, Heartbeat, HexBytes, Poll, Progress, Role, STATION_PATH, Seat, SignedMessage,
    StationCall, Welcome,
};
pub use pages::NEXT_ROUND_PATH;
pub use registry_pin::RegistryPin;
pub use request::{EnrolmentRequest, MEMBERS_MAX, NAME_BYTES_MAX, REQUEST_BYTES_MAX, RequestedMember, member_scope};
pub use sync::registry_client;
