//! The human-readable audit report: plain sentences in Kyrgyz, Russian and English, and a self-contained HTML page.
//!
//! | module | purpose |
//! |---|---|
//! | `describe` | the sentence for each check, class and limitation (docs/reference/audit.md explains them in full) |
//! | `page` | the HTML page |

mod describe;
mod page;
mod paper;

pub use super::sheet::STYLE;
pub use describe::{check_name, class_name, not_proven, sentence, step_back_sentence};
#[doc(hidden)]
pub use page::page_with_notes;
pub use page::{AuditPage, page, page_with, page_with_result, page_with_steps, program_word};
pub use paper::{paper_audit_details, paper_audit_summary};

#[doc(hidden)]
pub use crate::compat::report_audit::*;
