//! An observer organisation's inbox for copies of protocols, behind `tamga inbox`.
//!
//! ```text
//! phone ─► photographs, figures ─► blind second entry ─┬─► confirmed ─► totals, filing
//!                                                      └─► a third reading of what differs ─┘
//! ```
//!
//! | module | purpose |
//! |---|---|
//! | `election`, `template` | the stations, ballots and form, and their files |
//! | `journal`, `images`, `inbox` | the folder, and what a crash does to it |
//! | `copies`, `review` | a copy's status, and the steps that change it |
//! | `people`, `people_table`, `contacts` | personal links, and encrypted contact details |
//! | `access`, `erase` | signing in and out, and erasing what could identify a volunteer |
//! | `progress`, `calls`, `signals` | coverage and totals, whom to call, and what volunteers report |
//! | `health` | readiness and metrics |
//! | `phone` | the volunteers' page and uploads, and masking |
//! | `ledger` | files confirmed copies on a ledger, and founds a parallel count |
//! | `pages`, `server` | the typists' and coordinators' pages, and the web server |
//!
//! Invariants: nothing is acknowledged before it is durable. No name, phone number or link is stored in the clear, and
//! no request or network address is logged.

#![allow(missing_docs, reason = "only Tamga's own crates use these items")]

mod access;
mod calls;
mod certificate;
mod contacts;
mod copies;
mod election;
mod erase;
mod error;
mod health;
mod images;
mod inbox;
mod journal;
pub mod ledger;
mod pages;
mod people;
mod people_table;
mod phone;
mod progress;
mod review;
mod server;
mod signals;
mod template;
#[cfg(test)]
mod tests;

pub use certificate::PublicCertificate;
pub use contacts::erase_contacts;
pub use copies::{CopyStatus, ProtocolCopy, SetAsideReason, Submission};
pub use election::Election;
pub use erase::ErasureReport;
pub use error::InboxError;
pub use health::InboxMonitor;
pub(crate) use images::Spool;
pub use inbox::{Inbox, Platform, check_sample, read_plan};
pub use pages::{describe_progress, describe_repeated_rows, render_cards_file, tabulate_links};
pub(crate) use people::Person;
pub use people::{Invitation, Invitee, Role};
pub(crate) use people_table::PEOPLE_TABLE_BYTES_MAX;
pub use people_table::{PEOPLE_COLUMNS_FILE, PeopleTableError, read_people_table};
pub use progress::{Coverage, Estimate, Progress, RunningTotal};
pub(crate) use review::IMAGES_MAX;
#[cfg(test)]
pub(crate) use server::router;
pub use server::{FilingPanel, Server, ServerError};
pub use template::ElectionTemplate;
