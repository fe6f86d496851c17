//! The effect of a crash on unsynced data.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::change::{Fate, FileChange, Ino};
use super::content::{FileContent, SECTOR_BYTES};
use super::volume::{FileInode, FolderInode};
use crate::entropy::SplitMix;

/// The fate of unsynced writes, file lengths and directory entries when the machine or process crashes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Loss {
    /// The process crashes but the machine keeps running. Unsynced data survives in the page cache, where a later power
    /// loss could still destroy it.
    Nothing,
    /// Power is lost, along with everything that was not synced.
    Everything,
    /// Power is lost, and the seed selects a random outcome. Each unsynced sector ends up in any one of the states that
    /// it has been in since its last sync. Each change to a file's length or name is either kept or lost. A name change
    /// is only kept if all earlier changes to the same names are kept too.
    Arbitrary(u64),
    /// Power is lost while changes are reaching the disk in order. The seed selects the change that was in progress.
    /// Earlier changes are kept and later ones are lost. Any subset of the interrupted change's sectors may be written.
    Prefix(u64),
    /// Power is lost, and the bit mask selects which changes survive. Each unsynced sector, file length and file name
    /// gets one bit, in a fixed order. A set bit keeps that item's newest version. Changes to any items after the first
    /// 64 are lost.
    Chosen(u64),
}

/// Decides which unsynced changes survive a crash. It considers the changes in a fixed order.
pub(super) struct CrashResolver {
    loss: Loss,
    dice: SplitMix,
    /// For [`Loss::Prefix`], the sequence number of the change that was in progress at the crash.
    under_way: u64,
    /// For [`Loss::Chosen`], the number of unsynced changes that have been kept or dropped so far.
    decided: u32,
}

impl CrashResolver {
    /// Creates a resolver. `stamps` must be the sequence numbers of all pending changes, in ascending order.
    pub(super) fn new(loss: Loss, stamps: &[u64]) -> Self {
        let mut resolver = Self::with_change_under_way(loss, 0);
        if !stamps.is_empty() {
            resolver.under_way = stamps[(resolver.dice.next() % stamps.len() as u64) as usize];
        }
        resolver
    }

    pub(super) const fn with_change_under_way(loss: Loss, under_way: u64) -> Self {
        let seed = match loss {
            Loss::Arbitrary(seed) | Loss::Prefix(seed) => seed,
            Loss::Nothing | Loss::Everything | Loss::Chosen(_) => 0,
        };
        Self { loss, dice: SplitMix::new(seed), under_way, decided: 0 }
    }

    /// Returns how many unsynced changes this simulated crash has resolved so far, by either keeping or dropping them.
    pub(super) const fn decided(&self) -> u32 {
        self.decided
    }

    /// Decides how many of the given unsynced changes reached the disk. `stamps` are their sequence numbers, in
    /// ascending order.
    fn count_persisted(&mut self, stamps: &[u64]) -> usize {
        self.decided += 1;
        match self.loss {
            Loss::Nothing => stamps.len(),
            Loss::Everything => 0,
            Loss::Arbitrary(_) => (self.dice.next() % (stamps.len() as u64 + 1)) as usize,
            Loss::Prefix(_) => {
                let before = stamps.iter().filter(|stamp| **stamp < self.under_way).count();
                let torn = stamps.contains(&self.under_way) && self.dice.next().is_multiple_of(2);
                before + usize::from(torn)
            }
            Loss::Chosen(mask) => {
                let kept = self.decided <= u64::BITS && mask >> (self.decided - 1) & 1 == 1;
                if kept { stamps.len() } else { 0 }
            }
        }
    }

    /// Returns the file's durable contents after the crash.
    pub(super) fn file(&mut self, file: &FileInode) -> FileContent {
        let mut content = file.durable.clone();
        if file.waiting.is_empty() {
            return content;
        }
        let mut touching: BTreeMap<u64, Vec<usize>> = BTreeMap::new();
        for (at, waiting) in file.waiting.iter().enumerate() {
            for sector in waiting.what.sectors().filter(|sector| waiting.what.touches(*sector)) {
                touching.entry(sector).or_default().push(at);
            }
        }
        for (number, changes) in touching {
            let stamps: Vec<u64> = changes.iter().map(|at| file.waiting[*at].stamp).collect();
            let mut sector = file.durable.sector(number);
            for at in &changes[..self.count_persisted(&stamps)] {
                file.waiting[*at].what.apply(number, &mut sector);
            }
            content.write(&sector, number * SECTOR_BYTES);
        }
        content.set_len(self.length(file));
        content
    }

    fn length(&mut self, file: &FileInode) -> u64 {
        let mut lengths = vec![file.durable.len()];
        let mut stamps = Vec::new();
        for waiting in &file.waiting {
            let last = lengths.last().copied().unwrap_or_default();
            let length = waiting.what.length(last);
            if length != last {
                lengths.push(length);
                stamps.push(waiting.stamp);
            }
        }
        if stamps.is_empty() { lengths[0] } else { lengths[self.count_persisted(&stamps)] }
    }

    /// Returns the writes that were meant for `file` but reached the wrong place on disk before the crash.
    pub(super) fn strays(&mut self, file: &FileInode) -> Vec<(Ino, u64, Arc<[u8]>)> {
        let mut landed = Vec::new();
        for waiting in &file.waiting {
            if let FileChange::Write { bytes, fate: Fate::Misdirected { file, offset }, .. } = &waiting.what
                && self.count_persisted(&[waiting.stamp]) == 1
            {
                landed.push((*file, *offset, Arc::clone(bytes)));
            }
        }
        landed
    }

    /// Returns the folder's durable entries after the crash.
    pub(super) fn names(&mut self, folder: &FolderInode) -> BTreeMap<String, Ino> {
        let mut names = folder.durable.clone();
        let mut lost: Vec<&str> = Vec::new();
        for waiting in &folder.waiting {
            let touched = waiting.what.names();
            let kept = self.count_persisted(&[waiting.stamp]) == 1;
            if kept && !touched.iter().any(|name| lost.contains(name)) {
                waiting.what.apply(&mut names);
            } else {
                lost.extend(touched);
            }
        }
        names
    }
}
