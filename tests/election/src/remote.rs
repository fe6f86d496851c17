//! Holders, cell proofs and releases in worlds judged by version 4 of the rules.
//!
//! Holder `j` belongs to organisation `j`, and two of the three open a total. A whole evening is
//! [`World::count_4`] for each station, the Voting seal, and then [`World::release_totals`].

use super::counted::hand_blinding;
use super::planned::{members, protocol_4};
use super::{World, key, public, signed, unit};
use ed25519_dalek::SigningKey;
use tamga_ledger::commitment::Counts;
use tamga_ledger::hidden::{self, CellOpening, HolderSecret, ProvenRecord, Share, forge};
use tamga_ledger::ids::{ElectionId, Maybe};
use tamga_ledger::kinds::Content;
use tamga_ledger::kinds::*;
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::remote::ReleaseSet;
use tamga_ledger::sign::{self, Domain};
use tamga_ledger::submission::{Submission, confidential_digest};
use tamga_ledger::verdict::Verdict;

/// A hidden cell: its constituency and its counts.
pub type Hidden = (u32, [u64; 5]);

pub fn holder_key(number: u8) -> SigningKey {
    key(7_000 + u32::from(number))
}

pub fn holder_secret(number: u8) -> HolderSecret {
    HolderSecret::from_seed(&[number; 32])
}

/// Returns the entry for holder `number` in a Holders record, with `key` as its signing key.
pub fn holder(election: &ElectionId, number: u8, key: &SigningKey) -> Holder {
    let secret = holder_secret(number);
    let organisation = format!("org{number}");
    let message = Holder::possession_message(election, &organisation, &public(key), &secret.encryption_key());
    Holder {
        organisation,
        signing_key: public(key),
        encryption_key: secret.encryption_key(),
        possession: sign::sign(key, Domain::Possession, &message),
        key_proof: secret.prove_possession(*election, &public(key)),
    }
}

/// Returns the openings (counts and blinding factors) of the cells that [`protocol_4`] commits to.
pub fn cell_openings(station: u32, hidden: &[Hidden]) -> Vec<CellOpening> {
    let open = |(constituency, counts): &Hidden| {
        CellOpening::new(*constituency, &Counts::new(counts.to_vec()).unwrap(), &hand_blinding(station, *constituency))
    };
    hidden.iter().filter(|(_, counts)| counts.iter().any(|count| *count > 0)).map(open).collect()
}

/// Returns a holder's proposal to release the totals of these constituencies.
pub fn proposal(constituencies: &[u32]) -> Release {
    let item = |constituency: &u32| ReleaseItem { constituency: *constituency, set: Maybe(None), sum: Vec::new() };
    Release { step: ReleaseStep::Propose.code(), items: constituencies.iter().map(item).collect() }
}

impl World {
    /// Returns the body of a Holders record that names holders 1 to `count`.
    pub fn holders_body(&self, threshold: u8, count: u8) -> Holders {
        let holders = (1..=count).map(|number| holder(&self.state.election_id(), number, &holder_key(number)));
        Holders { threshold, holders: holders.collect() }
    }

    /// Appoints three holders and submits a successful key test for each. The Roll seal requires these tests.
    pub fn appoint_holders(&mut self) {
        let body = self.holders_body(2, 3);
        let organisations: Vec<u32> = (1..=self.state.election().unwrap().organisations.len() as u32).collect();
        assert_eq!(self.by_organisations(&organisations, Scope::Election, &body), Verdict::Accepted(vec![]));
        for number in 1..=3 {
            assert_eq!(self.by_holder(number, &self.key_test(number)), Verdict::Accepted(vec![]));
        }
    }

    /// Runs the key test for holder `number`, and returns the `Statement` body that reports the result.
    pub fn key_test(&self, number: u8) -> Statement {
        let result = holder_secret(number).run_key_test(&self.state.holder_set().unwrap(), &[number; 32]).unwrap();
        self.state.holders().unwrap().key_test_statement(&result)
    }

    /// Submits a record about the whole election, signed by one holder.
    pub fn by_holder<B: Body>(&mut self, number: u8, body: &B) -> Verdict {
        self.record(Scope::Election, &[&holder_key(number)], body)
    }

    /// Returns a seed for building a cell proof. It changes after every record.
    pub fn proof_seed(&self) -> [u8; 32] {
        *blake3::hash(&self.sequence.to_be_bytes()).as_bytes()
    }

    /// Creates a cell proof for the non-empty cells of a unit's protocol. There must be at least one such cell.
    pub fn prove(&self, unit: UnitId, hidden: &[Hidden]) -> ProvenRecord {
        let cells = cell_openings(unit.station, hidden);
        hidden::prove(&self.state.holder_set().unwrap(), unit, &cells, &self.proof_seed()).unwrap().remove(0)
    }

    /// Like [`prove`](Self::prove), but the holder `victim` gets a bad share.
    pub fn prove_with_bad_share(&self, unit: UnitId, hidden: &[Hidden], victim: u8) -> ProvenRecord {
        let cells = cell_openings(unit.station, hidden);
        forge::prove_with_bad_share(&self.state.holder_set().unwrap(), unit, &cells, &self.proof_seed(), victim)
            .unwrap()
    }

    /// Signs a CellProof record that is addressed to the current holders.
    pub fn sign_proof(&mut self, unit: UnitId, keys: &[SigningKey], proven: &ProvenRecord) -> Submission {
        let body = CellProof::new(self.state.holders().unwrap(), proven.proof.clone());
        self.sign_proof_body(unit, keys, &body, &proven.ciphertexts)
    }

    /// Signs a CellProof record with the given public and confidential bodies. Neither body has to be valid.
    pub fn sign_proof_body(
        &mut self,
        unit: UnitId,
        keys: &[SigningKey],
        body: &CellProof,
        shares: &[u8],
    ) -> Submission {
        let keys: Vec<&SigningKey> = keys.iter().collect();
        let mut record = self.draft(Scope::Unit(unit), &keys, body);
        record.confidential = Maybe(Some(confidential_digest(shares)));
        Submission { signed: record.sign(&keys).unwrap(), confidential: shares.to_vec() }
    }

    /// Submits a CellProof for a station's first unit, signed by its members.
    pub fn file_proof(&mut self, station: u32, proven: &ProvenRecord) -> Verdict {
        let submission = self.sign_proof(unit(station), &members(station), proven);
        self.submit(&submission)
    }

    /// Files a station's hand protocol and proves its hidden cells. Returns the protocol's verdict.
    pub fn count_4(&mut self, station: u32, shown: &[u64], hidden: &[Hidden]) -> Verdict {
        let verdict = self.file_protocol(station, &protocol_4(station, shown, hidden));
        if verdict.is_accepted() && !self.state.unproven_cells(unit(station)).is_empty() {
            assert_eq!(self.file_proof(station, &self.prove(unit(station), hidden)), Verdict::Accepted(vec![]));
        }
        verdict
    }

    /// Returns the body of the CellProof at this leaf, and one holder's ciphertext from it.
    pub fn proof_at(&self, leaf: u64, holder: u8) -> (CellProof, Vec<u8>) {
        let leaf = &self.leaves[leaf as usize];
        let body = Content::decode_as::<CellProof>(&signed(leaf).parse().unwrap()).unwrap();
        let ciphertext = body.ciphertext(&leaf.confidential, holder).unwrap().to_vec();
        (body, ciphertext)
    }

    /// Builds a holder's share complaint against a unit's newest cell proof, even if the share is valid.
    pub fn complaint(&self, holder: u8, unit: UnitId) -> ShareComplaint {
        self.complaint_about(holder, unit, self.state.cell_proofs(unit).last().unwrap().leaf)
    }

    /// Like [`complaint`](Self::complaint), against the cell proof at this leaf.
    pub fn complaint_about(&self, holder: u8, unit: UnitId, leaf: u64) -> ShareComplaint {
        let proof = self.state.cell_proof(unit, leaf).unwrap();
        let (body, ciphertext) = self.proof_at(leaf, holder);
        let holders = self.state.holder_set().unwrap();
        let evidence = forge::complain(&holder_secret(holder), &holders, unit, proof.id, &body.proof, &ciphertext);
        ShareComplaint { proof: proof.id, evidence: evidence.unwrap() }
    }

    /// Builds the `Release` body that approves the newest pending release proposal of each given constituency.
    pub fn approval(&self, constituencies: &[u32]) -> Release {
        let item = |constituency: &u32| {
            let digest = self.state.proposals(*constituency).last().unwrap().digest;
            ReleaseItem { constituency: *constituency, set: Maybe(Some(digest)), sum: Vec::new() }
        };
        Release { step: ReleaseStep::Approve.code(), items: constituencies.iter().map(item).collect() }
    }

    /// Builds the `Release` body in which a holder publishes its summed shares. It covers the latest release of each
    /// given constituency.
    pub fn sums(&self, holder: u8, constituencies: &[u32]) -> Release {
        let item =
            |constituency: &u32| self.sum_of(holder, &self.state.total_releases(*constituency).last().unwrap().set);
        Release { step: ReleaseStep::Sum.code(), items: constituencies.iter().map(item).collect() }
    }

    /// Decrypts and adds up a holder's shares of the cells in `set`, whether or not their release was approved.
    pub fn sum_of(&self, holder: u8, set: &ReleaseSet) -> ReleaseItem {
        let holders = self.state.holder_set().unwrap();
        let mut sum = Share::zero(self.state.definition().constituency(set.constituency).unwrap().positions());
        for cell in &set.cells {
            let (body, ciphertext) = self.proof_at(cell.proof_leaf, holder);
            let shares = holder_secret(holder).decrypt_shares(&holders, cell.unit, &body.proof, &ciphertext).unwrap();
            let index = body.proof.cells.iter().position(|proven| proven.constituency == set.constituency).unwrap();
            sum.add(&shares[index]).unwrap();
        }
        let digest = set.digest(&self.state.election_id());
        ReleaseItem { constituency: set.constituency, set: Maybe(Some(digest)), sum: sum.reveal().0 }
    }

    /// Makes the given holders propose, approve and carry out the release of every total that can be released now.
    /// Returns the constituencies of those totals.
    pub fn release_totals(&mut self, holders: &[u8]) -> Vec<u32> {
        let legal = self.state.legal_at(self.time_ms);
        let all = self.state.definition().constituencies().iter().map(|constituency| constituency.number);
        let ready: Vec<u32> = all.filter(|number| self.state.next_release_set(*number, &legal).is_ok()).collect();
        if ready.is_empty() {
            return ready;
        }
        assert_eq!(self.by_holder(holders[0], &proposal(&ready)), Verdict::Accepted(vec![]));
        let approval = self.approval(&ready);
        for holder in holders {
            assert!(self.by_holder(*holder, &approval).is_accepted());
        }
        for holder in holders {
            assert_eq!(self.by_holder(*holder, &self.sums(*holder, &ready)), Verdict::Accepted(vec![]));
        }
        ready
    }
}
