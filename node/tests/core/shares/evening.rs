//! A version 4 election whose stations 1 and 2 have filed protocols, with proofs that exceed the ordinary size limit.

use super::submit_accepted;
use crate::cluster::world_secrets;
use crate::prelude::*;
use std::sync::LazyLock;
use tamga_ledger::commitment::{Blinding, BlindingPurpose, Counts, commit};
use tamga_ledger::definition::{BallotNumbers, part_digest};
use tamga_ledger::hidden::{CellOpening, ProvenRecord};
use tamga_ledger::judge::NewLeaf;
use tamga_ledger::kinds::{
    Candidate, Cell, Constituency, Counters, DefinitionPart, Election, HolderClass, KeyRegistration, Protocol, Setup,
    Sex, UnitSetup,
};
use tamga_ledger::state::State;
use tamga_ledger::submission::SUBMISSION_BYTES_MAX;
use tamga_ledger::{codec, commitment, hidden};
use tamga_test_election::counted;
use tamga_test_election::founding::cosigner_name;
use tamga_test_election::planned::{Plan4, members};
use tamga_test_election::remote::{holder_key, proposal};

/// The constituencies of each station's remote ballots. With 64 positions each, they fill one CellProof.
const REMOTE: std::ops::RangeInclusive<u32> = 2..=13;
const POSITIONS: usize = 64;

/// The ledger up to the protocols, and records that have not been submitted yet.
pub(super) struct EveningRecords {
    pub(super) genesis: Submission,
    pub(super) leaves: Vec<NewLeaf>,
    /// The valid proofs of stations 1 and 2.
    pub(super) proofs: [Bytes; 2],
    /// Another valid proof of station 1.
    pub(super) repeated_proof: Bytes,
    /// A proof of station 1 that passes every rule but does not verify.
    pub(super) invalid_proof: Bytes,
    /// A valid proof of station 1 that only one member has signed.
    pub(super) proof_without_quorum: Bytes,
    /// Holder 2's complaint about its good share in the proof of station 1.
    pub(super) false_complaint: Bytes,
    /// Holder 1's proposals, all made before the Voting seal.
    pub(super) early_proposals: Vec<Bytes>,
    /// A visitor's identification at station 3, which is still open.
    pub(super) identification: Bytes,
}

pub(super) static EVENING: LazyLock<EveningRecords> = LazyLock::new(|| {
    let (genesis, mut world) = open_polls();
    world.time_ms = CLOSES_MS;
    for station in [1, 2] {
        assert!(world.report(unit(station), Phase::Close, Counters::default()).is_accepted());
        assert!(world.file_protocol(station, &protocol(station)).is_accepted());
    }
    let leaves = world.leaves.clone();
    let proven = [1, 2].map(|station| prove(&world, station));
    let mut invalid = prove(&world, 1);
    invalid.proof.range_proofs.swap(0, 1);
    let mut sign = |station, signers, proven: &ProvenRecord| {
        Bytes::from(world.sign_proof(unit(station), &members(station)[..signers], proven).to_bytes())
    };
    let proofs = [sign(1, 2, &proven[0]), sign(2, 2, &proven[1])];
    let repeated_proof = sign(1, 2, &proven[0]);
    let invalid_proof = sign(1, 2, &invalid);
    let proof_without_quorum = sign(1, 1, &proven[0]);
    assert!(proofs[0].len() > SUBMISSION_BYTES_MAX && proven[0].ciphertexts.len() > usize::from(u16::MAX));
    let identification: Bytes = world.identification(3, 1, kit::voter(1, 0)).to_bytes().into();
    assert!(world.submit(&Submission::from_bytes(&proofs[0]).unwrap()).is_accepted());
    let complaint = world.complaint(2, unit(1));
    let complaint = world.draft(Scope::Unit(unit(1)), &[&holder_key(2)], &complaint).sign(&[&holder_key(2)]).unwrap();
    let false_complaint = Submission::public(complaint).to_bytes().into();
    let propose = |_| {
        let draft = world.draft(Scope::Election, &[&holder_key(1)], &proposal(&[2]));
        Bytes::from(Submission::public(draft.sign(&[&holder_key(1)]).unwrap()).to_bytes())
    };
    let early_proposals = (0..64).map(propose).collect();
    EveningRecords {
        genesis,
        leaves,
        proofs,
        repeated_proof,
        invalid_proof,
        proof_without_quorum,
        false_complaint,
        early_proposals,
        identification,
    }
});

fn definition(plan: &Plan4) -> Vec<DefinitionPart> {
    let candidate =
        |position| Candidate { position, name_ky: "К".to_owned(), name_ru: "К".to_owned(), sex: Sex::Male.code() };
    let candidates: Vec<Candidate> = (1..=62).map(candidate).collect();
    let constituency =
        |number| Constituency { number, title: kit::title("c"), seats: 1, candidates: candidates.clone() };
    let mut parts = plan.parts();
    parts[0].content = codec::encode(&(1..=*REMOTE.end()).map(constituency).collect::<Vec<_>>());
    parts
}

fn open_polls() -> (Submission, World) {
    let mut plan = Plan4::newest();
    plan.extra.ballot_numbers = vec![BallotNumbers::new(1, (1..=62).map(kit::ballot_number).collect())];
    let parts = definition(&plan);
    let digests = parts.iter().map(|part| part_digest(&part.to_bytes())).collect();
    let genesis = kit::sign_genesis(&Election { parts: digests, ..plan.election() });
    let mut world = World::empty();
    world.submit(&genesis);
    for part in &parts {
        assert!(world.by_organisations(&[1], Scope::Election, part).is_accepted());
    }
    let kinds = [Kind::RollChunk, Kind::Identification];
    let device = Scope::Unit(unit(3));
    let mut grants = vec![
        world.grant(&kit::registry_key(), HolderClass::Registry, Scope::Election, &kinds),
        world.grant(&kit::device_key(3), HolderClass::Device, device, &[Kind::Identification]),
    ];
    let kinds = [Kind::StationPhase, Kind::Protocol, Kind::CellProof];
    for station in 1..=3 {
        grants.extend(
            members(station).map(|key| world.grant(&key, HolderClass::Member, Scope::Station(station), &kinds)),
        );
    }
    assert!(world.by_organisations(&[1, 2], Scope::Election, &KeyRegistration { grants }).is_accepted());
    for station in 1..=3 {
        assert!(world.roll(station).is_accepted());
        let no_scanner = UnitSetup { setup: Setup::NoScanner.code() };
        assert!(world.by_organisations(&[1], Scope::Unit(unit(station)), &no_scanner).is_accepted());
    }
    world.appoint_holders();
    assert!(world.seal(Stage::Roll).is_accepted());
    for station in 1..=3 {
        assert!(world.report(unit(station), Phase::Open, Counters::default()).is_accepted());
    }
    (genesis, world)
}

/// Returns the counts and blinding of a cell with one ballot.
fn open_cell(station: u32, constituency: u32) -> (Counts, Blinding) {
    let counts = (0..POSITIONS).map(|position| u64::from(position == constituency as usize)).collect();
    let blinding = Blinding::derive(&[station as u8; 32], 1, constituency as u16, BlindingPurpose::Protocol);
    (Counts::new(counts).unwrap(), blinding)
}

fn protocol(station: u32) -> Protocol {
    let mut cells = vec![Cell { constituency: 1, papers: 0, commitment: commitment::sum(&[]) }];
    for constituency in REMOTE {
        let (counts, blinding) = open_cell(station, constituency);
        cells.push(Cell { constituency, papers: 1, commitment: commit(&counts, &blinding) });
    }
    Protocol { cells, ..counted::protocol([30, 0, 0, 0], &[]) }
}

fn prove(world: &World, station: u32) -> ProvenRecord {
    let opening = |constituency| {
        let (counts, blinding) = open_cell(station, constituency);
        CellOpening::new(constituency, &counts, &blinding)
    };
    let cells: Vec<CellOpening> = REMOTE.map(opening).collect();
    hidden::prove(&world.state.holder_set().unwrap(), unit(station), &cells, &[station as u8; 32]).unwrap().remove(0)
}

/// Returns each record after the genesis record, with the time at which it must be sequenced for the seal to match.
pub(super) fn history() -> impl Iterator<Item = (u64, Bytes)> {
    EVENING.leaves[1..].iter().map(|leaf| {
        let time_ms = Entry::from_bytes(&leaf.entry).unwrap().time_ms;
        (time_ms, Submission::public(kit::signed(leaf)).to_bytes().into())
    })
}

/// Returns the setup of a lone node on simulated time.
pub(super) fn lone_setup(disk: &SimDisk, clock: &Arc<ManualClock>, blocking: Arc<dyn BlockingExecutor>) -> AloneSetup {
    let entropy = Arc::new(SeededEntropy::new(disk.changes() + 1));
    AloneSetup {
        genesis: EVENING.genesis.clone(),
        nodes: 4,
        secrets: world_secrets(1).into(),
        folder: Path::new("/data/node").to_owned(),
        seams: alone_deps(Arc::new(disk.clone()), Arc::clone(clock) as _, entropy, blocking),
        tuning: alone_tuning(),
    }
}

/// Starts a lone node whose ledger has reached the evening.
pub(super) async fn start_lone(disk: &SimDisk, blocking: Arc<dyn BlockingExecutor>) -> (Alone, AloneSetup) {
    start_on_clock(disk, &Arc::new(ManualClock::at(kit::NOON_MS)), blocking).await
}

pub(super) async fn start_on_clock(
    disk: &SimDisk,
    clock: &Arc<ManualClock>,
    blocking: Arc<dyn BlockingExecutor>,
) -> (Alone, AloneSetup) {
    let setup = lone_setup(disk, clock, blocking);
    setup.begin().await.unwrap();
    let alone = setup.start().await.unwrap();
    for (time_ms, record) in history() {
        clock.set(time_ms);
        submit_accepted(&alone, &record).await;
    }
    (alone, setup)
}

/// Starts a lone node with the proof of station 1 and one identification, and seals every stage up to `last`.
pub(super) async fn start_lone_sealed(last: Stage) -> (Alone, AloneSetup) {
    seal_lone(&SimDisk::new(1), last).await
}

/// Like [`start_lone_sealed`], but on the given disk.
pub(super) async fn seal_lone(disk: &SimDisk, last: Stage) -> (Alone, AloneSetup) {
    let clock = Arc::new(ManualClock::at(kit::NOON_MS));
    let (alone, setup) = start_on_clock(disk, &clock, Arc::new(Inline)).await;
    submit_accepted(&alone, &EVENING.proofs[0]).await;
    submit_accepted(&alone, &EVENING.identification).await;
    let mut world = close_last_station(&alone, &clock).await;
    for stage in [Stage::Voting, Stage::Results, Stage::Archive].into_iter().filter(|stage| *stage <= last) {
        world.seal_by(&[1, 2], stage);
        clock.set(world.time_ms);
        submit_accepted(&alone, &last_record(&world)).await;
    }
    publish(&alone, world.time_ms).await;
    (alone, setup)
}

/// Closes station 3 after the embargo, and returns a mirror of the node once it has written the admission table, which
/// the Voting seal needs.
pub(super) async fn close_last_station(alone: &Alone, clock: &ManualClock) -> World {
    let mut world = mirror(alone);
    world.time_ms = kit::EMBARGO_MS;
    clock.set(world.time_ms);
    world.report(unit(3), Phase::Close, world.true_counters(3));
    submit_accepted(alone, &last_record(&world)).await;
    assert!(alone.eventually(|alone| alone.core.store().size() > world.state.size()).await);
    mirror(alone)
}

/// Returns a world with the same ledger as the node.
pub(super) fn mirror(alone: &Alone) -> World {
    let store = alone.core.store();
    let mut world = World { state: State::empty(), time_ms: 0, sequence: 100 + store.size().get(), leaves: Vec::new() };
    for leaf in (0..store.size().get()).map(|leaf| LeafIndex::new(leaf).unwrap()) {
        let entry = Entry::from_bytes(&store.entry(leaf).unwrap()).unwrap();
        let Payload::Full(signed) = entry.payload else { panic!("a stub") };
        let confidential = match store.confidential(leaf).unwrap() {
            Confidential::Kept { body, .. } => body,
            _ => Vec::new(),
        };
        world.time_ms = entry.time_ms;
        world.submit(&Submission { signed, confidential });
    }
    world
}

pub(super) fn last_record(world: &World) -> Bytes {
    Submission::public(kit::signed(world.leaves.last().unwrap())).to_bytes().into()
}

/// Publishes everything that a lone node has applied.
pub(super) async fn publish(alone: &Alone, now_ms: u64) {
    let cosigner =
        |node| CosignerKey::new(KeyName::new(&cosigner_name(node)).unwrap(), kit::cosigner_key(node)).unwrap();
    assert!(alone.eventually(|alone| alone.core.status().cut_size == alone.core.store().size().get()).await);
    alone.publish(&[2, 3].map(cosigner), now_ms / 1_000).await.unwrap();
}
