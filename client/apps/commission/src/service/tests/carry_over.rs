//! Tests stations that keep their first round's keys in a second round.

use super::*;
use serde_json::Value;
use tamga_ledger::kinds::{KeyRevocation, RotationReason};
use tamga_station::enrolment::{StationApp, StationPlan};
use tamga_test_support::pages::PageClient;
use tamga_words::Language;

pub(super) const PASSPHRASE: &str = "four+quite+unrelated+words";

/// A running station program, and a minimal browser for its pages.
pub(super) struct StationProgram {
    pub(super) pages: PageClient,
    task: JoinHandle<std::io::Result<()>>,
}

impl StationProgram {
    pub(super) async fn start(folder: &Path) -> Self {
        let plan = StationPlan {
            folder: folder.to_owned(),
            port: 0,
            language: Language::En,
            disk: Arc::new(OsDisk),
            clock: Arc::new(SystemClock),
            entropy: Arc::new(OsEntropy),
        };
        let app = StationApp::listen(plan).await.unwrap();
        let address = app.address();
        let task = tokio::spawn(app.serve());
        Self { pages: PageClient::open(&address).await, task }
    }

    pub(super) async fn stop(self) {
        self.task.abort();
        assert!(self.task.await.unwrap_err().is_cancelled());
    }

    /// Submits an enrolment form, and expects to be sent to the next step.
    pub(super) async fn submit(&self, action: &str, form: &str) {
        let answer = self.pages.post(&format!("/en/enrolment/{action}"), form).await;
        assert_eq!(answer.status, 303, "{action}: {}", answer.text());
    }

    pub(super) async fn type_sheet(&self, country: &Country) {
        let Sheet { address, code, .. } = country.central().sheets(Some(1)).await.unwrap().remove(0);
        self.submit("start", &format!("station=1&address={address}&code={}", code.replace(' ', "+"))).await;
    }

    /// Types station 1's sheet, and creates three members' keys.
    pub(super) async fn create_keys(&self, country: &Country) {
        self.type_sheet(country).await;
        self.submit("confirm", "").await;
        for index in 0..NAMES.len() {
            self.submit("member", &format!("index={index}&passphrase={PASSPHRASE}&passphrase-again={PASSPHRASE}"))
                .await;
        }
    }
}

/// Creates three members' keys for a first round on station 1's computer. Returns its own key and theirs.
async fn create_first_round_keys(folder: &Path) -> (PublicKey, Vec<PublicKey>) {
    let country = Country::new().await;
    let program = StationProgram::start(folder).await;
    program.create_keys(&country).await;
    program.stop().await;
    let file: Value = serde_json::from_slice(&std::fs::read(folder.join("enrolment.json")).unwrap()).unwrap();
    let parse = |key: &Value| serde_json::from_value::<PublicKey>(key.clone()).unwrap();
    let members = file["settings"]["members"].as_array().unwrap().iter();
    (parse(&file["settings"]["device"]), members.map(|member| parse(&member["pending"]["public"]["key"])).collect())
}

fn revoke(country: &mut Country, key: &PublicKey) {
    let revocation = KeyRevocation { keys: vec![key.id()], reason: RotationReason::Compromised.code() };
    assert_eq!(country.world.by_organisations(&[1], Scope::Election, &revocation), Verdict::Accepted(vec![]));
    country.publish();
}

#[tokio::test]
async fn a_station_opens_its_desk_with_the_carried_keys_that_are_not_revoked() {
    let folder = tempfile::tempdir().unwrap();
    let (device, members) = create_first_round_keys(folder.path()).await;
    let mut country = second_round_with_keys(device, &members).await;
    revoke(&mut country, &members[2]);

    let program = StationProgram::start(folder.path()).await;
    program.submit("next", "").await;
    program.type_sheet(&country).await;
    let page = program.pages.get("/en").await.text().to_owned();
    assert!(page.contains("id=\"digest\"") && page.contains("id=\"keep-keys\""), "{page}");
    let page = program.pages.post("/en/enrolment/keep-keys", "member=1&passphrase=another").await.text().to_owned();
    assert!(page.contains("The passphrase is wrong"), "{page}");
    assert_eq!(country.status(1).await.state, EnrolmentState::NotStarted);

    program.submit("keep-keys", &format!("member=1&passphrase={PASSPHRASE}")).await;
    assert_eq!(country.status(1).await.state, EnrolmentState::Enrolled);
    assert!(country.central().requests().await.unwrap().is_empty(), "there is nothing to approve");
    let page = program.pages.get("/en/members").await.text().to_owned();
    assert_eq!((page.matches("Replace the key").count(), page.matches("Create a key").count()), (2, 1), "{page}");
    assert!(!page.contains("waiting for approval"), "{page}");
    assert!(folder.path().join(format!("election-2/members/{}/record.key", members[0].id())).is_file());
}

/// Returns station 1's computer with the keys that [`second_round`] carries over.
async fn carried_computer(country: &Country) -> Computer {
    Computer { device: key(9_000), members: (9_001..=9_003).map(key).collect(), ..country.computer(unit(1), 1).await }
}

#[tokio::test]
async fn a_new_members_key_replaces_only_the_carried_key_that_was_dropped() {
    let mut country = second_round(3).await;
    let mut computer = carried_computer(&country).await;
    country.enrol(&computer).await.unwrap();
    computer.members[0] = key(899_998);
    computer.revision += 1;
    country.enrol(&computer).await.unwrap();
    assert!(!country.central().requests().await.unwrap()[0].replaces_machine());
    let approval = country.register(&computer).await;
    assert_eq!(approval.replacements[0].1.keys.iter().map(|key| key.old).collect::<Vec<_>>(), [id(&key(9_001))]);
    assert_eq!(approval.registrations, []);
}

#[tokio::test]
async fn revoked_carried_keys_leave_the_code_unspent_for_new_ones() {
    let mut country = second_round(3).await;
    let carried = carried_computer(&country).await;
    for member in &carried.members[..2] {
        revoke(&mut country, &public(member));
    }
    assert_rejected(country.enrol(&carried).await, &Rejection::NoQuorum { quorum: 2 });
    revoke(&mut country, &public(&carried.device));
    assert_rejected(country.enrol(&carried).await, &Rejection::ComputerRevoked);

    let fresh = country.computer(unit(1), 2).await;
    country.enrol(&fresh).await.unwrap();
    country.register(&fresh).await;
    assert_eq!(country.status(1).await.state, EnrolmentState::Enrolled);
}
