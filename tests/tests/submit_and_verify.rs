//! Runs a small election day on real nodes, up to the Archive seal. `tamga` then verifies everything, trusting only
//! the genesis digest.

use crate::prelude::*;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::{Kind, Stage};
use tamga_ledger::receipt::Receipt;
use tamga_tests::world::{POSITIONS, constituency_of};
use tamga_verify::verify::{ProofFile, read_proof};

struct Story {
    rehearsal: Rehearsal,
    /// The identifications and the last two seals.
    records: Vec<(Submission, Judgement)>,
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_whole_day_is_judged_published_and_verified_without_trusting_a_node() {
    let rehearsal = Rehearsal::open(Plan::whole_day(3)).await;
    let day = day::pass(&rehearsal).await;
    let mut story = Story { rehearsal, records: day.identifications };
    for stage in [Stage::Results, Stage::Archive] {
        story.records.push(day::seal(&story.rehearsal, stage, &[]).await);
    }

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
    // All three publish the same, and every step of the day is in it.
    let agreed = story.rehearsal.agreed(1..=3).await;
    let copy = Copy::fetch(story.rehearsal.public(2), &story.rehearsal.world.trust).await;
    assert_eq!(copy.checkpoint.checkpoint(), agreed.checkpoint());
    let kinds: BTreeSet<u16> = copy
        .entries
        .iter()
        .map(|entry| match tamga_ledger::entry::Entry::from_bytes(entry).unwrap().payload {
            tamga_ledger::entry::Payload::Full(signed) => signed.parse().unwrap().kind,
            tamga_ledger::entry::Payload::Stub(_) => panic!("no counts were refused"),
        })
        .collect();
    let expected = [
        Kind::Election,
        Kind::Statement,
        Kind::DefinitionPart,
        Kind::Key,
        Kind::RollChunk,
        Kind::Holders,
        Kind::Seal,
        Kind::StationPhase,
        Kind::Identification,
        Kind::BallotBatch,
        Kind::AdmissionTable,
        Kind::TotalOpening,
        Kind::Protocol,
        Kind::CellProof,
        Kind::Release,
        Kind::LegalAct,
        Kind::Case,
    ];
    assert_eq!(kinds, expected.map(|kind| kind as u16).into());

    the_program_checks_a_node(&story).await;
    the_program_shows_results(&story, &day.voters).await;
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

async fn the_program_shows_results(story: &Story, voters: &[(u32, Voter)]) {
    let shown = story.rehearsal.tamga(&["results", &story.rehearsal.url(3)]).await.ended_with(0).json();
    let results = &shown["results"];
    assert_eq!(results["sealed"], json!(true), "{shown}");
    let mut cast = [[0; POSITIONS]; 2];
    let mut shown_by_scanners = cast;
    for (station, voter) in voters {
        let constituency = constituency_of(voter.home) as usize - 1;
        cast[constituency][voter.number as usize % POSITIONS] += 1;
        shown_by_scanners[constituency][voter.number as usize % POSITIONS] += u64::from(*station == voter.home);
    }
    for place in 0..2 {
        let row = &results["tally"]["constituencies"][place];
        assert_eq!(row["hand"]["counts"], json!(cast[place]), "{row}");
        assert_eq!(row["machine"]["counts"], json!(shown_by_scanners[place]), "{row}");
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
    let ProofFile::Bundle(bundle) = read_proof(&good).unwrap() else { panic!("no bundle") };
    let place = |part: &[u8]| good.windows(part.len()).position(|bytes| bytes == part).unwrap();
    let signature = place(&bundle.receipt.entry) + bundle.receipt.entry.len() - 1;
    let hash = place(bundle.receipt.proof.sha256.path()[0].as_bytes());
    // Substitute another valid base64 letter in the first signature. Verifiers ignore the shared log key's.
    let first_line = bundle.receipt.checkpoint.lines().find(|line| line.starts_with('—')).unwrap().as_bytes();
    let letter = place(first_line) + first_line.len() - 20;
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
