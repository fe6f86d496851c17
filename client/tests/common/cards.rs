//! A desk with the cards of three organisations, on which `tamga` runs.

#![allow(dead_code, missing_docs, unreachable_pub, clippy::unwrap_used, reason = "shared by several test programs")]

use ed25519_dalek::SigningKey;
use rcgen::{KeyPair, PublicKeyData as _, SigningKey as _};
use std::path::PathBuf;
use std::process::Command;
use tamga_keys::{NodeCard, OrganisationCard, Purpose, write_key};
use tamga_ledger::kinds::Title;
use tamga_platform::disk::OsDisk;
use tempfile::TempDir;

pub const ORGANISATIONS: [&str; 3] = ["cec", "university", "observers"];

pub struct Desk(TempDir);

/// The exit code and output of a command.
#[derive(Debug)]
pub struct Ran {
    pub code: i32,
    pub out: String,
    pub err: String,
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
            desk.write(&format!("{name}.card.json"), &serde_json::to_string(&card(name, id)).unwrap());
        }
        desk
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
        let folder = format!("{name}-keys");
        std::fs::create_dir_all(self.path(&folder)).unwrap();
        write_key(&OsDisk, &self.path(&folder), Purpose::Record, &key(&format!("{name}/record")), None).unwrap();
        format!("{folder}/record.key")
    }

    pub fn tamga(&self, arguments: &[&str]) -> Ran {
        let output =
            Command::new(env!("CARGO_BIN_EXE_tamga")).args(arguments).current_dir(self.0.path()).output().unwrap();
        let text = |bytes| String::from_utf8(bytes).unwrap();
        Ran { code: output.status.code().unwrap(), out: text(output.stdout), err: text(output.stderr) }
    }

    /// Runs a step of the ceremony on `draft.cbor` with all cards.
    pub fn ceremony(&self, step: &str, more: &[&str]) -> Ran {
        let cards = ORGANISATIONS.map(|name| format!("{name}.card.json"));
        let cards: Vec<&str> = cards.iter().flat_map(|card| ["--card", card.as_str()]).collect();
        self.tamga(&[&["ceremony", step, "draft.cbor"], &cards[..], more].concat())
    }
}

fn key(name: &str) -> SigningKey {
    SigningKey::from_bytes(blake3::hash(name.as_bytes()).as_bytes())
}

fn card(name: &str, id: u32) -> OrganisationCard {
    let of = |role: &str| key(&format!("{name}/{role}"));
    let cosigner = of("cosigner");
    let log = of("log");
    let promise = of("promise");
    let batch = of("batch");
    let tls = KeyPair::generate().unwrap();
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
