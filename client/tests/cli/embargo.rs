//! Counts stay on the machine until the embargo ends.

use super::batches::{node, record_in};
use crate::prelude::*;

/// The stations open in the year 2100.
pub(super) const BASE_MS: u64 = 4_102_444_800_000;

/// Members draft and sign their protocol at night. The node that numbers it belongs to one of the organisations.
#[test]
fn counts_leave_the_machine_only_after_the_embargo() {
    let _snapshot = snapshot!();
    let world = World::founded(0, Setting { base_ms: BASE_MS, ..Setting::NEWEST }).opened();
    let desk = Desk::new();
    world.save_copy(&desk.path("copy"));
    desk.write("unit.seed", &"07".repeat(32));
    let node = node(desk.path("copy"), world.state.clone(), world.time_ms);
    let ledger = format!("{node} --genesis {}", world.scribe.election());
    let members = World::members(1);
    let [chair, secretary] = members.each_ref().map(public_key);
    let drafted = desk.run(&format!(
        "--json record draft protocol {ledger} --seed unit.seed --out protocol.cbor --station North/2 --unit 1 \
         --by {chair} --by {secretary} --lines 4,3,3,0,3 --counts 2,1,0,0,0"
    ));
    assert_eq!(drafted.json()["expected"], "refused: embargo", "{drafted:?}");
    let asked = record_in(&desk.read("question"));
    assert_ne!(asked.kind, Kind::Protocol as u16, "the node has seen {asked:?}");

    // The file also has the notice, which may be sent now.
    let set = DraftSet::from_bytes(&desk.read("protocol.cbor")).unwrap().unwrap();
    let signed = set.drafts()[0].clone().sign(&members.each_ref()).unwrap();
    std::fs::write(desk.path("protocol.record"), signed.to_bytes()).unwrap();
    desk.run(&format!("record submit protocol.record {ledger}")).snapshot(2);
}
