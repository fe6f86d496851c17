//! Counts stay on the machine until the embargo ends.

use super::batches::{node, record_in};
use super::tamga;
use crate::common::mirror::StoreSource;
use crate::common::{ORGANISATIONS, Setting, World, key};
use serde_json::Value;
use tamga_client::author::Draft;
use tamga_client::source::download;
use tamga_ledger::kinds::Kind;
use tamga_ledger::sign::public_key;
use tamga_platform::disk::OsDisk;

/// The stations open in the year 2100.
pub(super) const BASE_MS: u64 = 4_102_444_800_000;

/// Members draft and sign their protocol at night. The node that numbers it belongs to one of the organisations.
#[test]
fn counts_leave_the_machine_only_after_the_embargo() {
    let world = World::founded(0, Setting { base_ms: BASE_MS, ..Setting::version(2) }).opened();
    let folder = tempfile::tempdir().unwrap();
    let file = |name: &str| folder.path().join(name).display().to_string();
    let source = StoreSource::new(&world, world.checkpoint(&ORGANISATIONS));
    download(&source, &world.trust, &OsDisk, &folder.path().join("copy"), |_, _| {}).unwrap();
    std::fs::write(file("unit.seed"), "07".repeat(32)).unwrap();
    let node = node(folder.path().join("copy"), world.state.clone(), world.time_ms);
    let genesis = world.scribe.election().to_string();
    let chair = key("chair 1");
    let by = public_key(&chair).to_string();
    let seed = file("unit.seed");
    let out = file("protocol.cbor");
    let draft = ["--json", "record", "draft", "protocol", &node, "--genesis", &genesis, "--seed", &seed, "--out", &out];
    let place = ["--station", "1", "--unit", "1", "--by", &by, "--lines", "4,3,3,0,3", "--counts", "2,1,0,0,0"];
    let drafted = tamga(&[&draft[..], &place].concat());
    let output: Value = serde_json::from_slice(&drafted.stdout).unwrap();
    assert_eq!(output["expected"], "refused: embargo", "{output:#}");
    let asked = record_in(&std::fs::read(file("question")).unwrap());
    assert_ne!(asked.kind, Kind::Protocol as u16, "the node has seen {asked:?}");

    let signed = Draft::from_bytes(&std::fs::read(&out).unwrap()).unwrap().sign(&[&chair]).unwrap();
    std::fs::write(file("protocol.record"), signed.to_bytes()).unwrap();
    let submitted = tamga(&["record", "submit", &file("protocol.record"), &node, "--genesis", &genesis]);
    let output = String::from_utf8(submitted.stderr).unwrap();
    assert!(output.contains("counts are not shown before the embargo ends"), "{output}");
}
