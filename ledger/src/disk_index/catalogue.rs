//! The description of the on-disk index that is stored in a saved state's head.

use super::bloom_filter::Filter;
use super::flush::{IDS, MARKS, ROLLS, UNITS};
use super::folder::Folder;
use super::runs::Runs;
use super::table::{Label, Table};
use super::{Shelf, ShelvedRoll};
use crate::state::{RecordIndex, State};
use itertools::Itertools as _;
use minicbor::{Decode, Encode};
use std::sync::Arc;

/// Lists the tables of an on-disk index, and the location of each station's roll.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub(crate) struct Catalogue {
    #[n(0)]
    number: u32,
    #[n(1)]
    size: u32,
    #[n(2)]
    ids: Vec<Label>,
    #[n(3)]
    marks: Vec<Label>,
    #[n(4)]
    units: Vec<Label>,
    #[n(5)]
    rolls: Vec<Label>,
    #[n(6)]
    filter: Label,
    /// For each station: its number, the generation of the table that holds its roll, and the roll's first row.
    #[n(7)]
    stations: Vec<(u32, u32, u64)>,
}

impl Catalogue {
    /// Describes a state's on-disk index. Returns `None` if it has none.
    pub(crate) fn of(state: &State) -> Option<Self> {
        let shelf = state.shelf.as_ref()?;
        let shelved = state.rolls.iter().filter_map(|(station, roll)| Some((*station, roll.voters.shelved()?)));
        Some(Self {
            number: shelf.number,
            size: shelf.size,
            ids: shelf.ids.labels(),
            marks: shelf.marks.labels(),
            units: shelf.units.labels(),
            rolls: shelf.rolls.iter().map(|table| table.label()).collect(),
            filter: shelf.filter.label(),
            stations: shelved.map(|(station, roll)| (station, roll.table.label().number, roll.first)).collect(),
        })
    }

    /// Opens the index files and attaches them to a state whose journal has not been loaded yet.
    pub(crate) fn open(&self, folder: &Arc<Folder>, state: &mut State) -> Result<(), String> {
        let shelf = Arc::new(Shelf {
            number: self.number,
            size: self.size,
            ids: Runs::open(folder, IDS, &self.ids)?,
            marks: Runs::open(folder, MARKS, &self.marks)?,
            units: Runs::open(folder, UNITS, &self.units)?,
            rolls: self.rolls.iter().map(|label| Table::open(folder, ROLLS, *label).map(Arc::new)).try_collect()?,
            filter: Filter::open(folder, self.filter)?,
        });
        for &(station, number, first) in &self.stations {
            let missing = || format!("the roll of station {station} is not where the head says");
            let roll = state.rolls.get_mut(&station).filter(|roll| roll.is_complete()).ok_or_else(missing)?;
            let end = first.checked_add(roll.total.into()).ok_or_else(missing)?;
            let table = shelf.rolls.iter().find(|table| table.label().number == number && end <= table.label().rows);
            let table = Arc::clone(table.ok_or_else(missing)?);
            roll.voters.shelve(ShelvedRoll { table, first, count: roll.total });
        }
        state.ids = RecordIndex::from_leaf(self.size);
        state.lean_on(shelf);
        Ok(())
    }
}
