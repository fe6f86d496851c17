//! Court bundles. A bundle is a single file with everything needed to verify, offline and years later, what the ledger
//! records about one station, one constituency or a set of records.
//!
//! ```text
//! pinned digest ─► entry 0 ─► history (decisions with proofs) ─► checkpoints, each proven to extend the one before
//!                                                                          │ the last checkpoint's two roots
//!                          entries, one shared proof for all of them ◄─────┘
//!                             └ signatures, by keys from genesis, the history and the bundle's own Key records
//!                             └ confidential bodies, only if the bundle cites a court order
//! ```
//!
//! | file | contents |
//! |---|---|
//! | `bytes` | the file format (FORMAT.md §18) |
//! | `select` | which entries a bundle has |
//! | `verify` | all-or-nothing verification |
//!
//! Architecture invariant: nothing in a bundle can link a voter to a ballot. It may only carry class V bodies, which
//! describe voters and never ballots. Ballots appear only as commitments in the entries, and the format has no field
//! for data that would open one.

mod bytes;
mod select;
mod verify;

pub use bytes::{COURT_BYTES_MAX, CourtBundle, CourtFileError, CourtItem, LINKS_MAX, Link, Subject, TEXT_BYTES_MAX};
pub use select::BundleSelection;
pub use verify::{CourtError, VerifiedCourt, VerifiedItem, concerns};
