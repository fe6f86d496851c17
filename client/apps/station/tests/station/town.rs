//! A station in a town, for the tests of its desk.

use crate::node::MockNode;
use crate::prelude::*;
use std::sync::Mutex;
use std::sync::atomic::AtomicBool;
use tamga_author::registry::{CommissionKey, PersonalNumber, RegistryKey, TagKeys};
use tamga_device::{DeviceClient, DeviceOptions, NodeEndpoint, TcpDial, Transport};
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::{ElectionId, KeyId};
use tamga_ledger::kinds::IdentificationMethod;
use tamga_ledger::sign::Signer;
use tamga_platform::disk::MemDisk;
use tamga_platform::entropy::SeededEntropy;
use tamga_registry::RegistryFuture;
use tamga_station::{AttestationFuture, Attestor, DeskAnswer, DeskPlan, LocalRegistry, OfflineVoterList};
use tamga_test_client::voters::open_voters;

const OPTIONS: DeviceOptions = DeviceOptions {
    deadline: Duration::from_millis(1_500),
    attempt: Duration::from_millis(1_000),
    wait: Duration::from_millis(50),
    backoff_min: Duration::from_millis(5),
    backoff_max: Duration::from_millis(50),
    window: 8,
};

/// The key of the machine that replaces the first one.
const SPARE: &str = "device 1, spare";

/// The test election's registry, behind a connection that can be cut.
pub(crate) struct Line {
    registry: LocalRegistry<ImportedRegistry>,
    pub(crate) cut: AtomicBool,
}

impl Attestor for Line {
    fn attest<'a>(&'a self, number: &'a PersonalNumber, asking: AttestationRequest) -> AttestationFuture<'a> {
        Box::pin(async move {
            if self.cut.load(Ordering::Relaxed) {
                return Err(RegistryError::Unavailable("cut".to_owned()));
            }
            self.registry.attest_now(number, &asking)
        })
    }

    fn is_ready<'a>(&'a self, _: &'a [KeyId]) -> RegistryFuture<'a, bool> {
        Box::pin(async { !self.cut.load(Ordering::Relaxed) })
    }
}

pub(crate) fn tag_keys(election: ElectionId) -> TagKeys {
    TagKeys::new(election, RegistryKey::new([3; 32]), CommissionKey::new([4; 32]))
}

/// Makes station 1's offline voter list from a table like [`ROLL`].
pub(crate) fn make_voter_list(table: &str, keys: &TagKeys) -> OfflineVoterList {
    OfflineVoterList::import(open_voters(table), keys, 1, &OsEntropy).unwrap().0
}

/// Returns a registry that knows the roll, and attests by this clock.
pub(crate) fn local_registry(election: ElectionId, clock: &Arc<ManualClock>) -> LocalRegistry<ImportedRegistry> {
    LocalRegistry {
        voters: build_registry(tag_keys(election)),
        registry: Registry::new(election, key("registry"), Arc::new(OsEntropy)),
        clock: Arc::<ManualClock>::clone(clock),
    }
}

/// Station 1 with its registry, and a node that judges by the rules.
pub(crate) struct Town {
    pub(crate) world: Arc<Mutex<World>>,
    pub(crate) node: MockNode,
    pub(crate) line: Arc<Line>,
    pub(crate) clock: Arc<ManualClock>,
    pub(crate) disk: MemDisk,
    pub(crate) election: ElectionId,
}

impl Town {
    pub(crate) async fn new() -> Self {
        Self::from_world(World::newest()).await
    }

    /// Seals the roll of a prepared world, and starts its node and its registry.
    pub(crate) async fn from_world(mut world: World) -> Self {
        let spare = Grant::new(HolderClass::Device, Scope::Unit(unit(1))).possess(world.scribe.election(), &key(SPARE));
        world.register(&[spare]);
        world.seal_roll();
        world.time_ms = OPENS_MS;
        let election = *world.scribe.election();
        let node = MockNode::start(1, election, NodeBehaviour::Judges).await;
        let clock = Arc::new(ManualClock::at(OPENS_MS));
        let registry = Registry::new(election, key("registry"), Arc::new(SeededEntropy::new(5)));
        let voters = build_registry(tag_keys(election));
        let registry = LocalRegistry { voters, registry, clock: Arc::<ManualClock>::clone(&clock) };
        let line = Arc::new(Line { registry, cut: AtomicBool::new(false) });
        let world = Arc::new(Mutex::new(world));
        node.judge_in(&world);
        Self { world, node, line, clock, disk: MemDisk::default(), election }
    }

    /// Returns the same town with a node of its own, which stays reachable when this one's is cut off.
    pub(crate) async fn with_another_node(&self) -> Self {
        let node = MockNode::start(1, self.election, NodeBehaviour::Judges).await;
        node.judge_in(&self.world);
        Self {
            world: Arc::clone(&self.world),
            node,
            line: Arc::clone(&self.line),
            clock: Arc::clone(&self.clock),
            disk: self.disk.clone(),
            election: self.election,
        }
    }

    fn client(&self) -> DeviceClient {
        let endpoint =
            NodeEndpoint { node: 1, address: self.node.address.to_string(), transport: Transport::Plaintext };
        let trust = Arc::new(self.world.lock().unwrap().trust.clone());
        DeviceClient::new(trust, &[endpoint], OPTIONS, Arc::new(TcpDial), Arc::new(OsEntropy)).unwrap()
    }

    pub(crate) fn desk_with(&self, attestor: Arc<dyn Attestor>) -> Desk {
        self.desk_of("device 1", "/station", attestor)
    }

    /// The desk of another machine in the same unit.
    pub(crate) fn another_desk(&self) -> Desk {
        self.desk_of(SPARE, "/other", Arc::<Line>::clone(&self.line))
    }

    fn desk_of(&self, device: &str, folder: &str, attestor: Arc<dyn Attestor>) -> Desk {
        let keys = tag_keys(self.election);
        let mut pack = make_voter_list(ROLL, &keys);
        let names = "pin;name\n10000000000002;Бакыт\n20000000000001;Elsewhere\n10000000000001;Айгүл\n";
        assert_eq!(pack.add_names(names.as_bytes()).unwrap(), 2);
        let card = StationCard::make(unit(1), &key(device), tamga_ledger::ids::Digest([0; 32]));
        let sealed = pack.seal(&card, &self.election, &OsEntropy).unwrap();
        let open = |device: &str, station| OfflineVoterList::open(&sealed, &key(device), &self.election, station);
        assert!(open("device 2", 1).is_err() && open(device, 2).is_err(), "for one device of one station");
        let definition = Definition::clone(self.world.lock().unwrap().state.definition());
        let plan = DeskPlan {
            unit: unit(1),
            definition,
            key: key(device),
            client: self.client(),
            attestor: Some(attestor),
            pack: Some(open(device, 1).unwrap()),
            disk: Arc::new(self.disk.clone()),
            clock: Arc::<ManualClock>::clone(&self.clock),
            entropy: Arc::new(OsEntropy),
        };
        Desk::open(Path::new(folder), plan).unwrap()
    }

    pub(crate) fn desk(&self) -> Desk {
        self.desk_with(Arc::<Line>::clone(&self.line))
    }

    /// Like [`desk`](Self::desk), but also opens the polls.
    pub(crate) async fn open_desk(&self) -> Desk {
        let desk = self.desk();
        report(&desk, &open_phase(4)).await;
        desk
    }

    /// Like [`desk`](Self::desk), but also admits four voters and moves the clock to closing time.
    pub(crate) async fn desk_after_voting(&self) -> Desk {
        let desk = self.desk();
        desk.catch_up().await.unwrap();
        vote(self, &desk).await;
        desk
    }

    pub(crate) fn cut(&self, cut: bool) {
        self.line.cut.store(cut, Ordering::Relaxed);
        self.node.behave(if cut { NodeBehaviour::Hangs } else { NodeBehaviour::Judges });
    }

    pub(crate) fn admitted(&self) -> usize {
        self.world.lock().unwrap().state.admitted().len()
    }
}

pub(crate) async fn report(desk: &Desk, body: &StationPhase) -> ReportOutcome {
    let members = World::members(1);
    let members: Vec<&dyn Signer> = members.iter().map(|member| member as &dyn Signer).collect();
    desk.report(&members, body).await.unwrap()
}

pub(crate) async fn ask(desk: &Desk, number: &str) -> DeskAnswer {
    desk.identify(&number.parse().unwrap(), IdentificationMethod::Document.code()).await
}

pub(crate) const OWN: DeskAnswer = DeskAnswer::Ballot { constituency: 1, remote: false };
