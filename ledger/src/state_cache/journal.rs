//! The journal: write-once blocks linked by a hash chain. The chain ensures that bytes from an earlier save, another
//! election or a lost write cannot be mistaken for those that the head refers to.

use super::blocks::{Block, BlockReader};
use super::head::Stamp;
use super::{Mark, SavedError};
use crate::ids::{Digest, ElectionId};
use crate::state::{PendingIds, RollLeaves, State};

/// The BLAKE3 context string for the hash chain that links the journal's blocks.
const CHAIN: &str = "tamga 2025 saved state journal v1";
pub(super) const ROLL: u32 = u32::from_le_bytes(*b"TSR1");
pub(super) const LEAVES: u32 = u32::from_le_bytes(*b"TSL1");
pub(super) const BLOCK_HEADER: usize = 8;
/// Maximum number of record ids in a journal block. The same limit applies to the voter admissions in a block.
const BLOCK_LEAVES: u32 = 1 << 16;
/// Maximum payload size of a journal block, in bytes. The worst case is a full block in which every record admits a
/// voter from a different station.
pub(super) const PAYLOAD_MAX: usize = 8 + BLOCK_LEAVES as usize * (16 + 8 + 8);
/// Maximum number of roll leaves in a block.
const BLOCK_ROLL: usize = 1 << 16;
/// Maximum number of leaves that are written to the saved state's journal in one step. The limit keeps other threads
/// from waiting too long while data is copied out of the state.
const STEP_LEAVES: u32 = 1 << 18;
const STEP_ROLL: usize = 1 << 19;

/// Returns whether `mark`, which records how much of a state is already on disk, could have come from an earlier save
/// of `state`.
pub(super) fn continues(state: &State, mark: &Mark) -> bool {
    let has = |(station, saved): (&u32, &u32)| {
        state.voters.rolls.get(station).is_some_and(|roll| roll.voters.len() >= *saved as usize)
    };
    let same_layout = mark.amendments == amendments(state) && mark.disk_index == state.index_generation();
    mark.leaves as usize <= state.log.ids.len() && mark.rolls.iter().all(has) && same_layout
}

/// Returns the progress marker for a saved state whose journal is empty. The marker points to the first leaf that the
/// on-disk index does not cover.
pub(super) fn empty_mark(state: &State) -> Mark {
    Mark { disk_index: state.index_generation(), leaves: state.log.ids.first(), ..Mark::new() }
}

/// Returns the rolls that are not in the on-disk index, by station. Only these are saved in the journal.
fn unindexed(state: &State) -> impl Iterator<Item = (&u32, &RollLeaves)> {
    state.voters.rolls.iter().filter_map(|(station, roll)| Some((station, roll.voters.unindexed()?)))
}

fn amendments(state: &State) -> u64 {
    state.voters.rolls.values().map(|roll| u64::from(roll.amendments)).sum()
}

/// Returns whether the journal already holds all of the state's leaves and in-memory rolls, according to `mark`.
pub(super) fn is_whole(state: &State, mark: &Mark) -> bool {
    let saved = |station: &u32| mark.rolls.get(station).copied().unwrap_or(0) as usize;
    mark.leaves as usize == state.log.ids.len()
        && unindexed(state).all(|(station, leaves)| saved(station) == leaves.len())
}

/// Encodes the next blocks to append to the journal, and returns them with the updated save progress.
///
/// Rolls are written first, because an admission refers to a roll leaf that must already be loaded.
pub(super) fn append(state: &State, mark: &Mark) -> (Vec<u8>, Mark) {
    let mut out = JournalWriter {
        bytes: Vec::new(),
        mark: Mark { amendments: amendments(state), ..mark.clone() },
        election: state.election_id(),
    };
    let rolls_are_whole = append_rolls(state, &mut out);
    if rolls_are_whole {
        append_leaves(state, &mut out);
    }
    (out.bytes, out.mark)
}

fn append_rolls(state: &State, out: &mut JournalWriter) -> bool {
    let mut capacity = STEP_ROLL;
    for (station, leaves) in unindexed(state) {
        let saved = out.mark.rolls.get(station).copied().unwrap_or(0) as usize;
        let missing = leaves.read(saved..leaves.len());
        for leaves in missing.chunks(BLOCK_ROLL) {
            if leaves.len() > capacity {
                return false;
            }
            capacity -= leaves.len();
            out.block(ROLL, |payload| {
                payload.extend_from_slice(&station.to_le_bytes());
                leaves.iter().for_each(|leaf| payload.extend_from_slice(&leaf.0));
            });
            *out.mark.rolls.entry(*station).or_default() += leaves.len() as u32;
        }
        out.mark.rolls.entry(*station).or_default();
    }
    true
}

fn append_leaves(state: &State, out: &mut JournalWriter) {
    let from = out.mark.leaves;
    let to = (state.log.ids.len() as u32).min(from.saturating_add(STEP_LEAVES));
    let admitted = admissions(state, from, to);
    for (first, admitted) in (from..to).step_by(BLOCK_LEAVES as usize).zip(admitted) {
        let end = to.min(first + BLOCK_LEAVES);
        out.block(LEAVES, |payload| {
            payload.extend_from_slice(&first.to_le_bytes());
            payload.extend_from_slice(&(end - first).to_le_bytes());
            payload.extend_from_slice(state.log.ids.ids(first, end).as_flattened());
            for (station, voters) in admitted {
                payload.extend_from_slice(&station.to_le_bytes());
                payload.extend_from_slice(&(voters.len() as u32).to_le_bytes());
                for (position, leaf) in voters {
                    payload.extend_from_slice(&position.to_le_bytes());
                    payload.extend_from_slice(&leaf.to_le_bytes());
                }
            }
        });
    }
    out.mark.leaves = to;
}

/// A station's number and its admitted voters, as (position on the roll, leaf index of the admission).
type StationAdmissions = (u32, Vec<(u32, u32)>);

/// Collects the voters whom the entries `from..to` admitted, grouped by journal block and then by station. A voter who
/// is on several rolls is listed only under the lowest station number.
///
/// This scans all rolls, so that no changes have to be tracked between saves. The scan takes a few milliseconds for
/// four million voters.
fn admissions(state: &State, from: u32, to: u32) -> Vec<Vec<StationAdmissions>> {
    let blocks = (to - from).div_ceil(BLOCK_LEAVES) as usize;
    let mut found: Vec<Vec<StationAdmissions>> = vec![Vec::new(); blocks];
    for (station, roll) in &state.voters.rolls {
        for (position, mark) in roll.voters.marks() {
            if mark <= from || mark > to || state.is_repeated(*station, roll, position as usize) {
                continue;
            }
            let leaf = mark - 1;
            let Some(block) = found.get_mut(((leaf - from) / BLOCK_LEAVES) as usize) else { continue };
            match block.last_mut() {
                Some((last, voters)) if last == station => voters.push((position, leaf)),
                _ => block.push((*station, vec![(position, leaf)])),
            }
        }
    }
    found
}

struct JournalWriter {
    bytes: Vec<u8>,
    mark: Mark,
    election: ElectionId,
}

impl JournalWriter {
    fn block(&mut self, tag: u32, fill: impl FnOnce(&mut Vec<u8>)) {
        let start = self.bytes.len();
        self.bytes.extend_from_slice(&tag.to_le_bytes());
        self.bytes.extend_from_slice(&[0; 4]);
        fill(&mut self.bytes);
        let length = (self.bytes.len() - start - BLOCK_HEADER) as u32;
        self.bytes[start + 4..start + BLOCK_HEADER].copy_from_slice(&length.to_le_bytes());
        let chain = chain_hash(&previous_chain_hash(self.mark.chain, &self.election), &self.bytes[start..]);
        self.bytes.extend_from_slice(&chain.0);
        self.mark.chain = Some(chain);
        self.mark.journal_bytes += (self.bytes.len() - start) as u64;
    }
}

pub(super) fn previous_chain_hash(chain: Option<Digest>, election: &ElectionId) -> Digest {
    chain.unwrap_or_else(|| {
        Digest(*blake3::Hasher::new_derive_key(CHAIN).update(election.as_ref()).finalize().as_bytes())
    })
}

pub(super) fn chain_hash(before: &Digest, block: &[u8]) -> Digest {
    Digest(*blake3::Hasher::new_derive_key(CHAIN).update(&before.0).update(block).finalize().as_bytes())
}

/// Loads the journal file described by `stamp` into `state`. The state must not yet have any record ids or roll leaves
/// outside its on-disk index.
pub(super) fn read(state: &mut State, mut blocks: BlockReader<'_>, stamp: &Stamp) -> Result<Mark, SavedError> {
    let mut mark = empty_mark(state);
    let mut pending = PendingIds::default();
    for block in &mut blocks {
        let (at, block) = block?;
        let read = match block {
            Block::Roll(station, leaves) => read_roll(state, &mut mark, station, leaves),
            Block::Leaves(payload) => read_leaves(state, &mut mark, &payload, &mut pending),
        };
        read.map_err(|what| SavedError::Journal { at, what })?;
    }
    state.log.ids.insert_pending(pending);
    state.mark_repeated();
    mark.journal_bytes = stamp.journal_bytes;
    mark.chain = blocks.chain;
    mark.amendments = amendments(state);
    if mark.chain != stamp.chain {
        return Err(SavedError::Journal { at: stamp.journal_bytes, what: "it does not end as the head says" });
    }
    for (station, roll) in &state.voters.rolls {
        let Some(leaves) = roll.voters.unindexed() else { continue };
        let has_all = !roll.is_complete() || leaves.len() == roll.total as usize;
        if mark.rolls.entry(*station).or_default() != &(leaves.len() as u32) || !has_all {
            return Err(SavedError::Shape(format!("the roll of station {station} is not whole")));
        }
    }
    Ok(mark)
}

fn read_roll(state: &mut State, mark: &mut Mark, station: u32, leaves: RollLeaves) -> Result<(), &'static str> {
    let roll = state.voters.rolls.get_mut(&station).ok_or("a roll block of a station without roll")?;
    let last = roll.voters.len().checked_sub(1).and_then(|place| roll.voters.leaf(place));
    if last.is_some_and(|last| leaves.read(0..1).first().is_some_and(|first| *first <= last)) {
        return Err("roll leaves that are out of order");
    }
    *mark.rolls.entry(station).or_default() += leaves.len() as u32;
    roll.voters.append(leaves);
    roll.spill_to(state.log.spill_file.as_ref());
    Ok(())
}

/// Adds a journal block's record ids to the state, and marks the voters whom those records admitted.
fn read_leaves(
    state: &mut State,
    mark: &mut Mark,
    payload: &[u8],
    pending: &mut PendingIds,
) -> Result<(), &'static str> {
    let (first, rest) = number(payload).ok_or("a leaves block without its first leaf")?;
    let (count, rest) = number(rest).ok_or("a leaves block without count")?;
    if first != mark.leaves || count > BLOCK_LEAVES {
        return Err("leaves that are not the next ones");
    }
    let end = first.checked_add(count).ok_or("leaves beyond the end of the ledger")?;
    let (ids, mut admissions) = rest.split_at_checked(count as usize * 16).ok_or("a leaves block that ends early")?;
    while !admissions.is_empty() {
        let (station, rest) = number(admissions).ok_or("a part of a station")?;
        let (voters, rest) = number(rest).ok_or("a part of a station")?;
        let bytes = (voters as usize).saturating_mul(8);
        let (voters, rest) = rest.split_at_checked(bytes).ok_or("a part of a station's admissions")?;
        let roll = state.voters.rolls.get_mut(&station).ok_or("an admission at a station without roll")?;
        for voter in voters.as_chunks::<8>().0 {
            let (position, leaf) = number(voter).ok_or("a part of an admission")?;
            let (leaf, _) = number(leaf).ok_or("a part of an admission")?;
            if position as usize >= roll.voters.len() {
                return Err("an admission of nobody on the roll");
            }
            if roll.voters.mark(position as usize).is_some() || !(first..end).contains(&leaf) {
                return Err("an admission that cannot be");
            }
            roll.voters.set_mark(position as usize, leaf + 1);
        }
        admissions = rest;
    }
    mark.leaves = end;
    // An entry without an id is stored as zeros, which match no record.
    state.log.ids.push_pending(ids.as_chunks::<16>().0, pending);
    Ok(())
}

pub(super) fn number(bytes: &[u8]) -> Option<(u32, &[u8])> {
    let (number, rest) = bytes.split_first_chunk::<4>()?;
    Some((u32::from_le_bytes(*number), rest))
}
