//! Frames. Each append writes one frame to an entry segment.

use std::collections::BTreeMap;

use tamga_proof::tree::ENTRY_BYTES_MAX;

use super::layout::{Fields, seal, unseal};
use super::types::{CLASS_MAX, CONFIDENTIAL_BYTES_MAX, LogPosition, NewEntry};

pub(super) const FRAME_MAGIC: &[u8; 4] = b"TFR1";
pub(super) const FRAME_HEADER_BYTES: usize = 64;
const TRAILER_BYTES: usize = 4;
/// Size of the header that precedes each confidential body on disk.
pub(super) const BODY_HEADER_BYTES: u32 = 24;
/// Maximum size of a frame. Together with the 128 MiB limit on segment size, it keeps every offset in a segment below
/// 2²⁸.
pub(super) const FRAME_BYTES_MAX: usize = 64 << 20;

/// The fixed-size header of a frame, which is the on-disk form of one append.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct FrameHeader {
    pub(super) payload_bytes: u32,
    pub(super) first_leaf: u64,
    pub(super) position: LogPosition,
    pub(super) count: u32,
    /// Size of the frame's section that locates its confidential bodies, or 0 if no entry has one.
    pub(super) section_bytes: u32,
    /// The number of bytes of the segment that had been synced to disk when this frame was written.
    ///
    /// It distinguishes corruption from a torn write. An invalid frame is corrupt if a later frame's `synced` covers
    /// it. Otherwise the invalid frame was never acknowledged.
    pub(super) synced: u32,
    pub(super) segment: u32,
    /// The frame's own offset in the segment. Storing it makes misdirected reads and writes detectable.
    pub(super) offset: u32,
}

impl FrameHeader {
    pub(super) fn to_bytes(self) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(FRAME_HEADER_BYTES);
        bytes.extend_from_slice(FRAME_MAGIC);
        bytes.extend_from_slice(&self.payload_bytes.to_le_bytes());
        for field in [self.first_leaf, self.position.term, self.position.leader, self.position.index] {
            bytes.extend_from_slice(&field.to_le_bytes());
        }
        for field in [self.count, self.section_bytes, self.synced, self.segment, self.offset] {
            bytes.extend_from_slice(&field.to_le_bytes());
        }
        seal(bytes)
    }

    /// Parses a header. Returns `None` if the magic or checksum is wrong or the frame would be too large.
    pub(super) fn parse(bytes: &[u8]) -> Option<Self> {
        let mut fields = Fields(unseal(bytes.get(..FRAME_HEADER_BYTES)?)?);
        if fields.array()? != *FRAME_MAGIC {
            return None;
        }
        let header = Self {
            payload_bytes: fields.u32()?,
            first_leaf: fields.u64()?,
            position: LogPosition { term: fields.u64()?, leader: fields.u64()?, index: fields.u64()? },
            count: fields.u32()?,
            section_bytes: fields.u32()?,
            synced: fields.u32()?,
            segment: fields.u32()?,
            offset: fields.u32()?,
        };
        (header.total_bytes() <= FRAME_BYTES_MAX).then_some(header)
    }

    /// Returns the size of the whole frame: header, payload, confidential section and checksum.
    pub(super) const fn total_bytes(&self) -> usize {
        FRAME_HEADER_BYTES + self.payload_bytes as usize + self.section_bytes as usize + TRAILER_BYTES
    }
}

/// A frame with a valid checksum.
#[derive(Debug, Clone, Copy)]
pub(super) struct EntryFrame<'a> {
    pub(super) header: FrameHeader,
    payload: &'a [u8],
    section: &'a [u8],
}

/// The location of an entry's confidential body.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct BodyPlace {
    /// The entry's index in the frame.
    pub(super) entry: u32,
    pub(super) class: u8,
    /// The offset of the confidential body's header in its file. Each segment has one such file per confidentiality
    /// class.
    pub(super) offset: u32,
    /// The length of the confidential body, excluding its header.
    pub(super) length: u32,
}

impl BodyPlace {
    pub(super) const fn end(&self) -> u64 {
        self.offset as u64 + BODY_HEADER_BYTES as u64 + self.length as u64
    }
}

impl<'a> EntryFrame<'a> {
    /// Parses a frame. Returns `None` unless `bytes` is exactly one frame with a valid checksum.
    pub(super) fn parse(bytes: &'a [u8]) -> Option<Self> {
        let header = FrameHeader::parse(bytes)?;
        if bytes.len() != header.total_bytes() {
            return None;
        }
        let content = unseal(bytes)?.get(FRAME_HEADER_BYTES..)?;
        let (payload, section) = content.split_at_checked(header.payload_bytes as usize)?;
        Some(Self { header, payload, section })
    }

    /// Parses a frame that has a valid header, without verifying its checksum. Used to locate damage within the frame.
    pub(super) fn unchecked(header: FrameHeader, bytes: &'a [u8]) -> Option<Self> {
        let payload = bytes.get(FRAME_HEADER_BYTES..)?.get(..header.payload_bytes as usize)?;
        Some(Self { header, payload, section: &[] })
    }

    /// Returns the entries, each with the segment offset of its length prefix. Returns `None` unless the payload
    /// consists of exactly `count` entries.
    pub(super) fn entries(&self) -> Option<Vec<(u32, &'a [u8])>> {
        let entries: Vec<_> = self.walk().collect();
        let bytes: usize = entries.iter().map(|(_, entry)| 2 + entry.len()).sum();
        (entries.len() == self.header.count as usize && bytes == self.payload.len()).then_some(entries)
    }

    /// Iterates over the frame's entries, yielding each with the offset of its length prefix. Stops at the first
    /// malformed entry.
    pub(super) fn walk(&self) -> impl Iterator<Item = (u32, &'a [u8])> + use<'a> {
        let payload = self.payload;
        let start = self.header.offset.saturating_add(FRAME_HEADER_BYTES as u32);
        let mut at = 0;
        std::iter::from_fn(move || {
            let (length, after) = payload.get(at..)?.split_first_chunk::<2>()?;
            let entry = after.get(..usize::from(u16::from_be_bytes(*length)))?;
            let offset = start.saturating_add(at as u32);
            at += 2 + entry.len();
            Some((offset, entry))
        })
    }

    /// Returns the locations of the frame's confidential bodies, in entry order. Returns `None` if the part of the
    /// frame that lists them is malformed.
    pub(super) fn bodies(&self) -> Option<Vec<BodyPlace>> {
        if self.section.is_empty() {
            return Some(Vec::new());
        }
        let mut fields = Fields(self.section);
        let classes = fields.bytes(self.header.count as usize)?;
        let mut ends = BTreeMap::new();
        for _ in 0..fields.u32()? {
            let class = u8::try_from(fields.u32()?).ok().filter(|class| (1..=CLASS_MAX).contains(class))?;
            if ends.insert(class, fields.u32()?).is_some() {
                return None;
            }
        }
        let mut bodies = Vec::new();
        for (entry, class) in (0_u32..).zip(classes).filter(|(_, class)| **class != 0) {
            let length = fields.u32().filter(|length| *length as usize <= CONFIDENTIAL_BYTES_MAX)?;
            let end = ends.get_mut(class)?;
            let place = BodyPlace { entry, class: *class, offset: *end, length };
            *end = u32::try_from(place.end()).ok()?;
            bodies.push(place);
        }
        fields.0.is_empty().then_some(bodies)
    }
}

/// Encodes a frame. `body_ends` gives the offset of the next confidential body for each class. A class that has no file
/// yet is missing from `body_ends`, and starts at offset `fresh`, after the file header.
pub(super) fn build_frame(
    mut header: FrameHeader,
    entries: &[NewEntry<'_>],
    body_ends: &BTreeMap<u8, u32>,
    fresh: u32,
) -> Vec<u8> {
    let section = build_section(entries, body_ends, fresh);
    let payload_bytes: usize = entries.iter().map(|new| 2 + new.entry.len()).sum();
    header.payload_bytes = payload_bytes as u32;
    header.section_bytes = section.len() as u32;
    let mut frame = header.to_bytes();
    frame.reserve(payload_bytes + section.len() + TRAILER_BYTES);
    for new in entries {
        debug_assert!(new.entry.len() <= ENTRY_BYTES_MAX, "checked by append");
        frame.extend_from_slice(&(new.entry.len() as u16).to_be_bytes());
        frame.extend_from_slice(new.entry);
    }
    frame.extend_from_slice(&section);
    seal(frame)
}

fn build_section(entries: &[NewEntry<'_>], body_ends: &BTreeMap<u8, u32>, fresh: u32) -> Vec<u8> {
    let classes: Vec<u8> = entries.iter().map(class_of).collect();
    let mut used: Vec<u8> = classes.iter().copied().filter(|class| *class != 0).collect();
    if used.is_empty() {
        return Vec::new();
    }
    used.sort_unstable();
    used.dedup();
    let mut section = classes;
    section.extend_from_slice(&(used.len() as u32).to_le_bytes());
    for class in used {
        section.extend_from_slice(&u32::from(class).to_le_bytes());
        section.extend_from_slice(&body_ends.get(&class).copied().unwrap_or(fresh).to_le_bytes());
    }
    for new in entries.iter().filter(|new| class_of(new) != 0) {
        section.extend_from_slice(&(new.confidential.len() as u32).to_le_bytes());
    }
    section
}

/// Returns the class of the entry's confidential body, or 0 if it has none.
pub(super) const fn class_of(new: &NewEntry<'_>) -> u8 {
    if new.confidential.is_empty() { 0 } else { new.class }
}
