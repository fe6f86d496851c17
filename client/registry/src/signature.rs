//! The device's signature on a request to the registry.
//!
//! The TLS key is stored unencrypted in the station's folder, while the device's record key needs its passphrase. A
//! registry that requires signatures therefore reveals nothing to someone who has only the disk. The signature travels
//! in headers because older registries reject unknown fields in the body.

use ed25519_dalek::{Signer as _, SigningKey, VerifyingKey};
use http::HeaderMap;
use tamga_ledger::ids::{ElectionId, PublicKey, Signature};
use tamga_ledger::sign;

/// The name of the HTTP header that holds a timestamp in decimal Unix milliseconds. In a request, it is the time of
/// signing. In a 401 response, it is the registry's current time.
pub(crate) const TIME_HEADER: &str = "tamga-time";
/// The header with the Ed25519 signature, in hexadecimal.
pub(crate) const SIGNATURE_HEADER: &str = "tamga-signature";
/// How far a request's signing time may differ from the registry's clock.
const CLOCK_TOLERANCE_MS: u64 = 60_000;
const DOMAIN: &[u8] = b"tamga/registry-request/v1\n";

/// The result of checking a request's signature.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SignatureStatus {
    Absent,
    Invalid,
    /// The signature is valid, but its timestamp is too far from the current time. Either the request is a replay, or
    /// the station's clock is wrong.
    Stale,
    Valid,
}

fn message(election: &ElectionId, device: &PublicKey, time_ms: u64, body: &[u8]) -> zeroize::Zeroizing<Vec<u8>> {
    [DOMAIN, election.as_ref(), device.id().as_ref(), &time_ms.to_be_bytes(), body].concat().into()
}

pub(crate) fn sign_request(key: &SigningKey, election: &ElectionId, time_ms: u64, body: &[u8]) -> Signature {
    Signature(key.sign(&message(election, &sign::public_key(key), time_ms, body)).to_bytes())
}

pub(crate) fn time_ms(headers: &HeaderMap) -> Option<u64> {
    headers.get(TIME_HEADER)?.to_str().ok()?.parse().ok()
}

pub(crate) fn check_request(
    headers: &HeaderMap,
    body: &[u8],
    election: &ElectionId,
    device: &PublicKey,
    now_ms: u64,
) -> SignatureStatus {
    let Some(signature) = headers.get(SIGNATURE_HEADER) else { return SignatureStatus::Absent };
    let signed_time_ms = || {
        let signature: Signature = signature.to_str().ok()?.parse().ok()?;
        let signature = ed25519_dalek::Signature::from_bytes(&signature.0);
        let time_ms = time_ms(headers)?;
        let key = VerifyingKey::from_bytes(&device.0).ok()?;
        key.verify_strict(&message(election, device, time_ms, body), &signature).ok().map(|()| time_ms)
    };
    match signed_time_ms() {
        None => SignatureStatus::Invalid,
        Some(time_ms) if time_ms.abs_diff(now_ms) > CLOCK_TOLERANCE_MS => SignatureStatus::Stale,
        Some(_) => SignatureStatus::Valid,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_signature_is_bound_to_election_device_time_and_body() {
        let key = SigningKey::from_bytes(&[1; 32]);
        let device = sign::public_key(&key);
        let election = ElectionId([2; 32]);
        let mut headers = HeaderMap::new();
        assert_eq!(check_request(&headers, b"a", &election, &device, 5), SignatureStatus::Absent);
        headers.insert(TIME_HEADER, 5.into());
        headers.insert(SIGNATURE_HEADER, sign_request(&key, &election, 5, b"a").to_string().parse().unwrap());
        assert_eq!(check_request(&headers, b"a", &election, &device, 60_005), SignatureStatus::Valid);
        assert_eq!(check_request(&headers, b"a", &election, &device, 60_006), SignatureStatus::Stale);
        assert_eq!(check_request(&headers, b"b", &election, &device, 5), SignatureStatus::Invalid);
        assert_eq!(check_request(&headers, b"a", &ElectionId([3; 32]), &device, 5), SignatureStatus::Invalid);
        let other = sign::public_key(&SigningKey::from_bytes(&[4; 32]));
        assert_eq!(check_request(&headers, b"a", &election, &other, 5), SignatureStatus::Invalid);
        headers.insert(TIME_HEADER, 6.into());
        assert_eq!(check_request(&headers, b"a", &election, &device, 5), SignatureStatus::Invalid);
        headers.remove(TIME_HEADER);
        assert_eq!(check_request(&headers, b"a", &election, &device, 5), SignatureStatus::Invalid);
    }
}
