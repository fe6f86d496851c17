//! Drafts the statements that several organisations sign. A Statement has one signer, so each gets its own draft.

use crate::prepare::election::link::review_link;
use crate::record::proposal::{DraftKeys, Proposal};
use crate::record::propose::{numbered_path, propose};
use crate::record::signing_options::NumberingOptions;
use crate::record::statement_options::{StatementCommonOptions, StatementKind};
use crate::record::warning::print_warning;
use crate::support::audit::require_audit;
use crate::support::error::{CliResult, Failure, draft_error, library_error, usage_error};
use crate::support::ledger::record_builder;
use crate::support::session::Session;
use crate::support::signers::organisation_record_keys;
use crate::support::source::open_source;
use std::path::Path;
use tamga_author::author::Draft;
use tamga_author::drafting::{check_retention_can_start, draft_quorum_statement};
use tamga_ledger::ids::PublicKey;
use tamga_ledger::kinds::Statement;
use tamga_ledger::quorum::QuorumStatement;
use tamga_ledger::record::Scope;
use tamga_ledger::retention::Hold;
use tamga_ledger::state::State;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_verify::verify::VerifiedSource;
use tamga_words::Language;

/// How far ahead a hold can end. It cannot be lifted, so a mistyped year must not get through.
const HOLD_MS_MAX: u64 = 2 * 366 * 86_400_000;

pub(crate) fn draft_statement(
    arguments: &StatementCommonOptions,
    kind: &StatementKind,
    session: &Session,
) -> CliResult {
    let source = open_source(&arguments.place.source, session)?;
    let opened = VerifiedSource::open(&*source, &arguments.place.pinned.genesis)?;
    let keys = organisation_record_keys(&opened, &arguments.by)?;
    let (_, state) = require_audit("day", &opened, Language::En, session)?;
    let body = build_statement(kind, (&opened, &state), &arguments.by, session)?;
    let question = QuorumStatement::from_statement(&body);
    let mut signers = state.list_joint_signers(&body);
    signers.extend(arguments.by.iter().map(String::as_str));
    signers.sort_unstable();
    signers.dedup();
    let is_enough = if question.is_some() { state.is_quorum(&signers) } else { signers.len() >= 2 };
    if !is_enough {
        let warning = session.language().say("This has no effect until more organisations sign the same statement.");
        print_warning(warning, session);
    }
    let draft = |key: PublicKey| match &question {
        Some(question) => draft_quorum_statement(&record_builder(&opened), &state, question, key).map_err(draft_error),
        None => record_builder(&opened).draft(Scope::Election, &[key], &body).map_err(library_error),
    };
    propose_for_each(&opened, &keys, draft, (&arguments.numbering, &arguments.out), session)
}

fn build_statement(
    kind: &StatementKind,
    (opened, state): (&VerifiedSource<'_>, &State),
    organisations: &[String],
    session: &Session,
) -> Result<Statement, Failure> {
    match kind {
        StatementKind::Retention => {
            check_retention_can_start(state).map_err(draft_error)?;
            Ok(QuorumStatement::start_retention().to_statement())
        }
        StatementKind::Hold { until, order } => {
            let hold = Hold { until: until.clone(), order: order.trim().to_owned() };
            let left_ms = hold.until_ms().and_then(|until_ms| until_ms.checked_sub(SystemClock.now_ms()));
            if left_ms.is_none_or(|left_ms| left_ms > HOLD_MS_MAX) {
                return Err(usage_error!(
                    "cli.hold_out_of_range",
                    "a hold must end within the next two years: correct --until, and renew the hold later if necessary"
                ));
            }
            Ok(hold.to_statement())
        }
        StatementKind::RejectLaterRecords => Ok(QuorumStatement::reject_later_records().to_statement()),
        StatementKind::Successor { folder } => review_link(opened, folder, organisations, session),
    }
}

/// Writes one draft for each organisation. If their keys were given, also signs and submits them.
pub(super) fn propose_for_each(
    opened: &VerifiedSource<'_>,
    organisations: &[PublicKey],
    draft: impl Fn(PublicKey) -> Result<Draft, Failure>,
    (numbering, out): (&NumberingOptions, &Path),
    session: &Session,
) -> CliResult {
    let keys = DraftKeys::load(numbering, opened, session)?;
    for (number, organisation) in (1..).zip(organisations) {
        let own = keys.signers.iter().find(|key| key.signer().public_key() == *organisation);
        // Any other key fails to sign, with the usual error.
        let signers = own.map_or(&keys.signers[..], std::slice::from_ref);
        let key = own.or(keys.reserving.as_ref().filter(|key| key.signer().public_key() == *organisation));
        let proposal = Proposal { key, signers, ..keys.propose(draft(*organisation)?) };
        propose(opened, proposal, &numbered_path(out, number), session)?;
    }
    Ok(())
}
