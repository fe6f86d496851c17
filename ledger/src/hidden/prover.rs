//! Creating CellProof records at a station.

use std::fmt;

use curve25519_dalek::scalar::Scalar;
use rand_core::CryptoRng;
use zeroize::Zeroizing;

use super::HiddenError::{self, Malformed};
use super::cells::{CELL_BALLOTS_MAX, CELLS_MAX, ProvenCell, ProvenCells, RECORD_POSITIONS_MAX};
use super::encryption::{ShareCipher, digest_ciphertext};
use super::group::{SecretScalars, b, commit_value, count_to_scalar, derive_rng, draw_scalars, encode_points};
use super::holders::HolderSet;
use super::keys::{EncryptionKey, HolderSecret, KeyProof};
use super::shares::Polynomials;
use super::{ensure, link, range};
use crate::commitment::{Blinding, BlindingPurpose, Commitment, Counts};
use crate::record::UnitId;

/// A hidden cell's counts and blinding factor. They are never printed, and are zeroed on drop.
#[derive(Clone)]
pub struct CellOpening {
    pub(super) constituency: u32,
    pub(super) ballots: u32,
    /// The cell's counts. They are signed integers so that tests can attempt forgeries with the real prover.
    pub(super) counts: Zeroizing<Vec<i64>>,
    pub(super) blinding: Blinding,
}

impl CellOpening {
    /// Creates the opening (the secret contents) of the cell whose commitment is `commit(counts, blinding)`.
    #[must_use]
    pub fn new(constituency: u32, counts: &Counts, blinding: &Blinding) -> Self {
        Self {
            constituency,
            // `prove` rejects a cell that is too large.
            ballots: u32::try_from(counts.total()).unwrap_or(u32::MAX),
            counts: Zeroizing::new(counts.as_slice().iter().map(|count| count.cast_signed()).collect()),
            blinding: blinding.clone(),
        }
    }
}

impl fmt::Debug for CellOpening {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "CellOpening(constituency {}, secret)", self.constituency)
    }
}

/// The contents of one cell proof record: its public body and its confidential body.
#[derive(Clone, PartialEq, Eq)]
pub struct ProvenRecord {
    /// The record's public body: the hidden cells and their proofs.
    pub proof: ProvenCells,
    /// Every holder's ciphertext, concatenated.
    pub ciphertexts: Vec<u8>,
}

impl fmt::Debug for ProvenRecord {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("ProvenRecord").field("proof", &self.proof).finish_non_exhaustive()
    }
}

/// Builds the cell proofs for a protocol's hidden cells, and encrypts the holders' shares. The cells are split over
/// several records if they do not fit in one.
///
/// Cells without ballots need no proof and are skipped. Every proof and share is verified before it is returned, so
/// that a fault on this machine cannot lead to a share complaint.
///
/// `seed` must be random and secret. The same arguments give the same records, and it is safe to reuse a seed with
/// other arguments.
///
/// # Errors
/// [`HiddenError::Malformed`] if a cell has more than 65,535 ballots or a constituency appears twice.
pub fn prove(
    holders: &HolderSet,
    unit: UnitId,
    cells: &[CellOpening],
    seed: &[u8; 32],
) -> Result<Vec<ProvenRecord>, HiddenError> {
    let prove_and_check = |cells: Vec<&CellOpening>| {
        let prover = Prover::new(holders, unit, &cells, seed, None);
        let ciphers = prover.ciphers();
        let record = prover.finish()?;
        record.proof.verify(holders, unit)?;
        for (holder, cipher) in &ciphers {
            cipher.decrypt(&record.proof, record.proof.extract_ciphertext(&record.ciphertexts, *holder)?)?;
        }
        Ok(record)
    };
    split_into_records(cells)?.into_iter().map(prove_and_check).collect()
}

/// Splits the non-empty cells into groups, one for each cell proof record. Cells are taken in order of constituency,
/// and each group is as large as the record limits allow.
pub(super) fn split_into_records(cells: &[CellOpening]) -> Result<Vec<Vec<&CellOpening>>, HiddenError> {
    let mut cells: Vec<&CellOpening> = cells.iter().filter(|cell| cell.ballots > 0).collect();
    cells.sort_by_key(|cell| cell.constituency);
    ensure(cells.is_sorted_by(|one, next| one.constituency < next.constituency), Malformed("cells"))?;
    ensure(cells.iter().all(|cell| cell.ballots <= CELL_BALLOTS_MAX), Malformed("ballots"))?;
    let mut records: Vec<Vec<&CellOpening>> = Vec::new();
    let mut positions = 0;
    for cell in cells {
        positions += cell.counts.len();
        match records.last_mut() {
            Some(record) if record.len() < CELLS_MAX && positions <= RECORD_POSITIONS_MAX => record.push(cell),
            _ => {
                positions = cell.counts.len();
                records.push(vec![cell]);
            }
        }
    }
    Ok(records)
}

/// Everything that the prover knows about one cell.
pub(super) struct CellWitness<'a> {
    pub(super) opening: &'a CellOpening,
    /// The committed value for each ballot position. These values equal the cell's counts, unless those counts do not
    /// add up to the cell's number of ballots.
    pub(super) values: Zeroizing<Vec<i64>>,
    /// The blinding factors of the per-count commitments. They add up to zero, because the last commitment is derived
    /// from the others.
    pub(super) value_blindings: SecretScalars,
    polynomials: Polynomials,
}

impl<'a> CellWitness<'a> {
    /// Generates the random values needed to prove and share a cell with 1 to 64 ballot positions.
    fn new(opening: &'a CellOpening, threshold: u8, rng: &mut impl CryptoRng) -> Self {
        let last = opening.counts.len() - 1;
        let mut values = opening.counts.clone();
        values[last] = values[..last].iter().fold(i64::from(opening.ballots), |rest, count| rest.wrapping_sub(*count));
        let mut value_blindings = draw_scalars(values.len(), rng);
        value_blindings[last] = -value_blindings[..last].iter().sum::<Scalar>();
        let polynomials = Polynomials::new(&opening.counts, opening.blinding.scalar(), threshold, rng);
        Self { opening, values, value_blindings, polynomials }
    }

    fn commit(&self) -> ProvenCell {
        let published = self.values.iter().zip(self.value_blindings.iter()).take(self.values.len() - 1);
        let values = published.map(|(value, blinding)| commit_value(&count_to_scalar(*value), blinding));
        ProvenCell {
            constituency: self.opening.constituency,
            ballots: self.opening.ballots,
            commitment: Commitment::from_point(self.polynomials.commit_secret()),
            value_commitments: encode_points(values),
            share_commitments: self.polynomials.commit_coefficients(),
        }
    }
}

/// The prover's state for one cell proof record.
pub(super) struct Prover<'a> {
    holders: &'a HolderSet,
    unit: UnitId,
    cells: Vec<CellWitness<'a>>,
    ephemeral_secret: Zeroizing<Scalar>,
    pub(super) ephemeral_key: EncryptionKey,
    /// The secret from which the proofs' nonces are derived.
    nonce_seed: Zeroizing<Scalar>,
    /// The number of a holder who is deliberately given an invalid share. Only tests set it.
    victim: Option<u8>,
}

impl<'a> Prover<'a> {
    /// Creates a prover. Its random values are derived from all the arguments, so no two records share an encryption
    /// key.
    pub(super) fn new(
        holders: &'a HolderSet,
        unit: UnitId,
        cells: &[&'a CellOpening],
        seed: &[u8; 32],
        victim: Option<u8>,
    ) -> Self {
        let mut inputs = holders.start_unit_transcript(b"tamga cell prover v1", unit);
        inputs.append_message(b"victim", victim.as_slice());
        for cell in cells {
            inputs.append_u64(b"constituency", cell.constituency.into());
            inputs.append_u64(b"ballots", cell.ballots.into());
            inputs.append_message(b"blinding", cell.blinding.scalar().as_bytes());
            for count in cell.counts.iter() {
                inputs.append_u64(b"count", count.cast_unsigned());
            }
        }
        let mut rng = derive_rng(&inputs, seed);
        let cells = cells.iter().map(|cell| CellWitness::new(cell, holders.threshold(), &mut rng)).collect();
        let ephemeral_secret = Zeroizing::new(Scalar::random(&mut rng));
        let ephemeral_key = EncryptionKey::from_point(&(b() * &*ephemeral_secret));
        let nonce_seed = Zeroizing::new(Scalar::random(&mut rng));
        Self { holders, unit, cells, ephemeral_secret, ephemeral_key, nonce_seed, victim }
    }

    /// Returns each holder's number, with the cipher that encrypts that holder's shares.
    fn ciphers(&self) -> Vec<(u8, ShareCipher<'a>)> {
        let mut ciphers = Vec::with_capacity(self.holders.count());
        for (holder, key) in self.holders.points() {
            let shared_key = Zeroizing::new(key * *self.ephemeral_secret);
            ciphers.push((holder, ShareCipher::new(self.holders, self.unit, holder, &self.ephemeral_key, &shared_key)));
        }
        ciphers
    }

    /// Creates the cell proof record without verifying its proofs or shares.
    pub(super) fn finish(self) -> Result<ProvenRecord, HiddenError> {
        let mut proof = ProvenCells {
            cells: self.cells.iter().map(CellWitness::commit).collect(),
            ephemeral_key: self.ephemeral_key,
            range_proofs: Vec::new(),
            link_proof: Vec::new(),
            ciphertext_digests: Vec::new(),
        };
        let mut ciphertexts = Vec::new();
        for (holder, cipher) in &self.ciphers() {
            let mut plaintext = Zeroizing::new(Vec::with_capacity(proof.ciphertext_len()));
            for cell in &self.cells {
                cell.polynomials.evaluate(*holder).encode_into(&mut plaintext);
            }
            if let Some(byte) = plaintext.first_mut().filter(|_| self.victim == Some(*holder)) {
                *byte ^= 1;
            }
            let ciphertext = cipher.encrypt(&plaintext)?;
            proof.ciphertext_digests.push(digest_ciphertext(&ciphertext));
            ciphertexts.extend(ciphertext);
        }
        let statement = proof.statement(self.holders, self.unit);
        let mut rng = derive_rng(&statement, self.nonce_seed.as_bytes());
        proof.link_proof = link::prove(&statement, &self.cells, &self.ephemeral_secret, &mut rng);
        proof.range_proofs = if tamga_platform::planted::is(range::NO_RANGE_PROOFS) {
            range::proof_lengths(&proof.cells).into_iter().map(|length| vec![0; length].into()).collect()
        } else {
            range::prove(&statement, &self.cells, &mut rng)?
        };
        Ok(ProvenRecord { proof, ciphertexts })
    }
}

impl HolderSecret {
    /// Tests this key before the election: proves a test cell as a station would, then decrypts and checks this
    /// holder's share of it. Returns a proof for [`HolderSet::verify_key_test`].
    ///
    /// # Errors
    /// [`HiddenError::NotAHolder`] if this is not the key of any holder. Any other error means that this computer is
    /// faulty.
    pub fn run_key_test(&self, holders: &HolderSet, seed: &[u8; 32]) -> Result<KeyProof, HiddenError> {
        let holder = self.number_in(holders)?;
        // Units are numbered from 1, so the test record is valid for no real unit.
        let unit = UnitId { station: 0, unit: 0 };
        let cell = CellOpening {
            constituency: 0,
            ballots: 3,
            counts: Zeroizing::new(vec![1, 2]),
            blinding: Blinding::derive(seed, 0, 0, BlindingPurpose::Protocol),
        };
        for ProvenRecord { proof, ciphertexts } in prove(holders, unit, &[cell], seed)? {
            self.decrypt_shares(holders, unit, &proof, proof.extract_ciphertext(&ciphertexts, holder)?)?;
        }
        Ok(self.prove_knowledge(holders.key_test_transcript(holder), &[b().basepoint()]))
    }
}
