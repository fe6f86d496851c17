//! Tests part verification on a real ledger, with both honest and tampered parts.

use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::judge::IntegrationOutcome;
use tamga_ledger::kinds::Governance;
use tamga_ledger::nodes::Nodes;
use tamga_ledger::note::{Checkpoint, CosignerKey, KeyName, LogKey, SignedNote};
use tamga_ledger::state::State;
use tamga_ledger::submission::authenticate;
use tamga_ledger::tree::{TreeHead, TreeSize, TwinFrontier};
use tamga_ledger::trust::Trust;
use tamga_platform::disk::MemDisk;
use tamga_store::{LogPosition, NewEntry, Options, Store};

use super::part::{InvalidPart, ProvenPart, prove};
use super::serve::read_part;
use crate::proto::EntriesPart;
use crate::testing::{TestElection, secrets};

const NOW_MS: u64 = 1_760_000_000_000;

struct TestSource {
    trust: Trust,
    /// The nodes and trust policies as of the end of the ledger.
    nodes: Arc<Nodes>,
    store: Store,
    target: TreeHead,
    /// For each leaf, the frontier of the Merkle trees just before that leaf was appended.
    frontiers: Vec<TwinFrontier>,
}

fn note(trust: &Trust, head: TreeHead) -> String {
    let checkpoint = Checkpoint { origin: trust.origin().clone(), size: head.size, roots: head.roots };
    let mut note = SignedNote::new_unsigned(checkpoint.to_string()).unwrap();
    for node in 1..=3 {
        let name = KeyName::new(&trust.node(node).unwrap().keys.cosigner_name).unwrap();
        note.add(CosignerKey::new(name, secrets(node).cosigner).unwrap().cosign(&note, 1).unwrap()).unwrap();
    }
    note.add(LogKey::new(trust.origin().clone(), secrets(1).log).unwrap().sign(&note)).unwrap();
    note.to_string()
}

/// Builds a ledger of 24 records with checkpoints at sizes 9, 10 and 24.
fn source() -> TestSource {
    let election = TestElection::new(3, 2, 20, NOW_MS);
    let mut records = vec![Bytes::from(election.genesis().to_bytes())];
    records.extend(election.preparation());
    records.extend((1..=2).map(|station| election.phase(station, tamga_ledger::kinds::Phase::Open)));
    let rest = 24 - records.len() as u32;
    records.extend((0..rest).map(|voter| election.identification(1, 1, voter, NOW_MS)));
    ledger_of(&election, &records, &[9, 10, 24])
}

/// Builds a ledger from `records` (genesis first) with checkpoints at the `published` sizes.
fn ledger_of(election: &TestElection, records: &[Bytes], published: &[u64]) -> TestSource {
    let trust = Trust::from_submission(election.genesis().clone(), None).unwrap();
    let (store, _) = Store::open(Arc::new(MemDisk::default()), Path::new("/l"), Options::default()).unwrap();
    let mut state = State::empty();
    let mut frontiers = Vec::new();
    for (record, index) in records.iter().zip(1..) {
        let id = if index == 1 { ElectionId::ZERO } else { election.id() };
        let authentic = authenticate(record, &id, &state).unwrap();
        frontiers.push(state.frontier().clone());
        let IntegrationOutcome::Leaf(leaf) = state.integrate(NOW_MS + index, authentic) else { panic!("no leaf") };
        let class = leaf.kind.confidential_class().map_or(0, |class| class as u8);
        let entry = NewEntry { entry: &leaf.entry, confidential: &leaf.confidential, class };
        store.append(LogPosition { term: 1, leader: 1, index }, &[entry]).unwrap();
        if published.contains(&index) {
            let head = state.head();
            store.archive_checkpoint(head.size, NOW_MS, &note(&trust, head)).unwrap();
        }
    }
    TestSource { trust, nodes: Arc::clone(state.nodes()), target: state.head(), store, frontiers }
}

impl TestSource {
    fn part(&self, from: u64, upto: u64) -> EntriesPart {
        read_part(&self.store, from, upto, self.target.size).unwrap().0
    }

    fn prove(&self, part: EntriesPart, from: u64, upto: u64) -> Result<ProvenPart, InvalidPart> {
        prove(part, self.frontiers[from as usize].clone(), upto, &self.target, &self.trust)
    }
}

#[test]
fn every_range_of_the_published_ledger_is_proven() {
    let source = source();
    for from in 0..24 {
        for upto in from + 1..=24 {
            let proven = source.prove(source.part(from, upto), from, upto).unwrap();
            assert_eq!(proven.frontier.size().get(), upto);
            assert_eq!(proven.contradiction, None);
            assert_eq!(proven.round.len() as u64, upto - from);
            let published = [9, 10, 24].iter().filter(|size| from < **size && **size <= upto).count();
            assert_eq!(proven.checkpoints.len(), published);
            // Leaves from 10 onwards are identifications, which have confidential bodies.
            assert_eq!(proven.round.iter().any(|read| !read.body.is_empty()), upto > 10);
        }
    }
}

#[test]
fn changing_any_byte_of_a_transferred_entry_is_detected() {
    let source = source();
    let from = 20;
    let upto = 22;
    let honest = source.part(from, upto);
    for at in 0..honest.entries.len() {
        let mut bytes = honest.entries.to_vec();
        bytes[at] ^= 1;
        let part = EntriesPart { entries: bytes.into(), ..honest.clone() };
        source.prove(part, from, upto).unwrap_err();
    }
}

#[test]
fn part_with_a_wrong_position_length_or_proof_is_rejected() {
    let source = source();
    let honest = source.part(4, 8);
    let refused = |part: EntriesPart| source.prove(part, 4, 8).unwrap_err();

    assert_eq!(refused(source.part(5, 8)), InvalidPart::WrongPlace { expected: 4, found: 5 });
    assert_eq!(refused(source.part(4, 9)), InvalidPart::WrongLength);
    assert_eq!(
        refused(EntriesPart { entries: Bytes::new(), bodies: Bytes::new(), ..honest.clone() }),
        InvalidPart::WrongLength
    );
    assert_eq!(refused(EntriesPart { bodies: Bytes::new(), ..honest.clone() }), InvalidPart::WrongLength);
    let cut = honest.entries.slice(..honest.entries.len() - 1);
    assert_eq!(refused(EntriesPart { entries: cut, ..honest.clone() }), InvalidPart::Malformed("entries"));
    let elsewhere = source.part(4, 7);
    let sha256_proof = elsewhere.sha256_proof;
    let blake3_proof = elsewhere.blake3_proof;
    let other = EntriesPart { sha256_proof, blake3_proof, ..honest.clone() };
    assert!(matches!(refused(other), InvalidPart::Unproven { .. } | InvalidPart::ProofForm(_)));
    for proofs in [(true, false), (false, true), (true, true)] {
        let mut part = honest.clone();
        if proofs.0 {
            part.sha256_proof.clear();
        }
        if proofs.1 {
            part.blake3_proof.clear();
        }
        assert!(matches!(refused(part), InvalidPart::Unproven { .. }));
    }
    let long = EntriesPart { sha256_proof: vec![Bytes::from_static(&[0; 32]); 65], ..honest.clone() };
    assert!(matches!(refused(long), InvalidPart::ProofForm(_)));
    let odd = EntriesPart { blake3_proof: vec![Bytes::from_static(&[0; 31])], ..honest };
    assert_eq!(refused(odd), InvalidPart::Malformed("a hash of a proof"));
}

#[test]
fn entries_from_another_history_fail_verification_against_the_target() {
    let source = source();
    // A source that rewrote history has a complete ledger with self-consistent proofs.
    let other = source_of_another_history();
    assert_eq!(other.target.size, source.target.size);
    let first = (0..24).find(|at| other.frontiers[*at as usize] != source.frontiers[*at as usize]).unwrap();
    let part = other.part(first, 23);
    assert!(source.prove(part, first, 23).is_err());
    assert_eq!(source.prove(other.part(first, 24), first, 24).unwrap_err(), InvalidPart::OtherRoots);
}

/// Builds a ledger that has the same records as the usual test ledger, but different timestamps.
fn source_of_another_history() -> TestSource {
    let mut other = source();
    let (store, _) = Store::open(Arc::new(MemDisk::default()), Path::new("/l"), Options::default()).unwrap();
    let mut frontier = TwinFrontier::new();
    let mut frontiers = Vec::new();
    for leaf in (0..24).map(|leaf| tamga_ledger::tree::LeafIndex::new(leaf).unwrap()) {
        let mut entry = tamga_ledger::entry::Entry::from_bytes(&other.store.entry(leaf).unwrap()).unwrap();
        entry.time_ms += u64::from(leaf.get() > 10);
        frontiers.push(frontier.clone());
        let bytes = entry.to_bytes();
        frontier.push_entry(&bytes).unwrap();
        store.append(LogPosition { term: 1, leader: 1, index: leaf.get() + 1 }, &[NewEntry::public(&bytes)]).unwrap();
    }
    (other.store, other.target, other.frontiers) = (store, frontier.head(), frontiers);
    other
}

#[test]
fn checkpoints_within_a_transfer_are_verified_and_compared() {
    let source = source();
    let honest = source.part(4, 12);
    assert_eq!(honest.checkpoints.len(), 2);
    let with = |checkpoints: Vec<String>| source.prove(EntriesPart { checkpoints, ..honest.clone() }, 4, 12);

    // Cases: forged, unsigned, duplicated, and outside the part's range.
    let unsigned = honest.checkpoints[0].split("\n\n").next().unwrap().to_owned() + "\n\n";
    let later = source.store.checkpoint_latest().unwrap().unwrap().note;
    let cases = [vec!["nonsense".to_owned()], vec![unsigned], vec![honest.checkpoints[0].clone(); 2], vec![later]];
    for checkpoints in cases {
        assert!(matches!(with(checkpoints).unwrap_err(), InvalidPart::Checkpoint(_)));
    }
    // A quorum signed a different ledger. That is evidence against the signers, not a fault in this transfer.
    let mut head = TreeHead { size: TreeSize::new(9).unwrap(), roots: source.target.roots };
    head.roots.blake3 = tamga_ledger::tree::Hash::new([7; 32]);
    let contradiction = with(vec![note(&source.trust, head)]).unwrap().contradiction.unwrap();
    assert_eq!(contradiction.size, 9);
}

/// Tests catch-up with a checkpoint that satisfies only a later trust policy. One of five organisations has left the
/// policy, and another organisation's node was down when the checkpoint was published.
#[test]
fn checkpoint_valid_only_under_a_later_policy_verifies_once_that_policy_is_known() {
    let election = TestElection::new(5, 2, 20, NOW_MS);
    let genesis = Trust::from_submission(election.genesis().clone(), None).unwrap();
    let stays = |line: &&str| !line.contains("org5") && !line.starts_with("quorum");
    let mut policy: String =
        genesis.election().trust_policy.lines().filter(stays).map(|line| format!("{line}\n")).collect();
    policy += "group organisations 3 org1 org2 org3 org4\nquorum organisations\n";
    let decision = election.decision(&Governance::PolicyEpoch { number: 1, policy });
    let mut records = vec![Bytes::from(election.genesis().to_bytes()), decision];
    records.extend(election.preparation());
    let source = ledger_of(&election, &records, &[4]);
    assert_eq!(source.nodes.epochs().len(), 1);

    // `check_part` treats this error as a signal to fetch newer policies.
    let part = source.part(0, 6);
    assert!(matches!(source.prove(part.clone(), 0, 6).unwrap_err(), InvalidPart::Checkpoint(_)));
    let later = source.trust.with_nodes(&source.nodes).unwrap();
    let proven = prove(part, source.frontiers[0].clone(), 6, &source.target, &later).unwrap();
    assert_eq!(proven.checkpoints.len(), 1);
}
