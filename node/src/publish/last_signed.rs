//! The last-signed state of a cosigner key: the highest checkpoint that it has ever signed. It is durable
//! before the signature is released.
//!
//! The file has two slots that are written alternately, each with a checksum and a counter. A crash tears at most one
//! slot. The other still holds the previous checkpoint, and the signature for the torn one was never released. The file
//! is created atomically by a rename, with a first slot that says "nothing signed", so a crash can never leave both
//! slots unreadable.
//!
//! Each cosigner key has its own file: `cosigning` for the key that created it, and `cosigning-<key id>` for later
//! keys. If peers have seen a higher signature than the file records, it is adopted before anything is signed
//! (`confirm_last_signed`).
//!
//! Invariant: a key never signs a smaller size, and only signs the same size again with the same text.
//!
//! The slots are at offsets 0 and 4,096, and the intact one with the higher counter counts. Each holds `TAMGACM1`, the
//! counter u64, the key id, the size u64, the BLAKE3 hash of the checkpoint's text, and the CRC-32C of these 72 bytes.
//! Integers are big-endian.

use std::io;
use std::path::Path;
use std::sync::Arc;

use tamga_ledger::ids::{KeyId, PublicKey};
use tamga_ledger::note::Checkpoint;
use tamga_platform::disk::{Disk, DiskFile, Open};
use tamga_platform::planted;

use crate::shared::answer::CoreError;

const MAGIC: &[u8; 8] = b"TAMGACM1";
/// The size of each of the state file's two slots, chosen so that they never share a disk sector.
const SLOT_BYTES: u64 = 4_096;
const RECORD_BYTES: usize = 8 + 8 + 16 + 8 + 32 + 4;

/// A signed checkpoint's tree size, and the hash of its text.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct CheckpointSummary {
    pub(crate) size: u64,
    /// The BLAKE3 hash of the checkpoint's text: its origin, size and both roots.
    text: [u8; 32],
}

impl CheckpointSummary {
    pub(crate) fn new(checkpoint: &Checkpoint) -> Self {
        let text = *blake3::hash(checkpoint.to_string().as_bytes()).as_bytes();
        Self { size: checkpoint.size.get(), text }
    }
}

/// The durable last-signed state of one cosigner key.
#[derive(Debug)]
pub(crate) struct LastSignedState {
    file: Arc<dyn DiskFile>,
    key: KeyId,
    counter: u64,
    signed: Option<CheckpointSummary>,
    floor: u64,
    /// A checkpoint that this key has signed, but that has not been compared with this node's ledger yet. It was either
    /// loaded at startup or reported by a peer.
    unchecked: Option<CheckpointSummary>,
    /// Why this key has stopped signing, if it has.
    silent: Option<String>,
}

/// The result of comparing a key's last-signed state with a peer's checkpoint that carries the key's signature.
#[derive(Debug)]
pub(crate) enum PeerNoteCheck {
    /// The checkpoint that the peer reported is already covered by the key's last-signed state: it is the same
    /// checkpoint or a smaller one.
    Known,
    /// The checkpoint is larger than the one recorded as last signed. The caller must perform this `SlotWrite`, which
    /// saves the checkpoint, before the key signs anything else.
    Higher(SlotWrite),
    /// The checkpoint has the same size as the one recorded as last signed, but a different text.
    Contradicts,
}

/// Why a checkpoint must not be signed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Forbidden {
    #[error("size {asked} is below {signed}, which this key has signed")]
    Smaller { asked: u64, signed: u64 },
    #[error("this key has signed size {0} with other roots")]
    OtherRoots(u64),
    #[error("{0}")]
    Silent(String),
}

impl LastSignedState {
    /// Opens the last-signed state of `key` in a node's folder.
    pub(crate) fn open_for(disk: &dyn Disk, folder: &Path, key: &PublicKey, floor: u64) -> Result<Self, CoreError> {
        let id = key.id();
        let first = folder.join("cosigning");
        let own = folder.join(format!("cosigning-{}", hex::encode(id.0)));
        let io = |action, path: &Path| {
            let path = path.to_owned();
            move |source| CoreError::Io { action, path, source }
        };
        let of_another = match owner(disk, &first).map_err(io("look into", &first))? {
            Some(owner) => owner != id,
            // The first file is damaged or missing, so its owner is unknown. Use the key's own file if there is one.
            // Otherwise `open` handles the first.
            None => !is_absent(disk, &own).map_err(io("look for", &own))?,
        };
        Self::open(disk, if of_another { &own } else { &first }, id, floor)
    }

    /// Opens or creates a last-signed state file. `floor` is the size of the latest checkpoint known to be published.
    /// The key will not sign a smaller one.
    pub(crate) fn open(disk: &dyn Disk, path: &Path, key: KeyId, floor: u64) -> Result<Self, CoreError> {
        let io = |action| move |source| CoreError::Io { action, path: path.to_owned(), source };
        let damaged = |what: &str| CoreError::Damaged { path: path.to_owned(), what: what.to_owned() };
        if is_absent(disk, path).map_err(io("look for"))? {
            if floor > 0 {
                tracing::warn!(path = %path.display(), floor, "the last-signed state is empty although the ledger is not");
            }
            // A crash here leaves either no file or a complete one, and nothing has been signed yet.
            disk.replace(path, &first_bytes(key)).map_err(io("create"))?;
        }
        // The process that created the file may have crashed before the folder was synced. Without this sync, a power
        // loss could remove the file, and with it the record of what the key has signed.
        disk.sync_dir(path.parent().unwrap_or_else(|| Path::new("."))).map_err(io("sync the folder of"))?;
        let file: Arc<dyn DiskFile> = Arc::from(disk.open(path, Open::ReadWrite).map_err(io("open"))?);
        let slots = [read_slot(file.as_ref(), 0), read_slot(file.as_ref(), 1)];
        let slots = [slots[0].as_ref(), slots[1].as_ref()].map(|slot| slot.ok().copied().flatten());
        let Some(newest) = slots.into_iter().flatten().max_by_key(|slot| slot.counter) else {
            return Err(both_slots_unreadable(path));
        };
        if newest.key != key {
            return Err(damaged("the cosigning memory belongs to another cosigner key; keep it with that key"));
        }
        // An earlier process may have written this slot without syncing it. From now on the same text may be signed
        // without another write, so the slot must be made durable here.
        SlotWrite { file: Arc::clone(&file), slot: newest }.perform().map_err(io("write again"))?;
        let signed = (newest.counter > 0).then_some(newest.signed);
        // After a recovery to an earlier size, or a restore from backup, the ledger may not contain what this key has
        // signed. The two are compared before the key signs again.
        Ok(Self { file, key, counter: newest.counter, signed, floor, unchecked: signed, silent: None })
    }

    /// Returns the largest checkpoint size that the key has signed.
    pub(crate) fn size(&self) -> u64 {
        self.signed.map_or(0, |signed| signed.size)
    }

    /// Checks whether a checkpoint may be signed.
    pub(crate) fn check(&self, checkpoint: &Checkpoint) -> Result<(), Forbidden> {
        if let Some(silent) = &self.silent {
            return Err(Forbidden::Silent(silent.clone()));
        }
        let asked = CheckpointSummary::new(checkpoint);
        let lowest = self.size().max(self.floor);
        if asked.size < lowest && !planted::is("cosigns-smaller") {
            return Err(Forbidden::Smaller { asked: asked.size, signed: lowest });
        }
        match self.signed {
            Some(signed) if signed.size == asked.size && signed != asked => Err(Forbidden::OtherRoots(asked.size)),
            _ => Ok(()),
        }
    }

    /// Compares the last-signed state with a checkpoint from a peer that carries this key's signature. If the
    /// checkpoint covers more entries, it becomes the last-signed state.
    pub(crate) fn compare_and_adopt(&mut self, checkpoint: &Checkpoint) -> PeerNoteCheck {
        let shown = CheckpointSummary::new(checkpoint);
        if shown.size < self.size() || self.signed == Some(shown) || shown.size == 0 {
            return PeerNoteCheck::Known;
        }
        if shown.size == self.size() {
            return PeerNoteCheck::Contradicts;
        }
        match self.remember(checkpoint) {
            Some(write) => {
                self.unchecked = Some(shown);
                PeerNoteCheck::Higher(write)
            }
            None => PeerNoteCheck::Known,
        }
    }

    /// Returns a checkpoint that this key signed earlier and that has not been compared with this node's ledger yet.
    pub(crate) const fn unchecked(&self) -> Option<CheckpointSummary> {
        self.unchecked
    }

    /// Records that the last-signed checkpoint has been compared with the ledger and matches it.
    pub(crate) fn mark_checked(&mut self) {
        self.unchecked = None;
    }

    /// Stops this key from signing anything further. It is not compared with the ledger again, so that the
    /// contradiction is reported once.
    pub(crate) fn silence(&mut self, why: String) {
        self.unchecked = None;
        self.silent.get_or_insert(why);
    }

    /// Records `checkpoint` as signed, and returns the write that must be performed before signing it. Returns `None`
    /// if it is already recorded.
    pub(crate) fn remember(&mut self, checkpoint: &Checkpoint) -> Option<SlotWrite> {
        let signed = CheckpointSummary::new(checkpoint);
        if self.signed == Some(signed) {
            return None;
        }
        self.counter += 1;
        self.signed = Some(signed);
        Some(SlotWrite {
            file: Arc::clone(&self.file),
            slot: StateSlot { counter: self.counter, key: self.key, signed },
        })
    }
}

/// Reads the largest checkpoint size that each key has signed, or 0 if it has signed nothing. Works on a stopped node's
/// data folder and does not modify it.
pub(crate) fn cosigned_sizes(
    disk: &dyn Disk,
    folder: &Path,
    keys: &[PublicKey],
) -> Result<Vec<(PublicKey, u64)>, CoreError> {
    let mut sizes = Vec::with_capacity(keys.len());
    for key in keys {
        let own = folder.join(format!("cosigning-{}", hex::encode(key.id().0)));
        let mut highest = 0;
        for path in [folder.join("cosigning"), own] {
            let io = |source| CoreError::Io { action: "read", path: path.clone(), source };
            if is_absent(disk, &path).map_err(io)? {
                continue;
            }
            let file = disk.open(&path, Open::Read).map_err(io)?;
            let slots = [0, 1].map(|slot| read_slot(file.as_ref(), slot).ok().flatten());
            let signed = slots.into_iter().flatten().filter(|slot| slot.key == key.id() && slot.counter > 0);
            highest = signed.map(|slot| slot.signed.size).max().unwrap_or(0).max(highest);
        }
        sizes.push((*key, highest));
    }
    Ok(sizes)
}

/// Checks that every last-signed state in a stopped node's folder can be read. Writes nothing.
pub(crate) fn check_last_signed(disk: &dyn Disk, folder: &Path) -> Result<(), CoreError> {
    let read_error = |path: &Path, source| CoreError::Io { action: "read", path: path.to_owned(), source };
    let is_key_id = |text: &str| text.len() == 32 && text.bytes().all(|byte| byte.is_ascii_hexdigit());
    let names = disk.list(folder).map_err(|source| read_error(folder, source))?;
    for name in names {
        if name != "cosigning" && !name.strip_prefix("cosigning-").is_some_and(is_key_id) {
            continue;
        }
        let path = folder.join(name);
        let absent = is_absent(disk, &path).map_err(|source| read_error(&path, source))?;
        if !absent && owner(disk, &path).map_err(|source| read_error(&path, source))?.is_none() {
            return Err(both_slots_unreadable(&path));
        }
    }
    Ok(())
}

fn both_slots_unreadable(path: &Path) -> CoreError {
    let what = "the record of what this key has cosigned is unreadable: replace this node by one with a new id, which \
                cosigns with the organisation's standby key";
    CoreError::Irreparable { path: path.to_owned(), what: what.to_owned() }
}

/// A pending write to one of the two slots in a last-signed state file.
#[derive(Debug)]
pub(crate) struct SlotWrite {
    file: Arc<dyn DiskFile>,
    slot: StateSlot,
}

impl SlotWrite {
    /// Writes the last-signed state to its slot in the file and syncs it. This call blocks. If it fails, the cosigner
    /// key must not sign anything else.
    pub(crate) fn perform(&self) -> io::Result<()> {
        let offset = (self.slot.counter % 2) * SLOT_BYTES;
        let mut bytes = [0; SLOT_BYTES as usize];
        bytes[..RECORD_BYTES].copy_from_slice(&self.slot.to_bytes());
        self.file.write_all_at(&bytes, offset)?;
        if planted::is("cosigning-not-synced") {
            return Ok(());
        }
        self.file.sync_data()
    }
}

#[derive(Debug, Clone, Copy)]
struct StateSlot {
    counter: u64,
    key: KeyId,
    signed: CheckpointSummary,
}

impl StateSlot {
    fn to_bytes(self) -> [u8; RECORD_BYTES] {
        let mut bytes = [0; RECORD_BYTES];
        bytes[..8].copy_from_slice(MAGIC);
        bytes[8..16].copy_from_slice(&self.counter.to_be_bytes());
        bytes[16..32].copy_from_slice(&self.key.0);
        bytes[32..40].copy_from_slice(&self.signed.size.to_be_bytes());
        bytes[40..72].copy_from_slice(&self.signed.text);
        let checksum = crc32c::crc32c(&bytes[..72]);
        bytes[72..].copy_from_slice(&checksum.to_be_bytes());
        bytes
    }

    fn from_bytes(bytes: &[u8; RECORD_BYTES]) -> Option<Self> {
        let number = |at: usize| u64::from_be_bytes(std::array::from_fn(|i| bytes[at + i]));
        let stated = u32::from_be_bytes([bytes[72], bytes[73], bytes[74], bytes[75]]);
        if &bytes[..8] != MAGIC || crc32c::crc32c(&bytes[..72]) != stated {
            return None;
        }
        let signed = CheckpointSummary { size: number(32), text: std::array::from_fn(|i| bytes[40 + i]) };
        Some(Self { counter: number(8), key: KeyId(std::array::from_fn(|i| bytes[16 + i])), signed })
    }
}

/// Returns whether the state file is missing or empty. Version 0.1 left an empty file for a key that never signed.
fn is_absent(disk: &dyn Disk, path: &Path) -> io::Result<bool> {
    match disk.open(path, Open::Read) {
        Ok(file) => Ok(file.len()? == 0),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(true),
        Err(error) => Err(error),
    }
}

/// Returns the id of the key that a last-signed state file belongs to. Returns `None` if the file is absent or neither
/// of its two slots is readable.
fn owner(disk: &dyn Disk, path: &Path) -> io::Result<Option<KeyId>> {
    if is_absent(disk, path)? {
        return Ok(None);
    }
    let file = disk.open(path, Open::Read)?;
    let slots = [read_slot(file.as_ref(), 0), read_slot(file.as_ref(), 1)];
    Ok(slots.into_iter().filter_map(|slot| slot.ok().flatten()).map(|slot| slot.key).next())
}

/// Returns the contents of a new last-signed state file, which records that the key has signed nothing.
fn first_bytes(key: KeyId) -> Vec<u8> {
    let nothing = StateSlot { counter: 0, key, signed: CheckpointSummary { size: 0, text: [0; 32] } };
    let mut bytes = vec![0; 2 * SLOT_BYTES as usize];
    bytes[..RECORD_BYTES].copy_from_slice(&nothing.to_bytes());
    bytes
}

/// Reads one of the state file's two slots. Returns `None` if it is empty, torn or damaged.
fn read_slot(file: &dyn DiskFile, slot: u64) -> io::Result<Option<StateSlot>> {
    let mut bytes = [0; RECORD_BYTES];
    file.read_exact_at(&mut bytes, slot * SLOT_BYTES)?;
    Ok(StateSlot::from_bytes(&bytes))
}

#[cfg(test)]
mod tests {
    use super::*;
    use tamga_ledger::note::KeyName;
    use tamga_ledger::tree::{Hash, Roots, TreeSize};
    use tamga_platform::disk::MemDisk;
    use tamga_platform::sim_disk::{Plan, SimDisk};

    fn checkpoint(size: u64, root: u8) -> Checkpoint {
        let roots = Roots { sha256: Hash::new([root; 32]), blake3: Hash::new([root; 32]) };
        Checkpoint { origin: KeyName::new("o/1").unwrap(), size: TreeSize::new(size).unwrap(), roots }
    }

    fn open(disk: &MemDisk) -> LastSignedState {
        LastSignedState::open(disk, Path::new("/d/cosigning"), KeyId([1; 16]), 0).unwrap()
    }

    fn sign(state: &mut LastSignedState, checkpoint: &Checkpoint) {
        state.check(checkpoint).unwrap();
        if let Some(write) = state.remember(checkpoint) {
            write.perform().unwrap();
        }
    }

    #[test]
    fn smaller_size_or_different_roots_are_never_signed_even_after_a_power_loss() {
        let disk = MemDisk::default();
        let mut state = open(&disk);
        for size in [3, 5, 9] {
            sign(&mut state, &checkpoint(size, 1));
        }
        disk.power_loss();
        let state = open(&disk);
        assert_eq!(state.size(), 9);
        assert_eq!(state.check(&checkpoint(5, 1)), Err(Forbidden::Smaller { asked: 5, signed: 9 }));
        assert_eq!(state.check(&checkpoint(9, 2)), Err(Forbidden::OtherRoots(9)));
        assert_eq!(state.check(&checkpoint(9, 1)), Ok(()));
        assert_eq!(state.check(&checkpoint(10, 7)), Ok(()));
    }

    #[test]
    fn torn_slot_falls_back_to_the_previous_one() {
        let disk = MemDisk::default();
        let mut state = open(&disk);
        sign(&mut state, &checkpoint(3, 1));
        sign(&mut state, &checkpoint(5, 1));
        // Counter 2 went to slot 0.
        disk.open(Path::new("/d/cosigning"), Open::ReadWrite).unwrap().write_all_at(b"xx", 20).unwrap();
        assert_eq!(open(&disk).size(), 3);
        disk.open(Path::new("/d/cosigning"), Open::ReadWrite).unwrap().write_all_at(b"xx", SLOT_BYTES + 20).unwrap();
        assert!(LastSignedState::open(&disk, Path::new("/d/cosigning"), KeyId([1; 16]), 0).is_err());
    }

    #[test]
    fn last_signed_state_opens_and_is_intact_after_any_crash() {
        let disk = SimDisk::new(1);
        disk.create_dir_all(Path::new("/d")).unwrap();
        disk.record();
        let mut state = LastSignedState::open(&disk, Path::new("/d/cosigning"), KeyId([1; 16]), 0).unwrap();
        // (size, asked at, durable at), in operations of the journal.
        let mut signings = vec![(0, 0, 0)];
        for size in [3, 5, 9, 12] {
            let asked = disk.recorded();
            sign(&mut state, &checkpoint(size, 1));
            signings.push((size, asked, disk.recorded()));
        }
        let promises: Vec<usize> = signings.iter().map(|(.., durable)| *durable).collect();
        let crashes = disk.journal().each_crash(&Plan::default(), &promises, |crash, disk| {
            let state = LastSignedState::open(&disk, Path::new("/d/cosigning"), KeyId([1; 16]), 0);
            let mut state = state.unwrap_or_else(|error| panic!("{crash}: {error}"));
            let durable =
                signings.iter().filter(|(.., durable)| *durable <= crash.operations).map(|(size, ..)| *size).max();
            let asked =
                signings.iter().filter(|(_, asked, _)| *asked <= crash.operations).map(|(size, ..)| *size).max();
            assert!(Some(state.size()) >= durable && Some(state.size()) <= asked, "{crash}: {}", state.size());
            if state.size() > 0 {
                let other = checkpoint(state.size(), 2);
                assert_eq!(state.check(&other), Err(Forbidden::OtherRoots(state.size())), "{crash}");
            }
            sign(&mut state, &checkpoint(20, 1));
            disk.power_loss();
            let state = LastSignedState::open(&disk, Path::new("/d/cosigning"), KeyId([1; 16]), 0).unwrap();
            assert_eq!(state.size(), 20, "{crash}");
        });
        assert!(crashes > 1_000, "{crashes}");
    }

    #[test]
    fn own_signatures_seen_by_peers_are_adopted_before_signing() {
        let disk = MemDisk::default();
        let mut state = open(&disk);
        sign(&mut state, &checkpoint(5, 1));
        assert!(matches!(state.compare_and_adopt(&checkpoint(4, 9)), PeerNoteCheck::Known));
        assert!(matches!(state.compare_and_adopt(&checkpoint(5, 1)), PeerNoteCheck::Known));
        assert!(matches!(state.compare_and_adopt(&checkpoint(5, 2)), PeerNoteCheck::Contradicts));
        let PeerNoteCheck::Higher(write) = state.compare_and_adopt(&checkpoint(9, 1)) else { panic!("it is higher") };
        write.perform().unwrap();
        assert_eq!(state.unchecked(), Some(CheckpointSummary::new(&checkpoint(9, 1))));
        disk.power_loss();
        let mut state = open(&disk);
        assert_eq!(state.check(&checkpoint(8, 1)), Err(Forbidden::Smaller { asked: 8, signed: 9 }));
        assert_eq!(state.check(&checkpoint(9, 2)), Err(Forbidden::OtherRoots(9)));
        state.silence("why".to_owned());
        assert_eq!(state.check(&checkpoint(10, 1)), Err(Forbidden::Silent("why".to_owned())));
    }

    #[test]
    fn each_key_has_its_own_last_signed_state() {
        let disk = MemDisk::default();
        let folder = Path::new("/d");
        let key = |n: u8| tamga_ledger::sign::public_key(&ed25519_dalek::SigningKey::from_bytes(&[n; 32]));
        let open = |n: u8| LastSignedState::open_for(&disk, folder, &key(n), 0).unwrap();
        sign(&mut open(1), &checkpoint(7, 1));
        assert_eq!(open(2).size(), 0);
        sign(&mut open(2), &checkpoint(3, 1));
        assert_eq!((open(1).size(), open(2).size(), open(3).size()), (7, 3, 0));
        // Losing the first key's file does not affect the other keys.
        disk.remove(&folder.join("cosigning")).unwrap();
        assert_eq!(open(2).size(), 3);
    }

    #[test]
    fn last_signed_state_of_another_key_is_rejected() {
        let disk = MemDisk::default();
        sign(&mut open(&disk), &checkpoint(3, 1));
        assert!(LastSignedState::open(&disk, Path::new("/d/cosigning"), KeyId([2; 16]), 0).is_err());
    }
}
