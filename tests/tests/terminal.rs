//! The device library's first example files a station's three kinds of record, as a vendor would run it.

use crate::prelude::*;
use tamga_keys::{Purpose, write_key};
use tamga_ledger::kinds::Basis;
use tamga_ledger::remote::CellStatus;
use tamga_tests::program::device_example;
use tamga_tests::world::unit;

const STATION: u32 = 1;
const SOURCE: &str = include_str!("../../client/device/examples/terminal.rs");

/// A folder with one station's keys.
struct Workplace {
    folder: tempfile::TempDir,
    arguments: [String; 3],
}

impl Workplace {
    fn new(rehearsal: &Rehearsal) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let keys = &rehearsal.world.keys;
        let members = (1..).zip(keys.members(STATION)).map(|(number, key)| (format!("member-{number}.key"), key));
        let machines = [("device.key".into(), keys.device(STATION)), ("scanner.key".into(), keys.scanner(STATION))];
        for (name, key) in members.chain(machines) {
            write_key(&OsDisk, folder.path(), Purpose::Record, &key, None).unwrap();
            std::fs::rename(folder.path().join("record.key"), folder.path().join(name)).unwrap();
        }
        let nodes: Vec<String> = rehearsal.ids().map(|id| rehearsal.url(id)).collect();
        let arguments = [nodes.join(","), rehearsal.world.trust.election_id().to_string(), STATION.to_string()];
        Self { folder, arguments }
    }

    async fn run(&self, step: &str) -> ProgramOutput {
        Program::new(device_example("terminal"))
            .in_folder(self.folder.path())
            .args(&self.arguments)
            .line(step)
            .run()
            .await
    }

    async fn identify(&self, rehearsal: &Rehearsal, number: u32) -> ProgramOutput {
        let facts = rehearsal.world.facts(STATION, Voter { home: STATION, number });
        let proof = facts.attestation.unwrap();
        let voter = json!({
            "tag": facts.tag, "home_station": STATION,
            "registry": proof.registry, "at_ms": proof.at_ms, "nonce": proof.nonce, "signature": proof.signature,
        });
        std::fs::write(self.folder.path().join("answer.json"), json!({ "voter": voter }).to_string()).unwrap();
        self.run("identify answer.json").await
    }
}

/// Returns the step that files a protocol with these votes for the first candidate, and no others.
fn protocol_step(votes: u32, invalid_line: u32) -> String {
    let lines = format!("1=50 2={votes} 3=0 4={votes} 5=0 6=0 7={votes} 8=0 9={invalid_line} 10={votes}");
    format!("protocol 1 {votes},0,0,0,0 kg-2025-rehearsal {lines}")
}

#[test]
fn example_is_short_and_has_no_wire_code() {
    assert!(SOURCE.lines().count() <= 60);
    for wire in ["as u8", "Maybe", "Disk", "tamga_device::ledger", ": u8 ="] {
        assert!(!SOURCE.contains(wire), "{wire}");
    }
}

#[tokio::test]
async fn terminal_files_all_three_kinds_across_restarts_and_the_loss_of_a_node() {
    let mut rehearsal = Rehearsal::open(Plan { hours: tamga_tests::Hours::Past, ..Plan::with_nodes(4) }).await;
    let workplace = Workplace::new(&rehearsal);
    let first = workplace.identify(&rehearsal, 0).await.ended_with(0);
    assert!(first.out.contains("is verified: accepted"), "{first:?}");
    rehearsal.node_mut(1).kill().await;
    workplace.identify(&rehearsal, 1).await.ended_with(0);
    let again = workplace.identify(&rehearsal, 0).await.ended_with(1);
    assert!(again.err.contains("the record was rejected"), "{again:?}");

    workplace.run("ballots 1 2,0,0,0,0").await.ended_with(0);
    // A second batch with the same number would reveal the difference between the two.
    workplace.run("ballots 1 1,1,0,0,0").await.ended_with(1);
    let broken = workplace.run(&protocol_step(2, 1)).await.ended_with(1);
    assert!(broken.err.contains("RelationsBroken"), "{broken:?}");
    let filed = workplace.run(&protocol_step(2, 0)).await.ended_with(0);
    assert_eq!(filed.out.matches("is verified: accepted").count(), 2, "the protocol and its proof: {filed:?}");

    rehearsal.restart(1).await;
    rehearsal.agreed(rehearsal.ids()).await;
    let state = rehearsal.audit().await.state;
    let protocol = state.unit(unit(STATION)).unwrap().protocol(Basis::Hand).unwrap();
    assert!(protocol.counts.is_empty(), "two ballots are too few to show");
    assert_eq!((protocol.cells[&1].0, protocol.lines[9].value), (2, 0));
    assert_eq!(state.hidden_cell_in_force(unit(STATION), 1).unwrap().status, CellStatus::Proven);
    assert_eq!((state.counts().papers, state.counts().second_attempts), (2, 1));
    let receipt = workplace.folder.path().join(format!("entry-{}.tamga", protocol.leaf));
    run(tamga(), &["verify", receipt.to_str().unwrap(), "--genesis", &workplace.arguments[1]]).await.ended_with(0);
}

#[tokio::test]
async fn terminal_sends_no_protocol_while_the_polls_are_open() {
    let rehearsal = Rehearsal::open(Plan::with_nodes(3)).await;
    let early = Workplace::new(&rehearsal).run(&protocol_step(20, 0)).await.ended_with(1);
    assert!(early.err.contains("Draft(Embargo"), "{early:?}");
}
