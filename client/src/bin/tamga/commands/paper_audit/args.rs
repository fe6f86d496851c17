//! Arguments of `tamga paper-audit`.

use clap::Args;

#[derive(Debug, Args)]
pub(crate) struct PaperAuditArgs {}
