//! Reads a table of official figures, for comparison with the copies in a parallel count.

use super::protocols::read_known_protocols;
use super::{ImportError, RowFault};
use std::collections::BTreeMap;
use std::io::Read;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::Form;
use tamga_tables::read::Table;

/// The official counts in a table, and what was left out.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct OfficialTable {
    /// Each station's counts, in ballot order.
    pub counts: BTreeMap<u32, Vec<u64>>,
    /// The stations that the count does not have, as the table writes them. A coalition may cover only some regions.
    pub unknown_stations: Vec<String>,
    /// The number of rows without votes, whose stations have not reported yet.
    pub rows_without_votes: usize,
    /// The headings of the columns that were not read.
    pub unused_columns: Vec<String>,
}

impl OfficialTable {
    /// Reads a table with one row for each station. `ignored` lists the unread columns that the user has confirmed.
    ///
    /// # Errors
    /// [`ImportError`] if the table cannot be read, lacks a ballot position, has invalid rows, or has an unread
    /// column of figures that is not confirmed.
    pub fn read(
        table: Table<impl Read>,
        known: &Definition,
        form: &Form,
        ignored: &[String],
    ) -> Result<Self, ImportError> {
        let typed = read_known_protocols(table, known, form, ignored)?;
        let mut official =
            Self { rows_without_votes: typed.blank.len(), unused_columns: typed.unused, ..Self::default() };
        for (_, fault) in typed.illegible {
            if let RowFault::Unit { unit } = fault {
                official.unknown_stations.push(unit);
            }
        }
        for protocol in typed.protocols {
            let counts = protocol.counts.into_iter().collect::<Option<Vec<u64>>>();
            match counts.filter(|counts| counts.iter().any(|count| *count > 0)) {
                Some(counts) => drop(official.counts.insert(protocol.unit.station, counts)),
                None => official.rows_without_votes += 1,
            }
        }
        Ok(official)
    }
}
