//! The registry's copy of every station's offline voter list.
//!
//! The registry builds it from the table of voters when it starts. Like the lists themselves, it holds names but no
//! personal numbers.

use crate::name_table::{SkippedNames, read_name_rows};
use crate::voter_list::{OfflineVoterList, VoterListBuilder, read_name};
use crate::voter_list_error::VoterListError;
use std::collections::BTreeMap;
use std::io::Read;
use tamga_author::registry::{RegistryAdapter, TagKeys};
use tamga_import::roll::find_optional_name_columns;
use tamga_import::table::TableInput;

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
    /// [`VoterListError`] if the table cannot be read, has no column of personal numbers, has a damaged row or a wrong
    /// total, or gives a station too many voters.
    pub fn read(
        table: impl Read,
        roll: &dyn RegistryAdapter,
        keys: &TagKeys,
        progress: impl FnMut(u64),
    ) -> Result<Self, VoterListError> {
        Self::import(table, &TableInput::default(), roll, keys, progress).map(|(directory, _)| directory)
    }

    /// Like [`read`](Self::read), but also returns what was left out, which the user must be shown.
    ///
    /// # Errors
    /// The same as for [`read`](Self::read).
    pub fn import(
        table: impl Read,
        input: &TableInput,
        roll: &dyn RegistryAdapter,
        keys: &TagKeys,
        mut progress: impl FnMut(u64),
    ) -> Result<(Self, SkippedNames), VoterListError> {
        let mut table = input.open_stream(table)?;
        let (heading, number_column, name_columns) = find_optional_name_columns(&mut table)?;
        let mut builders = BTreeMap::new();
        let mut has_names = false;
        let mut voters: u64 = 0;
        let mut not_on_roll = 0;
        let mut skipped = read_name_rows(table, (&heading, number_column, &name_columns), |number, row| {
            let Ok(Some(voter)) = roll.find(number) else {
                not_on_roll += 1;
                return Ok(());
            };
            let name = read_name(row, &name_columns);
            has_names |= !name.is_empty();
            let station = voter.home_station;
            let builder =
                builders.entry(station).or_insert_with(|| VoterListBuilder::new(keys.offline_list_key(station)));
            builder.add(number, &voter.tag, name)?;
            voters += 1;
            if voters.is_multiple_of(PROGRESS_EVERY) {
                progress(voters);
            }
            Ok(())
        })?;
        let lists = builders.into_iter().map(|(station, builder)| (station, builder.build())).collect();
        let directory = Self { lists, has_names };
        skipped.not_on_roll = not_on_roll;
        skipped.repeated = voters - directory.voters();
        Ok((directory, skipped))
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

    /// Returns a station's offline voter list.
    #[must_use]
    pub fn list(&self, station: u32) -> Option<&OfflineVoterList> {
        self.lists.get(&station)
    }
}
