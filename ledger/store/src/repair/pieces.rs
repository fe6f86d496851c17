//! Splits a damaged segment into intact frames, frames with only a usable header, and ranges with nothing usable.

use super::super::frame::{EntryFrame, FRAME_HEADER_BYTES, FRAME_MAGIC, FrameHeader};
use super::super::layout::SEGMENT_HEADER_BYTES;
use super::header::correct_one_bit;

/// One part of a segment under repair. Each piece starts at the byte and the leaf where the previous one ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Piece {
    /// An intact frame.
    Whole(FrameHeader),
    /// A frame with a valid or corrected header but damaged content.
    Known(FrameHeader),
    /// A damaged region without a readable frame header: the bytes `offset..end`, which held the leaves
    /// `first_leaf..next_leaf`. `next_leaf` is `None` if no later header reveals it.
    Lost { offset: u32, end: u32, first_leaf: u64, next_leaf: Option<u64> },
}

impl Piece {
    pub(super) const fn offset(&self) -> u32 {
        match self {
            Self::Whole(header) | Self::Known(header) => header.offset,
            Self::Lost { offset, .. } => *offset,
        }
    }

    /// Returns the byte offset at which this piece of the segment ends. The offset lies beyond the end of the file if
    /// the file was truncated in the middle of a frame.
    pub(super) const fn end(&self) -> u32 {
        match self {
            Self::Whole(header) | Self::Known(header) => header.offset + header.total_bytes() as u32,
            Self::Lost { end, .. } => *end,
        }
    }

    pub(super) const fn first_leaf(&self) -> u64 {
        match self {
            Self::Whole(header) | Self::Known(header) => header.first_leaf,
            Self::Lost { first_leaf, .. } => *first_leaf,
        }
    }

    /// Returns the frame header, if it is known.
    pub(super) const fn header(&self) -> Option<FrameHeader> {
        match self {
            Self::Whole(header) | Self::Known(header) => Some(*header),
            Self::Lost { .. } => None,
        }
    }
}

/// Splits a segment into intact frames, damaged frames and unreadable regions. For a closed segment, `next_leaf` is the
/// first leaf of the following segment.
pub(super) fn pieces(bytes: &[u8], segment: u32, first_leaf: u64, next_leaf: Option<u64>) -> Vec<Piece> {
    let mut found = Vec::new();
    let mut at = SEGMENT_HEADER_BYTES as usize;
    let mut leaf = first_leaf;
    while at < bytes.len() {
        let belongs = |header: &FrameHeader| {
            (header.segment, header.offset as usize, header.first_leaf) == (segment, at, leaf)
                && next_leaf.is_none_or(|next| leaf + u64::from(header.count) <= next)
        };
        let start = bytes.get(at..).unwrap_or_default();
        let piece = match FrameHeader::parse(start).filter(belongs) {
            Some(header) if is_whole(start, &header) => Piece::Whole(header),
            Some(header) => Piece::Known(header),
            None => match correct_one_bit(start, belongs) {
                Some(header) => Piece::Known(header),
                None => lost(bytes, segment, at, (leaf, next_leaf)),
            },
        };
        (at, leaf) = match piece {
            Piece::Whole(header) | Piece::Known(header) => (at + header.total_bytes(), leaf + u64::from(header.count)),
            Piece::Lost { end, next_leaf, .. } => (end as usize, next_leaf.unwrap_or(leaf)),
        };
        found.push(piece);
    }
    if let Some(next) = next_leaf.filter(|next| *next > leaf) {
        // The file ends too early.
        let end = bytes.len().max(SEGMENT_HEADER_BYTES as usize) as u32;
        found.push(Piece::Lost { offset: end, end, first_leaf: leaf, next_leaf: Some(next) });
    }
    found
}

fn is_whole(start: &[u8], header: &FrameHeader) -> bool {
    let frame = start.get(..header.total_bytes()).and_then(EntryFrame::parse);
    frame.is_some_and(|frame| frame.entries().is_some() && frame.bodies().is_some())
}

/// Returns the damaged region from an unreadable frame header to the next valid header. Each header stores its own
/// offset, and is only valid if it is found at that offset.
fn lost(bytes: &[u8], segment: u32, at: usize, (leaf, next_leaf): (u64, Option<u64>)) -> Piece {
    let follows = |header: &FrameHeader| {
        header.segment == segment
            && header.first_leaf >= leaf
            && next_leaf.is_none_or(|next| header.first_leaf + u64::from(header.count) <= next)
    };
    let (end, next_leaf) = match next_header(bytes, at, follows) {
        Some(header) => (header.offset, Some(header.first_leaf)),
        None => (bytes.len() as u32, next_leaf),
    };
    Piece::Lost { offset: at as u32, end, first_leaf: leaf, next_leaf }
}

/// Finds the first intact frame header after `at` that satisfies `fits`.
pub(super) fn next_header(bytes: &[u8], at: usize, fits: impl Fn(&FrameHeader) -> bool) -> Option<FrameHeader> {
    let rest = bytes.get(at + 1..).unwrap_or_default();
    rest.windows(FRAME_HEADER_BYTES).zip(at + 1..).find_map(|(start, at)| {
        let header = start.starts_with(FRAME_MAGIC).then(|| FrameHeader::parse(start)).flatten()?;
        (header.offset as usize == at && fits(&header)).then_some(header)
    })
}
