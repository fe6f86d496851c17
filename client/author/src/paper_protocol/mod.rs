//! A unit's paper protocol as it is typed, and the records that are built from it.
//!
//! | file | purpose |
//! |---|---|
//! | `figures` | [`Field`], [`Figures`]: what is typed |
//! | `sheet` | [`Sheet`]: the fields of the unit's protocol, and checks on their figures |
//! | `known_lines` | recognises the form lines that the station can fill in itself |
//! | `filing` | [`UnitRecords`]: builds the records' bodies from the figures |

mod figures;
mod filing;
mod known_lines;
mod sheet;

pub use figures::{Field, Figures};
pub use filing::{UnitRecords, VoterFigures};
pub use known_lines::{LineQuantity, line_quantity};
pub use sheet::{DividedVotes, Remark, Sheet, describe_relation};
