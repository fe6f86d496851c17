//! The registry's copy of every station's offline voter list.
//!
//! The registry builds it from the table of voters when it starts. Like the lists themselves, it holds names but no
//! personal numbers.

use crate::voter_list::{OfflineVoterList, VoterListBuilder, VoterListError, read_name};
use std::collections::BTreeMap;
use std::io::Read;
use tamga_author::registry::{RegistryAdapter, TagKeys, find_optional_name_columns, parse_number_cell};
use tamga_tables::read::{Format, Table};

/// How many voters are read between two progress reports.
const PROGRESS_EVERY: u64 = 10_000;

/// The offline voter lists of all stations, from which the registry serves downloads and checks surnames.
#[derive(Debug)]
pub struct VoterDirectory {
    lists: BTreeMap<u32, OfflineVoterList>,
    has_names: bool,
}

impl VoterDirectory {
    /// Reads a table of voters with a column of personal numbers and, optionally, names. Each voter's station is looked
    /// up in `roll`, and voters who are not on it are skipped. `progress` receives the number of voters read so far.
    ///
    /// # Errors
    /// [`VoterListError`] if the table cannot be read, has no column of personal numbers, or gives a station too many
    /// voters.
    pub fn read(
        table: impl Read,
        roll: &dyn RegistryAdapter,
        keys: &TagKeys,
        mut progress: impl FnMut(u64),
    ) -> Result<Self, VoterListError> {
        let mut table = Table::open(table, &Format::default())?;
        let (number_column, name_columns) = find_optional_name_columns(&mut table)?;
        let mut builders = BTreeMap::new();
        let mut has_names = false;
        let mut voters: u64 = 0;
        while let Some(row) = table.next_row()? {
            let Ok(number) = parse_number_cell(&row.text(number_column)) else { continue };
            let Ok(Some(voter)) = roll.find(&number) else { continue };
            let name = read_name(&row, &name_columns);
            has_names |= !name.is_empty();
            let station = voter.home_station;
            let builder =
                builders.entry(station).or_insert_with(|| VoterListBuilder::new(keys.offline_list_key(station)));
            builder.add(&number, &voter.tag, name)?;
            voters += 1;
            if voters.is_multiple_of(PROGRESS_EVERY) {
                progress(voters);
            }
        }
        let lists = builders.into_iter().map(|(station, builder)| (station, builder.build())).collect();
        Ok(Self { lists, has_names })
    }

    /// Returns the total number of voters on all stations' offline voter lists.
    #[must_use]
    pub fn voters(&self) -> u64 {
        self.lists.values().map(|list| list.voters() as u64).sum()
    }

    /// Returns whether the directory holds the name of at least one voter.
    #[must_use]
    pub const fn has_names(&self) -> bool {
        self.has_names
    }

    pub(crate) fn list(&self, station: u32) -> Option<&OfflineVoterList> {
        self.lists.get(&station)
    }
}
