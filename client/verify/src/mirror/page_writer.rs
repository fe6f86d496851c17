//! The interface through which a site writes its files.

use super::MirrorError;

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
