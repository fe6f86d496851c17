//! Storage for confidential bodies, with one folder per class and one file per segment.
//!
//! A class can be erased by deleting its files. The trees contain only a digest of each body, so nothing else changes.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use tamga_platform::disk::{Disk, DiskFile, Open};

use super::error::StoreError;
use super::frame::{BODY_HEADER_BYTES, BodyPlace, class_of};
use super::layout::{BODIES_HEADER_BYTES, Fields, Folders, bodies_header, seal, unseal};
use super::types::{CLASS_MAX, CONFIDENTIAL_BYTES_MAX, NewEntry};

const BODY_MAGIC: &[u8; 4] = b"TBD1";

/// The header of one body: magic, length, leaf, class, and a checksum over those fields and the body.
struct BodyHeader {
    length: u32,
    leaf: u64,
    class: u32,
    sum: u32,
}

impl BodyHeader {
    fn start(leaf: u64, class: u8, length: u32) -> Vec<u8> {
        let mut bytes = BODY_MAGIC.to_vec();
        bytes.extend_from_slice(&length.to_le_bytes());
        bytes.extend_from_slice(&leaf.to_le_bytes());
        bytes.extend_from_slice(&u32::from(class).to_le_bytes());
        bytes
    }

    fn parse(bytes: &[u8]) -> Option<Self> {
        let mut fields = Fields(bytes);
        if fields.array()? != *BODY_MAGIC {
            return None;
        }
        Some(Self { length: fields.u32()?, leaf: fields.u64()?, class: fields.u32()?, sum: fields.u32()? })
    }

    /// Returns whether this header, including its checksum, matches the given body.
    fn fits(&self, leaf: u64, class: u8, body: &[u8]) -> bool {
        let sum = crc32c::crc32c_append(crc32c::crc32c(&Self::start(leaf, class, body.len() as u32)), body);
        (self.leaf, self.class, self.length, self.sum) == (leaf, u32::from(class), body.len() as u32, sum)
    }
}

/// Returns the confidential body at the start of `bytes`, if its header has the expected leaf index and class and a
/// valid checksum.
pub(super) fn whole_body(bytes: &[u8], leaf: u64, class: u8) -> Option<&[u8]> {
    let (header, rest) = bytes.split_at_checked(BODY_HEADER_BYTES as usize)?;
    let header = BodyHeader::parse(header)?;
    let body = rest.get(..header.length as usize)?;
    header.fits(leaf, class, body).then_some(body)
}

/// Appends a body, with its header, in the on-disk format.
pub(super) fn put_body(bytes: &mut Vec<u8>, leaf: u64, class: u8, body: &[u8]) {
    let header = BodyHeader::start(leaf, class, body.len() as u32);
    let sum = crc32c::crc32c_append(crc32c::crc32c(&header), body);
    bytes.extend_from_slice(&header);
    bytes.extend_from_slice(&sum.to_le_bytes());
    bytes.extend_from_slice(body);
}

/// Writes the current segment's confidential bodies, to one file for each confidentiality class.
#[derive(Debug)]
pub(super) struct BodyWriter {
    disk: Arc<dyn Disk>,
    folders: Folders,
    segment: u32,
    first_leaf: u64,
    files: BTreeMap<u8, BodyFile>,
    /// For each confidentiality class, the file offset at which its next body will be written.
    pub(super) ends: BTreeMap<u8, u32>,
}

#[derive(Debug)]
struct BodyFile {
    path: PathBuf,
    file: Arc<dyn DiskFile>,
    unsynced: bool,
}

impl BodyWriter {
    pub(super) const fn new(
        disk: Arc<dyn Disk>,
        folders: Folders,
        segment: u32,
        first_leaf: u64,
        ends: BTreeMap<u8, u32>,
    ) -> Self {
        Self { disk, folders, segment, first_leaf, files: BTreeMap::new(), ends }
    }

    /// Appends the bodies of a batch whose first leaf is `leaf`.
    pub(super) fn append(&mut self, leaf: u64, entries: &[NewEntry<'_>]) -> Result<(), StoreError> {
        let mut by_class: BTreeMap<u8, Vec<u8>> = BTreeMap::new();
        for (leaf, new) in (leaf..).zip(entries).filter(|(_, new)| class_of(new) != 0) {
            put_body(by_class.entry(new.class).or_default(), leaf, new.class, new.confidential);
        }
        for (class, bytes) in by_class {
            let end = self.ends.get(&class).copied().unwrap_or(BODIES_HEADER_BYTES);
            let target = match self.files.remove(&class) {
                Some(opened) => opened,
                None => self.open(class)?,
            };
            let target = self.files.entry(class).or_insert(target);
            target.unsynced = true;
            target.file.write_all_at(&bytes, u64::from(end)).map_err(StoreError::io("write", &target.path))?;
            self.ends.insert(class, end + bytes.len() as u32);
        }
        Ok(())
    }

    fn open(&self, class: u8) -> Result<BodyFile, StoreError> {
        let folder = self.folders.class(class);
        let path = self.folders.bodies(class, self.segment);
        self.disk.create_dir_all(&folder).map_err(StoreError::io("create", &folder))?;
        let file = self.disk.open(&path, Open::ReadWrite).map_err(StoreError::io("open", &path))?;
        if !self.ends.contains_key(&class) {
            let header = bodies_header(class, self.segment, self.first_leaf);
            file.set_len(0).and_then(|()| file.write_all_at(&header, 0)).map_err(StoreError::io("write", &path))?;
            file.sync_data().map_err(StoreError::io("sync", &path))?;
            // A crash here leaves a file with no bodies, which no frame refers to. The next open removes it.
            for folder in [self.folders.root(), &self.folders.confidential(), &folder] {
                self.disk.sync_dir(folder).map_err(StoreError::io("sync", folder))?;
            }
        }
        Ok(BodyFile { path, file: Arc::from(file), unsynced: false })
    }

    /// Returns the files that hold unsynced confidential bodies, and marks them clean. The caller must sync these
    /// files, and stop all further writes if that fails.
    pub(super) fn take_unsynced(&mut self) -> Vec<(PathBuf, Arc<dyn DiskFile>)> {
        let take = |target: &mut BodyFile| {
            std::mem::take(&mut target.unsynced).then(|| (target.path.clone(), Arc::clone(&target.file)))
        };
        self.files.values_mut().filter_map(take).collect()
    }

    /// Returns the size of the current segment's largest file of confidential bodies.
    pub(super) fn largest(&self) -> u32 {
        self.ends.values().copied().max().unwrap_or(0)
    }
}

/// Checks the bodies that a frame refers to. Returns the file and offset of the first one that is missing or corrupt,
/// or `None` if all are intact.
pub(super) fn first_bad_body(
    disk: &Arc<dyn Disk>,
    folders: &Folders,
    segment: u32,
    first_leaf: u64,
    places: &[BodyPlace],
) -> Result<Option<(PathBuf, u64)>, StoreError> {
    let mut files: BTreeMap<u8, Box<dyn DiskFile>> = BTreeMap::new();
    for place in places {
        let path = folders.bodies(place.class, segment);
        let offset = u64::from(place.offset);
        let file = match files.entry(place.class) {
            Entry::Occupied(opened) => opened.into_mut(),
            Entry::Vacant(absent) => match disk.open(&path, Open::Read) {
                Ok(file) => absent.insert(file),
                Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Some((path, 0))),
                Err(error) => return Err(StoreError::io("open", &path)(error)),
            },
        };
        let mut bytes = vec![0; BODY_HEADER_BYTES as usize + place.length as usize];
        match file.read_exact_at(&mut bytes, offset) {
            Ok(()) => {}
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => return Ok(Some((path, offset))),
            Err(error) => return Err(StoreError::io("read", &path)(error)),
        }
        let (header, body) = bytes.split_at(BODY_HEADER_BYTES as usize);
        let leaf = first_leaf + u64::from(place.entry);
        if !BodyHeader::parse(header).is_some_and(|header| header.fits(leaf, place.class, body)) {
            return Ok(Some((path, offset)));
        }
    }
    Ok(None)
}

/// The initial read-ahead size for a file of confidential bodies, in bytes. Reading ahead helps because consecutive
/// bodies are often read together.
const PIECE_FIRST: usize = 4 << 10;
const PIECE_MAX: usize = 64 << 10;

/// A cursor that reads a file of confidential bodies, one body at a time.
#[derive(Debug)]
pub(super) struct BodyWalk {
    file: Box<dyn DiskFile>,
    path: PathBuf,
    class: u8,
    /// The leaf index of the body that was read last, and the file offset of the next body.
    last: Option<(u64, u64)>,
    /// The read buffer. It holds part of the file, starting at offset `piece_at`. The next refill reads `piece_next`
    /// bytes.
    piece: Vec<u8>,
    piece_at: u64,
    piece_next: usize,
}

impl BodyWalk {
    pub(super) const fn new(file: Box<dyn DiskFile>, path: PathBuf, class: u8) -> Self {
        Self { file, path, class, last: None, piece: Vec::new(), piece_at: 0, piece_next: PIECE_FIRST }
    }

    /// Reads the confidential body of the entry at `leaf`. The search starts at the file offset `mark`, which must be
    /// the start of this body or of an earlier one.
    pub(super) fn read(&mut self, mark: u32, leaf: u64) -> Result<Vec<u8>, StoreError> {
        let mut offset = match self.last {
            Some((last, behind)) if last < leaf => behind.max(u64::from(mark)),
            _ => u64::from(mark),
        };
        loop {
            let header = BodyHeader::parse(self.bytes(offset, BODY_HEADER_BYTES as usize, leaf)?);
            let header = header.ok_or_else(|| self.damaged(offset, leaf, "no confidential body starts here"))?;
            if header.leaf > leaf || header.length as usize > CONFIDENTIAL_BYTES_MAX {
                return Err(self.damaged(offset, leaf, "the header of a confidential body is wrong"));
            }
            let body_at = offset + u64::from(BODY_HEADER_BYTES);
            let behind = body_at + u64::from(header.length);
            if header.leaf == leaf {
                let body = self.bytes(body_at, header.length as usize, leaf)?.to_vec();
                if !header.fits(leaf, self.class, &body) {
                    return Err(self.damaged(offset, leaf, "a confidential body has another checksum"));
                }
                self.last = Some((leaf, behind));
                return Ok(body);
            }
            offset = behind;
        }
    }

    fn damaged(&self, offset: u64, leaf: u64, what: &'static str) -> StoreError {
        StoreError::damaged(&self.path, offset, Some(leaf), what)
    }

    fn bytes(&mut self, offset: u64, length: usize, leaf: u64) -> Result<&[u8], StoreError> {
        let held = self.piece_at..=self.piece_at + self.piece.len() as u64;
        if !held.contains(&offset) || !held.contains(&(offset + length as u64)) {
            let mut piece = vec![0; self.piece_next.max(length)];
            let read = self.file.read_at(&mut piece, offset).map_err(StoreError::io("read", &self.path))?;
            piece.truncate(read);
            (self.piece, self.piece_at) = (piece, offset);
            self.piece_next = (self.piece_next * 2).min(PIECE_MAX);
        }
        let at = (offset - self.piece_at) as usize;
        let found = self.piece.get(at..at + length);
        found.ok_or_else(|| StoreError::damaged(&self.path, offset, Some(leaf), "the file ends too early"))
    }
}

/// For each confidentiality class, the segment number below which all bodies have been erased.
pub(super) type Erased = BTreeMap<u8, u32>;

/// Reads, for each confidentiality class, the segment number below which its bodies have been erased.
pub(super) fn read_erased(disk: &Arc<dyn Disk>, folders: &Folders) -> Result<Erased, StoreError> {
    let mut erased = Erased::new();
    for class in 1..=CLASS_MAX {
        erased.extend(read_erased_class(disk, folders, class)?.map(|below| (class, below)));
    }
    Ok(erased)
}

/// Reads how far the confidential bodies of `class` have been erased. The result is a segment number: the bodies in
/// every earlier segment are gone. Returns `None` if the class has never been erased.
pub(super) fn read_erased_class(disk: &Arc<dyn Disk>, folders: &Folders, class: u8) -> Result<Option<u32>, StoreError> {
    let path = folders.erased(class);
    let bytes = match disk.read(&path, 64) {
        Ok(bytes) => bytes,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(StoreError::io("read", &path)(error)),
    };
    let below = unseal(&bytes).and_then(|content| Fields(content).u32());
    below.map(Some).ok_or_else(|| StoreError::damaged(&path, 0, None, "the mark of an erased class is unreadable"))
}

/// Encodes the marker file which records that a confidentiality class's bodies have been erased from every segment
/// numbered less than `below`.
pub(super) fn erased_mark(below: u32) -> Vec<u8> {
    seal(below.to_le_bytes().to_vec())
}

/// Durably records that the confidential bodies of `class` have been erased from all segments numbered less than
/// `below`.
pub(super) fn write_erased(disk: &Arc<dyn Disk>, folders: &Folders, class: u8, below: u32) -> Result<(), StoreError> {
    let folder = folders.confidential();
    let path = folders.erased(class);
    disk.create_dir_all(&folder).map_err(StoreError::io("create", &folder))?;
    disk.sync_dir(folders.root()).map_err(StoreError::io("sync", folders.root()))?;
    disk.replace(&path, &erased_mark(below)).map_err(StoreError::io("replace", &path))
}

/// Lists the numbers of the segments that have a file of bodies for this confidentiality class.
pub(super) fn class_segments(disk: &Arc<dyn Disk>, folders: &Folders, class: u8) -> Result<Vec<u32>, StoreError> {
    let folder = folders.class(class);
    match disk.list(&folder) {
        Ok(names) => Ok(names.iter().filter_map(|name| super::layout::segment_number(name)).collect()),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
        Err(error) => Err(StoreError::io("list", &folder)(error)),
    }
}

/// Durably deletes the confidential body files of `class`, for every segment whose number satisfies `which`.
pub(super) fn remove_bodies(
    disk: &Arc<dyn Disk>,
    folders: &Folders,
    class: u8,
    which: impl Fn(u32) -> bool,
) -> Result<(), StoreError> {
    let doomed: Vec<u32> = class_segments(disk, folders, class)?.into_iter().filter(|number| which(*number)).collect();
    for number in &doomed {
        let path = folders.bodies(class, *number);
        disk.remove(&path).map_err(StoreError::io("remove", &path))?;
    }
    if doomed.is_empty() {
        return Ok(());
    }
    let folder = folders.class(class);
    disk.sync_dir(&folder).map_err(StoreError::io("sync", &folder))
}
