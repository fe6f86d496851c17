//! Tests of the commands that only know the stations' codes if they are given the definition.

use crate::prelude::*;

#[test]
fn roll_that_was_imported_without_the_codes_is_not_submitted() {
    let mut world = tamga_test_election::World::defined_4(&Plan4::newest());
    world.register_station_keys();
    let desk = Desk::new();
    desk.write("registry.hex", &"03".repeat(32));
    desk.write("commission.hex", &"04".repeat(32));
    // This is the code of station 4, and the number of another one.
    desk.write("voters.csv", "pin,station\n10101199000001,1\n");
    world.write_copy(&desk.path("copy"));
    let key = desk.write_key("registry", &tamga_test_election::registry_key());
    let run = |command: &str| desk.run(&format!("--json roll {command} --genesis {}", world.state.election_id()));

    run("import voters.csv --registry-key registry.hex --commission-key commission.hex --out roll").ended_with(0);
    let refused = run(&format!("submit roll copy --key {key} --records roll.records --sequence 1 --yes")).ended_with(2);
    assert_eq!(refused.json()["code"], "cli.roll_with_other_codes");
    assert!(!desk.path("roll.records").exists());
}
