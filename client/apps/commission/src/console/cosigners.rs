//! Chooses the key with which each organisation signs a draft.
//!
//! A record lists its signers' keys, so the choice is made when it is drafted. Forms only name organisations. Each
//! cosigner is asked for its newest daily key, and for its record key only if the draft needs that.

use tamga_author::author::{AuthorError, Draft};
use tamga_ledger::ids::KeyId;
use tamga_ledger::kinds::{Body as _, Content, Delegation, Kind};
use tamga_ledger::record::Record;
use tamga_ledger::state::{KeyEntry, State};

/// Returns the drafts with each organisation's best key. With `needs_any_one`, each cosigner gets its own version.
pub(super) fn address_drafts(
    state: &State,
    drafts: &[Draft],
    needs_any_one: bool,
) -> Result<Vec<Vec<Draft>>, AuthorError> {
    let Some(first) = drafts.first().map(Draft::record) else { return Ok(Vec::new()) };
    let named = first.author_key().ok_or(AuthorError::MixedSet)?;
    if drafts.iter().any(|draft| draft.record().signers != first.signers) {
        return Err(AuthorError::MixedSet);
    }
    let may_sign = |key: &KeyEntry| drafts.iter().all(|draft| may_be_delegated(state, key, draft.record()));
    let record_key = |key: &KeyId| Some(state.nodes().organisation(state.organisation_of(key)?)?.record_key.id());
    let daily_key = |key: &KeyId| {
        let organisation = state.organisation_of(key)?;
        let own = state.delegated_keys().filter(|(_, entry, rights)| {
            rights.organisation == organisation && entry.is_daily() && entry.revoked.is_none() && may_sign(entry)
        });
        own.max_by_key(|(_, entry, _)| entry.leaf).map(|(id, ..)| *id)
    };
    let needs_record_key = state.key(&named).is_some_and(|key| key.delegation().is_some() && !may_sign(key));
    let author = record_key(&named).filter(|_| needs_record_key).unwrap_or(named);
    let others = first.signers.iter().filter(|key| **key != named);
    let others: Vec<KeyId> = others.map(|key| daily_key(key).or_else(|| record_key(key)).unwrap_or(*key)).collect();
    let groups: Vec<&[KeyId]> =
        if needs_any_one && others.len() > 1 { others.chunks(1).collect() } else { vec![&others] };
    let address = |cosigners: &[KeyId]| drafts.iter().map(|draft| with_signers(draft, author, cosigners)).collect();
    groups.into_iter().map(address).collect()
}

/// Returns whether the delegated `key` may sign `record`. Only a record key registers and revokes delegated keys.
fn may_be_delegated(state: &State, key: &KeyEntry, record: &Record) -> bool {
    let is_delegation = record.is_kind(Kind::Key) && record.kind_version == Delegation::VERSION;
    let is_delegated = |id: &KeyId| state.key(id).is_some_and(|revoked| revoked.delegation().is_some());
    let revokes_delegated = Content::revocation(record).is_some_and(|body| body.keys.iter().any(is_delegated));
    key.kinds.contains(&record.kind) && !is_delegation && !revokes_delegated
}

fn with_signers(draft: &Draft, author: KeyId, cosigners: &[KeyId]) -> Result<Draft, AuthorError> {
    let mut signers = [&[author], cosigners].concat();
    signers.sort_unstable();
    let position = signers.partition_point(|key| *key < author) as u32;
    let record = Record { signers, author: position, ..draft.record().clone() };
    Draft::from_parts(&record.to_bytes(), draft.confidential().to_vec())
}
