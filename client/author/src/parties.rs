//! Encrypts a document to the parties of a case (FORMAT.md §21).
//!
//! A random content key encrypts the document, and HPKE encrypts that key to each party. The parties' registered
//! Ed25519 keys serve as X25519 keys, so a complaint can be filed without any further set-up. Using one key for both
//! is safe (Thormarker, "On using the same key pair for Ed25519 and an X25519 based KEM", 2021).

use crate::counting::hpke;
use ed25519_dalek::SigningKey;
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, Nonce, UnboundKey};
use tamga_ledger::documents::{Document, DocumentError, EncryptedFile};
use tamga_ledger::ids::PublicKey;
use tamga_ledger::sign::{VerificationKey, public_key};
use tamga_platform::entropy::{Entropy, random_bytes};
use zeroize::Zeroizing;

const INFO: &[u8] = b"tamga 2026 document key v1";

/// Encrypts a document to `parties`. The record must name the result, whose digest reveals nothing about the content.
///
/// # Errors
/// Fails if there are no parties or too many, or if the encrypted document is too large for one file.
pub fn encrypt(document: &Document, parties: &[PublicKey], entropy: &dyn Entropy) -> Result<Document, DocumentError> {
    let content_key = Zeroizing::new(random_bytes::<32>(entropy));
    let wrap = |party: &PublicKey| {
        let recipient = VerificationKey::new(party).point()?.to_montgomery().to_bytes();
        let wrapped = hpke::encrypt(&recipient, INFO, &party.0, &*content_key, entropy)?;
        Some((party.id(), wrapped.try_into().ok()?))
    };
    let slots: Vec<_> = parties.iter().map(wrap).collect::<Option<_>>().ok_or(DocumentError::Parties)?;
    let header = EncryptedFile::encode_header(&slots)?;
    let mut content = document.to_bytes();
    let (cipher, nonce) = new_cipher(&*content_key)?;
    cipher.seal_in_place_append_tag(nonce, Aad::from(&header), &mut content).map_err(|_| DocumentError::Damaged)?;
    Document::from_file(&[header, content].concat())
}

/// Decrypts an encrypted file with one party's key.
///
/// # Errors
/// [`DocumentError::NotAParty`], or another error if the file or the document in it is invalid.
pub fn decrypt(encrypted: &[u8], key: &SigningKey) -> Result<Document, DocumentError> {
    let file = EncryptedFile::parse(encrypted)?;
    let party = public_key(key);
    let wrapped = file.wrapped_key(&party.id()).ok_or(DocumentError::NotAParty)?;
    let secret = Zeroizing::new(key.to_scalar_bytes());
    let content_key = hpke::decrypt(&secret, INFO, &party.0, wrapped).ok_or(DocumentError::Damaged)?;
    let (cipher, nonce) = new_cipher(&content_key)?;
    let mut content = Zeroizing::new(file.ciphertext.to_vec());
    let packed = cipher.open_in_place(nonce, Aad::from(file.header), &mut content);
    Document::from_bytes(packed.map_err(|_| DocumentError::Damaged)?)
}

/// Returns the cipher for the content. Its key encrypts one message, so the nonce is zero.
fn new_cipher(content_key: &[u8]) -> Result<(LessSafeKey, Nonce), DocumentError> {
    let key = UnboundKey::new(&CHACHA20_POLY1305, content_key).map_err(|_| DocumentError::Damaged)?;
    Ok((LessSafeKey::new(key), Nonce::assume_unique_for_key([0; 12])))
}

#[cfg(test)]
mod tests {
    use super::*;
    use tamga_platform::entropy::OsEntropy;

    #[test]
    fn only_the_parties_can_decrypt_a_complaint_and_tampering_is_detected() {
        let [filer, commission, outsider] = [1, 2, 3].map(|seed| SigningKey::from_bytes(&[seed; 32]));
        let parties = [public_key(&filer), public_key(&commission)];
        let complaint = Document::from_file(b"Aibek was refused a ballot").unwrap();
        let encrypted = encrypt(&complaint, &parties, &OsEntropy).unwrap();
        assert_ne!(encrypted.digest(), encrypt(&complaint, &parties, &OsEntropy).unwrap().digest());
        let file = encrypted.file(&encrypted.digest()).unwrap();
        assert!(encrypted.is_encrypted() && !file.windows(5).any(|window| window == b"Aibek"));
        assert_eq!(decrypt(file, &filer).unwrap(), complaint);
        assert_eq!(decrypt(file, &commission).unwrap(), complaint);
        assert_eq!(decrypt(file, &outsider), Err(DocumentError::NotAParty));
        for at in 0..file.len() {
            let mut altered = file.to_vec();
            altered[at] ^= 1;
            assert!(decrypt(&altered, &filer).is_err(), "byte {at}");
        }
        assert_eq!(encrypt(&complaint, &[], &OsEntropy), Err(DocumentError::Parties));
        assert_eq!(encrypt(&complaint, &[PublicKey([0; 32])], &OsEntropy), Err(DocumentError::Parties));
    }
}
