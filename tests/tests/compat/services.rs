//! Restarts a whole rehearsal that commit b40eb4a ran under rules version 4: its nodes, an enrolled station, holders,
//! the registry, the enrolment service and a console. `tests/compat/README.md` says where the rehearsal stopped.

use std::fs;
use std::net::{SocketAddr, TcpListener};
use std::path::{Path, PathBuf};
use std::process::Stdio;

use serde_json::{Value, json};
use tamga_tests::http::{self, Answer};
use tamga_tests::program::{tamga, tamga_node};
use tamga_tests::wait::until;
use tempfile::TempDir;
use tokio::process::{Child, Command};

use super::{folders, text, unpack};

const FOLDER: &str = "services-b40eb4a";
/// The loopback address that the stored files name. No other test uses it.
const HOST: &str = "127.56.0.1";
const NODES: [u16; 4] = [1, 2, 3, 4];

/// The unpacked folders, and the programs that run on them.
struct Site {
    /// Declared first, so that the programs are killed before their folder and their ports are released.
    programs: Vec<Child>,
    folder: TempDir,
    facts: Value,
    _ports_lock: TcpListener,
}

impl Site {
    async fn unpack() -> Self {
        // The stored addresses are fixed, so a run in another checkout must finish first.
        let ports_lock = until("the fixed ports", async || TcpListener::bind((HOST, 24_000))).await;
        let folder = tempfile::tempdir().unwrap();
        unpack(&folders().join(FOLDER), folder.path());
        let facts = serde_json::from_slice(&fs::read(folders().join(FOLDER).join("facts.json")).unwrap()).unwrap();
        Self { programs: Vec::new(), folder, facts, _ports_lock: ports_lock }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    fn command(&self, program: &Path, arguments: &str) -> Command {
        let mut command = Command::new(program);
        command.args(arguments.split_whitespace()).current_dir(self.folder.path()).stdin(Stdio::null());
        command.env("XDG_CONFIG_HOME", self.path("config")).env("XDG_CACHE_HOME", self.path("cache"));
        command.env("TAMGA_LANG", "en").kill_on_drop(true);
        command
    }

    /// Runs `tamga`, which must succeed, and returns its standard output.
    async fn run(&self, arguments: &str) -> String {
        let output = self.command(&tamga(), arguments).output().await.unwrap();
        let printed = String::from_utf8(output.stdout).unwrap();
        assert!(output.status.success(), "tamga {arguments}: {printed}{}", String::from_utf8_lossy(&output.stderr));
        printed
    }

    /// Starts a program, and returns the path of its log.
    fn start(&mut self, program: &Path, arguments: &str) -> PathBuf {
        let path = self.path(&format!("program-{}.log", self.programs.len()));
        let log = fs::File::create(&path).unwrap();
        let child = self.command(program, arguments).stdout(log.try_clone().unwrap()).stderr(log).spawn().unwrap();
        self.programs.push(child);
        path
    }

    /// Starts `tamga`, and returns the first word of its output that contains `marker`.
    async fn serve(&mut self, arguments: &str, marker: &str) -> String {
        let log = self.start(&tamga(), arguments);
        until(arguments, async || {
            let printed = fs::read_to_string(&log).unwrap();
            let lines = printed.rsplit_once('\n').map_or("", |(complete, _)| complete);
            lines.split_whitespace().find(|word| word.contains(marker)).map(str::to_owned).ok_or(printed)
        })
        .await
    }

    async fn open_pages(&mut self, arguments: &str) -> Pages {
        let url = self.serve(&format!("{arguments} --no-browser"), "?start=").await;
        let (address, query) = url.trim_start_matches("http://").split_once('/').unwrap();
        let address = address.parse().unwrap();
        let answer = http::get(address, &format!("/{query}")).await.unwrap();
        let cookie = answer.header("set-cookie").unwrap().split(';').next().unwrap().to_owned();
        Pages { address, cookie }
    }
}

/// A browser's session with a station or a console.
struct Pages {
    address: SocketAddr,
    cookie: String,
}

impl Pages {
    async fn get(&self, path: &str) -> Answer {
        http::ask(self.address, "GET", path, &[("Cookie", &self.cookie)]).await.unwrap()
    }

    async fn post(&self, path: &str, form: &str) {
        let Self { address, cookie } = self;
        let request = format!(
            "POST {path} HTTP/1.1\r\nHost: {address}\r\nOrigin: http://{address}\r\nCookie: {cookie}\r\n\
             Content-Type: application/x-www-form-urlencoded\r\nContent-Length: {}\r\nConnection: close\r\n\r\n{form}",
            form.len()
        );
        let answer = http::exchange(*address, request.as_bytes()).await.unwrap();
        assert!(answer.starts_with(b"HTTP/1.1 303"), "{path}: {}", String::from_utf8_lossy(&answer));
    }

    async fn wait_for(&self, path: &str, part: &str) {
        until(part, async || {
            let page = self.get(path).await.text().to_owned();
            if page.contains(part) { Ok(()) } else { Err(page) }
        })
        .await;
    }
}

#[tokio::test]
async fn every_program_continues_from_the_folders_of_b40eb4a() {
    let mut site = Site::unpack().await;
    check_station(&mut site).await;
    check_nodes(&mut site).await;
    check_holders(&site).await;
    check_enrolment(&mut site).await;
    check_console(&mut site).await;
    site.run("audit small").await;
}

/// A member unlocks the station while no server runs. It still has its voters and its unsent record.
async fn check_station(site: &mut Site) {
    let pages = site.open_pages("station --folder station").await;
    let passphrase = text(&site.facts, "passphrase").replace(' ', "+");
    pages.post("/en/enrolment/unlock", &format!("member=1&passphrase={passphrase}")).await;
    let token = format!("Bearer {}", fs::read_to_string(site.path("station/device.token")).unwrap());
    let state = http::ask(pages.address, "GET", "/device/v1/state", &[("Authorization", &token)]).await.unwrap().json();
    assert_eq!(
        [&state["open"], &state["admitted"], &state["not_sent"]],
        [&json!(true), &json!(3), &json!(1)],
        "{state}"
    );
    site.programs.pop().unwrap().kill().await.unwrap();
}

/// The nodes form a cluster again, and each serves the history that was published before they stopped.
async fn check_nodes(site: &mut Site) {
    let logs = NODES.map(|node| site.start(&tamga_node(), &format!("run --config node-{node}/node.toml")));
    for (node, log) in NODES.into_iter().zip(logs) {
        let address = |base: u16| SocketAddr::new(HOST.parse().unwrap(), base + node);
        until("a ready node", async || match http::get(address(24_020), "/readyz").await {
            Ok(answer) if answer.status == 200 => Ok(()),
            other => Err(format!("{other:?}: {}", fs::read_to_string(&log).unwrap())),
        })
        .await;
        let note = http::found(address(24_010), &format!("/checkpoints/{}", site.facts["size"])).await;
        assert!(note.text().starts_with(text(&site.facts, "checkpoint")), "{note:?}");
    }
}

/// The third holder was absent, so it must fetch its stored shares from the nodes and decrypt them now.
async fn check_holders(site: &Site) {
    let verified: Value =
        serde_json::from_str(&site.run("--json holders verify small --folder holder-observers").await).unwrap();
    assert_eq!(verified, site.facts["verified_by_third_holder"]);
    let journal = fs::read(site.path("holder-cec/journal")).unwrap();
    // Station 1 has no protocol, so the command says that it is not finished.
    let release = site.command(&tamga(), "holders release small --folder holder-cec --yes --timeout 0").output().await;
    let release = release.unwrap();
    assert!(String::from_utf8_lossy(&release.stdout).contains("Constituency 1: open; ballots: 2"), "{release:?}");
    assert_eq!(fs::read(site.path("holder-cec/journal")).unwrap(), journal, "the holder forgot its release");
    let status: Value = serde_json::from_str(&site.run("--json holders status small").await).unwrap();
    assert_eq!(status["totals"][0]["counts"], json!([1, 0, 0, 1, 0]), "{status:#}");
}

/// The services keep their TLS keys, and the enrolment service keeps its members and the codes on printed sheets.
async fn check_enrolment(site: &mut Site) {
    let registry = text(&site.facts, "registry").to_owned();
    let serve_registry = format!(
        "registry serve roll small --registry-key registry.hex --commission-key commission.hex --voters voters.csv \
         --key registry-1/record.key --folder registry-1-tls --listen {HOST}:24031"
    );
    let (address_and_key, _signature) = registry.rsplit_once('#').unwrap();
    site.serve(&serve_registry, address_and_key).await;
    let serve = format!("enrolment serve small --folder enrolment --listen {HOST}:24060 --registry {registry}");
    site.serve(&serve, "running").await;
    site.run("enrolment sheets --station 3 --out sheet.html --access enrolment/central.access").await;
    let sheet = fs::read_to_string(site.path("sheet.html")).unwrap();
    assert!(sheet.contains(text(&site.facts, "sheet_code_of_station_3")) && sheet.contains("Бекова Айгуль"), "{sheet}");
}

/// The queue keeps both drafts. The commission's stored signature completes the Results seal with a new one.
async fn check_console(site: &mut Site) {
    let item = format!("/en/queue/{}", text(&site.facts, "results_seal_item"));
    let complaint = format!("/en/queue/{}", text(&site.facts, "complaint_item"));
    let central = "commission small --folder console --key cec/record.key --enrolment enrolment/central.access";
    let central = site.open_pages(central).await;
    central.wait_for("/en/queue", &complaint).await;
    central.wait_for("/en/queue", &item).await;

    site.run("enrolment access --folder enrolment --organisation university --out university.access").await;
    let university = "commission small --folder second --key university/record.key --enrolment university.access";
    let university = site.open_pages(university).await;
    university.wait_for(&item, "name=\"passphrase0\"").await;
    university.post(&item, "signer=passphrase0&passphrase0=").await;
    central.wait_for(&item, "data-progress=\"recorded\"").await;
}
