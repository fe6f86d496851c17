//! The time to enrol a country, and to load its board.
//!
//! ```sh
//! cargo build --release --bin tamga --bin tamga-node
//! cargo bench --package tamga-commission --bench enrolment
//! ```
//!
//! | variable | default | |
//! |---|---|---|
//! | `TAMGA_BENCH_STATIONS` | 2,619 | stations, in 54 districts |
//! | `TAMGA_BENCH_MEMBERS` | 11 | members of each station |
//! | `TAMGA_BENCH_PROGRAMS` | this build's target folder | the folder that has `tamga` and `tamga-node` |
//!
//! # Method
//! Three nodes and `tamga enrolment serve` run as separate processes, over loopback, with their data in `TMPDIR`. The
//! keys are generated beforehand, and are not encrypted: choosing and hashing passphrases happens on the stations' own
//! computers. The clock then runs through these steps:
//!
//! 1. `tamga enrolment import` and `sheets`.
//! 2. Each station parses its code, fetches and verifies the election, proves possession of its keys and sends its
//!    request. It uses the client of `tamga station`, with a new TLS connection for each call. 16 work at once.
//! 3. `tamga enrolment approve` with every form code: two organisations sign, and the nodes judge each record.
//! 4. Each station polls until it has verified the receipts of all its keys, and sends a heartbeat.
//!
//! The offline voter lists are not part of it. *board* is the slowest of five rounds of fetching every station's state
//! from the service and rendering the console's board. Any wrong or missing answer ends the benchmark.

#![allow(clippy::unwrap_used, missing_docs, reason = "a measurement")]

use ed25519_dalek::SigningKey;
use serde_json::Value;
use std::fmt::Write as _;
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tamga_commission::console::render_board;
use tamga_commission::service::{DayStage, EnrolmentState, Heartbeat, ServiceClient, Sheet};
use tamga_enrolment::{
    EnrolmentCode, EnrolmentRequest, Poll, Progress, RequestedMember, ServiceConnection, SignedMessage,
    VerifiedElection,
};
use tamga_ledger::ids::Digest;
use tamga_ledger::record::UnitId;
use tamga_ledger::sign::public_key;
use tamga_registry::StationCard;
use tamga_verify::source::{HttpSource, Source};
use tamga_verify::verify::Follower;
use tamga_words::Language;
use tokio::task::JoinSet;

const ORGANISATIONS: [&str; 3] = ["cec", "university", "observers"];
const DISTRICTS: u32 = 54;
const CONCURRENT_STATIONS: usize = 16;
const ACCESS: &str = "--access enrolment/central.access";

/// The running programs, which end when this is dropped.
struct Installation {
    programs: PathBuf,
    /// The URL of the first node.
    node: String,
    children: Vec<Child>,
    folder: tempfile::TempDir,
}

impl Drop for Installation {
    fn drop(&mut self) {
        for child in &mut self.children {
            let _ = child.kill().and_then(|()| child.wait());
        }
    }
}

impl Installation {
    fn command(&self, line: &str) -> Command {
        let mut words = line.split(' ');
        let mut command = Command::new(self.programs.join(words.next().unwrap()));
        let folder = self.folder.path();
        command.args(words).current_dir(folder).env("XDG_CONFIG_HOME", folder).env("XDG_CACHE_HOME", folder);
        command.env("LANG", "C").stdin(Stdio::null());
        command
    }

    fn run(&self, line: &str) -> String {
        let ran = self.command(line).output().unwrap();
        let printed = String::from_utf8(ran.stdout).unwrap();
        assert!(ran.status.success(), "{line}: {printed}{}", String::from_utf8_lossy(&ran.stderr));
        printed
    }

    fn start(&mut self, line: &str, stdout: Stdio) -> &mut Child {
        let child = self.command(line).stdout(stdout).stderr(Stdio::null()).spawn().unwrap();
        self.children.push(child);
        self.children.last_mut().unwrap()
    }

    fn write(&self, name: &str, text: &str) {
        let path = self.folder.path().join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
    }

    fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.folder.path().join(name)).unwrap()
    }

    /// Founds the election on three nodes, pins it as `kg`, and starts the service.
    fn start_election(&mut self, stations: u32, members: u32) {
        self.run("tamga-node init --rehearsal");
        let sockets: Vec<_> = (0..9).map(|_| TcpListener::bind("127.0.0.1:0").unwrap()).collect();
        let addresses: Vec<_> = sockets.iter().map(|socket| socket.local_addr().unwrap().to_string()).collect();
        for name in ORGANISATIONS {
            let mut text = self.read(&format!("{name}/node.toml"));
            for (index, address) in addresses.iter().enumerate() {
                text = text.replace(&format!("127.0.0.1:{}00{}", 7 + index / 3, 1 + index % 3), address);
            }
            self.write(&format!("{name}/node.toml"), &text);
        }
        self.write("founding/election/election.toml", &election_file(stations, members));
        let drafted = self.run("tamga ceremony draft founding");
        let is_digest = |line: &String| line.len() == 64 && line.bytes().all(|digit| digit.is_ascii_hexdigit());
        let id = drafted.lines().map(|line| line.replace(' ', "")).find(is_digest).unwrap();
        let keys = ORGANISATIONS.map(|name| format!("{name}/organisation/record.key"));
        self.run(&format!("tamga ceremony sign founding --id {id} --key {}", keys.join(" ")));
        drop(sockets);
        for name in ORGANISATIONS {
            self.start(&format!("tamga-node run --config {name}/node.toml"), Stdio::null());
        }
        self.node = format!("https://{}", addresses[3]);
        let deadline = Instant::now() + Duration::from_secs(120);
        for node in &addresses[3..6] {
            let checkpoint = format!("tamga checkpoint https://{node} --genesis {id}");
            while !self.command(&checkpoint).output().unwrap().status.success() {
                assert!(Instant::now() < deadline, "the node at {node} has not started");
                std::thread::sleep(Duration::from_millis(500));
            }
        }
        self.run(&format!("tamga trust add kg {id} https://{}", addresses[3..6].join(" https://")));
        self.run(&format!("tamga election submit kg founding/election --key {} --records definition", keys[0]));
        let service = self.start("tamga --json enrolment serve kg --folder enrolment", Stdio::piped());
        let mut printed = serde_json::Deserializer::from_reader(service.stdout.as_mut().unwrap()).into_iter::<Value>();
        let first = printed.next().unwrap().unwrap();
        assert_eq!(first["outcome"], "serving", "{first}");
    }
}

fn election_file(stations: u32, members: u32) -> String {
    let title = |text: &str| format!("{{ ky = \"{text}\", ru = \"{text}\", en = \"{text}\" }}");
    let candidate = |position| {
        format!(
            "{{ position = {position}, name = {{ ky = \"N {position}\", ru = \"N {position}\" }}, sex = \"man\", registration = {position} }}"
        )
    };
    let mut text = include_str!("enrolment.toml").replace("[rules]", &format!("[rules]\nseats = {members}"));
    let country = title("Kyrgyz Republic");
    writeln!(text, "[[constituency]]\nnumber = 1\nseats = 1\ntitle = {country}").unwrap();
    writeln!(text, "candidate = [{}, {}]\n[[territory]]\nnumber = 1\ntitle = {country}", candidate(1), candidate(2))
        .unwrap();
    for district in 2..2 + DISTRICTS.min(stations) {
        writeln!(
            text,
            "[[territory]]\nnumber = {district}\nregion = 1\ntitle = {}",
            title(&format!("District {district}"))
        )
        .unwrap();
    }
    for station in 1..=stations {
        let district = 2 + (station - 1) % DISTRICTS;
        writeln!(
            text,
            "[[stations]]\nnumber = {station}\nkind = \"ordinary\"\nconstituency = 1\nterritory = {district}"
        )
        .unwrap();
        writeln!(text, "title = \"Средняя школа № {station}\"").unwrap();
    }
    text
}

fn member_table(stations: u32, members: u32) -> String {
    let mut text = "station,name,role,phone\n".to_owned();
    for (station, member) in (1..=stations).flat_map(|station| (0..members).map(move |member| (station, member))) {
        let role = ["председатель", "секретарь"].get(member as usize).unwrap_or(&"член комиссии");
        writeln!(text, "{station},Абдыкадырова Айгүл Бековна {station}-{member},{role},+996 555 {station:06}").unwrap();
    }
    text
}

/// A station's computer. Its first key is the device's.
struct Computer {
    sheet: Sheet,
    keys: Vec<SigningKey>,
}

impl Computer {
    fn connect(&self) -> (UnitId, EnrolmentCode, ServiceConnection) {
        let code = EnrolmentCode::parse(&self.sheet.code, self.sheet.station).unwrap();
        let connection = ServiceConnection::with_code(&self.sheet.address, &code).unwrap();
        (UnitId { station: self.sheet.station, unit: 1 }, code, connection)
    }

    /// Sends the request. Returns the form code, and the election if this is station 1.
    async fn request(self: Arc<Self>) -> (String, Option<VerifiedElection>) {
        let (unit, code, service) = self.connect();
        let id = &self.sheet.genesis;
        let welcome = service.hello(unit, &code).await.unwrap();
        let election = welcome.election.verify(id).unwrap();
        let members = welcome.seats.into_iter().zip(&self.keys[1..]);
        let members = members.map(|(seat, key)| RequestedMember::new(seat, key, id, unit)).collect();
        let device = &self.keys[0];
        let request =
            EnrolmentRequest::new(id, &code, device, StationCard::make(unit, device, Digest([0; 32])), members, 1);
        service.enrol(SignedMessage::new(&request, id, device)).await.unwrap();
        (request.form_code(id).to_string(), (unit.station == 1).then_some(election))
    }

    async fn await_registration(self: Arc<Self>, election: Arc<VerifiedElection>) {
        let (unit, _, service) = self.connect();
        let heartbeat = Heartbeat { stage: DayStage::NotOpened, is_offline: false, not_sent: 0, has_voter_list: false };
        let poll = Poll {
            unit,
            revision: 1,
            heartbeat: Some(heartbeat),
            wants_answer: true,
            wants_election: false,
            known_answer: None,
        };
        let poll = SignedMessage::new(&poll, &self.sheet.genesis, &self.keys[0]);
        for _ in 0..300 {
            if let Progress::Registered(Some(answer)) = service.poll(poll.clone()).await.unwrap() {
                let proven = answer.verify(&election).unwrap();
                return assert!(self.keys.iter().all(|key| proven.all.contains(&public_key(key))), "{unit:?}");
            }
            tokio::time::sleep(Duration::from_secs(2)).await;
        }
        panic!("station {unit:?} was not registered");
    }
}

/// Runs the stations' tasks, [`CONCURRENT_STATIONS`] at a time.
async fn run_all<T: Send + 'static>(tasks: impl Iterator<Item = impl Future<Output = T> + Send + 'static>) -> Vec<T> {
    let mut running = JoinSet::new();
    let mut results = Vec::new();
    for task in tasks {
        if running.len() == CONCURRENT_STATIONS {
            results.push(running.join_next().await.unwrap().unwrap());
        }
        running.spawn(task);
    }
    results.extend(running.join_all().await);
    results
}

fn read_size(variable: &str, default: u32) -> u32 {
    std::env::var(variable).map_or(default, |value| value.parse().unwrap())
}

#[tokio::main]
async fn main() {
    let stations = read_size("TAMGA_BENCH_STATIONS", 2_619);
    let members = read_size("TAMGA_BENCH_MEMBERS", 11);
    let own_folder = || std::env::current_exe().unwrap().ancestors().nth(5).map(Path::to_owned).unwrap();
    let programs = std::env::var_os("TAMGA_BENCH_PROGRAMS").map_or_else(own_folder, PathBuf::from);
    let mut installation =
        Installation { programs, node: String::new(), children: Vec::new(), folder: tempfile::tempdir().unwrap() };
    installation.start_election(stations, members);
    installation.write("members.csv", &member_table(stations, members));
    let generate = |station: u32| (0..=members).map(|index| tamga_test_election::key(station * 100 + index)).collect();
    let keys: Vec<Vec<SigningKey>> = (1..=stations).map(generate).collect();

    println!("{stations} stations with {members} members each");
    let started = Instant::now();
    let mut step_started = started;
    let mut report = |step: &str| {
        println!("{step:<12}{:>8.1} s", step_started.elapsed().as_secs_f64());
        step_started = Instant::now();
    };
    installation.run(&format!("tamga enrolment import members.csv {ACCESS}"));
    let printed = installation.run(&format!("tamga --json enrolment sheets --out sheets.html {ACCESS}"));
    let sheets: Vec<Sheet> =
        serde_json::from_value(serde_json::from_str::<Value>(&printed).unwrap()["sheets"].take()).unwrap();
    let computers: Vec<_> =
        sheets.into_iter().zip(keys).map(|(sheet, keys)| Arc::new(Computer { sheet, keys })).collect();
    report("sheets");
    let (form_codes, elections): (Vec<_>, Vec<_>) =
        run_all(computers.iter().cloned().map(Computer::request)).await.into_iter().unzip();
    report("requests");
    installation.write("forms.txt", &form_codes.join("\n"));
    let signers = "--key cec/organisation/record.key --key university/organisation/record.key";
    let approved = installation.run(&format!("tamga enrolment approve kg --forms forms.txt {signers} {ACCESS}"));
    report("approval");
    // Every station has verified the same election, so one copy serves for all.
    let election = Arc::new(elections.into_iter().flatten().next().unwrap());
    run_all(computers.iter().cloned().map(|computer| computer.await_registration(Arc::clone(&election)))).await;
    report("receipts");
    println!("{:<12}{:>8.1} s (goal: 600 s). {}", "total", started.elapsed().as_secs_f64(), approved.trim());
    time_board(&installation, stations).await;
}

async fn time_board(installation: &Installation, stations: u32) {
    let client = ServiceClient::from_access_file(installation.read("enrolment/central.access").as_bytes()).unwrap();
    let source = HttpSource::new(&installation.node).unwrap();
    let audited = Follower::new(*client.election()).catch_up([&source as &dyn Source], |_, _| {}).unwrap();
    let mut slowest = Duration::ZERO;
    for _ in 0..5 {
        let started = Instant::now();
        let board = client.board().await.unwrap();
        let page = render_board(audited.state(), &board, Language::Ru);
        slowest = slowest.max(started.elapsed());
        assert!(page.matches("<tr").count() >= stations as usize);
        let working =
            board.stations.iter().filter(|row| row.state == EnrolmentState::Enrolled && row.contact.is_some());
        assert_eq!(working.count(), stations as usize);
    }
    println!("{:<12}{:>8.3} s (goal: 1 s)", "board", slowest.as_secs_f64());
}
