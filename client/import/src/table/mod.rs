//! The import step: reads a table, works out what each column holds, and accounts for it.
//!
//! A column gets its [`Role`] from the first of: the user's choice, a saved [`Mapping`], the election's candidates, and
//! the vocabulary of headings in `tamga_tables`. Any other column of figures needs support to become a candidate.
//!
//! ```text
//! TableInput ─┬─► open ─► importer of a list ─┬─► result, or error
//!             └─► Grid ─► importer of results ┴─► reading, question, corrected mapping
//! ```
//!
//! Rolls, scanners' counts and protocols to check are streamed: their importers also take a reader.
//!
//! | module | purpose |
//! |---|---|
//! | `input`, `reading` | a table with the user's choices, and the account of how it was read |
//! | `role`, `mapping` | the roles, and the file that keeps them for the next import |
//! | `scanner`, `cells` | what each row is, and what its cells hold; `protocols` streams through these too |
//! | `grid`, `rows`, `piles` | a table of results in memory, with a row for each station and a column for each pile |
//! | `files`, `derived` | join several files, and derive a column from two others |
//! | `headings`, `ballots` | recognise columns by their headings, and match them with an election's ballots |
//! | `votes`, `totals` | test the reading against the sums of each row and of each column |
//! | `candidates`, `doubts` | find the piles that need a question, and the rows that must wait |
//! | `accidents` | compares an export with itself, the definition and the ledger |
//! | `analysis`, `official`, `typed` | the importers of tables to analyse, official figures and typed protocols |
//! | `stations` | finds the station or constituency that a text names |
//! | `template`, `typed_columns` | the headings of typed protocols, and the columns that have other headings |
//! | `people` | the importer of lists of people |
//! | `members` | the importer of stations' appointed members, for the definition's seats and for enrolment |

#![allow(missing_docs, reason = "only Tamga's own crates use these items")]

mod accidents;
mod analysis;
mod ballots;
mod candidates;
pub(crate) mod cells;
mod derived;
mod doubts;
mod error;
mod files;
mod grid;
mod headings;
mod input;
mod mapping;
pub mod members;
mod notice;
mod official;
pub mod people;
mod piles;
mod reading;
mod role;
mod rows;
pub(crate) mod scanner;
mod stations;
pub(crate) mod template;
mod totals;
pub(crate) mod typed;
mod typed_columns;
mod votes;

pub use accidents::{Accident, AccidentSearch};
pub use analysis::{AnalysedTable, WantedVotes};
pub use ballots::BallotColumns;
pub use cells::GridRow;
pub(crate) use doubts::StatusColumn;
pub use doubts::{Doubt, RowRange, RowSums};
pub use error::ReadingError;
pub use grid::{Grid, PLACE_KEYS};
pub use headings::{find_ballot_number, is_against_all, is_named_by, is_yes};
pub use input::{TABLE_BYTES_MAX, TableInput};
pub use mapping::{MAPPING_FILE, Mapping, ScannerCounts, UNANSWERED};
pub use notice::{Notice, Problem, RowProblem};
pub use official::OfficialTable;
pub use reading::{ColumnReading, TableReading};
pub use role::{ColumnChoice, Role};
pub use stations::{index_constituencies, normalise_constituency};
pub use tamga_tables::read::{Encoding, Question};
pub use template::{find_equated_invalid_line, list_template_columns};
