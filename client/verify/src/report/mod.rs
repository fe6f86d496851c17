//! What a ledger tells beyond its results, for prosecutors, observers and journalists. Pure: entries and state in, tables out.
//!
//! | file | what |
//! |---|---|
//! | `anomalies` | everything that was refused, flagged or is missing, each with its entries |
//! | `audit` | an audit's report in sentences and as one page |
//! | `custody` | the inventory against what units use, the history of one serial number |
//! | `export` | results as tables with documented columns |
//! | `majority` | why a seat that needs a majority is given or not |
//! | `nist` | results as NIST SP 1500-100 |
//! | `programs` | with what program the nodes judge, as they state it |
//! | `receipt` | a verified receipt as one page |
//! | `sheet` | what all pages for people have in common |
//! | `unit` | one unit in full, with every version of its protocols; summary tables checked |
//! | `words` | what results call things |

mod act_copies;
mod anomalies;
pub mod audit;
mod custody;
mod export;
mod majority;
mod nist;
mod programs;
mod receipt;
pub(crate) mod sheet;
mod unit;
mod words;

pub use act_copies::{SurvivingCopy, copies_left_by, earlier_copy, surviving_copies};
pub use anomalies::{Anomalies, AnomalyKind, Finding, Group, anomalies};
pub use custody::{Event, Inventory, PieceLine, history, inventory};
pub use export::{Stamp, Table, WORKBOOK_FILE, result_tables, tables};
pub use majority::majority_in_words;
pub(crate) use nist::instant;
pub use nist::{NIST_FILE, nist_report};
pub use programs::{Program, programs};
pub use receipt::receipt_page;
pub use sheet::text_page;
pub use tamga_tables::write::no_formula;
pub use unit::{
    Change, Figure, PhaseLine, TableReport, UnitReport, Version, Word, changes, table_reports, unit_report,
};
pub use words::{about_word, effect_word, issuer_word, withheld_word};
