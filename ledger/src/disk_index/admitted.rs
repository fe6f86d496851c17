//! A sorted list of all admitted voters, with access by position. Readers receive it in buckets after the Voting seal.

use super::folder::StateFolder;
use super::table::{IndexTable, WriteContext};
use super::{key, number, row};
use crate::ids::RollLeaf;
use crate::state::State;
use std::io;
use std::ops::Range;
use std::sync::Arc;

/// The list of admitted voters ([`State::admitted`]), stored in an unlinked file that disappears when this value is
/// dropped or the process exits.
#[derive(Debug)]
pub struct AdmittedList(IndexTable<20>);

impl AdmittedList {
    /// Writes the list of admitted voters for a state whose on-disk index is in `folder`.
    ///
    /// # Errors
    /// Fails on a disk error, or if the folder has recorded a [`StateFolder::failure`].
    pub fn write(state: &State, folder: &Arc<StateFolder>) -> io::Result<Self> {
        // No index generation has the number 0. A file left under this name by a crash is removed here or by a sweep.
        let context = WriteContext { folder, number: 0, root: state.head().roots.blake3.to_bytes() };
        let path = folder.path().join(super::folder::table_name(context.number, "admitted"));
        let _absent_as_a_rule = folder.disk().remove(&path);
        // Leaf indices are below 2^32 in every state.
        let table = IndexTable::write(
            context,
            "admitted",
            state.sorted_admissions().map(|(voter, leaf)| row(&voter.0, &[leaf as u32])),
        );
        let _or_swept = folder.disk().remove(&path);
        folder.failure().map_or(table.map(Self), |why| Err(io::Error::other(why.to_owned())))
    }

    /// Returns the number of admitted voters.
    #[must_use]
    pub const fn count(&self) -> u64 {
        self.0.label().rows
    }

    /// Reads the admitted voters at the given positions in the list. Returns `None` if any position is out of range or
    /// cannot be read.
    #[must_use]
    pub fn rows(&self, places: Range<u64>) -> Option<Vec<(RollLeaf, u64)>> {
        let due = places.end.checked_sub(places.start)?;
        let rows: Vec<_> = self.0.read(places).map(|row| (RollLeaf(key(&row)), number(&row, 16).into())).collect();
        (rows.len() as u64 == due).then_some(rows)
    }
}
