//! Starts the drill's nodes, registry instances and stations, each with its own clock and network links.

use super::clerk::Clerk;
use super::commission::Signers;
use super::election::{Election, TAG_KEY_OPTIONS, define, list_total};
use super::schedule::{ALL_STATIONS, CONSTITUENCIES, Fault, Health, Part, REGISTRIES, STATIONS, Schedule};
use super::service::Service;
use crate::faults::clocks::Clocks;
use crate::faults::directory::read_address;
use crate::faults::ground::FaultyGround;
use crate::faults::links::Links;
use crate::faults::proxy::Proxies;
use crate::faults::small_disk::SmallDisk;
use crate::program::{Program, ProgramOutput, WITHIN, tamga};
use crate::{Plan, Rehearsal};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_node::config::CoreTuning;
use tamga_platform::port::ReservedPort;

const NODE_DISK_MIB: u32 = 64;
const SERVICE_DISK_MIB: u32 = 16;
/// The highest number that [`link_end`] returns.
const LINK_ENDS: u32 = 12;

/// Every process of a drill, and the means to break it. The fields are dropped in order, so processes end before their
/// disks and folders are removed.
#[derive(Debug)]
pub(super) struct Machines {
    pub(super) services: BTreeMap<Part, Service>,
    /// The spare computer, and after its takeover the computer that it replaced.
    pub(super) idle_computer: Option<Service>,
    /// The file systems of the services whose disk will be filled.
    pub(super) disks: BTreeMap<Part, SmallDisk>,
    pub(super) ground: Arc<FaultyGround>,
    pub(super) rehearsal: Rehearsal,
    pub(super) clocks: Clocks,
    /// The wrapper command for a clock that always shows the right time.
    pub(super) operator_clock: Vec<String>,
    pub(super) links: Links,
    pub(super) election: Election,
    pub(super) health: Health,
    /// The size of the ledger after the last amendment of the roll.
    pub(super) amended_size: u64,
    /// The proxies through which each part reaches the others.
    proxies: Vec<(Part, Proxies)>,
    registry_ports: BTreeMap<u32, ReservedPort>,
}

/// Returns the number under which [`Links`] knows a part.
pub(super) const fn link_end(part: Part) -> u32 {
    match part {
        Part::Node(id) => id,
        Part::Registry(instance) => 5 + instance,
        Part::Station(station) => 7 + station,
    }
}

fn node_tuning() -> CoreTuning {
    CoreTuning {
        heartbeat_ms: Some(500),
        election_ms_min: Some(2_000),
        election_ms_max: Some(4_000),
        raft_segment_bytes: Some(1 << 20),
        disk_reserve_bytes: Some(8 << 20),
        ledger_reserve_bytes: Some(8 << 20),
        ..CoreTuning::default()
    }
}

impl Machines {
    /// Starts the nodes, and prepares the election. Network namespaces and small disks are only set up if the
    /// schedule needs them.
    pub(super) async fn start_cluster(schedule: &Schedule) -> Self {
        let full_disks = schedule.faults().filter(|(_, fault)| *fault == Fault::FullDisk);
        let full_disks: Vec<Part> = full_disks.map(|(part, _)| part).collect();
        let links = Links::clear(LINK_ENDS);
        let cuts_nodes = schedule.faults().any(|fault| matches!(fault, (Part::Node(_), Fault::CutOff | Fault::Stale)));
        let ground = match cuts_nodes {
            true => FaultyGround::with_switch(schedule.nodes, &links, schedule.seed).unwrap(),
            false => FaultyGround::plain(),
        };
        let mut ground = ground.tuned(node_tuning());
        if full_disks.iter().any(|part| matches!(part, Part::Node(_))) {
            ground = ground.on_small_disks(NODE_DISK_MIB);
        }
        let mut clocks = Clocks::new();
        (1..=schedule.nodes).for_each(|id| ground.trace(id, &clocks.wrap(&Part::Node(id).to_string())));
        let ground = Arc::new(ground);
        let plan = Plan {
            blueprint: define,
            checkpoint_interval_ms: 1_000,
            embargoed: true,
            ..Plan::with_nodes(schedule.nodes)
        };
        let rehearsal = Rehearsal::start_on(plan, ground.clone()).await;
        for node in &rehearsal.cluster.nodes {
            // Stations must find a restarted node again. In a namespace, it does not listen on the address they dial.
            let listens = read_address(&node.data).unwrap().public;
            node.configure(|config| config.listen.public = listens).unwrap();
        }
        let mut disks = BTreeMap::new();
        for part in full_disks.into_iter().filter(|part| !matches!(part, Part::Node(_))) {
            let folder = rehearsal.folder().join(part.to_string());
            std::fs::create_dir_all(&folder).unwrap();
            disks.entry(part).or_insert_with(|| SmallDisk::mount(&folder, SERVICE_DISK_MIB).unwrap());
        }
        Self {
            election: Election::prepare(&rehearsal, schedule.mishaps.replaced).await,
            idle_computer: None,
            operator_clock: clocks.wrap("operator"),
            services: BTreeMap::new(),
            disks,
            ground,
            rehearsal,
            clocks,
            links,
            health: Health::new(schedule.nodes),
            amended_size: 0,
            proxies: Vec::new(),
            registry_ports: REGISTRIES.map(|instance| (instance, ReservedPort::new().unwrap())).into(),
        }
    }

    /// Seals the roll, starts the registry instances and the stations, and opens the polls.
    pub(super) async fn open_polls(&mut self) {
        self.appoint_holders().await;
        self.record("seal roll", Signers::Commission).await;
        let genesis = self.genesis_option();
        self.run_tamga(&format!("roll import roll.csv {genesis} {TAG_KEY_OPTIONS} --out roll")).await.ended_with(0);
        for instance in REGISTRIES {
            self.start_registry(instance).await;
        }
        for station in ALL_STATIONS {
            let part = Part::Station(station);
            let members = [0, 1, 2].map(|number| format!("--member member{number}=member-{station}-{number}.key"));
            let computer = self.start_computer(station, &part.to_string(), &members.join(" ")).await;
            self.services.insert(part, computer);
            self.open_pages(station).await.open_polls(list_total(station)).await;
        }
    }

    async fn start_registry(&mut self, instance: u32) {
        let part = Part::Registry(instance);
        self.election.issue_instance_key(self.rehearsal.folder(), instance);
        let sources = self.connect_to_nodes(part).await;
        let sources: Vec<String> = sources.values().map(|address| format!("http://{address}")).collect();
        let arguments = format!(
            "registry serve roll {} {TAG_KEY_OPTIONS} --key {part}.key --folder {part} --voters names.csv \
             --listen {} --admin 127.0.0.1:0 --requests-per-minute 6000",
            sources.join(" --follow "),
            self.registry_ports[&instance].address(),
        );
        let service = self.start_service(part, &part.to_string(), &arguments).await;
        self.services.insert(part, service);
    }

    /// Starts the station program with the folder and the key called `name`.
    pub(super) async fn start_computer(&mut self, station: u32, name: &str, more_options: &str) -> Service {
        let part = Part::Station(station);
        let mut device = format!("--folder {name} --key {name}.key --station {station}");
        if CONSTITUENCIES.contains(&station) {
            self.run_tamga(&format!("station card {device} --out {name}.card")).await.ended_with(0);
            let pack = format!(
                "registry pack lists.csv --names names.csv {} {TAG_KEY_OPTIONS} --key lists.key --card {name}.card \
                 --out {name}.pack",
                self.genesis_option()
            );
            self.run_tamga(&pack).await.ended_with(0);
            device = format!("{device} --pack {name}.pack");
        }

        let nodes = self.connect_to_nodes(part).await;
        let mut options: Vec<String> = nodes.iter().map(|(id, address)| format!("--node {id}={address}")).collect();
        for instance in REGISTRIES {
            let registry = Part::Registry(instance);
            let target = BTreeMap::from([(link_end(registry), self.registry_ports[&instance].address())]);
            let address = self.connect(part, &target).await[&link_end(registry)];
            let (_, pin) = self.services[&registry].announced("registry").split_once('#').unwrap();
            options.push(format!("--registry {address}#{pin}"));
        }
        // The stations prefer different nodes and instances, so that a fault in the first or the last affects somebody.
        if station != STATIONS[0] {
            options.reverse();
        }
        let source = nodes[&self.health.nodes[0]];
        let arguments = format!("station run http://{source} {device} {} {more_options}", options.join(" "));
        self.start_service(part, name, &arguments).await
    }

    /// Kills a service for good, and drops whatever it sent into a cut link.
    pub(super) async fn destroy(&mut self, part: Part) {
        self.services.remove(&part).unwrap().kill();
        self.proxies.retain(|(caller, _)| *caller != part);
    }

    /// Returns the address at which `caller` reaches each node.
    async fn connect_to_nodes(&mut self, caller: Part) -> BTreeMap<u32, SocketAddr> {
        let targets = self.health.nodes.iter().map(|&id| (id, self.rehearsal.public(id))).collect();
        self.connect(caller, &targets).await
    }

    async fn connect(&mut self, caller: Part, targets: &BTreeMap<u32, SocketAddr>) -> BTreeMap<u32, SocketAddr> {
        let proxies = Proxies::for_caller(link_end(caller), targets, &self.links).await.unwrap();
        let addresses = proxies.addresses().clone();
        self.proxies.push((caller, proxies));
        addresses
    }

    async fn start_service(&mut self, part: Part, name: &str, arguments: &str) -> Service {
        let clock = self.clocks.wrap(&part.to_string());
        let command = self.build_command(&clock, &tamga(), &format!("{arguments} {}", self.genesis_option()));
        Service::start(command, &self.rehearsal.folder().join(format!("{name}.log"))).await
    }

    /// Returns the command that runs a program in the rehearsal's folder, inside a clock's wrapper command.
    pub(super) fn build_command(&self, clock: &[String], program: &Path, arguments: &str) -> Program {
        let folder = self.rehearsal.folder();
        let wrapper = Program::new("env").in_folder(folder).env("XDG_CACHE_HOME", folder).args(clock);
        wrapper.arg(program).args(arguments.split_whitespace()).line("--json --lang en")
    }

    /// Runs a program to its end in the rehearsal's folder, on a clock that shows the right time.
    pub(super) async fn run_program(&self, program: &Path, arguments: &str) -> ProgramOutput {
        self.build_command(&self.operator_clock, program, arguments).within(WITHIN).run().await
    }

    pub(super) async fn run_tamga(&self, arguments: &str) -> ProgramOutput {
        self.run_program(&tamga(), arguments).await
    }

    pub(super) fn genesis_option(&self) -> String {
        format!("--genesis {}", self.rehearsal.world.trust.election_id())
    }

    pub(super) async fn open_pages(&self, station: u32) -> Clerk {
        Clerk::open(self.services[&Part::Station(station)].announced("address")).await
    }

    /// Returns the address of a registry instance's admin port.
    pub(super) fn registry_admin(&self, instance: u32) -> SocketAddr {
        self.services[&Part::Registry(instance)].announced("admin").parse().unwrap()
    }

    /// Returns the name and the log file of every program that has run, except the commands.
    pub(super) fn logs(&self) -> impl Iterator<Item = (String, PathBuf)> {
        let nodes = self.rehearsal.cluster.nodes.iter().map(|node| (Part::Node(node.id).to_string(), node.log.clone()));
        let files = std::fs::read_dir(self.rehearsal.folder()).into_iter().flatten().flatten();
        nodes.chain(
            files.filter_map(|file| Some((file.file_name().to_str()?.strip_suffix(".log")?.to_owned(), file.path()))),
        )
    }
}
