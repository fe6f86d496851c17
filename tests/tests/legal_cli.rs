//! A commission records an act with the programs, an observer files a complaint, and anyone can see the results before
//! and after.

#![allow(clippy::unwrap_used, reason = "test code")]

use serde_json::{Value, json};
use tamga_client::author::time_in_words;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_tests::desk::Desk;
use tamga_tests::http::{found, get};
use tamga_tests::program::{run, tamga};
use tamga_tests::wait::until;
use tamga_tests::{Plan, Rehearsal};

/// Drafts, signs and submits a record, and returns the output of `submit`. `what` is the end of the draft's command
/// line.
async fn recorded(desk: &Desk<'_>, command: &str, by: &str, what: &[&str]) -> Value {
    let draft = desk.path("a.cbor");
    let share = desk.path("a.json");
    let record = desk.path("a.record");
    let key = desk.path(&format!("organisations/{by}/record.key"));
    let document = desk.path("document.pdf");
    std::fs::write(&document, by).unwrap();
    let place = [command, "draft", &desk.url, "--genesis", &desk.genesis, "--by", by];
    let files = ["--document", &document, "--out", &draft];
    desk.tamga(&[&place[..], &files, what].concat()).await.ended_with(0);
    desk.tamga(&[command, "sign", &draft, "--key", &key, "--out", &share]).await.ended_with(0);
    // The signer reviews the record in their own language.
    for (lang, words) in [("ky", "кол коюшу керек"), ("ru", "должны подписать"), ("en", "to be signed by")]
    {
        let again = desk.path(&format!("{lang}.json"));
        let sign = [command, "sign", &draft, "--key", &key, "--out", &again, "--lang", lang];
        let told = run(tamga(), &sign).await.ended_with(0);
        let place = if lang == "en" { "station" } else { "участок" };
        let about_station = told.out.contains(place) || what.contains(&"cancel") || what.contains(&"--unit");
        assert!(told.out.contains(words) && about_station, "{}", told.out);
    }
    desk.tamga(&[command, "merge", &draft, &share, "--out", &record]).await.ended_with(0);
    let node = format!("1={}", desk.rehearsal.public(1));
    let submit = [command, "submit", &record, &desk.url, "--genesis", &desk.genesis, "--node", &node];
    let said = desk.tamga(&submit).await.ended_with(0).json();
    assert_eq!(said["command"], command, "{said:#}");
    said
}

async fn results(desk: &Desk<'_>, more: &[&str]) -> Value {
    let place = ["results", &desk.url, "--genesis", &desk.genesis];
    desk.tamga(&[&place[..], more].concat()).await.ended_with(0).json()["results"].clone()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn command_line_shows_results_before_and_after_an_act() {
    let mut rehearsal = Rehearsal::open(Plan::version_1(3)).await;
    let desk = Desk::new(&rehearsal);
    let act = ["--number", "12/3", "--date", "2025-12-05", "--issuer", "central"];
    let annulled = recorded(&desk, "act", "org-1", &[&act[..], &["--station", "1", "annul"]].concat()).await;
    assert_eq!((&annulled["accepted"], &annulled["verdict"]), (&json!(true), &json!("accepted")), "{annulled:#}");
    let after = results(&desk, &[]).await;
    assert_eq!(after["tally"]["annulled"][0]["station"], 1, "{after:#}");
    assert_eq!((&after["acts"][0]["effect"], &after["acts"][0]["in_force"]), (&json!("annul"), &json!(true)));

    let court = ["--number", "S-1", "--date", "2025-12-09", "--issuer", "supreme", "--final"];
    let id = annulled["record"].as_str().unwrap();
    let cancelled = recorded(&desk, "act", "org-1", &[&court[..], &["cancel", id]].concat()).await;
    let leaf = cancelled["leaf"].as_u64().unwrap();
    assert_eq!(results(&desk, &[]).await["tally"]["annulled"], json!([]));
    let before = results(&desk, &["--before", &leaf.to_string()]).await;
    assert_eq!(before["tally"]["annulled"][0]["station"], 1, "before the court's decision");

    extended(&desk, &court).await;
    let filed = ["--station", "1", "--unit", "1", "--state", "filed", "--deadline-ms", "9000000000000"];
    let case = recorded(&desk, "case", "org-2", &filed).await;
    assert_eq!(case["accepted"], true, "{case:#}");
    assert_eq!(results(&desk, &[]).await["tally"]["open_cases"], 1);
    let shown = run(tamga(), &["results", &desk.url, "--genesis", &desk.genesis]).await.ended_with(0);
    let words = "12/3, 2025-12-05 (central commission), annuls the vote: station 1; not in force";
    assert!(shown.out.contains(words), "{}", shown.out);
    for (lang, words) in
        [("ky", "участок 1; күчүндө эмес"), ("ru", "голосование недействительно: участок 1; не действует")]
    {
        let told =
            run(tamga(), &["results", &desk.url, "--genesis", &desk.genesis, "--lang", lang]).await.ended_with(0);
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
async fn extended(desk: &Desk<'_>, court: &[&str]) {
    let now_ms = SystemClock.now_ms();
    let document = desk.path("document.pdf");
    let out = desk.path("extended.cbor");
    let place = ["act", "draft", &desk.url, "--genesis", &desk.genesis, "--by", "org-1", "--document", &document];
    let before = time_in_words(now_ms + 3_600_000);
    for (until, why) in
        [("3600000", "1970-01-01 07:00"), (&before[..16], "closes at"), ("tomorrow", "write the time as 20:45")]
    {
        let what = [&["--out", &out, "--station", "2"], court, &["extend", until]].concat();
        let refused = desk.tamga(&[&place[..], &what].concat()).await.ended_with(2);
        assert!(refused.out.contains(why) || refused.err.contains(why), "{until}: {refused:?}");
    }
    // The world's stations close a day after its founding.
    let [from, until] = [now_ms, now_ms + 25 * 3_600_000].map(time_in_words);
    let what = [court, &["--station", "2", "--effective", &from[..16], "extend", &until[..16]]].concat();
    let act = recorded(desk, "act", "org-1", &what).await;
    assert_eq!(act["accepted"], true, "{act:#}");
}
