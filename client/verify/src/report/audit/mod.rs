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
pub use page::{AuditPage, program_word, render_audit};
pub use paper::{paper_audit_details, paper_audit_summary};
