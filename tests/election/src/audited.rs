//! Audits a test world, as someone with the public copy would.

use super::copy::Copy;
use super::founding::cosigner_name;
use super::{World, cosigner_key, log_key, sign_genesis};
use ed25519_dalek::SigningKey;
use std::path::Path;
use tamga_ledger::audit::{Auditor, Report};
use tamga_ledger::kinds::Election;
use tamga_ledger::note::{Checkpoint, CosignerKey, KeyName, LogKey, UnverifiedCheckpoint};
use tamga_ledger::receipt::Receipt;
use tamga_ledger::tree::{
    Blake3Tree, Frontier, Hash, LeafIndex, Sha256Tree, TreeHash, TreeHead, TwinInclusionProof, prove_inclusion,
};
use tamga_ledger::trust::Trust;

/// Returns a checkpoint that each of `cosigners` signs under its name, and that `log` signs as the log.
pub fn sign_checkpoint(
    trust: &Trust,
    head: &TreeHead,
    cosigners: impl IntoIterator<Item = (String, SigningKey)>,
    time_s: u64,
    log: SigningKey,
) -> String {
    let checkpoint = Checkpoint { origin: trust.origin().clone(), size: head.size, roots: head.roots };
    let mut note = UnverifiedCheckpoint::new_unsigned(checkpoint).unwrap();
    for (name, key) in cosigners {
        let cosigner = CosignerKey::new(KeyName::new(&name).unwrap(), key).unwrap();
        note.add(cosigner.cosign(note.note(), time_s).unwrap()).unwrap();
    }
    note.add(LogKey::new(trust.origin().clone(), log).unwrap().sign(note.note())).unwrap();
    note.note().to_string()
}

/// Returns the test ledger's current checkpoint, cosigned by the first `cosigners` organisations.
pub fn publish(trust: &Trust, world: &World, cosigners: u32) -> String {
    let cosigners = (1..=cosigners).map(|number| (cosigner_name(number), cosigner_key(number)));
    sign_checkpoint(trust, &world.state.head(), cosigners, 1_764_489_700, log_key(1))
}

/// Publishes a test ledger's current state and audits it, with or without the confidential bodies.
pub fn audited(election: &Election, world: &World, with_bodies: bool) -> Report {
    let trust = Trust::from_submission(sign_genesis(election), None).unwrap();
    let mut auditor = Auditor::new(trust.clone());
    auditor.checkpoint(publish(&trust, world, election.organisations.len().min(3) as u32).as_bytes());
    for leaves in world.leaves.chunks(7) {
        let entries: Vec<_> = leaves.iter().map(|leaf| leaf.entry.clone()).collect();
        let bodies: Vec<_> = leaves.iter().map(|leaf| leaf.confidential.clone()).collect();
        auditor.add(&entries, if with_bodies { &bodies } else { &[] });
    }
    auditor.finish().0
}

/// Returns a reader of the tree over `entries`, from which proofs are built.
pub fn subtree_roots<H: TreeHash>(entries: &[Vec<u8>]) -> impl FnMut(u8, u64) -> Result<Hash, ()> {
    move |level, index| {
        let mut frontier = Frontier::<H>::new();
        for entry in &entries[(index << level) as usize..][..1 << level] {
            frontier.push(H::leaf(entry)).unwrap();
        }
        Ok(frontier.root())
    }
}

impl World {
    /// Returns what a verifier knows from the genesis record alone.
    pub fn genesis_trust(&self) -> Trust {
        Trust::from_entry(&self.leaves[0].entry, &self.state.election_id()).unwrap()
    }

    /// Returns the bytes of every entry.
    pub fn entries(&self) -> Vec<Vec<u8>> {
        self.leaves.iter().map(|leaf| leaf.entry.clone()).collect()
    }

    /// Returns the receipt of a leaf under `checkpoint`, which must be for the whole ledger.
    pub fn receipt(&self, leaf: LeafIndex, checkpoint: String) -> Receipt {
        let entries = self.entries();
        let size = self.state.size();
        let proof = TwinInclusionProof {
            sha256: prove_inclusion(&mut subtree_roots::<Sha256Tree>(&entries), leaf, size).unwrap(),
            blake3: prove_inclusion(&mut subtree_roots::<Blake3Tree>(&entries), leaf, size).unwrap(),
        };
        Receipt { leaf, entry: entries[leaf.get() as usize].clone(), proof, checkpoint }
    }

    /// Publishes the ledger with the cosignature of every organisation, and writes a copy of it into `folder`.
    pub fn write_copy(&self, folder: &Path) {
        let trust = self.genesis_trust();
        let note = publish(&trust, self, trust.election().organisations.len() as u32);
        let archive = vec![(self.state.size().get(), note.clone())];
        Copy { note, archive, ..Copy::from_leaves(&self.leaves) }.write(folder);
    }
}
