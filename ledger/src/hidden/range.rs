//! Bulletproofs+ range proofs, which show that no count is negative.
//!
//! Counts are grouped by bit length and packed into proofs of 512 bits. The last proof of each group is only as long as
//! it needs to be: its number of values is padded with identity commitments to the next power of two.
//!
//! `tari_bulletproofs_plus` is pinned to exactly 0.5.3. These points were checked in its source:
//!
//! | subject | what the library does | consequence |
//! |---|---|---|
//! | generators | `PedersenGens` has public fields; `h_base` carries the value and `g_base_vec` the blinding. Vector generators come from SHAKE256 | pass `B` as `h_base` and our `H` in `g_base_vec` |
//! | transcript | absorbs both bases, bit length, number of values and commitments, but no context; accepts identity commitments | Tamga must bind each proof to its election, unit and constituency itself |
//! | aggregation | bit length (at most 64) and number of values must be powers of two; tables take 20 KiB for each bit | two bit lengths, and at most 512 bits in a proof |
//! | batches | need equal bases and bit length; run in chunks of 256; weights come from the transcripts, not from randomness; an error names no proof | a batch holds proofs of one bit length; if a batch of several records fails, each is verified alone, so verdicts do not depend on the batching |
//! | encoding | degree byte, `d1`, `A`, `A1`, `B`, `r1`, `s1`, then `L`, `R` pairs; rejects trailing bytes and non-canonical scalars; points are checked only by the verifier | require the exact length and degree 1; use `VerifyOnly` |
//! | prover | uses variable-time arithmetic on secret bits; `seed_nonce` makes a blinding recoverable | prove only locally, with `prove_with_rng` and no `seed_nonce` |

use std::iter::repeat;
use std::sync::OnceLock;

use curve25519_dalek::ristretto::{CompressedRistretto, RistrettoPoint};
use curve25519_dalek::scalar::Scalar;
use curve25519_dalek::traits::Identity;
use minicbor::bytes::ByteVec;
use rand_core::CryptoRng;
use tari_bulletproofs_plus::commitment_opening::CommitmentOpening;
use tari_bulletproofs_plus::generators::pedersen_gens::ExtensionDegree;
use tari_bulletproofs_plus::range_parameters::RangeParameters;
use tari_bulletproofs_plus::range_proof::VerifyAction;
use tari_bulletproofs_plus::range_statement::RangeStatement;
use tari_bulletproofs_plus::range_witness::RangeWitness;
use tari_bulletproofs_plus::ristretto::RistrettoRangeProof;
use tari_bulletproofs_plus::{PedersenGens, Transcript};

use tamga_platform::planted;

use super::HiddenError::{self, RangeProof};
use super::cells::ProvenCell;
use super::group::{ELEMENT_BYTES, b, commit_value};
use super::prover::CellWitness;
use crate::commitment::h;

/// The switch with which the election simulator leaves out range proofs, which would take most of its time. It only
/// exists in a build with the feature `planted-bugs`.
pub const NO_RANGE_PROOFS: &str = "no-range-proofs";

/// The bit lengths that range proofs use for counts, in the order in which the proofs appear in a record.
const BIT_LENGTHS: [usize; 2] = [4, 16];
/// The total number of bits that one full-size range proof covers.
const PROOF_BITS: usize = 512;
/// The size limit of a short range proof, in bits. Short proofs use smaller generator tables, which are quicker to
/// build.
const SHORT_PROOF_BITS: usize = 128;

const fn bit_length(ballots: u32) -> usize {
    if ballots < 16 { 4 } else { 16 }
}

/// Returns the generator tables for proving `values` counts of `bits` bits each. The tables take 20 KiB per bit, so
/// they are built on first use. A smaller table is a prefix of a larger one, so proofs do not depend on which size is
/// used.
fn parameters(bits: usize, values: usize) -> Result<&'static RangeParameters<RistrettoPoint>, HiddenError> {
    static TABLES: [[OnceLock<Option<RangeParameters<RistrettoPoint>>>; 2]; 2] =
        [const { [const { OnceLock::new() }; 2] }; 2];
    let is_short = bits * values <= SHORT_PROOF_BITS;
    let table = TABLES[usize::from(bits == BIT_LENGTHS[0])][usize::from(is_short)].get_or_init(|| {
        // The library calls the base of the value `h` and the base of the blinding factor `g`.
        let bases = PedersenGens {
            h_base: b().basepoint(),
            h_base_compressed: b().basepoint().compress(),
            g_base_vec: vec![h().basepoint()],
            g_base_compressed_vec: vec![h().basepoint().compress()],
            extension_degree: ExtensionDegree::DefaultPedersen,
        };
        let capacity = if is_short { SHORT_PROOF_BITS } else { PROOF_BITS };
        RangeParameters::init(bits, capacity / bits, bases).ok()
    });
    table.as_ref().ok_or(RangeProof)
}

/// Returns the length in bytes of each range proof that these cells need.
pub(super) fn proof_lengths(cells: &[ProvenCell]) -> Vec<usize> {
    let mut lengths = Vec::new();
    for bits in BIT_LENGTHS {
        let group = cells.iter().filter(|cell| bit_length(cell.ballots) == bits);
        let total_bits = bits * group.map(ProvenCell::positions).sum::<usize>();
        for start in (0..total_bits).step_by(PROOF_BITS) {
            let rounds = (total_bits - start).min(PROOF_BITS).next_power_of_two().ilog2() as usize;
            lengths.push(1 + ELEMENT_BYTES * (6 + 2 * rounds));
        }
    }
    lengths
}

fn fork_transcript(statement: &Transcript, index: usize) -> Transcript {
    let mut transcript = statement.clone();
    transcript.append_message(b"proof", b"range");
    transcript.append_u64(b"index", index as u64);
    transcript
}

/// A commitment to one count, as both a curve point and its compressed encoding.
type EncodedPoint = (RistrettoPoint, CompressedRistretto);

/// Builds the statement for one range proof. `parameters` must have room for all the commitments.
///
/// `RangeStatement::init` is not used because it would compress every commitment again. The record already holds the
/// compressed encodings.
fn pad_statement(
    parameters: &RangeParameters<RistrettoPoint>,
    commitments: &[EncodedPoint],
) -> RangeStatement<RistrettoPoint> {
    let padded = commitments.len().next_power_of_two();
    let padding = repeat((RistrettoPoint::identity(), CompressedRistretto::identity()));
    let (commitments, commitments_compressed) = commitments.iter().copied().chain(padding).take(padded).unzip();
    RangeStatement {
        generators: parameters.clone(),
        commitments,
        commitments_compressed,
        minimum_value_promises: vec![None; padded],
        // A seed nonce would let its owner recover a blinding factor, so there is none.
        seed_nonce: None,
    }
}

/// Creates the range proofs for the cells. The range proof library's prover is not constant-time, so only run this on
/// the station's own machine.
pub(super) fn prove(
    statement: &Transcript,
    cells: &[CellWitness<'_>],
    rng: &mut impl CryptoRng,
) -> Result<Vec<ByteVec>, HiddenError> {
    let mut proofs = Vec::new();
    for bits in BIT_LENGTHS {
        let group = cells.iter().filter(|cell| bit_length(cell.opening.ballots) == bits);
        let values: Vec<(&i64, &Scalar)> =
            group.flat_map(|cell| cell.values.iter().zip(cell.value_blindings.iter())).collect();
        for chunk in values.chunks(PROOF_BITS / bits) {
            let transcript = fork_transcript(statement, proofs.len());
            proofs.push(prove_chunk(transcript, parameters(bits, values.len())?, chunk, rng)?);
        }
    }
    Ok(proofs)
}

fn prove_chunk(
    mut transcript: Transcript,
    parameters: &RangeParameters<RistrettoPoint>,
    values: &[(&i64, &Scalar)],
    rng: &mut impl CryptoRng,
) -> Result<ByteVec, HiddenError> {
    let padded = values.len().next_power_of_two();
    let mut commitments = Vec::with_capacity(padded);
    let mut openings = Vec::with_capacity(padded);
    for &(value, blinding) in values {
        // This only changes a forged count, whose proof is then about another commitment than the record's.
        let value = value.cast_unsigned() & ((1 << parameters.bit_length()) - 1);
        let commitment = commit_value(&Scalar::from(value), blinding);
        commitments.push((commitment, commitment.compress()));
        openings.push(CommitmentOpening::new(value, vec![*blinding]));
    }
    openings.resize(padded, CommitmentOpening::new(0, vec![Scalar::ZERO]));
    let witness = RangeWitness::init(openings).map_err(|_| RangeProof)?;
    let statement = pad_statement(parameters, &commitments);
    let proof = RistrettoRangeProof::prove_with_rng(&mut transcript, &statement, &witness, rng);
    Ok(proof.map_err(|_| RangeProof)?.to_bytes().into())
}

/// One record's range proofs and the commitments that they cover. The record's field lengths must already have been
/// checked.
pub(super) struct RangeClaim<'a> {
    pub(super) statement: Transcript,
    pub(super) cells: &'a [ProvenCell],
    /// Each cell's per-count commitments: the decoded `value_commitments`, followed by the commitment to the last
    /// count, which is derived instead of stored.
    pub(super) values: Vec<Vec<RistrettoPoint>>,
    pub(super) proofs: &'a [ByteVec],
}

impl RangeClaim<'_> {
    /// Returns the commitments to all counts that have this bit length.
    fn commitments(&self, bits: usize) -> Vec<EncodedPoint> {
        let mut commitments = Vec::new();
        for (cell, values) in self.cells.iter().zip(&self.values).filter(|(cell, _)| bit_length(cell.ballots) == bits) {
            let (encodings, _) = cell.value_commitments.as_chunks::<ELEMENT_BYTES>();
            for (position, value) in values.iter().enumerate() {
                let encoding =
                    encodings.get(position).map_or_else(|| value.compress(), |bytes| CompressedRistretto(*bytes));
                commitments.push((*value, encoding));
            }
        }
        commitments
    }
}

/// Verifies the range proofs of one or more records. An error does not say which record is invalid.
///
/// All proofs of one bit length form one batch. The library derives the batch's weights from the transcripts of all its
/// proofs, so the result depends only on the arguments, and no proof can be chosen to cancel another's error.
pub(super) fn verify(claims: &[RangeClaim<'_>]) -> Result<(), HiddenError> {
    if planted::is(NO_RANGE_PROOFS) {
        return Ok(());
    }
    let mut remaining: Vec<_> = claims.iter().map(|claim| claim.proofs.iter().enumerate()).collect();
    for bits in BIT_LENGTHS {
        let commitments: Vec<Vec<EncodedPoint>> = claims.iter().map(|claim| claim.commitments(bits)).collect();
        let longest = commitments.iter().map(Vec::len).max().unwrap_or(0);
        if longest == 0 {
            continue;
        }
        let parameters = parameters(bits, longest)?;
        let mut transcripts = Vec::new();
        let mut statements = Vec::new();
        let mut batch = Vec::new();
        for ((claim, commitments), proofs) in claims.iter().zip(&commitments).zip(&mut remaining) {
            for chunk in commitments.chunks(PROOF_BITS / bits) {
                let (index, bytes) = proofs.next().ok_or(RangeProof)?;
                transcripts.push(fork_transcript(&claim.statement, index));
                statements.push(pad_statement(parameters, chunk));
                batch.push(RistrettoRangeProof::from_bytes(bytes).map_err(|_| RangeProof)?);
            }
        }
        RistrettoRangeProof::verify_batch(&mut transcripts, &statements, &batch, VerifyAction::VerifyOnly)
            .map_err(|_| RangeProof)?;
    }
    Ok(())
}
