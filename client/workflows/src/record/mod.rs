//! `tamga record` drafts a record, has each key holder review and sign it, merges the signatures and submits it.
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
use args::{DraftCommand, RecordCommand};
use draft::counts::new_seed;
use draft::day::draft_day_record;
use draft::governance::{draft_decision, write_policy};
use draft::holders::draft_holders;
use draft::keys::draft_keys;
use draft::legal::{draft_act, draft_case};
use sign::{merge_record, show_record, sign_record};
use std::sync::Arc;
use submit::submit_record;
use tamga_platform::disk::Disk;

pub fn run(arguments: &RecordCommand, disk: &Arc<dyn Disk>, output: &Output) -> CliResult {
    match arguments {
        RecordCommand::Draft(kind) => match &**kind {
            DraftCommand::Day(record) => draft_day_record(&record.common, &record.what, disk, output),
            DraftCommand::Act(record) => draft_act(&record.common, &record.what, disk, output),
            DraftCommand::Case(record) => draft_case(record, disk, output),
            DraftCommand::Keys(record) => draft_keys(record, disk, output),
            DraftCommand::Holders(record) => draft_holders(record, disk, output),
            DraftCommand::Governance(record) => draft_decision(&record.common, &record.what, disk, output),
        },
        RecordCommand::Show { file } => show_record(file, disk, output),
        RecordCommand::Sign(arguments) => sign_record(arguments, disk, output),
        RecordCommand::Merge(arguments) => merge_record(arguments, disk, output),
        RecordCommand::Submit(arguments) => submit_record(arguments, disk, output),
        RecordCommand::Seed(arguments) => new_seed(arguments, disk, output),
        RecordCommand::Policy(arguments) => write_policy(arguments, disk, output),
    }
}
