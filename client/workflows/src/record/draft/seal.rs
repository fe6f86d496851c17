//! Drafts stage seals. Their content is computed from the audited ledger, and missing prerequisites are reported before
//! anyone signs.
//!
//! | seal | content | source |
//! |---|---|---|
//! | all | the size and roots of the published checkpoint | the ledger source |
//! | Voting | the root over admitted voters | a node, only for the commission's key and once nothing else is missing |
//! | Voting | the units that never opened | the audited ledger |
//! | Results | the digest of the tally | the audited ledger |

use crate::record::ruin::{find_ruin_by_seal, ruin_error};
use crate::record::warning::print_warning;
use crate::support::audit::require_audit;
use crate::support::confirm::confirm;
use crate::support::error::{Failure, draft_error, library_error, localized_error, usage_error};
use crate::support::labels::describe_surviving_copy;
use crate::support::ledger::record_builder;
use crate::support::preview::{describe_objection, preview_or_warn};
use crate::support::session::Session;
use crate::support::signers::{commission_names, organisation_record_keys, require_second_signer};
use crate::warnings::{admission_refusal, describe_admission_refusal, seal_warnings};
use std::thread::sleep;
use std::time::Duration;
use tamga_author::author::{Draft, Lack, lacking};
use tamga_author::drafting::{check_seal_allowed, describe_prerequisite, draft_stage_seal};
use tamga_keys::Key;
use tamga_labels::records::{sealed_in_words, stage_word};
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::{Digest, PublicKey};
use tamga_ledger::kinds::Stage;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_verify::act_copies::surviving_copies;
use tamga_verify::verify::VerifiedSource;
use tamga_words::{Language, say};

/// How many seconds to wait for the nodes' admission tables when drafting a Voting seal.
const ADMISSIONS_WAIT_S: u32 = 20;

/// Drafts a stage's seal. Fails if the seal already exists, a prerequisite is missing, or it would ruin the election.
pub(super) fn draft_seal(
    stage: Stage,
    keys: &[PublicKey],
    key: Option<&Key>,
    yes: bool,
    opened: &VerifiedSource<'_>,
    session: &Session,
) -> Result<Draft, Failure> {
    let language = session.language();
    // Check this before spending minutes on an audit.
    if stage == Stage::Voting && key.is_none() {
        return Err(usage_error!(
            "cli.commission_key_missing",
            "a node gives the root hash of admitted voters only to the commission: pass its record.key with \
             --reserve-with"
        ));
    }
    if matches!(stage, Stage::Results | Stage::Archive) {
        require_second_signer(opened, keys)?;
    }
    let (_, state) = require_audit("day", opened, Language::En, session)?;
    if let Some(leaf) = state.seal(stage) {
        return Err(localized_error("cli.seal_exists", |language| {
            say!(
                language,
                "the {seal} is already recorded in entry {leaf}",
                seal = language.say(stage_word(stage, Language::En)),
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
            let seal = language.say(stage_word(stage, Language::En));
            let lacking = format_prerequisites(state.definition(), &refusing, language);
            say!(language, "the {seal} cannot be recorded yet:{lacking}", seal, lacking)
        }));
    }
    let seals_results = matches!(stage, Stage::Results | Stage::Archive);
    let survivors = if seals_results { surviving_copies(state.acts(), now_ms) } else { Vec::new() };
    for survivor in &survivors {
        session.print_notice(&format!("tamga: {}", describe_surviving_copy(survivor, language)));
    }
    for warning in seal_warnings(&state, stage, now_ms, language) {
        print_warning(&warning, session);
    }
    if !lost.is_empty() {
        let prefix = language.say("WARNING: these cannot be added after the seal");
        session.print_notice(&format!("tamga: {prefix}:{}", format_prerequisites(state.definition(), &lost, language)));
    }
    if let Some(ruin) = find_ruin_by_seal(&state, stage, now_ms) {
        return Err(ruin_error(ruin));
    }
    if !lost.is_empty() || !survivors.is_empty() {
        confirm(yes, language.say(sealed_in_words(stage, Language::En)), session)?;
    }
    let builder = record_builder(opened);
    let with_root = |root| draft_stage_seal(&builder, &state, stage, keys, root, now_ms).map_err(library_error);
    let probe = with_root(None)?;
    if stage != Stage::Voting {
        if let Some(refusal) = admission_refusal(&state, &probe, now_ms) {
            print_warning(describe_admission_refusal(refusal, language), session);
        }
        return Ok(probe);
    }
    let mut root = fetch_admitted_root(&probe, key, opened, session);
    // The nodes record the admissions by constituency a moment after voting ends, and the seal needs them.
    let retries = if state.units_without_admissions().next().is_some() { ADMISSIONS_WAIT_S } else { 0 };
    for _ in 0..retries {
        if root.is_ok() {
            break;
        }
        sleep(Duration::from_secs(1));
        root = fetch_admitted_root(&probe, key, opened, session);
    }
    with_root(Some(root?))
}

/// Asks a node for the Merkle root of all admitted voters. The node's answer is taken on trust, because only nodes can
/// compute the root before the Voting seal.
fn fetch_admitted_root(
    draft: &Draft,
    key: Option<&Key>,
    opened: &VerifiedSource<'_>,
    session: &Session,
) -> Result<Digest, Failure> {
    let answer = preview_or_warn(opened, draft.record(), 1, key.map(Key::signer), session)?.ok_or_else(|| {
        usage_error!(
            "cli.seal_needs_node",
            "only a node knows the root hash of admitted voters: give a node's address instead of the copy"
        )
    })?;
    answer.admitted_root.ok_or_else(|| {
        let why = answer.refusal.as_ref();
        localized_error("cli.admitted_root_withheld", |language| {
            let text = why.map_or("", |refusal| describe_objection(refusal, language));
            say!(language, "the node did not return the root hash of admitted voters. {text}", text)
        })
    })
}

fn format_prerequisites(definition: &Definition, lacks: &[Lack], language: Language) -> String {
    lacks.iter().map(|lack| format!("\n  {}", describe_prerequisite(definition, lack, language))).collect()
}
