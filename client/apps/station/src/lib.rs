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
//! use tamga_ledger::kinds::{Code, IdentificationMethod};
//! const DOCUMENT_SHOWN: Code<IdentificationMethod> = IdentificationMethod::Document.code();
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
//! Each module imports only those above it. Admission, the count and delivery each change only their own data.
//!
//! | module | purpose |
//! |---|---|
//! | `storage` | the station journal, its annex and the other files in the desk's folder |
//! | `context` | the unit's key and clock, the members' reports, and what the ledger has said |
//! | `admission` | identifies voters one at a time |
//! | `count` | the scanner's counts, and the hand count: entered twice, reconciled, signed and sent |
//! | `delivery` | delivers stored records, and says when the machine may be switched off |
//! | `desk` | [`Desk`]: the public face of those four parts |
//! | [`pages`] | the browser interface, and the API for devices on this machine |
//! | [`enrolment`] | registers a computer's keys, and then starts its desk and its pages |
//!
//! The registry's client and the offline voter list come from `tamga-registry`, the page components from
//! `tamga-web`, and the form for typing a protocol from `tamga-protocol-form`.
//!
//! Invariants: a personal number exists only in memory, while it is looked up. Nothing about a voter is logged. A voter
//! is never linked to an individual ballot, only to the constituency whose ballot they receive.

mod admission;
mod context;
mod count;
mod delivery;
mod desk;
pub mod enrolment;
pub mod pages;
mod storage;

pub use admission::{DeskAnswer, ListedVoter};
pub use context::{DeskError, DeskPlan, RECEIPT_WITHIN, ReportOutcome};
pub use delivery::DELIVER_EVERY;
pub use desk::Desk;
pub use storage::{Conflict, Count, Day, Elsewhere, MemberFigures, MemberReport, ProofStatus, Visit, VisitState};
pub use tamga_author::registry::{RevokedKeys, is_registry_key};
pub use tamga_registry::SkippedNames;
pub use tamga_registry::{
    AttestationFuture, AttestationRequest, AttestationResponse, Attestor, CARD_BYTES_MAX, CardInvalid, LocalRegistry,
    OfflineVoterList, StationCard, SurnameCheck, SurnameFuture, VOTER_LIST_BYTES_MAX, VoterDirectory, VoterListError,
    VoterListFile,
};
