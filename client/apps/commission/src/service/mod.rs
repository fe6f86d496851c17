//! The enrolment service, and the client with which a commission uses it (docs/guides/enrolment.md).
//!
//! ```text
//! stations ── requests, heartbeats ──► service ◄── table, sheets, board ── console ── signed records ──► ledger
//!     ▲                                   │  ▲                                                             │
//!     └──────── receipts, addresses ──────┘  └────────────────────── registered keys ──────────────────────┘
//! ```
//!
//! The service holds no signing key and has no "approved" state. A commission approves a request by typing the code of
//! the signed paper form into [`approve`], on its own machine, and the service then sees the keys in the ledger. So
//! neither a stolen sheet nor a dishonest service can get a key registered.
//!
//! | module | purpose |
//! |---|---|
//! | `sheets` | the printed sheet of each station |
//! | `approval` | turns confirmed requests into record bodies |
//! | `calls` | a commission's calls and their results |
//! | `client` | [`ServiceClient`] |
//! | `access` | access files, which say who may call and for which territory |
//! | `server` | [`EnrolmentService`]: startup, the routes and their limits |
//! | `admin` | warnings, readiness and metrics |
//! | `for_stations`, `for_commissions` | the answers to each side's calls |
//! | `succession` | hands stations over to a correction, a second round or a repeat election |
//! | `registries` | probes the registry's instances |
//! | `store` | the service's folder |
//! | `key_index` | the keys that the ledger has registered, with their receipts |
//! | `evidence` | the texts of stations' cases, and the owners of their keys |
//! | `mailbox` | passes drafts between signers |

mod access;
mod admin;
mod approval;
mod calls;
mod client;
mod evidence;
mod for_commissions;
mod for_stations;
mod key_index;
mod mailbox;
mod registries;
mod server;
mod sheets;
mod store;
mod succession;
#[cfg(test)]
mod tests;

pub use access::{ACCESS_BYTES_MAX, CENTRAL_ACCESS_FILE, Party, UnknownParty, issue_access_file};
pub use approval::{Approval, ApprovalProblem, PendingRequest, RequestRow, approve};
pub use calls::{Board, Contact, EnrolmentState, StationStatus};
pub use client::ServiceClient;
pub use mailbox::LETTER_BYTES_MAX;
pub use server::{EnrolmentService, ServicePlan};
pub(crate) use sheets::{SHEET_CSS, render_sheets};
pub use sheets::{Sheet, render_sheets_page};
pub use succession::{is_paused, link_services, set_paused};
pub use tamga_enrolment::{
    Addresses, DayStage, EnrolmentError, HEARTBEAT_EVERY, Heartbeat, REQUEST_BYTES_MAX, RegistryPin, Rejection, Role,
    fingerprint,
};
#[doc(inline)]
pub use tamga_import::table::members::{Appointee, MemberTable, TABLE_BYTES_MAX};
pub use tamga_import::table::members::{Appointments, MemberImport, MemberWarning};
#[doc(inline)]
pub use tamga_import::table::people::TableProblem;
