//! A node with a corrupted disk refuses to start, and says where the damage is and what to do. The repair command
//! restores it from the running nodes, with proofs. It then rejoins, agrees and cosigns.

use crate::catchup_kill::PurgesEarly;
use crate::prelude::*;
use tamga_tests::files::{change_file, copy_folder};

const VICTIM: u32 = 3;

/// One kind of damage, in one file of the node's data.
struct Damage {
    what: &'static str,
    file: &'static str,
    harm: fn(&mut Vec<u8>),
    /// The text that the command must print.
    says: &'static str,
    /// Whether the node refuses to start. Data that is not read at startup is checked when it is read, and by fsck.
    refused: bool,
}

const DAMAGES: [Damage; 7] = [
    Damage {
        what: "a bit in the middle of the entries",
        file: "ledger/entries/00000000.seg",
        harm: |bytes| flip_middle(bytes),
        says: "00000000.seg",
        refused: true,
    },
    Damage {
        what: "a misdirected write over several frames",
        file: "ledger/entries/00000000.seg",
        harm: |bytes| {
            let middle = bytes.len() / 2;
            bytes.copy_within(200..4_296, middle);
        },
        says: "00000000.seg",
        refused: true,
    },
    Damage {
        what: "a bit of a confidential body",
        file: "ledger/confidential/1/00000000.seg",
        harm: |bytes| flip_middle(bytes),
        says: "confidential",
        refused: true,
    },
    Damage {
        what: "a file of confidential bodies that is gone",
        file: "ledger/confidential/1/00000000.seg",
        harm: Vec::clear,
        says: "confidential",
        refused: true,
    },
    Damage {
        what: "a bit of a tile",
        file: "ledger/tiles/sha256/0",
        harm: |bytes| bytes[77] ^= 4,
        says: "tiles/sha256/0",
        refused: false,
    },
    Damage {
        what: "a bit of an archived checkpoint",
        file: "ledger/checkpoints/archive.log",
        harm: |bytes| bytes[200] ^= 1,
        says: "archive.log",
        refused: true,
    },
    Damage {
        what: "a bit of an entry of the Raft log",
        file: "raft/wal/0000000000000001.wal",
        harm: |bytes| {
            let used = bytes.iter().rposition(|byte| *byte != 0).unwrap();
            bytes[used / 2] ^= 0x10;
        },
        says: "0000000000000001.wal",
        refused: true,
    },
];

async fn repair(rehearsal: &Rehearsal, id: u32, more: &[&str]) -> ProgramOutput {
    let config = rehearsal.config_file(id);
    let arguments = [&["repair", "--config", &config], more].concat();
    run(tamga_node(), &arguments).await
}

/// Starts a damaged node, which must exit by itself, and returns its log.
async fn refuses_to_start(rehearsal: &mut Rehearsal, id: u32) -> String {
    exits_with(rehearsal, id, 1).await
}

/// Starts a node, which has to exit with this code; returns what it logged.
async fn exits_with(rehearsal: &mut Rehearsal, id: u32, code: i32) -> String {
    let before = rehearsal.log(id).len();
    rehearsal.node_mut(id).restart().unwrap();
    let status = rehearsal.node_mut(id).ended_within(GENEROUS).await;
    let log = rehearsal.log(id)[before..].to_owned();
    assert_eq!(status.expect("a damaged node goes on").code(), Some(code), "{log}");
    log
}

/// Admits enough voters to write several frames, so that one in the middle can be damaged.
async fn admit_some(rehearsal: &Rehearsal, from: u32, count: u32) -> u64 {
    let mut last = 0;
    for number in from..from + count {
        last = rehearsal.admit(1, Voter { home: 1, number }).await.1.leaf.get();
    }
    last
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_kind_of_corruption_is_repaired_from_the_running_nodes() {
    let plan = Plan { voters: 400, ..Plan::with_nodes(4) };
    let mut rehearsal = Rehearsal::open(plan).await;
    // A full tile is on disk.
    let mut voter = 0;
    while rehearsal.applied(1).await < 300 {
        admit_some(&rehearsal, voter, 10).await;
        voter += 10;
    }
    // The first is repaired with the commands of the manual.
    let mut reader = Reader::new();
    reader.substitute("node.toml", &rehearsal.config_file(VICTIM));
    let mut page = reader.steps("docs/guides/operations.md", "A disk is damaged");
    page[0].code = 1;
    for damage in &DAMAGES {
        let what = damage.what;
        rehearsal.agreed(rehearsal.ids()).await;
        rehearsal.node_mut(VICTIM).kill().await;
        change_file(rehearsal.data(VICTIM).join(damage.file), damage.harm);
        if damage.refused {
            let log = refuses_to_start(&mut rehearsal, VICTIM).await;
            assert!(log.contains(damage.says) && log.contains("tamga-node repair --config"), "{what}: {log}");
        }
        // The others continue in the meantime.
        admit_some(&rehearsal, voter, 2).await;
        voter += 2;
        let looked = repair(&rehearsal, VICTIM, &["--dry-run", "--json"]).await;
        if damage.refused || looked.code != 0 {
            let looked = looked.ended_with(1).json();
            assert_eq!(looked["outcome"], "damaged", "{what}: {looked:#}");
        }
        if page.is_empty() {
            let done = repair(&rehearsal, VICTIM, &["--json"]).await.ended_with(0).json();
            println!("{what}: {done:#}");
            assert_eq!(done["outcome"], "repaired", "{what}: {done:#}");
            let named = done.to_string();
            assert!(named.contains(damage.says), "{what}: {done:#}");
            assert!(done["quarantine"].is_string(), "{what}: the damaged file is kept: {done:#}");
        }
        for step in std::mem::take(&mut page) {
            reader.follow_step(&step).await;
        }
        assert!(repair(&rehearsal, VICTIM, &[]).await.ended_with(0).out.contains("nothing is damaged"), "{what}");
        rejoins(&mut rehearsal, &mut voter).await;
    }
    rehearsal.check_restart(&[1, 2, 3, 4]).await;
}

/// The node serves again, agrees with the others, and cosigns what is published next.
async fn rejoins(rehearsal: &mut Rehearsal, voter: &mut u32) {
    rehearsal.restart(VICTIM).await;
    rehearsal.agreed(rehearsal.ids()).await;
    let leaf = admit_some(rehearsal, *voter, 1).await;
    *voter += 1;
    rehearsal.published(VICTIM, leaf + 1).await;
    until("the repaired node to cosign", async || {
        let status = rehearsal.status(VICTIM).await?;
        let signed = status["cosigned_size"].as_u64().unwrap_or_default();
        if signed > leaf { Ok(()) } else { Err(format!("it has signed {signed} of {}", leaf + 1)) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_could_vote_twice_is_told_to_take_a_new_id() {
    let mut rehearsal = Rehearsal::open(Plan::with_nodes(3)).await;
    rehearsal.agreed(rehearsal.ids()).await;
    rehearsal.node_mut(VICTIM).kill().await;
    let log = rehearsal.data(VICTIM).join("raft/wal/0000000000000001.wal");
    // Overwrite everything after the header, as if another file had been written over it.
    change_file(&log, |bytes| {
        let used = bytes.iter().rposition(|byte| *byte != 0).unwrap();
        bytes[512..=used].iter_mut().for_each(|byte| *byte = byte.wrapping_mul(31) ^ 0x6b);
    });
    let said = refuses_to_start(&mut rehearsal, VICTIM).await;
    assert!(said.contains("tamga-node repair --config"), "{said}");
    let before = std::fs::read(&log).unwrap();
    let refused = repair(&rehearsal, VICTIM, &["--json"]).await.ended_with(3).json();
    assert_eq!(refused["outcome"], "new-id-needed", "{refused:#}");
    assert!(refused["error"].as_str().unwrap().contains("new node id"), "{refused:#}");
    assert!(std::fs::read(&log).unwrap() == before, "nothing was changed");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn repair_refuses_a_running_node_and_fails_without_peers() {
    let mut rehearsal = Rehearsal::open(Plan::with_nodes(3)).await;
    rehearsal.agreed(rehearsal.ids()).await;
    let refused = repair(&rehearsal, VICTIM, &[]).await.ended_with(1);
    assert!(refused.err.contains("stop the node first"), "{refused:?}");
    rehearsal.power_cut().await;
    let entries = rehearsal.data(VICTIM).join("ledger/entries/00000000.seg");
    change_file(&entries, |bytes| flip_middle(bytes));
    let before = std::fs::read(&entries).unwrap();
    let failed = repair(&rehearsal, VICTIM, &["--json"]).await.ended_with(1).json();
    assert_eq!(failed["outcome"], "failed", "{failed:#}");
    assert!(failed["error"].as_str().unwrap().contains("node 1"), "{failed:#}");
    assert!(std::fs::read(&entries).unwrap() == before, "no unproven byte was written");
}

/// Asserts that `repair`, with and without `--dry-run`, and `run` all exit with 3 and name the cause.
async fn assert_needs_new_id(rehearsal: &mut Rehearsal, cause: &str) {
    for options in [&["--json", "--dry-run"][..], &["--json"]] {
        let report = repair(rehearsal, VICTIM, options).await.ended_with(3).json();
        assert!(report["error"].as_str().unwrap().contains(cause), "{cause}: {report:#}");
    }
    let log = exits_with(rehearsal, VICTIM, 3).await;
    assert!(log.contains(cause), "{cause}: {log}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn repair_and_run_agree_on_folders_that_need_a_new_id() {
    let mut rehearsal = Rehearsal::open_on(Plan::with_nodes(3), Arc::new(PurgesEarly)).await;
    let data = rehearsal.data(VICTIM);
    let mut voter = 0;
    // The first snapshot allows the log to be purged; the second shows that it was.
    for _ in 0..2 {
        let before = std::fs::read(data.join("raft/snapshot")).ok();
        while std::fs::read(data.join("raft/snapshot")).ok() == before {
            let leaf = admit_some(&rehearsal, voter, 1).await;
            rehearsal.published(VICTIM, leaf + 1).await;
            voter += 1;
        }
    }
    rehearsal.agreed(rehearsal.ids()).await;
    rehearsal.node_mut(VICTIM).kill().await;
    let intact = rehearsal.folder().join("intact");
    copy_folder(&data, &intact);
    type Loss = (&'static str, fn(&Path));
    let losses: [Loss; 5] = [
        ("birth is damaged", |data| change_file(data.join("birth"), |bytes| flip_middle(bytes))),
        ("cosigning is damaged", |data| change_file(data.join("cosigning"), |bytes| bytes.fill(1))),
        ("catchup is damaged", |data| std::fs::write(data.join("catchup"), "torn").unwrap()),
        ("ledger has lost entries", |data| std::fs::remove_dir_all(data.join("ledger")).unwrap()),
        ("Raft log is gone", |data| std::fs::remove_dir_all(data.join("raft")).unwrap()),
    ];
    for (cause, lose) in losses {
        lose(&data);
        assert_needs_new_id(&mut rehearsal, cause).await;
        copy_folder(&intact, &data);
    }
    repair(&rehearsal, VICTIM, &[]).await.ended_with(0);
    rejoins(&mut rehearsal, &mut voter).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_restored_from_a_backup_stops_for_good() {
    let mut rehearsal = Rehearsal::open(Plan::with_nodes(3)).await;
    let data = rehearsal.data(VICTIM);
    let backup = rehearsal.folder().join("backup");
    rehearsal.agreed(rehearsal.ids()).await;
    rehearsal.node_mut(VICTIM).kill().await;
    copy_folder(&data, &backup);
    rejoins(&mut rehearsal, &mut 0).await;
    rehearsal.agreed(rehearsal.ids()).await;
    // The other nodes restart too. In a debug build, openraft asserts that no follower loses entries that it has
    // acknowledged to the current leader, so that leader would panic if it reached the restored node in time.
    rehearsal.power_cut().await;
    for id in [1, 2] {
        rehearsal.node_mut(id).restart().unwrap();
    }
    for id in [1, 2] {
        rehearsal.serves(id).await;
    }

    copy_folder(&backup, &data);
    assert_needs_new_id(&mut rehearsal, "an older copy").await;
    // Once found out, it refuses without any peer's help, and so never votes.
    rehearsal.power_cut().await;
    let log = exits_with(&mut rehearsal, VICTIM, 3).await;
    assert!(log.contains("an older copy") && !log.contains("node started"), "{log}");
}
