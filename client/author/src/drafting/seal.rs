//! Drafts stage seals from an audited state, and explains what prevents one.

use super::DraftError;
use super::error::abbreviate;
use crate::author::{
    AuthorError, Draft, Lack, RecordBuilder, archive_seal, results_seal, roll_seal, time_in_words, voting_seal_of_units,
};
use tamga_labels::places::{list_stations, list_units};
use tamga_labels::records::stage_word;
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::{Digest, PublicKey};
use tamga_ledger::kinds::Stage;
use tamga_ledger::record::Scope;
use tamga_ledger::state::State;
use tamga_ledger::tally::results_digest;
use tamga_words::{Language, say};

/// Drafts a stage's seal over `state`, which must be the audited state at a published checkpoint.
///
/// A Voting seal needs `admitted_root`, which only a node knows. Draft it with `None` first, and get the root by
/// passing that draft to [`preview_draft`](super::preview_draft).
///
/// # Errors
/// Fails in the same cases as [`RecordBuilder::draft`].
pub fn draft_stage_seal(
    builder: &RecordBuilder,
    state: &State,
    stage: Stage,
    signers: &[PublicKey],
    admitted_root: Option<Digest>,
    now_ms: u64,
) -> Result<Draft, AuthorError> {
    let head = state.head();
    let root = admitted_root.unwrap_or(Digest([0; 32]));
    let seal = match stage {
        Stage::Roll => roll_seal(&head),
        Stage::Voting => {
            let seal = voting_seal_of_units(&head, root, state.never_opened().collect());
            return builder.draft(Scope::Election, signers, &seal);
        }
        Stage::Results => results_seal(&head, results_digest(state, now_ms)),
        Stage::Archive => archive_seal(&head),
    };
    builder.draft(Scope::Election, signers, &seal)?.with_claim(state, now_ms)
}

/// Checks that these `signers` may seal a stage at `now_ms`. Use [`lacking`](crate::author::lacking)
/// to check for missing records.
///
/// # Errors
/// Fails for the Roll seal if the holders are not ready. Fails for a later seal if the `commission` is not among the
/// signers and its deadline has not passed yet.
pub fn check_seal_allowed(
    state: &State,
    stage: Stage,
    signers: &[PublicKey],
    commission: &[PublicKey],
    now_ms: u64,
) -> Result<(), DraftError> {
    if stage == Stage::Roll {
        return if state.definition().is_protocols_only() { Ok(()) } else { check_holders_ready(state) };
    }
    let has_commission = commission.iter().all(|key| signers.contains(key));
    let deadline_ms = state.commission_deadline_ms(stage, now_ms);
    if !has_commission && now_ms < deadline_ms { Err(DraftError::QuorumTooEarly { deadline_ms }) } else { Ok(()) }
}

fn check_holders_ready(state: &State) -> Result<(), DraftError> {
    let holders = state.holders().ok_or(DraftError::HoldersMissing)?;
    let untested = state.untested_holders();
    let numbered = holders.holders.iter().zip(1..).filter(|(_, number)| untested.contains(number));
    let organisations: Vec<String> = numbered.map(|(holder, _)| holder.organisation.clone()).collect();
    if organisations.is_empty() { Ok(()) } else { Err(DraftError::HoldersUntested { organisations }) }
}

/// Describes an unmet prerequisite for sealing a stage.
#[must_use]
pub fn describe_prerequisite(definition: &Definition, lack: &Lack, language: Language) -> String {
    match lack {
        Lack::Stage { due } => {
            let seal = language.say(stage_word(*due, Language::En));
            say!(language, "the {seal} must come first", seal)
        }
        Lack::RollParts { stations } => {
            let what = language.say("stations with an incomplete roll").to_owned();
            format!("{what}: {}", list_stations(definition, stations))
        }
        Lack::Hours { until_ms } => {
            format!("{} {}", say!(language, "seal" => "polls are open until"), time_in_words(*until_ms))
        }
        Lack::Open { units } => {
            format!("{}: {}", language.say("units that are not closed").to_owned(), list_units(definition, units))
        }
        Lack::LastBatch { units } => {
            let what = language.say("units without their last batch of ballots").to_owned();
            format!("{what}: {}", list_units(definition, units))
        }
        Lack::NoRoll { stations } => {
            let what = language.say("stations without a roll, whose voters could not vote").to_owned();
            format!("{what}: {}", list_stations(definition, stations))
        }
        Lack::NeverOpened { units } => {
            format!("{}: {}", language.say("units that never opened").to_owned(), list_units(definition, units))
        }
        Lack::Protocols { units } => {
            let what = language.say("units without a hand protocol").to_owned();
            format!("{what}: {}", list_units(definition, units))
        }
        Lack::Recounts { units } => {
            format!("{}: {}", language.say("units awaiting a recount").to_owned(), list_units(definition, units))
        }
        Lack::Totals { constituencies } => {
            let what = language.say("constituencies whose remote ballots have not been opened").to_owned();
            format!("{what}: {}", abbreviate(constituencies))
        }
        Lack::Cases { open } => {
            format!("{}: {open}", language.say("undecided complaints and incidents").to_owned())
        }
    }
}
