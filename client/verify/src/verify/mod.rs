//! The checks that anyone can run with only the genesis digest.
//!
//! | file | contents |
//! |---|---|
//! | `open` | [`VerifiedSource`]: a source with its trust state and verified checkpoint |
//! | `extends` | checks that one published checkpoint extends another |
//! | `prove` | builds and verifies receipts from tiles; finds a record, or an author's last sequence number |
//! | `bundle` | [`ProofBundle`]: a receipt and the genesis entry in one file, for offline verification |
//! | `file` | [`read_proof`]: identifies a proof file, or explains why it is not one |
//! | `unsigned` | checks a node's inclusion proof, which has no signatures, against a ledger |
//! | `cited` | the checkpoint that results cite after the Archive seal |
//! | `classify` | whether a failure proves that data is false, and whom it accuses |
//! | `undersigned` | audits the entries under a checkpoint that lacks a quorum |
//! | `tiles` | checks that a copy's tiles hash to the published roots |
//! | `audit` | audits the ledger from a source |
//! | `follower` | [`Follower`]: audits a ledger as it grows, and returns a [`SoundLedger`] |
//! | `successor` | [`open_successor`]: follows the link from a replaced ledger to its correction |
//! | `entries` | streams all entries, verifying them against the checkpoint's roots |
//! | `log` | [`LogReader`]: reads entries from any leaf on, and verifies each before it is used |
//! | `definition` | reads the election definition without an audit |
//! | `rolls` | reads the stations' cosigned rolls without an audit |
//! | `shared_log_key` | reads the log key that the nodes share without an audit |
//! | `results` | computes turnout and results from the audited state |
//! | `certain` | [`CertainView`]: the winners whom uncounted ballots cannot affect; results by territory |

mod audit;
mod bundle;
mod certain;
mod cited;
mod classify;
mod definition;
mod entries;
mod error;
mod extends;
mod file;
mod follower;
mod log;
mod open;
mod prove;
mod results;
mod rolls;
mod shared_log_key;
mod successor;
mod tiles;
mod undersigned;
mod unsigned;

pub use audit::{AuditCache, AuditOutcome, EntryIndex, IndexedEntry, Scratch, audit, over_indexed_entries};
pub use bundle::{BUNDLE_BYTES_MAX, BundleFileError, ProofBundle};
pub use certain::CertainView;
pub use cited::cited_checkpoint;
pub(crate) use cited::first_covering;
pub use classify::Refutation;
pub use definition::definition;
pub use entries::over_entries;
pub use error::{FailureKind, VerifyError};
pub use extends::check_extends;
use extends::extends_head;
pub(crate) use extends::{prove_heads_consistent, prove_root_at};
pub use file::{Everyday, NoReceipt, ProofFile, read_proof};
pub(crate) use follower::audit_new_entries;
pub use follower::{FailedAudit, FollowError, Follower, SoundLedger};
pub use log::LogReader;
pub use open::follow_history;
pub use open::{VerifiedSource, trust_of};
pub use prove::{find_record, last_sequence, prove, prove_entry};
pub use results::{ActSubject, ActView, ConstituencyView, HourTurnout, ResultsView, result_views, results};
pub use rolls::{RecordedRoll, rolls, rolls_and_seal};
pub use shared_log_key::find_shared_log_key;
pub use successor::open_successor;
pub use undersigned::open_for_audit;
pub use unsigned::UnsignedProof;
