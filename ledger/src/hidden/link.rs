//! The link proof: each cell's vector commitment holds the same counts as its value commitments.
//!
//! The cells are folded into one with the powers of a challenge ρ. A Schnorr proof then shows knowledge of `wᵢ`, `uᵢ`,
//! `z` and `e` such that
//!
//! - `Σ ρᶜ·C_c = Σ wᵢ·Gᵢ + z·H`,
//! - `Σ ρᶜ·V_c,i = wᵢ·B + uᵢ·H` for every position `i`, and
//! - `E = e·B`. Without this, a station could copy another unit's `E`, and a complaint would expose that unit's share.
//!
//! The proof is the challenge, followed by the responses for every `wᵢ`, every `uᵢ`, `z` and `e`.
//!
//! Sharing the value commitments directly would avoid this proof, but would double the shares. The proof is our own
//! code because `sigma-proofs` 0.4.1 is not ready for production, and its proofs may change between versions.

use curve25519_dalek::ristretto::RistrettoPoint;
use curve25519_dalek::scalar::Scalar;
use rand_core::CryptoRng;
use tari_bulletproofs_plus::Transcript;
use zeroize::Zeroizing;

use super::cells::ProvenCell;
use super::group::{
    ELEMENT_BYTES, append_point, b, combine, commit_value, commit_vector, count_to_scalar, decode_scalars,
    draw_challenge, draw_scalars, encode_scalars, powers,
};
use super::prover::CellWitness;
use super::{HiddenError, ensure};
use crate::commitment::{g, h};

/// Returns the largest number of ballot positions in any cell.
fn width(cells: &[ProvenCell]) -> usize {
    cells.iter().map(ProvenCell::positions).max().unwrap_or(0)
}

pub(super) fn proof_len(cells: &[ProvenCell]) -> usize {
    (2 * width(cells) + 3) * ELEMENT_BYTES
}

/// Starts the transcript of the link proof, which ties each cell's commitment to its per-count commitments. Returns the
/// transcript and the challenge ρ that combines the cells.
fn fork_transcript(statement: &Transcript) -> (Transcript, Scalar) {
    let mut transcript = statement.clone();
    transcript.append_message(b"proof", b"link");
    let rho = draw_challenge(&mut transcript, b"rho");
    (transcript, rho)
}

pub(super) fn prove(
    statement: &Transcript,
    cells: &[CellWitness<'_>],
    ephemeral_secret: &Scalar,
    rng: &mut impl CryptoRng,
) -> Vec<u8> {
    let (mut transcript, rho) = fork_transcript(statement);
    let width = cells.iter().map(|cell| cell.values.len()).max().unwrap_or(0);
    // The secrets and their nonces are in the order of the responses.
    let mut secrets = Zeroizing::new(vec![Scalar::ZERO; 2 * width + 2]);
    for (cell, weight) in cells.iter().zip(powers(rho)) {
        for (position, (count, blinding)) in cell.opening.counts.iter().zip(cell.value_blindings.iter()).enumerate() {
            secrets[position] += weight * count_to_scalar(*count);
            secrets[width + position] += weight * blinding;
        }
        secrets[2 * width] += weight * cell.opening.blinding.scalar();
    }
    secrets[2 * width + 1] = *ephemeral_secret;

    let nonces = draw_scalars(secrets.len(), rng);
    append_point(&mut transcript, b"RC", &commit_vector(&nonces[..width], &nonces[2 * width]));
    for position in 0..width {
        append_point(&mut transcript, b"RV", &commit_value(&nonces[position], &nonces[width + position]));
    }
    append_point(&mut transcript, b"RE", &(b() * &nonces[2 * width + 1]));
    let challenge = draw_challenge(&mut transcript, b"c");

    let mut proof = vec![challenge];
    proof.extend(nonces.iter().zip(secrets.iter()).map(|(nonce, secret)| nonce + challenge * secret));
    encode_scalars(&proof)
}

/// Verifies that each cell's single commitment and its per-count commitments in `values` commit to the same counts. The
/// caller must already have checked the record's field lengths.
pub(super) fn verify(
    statement: &Transcript,
    cells: &[ProvenCell],
    values: &[Vec<RistrettoPoint>],
    ephemeral_key: RistrettoPoint,
    proof: &[u8],
) -> Result<(), HiddenError> {
    let malformed = HiddenError::Malformed("link_proof");
    let scalars = decode_scalars(proof).ok_or(malformed)?;
    let &[challenge, ref responses @ .., z, e] = scalars.as_slice() else { return Err(malformed) };
    let (w, u) = responses.split_at_checked(width(cells)).ok_or(malformed)?;
    let (mut transcript, rho) = fork_transcript(statement);
    let weights: Vec<Scalar> = powers(rho).take(cells.len()).map(|power| -(challenge * power)).collect();
    let value_base = b().basepoint();
    let blinding_base = h().basepoint();

    let folded = weights.iter().zip(cells).map(|(weight, cell)| (*weight, cell.commitment.point()));
    let opened = w.iter().copied().zip(g().iter().copied()).chain([(z, blinding_base)]);
    append_point(&mut transcript, b"RC", &combine(opened.chain(folded)));
    for (position, (w, u)) in w.iter().zip(u).enumerate() {
        let folded = weights.iter().zip(values).filter_map(|(weight, values)| Some((*weight, *values.get(position)?)));
        append_point(&mut transcript, b"RV", &combine(folded.chain([(*w, value_base), (*u, blinding_base)])));
    }
    append_point(&mut transcript, b"RE", &combine([(e, value_base), (-challenge, ephemeral_key)]));
    ensure(draw_challenge(&mut transcript, b"c") == challenge, HiddenError::LinkProof)
}
