//! Runs a small election day with every kind of record on real nodes. `tamga` then verifies everything, trusting only
//! the genesis digest.

use crate::prelude::*;
use tamga_client::author::{archive_seal, results_seal, voting_seal};
use tamga_client::verify::{ProofFile, read_proof};
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::{Kind, Seal};
use tamga_ledger::receipt::Receipt;
use tamga_ledger::tally::tally;
use tamga_ledger::tree::TreeHead;
use tamga_tests::day::visits;
use tamga_tests::station::{ClosingRecords, Sums};
use tamga_tests::world::{CONSTITUENCIES, STATIONS, constituency_of};

struct Story {
    rehearsal: Rehearsal,
    /// Everything that was submitted and judged.
    records: Vec<(Submission, Judgement)>,
}

impl Story {
    async fn submit(&mut self, record: Submission) {
        let judged = self.rehearsal.clean(&record).await;
        self.records.push((record, judged));
    }

    async fn head(&self) -> TreeHead {
        let applied = self.rehearsal.applied(1).await;
        self.rehearsal.published(1, applied).await.checkpoint().head()
    }

    async fn seal(&mut self, seal: Seal) {
        let world = Arc::clone(&self.rehearsal.world);
        self.submit(world.record_builder.seal(&world.commission, &seal).unwrap()).await;
    }

    async fn vote(&mut self) {
        for (station, voter) in visits() {
            let admitted = self.rehearsal.admit(station, voter).await;
            self.records.push(admitted);
        }
    }

    /// Closes all stations, submits their records, and seals the stages.
    async fn count(&mut self) -> Vec<Vec<u64>> {
        let world = Arc::clone(&self.rehearsal.world);
        let sums = Sums::new(CONSTITUENCIES);
        let closings: Vec<ClosingRecords> = STATIONS.iter().map(|(station, _)| world.close(*station, &sums)).collect();
        let mut own = vec![vec![0_u64; 5]; 2];
        for (_, voter) in visits().into_iter().filter(|(station, voter)| *station == voter.home) {
            own[constituency_of(voter.home) as usize - 1][voter.number as usize % 5] += 1;
        }
        for closing in &closings {
            self.submit(closing.batch.clone()).await;
            self.submit(closing.report.clone()).await;
        }
        let leaves = visits().into_iter().map(|(_, voter)| world.tag(voter).roll_leaf()).collect();
        let seal = voting_seal(&self.head().await, tamga_client::author::admitted_root(leaves));
        self.seal(seal).await;
        for closing in closings {
            for record in [Some(closing.machine), closing.opening, Some(closing.hand)].into_iter().flatten() {
                self.submit(record).await;
            }
        }
        for record in world.remote_openings(&sums) {
            self.submit(record).await;
        }
        own
    }

    async fn results(&mut self) {
        let head = self.head().await;
        let audited = self.rehearsal.audit().await;
        assert!(audited.report.ok, "{:?}", audited.report.findings);
        self.seal(results_seal(&head, tally(&audited.state).digest())).await;
        let seal = archive_seal(&self.head().await);
        self.seal(seal).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_whole_day_is_judged_published_and_verified_without_trusting_a_node() {
    let rehearsal = Rehearsal::open(Plan::version_1(3)).await;
    let mut story = Story { rehearsal, records: Vec::new() };
    story.vote().await;
    let own = story.count().await;
    story.results().await;

    // Every receipt verifies against the pinned digest, at the leaf that was promised.
    let last = story.records.len() - 1;
    for (record, judged) in story.records.iter().step_by(7).chain(&story.records[last..]) {
        let receipt = story.rehearsal.receipt(record, judged).await.receipt;
        assert_eq!((receipt.leaf(), &receipt.entry().verdict), (judged.leaf, &judged.verdict));
        assert_eq!(receipt.checkpoint().organisations().len(), 3);
    }
    // Asking again adds nothing: the same answer.
    let (record, judged) = &story.records[0];
    for node in story.rehearsal.ids() {
        let again = tamga_tests::rehearsal::judged(&story.rehearsal.client_alone(node), record).await;
        assert_eq!(again, *judged);
    }
    // All three publish the same, and every kind of record of an election is in it.
    let agreed = story.rehearsal.agreed(1..=3).await;
    let copy = Copy::fetch(story.rehearsal.public(2), &story.rehearsal.world.trust).await;
    assert_eq!(copy.checkpoint.checkpoint(), agreed.checkpoint());
    let kinds: BTreeSet<u16> = copy
        .entries
        .iter()
        .map(|entry| match tamga_ledger::entry::Entry::from_bytes(entry).unwrap().payload {
            tamga_ledger::entry::Payload::Full(signed) => signed.parse().unwrap().kind,
            tamga_ledger::entry::Payload::Stub(_) => panic!("nothing was refused"),
        })
        .collect();
    // Other stories cover changes of the cluster, keys and roll, legal acts, complaints, refusals, voids, observers'
    // copies, summary tables and custody.
    let elsewhere = [
        Kind::Governance,
        Kind::KeyRevocation,
        Kind::RollAmendment,
        Kind::LegalAct,
        Kind::Case,
        Kind::RefusalSummary,
        Kind::IdentificationVoid,
        Kind::Countersign,
        Kind::SummaryTable,
        Kind::Custody,
        // These kinds exist only from version 2 of the rules.
        Kind::UnitClosure,
        Kind::Statement,
    ];
    let all = Kind::ALL.into_iter().filter(|kind| !elsewhere.contains(kind) && kind.rules_of(1) < Some(4));
    let all = all.map(|kind| kind as u16);
    assert_eq!(kinds, all.collect(), "{kinds:?}");

    the_program_checks_a_node(&story).await;
    the_program_shows_results(&story, &own).await;
    the_program_proves_offline(&story).await;
    the_program_finds_one_changed_byte(&story).await;
    a_node_that_is_asked_to_end_ends_in_order(&mut story).await;
}

async fn the_program_checks_a_node(story: &Story) {
    let size = story.rehearsal.applied(1).await;
    for node in story.rehearsal.ids() {
        let url = story.rehearsal.url(node);
        let shown = story.rehearsal.tamga(&["checkpoint", &url]).await.ended_with(0).json();
        assert_eq!((&shown["outcome"], &shown["checkpoint"]["size"]), (&json!("verified"), &json!(size)), "{shown}");
        let audited = story.rehearsal.tamga(&["audit", &url]).await.ended_with(0).json();
        assert_eq!(audited["audit"]["ok"], json!(true), "{audited}");
        assert_eq!(audited["audit"]["verdicts_not_rederived"], json!(0), "bodies are public after the seal: {audited}");
    }
    // Another digest was pinned: whatever this node shows is refuted.
    let other = ElectionId([7; 32]).to_string();
    let foreign =
        run(tamga(), &["checkpoint", &story.rehearsal.url(1), "--genesis", &other, "--json"]).await.ended_with(2);
    assert_eq!(foreign.json()["outcome"], json!("unchecked"));
    // If the node or the leaf does not exist, the result is unchecked.
    let nobody = story.rehearsal.tamga(&["checkpoint", "http://127.0.0.1:1"]).await.ended_with(2);
    assert_eq!(nobody.json()["outcome"], json!("unchecked"));
    let out = story.rehearsal.folder().join("none");
    let beyond = story
        .rehearsal
        .tamga(&["prove", &story.rehearsal.url(1), "--leaf", "999999", "--out", out.to_str().unwrap()])
        .await;
    assert_eq!(beyond.ended_with(2).json()["outcome"], json!("unchecked"));
    assert_eq!(run(tamga(), &["checkpoint"]).await.code, 2, "wrong use");
}

async fn the_program_shows_results(story: &Story, own: &[Vec<u64>]) {
    let shown = story.rehearsal.tamga(&["results", &story.rehearsal.url(3)]).await.ended_with(0).json();
    let results = &shown["results"];
    assert_eq!(results["sealed"], json!(true), "{shown}");
    for (place, row) in results["tally"]["constituencies"].as_array().unwrap().iter().enumerate() {
        let sum = |basis: &str| -> Vec<u64> {
            row[basis]["counts"].as_array().unwrap().iter().map(|count| count.as_u64().unwrap()).collect()
        };
        assert_eq!(sum("hand"), sum("machine"), "{row}");
        // Away: four of constituency 1 at station 3, four at the remote station; four of constituency 2 at station 1.
        let away = if place == 0 { 8 } else { 4 };
        assert_eq!(sum("hand").iter().sum::<u64>(), own[place].iter().sum::<u64>() + away, "{row}");
    }
}

async fn the_program_proves_offline(story: &Story) {
    let (record, judged) = &story.records[5];
    let file = story.rehearsal.folder().join("proof");
    let path = file.to_str().unwrap();
    let id = record.signed.id().to_string();
    let proved = story
        .rehearsal
        .tamga(&["prove", &story.rehearsal.url(2), "--record", &id, "--out", path])
        .await
        .ended_with(0)
        .json();
    assert_eq!(proved["leaf"], json!(judged.leaf.get()), "{proved}");
    let verified = story.rehearsal.tamga(&["verify", path]).await.ended_with(0).json();
    assert_eq!((&verified["outcome"], &verified["record"]), (&json!("verified"), &json!(id)), "{verified}");
    // A bare receipt as a node gives it, with entry 0 from a file.
    let bare = found(story.rehearsal.public(1), &format!("/api/v1/receipts/{}?format=cbor", judged.leaf)).await;
    Receipt::from_bytes(&bare.body).unwrap().verify(&story.rehearsal.world.trust).unwrap();
    let entry = found(story.rehearsal.public(1), "/api/v1/genesis").await.body;
    let receipt = story.rehearsal.folder().join("receipt");
    let genesis = story.rehearsal.folder().join("entry0");
    std::fs::write(&receipt, &bare.body).unwrap();
    std::fs::write(&genesis, entry).unwrap();
    let arguments = ["verify", receipt.to_str().unwrap(), "--genesis-file", genesis.to_str().unwrap()];
    story.rehearsal.tamga(&arguments).await.ended_with(0);
    story.rehearsal.tamga(&arguments[..2]).await.ended_with(2);
    a_changed_proof_is_refuted(story, &file).await;
}

/// Each change leaves the proof readable, because an unreadable proof counts as unchecked, not as refuted.
async fn a_changed_proof_is_refuted(story: &Story, file: &Path) {
    let good = std::fs::read(file).unwrap();
    let (ProofFile::Bundle(bundle), _) = read_proof(&good).unwrap() else { panic!("no bundle") };
    let place = |part: &[u8]| good.windows(part.len()).position(|bytes| bytes == part).unwrap();
    let signature = place(&bundle.receipt.entry) + bundle.receipt.entry.len() - 1;
    let hash = place(bundle.receipt.proof.sha256.path()[0].as_bytes());
    // Substitute another valid base64 letter in the last cosignature.
    let letter = good.len() - 20;
    let other = if good[letter] == b'A' { b'B' } else { b'A' };
    for (at, byte) in [(signature, good[signature] ^ 1), (hash, good[hash] ^ 1), (letter, other)] {
        let mut forged = good.clone();
        forged[at] = byte;
        std::fs::write(file, forged).unwrap();
        let ran = story.rehearsal.tamga(&["verify", file.to_str().unwrap()]).await;
        assert_eq!(ran.code, 1, "byte {at}: {ran:?}");
    }
}

async fn the_program_finds_one_changed_byte(story: &Story) {
    let folder = story.rehearsal.folder().join("copy");
    let path = folder.to_str().unwrap();
    story.rehearsal.tamga(&["download", &story.rehearsal.url(1), path]).await.ended_with(0);
    story.rehearsal.tamga(&["audit", path]).await.ended_with(0);
    let bundle = walk(&folder.join("tile/entries")).pop().unwrap();
    let good = std::fs::read(&bundle).unwrap();
    // Walk to the middle entry: two bytes of length before each.
    let mut at = 0;
    let mut leaf = 0;
    while at < good.len() / 2 {
        at += 2 + usize::from(u16::from_be_bytes([good[at], good[at + 1]]));
        leaf += 1;
    }
    let mut forged = good.clone();
    forged[at + 40] ^= 1;
    std::fs::write(&bundle, &forged).unwrap();
    let refuted = story.rehearsal.tamga(&["audit", path]).await.ended_with(1).json();
    let first = refuted["audit"]["findings"].as_array().unwrap().iter().find_map(|finding| finding["leaf"].as_u64());
    assert_eq!((&refuted["outcome"], first), (&json!("refuted"), Some(leaf)), "{}", refuted["audit"]["findings"][0]);
    let genesis = story.rehearsal.world.trust.election_id().to_string();
    let text = run(tamga(), &["audit", path, "--genesis", &genesis]).await.ended_with(1);
    assert!(text.out.contains(&format!("first invalid entry: {leaf}\n")), "{text:?}");
    story.rehearsal.tamga(&["results", path]).await.ended_with(1);
    std::fs::write(&bundle, good).unwrap();
    assert_ne!(story.rehearsal.tamga(&["audit", path]).await.ended_with(0).json()["checkpoint"], Value::Null);
}

async fn a_node_that_is_asked_to_end_ends_in_order(story: &mut Story) {
    for node in story.rehearsal.ids() {
        let process = story.rehearsal.node_mut(node);
        process.ask_to_end();
        let status = process.ended_within(GENEROUS).await;
        assert!(status.is_some_and(|status| status.success()), "node {node}: {status:?}");
        let ledger = story.rehearsal.data(node).join("ledger");
        run(tamga_node(), &["fsck", ledger.to_str().unwrap()]).await.ended_with(0);
    }
}
