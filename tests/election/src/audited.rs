//! Audits a test world, as someone with the public copy would.

use super::{World, cosigner_key, log_key, sign_genesis};
use tamga_ledger::audit::{Auditor, Report};
use tamga_ledger::kinds::Election;
use tamga_ledger::note::{Checkpoint, CosignerKey, KeyName, LogKey, UnverifiedCheckpoint};
use tamga_ledger::trust::Trust;

/// Returns the test ledger's current checkpoint, cosigned by the first `cosigners` organisations.
pub fn publish(trust: &Trust, world: &World, cosigners: u32) -> String {
    let head = world.state.head();
    let checkpoint = Checkpoint { origin: trust.origin().clone(), size: head.size, roots: head.roots };
    let mut note = UnverifiedCheckpoint::new_unsigned(checkpoint).unwrap();
    for number in 1..=cosigners {
        let name = KeyName::new(&format!("node{number}.example/cosigner")).unwrap();
        let line = CosignerKey::new(name, cosigner_key(number)).unwrap().cosign(note.note(), 1_764_489_700).unwrap();
        note.add(line).unwrap();
    }
    let line = LogKey::new(trust.origin().clone(), log_key(1)).unwrap().sign(note.note());
    note.add(line).unwrap();
    note.note().to_string()
}

/// Publishes a test ledger's current state and audits it, with or without the confidential bodies.
pub fn audited(election: &Election, world: &World, with_bodies: bool) -> Report {
    let trust = Trust::from_submission(sign_genesis(election), None).unwrap();
    let mut auditor = Auditor::new(trust.clone());
    auditor.checkpoint(publish(&trust, world, 3).as_bytes());
    for leaves in world.leaves.chunks(7) {
        let entries: Vec<_> = leaves.iter().map(|leaf| leaf.entry.clone()).collect();
        let bodies: Vec<_> = leaves.iter().map(|leaf| leaf.confidential.clone()).collect();
        auditor.add(&entries, if with_bodies { &bodies } else { &[] });
    }
    auditor.finish().0
}
