//! `tamga paper-audit`.

pub(super) mod args;

use crate::support::error::{CliResult, usage_error};
use crate::support::output::Output;
use args::PaperAuditArgs;
use std::sync::Arc;
use tamga_platform::disk::Disk;

pub(crate) fn run(_: &PaperAuditArgs, _: &Arc<dyn Disk>, _: &Output) -> CliResult {
    Err(usage_error!("cli.not_implemented", "this command is not implemented"))
}
