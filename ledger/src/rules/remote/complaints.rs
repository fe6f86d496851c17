//! Complaints about bad shares.
//!
//! A complaint needs evidence that anyone can check. If a holder's word were enough, one holder could block the result
//! or choose which cells a sum contains.

use super::proofs::SharedCell;
use crate::codec::CodecError;
use crate::hidden::Complaint;
use crate::ids::RecordId;
use crate::record::{Body as _, Record, UnitId};
use crate::rules::keys::unit_of;
use crate::rules::{Content, Context, Decision, accept};
use crate::state::State;
use crate::verdict::{Flag, FlagCode, Refusal};
use minicbor::{Decode, Encode};

/// A record that proves that a cell proof gave a holder an invalid share. Scope: the unit that made the cell proof;
/// signed by the holder.
///
/// The complaint reveals all of that holder's shares in the cell proof. Once the complaint is accepted, those cells
/// count as unproven for all holders until the station proves them again.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct ShareComplaint {
    /// The record id of the cell proof that the holder complains about.
    #[n(0)]
    pub proof: RecordId,
    /// The holder's ciphertext, with the key that decrypts it.
    #[n(1)]
    pub evidence: Complaint,
}

body!(ShareComplaint, ShareComplaint);

pub(in crate::rules) fn read(record: &Record, _: u32) -> Result<Content, CodecError> {
    ShareComplaint::from_bytes(&record.body).map(|body| Content::ShareComplaint(Box::new(body)))
}

pub(in crate::rules) fn decide(
    state: &State,
    body: &ShareComplaint,
    &Context { record, .. }: &Context<'_>,
) -> Decision {
    let holder = state.check_holder(record)?;
    let unit = unit_of(record)?;
    let proof = state.cell_proofs(unit).find(|proof| proof.id == body.proof).ok_or(Refusal::ProofUnknown)?;
    if proof.complaint.is_some() {
        return Err(Refusal::ComplaintExists.into());
    }
    let holders = state.holder_set().ok_or(Refusal::HoldersMissing)?;
    let digest = proof.ciphertext_digests.get(usize::from(holder) - 1).ok_or(Refusal::KeyNotAuthorised)?;
    let positions = |cell: &SharedCell| state.positions_of(cell.constituency);
    let cells: Vec<_> = proof.cells.iter().map(|cell| (positions(cell), &cell.sharing)).collect();
    body.evidence
        .verify_against(&holders, unit, proof.id, holder, &proof.ephemeral_key, digest, &cells)
        .map_err(|_| Refusal::ComplaintUnfounded)?;
    let proof_leaf = proof.leaf;
    accept(vec![Flag::with(FlagCode::ShareInvalid, proof_leaf)], move |state, leaf| {
        uphold(state, unit, proof_leaf, leaf);
    })
}

/// Records an accepted share complaint against a cell proof, and drops the pending release proposals that rely on that
/// proof.
fn uphold(state: &mut State, unit: UnitId, proof_leaf: u64, leaf: u64) {
    let Some(remote) = &mut state.totals.remote else { return };
    let proofs = remote.proofs.entry(unit).or_default().make_mut();
    if let Some(proof) = proofs.iter_mut().find(|proof| proof.leaf == proof_leaf) {
        proof.complaint = Some(leaf);
    }
    for total in remote.totals.values_mut() {
        total.make_mut().drop_proposals_using(unit, proof_leaf);
    }
}
