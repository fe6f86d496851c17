//! The folder `rules-4`: a node's data after a whole election under rules version 4.
//!
//! The checks that apply to every folder are in the parent module. This one adds an audit, and writes the folder.

use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use serde_json::{Value, json};
use tamga_ledger::audit::Auditor;
use tamga_ledger::entry::{Entry, Payload};
use tamga_ledger::judge::NewLeaf;
use tamga_ledger::kinds::{Release, Stage};
use tamga_ledger::note::{CosignerKey, KeyName};
use tamga_ledger::state::State;
use tamga_ledger::store::Confidential;
use tamga_ledger::submission::Submission;
use tamga_ledger::tally::{certain_results, results_digest};
use tamga_ledger::tree::LeafIndex;
use tamga_ledger::trust::Trust;
use tamga_ledger::verdict::{Refusal, Verdict};
use tamga_node::core::NodeSecrets;
use tamga_node::testing::{Alone, AloneSetup, alone_deps};
use tamga_platform::blocking::Inline;
use tamga_platform::clock::ManualClock;
use tamga_platform::entropy::SeededEntropy;
use tamga_platform::sim_disk::SimDisk;
use tamga_test_election::founding::cosigner_name;
use tamga_test_election::remote::{Hidden, proposal};
use tamga_test_election::version_4::Plan4;
use tamga_test_election::{self as kit, World};

use super::{
    SIMULATED, VERDICT, block_on, cut_power, describe_node, folders, list, number, setup_of, small_intervals, text,
    told, unpack, write_folder,
};

const FOLDER: &str = "rules-4";
const NODES: u32 = 4;
const CONSTITUENCIES: [u32; 2] = [1, 2];
const REMOTE_STATIONS: [u32; 2] = [4, 5];
/// The ballots of each remote station.
const CELLS: [Hidden; 2] = [(1, [2, 1, 1, 0, 1]), (2, [0, 4, 1, 0, 0])];

#[test]
fn an_audit_of_the_rules_4_folder_derives_the_same_verdicts_and_results() {
    let folder = folders().join(FOLDER);
    let expected = fs::read(folder.join("expected.json"))
        .expect("tests/compat/rules-4 is missing; tests/compat/README.md has the command that writes it");
    let expected: Value = serde_json::from_slice(&expected).unwrap();
    let unpacked = tempfile::tempdir().unwrap();
    unpack(&folder, unpacked.path());
    block_on(async {
        let clock = Arc::new(ManualClock::at(number(&expected, "clock_ms") + 60_000));
        let alone = setup_of(&expected, unpacked.path(), &clock, 1).start().await.unwrap();
        assert_eq!(alone.core.trust().election().rules_version, 4);
        audit(&alone, &expected);
        alone.core.shutdown().await;
    });
}

/// Judges the stored entries again from the genesis record, and compares the outcome with `expected`.
fn audit(alone: &Alone, expected: &Value) {
    let store = alone.core.store();
    let mut auditor = Auditor::new(Trust::clone(alone.core.trust()));
    for published in list(expected, "published") {
        auditor.checkpoint(text(published, "note").as_bytes()).expect("the checkpoint verifies");
    }
    for leaf in (0..number(expected, "size")).map(|leaf| LeafIndex::new(leaf).unwrap()) {
        let body = match store.confidential(leaf).unwrap() {
            Confidential::Kept { body, .. } => body,
            _ => Vec::new(),
        };
        auditor.add(&[store.entry(leaf).unwrap()], &[body]);
    }
    let (report, state) = auditor.finish();
    // A verdict that differs from the recorded one is a finding.
    assert!(report.ok, "{:#?}", report.findings);
    assert_eq!((report.entries, report.verdicts_not_rederived), (number(expected, "size"), 0));
    assert_eq!(describe_results(&state, number(expected, "clock_ms")), expected["results"]);
}

fn describe_results(state: &State, time_ms: u64) -> Value {
    let opened = CONSTITUENCIES.map(|constituency| state.opened_total(constituency).unwrap().1.counts.clone());
    let results = certain_results(state);
    let counts: Vec<_> = results.iter().map(|result| &result.counts).collect();
    let elected: Vec<Vec<u32>> =
        results.iter().map(|result| result.elected.iter().map(|candidate| candidate.position).collect()).collect();
    json!({
        "digest": hex::encode(results_digest(state, time_ms).0),
        "opened": opened,
        "counts": counts,
        "elected": elected,
    })
}

#[test]
#[ignore = "manual: writes the folder of rules version 4; see tests/compat/README.md"]
fn write_the_folder_of_rules_version_4() {
    let disk = SimDisk::new(1);
    let expected = block_on(run_election(&disk));
    write_folder(FOLDER, &cut_power(&disk), expected);
}

/// Runs the election on one node, up to a last promise without a verdict. Returns the contents of `expected.json`.
async fn run_election(disk: &SimDisk) -> Value {
    let mut run = ElectionRun::start(disk, vote()).await;
    run.submit_new_records().await;
    run.read_admission_table().await;
    assert!(run.world.seal_voting_4().is_accepted());
    run.publish().await;
    let approval = count_and_release(&mut run.world);
    assert!(run.world.seal_by(&[1, 2], Stage::Results).is_accepted());
    run.publish().await;
    // The restart saves the state and starts a second Raft term. The saved state does not cover the next record.
    run.alone.core.shutdown().await;
    run.alone = node_setup(disk, &run.clock, &run.world, 3).start().await.unwrap();
    assert_eq!(run.world.by_holder(1, &approval), Verdict::Refused(Refusal::ReleaseStepRepeated));
    run.submit_new_records().await;

    let ElectionRun { mut world, alone, clock, records, published } = run;
    let mut expected = describe_node(&alone, &node_setup(disk, &clock, &world, 3), secrets);
    expected["published"] = published.into();
    expected["records"] = records.into();
    expected["results"] = describe_results(&world.state, world.time_ms);
    assert_eq!(expected["results"]["opened"], json!([[4, 2, 2, 0, 2], [0, 8, 2, 0, 0]]));
    audit(&alone, &expected);

    // The third holder is late. A later version can only accept its sums if it has restored the release.
    let steps = [approval, world.sums(3, &[1]), world.sums(3, &[2])];
    let [last, next @ ..] = steps.map(|step| {
        assert!(world.by_holder(3, &step).is_accepted());
        to_submission(world.leaves.last().unwrap())
    });
    expected["next"] = json!(next.map(hex::encode));
    disk.record();
    let promise = alone.submit(last, Duration::ZERO).await.unwrap();
    expected["pending"] = json!([hex::encode(promise.record.0)]);
    expected
}

/// Returns an election with three holders, in which one ordinary and two remote stations have opened and closed.
fn vote() -> World {
    let mut plan = Plan4::new();
    plan.founding.stations.push((5, 1, 0));
    let mut world = World::open_4(&plan, &[1, 4, 5]);
    world.admit(1, 1, 0..12);
    for (station, first) in REMOTE_STATIONS.into_iter().zip([0, 5]) {
        world.admit(station, 2, first..first + 5);
        world.admit(station, 3, first..first + 5);
    }
    world.close_4(1, [12, 0]);
    for station in REMOTE_STATIONS {
        world.close_4(station, [5, 5]);
    }
    world
}

/// Files the hand protocols and their cell proofs, and lets holders 1 and 2 open both totals. Returns their approval.
fn count_and_release(world: &mut World) -> Release {
    assert!(world.count_4(1, &[2, 8, 2, 0, 0], &[(2, [0; 5])]).is_accepted());
    for station in REMOTE_STATIONS {
        assert!(world.count_4(station, &[], &CELLS).is_accepted());
    }
    assert!(world.by_holder(1, &proposal(&CONSTITUENCIES)).is_accepted());
    let approval = world.approval(&CONSTITUENCIES);
    for holder in [1, 2] {
        assert!(world.by_holder(holder, &approval).is_accepted());
    }
    for holder in [1, 2] {
        let sums = world.sums(holder, &CONSTITUENCIES);
        assert!(world.by_holder(holder, &sums).is_accepted());
    }
    approval
}

/// A node that receives the records of a test world, each at the time when the world judged it.
struct ElectionRun {
    world: World,
    alone: Alone,
    clock: Arc<ManualClock>,
    /// The items of `records` in `expected.json`.
    records: Vec<Value>,
    /// The items of `published` in `expected.json`.
    published: Vec<Value>,
}

impl ElectionRun {
    async fn start(disk: &SimDisk, world: World) -> Self {
        let clock = Arc::new(ManualClock::at(kit::NOON_MS));
        node_setup(disk, &clock, &world, 1).begin().await.unwrap();
        let alone = node_setup(disk, &clock, &world, 2).start().await.unwrap();
        Self { world, alone, clock, records: Vec::new(), published: Vec::new() }
    }

    /// Submits the records that the node lacks, and checks that it writes the same entries as the world.
    async fn submit_new_records(&mut self) {
        let store = self.alone.core.store();
        for leaf in self.world.leaves.iter().skip(store.size().get() as usize) {
            self.clock.set(Entry::from_bytes(&leaf.entry).unwrap().time_ms);
            let promise = self.alone.submit(to_submission(leaf), VERDICT).await.unwrap();
            assert!(promise.judged.is_some(), "{promise:?}");
            assert_eq!(store.entry(leaf.index).unwrap(), leaf.entry, "{promise:?}");
            self.records.push(told(&self.alone, &promise));
        }
    }

    /// Waits for the admission table, which the node writes itself once voting is over, and copies it to the world.
    async fn read_admission_table(&mut self) {
        let size = self.world.state.size();
        assert!(self.alone.eventually(|alone| alone.core.store().size() > size).await, "no admission table");
        let entry = self.alone.core.store().entry(size.next_index().unwrap()).unwrap();
        let entry = Entry::from_bytes(&entry).unwrap();
        let Payload::Full(signed) = entry.payload else { panic!("the admission table is a stub") };
        self.world.time_ms = entry.time_ms;
        assert!(self.world.submit(&Submission::public(signed)).is_accepted());
    }

    /// Submits the new records, and publishes the node's newest checkpoint.
    async fn publish(&mut self) {
        self.submit_new_records().await;
        // Let the node finish cutting and cosigning checkpoints. The runtime's clock is paused, so this takes no time.
        tokio::time::sleep(Duration::from_secs(1)).await;
        let cosigner =
            |node| CosignerKey::new(KeyName::new(&cosigner_name(node)).unwrap(), kit::cosigner_key(node)).unwrap();
        let others: Vec<CosignerKey> = (2..=NODES).map(cosigner).collect();
        let published = self.alone.publish(&others, self.world.time_ms / 1_000).await.unwrap();
        self.published.push(json!({ "size": published.checkpoint.size.get(), "note": published.note }));
    }
}

fn node_setup(disk: &SimDisk, clock: &Arc<ManualClock>, world: &World, seed: u64) -> AloneSetup {
    let entropy = Arc::new(SeededEntropy::new(seed));
    AloneSetup {
        genesis: Submission::public(kit::signed(&world.leaves[0])),
        nodes: NODES,
        secrets: secrets(1).into(),
        folder: Path::new(SIMULATED).to_owned(),
        seams: alone_deps(Arc::new(disk.clone()), Arc::clone(clock) as _, entropy, Arc::new(Inline)),
        tuning: small_intervals(),
    }
}

fn secrets(node: u32) -> NodeSecrets {
    NodeSecrets {
        cosigner: kit::cosigner_key(node),
        log: kit::log_key(node),
        promise: kit::promise_key(node),
        batch: kit::batch_key(node),
    }
}

fn to_submission(leaf: &NewLeaf) -> Bytes {
    Submission { signed: kit::signed(leaf), confidential: leaf.confidential.clone() }.to_bytes().into()
}
