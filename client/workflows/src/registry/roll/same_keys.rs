//! Checks that an amendment was imported with the same tag keys as the rolls in the ledger.
//!
//! With other keys, each voter gets a tag that no station will ever ask for, and a voter who is already on a roll is
//! not recognised. The ledger does not say which keys were used, but a roll that shares even one voter's tag with it
//! must have them. A table of additions shares none, so its key fingerprint is compared with that of a roll that does.

use super::{read_roll, read_roll_for_election};
use crate::registry::tag_key::{FINGERPRINT_EXTENSION, read_fingerprint};
use crate::support::error::{CliResult, usage_error};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use tamga_author::registry::ImportedRoll;
use tamga_platform::disk::Disk;
use tamga_verify::verify::RecordedRoll;

type RecordedRolls = BTreeMap<u32, RecordedRoll>;

fn shares_a_voter(roll: &ImportedRoll, recorded: &RecordedRolls) -> bool {
    roll.stations().iter().any(|(station, leaves)| {
        recorded.get(station).is_some_and(|recorded| leaves.iter().any(|leaf| recorded.leaves.contains(leaf)))
    })
}

/// Fails unless the roll at `path` provably has the tag keys of the `recorded` rolls. The roll to compare it with is
/// `submitted`, or else is looked for in the same folder.
pub(super) fn require_same_tag_keys(
    (path, roll): (&Path, &ImportedRoll),
    submitted: Option<&Path>,
    recorded: &RecordedRolls,
    disk: &dyn Disk,
) -> CliResult {
    if shares_a_voter(roll, recorded) || recorded.values().all(|one| one.leaves.is_empty()) {
        return Ok(());
    }
    let reference = match submitted {
        Some(other) => {
            let is_recorded = shares_a_voter(&read_roll_for_election(other, roll.election(), disk)?, recorded);
            is_recorded.then(|| other.to_owned())
        }
        // Other files in the folder need not be readable, or be rolls at all.
        None => rolls_beside(path, disk)
            .find(|other| read_roll(other, disk).is_ok_and(|(other, _)| shares_a_voter(&other, recorded))),
    };
    let expected = reference.as_deref().map(|other| read_fingerprint(disk, other)).transpose()?.flatten();
    match (read_fingerprint(disk, path)?, expected, reference) {
        (Some(found), Some(expected), _) if found == expected => Ok(()),
        (Some(_), Some(_), Some(other)) => Err(usage_error!(
            "cli.amendment_with_other_tag_keys",
            "{path} was imported with other tag keys than {other}, whose voters are in the ledger. Import the table \
             again with this round's two key files, and check that they are not swapped",
            path = path.display(),
            other = other.display()
        )),
        _ => Err(usage_error!(
            "cli.tag_keys_unchecked",
            "no voter of {path} is in the ledger yet, so its tag keys must be compared with those of the submitted \
             roll: give that roll with --submitted. Both need their .fingerprint files, which tamga roll import writes",
            path = path.display()
        )),
    }
}

/// Returns the files in the folder of `roll` that have a key fingerprint.
fn rolls_beside(roll: &Path, disk: &dyn Disk) -> impl Iterator<Item = PathBuf> {
    let folder = roll.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let mut names = disk.list(folder).unwrap_or_default();
    names.sort_unstable();
    let paths = names.into_iter().map(move |name| roll.with_file_name(name));
    paths
        .filter(|path| path.extension().is_some_and(|end| end == FINGERPRINT_EXTENSION))
        .map(|path| path.with_extension(""))
}
