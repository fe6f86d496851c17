//! Checkpoint candidates: the notes that this node assembles, one a size, and notes of peers for sizes that it has not
//! reached yet.

use std::collections::BTreeMap;
use std::sync::Arc;

use tamga_ledger::note::{SignedNote, UnverifiedCheckpoint};

use crate::view::View;

/// Cuts kept; of older ones nothing is expected any more.
const CANDIDATES_MAX: usize = 64;
/// Sizes ahead of this node for which notes are kept, and notes a size.
const EARLY_SIZES_MAX: usize = 16;
const EARLY_NOTES_MAX: usize = 16;

/// Whether this node may sign a candidate. The greater wins.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Permission {
    /// Clocks disagree too much.
    Withheld,
    /// The end of the ledger as found at a start. Whether it is a checkpoint candidate is known once a peer shows its
    /// signature over it.
    WhenShown,
    /// Apply made it.
    Granted,
}

/// A candidate with the note over it.
#[derive(Debug)]
pub(super) struct Candidate {
    pub(super) note: UnverifiedCheckpoint,
    /// The time of its last entry, ms UTC.
    pub(super) time_ms: u64,
    /// Until it is published.
    pub(super) view: Option<Arc<View>>,
    pub(super) permission: Permission,
    pub(super) signed: bool,
    pub(super) published: bool,
    /// Signature lines that the archive has.
    archived_lines: usize,
    /// How often the others were asked for lines that were missing after it was published.
    pub(super) asked: u8,
}

impl Candidate {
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

/// The checkpoint candidates by size, and notes of peers that are ahead.
#[derive(Debug, Default)]
pub(super) struct Candidates {
    by_size: BTreeMap<u64, Candidate>,
    early: BTreeMap<u64, Vec<UnverifiedCheckpoint>>,
}

impl Candidates {
    pub(super) fn get(&self, size: u64) -> Option<&Candidate> {
        self.by_size.get(&size)
    }

    pub(super) fn get_mut(&mut self, size: u64) -> Option<&mut Candidate> {
        self.by_size.get_mut(&size)
    }

    /// The newest candidate.
    pub(super) fn newest(&self) -> Option<u64> {
        self.by_size.last_key_value().map(|(size, _)| *size)
    }

    /// The largest note that fits, of the candidates here and of sizes that this node has not reached.
    pub(super) fn newest_of(&self, fits: impl Fn(&UnverifiedCheckpoint) -> bool) -> Option<&UnverifiedCheckpoint> {
        let early = self.early.values().rev().flatten().find(|note| fits(note));
        early.or_else(|| self.by_size.values().rev().map(|candidate| &candidate.note).find(|note| fits(note)))
    }

    /// The newest candidate that this node has signed, if it is not published yet.
    pub(super) fn newest_unpublished(&self) -> Option<(u64, &Candidate)> {
        let newest = self.by_size.iter().rev().find(|(_, candidate)| candidate.signed);
        newest.map(|(size, candidate)| (*size, candidate)).filter(|(_, candidate)| !candidate.published)
    }

    /// Adds a candidate; returns the notes that came early. Of a known candidate only the permission to sign is taken
    /// over: one that was withheld is signed once the leader repeats it at a time that agrees.
    pub(super) fn add(&mut self, size: u64, candidate: Candidate) -> Vec<UnverifiedCheckpoint> {
        if let Some(known) = self.by_size.get_mut(&size) {
            if known.permission != Permission::Withheld || candidate.permission == Permission::Granted {
                known.permission = known.permission.max(candidate.permission);
            }
            known.view = known.view.take().or(candidate.view);
            return Vec::new();
        }
        self.by_size.insert(size, candidate);
        while self.by_size.len() > CANDIDATES_MAX {
            self.by_size.pop_first();
        }
        let notes = self.early.remove(&size).unwrap_or_default();
        // Smaller sizes are not candidates any more.
        self.early = self.early.split_off(&size);
        notes
    }

    /// Keeps a note for a size that this node has not reached.
    pub(super) fn add_early(&mut self, note: UnverifiedCheckpoint) {
        let size = note.claimed().size.get();
        if self.early.len() >= EARLY_SIZES_MAX && !self.early.contains_key(&size) {
            // Far ahead of this node. The nearest sizes are reached first, so they are kept.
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

    /// Notes a published size. Views of it and of smaller sizes are not needed any more.
    pub(super) fn published(&mut self, size: u64, note: &SignedNote) {
        for (_, candidate) in self.by_size.range_mut(..=size) {
            candidate.view = None;
        }
        if let Some(candidate) = self.by_size.get_mut(&size) {
            candidate.published = true;
        }
        self.archived(size, note);
    }

    /// The archive has this note of that size.
    pub(super) fn archived(&mut self, size: u64, note: &SignedNote) {
        let Some(candidate) = self.by_size.get_mut(&size) else { return };
        // Of one text: what was verified was made from the note in hand, or is the same checkpoint from elsewhere.
        let known = candidate.note.merge(note).is_ok();
        candidate.archived_lines =
            if known { note.signatures().len() } else { candidate.note.note().signatures().len() };
    }

    /// Published candidates with signatures that the archive does not have.
    pub(super) fn grown(&self) -> Vec<u64> {
        let grown = |candidate: &Candidate| {
            candidate.published && candidate.note.note().signatures().len() > candidate.archived_lines
        };
        self.by_size.iter().filter(|(_, candidate)| grown(candidate)).map(|(size, _)| *size).collect()
    }

    /// The newest candidate, if it is published.
    pub(super) fn newest_published(&mut self) -> Option<&mut Candidate> {
        self.by_size.values_mut().next_back().filter(|candidate| candidate.published)
    }
}
