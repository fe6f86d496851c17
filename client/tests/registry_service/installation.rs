//! A real election's registry, set up and started with the commands of docs/guides/registry.md.

#![allow(dead_code, missing_docs, unreachable_pub, clippy::unwrap_used, reason = "shared with the benchmark")]

use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_keys::{Passphrase, Purpose, write_key};
use tamga_platform::clock::SystemClock;
use tamga_platform::disk::{Disk as _, OsDisk};
use tamga_platform::entropy::OsEntropy;
use tamga_registry::{RegistryClient, TlsIdentity};
use tamga_test_client::{Setting, World, genesis_plan, key, organisation};
use tamga_test_support::program::{Process, Program};
use tamga_test_support::wait::block_on;
use tempfile::TempDir;

const PAGE: &str = include_str!("../../../docs/guides/registry.md");

/// The registry's folder, and the ledger that it reads as the copy `copy`.
pub struct Installation {
    pub world: World,
    folder: TempDir,
}

impl Installation {
    /// Founds a real election with the voters of `table`, encrypts all keys and imports the roll.
    pub fn new(table: &str) -> Self {
        let mut plan = genesis_plan();
        plan.real = true;
        // A real election needs four organisations.
        plan.organisations.push(organisation("court", 4));
        plan.origin_prefix = "election.tamga.test".to_owned();
        let world = World::from_plan(plan, table, 0, Setting::NEWEST);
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
        this.write("election.toml", &this.world.format_election_file());
        this.run(&this.import_command());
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
        self.world.save_copy(&self.path("copy"));
    }

    /// Returns the arguments of the page's command that starts with these words, adapted to this installation.
    pub fn documented(&self, start: &str) -> String {
        let page = PAGE.replace("\\\n", " ");
        let command = page.lines().find(|line| line.starts_with(start)).unwrap().strip_prefix("tamga ").unwrap();
        let command = command.replace("DIGEST", &self.world.scribe.election().to_string()).replace("kg-2027", "copy");
        command.replace("0.0.0.0:7443", "127.0.0.1:0").replace("127.0.0.1:9443", "127.0.0.1:0")
    }

    /// Returns the page's command that imports the roll, with the election file that has the stations' codes.
    pub fn import_command(&self) -> String {
        self.documented("tamga roll import") + " --definition election.toml"
    }

    pub fn program(&self, arguments: &str) -> Program {
        let program = Program::new(env!("CARGO_BIN_EXE_tamga")).in_folder(&self.folder).arg("--json").line(arguments);
        // Only SoftHSM reads this variable, and only if the record key is in a token.
        program.env("SOFTHSM2_CONF", self.path("softhsm2.conf"))
    }

    pub fn run(&self, arguments: &str) {
        self.program(arguments).run_blocking().ended_with(0);
    }

    /// Runs a command until it has printed its JSON document.
    pub fn start(&self, arguments: &str) -> Process {
        block_on(self.program(arguments).start())
    }

    /// Starts an instance whose TLS key is in `folder`.
    pub fn serve(&self, folder: &str, options: &str) -> Process {
        let command = self.documented("tamga registry serve").replace("registry-tls", folder);
        block_on(self.program(&format!("{command} {options}")).serve())
    }

    /// Returns a station's client for an instance, which signs with the named key if there is one.
    pub fn client(&self, instance: &Process, signer: Option<&str>) -> RegistryClient {
        let (address, pin) = instance.announced("registry").split_once('#').unwrap();
        let identity = TlsIdentity::open(&OsDisk, &self.path("station")).unwrap();
        let client = RegistryClient::new(address, pin.parse().unwrap(), &identity).unwrap();
        match signer {
            Some(name) => client.with_signing_key(*self.world.scribe.election(), key(name), Arc::new(SystemClock)),
            None => client,
        }
    }
}
