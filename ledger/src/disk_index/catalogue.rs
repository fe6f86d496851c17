//! The description of the on-disk index that is stored in a saved state's head.

use super::bloom_filter::BloomFilter;
use super::flush::{IDS, MARKS, ROLLS, UNITS};
use super::folder::StateFolder;
use super::runs::SortedRuns;
use super::table::{IndexTable, TableLabel};
use super::{DiskIndex, DiskRoll};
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
    ids: Vec<TableLabel>,
    #[n(3)]
    marks: Vec<TableLabel>,
    #[n(4)]
    units: Vec<TableLabel>,
    #[n(5)]
    rolls: Vec<TableLabel>,
    #[n(6)]
    filter: TableLabel,
    /// For each station: its number, the index generation that wrote its roll, and the roll's first row in that
    /// generation's table.
    #[n(7)]
    stations: Vec<(u32, u32, u64)>,
}

impl Catalogue {
    /// Describes a state's on-disk index. Returns `None` if it has none.
    pub(crate) fn from_state(state: &State) -> Option<Self> {
        let disk_index = state.log.disk_index.as_ref()?;
        let on_disk = state.voters.rolls.iter().filter_map(|(station, roll)| Some((*station, roll.voters.on_disk()?)));
        Some(Self {
            number: disk_index.number,
            size: disk_index.size,
            ids: disk_index.ids.labels(),
            marks: disk_index.marks.labels(),
            units: disk_index.units.labels(),
            rolls: disk_index.rolls.iter().map(|table| table.label()).collect(),
            filter: disk_index.filter.label(),
            stations: on_disk.map(|(station, roll)| (station, roll.table.label().number, roll.first)).collect(),
        })
    }

    /// Opens the index files and attaches them to a saved state, before the state's journal of later changes is loaded.
    pub(crate) fn open(&self, folder: &Arc<StateFolder>, state: &mut State) -> Result<(), String> {
        let disk_index = Arc::new(DiskIndex {
            number: self.number,
            size: self.size,
            ids: SortedRuns::open(folder, IDS, &self.ids)?,
            marks: SortedRuns::open(folder, MARKS, &self.marks)?,
            units: SortedRuns::open(folder, UNITS, &self.units)?,
            rolls: self
                .rolls
                .iter()
                .map(|label| IndexTable::open(folder, ROLLS, *label).map(Arc::new))
                .try_collect()?,
            filter: BloomFilter::open(folder, self.filter)?,
        });
        for &(station, number, first) in &self.stations {
            let missing = || format!("the roll of station {station} is not where the head says");
            let roll = state.voters.rolls.get_mut(&station).filter(|roll| roll.is_complete()).ok_or_else(missing)?;
            let end = first.checked_add(roll.total.into()).ok_or_else(missing)?;
            let table =
                disk_index.rolls.iter().find(|table| table.label().number == number && end <= table.label().rows);
            let table = Arc::clone(table.ok_or_else(missing)?);
            roll.voters.move_to_disk(DiskRoll { table, first, count: roll.total });
        }
        state.log.ids = RecordIndex::from_leaf(self.size);
        state.attach_index(disk_index);
        Ok(())
    }
}
