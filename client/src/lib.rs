//! The client side of Tamga, for everyone who uses a node without trusting it.
//!
//! This crate re-exports four smaller ones and builds the `tamga` program. Depend on the smaller crates directly to
//! compile only what you need.
//!
//! | crate | re-exported as | purpose |
//! |---|---|---|
//! | `tamga-author` | [`author`], [`counting`], [`document`], [`drafting`], [`election`], [`holder`], [`protocols`], [`registry`], [`streams`] | builds and signs records |
//! | `tamga-device` | [`device`], [`pin`], [`proto`] | submits records, and collects promises and receipts |
//! | `tamga-station` | [`station`] | a polling station's desk and pages, and the registry's items from `tamga-registry` |
//! | `tamga-verify` | [`court`], [`evidence`], [`mirror`], [`monitor`], [`report`], [`source`], [`verify`] | reads and verifies a ledger |
//!
//! Its only module of its own is [`site`], which renders a node's pages as static files for a mirror.
//!
//! # Example
//!
//! Read and validate one of the built-in election definitions.
//!
//! ```
//! use tamga_client::election::ElectionPlan;
//!
//! # fn main() -> Result<(), Box<dyn std::error::Error>> {
//! let plan = ElectionPlan::from_shipped("example-small-v6")?;
//! assert!(plan.file().rehearsal);
//! println!("{} stations in {} records", plan.definition().stations().len(), plan.parts().len());
//! # Ok(())
//! # }
//! ```
//!
//! Architecture invariants:
//! - This crate knows nothing about node internals, only their two public protocols.
//! - It trusts nothing that is not derived from the pinned genesis digest.
//! - Time, randomness and disks are injected.

pub mod site;

pub use tamga_author::{author, counting, document, drafting, election, holder, protocols, registry, streams};
/// Re-exports of the `tamga-device` crate and its `pin` and `proto` modules.
pub use tamga_device::{self as device, pin, proto};
pub use tamga_station as station;
/// Modules re-exported from the `tamga-verify` crate.
pub use tamga_verify::{court, evidence, mirror, monitor, report, source, verify};
