//! Writes a mirror's pages in batches. Each file needs several syncs, and a file system can combine concurrent ones.

use super::{Mirror, MirrorError};
use crate::source::run_concurrently;
use std::collections::BTreeMap;

/// The limits of one batch.
const FILES_MAX: usize = 512;
const BYTES_MAX: usize = 8 << 20;

/// Writes files below a mirror's root.
pub trait PageWriter {
    /// Writes one file, at the latest when [`flush`](Self::flush) is next called.
    ///
    /// # Errors
    /// Fails if this file or an earlier one cannot be written.
    fn put(&mut self, address: &str, bytes: &[u8]) -> Result<(), MirrorError>;

    /// Returns once all earlier files are in place and durable.
    ///
    /// # Errors
    /// Fails if one of them cannot be written.
    fn flush(&mut self) -> Result<(), MirrorError>;
}

/// A [`Put`](super::Put) callback writes each file at once.
impl<F: FnMut(&str, &[u8]) -> Result<(), MirrorError>> PageWriter for F {
    fn put(&mut self, address: &str, bytes: &[u8]) -> Result<(), MirrorError> {
        self(address, bytes)
    }

    fn flush(&mut self) -> Result<(), MirrorError> {
        Ok(())
    }
}

/// Collects files, and writes each batch concurrently.
pub(super) struct BatchWriter<'a> {
    mirror: &'a Mirror,
    /// The content of each file. Two addresses of a page can share a file, which two threads must not write.
    pending: BTreeMap<String, Vec<u8>>,
    bytes: usize,
}

impl<'a> BatchWriter<'a> {
    pub(super) const fn new(mirror: &'a Mirror) -> Self {
        Self { mirror, pending: BTreeMap::new(), bytes: 0 }
    }
}

impl PageWriter for BatchWriter<'_> {
    fn put(&mut self, address: &str, bytes: &[u8]) -> Result<(), MirrorError> {
        self.pending.insert(address.to_owned(), bytes.to_vec());
        self.bytes += bytes.len();
        if self.pending.len() < FILES_MAX && self.bytes < BYTES_MAX { Ok(()) } else { self.flush() }
    }

    fn flush(&mut self) -> Result<(), MirrorError> {
        let files = Vec::from_iter(std::mem::take(&mut self.pending));
        self.bytes = 0;
        run_concurrently(&files, |(address, bytes)| self.mirror.put(address, bytes), drop)
    }
}
