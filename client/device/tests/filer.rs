//! Files records on a mock node that judges them by the real rules.

use crate::node::{MockNode, NodeBehaviour};
use std::io::ErrorKind;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tamga_device::{
    DeviceClient, DeviceError, DeviceOptions, Filer, FilerAccess, FilerError, FilerNodes, NodeEndpoint, SubmitOutcome,
    TcpDial, Transport, report_incident,
};
use tamga_ledger::ids::RecordId;
use tamga_ledger::record::Scope;
use tamga_ledger::tree::LeafIndex;
use tamga_platform::clock::SystemClock;
use tamga_platform::disk::{Disk as _, MemDisk};
use tamga_platform::entropy::OsEntropy;
use tamga_test_client::mirror::StoreSource;
use tamga_test_client::{ORGANISATIONS, World, key};
use tamga_verify::source::{FetchOutcome, Resource, Source, SourceError};
use tokio::runtime::Runtime;

/// A source that publishes each entry at once.
struct CurrentSource(Arc<Mutex<World>>);

impl Source for CurrentSource {
    fn fetch(&self, resource: &Resource) -> Result<FetchOutcome, SourceError> {
        publish(&self.0.lock().unwrap()).fetch(resource)
    }

    fn find(&self, _: &RecordId) -> Result<Option<LeafIndex>, SourceError> {
        Ok(None)
    }

    fn name(&self) -> &str {
        "current"
    }
}

fn publish(world: &World) -> StoreSource {
    StoreSource::new(world, world.checkpoint(&ORGANISATIONS))
}

struct Cluster {
    world: Arc<Mutex<World>>,
    node: MockNode,
    runtime: Runtime,
    /// The disk of the computer that files.
    disk: Arc<MemDisk>,
}

impl Cluster {
    fn start() -> Self {
        let world = World::newest().opened();
        let runtime = Runtime::new().unwrap();
        let node = runtime.block_on(MockNode::start(1, world.state.election_id(), NodeBehaviour::Judges));
        let world = Arc::new(Mutex::new(world));
        node.judge_in(&world);
        Self { world, node, runtime, disk: Arc::default() }
    }

    fn size(&self) -> u64 {
        self.world.lock().unwrap().state.size().get()
    }

    /// Opens a filer whose first source never shows a later entry than it does now.
    fn open_filer(&self, deadline: Duration) -> Result<Filer, FilerError> {
        let mirror = publish(&self.world.lock().unwrap());
        let trust = Arc::new(self.world.lock().unwrap().trust.clone());
        let nodes = [NodeEndpoint { node: 1, address: self.node.address.to_string(), transport: Transport::Plaintext }];
        let options = DeviceOptions { deadline, ..DeviceOptions::default() };
        let client = self.runtime.block_on(async {
            DeviceClient::new(Arc::clone(&trust), &nodes, options, Arc::new(TcpDial), Arc::new(OsEntropy)).unwrap()
        });
        let access = FilerAccess {
            election: *trust.election_id(),
            sources: vec![Box::new(mirror) as Box<dyn Source>, Box::new(CurrentSource(Arc::clone(&self.world)))],
            nodes: FilerNodes::Client(client, self.runtime.handle().clone()),
            disk: self.disk.clone(),
            clock: Arc::new(SystemClock),
            entropy: Arc::new(OsEntropy),
        };
        Filer::open(access, Path::new("/filer"), |_, _| {})
    }
}

fn file_incidents(filer: &mut Filer, stations: &[u32]) -> Result<Vec<bool>, FilerError> {
    let signer = key("observers/record");
    let draft = |station: &u32| filer.draft(Scope::Station(*station), &report_incident(b"late"), &signer).unwrap();
    let drafts = stations.iter().map(draft).collect();
    Ok(filer.file(drafts, &signer)?.iter().map(SubmitOutcome::is_accepted).collect())
}

const GENEROUS: Duration = Duration::from_secs(60);

#[test]
fn filer_returns_each_verdict_and_the_ledger_that_has_the_records() {
    let cluster = Cluster::start();
    let size = cluster.size();
    let mut filer = cluster.open_filer(GENEROUS).unwrap();
    // There is no station 99.
    assert_eq!(file_incidents(&mut filer, &[1, 99, 2]).unwrap(), [true, false, true]);
    assert_eq!(file_incidents(&mut filer, &[3]).unwrap(), [true]);
    assert_eq!(filer.ledger().state().size().get(), size + 4);

    let second = cluster.open_filer(GENEROUS).map(drop);
    assert!(matches!(second, Err(FilerError::Folder { error, .. }) if error.kind() == ErrorKind::WouldBlock));
}

#[test]
fn next_filer_finishes_an_undelivered_round_exactly_once() {
    for behaviour in [NodeBehaviour::Fails, NodeBehaviour::JudgesUnheard] {
        let cluster = Cluster::start();
        let size = cluster.size();
        cluster.node.behave(behaviour);
        let mut filer = cluster.open_filer(Duration::from_millis(300)).unwrap();
        assert!(matches!(file_incidents(&mut filer, &[1, 2]), Err(FilerError::Device(DeviceError::Deadline { .. }))));
        drop(filer);

        cluster.node.behave(NodeBehaviour::Judges);
        let filer = cluster.open_filer(GENEROUS).unwrap();
        assert_eq!([filer.ledger().state().size().get(), cluster.size()], [size + 2; 2]);
        assert!(cluster.disk.read(Path::new("/filer/last-round.records"), 1 << 20).is_err());
    }
}
