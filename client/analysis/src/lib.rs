//! Statistical analysis of protocols, for observers. This implements `tamga analyse` (docs/guides/analyse.md).
//!
//! ```text
//! audited ledger ─► LedgerDataset ─┐                        ┌─► HTML report
//! tables ─────────► TableDataset ──┴─► Dataset ─► Analysis ─┼─► JSON
//! Sample ────────────────────────────────────────────┘      └─► spreadsheets
//! ```
//!
//! | module | purpose |
//! |---|---|
//! | `ledger`, `table` | build a [`Dataset`], which has one row of figures for each station |
//! | `sample` | draws the [`Sample`] of a quick count, and commits to it |
//! | `quick_count` | estimates the result from the observer's copies |
//! | `comparison` | measures how far a station is from the rest of its territory |
//! | `turnout`, `swaps` | use that to find stuffed ballots and swapped votes |
//! | `territories`, `whole_percentages` | test whole territories, and the whole election |
//! | `machine` | compares machine counts with hand counts |
//! | `desks` | counts online identifications in 15-minute bins |
//! | `offline` | measures offline work |
//! | `text`, `terminal`, `html`, `sheets` | present an [`Analysis`] |
//!
//! Architecture invariants:
//! - The output has no score or probability of fraud. It only names stations and territories, along with their figures.
//! - The output has no count that a ledger hides, and no sum from which such a count could be derived.
//! - This crate knows nothing about disks, clocks or terminals.

mod analysis;
mod comparison;
mod dataset;
mod desks;
mod error;
mod html;
mod ledger;
mod machine;
mod offline;
mod quick_count;
mod sample;
mod sheets;
mod statistics;
mod swaps;
mod table;
mod terminal;
mod territories;
mod text;
mod turnout;
mod whole_percentages;

#[cfg(test)]
mod tests;

pub use analysis::{Analysis, Options, Summary};
pub use dataset::Dataset;
pub use error::AnalysisError;
pub use ledger::{LedgerDataset, name_drawn_stations};
pub use sample::{SAMPLE_BYTES_MAX, Sample};
pub use table::{TableDataset, TurnoutLines};
