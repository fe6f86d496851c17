//! Encrypts and authenticates the files that staff carry between a room's computers, with a secret that both know.

use super::UnitContext;
use ed25519_dalek::SigningKey;
use minicbor::{Decode, Encode};
use std::io;
use tamga_author::counting::{OpeningKey, encrypt_to};
use zeroize::Zeroizing;

impl UnitContext {
    /// Returns a file's key, and associated data that only those with the secret know.
    fn transfer_key(&self, secret: &str) -> (OpeningKey, [u8; 32]) {
        let material = format!("{} {} {secret}", self.builder().election(), self.unit().format_numbers());
        let key = SigningKey::from_bytes(&blake3::derive_key("tamga 2026 desk file key v1", material.as_bytes()));
        (OpeningKey::from_record_key(&key), blake3::derive_key("tamga 2026 desk file proof v1", material.as_bytes()))
    }

    pub(crate) fn encrypt_transfer(
        &self,
        header: &[u8],
        secret: &str,
        content: &impl Encode<()>,
    ) -> io::Result<Vec<u8>> {
        let plain = Zeroizing::new(minicbor::to_vec(content).map_err(io::Error::other)?);
        let (key, proof) = self.transfer_key(secret);
        let ciphertext = encrypt_to(key.public(), &plain, &proof, self.entropy()).map_err(io::Error::other)?;
        Ok([header, &ciphertext].concat())
    }

    /// Returns `None` if the file is damaged, or was written with another secret or for another unit.
    pub(crate) fn decrypt_transfer<T: for<'b> Decode<'b, ()>>(
        &self,
        header: &[u8],
        secret: &str,
        bytes: &[u8],
    ) -> Option<T> {
        let (key, proof) = self.transfer_key(secret);
        let plain = key.decrypt(bytes.strip_prefix(header)?, &proof).ok()?;
        minicbor::decode(&plain).ok()
    }
}
