//! Reports an incident at a polling station: connects, signs, submits, and verifies and saves the receipt.
//!
//! The key's passphrase comes from `TAMGA_PASSPHRASE` or the terminal. The ledger gets only the report's digest.

use tamga_device::ledger::record::Scope;
use tamga_device::{BlockingClient, ElectionId, read_key, read_stations, report_incident};

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let arguments: Vec<String> = std::env::args().collect();
    let [_, address, digest, key, station, report] = &arguments[..] else {
        return Err("usage: submit URL DIGEST KEY STATION REPORT".into());
    };
    let election: ElectionId = digest.parse()?;
    let key = read_key(key)?;
    let incident = report_incident(&std::fs::read(report)?);

    let client = BlockingClient::connect(address, &election)?;
    let station = read_stations(&[address.as_str()], &election)?.find(station)?;
    let submission = client.sign(Scope::Station(station), &incident, key.signer())?;
    let receipt = client.submit(&submission)?;
    std::fs::write("incident.tamga", receipt.to_bytes())?;

    let verified = receipt.verify(&election)?;
    println!("record {} is entry {}: {}", verified.record_id(), verified.leaf(), verified.entry().verdict);
    if verified.entry().verdict.is_accepted() { Ok(()) } else { Err("the record was rejected".into()) }
}
