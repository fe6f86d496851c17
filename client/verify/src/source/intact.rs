//! Checks which files from an earlier download are intact, so that they need not be fetched again.

use super::{Resource, Tree, archive_sizes};
use std::collections::BTreeSet;
use std::path::Path;
use tamga_ledger::entry::Entry;
use tamga_ledger::kinds::ConfidentialClass;
use tamga_ledger::note::{UnverifiedCheckpoint, VerifierKey};
use tamga_ledger::submission::confidential_digest;
use tamga_ledger::tree::{
    Sha256Tree, TILE_WIDTH, TileKind, TilePath, TileWidth, TreeHash as _, TreeSize, decode_bundle,
};
use tamga_ledger::trust::Trust;
use tamga_platform::disk::Disk;
use tamga_store::stored_body;

fn read(disk: &dyn Disk, folder: &Path, resource: Resource) -> Option<Vec<u8>> {
    disk.read(&folder.join(resource.to_string()), resource.bytes_max() as u64).ok()
}

/// Returns whether a full bundle's entries match the hashes in its SHA-256 tile.
pub(super) fn entries_match(disk: &dyn Disk, folder: &Path, path: TilePath) -> bool {
    let tile = TilePath::new(TileKind::Hashes(0), path.index(), TileWidth::Full).ok();
    let tile = tile.and_then(|tile| read(disk, folder, Resource::Tile(Tree::Sha256, tile)));
    let Some((bundle, tile)) = read(disk, folder, Resource::Entries(path)).zip(tile) else { return false };
    let Ok(entries) = decode_bundle(&bundle) else { return false };
    let hashes: Vec<u8> = entries.into_iter().flat_map(|entry| Sha256Tree::leaf(entry).to_bytes()).collect();
    hashes == tile
}

/// Returns whether a full entry bundle's confidential bodies match the digests in its records.
pub(super) fn bodies_match(disk: &dyn Disk, folder: &Path, path: TilePath) -> bool {
    let bodies = read(disk, folder, Resource::Confidential(path));
    let Some((bodies, entries)) = bodies.zip(read(disk, folder, Resource::Entries(path))) else { return false };
    let (Ok(bodies), Ok(entries)) = (decode_bundle(&bodies), decode_bundle(&entries)) else { return false };
    let mut pairs = entries.iter().zip(&bodies);
    bodies.len() as u64 == TILE_WIDTH
        && entries.len() == bodies.len()
        && pairs.all(|(entry, body)| body_matches(entry, body))
}

/// Returns whether the confidential bodies match their entries. Empty bodies are skipped, because nodes erase bodies
/// once the ledger is archived.
pub(crate) fn bodies_belong(entries: &[u8], bodies: &[u8]) -> bool {
    let (Ok(bodies), Ok(entries)) = (decode_bundle(bodies), decode_bundle(entries)) else { return false };
    entries.iter().zip(&bodies).all(|(entry, body)| body.is_empty() || body_matches(entry, body))
}

/// Returns whether any confidential body that is present in the `earlier` bundle is empty in the `later` one.
pub(crate) fn bodies_are_erased(earlier: &[u8], later: &[u8]) -> bool {
    let (Ok(earlier), Ok(later)) = (decode_bundle(earlier), decode_bundle(later)) else { return false };
    earlier.iter().zip(&later).any(|(earlier, later)| !earlier.is_empty() && later.is_empty())
}

pub(super) fn body_matches(entry: &[u8], body: &[u8]) -> bool {
    match expected_digest(entry) {
        Some(digest) => digest == confidential_digest(body),
        None => body.is_empty(),
    }
}

/// Returns the digest of this entry's confidential body, or `None` if nodes publish no body for it. For example, they
/// never publish the holders' encrypted shares.
fn expected_digest(entry: &[u8]) -> Option<tamga_ledger::ids::Digest> {
    let (class, digest) = stored_body(&Entry::from_bytes(entry).ok()?)?;
    (class == ConfidentialClass::UntilVotingSeal).then_some(digest)
}

/// Returns the sizes of the archived checkpoints that are intact on disk, and so need not be fetched again. Stops at
/// the first checkpoint that is missing or incomplete.
pub(super) fn intact_checkpoints(disk: &dyn Disk, folder: &Path, trust: &Trust) -> BTreeSet<TreeSize> {
    let index = read(disk, folder, Resource::ArchiveIndex).unwrap_or_default();
    let names = disk.list(&folder.join("checkpoints")).unwrap_or_default();
    let size = |name: &String| name.parse().ok().and_then(|size| TreeSize::new(size).ok());
    let known = names.iter().filter_map(size).chain(archive_sizes(&index).unwrap_or_default());
    let is_whole = |size: &TreeSize| {
        let note = read(disk, folder, Resource::Archived(*size));
        note.is_some_and(|note| has_signatures(&note, *size, trust))
    };
    known.collect::<BTreeSet<_>>().into_iter().take_while(is_whole).collect()
}

/// Returns whether a checkpoint has the signature lines that the trust policy requires. The signatures themselves are
/// verified later, by the audit.
fn has_signatures(note: &[u8], size: TreeSize, trust: &Trust) -> bool {
    let Ok(note) = UnverifiedCheckpoint::from_bytes(note) else { return false };
    let policy = trust.policy_at(size);
    let has = |key: &&VerifierKey| note.note().signatures().iter().any(|line| line.claims(key));
    let logged = policy.logs().iter().any(|log| has(&&log.key));
    note.claimed().size == size && logged && policy.evaluate(policy.keys().filter(has)).satisfied
}

/// Adds late signatures from `new` to the published checkpoint `old`. Late signatures may come from witnesses or from
/// other nodes' log keys.
///
/// Returns `None` if `new` adds nothing. Invalid signatures by keys in the trust policy are dropped. If `old` is
/// damaged, returns `new`.
pub(crate) fn merge_signatures(old: &[u8], new: &[u8], trust: &Trust) -> Option<Vec<u8>> {
    let mut late = UnverifiedCheckpoint::from_bytes(new).ok()?;
    let Ok(mut note) = UnverifiedCheckpoint::from_bytes(old) else { return Some(new.to_vec()) };
    let policy = trust.policy_at(late.claimed().size);
    [&mut note, &mut late].into_iter().for_each(|note| note.drop_bad_signatures(policy));
    let before = note.note().signatures().len();
    if note.merge(late.note()).is_err() {
        return trust.verify_checkpoint(old).is_err().then(|| new.to_vec());
    }
    (note.note().signatures().len() > before).then(|| note.note().to_string().into_bytes())
}
