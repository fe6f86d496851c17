//! A station of an election under rules version 3, whose records are no longer written.

use super::browse;
use crate::prelude::*;
use tamga_author::author::AuthorError;
use tamga_ledger::sign::Signer;
use tamga_station::DeskError;
use tamga_test_client::Setting;

async fn town() -> Town {
    Town::from_world(World::founded(0, Setting::version(3))).await
}

#[tokio::test]
async fn members_cannot_sign_a_new_report() {
    let town = town().await;
    let desk = town.desk();
    let members = World::members(1);
    let members = members.each_ref().map(|member| member as &dyn Signer);
    let refused = desk.report(&members, &open_phase(4)).await;
    assert!(matches!(refused, Err(DeskError::Author(AuthorError::RetiredRules(3)))), "{refused:?}");
    assert!(desk.waiting().is_empty());
}

#[tokio::test]
async fn stored_part_can_still_be_saved() {
    let town = town().await;
    let (browser, _folder) = browse(town.desk()).await;
    for name in ["unit.hand", "unit.hand.sealed"] {
        town.disk.replace(&Path::new("/station").join(name), name.as_bytes()).unwrap();
        assert_eq!(browser.get("/en/finish/part").await, name);
    }
}
