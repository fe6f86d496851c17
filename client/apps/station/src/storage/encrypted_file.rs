//! A file in the station's folder that is encrypted to the device's key and replaced atomically on every change.

use ed25519_dalek::SigningKey;
use minicbor::{Decode, Encode};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_author::counting::{OpeningKey, encrypt_to};
use tamga_ledger::ids::ElectionId;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::Entropy;
use tamga_platform::stored::StoredFile;

const BYTES_MAX: u64 = 64 << 20;

/// A value that is stored in an [`EncryptedFile`].
pub(crate) trait FileContent: Clone + Default + PartialEq + Encode<()> + for<'b> Decode<'b, ()> {
    /// The name of the file in the station's folder.
    const FILE_NAME: &'static str;
    /// The bytes with which the file begins.
    const HEADER: &'static [u8];
}

/// An encrypted file, together with its current content.
pub(crate) struct EncryptedFile<T> {
    disk: Arc<dyn Disk>,
    entropy: Arc<dyn Entropy>,
    path: PathBuf,
    key: OpeningKey,
    associated_data: Vec<u8>,
    content: T,
}

impl<T: FileContent> EncryptedFile<T> {
    /// Reads the file, or starts with the default content if it does not exist.
    pub(crate) fn open(
        disk: &Arc<dyn Disk>,
        entropy: &Arc<dyn Entropy>,
        folder: &Path,
        device: &SigningKey,
        election: &ElectionId,
    ) -> io::Result<Self> {
        let path = folder.join(T::FILE_NAME);
        let key = OpeningKey::from_record_key(device);
        let associated_data = [T::HEADER, election.as_ref()].concat();
        let damaged = |what: &str| io::Error::new(io::ErrorKind::InvalidData, format!("{}: {what}", path.display()));
        let content = match StoredFile::new(&**disk, &path).with_limit(BYTES_MAX).read()? {
            None => T::default(),
            Some(bytes) => {
                let ciphertext = bytes.strip_prefix(T::HEADER).ok_or_else(|| damaged("this is no station's book"))?;
                let plain = key.decrypt(ciphertext, &associated_data);
                let plain = plain.map_err(|_| damaged("the book is of another device or election, or damaged"))?;
                minicbor::decode(&plain).map_err(|error| damaged(&error.to_string()))?
            }
        };
        Ok(Self { disk: Arc::clone(disk), entropy: Arc::clone(entropy), path, key, associated_data, content })
    }

    pub(crate) const fn content(&self) -> &T {
        &self.content
    }

    /// Applies `change` to the file's content. On success the change is durable, and on failure the content is
    /// unchanged.
    pub(crate) fn update(&mut self, change: impl FnOnce(&mut T)) -> io::Result<()> {
        let mut content = self.content.clone();
        change(&mut content);
        if content == self.content {
            return Ok(());
        }
        let plain = minicbor::to_vec(&content).map_err(io::Error::other)?;
        let ciphertext =
            encrypt_to(self.key.public(), &plain, &self.associated_data, &*self.entropy).map_err(io::Error::other)?;
        self.disk.replace(&self.path, &[T::HEADER, &ciphertext].concat())?;
        self.content = content;
        Ok(())
    }
}
