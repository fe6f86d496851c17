//! The log's segment files: their header, creation and recycling.
//!
//! The header has 512 bytes: `TAMGAWAL`, version u32, zero u32, cluster id (32 bytes), node u64, sequence u64, number
//! of the first frame u64, salt (8 bytes), creation time in ms u64, and the CRC-32C of these 88 bytes. Once the next
//! segment is durable, byte 256 onwards holds `FOLLOWED` and the seeded CRC of that word. A seeded CRC continues from
//! the CRC of salt ‖ sequence.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::BufMut;
use tamga_platform::disk::{Disk, DiskFile, Open};

use super::error::WalError;
use crate::types::{ClusterId, NodeId};

const MAGIC: [u8; 8] = *b"TAMGAWAL";
const VERSION: u32 = 1;
/// The size of a segment's header in bytes, which is one disk sector.
pub(crate) const SEGMENT_HEADER_BYTES: usize = 512;
const HEADER_FIELDS_BYTES: usize = 88;
/// The byte offset, in a segment's header, of the marker that is written once the next segment exists.
const FOLLOWED_AT: usize = 256;
const FOLLOWED: &[u8; 8] = b"FOLLOWED";
const SPARE: &str = "spare-";
const RESERVE: &str = "reserve-";
const CHUNK: usize = 1 << 20;
/// An upper bound on the size of any segment this program writes. Larger files are not read into memory.
pub(crate) const SEGMENT_BYTES_MAX: u64 = 2 << 30;

/// The fields of a segment header.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct SegmentHeader {
    pub(crate) cluster: ClusterId,
    pub(crate) node: NodeId,
    pub(crate) sequence: u64,
    /// The number of the segment's first frame.
    pub(crate) first_frame: u64,
    pub(crate) salt: [u8; 8],
    /// The time at which the segment was created, in Unix milliseconds. It is purely informational.
    pub(crate) created_ms: u64,
}

impl SegmentHeader {
    /// Returns the seed for all frame and record checksums in this segment.
    pub(crate) fn seed(&self) -> u32 {
        crc32c::crc32c_append(crc32c::crc32c(&self.salt), &self.sequence.to_le_bytes())
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut out = Vec::with_capacity(SEGMENT_HEADER_BYTES);
        out.put_slice(&MAGIC);
        out.put_u32_le(VERSION);
        out.put_u32_le(0);
        out.put_slice(&self.cluster.0);
        for field in [self.node.0, self.sequence, self.first_frame] {
            out.put_u64_le(field);
        }
        out.put_slice(&self.salt);
        out.put_u64_le(self.created_ms);
        let crc = crc32c::crc32c(&out);
        out.put_u32_le(crc);
        out.resize(SEGMENT_HEADER_BYTES, 0);
        out
    }

    /// Returns the marker that is written at [`FOLLOWED_AT`] once the next segment exists.
    fn followed(&self) -> Vec<u8> {
        let sum = crc32c::crc32c_append(self.seed(), FOLLOWED);
        [FOLLOWED.as_slice(), &sum.to_le_bytes()].concat()
    }

    /// Returns whether a segment is marked as having a successor. `bytes` holds the contents of the segment file.
    pub(crate) fn is_followed(&self, bytes: &[u8]) -> bool {
        bytes.get(FOLLOWED_AT..).is_some_and(|rest| rest.starts_with(&self.followed()))
    }

    /// Decodes the header of the file at `path`, and checks its cluster, node and sequence number against `expected`.
    pub(crate) fn decode(path: &Path, bytes: &[u8], expected: (ClusterId, NodeId, u64)) -> Result<Self, WalError> {
        let damaged = |what: &str| WalError::Damaged { path: path.to_owned(), offset: 0, what: what.to_owned() };
        let foreign = |what: String| WalError::Foreign { path: path.to_owned(), what };
        let header = bytes.get(..SEGMENT_HEADER_BYTES).ok_or_else(|| damaged("the file is shorter than its header"))?;
        if header[..8] != MAGIC {
            return Err(damaged("this is not a segment of the log"));
        }
        let mut reader = crate::codec::Reader::new("header of a segment", &header[8..]);
        let mut read = || -> Result<_, crate::error::DecodeError> {
            let version = reader.u32()?;
            reader.u32()?;
            let cluster = ClusterId(reader.take(32)?.try_into().unwrap_or_default());
            let label = Self {
                cluster,
                node: NodeId(reader.u64()?),
                sequence: reader.u64()?,
                first_frame: reader.u64()?,
                salt: reader.u64()?.to_le_bytes(),
                created_ms: reader.u64()?,
            };
            Ok((version, label, reader.u32()?))
        };
        let (version, label, crc) = read().map_err(|error| damaged(&error.to_string()))?;
        if crc32c::crc32c(&header[..HEADER_FIELDS_BYTES]) != crc {
            return Err(damaged("its header does not match its checksum"));
        }
        let (cluster, node, sequence) = expected;
        if version != VERSION {
            return Err(foreign(format!("written in version {version} of the format; this program reads {VERSION}")));
        }
        if (label.cluster, label.node) != (cluster, node) {
            return Err(foreign(format!(
                "belongs to {} of cluster {}, not to {node} of {cluster}",
                label.node, label.cluster
            )));
        }
        if label.sequence != sequence {
            return Err(damaged(&format!("it says that it is segment {}, not {sequence}", label.sequence)));
        }
        Ok(label)
    }
}

/// An open segment.
#[derive(Debug, Clone)]
pub(crate) struct WalSegment {
    pub(crate) label: SegmentHeader,
    pub(crate) path: PathBuf,
    pub(crate) file: Arc<dyn DiskFile>,
    pub(crate) capacity: u64,
    /// The highest entry index ever written to this segment.
    pub(crate) highest: Option<u64>,
}

pub(crate) fn path_of(folder: &Path, sequence: u64) -> PathBuf {
    folder.join(format!("{sequence:016x}.wal"))
}

/// Durably marks a segment as having a successor. Without the marker, a log that lost its newest segment would look
/// complete while missing a vote or entries that other replicas rely on.
pub(crate) fn mark_followed(segment: &WalSegment) -> Result<(), WalError> {
    let WalSegment { label, path, file, .. } = segment;
    file.write_all_at(&label.followed(), FOLLOWED_AT as u64).map_err(io("writing the header of", path))?;
    file.sync_data().map_err(io("syncing", path))
}

/// Returns a closure that adds the operation and path to an I/O error.
pub(crate) fn io<'a>(doing: &'static str, path: &'a Path) -> impl FnOnce(std::io::Error) -> WalError + 'a {
    move |source| WalError::Io { doing, path: path.to_owned(), source }
}

/// Returns the sorted sequence numbers of the segments in `folder`, and removes leftover preallocated files.
pub(crate) fn list(disk: &dyn Disk, folder: &Path) -> Result<Vec<u64>, WalError> {
    let mut sequences = Vec::new();
    for name in disk.list(folder).map_err(io("listing", folder))? {
        if name.starts_with(SPARE) {
            // If a crash undoes this removal, the next start repeats it.
            disk.remove(&folder.join(name)).map_err(io("removing a spare from", folder))?;
        } else if let Some(hex) = name.strip_suffix(".wal").filter(|hex| hex.len() == 16) {
            sequences.extend(u64::from_str_radix(hex, 16).ok());
        }
    }
    sequences.sort_unstable();
    Ok(sequences)
}

/// A preallocated file, filled with zeros and synced, that is ready to become the next segment.
#[derive(Debug)]
pub(crate) struct Spare {
    path: PathBuf,
    file: Arc<dyn DiskFile>,
    capacity: u64,
}

impl From<WalSegment> for Spare {
    /// Converts a purged segment into a spare file. This does not zero the file, which must be done before it is
    /// reused.
    fn from(WalSegment { path, file, capacity, .. }: WalSegment) -> Self {
        Self { path, file, capacity }
    }
}

impl Spare {
    pub(crate) const fn capacity(&self) -> u64 {
        self.capacity
    }

    /// Deletes the file.
    pub(crate) fn discard(self, disk: &dyn Disk) -> Result<(), WalError> {
        disk.remove(&self.path).map_err(io("removing", &self.path))
    }
}

/// Preallocates a file of `capacity` bytes for a future segment. Zeros are written explicitly, because `set_len` alone
/// creates a sparse file. With the space really allocated, syncing a frame changes no file metadata.
///
/// `unique` prevents a file name clash with an earlier call that was abandoned but is still running.
pub(crate) fn prepare(disk: &dyn Disk, folder: &Path, capacity: u64, unique: [u8; 8]) -> Result<Spare, WalError> {
    let path = name_of(folder, SPARE, unique);
    let file: Arc<dyn DiskFile> = disk.open(&path, Open::ReadWrite).map_err(io("creating", &path))?.into();
    file.set_len(0).map_err(io("emptying", &path))?;
    renew(disk, Spare { path, file, capacity })
}

/// Zeroes an unused file so that it can become a segment. Removes the file if zeroing fails.
pub(crate) fn renew(disk: &dyn Disk, spare: Spare) -> Result<Spare, WalError> {
    let path = spare.path.clone();
    zero(spare).inspect_err(|error| {
        // A partly written file would keep the disk full.
        if let Err(also) = disk.remove(&path) {
            tracing::warn!(%error, %also, path = %path.display(), "failed to remove an unfinished spare segment");
        }
    })
}

fn name_of(folder: &Path, prefix: &str, unique: [u8; 8]) -> PathBuf {
    folder.join(format!("{prefix}{:016x}.wal", u64::from_le_bytes(unique)))
}

/// Durably overwrites the whole file with zeros.
fn zero(spare: Spare) -> Result<Spare, WalError> {
    let Spare { path, file, capacity } = &spare;
    let zeros = vec![0; usize::try_from(*capacity).unwrap_or(CHUNK).min(CHUNK)];
    let mut at = 0;
    while at < *capacity {
        let count = usize::try_from(*capacity - at).unwrap_or(CHUNK).min(CHUNK);
        file.write_all_at(&zeros[..count], at).map_err(io("filling", path))?;
        at += count as u64;
    }
    file.sync_data().map_err(io("syncing", path))?;
    Ok(spare)
}

/// Takes a purged segment out of the log by renaming it as a spare file. Leftover spare files are removed at the next
/// start.
pub(crate) fn retire(
    disk: &dyn Disk,
    folder: &Path,
    segment: WalSegment,
    unique: [u8; 8],
) -> Result<WalSegment, WalError> {
    let path = name_of(folder, SPARE, unique);
    disk.rename(&segment.path, &path).map_err(io("retiring", &segment.path))?;
    disk.sync_dir(folder).map_err(io("syncing", folder))?;
    Ok(WalSegment { path, ..segment })
}

/// Renames a spare file to make it the reserve file, which sets space aside in case the disk fills up. The reserve file
/// is kept across restarts.
pub(crate) fn reserve(disk: &dyn Disk, folder: &Path, spare: Spare, unique: [u8; 8]) -> Result<Spare, WalError> {
    let path = name_of(folder, RESERVE, unique);
    disk.rename(&spare.path, &path).map_err(io("naming", &path))?;
    // A crash here leaves either the reserve or a spare, which the next start removes.
    disk.sync_dir(folder).map_err(io("syncing", folder))?;
    Ok(Spare { path, ..spare })
}

/// Finds the reserve file left by the previous run, and fills it with zeros. This file sets space aside in case the
/// disk fills up. Any duplicate or wrongly sized reserve files are deleted.
pub(crate) fn find_reserve(disk: &dyn Disk, folder: &Path, capacity: u64) -> Result<Option<Spare>, WalError> {
    let mut found = None;
    for name in disk.list(folder).map_err(io("listing", folder))? {
        if !name.starts_with(RESERVE) {
            continue;
        }
        let path = folder.join(name);
        let file: Arc<dyn DiskFile> = disk.open(&path, Open::ReadWrite).map_err(io("opening", &path))?.into();
        if found.is_some() || file.len().map_err(io("measuring", &path))? != capacity {
            disk.remove(&path).map_err(io("removing", &path))?;
            continue;
        }
        // The previous run may have stopped after writing a segment header into it.
        found = Some(zero(Spare { path, file, capacity })?);
    }
    Ok(found)
}

/// Turns the preallocated file `spare` into a segment, by writing `label` as its header and renaming it.
pub(crate) fn activate(
    disk: &dyn Disk,
    folder: &Path,
    spare: Spare,
    label: SegmentHeader,
) -> Result<WalSegment, WalError> {
    let path = path_of(folder, label.sequence);
    spare.file.write_all_at(&label.encode(), 0).map_err(io("writing the header of", &spare.path))?;
    spare.file.sync_data().map_err(io("syncing", &spare.path))?;
    // A crash here leaves a spare, which the next start removes.
    disk.rename(&spare.path, &path).map_err(io("naming", &path))?;
    // A crash here leaves either name. The next start uses an empty segment and removes a spare.
    disk.sync_dir(folder).map_err(io("syncing", folder))?;
    Ok(WalSegment { label, path, file: spare.file, capacity: spare.capacity, highest: None })
}
