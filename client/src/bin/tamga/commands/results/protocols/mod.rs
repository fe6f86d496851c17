//! `tamga protocols` works with tables of protocols: it publishes, checks, compares or drafts them.

pub(crate) mod args;
mod check;
mod compare;
mod define;
mod define_questions;
mod enter;
mod exhibit;
mod publish;
mod publish_args;
mod rehearse;
mod scans;
mod second_typing;
mod template;

use crate::support::error::CliResult;
use crate::support::output::Output;
use args::ProtocolsCommand;
use check::{check_table, draft_mapping, print_form};
use std::sync::Arc;
use tamga_platform::disk::Disk;

pub(crate) fn run(arguments: &ProtocolsCommand, disk: &Arc<dyn Disk>, output: &Output) -> CliResult {
    match arguments {
        ProtocolsCommand::Define(arguments) => define::run(arguments, disk, output),
        ProtocolsCommand::Rehearse(arguments) => rehearse::run(arguments, disk, output),
        ProtocolsCommand::Publish(arguments) => publish::run(arguments, disk, output),
        ProtocolsCommand::Check(arguments) => check_table(arguments, disk, output),
        ProtocolsCommand::Compare(arguments) => compare::run(arguments, disk, output),
        ProtocolsCommand::Enter(arguments) => enter::run(arguments, disk, output),
        ProtocolsCommand::Template(arguments) => template::run(arguments, disk, output),
        ProtocolsCommand::Scans(arguments) => scans::run(arguments, disk, output),
        ProtocolsCommand::Draft(arguments) => draft_mapping(arguments, &**disk),
        ProtocolsCommand::Form { form } => print_form(form.as_deref(), &**disk),
    }
}
