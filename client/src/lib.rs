//! The client side of Tamga, for everyone who uses a node without trusting it.
//!
//! | module | users | purpose |
//! |---|---|---|
//! | [`author`] | commissions, devices, scanners | typed builders for every kind of record; only it encodes records |
//! | [`registry`] | the population register | voter tags, roll import and attestations |
//! | [`counting`] | scanners, the commission | committed cells, and the totals that may be opened |
//! | [`holder`] | the holders | checks a holder's shares of hidden cells, and releases their sums |
//! | [`election`] | commissions | reads and validates hand-written election definitions |
//! | [`protocols`] | auditors of other elections | checks tables of protocols against a form's relations |
//! | [`site`] | publishers of a mirror | renders a node's pages as static files |
//! | [`station`] | polling stations | voter identification and the day's reports, in a browser |
//! | [`document`], [`streams`] | the modules above | file reading, with every error located by line and column |
//!
//! Two parts are separate crates, so that their users compile only what they need. Both are re-exported here:
//!
//! - `tamga-verify` reads and verifies a ledger: [`source`], [`verify`], [`report`], [`court`], [`evidence`],
//!   [`mirror`] and [`monitor`].
//! - `tamga-device` gives polling devices submission over gRPC, a durable spool, promises and receipts: [`device`],
//!   [`pin`] and [`proto`].
//!
//! The `tamga` program is a thin shell over [`source`] and [`verify`].
//!
//! Architecture invariants:
//! - This crate knows nothing about node internals, only their two public protocols.
//! - It trusts nothing that is not derived from the pinned genesis digest.
//! - Time, randomness and disks are injected.

pub mod site;

pub use tamga_author::{author, counting, document, drafting, election, holder, protocols, registry, streams};
/// The `tamga-device` crate and two of its modules.
pub use tamga_device::{self as device, pin, proto};
pub use tamga_station as station;
/// Modules re-exported from the `tamga-verify` crate.
pub use tamga_verify::{court, evidence, mirror, monitor, report, source, verify};
