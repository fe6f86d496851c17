//! Reads the stations' rolls from a ledger without an audit. The recorded verdicts are trusted because a quorum of
//! organisations cosigned them.

use super::entries::over_entries;
use super::error::VerifyError;
use super::open::VerifiedSource;
use std::collections::{BTreeMap, BTreeSet};
use tamga_ledger::entry::Entry;
use tamga_ledger::ids::RollLeaf;
use tamga_ledger::kinds::{Content, Kind, RollAmendment, RollChunk, Seal, Stage};
use tamga_ledger::submission::record_of;

/// One station's roll, as recorded in the ledger.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RecordedRoll {
    /// The version of the voter list.
    pub list_version: u32,
    /// The number of amendments applied.
    pub amendments: u32,
    /// The values that represent the station's voters in the ledger, each derived from a voter's tag.
    pub leaves: BTreeSet<RollLeaf>,
}

/// Returns every station's roll as of the checkpoint, with amendments applied. Reads every entry in the ledger.
/// `progress` receives the number of entry bundles read so far and the total number of bundles.
///
/// # Errors
/// Returns [`VerifyError`] if the entries cannot be read or do not match the checkpoint.
pub fn rolls(
    ledger: &VerifiedSource<'_>,
    progress: impl FnMut(u64, u64),
) -> Result<BTreeMap<u32, RecordedRoll>, VerifyError> {
    Ok(rolls_and_seal(ledger, progress)?.0)
}

/// Like [`rolls`], but also returns whether the Roll seal has been recorded.
///
/// # Errors
/// Fails in the same cases as [`rolls`].
pub fn rolls_and_seal(
    ledger: &VerifiedSource<'_>,
    progress: impl FnMut(u64, u64),
) -> Result<(BTreeMap<u32, RecordedRoll>, bool), VerifyError> {
    over_entries(ledger, progress, |entries| {
        let mut found = BTreeMap::new();
        let mut sealed = false;
        for (_, entry) in entries {
            // `take` skips entries that are refused, unreadable or of other kinds.
            sealed |= apply_entry(&mut found, &entry) == Some(RollChange::Sealed);
        }
        (found, sealed)
    })
}

/// An entry's effect on the rolls.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum RollChange {
    Roll,
    Sealed,
}

fn apply_entry(rolls: &mut BTreeMap<u32, RecordedRoll>, entry: &[u8]) -> Option<RollChange> {
    let entry = Entry::from_bytes(entry).ok().filter(|entry| entry.verdict.is_accepted())?;
    let record = record_of(&entry)?;
    match Kind::from_number(record.kind)? {
        Kind::RollChunk => {
            let chunk = Content::decode_as::<RollChunk>(&record).ok()?;
            let roll = rolls.entry(record.scope.station()?).or_default();
            roll.list_version = chunk.list_version;
            roll.leaves.extend(chunk.roll_leaves()?);
        }
        Kind::RollAmendment => {
            let (removed, added) = Content::decode_as::<RollAmendment>(&record).ok()?.roll_leaves()?;
            let roll = rolls.entry(record.scope.station()?).or_default();
            roll.leaves.retain(|leaf| removed.binary_search(leaf).is_err());
            roll.leaves.extend(added);
            roll.amendments += 1;
        }
        Kind::Seal => {
            let seal = Content::decode_as::<Seal>(&record).ok()?;
            return (seal.stage == Stage::Roll).then_some(RollChange::Sealed);
        }
        _ => return None,
    }
    Some(RollChange::Roll)
}
