//! The generators: points whose discrete logarithms relative to each other are unknown.
//!
//! Each generator is derived from a label, which is `G` ‖ position (two bytes, big-endian), `H` or `V`. The label is
//! hashed with BLAKE3 in `derive_key` mode, with context `tamga 2025 commitment generator v1`. The first 64 bytes of
//! output are mapped to ristretto255 as in RFC 9496 §4.3.4 (two Elligator halves).

use std::sync::LazyLock;

use curve25519_dalek::ristretto::{RistrettoBasepointTable, RistrettoPoint};

use super::counts::POSITIONS_MAX;

const CONTEXT: &str = "tamga 2025 commitment generator v1";

static G: LazyLock<Vec<RistrettoPoint>> = LazyLock::new(|| {
    (0..POSITIONS_MAX as u16)
        .map(|position| {
            let [high, low] = position.to_be_bytes();
            hash_to_group(&[b'G', high, low])
        })
        .collect()
});

/// A precomputed table for the blinding generator H. Every commitment needs one scalar multiplication of H, and for
/// most cells that is the only multiplication.
static H: LazyLock<RistrettoBasepointTable> = LazyLock::new(|| RistrettoBasepointTable::create(&hash_to_group(b"H")));

pub(crate) fn hash_to_group(label: &[u8]) -> RistrettoPoint {
    let mut uniform = [0; 64];
    blake3::Hasher::new_derive_key(CONTEXT).update(label).finalize_xof().fill(&mut uniform);
    RistrettoPoint::from_uniform_bytes(&uniform)
}

/// Returns the encoded commitment generator G for a ballot position, or `None` if the position is 64 or more. This is
/// exposed for independent verifiers.
#[must_use]
pub fn generator(position: usize) -> Option<[u8; 32]> {
    G.get(position).map(|point| point.compress().to_bytes())
}

/// Returns the encoded blinding generator H.
#[must_use]
pub fn blinding_generator() -> [u8; 32] {
    H.basepoint().compress().to_bytes()
}

pub(crate) fn g() -> &'static [RistrettoPoint] {
    &G
}

pub(crate) fn h() -> &'static RistrettoBasepointTable {
    &H
}
