//! A spare computer or a second desk takes over from desk 1. `tests/browser/spare-story.mjs` enrols both for real.

use super::answers::device;
use super::desks::{answer, start_code, upload};
use super::evening::{SWITCH_OFF, wait_for};
use super::{Browser, FIGURES, PROTOCOL};
use crate::prelude::*;
use tamga_author::author::replace_phase;
use tamga_ledger::kinds::{CommissionRole, Kind, MemberRole, RotationReason};
use tamga_station::Desk;

const SPARE: &str = "/en/spare";
const DAY: &str = "/en/day";
/// The station has five seats, so three members are a majority. Two may sign an ordinary report.
const MEMBERS: [&str; 4] = ["chair", "secretary", "third", "fourth"];
const MAJORITY: &str = "&signs0=yes&signs1=yes&signs2=yes";
const VOTERS: [&str; 4] = ["10000000000001", "10000000000002", "10000000000003", "20000000000001"];
const PAPER_LIST: &str = r#"id="paper-list""#;

/// A running program, which delivers its records in the background.
struct Computer {
    desk: Arc<Desk>,
    browser: Browser,
    _keys: TempDir,
}

impl Computer {
    async fn start(desk: Desk, members: &[&str]) -> Self {
        let desk = Arc::new(desk);
        let (host, _keys) = serve_shared(Arc::clone(&desk), members).await;
        Self { desk, browser: Browser::open(&host).await, _keys }
    }

    async fn start_spare(town: &Town) -> Self {
        Self::start(town.another_desk().with_number(2).unwrap(), &[]).await
    }

    /// Identifies a voter, hands out any ballot, and returns the name of the answer.
    async fn admit(&self, voter: &str) -> String {
        let page = self.browser.identify(voter).await;
        self.browser.post("/en", "number=").await;
        answer(&page).to_owned()
    }

    async fn take_over(&self, figures: &str) {
        let page = self.browser.post(SPARE, &takeover_form(figures, MAJORITY)).await;
        assert!(page.contains("<h1>Election day") && page.contains("/en/protocol"), "{page}");
    }

    async fn read_code(&self) -> String {
        let page = self.browser.get(SPARE).await;
        page.split(r#"id="spare-code">"#).nth(1).unwrap().split('<').next().unwrap().replace(' ', "")
    }

    async fn write_spare_file(&self, code: &str) -> Vec<u8> {
        self.browser.client.post(SPARE, &format!("step=write&code={code}{MAJORITY}")).await.body
    }

    /// Reads a replaced computer's file twice, as staff may after a power cut.
    async fn read_day_from(&self, other: &Self) {
        let file = other.browser.client.get("/en/day/file").await.body;
        for _ in 0..2 {
            assert!(upload(&self.browser, SPARE, "day", &file).await);
        }
    }

    async fn close(&self, town: &Town) {
        set_time(town, CLOSES_MS);
        let page = self.browser.post(DAY, &format!("{COUNTERS}&box2=unused{MAJORITY}")).await;
        assert!(page.contains("The polls are closed."), "{page}");
    }

    async fn sign_protocol(&self) {
        for member in &MEMBERS[..2] {
            self.browser.post(PROTOCOL, &format!("step=type&also=2&by={member}{FIGURES}")).await;
        }
        let page = self.browser.post(PROTOCOL, &format!("step=draft&seals=&recounted=yes{MAJORITY}")).await;
        assert_eq!(signatures(&page).len(), 3, "{page}");
        for member in signatures(&page) {
            self.browser.post(PROTOCOL, &member).await;
        }
    }

    async fn finish(&self, town: &Town, expected: &str) {
        self.close(town).await;
        set_time(town, EMBARGO_MS + 60_000);
        self.sign_protocol().await;
        wait_for(&self.browser, expected).await;
    }
}

fn takeover_form(figures: &str, signers: &str) -> String {
    // A field's first value counts, so `figures` overrides the rest.
    format!("step=take-over&{figures}&opened=yes&list_total=4&desks=1&other=0&offline=0&old=PC-1&new=PC-2{signers}")
}

fn opening() -> StationPhase {
    StationPhase { equipment: vec!["PC-1".to_owned()], ..open_phase(4) }
}

async fn new_town() -> Town {
    let mut world = world(false, LegalChoices::default(), vec![StationLimits::new(1, 5, 5, 0)]);
    let grant = |name| Grant::new(HolderClass::Member, Scope::Station(1)).possess(world.scribe.election(), &key(name));
    let grants = ["third 1", "fourth 1"].map(grant);
    world.register(&grants);
    Town::from_world(world).await
}

/// Returns a town with a prepared spare. Both computers can be started afresh from its disk.
async fn prepared_town() -> Town {
    let mut town = new_town().await;
    let first = Computer::start(town.desk(), &MEMBERS).await;
    first.desk.catch_up().await.unwrap();
    let spare = Computer::start_spare(&town).await;
    assert!(upload(&spare.browser, SPARE, "read", &first.write_spare_file(&spare.read_code().await).await).await);
    town.disk = town.disk.fork(1);
    town
}

/// Has desk 1 admit a visitor online and two voters offline, and then fail with those two unsent.
async fn fail_while_offline(town: &Town) {
    let desk = town.desk();
    report(&desk, &opening()).await;
    assert!(ask(&desk, VOTERS[3]).await.is_ballot());
    report(&desk, &phase(Phase::OfflineStart)).await;
    for voter in &VOTERS[..2] {
        assert_eq!(ask(&desk, voter).await, OWN);
    }
    desk.ballot_given().await.unwrap();
}

fn read_courier_file(town: &Town, desk: &Desk) -> Vec<Submission> {
    let file = CourierFile::from_bytes(&desk.write_courier_file().unwrap(), &town.election).unwrap();
    let content = file.decrypt(&key("cec/promise")).unwrap();
    content.submissions.iter().map(|bytes| Submission::from_bytes(bytes).unwrap()).collect()
}

#[tokio::test]
async fn computers_that_run_at_once_admit_nobody_twice_and_the_spares_protocol_counts() {
    let _snapshot = snapshot!();
    let town = prepared_town().await;
    let first = town.desk();
    report(&first, &opening()).await;
    assert_eq!(ask(&first, VOTERS[0]).await, OWN);
    let spare = Computer::start_spare(&town).await;
    assert_eq!(spare.admit(VOTERS[1]).await, "not-open");
    let page = spare.browser.post(SPARE, &takeover_form("own=0", MAJORITY)).await;
    snapshot_element(&page, "id=own-error");
    spare.take_over("own=1").await;
    spare.take_over("own=1").await;
    assert_eq!(irregular(&town), vec![]);

    // Desk 1 has not read the ledger yet.
    assert_eq!(ask(&first, VOTERS[1]).await, OWN);
    assert_eq!(spare.admit(VOTERS[1]).await, "see-paper-list");
    assert_eq!(spare.admit(VOTERS[2]).await, "ballot");
    assert!(!ask(&first, VOTERS[2]).await.is_ballot());
    let second_attempts = irregular(&town);
    first.catch_up().await.unwrap();
    let first = Computer::start(first, &MEMBERS).await;
    assert_eq!(first.admit(VOTERS[3]).await, "not-open");
    first.browser.post(DAY, &format!("phase=2{SIGNED}")).await;
    assert!(first.desk.day().is_open(), "a replaced computer has suspended the voting");

    assert!(spare.browser.get("/en").await.contains(PAPER_LIST));
    spare.read_day_from(&first).await;
    assert!(!spare.browser.get("/en").await.contains(PAPER_LIST));
    assert_eq!(spare.admit(VOTERS[0]).await, "had-ballot");
    assert_eq!(spare.admit(VOTERS[3]).await, "ballot");
    spare.finish(&town, SWITCH_OFF).await;
    assert!(!state(&town).unit(unit(1)).unwrap().protocols[1].as_ref().unwrap().blocked);
    assert_eq!((town.admitted(), irregular(&town)), (4, second_attempts));
}

#[tokio::test]
async fn offline_spare_keeps_the_allowance_and_carries_the_first_computers_voters() {
    let _snapshot = snapshot!();
    let town = prepared_town().await;
    fail_while_offline(&town).await;
    town.cut(true);
    let spare = Computer::start_spare(&town).await;
    spare.take_over("own=2&other=1&offline=2").await;
    snapshot_element(&spare.browser.post(DAY, &format!("phase=4{SIGNED}")).await, "id=allowance-left");
    let request = format!(r#"{{"personal_number":"{}","method":"face"}}"#, VOTERS[2]);
    assert!(device(&spare.browser, "identify", &request).await.1.contains(r#""check_paper_list":true"#));

    // Desk 1 works again, but never gets its connection back.
    let isolated = town.with_another_node().await;
    isolated.cut(true);
    let first = Computer::start(isolated.desk(), &MEMBERS).await;
    first.browser.post(SPARE, &format!("step=stop{MAJORITY}")).await;
    assert_eq!(first.admit(VOTERS[2]).await, "not-open");
    spare.read_day_from(&first).await;
    assert_eq!(spare.admit(VOTERS[1]).await, "had-ballot");
    snapshot_element(&spare.browser.get(DAY).await, "id=allowance-left");
    assert_eq!(spare.desk.day().admitted(), [3, 1]);
    town.cut(false);
    spare.finish(&town, SWITCH_OFF).await;
    assert_eq!(town.admitted(), 4);
    assert!(irregular(&town).iter().all(|verdict| verdict.flags().is_empty()), "{:?}", irregular(&town));
}

#[tokio::test]
async fn spare_is_not_told_to_switch_off_until_the_first_computers_voters_arrive() {
    let town = prepared_town().await;
    fail_while_offline(&town).await;
    let spare = Computer::start_spare(&town).await;
    spare.take_over("own=2&other=1&offline=2").await;
    assert_eq!(spare.admit(VOTERS[2]).await, "ballot");
    spare.finish(&town, "Call the commission").await;
    assert!(spare.browser.get("/en/finish").await.contains("The ledger lacks voters"));

    town.desk().deliver().await.unwrap();
    spare.desk.catch_up().await.unwrap();
    wait_for(&spare.browser, SWITCH_OFF).await;
    assert_eq!(town.admitted(), 4);
}

#[tokio::test]
async fn file_with_fewer_voters_than_the_paper_list_leaves_the_total_and_the_warning() {
    let _snapshot = snapshot!();
    let town = prepared_town().await;
    fail_while_offline(&town).await;
    let spare = Computer::start_spare(&town).await;
    spare.take_over("own=3&other=1&offline=3").await;
    let first = Computer::start(town.desk(), &MEMBERS).await;
    first.desk.catch_up().await.unwrap();
    spare.read_day_from(&first).await;
    let page = spare.browser.get(DAY).await;
    snapshot_element(&page, "id=allowance-left");
    assert!(page.contains(PAPER_LIST), "{page}");
    assert_eq!(spare.desk.day().admitted(), [3, 1]);
}

#[tokio::test]
async fn spare_can_work_offline_although_the_first_computer_has_reported_that() {
    let town = prepared_town().await;
    fail_while_offline(&town).await;
    town.desk().deliver().await.unwrap();
    let spare = Computer::start_spare(&town).await;
    spare.take_over("own=2&other=1&offline=2").await;
    spare.browser.post(DAY, &format!("phase=4{SIGNED}")).await;
    spare.desk.deliver().await.unwrap();
    assert!(spare.desk.day().is_offline());
}

#[tokio::test]
async fn second_desk_loses_no_voter_when_the_opening_report_is_lost_with_desk_1() {
    let _snapshot = snapshot!();
    let town = prepared_town().await;
    // This desk 1 belongs to a copy of the election, so nothing that it signs ever reaches the ledger.
    let copy = new_town().await;
    let first = Computer::start(copy.desk(), &MEMBERS).await;
    first.browser.post(DAY, &format!("phase=1&list_total=4&desks=5{SIGNED}")).await;
    let second = Computer::start_spare(&town).await;
    let code = start_code(&first.browser.get("/en/desks").await, 2);
    second.browser.post(DAY, &format!("step=start&code={code}")).await;
    second.browser.post(DAY, "step=offline").await;
    assert_eq!(second.admit(VOTERS[1]).await, "ballot");
    assert_eq!(second.admit(VOTERS[0]).await, "other-desk");

    second.take_over("own=1").await;
    assert_eq!(second.admit(VOTERS[0]).await, "ballot");
    assert_eq!(second.admit("10000000000004").await, "other-desk");
    snapshot_element(&second.browser.get(DAY).await, "id=allowance-left");
    second.desk.deliver().await.unwrap();
    assert_eq!((town.admitted(), irregular(&town)), (2, vec![]));
}

#[tokio::test]
async fn spare_opens_the_polls_and_the_repaired_computer_can_take_over_again() {
    let _snapshot = snapshot!();
    let mut town = prepared_town().await;
    Computer::start_spare(&town).await.take_over("opened=no").await;
    town.disk = town.disk.fork(2);
    let spare = Computer::start_spare(&town).await;
    let page = spare.browser.post(DAY, &format!("phase=1&list_total=4&desks=1&equipment=PC-2{SIGNED}")).await;
    snapshot_element(&page, "role=status");
    assert!(!page.contains(PAPER_LIST), "{page}");
    assert_eq!(spare.admit(VOTERS[0]).await, "ballot");

    let first = Computer::start(town.desk(), &MEMBERS).await;
    first.desk.catch_up().await.unwrap();
    assert!(first.browser.get("/en").await.contains(r#"id="replaced""#));
    first.take_over("own=1&old=PC-2&new=PC-1").await;
    spare.desk.catch_up().await.unwrap();
    assert_eq!(spare.admit(VOTERS[1]).await, "not-open");
    assert_eq!(first.admit(VOTERS[1]).await, "ballot");
    first.read_day_from(&spare).await;
    assert_eq!((first.desk.day().admitted(), irregular(&town)), ([2, 0], vec![]));
}

#[tokio::test]
async fn spare_proves_the_same_hidden_counts_when_desk_1_fails_after_its_protocol() {
    let town = prepared_town().await;
    let first = Computer::start(town.desk(), &MEMBERS).await;
    report(&first.desk, &opening()).await;
    for voter in VOTERS {
        assert_eq!(first.admit(voter).await, "ballot");
    }
    first.close(&town).await;
    first.sign_protocol().await;
    // Only the protocol gets through. The spare then has a connection of its own.
    town.cut(true);
    set_time(&town, EMBARGO_MS + 60_000);
    let is_protocol = |one: &Submission| one.signed.parse().unwrap().kind == Kind::Protocol as u16;
    let protocol = read_courier_file(&town, &first.desk).into_iter().find(is_protocol).unwrap();
    assert!(town.world.lock().unwrap().submit(protocol).is_accepted());
    let read_protocol = || state(&town).unit(unit(1)).unwrap().protocols[1].clone().unwrap();
    let filed = read_protocol();

    let connected = town.with_another_node().await;
    let spare = Computer::start_spare(&connected).await;
    spare.take_over("own=3&other=1").await;
    wait_for(&spare.browser, "The other computer did not send them").await;
    assert!(!spare.browser.get("/en/finish").await.contains(SWITCH_OFF));
    spare.browser.post(PROTOCOL, "step=correct&reason=6").await;
    spare.sign_protocol().await;
    wait_for(&spare.browser, SWITCH_OFF).await;
    let repeated = read_protocol();
    assert!(repeated.id != filed.id && !repeated.blocked);
    assert!(!filed.cells.is_empty() && repeated.cells == filed.cells, "the spare has another seed");
}

#[tokio::test]
async fn minority_can_neither_prepare_a_spare_nor_take_over_nor_stop_desk_1() {
    let _snapshot = snapshot!();
    let town = prepared_town().await;
    let first = Computer::start(town.desk(), &MEMBERS).await;
    report(&first.desk, &opening()).await;
    let spare = Computer::start_spare(&town).await;
    let write = format!("step=write&code={}{SIGNED}", spare.read_code().await);
    for (computer, form) in
        [(&first, write), (&first, format!("step=stop{SIGNED}")), (&spare, takeover_form("own=0", SIGNED))]
    {
        snapshot_element(&computer.browser.post(SPARE, &form).await, "class=error");
    }
    assert_eq!(spare.admit(VOTERS[0]).await, "not-open");
    assert_eq!(spare.browser.get(PROTOCOL).await, "");

    // Two members sign the report without the pages.
    let roles = vec![MemberRole { key: public_key(&key("chair 1")).id(), role: CommissionRole::Chair.code() }];
    report(&spare.desk, &StationPhase { roles, list_total: 4, ..replace_phase("PC-1", "PC-2") }).await;
    first.desk.catch_up().await.unwrap();
    assert_eq!(first.desk.day().reports.len(), 2);
    assert_eq!(first.admit(VOTERS[0]).await, "ballot");
}

#[tokio::test]
async fn spare_takes_only_its_own_undamaged_file_and_stores_no_readable_key() {
    let _snapshot = snapshot!();
    let town = new_town().await;
    let first = Computer::start(town.desk(), &MEMBERS).await;
    let spare = Computer::start_spare(&town).await;
    let code = spare.read_code().await;
    let mistyped = format!("{}{}", u8::from(code.starts_with('0')), &code[1..]);
    snapshot_element(&String::from_utf8(first.write_spare_file(&mistyped).await).unwrap(), "id=code-error");
    let file = first.write_spare_file(&code).await;
    for at in (0..file.len()).step_by(97) {
        let mut damaged = file.clone();
        damaged[at] ^= 1;
        assert!(!upload(&spare.browser, SPARE, "read", &damaged).await, "{at}");
        assert!(!upload(&spare.browser, SPARE, "read", &file[..at]).await, "{at}");
    }
    let other = Computer::start(new_town().await.desk().with_number(3).unwrap(), &[]).await;
    assert!(!upload(&other.browser, SPARE, "read", &file).await);
    assert!(upload(&spare.browser, SPARE, "read", &file).await);
    assert!(spare.read_code().await != code && !upload(&spare.browser, SPARE, "read", &file).await);

    let stored =
        town.disk.files_below(Path::new("/other")).into_iter().map(|path| town.disk.read(&path, 1 << 30).unwrap());
    for bytes in stored.chain([file]) {
        assert!(!String::from_utf8_lossy(&bytes).contains("tamga-key"));
    }
}

#[tokio::test]
async fn replaced_members_key_is_reported_at_desk_1_and_dropped_by_the_spare() {
    let town = prepared_town().await;
    {
        let mut world = town.world.lock().unwrap();
        let keys = ["secretary 1", "third 1", "fourth 1"].map(key);
        let new = Grant::new(HolderClass::Member, Scope::Station(1)).possess(&town.election, &key("successor 1"));
        let pairs = [(public_key(&key("chair 1")).id(), new)];
        let signers = keys.each_ref().map(public_key);
        let draft = world.scribe.replace_keys(&signers, Scope::Station(1), &pairs, RotationReason::Lost).unwrap();
        assert!(world.submit(draft.sign(&keys.each_ref()).unwrap()).is_accepted());
    }
    let first = Computer::start(town.desk(), &["successor", "secretary", "third", "fourth"]).await;
    assert!(first.browser.get(DAY).await.contains("Prepare the spare computer again"));
    let spare = Computer::start_spare(&town).await;
    spare.desk.catch_up().await.unwrap();
    let page = spare.browser.get(SPARE).await;
    assert!(page.contains("Passphrase for secretary") && !page.contains("Passphrase for chair"), "{page}");

    assert!(upload(&spare.browser, SPARE, "read", &first.write_spare_file(&spare.read_code().await).await).await);
    assert!(spare.browser.get(SPARE).await.contains("Passphrase for successor"));
    assert!(!first.browser.get(DAY).await.contains("Prepare the spare computer again"));
}
