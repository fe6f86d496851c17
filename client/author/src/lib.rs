//! Builds, checks and signs everything that goes into a Tamga ledger: election definitions, voter rolls, counts and
//! every other kind of record.
//!
//! # Example
//!
//! Two members of a station's commission sign its opening report. Each could sign on a different machine.
//!
//! ```
//! use ed25519_dalek::SigningKey;
//! use std::sync::Arc;
//! use tamga_author::author::{RecordBuilder, open_phase};
//! use tamga_ledger::ids::ElectionId;
//! use tamga_ledger::record::{Scope, UnitId};
//! use tamga_ledger::sign::public_key;
//! use tamga_platform::entropy::OsEntropy;
//!
//! # fn main() -> Result<(), Box<dyn std::error::Error>> {
//! let chair = SigningKey::from_bytes(&[2; 32]);
//! let secretary = SigningKey::from_bytes(&[3; 32]);
//! let signers = [public_key(&chair), public_key(&secretary)];
//!
//! let builder = RecordBuilder::new(ElectionId([1; 32]), Arc::new(OsEntropy));
//! let unit = Scope::Unit(UnitId { station: 14, unit: 1 });
//! let draft = builder.draft(unit, &signers, &open_phase(1_850))?;
//!
//! let shares = [draft.share(&chair)?, draft.share(&secretary)?];
//! let submission = draft.merge(&shares)?;
//! assert_eq!(submission.signed.signatures.len(), 2);
//! # Ok(())
//! # }
//! ```
//!
//! # Modules
//!
//! | module | users | purpose |
//! |---|---|---|
//! | [`author`] | commissions, devices, scanners | typed builders for every kind of record |
//! | [`drafting`] | the `tamga` program and other front ends | the rules for turning a user's input into drafts |
//! | [`election`] | commissions | reads and validates hand-written election definitions |
//! | [`registry`] | the population register | voter tags, imported rolls and attestations |
//! | [`counting`] | scanners, the commission | committed cells, and the totals that may be opened |
//! | [`paper_protocol`] | stations, the console, inboxes | a paper protocol's typed figures, and their records |
//! | [`holder`] | the holders | checks a holder's shares of hidden cells, and releases their sums |
//! | [`document`], [`streams`] | the modules above | file reading, with every error located by line and column |
//!
//! Architecture invariants:
//! - This crate serves nothing and submits nothing. Callers send its records with `tamga-device`.
//! - It reads no table. `tamga-import` does.
//! - It knows nothing about the polling station's software or the command line.

pub mod author;
pub mod counting;
pub mod document;
pub mod drafting;
pub mod election;
pub mod holder;
pub mod paper_protocol;
pub mod parties;
pub mod registry;
pub mod streams;
