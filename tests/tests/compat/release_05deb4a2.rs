//! The files of commit 05deb4a2. `tests/compat/README.md` says what each folder holds.

use std::collections::BTreeMap;
use std::fs;
use std::net::SocketAddr;

use serde_json::Value;
use tamga_ledger::judge::RULES_VERSION;
use tamga_test_support::pages::PageClient;
use tamga_tests::files::walk;
use tamga_tests::http;
use tamga_tests::program::tamga_node;

use super::offices::{open_console, open_office, wait_for_step, wait_for_text};
use super::site::{Site, post_form};
use super::{assert_keeps, folders, list, number, text};

/// Audits and mirrors a finished election of each rules version. A verdict that differs from the recorded one would be
/// a finding.
pub(super) async fn check_elections(folder: &str) {
    let site = Site::unpack(folder, "127.65.0.1").await;
    assert_eq!(RULES_VERSION, 6, "store a finished election of the new rules version");
    for version in 1..=RULES_VERSION {
        let name = format!("rules-{version}");
        let stored = &site.facts[&name]["audit"];
        let genesis = text(&site.facts[&name], "genesis");
        assert_keeps(&site.run_json(&format!("audit {name} --genesis {genesis}")).await, stored, &name);

        site.run(&format!("mirror {name} site-{name} --genesis {genesis}")).await;
        let page = fs::read_to_string(site.path(&format!("site-{name}/en/index.html"))).unwrap();
        assert!(page.contains(&format!("data-size=\"{}\"", stored["checkpoint"]["size"])), "{name}: {page}");
        let outcomes = fs::read_to_string(site.path(&format!("site-{name}/data/outcomes.csv"))).unwrap();
        let mut rows = outcomes.lines().map(|line| line.split(','));
        let headings = rows.next().unwrap();
        for contest in list(stored, "certain") {
            let row: BTreeMap<_, _> = headings.clone().zip(rows.next().unwrap()).collect();
            let elected: Vec<_> = list(contest, "elected").iter().map(|one| one["position"].to_string()).collect();
            assert_eq!([row["outcome"], row["elected"]], [text(contest, "outcome"), &elected.join(" ")], "{name}");
        }
    }
}

/// Asserts that each file in the folder `stored` was written again, unchanged, into the folder `written`.
fn assert_written_again(site: &Site, stored: &str, written: &str) {
    let files = walk(&site.path(stored));
    assert!(!files.is_empty(), "{stored}");
    for file in files.iter().filter(|file| !file.ends_with("definition.json")) {
        let again = site.path(written).join(file.file_name().unwrap());
        assert_eq!(fs::read(again).unwrap(), fs::read(file).unwrap(), "{}", file.display());
    }
}

/// The election's file names no version. Its station signed a protocol while the nodes were down, and was killed.
pub(super) async fn check_version_3(folder: &str) {
    let mut site = Site::unpack(folder, "127.63.0.1").await;
    // The genesis record has the digests of the stored parts.
    site.run("election parts founding/election --out parts-again").await;
    assert_written_again(&site, "parts", "parts-again");

    site.check_nodes(&["cec", "university", "observers"]).await;
    let members = "--member chair=chair/record.key --member secretary=secretary/record.key";
    let registry = format!("--registry 127.63.0.1:24031#{}", "ab".repeat(32));
    let station =
        format!("station run small --folder station --key device/record.key --station 1 {members} {registry}");
    site.serve(&station, "?start=").await;
    let node = "127.63.0.1:24011".parse().unwrap();
    let protocols = http::wait_for(node, "/api/v1/records?kind=protocol", |answer| {
        answer.status == 200 && !list(&answer.json(), "items").is_empty()
    });
    let leaf = number(&protocols.await.json()["items"][0], "leaf");
    assert!(leaf >= number(&site.facts, "size"), "entry {leaf} was there before");
    let audit = site.run_json("audit small").await;
    assert_eq!(audit["certain"][0]["counts"], serde_json::json!([2, 1, 0, 0, 0]), "{audit:#}");

    site.run("holders unlock station/unit.hand.sealed --key h1/record.key --out h1.unlock").await;
    site.run("holders open station/unit.hand.sealed --with h1.unlock --key h2/record.key --out opened-again").await;
    assert_written_again(&site, "opened", "opened-again");
}

fn passphrase_of(owner: &str) -> String {
    format!("six+random+words+for+{owner}+here")
}

/// Every machine of a real election starts again after the count, and a second organisation signs the Results seal.
pub(super) async fn check_deployment(folder: &str) {
    // An office starts the node's program that is next to `tamga`.
    let _ = tamga_node();
    let mut site = Site::unpack(folder, "127.62.0.1").await;
    let ledger = text(&site.facts, "ledger").to_owned();
    let (station, state) = site.unlock_station("station-1001/tamga/station", 0).await;
    assert_eq!(state["admitted"], 10, "{state}");
    site.check_pages("station-1001", &station).await;
    site.kill_last();

    for machine in ["server-cec", "server-university", "server-lawyers"] {
        let server = open_office(&mut site, machine).await;
        post_form(&server, "/en", &format!("round=1&step=start&passphrase={}", passphrase_of(machine))).await;
        wait_for_step(&server, "start").await;
    }
    for admin_port in [23_003, 23_016, 23_042] {
        let admin = SocketAddr::from(([127, 0, 0, 1], admin_port));
        http::wait_for(admin, "/readyz", |answer| answer.status == 200).await;
    }
    assert_eq!(site.run_json(&format!("audit {ledger}")).await["certain"][0]["counts"], site.facts["counts"]);
    site.run(&format!("holders verify {ledger} --folder holder-university/tamga/office/round-1/holder")).await;
    let board = site.serve(&format!("paper-audit board {ledger} --folder board/board"), "?start=").await;
    site.check_pages("board", &PageClient::open(&board).await).await;

    // The service reads the voters' names from the uploaded table, which is in Windows-1251.
    let registry = open_office(&mut site, "registry").await;
    let officers = format!("passphrase={}&second={}", passphrase_of("registry"), passphrase_of("the+second+officer"));
    post_form(&registry, "/en", &format!("round=1&step=serve&{officers}")).await;
    wait_for_step(&registry, "serve").await;

    let central = open_console(&mut site, "office-cec").await;
    let lawyers = open_console(&mut site, "office-lawyers").await;
    let draft = text(&site.facts, "draft");
    wait_for_text(&lawyers, draft, "name=\"passphrase0\"").await;
    post_form(&lawyers, draft, &format!("signer=passphrase0&passphrase0={}", passphrase_of("office-lawyers"))).await;
    wait_for_text(&central, draft, "data-progress=\"recorded\"").await;
}

pub(super) async fn check_observers(folder: &str) {
    let mut site = Site::unpack(folder, "127.64.0.1").await;
    site.check_nodes(&["node"]).await;
    site.check_commands().await;
    let address = "127.64.0.1:24030";
    site.serve(&format!("inbox start inbox --listen {address}"), address).await;
    // The stored staff links have expired, but a volunteer's link stays valid.
    let invited = site.run_json("inbox invite inbox --role coordinator").await;
    let (_, token) = text(&invited["links"][0], "link").split_once('#').unwrap();
    let coordinator = PageClient::sign_in(address.parse().unwrap(), token).await;
    let volunteer = format!("Bearer {}", text(&site.facts, "volunteer"));
    let link = coordinator.request("GET", "/v/api/link", &[("Authorization", &volunteer)], &[]).await;
    assert_eq!(link.status, 200, "{}", link.text());
    site.check_pages("inbox", &coordinator).await;
}

/// The practice election, under rules version 5, stopped at noon. It is served, but its day does not continue.
pub(super) async fn check_practice(folder: &str) {
    // A practice election starts the node's program that is next to `tamga`.
    let _ = tamga_node();
    let mut site = Site::unpack(folder, "127.66.0.1").await;
    let page = site.open_pages("practice --folder .").await;
    wait_for_text(&page, "/en", "finish the election with Tamga 0.6.0").await;

    let saved: Value = serde_json::from_slice(&fs::read(site.path("practice.json")).unwrap()).unwrap();
    assert_eq!(saved["rounds"][0]["election"], site.facts["genesis"], "the election was founded again");
    let election = http::found(text(&site.facts, "site").parse().unwrap(), "/api/v1/election").await.json();
    assert_eq!(election["rules_version"], 5, "{election}");
}

/// The manual's annotated election file has every setting. The `manual` test checks the rest of this folder.
pub(super) async fn check_example(folder: &str) {
    let site = Site::new();
    fs::copy(folders().join(folder).join("election.toml"), site.path("election.toml")).unwrap();
    assert_eq!(site.run_json("election check election.toml").await["outcome"], "clean");
}
