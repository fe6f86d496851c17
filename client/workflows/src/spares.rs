//! The stations that a definition reserves for boxes that are added on the night.
//!
//! A spare is an ordinary station without an electorate, which its code marks. Until it has a protocol, its ceiling
//! keeps the result open like that of any missing station.

use tamga_ledger::definition::Definition;

const CODE_PREFIX: &str = "spare-";

pub(crate) fn format_spare_code(number: usize) -> String {
    format!("{CODE_PREFIX}{number}")
}

pub fn is_spare(definition: &Definition, station: u32) -> bool {
    definition.station_label(station).is_some_and(|label| {
        label.district.is_empty()
            && label.code.strip_prefix(CODE_PREFIX).is_some_and(|rest| rest.parse::<u32>().is_ok())
    })
}
