//! A round whose services are running: the registry, the enrolment service, the stations' desks, the consoles, and
//! everybody's pages.

use crate::cluster::{Cluster, connect};
use crate::enrolment::{Enrolment, keep_reporting};
use crate::founding::TAG_KEYS;
use crate::people::{CENTRE, DISTRICT, MEMBERS, OBSERVERS, ORGANISATIONS, OWN_STATION, SCANNER_STATION};
use crate::roles::Place;
use crate::station::{Station, device_key, folder_of, member_key_names, member_keys, unit_of};
use crate::vendor;
use crate::volunteer::Observers;
use crate::{Practice, StepResult, block_on, relay, retry};
use axum::Router;
use axum::response::{Html, IntoResponse as _, Redirect, Response};
use axum::routing::get;
use ed25519_dalek::SigningKey;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use tamga_commission::console::{Console, ConsolePlan};
use tamga_device::{DeviceOptions, PATIENCE};
use tamga_ledger::ids::Digest;
use tamga_message::ToMessage as _;
use tamga_platform::blocking::ThreadPool;
use tamga_platform::clock::SystemClock;
use tamga_platform::disk::{Disk as _, OsDisk};
use tamga_platform::entropy::{OsEntropy, random_bytes};
use tamga_registry::{OfflineVoterList, RegistryClient, StationCard, TlsIdentity, VoterListFile};
use tamga_station::pages::{SigningMember, SitePlan, StationPages};
use tamga_station::{Desk, DeskPlan};
use tamga_verify::source::{HttpSource, Source};
use tamga_web::{LocalServer, ServerHandle, hand_over, url};
use tamga_words::Language;
use tokio::net::TcpListener;
use tokio::task::JoinSet;

/// The file in a station's folder from which its devices read their token.
pub(crate) const TOKEN_FILE: &str = "device.token";
/// The court bundle's name in the round's folder.
pub(crate) const COURT_FILE: &str = "court.tamga";

/// A party's console, and the start address of its pages.
pub(crate) struct Office {
    pub(crate) console: Arc<Console>,
    address: String,
}

/// The addresses through which a station reaches the nodes, the registry and the enrolment service.
#[derive(Clone)]
struct Connections {
    nodes: [SocketAddr; 4],
    registry: SocketAddr,
    registry_key: Digest,
    enrolment: SocketAddr,
}

pub(crate) struct Round {
    pub(crate) cluster: Cluster,
    pub(crate) own_station: Station,
    pub(crate) other_stations: Vec<Station>,
    pub(crate) offices: BTreeMap<&'static str, Office>,
    pub(crate) observers: Observers,
    /// The address of the scanner station's device API, and its token.
    pub(crate) vendor_api: String,
    pub(crate) vendor_token: String,
    /// How often the person's audit board has been given a unit. The board's program reads the ledger when it starts,
    /// so each assignment gets a new one. The earlier ones keep serving their tabs.
    pub(crate) board_assignments: AtomicU32,
    station_address: String,
    /// The address at which the latest court report is served.
    court_address: SocketAddr,
    /// The latest court report. The lock is held while it is rebuilt.
    court_report: Arc<tokio::sync::Mutex<String>>,
    /// The servers and background loops, which end when the round is dropped.
    _tasks: Mutex<JoinSet<()>>,
}

impl Round {
    /// Starts the services of a round whose nodes are running.
    pub(crate) fn start(cluster: Cluster, practice: &Arc<Practice>) -> StepResult<Self> {
        let mut tasks = JoinSet::new();
        cluster.state()?;
        let (direct, enrolment) = start_services(&cluster)?;
        let mut relayed = direct.clone();
        for address in relayed.nodes.iter_mut().chain([&mut relayed.registry, &mut relayed.enrolment]) {
            let (relay, serve) = block_on(relay::bind(vec![*address], practice.is_cut.subscribe()))?;
            tasks.spawn(serve);
            *address = relay;
        }
        let own_station = open_station(&cluster, &enrolment, OWN_STATION, &direct, &relayed, &mut tasks)?;
        let others = cluster.kind.stations().filter(|number| *number != OWN_STATION);
        let others = others.map(|number| open_station(&cluster, &enrolment, number, &direct, &direct, &mut tasks));
        let other_stations: Vec<Station> = others.collect::<StepResult<_>>()?;
        let station_server = start_server(&mut tasks)?;
        open_pages(&cluster, &own_station, &new_token())?.mount(&station_server, Router::new());
        let scanner_station = other_stations.iter().find(|station| station.number() == SCANNER_STATION);
        let vendor_token = new_token();
        let vendor_pages = open_pages(&cluster, scanner_station.ok_or("no station has a scanner")?, &vendor_token)?;
        let vendor_server = start_server(&mut tasks)?;
        vendor_server.mount_with_api(Router::new(), vendor::wrap_api(vendor_pages.device_api(), practice));
        let mut offices = BTreeMap::new();
        for party in ORGANISATIONS.into_iter().chain([DISTRICT]) {
            offices.insert(party, open_office(&cluster, &enrolment, party, &mut tasks)?);
        }
        let court_report = Arc::default();
        let court_address = serve_report(Arc::clone(&court_report), &mut tasks)?;
        Ok(Self {
            cluster,
            own_station,
            other_stations,
            offices,
            observers: Observers::default(),
            vendor_api: vendor_server.device_address(),
            vendor_token,
            board_assignments: AtomicU32::new(0),
            station_address: station_server.address(),
            court_address,
            court_report,
            _tasks: Mutex::new(tasks),
        })
    }

    pub(crate) fn stations(&self) -> impl Iterator<Item = &Station> {
        std::iter::once(&self.own_station).chain(&self.other_stations)
    }

    pub(crate) fn station(&self, number: u32) -> Option<&Station> {
        self.stations().find(|station| station.number() == number)
    }

    /// Returns the response that sends a browser to `path` on the pages of `place`. Starts their program if necessary.
    pub(crate) fn visit(&self, place: Place, path: &str, language: Language) -> StepResult<Response> {
        let shell = &self.cluster.shell;
        let site = self.cluster.founded.url();
        let ledger = &self.cluster.url;
        let path = url(language, path);
        let address = match place {
            Place::Site => return Ok(Redirect::to(&format!("{site}{path}")).into_response()),
            Place::CourtReport => {
                self.write_court_files()?;
                return Ok(Redirect::to(&format!("http://{}/", self.court_address)).into_response());
            }
            Place::Inbox(role) => return Ok(Redirect::to(&self.observers.link(&self.cluster, role)?).into_response()),
            Place::Station => self.station_address.clone(),
            Place::Console(party) => self.offices.get(party).ok_or("no such console")?.address.clone(),
            Place::Holder => {
                let line = format!("tamga holders serve {ledger} --folder holder-{OBSERVERS} --no-browser");
                shell.serve("holder", &line, "address")?
            }
            Place::AuditBoard => {
                let name = format!("board-{}", self.board_assignments.load(Ordering::Relaxed));
                shell.serve(&name, &format!("tamga paper-audit board {ledger} --folder board"), "address")?
            }
        };
        Ok(hand_over(&address, &path).ok_or("the program printed an unknown kind of address")?)
    }

    /// Exports the scanner station's records for a court, verifies that file, and keeps the report.
    pub(crate) fn write_court_files(&self) -> StepResult {
        let cluster = &self.cluster;
        let mut report = self.court_report.blocking_lock();
        cluster.run(|tasks| {
            tasks.bundle_station(SCANNER_STATION, cluster.path(COURT_FILE))?;
            tasks.verify_file(cluster.path(COURT_FILE), Some(cluster.path("court.html")))
        })?;
        *report = std::fs::read_to_string(cluster.path("court.html"))?;
        Ok(())
    }
}

fn new_token() -> String {
    hex::encode(random_bytes::<32>(&OsEntropy))
}

fn start_server(tasks: &mut JoinSet<()>) -> StepResult<ServerHandle> {
    let server = block_on(LocalServer::bind(0, new_token(), Language::En))?;
    let handle = server.handle();
    tasks.spawn(async move { drop(server.serve().await) });
    Ok(handle)
}

/// Starts the registry and the enrolment service.
fn start_services(cluster: &Cluster) -> StepResult<(Connections, Enrolment)> {
    let files = "--key ../keys/registry/record.key --voters voters.csv --folder registry";
    let ledger = &cluster.url;
    let line = format!("tamga registry serve roll {ledger} {files} {TAG_KEYS} --requests-per-minute 600");
    let registry = cluster.shell.serve("registry", &line, "registry")?;
    let (address, key) = registry.split_once('#').ok_or("the registry printed no key")?;
    let registry_key = serde_json::from_value(key.into())?;
    let enrolment = Enrolment::start(cluster, Some(&cluster.shell.serve("registry", &line, "enrolment")?))?;
    enrolment.send_requests(cluster)?;
    let nodes = cluster.founded.addresses();
    Ok((Connections { nodes, registry: address.parse()?, registry_key, enrolment: enrolment.address }, enrolment))
}

/// Opens a station's desk, which uses the `daily` connections. Its voter list is downloaded through the `direct` ones,
/// so that the station also starts while its connection is cut.
fn open_station(
    cluster: &Cluster,
    enrolment: &Enrolment,
    number: u32,
    direct: &Connections,
    daily: &Connections,
    tasks: &mut JoinSet<()>,
) -> StepResult<Station> {
    let election = cluster.founded.election;
    let folder = folder_of(cluster, number);
    let key = device_key(&cluster.keys, number)?;
    let identity = TlsIdentity::open(&OsDisk, &folder)?;
    let connect_registry = |connections: &Connections, key: &SigningKey| {
        let client = RegistryClient::new(&connections.registry.to_string(), connections.registry_key, &identity);
        client.map(|client| client.with_signing_key(election, key.clone(), Arc::new(SystemClock)))
    };
    let registry = connect_registry(direct, &key)?;
    let card = StationCard::make(unit_of(number), &key, identity.spki_sha256());
    let list = retry(|| Ok(block_on(registry.download_voter_list(&card))?.ok_or("the registry has no voter list")?))?;
    let list =
        OfflineVoterList::open(VoterListFile::from_bytes(&list, &election)?.encrypted(), &key, &election, number)?;
    let plan = DeskPlan {
        unit: unit_of(number),
        definition: cluster.last_state().definition().as_ref().clone(),
        client: connect(&cluster.trust, &daily.nodes, PATIENCE)?,
        attestor: Some(Arc::new(connect_registry(daily, &key)?)),
        key: key.clone(),
        pack: Some(list),
        disk: Arc::new(OsDisk),
        clock: Arc::new(SystemClock),
        entropy: Arc::new(OsEntropy),
    };
    let desk = Arc::new(Desk::open(&folder, plan)?);
    let delivering = Arc::clone(&desk);
    tasks.spawn(async move { delivering.keep_delivering().await });
    let service = enrolment.connect_station(number, daily.enrolment)?;
    tasks.spawn(keep_reporting(Arc::clone(&desk), service, election, key));
    Ok(Station { kind: cluster.kind, desk, members: member_keys(&cluster.keys, number)? })
}

/// Creates a station's pages, and saves its devices' token where a real station does.
fn open_pages(cluster: &Cluster, station: &Station, device_token: &str) -> StepResult<StationPages> {
    OsDisk.replace(&folder_of(cluster, station.number()).join(TOKEN_FILE), device_token.as_bytes())?;
    let members = MEMBERS.lines().zip(member_key_names(station.number()));
    let members = members.map(|(name, key)| SigningMember { name: name.to_owned(), key: cluster.keys.file_of(&key) });
    Ok(StationPages::new(SitePlan {
        desk: Arc::clone(&station.desk),
        members: members.collect(),
        quorum: cluster.trust.election().member_quorum as usize,
        disk: Arc::new(OsDisk),
        language: Language::En,
        site: Some(cluster.founded.url()),
        browser_token: String::new(),
        device_token: device_token.to_owned(),
        rehearsal: true,
    }))
}

fn open_office(cluster: &Cluster, enrolment: &Enrolment, party: &str, tasks: &mut JoinSet<()>) -> StepResult<Office> {
    let nodes = cluster.founded.addresses();
    let console = Console::open(ConsolePlan {
        cache_key: None,
        election: cluster.founded.election,
        source: Box::new(HttpSource::new(&cluster.url)?),
        connect: Box::new(move |trust| {
            connect(trust, &nodes, DeviceOptions::default()).map_err(|error| error.to_message())
        }),
        service: Some(enrolment.connect_console(cluster, party)?),
        keys: vec![cluster.keys.read_file(party)?],
        folder: cluster.shell.folder.join(format!("console-{party}")),
        disk: Arc::new(OsDisk),
        clock: Arc::new(SystemClock),
        entropy: Arc::new(OsEntropy),
        blocking: Arc::new(ThreadPool),
    })?;
    if party == CENTRE {
        let open = |address| Ok(Arc::new(HttpSource::new(&format!("http://{address}"))?) as Arc<dyn Source>);
        console.watch_nodes(nodes.into_iter().map(open).collect::<StepResult<_>>()?);
    }
    let server = start_server(tasks)?;
    server.mount(console.pages());
    let running = Arc::clone(&console);
    tasks.spawn(async move { match running.run().await {} });
    Ok(Office { console, address: server.address() })
}

/// Serves the court report, which holds only public records. It needs a server of its own because its styles are
/// inline, which the other pages' security policy forbids.
fn serve_report(report: Arc<tokio::sync::Mutex<String>>, tasks: &mut JoinSet<()>) -> StepResult<SocketAddr> {
    let listener = block_on(TcpListener::bind((Ipv4Addr::LOCALHOST, 0)))?;
    let address = listener.local_addr()?;
    let routes = Router::new().route("/", get(move || async move { Html(report.lock().await.clone()) }));
    tasks.spawn(async move { drop(axum::serve(listener, routes).await) });
    Ok(address)
}
