//! Fault injection: the configuration, and counters for the faults injected so far.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::change::{Fate, Ino};
use super::content::SECTOR_BYTES;
use super::volume::Volume;
use crate::entropy::SplitMix;

/// The faults to inject. Probabilities are in parts per million of the relevant operations, and zero means never.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Faults {
    /// The probability that a write reports success although some or all sectors never reach the disk. Reads still
    /// return the data from the page cache until power is lost or [`SimDisk::evict`](super::SimDisk::evict) is called.
    pub lost_writes: u32,
    /// The probability, in parts per million, that a write reports success but lands at the wrong offset or in the
    /// wrong file.
    pub misdirected_writes: u32,
    /// The probability that a write fails, in parts per million. A failed write may still have written some of its
    /// bytes.
    pub failed_writes: u32,
    /// The probability that a sync returns an error. Some pending data then reaches the disk and the rest never will.
    /// As on Linux, a later sync reports success without writing the lost data.
    pub failed_syncs: u32,
    /// The probability that a read hits a bad sector, which stays unreadable until it is written again.
    pub failed_reads: u32,
    /// The probability that one durable bit of a file flips after the file is synced (bit rot).
    pub rot: u32,
    /// Restricts faults to paths under these folders. If the list is empty, faults can occur on any path.
    pub only_below: Vec<PathBuf>,
    /// The simulated latency of disk operations.
    pub delays: Delays,
}

/// The mean latency of operations. Each delay is random, between zero and twice the mean.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Delays {
    /// The mean latency of a read, a write or a change to a directory entry, in microseconds.
    pub operation_us: u64,
    /// The mean latency of syncing a file or folder, in microseconds.
    pub sync_us: u64,
    /// The additional latency per mebibyte written, in microseconds.
    pub mebibyte_us: u64,
    /// The probability that an operation stalls, in parts per million.
    pub stalls: u32,
    /// The duration of a stall, in microseconds.
    pub stall_us: u64,
}

/// Counts of the faults injected so far.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct InjectedFaults {
    /// The number of writes that were partly or wholly lost.
    pub lost_writes: u64,
    /// The number of writes that landed at the wrong offset or in the wrong file.
    pub misdirected_writes: u64,
    /// The number of writes that returned an error.
    pub failed_writes: u64,
    /// The number of syncs that returned an error.
    pub failed_syncs: u64,
    /// The number of reads that returned an error.
    pub failed_reads: u64,
    /// The number of bits that were flipped in synced data to simulate bit rot.
    pub rot: u64,
    /// The number of operations that failed because the disk was full.
    pub full: u64,
    /// The number of operations that stalled.
    pub stalls: u64,
    /// Files whose durable data is silently corrupt or unreadable. If there are any, the disk is damaged.
    pub damaged: BTreeSet<PathBuf>,
}

/// The kind of disk operation, which determines its simulated latency.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Cost {
    Operation,
    Write(usize),
    Sync,
}

/// Injects faults and delays according to the configuration.
#[derive(Debug)]
pub(super) struct Injector {
    pub(super) plan: Faults,
    pub(super) injected: InjectedFaults,
    pub(super) dice: SplitMix,
    pub(super) delay: Duration,
}

impl Injector {
    pub(super) fn new(seed: u64) -> Self {
        Self {
            plan: Faults::default(),
            injected: InjectedFaults::default(),
            dice: SplitMix::new(seed),
            delay: Duration::ZERO,
        }
    }

    pub(super) fn below(&mut self, limit: u64) -> u64 {
        self.dice.next() % limit.max(1)
    }

    /// Decides whether a fault with this probability occurs at `path`. A zero probability draws no random number, so a
    /// disabled fault does not change when other faults occur.
    pub(super) fn strikes(&mut self, probability: impl Fn(&Faults) -> u32, path: &Path) -> bool {
        let probability = probability(&self.plan);
        let below = &self.plan.only_below;
        let spared = !below.is_empty() && !below.iter().any(|folder| path.starts_with(folder));
        probability > 0 && !spared && self.below(1_000_000) < u64::from(probability)
    }

    /// Adds an operation's latency to the accumulated delay.
    pub(super) fn spend(&mut self, cost: Cost) {
        let Delays { operation_us, sync_us, mebibyte_us, stalls, stall_us } = self.plan.delays;
        let mean = match cost {
            Cost::Operation => operation_us,
            Cost::Write(bytes) => operation_us + mebibyte_us * bytes as u64 / (1 << 20),
            Cost::Sync => sync_us,
        };
        if mean > 0 {
            let time = self.below(2 * mean + 1);
            self.delay += Duration::from_micros(time);
        }
        if stalls > 0 && self.below(1_000_000) < u64::from(stalls) {
            self.injected.stalls += 1;
            self.delay += Duration::from_micros(stall_us);
        }
    }

    /// Decides whether a write reaches the disk correctly, is lost or is misdirected.
    pub(super) fn fate(&mut self, volume: &Volume, path: &Path, file: Ino, offset: u64, count: u64) -> Fate {
        if self.strikes(|plan| plan.lost_writes, path) {
            self.injected.lost_writes += 1;
            self.injected.damaged.insert(path.to_owned());
            return self.choose_lost_sectors(offset, count);
        }
        if self.strikes(|plan| plan.misdirected_writes, path)
            && let Some((other, at)) = self.stray(volume, file, offset)
        {
            self.injected.misdirected_writes += 1;
            self.injected.damaged.insert(path.to_owned());
            self.injected.damaged.extend(volume.files.get(&other).map(|file| file.path.clone()));
            return Fate::Misdirected { file: other, offset: at };
        }
        Fate::Good
    }

    /// Chooses which sectors of a write are lost: all of them, or a contiguous range.
    fn choose_lost_sectors(&mut self, offset: u64, count: u64) -> Fate {
        let from = offset / SECTOR_BYTES;
        let to = (offset + count).div_ceil(SECTOR_BYTES);
        if self.below(2) == 0 {
            return Fate::Lost { from, to };
        }
        let start = from + self.below(to - from);
        Fate::Lost { from: start, to: start + 1 + self.below(to - start) }
    }

    /// Chooses the target of a misdirected write: another sector of the same file, or a sector of another file.
    fn stray(&mut self, volume: &Volume, file: Ino, offset: u64) -> Option<(Ino, u64)> {
        let candidates: Vec<(Ino, u64)> = volume
            .files
            .iter()
            .map(|(ino, file)| (*ino, file.durable.len().div_ceil(SECTOR_BYTES)))
            .filter(|(ino, sectors)| *sectors > u64::from(*ino == file))
            .collect();
        let (ino, sectors) = *candidates.get(usize::try_from(self.below(candidates.len() as u64)).ok()?)?;
        let at = self.below(sectors) * SECTOR_BYTES + offset % SECTOR_BYTES;
        // If the random target is the write's own location, use the next sector instead.
        let at = if (ino, at) == (file, offset) { at + SECTOR_BYTES } else { at };
        Some((ino, at))
    }
}
