//! Checks tables of past or foreign protocols against a form's relations. This implements `tamga protocols check`.
//!
//! It reads through `table`, like every importer of results, but streams: it keeps only 24 bytes of each row, to
//! detect duplicates, and its damaged rows are its result.
//!
//! | module | purpose |
//! |---|---|
//! | `mapping`, `draft` | [`Mapping`], a file that assigns columns to form lines, and [`draft`], which starts one |
//! | `heading`, `columns` | apply a mapping to a table's heading, or explain why it does not fit |
//! | `check` | [`check`]: checks the whole file |
//! | `rows` | [`ProtocolTable`]: the figures that [`read_corrected`] keeps for analysis |
//! | `neighbours` | detects votes that have slipped by one column |
//! | `finding`, `malformed`, `notice` | what a check reports: [`TableFinding`], [`CheckReport`] and [`Notice`] |
//!
//! All arithmetic uses integers. The file is untrusted: widths, lengths, bytes and figures are bounded, and anything
//! unreadable is reported with its line number rather than guessed.

mod check;
mod columns;
mod draft;
mod finding;
mod heading;
mod malformed;
mod mapping;
mod neighbours;
mod notice;
mod rows;

pub use check::{CheckError, check};
pub use check::{check_corrected, read_corrected};
pub use draft::{draft, draft_of};
pub use finding::{Broken, CheckReport, FaultKind, RelationReport, RowFault, RowLocation, TableFinding};
pub use malformed::MalformedReason;
pub use mapping::{COLUMNS_MAX, Mapping};
pub use notice::{Notice, Unlikely};
pub use rows::{KEPT_FIGURES_MAX, KEPT_ROWS_MAX, ProtocolRow, ProtocolTable};
pub(crate) use rows::{RowCollector, label};
pub use tamga_tables::read::{Encoding, ROW_BYTES_MAX};
