//! The holders of a [`World`]: one for each organisation, of whom any two open a total.

use super::{World, key, unit};
use std::path::Path;
use std::sync::Arc;
use tamga_author::counting::{Opening, ShareRecipients};
use tamga_author::holder::{Holder, HolderKeys};
use tamga_ledger::sign::public_key;
use tamga_platform::disk::MemDisk;
use tamga_platform::entropy::SeededEntropy;
use tamga_test_election::signed;

impl World {
    /// Appoints the holders and submits their key tests, which the Roll seal needs.
    pub(super) fn appoint_holders(&mut self) {
        let names: Vec<_> = self.trust.election().organisations.iter().map(|one| one.name.clone()).collect();
        let card = |(keys, name): (HolderKeys, &String)| keys.card(self.scribe.election(), name).unwrap();
        let cards: Vec<_> = self.holder_keys().into_iter().zip(&names).map(card).collect();
        let signers: Vec<_> = names.iter().map(|name| key(&format!("{name}/record"))).collect();
        let draft = self.scribe.draft_holders(&signers.iter().map(public_key).collect::<Vec<_>>(), 2, &cards);
        self.accept(draft.unwrap().sign(&signers.iter().collect::<Vec<_>>()).unwrap());
        for holder in self.open_holders() {
            self.accept(holder.key_test(&self.scribe, &self.state).unwrap());
        }
    }

    /// Submits the proofs of a station's hidden cells.
    pub fn prove_cells(&mut self, station: u32, openings: &[Opening]) {
        let recipients = ShareRecipients::from_state(&self.state).unwrap();
        let members = Self::members(station);
        for proof in self.scribe.cell_proofs(&members.each_ref(), unit(station), &recipients, openings).unwrap() {
            self.accept(proof);
        }
    }

    /// Has two holders check their shares, and take turns until every total is open.
    pub fn release_hidden_totals(&mut self) {
        let mut holders = self.open_holders();
        holders.truncate(2);
        for (holder, number) in holders.iter_mut().zip(1..) {
            for proof in holder.wanted(&self.state) {
                let (_, ciphertext) = self.proof_at(proof.leaf, number);
                holder.receive(&self.state, &signed(&self.leaves[proof.leaf as usize]), &ciphertext).unwrap();
            }
        }
        loop {
            let size = self.leaves.len();
            let mut is_complete = true;
            for holder in &mut holders {
                let round = holder.next_round(&self.scribe, &self.state, self.time_ms, &mut |_| true).unwrap();
                is_complete &= round.is_complete();
                for record in round.records {
                    self.accept(record);
                }
            }
            if is_complete {
                return;
            }
            assert!(self.leaves.len() > size, "the holders cannot open every total");
        }
    }

    fn holder_keys(&self) -> Vec<HolderKeys> {
        let entropy = SeededEntropy::new(9);
        self.trust.election().organisations.iter().map(|_| HolderKeys::generate(&entropy)).collect()
    }

    fn open_holders(&self) -> Vec<Holder> {
        let open = |keys| Holder::open(keys, &self.state, Arc::new(MemDisk::default()), Path::new("/holder")).unwrap();
        self.holder_keys().into_iter().map(open).collect()
    }
}
