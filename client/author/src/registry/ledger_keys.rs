//! Looks up key registrations and revocations in the ledger without auditing it.
//!
//! Every record that is acted on is proven against a cosigned checkpoint, so a source cannot invent a key or a
//! revocation. It can withhold one, as it can by serving an old checkpoint, so the registry reads every node.

use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::sync::{Arc, Mutex, PoisonError};
use tamga_ledger::entry::Entry;
use tamga_ledger::ids::{KeyId, PublicKey};
use tamga_ledger::kinds::{Content, HolderClass, KeyGrant, KeyRegistration, Kind};
use tamga_ledger::record::{Record, Scope};
use tamga_ledger::submission::record_of;
use tamga_ledger::tree::{LeafIndex, TILE_WIDTH};
use tamga_verify::source::LeafPage;
use tamga_verify::verify::{VerifiedSource, VerifyError, definition, prove_entry};

/// A key that a Key record registered, or that the definition carried over from the first round.
#[derive(Debug, Clone, Copy)]
pub struct RegisteredKey {
    /// The public key.
    pub key: PublicKey,
    /// The role of the key's owner.
    pub class: HolderClass,
    /// The place that the key covers.
    pub scope: Scope,
    valid_from_ms: u64,
    valid_until_ms: u64,
}

impl RegisteredKey {
    /// Returns whether this time is within the key's period of validity.
    pub const fn is_valid_at(&self, time_ms: u64) -> bool {
        self.valid_from_ms <= time_ms && time_ms <= self.valid_until_ms
    }
}

/// Returns the keys that an accepted record registers, if any.
pub(crate) fn registered_keys(record: &Record) -> Vec<RegisteredKey> {
    let registration = Content::decode_as::<KeyRegistration>(record);
    let register = |KeyGrant { key, class, scope, valid_from_ms, valid_until_ms, .. }| {
        Some(RegisteredKey { key, class: class.known()?, scope, valid_from_ms, valid_until_ms })
    };
    registration.into_iter().flat_map(|registration| registration.grants).filter_map(register).collect()
}

/// Returns the new keys in an accepted `KeyReplacement` record. Each new key inherits the class, scope and validity
/// period of the key that it replaces. `find` looks up a replaced key by its id.
pub(crate) fn replacement_keys<'k>(
    record: &Record,
    find: impl Fn(&KeyId) -> Option<&'k RegisteredKey>,
) -> Vec<RegisteredKey> {
    let keys = Content::granted_keys(record).into_iter();
    keys.filter_map(|new| Some(RegisteredKey { key: new.key, ..*find(&new.replaces?)? })).collect()
}

/// Returns the keys that the definition carries over from the first round, or `None` if the definition is not complete
/// yet.
pub(crate) fn carried_keys(opened: &VerifiedSource<'_>) -> Result<Option<Vec<RegisteredKey>>, VerifyError> {
    let Some(definition) = definition(opened)? else { return Ok(None) };
    let Some(carried) = definition.carried_keys() else { return Ok(Some(Vec::new())) };
    let keys = carried.keys.iter().map(|key| RegisteredKey {
        key: key.key,
        class: key.class,
        scope: key.scope,
        valid_from_ms: carried.valid_from_ms,
        valid_until_ms: carried.valid_until_ms,
    });
    Ok(Some(keys.collect()))
}

/// The keys that the ledger is known to have revoked. Clones share one set, which only grows.
#[derive(Debug, Clone, Default)]
pub struct RevokedKeys(Arc<Mutex<BTreeSet<KeyId>>>);

impl RevokedKeys {
    /// Whether this key is known to be revoked.
    #[must_use]
    pub fn contains(&self, key: &KeyId) -> bool {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).contains(key)
    }

    /// Adds the key revocations from leaf `from` up to the source's checkpoint, and returns the leaf to continue from.
    /// `progress` receives the number of entries scanned so far and the total.
    ///
    /// Track the returned leaf index separately for each source. Otherwise, if one source withheld a revocation, the
    /// caller would skip past it in every other source too.
    ///
    /// # Errors
    /// [`VerifyError`], if the source cannot be read or a proof fails.
    pub fn update(
        &self,
        opened: &VerifiedSource<'_>,
        from: u64,
        progress: impl FnMut(u64, u64),
    ) -> Result<u64, VerifyError> {
        let new_keys = |record: &Record| {
            let keys = Content::revoked_keys(record);
            keys.iter().any(|key| !self.contains(key)).then_some(keys)
        };
        let add = |keys| {
            self.0.lock().unwrap_or_else(PoisonError::into_inner).extend(keys);
            ControlFlow::Continue(())
        };
        visit_accepted(opened, &[Kind::KeyRevocation, Kind::KeyReplacement], from, new_keys, add, progress)?;
        Ok(from.max(opened.size().get()))
    }
}

/// Returns whether the commission has registered this key as the registry's key. The key must be neither expired nor
/// revoked as of the source's checkpoint. `progress` receives the number of entries scanned so far and the total.
///
/// # Errors
/// [`VerifyError`] if the source cannot be read or a proof fails.
pub fn is_registry_key(
    opened: &VerifiedSource<'_>,
    key: &PublicKey,
    mut progress: impl FnMut(u64, u64),
) -> Result<bool, VerifyError> {
    let signed_s = opened.checkpoint.cosignatures().iter().map(|cosignature| cosignature.time_s).min();
    let checkpoint_ms = signed_s.unwrap_or(0).saturating_mul(1_000);
    let find = |keys: Vec<RegisteredKey>| keys.into_iter().find(|registered| registered.key == *key);
    let mut grant = carried_keys(opened)?.and_then(find);
    if grant.is_none() {
        // A key is registered only once.
        let keep = |found| {
            grant = Some(found);
            ControlFlow::Break(())
        };
        visit_accepted(opened, &[Kind::Key], 0, |record| find(registered_keys(record)), keep, &mut progress)?;
    }
    if !grant.is_some_and(|grant| grant.class == HolderClass::Registry && checkpoint_ms <= grant.valid_until_ms) {
        return Ok(false);
    }
    let mut is_revoked = false;
    let revokes_key = |record: &Record| Content::revoked_keys(record).contains(&key.id()).then_some(());
    let stop = |()| {
        is_revoked = true;
        ControlFlow::Break(())
    };
    visit_accepted(opened, &[Kind::KeyRevocation], 0, revokes_key, stop, progress)?;
    Ok(!is_revoked)
}

/// Applies `select` to each accepted record of the given kinds, and passes any resulting value to `visit`. The record's
/// inclusion in the ledger is verified first.
fn visit_accepted<T>(
    opened: &VerifiedSource<'_>,
    kinds: &[Kind],
    from: u64,
    select: impl Fn(&Record) -> Option<T>,
    mut visit: impl FnMut(T) -> ControlFlow<()>,
    progress: impl FnMut(u64, u64),
) -> Result<(), VerifyError> {
    let prove_and_visit = |leaf: LeafIndex, entry: Vec<u8>, record: &Record| {
        let Some(selected) = select(record) else { return Ok(ControlFlow::Continue(())) };
        prove_entry(opened, leaf, entry)?;
        Ok(visit(selected))
    };
    scan_accepted(opened, kinds, from, prove_and_visit, progress)
}

/// Calls `visit` with the leaf, the entry and the record of each accepted record of these kinds, in order. The entries
/// are unverified, so pass the entry to [`prove_entry`] before acting on it.
///
/// A node can list records by kind, so only the entry bundles that contain them are fetched. A local copy or a mirror
/// has no such lists and is read in full.
pub fn scan_accepted(
    opened: &VerifiedSource<'_>,
    kinds: &[Kind],
    from: u64,
    mut visit: impl FnMut(LeafIndex, Vec<u8>, &Record) -> Result<ControlFlow<()>, VerifyError>,
    mut progress: impl FnMut(u64, u64),
) -> Result<(), VerifyError> {
    let accepted_record = |entry: &[u8]| {
        let entry = Entry::from_bytes(entry).ok().filter(|entry| entry.verdict.is_accepted())?;
        record_of(&entry).filter(|record| kinds.iter().any(|kind| record.is_kind(*kind)))
    };
    let size = opened.size().get();
    let mut next = from;
    let mut has_lists = true;
    while next < size {
        let page = if has_lists { list_leaves(opened, kinds, next)? } else { None };
        has_lists = page.is_some();
        let (leaves, end) = match page {
            Some(page) if page.end > next => (page.leaves, page.end),
            // There is no list, or it lags behind the checkpoint.
            _ => (vec![next], (next / TILE_WIDTH + 1) * TILE_WIDTH),
        };
        let range = next..end.min(size);
        let bundles: BTreeSet<u64> =
            leaves.into_iter().filter(|leaf| range.contains(leaf)).map(|leaf| leaf / TILE_WIDTH).collect();
        for index in bundles {
            let bundle = opened.files.entries(index, opened.size())?;
            if let Some(fault) = bundle.fault {
                return Err(fault.into());
            }
            for (leaf, entry) in (index * TILE_WIDTH..).zip(bundle.entries).filter(|(leaf, _)| range.contains(leaf)) {
                if let Some(record) = accepted_record(&entry)
                    && let Ok(leaf) = LeafIndex::new(leaf)
                    && visit(leaf, entry, &record)?.is_break()
                {
                    return Ok(());
                }
            }
        }
        next = range.end;
        progress(next, size);
    }
    Ok(())
}

/// Fetches one page of leaf indexes for each kind of record, and merges the pages. The merged page's `end` is the
/// lowest `end` among them.
fn list_leaves(opened: &VerifiedSource<'_>, kinds: &[Kind], from: u64) -> Result<Option<LeafPage>, VerifyError> {
    let mut merged = LeafPage { leaves: Vec::new(), end: u64::MAX };
    for kind in kinds {
        let Some(page) = opened.files.source().leaves_of_kind(*kind, from)? else { return Ok(None) };
        merged.leaves.extend(page.leaves);
        merged.end = merged.end.min(page.end);
    }
    Ok(Some(merged))
}
