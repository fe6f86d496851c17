//! Reads tables of voters.
//!
//! | file | purpose |
//! |---|---|
//! | `file` | [`RollFile`]: streams a roll from a table; reports errors by line and never imports partially |
//! | `columns` | [`RollColumns`]: the user's choice of columns |
//! | `fault` | the errors that such a table can have, in three languages |
//! | `names` | finds the columns of the voters' names |
//!
//! Personal numbers are never printed.

mod columns;
mod fault;
mod file;
mod names;

pub use columns::RollColumns;
pub use fault::{RollFault, RollFaultKind};
pub use file::{FAULTS_LISTED_MAX, RollFile, RollFileError, RollLine, RollRead, parse_number_cell};
pub use names::{find_name_columns, find_optional_name_columns};
