//! A unit's evening on its pages while offline. Typed input is never lost, and each page says what comes next.

use crate::server::serve;
use crate::station::town::make_voter_list;
use std::net::TcpListener;
use std::ops::Deref;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tamga_author::registry::{CommissionKey, RegistryKey, TagKeys};
use tamga_device::{DeviceClient, DeviceOptions, NodeEndpoint, TcpDial, Transport};
use tamga_ledger::definition::Definition;
use tamga_platform::clock::ManualClock;
use tamga_platform::disk::MemDisk;
use tamga_platform::entropy::OsEntropy;
use tamga_station::{Desk, DeskPlan};
use tamga_test_client::OPENS_MS;
use tamga_test_client::pages::Browser;
use tamga_test_client::pages::{field_value, signatures};
use tamga_test_client::{CLOSES_MS, ROLL, World, key, unit};
use tamga_test_support::pages::snapshot_element;
use tamga_test_support::snapshot;
use tempfile::TempDir;

const OPTIONS: DeviceOptions = DeviceOptions {
    deadline: Duration::from_millis(100),
    attempt: Duration::from_millis(50),
    wait: Duration::from_millis(10),
    backoff_min: Duration::from_millis(5),
    backoff_max: Duration::from_millis(20),
    window: 8,
};

/// Chair and secretary sign; the third member does not.
const SIGNED: &str = "&signs0=yes&signs1=yes&passphrase0=&passphrase1=";
const DAY: &str = "/en/day";
const PROTOCOL: &str = "/en/protocol";

/// The pages of station 1, and a browser that has opened them.
struct StationBrowser {
    clock: Arc<ManualClock>,
    browser: Browser,
    /// A node that never answers.
    _silent: TcpListener,
    /// The members' keys.
    _keys: TempDir,
}

impl StationBrowser {
    async fn start() -> Self {
        let world = World::newest();
        let silent = TcpListener::bind("127.0.0.1:0").unwrap();
        let endpoint = NodeEndpoint {
            node: 1,
            address: silent.local_addr().unwrap().to_string(),
            transport: Transport::Plaintext,
        };
        let trust = Arc::new(world.trust.clone());
        let client = DeviceClient::new(trust, &[endpoint], OPTIONS, Arc::new(TcpDial), Arc::new(OsEntropy)).unwrap();
        let tags = TagKeys::new(*world.scribe.election(), RegistryKey::new([3; 32]), CommissionKey::new([4; 32]));
        let mut pack = make_voter_list(ROLL, &tags);
        pack.add_names("pin;name\n10000000000001;Айгүл\n10000000000002;Бакыт\n".as_bytes()).unwrap();
        let clock = Arc::new(ManualClock::at(OPENS_MS));
        let plan = DeskPlan {
            unit: unit(1),
            definition: Definition::clone(world.state.definition()),
            key: key("device 1"),
            client,
            attestor: None,
            pack: Some(pack),
            disk: Arc::new(MemDisk::default()),
            clock: Arc::<ManualClock>::clone(&clock),
            entropy: Arc::new(OsEntropy),
        };
        let desk = Desk::open(Path::new("/station"), plan).unwrap();
        let (host, keys) = serve(desk, &["chair", "secretary", "member"]).await;
        Self { clock, browser: Browser::open(&host).await, _silent: silent, _keys: keys }
    }
}

impl Deref for StationBrowser {
    type Target = Browser;

    fn deref(&self) -> &Browser {
        &self.browser
    }
}

/// Returns whether a checkbox on a page is ticked.
fn is_ticked(page: &str, name: &str) -> bool {
    let written = format!(r#"name="{name}" value="yes""#);
    assert!(page.contains(&written), "no {name}: {page}");
    page.contains(&format!("{written} checked"))
}

/// The figures of a protocol that adds up, including one ballot for constituency 2.
const FIGURES: &str = "&also=2&f0-0=4&f0-1=4&f0-2=4&f0-3=1&f0-4=2&f1-0=1&f1-1=1&f1-2=0&f1-3=0&f1-4=1&f2-2=1";

#[tokio::test]
async fn form_input_is_preserved_when_signing_fails() {
    let _snapshot = snapshot!();
    let evening = StationBrowser::start().await;
    let page = evening.post(DAY, &format!("phase=1&list_total=4&seals=&equipment=KEG-1{SIGNED}")).await;
    snapshot_element(&page, "role=status");
    // The chair is away, and one figure is not a number.
    let figures = "printed_own=x&printed_other=0&spoiled=0&slips=0&signatures=0&scanned=0&different=yes";
    let page = evening.post(DAY, &format!("phase=6&{figures}&signs1=yes&signs2=yes&passphrase1=&passphrase2=")).await;
    snapshot_element(&page, "id=printed_own-6-error");
    let form = page.split(r#"name="phase" value="6""#).nth(1).unwrap().split("</form>").next().unwrap();
    let ticked = ["signs0", "signs1", "signs2", "different"].map(|name| is_ticked(form, name));
    assert_eq!(ticked, [false, true, true, true], "{form}");

    // Nothing tells this machine that the unit has closed, and a figure is missing.
    let page = evening.post(PROTOCOL, "step=type&closed=yes&by=secretary&f0-0=17&f0-1=").await;
    snapshot_element(&page, "id=f0-1-error");
    assert!(page.contains(r#"value="17""#), "{page}");
    assert!(page.contains(r#"name="closed" value="yes""#), "{page}");
    // Ballots for constituency 2 turn up, and one more figure was typed in the meantime.
    let page = evening.post(PROTOCOL, "step=show&closed=yes&also=2&by=secretary&f0-0=17&f0-1=16").await;
    assert!(page.contains("Votes, constituency 2") && page.contains(r#"value="16""#), "{page}");
    // At an embassy ballots of all constituencies are counted.
    let ballots: String = (3..=512).flat_map(|one| (0..64).map(move |place| format!("&f{one}-{place}=0"))).collect();
    assert_eq!(evening.post("/en/protocol/check", &format!("also=2{ballots}")).await, "{}");
    for member in ["chair", "secretary"] {
        evening.post(PROTOCOL, &format!("step=type&by={member}{FIGURES}")).await;
    }
    let page = evening.post(PROTOCOL, "step=draft&seals=S1+S2&signs2=yes").await;
    assert!(page.contains("At least 2 members") && page.contains(r#"value="S1 S2""#), "{page}");
    assert_eq!(["signs0", "signs1", "signs2"].map(|name| is_ticked(&page, name)), [false, false, true]);
}

#[tokio::test]
async fn typed_protocol_is_not_lost_when_a_member_has_gone_home() {
    let _snapshot = snapshot!();
    let evening = StationBrowser::start().await;
    for member in ["chair", "secretary"] {
        evening.post(PROTOCOL, &format!("step=type&by={member}{FIGURES}")).await;
    }
    let page = evening.post(PROTOCOL, "step=draft&seals=&signs0=yes&signs1=yes&signs2=yes").await;
    assert!(page.contains("Passphrase for member"), "{page}");
    let page = evening.post(PROTOCOL, "step=signers").await;
    snapshot_element(&page, "role=status");
    let page = evening.post(PROTOCOL, "step=draft&seals=&signs0=yes&signs1=yes").await;
    assert!(page.contains("Passphrase for chair") && !page.contains("Passphrase for member"), "{page}");

    // Everyone signed before the embargo ended. An observer who gets the printed protocol finds nothing at its URL yet.
    let mut signed = String::new();
    for member in signatures(&page) {
        signed = evening.post(PROTOCOL, &member).await;
    }
    snapshot_element(&signed, "role=status");
    assert!(signed.contains("The new protocol will replace this one"), "{signed}");
    let paper = evening.get("/en/protocol/print").await;
    assert!(
        paper.contains("https://ledger.example/p/") && paper.contains("before the protocol was in the ledger"),
        "{paper}"
    );
}

#[tokio::test]
async fn signing_is_refused_if_the_figures_changed_since_the_page_was_opened() {
    let _snapshot = snapshot!();
    let evening = StationBrowser::start().await;
    let draft = async |figures: &str| {
        for member in ["chair", "secretary"] {
            evening.post(PROTOCOL, &format!("step=type&by={member}{figures}")).await;
        }
        evening.post(PROTOCOL, "step=draft&seals=S1+S2&signs0=yes&signs1=yes").await
    };
    let page = draft(FIGURES).await;
    assert!(page.contains("2. Asanov</td><td class=\"n\">1</td>") && page.contains("ballots: S1 S2"), "{page}");
    // In another window two votes are found to be for the first candidate.
    evening.post(PROTOCOL, "step=again").await;
    draft(&FIGURES.replace("f1-0=1&f1-1=1", "f1-0=2&f1-1=0")).await;
    let page = evening.post(PROTOCOL, &signatures(&page)[0]).await;
    snapshot_element(&page, "role=alert");
    assert!(!page.contains("has signed"), "{page}");
    assert!(page.contains("2. Asanov</td><td class=\"n\">2</td>"), "{page}");
    let page = evening.post(PROTOCOL, &signatures(&page)[0]).await;
    snapshot_element(&page, "class=signed");
}

#[tokio::test]
async fn unit_closed_too_early_can_resume_only_while_online() {
    const ZEROS: &str = "printed_own=0&printed_other=0&spoiled=0&slips=0&signatures=0&scanned=0";
    let _snapshot = snapshot!();
    let evening = StationBrowser::start().await;
    evening.post(DAY, &format!("phase=1&list_total=4&seals=&equipment=KEG-1{SIGNED}")).await;
    let page = evening.get(DAY).await;
    assert!(page.contains("After closing time, the polls cannot be reopened."), "voters may wait in line: {page}");
    let page = evening.post(DAY, &format!("phase=7&early=yes&scanner_failed=yes&{ZEROS}{SIGNED}")).await;
    assert!(
        page.contains("Closing: signed and saved") && page.contains("can resume voting until closing time"),
        "{page}"
    );
    let page = evening.identify("10000000000001").await;
    snapshot_element(&page, "class=answer no");

    // If the report were spooled, it would reach the ledger too late, and the second closing would be refused with it.
    let page = evening.post(DAY, &format!("phase=3&seals={SIGNED}")).await;
    snapshot_element(&page, "role=alert");
    assert!(!page.contains("Close the polls"), "{page}");

    evening.clock.set(CLOSES_MS);
    assert!(!evening.get(DAY).await.contains("can resume voting until closing time"));
}

#[tokio::test]
async fn connection_restored_report_is_offered_only_when_the_ledger_would_accept_it() {
    const BUTTON: &str = "<button>Connection restored</button>";
    let _snapshot = snapshot!();
    let evening = StationBrowser::start().await;
    evening.post(DAY, &format!("phase=1&list_total=4&seals=&equipment=KEG-1{SIGNED}")).await;
    let page = evening.post(DAY, &format!("phase=4{SIGNED}")).await;
    assert!(page.contains(BUTTON), "{page}");
    let page = evening.post(DAY, &format!("phase=2&seals=P1{SIGNED}")).await;
    assert!(page.contains("suspended") && !page.contains(BUTTON), "{page}");
    // A page from before the interruption.
    let page = evening.post(DAY, &format!("phase=5{SIGNED}")).await;
    snapshot_element(&page, "role=alert");
    assert!(!page.contains("<td>Connection restored</td>"), "{page}");
    let page = evening.post(DAY, &format!("phase=3&seals=P1{SIGNED}")).await;
    assert!(page.contains(BUTTON), "{page}");
}

#[tokio::test]
async fn members_confirm_that_a_ballot_was_handed_out_before_a_power_cut() {
    let _snapshot = snapshot!();
    let evening = StationBrowser::start().await;
    evening.post(DAY, &format!("phase=1&list_total=4&seals=&equipment=KEG-1{SIGNED}")).await;
    evening.post(DAY, &format!("phase=4{SIGNED}")).await;
    let page = evening.identify("10000000000001").await;
    snapshot_element(&page, "class=answer good");
    let page = evening.get(DAY).await;
    assert!(page.contains("Was the ballot handed out?"), "{page}");
    let identification = field_value(&page, "identification");
    evening.post("/en/day/ballot", &format!("identification={identification}")).await;
    assert!(!evening.get(DAY).await.contains("Was the ballot handed out?"));
    let page = evening.identify("10000000000001").await;
    snapshot_element(&page, "class=answer no");
    // A list that was printed in the morning does not know who came at noon.
    let list = evening.get("/en/paper/voters").await;
    assert!(list.contains("Айгүл") && list.contains("no signature on any list"), "{list}");
}

#[tokio::test]
async fn stale_page_after_a_restart_explains_in_each_language_what_to_open() {
    let evening = StationBrowser::start().await;
    let answer = evening.client.request("GET", "/ru/day", &[], &[]).await;
    let page = answer.text();
    assert_eq!(answer.status, 403);
    assert!(page.contains("при каждом запуске") && page.contains("each time the program starts"), "{page}");
}

#[tokio::test]
async fn a_button_that_is_pressed_twice_counts_once() {
    let _snapshot = snapshot!();
    let evening = StationBrowser::start().await;
    let opening = format!("phase=1&list_total=4&seals=&equipment=KEG-1{SIGNED}");
    evening.post(DAY, &opening).await;
    let page = evening.post(DAY, &opening).await;
    snapshot_element(&page, "role=alert");
    assert_eq!(page.matches("<td>Opening</td>").count(), 1, "{page}");

    // Nor does the second member see what the first one has typed.
    let typed = format!("step=type&by=chair{FIGURES}");
    evening.post(PROTOCOL, &typed).await;
    let page = evening.post(PROTOCOL, &typed).await;
    assert!(page.contains("chair has typed in the protocol") && !page.contains(r#"value="4""#), "{page}");
}

#[tokio::test]
async fn extra_key_press_or_jammed_printer_does_not_deny_a_voter_their_ballot() {
    const BUTTON: &str = "The ballot was not handed out";
    let _snapshot = snapshot!();
    let evening = StationBrowser::start().await;
    evening.post(DAY, &format!("phase=1&list_total=4&seals=&equipment=KEG-1{SIGNED}")).await;
    evening.post(DAY, &format!("phase=4{SIGNED}")).await;
    let [first, second] = ["10000000000001", "10000000000002"];
    evening.identify(first).await;
    // The second press of Enter arrives after the page with the answer has loaded.
    let page = evening.post("/en", "number=").await;
    assert!(page.contains("Ballot of constituency 1: handed out.") && page.contains(BUTTON), "{page}");
    evening.post("/en/kept", "").await;
    let page = evening.identify(first).await;
    snapshot_element(&page, "class=answer good");

    evening.clock.advance(5 * 60_000);
    let page = evening.identify(first).await;
    snapshot_element(&page, "class=answer no");
    assert!(page.contains(BUTTON), "{page}");
    evening.post("/en/kept", "").await;
    let page = evening.identify(first).await;
    snapshot_element(&page, "class=answer good");

    // The next voter's arrival makes it final.
    evening.identify(second).await;
    let page = evening.identify(first).await;
    snapshot_element(&page, "class=answer no");
    assert!(!page.contains(BUTTON), "{page}");
}
