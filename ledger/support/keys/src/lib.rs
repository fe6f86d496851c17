//! Stores and unlocks secret keys, and creates the cards that present their public keys.
//!
//! ```no_run
//! use std::path::Path;
//! use tamga_keys::{KeyFile, Passphrases, Purpose};
//! use tamga_ledger::sign::{Domain, sign_with};
//! use tamga_platform::disk::OsDisk;
//!
//! // The public key can be read without a passphrase.
//! let file = KeyFile::read(&OsDisk, Path::new("keys"), Purpose::Record)?;
//! println!("unlocking {}", file.public_key());
//!
//! // Take the passphrase from the environment or, failing that, from the terminal.
//! let key = file.unlock(&Passphrases::choose(None, None))?;
//! let signature = sign_with(key.signer(), Domain::Record, &std::fs::read("record.bin")?)?;
//! println!("{signature}");
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! | module | contents |
//! |---|---|
//! | `purpose` | what a key is used for; a key never has two purposes |
//! | `card` | a public key, with proof that its holder has the secret key |
//! | `file` | key files: encrypted, backed by a device, or unencrypted for tests and rehearsals |
//! | `share_key` | the file of a holder's share key, which only decrypts |
//! | `pbes2` | passphrase-encrypted PKCS #8, compatible with OpenSSL |
//! | `passphrase` | passphrase sources, which never include a command-line argument |
//! | `mode` | detects files that other users of the machine could read |
//! | `text` | decodes text files saved on Windows |
//! | `uri`, `pkcs11` | keys held by a device (RFC 7512; feature `pkcs11`) |
//!
//! ```text
//! file ─► KeyFile (public key known, nothing unlocked) ─► unlock(passphrase) ─► Key ─► Signer
//! ```
//!
//! Architecture invariants:
//! - A secret is zeroed when it is dropped, and is never printed.
//! - Input is checked against limits before it can consume memory or time. This includes the cost of key derivation.
//! - A key file only ever yields the key whose public half it states. A wrong passphrase or an altered file is an
//!   error.

mod card;
mod error;
mod file;
mod mode;
mod passphrase;
mod pbes2;
mod pin;
#[cfg(feature = "pkcs11")]
mod pkcs11;
mod purpose;
mod share_key;
mod text;
mod uri;

pub use card::{CardError, NodeCard, OrganisationCard, fingerprint, grouped};
pub use error::KeyFileError;
pub use file::{KEY_FILE_BYTES_MAX, Key, KeyFile, read_key, read_text, rewrite_key, write_key, write_new};
pub use mode::check_mode;
pub use passphrase::{PASSPHRASE_CHARACTERS_MIN, PASSPHRASE_VARIABLE, Passphrase, PassphraseError, Passphrases};
pub use pbes2::{EncryptError, decrypt_secret_key, encrypt_secret_key, is_encrypted, protect_pem, unprotect_pem};
pub use pin::store_device_pin;
#[cfg(feature = "pkcs11")]
pub use pkcs11::{DeviceKey, existing_device_key, make_device_key};
pub use purpose::Purpose;
pub use share_key::{SHARE_KEY_FILE, destroy_share_key, protect_share_key, read_share_key, write_share_key};
pub use text::decode_text;
pub use uri::{TokenUri, UriError};
