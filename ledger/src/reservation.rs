//! Signed requests to reserve sequence numbers for draft records. One of the record's future signers signs the request.
//!
//! ```text
//! reservation = [ 1, election, key id, at ms, record id, how many numbers ]
//! ```
//!
//! Nodes also number drafts for unauthenticated callers, because the clerk who writes a record rarely holds one of its
//! keys. An outsider can exhaust those numbers with repeated requests, so signed requests draw on a separate reserve
//! that outsiders cannot use.

use crate::codec;
use crate::ids::{ElectionId, KeyId, RecordId};
use crate::inquiry::{INQUIRY_BYTES_MAX, INQUIRY_VALIDITY_MS};
use crate::record::Record;
use crate::sign::{Domain, SignedMessage, Signer, SignerError};
use crate::state::State;
use minicbor::{Decode, Encode};

/// The signed part of a request to reserve sequence numbers for draft records.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
struct ReservationMessage {
    #[n(0)]
    version: u64,
    #[n(1)]
    election: ElectionId,
    #[n(2)]
    key: KeyId,
    #[n(3)]
    at_ms: u64,
    #[n(4)]
    record: RecordId,
    #[n(5)]
    numbers: u32,
}

/// Signs a request to reserve a range of sequence numbers that starts with the one for `record`. `numbers` is the
/// length of the range, and `now_ms` is the caller's current time.
///
/// # Errors
/// Returns [`SignerError`] if the signing device fails. An in-memory key never fails.
pub fn sign(record: &Record, numbers: u32, now_ms: u64, signer: &dyn Signer) -> Result<Vec<u8>, SignerError> {
    let key = signer.public_key().id();
    let election = record.election;
    let record = RecordId::from_record_bytes(&record.to_bytes());
    let message = codec::encode(&ReservationMessage { version: 1, election, key, at_ms: now_ms, record, numbers });
    SignedMessage::seal_with(signer, Domain::Reservation, message)
}

/// Returns whether `bytes` is a valid request to reserve `numbers` sequence numbers, the first of which is for
/// `record`. The request must be dated within a minute of `now_ms`, and signed by one of the record's signers with a
/// currently valid key.
#[must_use]
pub fn verify(bytes: &[u8], record: &Record, numbers: u32, state: &State, now_ms: u64) -> bool {
    let Ok(signed) = codec::decode::<SignedMessage>(bytes, INQUIRY_BYTES_MAX) else { return false };
    let Ok(message) = codec::decode::<ReservationMessage>(&signed.message, INQUIRY_BYTES_MAX) else { return false };
    let due = ReservationMessage {
        version: 1,
        election: state.election_id(),
        record: RecordId::from_record_bytes(&record.to_bytes()),
        numbers,
        ..message
    };
    let key = state
        .key(&message.key)
        .filter(|key| key.revoked.is_none() && (key.valid_from_ms..=key.valid_until_ms).contains(&now_ms));
    message == due
        && now_ms.abs_diff(message.at_ms) <= INQUIRY_VALIDITY_MS
        && record.signers.contains(&message.key)
        && key.is_some_and(|key| signed.is_by(&key.key, Domain::Reservation))
}
