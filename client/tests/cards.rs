//! A desk with the cards of three organisations, on which `tamga` runs.

#![allow(dead_code, missing_docs, unreachable_pub, clippy::unwrap_used, reason = "shared by several test programs")]

use ed25519_dalek::SigningKey;
use rcgen::{KeyPair, PublicKeyData as _, SigningKey as _};
use std::path::PathBuf;
use tamga_keys::{NodeCard, OrganisationCard, Purpose, write_key};
use tamga_ledger::kinds::Title;
use tamga_platform::disk::OsDisk;
use tamga_test_client::key;
use tamga_test_support::program::Program;
use tempfile::TempDir;

pub use tamga_test_client::ORGANISATIONS;
pub use tamga_test_support::program::ProgramOutput as Ran;

pub struct Desk(TempDir);

/// Prepares the `tamga` program.
pub fn program() -> Program {
    Program::new(env!("CARGO_BIN_EXE_tamga"))
}

/// Checks a command's exit code, and that it printed each of `parts`.
#[track_caller]
pub fn assert_prints(ran: &Ran, code: i32, parts: &[&str]) {
    assert_eq!(ran.code, code, "{ran:?}");
    for part in parts {
        assert!(ran.out.contains(part) || ran.err.contains(part), "{part:?} is not in {ran:?}");
    }
}

impl Desk {
    pub fn new() -> Self {
        let desk = Self(tempfile::tempdir().unwrap());
        for (name, id) in ORGANISATIONS.into_iter().zip(1..) {
            desk.add_card(name, id);
        }
        desk
    }

    /// Writes the card of an organisation with one node, and returns its path.
    pub fn add_card(&self, name: &str, node: u32) -> String {
        let path = format!("{name}.card.json");
        self.write(&path, &serde_json::to_string(&card(name, node)).unwrap());
        path
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    pub fn write(&self, name: &str, text: &str) {
        std::fs::create_dir_all(self.path(name).parent().unwrap()).unwrap();
        std::fs::write(self.path(name), text).unwrap();
    }

    /// Returns an organisation's unencrypted record key.
    pub fn keys(&self, name: &str) -> String {
        self.write_key(&format!("{name}-keys"), &key(&format!("{name}/record")))
    }

    pub fn read(&self, name: &str) -> Vec<u8> {
        std::fs::read(self.path(name)).unwrap()
    }

    /// Writes an unencrypted key to `FOLDER/record.key`, and returns that path.
    pub fn write_key(&self, folder: &str, key: &SigningKey) -> String {
        std::fs::create_dir_all(self.path(folder)).unwrap();
        write_key(&OsDisk, &self.path(folder), Purpose::Record, key, None).unwrap();
        format!("{folder}/record.key")
    }

    /// Prepares `tamga` with this command line, to run in the desk's folder.
    pub fn program(&self, line: &str) -> Program {
        program().in_folder(&self.0).line(line)
    }

    pub fn run(&self, line: &str) -> Ran {
        self.program(line).run_blocking()
    }

    pub fn tamga(&self, arguments: &[&str]) -> Ran {
        self.program("").args(arguments).run_blocking()
    }

    /// Runs a step of the ceremony on `draft.cbor` with all cards.
    pub fn ceremony(&self, step: &str, more: &[&str]) -> Ran {
        let cards = ORGANISATIONS.map(|name| format!("--card {name}.card.json")).join(" ");
        self.program(&format!("ceremony {step} draft.cbor {cards}")).args(more).run_blocking()
    }
}

fn card(name: &str, id: u32) -> OrganisationCard {
    let of = |role: &str| key(&format!("{name}/{role}"));
    let cosigner = of("cosigner");
    let log = of("log");
    let promise = of("promise");
    let batch = of("batch");
    let tls = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap();
    let node = NodeCard::make(
        id,
        &format!("{name}/node-{id}"),
        [&cosigner, &log, &promise, &batch],
        &tls.subject_public_key_info(),
        |text| tls.sign(text).map_err(|error| error.to_string()),
    );
    let title = Title { ky: name.to_owned(), ru: name.to_owned(), en: name.to_owned() };
    OrganisationCard::make(name, title, &of("record"), &of("standby"), vec![node.unwrap()]).unwrap()
}
