//! A real election's registry, set up and started with the commands of docs/guides/registry.md.

#![allow(dead_code, missing_docs, unreachable_pub, clippy::unwrap_used, reason = "shared with the benchmark")]

use crate::common::mirror::StoreSource;
use crate::common::{ORGANISATIONS, Setting, World, genesis_plan, key, organisation};
use serde_json::Value;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use tamga_client::source::download;
use tamga_client::station::connection::{RegistryClient, TlsIdentity};
use tamga_keys::{Passphrase, Purpose, write_key};
use tamga_ledger::judge::RULES_VERSION;
use tamga_platform::clock::SystemClock;
use tamga_platform::disk::{Disk as _, OsDisk};
use tamga_platform::entropy::OsEntropy;
use tempfile::TempDir;

const PAGE: &str = include_str!("../../../docs/guides/registry.md");

/// The registry's folder, and the ledger that it reads as the copy `copy`.
pub struct Installation {
    pub world: World,
    folder: TempDir,
}

/// A running `tamga registry serve`, which is killed on drop.
pub struct Instance {
    pub child: Child,
    pub printed: Value,
}

impl Installation {
    /// Founds a real election with the voters of `table`, encrypts all keys and imports the roll.
    pub fn new(table: &str) -> Self {
        let mut plan = genesis_plan();
        plan.real = true;
        // A real election needs four organisations.
        plan.organisations.push(organisation("court", 4));
        plan.origin_prefix = "election.tamga.test".to_owned();
        let world = World::from_plan(plan, table, 0, Setting::version(RULES_VERSION));
        let this = Self { world, folder: tempfile::tempdir().unwrap() };
        this.write("voters.csv", table);
        for (holder, byte) in [("registry", "03"), ("commission", "04")] {
            this.write(&format!("{holder}.hex"), &byte.repeat(32));
            this.write(&format!("{holder}.passphrase"), &format!("the passphrase of the {holder}"));
            let command = this.documented(&format!("tamga registry tag-key --out {holder}.tag"));
            this.run(&format!("{command} --from {holder}.hex"));
        }
        this.write("passphrase", "the passphrase of the service");
        let passphrase = Passphrase::new("the passphrase of the service");
        OsDisk.create_dir_all(&this.path("registry")).unwrap();
        let protection = Some((&passphrase, &OsEntropy as _));
        write_key(&OsDisk, &this.path("registry"), Purpose::Record, &key("registry"), protection).unwrap();
        this.run(&this.documented("tamga roll import"));
        this
    }

    pub fn path(&self, name: impl AsRef<Path>) -> PathBuf {
        self.folder.path().join(name)
    }

    pub fn write(&self, name: &str, text: &str) {
        OsDisk.replace(&self.path(name), text.as_bytes()).unwrap();
    }

    /// Publishes the ledger as it is now.
    pub fn publish(&self) {
        let source = StoreSource::new(&self.world, self.world.checkpoint(&ORGANISATIONS));
        download(&source, &self.world.trust, &OsDisk, &self.path("copy"), |_, _| {}).unwrap();
    }

    /// Returns the arguments of the page's command that starts with these words, adapted to this installation.
    pub fn documented(&self, start: &str) -> String {
        let page = PAGE.replace("\\\n", " ");
        let command = page.lines().find(|line| line.starts_with(start)).unwrap().strip_prefix("tamga ").unwrap();
        let command = command.replace("DIGEST", &self.world.scribe.election().to_string()).replace("kg-2027", "copy");
        command.replace("0.0.0.0:7443", "127.0.0.1:0").replace("127.0.0.1:9443", "127.0.0.1:0")
    }

    fn command(&self, arguments: &str) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_tamga"));
        command.current_dir(self.folder.path()).env_remove("TAMGA_PASSPHRASE").stdin(Stdio::null());
        // Only SoftHSM reads this variable, and only if the record key is in a token.
        command.env("SOFTHSM2_CONF", self.path("softhsm2.conf"));
        command.arg("--json").args(arguments.split_whitespace());
        command
    }

    pub fn run(&self, arguments: &str) {
        let output = self.command(arguments).output().unwrap();
        assert!(output.status.success(), "{arguments}: {output:?}");
    }

    /// Runs a command until it has printed its JSON document. Its log is appended to the file `log`.
    pub fn start(&self, arguments: &str) -> Instance {
        let log = std::fs::File::options().create(true).append(true).open(self.path("log")).unwrap();
        let mut child = self.command(arguments).stdout(Stdio::piped()).stderr(log).spawn().unwrap();
        let mut text = String::new();
        let printed = BufReader::new(child.stdout.as_mut().unwrap()).lines().find_map(|line| {
            text += &line.unwrap();
            serde_json::from_str::<Value>(&text).ok()
        });
        let printed = printed.unwrap_or_else(|| panic!("{arguments}: {:?}", std::fs::read_to_string(self.path("log"))));
        Instance { child, printed }
    }

    /// Starts an instance whose TLS key is in `folder`.
    pub fn serve(&self, folder: &str, options: &str) -> Instance {
        let command = self.documented("tamga registry serve").replace("registry-tls", folder);
        let instance = self.start(&format!("{command} {options}"));
        assert_eq!(instance.printed["outcome"], "serving", "{}", instance.printed);
        instance
    }

    /// Returns a station's client for an instance, which signs with the named key if there is one.
    pub fn client(&self, instance: &Instance, signer: Option<&str>) -> RegistryClient {
        let (address, pin) = instance.printed["registry"].as_str().unwrap().split_once('#').unwrap();
        let identity = TlsIdentity::open(&OsDisk, &self.path("station")).unwrap();
        let client = RegistryClient::new(address, pin.parse().unwrap(), &identity).unwrap();
        match signer {
            Some(name) => client.with_signing_key(*self.world.scribe.election(), key(name), Arc::new(SystemClock)),
            None => client,
        }
    }
}

impl Instance {
    /// Returns the whole response to a request on the admin port.
    pub fn get(&self, path: &str) -> String {
        let mut stream = TcpStream::connect(self.printed["admin"].as_str().unwrap()).unwrap();
        write!(stream, "GET {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n").unwrap();
        let mut response = String::new();
        stream.read_to_string(&mut response).unwrap();
        response
    }
}

impl Drop for Instance {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
