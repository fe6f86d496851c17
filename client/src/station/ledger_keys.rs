//! Looks up key registrations and revocations in the ledger without auditing it.
//!
//! Every record that is acted on is proven against a cosigned checkpoint, so a source cannot invent a key or a
//! revocation. It can withhold one, as it can by serving an old checkpoint, so the registry reads every node.

use crate::verify::{Opened, VerifyError, prove};
use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::sync::{Arc, Mutex, PoisonError};
use tamga_ledger::entry::Entry;
use tamga_ledger::ids::{KeyId, PublicKey};
use tamga_ledger::kinds::{Body as _, HolderClass, KeyRegistration, KeyRevocation, Kind};
use tamga_ledger::submission::record_of;
use tamga_ledger::tree::{LeafIndex, TILE_WIDTH};

/// The keys that the ledger is known to have revoked. Clones share one set, which only grows.
#[derive(Debug, Clone, Default)]
pub struct RevokedKeys(Arc<Mutex<BTreeSet<KeyId>>>);

impl RevokedKeys {
    /// Whether this key is known to be revoked.
    #[must_use]
    pub fn contains(&self, key: &KeyId) -> bool {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).contains(key)
    }

    /// Adds the revocations from leaf `from` up to the source's checkpoint, and returns the leaf to continue from. Keep
    /// that position for each source separately, or one source could make you skip what it has withheld. `progress`
    /// receives the number of entries covered and their total.
    ///
    /// # Errors
    /// [`VerifyError`], if the source cannot be read or a proof fails.
    pub fn update(&self, opened: &Opened<'_>, from: u64, progress: impl FnMut(u64, u64)) -> Result<u64, VerifyError> {
        let new_keys = |body: &[u8]| {
            let keys = KeyRevocation::from_bytes(body).ok()?.keys;
            keys.iter().any(|key| !self.contains(key)).then_some(keys)
        };
        let add = |keys| {
            self.0.lock().unwrap_or_else(PoisonError::into_inner).extend(keys);
            ControlFlow::Continue(())
        };
        visit_accepted(opened, Kind::KeyRevocation, from, new_keys, add, progress)?;
        Ok(from.max(opened.size().get()))
    }
}

/// Whether the commission has registered this key for the registry, and it has neither expired nor been revoked as of
/// the source's checkpoint. `progress` receives the number of entries covered and their total.
///
/// # Errors
/// [`VerifyError`], if the source cannot be read or a proof fails.
pub fn is_registry_key(
    opened: &Opened<'_>,
    key: &PublicKey,
    mut progress: impl FnMut(u64, u64),
) -> Result<bool, VerifyError> {
    let signed_s = opened.checkpoint.cosignatures().iter().map(|cosignature| cosignature.time_s).min();
    let checkpoint_ms = signed_s.unwrap_or(0).saturating_mul(1_000);
    let find_grant =
        |body: &[u8]| KeyRegistration::from_bytes(body).ok()?.grants.into_iter().find(|grant| grant.key == *key);
    let mut grant = None;
    // A key is registered only once.
    let keep = |found| {
        grant = Some(found);
        ControlFlow::Break(())
    };
    visit_accepted(opened, Kind::Key, 0, find_grant, keep, &mut progress)?;
    if !grant.is_some_and(|grant| grant.class == HolderClass::Registry as u8 && checkpoint_ms <= grant.valid_until_ms) {
        return Ok(false);
    }
    let mut is_revoked = false;
    let revokes_key = |body: &[u8]| KeyRevocation::from_bytes(body).ok()?.keys.contains(&key.id()).then_some(());
    let stop = |()| {
        is_revoked = true;
        ControlFlow::Break(())
    };
    visit_accepted(opened, Kind::KeyRevocation, 0, revokes_key, stop, progress)?;
    Ok(!is_revoked)
}

/// Calls `visit` for each accepted record of this kind for which `select` returns a value, after verifying its proof.
///
/// A node lists the records of a kind, so only their bundles are read. A copy or a mirror is read in full.
fn visit_accepted<T>(
    opened: &Opened<'_>,
    kind: Kind,
    from: u64,
    select: impl Fn(&[u8]) -> Option<T>,
    mut visit: impl FnMut(T) -> ControlFlow<()>,
    mut progress: impl FnMut(u64, u64),
) -> Result<(), VerifyError> {
    let select_entry = |entry: &Entry| {
        let record = record_of(entry).filter(|record| record.kind == kind as u16 && entry.verdict.is_accepted())?;
        select(&record.body)
    };
    let size = opened.size().get();
    let mut next = from;
    let mut has_lists = true;
    while next < size {
        let page = if has_lists { opened.files.source().leaves_of_kind(kind, next)? } else { None };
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
                if Entry::from_bytes(&entry).ok().and_then(|entry| select_entry(&entry)).is_some()
                    && let Ok(leaf) = LeafIndex::new(leaf)
                    && let Some(selected) = select_entry(prove(opened, leaf)?.1.entry())
                    && visit(selected).is_break()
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
