//! A holder's signed request for its own encrypted shares.
//!
//! ```text
//! request = [ "shares", 1, election, node, key id, at ms, [* record id] ]
//! ```
//!
//! Like an [inquiry](crate::inquiry), a request is addressed to one node and valid for one minute, so a node cannot use
//! it to ask another one. It is signed in the same domain, and its first element tells the two apart. The answer needs
//! no signature, because the ledger has the digest of every ciphertext.

use minicbor::{Decode, Encode};

use crate::codec::{self, CodecError};
use crate::ids::{ElectionId, KeyId, RecordId};
use crate::inquiry::INQUIRY_VALIDITY_MS;
use crate::sign::{Domain, SignedMessage, Signer, SignerError};
use crate::state::State;

/// Maximum number of cell proof records that a holder can request at once. Their encrypted shares take less than 1 MiB.
pub const SHARE_REQUEST_RECORDS_MAX: usize = 32;
/// Maximum size of a signed request, in bytes.
const SHARE_REQUEST_BYTES_MAX: usize = 2_048;
const PURPOSE: &str = "shares";

#[derive(Debug, Encode, Decode)]
#[cbor(array)]
struct Message {
    #[n(0)]
    purpose: String,
    #[n(1)]
    version: u64,
    #[n(2)]
    election: ElectionId,
    #[n(3)]
    node: u32,
    #[n(4)]
    key: KeyId,
    #[n(5)]
    at_ms: u64,
    #[n(6)]
    records: Vec<RecordId>,
}

/// Signs a request to `node` for the signer's ciphertexts in these CellProof records, and returns the bytes to send.
///
/// # Errors
/// Returns [`SignerError`] if the device that holds the key fails.
pub fn sign_share_request(
    signer: &dyn Signer,
    election: ElectionId,
    node: u32,
    at_ms: u64,
    records: Vec<RecordId>,
) -> Result<Vec<u8>, SignerError> {
    let key = signer.public_key().id();
    let message = Message { purpose: PURPOSE.to_owned(), version: 1, election, node, key, at_ms, records };
    SignedMessage::seal_with(signer, Domain::Inquiry, codec::encode(&message))
}

/// The reason a request for shares was refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("share_request")]
pub enum ShareRequestError {
    /// The encoding is not canonical.
    #[error("the request for shares is not canonical: {0}")]
    Codec(#[from] CodecError),
    /// The request's purpose or version is unknown, or there are too many records.
    #[error("the request for shares has an unknown version or too many records")]
    Content,
    /// The request is addressed to another election or node.
    #[error("the request for shares is addressed to another election or another node")]
    Misaddressed,
    /// The request's timestamp differs too much from the time on the node's clock.
    #[error("the time of the request differs from the node's clock by more than a minute; check this computer's clock")]
    Stale,
    /// The signing key does not belong to a current holder, or the signature is invalid.
    #[error("the request for shares is not signed with the key of a current holder")]
    NotAHolder,
}

/// A request for encrypted shares that is addressed to this node and signed by a current holder. Only
/// [`verify`](Self::verify) creates one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VerifiedShareRequest {
    /// The holder's number, from 1.
    holder: u8,
    holder_count: usize,
    records: Vec<RecordId>,
}

impl VerifiedShareRequest {
    /// Decodes a request and checks it against the holders in `state` and this node's clock.
    ///
    /// # Errors
    /// Returns [`ShareRequestError`] if the request is malformed, misaddressed, stale or not signed by a holder.
    pub fn verify(bytes: &[u8], state: &State, node: u32, now_ms: u64) -> Result<Self, ShareRequestError> {
        let signed: SignedMessage = codec::decode(bytes, SHARE_REQUEST_BYTES_MAX)?;
        let message: Message = codec::decode(&signed.message, SHARE_REQUEST_BYTES_MAX)?;
        if message.purpose != PURPOSE || message.version != 1 || message.records.len() > SHARE_REQUEST_RECORDS_MAX {
            return Err(ShareRequestError::Content);
        }
        if message.election != state.election_id() || message.node != node {
            return Err(ShareRequestError::Misaddressed);
        }
        if now_ms.abs_diff(message.at_ms) > INQUIRY_VALIDITY_MS {
            return Err(ShareRequestError::Stale);
        }
        let holder = state.holder_number(&message.key).ok_or(ShareRequestError::NotAHolder)?;
        let key = state.key(&message.key).filter(|key| key.revoked.is_none());
        if !key.is_some_and(|key| signed.is_by(&key.key, Domain::Inquiry)) {
            return Err(ShareRequestError::NotAHolder);
        }
        let holder_count = state.holders().map_or(0, |recorded| recorded.holders.len());
        Ok(Self { holder, holder_count, records: message.records })
    }

    /// Returns the ids of the requested records, in the order of the request.
    #[must_use]
    pub fn records(&self) -> &[RecordId] {
        &self.records
    }

    /// Returns the requesting holder's encrypted shares from a cell proof's confidential body, which is the
    /// concatenation of one equally long ciphertext per holder.
    #[must_use]
    pub fn select<'b>(&self, body: &'b [u8]) -> Option<&'b [u8]> {
        let length = body.len().checked_div(self.holder_count).filter(|length| *length > 0)?;
        body.chunks_exact(length).nth(usize::from(self.holder).checked_sub(1)?)
    }
}
