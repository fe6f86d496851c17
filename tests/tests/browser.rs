//! Tests the site in Debian's Chromium, driven by Playwright (`tests/browser/run.mjs`), with accessibility checks by
//! axe-core.
//!
//! With `TAMGA_GALLERY=1`, screenshots are saved in `target/browser/`.

use crate::prelude::*;
use base64::Engine as _;
use serde_json::Map;
use tamga_ledger::kinds::{Code, LegalAct};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/run: needs Chromium and the npm packages"]
async fn site_can_be_read_and_verified_in_a_browser() {
    let chromium = tools::chromium();
    let rehearsal = Rehearsal::open(Plan::whole_day(3)).await;
    day::enter_equipment(&rehearsal).await;
    let nodes: Vec<String> = rehearsal.ids().map(|id| rehearsal.url(id)).collect();
    let pictures = Pictures { folder: rehearsal.folder() };
    let seen = json!({ "nodes": nodes, "chromium": chromium });
    let voted = day::vote(&rehearsal).await;
    pictures.taken("day", &seen).await;
    let day = day::count(&rehearsal, voted).await;
    // Wait for a second checkpoint, so that the court bundles contain a consistency proof.
    rehearsal.agreed(rehearsal.ids()).await;
    day::enter_printer(&rehearsal).await;
    let checkpoint = rehearsal.agreed(rehearsal.ids()).await;
    let size = checkpoint.checkpoint().size.get();
    for id in rehearsal.ids() {
        until("the lists to have come up to the checkpoint", async || {
            let lists = found(rehearsal.public(id), "/api/v1/irregularities").await.json();
            if lists["covered_size"] == json!(size) { Ok(()) } else { Err(lists["covered_size"].to_string()) }
        })
        .await;
    }
    let leaf = day.hand_protocols[0];
    let receipt = found(rehearsal.public(1), &format!("/api/v1/receipts/{leaf}?format=cbor")).await.body;
    let genesis = found(rehearsal.public(1), "/api/v1/genesis").await.body;
    let genesis_file = rehearsal.folder().join("genesis.entry");
    std::fs::write(&genesis_file, &genesis).unwrap();
    let note = found(rehearsal.public(1), "/checkpoint").await;
    let archive = found(rehearsal.public(1), "/api/v1/checkpoints").await.json();
    let sizes: Vec<u64> =
        archive["checkpoints"].as_array().unwrap().iter().filter_map(|one| one["size"].as_u64()).collect();
    let before = sizes.iter().filter(|before| **before < size).max().unwrap();
    let older = found(rehearsal.public(1), &format!("/checkpoints/{before}")).await;
    let mut tags: Vec<_> = day.voters.iter().map(|(_, voter)| rehearsal.world.tag(*voter)).collect();
    tags.sort_by_key(|tag| tag.roll_leaf());
    let middle = &tags[tags.len() / 2];
    let first = &tags[0];
    let last = &tags[tags.len() - 1];
    let election = rehearsal.world.trust.election_id();
    let write_code = |tag: &_| tamga_author::registry::voter_code(election, tag);
    let absent: Vec<String> =
        (40..46).map(|number| write_code(&rehearsal.world.tag(Voter { home: 1, number }))).collect();
    let code = found(rehearsal.public(1), "/api/v1/stations/1").await.json()["units"][0]["hand"]["code"].clone();
    let plan = json!({
        "code": code,
        "admitted": [write_code(first), write_code(middle), last.to_string()],
        "last_admitted": last.to_string(),
        "absent": absent,
        "code_of_another_election": tamga_author::registry::voter_code(&tamga_ledger::ids::ElectionId([7; 32]), first),
        "chromium": chromium,
        "nodes": nodes,
        "election": rehearsal.world.trust.election_id().to_string(),
        "hand_protocol": leaf,
        "second_attempt": day.second_attempt,
        "serials": day::SERIALS,
        "receipt": BASE64.encode(&receipt),
        "forged": forgeries(&receipt),
        "court": court_files(&rehearsal, &receipt).await,
        "genesis_file": genesis_file,
        "checkpoint": note.text(),
        "older": older.text(),
        "waiting": rehearsal.folder().join("waiting"),
    });
    let waiting = rehearsal.folder().join("waiting");
    let plan_file = rehearsal.folder().join("plan.json");
    std::fs::write(&plan_file, plan.to_string()).unwrap();
    if let Some(held) = std::env::var_os("TAMGA_BROWSER_HOLD") {
        // To help with work on the pages, keep the cluster running until this file is deleted.
        std::fs::write(&held, plan.to_string()).unwrap();
        while Path::new(&held).exists() {
            tokio::time::sleep(Duration::from_millis(500)).await;
        }
        return;
    }
    let script = Program::from_browser_script("run.mjs").arg(&plan_file).arg(repository_path("target/browser"));
    let mut ran = std::pin::pin!(script.check());
    // The browser's last test leaves a page open and waits for a new protocol.
    let entry = tamga_ledger::receipt::Receipt::from_bytes(&receipt).unwrap().entry;
    let correct = async {
        while !waiting.exists() {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        rehearsal.judged(&rehearsal.world.corrected(1, &entry)).await
    };
    tokio::select! {
        () = &mut ran => {}
        judged = correct => {
            assert!(judged.verdict.is_accepted(), "{}", judged.verdict);
            ran.await;
        }
    }
    let mut seen = plan;
    seen["since"] = found(rehearsal.public(1), "/api/v1/changes").await.json()["moments"][0]["size"].clone();
    annul(&rehearsal).await;
    pictures.taken("annulled", &seen).await;
}

/// Checks the pages on a phone and a desktop. With `TAMGA_GALLERY=1`, also saves screenshots in `target/browser/STAGE`.
struct Pictures<'a> {
    folder: &'a Path,
}

impl Pictures<'_> {
    async fn taken(&self, stage: &str, plan: &Value) {
        let file = self.folder.join(format!("{stage}.json"));
        std::fs::write(&file, plan.to_string()).unwrap();
        Program::from_browser_script("pictures.mjs")
            .args([file, repository_path("target/browser")])
            .arg(stage)
            .check()
            .await;
    }
}

/// Has a court annul the vote at station 1, and waits until node 1 has published the act.
async fn annul(rehearsal: &Rehearsal) {
    let world = &rehearsal.world;
    let act = LegalAct {
        date: "2025-12-05".to_owned(),
        issuer_number: 2,
        final_act: Code::FALSE,
        document: Digest([9; 32]),
        ..legal_act("12/3", Issuer::Court, ActEffect::Annul)
    };
    let act = world.record_builder.legal_act(&[public_key(&world.commission)], Scope::Station(1), &act).unwrap();
    let judged = rehearsal.accepted(&act.sign(&[&world.commission]).unwrap()).await;
    rehearsal.published(1, judged.leaf.get() + 1).await;
}

/// `station.mjs` starts the programs itself, as docs/guides/founding.md and docs/guides/station.md say.
#[tokio::test]
#[ignore = ".ci/run: needs Chromium and the npm packages"]
async fn station_day_works_by_keyboard_while_each_component_fails_once() {
    play_in_browser("station.mjs", "browser").await;
}

/// Writes court bundles with `tamga bundle`, and invalid ones that must be rejected, to the rehearsal's folder.
async fn court_files(rehearsal: &Rehearsal, receipt: &[u8]) -> Value {
    let url = rehearsal.url(1);
    let id = rehearsal.world.trust.election_id().to_string();
    let entry = tamga_ledger::receipt::Receipt::from_bytes(receipt).unwrap().entry;
    let record = tamga_ledger::entry::Entry::from_bytes(&entry).unwrap().record_id().to_string();
    let mut files = Map::new();
    let mut made = Vec::new();
    let order: &[&str] = &["--order", "decision 7 of 2025-12-05"];
    for (name, what, with) in [
        ("station", ["--station", "1"], order),
        ("constituency", ["--constituency", "1"], &[][..]),
        ("record", ["--record", &record], &[]),
    ] {
        let file = rehearsal.folder().join(format!("{name}.court"));
        let out = ["--genesis", &id, "--out", file.to_str().unwrap()];
        run(tamga(), &[&["bundle", &url][..], &what, with, &out].concat()).await.ended_with(0);
        made.push(std::fs::read(&file).unwrap());
        files.insert(name.to_owned(), json!(file));
    }
    let good = CourtBundle::from_bytes(&made[0]).unwrap();
    assert!(good.checkpoints.len() > 1, "a proof between checkpoints is to be checked too");
    let asked = good.items.iter().position(|item| item.asked).unwrap();
    let changed = |change: &dyn Fn(&mut CourtBundle)| {
        let mut other = good.clone();
        change(&mut other);
        other.to_bytes()
    };
    let turned = |part: &[u8]| {
        let mut bytes = made[0].clone();
        let at = bytes.windows(part.len()).position(|window| window == part).unwrap();
        bytes[at + part.len() / 2] ^= 1;
        bytes
    };
    let vectors = include_str!("../../ledger/tests/vectors/json/courts.json");
    let vectors: Value = serde_json::from_str(vectors).unwrap();
    let other = vectors["courts"].as_array().unwrap().iter().find(|one| one["accepted"] == json!(true)).unwrap();
    let mut noise = made[0].clone();
    noise.truncate(noise.len() / 2);
    // Add the entries of the constituency's other stations, which this bundle does not need.
    let mut crowded = CourtBundle::from_bytes(&made[1]).unwrap();
    let about: Vec<_> = good.items.iter().filter(|item| item.asked).map(|item| item.leaf).collect();
    crowded.subject = good.subject.clone();
    crowded.items.iter_mut().for_each(|item| item.asked = about.contains(&item.leaf));
    let wrong: [(&str, Vec<u8>); 12] = [
        ("other people's entries", crowded.to_bytes()),
        ("one bit of an entry", turned(&good.items[asked].entry)),
        ("one bit of the genesis record", turned(&good.items[0].entry)),
        ("a shared hash", turned(good.sha256.hashes()[0].as_bytes())),
        ("a shared BLAKE3 hash", turned(good.blake3.hashes()[0].as_bytes())),
        ("the way between checkpoints", turned(good.checkpoints[1].proof.sha256.path()[0].as_bytes())),
        ("a checkpoint's root", changed(&|bundle| bundle.checkpoints[1].note = other_root(&good.checkpoints[1].note))),
        ("a mark", changed(&|bundle| bundle.items[asked].asked = false)),
        ("an entry left out", changed(&|bundle| drop(bundle.items.remove(asked)))),
        ("the order left out", changed(&|bundle| bundle.order.clear())),
        ("half a file", noise),
        ("another ledger's", hex::decode(other["court"].as_str().unwrap()).unwrap()),
    ];
    let neither = rehearsal.folder().join("neither");
    std::fs::write(&neither, b"\x89PNG\r\n\x1a\n and so on").unwrap();
    let mut refused = Map::new();
    for (number, (name, bytes)) in wrong.into_iter().enumerate() {
        let file = rehearsal.folder().join(format!("wrong-{number}.court"));
        std::fs::write(&file, bytes).unwrap();
        refused.insert(name.to_owned(), json!(file));
    }
    json!({ "good": files, "wrong": refused, "neither": neither })
}

/// Returns a well-formed copy of the note with a different root.
fn other_root(note: &str) -> String {
    let root = note.lines().nth(2).unwrap();
    let first = if root.starts_with('A') { "B" } else { "A" };
    note.replacen(root, &format!("{first}{}", &root[1..]), 1)
}

/// Returns copies of the receipt with one byte changed in each part that is verified.
fn forgeries(receipt: &[u8]) -> Map<String, Value> {
    let parsed = tamga_ledger::receipt::Receipt::from_bytes(receipt).unwrap();
    let at = |part: &[u8]| receipt.windows(part.len()).position(|window| window == part).unwrap();
    let path = parsed.proof.sha256.path().first().unwrap();
    let blake3 = parsed.proof.blake3.path().first().unwrap();
    let bit = |place: usize| (place, receipt[place] ^ 1);
    // In text, substitute another valid base64 letter. Unreadable data would count as unchecked, not as refuted.
    let letter = |place: usize| (place, if receipt[place] == b'A' { b'B' } else { b'A' });
    // The last line may be the shared log key's, which verifiers ignore.
    let first_line = parsed.checkpoint.lines().find(|line| line.starts_with('—')).unwrap().as_bytes();
    let places = [
        ("entry", bit(at(&parsed.entry) + parsed.entry.len() - 3)),
        ("SHA-256 path", bit(at(path.as_bytes()) + 7)),
        ("BLAKE3 path", bit(at(blake3.as_bytes()) + 7)),
        ("checkpoint", letter(at(b"\nblake3 ") + 12)),
        ("signature", letter(at(first_line) + first_line.len() - 60)),
    ];
    let mut forged = Map::new();
    for (name, (place, byte)) in places {
        let mut bytes = receipt.to_vec();
        bytes[place] = byte;
        forged.insert(name.to_owned(), BASE64.encode(bytes).into());
    }
    forged
}
