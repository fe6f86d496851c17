//! Folders that earlier versions wrote must open in every later version (`tests/compat/README.md`).

#![allow(clippy::unwrap_used, reason = "test code")]

mod answers;
mod client;
mod damage;
mod ledgers;
mod services;
mod site;
mod version_4;
mod version_5;
mod version_6;

use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use std::{env, fs};
use tamga_platform::clock::Clock as _;
use tamga_tests::files::walk;

use bytes::Bytes;
use ed25519_dalek::SigningKey;
use serde_json::{Value, json};
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{Phase, Stage};
use tamga_ledger::note::{CosignerKey, KeyName};
use tamga_ledger::promise::Promise;
use tamga_ledger::store::{Confidential, fsck};
use tamga_ledger::submission::Submission;
use tamga_ledger::tree::{LeafIndex, TreeSize};
use tamga_node::core::{NodeSecrets, Tuning};
use tamga_node::testing::{Alone, AloneSetup, TestElection, alone_seams, alone_tuning, other_cosigners, secrets};
use tamga_platform::blocking::Inline;
use tamga_platform::clock::ManualClock;
use tamga_platform::disk::{Disk, OsDisk};
use tamga_platform::entropy::SeededEntropy;
use tamga_platform::sim_disk::{Loss, SimDisk};

const VERDICT: Duration = Duration::from_secs(10);
const START_MS: u64 = 1_760_000_000_000;
/// Enough for a full tile and a full bundle.
const VOTERS: u32 = 270;
const NODES: u32 = 3;
/// The node's data folder on the simulated disk.
const SIMULATED: &str = "/node";

fn folders() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("compat")
}

fn block_on<T>(work: impl Future<Output = T>) -> T {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().start_paused(true).build().unwrap();
    runtime.block_on(work)
}

#[test]
fn node_opens_and_continues_from_every_older_versions_folder() {
    let mut versions = 0;
    let all = fs::read_dir(folders()).unwrap().map(|entry| entry.unwrap().path());
    for folder in all.filter(|path| path.join("expected.json").exists()) {
        let expected: Value = serde_json::from_slice(&fs::read(folder.join("expected.json")).unwrap()).unwrap();
        let unpacked = tempfile::tempdir().unwrap();
        unpack(&folder, unpacked.path());
        block_on(open_and_go_on(unpacked.path(), &expected));
        versions += 1;
    }
    assert!(versions >= 4, "{versions}");
}

/// The saved state and the on-disk index are caches. This state lacks the claims that the assessment reads.
#[test]
fn the_saved_state_and_index_of_79e1e5b_are_rebuilt() {
    let folder = folders().join("0.2.0-79e1e5b");
    let manifest = fs::read_to_string(folder.join("MANIFEST")).unwrap();
    assert!(manifest.contains(" state/shelf-") && manifest.contains(" raft/snapshot"), "{manifest}");
    let expected: Value = serde_json::from_slice(&fs::read(folder.join("expected.json")).unwrap()).unwrap();
    let unpacked = tempfile::tempdir().unwrap();
    unpack(&folder, unpacked.path());
    block_on(async {
        let clock = Arc::new(ManualClock::at(number(&expected, "clock_ms") + 60_000));
        let alone = setup_of(&expected, unpacked.path(), &clock, 1).start().await.unwrap();
        assert_eq!(alone.core.trust().election().rules_version, 3);
        let replayed = alone.core.status().replayed_entries;
        assert!(replayed >= number(&expected, "cosigned_size"), "only {replayed} entries were judged again");
        alone.core.shutdown().await;
    });
}

/// The kinds of file that commit 0c3142f can read, each with its header: the magic bytes and the version, if any. A
/// file without a header holds hashes, a lock, or a cache that is rebuilt if another version wrote it.
const FORMATS_OF_0C3142F: [(&str, &[u8]); 14] = [
    ("LOCK", b""),
    ("birth", b"TAMGABN1"),
    ("cosigning", b"TAMGACM1"),
    ("outbox/", b"TAMGAOB2"),
    // Empty marker files in a folder that the earlier program never opens.
    ("outbox.inventory/", b""),
    ("raft/wal/", b"TAMGAWAL\x01\0\0\0"),
    ("raft/membership", b"TAMGAMEM"),
    ("raft/snapshot", b"TAMGASNP"),
    ("ledger/entries/synced", b"TSM1"),
    ("ledger/entries/", b"TAMGA/EN\x01\0\0\0"),
    ("ledger/confidential/", b"TAMGA/CF\x01\0\0\0"),
    ("ledger/checkpoints/", b"TAMGA/CP\x01\0\0\0"),
    ("ledger/tiles/", b""),
    ("state/", b"TAMGA/ST"),
];

/// Checks that an upgrade can be rolled back. The current node runs on a folder from commit 0c3142f without writing any
/// new kind of record. The old program is not available here, so each file is checked against the formats that it can
/// read.
#[test]
fn the_earlier_version_can_read_the_folder_after_todays_has_run_on_it() {
    let temporary = tempfile::tempdir().unwrap();
    let unpacked = temporary.path();
    let folder = folders().join("0.1.0-0c3142f");
    unpack(&folder, unpacked);
    let expected: Value = serde_json::from_slice(&fs::read(folder.join("expected.json")).unwrap()).unwrap();
    block_on(async {
        let clock = Arc::new(ManualClock::at(number(&expected, "clock_ms") + 60_000));
        let alone = setup_of(&expected, unpacked, &clock, 1).start().await.unwrap();
        holds(&alone, &expected);
        alone.core.shutdown().await;
    });
    let files = walk(unpacked);
    assert!(files.len() > 10, "{files:#?}");
    for path in files {
        let name = path.strip_prefix(unpacked).unwrap().to_str().unwrap();
        let known = FORMATS_OF_0C3142F.iter().find(|(begin, _)| name.starts_with(begin));
        let (_, head) = known.unwrap_or_else(|| panic!("{name}: commit 0c3142f knows no such file"));
        let bytes = fs::read(&path).unwrap();
        // Preallocated log files are empty or zero-filled. The state's journal has no header.
        let empty = bytes.iter().take(head.len()).all(|byte| *byte == 0) || name == "state/journal";
        assert!(empty || bytes.starts_with(head), "{name}: {:?}", &bytes[..bytes.len().min(16)]);
    }
}

/// Restores a stored folder's files into `to`, checking each one against the manifest.
fn unpack(folder: &Path, to: &Path) {
    for line in fs::read_to_string(folder.join("MANIFEST")).unwrap().lines() {
        let [length, digest, path] = line.splitn(3, ' ').collect::<Vec<_>>()[..] else { panic!("{line}") };
        let bytes = fs::read(folder.join("files").join(path)).unwrap();
        let path = to.join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(&path, bytes).unwrap();
        // Preallocated logs have hundreds of megabytes of trailing zeros, so restore those as a hole.
        let file = fs::File::options().read(true).write(true).open(&path).unwrap();
        file.set_len(length.parse().unwrap()).unwrap();
        let found = blake3::Hasher::new().update_reader(file).unwrap().finalize();
        assert_eq!(found.to_hex().as_str(), digest, "{} from {} was changed", path.display(), folder.display());
        // Git does not preserve this mode, and key files that others can read are rejected.
        fs::set_permissions(path, fs::Permissions::from_mode(0o600)).unwrap();
    }
}

/// Asserts that `found` has every value of `stored`. It may have further fields.
#[track_caller]
fn assert_keeps(found: &Value, stored: &Value, path: &str) {
    match (found, stored) {
        (Value::Object(_), Value::Object(fields)) => {
            for (name, value) in fields {
                assert_keeps(&found[name], value, &format!("{path}.{name}"));
            }
        }
        (Value::Array(found), Value::Array(stored)) if found.len() == stored.len() => {
            for (index, (found, stored)) in found.iter().zip(stored).enumerate() {
                assert_keeps(found, stored, &format!("{path}[{index}]"));
            }
        }
        _ => assert_eq!(found, stored, "{path}"),
    }
}

fn behind(leaf: LeafIndex) -> LeafIndex {
    LeafIndex::new(leaf.get() + 1).unwrap()
}

fn text<'a>(value: &'a Value, name: &str) -> &'a str {
    value[name].as_str().unwrap_or_else(|| panic!("{name}"))
}

fn number(value: &Value, name: &str) -> u64 {
    value[name].as_u64().unwrap_or_else(|| panic!("{name}"))
}

fn list<'a>(value: &'a Value, name: &str) -> &'a [Value] {
    value[name].as_array().unwrap_or_else(|| panic!("{name}"))
}

fn bytes(value: &Value, name: &str) -> Vec<u8> {
    hex::decode(text(value, name)).unwrap()
}

fn key(value: &Value, name: &str) -> SigningKey {
    SigningKey::from_bytes(&bytes(value, name).try_into().unwrap())
}

fn record_id(value: &Value) -> RecordId {
    RecordId(hex::decode(value.as_str().unwrap()).unwrap().try_into().unwrap())
}

fn setup_of(expected: &Value, folder: &Path, clock: &Arc<ManualClock>, entropy: u64) -> AloneSetup {
    let keys = &expected["secrets"];
    let entropy = Arc::new(SeededEntropy::new(entropy));
    AloneSetup {
        genesis: Submission::from_bytes(&bytes(expected, "genesis")).unwrap(),
        nodes: u32::try_from(number(expected, "nodes")).unwrap(),
        secrets: NodeSecrets {
            cosigner: key(keys, "cosigner"),
            log: key(keys, "log"),
            promise: key(keys, "promise"),
            batch: key(keys, "batch"),
        }
        .into(),
        folder: folder.to_owned(),
        seams: alone_seams(Arc::new(OsDisk), Arc::clone(clock) as _, entropy, Arc::new(Inline)),
        tuning: alone_tuning(),
    }
}

async fn open_and_go_on(folder: &Path, expected: &Value) {
    let clock = Arc::new(ManualClock::at(number(expected, "clock_ms") + 60_000));
    let alone = setup_of(expected, folder, &clock, 1).start().await.unwrap();
    holds(&alone, expected);
    for id in list(expected, "pending").iter().map(record_id) {
        let found = alone.eventually(|alone| alone.core.lookup(&id).is_some()).await;
        assert!(found, "the record promised last is lost");
    }

    let others = list(expected, "others").iter();
    let cosigner = |one: &Value| CosignerKey::new(KeyName::new(text(one, "name")).unwrap(), key(one, "key")).unwrap();
    let others: Vec<CosignerKey> = others.map(cosigner).collect();
    let mut leaves = Vec::new();
    for submission in list(expected, "next") {
        let submission = Bytes::from(hex::decode(submission.as_str().unwrap()).unwrap());
        let judged = alone.submit(submission, VERDICT).await.unwrap().judged.unwrap();
        assert!(judged.verdict.is_accepted(), "{}", judged.verdict);
        leaves.push(judged.leaf);
        // Advance the clock so that the next record triggers a checkpoint that covers this one.
        clock.advance(2_000);
    }
    alone.publish(&others, clock_s(&clock)).await.expect("publishing goes on");
    let receipt = alone.core.receipt(leaves[0], VERDICT).await.unwrap();
    receipt.verify(alone.core.trust()).unwrap();
    let size = alone.core.store().size();
    alone.core.shutdown().await;
    drop(alone);

    let disk: Arc<dyn Disk> = Arc::new(OsDisk);
    let report = fsck(&disk, &folder.join("ledger")).unwrap();
    assert!(report.is_clean(), "{:#?}", report.faults);
    let alone = setup_of(expected, folder, &clock, 2).start().await.unwrap();
    holds(&alone, expected);
    assert!(alone.core.store().size() >= size);
    alone.core.shutdown().await;
}

/// Asserts that the node still has everything that the old version had when it stopped.
fn holds(alone: &Alone, expected: &Value) {
    let store = alone.core.store();
    let status = alone.core.status();
    let size = TreeSize::new(number(expected, "size")).unwrap();
    let roots = store.roots_at(size).unwrap();
    assert_eq!(hex::encode(roots.sha256.to_bytes()), text(expected, "sha256_root"));
    assert_eq!(hex::encode(roots.blake3.to_bytes()), text(expected, "blake3_root"));
    assert!(status.term > number(expected, "term"), "the vote of term {} is forgotten", number(expected, "term"));
    assert!(status.cosigned_size >= number(expected, "cosigned_size"), "what was cosigned is forgotten");
    assert!(status.published_size >= number(expected, "published_size"));
    for note in list(expected, "published") {
        let kept = store.checkpoint_at(TreeSize::new(number(note, "size")).unwrap()).unwrap().unwrap();
        assert_eq!(kept.note, text(note, "note"));
    }
    for record in list(expected, "records") {
        let leaf = LeafIndex::new(number(record, "leaf")).unwrap();
        assert_eq!(alone.core.lookup(&record_id(&record["id"])), Some(leaf));
        let entry = store.entries(leaf..behind(leaf), usize::MAX).unwrap().remove(0);
        assert_eq!(blake3::hash(&entry).to_hex().as_str(), text(record, "entry"));
        let body = match store.confidential(leaf).unwrap() {
            Confidential::Kept { body, .. } => blake3::hash(&body).to_hex().to_string(),
            other => format!("{other:?}"),
        };
        assert_eq!(body, text(record, "body"));
    }
}

/// The files that may differ from those of commit 0c3142f. Each version rebuilds the state cache, and checkpoints list
/// their signature lines in a different order. The old outbox held every record, whereas the current one holds only
/// records that were promised without a verdict.
const MADE_OTHERWISE: [&str; 3] = ["state/head", "ledger/checkpoints/archive.log", "outbox/0000000000000001.outbox"];
/// The header bytes that mark a closed Raft log segment as having a successor. Commit 0c3142f ignores them: it reads
/// only the first 92 bytes of the header, and the frames after the header.
const FOLLOWED: std::ops::Range<usize> = 256..268;

/// Given the same keys, clock and records, the current node writes the same bytes as commit 0c3142f, so the old program
/// can continue from its files.
#[test]
fn todays_program_writes_what_the_earlier_version_wrote() {
    let (left, _) = life(1, alone_tuning());
    let mut files = 0;
    for line in fs::read_to_string(folders().join("0.1.0-0c3142f/MANIFEST")).unwrap().lines() {
        let [_, digest, path] = line.splitn(3, ' ').collect::<Vec<_>>()[..] else { panic!("{line}") };
        if !MADE_OTHERWISE.contains(&path) {
            let mut bytes = left.read(&Path::new(SIMULATED).join(path), u64::MAX).unwrap();
            if path.starts_with("raft/wal/") && bytes[FOLLOWED].starts_with(b"FOLLOWED") {
                bytes[FOLLOWED].fill(0);
            }
            assert_eq!(blake3::hash(&bytes).to_hex().as_str(), digest, "{path}");
            files += 1;
        }
    }
    assert!(files > 15, "{files}");
}

/// Runs a node and cuts the power when its last promised record is durable only in the outbox. Returns the disk and the
/// contents of `expected.json`.
fn life(rules: u32, tuning: Tuning) -> (SimDisk, Value) {
    let (disk, expected) = block_on(live(rules, tuning));
    (cut_power(&disk), expected)
}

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
    let (left, expected) = life(tamga_client::author::NEW_ELECTIONS_RULES, small_intervals());
    write_folder(&format!("{}-{}", env!("CARGO_PKG_VERSION"), commit()), &left, expected);
}

fn commit() -> String {
    env::var("TAMGA_COMMIT").expect("TAMGA_COMMIT names the commit that is checked out")
}

/// Returns settings under which even a short run leaves a saved state, an on-disk index and a compacted log.
fn small_intervals() -> Tuning {
    Tuning { save_entries: 8, compact_entries: 50, log_entries_kept: 20, ..alone_tuning() }
}

fn write_folder(name: &str, disk: &SimDisk, mut expected: Value) {
    let folder = folders().join(name);
    assert!(!folder.exists(), "{} is there; nobody edits it", folder.display());
    expected["version"] = env!("CARGO_PKG_VERSION").into();
    expected["commit"] = commit().into();
    pack(disk, &folder);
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

async fn live(rules: u32, tuning: Tuning) -> (SimDisk, Value) {
    let disk = SimDisk::new(1);
    let clock = Arc::new(ManualClock::at(START_MS));
    let election = TestElection::under_rules(rules, NODES, 1, VOTERS + 3, START_MS);
    let setup = |seed| {
        let entropy = Arc::new(SeededEntropy::new(seed));
        let seams = alone_seams(Arc::new(disk.clone()), Arc::clone(&clock) as _, entropy, Arc::new(Inline));
        AloneSetup { tuning: tuning.clone(), ..AloneSetup::of(&election, Path::new(SIMULATED), seams) }
    };
    setup(1).begin().await.unwrap();
    let others = other_cosigners(&election);
    let mut alone = setup(2).start().await.unwrap();
    let mut due = election.preparation();
    if rules > 1 {
        // From rules version 2 on, a station cannot open before the roll is sealed.
        for submission in std::mem::take(&mut due) {
            // A seal must name a checkpoint, so advance the clock to make each record trigger one.
            clock.advance(2_000);
            alone.submit(submission, VERDICT).await.unwrap();
        }
        let head = alone.publish(&others, clock_s(&clock)).await.unwrap().checkpoint.head();
        due.push(election.seal(Stage::Roll, &head, None));
    }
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
    let records: Vec<Value> = sampled.map(|promise| told(&alone, promise)).collect();
    let next: Vec<String> =
        (VOTERS + 1..VOTERS + 3).map(|voter| hex::encode(election.identification(1, 1, voter, START_MS))).collect();
    let mut expected = describe_node(&alone, &setup(3), secrets);
    expected["published"] = published.into();
    expected["records"] = records.into();
    expected["next"] = next.into();
    disk.record();
    let last = election.identification(1, 1, VOTERS, START_MS);
    let promise = alone.submit(last, Duration::ZERO).await.unwrap();
    expected["pending"] = json!([hex::encode(promise.record.0)]);
    (disk, expected)
}

/// Returns the fields of `expected.json` that describe the node's keys and progress. `keys` returns a node's keys.
fn describe_node(alone: &Alone, setup: &AloneSetup, keys: fn(u32) -> NodeSecrets) -> Value {
    let size = alone.core.store().size();
    let status = alone.core.status();
    let roots = alone.core.store().roots_at(size).unwrap();
    let others = (2..=setup.nodes).map(|node| {
        let name = alone.core.trust().node(node).unwrap().keys.cosigner_name.clone();
        json!({ "name": name, "key": hex::encode(keys(node).cosigner.to_bytes()) })
    });
    let own = keys(1);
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

fn clock_s(clock: &ManualClock) -> u64 {
    clock.now_ms() / 1_000
}

fn told(alone: &Alone, promise: &Promise) -> Value {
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
