//! Reads the journal's blocks and verifies their hash chain. This needs no state, so it can start while the head is
//! still being decoded.

use super::SavedError;
use super::journal::{BLOCK_HEADER, LEAVES, PAYLOAD_MAX, ROLL, chain_hash, number, previous_chain_hash};
use crate::ids::{Digest, ElectionId, RollLeaf};
use crate::state::{RollLeaves, SpillFile};
use std::collections::VecDeque;
use std::io::{ErrorKind, Read};
use std::sync::Arc;

/// Reading ahead stops once the waiting blocks take this much memory.
const AHEAD_BYTES_MAX: usize = 8 << 20;

/// The content of a verified block.
pub(super) enum Block {
    /// A station's number, and the next leaves of its roll in ascending order.
    Roll(u32, RollLeaves),
    /// The payload of a block of record ids and admissions.
    Leaves(Vec<u8>),
}

/// Iterates over a journal's blocks, each with its offset. Nothing after the first error is meaningful.
pub(super) struct BlockReader<'a> {
    journal: &'a mut (dyn Read + Send),
    election: ElectionId,
    at: u64,
    end: u64,
    /// The hash chain's value after the last block that was read from the file.
    pub(super) chain: Option<Digest>,
    ahead: VecDeque<Result<(u64, Block), SavedError>>,
}

impl<'a> BlockReader<'a> {
    /// Creates a reader of the journal's first `end` bytes.
    pub(super) const fn new(journal: &'a mut (dyn Read + Send), election: ElectionId, end: u64) -> Self {
        Self { journal, election, at: 0, end, chain: None, ahead: VecDeque::new() }
    }

    /// Reads the next blocks before they are needed, and moves their rolls to `file`. Rolls are most of a journal, and
    /// come early in it.
    pub(super) fn read_ahead(&mut self, file: &Arc<SpillFile>) {
        let mut bytes = 0;
        while bytes < AHEAD_BYTES_MAX && self.at < self.end {
            let mut block = self.read_block();
            bytes += match &mut block {
                Ok((_, Block::Roll(_, leaves))) => {
                    leaves.spill_to(file);
                    size_of::<Block>() + leaves.resident_bytes()
                }
                Ok((_, Block::Leaves(payload))) => size_of::<Block>() + payload.len(),
                Err(_) => AHEAD_BYTES_MAX,
            };
            self.ahead.push_back(block);
        }
    }

    fn read_block(&mut self) -> Result<(u64, Block), SavedError> {
        let at = self.at;
        let damaged = |what| SavedError::Journal { at, what };
        let mut bytes = Vec::new();
        self.read_bytes(at, BLOCK_HEADER, &mut bytes)?;
        let (tag, length) = number(&bytes).ok_or(damaged("no header"))?;
        let (length, _) = number(length).ok_or(damaged("no header"))?;
        if length as usize > PAYLOAD_MAX {
            return Err(damaged("a block longer than any"));
        }
        self.read_bytes(at, length as usize + size_of::<Digest>(), &mut bytes)?;
        let stated = bytes.split_off(BLOCK_HEADER + length as usize);
        let found = chain_hash(&previous_chain_hash(self.chain, &self.election), &bytes);
        if stated != found.0 {
            return Err(damaged("its digest differs"));
        }
        self.chain = Some(found);
        bytes.drain(..BLOCK_HEADER);
        match tag {
            ROLL => Ok((at, parse_roll(&bytes).map_err(damaged)?)),
            LEAVES => Ok((at, Block::Leaves(bytes))),
            _ => Err(damaged("a block of an unknown kind")),
        }
    }

    /// Appends `count` bytes to `bytes`. `block` is the current block's offset, for error messages.
    fn read_bytes(&mut self, block: u64, count: usize, bytes: &mut Vec<u8>) -> Result<(), SavedError> {
        let short = SavedError::JournalShort { at: block, bytes: self.end };
        if self.end - self.at < count as u64 {
            return Err(short);
        }
        let have = bytes.len();
        bytes.resize(have + count, 0);
        match self.journal.read_exact(&mut bytes[have..]) {
            Ok(()) => {
                self.at += count as u64;
                Ok(())
            }
            Err(error) if error.kind() == ErrorKind::UnexpectedEof => Err(short),
            Err(error) => Err(error.into()),
        }
    }
}

impl Iterator for BlockReader<'_> {
    type Item = Result<(u64, Block), SavedError>;

    fn next(&mut self) -> Option<Self::Item> {
        self.ahead.pop_front().or_else(|| (self.at < self.end).then(|| self.read_block()))
    }
}

fn parse_roll(payload: &[u8]) -> Result<Block, &'static str> {
    let (station, leaves) = number(payload).ok_or("a roll block without station")?;
    let (leaves, []) = leaves.as_chunks::<16>() else { return Err("a roll block with a part of a leaf") };
    // Integers compare faster than bytes, and in the same order.
    if !leaves.iter().copied().map(u128::from_be_bytes).is_sorted_by(|one, next| one < next) {
        return Err("roll leaves that are out of order");
    }
    Ok(Block::Roll(station, RollLeaves::Resident(leaves.iter().copied().map(RollLeaf).collect())))
}
