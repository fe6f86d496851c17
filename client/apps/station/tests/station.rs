//! A unit's day at its desk: online, offline, after power cuts, in a browser and through a country's own identification
//! device. The ledger's real rules judge every record.

mod answers;
mod bad_night;
mod confirmation;
mod desks;
mod device_api;
mod evening;
mod faulty_registry;
mod interrupted;
mod long_outage;
mod older_rules;
mod piles;
mod printed;
mod recovery;
mod registry;
mod restarts;
mod scanner_secrecy;
pub(crate) mod scanners_and_proofs;
mod seats_and_recounts;
mod spare;
pub(crate) mod town;
mod voter_list_download;

use crate::prelude::*;
use faulty_registry::admit_elsewhere;
use scanners_and_proofs::{SIGNED, set_time};
use tamga_author::author::{close_phase, replace_phase};
use tamga_ledger::kinds::{Counters, DefinitionPart, IdentificationMethod, PartKind};
use tamga_ledger::summary::paper_code;
use tamga_platform::entropy::SeededEntropy;
use tamga_registry::ServerError;
use tamga_station::DeskAnswer;
use tamga_test_client::pages::Browser;
use tamga_test_client::{Setting, sign_genesis};
use tamga_test_support::pages::FORM;
use tamga_test_support::program::{Program, repository_path};
use tamga_test_support::wait::eventually;
use town::{OWN, Town, ask, local_registry, report};

#[tokio::test]
async fn every_voter_is_admitted_once_despite_network_and_power_cuts() {
    let town = Town::new().await;
    let desk = town.desk();
    assert_eq!(ask(&desk, "10000000000001").await, DeskAnswer::NotOpen);
    assert_eq!(report(&desk, &open_phase(4)).await, ReportOutcome::Recorded(vec![]));

    assert_eq!(ask(&desk, "10000000000001").await, OWN);
    desk.keep_ballot().await.unwrap();
    assert!(matches!(ask(&desk, "10000000000001").await, DeskAnswer::StillDue { constituency: 1, .. }));
    // A voter whose ballot was announced counts as having received it when the next voter arrives.
    assert_eq!(ask(&desk, "20000000000001").await, DeskAnswer::Ballot { constituency: 2, remote: true });
    assert!(matches!(ask(&desk, "10000000000001").await, DeskAnswer::HadBallot { .. }));
    assert!(matches!(ask(&desk, "40000000000001").await, DeskAnswer::OtherStation { station: 4, .. }));
    assert_eq!(ask(&desk, "99999999999999").await, DeskAnswer::NotListed);
    assert_eq!(town.admitted(), 2);

    // The ledger admits a voter, its answer is lost, and then the power fails.
    town.node.behave(NodeBehaviour::JudgesUnheard);
    assert_eq!(ask(&desk, "10000000000002").await, DeskAnswer::NoAnswer);
    drop(desk);
    town.disk.power_loss();
    town.cut(false);
    let desk = town.desk();
    assert_eq!(ask(&desk, "10000000000002").await, OWN, "the same question gets the same answer");
    assert_eq!(town.admitted(), 3);

    // The station is offline while the third voter is admitted elsewhere.
    town.cut(true);
    assert_eq!(ask(&desk, "10000000000003").await, DeskAnswer::NoLine);
    assert_eq!(report(&desk, &phase(Phase::OfflineStart)).await, ReportOutcome::Kept);
    admit_elsewhere(&mut town.world.lock().unwrap(), "10000000000003");
    assert_eq!(ask(&desk, "20000000000002").await, DeskAnswer::OnlyOwn);
    assert_eq!(ask(&desk, "10000000000003").await, OWN);
    assert_eq!(ask(&desk, "10000000000004").await, OWN);
    drop(desk);
    town.disk.power_loss();
    let desk = town.desk();
    assert!(matches!(ask(&desk, "10000000000003").await, DeskAnswer::HadBallot { .. }));
    assert!(
        matches!(ask(&desk, "10000000000004").await, DeskAnswer::MayHaveBallot { .. }),
        "the power went before the next voter"
    );
    assert_eq!(desk.not_sent(), 3);

    // The connection is back. All records arrive in order, and the conflict is reported.
    town.cut(false);
    assert_eq!(report(&desk, &phase(Phase::OfflineEnd)).await, ReportOutcome::Recorded(vec![]));
    assert!(desk.day().reports.iter().all(|report| report.leaf.is_some()), "all are known to be in the ledger");
    desk.deliver().await.unwrap();
    assert!(desk.waiting().is_empty());
    let day = desk.day();
    let [conflict] = day.conflicts.as_slice() else { panic!("{:?}", day.conflicts) };
    assert!(conflict.first.is_some_and(|first| first < conflict.leaf));
    assert_eq!(town.admitted(), 5, "four of station 1 and one of station 2, each once");
    let flagged = town.world.lock().unwrap().state.counts().conflicts;
    assert_eq!(flagged, 1, "nothing else was flagged as a collision");

    for path in town.disk.files_below(Path::new("/station")) {
        let bytes = town.disk.read(&path, 1 << 30).unwrap();
        let found = bytes.windows(10).any(|window| window == b"1000000000" || window == b"2000000000");
        assert!(!found, "a personal number in {}", path.display());
    }
}

#[tokio::test]
async fn last_voters_ballot_counts_as_handed_out_after_a_timeout() {
    let town = Town::new().await;
    let desk = town.open_desk().await;
    assert_eq!(ask(&desk, "10000000000001").await, OWN);
    desk.deliver().await.unwrap();
    assert_eq!(desk.day().due().len(), 1, "the printer works");
    town.clock.advance(3 * 60_000);
    desk.deliver().await.unwrap();
    assert!(desk.day().due().is_empty());
}

#[tokio::test]
async fn full_disk_is_reported_and_no_ballot_is_issued() {
    let town = Town::new().await;
    let desk = town.open_desk().await;
    town.disk.break_down();
    assert!(matches!(ask(&desk, "10000000000001").await, DeskAnswer::Disk(_)));
    assert_eq!(town.admitted(), 0);
    drop(desk);
    town.disk.repair();
    town.disk.power_loss();
    assert_eq!(ask(&town.desk(), "10000000000001").await, OWN);
}

#[test]
fn rehearsal_registry_refuses_a_real_election() {
    let mut plan = genesis_plan();
    (plan.real, plan.origin_prefix) = (true, "election.tamga.test".to_owned());
    let part = DefinitionPart { part_kind: PartKind::SeatRule.code(), number: 0, content: Vec::new() };
    let (_, trust) = sign_genesis(Setting::NEWEST.rules, plan, &[part], &SeededEntropy::new(8));
    let election = *trust.election_id();
    let folder = tempfile::tempdir().unwrap();
    let registry = local_registry(election, &Arc::new(ManualClock::at(0)));
    let own = TlsIdentity::open(&OsDisk, folder.path()).unwrap();
    assert!(matches!(RegistryServer::new(&trust, registry, vec![], &own), Err(ServerError::RealElection)));
}

const OPENING: &str = "phase=1&list_total=4&seals=A1+A2&equipment=&signs0=yes&signs1=yes&passphrase0=&passphrase1=";

async fn pages(desk: Desk) -> (String, TempDir) {
    serve(desk, &["chair", "secretary"]).await
}

/// Serves a desk's pages, and opens them. The folder has the members' keys.
async fn browse(desk: Desk) -> (Browser, TempDir) {
    let (host, folder) = pages(desk).await;
    (Browser::open(&host).await, folder)
}

#[tokio::test]
async fn station_pages_reject_requests_from_other_browsers_and_origins() {
    let _snapshot = snapshot!();
    let town = Town::new().await;
    let (browser, _folder) = browse(town.desk()).await;
    let client = &browser.client;
    assert_eq!(client.request("GET", "/en", &[], &[]).await.status, 403);
    assert_eq!(client.request("GET", "/?start=browser", &[("Host", "127.0.0.2")], &[]).await.status, 421);
    let cookie = ("Cookie", client.cookie.as_str());
    let without_origin =
        client.request("POST", "/en", &[cookie, ("Content-Type", FORM)], b"number=10000000000001").await;
    assert_eq!(without_origin.status, 403);
    let start = client.request("GET", "/", &[cookie, ("Accept-Language", "de, ru-RU;q=0.9, en;q=0.8")], &[]).await;
    assert!(start.header("location").unwrap().starts_with("/ru"), "{start:?}");

    client.post("/en/day", OPENING).await;
    let day = browser.get("/en/day").await;
    snapshot_element(&day, "role=status");

    browser.identify("1000+0000+0000+01").await;
    for (language, words) in [("en", "Ballot of constituency 1"), ("ru", "Бюллетень"), ("ky", "бюллетен")]
    {
        let page = browser.get(&format!("/{language}")).await;
        assert!(page.contains(words), "{page}");
        assert!(!page.contains("10000000000001"));
    }
    assert_eq!(town.admitted(), 1);
    // Pressing Enter on its own confirms that the voter has the ballot.
    client.post("/en", "number=").await;
    browser.identify("10000000000001").await;
    let page = browser.get("/en").await;
    snapshot_element(&page, "class=answer no");

    // A third-party device needs its own token, which a page in a browser cannot obtain.
    let headers = [("Content-Type", "application/json"), ("Authorization", "Bearer browser")];
    let body = br#"{"personal_number":"10000000000002","method":"fingerprint"}"#;
    assert_eq!(client.request("POST", "/device/v1/identify", &headers, body).await.status, 403);
    assert_eq!(town.admitted(), 1);
}

#[tokio::test]
#[ignore = ".ci/run: needs Python"]
async fn the_python_example_identifies_voters_through_the_device_api() {
    let town = Town::new().await;
    let (host, _folder) = pages(town.desk()).await;
    Browser::open(&host).await.post("/en/day", OPENING).await;
    let example = Program::new("python3").arg(repository_path("client/device/examples/identify.py"));
    let example = example.arg(format!("http://{host}/device/v1")).env("STATION_TOKEN", "device");
    let output = example.input("10000000000002\n10000000000002\n99999999999999\n").run().await.out;
    let due = "print: ballot of constituency 1\nno ballot: had-ballot\nno ballot: not-listed\n";
    assert_eq!(output, due);
    assert_eq!(town.admitted(), 1);
}

#[tokio::test]
async fn registry_attests_voters_only_for_the_known_device_that_asks() {
    let town = Town::new().await;
    let folder = tempfile::tempdir().unwrap();
    let identity = |name: &str| TlsIdentity::open(&OsDisk, &folder.path().join(name)).unwrap();
    let registry = identity("registry");
    let device = identity("device");
    let stranger = identity("stranger");
    assert_eq!(identity("device").spki_sha256(), device.spki_sha256(), "the key stays");
    let card = StationCard::make(unit(1), &key("device 1"), device.spki_sha256());
    let card = StationCard::from_json(&serde_json::to_vec(&card).unwrap()).unwrap();
    let attests = local_registry(town.election, &town.clock);
    let trust = town.world.lock().unwrap().trust.clone();
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    tokio::spawn(RegistryServer::new(&trust, attests, vec![card], &registry).unwrap().serve(listener));

    let line = |own: &TlsIdentity, pin| Arc::new(RegistryClient::new(&address, pin, own).unwrap());
    let desk = town.desk_with(line(&device, registry.spki_sha256()));
    report(&desk, &open_phase(4)).await;
    assert_eq!(ask(&desk, "10000000000001").await, OWN);
    assert_eq!(ask(&desk, "99999999999999").await, DeskAnswer::NotListed);

    let number = "10000000000002".parse().unwrap();
    let other = public_key(&key("device 2")).id();
    let asking = AttestationRequest { unit: unit(1), device: other, method: IdentificationMethod::Document.code() };
    let right = line(&device, registry.spki_sha256());
    assert!(right.attest(&number, asking).await.is_err(), "a device asks for itself only");
    let asking = AttestationRequest { device: public_key(&key("device 1")).id(), ..asking };
    assert!(right.attest(&number, asking).await.unwrap().is_some());
    assert!(line(&stranger, registry.spki_sha256()).attest(&number, asking).await.is_err());
    assert!(line(&device, stranger.spki_sha256()).attest(&number, asking).await.is_err());
}

const PROTOCOL: &str = "/en/protocol";

const DAY: &str = "/en/day";
/// The hand count of a [`closed`] unit.
const FIGURES: &str = "&f0-0=4&f0-1=4&f0-2=4&f0-3=1&f0-4=2&f1-0=1&f1-1=1&f1-2=0&f1-3=0&f1-4=1&f2-2=1";

/// A unit that has closed after four voters, one of them of constituency 2.
async fn closed(town: &Town) -> Desk {
    let desk = town.open_desk().await;
    desk.catch_up().await.unwrap();
    for number in ["10000000000001", "10000000000002", "10000000000003", "20000000000001"] {
        assert!(ask(&desk, number).await.is_ballot());
    }
    let counters = Counters { identified_local: 3, identified_remote: 1, ..Counters::default() };
    report(&desk, &close_phase(4, counters, None)).await;
    desk
}

#[tokio::test]
async fn computer_with_a_slow_clock_submits_its_protocol_by_the_nodes_time() {
    let town = Town::new().await;
    let desk = closed(&town).await;
    // The embargo is over. This machine's clock still shows the opening time, so it takes the time from receipts.
    town.world.lock().unwrap().time_ms = EMBARGO_MS + 60_000;
    desk.deliver().await.unwrap();
    let (browser, _folder) = browse(desk).await;
    let page = browser.protocol(FIGURES).await;
    assert!(page.contains("The protocol is in the ledger"), "{page}");
}

#[tokio::test]
async fn computer_with_a_fast_clock_warns_about_it_and_about_closing_early() {
    let _snapshot = snapshot!();
    let town = Town::new().await;
    town.clock.advance(6 * 3_600_000);
    let (browser, _folder) = browse(town.desk()).await;
    let page = browser.post("/en/day", &format!("phase=1&list_total=4&seals=&equipment={SIGNED}")).await;
    snapshot_element(&page, "role=status");
    assert!(page.contains("This computer's clock is wrong"), "{page}");
    let figures = "printed_own=0&printed_other=0&spoiled=0&slips=0&signatures=0&scanned=0";
    let page = browser.post("/en/day", &format!("phase=7&{figures}{SIGNED}")).await;
    snapshot_element(&page, "id=early-7-error");
}

#[tokio::test]
async fn abandoned_correction_leaves_the_recorded_protocol_and_its_proof_in_force() {
    let _snapshot = snapshot!();
    let town = Town::new().await;
    let desk = closed(&town).await;
    set_time(&town, EMBARGO_MS + 60_000);
    let (browser, _folder) = browse(desk).await;
    // The protocol in force, the number of proofs, and the constituencies whose cells lack one.
    let recorded = || {
        let state = state(&town);
        let protocol = state.unit(unit(1)).unwrap().protocol(Basis::Hand).unwrap().id;
        (protocol, state.cell_proofs(unit(1)).count(), state.unproven_cells(unit(1)))
    };
    let page = browser.protocol(FIGURES).await;
    assert!(page.contains("The protocol is in the ledger"), "{page}");
    let first = recorded();
    assert_eq!((first.1, first.2.len()), (1, 0), "the ballot of constituency 2 is proven");
    // An old page is sent again.
    let page = browser.post(PROTOCOL, "step=draft&seals=&signs0=yes&signs1=yes").await;
    assert!(page.contains("The protocol is in the ledger"), "{page}");
    assert_eq!(recorded(), first, "a recorded protocol is not drafted again");

    // The vote on that ballot was for another candidate. The members type the figures again, but do not sign yet.
    let corrected = FIGURES.replace("f2-2=1", "f2-1=1");
    browser.post(PROTOCOL, "step=correct&reason=2").await;
    for member in ["chair", "secretary"] {
        browser.post(PROTOCOL, &format!("step=type&by={member}{corrected}")).await;
    }
    let page = browser.post(PROTOCOL, "step=draft&seals=&signs0=yes&signs1=yes").await;
    assert!(page.contains("Each member signs"), "{page}");
    assert_eq!(recorded(), first, "a draft is not in the ledger");
    browser.post(PROTOCOL, "step=again").await;
    assert_eq!(recorded(), first);
    // The correction was a mistake. Reprinting the recorded protocol needs no typing.
    let page = browser.post(PROTOCOL, "step=keep").await;
    snapshot_element(&page, "id=print");
    assert!(page.contains("The protocol is in the ledger"), "{page}");
    assert_eq!(recorded(), first);
    browser.post(PROTOCOL, "step=correct&reason=2").await;

    let page = browser.protocol(&corrected).await;
    assert!(page.contains("The protocol is in the ledger"), "{page}");
    eventually("the correction's proof", || recorded().2.is_empty()).await;
    assert!(recorded().0 != first.0 && recorded().1 == 2, "{:?}", recorded());
}

#[tokio::test]
async fn protocol_is_entered_twice_reconciled_signed_by_each_member_and_printed() {
    let _snapshot = snapshot!();
    let town = Town::new().await;
    let (browser, _folder) = browse(closed(&town).await).await;

    // The form's lines, the votes for the station's own constituency, and one ballot for the other constituency.
    let lines = |eight: u32, valid: u32| format!("&f0-0=4&f0-1=4&f0-2={eight}&f0-3=1&f0-4={valid}");
    let votes = "&f1-0=1&f1-1=1&f1-2=0&f1-3=0&f1-4=1&f2-0=&f2-1=&f2-2=1&f2-3=&f2-4=";
    let page = browser.get(PROTOCOL).await;
    assert!(
        page.contains("Votes, constituency 2")
            && ["2. Asanov", "3. Kim", "7. Kim"].iter().all(|name| page.contains(name)),
        "{page}"
    );
    let output = browser.post("/en/protocol/check", &format!("f0-0=4&f0-1=5{votes}")).await;
    assert_eq!(output, r#"{"f0-1":"line 1 = 4; line 2 = 5. The first must not be less than the second."}"#);

    let page = browser.post(PROTOCOL, &format!("step=type&by=chair{}&f1-0=1", lines(4, 2))).await;
    assert!(
        page.contains(r#"data-about="f1-1">Enter a number."#) && page.contains(r#"value="4""#),
        "what was typed stays: {page}"
    );
    let page = browser.post(PROTOCOL, &format!("step=type&by=chair{}{votes}", lines(7, 2))).await;
    assert!(page.contains("chair has typed") && !page.contains(r#"value="7""#), "the second does not see it: {page}");
    let page = browser.post(PROTOCOL, &format!("step=type&by=chair{}{votes}", lines(4, 2))).await;
    snapshot_element(&page, "role=alert");
    let page = browser.post(PROTOCOL, &format!("step=type&by=secretary{}{votes}", lines(4, 2))).await;
    snapshot_element(&page, "role=alert");
    assert!(page.contains("chair: 7") && page.contains("secretary: 4"), "{page}");
    // Both members typed the same figures, but a relation fails, so the page does not offer signing.
    let page = browser.post(PROTOCOL, "step=settle&f0-2=5").await;
    snapshot_element(&page, "role=alert");
    let page = browser.post(PROTOCOL, "step=settle&f0-2=4&f0-1=4").await;
    snapshot_element(&page, "role=status");

    let page = browser.post(PROTOCOL, "step=draft&seals=S1+S2&signs0=yes").await;
    snapshot_element(&page, "class=error");
    let page = browser.post(PROTOCOL, "step=draft&seals=S1+S2&signs0=yes&signs1=yes").await;
    let members = signatures(&page);
    assert_eq!(members.len(), 2, "{page}");
    browser.post(PROTOCOL, &members[0]).await;
    assert!(browser.get("/en/protocol/print").await.is_empty(), "nothing to print before everybody has signed");
    let page = browser.post(PROTOCOL, &members[1]).await;
    snapshot_element(&page, "role=status");
    assert!(page.contains("2 not sent yet"), "the protocol and its proof: {page}");

    // The embargo ends.
    set_time(&town, EMBARGO_MS + 60_000);
    browser.client.wait_for_page(PROTOCOL, "The protocol is in the ledger").await;
    let id = {
        let world = town.world.lock().unwrap();
        let protocol = world.state.unit(unit(1)).unwrap().protocol(Basis::Hand).unwrap();
        assert_eq!((protocol.blocked, &protocol.counts[..]), (false, &[1, 1, 0, 0, 1][..]));
        assert_eq!(protocol.cells[&2].0, 1, "one paper of constituency 2, committed and not shown");
        protocol.id
    };
    let print = browser.get("/en/protocol/print").await;
    let code = paper_code(&id);
    assert!(print.contains(&format!("https://ledger.example/p/{code}")) && print.contains("<svg"), "{print}");

    // A correction names the protocol that it replaces.
    let page = browser.post(PROTOCOL, "step=correct&reason=2").await;
    assert!(page.contains("Two members each type in the paper protocol"), "{page}");
    let corrected = votes.replace("f1-0=1&f1-1=1", "f1-0=2&f1-1=0");
    for member in ["chair", "secretary"] {
        browser.post(PROTOCOL, &format!("step=type&by={member}{}{corrected}", lines(4, 2))).await;
    }
    let page = browser.post(PROTOCOL, "step=draft&seals=&signs0=yes&signs1=yes").await;
    let mut signed = String::new();
    for member in signatures(&page) {
        signed = browser.post(PROTOCOL, &member).await;
    }
    assert!(signed.contains("The protocol is in the ledger"), "{signed}");
    let world = town.world.lock().unwrap();
    let protocol = world.state.unit(unit(1)).unwrap().protocol(Basis::Hand).unwrap();
    assert_eq!((protocol.explanation, &protocol.counts[..2]), (2, &[2, 0][..]));
}

#[tokio::test]
async fn day_pages_handle_a_mobile_box_the_balance_paper_lists_and_a_replaced_computer() {
    let _snapshot = snapshot!();
    let town = Town::new().await;
    let (browser, _folder) = browse(town.desk()).await;
    browser.post(DAY, &format!("phase=1&list_total=4&seals=&equipment=KEG-1{SIGNED}")).await;
    browser.identify("10000000000001").await;
    browser.post("/en", "number=").await;

    let page = browser.post(DAY, &format!("phase=8&seals=B1,+B2{SIGNED}")).await;
    snapshot_element(&page, "role=status");
    // A typing mistake does not count as a different seal.
    let page = browser.post(DAY, &format!("phase=9&seals=B1{SIGNED}")).await;
    snapshot_element(&page, "id=seals-9-error");
    let page = browser.post(DAY, &format!("phase=9&seals=B2+B1{SIGNED}")).await;
    snapshot_element(&page, "role=status");
    browser.post(DAY, &format!("phase=8&seals=B1+B2{SIGNED}")).await;
    let page = browser.post(DAY, &format!("phase=9&seals=B1&different=yes{SIGNED}")).await;
    snapshot_element(&page, "role=alert");
    let page = browser.post(DAY, &format!("phase=2&seals=P1{SIGNED}")).await;
    assert!(page.contains("· suspended") && page.contains("Resume voting"), "{page}");
    browser.post(DAY, &format!("phase=3&seals=P1{SIGNED}")).await;
    let page = browser.post(DAY, &format!("phase=10&old=KEG1&new=KEG-2{SIGNED}")).await;
    snapshot_element(&page, "id=old-10-error");
    let page = browser.post(DAY, &format!("phase=10&old=KEG-1&new=KEG-2{SIGNED}")).await;
    snapshot_element(&page, "role=status");

    let figures = "printed_own=1&printed_other=0&spoiled=0&signatures=1&scanned=1";
    let page = browser.post(DAY, &format!("phase=6&slips=0&{figures}{SIGNED}")).await;
    snapshot_element(&page, "id=slips-6-error");
    let page = browser.post(DAY, &format!("phase=6&slips=1&{figures}{SIGNED}")).await;
    snapshot_element(&page, "role=status");
    let page = browser.post(DAY, &format!("phase=7&slips=1&{figures}{SIGNED}")).await;
    snapshot_element(&page, "id=early-7-error");

    let list = browser.get("/en/paper/voters").await;
    let [first, second] = ["Айгүл", "Бакыт"].map(|name| list.split(name).nth(1).unwrap());
    assert!(first.starts_with("</span><span>06:1") && second.starts_with("</span><span></span>"), "{list}");
    assert!(!list.contains("Elsewhere") && !list.contains("1000000000"), "{list}");
    assert!(browser.get("/en/paper/admitted").await.contains(r#"class="admitted-numbers">1 </p>"#));
    let form = browser.get("/en/paper/protocol?also=2").await;
    let first_candidate = r#"<td class="number">2</td><td><span class="version" lang="ky">Асанов<"#;
    assert!(form.contains(first_candidate) && form.contains("Votes, constituency 2"), "{form}");

    // The machine fails. Another one takes over, using the figures from the paper list.
    town.clock.advance(600_000);
    let (browser, _folder) = browse(town.another_desk()).await;
    let page = browser.post(DAY, &format!("phase=10&list_total=4&own=1&other=0&old=KEG-2&new=KEG-3{SIGNED}")).await;
    snapshot_element(&page, "role=status");
    assert!(page.contains("Close the polls"), "{page}");
    assert!(page.contains("Voters admitted from this station</td><td class=\"n\">1</td>"), "{page}");
}

#[tokio::test]
async fn voter_admitted_just_before_a_computer_failure_is_checked_against_the_paper_list() {
    let town = Town::new().await;
    let desk = town.open_desk().await;
    assert_eq!(ask(&desk, "10000000000001").await, OWN);
    drop(desk);
    admit_elsewhere(&mut town.world.lock().unwrap(), "10000000000003");
    let desk = town.another_desk();
    let counters = Counters { identified_local: 1, ..Counters::default() };
    report(&desk, &StationPhase { list_total: 4, counters, ..replace_phase("KEG-1", "KEG-2") }).await;
    assert_eq!(ask(&desk, "10000000000001").await, DeskAnswer::SeePaperList { constituency: 1 });
    assert_eq!(ask(&desk, "10000000000003").await, DeskAnswer::Elsewhere);
    assert_eq!(ask(&desk, "10000000000002").await, OWN);
    desk.deliver().await.unwrap();
    report(&desk, &phase(Phase::OfflineStart)).await;
    assert_eq!(ask(&desk, "10000000000001").await, DeskAnswer::SeePaperList { constituency: 1 }, "without a line, too");
}

#[tokio::test]
async fn wrong_voter_count_from_a_failed_computer_can_be_corrected() {
    let _snapshot = snapshot!();
    let town = Town::new().await;
    let (browser, _folder) = browse(town.desk()).await;
    browser.post(DAY, &format!("phase=1&list_total=4&seals=&equipment=KEG-1{SIGNED}")).await;
    browser.identify("10000000000001").await;

    let (browser, _folder) = browse(town.another_desk()).await;
    browser.post(DAY, &format!("phase=10&list_total=4&own=11&other=0&old=KEG-1&new=KEG-2{SIGNED}")).await;
    let figures = "printed_own=1&printed_other=0&spoiled=0&slips=1&signatures=1&scanned=0";
    let closing = format!("phase=7&early=yes&scanner_failed=yes&{figures}");
    let page = browser.post(DAY, &format!("{closing}{SIGNED}")).await;
    snapshot_element(&page, "id=printed_own-7-error");
    let page = browser.post("/en/day/admitted", "own=1&other=").await;
    snapshot_element(&page, "id=other-10-error");
    browser.post("/en/day/admitted", "own=1&other=0").await;
    set_time(&town, CLOSES_MS);
    let page = browser.post(DAY, &format!("{closing}{SIGNED}")).await;
    snapshot_element(&page, "role=status");
}

#[tokio::test]
async fn voter_who_leaves_without_a_ballot_does_not_get_the_unit_flagged() {
    let _snapshot = snapshot!();
    let town = Town::new().await;
    let (browser, _folder) = browse(town.desk()).await;
    browser.post(DAY, &format!("phase=1&list_total=4&seals=&equipment={SIGNED}")).await;
    browser.identify("10000000000001").await;
    // The printer fails, and two voters do not wait.
    for number in ["10000000000002", "10000000000003"] {
        browser.identify(number).await;
        browser.post("/en/kept", "").await;
    }
    let balance = "phase=6&printed_own=1&printed_other=0&spoiled=0&slips=1&signatures=1&scanned=0";
    let page = browser.post(DAY, &format!("{balance}{SIGNED}")).await;
    snapshot_element(&page, "role=status");

    // The closing form names both voters. Before it is signed, one of them comes back for the ballot.
    let left = page.split(r#"name="left" value=""#).nth(1).unwrap().split('"').next().unwrap().replace(' ', "+");
    let page = browser.identify("10000000000002").await;
    snapshot_element(&page, "class=answer good");
    browser.post("/en", "number=").await;
    set_time(&town, CLOSES_MS);
    let figures = "printed_own=2&printed_other=0&spoiled=0&slips=2&signatures=2&scanned=0&scanner_failed=yes";
    let page = browser.post(DAY, &format!("phase=7&left={left}&{figures}{SIGNED}")).await;
    snapshot_element(&page, "role=status");
    assert!(page.contains("Voters who left without a ballot</td><td class=\"n\">1</td>"), "{page}");
    assert_eq!(town.world.lock().unwrap().state.unit(unit(1)).unwrap().voided.len(), 1);
}
