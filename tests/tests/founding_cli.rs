//! Submits an election's definition and voter roll to running nodes with the programs.

use crate::prelude::*;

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
    let key = desk.organisation(1).key;
    let submit = async |parts: &str, records: &str| {
        desk.run(&format!("election submit {} {} --key {key} --records {records} {parts}", desk.ledger, desk.node))
            .await
    };
    desk.run("election parts example-small-v6 --out other").await.ended_with(0);
    submit("other/part-0.cbor", "other.records").await.failed_with("Rehearsal: a small example");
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
    let again = submit(&parts.join(" "), records.to_str().unwrap()).await.ended_with(0).json();
    assert_eq!((&again["records"], &again["accepted"]), (&json!(parts.len()), &json!(parts.len())), "{again:#}");
    assert_eq!(desk.rehearsal.applied(1).await, applied);
}

/// Returns a synthetic personal number.
fn number(one: u32) -> String {
    format!("201011990{one:05}")
}

const TAG_KEYS: &str = "--registry-key registry.tag --commission-key commission.tag";

/// Returns a table of voters and their stations.
fn table(voters: &[(u32, u32)]) -> String {
    let rows: String = voters.iter().map(|(one, station)| format!("{},{station}\n", number(*one))).collect();
    format!("pin,station\n{rows}")
}

async fn import(desk: &Desk<'_>, out: &str, voters: &[(u32, u32)]) {
    desk.write("voters.csv", table(voters));
    desk.run(&format!("roll import voters.csv --out {out} --genesis {} {TAG_KEYS}", desk.genesis)).await.ended_with(0);
}

/// Runs the commands in docs/guides/voter-roll.md.
async fn roll(desk: &Desk<'_>, reader: &mut Reader) {
    const PAGE: &str = "docs/guides/voter-roll.md";
    let registry = desk.person("registry").await;
    desk.register(&[(&registry, "registry")]).await;
    desk.write("registry.tag", "5a".repeat(32));
    desk.write("commission.tag", "c3".repeat(32));
    let submit = async |roll: &str, records: &str| {
        desk.run(&format!(
            "roll submit {roll} {} {} --key {} --records {records}",
            desk.ledger, desk.node, registry.key
        ))
        .await
    };
    let voters: Vec<(u32, u32)> = (0..40).map(|one| (one, 1 + one % 2)).collect();
    let file = |name: &str| reader.desk().join(name).to_str().unwrap().to_owned();
    std::fs::write(file("voters.csv"), table(&voters)).unwrap();
    std::fs::write(file("register.csv"), table(&voters).replace("pin,station", "ПИН,Участок №")).unwrap();
    std::fs::write(file("corrected.csv"), table(&voters[1..])).unwrap();
    std::fs::write(file("order.pdf"), "an order").unwrap();
    std::fs::write(file("number"), number(3)).unwrap();
    for name in ["registry.tag", "commission.tag"] {
        std::fs::copy(desk.path(name), file(name)).unwrap();
    }
    std::fs::create_dir(file("registry")).unwrap();
    std::fs::copy(&registry.key, file("registry/record.key")).unwrap();
    let roll = file("roll.tamga");
    let records = file("roll.records");
    reader.substitute("HOST:PORT", &desk.rehearsal.public(1).to_string());
    reader.substitute("election.toml", "election/election.toml");
    reader.follow(PAGE, "Import").await;
    import(desk, "foreign.tamga", &[(1, 77)]).await;
    submit("foreign.tamga", "foreign.records").await.failed_with("station 77");
    reader.follow(PAGE, "Submit the roll").await;
    let done = submit(&roll, &records).await.ended_with(0).json();
    assert_eq!((&done["accepted"], &done["flagged"]), (&done["records"], &json!(0)), "{done:#}");
    assert_eq!(submit("foreign.tamga", &records).await.code, 2, "the kept records are others");
    desk.rehearsal.published(1, desk.rehearsal.applied(1).await).await;
    reader.follow(PAGE, "Amendments").await;
    reader.follow(PAGE, "Look up a voter").await;

    listed(desk, &registry, &roll).await;
    amendments(desk, &registry, &voters).await;

    // The commission's own program has used these numbers.
    let commission = desk.rehearsal.world.trust.election().organisations[0].record_key;
    desk.rehearsal.world.record_builder.resume(commission.id(), 100);
    tamga_tests::holders::appoint_holders(desk.rehearsal).await;
    let sealed = desk.rehearsal.published(1, desk.rehearsal.applied(1).await).await;
    desk.rehearsal.accepted(&desk.rehearsal.world.roll_seal(&sealed.checkpoint().head())).await;
    // `roll amend` reads what is published.
    desk.rehearsal.published(1, desk.rehearsal.applied(1).await).await;
    import(desk, "late.tamga", &[(99, 1)]).await;
    let closed = submit("late.tamga", "late.records").await.ended_with(1).json();
    assert!(closed["stopped"]["verdict"].as_str().unwrap().contains("stage-closed"), "{closed:#}");
    let refused = amend(desk, &registry, "late.tamga", "late").await.ended_with(1);
    assert!(refused.err.contains("tamga record draft act"), "what can still be done is said: {refused:?}");
    let ghost = refused.json();
    assert!(ghost["stopped"]["verdict"].as_str().unwrap().contains("stage-closed"), "no ghost voters: {ghost:#}");
}

/// An operator looks up a voter's station. The node answers the registry and nobody else.
async fn listed(desk: &Desk<'_>, registry: &Person, roll: &str) {
    let ask = async |voter: u32, by: &Person, options: &str| {
        let line = format!("roll listed {} {} --key {} {TAG_KEYS} {options}", desk.ledger, desk.node, by.key);
        desk.program(&line).input(&format!("{}\n", number(voter))).run().await
    };
    let found = ask(3, registry, &format!("--json --roll {roll} --lang en")).await.ended_with(0).json();
    assert_eq!(
        (&found["listed"], &found["station"], &found["admitted"]),
        (&json!(true), &json!(2), &json!(null)),
        "{found:#}"
    );
    assert_eq!(found["node"], 1);
    let elsewhere = ask(3, registry, "--json --station 1 --lang ru").await.ended_with(1).json();
    assert_eq!((&elsewhere["listed"], &elsewhere["size"].is_u64()), (&json!(false), &true), "{elsewhere:#}");
    let nowhere = ask(99, registry, &format!("--json --roll {roll} --lang ky")).await.ended_with(1).json();
    assert_eq!((&nowhere["station"], &nowhere["node"]), (&json!(null), &json!(null)), "{nowhere:#}");
    let stranger = desk.person("stranger").await;
    let refused = ask(3, &stranger, &format!("--json --roll {roll} --lang en")).await.ended_with(2);
    assert!(refused.out.contains("not registered"), "{refused:?}");
    for (lang, words) in
        [("ky", "тизмесинде бар: 2"), ("ru", "есть в списке участка: 2"), ("en", "is on the roll of station: 2")]
    {
        let said = ask(3, registry, &format!("--roll {roll} --lang {lang}")).await.ended_with(0).out;
        assert!(said.contains(words) && !said.contains(&number(3)), "{said}");
    }
}

async fn amend(desk: &Desk<'_>, registry: &Person, roll: &str, name: &str) -> ProgramOutput {
    let options = format!("--key {} --records {name}.amendments --basis moved", registry.key);
    desk.run(&format!("roll amend {roll} {} {} {options}", desk.ledger, desk.node)).await
}

/// One voter moves, one is removed and one is added. The ledger then matches the corrected table.
async fn amendments(desk: &Desk<'_>, registry: &Person, voters: &[(u32, u32)]) {
    let mut corrected: Vec<(u32, u32)> = voters.iter().copied().filter(|(one, _)| *one != 5).collect();
    corrected.push((77, 1));
    corrected[0].1 = 2;
    import(desk, "corrected.tamga", &corrected).await;
    let done = amend(desk, registry, "corrected.tamga", "first").await.ended_with(0).json();
    // Station 1 loses the mover, station 2 the one struck off; then station 1 gains one and station 2 the mover.
    assert_eq!((&done["records"], &done["accepted"]), (&json!(4), &json!(4)), "{done:#}");
    // A filtered table with only three voters removes nobody until the operator confirms the number of removals.
    import(desk, "few.tamga", &voters[1..4]).await;
    amend(desk, registry, "few.tamga", "few").await.failed_with("--strikes 37");
    let again = amend(desk, registry, "corrected.tamga", "second").await.ended_with(0).json();
    assert_eq!(again["records"], 0, "nothing is left to amend: {again:#}");
    let place = desk.rehearsal.public(1);
    // The lists are updated after the checkpoint.
    let leaf = until("amendments are listed", async || {
        let listed = found(place, "/api/v1/records?kind=roll-amendment").await.json();
        let leaf = listed["items"][0]["leaf"].as_u64();
        leaf.filter(|_| listed["total"] == 4).ok_or_else(|| listed.to_string())
    })
    .await;
    let entry = found(place, &format!("/api/v1/entries/{leaf}")).await.text().to_owned();
    assert!(entry.contains("moved") && !entry.contains(&number(0)), "{entry}");
    // An auditor derives every verdict again.
    desk.query("audit").await.ended_with(0);
}
