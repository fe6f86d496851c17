//! A commission runs its whole day with the programs against running nodes: keys, custody, phases, a void, protocols,
//! copies and tables.

#![allow(clippy::unwrap_used, reason = "test code")]

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use futures::future::join_all;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use tamga_ledger::codec;
use tamga_ledger::kinds::{Body as _, KeyRegistration};
use tamga_ledger::record::{RECORD_BYTES_MAX, Record};
use tamga_node::proto::GetDocumentRequest;
use tamga_node::proto::reading_client::ReadingClient;
use tamga_tests::desk::{Desk, Person};
use tamga_tests::page::Reader;
use tamga_tests::program::{ProgramOutput, run, tamga};
use tamga_tests::station::Sums;
use tamga_tests::wait::until;
use tamga_tests::world::{CONSTITUENCIES, Voter};
use tamga_tests::{Plan, Rehearsal, http};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/run: slow"]
async fn commission_runs_a_whole_election_day_from_the_command_line() {
    let rehearsal = Rehearsal::open(Plan::version_1(3)).await;
    let desk = Desk::new(&rehearsal);
    let a = desk.person("chair").await;
    let b = desk.person("secretary").await;
    let c = desk.person("member").await;
    let keeper = desk.person("keeper").await;
    let observer = desk.person("observer").await;
    let station: &[&str] = &["--station", "1"];
    desk.register(&[
        (&a, "member", station),
        (&b, "member", station),
        (&c, "member", station),
        (&keeper, "custodian", &[]),
        (&observer, "observer", &[]),
    ])
    .await;

    equipment(&desk, &keeper, &a).await;
    everybody_sees_the_equipment(&desk).await;
    phases(&desk, &[&a, &b, &c]).await;
    papers(&desk, &[&a, &b, &c], &observer).await;
}

const UNIT: [&str; 4] = ["--station", "1", "--unit", "1"];

/// Tracks a scanner from storage to the unit, where it is then lost.
async fn equipment(desk: &Desk<'_>, keeper: &Person, chair: &Person) {
    let piece = |event: &'static str| ["custody", event, "--serial", "АСУ-2", "--item", "scanner"];
    let both = [keeper, chair];
    let at = |event, more: &[&'static str]| [&piece(event)[..], more].concat();
    desk.record(&both, &UNIT, &at("enter", &["--store", "склад 1"]), "accepted").await;
    desk.record(&both, &UNIT, &at("seal", &["--seal", "P-1"]), "accepted").await;
    let hand = [&piece("hand-over")[..], &["--seal", "P-1", "--from", &keeper.id, "--to", &chair.id]].concat();
    desk.record(&both, &UNIT, &hand, "accepted").await;
    let wrong = at("unseal", &["--seal", "P-9"]);
    desk.record(&both, &UNIT, &wrong, "accepted with flags seals-differ").await;
    desk.record(&both, &UNIT, &at("check", &["--holds", "all"]), "accepted").await;
    desk.record(&both, &UNIT, &at("deploy", &[]), "accepted").await;

    let known = desk.query(&["custody"]).await.ended_with(0).json();
    assert_eq!((&known["counts"]["deployed"], &known["unused"]), (&json!(1), &json!(["АСУ-2"])), "{known:#}");
    let history = desk.query(&["custody", "--serial", "АСУ-2", "--lang", "ru"]).await.ended_with(0).json();
    let events: Vec<_> = history["events"].as_array().unwrap().iter().map(|one| one["event"].clone()).collect();
    assert_eq!(json!(events), json!(["enter", "seal", "hand-over", "unseal", "check", "deploy"]));
    desk.query(&["custody", "--serial", "nobody"]).await.ended_with(1);
    let words = ["custody", "--lang", "ru", &desk.url, "--genesis", &desk.genesis];
    let words = run(tamga(), &words).await.ended_with(0).out;
    assert!(words.contains("АСУ: в работе, пункт 1/1"), "{words}");
}

/// The inventory and one item's history appear in the HTTP API, over gRPC, and on the pages in three languages.
async fn everybody_sees_the_equipment(desk: &Desk<'_>) {
    let address = desk.rehearsal.public(1);
    let history = "/api/v1/custody/%D0%90%D0%A1%D0%A3-2";
    until("the list of the piece", async || {
        let answer = http::get(address, history).await.unwrap();
        if answer.status == 200 && answer.json()["total"] == 6 { Ok(()) } else { Err(answer.text().to_owned()) }
    })
    .await;
    let events = http::found(address, history).await.json();
    let told: Vec<_> = events["items"].as_array().unwrap().iter().map(|one| (&one["what"], &one["verdict"])).collect();
    assert_eq!(told[3], (&json!("unseal"), &json!("accepted-with-flags")), "{events:#}");
    let pieces = http::found(address, "/api/v1/custody?station=1").await.json();
    let piece = &pieces["items"][0];
    assert_eq!(
        (&piece["serial"], &piece["item"], &piece["stand"]),
        (&json!("АСУ-2"), &json!("scanner"), &json!("deployed"))
    );
    assert_eq!(
        (&piece["missing"], &piece["ready"], &piece["about"]["unit"]),
        (&json!([]), &json!(true), &json!(1)),
        "{piece:#}"
    );
    assert_eq!(http::found(address, "/api/v1/custody?station=2").await.json()["total"], 0);
    let unit = http::found(address, "/api/v1/stations/1").await.json()["units"][0]["equipment"].clone();
    assert_eq!(
        (&unit["deployed"], &unit["ready"], &unit["unused"]),
        (&json!(1), &json!(1), &json!(["АСУ-2"])),
        "{unit:#}"
    );
    let document = http::found(address, "/api/openapi.json").await.json();
    for (schema, value) in [("Piece", piece), ("UnitEquipment", &unit)] {
        let described = document["components"]["schemas"][schema]["properties"].as_object().unwrap();
        assert!(described.keys().eq(value.as_object().unwrap().keys()), "{schema}: {value:#}");
    }
    assert_eq!(http::get(address, "/api/v1/custody/nobody").await.unwrap().status, 404);
    let mut reading = ReadingClient::connect(format!("http://{address}")).await.unwrap();
    let request = GetDocumentRequest { address: "/api/v1/custody".to_owned() };
    let reply = reading.get_document(request).await.unwrap().into_inner();
    assert_eq!(serde_json::from_slice::<Value>(&reply.body).unwrap()["items"][0], *piece);
    for (lang, words) in [
        ("ky", ["АСУ-2", "иште", "Даяр"]),
        ("ru", ["АСУ-2", "в работе", "Готово"]),
        ("en", ["АСУ-2", "in use", "Ready"]),
    ] {
        let station = http::found(address, &format!("/{lang}/stations/1")).await;
        let own = http::found(address, &format!("/{lang}/equipment/%D0%90%D0%A1%D0%A3-2")).await;
        for word in words {
            assert!(station.text().contains(word) && own.text().contains(word), "{lang}: {word}");
        }
    }
}

async fn phases(desk: &Desk<'_>, members: &[&Person; 3]) {
    let say = async |what: &[&str], verdict: &str| desk.record(members, &UNIT, what, verdict).await;
    let closure = desk.draft(members, &UNIT, &["close-unit", "--reason", "members"]).await.ended_with(2).json();
    assert!(closure["error"].as_str().unwrap().contains("version 1 of the rules"), "{closure:#}");
    say(&["suspend", "--seal", "S-1"], "accepted").await;
    say(&["suspend"], "refused: phase-invalid").await;
    say(&["resume", "--seal", "S-2"], "accepted with flags seals-differ").await;
    say(&["box-out", "--seal", "B-1"], "accepted").await;
    say(&["box-in", "--seal", "B-1"], "accepted").await;
    say(&["replace", "АСУ-1", "АСУ-2"], "accepted with flags equipment-unknown").await;
    say(&["offline-start"], "accepted").await;
    say(&["offline-end"], "accepted").await;
    let (admitted, _) = desk.rehearsal.admit(1, Voter { home: 1, number: 0 }).await;
    let id = admitted.signed.id().to_string();
    desk.record(&members[..2], &UNIT, &["void", &id], "accepted").await;
    say(&["balance", "--list-total", "50", "--identified-local", "1", "--signatures", "1"], "accepted").await;
    let close = ["close", "--list-total", "50", "--identified-local", "1", "--signatures", "1", "--printed-own", "1"];
    say(&close, "accepted with flags balance-broken").await;
}

/// Records a protocol, its correction, an observer's copy and a summary table.
async fn papers(desk: &Desk<'_>, members: &[&Person; 3], observer: &Person) {
    let seed = desk.path("unit.seed");
    std::fs::write(&seed, "07".repeat(32)).unwrap();
    let lines = |voters: &'static str, valid: &'static str| {
        let line = |code: &'static str, figure: &str| ["--line".to_owned(), format!("{code}={figure}")];
        let figures = [
            ("1", "50"),
            ("2", voters),
            ("3", "0"),
            ("4", voters),
            ("5", "0"),
            ("6", "0"),
            ("7", "5"),
            ("8", "0"),
            ("9", "0"),
            ("10", valid),
        ];
        figures.iter().flat_map(|(code, figure)| line(code, figure)).collect::<Vec<_>>()
    };
    let protocol = |figures: &[String], more: &[&str]| {
        let head = ["protocol", "--form", "kg-2025-rehearsal", "--counts", "3,1,1,0,0", "--seed", &seed];
        let figures = figures.iter().map(String::as_str);
        head.into_iter().chain(figures).chain(more.iter().copied()).map(str::to_owned).collect::<Vec<_>>()
    };
    let args = |all: &[String]| {
        all.iter().map(String::as_str).collect::<Vec<_>>().iter().map(|one| (*one).to_owned()).collect::<Vec<String>>()
    };

    let broken = args(&protocol(&lines("5", "4"), &[]));
    let broken: Vec<&str> = broken.iter().map(String::as_str).collect();
    let refused = desk.draft(members, &UNIT, &broken).await.ended_with(2).json();
    assert!(refused["error"].as_str().unwrap().contains("5 against 4"), "the device insists: {refused:#}");

    let first = protocol(&lines("5", "5"), &[]);
    let first: Vec<&str> = first.iter().map(String::as_str).collect();
    let id = desk.record(members, &UNIT, &first, "accepted with flags papers-differ").await;
    let second = protocol(&lines("6", "5"), &["--explanation", "2"]);
    let second: Vec<&str> = second.iter().map(String::as_str).collect();
    let corrects = [&UNIT[..], &["--supersedes", &id]].concat();
    let id = desk.record(members, &corrects, &second, "accepted with flags papers-differ correction").await;

    let unit = desk.query(&["unit", "--station", "1"]).await.ended_with(0).json();
    let changes = &unit["report"]["protocols"][1]["changes"];
    assert_eq!(
        *changes,
        json!([
            { "figure": "line 2", "before": 5, "after": 6 },
            { "figure": "line 4", "before": 5, "after": 6 },
        ])
    );
    assert_eq!(unit["report"]["protocols"][1]["explanation"], 2);

    let copy = ["countersign", "copy", "--target", &id, "--line", "2=5", "--counts", "3,1,1,0,0"];
    desk.record(&[observer], &UNIT, &copy, "accepted with flags copy-differs").await;
    let table = lines("6", "5");
    let table = ["table", "--form", "kg-2025-rehearsal", "--source-record", &id]
        .into_iter()
        .chain(table.iter().map(String::as_str));
    let table: Vec<&str> = table.collect();
    let commission =
        Person { folder: desk.path("organisations/org-1").into(), public: "org-1".to_owned(), id: String::new() };
    let district = ["--constituency", "1"];
    desk.record(&[&commission], &district, &table, "accepted with flags summary-incomplete").await;
    let tables = desk.query(&["tables"]).await.ended_with(0).json();
    assert_eq!(tables["tables"][0]["check"]["lines"], json!([]), "{tables:#}");
}

/// Follows a ballot scanner's counts from the first batch to the nationwide sum. Cells with fewer than three ballots
/// are never shown individually.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/release stories: slow"]
async fn scanner_counts_are_committed_and_opened_from_the_command_line() {
    let mut rehearsal = Rehearsal::start(Plan::version_1(3)).await;
    let desk = Desk::new(&rehearsal);
    roll_sealed(&desk).await;
    let mut scanners = Vec::new();
    for station in 1..=5_u32 {
        scanners.push(desk.person(&format!("scanner-{station}")).await);
        desk.tamga(&["day", "seed", "--out", &desk.path(&format!("{station}.seed"))]).await.ended_with(0);
    }
    desk.tamga(&["day", "seed", "--out", &desk.path("1.seed")]).await.ended_with(2);
    let a = desk.person("chair").await;
    let b = desk.person("secretary").await;
    let c = desk.person("member").await;
    let places: Vec<String> = (1..=5).map(|station| station.to_string()).collect();
    let units: Vec<[&str; 4]> = places.iter().map(|place| ["--station", place, "--unit", "1"]).collect();
    let mut people: Vec<(&Person, &str, &[&str])> =
        scanners.iter().zip(&units).map(|(person, unit)| (person, "scanner", &unit[..])).collect();
    people.extend([&a, &b, &c].map(|member| (member, "member", &["--station", "1"][..])));
    desk.register(&people).await;
    opened(&desk, &[&a, &b, &c]).await;
    for station in 2..=5 {
        rehearsal.open_station(station).await;
    }
    // Station 1 has four local voters and one from constituency 2. Station 2 has one voter, and station 5 has two from
    // station 1.
    for (station, home, number) in
        [(1, 1, 0), (1, 1, 1), (1, 1, 2), (1, 1, 3), (1, 3, 0), (2, 2, 0), (5, 1, 4), (5, 1, 5)]
    {
        rehearsal.admit(station, Voter { home, number }).await;
    }

    first_unit(&desk, &scanners[0], &[&a, &b, &c]).await;
    let commission =
        Person { folder: desk.path("organisations/org-1").into(), public: "org-1".to_owned(), id: String::new() };
    let parts: Vec<String> = (1..=5).map(|station| desk.path(&format!("{station}.part"))).collect();
    let parts: Vec<&str> = parts.iter().map(String::as_str).collect();
    let first = [&["total", "--basis", "machine"], &parts[..1]].concat();
    let early = desk.draft(&[&commission], &["--constituency", "1"], &first).await.ended_with(2).json();
    assert!(early["error"].as_str().unwrap().contains("Waiting for units 2/1, 3/1, 4/1, 5/1."), "{early:#}");
    for (station, counts) in [(2, "1,1,0,1,0,0,0\n"), (3, "# nobody came\n"), (4, ""), (5, "1;1;1;0;0;1;0\n")] {
        std::fs::write(desk.path(&format!("{station}.counts")), counts).unwrap();
        let batch = batch(&desk, station, 1, true);
        let batch: Vec<&str> = batch.iter().map(String::as_str).collect();
        desk.record(&[&scanners[station - 1]], &units[station - 1], &batch, "accepted").await;
    }

    let lacking = [&["total", "--basis", "machine"], &parts[..4]].concat();
    let lacking = desk.draft(&[&commission], &["--constituency", "1"], &lacking).await.ended_with(2).json();
    assert!(lacking["error"].as_str().unwrap().contains("missing: 5/1"), "{lacking:#}");
    let mut reader = parts_go_through_the_holders(&desk, &parts).await;
    let parts: Vec<String> =
        (1..=5).map(|station| format!("{}/parts/{station}-1.part", reader.desk().display())).collect();
    let parts: Vec<&str> = parts.iter().map(String::as_str).collect();
    let all = [&["total", "--basis", "machine"], &parts[..]].concat();
    let small = desk.draft(&[&commission], &["--constituency", "2"], &all).await.ended_with(2).json();
    assert!(small["error"].as_str().unwrap().contains("small-cell"), "one paper would be shown: {small:#}");
    reader.substitute("parts/1.part parts/2.part parts/3.part kg-2025", &format!("parts/*.part {}", desk.url));
    reader.substitute("--constituency 7", &format!("--constituency 1 --genesis {}", desk.genesis));
    reader.follow("docs/guides/older-versions.md", "Open the totals of remote ballots").await;
    desk.record(&[&commission], &["--constituency", "1"], &all, "accepted").await;
    by_hand(&desk, &commission, &units).await;

    let audit = desk.query(&["audit"]).await.ended_with(0).json();
    assert_eq!(audit["audit"]["findings"], json!([]), "{audit:#}");
    let results = desk.query(&["results"]).await.ended_with(0).json();
    let machine = &results["results"]["tally"]["constituencies"][0]["machine"];
    // The ballots above: [2,0,0,0,0] + [0,1,0,0,1] at station 1, and [0,1,0,0,0] + [1,0,0,1,0] at stations 2 and 5.
    assert_eq!((&machine["counts"], &machine["remote_counts"]), (&json!([3, 2, 0, 1, 1]), &json!([1, 1, 0, 1, 0])));
    let hand = &results["results"]["tally"]["constituencies"][0]["hand"];
    assert_eq!((&hand["counts"], &hand["remote_counts"]), (&machine["counts"], &machine["remote_counts"]), "{hand:#}");
    let unit = desk.query(&["unit", "--station", "1"]).await.ended_with(0).json();
    assert_eq!(unit["report"]["papers"], 5, "{unit:#}");
    stages_sealed(&desk).await;

    let config = rehearsal.data(1).parent().unwrap().join("node.toml");
    assert!(rehearsal.node_mut(1).end_in_order().await.is_some_and(|status| status.success()));
    reader.substitute("node.toml", config.to_str().unwrap());
    reader.follow("docs/guides/operations.md", "Erase the confidential bodies").await;
}

/// Drafts a stage seal and returns the program's output.
async fn seal(desk: &Desk<'_>, stage: &str, more: &[&str]) -> ProgramOutput {
    let key = desk.path("organisations/org-1/record.key");
    let out = desk.path("seal.cbor");
    let draft = ["record", "draft", "seal", stage, &desk.url, "--genesis", &desk.genesis, "--out", &out];
    desk.tamga(&[&draft[..], &["--reserve-with", &key], more].concat()).await
}

/// Signs and submits the seal in one step, since its only key is available. This needs confirmation.
async fn seal_submitted(desk: &Desk<'_>, verdict: &str) {
    let key = desk.path("organisations/org-1/record.key");
    let draft = desk.path("seal.cbor");
    let submit = ["record", "submit", &draft, &desk.url, "--genesis", &desk.genesis, "--key", &key];
    let asked = desk.tamga(&submit).await.ended_with(2).json();
    assert!(asked["error"].as_str().unwrap().contains("give --yes"), "{asked:#}");
    let judged = desk.tamga(&[&submit[..], &["--yes"]].concat()).await.ended_with(0).json();
    assert_eq!(judged["verdict"], verdict, "{judged:#}");
}

/// The roll is sealed by a command, once all of its parts are there.
async fn roll_sealed(desk: &Desk<'_>) {
    let world = &desk.rehearsal.world;
    let mut records = [world.definition_records(), world.key_records(), world.roll_records()].concat();
    let last = records.pop().unwrap();
    for record in &records {
        desk.rehearsal.accepted(record).await;
    }
    // A station without a roll would lose its voters permanently, so this needs confirmation.
    let lacking = until("the rolls to be published", async || {
        let said = seal(desk, "roll", &[]).await;
        if said.err.contains("without a roll, whose voters could not vote: 4") { Ok(said) } else { Err(said) }
    });
    lacking.await.ended_with(2);
    let judged = desk.rehearsal.accepted(&last).await;
    desk.rehearsal.published(1, judged.leaf.get() + 1).await;
    let drafted = seal(desk, "roll", &[]).await.ended_with(0).json();
    assert_eq!(drafted["expected"], "accepted", "{drafted:#}");
    seal_submitted(desk, "accepted").await;
    let again = seal(desk, "roll", &[]).await.ended_with(2).json();
    assert!(again["error"].as_str().unwrap().contains("is there already"), "{again:#}");
}

/// Seals the voting, the results and the archive. Each command first reports what is still missing.
async fn stages_sealed(desk: &Desk<'_>) {
    let world = &desk.rehearsal.world;
    let early = seal(desk, "results", &[]).await.ended_with(2).json();
    assert!(early["error"].as_str().unwrap().contains("the seal of the voting comes first"), "{early:#}");
    let sums = Sums::new(CONSTITUENCIES);
    for station in 1..=5 {
        let open = seal(desk, "voting", &[]).await.ended_with(2).json();
        let units = (station..=5).map(|station| format!("{station}/1")).collect::<Vec<_>>().join(", ");
        assert!(open["error"].as_str().unwrap().contains(&format!("not closed: {units}")), "{open:#}");
        let judged = desk.rehearsal.accepted(&world.close(station, &sums).report).await;
        desk.rehearsal.published(1, judged.leaf.get() + 1).await;
    }
    let drafted = seal(desk, "voting", &[]).await.ended_with(0).json();
    assert_eq!(drafted["expected"], "accepted", "the node has told the root over admitted voters: {drafted:#}");
    seal_submitted(desk, "accepted").await;

    // Constituency 2 has a single remote ballot, so its total may never be opened.
    let lacking = seal(desk, "results", &[]).await.ended_with(2);
    assert!(lacking.err.contains("remote ballots have not been opened: 2"), "{lacking:?}");
    seal(desk, "results", &["--yes"]).await.ended_with(0);
    seal_submitted(desk, "accepted").await;
    seal(desk, "archive", &[]).await.ended_with(0);
    seal_submitted(desk, "accepted").await;
    assert_eq!(desk.query(&["results"]).await.ended_with(0).json()["results"]["sealed"], true);
}

/// Follows docs/guides/older-versions.md: runs a drill, checks and encrypts each unit's part, and has two holders
/// decrypt them.
async fn parts_go_through_the_holders(desk: &Desk<'_>, parts: &[&str]) -> Reader {
    let page = "docs/guides/older-versions.md";
    let mut reader = Reader::new();
    reader.substitute("DIGEST", &desk.genesis);
    reader.substitute("http://HOST:PORT", &desk.url);
    let file = |name: &str| reader.desk().join(name).to_str().unwrap().to_owned();
    let mut people = Vec::new();
    for name in ["asanov", "bekova", "samatov"] {
        let folder = file(name);
        let new = ["key", "new", "--clear", "--class", "custodian", "--genesis", &desk.genesis, "--out", &folder];
        let made = desk.tamga(&new).await.ended_with(0).json();
        let text = |field: &str| made[field].as_str().unwrap().to_owned();
        people.push(Person { public: text("public_key"), id: text("key"), folder: folder.into() });
    }
    let custodians: Vec<(&Person, &str, &[&str])> = people.iter().map(|one| (one, "custodian", &[][..])).collect();
    desk.register(&custodians).await;
    std::fs::create_dir(file("sealed")).unwrap();
    let unit = file("unit.part");
    reader.follow(page, "The drill").await;
    let inventory = desk.query(&["custody"]).await.ended_with(0).json();
    assert_eq!(inventory["pieces"][0]["missing"], json!([]), "the ledger shows who has answered: {inventory:#}");
    for (station, part) in (1..).zip(parts) {
        std::fs::copy(part, &unit).unwrap();
        reader.substitute("1-1.sealed", &format!("sealed/{station}-1.sealed"));
        reader.follow(page, "A unit encrypts its part").await;
    }
    // A part that does not match the ledger's commitments is detected at the station.
    let other = std::fs::read_to_string(parts[0]).unwrap().replace("\"station\": 1", "\"station\": 5");
    std::fs::write(&unit, other).unwrap();
    let mut seal = reader.steps(page, "A unit encrypts its part").remove(0);
    seal.code = 2;
    let refused = reader.run_step(&seal).await.unwrap();
    assert!(refused.err.contains("does not open the commitment of unit 5/1 for constituency 1"), "{refused:?}");
    reader.follow(page, "A station installs the holders' keys").await;
    reader.follow(page, "Each holder inspects the files").await;
    reader.follow(page, "Two holders decrypt the parts").await;
    reader
}

/// Records the hand counts of the same ballots, transcribed by the commission, and opens their nationwide sum.
async fn by_hand(desk: &Desk<'_>, commission: &Person, units: &[[&str; 4]]) {
    let scan = desk.path("scan");
    std::fs::write(&scan, "a photograph").unwrap();
    // Each station's roll size, local ballots, remote ballots and votes.
    let stations: [(u32, u32, u32, &[&str]); 5] = [
        (50, 4, 1, &["--counts", "2,1,0,0,1", "--remote", "2=0,1,0,0,0"]),
        (50, 1, 0, &["--remote", "1=0,1,0,0,0"]),
        (50, 0, 0, &[]),
        (50, 0, 0, &[]),
        (0, 0, 2, &["--remote", "1=1,0,0,1,0"]),
    ];
    let mut parts = Vec::new();
    for (place, (list, own, other, papers)) in stations.into_iter().enumerate() {
        let (invalid, valid) = if place == 0 { (1, 3) } else { (0, 0) };
        let figures = [list, own, other, own, other, 0, own, other, invalid, valid];
        let lines = (1..).zip(figures).flat_map(|(code, figure)| ["--line".to_owned(), format!("{code}={figure}")]);
        let seed = desk.path(&format!("{}.seed", place + 1));
        let part = desk.path(&format!("{}.hand", place + 1));
        let head = ["protocol", "--form", "kg-2025-rehearsal", "--basis", "transcribed", "--scan", &scan];
        let files = ["--seed", &seed, "--part", &part];
        let all = [&head[..], &files, papers].concat();
        let all: Vec<String> = all.into_iter().map(str::to_owned).chain(lines).collect();
        let all: Vec<&str> = all.iter().map(String::as_str).collect();
        desk.record(&[commission], &units[place], &all, "accepted with flags transcribed").await;
        parts.push(part);
    }
    let total = ["total", "--basis", "hand"].into_iter().chain(parts.iter().map(String::as_str)).collect::<Vec<_>>();
    desk.record(&[commission], &["--constituency", "1"], &total, "accepted").await;
    let mixed = ["total", "--basis", "machine", &parts[0]];
    let mixed = desk.draft(&[commission], &["--constituency", "1"], &mixed).await.ended_with(2).json();
    assert!(mixed["error"].as_str().unwrap().contains("opening-exists"), "{mixed:#}");
}

/// Opens station 1 with its members' roles, equipment, seals, roll size and zero counts.
async fn opened(desk: &Desk<'_>, members: &[&Person; 3]) {
    let role = |name: &str, key: &str| ["--role".to_owned(), format!("{name}={key}")];
    let [a, b, c] = members;
    let roles = [role("chair", &a.public), role("secretary", &b.id), role("member", &c.id)].concat();
    let zero = ["open", "--list-total", "50", "--seal", "S-1", "--equipment", "АСУ-1"];
    let with = |roles: &[String]| [UNIT.map(str::to_owned).to_vec(), roles.to_vec()].concat();
    for (wrong, why) in [
        (role("chair", &b.id), "a unit has one chair"),
        (role("secretary", &a.id), "is named twice"),
        (role("driver", &c.id), "is no role, but chair, secretary, member"),
        (role("chair", "nobody"), "neither a public key nor the id of one"),
    ] {
        let more = with(&[role("chair", &a.id), wrong].concat());
        let more: Vec<&str> = more.iter().map(String::as_str).collect();
        let refused = desk.draft(members, &more, &zero).await.ended_with(2);
        assert!(refused.out.contains(why) || refused.err.contains(why), "{why}: {refused:?}");
    }
    let more = with(&roles);
    let more: Vec<&str> = more.iter().map(String::as_str).collect();
    let void = desk.draft(members, &more, &["countersign", "not-posted"]).await.ended_with(2).json();
    assert!(void["error"].as_str().unwrap().contains("only a phase"), "{void:#}");
    let russian = [&more[..], &["--lang", "ru"]].concat();
    let said = desk.draft(members, &russian, &zero).await.ended_with(0).json();
    let said = said["says"].as_str().unwrap();
    for line in ["открытие, нулевой отчёт", "в списке: 50", "пломбы: S-1", &format!("председатель: {}", a.id)]
    {
        assert!(said.contains(line), "{said}");
    }
    desk.record(members, &more, &zero, "accepted").await;
    let unit = desk.query(&["unit", "--station", "1"]).await.ended_with(0).json();
    let present = json!([{ "key": a.id, "role": 1 }, { "key": b.id, "role": 2 }, { "key": c.id, "role": 3 }]);
    assert_eq!(unit["report"]["phases"][0]["roles"], present, "{unit:#}");
    assert_eq!(unit["report"]["status"], "open");
}

/// Returns the command line for a batch of a station's only unit.
fn batch(desk: &Desk<'_>, station: usize, number: u32, last: bool) -> Vec<String> {
    let file = |what: &str| desk.path(&format!("{station}.{what}"));
    let number = number.to_string();
    let mut all: Vec<String> = ["batch", "--number", &number].map(str::to_owned).into();
    for what in ["counts", "seed", "part"] {
        all.extend([format!("--{what}"), file(what)]);
    }
    all.extend(last.then(|| "--last".to_owned()));
    all
}

/// Runs station 1: two batches, an invalid file, a change that the scanner did not make, and the opening.
async fn first_unit(desk: &Desk<'_>, scanner: &Person, members: &[&Person; 3]) {
    let counts = |text: &str| std::fs::write(desk.path("1.counts"), text).unwrap();
    let one = batch(desk, 1, 1, false);
    let two = batch(desk, 1, 2, true);
    let one: Vec<&str> = one.iter().map(String::as_str).collect();
    let two: Vec<&str> = two.iter().map(String::as_str).collect();
    counts("# window 1\n1,1,2,1,0\n1,9,0,0,0,0,0\n1,1,two,0,0,0,0\n");
    let faults = desk.draft(&[scanner], &UNIT, &one).await.ended_with(2).json();
    let faults = faults["error"].as_str().unwrap();
    for fault in ["line 2: 3 counts", "line 3: the election has no constituency 9", "line 4: \"two\""] {
        assert!(faults.contains(fault), "{faults}");
    }
    counts("1,1,2,0,0,0,0\n1,2,0,1,0,0,0\n");
    desk.draft(&[scanner], &UNIT, &two).await.ended_with(2);
    desk.record(&[scanner], &UNIT, &one, "accepted").await;
    let again = desk.draft(&[scanner], &UNIT, &one).await.ended_with(2).json();
    assert!(again["error"].as_str().unwrap().contains("batch 1 of this unit is in the ledger already"), "{again:#}");
    let mode = std::os::unix::fs::PermissionsExt::mode(&std::fs::metadata(desk.path("1.part")).unwrap().permissions());
    assert_eq!(mode & 0o777, 0o600, "what opens cells is its owner's");

    counts("1,1,1,1,0,0,0\n1,2,0,1,0,0,0\n2,1,0,1,0,0,1\n");
    let changed = desk.draft(&[scanner], &UNIT, &two).await.ended_with(2).json();
    assert!(changed["error"].as_str().unwrap().contains("constituency 1 differs"), "{changed:#}");
    counts("1,1,2,0,0,0,0\n1,2,0,1,0,0,0\n2,1,0,1,0,0,1\n");
    let opening = ["opening", "--part", &desk.path("1.part")];
    let early = desk.draft(members, &UNIT, &opening).await.ended_with(2).json();
    assert!(early["error"].as_str().unwrap().contains("with the last one"), "{early:#}");
    desk.record(&[scanner], &UNIT, &two, "accepted").await;
    desk.record(members, &UNIT, &opening, "accepted").await;
    let again = desk.draft(members, &UNIT, &opening).await.ended_with(2).json();
    assert!(again["error"].as_str().unwrap().contains("opening-exists"), "{again:#}");
}

/// Several people draft for the commission at different nodes before anything is published, then sign and submit in
/// another order. Sequence numbers that a stranger reserves and never uses block nobody.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn concurrent_drafts_for_one_author_at_different_nodes_get_distinct_numbers() {
    let rehearsal = Rehearsal::ready(Plan::with_nodes(3)).await;
    let desk = Desk::new(&rehearsal);
    let commission = desk.path("organisations/org-1/record.key");
    let mut requests = Vec::new();
    for number in 0..8 {
        let person = desk.person(&format!("observer-{number}")).await;
        let out = desk.path(&format!("{number}.request"));
        let ask = ["key", "request", "--key", &person.key(), "--genesis", &desk.genesis, "--class", "observer"];
        desk.tamga(&[&ask[..], &["--out", &out]].concat()).await.ended_with(0);
        requests.push(out);
    }
    let draft = async |number: usize, more: &[&str]| {
        let url = format!("http://{}", rehearsal.public(1 + number as u32 % 3));
        let out = desk.path(&format!("{number}.cbor"));
        let place = ["key", "draft", &url, &requests[number], "--genesis", &desk.genesis, "--out", &out];
        let drafted = desk.tamga(&[&place[..], more].concat()).await.ended_with(0).json();
        assert_eq!(drafted["expected"], "accepted", "{drafted:#}");
        (drafted["sequence"].as_u64().unwrap(), drafted["signers"][0].as_str().unwrap().to_owned(), out)
    };
    let drafts = join_all((0..6).map(|number| draft(number, &[]))).await;
    let numbers: BTreeSet<u64> = drafts.iter().map(|(number, ..)| *number).collect();
    assert_eq!(numbers.len(), drafts.len(), "{drafts:?}");

    let (_, author, out) = &drafts[0];
    let record = BASE64.encode(std::fs::read(out).unwrap());
    for numbers in [64, 32, 16, 8, 4, 2, 1, 1, 1] {
        let question = json!({ "record": record, "numbers": numbers }).to_string();
        let path = format!("/api/v1/authors/{author}/drafts");
        let answer = http::post(rehearsal.public(2), &path, "application/json", question.as_bytes()).await.unwrap();
        assert_eq!(answer.status, 200, "{answer:?}");
    }
    let mut empty: Record = codec::decode(&std::fs::read(out).unwrap(), RECORD_BYTES_MAX).unwrap();
    empty.body = KeyRegistration { grants: Vec::new() }.to_bytes();
    let question = json!({ "record": BASE64.encode(empty.to_bytes()) }).to_string();
    let path = format!("/api/v1/authors/{author}/drafts");
    let answer = http::post(rehearsal.public(2), &path, "application/json", question.as_bytes()).await.unwrap().json();
    assert_eq!(answer["refusal"]["field"], "grants", "an invalid body names its field: {answer:#}");
    assert!(answer["refusal"]["text"].as_str().unwrap().ends_with("Check this field: grants."), "{answer:#}");

    let highest = *numbers.last().unwrap();
    let signed = draft(6, &["--reserve-with", &commission]).await;
    assert!(signed.0 > highest + 64, "out of the reserve that no stranger reaches: {signed:?}");
    let unsigned = draft(7, &[]).await;
    assert!(unsigned.0 < signed.0, "{unsigned:?}");
    for (number, _, out) in [&[signed][..], &drafts[..]].concat().iter().rev() {
        let judged = desk.sign_and_submit(out, std::slice::from_ref(&commission)).await;
        assert_eq!(judged["verdict"], "accepted", "number {number}: {judged:#}");
    }
}

/// One bad key does not silently cause the others to be rejected. It is reported, with its file and the reason, before
/// the commission signs.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn bad_key_is_reported_before_anybody_signs() {
    let rehearsal = Rehearsal::ready(Plan::with_nodes(3)).await;
    let desk = Desk::new(&rehearsal);
    let good = desk.person("good").await;
    let known = desk.person("known").await;
    desk.register(&[(&known, "observer", &[])]).await;
    let request = async |person: &Person, genesis: &str, class: &str, name: &str| {
        let out = desk.path(name);
        let ask = ["key", "request", "--key", &person.key(), "--genesis", genesis, "--class", class, "--out", &out];
        let asked = desk.tamga(&[&ask[..], &["--station", "1"]].concat()).await;
        (asked.ended_with(if class == "device" { 2 } else { 0 }), out)
    };
    let (placeless, _) = request(&good, &desk.genesis, "device", "device.request").await;
    assert!(placeless.out.contains("--unit"), "a machine stands in one unit");
    let (_, sound) = request(&good, &desk.genesis, "member", "sound.request").await;
    let (_, foreign) = request(&good, &"ab".repeat(32), "member", "foreign.request").await;
    let (_, twice) = request(&known, &desk.genesis, "observer", "twice.request").await;
    let out = desk.path("bad.cbor");
    for (bad, why) in [(foreign, "for another election"), (twice, "registered")] {
        let draft = ["key", "draft", &desk.url, &sound, &bad, "--genesis", &desk.genesis, "--out", &out];
        let refused =
            desk.tamga(&[&draft[..], &["--by", "org-1", "--by", "org-2"]].concat()).await.ended_with(2).json();
        let error = refused["error"].as_str().unwrap();
        assert!(error.contains(&bad) && error.contains(why) && !error.contains(&sound), "{error}");
        assert!(!std::path::Path::new(&out).exists());
    }
}

/// A newcomer can run the whole day with the manual's commands.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn commission_runs_election_day_with_the_commands_in_the_manual() {
    const PAGE: &str = "docs/guides/election-day.md";
    const OLDER: &str = "docs/guides/older-versions.md";
    let rehearsal = Rehearsal::start(Plan::version_1(3)).await;
    let world = &rehearsal.world;
    for record in [world.definition_records(), world.key_records(), world.roll_records()].concat() {
        rehearsal.accepted(&record).await;
    }
    rehearsal.published(1, rehearsal.applied(1).await).await;
    let mut reader = Reader::new();
    reader.set("TAMGA_PASSPHRASE", "six words that nobody else knows");
    reader.substitute("DIGEST", &world.trust.election_id().to_string());
    reader.substitute("HOST:PORT", &rehearsal.public(1).to_string());
    reader.substitute("LEAF", "9");
    reader.set("XDG_CONFIG_HOME", reader.desk().to_str().unwrap());
    let desk = reader.desk();
    let key = rehearsal.folder().join("organisations/org-1/record.key");
    std::fs::create_dir(desk.join("commission")).unwrap();
    std::fs::copy(key, desk.join("commission/record.key")).unwrap();
    for (file, text) in [("counts.csv", "1,1,3,1,1,0,0\n"), ("act.pdf", "an act"), ("complaint.pdf", "a complaint")] {
        std::fs::write(desk.join(file), text).unwrap();
    }
    reader.follow(PAGE, "Before the first command").await;
    reader.follow(OLDER, "Register people's keys").await;
    for heading in ["Equipment", "Seal the roll", "Open the polls"] {
        reader.follow(PAGE, heading).await;
    }
    for station in 2..=5 {
        rehearsal.open_station(station).await;
    }
    for number in 0..5 {
        rehearsal.admit(1, Voter { home: 1, number }).await;
    }
    reader.follow(PAGE, "The count").await;
    let closed = reader.follow(PAGE, "Close the polls").await;
    assert!(closed.iter().all(|ran| !ran.out.contains("flag") && !ran.err.contains("flag")), "{closed:#?}");
    let sums = Sums::new(CONSTITUENCIES);
    for station in 2..=5 {
        let closing = world.close(station, &sums);
        rehearsal.accepted(&closing.batch).await;
        rehearsal.accepted(&closing.report).await;
    }
    rehearsal.published(1, rehearsal.applied(1).await).await;
    for heading in ["Seal the voting", "Open the counts"] {
        reader.follow(PAGE, heading).await;
    }
    reader.follow(OLDER, "Protocols").await;
    let entry = until("the protocol is listed", async || {
        let listed = http::found(rehearsal.public(1), "/api/v1/records?kind=protocol").await.json();
        listed["items"][0]["entry"].as_str().map(str::to_owned).ok_or_else(|| listed.to_string())
    })
    .await;
    let protocol = http::found(rehearsal.public(1), &entry).await.json();
    reader.substitute("RECORD", protocol["record_id"].as_str().unwrap());
    reader.substitute("cec", "org-1");
    std::fs::write(desk.join("copy.jpg"), "a photograph").unwrap();
    for heading in ["Observers' copies and summary tables", "Legal acts", "Complaints and incidents"] {
        reader.follow(PAGE, heading).await;
    }
    let shown = reader.follow(OLDER, "Seal the results").await;
    assert!(shown[0].out.contains("waiting for units 3/1, 4/1, 5/1"), "what is missing is named: {}", shown[0].out);
    let audit = Desk::new(&rehearsal).query(&["audit"]).await.ended_with(0).json();
    assert_eq!(audit["audit"]["findings"], json!([]), "{audit:#}");
}
