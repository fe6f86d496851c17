//! A commission runs its whole day with the programs against running nodes: keys, custody, phases, a void, protocols,
//! copies and tables.

use crate::prelude::*;
use base64::Engine as _;
use tamga_ledger::kinds::{Body as _, KeyRegistration};
use tamga_ledger::record::{RECORD_BYTES_MAX, Record};
use tamga_node::proto::GetDocumentRequest;
use tamga_node::proto::reading_client::ReadingClient;
use tamga_platform::calendar::iso_utc;
use tamga_platform::practice::CLOCK_VARIABLE;
use tamga_tests::holders::appoint_holders;

/// The tests register the people of station 1 with commands.
const PLAN: Plan = Plan { vacant_station: Some(1), ..Plan::whole_day(3) };

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/run: slow"]
async fn commission_runs_a_whole_election_day_from_the_command_line() {
    let rehearsal = Rehearsal::open(PLAN).await;
    let desk = Desk::new(&rehearsal);
    let a = desk.person("chair").await;
    let b = desk.person("secretary").await;
    let c = desk.person("member").await;
    let keeper = desk.person("keeper").await;
    let observer = desk.person("observer").await;
    let member = "member --station 1";
    desk.register(&[(&a, member), (&b, member), (&c, member), (&keeper, "custodian"), (&observer, "observer")]).await;

    desk.record(&[&a, &b, &c], UNIT, "open --list-total 50", "accepted").await;
    equipment(&desk, &keeper, &a).await;
    everybody_sees_the_equipment(&desk).await;
    phases(&desk, &[&a, &b, &c]).await;
    papers(&desk, &[&a, &b, &c], &observer).await;
}

const UNIT: &str = "--station 1 --unit 1";
const OPENING: &str = "opening --part 1.part";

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
    let closure = desk.draft(members, UNIT, "close-unit --reason members").await.ended_with(0).json();
    assert_eq!(closure["expected"], "refused: key-not-authorised", "only the commission signs a closure");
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
    desk.rehearsal.end_voting_hours().await;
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
    // The unit served no voter, and its scanner has sent nothing.
    let flags = "accepted with flags papers-above-identified papers-differ";
    let id = desk.record(members, UNIT, &protocol(lines(5, 5)), &format!("{flags} cell-differs")).await;
    let second = protocol(lines(6, 5)) + " --explanation 2";
    let corrects = format!("{UNIT} --supersedes {id}");
    let id = desk.record(members, &corrects, &second, &format!("{flags} correction cell-differs")).await;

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
    let mut rehearsal = Rehearsal::start(PLAN).await;
    let desk = Desk::new(&rehearsal);
    roll_sealed(&desk).await;
    let mut scanners = Vec::new();
    for station in 1..=5_u32 {
        scanners.push(desk.person(&format!("scanner-{station}")).await);
        desk.run(&format!("record seed --out {station}.seed")).await.ended_with(0);
    }
    desk.run("record seed --out 1.seed").await.ended_with(2);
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
    // Station 1 has four local voters and one from constituency 2. Station 2 has one voter. Station 3 has one from
    // station 1, and station 5 has two.
    for (station, home, number) in
        [(1, 1, 0), (1, 1, 1), (1, 1, 2), (1, 1, 3), (1, 3, 0), (2, 2, 0), (3, 1, 6), (5, 1, 4), (5, 1, 5)]
    {
        rehearsal.admit(station, Voter { home, number }).await;
    }
    rehearsal.end_voting_hours().await;

    first_unit(&desk, &scanners[0], &[&a, &b, &c]).await;
    for (station, counts) in
        [(2, "1,1,0,1,0,0,0\n"), (3, "1,1,0,0,1,0,0\n"), (4, "# nobody came\n"), (5, "1;1;1;0;0;1;0\n")]
    {
        desk.write(&format!("{station}.counts"), counts);
        let unit = format!("--station {station} --unit 1");
        desk.record(&[&scanners[station - 1]], &unit, &batch(station, "1 --last"), "accepted").await;
    }
    voting_sealed(&desk, &[&a, &b, &c]).await;
    desk.record(&[&a, &b, &c], UNIT, OPENING, "accepted").await;
    desk.draft(&[&a, &b, &c], UNIT, OPENING).await.failed_with("opening-exists");
    by_hand(&desk).await;
    order_and_release_sum(&desk).await;

    let audit = desk.query("audit").await.ended_with(0).json();
    assert_eq!(audit["audit"]["findings"], json!([]), "{audit:#}");
    let results = desk.query("results").await.ended_with(0).json();
    let [first, second] = [0, 1].map(|index| &results["results"]["tally"]["constituencies"][index]);
    // Station 1 shows [2,0,0,0,0] + [0,1,0,0,1]. Stations 2, 3 and 5 hide [0,1,0,0,0], [0,0,1,0,0] and [1,0,0,1,0].
    assert_eq!(first["machine"]["counts"], json!([2, 1, 0, 0, 1]), "{first:#}");
    let hand = &first["hand"];
    assert_eq!(
        (&hand["counts"], &hand["remote_counts"]),
        (&json!([3, 2, 1, 1, 1]), &json!([1, 1, 1, 1, 0])),
        "{results:#}"
    );
    assert_eq!(second["hand"]["counts"], json!([0, 0, 0, 0, 0]), "a single remote ballot stays hidden: {second:#}");
    let unit = desk.query("unit --station 1").await.ended_with(0).json();
    assert_eq!(unit["report"]["papers"], 5, "{unit:#}");
    results_sealed(&desk).await;

    let mut reader = Reader::new();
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

/// Signs and submits the seal in one step, since the keys of its first `signers` organisations are available. This
/// needs confirmation.
async fn seal_submitted(desk: &Desk<'_>, signers: u32) {
    let keys: String = (1..=signers).map(|number| format!(" --key {}", desk.organisation(number).key)).collect();
    let submit = format!("record submit seal.cbor {} {keys}", desk.ledger);
    assert_eq!(desk.run(&submit).await.ended_with(2).json()["code"], "cli.not_confirmed");
    let judged = desk.run(&format!("{submit} --yes")).await.ended_with(0).json();
    assert_eq!(judged["verdict"], "accepted", "{judged:#}");
}

/// The roll is sealed by a command, once all of its parts are there.
async fn roll_sealed(desk: &Desk<'_>) {
    let world = &desk.rehearsal.world;
    let mut records = [world.definition_records(), world.key_records(), world.roll_records()].concat();
    let last = records.pop().unwrap();
    for record in &records {
        desk.rehearsal.accepted(record).await;
    }
    appoint_holders(desk.rehearsal).await;
    // A station without a roll would lose its voters permanently, so no confirmation allows the seal.
    let lacking = until("the rolls to be published", async || {
        let said = seal(desk, "roll --yes").await;
        if said.out.contains("without a roll, whose voters could not vote: 4") { Ok(said) } else { Err(said) }
    });
    assert_eq!(lacking.await.ended_with(2).json()["code"], "cli.seal_prerequisites_missing");
    let judged = desk.rehearsal.accepted(&last).await;
    desk.rehearsal.published(1, judged.leaf.get() + 1).await;
    let drafted = seal(desk, "roll").await.ended_with(0).json();
    assert_eq!(drafted["expected"], "accepted", "{drafted:#}");
    seal_submitted(desk, 1).await;
    assert_eq!(seal(desk, "roll").await.ended_with(2).json()["code"], "cli.seal_exists");
}

/// Closes the stations and seals the voting. The command first reports what is still missing.
async fn voting_sealed(desk: &Desk<'_>, members: &[&Person; 3]) {
    let early = seal(desk, "results --by org-1 --by org-2").await.ended_with(2).json();
    assert_eq!(early["code"], "cli.seal_prerequisites_missing", "{early:#}");
    seal(desk, "voting").await.failed_with("not closed: 1/1, 2/1, 3/1, 4/1, 5/1");
    let voters = "--identified-local 4 --identified-remote 1 --slips 5 --signatures 5";
    let close = format!("close --list-total 50 {voters} --printed-own 4 --printed-other 1 --scanned 5");
    desk.record(members, UNIT, &close, "accepted").await;
    for station in 2..=5 {
        let units = (station..=5).map(|station| format!("{station}/1")).collect::<Vec<_>>().join(", ");
        seal(desk, "voting").await.failed_with(&format!("not closed: {units}"));
        let judged = desk.rehearsal.accepted(&desk.rehearsal.world.close(station).report).await;
        desk.rehearsal.published(1, judged.leaf.get() + 1).await;
    }
    let drafted = seal(desk, "voting").await.ended_with(0).json();
    assert_eq!(drafted["expected"], "accepted", "the node has told the root over admitted voters: {drafted:#}");
    seal_submitted(desk, 1).await;
}

/// Seals the results and the archive, which need a second organisation.
async fn results_sealed(desk: &Desk<'_>) {
    let alone = seal(desk, "results --yes").await.ended_with(2);
    assert!(alone.out.contains("a second organisation must sign"), "{alone:?}");
    for stage in ["results", "archive"] {
        seal(desk, &format!("{stage} --by org-1 --by org-2 --yes")).await.ended_with(0);
        seal_submitted(desk, 2).await;
        if stage == "results" {
            retention_started(desk).await;
        }
    }
    assert_eq!(desk.query("results").await.ended_with(0).json()["results"]["sealed"], true);
}

/// Drafts the statements about the retention period as the manual does, and submits those that start it.
async fn retention_started(desk: &Desk<'_>) {
    let mut reader = Reader::new();
    reader.substitute("kg-2025", &desk.ledger);
    reader.substitute("2028-03-01", &iso_utc(SystemClock.now_ms() + 300 * 86_400_000)[..10]);
    for (number, name) in (1..).zip(["cec", "university", "observers"]) {
        reader.substitute(name, &format!("org-{number}"));
    }
    reader.follow("docs/guides/operations.md", "Start the retention period").await;
    for (number, file) in (1..).zip(["retention.cbor", "retention-2.cbor", "retention-3.cbor"]) {
        let key = desk.organisation(number).key;
        let submit = format!("record submit {} {} --key {key}", reader.desk().join(file).display(), desk.ledger);
        assert_eq!(desk.run(&submit).await.ended_with(2).json()["code"], "cli.not_confirmed");
        desk.run(&format!("{submit} --yes")).await.ended_with(0);
    }
    let draft = |kind: &str| format!("record draft statement {kind} {} --by org-1 --out again.cbor", desk.ledger);
    desk.run(&draft("retention")).await.failed_with("has already started");
    desk.run(&draft("hold --until 2208-03-01 --order 5")).await.failed_with("within the next two years");
}

/// Has two organisations transcribe the hand counts of the same ballots, with the proofs of their hidden cells.
async fn by_hand(desk: &Desk<'_>) {
    desk.write("scan", "a photograph");
    let keys = [1, 2].map(|number| desk.organisation(number).key).join(" ");
    // Each station's number, roll size, local ballots, remote ballots and votes.
    for (station, list, own, other, votes) in [
        (1, 50, 4, 1, "--counts 2,1,0,0,1 --remote 2=0,1,0,0,0"),
        (2, 50, 1, 0, "--remote 1=0,1,0,0,0"),
        (3, 50, 0, 1, "--remote 1=0,0,1,0,0"),
        (4, 50, 0, 0, ""),
        (5, 0, 0, 2, "--remote 1=1,0,0,1,0"),
    ] {
        let (invalid, valid) = if station == 1 { (1, 3) } else { (0, 0) };
        let lines = format_lines([list, own, other, own, other, 0, own, other, invalid, valid]);
        let protocol = format!("protocol --basis transcribed --scan scan --seed {station}.seed {votes} {lines}");
        let place = format!("--station {station} --unit 1 --by org-1 --by org-2 --yes --submit-with {keys}");
        let filed = desk.draft(&[], &place, &protocol).await.ended_with(0);
        assert!(filed.out.contains("accepted with flags transcribed"), "{filed:?}");
    }
}

/// Opens the first constituency's total. Those who transcribed its cells know them, so it takes a quorum's order.
async fn order_and_release_sum(desk: &Desk<'_>) {
    let results = desk.query("results").await.ended_with(0).json();
    assert_eq!(results["certain"]["constituencies"][0]["bound"]["causes"][0]["remedy"], "order", "{results:#}");
    let keys = [1, 2, 3].map(|number| desk.organisation(number).key).join(" ");
    desk.write("order.pdf", "%PDF-1.4\n%an order\n%%EOF\n");
    let act = "act open-sum --number 1 --date 2025-12-05 --issuer central --final --document order.pdf";
    let place = format!("--constituency 1 --by org-1 --by org-2 --by org-3 --yes --submit-with {keys}");
    desk.draft(&[], &place, act).await.ended_with(0);
    let rehearsal = desk.rehearsal;
    rehearsal.published(1, rehearsal.applied(1).await).await;
    let release = async |number: u32| {
        let folder = rehearsal.folder().join(format!("holder-{number}"));
        let output = desk.query(&format!("holders release --folder {} --yes --timeout 40", folder.display())).await;
        assert_eq!(output.json()["totals"][0]["stage"], "opened", "{output:?}");
    };
    join_all([2, 3].map(release)).await;
    rehearsal.published(1, rehearsal.applied(1).await).await;
}

/// Opens station 1 with its members' roles, equipment, seals, roll size and zero counts.
async fn opened(desk: &Desk<'_>, members: &[&Person; 3]) {
    let [a, b, c] = members;
    let zero = "open --list-total 50 --seal S-1 --equipment АСУ-1";
    for (role, key, why) in [
        ("chair", b.id.as_str(), "a unit has only one chair"),
        ("secretary", &a.id, "is named twice"),
        ("driver", &c.id, "is no role, but chair, secretary, member"),
        ("chair", "nobody", "a public key or a key id"),
    ] {
        let roles = format!("{UNIT} --role chair={} --role {role}={key}", a.id);
        let refused = desk.draft(members, &roles, zero).await.ended_with(2);
        assert!(refused.text().contains(why), "{why}: {refused:?}");
    }
    let roles = format!("{UNIT} --role chair={} --role secretary={} --role member={}", a.public, b.id, c.id);
    desk.draft(members, &roles, "countersign not-posted").await.failed_with("only to phase records");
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

/// Runs station 1: two batches, an invalid file, a change that the scanner did not make, and an early opening.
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
    assert_eq!(desk.draft(&[scanner], UNIT, &one).await.ended_with(2).json()["code"], "draft.batch_recorded");
    let mode = std::os::unix::fs::PermissionsExt::mode(&std::fs::metadata(desk.path("1.part")).unwrap().permissions());
    assert_eq!(mode & 0o777, 0o600, "what opens cells is its owner's");

    counts("1,1,1,1,0,0,0\n1,2,0,1,0,0,0\n2,1,0,1,0,0,1\n");
    desk.draft(&[scanner], UNIT, &two).await.failed_with("(in constituency 1)");
    counts("1,1,2,0,0,0,0\n1,2,0,1,0,0,0\n2,1,0,1,0,0,1\n");
    desk.draft(members, UNIT, OPENING).await.failed_with("including the last batch");
    desk.record(&[scanner], UNIT, &two, "accepted").await;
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
        let drafted = desk
            .run(&format!("record draft keys {ledger} {number}.request --out {out} {options}"))
            .await
            .ended_with(0)
            .json();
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
        let draft =
            format!("record draft keys {} sound.request {bad} --out bad.cbor --by org-1 --by org-2", desk.ledger);
        let refused = desk.run(&draft).await.failed_with(why).failed_with(bad);
        assert!(!refused.out.contains("sound.request"), "{refused:?}");
        assert!(!rehearsal.folder().join("bad.cbor").exists());
    }
}

/// A newcomer can run the whole day with the manual's commands.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn commission_runs_election_day_with_the_commands_in_the_manual() {
    const PAGE: &str = "docs/guides/election-day.md";
    let rehearsal = Rehearsal::start(PLAN).await;
    let world = &rehearsal.world;
    for record in [world.definition_records(), world.key_records(), world.roll_records()].concat() {
        rehearsal.accepted(&record).await;
    }
    appoint_holders(&rehearsal).await;
    rehearsal.agreed(rehearsal.ids()).await;
    let mut reader = Reader::new();
    reader.set(CLOCK_VARIABLE, world.clock_file().to_str().unwrap());
    reader.set("TAMGA_PASSPHRASE", "six words that nobody else knows");
    reader.substitute("DIGEST", &world.trust.election_id().to_string());
    reader.substitute("HOST:PORT", &rehearsal.public(1).to_string());
    reader.substitute("LEAF", "9");
    reader.set("XDG_CONFIG_HOME", reader.desk().to_str().unwrap());
    let desk = reader.desk();
    for (name, folder, organisation) in [("cec", "commission", "org-1"), ("university", "university", "org-2")] {
        let key = rehearsal.folder().join(format!("organisations/{organisation}/record.key"));
        std::fs::create_dir(desk.join(folder)).unwrap();
        std::fs::copy(key, desk.join(folder).join("record.key")).unwrap();
        reader.substitute(&format!("--by {name}"), &format!("--by {organisation}"));
    }
    for (file, text) in [("counts.csv", "1,1,3,1,1,0,0\n"), ("act.pdf", "an act"), ("complaint.pdf", "a complaint")] {
        std::fs::write(desk.join(file), text).unwrap();
    }
    reader.follow(PAGE, "Before the first command").await;
    for command in [
        "tamga key new --out chair secretary member --class member --station 1",
        "tamga key new --out scanner --class scanner --station 1 --unit 1",
        "tamga key new --out keeper --class custodian",
        "tamga key new --out observer --class observer",
        "tamga record draft keys kg-2025 *.request --by cec --by university --out keys.cbor \
         --submit-with commission/record.key university/record.key",
    ] {
        reader.run(0, command).await;
    }
    for heading in ["Equipment", "Seal the roll", "Open the polls"] {
        reader.follow(PAGE, heading).await;
    }
    for station in 2..=5 {
        rehearsal.open_station(station).await;
    }
    for number in 0..5 {
        rehearsal.admit(1, Voter { home: 1, number }).await;
    }
    rehearsal.end_voting_hours().await;
    reader.follow(PAGE, "The count").await;
    let closed = reader.follow(PAGE, "Close the polls").await;
    assert!(closed.iter().all(|ran| !ran.out.contains("flag") && !ran.err.contains("flag")), "{closed:#?}");
    for station in 2..=5 {
        let closing = world.close(station);
        rehearsal.accepted(&closing.batch).await;
        rehearsal.accepted(&closing.report).await;
    }
    rehearsal.published(1, rehearsal.applied(1).await).await;
    reader.follow(PAGE, "Seal the voting").await;
    // The unit already has its seed. It has no remote voters, and a majority of its seats is three.
    reader.substitute("--lines 50,5,2,5,2,0,5,2,0,5", "--by member --lines 50,5,0,5,0,0,5,0,0,5");
    reader.substitute("--remote 2=1,1,0,0", "");
    reader.substitute("--key secretary/record.key", "--key secretary/record.key --key member/record.key");
    for step in reader.steps(PAGE, "A protocol and its proofs").iter().skip(1) {
        reader.follow_step(step).await;
    }
    reader.follow(PAGE, "Open the counts").await;
    let entry = until("the protocol is listed", async || {
        let listed = found(rehearsal.public(1), "/api/v1/records?kind=protocol").await.json();
        listed["items"][0]["entry"].as_str().map(str::to_owned).ok_or_else(|| listed.to_string())
    })
    .await;
    let protocol = found(rehearsal.public(1), &entry).await.json();
    reader.substitute("RECORD", protocol["record_id"].as_str().unwrap());
    std::fs::write(desk.join("copy.jpg"), "a photograph").unwrap();
    for heading in ["Observers' copies and summary tables", "Legal acts", "Complaints and incidents"] {
        reader.follow(PAGE, heading).await;
    }
    let shown = reader.follow(PAGE, "The last two seals").await;
    assert!(shown[0].err.contains("3/1, 4/1, 5/1"), "what is missing is named: {shown:#?}");
    let audit = Desk::new(&rehearsal).query("audit").await.ended_with(0).json();
    assert_eq!(audit["audit"]["findings"], json!([]), "{audit:#}");
}
