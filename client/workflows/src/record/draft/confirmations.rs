//! Drafts the confirmations that end a ledger's disputes as one file, which each organisation signs once.

use super::act_review::build_reviewed_drafts;
use crate::record::confirmation::save_protocol;
use crate::record::legal_options::ActCommonOptions;
use crate::record::proposal::DraftKeys;
use crate::record::sets::{FollowUpRecords, propose_set};
use crate::record::warning::print_warning;
use crate::support::documents::DocumentFile;
use crate::support::error::{CliResult, draft_error, usage_error};
use crate::support::ledger::scope_from_args;
use crate::support::session::Session;
use std::collections::BTreeMap;
use tamga_author::drafting::draft_acts;
use tamga_labels::records::confirmation_notice;
use tamga_ledger::ids::{PublicKey, RecordId};
use tamga_ledger::kinds::{ActEffect, Basis};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::results::Results;
use tamga_ledger::state::State;
use tamga_verify::verify::VerifiedSource;

/// Confirms the due units of every dispute, or of one constituency's.
pub(super) fn draft_due_confirmations(
    (opened, state): (&VerifiedSource<'_>, &State),
    (signers, arguments): (&[PublicKey], &ActCommonOptions),
    document: DocumentFile,
    session: &Session,
) -> CliResult {
    if arguments.effective.is_some() {
        return Err(usage_error!(
            "cli.confirmation_is_immediate",
            "a confirmation takes effect at once: leave out --effective"
        ));
    }
    let only = match scope_from_args(&arguments.about, opened)? {
        Scope::Election => None,
        Scope::Constituency(number) => Some(number),
        Scope::Station(_) | Scope::Unit(_) => {
            return Err(usage_error!(
                "cli.disputed_takes_no_station",
                "--disputed chooses the stations itself: leave out --station, or leave out --disputed"
            ));
        }
    };
    let assessment = Results::new(state);
    let contests = assessment.contests.iter().filter(|one| only.is_none_or(|number| number == one.result.constituency));
    let units = contests.filter_map(|one| one.dispute.as_ref()).flat_map(|dispute| dispute.list_due_confirmations());
    let find_protocol = |unit: UnitId| Some((unit, state.unit(unit)?.protocol(Basis::Hand)?.id));
    let due: BTreeMap<UnitId, RecordId> = units.filter_map(find_protocol).collect();

    for protocol in due.values() {
        save_protocol(protocol, &arguments.out, opened, session.disk())?;
    }
    let effects = due.into_iter().map(|(unit, protocol)| (Scope::Unit(unit), ActEffect::Confirm { protocol }));
    let request = arguments.to_request(document.digest);
    let acts = draft_acts(&request, effects, (opened.trust.election(), &[]), state.time_ms()).map_err(draft_error)?;
    let mut drafts = build_reviewed_drafts((opened, state), &acts, (signers, arguments), session)?;
    if drafts.is_empty() {
        return Err(usage_error!(
            "cli.no_confirmation_due",
            "no dispute is waiting for the confirmation of a protocol. tamga results shows each result's next step"
        ));
    }
    print_warning(confirmation_notice(session.language()), session);
    document.keep(&arguments.out, arguments.numbering.yes, session)?;
    let keys = DraftKeys::load(&arguments.numbering, opened, session)?;
    let first = keys.propose(drafts.remove(0));
    propose_set(opened, (first, FollowUpRecords { drafts, notice_by: None }), &arguments.out, session)
}
