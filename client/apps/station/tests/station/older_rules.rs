//! A station of an election under an older rules version, whose records are no longer written.

use super::browse;
use crate::prelude::*;
use tamga_author::author::AuthorError;
use tamga_ledger::sign::Signer;
use tamga_station::DeskError;
use tamga_test_client::Setting;

async fn town(rules: u32) -> Town {
    Town::from_world(World::founded(0, Setting::version(rules))).await
}

#[tokio::test]
async fn members_cannot_sign_a_new_report() {
    let members = World::members(1);
    let members = members.each_ref().map(|member| member as &dyn Signer);
    for expected in [(3, "0.5.0"), (4, "0.6.0"), (5, "0.6.0")] {
        let town = town(expected.0).await;
        let desk = town.desk();
        let refused = desk.report(&members, &open_phase(4)).await;
        let Err(DeskError::Author(AuthorError::RetiredRules(version, release))) = refused else {
            panic!("{refused:?}")
        };
        assert_eq!((version, release), expected);
        assert!(desk.waiting().is_empty());
    }
}

#[tokio::test]
async fn stored_part_can_still_be_saved() {
    let town = town(3).await;
    let (browser, _folder) = browse(town.desk()).await;
    for name in ["unit.hand", "unit.hand.sealed"] {
        town.disk.replace(&Path::new("/station").join(name), name.as_bytes()).unwrap();
        assert_eq!(browser.get("/en/finish/part").await, name);
    }
}
