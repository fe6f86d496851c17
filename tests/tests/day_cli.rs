//! A commission runs its whole day with the programs against running nodes: keys, custody, phases, a void, protocols,
//! copies and tables.

use crate::prelude::*;
use base64::Engine as _;
use tamga_ledger::kinds::{Body as _, KeyRegistration};
use tamga_ledger::record::{RECORD_BYTES_MAX, Record};
use tamga_node::proto::GetDocumentRequest;
use tamga_node::proto::reading_client::ReadingClient;
use tamga_tests::station::Sums;
use tamga_tests::world::{CONSTITUENCIES, Voter};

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
    let member = "member --station 1";
    desk.register(&[(&a, member), (&b, member), (&c, member), (&keeper, "custodian"), (&observer, "observer")]).await;

    equipment(&desk, &keeper, &a).await;
    everybody_sees_the_equipment(&desk).await;
    phases(&desk, &[&a, &b, &c]).await;
    papers(&desk, &[&a, &b, &c], &observer).await;
}

const UNIT: &str = "--station 1 --unit 1";

/// Tracks a scanner from storage to the unit, where it is then lost.
async fn equipment(desk: &Desk<'_>, keeper: &Person, chair: &Person) {
    for (event, verdict) in [
        ("enter --store 'склад 1'", "accepted"),
        ("seal --seal P-1", "accepted"),
        (&format!("hand-over --seal P-1 --from {} --to {}", keeper.id, chair.id), "accepted"),
        ("unseal --seal P-9", "accepted with flags seals-differ"),
        ("check --holds all", "accepted"),
        ("deploy", "accepted"),
    ] {
        desk.record(&[keeper, chair], UNIT, &format!("custody {event} --serial АСУ-2 --item scanner"), verdict).await;
    }

    let known = desk.query("custody").await.ended_with(0).json();
    assert_eq!((&known["counts"]["deployed"], &known["unused"]), (&json!(1), &json!(["АСУ-2"])), "{known:#}");
    let history = desk.query("custody --serial АСУ-2 --lang ru").await.ended_with(0).json();
    let events: Vec<_> = history["events"].as_array().unwrap().iter().map(|one| one["event"].clone()).collect();
    assert_eq!(json!(events), json!(["enter", "seal", "hand-over", "unseal", "check", "deploy"]));
    desk.query("custody --serial nobody").await.ended_with(1);
    let words = desk.program(&format!("custody --lang ru {}", desk.ledger)).run().await.ended_with(0).out;
    assert!(words.contains("АСУ: в работе, пункт 1/1"), "{words}");
}

/// The inventory and one item's history appear in the HTTP API, over gRPC, and on the pages in three languages.
async fn everybody_sees_the_equipment(desk: &Desk<'_>) {
    let address = desk.rehearsal.public(1);
    let history = "/api/v1/custody/%D0%90%D0%A1%D0%A3-2";
    until("the list of the piece", async || {
        let answer = get(address, history).await.unwrap();
        if answer.status == 200 && answer.json()["total"] == 6 { Ok(()) } else { Err(answer.text().to_owned()) }
    })
    .await;
    let events = found(address, history).await.json();
    let told: Vec<_> = events["items"].as_array().unwrap().iter().map(|one| (&one["what"], &one["verdict"])).collect();
    assert_eq!(told[3], (&json!("unseal"), &json!("accepted-with-flags")), "{events:#}");
    let pieces = found(address, "/api/v1/custody?station=1").await.json();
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
    assert_eq!(found(address, "/api/v1/custody?station=2").await.json()["total"], 0);
    let unit = found(address, "/api/v1/stations/1").await.json()["units"][0]["equipment"].clone();
    assert_eq!(
        (&unit["deployed"], &unit["ready"], &unit["unused"]),
        (&json!(1), &json!(1), &json!(["АСУ-2"])),
        "{unit:#}"
    );
    let document = found(address, "/api/openapi.json").await.json();
    for (schema, value) in [("Piece", piece), ("UnitEquipment", &unit)] {
        let described = document["components"]["schemas"][schema]["properties"].as_object().unwrap();
        assert!(described.keys().eq(value.as_object().unwrap().keys()), "{schema}: {value:#}");
    }
    assert_eq!(get(address, "/api/v1/custody/nobody").await.unwrap().status, 404);
    let mut reading = ReadingClient::connect(format!("http://{address}")).await.unwrap();
    let request = GetDocumentRequest { address: "/api/v1/custody".to_owned() };
    let reply = reading.get_document(request).await.unwrap().into_inner();
    assert_eq!(serde_json::from_slice::<Value>(&reply.body).unwrap()["items"][0], *piece);
    for (lang, words) in [
        ("ky", ["АСУ-2", "иште", "Даяр"]),
        ("ru", ["АСУ-2", "в работе", "Готово"]),
        ("en", ["АСУ-2", "in use", "Ready"]),
    ] {
        let station = found(address, &format!("/{lang}/stations/1")).await;
        let own = found(address, &format!("/{lang}/equipment/%D0%90%D0%A1%D0%A3-2")).await;
        for word in words {
            assert!(station.text().contains(word) && own.text().contains(word), "{lang}: {word}");
        }
    }
}

async fn phases(desk: &Desk<'_>, members: &[&Person; 3]) {
    let say = async |what: &str, verdict: &str| desk.record(members, UNIT, what, verdict).await;
    desk.draft(members, UNIT, "close-unit --reason members").await.failed_with("version 1 of the rules");
    say("suspend --seal S-1", "accepted").await;
    say("suspend", "refused: phase-invalid").await;
    say("resume --seal S-2", "accepted with flags seals-differ").await;
    say("box-out --seal B-1", "accepted").await;
    say("box-in --seal B-1", "accepted").await;
    say("replace АСУ-1 АСУ-2", "accepted with flags equipment-unknown").await;
    say("offline-start", "accepted").await;
    say("offline-end", "accepted").await;
    let (admitted, _) = desk.rehearsal.admit(1, Voter { home: 1, number: 0 }).await;
    let id = admitted.signed.id().to_string();
    desk.record(&members[..2], UNIT, &format!("void {id}"), "accepted").await;
    say("balance --list-total 50 --identified-local 1 --signatures 1", "accepted").await;
    say(
        "close --list-total 50 --identified-local 1 --signatures 1 --printed-own 1",
        "accepted with flags balance-broken",
    )
    .await;
}

/// Returns the options for a protocol's lines.
fn format_lines(figures: [u32; 10]) -> String {
    (1..).zip(figures).map(|(code, figure)| format!("--line {code}={figure}")).collect::<Vec<_>>().join(" ")
}

/// Records a protocol, its correction, an observer's copy and a summary table.
async fn papers(desk: &Desk<'_>, members: &[&Person; 3], observer: &Person) {
    desk.write("unit.seed", "07".repeat(32));
    let lines = |voters, valid| format_lines([50, voters, 0, voters, 0, 0, 5, 0, 0, valid]);
    let protocol = |lines| format!("protocol --form kg-2025-rehearsal --counts 3,1,1,0,0 --seed unit.seed {lines}");
    desk.draft(members, UNIT, &protocol(lines(5, 4))).await.failed_with("5 against 4");
    let id = desk.record(members, UNIT, &protocol(lines(5, 5)), "accepted with flags papers-differ").await;
    let second = protocol(lines(6, 5)) + " --explanation 2";
    let corrects = format!("{UNIT} --supersedes {id}");
    let id = desk.record(members, &corrects, &second, "accepted with flags papers-differ correction").await;

    let unit = desk.query("unit --station 1").await.ended_with(0).json();
    let changes = &unit["report"]["protocols"][1]["changes"];
    assert_eq!(
        *changes,
        json!([
            { "figure": "line 2", "before": 5, "after": 6 },
            { "figure": "line 4", "before": 5, "after": 6 },
        ])
    );
    assert_eq!(unit["report"]["protocols"][1]["explanation"], 2);

    let copy = format!("countersign copy --target {id} --line 2=5 --counts 3,1,1,0,0");
    desk.record(&[observer], UNIT, &copy, "accepted with flags copy-differs").await;
    let table = format!("table --form kg-2025-rehearsal --source-record {id} {}", lines(6, 5));
    desk.record(&[&desk.organisation(1)], "--constituency 1", &table, "accepted with flags summary-incomplete").await;
    let tables = desk.query("tables").await.ended_with(0).json();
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
        desk.run(&format!("day seed --out {station}.seed")).await.ended_with(0);
    }
    desk.run("day seed --out 1.seed").await.ended_with(2);
    let a = desk.person("chair").await;
    let b = desk.person("secretary").await;
    let c = desk.person("member").await;
    let classes = [1, 2, 3, 4, 5].map(|station| format!("scanner --station {station} --unit 1"));
    let mut people: Vec<(&Person, &str)> = scanners.iter().zip(classes.iter().map(String::as_str)).collect();
    people.extend([&a, &b, &c].map(|member| (member, "member --station 1")));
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
    let commission = desk.organisation(1);
    let total = async |constituency: u32, parts: &str| {
        desk.draft(&[&commission], &format!("--constituency {constituency}"), &format!("total --basis machine {parts}"))
            .await
    };
    total(1, "1.part").await.failed_with("Waiting for units 2/1, 3/1, 4/1, 5/1.");
    for (station, counts) in [(2, "1,1,0,1,0,0,0\n"), (3, "# nobody came\n"), (4, ""), (5, "1;1;1;0;0;1;0\n")] {
        desk.write(&format!("{station}.counts"), counts);
        let unit = format!("--station {station} --unit 1");
        desk.record(&[&scanners[station - 1]], &unit, &batch(station, "1 --last"), "accepted").await;
    }

    total(1, "1.part 2.part 3.part 4.part").await.failed_with("missing: 5/1");
    let mut reader = parts_go_through_the_holders(&desk).await;
    let all = [1, 2, 3, 4, 5].map(|station| format!("{}/parts/{station}-1.part", reader.desk().display())).join(" ");
    // One ballot would be shown.
    total(2, &all).await.failed_with("small-cell");
    reader.substitute("parts/1.part parts/2.part parts/3.part kg-2025", &format!("parts/*.part {}", desk.url));
    reader.substitute("--constituency 7", &format!("--constituency 1 --genesis {}", desk.genesis));
    reader.follow("docs/guides/older-versions.md", "Open the totals of remote ballots").await;
    desk.record(&[&commission], "--constituency 1", &format!("total --basis machine {all}"), "accepted").await;
    by_hand(&desk, &commission).await;

    let audit = desk.query("audit").await.ended_with(0).json();
    assert_eq!(audit["audit"]["findings"], json!([]), "{audit:#}");
    let results = desk.query("results").await.ended_with(0).json();
    let machine = &results["results"]["tally"]["constituencies"][0]["machine"];
    // The ballots above: [2,0,0,0,0] + [0,1,0,0,1] at station 1, and [0,1,0,0,0] + [1,0,0,1,0] at stations 2 and 5.
    assert_eq!((&machine["counts"], &machine["remote_counts"]), (&json!([3, 2, 0, 1, 1]), &json!([1, 1, 0, 1, 0])));
    let hand = &results["results"]["tally"]["constituencies"][0]["hand"];
    assert_eq!((&hand["counts"], &hand["remote_counts"]), (&machine["counts"], &machine["remote_counts"]), "{hand:#}");
    let unit = desk.query("unit --station 1").await.ended_with(0).json();
    assert_eq!(unit["report"]["papers"], 5, "{unit:#}");
    stages_sealed(&desk).await;

    let config = rehearsal.data(1).parent().unwrap().join("node.toml");
    assert!(rehearsal.node_mut(1).end_in_order().await.is_some_and(|status| status.success()));
    reader.substitute("node.toml", config.to_str().unwrap());
    reader.follow("docs/guides/operations.md", "Erase the confidential bodies").await;
}

/// Drafts a stage seal and returns the program's output.
async fn seal(desk: &Desk<'_>, stage: &str) -> ProgramOutput {
    let key = desk.organisation(1).key;
    desk.run(&format!("record draft seal {stage} {} --out seal.cbor --reserve-with {key}", desk.ledger)).await
}

/// Signs and submits the seal in one step, since its only key is available. This needs confirmation.
async fn seal_submitted(desk: &Desk<'_>, verdict: &str) {
    let submit = format!("record submit seal.cbor {} --key {}", desk.ledger, desk.organisation(1).key);
    desk.run(&submit).await.failed_with("give --yes");
    let judged = desk.run(&format!("{submit} --yes")).await.ended_with(0).json();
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
        let said = seal(desk, "roll").await;
        if said.err.contains("without a roll, whose voters could not vote: 4") { Ok(said) } else { Err(said) }
    });
    lacking.await.ended_with(2);
    let judged = desk.rehearsal.accepted(&last).await;
    desk.rehearsal.published(1, judged.leaf.get() + 1).await;
    let drafted = seal(desk, "roll").await.ended_with(0).json();
    assert_eq!(drafted["expected"], "accepted", "{drafted:#}");
    seal_submitted(desk, "accepted").await;
    seal(desk, "roll").await.failed_with("is there already");
}

/// Seals the voting, the results and the archive. Each command first reports what is still missing.
async fn stages_sealed(desk: &Desk<'_>) {
    let world = &desk.rehearsal.world;
    seal(desk, "results").await.failed_with("the seal of the voting comes first");
    let sums = Sums::new(CONSTITUENCIES);
    for station in 1..=5 {
        let units = (station..=5).map(|station| format!("{station}/1")).collect::<Vec<_>>().join(", ");
        seal(desk, "voting").await.failed_with(&format!("not closed: {units}"));
        let judged = desk.rehearsal.accepted(&world.close(station, &sums).report).await;
        desk.rehearsal.published(1, judged.leaf.get() + 1).await;
    }
    let drafted = seal(desk, "voting").await.ended_with(0).json();
    assert_eq!(drafted["expected"], "accepted", "the node has told the root over admitted voters: {drafted:#}");
    seal_submitted(desk, "accepted").await;

    // Constituency 2 has a single remote ballot, so its total may never be opened.
    let lacking = seal(desk, "results").await.ended_with(2);
    assert!(lacking.err.contains("remote ballots have not been opened: 2"), "{lacking:?}");
    seal(desk, "results --yes").await.ended_with(0);
    seal_submitted(desk, "accepted").await;
    seal(desk, "archive").await.ended_with(0);
    seal_submitted(desk, "accepted").await;
    assert_eq!(desk.query("results").await.ended_with(0).json()["results"]["sealed"], true);
}

/// Follows docs/guides/older-versions.md: runs a drill, checks and encrypts each unit's part, and has two holders
/// decrypt them.
async fn parts_go_through_the_holders(desk: &Desk<'_>) -> Reader {
    let page = "docs/guides/older-versions.md";
    let mut reader = Reader::new();
    reader.substitute("DIGEST", &desk.genesis);
    reader.substitute("http://HOST:PORT", &desk.url);
    let file = |name: &str| reader.desk().join(name).to_str().unwrap().to_owned();
    let mut people = Vec::new();
    for name in ["asanov", "bekova", "samatov"] {
        people.push(desk.create_key(&file(name), &format!("--class custodian --genesis {}", desk.genesis)).await);
    }
    let custodians: Vec<_> = people.iter().map(|one| (one, "custodian")).collect();
    desk.register(&custodians).await;
    std::fs::create_dir(file("sealed")).unwrap();
    let unit = file("unit.part");
    reader.follow(page, "The drill").await;
    let inventory = desk.query("custody").await.ended_with(0).json();
    assert_eq!(inventory["pieces"][0]["missing"], json!([]), "the ledger shows who has answered: {inventory:#}");
    for station in 1..=5 {
        std::fs::copy(desk.path(&format!("{station}.part")), &unit).unwrap();
        reader.substitute("1-1.sealed", &format!("sealed/{station}-1.sealed"));
        reader.follow(page, "A unit encrypts its part").await;
    }
    // A part that does not match the ledger's commitments is detected at the station.
    let other = std::fs::read_to_string(desk.path("1.part")).unwrap().replace("\"station\": 1", "\"station\": 5");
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
async fn by_hand(desk: &Desk<'_>, commission: &Person) {
    desk.write("scan", "a photograph");
    // Each station's number, roll size, local ballots, remote ballots and votes.
    for (station, list, own, other, votes) in [
        (1, 50, 4, 1, "--counts 2,1,0,0,1 --remote 2=0,1,0,0,0"),
        (2, 50, 1, 0, "--remote 1=0,1,0,0,0"),
        (3, 50, 0, 0, ""),
        (4, 50, 0, 0, ""),
        (5, 0, 0, 2, "--remote 1=1,0,0,1,0"),
    ] {
        let (invalid, valid) = if station == 1 { (1, 3) } else { (0, 0) };
        let lines = format_lines([list, own, other, own, other, 0, own, other, invalid, valid]);
        let files = format!("--scan scan --seed {station}.seed --part {station}.hand");
        let protocol = format!("protocol --form kg-2025-rehearsal --basis transcribed {files} {votes} {lines}");
        let unit = format!("--station {station} --unit 1");
        desk.record(&[commission], &unit, &protocol, "accepted with flags transcribed").await;
    }
    let total = "total --basis hand 1.hand 2.hand 3.hand 4.hand 5.hand";
    desk.record(&[commission], "--constituency 1", total, "accepted").await;
    desk.draft(&[commission], "--constituency 1", "total --basis machine 1.hand").await.failed_with("opening-exists");
}

/// Opens station 1 with its members' roles, equipment, seals, roll size and zero counts.
async fn opened(desk: &Desk<'_>, members: &[&Person; 3]) {
    let [a, b, c] = members;
    let zero = "open --list-total 50 --seal S-1 --equipment АСУ-1";
    for (role, key, why) in [
        ("chair", b.id.as_str(), "a unit has one chair"),
        ("secretary", &a.id, "is named twice"),
        ("driver", &c.id, "is no role, but chair, secretary, member"),
        ("chair", "nobody", "neither a public key nor the id of one"),
    ] {
        let roles = format!("{UNIT} --role chair={} --role {role}={key}", a.id);
        let refused = desk.draft(members, &roles, zero).await.ended_with(2);
        assert!(refused.text().contains(why), "{why}: {refused:?}");
    }
    let roles = format!("{UNIT} --role chair={} --role secretary={} --role member={}", a.public, b.id, c.id);
    desk.draft(members, &roles, "countersign not-posted").await.failed_with("only a phase");
    let said = desk.draft(members, &format!("{roles} --lang ru"), zero).await.ended_with(0).json();
    let said = said["says"].as_str().unwrap();
    for line in ["открытие, нулевой отчёт", "в списке: 50", "пломбы: S-1", &format!("председатель: {}", a.id)]
    {
        assert!(said.contains(line), "{said}");
    }
    desk.record(members, &roles, zero, "accepted").await;
    let unit = desk.query("unit --station 1").await.ended_with(0).json();
    let present = json!([{ "key": a.id, "role": 1 }, { "key": b.id, "role": 2 }, { "key": c.id, "role": 3 }]);
    assert_eq!(unit["report"]["phases"][0]["roles"], present, "{unit:#}");
    assert_eq!(unit["report"]["status"], "open");
}

/// Returns the command line for a batch of a station's only unit. `number` may be followed by `--last`.
fn batch(station: usize, number: &str) -> String {
    format!("batch --number {number} --counts {station}.counts --seed {station}.seed --part {station}.part")
}

/// Runs station 1: two batches, an invalid file, a change that the scanner did not make, and the opening.
async fn first_unit(desk: &Desk<'_>, scanner: &Person, members: &[&Person; 3]) {
    let counts = |text: &str| desk.write("1.counts", text);
    let one = batch(1, "1");
    let two = batch(1, "2 --last");
    counts("# window 1\n1,1,2,1,0\n1,9,0,0,0,0,0\n1,1,two,0,0,0,0\n");
    let faults = desk.draft(&[scanner], UNIT, &one).await.ended_with(2).json();
    let faults = faults["error"].as_str().unwrap();
    for fault in ["line 2: 3 counts", "line 3: the election has no constituency 9", "line 4: \"two\""] {
        assert!(faults.contains(fault), "{faults}");
    }
    counts("1,1,2,0,0,0,0\n1,2,0,1,0,0,0\n");
    desk.draft(&[scanner], UNIT, &two).await.ended_with(2);
    desk.record(&[scanner], UNIT, &one, "accepted").await;
    desk.draft(&[scanner], UNIT, &one).await.failed_with("batch 1 of this unit is in the ledger already");
    let mode = std::os::unix::fs::PermissionsExt::mode(&std::fs::metadata(desk.path("1.part")).unwrap().permissions());
    assert_eq!(mode & 0o777, 0o600, "what opens cells is its owner's");

    counts("1,1,1,1,0,0,0\n1,2,0,1,0,0,0\n2,1,0,1,0,0,1\n");
    desk.draft(&[scanner], UNIT, &two).await.failed_with("constituency 1 differs");
    counts("1,1,2,0,0,0,0\n1,2,0,1,0,0,0\n2,1,0,1,0,0,1\n");
    let opening = "opening --part 1.part";
    desk.draft(members, UNIT, opening).await.failed_with("with the last one");
    desk.record(&[scanner], UNIT, &two, "accepted").await;
    desk.record(members, UNIT, opening, "accepted").await;
    desk.draft(members, UNIT, opening).await.failed_with("opening-exists");
}

/// Several people draft for the commission at different nodes before anything is published, then sign and submit in
/// another order. Sequence numbers that a stranger reserves and never uses block nobody.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn concurrent_drafts_for_one_author_at_different_nodes_get_distinct_numbers() {
    let rehearsal = Rehearsal::ready(Plan::with_nodes(3)).await;
    let desk = Desk::new(&rehearsal);
    let commission = desk.organisation(1);
    for number in 0..8 {
        let person = desk.person(&format!("observer-{number}")).await;
        desk.request_key(&person, "observer", &format!("{number}.request")).await.ended_with(0);
    }
    let draft = async |number: u32, options: &str| {
        let ledger = format!("http://{} --genesis {}", rehearsal.public(1 + number % 3), desk.genesis);
        let out = desk.path(&format!("{number}.cbor"));
        let drafted =
            desk.run(&format!("key draft {ledger} {number}.request --out {out} {options}")).await.ended_with(0).json();
        assert_eq!(drafted["expected"], "accepted", "{drafted:#}");
        (drafted["sequence"].as_u64().unwrap(), drafted["signers"][0].as_str().unwrap().to_owned(), out)
    };
    let drafts = join_all((0..6).map(|number| draft(number, ""))).await;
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
    let signed = draft(6, &format!("--reserve-with {}", commission.key)).await;
    assert!(signed.0 > highest + 64, "out of the reserve that no stranger reaches: {signed:?}");
    let unsigned = draft(7, "").await;
    assert!(unsigned.0 < signed.0, "{unsigned:?}");
    for (number, _, out) in [&[signed][..], &drafts[..]].concat().iter().rev() {
        let judged = desk.sign_and_submit(out, &[&commission]).await;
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
    desk.register(&[(&known, "observer")]).await;
    let placeless = desk.request_key(&good, "device --station 1", "device.request").await.ended_with(2);
    assert!(placeless.out.contains("--unit"), "a machine stands in one unit");
    desk.request_key(&good, "member --station 1", "sound.request").await.ended_with(0);
    desk.request_key(&known, "observer --station 1", "twice.request").await.ended_with(0);
    let elsewhere = Desk { genesis: "ab".repeat(32), ..Desk::new(&rehearsal) };
    elsewhere.request_key(&good, "member --station 1", "foreign.request").await.ended_with(0);
    for (bad, why) in [("foreign.request", "for another election"), ("twice.request", "registered")] {
        let draft = format!("key draft {} sound.request {bad} --out bad.cbor --by org-1 --by org-2", desk.ledger);
        let refused = desk.run(&draft).await.failed_with(why).failed_with(bad);
        assert!(!refused.out.contains("sound.request"), "{refused:?}");
        assert!(!rehearsal.folder().join("bad.cbor").exists());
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
        let listed = found(rehearsal.public(1), "/api/v1/records?kind=protocol").await.json();
        listed["items"][0]["entry"].as_str().map(str::to_owned).ok_or_else(|| listed.to_string())
    })
    .await;
    let protocol = found(rehearsal.public(1), &entry).await.json();
    reader.substitute("RECORD", protocol["record_id"].as_str().unwrap());
    reader.substitute("cec", "org-1");
    std::fs::write(desk.join("copy.jpg"), "a photograph").unwrap();
    for heading in ["Observers' copies and summary tables", "Legal acts", "Complaints and incidents"] {
        reader.follow(PAGE, heading).await;
    }
    let shown = reader.follow(OLDER, "Seal the results").await;
    assert!(shown[0].out.contains("waiting for units 3/1, 4/1, 5/1"), "what is missing is named: {}", shown[0].out);
    let audit = Desk::new(&rehearsal).query("audit").await.ended_with(0).json();
    assert_eq!(audit["audit"]["findings"], json!([]), "{audit:#}");
}
