//! Drafts stage seals. Their content is computed from the audited ledger, and missing prerequisites are reported before
//! anyone signs.
//!
//! | seal | content | source |
//! |---|---|---|
//! | all | the size and roots of the published checkpoint | the ledger source |
//! | Voting | the root over admitted voters | a node, only for the commission's key and once nothing else is missing |
//! | Voting, rules version 2 | the units that never opened | the audited ledger |
//! | Results | the digest of the tally | the audited ledger |

use crate::support::audit::require_audit;
use crate::support::confirm::confirm;
use crate::support::error::{Failure, draft_error, library_error, localized_error, usage_error};
use crate::support::labels::{abbreviate_list, describe_surviving_copy};
use crate::support::ledger::record_builder;
use crate::support::output::Output;
use crate::support::preview::{describe_objection, preview_or_warn};
use crate::support::signers::{commission_names, organisation_record_keys, require_second_signer};
use std::thread::sleep;
use std::time::Duration;
use tamga_client::author::{
    Draft, Lack, archive_seal, lacking, results_seal, roll_seal, sealed_in_words, stage_word, time_in_words,
    voting_seal, voting_seal_of_units,
};
use tamga_client::drafting::check_seal_allowed;
use tamga_client::report::surviving_copies;
use tamga_client::verify::VerifiedSource;
use tamga_keys::Key;
use tamga_ledger::ids::{Digest, PublicKey};
use tamga_ledger::kinds::Stage;
use tamga_ledger::record::Scope;
use tamga_ledger::state::State;
use tamga_ledger::tally::results_digest;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_words::{Language, say};

/// How many seconds to wait for the nodes' admission tables when drafting a Voting seal.
const ADMISSIONS_WAIT_S: u32 = 20;

/// Drafts a stage's seal. Fails if the seal already exists or a prerequisite is missing.
pub(super) fn draft_seal(
    stage: Stage,
    keys: &[PublicKey],
    key: Option<&Key>,
    yes: bool,
    opened: &VerifiedSource<'_>,
    output: &Output,
) -> Result<Draft, Failure> {
    let language = output.language();
    // Check this before spending minutes on an audit.
    if stage == Stage::Voting && key.is_none() {
        return Err(usage_error!(
            "cli.commission_key_missing",
            "a node tells the root over admitted voters to the commission's key only: give its record.key with \
             --reserve-with"
        ));
    }
    if matches!(stage, Stage::Results | Stage::Archive) {
        require_second_signer(opened, keys)?;
    }
    let (_, state) = require_audit("day", opened, Language::En, output)?;
    if let Some(leaf) = state.seal(stage) {
        return Err(localized_error("cli.seal_exists", |language| {
            say!(
                language,
                "the {seal} is there already, leaf {leaf}",
                seal = language.localize(stage_word(stage, Language::En)),
                leaf
            )
        }));
    }
    let now_ms = SystemClock.now_ms();
    let commission_keys = organisation_record_keys(opened, &commission_names(opened))?;
    check_seal_allowed(&state, stage, keys, &commission_keys, now_ms).map_err(draft_error)?;
    let (refusing, lost): (Vec<Lack>, Vec<Lack>) = lacking(stage, &state, now_ms).into_iter().partition(Lack::refuses);
    if !refusing.is_empty() {
        return Err(localized_error("cli.seal_prerequisites_missing", |language| {
            let seal = language.localize(stage_word(stage, Language::En));
            let lacking = format_prerequisites(&refusing, language);
            say!(language, "the {seal} cannot be made yet:{lacking}", seal, lacking)
        }));
    }
    let seals_results = matches!(stage, Stage::Results | Stage::Archive);
    let survivors = if seals_results { surviving_copies(state.acts(), now_ms) } else { Vec::new() };
    for survivor in &survivors {
        eprintln!("tamga: {}", describe_surviving_copy(survivor, language));
    }
    if !lost.is_empty() {
        let prefix = language.localize("WARNING: after the seal this can no longer be added");
        eprintln!("tamga: {prefix}:{}", format_prerequisites(&lost, language));
    }
    if !lost.is_empty() || !survivors.is_empty() {
        confirm(yes, language.localize(sealed_in_words(stage, Language::En)), language)?;
    }
    let head = opened.checkpoint.checkpoint().head();
    let builder = record_builder(opened);
    let draft = match stage {
        Stage::Roll => builder.draft(Scope::Election, keys, &roll_seal(&head)),
        Stage::Archive => builder.draft(Scope::Election, keys, &archive_seal(&head)),
        Stage::Results => {
            let tally = results_digest(&state, now_ms);
            builder.draft(Scope::Election, keys, &results_seal(&head, tally))
        }
        Stage::Voting => {
            let with = |root| build_voting_seal(&state, root, keys, opened);
            let probe = with(Digest([0; 32]))?;
            let mut root = fetch_admitted_root(&probe, key, opened, output);
            // The nodes record the admissions by constituency a moment after voting ends, and the seal needs them.
            let retries = if state.units_without_admissions().next().is_some() { ADMISSIONS_WAIT_S } else { 0 };
            for _ in 0..retries {
                if root.is_ok() {
                    break;
                }
                sleep(Duration::from_secs(1));
                root = fetch_admitted_root(&probe, key, opened, output);
            }
            let root = root?;
            return with(root);
        }
    };
    draft.map_err(library_error)
}

fn build_voting_seal(
    state: &State,
    root: Digest,
    keys: &[PublicKey],
    opened: &VerifiedSource<'_>,
) -> Result<Draft, Failure> {
    let head = opened.checkpoint.checkpoint().head();
    let builder = record_builder(opened);
    let draft = if state.rules() >= 2 {
        let units = state.never_opened().collect();
        builder.draft(Scope::Election, keys, &voting_seal_of_units(&head, root, units))
    } else {
        builder.draft(Scope::Election, keys, &voting_seal(&head, root))
    };
    draft.map_err(library_error)
}

/// Asks a node for the Merkle root of all admitted voters. It is taken on trust, because only nodes can compute it
/// before the Voting seal.
fn fetch_admitted_root(
    draft: &Draft,
    key: Option<&Key>,
    opened: &VerifiedSource<'_>,
    output: &Output,
) -> Result<Digest, Failure> {
    let language = output.language();
    let answer = preview_or_warn(opened, draft.record(), 1, key.map(Key::signer), language)?.ok_or_else(|| {
        usage_error!(
            "cli.seal_needs_node",
            "only a node knows the root over admitted voters: give a node's address in place of the copy"
        )
    })?;
    answer.admitted_root.ok_or_else(|| {
        let why = answer.refusal.as_ref();
        localized_error("cli.admitted_root_withheld", |language| {
            let text = why.map_or("", |refusal| describe_objection(refusal, language));
            say!(language, "the node does not tell the root over admitted voters. {text}", text)
        })
    })
}

fn format_prerequisites(lacks: &[Lack], language: Language) -> String {
    lacks.iter().map(|lack| format!("\n  {}", describe_prerequisite(lack, language))).collect()
}

fn describe_prerequisite(lack: &Lack, language: Language) -> String {
    match lack {
        Lack::Stage { due } => {
            let seal = language.localize(stage_word(*due, Language::En));
            say!(language, "the {seal} comes first", seal)
        }
        Lack::RollParts { stations } => {
            let what = language.localize("stations whose roll lacks parts").to_owned();
            format!("{what}: {}", abbreviate_list(stations))
        }
        Lack::Hours { until_ms } => {
            format!("{} {}", language.say_as("seal", "voting goes on until").to_owned(), time_in_words(*until_ms))
        }
        Lack::Open { units } => {
            format!("{}: {}", language.say("units that are not closed").to_owned(), abbreviate_list(units))
        }
        Lack::LastBatch { units } => {
            let what = language.say("units without their last batch of ballots").to_owned();
            format!("{what}: {}", abbreviate_list(units))
        }
        Lack::NoRoll { stations } => {
            let what = language.say("stations without a roll, whose voters could not vote").to_owned();
            format!("{what}: {}", abbreviate_list(stations))
        }
        Lack::NeverOpened { units } => {
            format!("{}: {}", language.say("units that never opened").to_owned(), abbreviate_list(units))
        }
        Lack::Protocols { units } => {
            let what = language.localize("units without a protocol of the count by hand").to_owned();
            format!("{what}: {}", abbreviate_list(units))
        }
        Lack::Recounts { units } => {
            format!("{}: {}", language.localize("units that wait for a recount").to_owned(), abbreviate_list(units))
        }
        Lack::Totals { constituencies } => {
            let what = language.localize("constituencies whose votes cast elsewhere are not opened").to_owned();
            format!("{what}: {}", abbreviate_list(constituencies))
        }
        Lack::Cases { open } => {
            format!("{}: {open}", language.say("undecided complaints and incidents").to_owned())
        }
    }
}
