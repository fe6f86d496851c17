//! `tamga record` drafts a record, has each key holder review and sign it, merges the signatures and submits it. The
//! older commands (`day`, `act`, `case`, `governance`, `key draft`) use this module too.
//!
//! ```text
//! draft ─► pause.cbor ─► sign ─► pause.….share … ─► merge ─► pause.record ─► submit
//! ```
//!
//! `draft` reads the ledger. `sign` works offline and prints what is being signed.

pub mod args;
pub(crate) mod change;
mod confirmation;
pub mod day_args;
mod describe;
pub mod documents;
pub mod documents_args;
pub mod draft;
mod duplicates;
pub mod family;
pub mod governance_args;
pub mod legal_args;
pub mod outcomes;
mod proposal;
pub mod propose;
mod send_set;
pub mod sets;
mod sign;
pub mod signatures;
pub mod signing_args;
mod submit;
mod warning;

use crate::support::error::CliResult;
use crate::support::output::Output;
use args::{RecordCommand, RecordKind};
use day_args::DayCommand;
use draft::counts::new_seed;
use draft::day::draft_day_record;
use draft::governance::{draft_decision, write_policy};
use draft::holders::draft_holders;
use draft::keys::draft_keys;
use draft::legal::{draft_act, draft_case};
use family::CommandFamily;
use governance_args::GovernanceCommand;
use legal_args::{ActCommand, CaseCommand};
use sign::{merge_record, show_record, sign_record};
use std::sync::Arc;
use submit::submit_record;
use tamga_platform::disk::Disk;

pub fn run(arguments: &RecordCommand, disk: &Arc<dyn Disk>, output: &Output) -> CliResult {
    const FAMILY: CommandFamily = CommandFamily::Record;
    match arguments {
        RecordCommand::Draft(kind) => match &**kind {
            RecordKind::Day(record) => draft_day_record(FAMILY, &record.common, &record.what, disk, output),
            RecordKind::Act(record) => draft_act(FAMILY, &record.common, &record.what, disk, output),
            RecordKind::Case(record) => draft_case(FAMILY, record, disk, output),
            RecordKind::Keys(record) => draft_keys(FAMILY, record, disk, output),
            RecordKind::Holders(record) => draft_holders(FAMILY, record, disk, output),
            RecordKind::Governance(record) => draft_decision(FAMILY, &record.common, &record.what, disk, output),
        },
        RecordCommand::Show { file } => show_record(file, disk, output),
        RecordCommand::Sign(arguments) => sign_record(FAMILY, arguments, disk, output),
        RecordCommand::Merge(arguments) => merge_record(FAMILY, arguments, disk, output),
        RecordCommand::Submit(arguments) => submit_record(FAMILY, arguments, disk, output),
        RecordCommand::Seed(arguments) => new_seed(arguments, disk, output),
        RecordCommand::Policy(arguments) => write_policy(arguments, disk, output),
    }
}

/// Runs `tamga act`, an older name of `tamga record`.
pub fn run_act(arguments: &ActCommand, disk: &Arc<dyn Disk>, output: &Output) -> CliResult {
    match arguments {
        ActCommand::Draft(arguments) => {
            draft_act(CommandFamily::Act, &arguments.common, &arguments.effect, disk, output)
        }
        ActCommand::Sign(arguments) => sign_record(CommandFamily::Act, arguments, disk, output),
        ActCommand::Merge(arguments) => merge_record(CommandFamily::Act, arguments, disk, output),
        ActCommand::Submit(arguments) => submit_record(CommandFamily::Act, arguments, disk, output),
    }
}

/// Runs `tamga case`, an older name of `tamga record`.
pub fn run_case(arguments: &CaseCommand, disk: &Arc<dyn Disk>, output: &Output) -> CliResult {
    match arguments {
        CaseCommand::Draft(arguments) => draft_case(CommandFamily::Case, arguments, disk, output),
        CaseCommand::Sign(arguments) => sign_record(CommandFamily::Case, arguments, disk, output),
        CaseCommand::Merge(arguments) => merge_record(CommandFamily::Case, arguments, disk, output),
        CaseCommand::Submit(arguments) => submit_record(CommandFamily::Case, arguments, disk, output),
    }
}

/// Runs `tamga day`, an older name of `tamga record`.
pub fn run_day(arguments: &DayCommand, disk: &Arc<dyn Disk>, output: &Output) -> CliResult {
    match arguments {
        DayCommand::Seed(arguments) => new_seed(arguments, disk, output),
        DayCommand::Draft(arguments) => {
            draft_day_record(CommandFamily::Day, &arguments.common, &arguments.what, disk, output)
        }
        DayCommand::Sign(arguments) => sign_record(CommandFamily::Day, arguments, disk, output),
        DayCommand::Merge(arguments) => merge_record(CommandFamily::Day, arguments, disk, output),
        DayCommand::Submit(arguments) => submit_record(CommandFamily::Day, arguments, disk, output),
    }
}

/// Runs `tamga governance`, an older name of `tamga record`.
pub fn run_governance(arguments: &GovernanceCommand, disk: &Arc<dyn Disk>, output: &Output) -> CliResult {
    match arguments {
        GovernanceCommand::Policy(arguments) => write_policy(arguments, disk, output),
        GovernanceCommand::Draft(arguments) => {
            draft_decision(CommandFamily::Governance, &arguments.common, &arguments.change, disk, output)
        }
        GovernanceCommand::Sign(arguments) => sign_record(CommandFamily::Governance, arguments, disk, output),
        GovernanceCommand::Merge(arguments) => merge_record(CommandFamily::Governance, arguments, disk, output),
        GovernanceCommand::Submit(arguments) => submit_record(CommandFamily::Governance, arguments, disk, output),
    }
}
