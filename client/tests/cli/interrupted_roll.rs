//! Tests that an interrupted submission of the roll stays possible to finish.

use crate::prelude::*;
use tamga_test_client::tables::import_roll;
use tamga_test_election::registry_key;

const TAG_KEYS: &str = "--registry-key registry.hex --commission-key commission.hex";

#[test]
fn interrupted_roll_is_neither_replaced_nor_continued_with_other_voters() {
    let mut world = tamga_test_election::World::defined_4(&Plan4::newest());
    world.register_station_keys();
    let election = world.state.election_id();
    let stations = world.state.definition().stations().values();
    let station = stations.filter(|one| one.constituency != 0).map(|one| one.number).min().unwrap();
    let table = |voter: u32| format!("pin,station\n1000000000000{voter},{station}\n");
    let keys = TagKeys::new(election, RegistryKey::new([3; 32]), CommissionKey::new([4; 32]));

    let desk = Desk::new();
    desk.write("registry.hex", &"03".repeat(32));
    desk.write("commission.hex", &"04".repeat(32));
    let key = desk.write_key("registry", &registry_key());
    for voter in [1, 2] {
        desk.write(&format!("{voter}.csv"), &table(voter));
        let codes = serde_json::to_string(world.state.definition().station_labels()).unwrap();
        desk.write(&format!("{voter}.tamga.stations"), &codes);
        let mut file = std::fs::File::create(desk.path(&format!("{voter}.tamga"))).unwrap();
        import_roll(table(voter), &keys).write(&mut file).unwrap();
    }
    let run = |command: &str| desk.run(&format!("--json roll {command} --genesis {election}"));
    let submit = |roll: &str, copy: &str, records: &str| {
        run(&format!("submit {roll} {copy} --key {key} --records {records} --sequence 1 --yes"))
    };

    // The records are signed and saved, and then no node can be found.
    world.write_copy(&desk.path("empty"));
    let interrupted = submit("1.tamga", "empty", "first.records");
    assert!(interrupted.code != 0 && desk.path("first.records").exists(), "{interrupted:?}");
    let submitted = desk.read("1.tamga");
    let replaced = run(&format!("import 2.csv {TAG_KEYS} --out 1.tamga")).ended_with(2);
    assert_eq!(replaced.json()["code"], "cli.roll_submission_unfinished");
    assert_eq!(desk.read("1.tamga"), submitted);
    run(&format!("import 1.csv {TAG_KEYS} --out 1.tamga")).ended_with(0);

    assert!(world.roll(station).is_accepted());
    world.write_copy(&desk.path("partial"));
    for records in ["first.records", "second.records"] {
        assert_eq!(submit("2.tamga", "partial", records).ended_with(2).json()["code"], "cli.roll_already_begun");
    }
    assert!(!desk.path("second.records").exists());
}
