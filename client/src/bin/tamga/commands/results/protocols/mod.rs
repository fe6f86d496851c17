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
use crate::support::session::Session;
use args::ProtocolsCommand;
use check::{check_table, draft_mapping, print_form};

pub(crate) fn run(arguments: &ProtocolsCommand, session: &Session) -> CliResult {
    match arguments {
        ProtocolsCommand::Define(arguments) => define::run(arguments, session),
        ProtocolsCommand::Rehearse(arguments) => rehearse::run(arguments, session),
        ProtocolsCommand::Publish(arguments) => publish::run(arguments, session),
        ProtocolsCommand::Check(arguments) => check_table(arguments, session),
        ProtocolsCommand::Compare(arguments) => compare::run(arguments, session),
        ProtocolsCommand::Enter(arguments) => enter::run(arguments, session),
        ProtocolsCommand::Template(arguments) => template::run(arguments, session),
        ProtocolsCommand::Scans(arguments) => scans::run(arguments, session),
        ProtocolsCommand::Draft(arguments) => draft_mapping(arguments, &**session.disk()),
        ProtocolsCommand::Form { form } => print_form(form.as_deref(), &**session.disk()),
    }
}
