//! Repair of entry segments. Intact frames are kept, and the rest are rebuilt from verified entries.

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;

use tamga_platform::disk::Open;

use tamga_proof::tree::{Blake3Tree, LeafHashes, Roots, Sha256Tree, TreeHead, TreeSize};

use super::super::confidential::{BodyWalk, Erased, class_segments, erased_mark, first_bad_body, read_erased_class};
use super::super::error::StoreError;
use super::super::frame::{BodyPlace, EntryFrame, FRAME_HEADER_BYTES, FrameHeader, build_frame};
use super::super::layout::{BODIES_HEADER_BYTES, Folders, SEGMENT_HEADER_BYTES, SegmentHeader, segment_number};
use super::super::mark::{Mark, mark_file, readable_mark};
use super::super::segments::SegmentIndex;
use super::super::tiles::TileFiles;
use super::super::types::{CLASS_MAX, LogPosition, NewEntry};
use super::bodies::{self, BodyReference};
use super::header::{LostHeaderClues, reconstruct};
use super::peers::PeerFetcher;
use super::pieces::{Piece, next_header, pieces};
use super::proven::VerifiedTiles;
use super::swap::{Swap, exists};
use super::{Job, PeerEntry, RepairError, RepairStep, TreeName, archive, read_around};

/// An upper bound on a segment's size: the size at which a new segment is started, plus one frame.
pub(super) const SEGMENT_FILE_BYTES_MAX: u64 = 256 << 20;
/// Maximum number of entries per new frame, when the original frame boundaries are unknown.
const LEAVES_MAX: u64 = 1024;

/// The outcome of repairing the entries.
#[derive(Debug, Default)]
pub(super) struct EntryRepairs {
    pub(super) files: Vec<(PathBuf, String)>,
    pub(super) bodies_fetched: u64,
    pub(super) cut_to: Option<u64>,
}

/// Repairs all entry segments in order.
pub(super) struct EntryRepairer<'w, 'a> {
    job: &'w Job<'a>,
    folders: &'w Folders,
    fetcher: &'w mut PeerFetcher<'a>,
    swap: Swap<'w>,
    /// The size of the published checkpoint against which entries are verified.
    size: u64,
    sha256: VerifiedTiles<Sha256Tree>,
    blake3: VerifiedTiles<Blake3Tree>,
    /// Whether to check all frames against the published leaf hashes, including those that look intact.
    all: bool,
    erased: Erased,
    mark: Mark,
    /// Whether part of the sync mark file is unreadable, so that it must be rewritten.
    is_mark_lost: bool,
    /// The number of entries covered by this node's largest archived checkpoint. These entries are known to have been
    /// synced to disk.
    archived: u64,
    /// The first leaf of the next segment.
    next_leaf: u64,
    position: Option<LogPosition>,
    /// The byte offset at which the previous segment's last frame ends.
    end: u32,
    changed: EntryRepairs,
}

/// Information recovered from the segments that follow the one under repair.
struct LaterSegments {
    /// The lowest leaf index that is known to be stored after the segment under repair. `None` if all later segments
    /// are unreadable.
    first_leaf: Option<u64>,
    /// The Raft log position at which the segment under repair ends. It is read from the next segment's header, and is
    /// `None` if that header is unavailable.
    position: Option<LogPosition>,
    /// The number of segments from the one under repair up to, but not including, the one that contains `first_leaf`.
    segments: u32,
}

/// The new contents of a segment under repair.
struct SegmentDraft {
    out: Vec<u8>,
    index: SegmentIndex,
    ends: Vec<u32>,
    references: Vec<BodyReference>,
    /// The confidential bodies that were fetched from peers along with their entries.
    bodies: BTreeMap<u64, Vec<u8>>,
    rebuilt_count: u64,
    restated: u64,
    cut: bool,
}

impl<'w, 'a> EntryRepairer<'w, 'a> {
    pub(super) fn new(
        job: &'w Job<'a>,
        folders: &'w Folders,
        fetcher: &'w mut PeerFetcher<'a>,
        head: TreeHead,
        all: bool,
    ) -> Result<Self, RepairError> {
        let tiles = folders.tiles();
        let sha256_files = TileFiles::open::<Sha256Tree>(job.disk, &tiles, Open::Read)?;
        let blake3_files = TileFiles::open::<Blake3Tree>(job.disk, &tiles, Open::Read)?;
        let sha256 = VerifiedTiles::new(TreeName::Sha256, (head.size, head.roots.sha256), sha256_files, fetcher)?;
        let blake3 = VerifiedTiles::new(TreeName::Blake3, (head.size, head.roots.blake3), blake3_files, fetcher)?;
        let (mark, unreadable) = readable_mark(job.disk, folders)?;
        Ok(Self {
            job,
            folders,
            fetcher,
            swap: Swap::new(job.disk, folders, job.quarantine),
            size: head.size.get(),
            sha256,
            blake3,
            all,
            erased: Erased::new(),
            mark,
            is_mark_lost: unreadable.is_some(),
            archived: archive::largest(job, folders)?,
            next_leaf: 0,
            position: None,
            end: 0,
            changed: EntryRepairs::default(),
        })
    }

    pub(super) fn run(mut self) -> Result<EntryRepairs, RepairError> {
        let count = self.count()?;
        self.read_erased(count - 1)?;
        for number in 0..count {
            (self.job.progress)(RepairStep::Segment(number + 1, count));
            let behind = self.later_segments(number, count)?;
            if self.segment(number, behind.as_ref())? {
                self.drop_later_data(number, count)?;
                break;
            }
        }
        self.swap.commit()?;
        Ok(self.changed)
    }

    /// Reads the erasure marker of each confidentiality class. A marker holds a segment number, and means that the
    /// class's bodies have been erased from all earlier segments.
    ///
    /// A damaged marker is rebuilt from the first remaining file of its class, because an erasure removes all earlier
    /// files. `last` is the current segment, whose bodies have never been erased.
    fn read_erased(&mut self, last: u32) -> Result<(), StoreError> {
        let disk = self.job.disk;
        let folders = self.folders;
        for class in 1..=CLASS_MAX {
            let below = match read_erased_class(disk, folders, class) {
                Err(error) if error.damage().is_some() => {
                    let left = class_segments(disk, folders, class)?;
                    let below = left.first().map_or(last, |first| last.min(*first));
                    let path = folders.erased(class);
                    self.swap.stage(&path, &erased_mark(below))?;
                    let what =
                        "made again from the files that are left; if an erasure was interrupted, erase once more";
                    self.changed.files.push((path, what.to_owned()));
                    Some(below)
                }
                read => read?,
            };
            self.erased.extend(below.map(|below| (class, below)));
        }
        Ok(())
    }

    /// Returns the number of segments, including any whose files are missing.
    fn count(&self) -> Result<u32, StoreError> {
        let folder = self.folders.entries();
        let names = match self.job.disk.list(&folder) {
            Ok(names) => names,
            Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
            Err(error) => return Err(StoreError::io("list", &folder)(error)),
        };
        let present = names.iter().filter_map(|name| segment_number(name)).max().map_or(0, |last| last + 1);
        let durable = if self.mark.offset > 0 { self.mark.segment + 1 } else { 0 };
        Ok(present.max(durable).max(1))
    }

    /// Reads as much of a segment as possible, and reports whether the whole file was readable.
    fn read(&self, number: u32) -> Result<(Vec<u8>, bool), StoreError> {
        let path = self.folders.segment(number);
        match read_around(self.job.disk, &path, SEGMENT_FILE_BYTES_MAX) {
            Ok(read) => Ok(read),
            // A file that is larger than any segment is treated like a missing one: none of it can be trusted.
            Err(error) if matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::InvalidData) => {
                Ok((Vec::new(), true))
            }
            Err(error) => Err(StoreError::io("read", &path)(error)),
        }
    }

    /// Finds the start of the next segment that has a usable header. Returns `None` if `number` is the last segment.
    fn later_segments(&self, number: u32, count: u32) -> Result<Option<LaterSegments>, StoreError> {
        // A file that was copied from elsewhere may refer to leaves before this segment.
        let follows = |first_leaf: u64| first_leaf >= self.next_leaf;
        for later in number + 1..count {
            let path = self.folders.segment(later);
            let Ok(file) = self.job.disk.open(&path, Open::Read) else { continue };
            let mut start = vec![0; SEGMENT_HEADER_BYTES as usize + FRAME_HEADER_BYTES];
            // Skip a segment whose start is unreadable.
            let read = file.read_at(&mut start, 0).unwrap_or_default();
            start.truncate(read);
            let header = start.get(..SEGMENT_HEADER_BYTES as usize).and_then(SegmentHeader::parse);
            if let Some(header) = header.filter(|header| header.number == later && follows(header.first_leaf)) {
                let position = header.position.filter(|_| later == number + 1);
                return Ok(Some(LaterSegments {
                    first_leaf: Some(header.first_leaf),
                    position,
                    segments: later - number,
                }));
            }
            let frame = start.get(SEGMENT_HEADER_BYTES as usize..).and_then(FrameHeader::parse);
            let first = |header: &FrameHeader| (header.segment, header.offset) == (later, SEGMENT_HEADER_BYTES);
            if let Some(frame) = frame.filter(first).filter(|frame| follows(frame.first_leaf)) {
                let first_leaf = Some(frame.first_leaf);
                return Ok(Some(LaterSegments { first_leaf, position: None, segments: later - number }));
            }
            // Frames may survive after a damaged start. Search only the next segment; later ones get their own turn.
            if later == number + 1 {
                let fits = |header: &FrameHeader| header.segment == later && follows(header.first_leaf);
                let left = next_header(&self.read(later)?.0, SEGMENT_HEADER_BYTES as usize, fits);
                if let Some(left) = left {
                    return Ok(Some(LaterSegments { first_leaf: Some(left.first_leaf), position: None, segments: 2 }));
                }
            }
        }
        Ok((number + 1 < count).then_some(LaterSegments { first_leaf: None, position: None, segments: count - number }))
    }

    /// Splits a segment into intact frames, damaged frames and lost ranges. If a lost range extends into later
    /// segments, also decides how many of the lost entries belong to this segment.
    fn parts(&self, number: u32, old: &[u8], behind: Option<&LaterSegments>) -> Vec<Piece> {
        let mut parts = pieces(old, number, self.next_leaf, behind.and_then(|behind| behind.first_leaf));
        let Some(behind) = behind.filter(|behind| behind.segments > 1) else { return parts };
        let Some(Piece::Lost { offset, end, first_leaf, next_leaf: Some(next) }) = parts.last().copied() else {
            return parts;
        };
        if offset == end && !old.is_empty() {
            // This segment is undamaged, so the leaves are missing from later segments.
            parts.pop();
        } else if next <= self.size {
            parts.pop();
            let share = (next - first_leaf).div_ceil(u64::from(behind.segments));
            parts.push(Piece::Lost { offset, end, first_leaf, next_leaf: Some(first_leaf + share) });
        }
        parts
    }

    /// Repairs one segment. Returns `true` if the ledger must be truncated at a point in this segment.
    fn segment(&mut self, number: u32, behind: Option<&LaterSegments>) -> Result<bool, RepairError> {
        let ((old, readable), path) = (self.read(number)?, self.folders.segment(number));
        let mut draft = self.draft(number, &old)?;
        if draft.cut {
            return self.drop_segment(number, &old);
        }
        let parts = self.parts(number, &old, behind);
        let vouched = self.durable_offset(number, &parts);
        let mut rest = None;
        for (place, piece) in parts.iter().enumerate() {
            if draft.cut {
                break;
            }
            if behind.is_none() && piece.offset() >= vouched && !self.is_complete(piece, &old)? {
                // This was never durable, so recovery will truncate it. Keep it only if its offset is unchanged,
                // because anywhere else it would look like damage.
                rest = old.get(piece.offset() as usize..).filter(|_| draft.out.len() == piece.offset() as usize);
                break;
            }
            let next = parts.get(place + 1).and_then(Piece::header).map(|header| header.position);
            let own = behind.and_then(|behind| behind.position).filter(|_| place + 1 == parts.len());
            self.piece(piece, &old, (next, own), &mut draft)?;
        }
        let ends = parts.last().map_or(SEGMENT_HEADER_BYTES, Piece::end);
        if behind.is_none() && !draft.cut && (ends < vouched || draft.index.next_leaf() < self.archived) {
            // Durable frames have been lost entirely, and nothing local records their log positions.
            self.end_before_damage(&mut draft)?;
        }
        (self.next_leaf, self.position) = (draft.index.next_leaf(), draft.index.position);
        let bodies =
            bodies::repair(self.job, self.folders, self.fetcher, &self.erased, &mut self.swap, &draft.as_bodies())?;
        self.changed.bodies_fetched += bodies.fetched;
        self.changed.files.extend(bodies.files);
        let end = draft.out.len() as u32;
        self.end = end;
        draft.out.extend_from_slice(rest.unwrap_or_default());
        let last = behind.is_none() || draft.cut;
        let changed = draft.out != old || !readable;
        let unmarked = last && self.is_mark_lost;
        if changed || unmarked {
            self.swap.stage(&path, &draft.out)?;
        }
        if changed {
            self.changed.files.push((path, draft.describe()));
        }
        if unmarked {
            self.changed.files.push((self.folders.mark(), "made again".to_owned()));
        }
        if last && (draft.cut || changed || unmarked || self.mark.segment > number) {
            // Everything up to this offset is durable before the new mark file is swapped in.
            self.swap.stage(&self.folders.mark(), &mark_file(Mark { segment: number, offset: end }))?;
        }
        Ok(draft.cut)
    }

    /// Starts building the repaired segment, beginning with its header. The header is either rebuilt or kept from the
    /// old segment.
    fn draft(&mut self, number: u32, old: &[u8]) -> Result<SegmentDraft, RepairError> {
        let first_leaf = self.next_leaf;
        let position = self.position;
        let fits = |header: &SegmentHeader| {
            (header.number, header.first_leaf, header.position) == (number, first_leaf, position)
        };
        let kept = old.get(..SEGMENT_HEADER_BYTES as usize).and_then(SegmentHeader::parse).filter(fits);
        let proven = if first_leaf <= self.size {
            let size = TreeSize::new(first_leaf).map_err(StoreError::from)?;
            Some(SegmentHeader { number, first_leaf, roots: self.roots_at(size)?, position })
        } else {
            None
        };
        // Beyond the published size, only the header's own checksum vouches for its roots.
        let cut = proven.or(kept).is_none();
        let nothing = SegmentHeader { number, first_leaf, roots: Roots::empty(), position };
        let header = proven.or(kept).unwrap_or(nothing);
        if cut {
            self.allow_cut()?;
        }
        let index = SegmentIndex::new(number, self.next_leaf, SEGMENT_HEADER_BYTES, self.position);
        Ok(SegmentDraft {
            out: header.to_bytes(),
            index,
            ends: vec![SEGMENT_HEADER_BYTES],
            references: Vec::new(),
            bodies: BTreeMap::new(),
            rebuilt_count: 0,
            restated: 0,
            cut,
        })
    }

    fn roots_at(&mut self, size: TreeSize) -> Result<Roots, RepairError> {
        Ok(Roots { sha256: self.sha256.root_at(size, self.fetcher)?, blake3: self.blake3.root_at(size, self.fetcher)? })
    }

    /// Returns how many bytes of the segment are known to have been synced to disk.
    fn durable_offset(&self, number: u32, parts: &[Piece]) -> u32 {
        let stated = parts.iter().filter_map(Piece::header).map(|header| header.synced).max().unwrap_or(0);
        // A checkpoint is archived once its entries are durable.
        let published = parts.iter().filter(|piece| piece.first_leaf() < self.archived).map(|piece| piece.offset() + 1);
        stated.max(published.max().unwrap_or(0)).max(self.mark.durable_of(number))
    }

    /// Returns whether a frame is intact and has all its confidential bodies.
    fn is_complete(&self, piece: &Piece, old: &[u8]) -> Result<bool, StoreError> {
        let Piece::Whole(header) = piece else { return Ok(false) };
        let bytes = old.get(header.offset as usize..).and_then(|rest| rest.get(..header.total_bytes()));
        let Some(places) = bytes.and_then(EntryFrame::parse).and_then(|frame| frame.bodies()) else { return Ok(false) };
        let kept = |place: &BodyPlace| !self.is_erased(place.class, header.segment);
        let places: Vec<BodyPlace> = places.into_iter().filter(kept).collect();
        match first_bad_body(self.job.disk, self.folders, header.segment, header.first_leaf, &places) {
            // Recovery cannot read it either, so it would not truncate the frame. The body must come from peers.
            Err(error) if error.damage().is_some() => Ok(true),
            bad => Ok(bad?.is_none()),
        }
    }

    /// Adds one frame or lost range to the segment's new contents, repairing it if necessary. `next` is the Raft log
    /// position of the following frame. `own` is the position of `piece` itself, if known.
    fn piece(
        &mut self,
        piece: &Piece,
        old: &[u8],
        (next, own): (Option<LogPosition>, Option<LogPosition>),
        draft: &mut SegmentDraft,
    ) -> Result<(), RepairError> {
        let raw = |header: &FrameHeader| old.get(header.offset as usize..)?.get(..header.total_bytes());
        match *piece {
            Piece::Whole(header) => {
                let Some((bytes, frame)) = raw(&header).and_then(|bytes| Some((bytes, EntryFrame::parse(bytes)?)))
                else {
                    return Ok(());
                };
                let entries = frame.entries().unwrap_or_default();
                if self.all && !self.are_published(header.first_leaf, &entries)? {
                    return self.rebuild_frame(header, draft);
                }
                if header.offset as usize == draft.out.len() {
                    draft.out.extend_from_slice(bytes);
                    return draft.index_frame(header.offset as usize);
                }
                let entries = entries.iter().map(|(_, entry)| PeerEntry { entry: entry.to_vec(), body: Vec::new() });
                self.append_frame(header, entries.collect(), draft)
            }
            Piece::Known(header) => self.rebuild_frame(header, draft),
            Piece::Lost { offset, end, first_leaf, next_leaf } => {
                let Some(next_leaf) = next_leaf.filter(|next| *next <= self.size) else {
                    return self.end_before_damage(draft);
                };
                let gap = old.get(offset as usize..end as usize).filter(|_| draft.out.len() == offset as usize);
                self.rebuild_lost_frames(first_leaf..next_leaf, gap.unwrap_or_default(), (next, own), draft)
            }
        }
    }

    /// Returns whether the entries match the leaf hashes of the published checkpoint. Entries that the checkpoint does
    /// not cover are skipped.
    fn are_published(&mut self, first_leaf: u64, entries: &[(u32, &[u8])]) -> Result<bool, RepairError> {
        for (leaf, (_, entry)) in (first_leaf..).zip(entries) {
            if leaf < self.size && !self.is_published(leaf, entry)? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    fn is_published(&mut self, leaf: u64, entry: &[u8]) -> Result<bool, RepairError> {
        let hashes = LeafHashes::from_entry(entry);
        let sha256 = self.sha256.leaf(leaf, self.fetcher)?;
        let blake3 = self.blake3.leaf(leaf, self.fetcher)?;
        Ok((sha256, blake3) == (Some(hashes.sha256), Some(hashes.blake3)))
    }

    /// Fetches entries from peers and verifies them.
    fn fetch(&mut self, leaves: std::ops::Range<u64>) -> Result<Vec<PeerEntry>, RepairError> {
        let mut proven = BTreeMap::new();
        for leaf in leaves.clone() {
            proven.insert(leaf, (self.sha256.leaf(leaf, self.fetcher)?, self.blake3.leaf(leaf, self.fetcher)?));
        }
        self.fetcher.entries(leaves, |leaf, entry| {
            let hashes = LeafHashes::from_entry(entry);
            proven.get(&leaf) == Some(&(Some(hashes.sha256), Some(hashes.blake3)))
        })
    }

    /// Rebuilds a frame whose header is known.
    fn rebuild_frame(&mut self, header: FrameHeader, draft: &mut SegmentDraft) -> Result<(), RepairError> {
        let end = header.first_leaf + u64::from(header.count);
        if end > self.size {
            return self.end_before_damage(draft);
        }
        let fetched = self.fetch(header.first_leaf..end)?;
        draft.rebuilt_count += 1;
        self.append_frame(header, fetched, draft)
    }

    /// Appends a frame to the segment's new contents. The frame's header changes only if the frame lands at a different
    /// offset.
    fn append_frame(
        &mut self,
        header: FrameHeader,
        entries: Vec<PeerEntry>,
        draft: &mut SegmentDraft,
    ) -> Result<(), RepairError> {
        let at = draft.out.len() as u32;
        let synced = if at == header.offset { header.synced } else { at };
        let header = FrameHeader { synced, offset: at, ..header };
        let bytes = self.lay_out(header, entries, draft)?;
        draft.out.extend_from_slice(&bytes);
        draft.index_frame(at as usize)
    }

    /// Rebuilds the frames for a range of entries whose frame headers are all lost.
    ///
    /// If one rebuilt frame fills the gap exactly, the gap originally held one frame too. A second frame would have
    /// needed extra space for its header.
    fn rebuild_lost_frames(
        &mut self,
        leaves: std::ops::Range<u64>,
        gap: &[u8],
        (behind, own): (Option<LogPosition>, Option<LogPosition>),
        draft: &mut SegmentDraft,
    ) -> Result<(), RepairError> {
        let fetched = self.fetch(leaves.clone())?;
        let segment = draft.index.number;
        let header = |first_leaf: u64, count: usize, offset: usize, before: Option<LogPosition>| FrameHeader {
            payload_bytes: 0,
            first_leaf,
            position: before.or(behind).unwrap_or_default(),
            count: count as u32,
            section_bytes: 0,
            synced: offset as u32,
            segment,
            offset: offset as u32,
        };
        let before = draft.index.position;
        let one = header(leaves.start, fetched.len(), draft.out.len(), before);
        draft.rebuilt_count += 1;
        if leaves.end - leaves.start <= LEAVES_MAX || !gap.is_empty() {
            let bytes = self.lay_out(one, fetched.clone(), draft)?;
            if bytes.len() == gap.len() || fetched.len() as u64 <= LEAVES_MAX {
                let laid = FrameHeader::parse(&bytes).unwrap_or(one);
                let raw = Some(gap).filter(|gap| gap.len() == bytes.len());
                let ends = &draft.ends;
                let clues = LostHeaderClues { header: laid, before, behind, own, ends, raw };
                let (found, certain) = reconstruct(&clues);
                draft.restated += u64::from(!certain);
                return self.append_frame(found, fetched, draft);
            }
        }
        draft.restated += 1;
        let mut first = leaves.start;
        let count = fetched.len();
        let mut fetched = fetched.into_iter();
        while first < leaves.end {
            let some: Vec<PeerEntry> = fetched.by_ref().take(LEAVES_MAX as usize).collect();
            let last = first + some.len() as u64 == leaves.start + count as u64;
            let mut frame = header(first, some.len(), draft.out.len(), before);
            frame.position = own.filter(|_| last).unwrap_or(frame.position);
            first += some.len() as u64;
            self.append_frame(frame, some, draft)?;
        }
        Ok(())
    }

    /// Obtains the confidential bodies that `entries` refer to, and then encodes the entries as a frame.
    fn lay_out(
        &mut self,
        header: FrameHeader,
        entries: Vec<PeerEntry>,
        draft: &mut SegmentDraft,
    ) -> Result<Vec<u8>, RepairError> {
        let mut ends = draft.body_ends();
        let mut parts = Vec::with_capacity(entries.len());
        for (leaf, sent) in (header.first_leaf..).zip(entries) {
            let Some(claim) = self.job.proofs.body_claim(&sent.entry) else {
                parts.push((sent.entry, Vec::new(), 0));
                continue;
            };
            let end = ends.get(&claim.class).copied().unwrap_or(BODIES_HEADER_BYTES);
            let proven = |body: &Vec<u8>| !body.is_empty() && self.job.proofs.is_body(&claim, body);
            let body = if self.is_erased(claim.class, header.segment) {
                // Use a placeholder: the length of an erased body is never read.
                Some(vec![0])
            } else {
                let known = draft.bodies.get(&leaf).cloned().into_iter().chain([sent.body]);
                known.chain(self.own_body(header.segment, claim.class, end, leaf)).find(proven)
            };
            let body = match body {
                Some(body) => body,
                None => self.fetcher.body(leaf, &claim, self.job.proofs)?,
            };
            ends.insert(claim.class, end.saturating_add(24 + body.len() as u32));
            draft.bodies.insert(leaf, body.clone());
            parts.push((sent.entry, body, claim.class));
        }
        let parts: Vec<NewEntry<'_>> =
            parts.iter().map(|(entry, body, class)| NewEntry { entry, confidential: body, class: *class }).collect();
        Ok(build_frame(header, &parts, &draft.body_ends(), BODIES_HEADER_BYTES))
    }

    fn is_erased(&self, class: u8, number: u32) -> bool {
        self.erased.get(&class).is_some_and(|below| number < *below)
    }

    /// Reads a confidential body from the local disk at its expected offset.
    fn own_body(&self, number: u32, class: u8, at: u32, leaf: u64) -> Option<Vec<u8>> {
        let path = self.folders.bodies(class, number);
        let file = self.job.disk.open(&path, Open::Read).ok()?;
        BodyWalk::new(file, path, class).read(at, leaf).ok()
    }

    fn allow_cut(&self) -> Result<(), RepairError> {
        let leaf = self.next_leaf;
        let proven = self.size;
        (self.job.can_apply_again)(self.position).map_err(|why| RepairError::BeyondProof { leaf, proven, why })
    }

    /// Truncates the ledger just before the damaged part of the segment.
    fn end_before_damage(&mut self, draft: &mut SegmentDraft) -> Result<(), RepairError> {
        (self.next_leaf, self.position) = (draft.index.next_leaf(), draft.index.position);
        self.allow_cut()?;
        draft.cut = true;
        Ok(())
    }

    /// Drops a segment whose header cannot be verified, so that the ledger ends with the previous segment.
    fn drop_segment(&mut self, number: u32, old: &[u8]) -> Result<bool, RepairError> {
        if !old.is_empty() {
            let path = self.folders.segment(number);
            self.changed.files.push((path.clone(), "its header is lost; cut before it".to_owned()));
            self.swap.remove(&path);
        }
        let before = Mark { segment: number.saturating_sub(1), offset: self.end };
        self.swap.stage(&self.folders.mark(), &mark_file(before))?;
        Ok(true)
    }

    /// Removes everything after the truncation point: later segments, and checkpoints that are larger than the
    /// truncated ledger. The original files are moved to quarantine, and peers still have copies of the data.
    fn drop_later_data(&mut self, number: u32, count: u32) -> Result<(), RepairError> {
        for later in number + 1..count {
            for path in [self.folders.segment(later), self.folders.index(later)] {
                if exists(self.job.disk, &path)? {
                    self.changed.files.push((path.clone(), "lies behind the cut; moved aside".to_owned()));
                    self.swap.remove(&path);
                }
            }
        }
        archive::truncate(self.job, self.folders, &mut self.swap, self.next_leaf)?;
        self.changed.cut_to = Some(self.next_leaf);
        Ok(())
    }
}

impl SegmentDraft {
    fn body_ends(&self) -> BTreeMap<u8, u32> {
        self.index.bodies.iter().map(|(class, bodies)| (*class, bodies.end)).collect()
    }

    /// Adds the frame that was just written at `at` to the index.
    fn index_frame(&mut self, at: usize) -> Result<(), RepairError> {
        let bytes = self.out.get(at..).unwrap_or_default();
        let taken = EntryFrame::parse(bytes).and_then(|frame| Some((frame, frame.entries()?, frame.bodies()?)));
        let Some((frame, entries, places)) = taken else {
            let what = "a frame just made does not parse";
            return Err(StoreError::damaged(std::path::Path::new("entries"), at as u64, None, what).into());
        };
        let header = frame.header;
        let reference = |place: &BodyPlace| {
            let (offset, entry) = entries.get(place.entry as usize)?;
            let leaf = header.first_leaf + u64::from(place.entry);
            let start = *offset as usize + 2;
            Some(BodyReference { leaf, place: *place, entry: start..start + entry.len() })
        };
        self.references.extend(places.iter().filter_map(reference));
        self.index.extend(&frame, &entries, &places);
        self.ends.push(self.index.end);
        Ok(())
    }

    fn as_bodies(&self) -> bodies::ExpectedBodies<'_> {
        bodies::ExpectedBodies {
            number: self.index.number,
            first_leaf: self.index.first_leaf,
            segment: &self.out,
            references: &self.references,
            at_hand: &self.bodies,
        }
    }

    fn describe(&self) -> String {
        let mut words = match self.rebuilt_count {
            0 => "its header made again".to_owned(),
            1 => "1 frame made again from proven entries".to_owned(),
            many => format!("{many} frames made again from proven entries"),
        };
        if self.restated > 0 {
            words.push_str(&format!(" ({} with a new log position or sync word, which no proof needs)", self.restated));
        }
        if self.cut {
            words.push_str(&format!("; cut before leaf {}", self.index.next_leaf()));
        }
        words
    }
}
