//! Commands that compare the two rounds of an election: `verify-second-round`, `revocations` and `copy-revocations`.

use super::NAME;
use crate::prepare::election::options::{BothRoundsOptions, CopyRevocationsOptions, VerifySecondRoundOptions};
use crate::support::audit::{require_audit, require_audit_with_earlier};
use crate::support::definition::read_plan;
use crate::support::error::{CliResult, Failure, library_error, usage_error};
use crate::support::options::AuditCacheOptions;
use crate::support::session::Session;
use crate::support::source::{open_source, scratch_space};
use crate::support::submit_all::submit_all;
use serde::Serialize;
use std::collections::BTreeMap;
use tamga_author::author::RecordBuilder;
use tamga_author::election::{Discrepancy, discrepancies, imposed_keys, later_discrepancy};
use tamga_ledger::ids::{KeyId, PublicKey};
use tamga_ledger::irregularities::KeyNote;
use tamga_ledger::kinds::{CarriedRevocation, Content, KeyRevocation};
use tamga_ledger::record::Scope;
use tamga_ledger::submission::record_of;
use tamga_ledger::tree::{LeafIndex, TreeSize};
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_verify::verify::{VerifiedSource, prove};
use tamga_words::{Language, say};

/// The maximum number of discrepancies printed as text. JSON output has all of them.
const SHOWN_MAX: usize = 20;

#[derive(Serialize)]
struct RoundComparison {
    /// The first round's ledger size at the checkpoint that the second round's definition refers to.
    size: u64,
    carried_keys: usize,
    discrepancies: Vec<String>,
    /// Carried keys that were revoked in the first round after the checkpoint on which the second round is based.
    revoked_since: Vec<KeyId>,
    /// Carried keys that organisations gave a station without a majority of its members.
    imposed_keys: Vec<KeyNote>,
}

/// Formats a warning about the imposed keys that carry over, with one line for each. It is empty if there are none.
pub(super) fn format_imposed_keys(notes: &[KeyNote], language: Language) -> String {
    if notes.is_empty() {
        return String::new();
    }
    let warning = language.say(
        "WARNING: organisations gave stations these keys without a majority of the members. In the second round they \
         count as the stations' own, so check who holds them:",
    );
    let line = |KeyNote { station, key, leaf, .. }: &KeyNote| {
        format!("\n  {}", say!(language, "station {station}: key {key}, entry {leaf}", station, key, leaf))
    };
    format!("\n{warning}{}", notes.iter().map(line).collect::<String>())
}

/// Audits the first round and compares a second round's definition with it.
pub(super) fn verify_second_round(arguments: &VerifySecondRoundOptions, session: &Session) -> CliResult {
    let plan = read_plan(NAME, &arguments.definition, session)?;
    let size = plan
        .follows()
        .ok_or_else(|| {
            usage_error!("cli.not_a_second_round", "this definition is not a second round: it has no [follows]")
        })?
        .size;
    let source = open_source(&arguments.place.source, session)?;
    let opened =
        VerifiedSource::open(&*source, &arguments.place.pinned.genesis)?.with_scratch(scratch_space(session.disk()));
    let language = session.language();
    let earlier = Some(TreeSize::new(size).map_err(library_error)?).filter(|size| *size < opened.size());
    let (_, audit) = require_audit_with_earlier(&AuditCacheOptions::default(), earlier, NAME, &opened, session)?;
    if audit.state().size().get() < size {
        return Err(usage_error!(
            "cli.first_round_behind",
            "this source has not reached size {size} of the first round: try another node",
            size
        ));
    }
    let carried = plan.definition().carried_keys().map_or(&[][..], |carried| &carried.keys);
    let is_revoked = |id: &KeyId| audit.state().key(id).is_some_and(|key| key.revoked.is_some_and(|leaf| leaf >= size));
    let at_checkpoint = audit.earlier_state().unwrap_or(audit.state());
    let mut found = discrepancies(&plan, at_checkpoint);
    if !found.iter().any(|one| matches!(one, Discrepancy::Checkpoint | Discrepancy::Candidates)) {
        found.splice(0..0, later_discrepancy(at_checkpoint, audit.state(), SystemClock.now_ms()));
    }
    let imposed = plan.definition().carried_keys().map(|carried| imposed_keys(at_checkpoint, carried));
    let content = RoundComparison {
        size,
        carried_keys: carried.len(),
        discrepancies: found.iter().map(ToString::to_string).collect(),
        revoked_since: carried.iter().map(|key| key.key.id()).filter(is_revoked).collect(),
        imposed_keys: imposed.unwrap_or_default(),
    };
    if !found.is_empty() {
        return Err(session.report_refutation(NAME, &content, || {
            let lines: Vec<String> =
                content.discrepancies.iter().take(SHOWN_MAX).map(|one| language.translate_error(one)).collect();
            say!(
                language,
                "{lines}\nDO NOT SIGN. Discrepancies: {total}",
                lines = lines.join("\n"),
                total = found.len()
            )
        }));
    }
    session.print_verified(NAME, &content, || {
        let keys = carried.len();
        let mut text =
            say!(language, "The definition agrees with your audit of the first round. Keys carried over: {keys}", keys);
        if !content.revoked_since.is_empty() {
            text += &say!(
                language,
                "\nCarried keys revoked since then: {keys}. After founding the election, run tamga election \
                 copy-revocations",
                keys = content.revoked_since.len()
            );
        }
        text + &format_imposed_keys(&content.imposed_keys, language)
    });
    Ok(())
}

/// A key that is revoked in the first round but not in the second.
#[derive(Serialize)]
struct UncopiedRevocation {
    key: KeyId,
    /// The leaf index of the key's revocation in the first round's ledger.
    leaf: u64,
}

/// Audits both rounds and finds the first round's key revocations that have not been copied to the second round. Passes
/// both ledgers and those revocations to the callback `then`.
fn with_uncopied(
    arguments: &BothRoundsOptions,
    session: &Session,
    then: impl FnOnce(&VerifiedSource<'_>, &VerifiedSource<'_>, Vec<UncopiedRevocation>) -> CliResult,
) -> CliResult {
    let second_source = open_source(&arguments.place.source, session)?;
    let second = VerifiedSource::open(&*second_source, &arguments.place.pinned.genesis)?
        .with_scratch(scratch_space(session.disk()));
    let (_, second_state) = require_audit(NAME, &second, session.language(), session)?;
    let carried = second_state.definition().carried_keys();
    let carried = carried.ok_or_else(|| {
        usage_error!("cli.no_carried_keys", "this election carries no keys over: give the second round first")
    })?;
    let first_source = open_source(&arguments.first_round, session)?;
    let first = VerifiedSource::open(&*first_source, &carried.election)?.with_scratch(scratch_space(session.disk()));
    let (_, first_state) = require_audit(NAME, &first, session.language(), session)?;
    let uncopied = second_state.uncopied_revocations(&first_state);
    then(&first, &second, uncopied.into_iter().map(|(key, leaf)| UncopiedRevocation { key, leaf }).collect())
}

/// Lists the first round's key revocations that have not been copied to the second round.
pub(super) fn list_revocations(arguments: &BothRoundsOptions, session: &Session) -> CliResult {
    with_uncopied(arguments, session, |_, _, uncopied| print_uncopied(&uncopied, session))
}

fn print_uncopied(uncopied: &[UncopiedRevocation], session: &Session) -> CliResult {
    #[derive(Serialize)]
    struct RevocationsOutput<'a> {
        uncopied: &'a [UncopiedRevocation],
    }
    let language = session.language();
    let content = RevocationsOutput { uncopied };
    if uncopied.is_empty() {
        session.print_verified(NAME, &content, || {
            language.say("No key revoked in the first round is valid in the second.").to_owned()
        });
        return Ok(());
    }
    Err(session.report_refutation(NAME, &content, || {
        let line = |UncopiedRevocation { key, leaf }: &UncopiedRevocation| {
            say!(
                language,
                "Key {key} was revoked in entry {leaf} of the first round but is valid in the second.\n",
                key,
                leaf
            )
        };
        uncopied.iter().map(line).collect::<String>()
            + language.say("Any organisation can fix this with tamga election copy-revocations.")
    }))
}

/// Submits to the second round every first-round key revocation that has not been copied yet.
pub(super) fn copy_revocations(arguments: &CopyRevocationsOptions, session: &Session) -> CliResult {
    with_uncopied(&arguments.rounds, session, |first, second, uncopied| {
        if uncopied.is_empty() {
            return print_uncopied(&uncopied, session);
        }
        let mut by_leaf: BTreeMap<u64, Vec<KeyId>> = BTreeMap::new();
        uncopied.iter().for_each(|one| by_leaf.entry(one.leaf).or_default().push(one.key));
        let copies = by_leaf.into_iter().map(|(leaf, keys)| build_carried_revocation(first, leaf, keys));
        let copies = copies.collect::<Result<Vec<_>, _>>()?;
        let draft = |builder: &RecordBuilder, organisation: PublicKey| {
            copies.iter().map(|copy| builder.draft(Scope::Election, &[organisation], copy)).collect()
        };
        submit_all(NAME, second, &arguments.submit, draft, session)
    })
}

/// Builds a second-round record that copies the key revocation at `leaf` of the first round. `keys` must be sorted.
fn build_carried_revocation(
    first: &VerifiedSource<'_>,
    leaf: u64,
    keys: Vec<KeyId>,
) -> Result<CarriedRevocation, Failure> {
    let (receipt, verified) = prove(first, LeafIndex::new(leaf).map_err(library_error)?)?;
    let revocation = record_of(verified.entry()).as_ref().and_then(Content::revocation);
    // The audit found a revocation at this leaf. If there were none, the rules would reject the reason 0.
    let reason = revocation.map(|revocation| revocation.reason).unwrap_or_default();
    Ok(CarriedRevocation {
        revocation: KeyRevocation { keys, reason },
        genesis: first.genesis.clone(),
        history: first.history.to_bytes(),
        receipt: receipt.to_bytes(),
    })
}
