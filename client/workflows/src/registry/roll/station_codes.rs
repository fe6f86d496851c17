//! Remembers the stations' codes with which a table of voters was read, in `ROLL.stations`.
//!
//! A roll has the stations' numbers in records. A table of codes that was imported without the definition would put
//! its voters at the stations that have those numbers, so the ledger takes no roll that was read with other codes.

use crate::support::error::{CliResult, Failure, invalid_file, library_error, usage_error, write_error};
use crate::support::files::{companion_path, read_text};
use std::io::ErrorKind;
use std::path::Path;
use tamga_author::registry::ImportedRoll;
use tamga_labels::stations::StationIndex;
use tamga_ledger::definition::{Definition, StationLabel};
use tamga_platform::disk::Disk;

const EXTENSION: &str = "stations";
const FILE_BYTES_MAX: u64 = 64 << 20;

/// Reads the codes that were saved beside a roll. There are none if its table had numbers.
pub(super) fn read_codes(roll: &Path, disk: &dyn Disk) -> Result<StationIndex<'static>, Failure> {
    let path = companion_path(roll, EXTENSION);
    if !path.exists() {
        return Ok(StationIndex::default());
    }
    let labels = serde_json::from_str::<Vec<StationLabel>>(&read_text(disk, &path, FILE_BYTES_MAX)?);
    labels.map(StationIndex::from_labels).map_err(|error| invalid_file(&path, error.to_string()))
}

pub(super) fn write_codes(roll: &Path, labels: &[StationLabel], disk: &dyn Disk) -> CliResult {
    let path = companion_path(roll, EXTENSION);
    if !labels.is_empty() {
        let json = serde_json::to_vec(labels).map_err(|error| library_error(error.to_string()))?;
        return disk.replace(&path, &json).map_err(|error| write_error(&path, error));
    }
    match disk.remove(&path) {
        Err(error) if error.kind() != ErrorKind::NotFound => Err(write_error(&path, error)),
        _ => Ok(()),
    }
}

/// Fails unless each station of the roll at `path` was read with the name that `definition` gives it.
pub(super) fn require_same_codes(
    (path, roll): (&Path, &ImportedRoll),
    definition: &Definition,
    disk: &dyn Disk,
) -> CliResult {
    let codes = read_codes(path, disk)?;
    if roll.stations().keys().all(|station| codes.name(*station) == definition.station_code(*station)) {
        return Ok(());
    }
    Err(usage_error!(
        "cli.roll_with_other_codes",
        "{path} was not imported with this election's station codes, so its voters could be put at other stations. \
         Import the table again with --definition, and keep the .stations file beside the roll",
        path = path.display()
    ))
}
