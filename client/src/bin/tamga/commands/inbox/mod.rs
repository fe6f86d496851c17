//! `tamga inbox`: an observer organisation's inbox for copies of protocols. Every command works while it is served.

pub(crate) mod args;
mod create;
mod ledger;
pub(crate) mod ledger_args;
mod people;
mod start;

use crate::support::error::{CliResult, Failure, library_error};
use crate::support::session::Session;
use args::InboxCommand;
use std::path::Path;
use std::sync::Arc;
use tamga_inbox::{Inbox, Platform, describe_progress};
use tamga_platform::disk::Disk;

const NAME: &str = "inbox";

pub(crate) fn run(command: &InboxCommand, session: &Session) -> CliResult {
    match command {
        InboxCommand::Start(arguments) => start::run(arguments, session),
        InboxCommand::Create(arguments) => create::run(arguments, session),
        InboxCommand::Invite(arguments) => people::invite(arguments, session),
        InboxCommand::Revoke { inbox, person } => {
            people::revoke(&open_inbox(&inbox.folder, session.disk())?, *person, session)
        }
        InboxCommand::Sample { inbox, size } => {
            create::run_sample(&open_inbox(&inbox.folder, session.disk())?, *size, session)
        }
        InboxCommand::Status(inbox) => print_status(&open_inbox(&inbox.folder, session.disk())?, session),
        InboxCommand::Ledger(command) => ledger::run(command, session),
        InboxCommand::Erase { inbox, keep_links } => people::erase(&inbox.folder, !keep_links, session),
    }
}

fn system_platform(disk: &Arc<dyn Disk>) -> Platform {
    Platform { disk: Arc::clone(disk), ..Platform::system() }
}

fn open_inbox(folder: &Path, disk: &Arc<dyn Disk>) -> Result<Inbox, Failure> {
    Inbox::open(system_platform(disk), folder).map_err(library_error)
}

fn print_status(inbox: &Inbox, session: &Session) -> CliResult {
    let progress = inbox.progress().map_err(library_error)?;
    session.print(NAME, "shown", &progress, || describe_progress(&progress, inbox.election(), session.language()));
    Ok(())
}
