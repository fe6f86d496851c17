//! Enters a table of paper protocols on real nodes, using the script of the benchmark.

use std::path::Path;
use std::process::Command;
use tamga_platform::port::ReservedPort;
use tamga_tests::program::{tamga, tamga_node};

/// The ledger rejects a sequence number that is 256 or more below its author's highest.
#[test]
#[ignore = ".ci/release stories: needs Python"]
fn a_table_longer_than_the_sequence_window_is_entered_with_one_command() {
    let tamga = tamga();
    let programs = tamga.parent().unwrap();
    assert_eq!(tamga_node().parent(), Some(programs));
    let ports = ReservedPort::several(9).unwrap();
    let output = Command::new("python3")
        .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("../simulations/paper-protocols.py"))
        .arg(programs)
        .args(["--stations", "300", "--ports"])
        .args(ports.iter().map(|port| port.address().port().to_string()))
        .output()
        .unwrap();
    let printed = [output.stdout, output.stderr].concat();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&printed));
}
