//! The holders and the count of a day without a cluster.

use super::DryRun;
use crate::world::{Desk, HOLDERS};
use ed25519_dalek::SigningKey;
use std::path::PathBuf;
use std::sync::Arc;
use tamga_author::counting::ShareRecipients;
use tamga_author::holder::{Holder, HolderKeys};
use tamga_keys::Key;
use tamga_ledger::entry::{Entry, Payload};
use tamga_ledger::kinds::{CellProof, Content};
use tamga_ledger::record::Scope;
use tamga_platform::disk::Disk as _;

fn holder_folder(number: u8) -> PathBuf {
    format!("/holder-{number}").into()
}

impl DryRun {
    pub fn share_seed(number: u8) -> [u8; 32] {
        blake3::derive_key("share key of a test holder", &[number])
    }

    pub fn journal(&self, number: u8) -> Vec<u8> {
        self.disk.read(&holder_folder(number).join("journal"), 1 << 20).unwrap()
    }

    fn holder_keys(number: u8) -> HolderKeys {
        HolderKeys::new(Key::Memory(Box::new(SigningKey::from_bytes(&[number; 32]))), &Self::share_seed(number))
    }

    fn open_holder(&self, number: u8) -> Holder {
        Holder::open(Self::holder_keys(number), &self.state, Arc::clone(&self.disk) as _, &holder_folder(number))
            .unwrap()
    }

    pub(super) fn appoint_holders(&mut self) {
        let election = self.state.election_id();
        let card = |(name, number)| Self::holder_keys(number).card(&election, name).unwrap();
        let cards = self.world.holder_organisations().zip(1..).map(card).collect();
        self.clean(&self.world.name_holders(cards).unwrap());
        for number in 1..=HOLDERS as u8 {
            let statement = self.open_holder(number).key_test(&self.world.scribe, &self.state).unwrap();
            self.clean(&statement);
        }
    }

    pub fn count(&mut self) {
        let recipients = self.begin_counting();
        for index in 0..self.world.desks.len() {
            for record in self.world.prove_hand_count(&self.world.desks[index], &recipients).unwrap() {
                self.clean(&record);
            }
        }
        self.finish_counting();
    }

    /// Seals the voting and files the scanners' counts. Returns the holders for whom stations prove their cells.
    pub(super) fn begin_counting(&mut self) -> ShareRecipients {
        for table in self.state.admission_tables(self.world.now_ms()) {
            self.clean(&self.world.scribe.write(Scope::Election, &[&self.world.commission], &table).unwrap());
        }
        self.seal_voting();
        self.at_desks(Desk::has_scanner, |world, desk| world.scanner_opening(desk).unwrap());
        ShareRecipients::from_state(&self.state).unwrap()
    }

    /// Files the last scanner's counts, confirms protocols, opens the totals without the first holder, and seals the
    /// results.
    pub(super) fn finish_counting(&mut self) {
        if let Some(opening) = self.world.delayed_scanner_opening().unwrap() {
            self.clean(&opening);
        }
        self.enact(self.world.confirm_protocols(&self.state).unwrap());
        let mut holders = [2, 3].map(|number| self.receive_shares(number));
        // One round each to propose, approve and sum.
        for _ in 0..3 {
            for holder in &mut holders {
                let round = holder.next_round(&self.world.scribe, &self.state, self.world.now_ms(), &mut |_| false);
                round.unwrap().records.iter().for_each(|record| self.clean(record));
            }
        }
        self.clean(&self.world.seal_results_jointly(&self.state, &self.head()).unwrap());
    }

    fn receive_shares(&self, number: u8) -> Holder {
        let mut holder = self.open_holder(number);
        for wanted in holder.wanted(&self.state) {
            let leaf = &self.leaves[wanted.leaf as usize];
            let Payload::Full(signed) = Entry::from_bytes(&leaf.entry).unwrap().payload else { panic!("a stub") };
            let body = Content::decode_as::<CellProof>(&signed.parse().unwrap()).unwrap();
            let ciphertext = body.proof.extract_ciphertext(&leaf.confidential, number).unwrap();
            holder.receive(&self.state, &signed, ciphertext).unwrap();
        }
        holder
    }
}
