//! Tests a node's report to the supervisor that runs it.

use std::os::unix::net::UnixDatagram;
use std::time::Duration;

use crate::support::Cluster;
use crate::{RUN, program};

#[test]
fn node_without_a_quorum_tells_systemd_that_it_has_started() {
    let cluster = Cluster::new(3);
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("notify");
    let systemd = UnixDatagram::bind(&path).unwrap();
    systemd.set_read_timeout(Some(Duration::from_secs(120))).unwrap();
    let _node = program(&cluster, RUN).env("NOTIFY_SOCKET", &path).spawn();
    let mut message = [0; 64];
    let length = systemd.recv(&mut message).unwrap();
    assert_eq!(&message[..length], b"READY=1");
    assert!(cluster.path(1).join("data").join(tamga_node::run::ADDRESSES_FILE).exists(), "it listens by then");
}
