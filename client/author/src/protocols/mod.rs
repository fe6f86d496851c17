//! Checks tables of past or foreign protocols against a form's relations. This implements `tamga protocols check`.
//!
//! ```text
//! file ─► `tamga_tables`: rows ─► columns (mapping ⋈ heading) ─► check (figures, relations) ─► sink: findings
//!                                                                    └─► notices: possible, but unlikely
//! ```
//!
//! | module | purpose |
//! |---|---|
//! | `mapping` | [`Mapping`]: a user-written file that assigns columns to form lines |
//! | `heading` | locates a table's heading, and explains why a mapping does not fit it |
//! | `columns` | applies the mapping to a heading to get column indexes |
//! | `corrections` | lets the choices of the import step override the mapping |
//! | `draft` | [`draft`]: generates a starter mapping from a header |
//! | `areas` | the territories of each row, with merged cells filled in |
//! | `check` | [`check`]: checks the whole file |
//! | `rows` | [`ProtocolTable`]: the figures that [`read`] keeps for analysis |
//! | `sums` | detects rows that are totals rather than protocols |
//! | `stated_sums` | compares totals with their rows, whether above or below them |
//! | `neighbours` | detects votes that have slipped by one column |
//! | `notice` | [`Notice`]: warnings about possible but unlikely figures |
//! | `finding` | [`TableFinding`], [`CheckReport`] |
//! | `malformed` | [`MalformedReason`]: why a row is malformed, in three languages |
//!
//! Unlike the importers in `table`, it streams: it keeps only 24 bytes of each row, to detect duplicates, and its
//! damaged rows are its result.
//!
//! All arithmetic uses integers. The file is untrusted: widths, lengths, bytes and figures are bounded, and anything
//! unreadable is reported with its line number rather than guessed.

mod areas;
mod check;
mod columns;
mod corrections;
mod draft;
mod finding;
mod heading;
mod malformed;
mod mapping;
mod neighbours;
mod notice;
mod rows;
mod stated_sums;
mod sums;

#[doc(hidden)]
pub use crate::compat::protocols::*;
pub use check::{CheckError, check, read};
#[doc(hidden)]
pub use check::{check_corrected, read_corrected};
pub use draft::{draft, draft_of};
pub use finding::{Broken, CheckReport, FaultKind, RelationReport, RowFault, RowLocation, TableFinding};
pub use malformed::MalformedReason;
pub use mapping::{COLUMNS_MAX, ColumnRef, EmptyCells, HEADER_ROWS_MAX, Mapping, Separator};
pub use notice::{Notice, Unlikely};
pub(crate) use rows::label;
pub use rows::{KEPT_FIGURES_MAX, KEPT_ROWS_MAX, ProtocolRow, ProtocolTable};
pub use tamga_tables::read::{Encoding, ROW_BYTES_MAX};
