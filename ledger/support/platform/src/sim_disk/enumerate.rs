//! Enumerates the possible crashes in a journal: at each operation and each byte of each write, with all or many of the
//! outcomes for unsynced data.

use std::collections::BTreeSet;
use std::collections::hash_map::DefaultHasher;
use std::fmt;
use std::hash::{Hash, Hasher as _};

use super::SimDisk;
use super::journal::{Journal, Replay};
use super::loss::Loss;

/// Controls how thoroughly crashes are enumerated.
#[derive(Debug, Clone)]
pub struct Plan {
    /// Maximum number of crash points within one write. A small write is interrupted at every byte, and a larger one at
    /// this many evenly spaced points.
    pub cuts_max: usize,
    /// The maximum number of unsynced changes (to sectors, file lengths or names) for which crashes are tested
    /// exhaustively, with every combination of kept and lost changes.
    pub combined_max: u32,
    /// The number of random crash outcomes to try when there are too many unsynced changes (more than `combined_max`)
    /// to try every combination. In half of the outcomes, changes reach the disk in order.
    pub outcomes: u64,
}

impl Default for Plan {
    fn default() -> Self {
        Self { cuts_max: 4_096, combined_max: 5, outcomes: 8 }
    }
}

/// The point at which the machine or process crashed, and what was lost.
#[derive(Debug, Clone, Copy)]
pub struct Crash<'a> {
    /// The number of disk operations that completed before the crash.
    pub operations: usize,
    /// If the crash interrupted a write, the number of its bytes that were written.
    pub bytes: Option<usize>,
    /// How much of the unsynced data survives the crash.
    pub loss: Loss,
    next: Option<&'a super::Operation>,
}

impl fmt::Display for Crash<'_> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "after {} operations", self.operations)?;
        match (self.next, self.bytes) {
            (Some(next), Some(bytes)) => write!(out, " and {bytes} bytes of \"{next}\"")?,
            (Some(next), None) => write!(out, " before \"{next}\"")?,
            (None, _) => {}
        }
        write!(out, ", loss {:?}", self.loss)
    }
}

impl Journal {
    /// Simulates each crash that `plan` selects, and calls `check` with the resulting disk. Returns the number of
    /// calls.
    ///
    /// `promises` lists the journal positions ([`SimDisk::recorded`]) at which the code under test made a guarantee.
    /// Between two such positions, crashes that leave identical disks are checked only once.
    pub fn each_crash(&self, plan: &Plan, promises: &[usize], mut check: impl FnMut(&Crash<'_>, SimDisk)) -> usize {
        let mut replay = self.replay();
        let mut checked = 0;
        let mut seen = BTreeSet::new();
        loop {
            if promises.contains(&replay.done()) {
                seen.clear();
            }
            for (bytes, loss) in outcomes(&replay, plan) {
                let disk = match bytes {
                    None => replay.crash(loss),
                    Some(bytes) => replay.crash_within(bytes, loss),
                };
                if seen.insert(fingerprint(&disk)) {
                    checked += 1;
                    check(&Crash { operations: replay.done(), bytes, loss, next: replay.next() }, disk);
                }
            }
            if !replay.step() {
                return checked;
            }
        }
    }
}

fn outcomes(replay: &Replay<'_>, plan: &Plan) -> Vec<(Option<usize>, Loss)> {
    let mut all = vec![(None, Loss::Nothing), (None, Loss::Everything)];
    let seed = replay.done() as u64 * 1_000;
    if replay.unsynced() <= plan.combined_max {
        all.extend((1..1_u64 << replay.unsynced()).map(|mask| (None, Loss::Chosen(mask))));
    } else {
        all.extend((0..plan.outcomes.div_ceil(2)).map(|add| (None, Loss::Arbitrary(seed + add))));
        all.extend((0..plan.outcomes / 2).map(|add| (None, Loss::Prefix(seed + add))));
    }
    let count = replay.next().map_or(0, |next| next.bytes());
    let cuts = count.saturating_sub(1).min(plan.cuts_max);
    for cut in 1..=cuts {
        let bytes = cut * count / (cuts + 1);
        all.push((Some(bytes), Loss::Nothing));
        // Also simulate a power loss during the write, which may lose this write or earlier unsynced ones.
        if cut % (cuts / 4).max(1) == 0 {
            all.push((Some(bytes), Loss::Arbitrary(seed + 500 + cut as u64)));
        }
    }
    all
}

/// Hashes everything that a reader could observe, either now or after a power cut.
fn fingerprint(disk: &SimDisk) -> u64 {
    let state = disk.state();
    let mut hasher = DefaultHasher::new();
    for folder in state.volume.folders.values() {
        (&folder.path, folder.waiting.len()).hash(&mut hasher);
        for (name, ino) in &folder.live {
            name.hash(&mut hasher);
            if let Some(file) = state.volume.files.get(ino) {
                (&file.live, file.waiting.len()).hash(&mut hasher);
                if !file.waiting.is_empty() {
                    file.durable.hash(&mut hasher);
                }
            }
        }
    }
    hasher.finish()
}
