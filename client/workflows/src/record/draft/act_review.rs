//! Reports the review of a legal act to the user of a command.

use crate::record::legal_options::ActCommonOptions;
use crate::record::warning::print_warning;
use crate::support::error::{Failure, library_error, localized_error, usage_error};
use crate::support::ledger::record_builder;
use crate::support::session::Session;
use crate::support::signers::require_second_signer;
use tamga_author::author::Draft;
use tamga_author::drafting::{ActRefusal, Cosigners, review};
use tamga_ledger::ids::PublicKey;
use tamga_ledger::kinds::LegalAct;
use tamga_ledger::record::Scope;
use tamga_ledger::state::State;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_verify::verify::VerifiedSource;
use tamga_words::{Language, say};

/// Drafts an act's records and prints the review's warnings. Fails if the review refuses the act.
pub(super) fn build_reviewed_drafts(
    (opened, state): (&VerifiedSource<'_>, &State),
    acts: &[(Scope, LegalAct)],
    (signers, arguments): (&[PublicKey], &ActCommonOptions),
    session: &Session,
) -> Result<Vec<Draft>, Failure> {
    let builder = record_builder(opened);
    let drafts = acts.iter().map(|(scope, act)| builder.legal_act(signers, *scope, act).map_err(library_error));
    let drafts: Vec<Draft> = drafts.collect::<Result<_, _>>()?;
    let now_ms = SystemClock.now_ms();
    // A failure has its text in all three languages.
    let explain = |language: Language| match review(state, &drafts, now_ms, language).refusal {
        Some(ActRefusal::Rejected(reason) | ActRefusal::NoEffect(reason)) => reason,
        Some(ActRefusal::Repeated(reason)) => {
            say!(language, "{reason} To record this one anyway, add --allow-duplicate.", reason)
        }
        Some(ActRefusal::Signers(_)) | None => String::new(),
    };
    let reviewed = review(state, &drafts, now_ms, session.language());
    match reviewed.refusal {
        Some(ActRefusal::Signers(cosigners)) => return Err(explain_signers(cosigners, signers, opened)),
        Some(ActRefusal::Rejected(_)) => return Err(localized_error("draft.would_be_rejected", explain)),
        Some(ActRefusal::Repeated(_)) if arguments.duplicates.allow_duplicate => {}
        Some(ActRefusal::NoEffect(_) | ActRefusal::Repeated(_)) => {
            return Err(localized_error("draft.act_without_effect", explain));
        }
        None => {}
    }
    reviewed.warnings.iter().for_each(|warning| print_warning(&warning.text, session));
    Ok(drafts)
}

/// Says which signers to add.
fn explain_signers(cosigners: Cosigners, signers: &[PublicKey], opened: &VerifiedSource<'_>) -> Failure {
    match (cosigners, require_second_signer(opened, signers)) {
        (Cosigners::Required, Err(failure)) => failure,
        (Cosigners::Quorum, _) => usage_error!(
            "cli.sum_signers",
            "a quorum of organisations must sign the order for a further sum: add more signers with --by"
        ),
        _ => usage_error!(
            "cli.act_signers",
            "an act must be signed by the commission alone or by a quorum of organisations: add more signers with --by"
        ),
    }
}
