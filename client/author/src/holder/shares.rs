//! Decrypts and checks a holder's shares, and builds complaints about invalid ones.

use super::{Holder, ShareHolderError, holder_set};
use crate::author::RecordBuilder;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use tamga_ledger::entry::{Entry, Payload};
use tamga_ledger::hidden::{HiddenError, ProvenCells, Share, SummedShare};
use tamga_ledger::ids::{Digest, RecordId};
use tamga_ledger::kinds::{CellProof, Content, ShareComplaint};
use tamga_ledger::record::{Scope, SignedRecord, UnitId};
use tamga_ledger::remote::{RecordedProof, ReleaseSet, ReleasedCell};
use tamga_ledger::state::State;
use tamga_ledger::submission::Submission;
use tamga_ledger::tree::TILE_WIDTH;
use tamga_verify::verify::{VerifiedSource, VerifyError};

/// A CellProof whose shares a holder needs and has not checked yet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct WantedProof {
    /// The record's id.
    pub record: RecordId,
    /// The leaf index of the CellProof record.
    pub leaf: u64,
    /// The unit that filed the cell proof.
    pub unit: UnitId,
    /// The digest of this holder's encrypted shares.
    pub digest: Digest,
}

/// A CellProof that gave this holder an invalid share. The unit that signed it is at fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct ShareFault {
    /// The unit that filed the cell proof with the invalid share.
    pub unit: UnitId,
    /// The record's id.
    pub record: RecordId,
    /// The leaf index of the CellProof record.
    pub leaf: u64,
}

/// The proof and ciphertext needed to file a complaint about an invalid share.
pub(super) struct ComplaintEvidence {
    unit: UnitId,
    proof: ProvenCells,
    ciphertext: Vec<u8>,
}

impl Holder {
    /// Returns the cell proofs that a release may need and whose shares this holder has not received yet, in ledger
    /// order.
    #[must_use]
    pub fn wanted(&self, state: &State) -> Vec<WantedProof> {
        let Ok(number) = self.number(state) else { return Vec::new() };
        let is_new =
            |proof: &&RecordedProof| !self.shares.contains_key(&proof.id) && !self.faults.contains_key(&proof.id);
        let want = |proof: &RecordedProof| {
            let digest = *proof.ciphertext_digests.get(usize::from(number).checked_sub(1)?)?;
            Some(WantedProof { record: proof.id, leaf: proof.leaf, unit: proof.unit, digest })
        };
        relevant_proofs(state).into_iter().filter(is_new).filter_map(want).collect()
    }

    /// Decrypts and checks this holder's shares of one CellProof. An invalid share is not an error here: it is listed
    /// by [`faults`](Self::faults).
    ///
    /// # Errors
    /// [`ShareHolderError::UnknownProof`] unless the audited ledger has accepted `record`, and
    /// [`ShareHolderError::Hidden`] if the ciphertext is not the one that the record names.
    pub fn receive(&mut self, state: &State, record: &SignedRecord, ciphertext: &[u8]) -> Result<(), ShareHolderError> {
        let id = record.id();
        // The share key must only be applied to an ephemeral key whose proof the audit has verified.
        let (unit, proof) = accepted_proof(state, record).ok_or(ShareHolderError::UnknownProof(id))?;
        match self.keys.secret().decrypt_shares(&holder_set(state)?, unit, &proof, ciphertext) {
            Ok(shares) => {
                self.shares.insert(id, proof.cells.iter().map(|cell| cell.constituency).zip(shares).collect());
            }
            Err(HiddenError::BadShare) => {
                self.faults.insert(id, ComplaintEvidence { unit, proof, ciphertext: ciphertext.to_vec() });
            }
            Err(error) => return Err(error.into()),
        }
        Ok(())
    }

    /// Returns the number of cell proofs in which this holder's shares are valid. Only proofs that a release may need
    /// are counted.
    #[must_use]
    pub fn valid_proofs(&self, state: &State) -> usize {
        relevant_proofs(state).into_iter().filter(|proof| self.shares.contains_key(&proof.id)).count()
    }

    /// Returns the unresolved invalid shares: those whose cell proof has not been replaced and has no share complaint
    /// against it.
    #[must_use]
    pub fn faults(&self, state: &State) -> Vec<ShareFault> {
        let is_open = |proof: &&RecordedProof| self.faults.contains_key(&proof.id) && proof.complaint.is_none();
        let fault = |proof: &RecordedProof| ShareFault { unit: proof.unit, record: proof.id, leaf: proof.leaf };
        relevant_proofs(state).into_iter().filter(is_open).map(fault).collect()
    }

    /// Builds the complaint about an invalid share.
    ///
    /// **The complaint reveals this holder's shares from `record`.** Only call this if an operator agrees. If
    /// complaints were automatic, one bug in the station software could reveal the shares of every station.
    ///
    /// # Errors
    /// [`ShareHolderError::NoFault`] unless [`receive`](Self::receive) found an invalid share in this record.
    pub fn complain(
        &self,
        builder: &RecordBuilder,
        state: &State,
        record: &RecordId,
    ) -> Result<Submission, ShareHolderError> {
        let ComplaintEvidence { unit, proof, ciphertext } =
            self.faults.get(record).ok_or(ShareHolderError::NoFault(*record))?;
        let evidence = self.keys.secret().complain(&holder_set(state)?, *unit, *record, proof, ciphertext)?;
        self.sign(builder, state, Scope::Unit(*unit), &ShareComplaint { proof: *record, evidence })
    }

    /// Returns the units of `set` for which this holder has no valid share.
    pub(super) fn units_without_share(&self, state: &State, set: &ReleaseSet) -> Vec<UnitId> {
        let lacking = set.cells.iter().filter(|cell| self.share(state, set.constituency, cell).is_none());
        lacking.map(|cell| cell.unit).collect()
    }

    /// Adds up this holder's shares of the cells in `set`. Fails if any share is missing. A partial sum would cover
    /// fewer cells than the holders agreed on, and so disclose too much.
    pub(super) fn sum(&self, state: &State, set: &ReleaseSet) -> Result<SummedShare, HiddenError> {
        let positions = state.definition().constituency(set.constituency).map_or(0, |known| known.positions());
        let mut sum = Share::zero(positions);
        for cell in &set.cells {
            sum.add(self.share(state, set.constituency, cell).ok_or(HiddenError::BadShare)?)?;
        }
        Ok(sum.reveal())
    }

    fn share(&self, state: &State, constituency: u32, cell: &ReleasedCell) -> Option<&Share> {
        self.shares.get(&state.cell_proof(cell.unit, cell.proof_leaf)?.id)?.get(&constituency)
    }
}

fn accepted_proof(state: &State, signed: &SignedRecord) -> Option<(UnitId, ProvenCells)> {
    let record = signed.parse().ok()?;
    let Scope::Unit(unit) = record.scope else { return None };
    let id = signed.id();
    state.cell_proofs(unit).find(|proof| proof.id == id)?;
    Some((unit, Content::decode_as::<CellProof>(&record).ok()?.proof))
}

/// Returns the cell proofs of all current hidden cells and of all cells that a release includes, in ledger order.
fn relevant_proofs(state: &State) -> Vec<&RecordedProof> {
    let mut proofs = BTreeSet::new();
    for constituency in state.definition().constituencies().iter().map(|known| known.number) {
        let in_force = state.units().keys().filter_map(|unit| state.hidden_cell_in_force(*unit, constituency));
        proofs.extend(in_force.filter_map(|cell| Some((cell.proof_leaf?, cell.unit))));
        let released = state.total_releases(constituency).iter().flat_map(|release| &release.set.cells);
        proofs.extend(released.map(|cell| (cell.proof_leaf, cell.unit)));
    }
    proofs.into_iter().filter_map(|(leaf, unit)| state.cell_proof(unit, leaf)).collect()
}

/// Reads the cell proof records listed in `wanted` from a source, one entry bundle at a time, and passes each record to
/// `visit`. A record that the source withholds or alters is skipped, so the holder will ask for it again.
///
/// # Errors
/// [`VerifyError`] if a bundle cannot be read.
pub fn read_proofs(
    opened: &VerifiedSource<'_>,
    wanted: &[WantedProof],
    mut visit: impl FnMut(&WantedProof, SignedRecord),
) -> Result<(), VerifyError> {
    let mut by_bundle: BTreeMap<u64, Vec<&WantedProof>> = BTreeMap::new();
    for proof in wanted {
        by_bundle.entry(proof.leaf / TILE_WIDTH).or_default().push(proof);
    }
    for (index, proofs) in by_bundle {
        let entries = opened.files.entries(index, opened.size())?.entries;
        for proof in proofs {
            let entry = entries.get((proof.leaf % TILE_WIDTH) as usize).and_then(|bytes| Entry::from_bytes(bytes).ok());
            if let Some(Payload::Full(signed)) = entry.map(|entry| entry.payload)
                && signed.id() == proof.record
            {
                visit(proof, signed);
            }
        }
    }
    Ok(())
}
