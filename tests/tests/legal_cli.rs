//! A commission records an act with the programs, an observer files a complaint, and anyone can see the results before
//! and after.

use crate::prelude::*;
use tamga_author::author::time_in_words;

/// Drafts, signs and submits a record, and returns the output of `submit`. `what` begins with the kind of record.
async fn recorded(desk: &Desk<'_>, by: u32, what: &str) -> Value {
    let Person { key, public: by, .. } = desk.organisation(by);
    desk.write("document.pdf", &by);
    let draft = format!("record draft {what} {} --by {by} --document document.pdf --out a.cbor", desk.ledger);
    desk.run(&draft).await.ended_with(0);
    let sign = format!("record sign a.cbor --key {key}");
    desk.run(&format!("{sign} --out a.json")).await.ended_with(0);
    // The signer reviews the record in their own language.
    for (lang, words) in [("ky", "кол коюшу керек"), ("ru", "должны подписать"), ("en", "to be signed by")]
    {
        let told = desk.program(&format!("{sign} --out {lang}.json --lang {lang}")).run().await.ended_with(0);
        let place = if lang == "en" { "station" } else { "участок" };
        let about_station = told.out.contains(place) || what.contains("cancel") || what.contains("--unit");
        assert!(told.out.contains(words) && about_station, "{}", told.out);
    }
    desk.run("record merge a.cbor a.json --out a.record").await.ended_with(0);

    desk.run(&format!("record submit a.record {} {} --yes", desk.ledger, desk.node)).await.ended_with(0).json()
}

async fn results(desk: &Desk<'_>, options: &str) -> Value {
    desk.query(&format!("results {options}")).await.ended_with(0).json()["results"].take()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn command_line_shows_results_before_and_after_an_act() {
    let mut rehearsal = Rehearsal::open(Plan::with_nodes(3)).await;
    let desk = Desk::new(&rehearsal);
    let annulled = recorded(&desk, 1, "act annul --number 12/3 --date 2025-12-05 --issuer central --station 1").await;
    assert_eq!((&annulled["accepted"], &annulled["verdict"]), (&json!(true), &json!("accepted")), "{annulled:#}");
    let after = results(&desk, "").await;
    assert_eq!(after["tally"]["annulled"][0]["station"], 1, "{after:#}");
    assert_eq!((&after["acts"][0]["effect"], &after["acts"][0]["in_force"]), (&json!("annul"), &json!(true)));

    let court = "--number S-1 --date 2025-12-09 --issuer supreme --final";
    let id = annulled["record"].as_str().unwrap();
    let cancelled = recorded(&desk, 1, &format!("act cancel {id} {court}")).await;
    let leaf = cancelled["leaf"].as_u64().unwrap();
    assert_eq!(results(&desk, "").await["tally"]["annulled"], json!([]));
    let before = results(&desk, &format!("--before {leaf}")).await;
    assert_eq!(before["tally"]["annulled"][0]["station"], 1, "before the court's decision");

    extended(&desk, court).await;
    let case = recorded(&desk, 2, "case --station 1 --unit 1 --state filed --deadline '2255-01-01 00:00'").await;
    assert_eq!(case["accepted"], true, "{case:#}");
    assert_eq!(results(&desk, "").await["tally"]["open_cases"], 1);
    let show = async |lang| desk.program(&format!("results {} --lang {lang}", desk.ledger)).run().await.ended_with(0);
    let shown = show("en").await;
    let words = "12/3, 2025-12-05 (central commission), annuls the vote: station 1; not in force";
    assert!(shown.out.contains(words), "{}", shown.out);
    for (lang, words) in
        [("ky", "участок 1; күчүндө эмес"), ("ru", "голосование недействительно: участок 1; не действует")]
    {
        let told = show(lang).await;
        assert!(told.out.contains(words), "{}", told.out);
    }
    assert!(shown.out.contains("Undecided cases: 1"), "{}", shown.out);
    let entry = found(rehearsal.public(1), &format!("/api/v1/entries/{leaf}")).await.json();
    assert!(entry.to_string().contains("\"effect\":\"cancel\""), "{entry:#}");
    moments_outlast_a_start(&mut rehearsal).await;
}

/// The site shows the results as they were before each act, also after its node was started again.
async fn moments_outlast_a_start(rehearsal: &mut Rehearsal) {
    let changes = found(rehearsal.public(1), "/api/v1/changes").await.json();
    let moments = changes["moments"].as_array().unwrap();
    assert!(moments.len() > 4, "before and after each act: {changes:#}");
    let results = found(rehearsal.public(1), "/api/v1/results").await.json();
    assert_eq!(changes["doubtful"].as_array().unwrap(), results["doubtful"].as_array().unwrap());
    rehearsal.node_mut(1).kill().await;
    rehearsal.restart(1).await;
    let size = &moments[0]["size"];
    until("the moments to be there again", async || {
        let answer = get(rehearsal.public(1), &format!("/api/v1/changes?since={size}")).await.unwrap();
        let again = answer.json();
        let same = answer.status == 200 && again["moments"].as_array().unwrap().starts_with(moments);
        if same && again["acts"] == changes["acts"] { Ok(()) } else { Err(again.to_string()) }
    })
    .await;
    let then = found(rehearsal.public(1), &format!("/en/stations/1?at={size}")).await;
    assert!(then.text().contains("This page shows the results as of"), "{}", then.text());
}

/// Extends voting until a time in human-readable form. A time in 1970, or before the station's closing, is rejected.
async fn extended(desk: &Desk<'_>, court: &str) {
    let now_ms = SystemClock.now_ms();
    let options = format!("{} --by org-1 --document document.pdf --out extended.cbor", desk.ledger);
    let before = time_in_words(now_ms + 3_600_000);
    for (until, why) in
        [("3600000", "1970-01-01 07:00"), (&before[..16], "closes at"), ("tomorrow", "write the time as 20:45")]
    {
        let refused =
            desk.run(&format!("record draft act extend '{until}' {options} --station 2 {court}")).await.ended_with(2);
        assert!(refused.text().contains(why), "{until}: {refused:?}");
    }
    // The world's stations close a day after its founding.
    let [from, until] = [now_ms, now_ms + 25 * 3_600_000].map(time_in_words);
    let what = format!("act extend '{}' {court} --station 2 --effective '{}'", &until[..16], &from[..16]);
    let act = recorded(desk, 1, &what).await;
    assert_eq!(act["accepted"], true, "{act:#}");
}
