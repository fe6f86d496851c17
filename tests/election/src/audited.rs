//! Audits a test world, as someone with the public copy would.

use super::founding::cosigner_name;
use super::{World, cosigner_key, log_key, sign_genesis};
use ed25519_dalek::SigningKey;
use tamga_ledger::audit::{Auditor, Report};
use tamga_ledger::kinds::Election;
use tamga_ledger::note::{Checkpoint, CosignerKey, KeyName, LogKey, UnverifiedCheckpoint};
use tamga_ledger::tree::TreeHead;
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
