//! Starts the drill's nodes, registry instances and stations, each with its own clock and network links.

use super::clerk::Clerk;
use super::election::{Election, TAG_KEY_OPTIONS};
use super::schedule::{Fault, Health, ORDINARY_VOTERS, Part, REGISTRIES, STATIONS, Schedule};
use super::service::Service;
use crate::faults::clocks::Clocks;
use crate::faults::directory::read_address;
use crate::faults::ground::FaultyGround;
use crate::faults::links::Links;
use crate::faults::proxy::Proxies;
use crate::faults::small_disk::SmallDisk;
use crate::program::{ProgramOutput, run, tamga};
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
const LINK_ENDS: u32 = 10;

/// Every process of a drill, and the means to break it. The fields are dropped in order, so processes end before their
/// disks and folders are removed.
#[derive(Debug)]
pub(super) struct Machines {
    pub(super) services: BTreeMap<Part, Service>,
    /// The file systems of the services whose disk will be filled.
    pub(super) disks: BTreeMap<Part, SmallDisk>,
    pub(super) ground: Arc<FaultyGround>,
    pub(super) rehearsal: Rehearsal,
    pub(super) clocks: Clocks,
    pub(super) links: Links,
    pub(super) election: Election,
    pub(super) health: Health,
    /// The size of the ledger after the last amendment of the roll.
    pub(super) amended_size: u64,
    proxies: Vec<Proxies>,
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
        heartbeat_ms: Some(300),
        election_ms_min: Some(1_500),
        election_ms_max: Some(3_000),
        raft_segment_bytes: Some(1 << 20),
        disk_reserve_bytes: Some(8 << 20),
        ledger_reserve_bytes: Some(8 << 20),
        ..CoreTuning::default()
    }
}

impl Machines {
    /// Starts the nodes, and prepares an election under rules version 5. Network namespaces and small disks
    /// are only set up if the schedule needs them.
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
        let plan = Plan { rules: 5, embargoed: true, ..Plan::with_nodes(schedule.nodes) };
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
            election: Election::prepare(&rehearsal).await,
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

    /// Starts the registry instances and the stations, and opens the polls.
    pub(super) async fn open_polls(&mut self) {
        let genesis = self.genesis_option();
        self.run_tamga(&format!("roll import roll.csv {genesis} {TAG_KEY_OPTIONS} --out roll")).await.ended_with(0);
        for instance in REGISTRIES {
            self.start_registry(instance).await;
        }
        for station in STATIONS {
            self.start_station(station).await;
            self.open_pages(station).await.open_polls(ORDINARY_VOTERS.end).await;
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
        self.start_service(part, &arguments).await;
    }

    async fn start_station(&mut self, station: u32) {
        let part = Part::Station(station);
        let device = format!("--folder {part} --key device-{station}.key --station {station}");
        self.run_tamga(&format!("station card {device} --out {part}.card")).await.ended_with(0);
        let pack = format!(
            "registry pack lists.csv --names names.csv {} {TAG_KEY_OPTIONS} --key lists.key --card {part}.card \
             --out {part}.pack",
            self.genesis_option()
        );
        self.run_tamga(&pack).await.ended_with(0);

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
        options.extend((0..3).map(|number| format!("--member member{number}=member-{station}-{number}.key")));
        let arguments = format!("station run http://{} {device} --pack {part}.pack {}", nodes[&1], options.join(" "));
        self.start_service(part, &arguments).await;
    }

    /// Returns the address at which `caller` reaches each node.
    async fn connect_to_nodes(&mut self, caller: Part) -> BTreeMap<u32, SocketAddr> {
        let targets = self.rehearsal.ids().map(|id| (id, self.rehearsal.public(id))).collect();
        self.connect(caller, &targets).await
    }

    async fn connect(&mut self, caller: Part, targets: &BTreeMap<u32, SocketAddr>) -> BTreeMap<u32, SocketAddr> {
        let proxies = Proxies::for_caller(link_end(caller), targets, &self.links).await.unwrap();
        let addresses = proxies.addresses().clone();
        self.proxies.push(proxies);
        addresses
    }

    async fn start_service(&mut self, part: Part, arguments: &str) {
        let arguments = format!("{arguments} {}", self.genesis_option());
        let command = self.build_command(&part.to_string(), &tamga(), &arguments);
        let log = self.rehearsal.folder().join(format!("{part}.log"));
        self.services.entry(part).or_insert(Service::new(command, &log)).restart().await;
    }

    /// Returns the command that runs a program in the rehearsal's folder, on the clock called `clock`.
    fn build_command(&mut self, clock: &str, program: &Path, arguments: &str) -> Vec<String> {
        let mut command = vec!["env".to_owned(), "-C".to_owned(), self.rehearsal.folder().display().to_string()];
        command.extend(self.clocks.wrap(clock));
        command.push(program.display().to_string());
        command.extend(arguments.split_whitespace().chain(["--json", "--lang", "en"]).map(str::to_owned));
        command
    }

    /// Runs a program to its end in the rehearsal's folder, on a clock that shows the right time.
    pub(super) async fn run_program(&mut self, program: &Path, arguments: &str) -> ProgramOutput {
        let command = self.build_command("operator", program, arguments);
        let arguments: Vec<&str> = command[1..].iter().map(String::as_str).collect();
        run(PathBuf::from(&command[0]), &arguments).await
    }

    pub(super) async fn run_tamga(&mut self, arguments: &str) -> ProgramOutput {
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

    /// Returns the log file of every part.
    pub(super) fn logs(&self) -> impl Iterator<Item = (Part, &Path)> {
        let nodes = self.rehearsal.cluster.nodes.iter().map(|node| (Part::Node(node.id), node.log.as_path()));
        nodes.chain(self.services.iter().map(|(part, service)| (*part, service.log.as_path())))
    }
}
