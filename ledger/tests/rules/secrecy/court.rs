//! A court bundle can prove a station's proof and a holder's complaint, but never carries encrypted shares.

use super::cell_proofs::{CELLS, evening};
use crate::prelude::*;
use tamga_ledger::court::{CourtBundle, CourtError, CourtItem, Link, Subject};
use tamga_ledger::tree::{ConsistencyProof, MultiProof, TwinConsistencyProof};
use tamga_test_election::audited::subtree_roots;

fn prove_leaves<H: TreeHash>(world: &World, leaves: &[LeafIndex]) -> MultiProof<H> {
    MultiProof::prove(&mut subtree_roots::<H>(&world.entries()), leaves, world.state.size()).unwrap()
}

/// Returns a bundle about all records of these kinds, with the keys that signed them and no confidential bodies.
pub(crate) fn bundle(world: &World, kinds: &[Kind]) -> CourtBundle {
    let is_asked = |leaf: &NewLeaf| kinds.contains(&leaf.kind);
    let is_included =
        |leaf: &&NewLeaf| is_asked(leaf) || matches!(leaf.kind, Kind::Election | Kind::Key | Kind::Holders);
    let item = |leaf: &NewLeaf| CourtItem {
        leaf: leaf.index,
        asked: is_asked(leaf),
        entry: leaf.entry.clone(),
        body: Vec::new(),
    };
    let items: Vec<CourtItem> = world.leaves.iter().filter(is_included).map(item).collect();
    let leaves: Vec<LeafIndex> = items.iter().map(|item| item.leaf).collect();
    let mut ids: Vec<_> = world.leaves.iter().filter(|leaf| is_asked(leaf)).map(|leaf| leaf.id).collect();
    ids.sort_unstable();
    let trust = Trust::from_submission(sign_genesis(world.state.election().unwrap()), None).unwrap();
    let proof = TwinConsistencyProof {
        sha256: ConsistencyProof::new(Vec::new()).unwrap(),
        blake3: ConsistencyProof::new(Vec::new()).unwrap(),
    };
    CourtBundle {
        tool: "test".to_owned(),
        subject: Subject::Records(ids),
        order: "order 1".to_owned(),
        history: History { steps: Vec::new() },
        checkpoints: vec![Link { note: publish(&trust, world, 3), proof }],
        items,
        sha256: prove_leaves(world, &leaves),
        blake3: prove_leaves(world, &leaves),
    }
}

#[test]
fn not_even_a_court_order_lets_a_bundle_carry_shares() {
    let mut world = evening(1);
    assert!(world.file_protocol(4, &protocol_4(4, &[], &CELLS)).is_accepted());
    let proven = world.prove_with_bad_share(unit(4), &CELLS, 3);
    assert!(world.file_proof(4, &proven).is_accepted());
    let proof_leaf = world.leaves.last().unwrap().index;
    let complaint = world.complaint(3, unit(4));
    assert!(world.record(Scope::Unit(unit(4)), &[&holder_key(3)], &complaint).is_accepted());

    let election = world.state.election_id();
    let mut bundle = bundle(&world, &[Kind::CellProof, Kind::ShareComplaint]);
    assert_eq!(bundle.verify(&election).unwrap().items.iter().filter(|item| item.asked).count(), 2);
    bundle.items.iter_mut().find(|item| item.leaf == proof_leaf).unwrap().body = proven.ciphertexts;
    assert_eq!(bundle.verify(&election).err(), Some(CourtError::NoPlace(proof_leaf.get())));
}
