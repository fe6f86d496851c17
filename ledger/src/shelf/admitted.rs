//! All who were admitted, as one sorted list that is read by place: what readers get in buckets after the Voting seal.

use super::folder::Folder;
use super::table::{Table, Writing};
use super::{key, number, row};
use crate::ids::RollLeaf;
use crate::state::State;
use std::io;
use std::ops::Range;
use std::sync::Arc;

/// The rows of [`State::admitted`] in a file without a name: it is gone with this value, or with the process.
#[derive(Debug)]
pub struct AdmittedList(Table<20>);

impl AdmittedList {
    /// Writes the list of a state whose shelf is in this folder.
    ///
    /// # Errors
    /// Those of the disk, and a [`Folder::failure`].
    pub fn write(state: &State, folder: &Arc<Folder>) -> io::Result<Self> {
        // No shelving has the number 0. What a crash leaves under this name is removed here or by a sweep.
        let by = Writing { folder, number: 0, root: state.head().roots.blake3.to_bytes() };
        let path = folder.path().join(super::folder::table_name(by.number, "admitted"));
        let _absent_as_a_rule = folder.disk().remove(&path);
        // A leaf's index is below 2^32 in every state.
        let table =
            Table::write(by, "admitted", state.sorted_admissions().map(|(voter, leaf)| row(&voter.0, &[leaf as u32])));
        let _or_swept = folder.disk().remove(&path);
        folder.failure().map_or(table.map(Self), |why| Err(io::Error::other(why.to_owned())))
    }

    /// How many were admitted.
    #[must_use]
    pub const fn count(&self) -> u64 {
        self.0.label().rows
    }

    /// The rows at these places; none unless all of them are there and can be read.
    #[must_use]
    pub fn rows(&self, places: Range<u64>) -> Option<Vec<(RollLeaf, u64)>> {
        let due = places.end.checked_sub(places.start)?;
        let rows: Vec<_> = self.0.read(places).map(|row| (RollLeaf(key(&row)), number(&row, 16).into())).collect();
        (rows.len() as u64 == due).then_some(rows)
    }
}
