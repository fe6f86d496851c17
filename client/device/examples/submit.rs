//! Reports an incident at a polling station: connects, signs, submits, and verifies and saves the receipt.
//!
//! The key's passphrase comes from `TAMGA_PASSPHRASE` or the terminal. The ledger gets only the report's digest.

use std::path::Path;
use tamga_device::keys::{KeyFile, Passphrases, Purpose};
use tamga_device::ledger::ids::{ElectionId, Maybe};
use tamga_device::ledger::kinds::{Case, CaseState};
use tamga_device::ledger::record::Scope;
use tamga_device::platform::disk::OsDisk;
use tamga_device::{BlockingClient, digest_file};

const INCIDENT: u8 = 2;

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let arguments: Vec<String> = std::env::args().collect();
    let [_, address, digest, key, station, report] = &arguments[..] else {
        return Err("usage: submit URL DIGEST KEY STATION REPORT".into());
    };
    let election: ElectionId = digest.parse()?;
    let key = KeyFile::read_path(&OsDisk, Path::new(key), Purpose::Record)?.unlock(&Passphrases::choose(None, None))?;
    let incident = Case {
        category: INCIDENT,
        state: CaseState::Filed as u8,
        opened_by: Maybe(None),
        deadline_ms: 0,
        target: Maybe(None),
        act: Maybe(None),
        document: digest_file(&std::fs::read(report)?),
    };

    let client = BlockingClient::connect(address, &election)?;
    let submission = client.sign(Scope::Station(station.parse()?), &incident, key.signer())?;
    let receipt = client.submit(&submission)?;
    std::fs::write("incident.tamga", receipt.to_bytes())?;

    let verified = receipt.verify(&election)?;
    println!("record {} is entry {}: {}", verified.record_id(), verified.leaf(), verified.entry().verdict);
    if verified.entry().verdict.is_accepted() { Ok(()) } else { Err("the record was rejected".into()) }
}
