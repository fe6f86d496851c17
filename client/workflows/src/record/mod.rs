//! `tamga record` drafts a record, has each key holder review and sign it, merges the signatures and submits it.
//!
//! ```text
//! draft ─► pause.cbor ─► sign ─► pause.….share … ─► merge ─► pause.record ─► submit
//! ```
//!
//! `draft` reads the ledger. `sign` works offline and prints what is being signed.

pub mod act_options;
pub(crate) mod change;
mod confirmation;
pub mod day_options;
mod describe;
pub mod documents;
pub mod documents_options;
pub mod draft;
mod duplicates;
pub mod governance_options;
pub mod legal_options;
pub mod options;
pub mod outcomes;
mod proposal;
pub mod propose;
pub mod ruin;
mod send_set;
pub mod sets;
mod sign;
pub mod signatures;
pub mod signing_options;
pub mod statement_options;
mod submit;
mod warning;

use crate::record::options::{DraftRequest, RecordRequest};
use crate::support::error::CliResult;
use crate::support::session::Session;
use draft::counts::new_seed;
use draft::day::draft_day_record;
use draft::governance::{draft_decision, write_policy};
use draft::holders::draft_holders;
use draft::keys::draft_keys;
use draft::legal::{draft_act, draft_case};
use draft::statements::draft_statement;
use sign::{merge_record, show_record, sign_record};
use submit::submit_record;

pub fn run(arguments: &RecordRequest, session: &Session) -> CliResult {
    match arguments {
        RecordRequest::Draft(kind) => match &**kind {
            DraftRequest::Day(record) => draft_day_record(&record.common, &record.what, session),
            DraftRequest::Act(record) => draft_act(&record.common, &record.what, session),
            DraftRequest::Case(record) => draft_case(record, session),
            DraftRequest::Statement(record) => draft_statement(&record.common, &record.what, session),
            DraftRequest::Keys(record) => draft_keys(record, session),
            DraftRequest::Holders(record) => draft_holders(record, session),
            DraftRequest::Governance(record) => draft_decision(&record.common, &record.what, session),
        },
        RecordRequest::Show { file } => show_record(file, session),
        RecordRequest::Sign(arguments) => sign_record(arguments, session),
        RecordRequest::Merge(arguments) => merge_record(arguments, session),
        RecordRequest::Submit(arguments) => submit_record(arguments, session),
        RecordRequest::Seed(arguments) => new_seed(arguments, session),
        RecordRequest::Policy(arguments) => write_policy(arguments, session),
    }
}
