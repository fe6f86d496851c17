//! Keeps the start of each unfinished upload in memory, so that a station whose connection breaks sends only the rest.
//!
//! The bytes cannot be checked until the file is complete. They are therefore filed under a secret that their uploader
//! has chosen, and nobody else can spoil them. The uploads that have been idle for longest give way to new ones.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use tamga_ledger::ids::Digest;

/// The total size of the bytes that are kept.
const BYTES_MAX: usize = 32 << 20;

/// One uploader's attempts to send one file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct UploadId([u8; 16], Digest);

impl UploadId {
    /// Returns `None` unless the request has named an uploader.
    pub(super) fn new(uploader: &[u8], file: Digest) -> Option<Self> {
        Some(Self(uploader.try_into().ok()?, file))
    }
}

#[derive(Debug, Default)]
struct Upload {
    parts: Vec<Vec<u8>>,
    bytes: usize,
    /// The number of its latest part among all the parts that were kept.
    latest_part: u64,
}

#[derive(Debug, Default)]
struct Uploads {
    by_id: BTreeMap<UploadId, Upload>,
    bytes: usize,
    parts_kept: u64,
}

impl Uploads {
    fn remove(&mut self, id: &UploadId) {
        self.bytes -= self.by_id.remove(id).map_or(0, |upload| upload.bytes);
    }
}

/// The unfinished uploads to this node.
#[derive(Debug, Default)]
pub(super) struct PartialUploads(Mutex<Uploads>);

impl PartialUploads {
    /// Returns how many bytes of the file are kept.
    pub(super) fn count_bytes(&self, id: &UploadId) -> usize {
        self.0.lock().by_id.get(id).map_or(0, |upload| upload.bytes)
    }

    /// Returns the first `length` bytes of the file, if that many are kept.
    pub(super) fn read_start(&self, id: &UploadId, length: usize) -> Option<Vec<u8>> {
        let mut start = self.0.lock().by_id.get(id).filter(|upload| upload.bytes >= length)?.parts.concat();
        start.truncate(length);
        Some(start)
    }

    /// Keeps a part that begins at `offset`, if it directly follows the bytes that are kept.
    pub(super) fn append(&self, id: UploadId, offset: usize, part: &[u8]) {
        let mut guard = self.0.lock();
        let uploads = &mut *guard;
        if uploads.by_id.get(&id).map_or(0, |upload| upload.bytes) != offset {
            return;
        }
        uploads.parts_kept += 1;
        uploads.bytes += part.len();
        let upload = uploads.by_id.entry(id).or_default();
        upload.parts.push(part.to_vec());
        upload.bytes += part.len();
        upload.latest_part = uploads.parts_kept;
        while uploads.bytes > BYTES_MAX {
            let idlest = uploads.by_id.iter().min_by_key(|(_, upload)| upload.latest_part).map(|(id, _)| *id);
            let Some(idlest) = idlest else { break };
            uploads.remove(&idlest);
        }
    }

    pub(super) fn remove(&self, id: &UploadId) {
        self.0.lock().remove(id);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn id(uploader: u8) -> UploadId {
        UploadId([uploader; 16], Digest([7; 32]))
    }

    #[test]
    fn upload_continues_from_its_own_consecutive_parts() {
        let uploads = PartialUploads::default();
        for (uploader, offset, part) in [(1, 0, b"ab"), (2, 2, b"XX"), (1, 2, b"cd"), (1, 2, b"cd"), (1, 6, b"gh")] {
            uploads.append(id(uploader), offset, part);
        }
        assert_eq!([uploads.count_bytes(&id(1)), uploads.count_bytes(&id(2))], [4, 0]);
        assert_eq!(uploads.read_start(&id(1), 3).unwrap(), b"abc");
        assert_eq!(uploads.read_start(&id(1), 5), None);
        uploads.remove(&id(1));
        assert_eq!(uploads.0.lock().bytes, 0);
    }

    #[test]
    fn idlest_upload_gives_way_when_the_memory_is_full() {
        let uploads = PartialUploads::default();
        let part = vec![0; BYTES_MAX / 4];
        for uploader in [1, 2, 3, 1, 4] {
            uploads.append(id(uploader), uploads.count_bytes(&id(uploader)), &part);
        }
        assert_eq!([1, 2, 3, 4].map(|uploader| uploads.count_bytes(&id(uploader)) / part.len()), [2, 0, 1, 1]);
    }
}
