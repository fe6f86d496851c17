//! Old and foreign protocols from CSV, checked with the relations of a form: `tamga protocols check`.
//!
//! ```text
//! file ─► `tamga_tables`: rows ─► columns (mapping ⋈ heading) ─► check (figures, relations) ─► sink: each finding, once
//!                                                                    └─► notices: possible, but unlikely
//! ```
//!
//! | file | what |
//! |---|---|
//! | `mapping` | [`Mapping`]: which column is which line, read from a file that people write |
//! | `heading` | where a table's heading stands, and why a mapping does not fit it |
//! | `columns` | the mapping applied to a heading: places of columns |
//! | `draft` | [`draft`]: a mapping to fill in, made from a header |
//! | `check` | [`check`]: the whole file |
//! | `sums` | rows that are sums of others, and no protocols |
//! | `stated_sums` | compares totals with their rows, wherever they stand |
//! | `neighbours` | votes that stand one column too far |
//! | `notice` | [`Notice`]: what is possible and unlikely |
//! | `finding` | [`Finding`], [`Report`] |
//! | `malformed` | [`Malformed`]: why a row cannot be taken, in three languages |
//!
//! Integers only. Nothing of a file is trusted: widths, lengths, bytes and figures are bounded, and what cannot be read is a
//! finding with its line, never a guess.

mod check;
mod columns;
mod draft;
mod finding;
mod heading;
mod malformed;
mod mapping;
mod neighbours;
mod notice;
mod stated_sums;
mod sums;

pub use check::{CheckError, check};
pub use draft::{draft, draft_of};
pub use finding::{Broken, FaultKind, Finding, Place, RelationReport, Report, RowFault};
pub use malformed::Malformed;
pub use mapping::{COLUMNS_MAX, ColumnRef, EmptyCells, HEADER_ROWS_MAX, Mapping, Separator};
pub use notice::{Notice, Unlikely};
pub use tamga_tables::read::{Encoding, ROW_BYTES_MAX};
