//! The software of a polling station. It identifies voters and reports the unit's day, online or offline.
//!
//! ```text
//! browser, or a country's own identification device ─► pages ─► Desk ─► Attestor (the registry)
//!                                                                │ └──► Device (store, send in order, get receipt)
//!                                                                └► journal (ballots due), offline voter list
//! ```
//!
//! # Example
//!
//! Open a desk and serve one voter. [`pages::Pages`] puts the same desk behind a browser interface.
//!
//! ```no_run
//! use std::path::Path;
//! use tamga_author::registry::PersonalNumber;
//! use tamga_station::{Desk, DeskPlan};
//! use tamga_words::Language;
//!
//! /// The identification method for a voter who has shown a document.
//! const DOCUMENT_SHOWN: u8 = 4;
//!
//! async fn serve_voter(plan: DeskPlan) -> Result<(), Box<dyn std::error::Error>> {
//!     let desk = Desk::open(Path::new("station-14"), plan)?;
//!     let number = PersonalNumber::parse_grouped("1 0101 1990 00001")?;
//!     let answer = desk.identify(&number, DOCUMENT_SHOWN).await;
//!     println!("{}", answer.headline(Language::En));
//!     if answer.is_ballot() {
//!         desk.ballot_given().await?;
//!     }
//!     Ok(())
//! }
//! ```
//!
//! # Modules
//!
//! | module | purpose |
//! |---|---|
//! | `desk` | [`Desk`]: identifies voters one at a time, and sends the members' reports |
//! | `error` | [`DeskError`]: why a desk fails; [`ReportOutcome`]: the outcome of a report |
//! | `answer` | [`DeskAnswer`]: what to do with the voter, in three languages |
//! | `attestor` | [`Attestor`]: gets the registry's attestation for a voter who is present |
//! | `voter_list` | [`OfflineVoterList`]: the station's own voters, encrypted for one device |
//! | `directory` | [`VoterDirectory`]: the registry's lists and names, for downloads and surname checks |
//! | `surname` | compares the first letters of a surname |
//! | `voter_list_file` | [`VoterListFile`]: the registry's signature on that list |
//! | `card` | [`StationCard`]: a device's public details, for the registry |
//! | [`connection`] | the client and server for the registry, over mutual TLS |
//! | `journal` | the station journal, encrypted on disk |
//! | `annex` | the members' records that are not reports or protocols, from signing to verdict |
//! | `encrypted_file` | the file format of the journal and its annex |
//! | `scanner` | a ballot scanner's counts, entered here and signed by the members (rules version 4) |
//! | `scanner_secrecy` | withholds those counts if they may lack a few ballots |
//! | `cases` | complaints, incidents, dissenting opinions and disputed admissions |
//! | `checklist` | what remains to be done before the machine may be switched off |
//! | `ballots` | tracks who has received a ballot, and who left without one |
//! | `unanswered` | identifications that were in flight when the connection failed |
//! | `catch_up` | reads the unit's records that were not signed on this machine |
//! | `ledger_facts` | reads the holders and the legal acts (rules version 4) |
//! | `setup` | units without a scanner, failed scanners and unused mobile boxes (rules version 4) |
//! | `sequence_numbers` | lets a station's machines choose sequence numbers without coordinating |
//! | `known_lines` | recognises the form lines that the station can fill in itself |
//! | `sheet` | [`Sheet`]: the fields of the unit's protocol, and checks on their figures |
//! | `count` | [`Count`]: the hand count, entered twice, reconciled, signed and sent |
//! | `pages` | the browser interface, and the API for devices on this machine |
//!
//! Invariants: a personal number exists only in memory, while it is looked up. Nothing about a voter is logged. A voter
//! is never linked to an individual ballot, only to the constituency whose ballot they receive.

mod annex;
mod answer;
mod attestor;
mod ballots;
mod card;
mod cases;
mod catch_up;
mod checklist;
mod compat;
pub mod connection;
mod count;
mod desk;
mod directory;
mod encrypted_file;
pub mod enrolment;
mod error;
mod journal;
mod known_lines;
mod ledger_facts;
mod name_table;
pub mod pages;
mod scanner;
mod scanner_secrecy;
mod sequence_numbers;
mod setup;
mod sheet;
mod surname;
mod unanswered;
mod voter_list;
mod voter_list_file;

use tamga_author::author::time_in_words;

#[doc(hidden)]
pub use crate::compat::root::*;
pub use answer::DeskAnswer;
pub use attestor::{AttestationFuture, AttestationRequest, AttestationResponse, Attestor, LocalRegistry};
pub use card::{CARD_BYTES_MAX, CardInvalid, StationCard};
pub use count::{Count, MemberFigures, ProofStatus};
pub use desk::{DELIVER_EVERY, Desk, DeskPlan, ListedVoter, PATIENCE, RECEIPT_WITHIN};
pub use directory::VoterDirectory;
pub use error::{DeskError, ReportOutcome};
pub use journal::{Conflict, Day, Elsewhere, MemberReport, Visit, VisitState};
#[doc(hidden)]
pub use name_table::SkippedNames;
pub use sheet::{Field, Figures, Remark, Sheet};
pub use surname::{SurnameCheck, SurnameFuture};
pub use tamga_author::registry::{RevokedKeys, is_registry_key};
pub use voter_list::{OfflineVoterList, VOTER_LIST_BYTES_MAX, VoterListError};
pub use voter_list_file::VoterListFile;

/// Formats a local time of day, such as `10:12`, for contexts in which the date is obvious.
fn format_time_of_day(at_ms: u64) -> String {
    let time = time_in_words(at_ms);
    time.split(' ').nth(1).unwrap_or(&time).to_owned()
}
