//! A station that encrypts its part for the holders.

use super::{FIGURES, PROTOCOL, browse, closed};
use crate::prelude::*;
use tamga_client::counting::{ConfirmedHolders, HolderCard, HolderList, OpeningKey, Part, SealedPart};

const HOLDERS: [&str; 3] = ["asanov", "bekova", "samatov"];

/// Registers the holders, and puts their list into the station's folder.
fn install_holders(town: &Town) {
    let mut world = town.world.lock().unwrap();
    let grants =
        HOLDERS.map(|name| Grant::new(HolderClass::Custodian, Scope::Election).possess(&town.election, &key(name)));
    for registration in world.scribe.register_keys(&key("cec/record"), &grants).unwrap() {
        world.accept(registration);
    }
    let cards = HOLDERS.map(|name| HolderCard::make(name, &key(name)).unwrap());
    let holders = HolderList::make(cards.to_vec(), &OsEntropy).unwrap().confirm(&world.state).unwrap();
    let path = Path::new("/station").join(ConfirmedHolders::FILE);
    town.disk.replace(&path, &serde_json::to_vec(&holders).unwrap()).unwrap();
}

fn secret_files(town: &Town) -> Vec<String> {
    let mut files = town.disk.list(Path::new("/station")).unwrap();
    files.retain(|name| name.starts_with("unit."));
    files.sort();
    files
}

fn open_part(town: &Town) -> Part {
    let bytes = town.disk.read(Path::new("/station/unit.hand.sealed"), 1 << 20).unwrap();
    let sealed = SealedPart::from_json(&bytes).unwrap();
    assert_eq!(sealed.embargo_ms(), Some(EMBARGO_MS));
    let [first, second] =
        ["asanov", "samatov"].map(|name| sealed.contribute(&OpeningKey::from_record_key(&key(name))).unwrap());
    sealed.open(&first, &second).unwrap()
}

#[tokio::test]
async fn with_holders_installed_a_station_writes_neither_part_nor_seed_in_the_clear() {
    let town = Town::new().await;
    let desk = closed(&town).await;
    install_holders(&town);
    let after = EMBARGO_MS + 60_000;
    town.clock.set(after);
    town.world.lock().unwrap().time_ms = after;
    let (browser, _folder) = browse(desk).await;

    let page = browser.protocol(FIGURES).await;
    assert!(page.contains("The protocol is in the ledger"), "{page}");
    assert_eq!(secret_files(&town), ["unit.hand.sealed", "unit.seed.encrypted"]);
    let first = open_part(&town);
    assert_eq!(first.check(&town.world.lock().unwrap().state), Ok(1));

    // A correction reads the encrypted seed back, and its part replaces the first one.
    browser.post(PROTOCOL, "step=correct&reason=2").await;
    let page = browser.protocol(&FIGURES.replace("f2-2=1", "f2-1=1")).await;
    assert!(page.contains("The protocol is in the ledger"), "{page}");
    let replaced = async {
        while open_part(&town) == first {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(60), replaced).await.unwrap();
    assert_eq!(open_part(&town).check(&town.world.lock().unwrap().state), Ok(1));
    assert_eq!(secret_files(&town), ["unit.hand.sealed", "unit.seed.encrypted"]);
}
