//! A rehearsal election of a few organisations with one node each, provisioned on disk.

use std::path::{Path, PathBuf};

use tamga_ledger::kinds::{Election, Organisation};
use tamga_ledger::trust::Trust;
use tamga_node::config::{Config, CoreTuning, Peer};
use tamga_node::provision::{
    generate_node, generate_organisation, loopback_config, read_genesis, sign_genesis, trust_policy, write_config,
    write_genesis,
};
use tamga_platform::disk::OsDisk;
use tamga_platform::entropy::SeededEntropy;
use tamga_platform::port::ReservedPort;
use tamga_test_election::{ElectionSettings, founding, title};

/// An election of `n` organisations with one node each, on disk.
pub(crate) struct Cluster {
    pub(crate) folder: tempfile::TempDir,
    pub(crate) trust: Trust,
    pub(crate) n: u32,
    peer_ports: Vec<ReservedPort>,
}

impl Cluster {
    /// Creates an election under the newest rules. Only the `tamga-node` program adds a record after the genesis.
    pub(crate) fn new(n: u32) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let entropy = SeededEntropy::new(42);
        let mut organisations = Vec::new();
        let mut registered = Vec::new();
        for id in 1..=n {
            let name = format!("org-{id}");
            let organisation = generate_organisation(&entropy, &name, title(&name));
            let node = generate_node(&entropy, id, &format!("{name}/node-{id}")).unwrap();
            node.write(&OsDisk, &folder.path().join(format!("node-{id}/keys"))).unwrap();
            registered.push(organisation.organisation(vec![node.public]));
            organisations.push(organisation);
        }
        let election = election(registered);
        let (genesis, _) = sign_genesis(&entropy, &election, &organisations).unwrap();
        let path = folder.path().join("genesis.cbor");
        write_genesis(&OsDisk, &path, &genesis).unwrap();
        let trust = Trust::from_submission(read_genesis(&OsDisk, &path).unwrap(), None).unwrap();
        let peer_ports = (1..=n).map(|_| ReservedPort::new().unwrap()).collect();
        let cluster = Self { folder, trust, n, peer_ports };
        cluster.configure();
        cluster
    }

    fn configure(&self) {
        let ports = (1..=self.n).zip(&self.peer_ports);
        let peers: Vec<Peer> = ports.map(|(id, port)| Peer { id, address: port.address().to_string() }).collect();
        for peer in &peers {
            let own = peer.address.parse().unwrap();
            let mut config = loopback_config(peer.id, Path::new("../genesis.cbor"), own, peers.clone());
            config.tuning = CoreTuning {
                raft_segment_bytes: Some(1 << 20),
                disk_reserve_bytes: Some(1 << 20),
                heartbeat_ms: Some(100),
                election_ms_min: Some(400),
                election_ms_max: Some(800),
                ..CoreTuning::default()
            };
            config.limits.drain_ms = 1_000;
            write_config(&OsDisk, &self.path(peer.id).join("node.toml"), &config).unwrap();
        }
    }

    pub(crate) fn path(&self, node: u32) -> PathBuf {
        self.folder.path().join(format!("node-{node}"))
    }

    pub(crate) fn config(&self, node: u32) -> Config {
        Config::load(&OsDisk, &self.path(node).join("node.toml")).unwrap()
    }
}

/// Returns the in-memory test election, with these organisations' keys.
fn election(organisations: Vec<Organisation>) -> Election {
    let settings = ElectionSettings { checkpoint_interval_ms: 200, ..founding(organisations.len() as u32) };
    Election { trust_policy: trust_policy(&organisations).unwrap(), organisations, ..settings.election() }
}
