//! Reads and verifies a ledger, without trusting any node and without an async runtime or a terminal.
//!
//! A reader pins the election's genesis digest, opens a source, and uses only data that verifies against that digest:
//!
//! ```no_run
//! # fn main() -> Result<(), Box<dyn std::error::Error>> {
//! use tamga_verify::source::{HttpSource, Source};
//! use tamga_verify::verify::{Follower, results};
//!
//! let pinned = "the genesis digest, 64 hexadecimal digits".parse()?;
//! let source: &dyn Source = &HttpSource::new("http://127.0.0.1:8080")?;
//! let ledger = Follower::new(pinned).catch_up([source], |_read, _entries| {})?;
//! println!("{:?}", results(ledger.state()));
//! # Ok(())
//! # }
//! ```
//!
//! | module | users | purpose |
//! |---|---|---|
//! | [`source`] | verifiers | reads or copies a ledger's static files, over HTTP or from a folder |
//! | [`verify`] | verifiers | proofs, bundles that verify offline, audits and results |
//! | [`court`] | courts, litigants | one offline-verifiable file about a station, a constituency or records |
//! | [`mirror`] | mirror operators | a verified static copy that is updated atomically |
//! | [`report`] | prosecutors, journalists | anomalies with their entries, and results as tables |
//! | [`act_copies`] | commissions | finds legal acts that were recorded twice |
//! | [`monitor`] | observers | polls all nodes, raises alarms and saves evidence |
//! | [`evidence`] | courts, observers | explains evidence files in plain language |
//!
//! Both Cargo features are on by default. Polling devices turn them off.
//!
//! | feature | adds |
//! |---|---|
//! | `http` | [`source::HttpSource`] and [`source::strict_agent`], with an HTTP and TLS client |
//! | `reports` | [`court`], [`mirror`] and [`report`], with HTML templates and a spreadsheet writer |
//!
//! Architecture invariants: this crate trusts nothing that is not derived from the pinned genesis digest. The caller
//! supplies time, randomness and disk access.

// Helpers that only the optional modules call are unused without them. The default build still reports dead code.
#![cfg_attr(not(all(feature = "http", feature = "reports")), allow(dead_code, unused_imports))]

pub mod act_copies;
mod codes;
#[cfg(feature = "reports")]
pub mod court;
pub mod documents;
pub mod evidence;
#[cfg(feature = "reports")]
pub mod mirror;
pub mod monitor;
#[cfg(feature = "reports")]
pub mod report;
pub mod source;
pub mod verify;
