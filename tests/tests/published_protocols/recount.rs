//! Follows a recount under rules version 6 from the commands and the console to the public site.

use super::console::ImportPage;
use super::{Computer, KEY};
use crate::prelude::*;

const SECOND_KEY: &str = "demo/rehearsal/university/organisation/record.key";
const ACT: &str = "--date 2027-01-26 --issuer court --document act.pdf --yes";
const SET_ASIDE: &str = "This recount is not in force";
const RESTORES: &str = "the earlier protocol will be in force again";

/// Returns a table in which the first candidate has `votes` of station 1's 500, and station 2 is tied.
fn build_table(votes: u64) -> String {
    let heading = "Station,Voters,Took part,Invalid,Misalova,Ulguev";
    format!("{heading}\n1,900,500,0,{votes},{}\n2,900,400,0,200,200\n", 500 - votes)
}

struct PublicSite(SocketAddr);

impl PublicSite {
    async fn read(&self, path: &str) -> Value {
        get(self.0, &format!("/api/v1/{path}")).await.unwrap().json()
    }

    async fn wait_for_page(&self, path: &str, text: &str) {
        http::wait_for_text(self.0, &format!("/en/{path}"), text).await;
    }

    /// Waits until the result has this standing, and the first candidate this many votes.
    async fn wait_for_result(&self, standing: &str, votes: u64) {
        until(standing, async || {
            let answer = self.read("constituencies/1").await;
            let is_reached = answer["assessment"]["standing"] == standing && answer["certain"]["counts"][0] == votes;
            if is_reached { Ok(()) } else { Err(answer.to_string()) }
        })
        .await;
    }
}

/// Drafts a court's act in the console, and signs it with the first `keys` keys. Returns what the signers read.
async fn sign_act(console: &PageClient, kind: &str, fields: &[(&str, &str)], keys: usize) -> String {
    let common = [("date", "2027-01-26"), ("issuer", "5"), ("text", kind)];
    let answer = console.submit(&format!("/en/acts/new/{kind}"), &[&common, fields].concat()).await;
    let item = answer.header("location").unwrap_or_else(|| panic!("{}", answer.text()));
    let preview = console.wait_for_page(item, "Waiting for").await;
    for index in 0..keys {
        console.submit(item, &[("signer", &format!("passphrase{index}"))]).await;
    }
    console.wait_for_page(item, "Recorded in the ledger").await;
    preview
}

#[tokio::test]
async fn confirmed_recount_settles_a_dispute_until_its_order_is_cancelled() {
    let mut computer = Computer::new();
    let served = computer.start_rehearsal(&build_table(200), "--rule majority").await;
    let site = PublicSite(served["address"].as_str().unwrap().split('/').nth(2).unwrap().parse().unwrap());
    computer.write_pdf("act.pdf");
    computer.publish(0, &build_table(300), "--count hand --complete").await;
    computer.publish(0, &build_table(200), "--count scanner").await;
    site.wait_for_result("disputed", 500).await;
    site.wait_for_page("", "Misalova wins according to the protocols (disputed result)</h1>").await;

    let order = format!("record draft act recount demo --station 1 --number 1 {ACT} --out order.cbor");
    computer.run(0, &format!("{order} --submit-with {KEY}")).await;
    site.wait_for_page("stations/1", "These counts stay in the totals").await;
    computer.publish(0, &build_table(203), "--count hand --recounted 1").await;
    site.wait_for_result("disputed", 403).await;
    let recount = site.read("stations/1").await["units"][0]["hand"].take();

    let confirm = format!("record draft act confirm demo --station 1 --unit 1 --number 2 {ACT} --out confirm.cbor");
    computer.run(0, &format!("{confirm} --by cec --by university --submit-with {KEY} {SECOND_KEY}")).await;
    site.wait_for_result("settled", 403).await;
    site.wait_for_page("", "Ulguev wins the election</h1>").await;
    let acts = computer.run(0, "results demo").await["results"]["acts"].take();
    let order = acts[0]["id"].as_str().unwrap();
    site.wait_for_page(&format!("records/{}", recount["leaf"]), order).await;
    assert_scanner_is_answered(&computer, &site, &acts[1]["leaf"]).await;

    let cancel = format!("record draft act cancel {order} demo --number 3 {ACT} --out cancel.cbor");
    let cancelled = computer.command(&format!("{cancel} --submit-with {KEY}")).run().await.ended_with(0);
    assert!(cancelled.err.contains(RESTORES), "{cancelled:?}");
    site.wait_for_result("disputed", 500).await;
    site.wait_for_page(&format!("p/{}", recount["code"].as_str().unwrap()), SET_ASIDE).await;
    computer.run(0, "bundle demo --station 1 --out station.tamga").await;
    computer.run(0, "verify station.tamga --html station.html --ledger demo").await;
    assert!(computer.read("station.html").contains(SET_ASIDE));

    repeat_in_the_console(&mut computer, &site).await;
}

#[tokio::test]
async fn two_organisations_end_a_dispute_about_the_remote_total() {
    let mut computer = Computer::new();
    let served = computer.start_rehearsal(&build_table(260), "--rule plurality --remote-ceiling 1000").await;
    let site = PublicSite(served["address"].as_str().unwrap().split('/').nth(2).unwrap().parse().unwrap());
    computer.write_pdf("act.pdf");
    computer.publish(0, &build_table(260), "--count hand --complete").await;
    for (count, votes) in [("hand", "300,100"), ("scanner", "100,300")] {
        let total = format!("Constituency,Invalid,Misalova,Ulguev\n1,0,{votes}\n");
        computer.publish(0, &total, &format!("--count {count} --remote")).await;
    }
    let confirm = format!("record draft act confirm demo --constituency 1 --number 1 {ACT} --out confirm.cbor");
    for (name, key) in [("cec", KEY), ("university", SECOND_KEY)] {
        site.wait_for_result("disputed", 760).await;
        computer.run(0, &format!("{confirm} --by {name} --submit-with {key}")).await;
    }
    site.wait_for_result("settled", 760).await;
}

async fn assert_scanner_is_answered(computer: &Computer, site: &PublicSite, leaf: &Value) {
    site.wait_for_page("irregularities", &format!("(resolved by entry {leaf})</th><td class=\"n\">3<")).await;
    assert_eq!(site.read("irregularities").await["differences"][0]["answered_by"], *leaf);
    let groups = computer.run(0, "anomalies demo").await["anomalies"]["groups"].take();
    let resolved = groups.as_array().unwrap().iter().find(|group| group["anomaly"] == "resolved").unwrap();
    let finding = &resolved["findings"][0];
    assert_eq!(json!([finding["code"], finding["explained_by"][0]]), json!(["machine-differs", leaf]));
}

async fn repeat_in_the_console(computer: &mut Computer, site: &PublicSite) {
    let line = format!("commission demo --folder console --key {KEY} --key {SECOND_KEY} --no-browser");
    let console = ImportPage(PageClient::open(computer.serve(&line).await["address"].as_str().unwrap()).await);
    console.wait_for("Table of results").await;
    sign_act(&console.0, "recount", &[("number", "4"), ("place", "1")], 1).await;
    console.sign(&console.review(&build_table(201), ("recounted", "1")).await).await;
    site.wait_for_result("disputed", 401).await;

    console.0.wait_for_page("/en/stations/1", ">201<").await;
    let preview = sign_act(&console.0, "confirm", &[("number", "5"), ("place", "1"), ("with", "university")], 2).await;
    assert!(preview.contains(">201<") && !preview.contains("Voters admitted"), "{preview}");
    site.wait_for_result("settled", 401).await;

    let order = computer.run(0, "results demo").await["results"]["acts"][3]["id"].take();
    let preview = sign_act(&console.0, "cancel", &[("number", "6"), ("act", order.as_str().unwrap())], 1).await;
    assert!(preview.contains(RESTORES) && preview.contains(">300<") && !preview.contains("stay the same"), "{preview}");
    site.wait_for_result("disputed", 500).await;
}
