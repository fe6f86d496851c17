//! Builds court bundles from a ledger and describes them in plain language.
//!
//! | file | contents |
//! |---|---|
//! | `make` | [`make()`]: adds the checkpoints, proofs and confidential bodies to the entries |
//! | `select` | finds the entries |
//! | `describe` | what a bundle does and does not prove, in Kyrgyz, Russian and English, as text or HTML |
//! | `location` | names a station's place |
//! | `documents` | the scans and other files that the records name |
//! | `ledger` | [`LedgerFindings`]: what only an audit of the whole ledger can add to a bundle |
//! | `influence` | whether one station can change the outcome |
//! | `facts` | the acts and counts that a summary reports |
//! | `irregularities` | the flags, rejections and cases that a summary reports |
//! | `exhibit` | [`Exhibit`]: paper protocols beside the ledger, and the outcome if they are right |
//! | `summary` | the report's first sheet |
//! | `report` | [`court_report`]: the summaries and the full report as one page |

mod describe;
mod documents;
mod exhibit;
mod facts;
mod influence;
mod irregularities;
mod ledger;
mod location;
mod make;
mod report;
mod select;
mod summary;

pub use describe::{describe_court_bundle, kind_name, verdict_in_words};
pub use exhibit::{Exhibit, ExhibitFile, ExhibitInputs};
pub use ledger::{LedgerFindings, list_links};
pub use make::{BundleRequest, MakeError, make};
pub use report::{court_page, court_report, court_summary};

pub use describe::subject as describe_subject;
pub use documents::{
    AlteredAttachment, CourtDocument, GatheredFiles, describe_naming_record, gather_files, read_documents,
};
pub use report::court_report_with_documents;
