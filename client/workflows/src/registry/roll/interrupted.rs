//! Keeps an interrupted submission of the roll from becoming impossible to finish.
//!
//! The ledger takes each station's roll only once, and the Roll seal needs all of them. So a submission that has begun
//! must be finished with the same voters. Until then, a marker beside the roll has the path of the signed records.

use super::read_roll;
use crate::support::error::{CliResult, usage_error};
use crate::support::files::{SMALL_FILE_BYTES_MAX, companion_path};
use crate::support::ledger::read_accepted_records;
use crate::support::session::Session;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf, absolute};
use tamga_author::registry::ImportedRoll;
use tamga_ledger::kinds::{Content, Kind, RollChunk};
use tamga_platform::disk::Disk;
use tamga_verify::verify::VerifiedSource;

fn marker_path(roll: &Path) -> PathBuf {
    companion_path(roll, "submitting")
}

/// Fails if the ledger has only a part of the rolls of these `stations`, which new records cannot continue.
pub(super) fn require_not_begun(
    opened: &VerifiedSource<'_>,
    stations: &BTreeSet<u32>,
    records: &Path,
    session: &Session,
) -> CliResult {
    let accepted = read_accepted_records(opened, Kind::RollChunk, session)?;
    let mut unfinished = stations.clone();
    for record in accepted.iter().map(|one| &one.record) {
        let is_last = Content::decode_as::<RollChunk>(record).is_ok_and(|chunk| chunk.number + 1 == chunk.chunks);
        if let Some(station) = record.scope.station().filter(|_| is_last) {
            unfinished.remove(&station);
        }
    }
    if accepted.is_empty() || unfinished.is_empty() {
        return Ok(());
    }
    Err(usage_error!(
        "cli.roll_already_begun",
        "the ledger has part of a roll from an interrupted submission, and {path} does not hold this roll's signed \
         records. Finish that submission with its own roll and records file, and then make changes with tamga roll \
         amend. If those files are lost, correct the definition, which starts a new roll",
        path = records.display()
    ))
}

/// Marks a roll whose records are about to be saved and sent.
pub(super) fn mark_begun(roll: &Path, records: &Path, disk: &dyn Disk) {
    let records = absolute(records).unwrap_or_else(|_| records.to_owned());
    // In a folder that cannot be written, no import can replace the roll either.
    let _ = disk.replace(&marker_path(roll), records.to_string_lossy().as_bytes());
}

/// Removes the marker once the ledger has accepted the whole roll.
pub(super) fn mark_finished(roll: &Path, disk: &dyn Disk) {
    // A marker that stays only makes the next import choose another name.
    let _ = disk.remove(&marker_path(roll));
}

/// Fails if writing `roll` to `out` would replace other voters whose submission is not finished.
pub(super) fn require_replaceable(out: &Path, roll: &ImportedRoll, disk: &dyn Disk) -> CliResult {
    let Ok(marker) = disk.read(&marker_path(out), SMALL_FILE_BYTES_MAX) else { return Ok(()) };
    let records = PathBuf::from(String::from_utf8_lossy(&marker).into_owned());
    let has_other_voters = || read_roll(out, disk).is_ok_and(|(earlier, _)| earlier.stations() != roll.stations());
    if !records.exists() || !has_other_voters() {
        return Ok(());
    }
    Err(usage_error!(
        "cli.roll_submission_unfinished",
        "the submission of {path} was interrupted, and can only be finished with the same voters. Run tamga roll \
         submit again with {records}. Then import this table, and make the changes with tamga roll amend",
        path = out.display(),
        records = records.display()
    ))
}
