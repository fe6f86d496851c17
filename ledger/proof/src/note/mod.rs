//! Signed notes, their keys and cosignatures, exactly as specified by C2SP.
//!
//! | file | specification |
//! |---|---|
//! | `signed` | [signed-note]: text, blank line, signature lines |
//! | `key` | [signed-note] verifier keys: `name+hash+base64(type ‖ key)` |
//! | `signer` | [signed-note] Ed25519 (0x01) and [tlog-cosignature] v1 (0x04) signatures |
//!
//! This module does not interpret a note's text; [`crate::checkpoint`] does that.
//!
//! [signed-note]: https://c2sp.org/signed-note
//! [tlog-cosignature]: https://c2sp.org/tlog-cosignature

mod key;
mod signed;
mod signer;

pub(crate) use key::ml_dsa_44;

pub use key::{KeyHash, KeyName, KeyRole, VerifierKey, VerifierKeyError};
pub use signed::{NOTE_BYTES_MAX, NoteError, NoteSignature, SignedNote};
pub use signer::{CosignError, CosignerKey, LogKey, SignatureError, cosigned_message};
