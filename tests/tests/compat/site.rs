//! Runs the current programs on the stored folders of an earlier commit's services.

use std::fs;
use std::io::ErrorKind;
use std::net::{SocketAddr, TcpListener};
use std::path::{Path, PathBuf};
use std::time::Duration;
use tamga_test_support::pages::PageClient;

use serde_json::Value;
use tamga_tests::http;
use tamga_tests::program::{Process, Program, tamga, tamga_node};
use tamga_tests::wait::until;
use tempfile::TempDir;

use super::{assert_keeps, folders, text, unpack};

/// The unpacked folders, and the programs that run on them.
pub(super) struct Site {
    /// Declared first, so that the programs are killed before their folder and their ports are released.
    programs: Vec<Process>,
    folder: TempDir,
    pub(super) facts: Value,
    host: &'static str,
    /// The home folder of the machine on which the next programs run, if the stored folder has several.
    machine: Option<PathBuf>,
    _ports_lock: Option<TcpListener>,
}

impl Site {
    /// Creates an empty folder, for programs that choose their own ports.
    pub(super) fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        Self { programs: Vec::new(), folder, facts: Value::Null, host: "127.0.0.1", machine: None, _ports_lock: None }
    }

    /// Unpacks the folder `name`. Its files name the loopback address `host`, which no other test may use.
    pub(super) async fn unpack(name: &str, host: &'static str) -> Self {
        // The stored addresses are fixed, so any other test of this folder must finish first.
        let ports_lock = loop {
            match TcpListener::bind((host, 24_000)) {
                Err(error) if error.kind() == ErrorKind::AddrInUse => {
                    tokio::time::sleep(Duration::from_millis(100)).await
                }
                bound => break bound.unwrap(),
            }
        };
        let folder = tempfile::tempdir().unwrap();
        unpack(&folders().join(name), folder.path());
        let facts = serde_json::from_slice(&fs::read(folders().join(name).join("facts.json")).unwrap()).unwrap();
        Self { programs: Vec::new(), folder, facts, host, machine: None, _ports_lock: Some(ports_lock) }
    }

    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// Runs the next programs with the settings and the cache of the machine in the folder `name`.
    pub(super) fn switch_machine(&mut self, name: &str) {
        self.machine = Some(self.path(name));
    }

    pub(super) fn program(&self, program: &Path, arguments: &str) -> Program {
        let config = self.machine.clone().unwrap_or_else(|| self.path("config"));
        let cache = self.machine.as_deref().unwrap_or_else(|| self.folder.path()).join("cache");
        let program = Program::new(program).args(arguments.split_whitespace()).in_folder(&self.folder);
        let program = program.env("XDG_CONFIG_HOME", config).env("XDG_CACHE_HOME", cache).env("BROWSER", "none");
        let passphrase = self.facts["key_passphrase"].as_str();
        passphrase
            .into_iter()
            .fold(program.env("TAMGA_LANG", "en"), |program, text| program.env("TAMGA_PASSPHRASE", text))
    }

    /// Returns the bare command, for a test that reads the streams itself.
    pub(super) fn command(&self, program: &Path, arguments: &str) -> tokio::process::Command {
        let mut command = tokio::process::Command::from(self.program(program, arguments).command());
        command.kill_on_drop(true);
        command
    }

    /// Starts a program whose standard output and standard error both go to `log`.
    pub(super) fn spawn(&self, program: &Path, arguments: &str, log: &Path) -> Process {
        let log = fs::File::create(log).unwrap();
        self.program(program, arguments).spawn_with(|command| command.stdout(log.try_clone().unwrap()).stderr(log))
    }

    /// Runs `tamga`, which must succeed, and returns its standard output.
    pub(super) async fn run(&self, arguments: &str) -> String {
        self.program(&tamga(), arguments).run().await.ended_with(0).out
    }

    pub(super) async fn run_json(&self, arguments: &str) -> Value {
        serde_json::from_str(&self.run(&format!("--json {arguments}")).await).unwrap()
    }

    /// Starts a program, and returns the path of its log.
    fn start(&mut self, program: &Path, arguments: &str) -> PathBuf {
        let path = self.path(&format!("program-{}.log", self.programs.len()));
        self.programs.push(self.spawn(program, arguments, &path));
        path
    }

    pub(super) fn kill_last(&mut self) {
        self.programs.pop().unwrap().kill();
    }

    /// Starts the nodes in these folders, and checks that each serves the history that was published before.
    pub(super) async fn check_nodes(&mut self, nodes: &[&str]) {
        let start = |node| self.start(&tamga_node(), &format!("run --config {node}/node.toml"));
        let logs: Vec<PathBuf> = nodes.iter().map(start).collect();
        for (log, node) in logs.iter().zip(1..) {
            let address = |base: u16| SocketAddr::new(self.host.parse().unwrap(), base + node);
            until("a ready node", async || match http::get(address(24_020), "/readyz").await {
                Ok(answer) if answer.status == 200 => Ok(()),
                other => Err(format!("{other:?}: {}", fs::read_to_string(log).unwrap())),
            })
            .await;
            let note = http::found(address(24_010), &format!("/checkpoints/{}", self.facts["size"])).await;
            assert!(note.text().starts_with(text(&self.facts, "checkpoint")), "{note:?}");
        }
    }

    /// Runs each command of `facts.json`, and compares its JSON with what the stored programs printed.
    pub(super) async fn check_commands(&self) {
        for (command, stored) in self.facts["commands"].as_object().unwrap() {
            assert_keeps(&self.run_json(command).await, stored, command);
        }
    }

    /// Waits until each page that `facts.json` lists for a program shows its texts.
    pub(super) async fn check_pages(&self, program: &str, pages: &PageClient) {
        for (path, parts) in self.facts["pages"][program].as_object().unwrap() {
            for part in parts.as_array().unwrap() {
                pages.wait_for_page(path, part.as_str().unwrap()).await;
            }
        }
    }

    /// Starts a station, and has a member unlock it. Returns its pages, and the state that its devices see.
    pub(super) async fn unlock_station(&mut self, folder: &str, member: u32) -> (PageClient, Value) {
        let pages = self.open_pages(&format!("station --folder {folder}")).await;
        let passphrase = text(&self.facts, "passphrase").replace(' ', "+");
        post_form(&pages, "/en/enrolment/unlock", &format!("member={member}&passphrase={passphrase}")).await;
        let token = format!("Bearer {}", fs::read_to_string(self.path(folder).join("device.token")).unwrap());
        let state = pages.request("GET", "/device/v1/state", &[("Authorization", &token)], &[]).await;
        (pages, state.json())
    }

    /// Starts `tamga`, and returns the first word of its output that contains `marker`.
    pub(super) async fn serve(&mut self, arguments: &str, marker: &str) -> String {
        let log = self.start(&tamga(), arguments);
        until(arguments, async || {
            let printed = fs::read_to_string(&log).unwrap();
            let lines = printed.rsplit_once('\n').map_or("", |(complete, _)| complete);
            lines.split_whitespace().find(|word| word.contains(marker)).map(str::to_owned).ok_or(printed)
        })
        .await
    }

    pub(super) async fn open_pages(&mut self, arguments: &str) -> PageClient {
        let url = self.serve(&format!("{arguments} --no-browser"), "?start=").await;
        PageClient::open(&url).await
    }
}

/// Submits a form, which must redirect.
pub(super) async fn post_form(pages: &PageClient, path: &str, form: &str) {
    let answer = pages.post(path, form).await;
    assert_eq!(answer.status, 303, "{path}: {}", answer.text());
}
