//! Enters a table of paper protocols on real nodes, using the script of the benchmark.

use crate::prelude::*;

/// The ledger rejects a sequence number that is 256 or more below its author's highest.
#[test]
#[ignore = ".ci/release stories: needs Python"]
fn a_table_longer_than_the_sequence_window_is_entered_with_one_command() {
    let tamga = tamga();
    let programs = tamga.parent().unwrap();
    assert_eq!(tamga_node().parent(), Some(programs));
    let ports = ReservedPort::several(9).unwrap();
    let script = Program::new("python3").arg(repository_path("simulations/paper-protocols.py")).arg(programs);
    let numbers = ports.iter().map(|port| port.address().port().to_string());
    script.line("--stations 300 --ports").args(numbers).run_blocking().ended_with(0);
}
