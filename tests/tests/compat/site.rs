//! Runs the current programs on the stored folders of an earlier commit's services.

use std::fs;
use std::io::ErrorKind;
use std::net::{SocketAddr, TcpListener};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use serde_json::Value;
use tamga_tests::http::{self, Answer};
use tamga_tests::program::{tamga, tamga_node};
use tamga_tests::wait::until;
use tempfile::TempDir;
use tokio::process::{Child, Command};

use super::{assert_keeps, folders, text, unpack};

/// The unpacked folders, and the programs that run on them.
pub(super) struct Site {
    /// Declared first, so that the programs are killed before their folder and their ports are released.
    programs: Vec<Child>,
    folder: TempDir,
    pub(super) facts: Value,
    host: &'static str,
    _ports_lock: Option<TcpListener>,
}

impl Site {
    /// Creates an empty folder, for programs that choose their own ports.
    pub(super) fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        Self { programs: Vec::new(), folder, facts: Value::Null, host: "127.0.0.1", _ports_lock: None }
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
        Self { programs: Vec::new(), folder, facts, host, _ports_lock: Some(ports_lock) }
    }

    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    pub(super) fn command(&self, program: &Path, arguments: &str) -> Command {
        let mut command = Command::new(program);
        command.args(arguments.split_whitespace()).current_dir(self.folder.path()).stdin(Stdio::null());
        command.env("XDG_CONFIG_HOME", self.path("config")).env("XDG_CACHE_HOME", self.path("cache"));
        command.envs(self.facts["key_passphrase"].as_str().map(|passphrase| ("TAMGA_PASSPHRASE", passphrase)));
        command.env("TAMGA_LANG", "en").kill_on_drop(true);
        command
    }

    /// Runs `tamga`, which must succeed, and returns its standard output.
    pub(super) async fn run(&self, arguments: &str) -> String {
        let output = self.command(&tamga(), arguments).output().await.unwrap();
        let printed = String::from_utf8(output.stdout).unwrap();
        assert!(output.status.success(), "tamga {arguments}: {printed}{}", String::from_utf8_lossy(&output.stderr));
        printed
    }

    pub(super) async fn run_json(&self, arguments: &str) -> Value {
        serde_json::from_str(&self.run(&format!("--json {arguments}")).await).unwrap()
    }

    /// Starts a program, and returns the path of its log.
    fn start(&mut self, program: &Path, arguments: &str) -> PathBuf {
        let path = self.path(&format!("program-{}.log", self.programs.len()));
        let log = fs::File::create(&path).unwrap();
        let child = self.command(program, arguments).stdout(log.try_clone().unwrap()).stderr(log).spawn().unwrap();
        self.programs.push(child);
        path
    }

    pub(super) async fn kill_last(&mut self) {
        self.programs.pop().unwrap().kill().await.unwrap();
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

    /// Starts a station, and has a member unlock it. Returns its pages, and the state that its devices see.
    pub(super) async fn unlock_station(&mut self, folder: &str, member: u32) -> (Pages, Value) {
        let pages = self.open_pages(&format!("station --folder {folder}")).await;
        let passphrase = text(&self.facts, "passphrase").replace(' ', "+");
        pages.post("/en/enrolment/unlock", &format!("member={member}&passphrase={passphrase}")).await;
        let token = format!("Bearer {}", fs::read_to_string(self.path(folder).join("device.token")).unwrap());
        let state = http::ask(pages.address, "GET", "/device/v1/state", &[("Authorization", &token)]).await;
        (pages, state.unwrap().json())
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

    pub(super) async fn open_pages(&mut self, arguments: &str) -> Pages {
        let url = self.serve(&format!("{arguments} --no-browser"), "?start=").await;
        Pages::from_url(&url).await
    }
}

/// A browser's session with a program's pages.
pub(super) struct Pages {
    pub(super) address: SocketAddr,
    pub(super) cookie: String,
}

impl Pages {
    /// Follows the address that a program printed.
    pub(super) async fn from_url(url: &str) -> Self {
        let (address, query) = url.trim_start_matches("http://").split_once('/').unwrap();
        let address = address.parse().unwrap();
        let answer = http::get(address, &format!("/{query}")).await.unwrap();
        let cookie = answer.header("set-cookie").unwrap().split(';').next().unwrap().to_owned();
        Self { address, cookie }
    }

    pub(super) async fn from_inbox_token(address: &str, token: &str) -> Self {
        let pages = Self { address: address.parse().unwrap(), cookie: String::new() };
        let answer = pages.post("/s", &format!("token={token}")).await;
        let cookie = answer.split_once("set-cookie: ").unwrap().1.split_once(';').unwrap().0.to_owned();
        Self { cookie, ..pages }
    }

    pub(super) async fn get(&self, path: &str) -> Answer {
        http::ask(self.address, "GET", path, &[("Cookie", &self.cookie)]).await.unwrap()
    }

    /// Submits a form, which must redirect, and returns the whole response.
    pub(super) async fn post(&self, path: &str, form: &str) -> String {
        let answer = self.submit(path, form).await;
        assert!(answer.starts_with("HTTP/1.1 303"), "{path}: {answer}");
        answer
    }

    pub(super) async fn submit(&self, path: &str, form: &str) -> String {
        let Self { address, cookie } = self;
        let request = format!(
            "POST {path} HTTP/1.1\r\nHost: {address}\r\nOrigin: http://{address}\r\nCookie: {cookie}\r\n\
             Content-Type: application/x-www-form-urlencoded\r\nContent-Length: {}\r\nConnection: close\r\n\r\n{form}",
            form.len()
        );
        String::from_utf8(http::exchange(*address, request.as_bytes()).await.unwrap()).unwrap()
    }

    pub(super) async fn wait_for(&self, path: &str, part: &str) {
        until(part, async || {
            let page = self.get(path).await.text().to_owned();
            if page.contains(part) { Ok(()) } else { Err(page) }
        })
        .await;
    }
}
