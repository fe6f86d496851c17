//! Submits an election's definition and voter roll to running nodes with the programs.

#![allow(clippy::unwrap_used, reason = "test code")]

use serde_json::json;
use tamga_tests::desk::{Desk, Person};
use tamga_tests::http;
use tamga_tests::page::Reader;
use tamga_tests::program::{ProgramOutput, run_with, tamga};
use tamga_tests::wait::until;
use tamga_tests::{Plan, Rehearsal};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn definition_and_roll_reach_the_ledger_by_command() {
    let rehearsal = Rehearsal::start(Plan::with_nodes(3)).await;
    // Programs read a published state, and the first one takes a moment.
    rehearsal.agreed(rehearsal.ids()).await;
    let desk = Desk::new(&rehearsal);
    let mut reader = Reader::new();
    reader.set("XDG_CONFIG_HOME", reader.desk().to_str().unwrap());
    reader.set("EDITOR", "true");
    reader.substitute("DIGEST", &desk.genesis);
    definition(&desk, &mut reader).await;
    roll(&desk, &mut reader).await;
}

/// Runs the commands in docs/guides/election-files.md.
async fn definition(desk: &Desk<'_>, reader: &mut Reader) {
    const PAGE: &str = "docs/guides/election-files.md";
    let mut parts = Vec::new();
    for (number, record) in desk.rehearsal.world.definition_records().iter().enumerate() {
        let path = desk.path(&format!("part-{number}.cbor"));
        std::fs::write(&path, &record.signed.parse().unwrap().body).unwrap();
        parts.push(path);
    }
    let key = desk.path("organisations/org-1/record.key");
    let submit = async |parts: &[String], records: &str| {
        let node = format!("1={}", desk.rehearsal.public(1));
        let records = desk.path(records);
        let parts: Vec<&str> = parts.iter().map(String::as_str).collect();
        let place = ["election", "submit", &desk.url, "--genesis", &desk.genesis, "--node", &node];
        desk.tamga(&[&place[..], &["--key", &key, "--records", &records], &parts].concat()).await
    };
    let other = desk.path("other");
    desk.tamga(&["election", "parts", "example-small", "--out", &other]).await.ended_with(0);
    let refused = submit(&[format!("{other}/part-0.cbor")], "other.records").await.ended_with(2).json();
    assert!(refused["error"].as_str().unwrap().contains("Rehearsal: a small example"), "{refused:#}");
    reader.follow(PAGE, "Start from a built-in definition").await;
    let own = reader.desk().join("organisation");
    std::fs::create_dir(&own).unwrap();
    std::fs::copy(&key, own.join("record.key")).unwrap();
    // This election was founded on parts, which may be named in place of the folder.
    reader.substitute("http://HOST:PORT election", &format!("{} {}", desk.url, parts.join(" ")));
    reader.follow(PAGE, "Submit the definition").await;
    // Resubmit the same records, as after an interruption. Nothing is recorded twice.
    let applied = desk.rehearsal.applied(1).await;
    let records = reader.desk().join("definition.records");
    let again = submit(&parts, records.to_str().unwrap()).await.ended_with(0).json();
    assert_eq!((&again["records"], &again["accepted"]), (&json!(parts.len()), &json!(parts.len())), "{again:#}");
    assert_eq!(desk.rehearsal.applied(1).await, applied);
}

/// Returns a synthetic personal number.
fn number(one: u32) -> String {
    format!("2{one:013}")
}

/// Runs the commands in docs/guides/voter-roll.md.
async fn roll(desk: &Desk<'_>, reader: &mut Reader) {
    const PAGE: &str = "docs/guides/voter-roll.md";
    let registry = desk.person("registry").await;
    desk.register(&[(&registry, "registry", &[])]).await;
    for (name, byte) in [("registry.hex", "5a"), ("commission.hex", "c3")] {
        std::fs::write(desk.path(name), byte.repeat(32)).unwrap();
    }
    let own = desk.path("registry.hex");
    let commission = desk.path("commission.hex");
    let keys = ["--genesis", &desk.genesis, "--registry-key", &own, "--commission-key", &commission];
    let import = async |name: &str, voters: &[(u32, u32)]| {
        let rows: String = voters.iter().map(|(one, station)| format!("{},{station}\n", number(*one))).collect();
        let table = desk.path(&format!("{name}.csv"));
        let out = desk.path(name);
        std::fs::write(&table, format!("pin,station\n{rows}")).unwrap();
        desk.tamga(&[&["roll", "import", &table, "--out", &out][..], &keys].concat()).await.ended_with(0);
        out
    };
    let key = registry.key();
    let node = format!("1={}", desk.rehearsal.public(1));
    let submit = async |roll: &str, records: &str| {
        let records = desk.path(records);
        let place = [roll, &desk.url, "--genesis", &desk.genesis, "--node", &node];
        desk.tamga(&[&["roll", "submit"][..], &place, &["--key", &key, "--records", &records]].concat()).await
    };
    let voters: Vec<(u32, u32)> = (0..40).map(|one| (one, 1 + one % 2)).collect();
    let file = |name: &str| reader.desk().join(name).to_str().unwrap().to_owned();
    let table = |voters: &[(u32, u32)]| {
        let rows: String = voters.iter().map(|(one, station)| format!("{},{station}\n", number(*one))).collect();
        format!("pin,station\n{rows}")
    };
    std::fs::write(file("voters.csv"), table(&voters)).unwrap();
    std::fs::write(file("register.csv"), table(&voters).replace("pin,station", "ПИН,Участок №")).unwrap();
    std::fs::write(file("corrected.csv"), table(&voters[1..])).unwrap();
    std::fs::write(file("order.pdf"), "an order").unwrap();
    std::fs::write(file("number"), number(3)).unwrap();
    for name in ["registry.hex", "commission.hex"] {
        std::fs::copy(desk.path(name), file(name)).unwrap();
    }
    std::fs::create_dir(file("registry")).unwrap();
    std::fs::copy(registry.key(), file("registry/record.key")).unwrap();
    let roll = file("roll.tamga");
    let records = file("roll.records");
    reader.substitute("HOST:PORT", &desk.rehearsal.public(1).to_string());
    reader.substitute("election.toml", "election/election.toml");
    reader.follow(PAGE, "Import").await;
    let foreign = import("foreign.tamga", &[(1, 77)]).await;
    let refused = submit(&foreign, "foreign.records").await.ended_with(2).json();
    assert!(refused["error"].as_str().unwrap().contains("station 77"), "{refused:#}");
    reader.follow(PAGE, "Submit the roll").await;
    let done = submit(&roll, &records).await.ended_with(0).json();
    assert_eq!((&done["accepted"], &done["flagged"]), (&done["records"], &json!(0)), "{done:#}");
    assert_eq!(submit(&foreign, &records).await.code, 2, "the kept records are others");
    desk.rehearsal.published(1, desk.rehearsal.applied(1).await).await;
    reader.follow(PAGE, "Amendments").await;
    reader.follow(PAGE, "Look up a voter").await;

    listed(desk, &registry, &keys, &roll).await;
    amendments(desk, &registry, &voters, &import).await;

    // The commission's own program has used these numbers.
    let commission = desk.rehearsal.world.trust.election().organisations[0].record_key;
    desk.rehearsal.world.record_builder.resume(commission.id(), 100);
    tamga_tests::holders::appoint_holders(desk.rehearsal).await;
    let sealed = desk.rehearsal.published(1, desk.rehearsal.applied(1).await).await;
    desk.rehearsal.accepted(&desk.rehearsal.world.roll_seal(&sealed.checkpoint().head())).await;
    // `roll amend` reads what is published.
    desk.rehearsal.published(1, desk.rehearsal.applied(1).await).await;
    let late = import("late.tamga", &[(99, 1)]).await;
    let closed = submit(&late, "late.records").await.ended_with(1).json();
    assert!(closed["stopped"]["verdict"].as_str().unwrap().contains("stage-closed"), "{closed:#}");
    let refused = amend(desk, &registry, &late, "late").await.ended_with(1);
    assert!(refused.err.contains("tamga record draft act"), "what can still be done is said: {refused:?}");
    let ghost = refused.json();
    assert!(ghost["stopped"]["verdict"].as_str().unwrap().contains("stage-closed"), "no ghost voters: {ghost:#}");
}

/// An operator looks up a voter's station. The node answers the registry and nobody else.
async fn listed(desk: &Desk<'_>, registry: &Person, keys: &[&str], roll: &str) {
    let node = format!("1={}", desk.rehearsal.public(1));
    let ask = async |voter: u32, at: &[&str], key: &str, lang: &str| {
        let place = ["--json", "roll", "listed", &desk.url, "--node", &node, "--key", key, "--lang", lang];
        run_with(tamga(), &[&place[..], keys, at].concat(), &format!("{}\n", number(voter))).await
    };
    let key = registry.key();
    let found = ask(3, &["--roll", roll], &key, "en").await.ended_with(0).json();
    assert_eq!(
        (&found["listed"], &found["station"], &found["admitted"]),
        (&json!(true), &json!(2), &json!(null)),
        "{found:#}"
    );
    assert_eq!(found["node"], 1);
    let elsewhere = ask(3, &["--station", "1"], &key, "ru").await.ended_with(1).json();
    assert_eq!((&elsewhere["listed"], &elsewhere["size"].is_u64()), (&json!(false), &true), "{elsewhere:#}");
    let nowhere = ask(99, &["--roll", roll], &key, "ky").await.ended_with(1).json();
    assert_eq!((&nowhere["station"], &nowhere["node"]), (&json!(null), &json!(null)), "{nowhere:#}");
    let stranger = desk.person("stranger").await;
    let refused = ask(3, &["--roll", roll], &stranger.key(), "en").await.ended_with(2);
    assert!(refused.out.contains("not registered"), "{refused:?}");
    for (lang, words) in
        [("ky", "тизмесинде бар: 2"), ("ru", "есть в списке участка: 2"), ("en", "is on the roll of station: 2")]
    {
        let place = ["roll", "listed", &desk.url, "--node", &node, "--key", &key, "--lang", lang, "--roll", roll];
        let said = run_with(tamga(), &[&place[..], keys].concat(), &number(3)).await.ended_with(0).out;
        assert!(said.contains(words) && !said.contains(&number(3)), "{said}");
    }
}

async fn amend(desk: &Desk<'_>, registry: &Person, roll: &str, name: &str) -> ProgramOutput {
    let key = registry.key();
    let node = format!("1={}", desk.rehearsal.public(1));
    let records = desk.path(&format!("{name}.amendments"));
    let place = ["roll", "amend", roll, &desk.url, "--genesis", &desk.genesis, "--node", &node];
    desk.tamga(&[&place[..], &["--key", &key, "--records", &records, "--basis", "moved"]].concat()).await
}

/// One voter moves, one is removed and one is added. The ledger then matches the corrected table.
async fn amendments(
    desk: &Desk<'_>,
    registry: &Person,
    voters: &[(u32, u32)],
    import: &impl AsyncFn(&str, &[(u32, u32)]) -> String,
) {
    let mut corrected: Vec<(u32, u32)> = voters.iter().copied().filter(|(one, _)| *one != 5).collect();
    corrected.push((77, 1));
    corrected[0].1 = 2;
    let corrected = import("corrected.tamga", &corrected).await;
    let done = amend(desk, registry, &corrected, "first").await.ended_with(0).json();
    // Station 1 loses the mover, station 2 the one struck off; then station 1 gains one and station 2 the mover.
    assert_eq!((&done["records"], &done["accepted"]), (&json!(4), &json!(4)), "{done:#}");
    // A filtered table with only three voters removes nobody until the operator confirms the number of removals.
    let few = import("few.tamga", &voters[1..4]).await;
    let asked = amend(desk, registry, &few, "few").await.ended_with(2).json();
    assert!(asked["error"].as_str().unwrap().contains("--strikes 37"), "{asked:#}");
    let again = amend(desk, registry, &corrected, "second").await.ended_with(0).json();
    assert_eq!(again["records"], 0, "nothing is left to amend: {again:#}");
    let place = desk.rehearsal.public(1);
    // The lists are updated after the checkpoint.
    let leaf = until("amendments are listed", async || {
        let listed = http::found(place, "/api/v1/records?kind=roll-amendment").await.json();
        let leaf = listed["items"][0]["leaf"].as_u64();
        leaf.filter(|_| listed["total"] == 4).ok_or_else(|| listed.to_string())
    })
    .await;
    let entry = http::found(place, &format!("/api/v1/entries/{leaf}")).await.text().to_owned();
    assert!(entry.contains("moved") && !entry.contains(&number(0)), "{entry}");
    // An auditor derives every verdict again.
    desk.query(&["audit"]).await.ended_with(0);
}
