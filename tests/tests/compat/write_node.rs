//! Writes the current version's node folder, which a release adds to `tests/compat`.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use std::{env, fs};

use serde_json::{Value, json};
use tamga_ledger::kinds::{Phase, Stage};
use tamga_ledger::promise::Promise;
use tamga_node::core::Tuning;
use tamga_node::testing::{Alone, AloneSetup, TestElection, alone_deps, alone_tuning, other_cosigners, secrets};
use tamga_platform::blocking::Inline;
use tamga_platform::clock::ManualClock;
use tamga_platform::disk::Disk as _;
use tamga_platform::entropy::SeededEntropy;
use tamga_platform::sim_disk::{Loss, SimDisk};
use tamga_store::Confidential;

use super::folders;
use super::node::{VERDICT, behind, block_on, check_folder, clock_s};

const RULES: u32 = 6;
const START_MS: u64 = 1_760_000_000_000;
/// Enough for a full tile and a full bundle.
const VOTERS: u32 = 270;
const NODES: u32 = 3;
/// The node's data folder on the simulated disk.
const SIMULATED: &str = "/node";

/// Returns what is left of the disk if the power fails right after the last recorded sync of the outbox.
fn cut_power(disk: &SimDisk) -> SimDisk {
    let journal = disk.journal();
    let in_outbox = |path: &Path| path.starts_with(Path::new(SIMULATED).join("outbox"));
    let promised = journal.operations().iter().rposition(|one| one.is_sync() && in_outbox(one.path())).unwrap();
    let mut replay = journal.replay();
    while replay.done() <= promised {
        replay.step();
    }
    replay.crash(Loss::Everything)
}

#[test]
#[ignore = "manual: writes the folder of this version; see tests/compat/README.md"]
fn write_the_folder_of_this_version() {
    let commit = env::var("TAMGA_COMMIT").expect("TAMGA_COMMIT names the commit that is checked out");
    write_folder(&folders().join(format!("{}-{commit}", env!("CARGO_PKG_VERSION"))), &commit);
}

#[test]
fn folder_of_this_version_can_be_written_and_opened() {
    let scratch = tempfile::tempdir().unwrap();
    let folder = scratch.path().join("node");
    write_folder(&folder, "unknown");
    check_folder(&folder);
}

/// Returns settings under which even a short run leaves a saved state, an on-disk index and a compacted log.
fn small_intervals() -> Tuning {
    Tuning { save_entries: 8, compact_entries: 50, log_entries_kept: 20, ..alone_tuning() }
}

fn write_folder(folder: &Path, commit: &str) {
    assert!(!folder.exists(), "{} is there; nobody edits it", folder.display());
    let (disk, mut expected) = block_on(run_node());
    expected["version"] = env!("CARGO_PKG_VERSION").into();
    expected["commit"] = commit.into();
    pack(&cut_power(&disk), folder);
    let expected = serde_json::to_string_pretty(&expected).unwrap();
    fs::write(folder.join("expected.json"), expected + "\n").unwrap();
}

fn pack(disk: &SimDisk, folder: &Path) {
    let mut manifest = String::new();
    for path in disk.files_below(Path::new(SIMULATED)) {
        let bytes = disk.read(&path, u64::MAX).unwrap();
        let path = path.strip_prefix(SIMULATED).unwrap();
        manifest += &format!("{} {} {}\n", bytes.len(), blake3::hash(&bytes).to_hex(), path.display());
        let used = bytes.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
        let stored = folder.join("files").join(path);
        fs::create_dir_all(stored.parent().unwrap()).unwrap();
        fs::write(stored, &bytes[..used]).unwrap();
    }
    fs::write(folder.join("MANIFEST"), manifest).unwrap();
}

/// Runs a node until it has promised its last record. Returns its disk and the contents of `expected.json`.
async fn run_node() -> (SimDisk, Value) {
    let disk = SimDisk::new(1);
    let clock = Arc::new(ManualClock::at(START_MS));
    let election = TestElection::under_rules(RULES, NODES, 1, VOTERS + 3, START_MS);
    let setup = |seed| {
        let entropy = Arc::new(SeededEntropy::new(seed));
        let deps = alone_deps(Arc::new(disk.clone()), Arc::clone(&clock) as _, entropy, Arc::new(Inline));
        AloneSetup { tuning: small_intervals(), ..AloneSetup::new(&election, Path::new(SIMULATED), deps) }
    };
    setup(1).begin().await.unwrap();
    let others = other_cosigners(&election);
    let mut alone = setup(2).start().await.unwrap();
    for submission in election.preparation().into_iter().chain(election.appointment()) {
        // A seal must name a checkpoint, so advance the clock to make each record trigger one.
        clock.advance(2_000);
        alone.submit(submission, VERDICT).await.unwrap();
    }
    let head = alone.publish(&others, clock_s(&clock)).await.unwrap().checkpoint.head();
    let mut due = vec![election.seal(Stage::Roll, &head, None)];
    due.push(election.phase(1, Phase::Open));
    due.extend((0..VOTERS).map(|voter| election.identification(1, 1, voter, START_MS)));
    let mut promises = Vec::<Promise>::new();
    let mut published = Vec::new();
    for (submission, count) in due.into_iter().zip(1_u64..) {
        clock.advance(40);
        let promise = alone.submit(submission, VERDICT).await.unwrap();
        assert!(promise.judged.as_ref().unwrap().verdict.is_accepted(), "{promise:?}");
        promises.push(promise);
        if count % 90 == 0 {
            clock.advance(2_000);
            let one = alone.publish(&others, clock_s(&clock)).await.unwrap();
            published.push(json!({ "size": one.checkpoint.size.get(), "note": one.note }));
        }
        if count == 100 {
            // Restart the node, so that the folder covers a second Raft term.
            alone.core.shutdown().await;
            alone = setup(3).start().await.unwrap();
        }
    }
    let sampled = promises.iter().step_by(23).chain(promises.last());
    let records: Vec<Value> = sampled.map(|promise| describe_record(&alone, promise)).collect();
    let next: Vec<String> =
        (VOTERS + 1..VOTERS + 3).map(|voter| hex::encode(election.identification(1, 1, voter, START_MS))).collect();
    let mut expected = describe_node(&alone, &setup(3));
    expected["published"] = published.into();
    expected["records"] = records.into();
    expected["next"] = next.into();
    disk.record();
    let last = election.identification(1, 1, VOTERS, START_MS);
    let promise = alone.submit(last, Duration::ZERO).await.unwrap();
    expected["pending"] = json!([hex::encode(promise.record.0)]);
    (disk, expected)
}

/// Returns the fields of `expected.json` that describe the node's keys and progress.
fn describe_node(alone: &Alone, setup: &AloneSetup) -> Value {
    let size = alone.core.store().size();
    let status = alone.core.status();
    let roots = alone.core.store().roots_at(size).unwrap();
    let others = (2..=setup.nodes).map(|node| {
        let name = alone.core.trust().node(node).unwrap().keys.cosigner_name.clone();
        json!({ "name": name, "key": hex::encode(secrets(node).cosigner.to_bytes()) })
    });
    let own = secrets(1);
    json!({
        "genesis": hex::encode(setup.genesis.to_bytes()),
        "nodes": setup.nodes,
        "secrets": {
            "cosigner": hex::encode(own.cosigner.to_bytes()),
            "log": hex::encode(own.log.to_bytes()),
            "promise": hex::encode(own.promise.to_bytes()),
            "batch": hex::encode(own.batch.to_bytes()),
        },
        "others": others.collect::<Vec<_>>(),
        "clock_ms": setup.seams.clock.now_ms(),
        "size": size.get(),
        "sha256_root": hex::encode(roots.sha256.to_bytes()),
        "blake3_root": hex::encode(roots.blake3.to_bytes()),
        "term": status.term,
        "cosigned_size": status.cosigned_size,
        "published_size": status.published_size,
    })
}

fn describe_record(alone: &Alone, promise: &Promise) -> Value {
    let leaf = promise.judged.as_ref().unwrap().leaf;
    let store = alone.core.store();
    let entry = store.entries(leaf..behind(leaf), usize::MAX).unwrap().remove(0);
    let body = match store.confidential(leaf).unwrap() {
        Confidential::Kept { body, .. } => blake3::hash(&body).to_hex().to_string(),
        other => format!("{other:?}"),
    };
    json!({
        "id": hex::encode(promise.record.0),
        "leaf": leaf.get(),
        "entry": blake3::hash(&entry).to_hex().as_str(),
        "body": body,
    })
}
