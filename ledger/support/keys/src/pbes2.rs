//! Passphrase-encrypted PKCS #8, compatible with `openssl pkey`.
//!
//! The format is EncryptedPrivateKeyInfo (RFC 5958) with PBES2 (RFC 8018), scrypt (RFC 7914) and AES-256-CBC, encoded
//! as PEM (RFC 7468).
//!
//! New files use N = 2¹⁴, r = 8, p = 5, which takes 16 MiB and five passes. OWASP lists this as equivalent to 128 MiB
//! in one pass. A larger N would exceed OpenSSL's own limit of 32 MiB. CBC is not authenticated, so the reader compares
//! the decrypted key with the known public key.
//!
//! The format is standard so that an organisation can decrypt its key years later without Tamga, or move it to a
//! device.

use pkcs8::der::pem::PemLabel as _;
use pkcs8::der::{Decode as _, Document, Encode as _};
use pkcs8::pkcs5::EncryptionScheme;
use pkcs8::pkcs5::pbes2::{self, Kdf, Salt, ScryptParams};
use pkcs8::spki::AlgorithmIdentifierRef;
use pkcs8::{EncryptedPrivateKeyInfoOwned, LineEnding, ObjectIdentifier, PrivateKeyInfoRef, SecretDocument};
use sha2::{Digest as _, Sha256};
use tamga_platform::entropy::{Entropy, random_bytes};
use zeroize::Zeroizing;

use crate::passphrase::Passphrase;

/// The object identifier for Ed25519 (RFC 8410).
const ED25519: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.3.101.112");
/// The object identifier for plain data (`id-data`, RFC 5652). It marks a stored PIN or a symmetric key.
const DATA: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.2.840.113549.1.7.1");
/// The DER header of the 32-byte octet string nested in the private key field (RFC 8410 §7).
const SEED_HEAD: [u8; 2] = [0x04, 0x20];
const COST: u64 = 1 << 14;
const BLOCK_SIZE: u16 = 8;
const PARALLELIZATION: u16 = 5;
/// The cost of the keys that tests make by the hundred.
const WEAK_TEST_COST: u64 = 1 << 4;
/// The maximum amount of memory that a file's scrypt parameters may require, in bytes (128 · N · r).
const SCRYPT_BYTES_MAX: u64 = 256 << 20;
/// The largest value of scrypt's `p` parameter (the number of passes over its memory) that a file may specify.
const SCRYPT_PASSES_MAX: u16 = 16;
/// The maximum iteration count for PBKDF2, an older key derivation function that files written by OpenSSL may use.
const PBKDF2_ROUNDS_MAX: u32 = 10_000_000;
/// The PEM label of an unencrypted key.
const CLEAR: &str = "PRIVATE KEY";

/// Why a key cannot be encrypted or decrypted.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("encrypt")]
pub enum EncryptError {
    /// The input is not a PKCS #8 key in PEM format.
    #[error("it is not a PKCS #8 key in PEM")]
    Malformed,
    /// The key is encrypted with an unsupported algorithm.
    #[error("it is encrypted with an unsupported method; use PBES2 with scrypt or PBKDF2, and AES in CBC mode")]
    Algorithm,
    /// Key derivation would take too much memory or time.
    #[error("decrypting it would take more memory or time than this software allows for one file")]
    Cost,
    /// Decryption failed, most likely because the passphrase is wrong.
    #[error("wrong passphrase")]
    Passphrase,
    /// The key is not an Ed25519 key.
    #[error("it does not hold an Ed25519 key")]
    OtherKind,
    /// The file does not hold an intact symmetric key.
    #[error("it is damaged, or holds another kind of key")]
    NotSecretKey,
}

/// Encrypts an Ed25519 seed as a PEM block.
pub(crate) fn encrypt_seed(
    seed: &[u8; 32],
    passphrase: &Passphrase,
    entropy: &dyn Entropy,
) -> Result<String, EncryptError> {
    let mut inner = Zeroizing::new([0; 34]);
    inner[..2].copy_from_slice(&SEED_HEAD);
    inner[2..].copy_from_slice(seed);
    encrypt_secret(ED25519, &*inner, passphrase, entropy)
}

/// Encrypts the PIN of a hardware token, and returns the result as a PEM block.
pub(crate) fn encrypt_pin(
    pin: &Passphrase,
    passphrase: &Passphrase,
    entropy: &dyn Entropy,
) -> Result<String, EncryptError> {
    encrypt_secret(DATA, pin.as_str().as_bytes(), passphrase, entropy)
}

/// Decrypts a hardware device's PIN. A wrong passphrase produces invalid DER, so it is detected before a wrong PIN can
/// reach the device and use up one of its limited attempts.
pub(crate) fn decrypt_pin(pem: &str, passphrase: &Passphrase) -> Result<Passphrase, EncryptError> {
    let document = decrypt_document(pem, passphrase)?;
    let info = PrivateKeyInfoRef::from_der(document.as_bytes()).map_err(|_| EncryptError::Passphrase)?;
    let pin = std::str::from_utf8(info.private_key.as_bytes()).ok().filter(|_| info.algorithm.oid == DATA);
    pin.map(Passphrase::new).ok_or(EncryptError::Malformed)
}

/// Encrypts a 32-byte symmetric key as a PEM block.
///
/// # Errors
/// Returns an [`EncryptError`] if the key cannot be encoded, which does not happen in a correct build.
pub fn encrypt_secret_key(
    key: &[u8; 32],
    passphrase: &Passphrase,
    entropy: &dyn Entropy,
) -> Result<String, EncryptError> {
    // CBC is not authenticated and there is no public half to compare with, so a digest reveals a damaged file.
    let checked = Zeroizing::new([*key, Sha256::digest(key).into()]);
    encrypt_secret(DATA, checked.as_flattened(), passphrase, entropy)
}

/// Decrypts a key that [`encrypt_secret_key`] wrote.
///
/// # Errors
/// Returns an [`EncryptError`] if the passphrase is wrong, or the file is damaged or holds another kind of key.
pub fn decrypt_secret_key(pem: &str, passphrase: &Passphrase) -> Result<Zeroizing<[u8; 32]>, EncryptError> {
    let document = decrypt_document(pem, passphrase)?;
    let info = PrivateKeyInfoRef::from_der(document.as_bytes()).map_err(|_| EncryptError::Passphrase)?;
    match info.private_key.as_bytes().split_first_chunk::<32>() {
        Some((key, check)) if *check == Sha256::digest(key)[..] => Ok(Zeroizing::new(*key)),
        _ => Err(EncryptError::NotSecretKey),
    }
}

fn encrypt_secret(
    oid: ObjectIdentifier,
    secret: &[u8],
    passphrase: &Passphrase,
    entropy: &dyn Entropy,
) -> Result<String, EncryptError> {
    let algorithm = AlgorithmIdentifierRef { oid, parameters: None };
    let inner = pkcs8::der::asn1::OctetStringRef::new(secret).map_err(|_| EncryptError::Malformed)?;
    let info = PrivateKeyInfoRef::new(algorithm, inner);
    let document = SecretDocument::try_from(info).map_err(|_| EncryptError::Malformed)?;
    encrypt_document(document.as_bytes(), passphrase.as_str(), entropy)
}

/// Decrypts the Ed25519 seed in a PEM block.
pub(crate) fn decrypt_seed(pem: &str, passphrase: &Passphrase) -> Result<Zeroizing<[u8; 32]>, EncryptError> {
    let document = decrypt_document(pem, passphrase)?;
    let info = PrivateKeyInfoRef::from_der(document.as_bytes()).map_err(|_| EncryptError::Passphrase)?;
    if info.algorithm.oid != ED25519 {
        return Err(EncryptError::OtherKind);
    }
    let inner = info.private_key.as_bytes().strip_prefix(&SEED_HEAD).ok_or(EncryptError::OtherKind)?;
    let mut seed = Zeroizing::new([0; 32]);
    if inner.len() != seed.len() {
        return Err(EncryptError::OtherKind);
    }
    seed.copy_from_slice(inner);
    Ok(seed)
}

/// Returns whether the PEM text contains an encrypted key.
#[must_use]
pub fn is_encrypted(pem: &str) -> bool {
    pem.contains(&format!("-----BEGIN {}-----", EncryptedPrivateKeyInfoOwned::PEM_LABEL))
}

/// Encrypts a PEM-encoded PKCS #8 key of any algorithm.
///
/// # Errors
/// Returns [`EncryptError::Malformed`] if `pem` is not an unencrypted PKCS #8 key.
pub fn protect_pem(pem: &str, passphrase: &Passphrase, entropy: &dyn Entropy) -> Result<String, EncryptError> {
    let (label, document) = SecretDocument::from_pem(pem).map_err(|_| EncryptError::Malformed)?;
    if label != CLEAR {
        return Err(EncryptError::Malformed);
    }
    encrypt_document(document.as_bytes(), passphrase.as_str(), entropy)
}

/// Decrypts a PEM-encoded PKCS #8 key of any algorithm.
///
/// # Errors
/// Returns an [`EncryptError`] if the input is malformed, its encryption is unsupported or too expensive, or the
/// passphrase is wrong.
pub fn unprotect_pem(pem: &str, passphrase: &Passphrase) -> Result<Zeroizing<String>, EncryptError> {
    let document = decrypt_document(pem, passphrase)?;
    document.to_pem(CLEAR, LineEnding::LF).map_err(|_| EncryptError::Malformed)
}

/// Returns scrypt's cost for a new file.
///
/// A weak cost needs both a feature, which only the build for tests and the demo has, and a variable, which cargo sets
/// for the programs that it runs in this workspace. A released program ignores the variable.
fn cost_of_new_files() -> u64 {
    let is_test = cfg!(feature = "weak-test-keys") && std::env::var_os("TAMGA_WEAK_TEST_KEYS").is_some();
    if is_test { WEAK_TEST_COST } else { COST }
}

fn encrypt_document(document: &[u8], passphrase: &str, entropy: &dyn Entropy) -> Result<String, EncryptError> {
    let kdf = Kdf::Scrypt(ScryptParams {
        salt: Salt::new(random_bytes::<16>(entropy)).map_err(|_| EncryptError::Malformed)?,
        cost_parameter: cost_of_new_files(),
        block_size: BLOCK_SIZE,
        parallelization: PARALLELIZATION,
        key_length: None,
    });
    let encryption = pbes2::EncryptionScheme::Aes256Cbc { iv: random_bytes::<16>(entropy) };
    let scheme = EncryptionScheme::Pbes2(pbes2::Parameters { kdf, encryption });
    let sealed = scheme.encrypt(passphrase, document).map_err(|_| EncryptError::Malformed)?;
    let encrypted_data = pkcs8::der::asn1::OctetString::new(sealed).map_err(|_| EncryptError::Malformed)?;
    let info = EncryptedPrivateKeyInfoOwned { encryption_algorithm: scheme, encrypted_data };
    let der = info.to_der().map_err(|_| EncryptError::Malformed)?;
    let document = Document::try_from(der).map_err(|_| EncryptError::Malformed)?;
    document.to_pem(EncryptedPrivateKeyInfoOwned::PEM_LABEL, LineEnding::LF).map_err(|_| EncryptError::Malformed)
}

fn decrypt_document(pem: &str, passphrase: &Passphrase) -> Result<SecretDocument, EncryptError> {
    let (label, document) = Document::from_pem(pem).map_err(|_| EncryptError::Malformed)?;
    if label != EncryptedPrivateKeyInfoOwned::PEM_LABEL {
        return Err(EncryptError::Malformed);
    }
    let info = EncryptedPrivateKeyInfoOwned::from_der(document.as_bytes()).map_err(|_| EncryptError::Algorithm)?;
    // Check before deriving the key: the library would accept any cost parameters from the file.
    check_cost(&info.encryption_algorithm)?;
    let decrypt = |passphrase: &str| {
        let opened = info.encryption_algorithm.decrypt(passphrase, info.encrypted_data.as_bytes());
        SecretDocument::try_from(Zeroizing::new(opened.ok()?).as_slice()).ok()
    };
    decrypt(passphrase.as_str()).or_else(|| decrypt(passphrase.with_byte_order_mark()?)).ok_or(EncryptError::Passphrase)
}

fn check_cost(scheme: &EncryptionScheme) -> Result<(), EncryptError> {
    let EncryptionScheme::Pbes2(parameters) = scheme else { return Err(EncryptError::Algorithm) };
    let bearable = match &parameters.kdf {
        Kdf::Scrypt(scrypt) => {
            let bytes =
                u64::from(scrypt.block_size).checked_mul(128).and_then(|r| r.checked_mul(scrypt.cost_parameter));
            scrypt.cost_parameter.is_power_of_two()
                && scrypt.cost_parameter > 1
                && scrypt.block_size > 0
                && bytes.is_some_and(|bytes| bytes <= SCRYPT_BYTES_MAX)
                && (1..=SCRYPT_PASSES_MAX).contains(&scrypt.parallelization)
        }
        Kdf::Pbkdf2(pbkdf2) => (1..=PBKDF2_ROUNDS_MAX).contains(&pbkdf2.iteration_count),
        _ => return Err(EncryptError::Algorithm),
    };
    if bearable { Ok(()) } else { Err(EncryptError::Cost) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_damaged_secret_key_is_never_returned() {
        let passphrase = Passphrase::new("correct horse battery staple");
        let entropy = tamga_platform::entropy::SeededEntropy::new(1);
        let pem = encrypt_secret_key(&[7; 32], &passphrase, &entropy).unwrap();
        assert_eq!(*decrypt_secret_key(&pem, &passphrase).unwrap(), [7; 32]);
        // The fourth block from the end holds only key bytes, so the structure still parses.
        let label = EncryptedPrivateKeyInfoOwned::PEM_LABEL;
        let mut bytes = Document::from_pem(&pem).unwrap().1.into_vec();
        *bytes.iter_mut().nth_back(3 * 16).unwrap() ^= 1;
        let damaged = Document::try_from(bytes).unwrap().to_pem(label, LineEnding::LF).unwrap();
        assert_eq!(decrypt_secret_key(&damaged, &passphrase).unwrap_err(), EncryptError::NotSecretKey);
    }

    #[test]
    fn a_key_encrypted_under_a_passphrase_with_a_byte_order_mark_still_opens() {
        const EMPTY_SEQUENCE: [u8; 2] = [0x30, 0];
        let marked = "\u{feff}correct horse battery staple";
        let pem = encrypt_document(&EMPTY_SEQUENCE, marked, &tamga_platform::entropy::SeededEntropy::new(1)).unwrap();
        assert_eq!(decrypt_document(&pem, &Passphrase::new(marked)).unwrap().as_bytes(), EMPTY_SEQUENCE);
    }
}
