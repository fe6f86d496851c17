//! Pending checkpoints: the note that this node assembles for each size, and peers' notes for sizes that
//! it has not reached yet.

use std::collections::BTreeMap;
use std::sync::Arc;

use tamga_ledger::note::{SignedNote, UnverifiedCheckpoint};

use crate::view::View;

/// The maximum number of pending checkpoints kept. Older ones are abandoned.
const PENDING_MAX: usize = 64;
/// The maximum number of distinct sizes for which early checkpoints are kept. An early checkpoint is one that a peer
/// signed and sent before this node reached its size. `EARLY_NOTES_MAX` limits how many are kept per size.
const EARLY_SIZES_MAX: usize = 16;
const EARLY_NOTES_MAX: usize = 16;

/// Whether this node may sign a pending checkpoint. The variants are ordered from least to most permissive.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Permission {
    /// The node must not sign, because its clock and the leader's disagree too much.
    Withheld,
    /// The node may sign the checkpoint only after a peer has signed it. This applies to the checkpoint created at
    /// startup, because the node cannot tell whether the leader proposed a checkpoint of that size.
    WhenShown,
    /// The node may sign the checkpoint, because the node created it while applying a batch.
    Granted,
}

/// A pending checkpoint with the signatures collected for it so far.
#[derive(Debug)]
pub(super) struct PendingNote {
    pub(super) note: UnverifiedCheckpoint,
    /// The time of the checkpoint's last entry, in Unix milliseconds.
    pub(super) time_ms: u64,
    /// The public figures (turnout and results) as of this checkpoint. They are kept until the checkpoint is published.
    pub(super) view: Option<Arc<View>>,
    pub(super) permission: Permission,
    pub(super) signed: bool,
    pub(super) published: bool,
    /// The number of signature lines in the archived copy of the checkpoint.
    archived_lines: usize,
    /// How many times peers have been asked for missing signatures since this checkpoint was published.
    pub(super) asked: u8,
}

impl PendingNote {
    pub(super) const fn new(note: UnverifiedCheckpoint, time_ms: u64, view: Arc<View>, permission: Permission) -> Self {
        Self {
            note,
            time_ms,
            view: Some(view),
            permission,
            signed: false,
            published: false,
            archived_lines: 0,
            asked: 0,
        }
    }
}

/// The pending checkpoints by size. Also holds signed checkpoints that peers sent before this node reached their size.
#[derive(Debug, Default)]
pub(super) struct PendingNotes {
    by_size: BTreeMap<u64, PendingNote>,
    early: BTreeMap<u64, Vec<UnverifiedCheckpoint>>,
}

impl PendingNotes {
    pub(super) fn get(&self, size: u64) -> Option<&PendingNote> {
        self.by_size.get(&size)
    }

    pub(super) fn get_mut(&mut self, size: u64) -> Option<&mut PendingNote> {
        self.by_size.get_mut(&size)
    }

    /// Returns the size of the newest pending checkpoint.
    pub(super) fn newest(&self) -> Option<u64> {
        self.by_size.last_key_value().map(|(size, _)| *size)
    }

    /// Returns the largest signed checkpoint for which `fits` returns true. The search includes checkpoints from peers
    /// that are ahead of this node's ledger.
    pub(super) fn newest_of(&self, fits: impl Fn(&UnverifiedCheckpoint) -> bool) -> Option<&UnverifiedCheckpoint> {
        let early = self.early.values().rev().flatten().find(|note| fits(note));
        early.or_else(|| self.by_size.values().rev().map(|pending| &pending.note).find(|note| fits(note)))
    }

    /// Returns the newest checkpoint that this node has signed, or `None` if that checkpoint is already published.
    pub(super) fn newest_unpublished(&self) -> Option<(u64, &PendingNote)> {
        let newest = self.by_size.iter().rev().find(|(_, pending)| pending.signed);
        newest.map(|(size, pending)| (*size, pending)).filter(|(_, pending)| !pending.published)
    }

    /// Adds a pending checkpoint and returns any signed copies that peers sent before this node reached its size.
    ///
    /// If a checkpoint of this size is already pending, only updates the permission to sign it and fills in its view if
    /// that is missing. The node can thus sign a checkpoint that it declined earlier, if the leader proposes it again
    /// with an acceptable timestamp.
    pub(super) fn add(&mut self, size: u64, pending: PendingNote) -> Vec<UnverifiedCheckpoint> {
        if let Some(known) = self.by_size.get_mut(&size) {
            if known.permission != Permission::Withheld || pending.permission == Permission::Granted {
                known.permission = known.permission.max(pending.permission);
            }
            known.view = known.view.take().or(pending.view);
            return Vec::new();
        }
        self.by_size.insert(size, pending);
        while self.by_size.len() > PENDING_MAX {
            self.by_size.pop_first();
        }
        let notes = self.early.remove(&size).unwrap_or_default();
        // Smaller sizes can no longer become checkpoints.
        self.early = self.early.split_off(&size);
        notes
    }

    /// Stores a peer's signed checkpoint that covers entries which this node does not have yet.
    pub(super) fn add_early(&mut self, note: UnverifiedCheckpoint) {
        let size = note.claimed().size.get();
        if self.early.len() >= EARLY_SIZES_MAX && !self.early.contains_key(&size) {
            // The peers are far ahead. Keep the nearest sizes, because this node reaches them first.
            match self.early.last_key_value() {
                Some((last, _)) if *last > size => self.early.pop_last(),
                _ => return,
            };
        }
        let notes = self.early.entry(size).or_default();
        if notes.len() < EARLY_NOTES_MAX && !notes.contains(&note) {
            notes.push(note);
        }
    }

    /// Marks the checkpoint of this size as published. Drops the views kept for it and for all smaller checkpoints.
    pub(super) fn mark_published(&mut self, size: u64, note: &SignedNote) {
        for (_, pending) in self.by_size.range_mut(..=size) {
            pending.view = None;
        }
        if let Some(pending) = self.by_size.get_mut(&size) {
            pending.published = true;
        }
        self.mark_archived(size, note);
    }

    /// Records that the signed checkpoint `note`, of size `size`, has been archived.
    pub(super) fn mark_archived(&mut self, size: u64, note: &SignedNote) {
        let Some(pending) = self.by_size.get_mut(&size) else { return };
        // The texts should match: the archived note was either built from this one or is the same checkpoint from
        // elsewhere.
        let known = pending.note.merge(note).is_ok();
        pending.archived_lines = if known { note.signatures().len() } else { pending.note.note().signatures().len() };
    }

    /// Returns the sizes of the published checkpoints that have gained signatures since they were archived.
    pub(super) fn grown(&self) -> Vec<u64> {
        let grown = |pending: &PendingNote| {
            pending.published && pending.note.note().signatures().len() > pending.archived_lines
        };
        self.by_size.iter().filter(|(_, pending)| grown(pending)).map(|(size, _)| *size).collect()
    }

    /// Returns the newest checkpoint, or `None` if that checkpoint has not been published yet.
    pub(super) fn newest_published(&mut self) -> Option<&mut PendingNote> {
        self.by_size.values_mut().next_back().filter(|pending| pending.published)
    }
}
