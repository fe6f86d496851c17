//! CellProof records, which prove a unit's hidden cells valid and carry their encrypted shares.
//!
//! A CellProof is only accepted if its proof verifies. That takes tens of milliseconds, which must not be spent while
//! other records wait to be judged. The body therefore repeats everything that verification needs, so that any thread
//! can verify it in advance without the state ([`Authentic::verify_proof`]). The rules compare those copies with the
//! state, and look at the proof last.

use super::deny_field;
use super::holders::RecordedHolders;
use crate::codec::CodecError;
use crate::hidden::{EncryptionKey, HolderSet, ProvenCell, ProvenCells, ShareCommitments};
use crate::ids::{Digest, RecordId};
use crate::record::{Body as _, Record, UnitId};
use crate::rules::denial::{Denial, require};
use crate::rules::keys::{HolderClass, unit_of};
use crate::rules::protocols::{ProtocolBasis, ProtocolInForce};
use crate::rules::seals::Stage;
use crate::rules::{Content, Context, Decision, accept};
use crate::state::State;
use crate::submission::Authentic;
use crate::verdict::Refusal;
use minicbor::{Decode, Encode};
use std::sync::{Arc, OnceLock};

/// The maximum number of cell proofs for one hidden cell. A station has to submit a new proof if a holder received an
/// invalid share.
pub const CELL_PROOFS_MAX: usize = 3;

/// A record that proves that hidden cells of a unit's hand protocol are well-formed. Its confidential body (class S,
/// for shares) contains each holder's encrypted shares.
///
/// Scope: the unit. A quorum of the unit's members signs it, or two organisations if the protocol is transcribed.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct CellProof {
    /// The id of the Holders record that names the holders for whom the shares are encrypted.
    #[n(0)]
    pub holders: RecordId,
    /// The number of holders needed to open a total, as stated in the Holders record.
    #[n(1)]
    pub threshold: u8,
    /// The holders' encryption keys, as listed in the Holders record.
    #[n(2)]
    pub encryption_keys: Vec<EncryptionKey>,
    /// The cells and their proofs.
    #[n(3)]
    pub proof: ProvenCells,
}

body!(CellProof, CellProof);

impl CellProof {
    /// Creates the body for a proof that [`crate::hidden::prove`] made for these holders.
    #[must_use]
    pub fn new(holders: &RecordedHolders, proof: ProvenCells) -> Self {
        Self { holders: holders.id, threshold: holders.threshold, encryption_keys: holders.encryption_keys(), proof }
    }

    /// Returns one holder's encrypted shares from the record's confidential body, or `None` if they do not match the
    /// digest in the public body.
    #[must_use]
    pub fn ciphertext<'b>(&self, confidential: &'b [u8], holder: u8) -> Option<&'b [u8]> {
        self.proof.extract_ciphertext(confidential, holder).ok()
    }

    /// Returns the proof with the holders and the unit that it is bound to, or `None` if the record names invalid ones.
    fn bound_proof(&self, record: &Record) -> Option<(&ProvenCells, HolderSet, UnitId)> {
        let holders = HolderSet::new(record.election, self.holders, self.threshold, &self.encryption_keys).ok()?;
        Some((&self.proof, holders, unit_of(record).ok()?))
    }

    fn is_valid(&self, record: &Record) -> bool {
        self.bound_proof(record).is_some_and(|(proof, holders, unit)| proof.verify(&holders, unit).is_ok())
    }
}

/// The cached result of verifying a cell proof. Clones share the cache, and equality comparisons ignore it.
#[derive(Debug, Clone, Default)]
pub struct ProofCheck(Arc<OnceLock<bool>>);

impl PartialEq for ProofCheck {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for ProofCheck {}

impl ProofCheck {
    pub(crate) fn verify(&self, body: &CellProof, record: &Record) -> bool {
        *self.0.get_or_init(|| body.is_valid(record))
    }

    /// Returns whether the proof is valid, or `None` if it has not been verified yet.
    #[must_use]
    pub fn result(&self) -> Option<bool> {
        self.0.get().copied()
    }

    /// Verifies the cell proofs among `records` in one batch, and caches each result in its record.
    ///
    /// If the batch fails, each proof is verified alone. A record's result therefore never depends on the others.
    pub fn verify_batch(records: &[&Authentic]) {
        let mut unverified = Vec::new();
        for authentic in records {
            if let Content::CellProof(body, check) = authentic.content()
                && check.result().is_none()
            {
                unverified.push((check, &**body, authentic.record()));
            }
        }
        let batch: Option<Vec<_>> = unverified.iter().map(|(_, body, record)| body.bound_proof(record)).collect();
        // A single proof goes through its cache, so that it is verified only once even if it is invalid.
        let are_all_valid = batch.is_some_and(|batch| batch.len() > 1 && ProvenCells::are_all_valid(&batch));
        for (check, body, record) in unverified {
            check.0.get_or_init(|| are_all_valid || body.is_valid(record));
        }
    }

    /// Returns a copy of this cached verification result that treats an unverified proof as valid. A record that is
    /// checked with the copy must never be added to the ledger.
    pub(crate) fn assume_valid(&self) -> Self {
        Self(Arc::new(OnceLock::from(self.result().unwrap_or(true))))
    }
}

/// An accepted cell proof record as the ledger state keeps it, without the cryptographic proofs themselves.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
#[non_exhaustive]
pub struct RecordedProof {
    /// The record's id.
    #[n(0)]
    pub id: RecordId,
    /// The record's leaf.
    #[n(1)]
    pub leaf: u64,
    /// The unit whose hidden cells are proven.
    #[n(2)]
    pub unit: UnitId,
    /// The digest of each holder's encrypted shares, in the holders' order.
    #[n(3)]
    pub ciphertext_digests: Vec<Digest>,
    /// The leaf of the accepted share complaint about this proof, if there is one.
    #[n(4)]
    pub complaint: Option<u64>,
    #[n(5)]
    pub(super) ephemeral_key: EncryptionKey,
    /// The proven cells, in ascending order of constituency.
    #[n(6)]
    pub(super) cells: Vec<SharedCell>,
}

/// A proven cell and the commitments that its shares are checked against.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub(super) struct SharedCell {
    #[n(0)]
    pub(super) constituency: u32,
    #[n(1)]
    ballots: u32,
    #[n(2)]
    pub(super) sharing: ShareCommitments,
}

impl RecordedProof {
    /// Returns the constituencies of the proven cells, in ascending order.
    pub fn constituencies(&self) -> impl Iterator<Item = u32> + '_ {
        self.cells.iter().map(|cell| cell.constituency)
    }

    pub(super) fn cell(&self, constituency: u32) -> Option<&SharedCell> {
        self.cells.get(self.cells.binary_search_by_key(&constituency, |cell| cell.constituency).ok()?)
    }

    fn proves(&self, constituency: u32, ballots: u32, commitment: &[u8; 32]) -> bool {
        self.cell(constituency).is_some_and(|cell| cell.ballots == ballots && cell.sharing.0.starts_with(commitment))
    }
}

/// Whether a hidden cell can be part of a total.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum CellStatus {
    /// The cell has a proof, and no complaint about its newest proof was accepted.
    Proven,
    /// The cell has no proof.
    Unproven,
    /// The cell's newest proof gave a holder a bad share, so the station must replace it.
    Complained,
}

/// A non-empty hidden cell of a hand protocol in force.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct HiddenCell {
    /// The unit that counted the cell's ballots.
    pub unit: UnitId,
    /// The number of ballots in the cell.
    pub ballots: u32,
    /// The encoded commitment to the counts.
    pub commitment: Digest,
    /// Whether the cell is proven.
    pub status: CellStatus,
    /// The leaf of the cell's newest proof, if it has one.
    pub proof_leaf: Option<u64>,
}

impl State {
    /// Returns a unit's accepted proofs, oldest first.
    pub fn cell_proofs(&self, unit: UnitId) -> impl DoubleEndedIterator<Item = &RecordedProof> {
        let proofs = self.remote.as_ref().and_then(|remote| remote.proofs.get(&unit));
        proofs.into_iter().flat_map(|proofs| proofs.0.iter())
    }

    /// Returns the unit's accepted proof at this leaf.
    #[must_use]
    pub fn cell_proof(&self, unit: UnitId, leaf: u64) -> Option<&RecordedProof> {
        self.cell_proofs(unit).find(|proof| proof.leaf == leaf)
    }

    /// Returns the unit's hidden cell for a constituency, even if the unit is blocked or annulled. Returns `None` if
    /// the unit has no hand protocol, or if the cell is empty or not hidden.
    #[must_use]
    pub fn hidden_cell_in_force(&self, unit: UnitId, constituency: u32) -> Option<HiddenCell> {
        let cell = self.hand_protocol(unit)?.cells.get(&constituency);
        let &(ballots, commitment) = cell.filter(|(ballots, _)| *ballots > 0)?;
        let commitment = commitment.to_bytes();
        let newest = self.cell_proofs(unit).rfind(|proof| proof.proves(constituency, ballots, &commitment));
        let status = match newest {
            None => CellStatus::Unproven,
            Some(proof) if proof.complaint.is_some() => CellStatus::Complained,
            Some(_) => CellStatus::Proven,
        };
        let proof_leaf = newest.map(|proof| proof.leaf);
        Some(HiddenCell { unit, ballots, commitment: Digest(commitment), status, proof_leaf })
    }

    /// Returns the constituencies for which the unit still has to prove its hidden cell, in ascending order.
    #[must_use]
    pub fn unproven_cells(&self, unit: UnitId) -> Vec<u32> {
        let hidden = self.hand_protocol(unit).into_iter().flat_map(|protocol| protocol.cells.keys().copied());
        let is_unproven = |constituency: &u32| {
            self.hidden_cell_in_force(unit, *constituency).is_some_and(|cell| cell.status != CellStatus::Proven)
        };
        hidden.filter(is_unproven).collect()
    }

    /// Returns whether this record is a cell proof with authorised signers. Nodes run this cheap check before they
    /// start the expensive verification of a proof. It stops a single key from wasting their CPU time.
    #[must_use]
    pub fn is_proof_worth_verifying(&self, time_ms: u64, authentic: &Authentic) -> bool {
        matches!(authentic.content(), Content::CellProof(..))
            && self.check_authority(self.sequenced_ms(time_ms), authentic).is_ok()
            && check_signers(self, authentic.record()).is_ok()
    }

    /// Returns the number of ballot positions in a constituency, or 0 if there is no such constituency.
    pub(super) fn positions_of(&self, constituency: u32) -> usize {
        self.definition.constituency(constituency).map_or(0, crate::kinds::Constituency::positions)
    }
}

pub(in crate::rules) fn read(record: &Record, _: u32) -> Result<Content, CodecError> {
    CellProof::from_bytes(&record.body).map(|body| Content::CellProof(Box::new(body), ProofCheck::default()))
}

pub(in crate::rules) fn decide(
    state: &State,
    body: &CellProof,
    check: &ProofCheck,
    &Context { record, id, .. }: &Context<'_>,
) -> Decision {
    let signers = check_signers(state, record)?;
    let unit = unit_of(record)?;
    let holders = state.holders().filter(|_| state.seal(Stage::Roll).is_some()).ok_or(Refusal::RollNotSealed)?;
    require(body.holders == holders.id, "holders")?;
    require(body.threshold == holders.threshold, "threshold")?;
    require(body.encryption_keys == holders.encryption_keys(), "encryption_keys")?;
    body.proof.check_shape(holders.threshold, holders.holders.len()).map_err(|error| deny_field(error, "proof"))?;
    let protocol = state.hand_protocol(unit).ok_or(Refusal::ProofCellsDiffer)?;
    if signers != HolderClass::Member && protocol.basis != ProtocolBasis::Transcribed {
        return Err(Refusal::KeyNotAuthorised.into());
    }
    for cell in &body.proof.cells {
        check_cell(state, unit, protocol, cell)?;
    }
    if !check.verify(body, record) {
        return Err(Refusal::ProofInvalid.into());
    }
    let keep = |cell: &ProvenCell| SharedCell {
        constituency: cell.constituency,
        ballots: cell.ballots,
        sharing: cell.sharing(),
    };
    let proof = RecordedProof {
        id,
        leaf: 0,
        unit,
        ciphertext_digests: body.proof.ciphertext_digests.clone(),
        complaint: None,
        ephemeral_key: body.proof.ephemeral_key,
        cells: body.proof.cells.iter().map(keep).collect(),
    };
    accept(Vec::new(), move |state, leaf| {
        if let Some(remote) = &mut state.remote {
            remote.proofs.entry(unit).or_default().make_mut().push(RecordedProof { leaf, ..proof });
        }
    })
}

/// Checks that a cell proof is signed either by a quorum of members or by two organisations, and returns the signers'
/// class.
fn check_signers(state: &State, record: &Record) -> Result<HolderClass, Refusal> {
    let class = state.signer_class(record)?;
    match class {
        HolderClass::Member => state.check_member_quorum(record)?,
        _ => state.check_two_organisations(record)?,
    }
    Ok(class)
}

fn check_cell(state: &State, unit: UnitId, protocol: &ProtocolInForce, cell: &ProvenCell) -> Result<(), Denial> {
    let is_in_protocol = protocol.cells.get(&cell.constituency) == Some(&(cell.ballots, cell.commitment));
    if !is_in_protocol || cell.positions() != state.positions_of(cell.constituency) {
        return Err(Refusal::ProofCellsDiffer.into());
    }
    let commitment = cell.commitment.to_bytes();
    let earlier = state.cell_proofs(unit).filter(|proof| proof.proves(cell.constituency, cell.ballots, &commitment));
    if earlier.count() < CELL_PROOFS_MAX { Ok(()) } else { Err(Refusal::TooManyProofs.into()) }
}
