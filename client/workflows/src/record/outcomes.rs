//! Checks the outcome that a draft states against the signer's own audit of the ledger.

use crate::record::ruin::{find_ruin, ruin_error};
use crate::record::warning::print_warning;
use crate::support::audit::require_audit;
use crate::support::error::{CliResult, Failure, library_error, localized_error};
use crate::support::pins::pinned_name;
use crate::support::session::Session;
use crate::support::source::{open_source, open_source_without_waiting};
use crate::warnings::describe_open_seats;
use tamga_author::author::Draft;
use tamga_author::drafting::review;
use tamga_labels::assessment::{relies_on_counts, signer_warnings};
use tamga_ledger::kinds::{Content, Kind, OutcomeClaim, Seal, Stage};
use tamga_ledger::results::Results;
use tamga_ledger::state::State;
use tamga_ledger::tally::statements::StatementStatus;
use tamga_ledger::verdict::RefusalKind;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_verify::verify::VerifiedSource;

/// Adds the claim that a draft needs, if any. Fails if its outcome does not follow from `state`.
pub fn claim_outcome(draft: Draft, state: &State, session: &Session) -> Result<Draft, Failure> {
    let draft = draft.with_claim(state, SystemClock.now_ms()).map_err(library_error)?;
    check_outcome(&draft, state, session)?;
    Ok(draft)
}

/// Checks the drafts that state an outcome against the ledger at `place`, or else against the pinned election.
///
/// A signer who can reach neither only gets a warning.
pub(super) fn check_before_signing(drafts: &[Draft], place: Option<&str>, session: &Session) -> CliResult {
    let needs_audit = |draft: &&Draft| {
        OutcomeClaim::from_record(draft.record()).is_some() || (place.is_some() && relies_on_counts(draft.record()))
    };
    let Some(first) = drafts.iter().find(needs_audit) else {
        return Ok(());
    };
    let language = session.language();
    let election = &first.record().election;
    let is_reachable = |name: &String| {
        open_source_without_waiting(name, session).is_ok_and(|source| VerifiedSource::open(&*source, election).is_ok())
    };
    let Some(place) =
        place.map(str::to_owned).or_else(|| pinned_name(election, &**session.disk()).filter(is_reachable))
    else {
        let warning = language.say(
            "WARNING: this record states an outcome that has not been checked here. Check it with --ledger before you \
             hand over the signature",
        );
        session.print_notice(&format!("tamga: {warning}"));
        return Ok(());
    };
    let source = open_source(&place, session)?;
    let opened = VerifiedSource::open(&*source, election)?;
    let (_, state) = require_audit("record", &opened, language, session)?;
    for draft in drafts {
        check_outcome(draft, &state, session)?;
        warn_of_open_seats(draft, &state, session);
        find_ruin(&state, draft.record(), SystemClock.now_ms()).map_or(Ok(()), |ruin| Err(ruin_error(ruin)))?;
    }
    for warning in review(&state, drafts, SystemClock.now_ms(), language).warnings {
        print_warning(&warning.text, session);
    }
    Ok(())
}

/// Prints the seats that a draft would leave undecided, if it is the Results or the Archive seal.
fn warn_of_open_seats(draft: &Draft, state: &State, session: &Session) {
    let seal = Content::decode_as::<Seal>(draft.record()).ok();
    let Some(stage @ (Stage::Results | Stage::Archive)) = seal.and_then(|body| body.stage.known()) else {
        return;
    };
    let legal = state.legal_at(SystemClock.now_ms());
    for warning in describe_open_seats(
        state,
        &legal,
        &Results::with_acts(state, legal.clone()).contests,
        stage,
        session.language(),
    ) {
        print_warning(&warning, session);
    }
}

fn check_outcome(draft: &Draft, state: &State, session: &Session) -> CliResult {
    let now_ms = SystemClock.now_ms();
    let is_act = draft.record().is_kind(Kind::LegalAct);
    if let Some(refusal) = state.outcome_refusal(now_ms, draft.record()) {
        return Err(if is_act && refusal == RefusalKind::OutcomeFalse {
            false_act_error()
        } else {
            outcome_error(refusal)
        });
    }
    warn_of_evidence(draft, state, session);
    // An act's review has this warning.
    if !is_act && state.statement_status(now_ms, draft.record()) == Some(StatementStatus::Unconfirmed) {
        session.print_notice(&format!(
            "tamga: {}",
            session.language().say("WARNING: the calculation does not confirm this act")
        ));
    }
    Ok(())
}

/// Prints the evidence against the figures that a draft seals, sums or confirms.
pub(crate) fn warn_of_evidence(draft: &Draft, state: &State, session: &Session) {
    for warning in signer_warnings(state, draft.record(), SystemClock.now_ms(), session.language()) {
        session.print_notice(&format!("tamga: {warning}"));
    }
}

/// Reports why an outcome cannot be stated or audited.
pub fn outcome_error(refusal: RefusalKind) -> Failure {
    localized_error("cli.outcome_refused", |language| format!("{} ({refusal})", language.say(refusal.text())))
}

/// Reports an act that differs from the calculation, and says who may sign one.
fn false_act_error() -> Failure {
    const REFUSAL: RefusalKind = RefusalKind::OutcomeFalse;
    localized_error("cli.outcome_refused", |language| {
        let advice = language.say("If the law gives this outcome, the commission and a quorum must sign it together.");
        format!("{} ({REFUSAL}) {advice}", language.say(REFUSAL.text()))
    })
}
