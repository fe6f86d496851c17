//! Reports on a ledger for prosecutors, observers and journalists. The functions are pure: they take entries and state,
//! and return tables.
//!
//! | module | purpose |
//! |---|---|
//! | `anomalies` | everything that was refused, flagged or is missing, with the relevant entries |
//! | `audit` | the audit report, as sentences and as a page |
//! | `custody` | compares the inventory with what units use, and traces one serial number |
//! | `export` | results as tables with documented columns |
//! | `nist` | results in the NIST SP 1500-100 format |
//! | `notes`, `corrections` | unusual figures, keys and signers that no verdict flags |
//! | `outcome` | the certain winners, and the units that keep the other seats open |
//! | `programs` | the program that each node claims to run |
//! | `receipt` | a verified receipt as a page |
//! | `sheet` | the layout that all pages share |
//! | `unit` | one unit in full, with every version of its protocols; checks of summary tables |
//! | `unit_evidence` | a unit's assessment and its table of accounts |
//! | `labels` | the labels used in results |

mod anomalies;
pub mod audit;
mod corrections;
mod custody;
mod export;
pub(crate) mod html_report;
mod labels;
mod nist;
pub mod notes;
mod outcome;
mod programs;
mod receipt;
pub(crate) mod sheet;
mod unit;
mod unit_evidence;

pub use anomalies::{Anomalies, AnomalyFinding, AnomalyGroup, AnomalyKind, anomalies};
pub use custody::{Event, Inventory, PieceLine, history, inventory};
pub use export::assessment::{OCCASIONAL_TABLES, remove_resolved_tables};
pub use export::{CsvExport, Stamp, TableBuilder, WORKBOOK_FILE, all_result_tables, result_tables, tables};
pub use html_report::HtmlReport;
pub use labels::explain_withheld;
pub use labels::{describe_act_subject, effect_word, issuer_word};
pub use nist::{NIST_FILE, nist_report, write_nist_report};
pub use outcome::{is_single_office, summary_lines};
pub use programs::{Program, programs};
pub use receipt::render_receipt;
pub use sheet::local_time;
pub use sheet::text_page;
pub use tamga_spreadsheets::no_formula;
pub use unit::{
    CountersignLine, FigureChange, PhaseLine, ProtocolFigure, TableReport, UnitReport, Version, changes,
    correction_reason_word, table_reports, unit_report,
};
pub use unit_evidence::UnitEvidence;
