//! The files of commit fa166e16, under rules version 5. `tests/compat/README.md` says what each folder holds.

use std::fs;
use tamga_test_support::pages::PageClient;

use tamga_tests::wait::until;

use super::services::assert_names_the_last_release;
use super::site::{Site, post_form};
use super::{assert_keeps, text};

pub(super) async fn check_services(folder: &str) {
    let mut site = Site::unpack(folder, "127.57.0.1").await;
    // No server runs yet, so the pages can only show what the folders hold.
    for station in ["desk-1", "desk-2", "village"] {
        let (pages, state) = site.unlock_station(station, 0).await;
        assert_keeps(&state, &site.facts["states"][station], station);
        site.check_pages(station, &pages).await;
        site.kill_last();
    }
    site.check_nodes(&["cec", "university", "observers"]).await;
    site.check_commands().await;
    let registry = text(&site.facts, "registry").to_owned();
    let serve_registry = "registry serve roll.tamga kg --registry-key registry.hex --commission-key commission.hex \
        --voters voters.csv --key registry/record.key --folder registry-tls --listen 127.57.0.1:24031";
    site.serve(serve_registry, registry.rsplit_once('#').unwrap().0).await;
    let serve = format!("enrolment serve kg --folder enrolment --listen 127.57.0.1:24060 --registry {registry}");
    site.serve(&serve, "running").await;

    // The central commission's draft waits for the university, whose console has only its stored daily key.
    let central = "commission kg --folder central --key cec/organisation/record.key";
    let central = site.open_pages(&format!("{central} --enrolment enrolment/central.access")).await;
    let university = site.open_pages("commission kg --folder laptop --enrolment university.access").await;
    site.check_pages("central", &central).await;
    site.check_pages("laptop", &university).await;
    let draft = text(&site.facts, "draft");
    let passphrase = text(&site.facts, "passphrase").replace(' ', "+");
    university.wait_for_page(draft, "name=\"passphrase0\"").await;
    post_form(&university, draft, &format!("signer=passphrase0&passphrase0={passphrase}")).await;
    central.wait_for_page(draft, "data-progress=\"recorded\"").await;
    assert_names_the_last_release(&site, "record draft seal voting kg --out new").await;
}

pub(super) async fn check_inbox(folder: &str) {
    let mut site = Site::unpack(folder, "127.58.0.1").await;
    site.check_nodes(&["node"]).await;
    site.check_commands().await;

    let ledger = site.facts["commands"].as_object().unwrap().keys().find_map(|command| command.strip_prefix("audit "));
    site.run("key new --out anybody").await;
    let connect = format!("inbox connect inbox {} --key anybody/record.key", ledger.unwrap());
    assert_names_the_last_release(&site, &connect).await;

    // Git does not store empty folders, so the inbox has to create `incoming/` again.
    let address = "127.58.0.1:24030";
    site.serve(&format!("inbox start inbox --listen {address}"), address).await;
    let coordinator = PageClient::sign_in(address.parse().unwrap(), text(&site.facts, "coordinator")).await;
    site.check_pages("inbox", &coordinator).await;
}

pub(super) async fn check_offices(folder: &str) {
    let mut site = Site::unpack(folder, "127.59.0.1").await;
    let server = site.open_pages("office --folder server-cec").await;
    let office = site.open_pages("office --folder office-cec").await;
    site.check_pages("server-cec", &server).await;
    site.check_pages("office-cec", &office).await;

    // The office signs its node's card with its stored key, and its stored invitation admits it to the exchange.
    let form =
        format!("round=1&step=card&code={}&passphrase={}", text(&site.facts, "code"), text(&site.facts, "passphrase"));
    post_form(&office, "/en", &form.replace(' ', "+")).await;
    let card = site.path("server-cec/exchange/files/office-cec.1.card.json");
    until("the signed card", async || fs::metadata(&card)).await;
}
