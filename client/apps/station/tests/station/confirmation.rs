//! A typed number admits nobody until it is confirmed, and a voter can dispute an admission.

use super::town::tag_keys;
use super::{Browser, browse};
use crate::prelude::*;
use tamga_ledger::entry::Payload;
use tamga_ledger::kinds::{Case, Content, IdentificationMethod};
use tamga_station::{LocalRegistry, OfflineVoterList, SurnameCheck, VoterDirectory, VoterListFile};

const OWN: &str = "10000000000001";
const VISITOR: &str = "20000000000001";
/// The register's table. Its last voter is on no roll.
const NAMES: &str = "ПИН;Фамилия;Имя\n10000000000001;Асанова;Айгүл\n10000000000002;Бекова;Нурия\n\
                     20000000000001;Omurov;Bek\n99999999999999;Nobody;Else\n";

/// Starts a registry with this table of names, if any. Returns station 1's client and its card.
async fn start_registry(town: &Town, names: Option<&str>) -> (Arc<RegistryClient>, StationCard) {
    let folder = tempfile::tempdir().unwrap();
    let [own, device] =
        ["registry", "device"].map(|name| TlsIdentity::open(&OsDisk, &folder.path().join(name)).unwrap());
    let card = StationCard::make(unit(1), &key("device 1"), device.spki_sha256());
    let keys = tag_keys(town.election);
    let voters = build_registry(keys.clone());
    let directory = names.map(|names| VoterDirectory::read(names.as_bytes(), &voters, &keys, |_| {}).unwrap());
    let registry = Registry::new(town.election, key("registry"), Arc::new(OsEntropy));
    let registry = LocalRegistry { voters, registry, clock: Arc::<ManualClock>::clone(&town.clock) };
    let trust = town.world.lock().unwrap().trust.clone();
    let mut server = RegistryServer::new(&trust, registry, vec![card.clone()], &own).unwrap();
    if let Some(directory) = directory {
        server = server.with_directory(directory);
    }
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let client = RegistryClient::new(&listener.local_addr().unwrap().to_string(), own.spki_sha256(), &device).unwrap();
    tokio::spawn(server.serve(listener));
    let client = client.with_signing_key(town.election, key("device 1"), Arc::<ManualClock>::clone(&town.clock));
    (Arc::new(client), card)
}

async fn open_station(town: &Town, names: Option<&str>) -> (Browser, TempDir) {
    let desk = town.desk_with(start_registry(town, names).await.0);
    report(&desk, &open_phase(4)).await;
    browse(desk).await
}

async fn confirm(browser: &Browser, page: &str, fields: &str) -> String {
    browser.post("/en/confirm", &format!("voter={}&{fields}", field_value(page, "voter"))).await
}

#[tokio::test]
async fn a_mistyped_number_admits_nobody() {
    let _snapshot = snapshot!();
    let town = Town::new().await;
    let (browser, _folder) = open_station(&town, Some(NAMES)).await;
    let page = browser.post("/en", &format!("number={OWN}")).await;
    assert!(page.contains("Айгүл") && !page.contains(OWN), "{page}");
    confirm(&browser, &page, "cancel=yes").await;
    snapshot_element(&confirm(&browser, &page, "").await, "role=alert");

    let page = browser.post("/en", &format!("number={VISITOR}")).await;
    for letters in ["", "om", "asa"] {
        let page = confirm(&browser, &page, &format!("letters={letters}&again={VISITOR}")).await;
        assert!(page.contains(r#"id="letters-error""#) && !page.contains("Omurov"), "{page}");
        assert_eq!(page.contains("Switch the keyboard"), !letters.is_empty(), "{page}");
    }
    assert_eq!(town.admitted(), 0);
    snapshot_element(&confirm(&browser, &page, "letters=OMU").await, "class=answer good");
    assert_eq!(town.admitted(), 1);
}

#[tokio::test]
async fn a_voter_whose_surname_cannot_be_checked_is_admitted_after_the_number_is_typed_twice() {
    let _snapshot = snapshot!();
    // An older registry has no names. A newer one stops comparing after three wrong guesses.
    for (names, guesses) in [(None, 1), (Some(NAMES), 4)] {
        let town = Town::new().await;
        let (browser, _folder) = open_station(&town, names).await;
        let mut page = browser.post("/en", &format!("number={VISITOR}")).await;
        for _ in 0..guesses {
            assert!(page.contains(r#"data-step="surname""#), "{page}");
            page = confirm(&browser, &page, "letters=xyz").await;
        }
        let page = confirm(&browser, &page, "again=20000000000002").await;
        snapshot_element(&page, "role=alert");
        assert!(town.admitted() == 0, "{page}");
        let mut page = confirm(&browser, &page, &format!("letters={VISITOR}&again={VISITOR}")).await;
        if page.contains(r#"data-step="surname""#) {
            page = confirm(&browser, &page, "letters=xyz").await;
        }
        snapshot_element(&confirm(&browser, &page, &format!("again={VISITOR}")).await, "class=answer good");
        let next = browser.post("/en", "number=20000000000002").await;
        assert_eq!(next.contains(r#"data-step="retype""#), names.is_none(), "{next}");
    }
}

#[tokio::test]
async fn typing_another_number_replaces_the_pending_one_without_admitting_anyone() {
    let _snapshot = snapshot!();
    let town = Town::new().await;
    let (browser, _folder) = open_station(&town, Some(NAMES)).await;
    let mistyped = browser.post("/en", "number=10000000000091").await;
    snapshot_element(&mistyped, "id=not-on-list");
    let first = confirm(&browser, &mistyped, &format!("letters={OWN}")).await;
    assert!(confirm(&browser, &first, "number=&next=yes").await.contains("Айгүл"));
    let second = confirm(&browser, &first, "number=Bekova+10000000000002").await;
    assert!(second.contains("Бакыт") && confirm(&browser, &first, "").await.contains("out of date"), "{second}");
    snapshot_element(&confirm(&browser, &second, "number=ID%3C%3C123").await, "class=answer no");
    assert_eq!(town.admitted(), 0);
}

#[tokio::test]
async fn scanned_card_skips_confirmation_only_if_enabled_and_its_slip_identifies_no_entry() {
    const CARD: &str = "number=IDKGZID1234567310000000000001<7408122F3204153KGZ<<<<<<<<<<<4\
                        ASANOVA<<AIGUL<<<<<<<<<<<<<<<<";
    let _snapshot = snapshot!();
    let town = Town::new().await;
    let (browser, _folder) = open_station(&town, None).await;
    assert!(browser.post("/en", CARD).await.contains("Is this the name") && town.admitted() == 0);
    assert!(browser.post("/en/equipment", "place=3:1-14&trusts=yes").await.contains(r#"id="place-error""#));
    browser.post("/en/equipment", "place=1:17-30&trusts=yes&slips=yes").await;
    snapshot_element(&browser.post("/en", CARD).await, "class=answer no");
    browser.post("/en/equipment", "place=1:16-29&trusts=yes&slips=yes").await;
    // In 2017, a card that expired in 2015.
    town.clock.set(1_500_000_000_000);
    let expired = browser.post("/en", &CARD.replace("3204153KGZ<<<<<<<<<<<4", "1504158KGZ<<<<<<<<<<<8")).await;
    snapshot_element(&expired, "role=alert");
    assert!(town.admitted() == 0, "{expired}");
    town.clock.set(OPENS_MS);
    let page = browser.post("/en", CARD).await;
    let slip = page.split(r#"id="voter-slip" data-automatic"#).nth(1).unwrap().split("</article>").next().unwrap();
    let numbers: Vec<&str> = slip.split(|one: char| !one.is_ascii_digit()).filter(|one| !one.is_empty()).collect();
    // The station, the date, the number's last digits and the constituency.
    assert_eq!((numbers.len(), numbers[4], town.admitted()), (6, "001", 1), "{slip}");
    assert!(slip.contains("Айгүл") && slip.contains("North/2"), "{slip}");
}

#[tokio::test]
async fn the_registry_does_not_confirm_a_surname_after_three_wrong_guesses() {
    let town = Town::new().await;
    let (registry, _) = start_registry(&town, Some(NAMES)).await;
    let request = AttestationRequest {
        unit: unit(1),
        device: public_key(&key("device 1")).id(),
        method: IdentificationMethod::Document.code(),
    };
    let guess = async |number: &str, letters: &str| {
        registry.check_surname(&number.parse().unwrap(), letters, request).await.unwrap()
    };
    for letters in ["o", "om", "bek"] {
        assert_eq!(guess(VISITOR, letters).await, SurnameCheck::NoMatch, "{letters}");
    }
    assert_eq!(guess(VISITOR, "omu").await, SurnameCheck::TooManyGuesses);
    assert_eq!(guess(OWN, "аса").await, SurnameCheck::Match);
    assert_eq!(guess("99999999999999", "nob").await, SurnameCheck::Unknown);
}

#[tokio::test]
async fn a_device_downloads_only_its_own_stations_list() {
    let town = Town::new().await;
    let (registry, card) = start_registry(&town, Some(NAMES)).await;
    let bytes = registry.download_voter_list(&card).await.unwrap().unwrap();
    let file = VoterListFile::from_bytes(&bytes, &town.election).unwrap();
    assert_eq!(file.signer(), Some(public_key(&key("registry"))));
    let desk = town.desk();
    desk.set_voter_list(OfflineVoterList::open(file.encrypted(), &key("device 1"), &town.election, 1).unwrap());
    assert!(desk.list().iter().map(|voter| &voter.name).eq(["Асанова Айгүл", "Бекова Нурия"]));
    report(&desk, &open_phase(4)).await;
    report(&desk, &phase(Phase::OfflineStart)).await;
    assert!(ask(&desk, OWN).await.is_ballot());
    desk.deliver().await.unwrap();
    assert_eq!(town.admitted(), 1);

    for (station, device) in [(2, "device 1"), (1, "stranger")] {
        let other = StationCard::make(unit(station), &key(device), card.tls_spki_sha256);
        assert!(matches!(registry.download_voter_list(&other).await, Err(RegistryError::Refused)), "{device}");
    }
    let (without_table, card) = start_registry(&town, None).await;
    assert!(without_table.download_voter_list(&card).await.unwrap().is_none());
}

#[tokio::test]
async fn a_disputed_admission_is_filed_once_and_the_ledger_has_no_name() {
    let town = Town::new().await;
    let (browser, _folder) = open_station(&town, None).await;
    assert!(!browser.identify(OWN).await.contains(r#"id="dispute""#));
    browser.post("/en", "number=").await;
    let answer = field_value(&browser.identify(OWN).await, "answer").to_owned();
    let mut slip = String::new();
    for salt in ["01", "02"] {
        let form = format!("answer={answer}&person=Asanova&text=<b>&member=1&passphrase=&salt={}", salt.repeat(16));
        slip = browser.post("/en/dispute", &form).await;
    }
    assert!(slip.contains("Disputed admission: case 1") && slip.contains("What happens next"), "{slip}");
    assert!(slip.contains("&lt;b&gt;") && slip.contains("entry ") && !slip.contains(OWN), "{slip}");
    assert!(browser.identify(OWN).await.contains(r#"data-answer="had-ballot""#));

    let document = browser.get("/en/cases/1/document").await;
    let world = town.world.lock().unwrap();
    assert!(world.state.cases().values().map(|case| case.category).eq([3]));
    let entry = &world.leaves.last().unwrap().entry;
    assert!(document.contains("Asanova") && !entry.windows(7).any(|bytes| bytes == b"Asanova"));
    let Payload::Full(signed) = Entry::from_bytes(entry).unwrap().payload else { panic!("the case is a stub") };
    let case = Content::decode_as::<Case>(&signed.parse().unwrap()).unwrap();
    assert_eq!(case.document.0, *blake3::hash(document.as_bytes()).as_bytes());
    assert!(case.target.0.is_some());
}
