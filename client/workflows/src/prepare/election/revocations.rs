//! `tamga election revocations` and `copy-revocations`: keeps a key that a ledger revokes from staying valid in its
//! successor.

use super::NAME;
use crate::prepare::election::options::{BothRoundsOptions, CopyRevocationsOptions};
use crate::support::audit::require_any_audit;
use crate::support::error::{CliResult, Failure, library_error, usage_error};
use crate::support::session::Session;
use crate::support::source::{open_source, scratch_space};
use crate::support::submit_all::submit_all;
use serde::Serialize;
use std::collections::BTreeMap;
use tamga_author::author::RecordBuilder;
use tamga_ledger::ids::{KeyId, PublicKey};
use tamga_ledger::kinds::{CarriedRevocation, Content, KeyRevocation};
use tamga_ledger::record::Scope;
use tamga_ledger::submission::record_of;
use tamga_ledger::tree::LeafIndex;
use tamga_verify::verify::{VerifiedSource, prove};
use tamga_words::say;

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
    let second_state = require_any_audit(NAME, &second, session)?.into_state();
    let carried = second_state.definition().carried_keys();
    let carried = carried.ok_or_else(|| {
        usage_error!("cli.no_carried_keys", "this election carries no keys over: give the second round first")
    })?;
    let first_source = open_source(&arguments.first_round, session)?;
    let first = VerifiedSource::open(&*first_source, &carried.election)?.with_scratch(scratch_space(session.disk()));
    let first_state = require_any_audit(NAME, &first, session)?.into_state();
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
        let uncopied: Vec<(KeyId, u64)> = uncopied.iter().map(|one| (one.key, one.leaf)).collect();
        let copies = build_carried_revocations(first, &uncopied)?;
        let draft = |builder: &RecordBuilder, organisation: PublicKey| {
            copies.iter().map(|copy| builder.draft(Scope::Election, &[organisation], copy)).collect()
        };
        submit_all(NAME, second, &arguments.submit, draft, session)
    })
}

/// Builds the records that copy revocations, given each key in ascending order with its leaf in the earlier ledger.
pub(super) fn build_carried_revocations(
    first: &VerifiedSource<'_>,
    uncopied: &[(KeyId, u64)],
) -> Result<Vec<CarriedRevocation>, Failure> {
    let mut by_leaf: BTreeMap<u64, Vec<KeyId>> = BTreeMap::new();
    uncopied.iter().for_each(|(key, leaf)| by_leaf.entry(*leaf).or_default().push(*key));
    by_leaf.into_iter().map(|(leaf, keys)| build_carried_revocation(first, leaf, keys)).collect()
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
