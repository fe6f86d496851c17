//! The proof that a ledger has been replaced by its correction, which a station verifies from the digest that it has.

use super::answer::{ElectionData, VerifiedElection};
use super::error::EnrolmentError;
use super::messages::HexBytes;
use serde::{Deserialize, Serialize};
use tamga_ledger::ids::ElectionId;
use tamga_ledger::receipt::Receipt;
use tamga_ledger::succession::{Link, find_proven_correction};
use tamga_ledger::trust::Trust;

/// The receipts of the Statements with which a quorum has replaced a ledger.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct CorrectionProof {
    /// The replaced ledger's genesis digest.
    pub replaced: ElectionId,
    /// That ledger's governance decisions, with their proofs.
    pub history: HexBytes,
    /// One receipt for each Statement.
    pub receipts: Vec<HexBytes>,
}

impl CorrectionProof {
    /// Returns the link, and the replaced ledger's trust policy. Returns `None` unless the link replaces `replaced`.
    fn verify(&self, replaced: &VerifiedElection) -> Option<(Link, Trust)> {
        let trust = replaced.follow(&self.history).ok()?;
        let verify = |receipt: &HexBytes| Receipt::from_bytes(&receipt.0).ok()?.verify(&trust).ok();
        let receipts = self.receipts.iter().map(verify).collect::<Option<Vec<_>>>()?;
        let entries = receipts.iter().map(|receipt| (receipt.leaf().get(), receipt.entry()));
        Some((find_proven_correction(&trust, &replaced.definition, entries)?, trust))
    }
}

/// One or more corrections in a row. Nothing in it is trusted, and its order does not matter.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct CorrectionChain {
    /// A proof for each replaced ledger.
    pub proofs: Vec<CorrectionProof>,
    /// The corrections' data, as far as their services are ready. The first ledger's is only needed by a computer that
    /// lacks it.
    pub elections: Vec<ElectionData>,
}

/// The outcome of verifying a [`CorrectionChain`].
#[derive(Debug)]
pub struct FollowedChain {
    /// The ledger that replaces the one at which the chain was entered.
    pub successor: ElectionId,
    /// The chain's last ledger, or `None` if the chain lacks its data.
    pub latest: Option<(ElectionData, VerifiedElection)>,
}

impl CorrectionChain {
    /// Verifies the corrections from the ledger `first` on. `known` is that ledger's data, if the caller has it.
    ///
    /// # Errors
    /// [`EnrolmentError::AnswerInvalid`] if nothing replaces `first`, or any link or correction fails its checks.
    pub fn follow(
        &self,
        first: &ElectionId,
        known: Option<&VerifiedElection>,
    ) -> Result<FollowedChain, EnrolmentError> {
        let find_data = |id: &ElectionId| self.elections.iter().find(|data| data.id == *id);
        let find_proof = |id: &ElectionId| self.proofs.iter().find(|proof| proof.replaced == *id);
        let mut current = match known {
            Some(known) => known.clone(),
            None => find_data(first).ok_or(EnrolmentError::AnswerInvalid)?.verify(first)?,
        };
        let mut proof = find_proof(first).ok_or(EnrolmentError::AnswerInvalid)?;
        let mut first_successor = None;
        for _ in 0..self.proofs.len() {
            let (link, trust) = proof.verify(&current).ok_or(EnrolmentError::AnswerInvalid)?;
            let successor = *first_successor.get_or_insert(link.successor);
            let Some(data) = find_data(&link.successor) else { return Ok(FollowedChain { successor, latest: None }) };
            current = data.verify(&link.successor)?;
            link.check_successor(&trust, current.trust.election(), &current.definition)
                .map_err(|_| EnrolmentError::AnswerInvalid)?;
            match find_proof(&link.successor) {
                Some(next) => proof = next,
                None => return Ok(FollowedChain { successor, latest: Some((data.clone(), current)) }),
            }
        }
        Err(EnrolmentError::AnswerInvalid)
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.proofs.is_empty()
    }
}
