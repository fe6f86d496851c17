//! Reports an incident at several polling stations. The folder `filer` holds the audit and any unfinished round.

use tamga_device::ledger::record::Scope;
use tamga_device::{Filer, read_key, read_stations, report_incident};

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let arguments: Vec<String> = std::env::args().collect();
    let [_, address, digest, key, report, stations @ ..] = &arguments[..] else {
        return Err("usage: file URL DIGEST KEY REPORT STATION...".into());
    };
    let key = read_key(key)?;
    let incident = report_incident(&std::fs::read(report)?);

    let election = digest.parse()?;
    let known = read_stations(&[address.as_str()], &election)?;
    let mut filer = Filer::connect(&[address.as_str()], election, "filer")?;
    let mut drafts = Vec::new();
    for station in stations {
        drafts.push(filer.draft(Scope::Station(known.find(station)?), &incident, key.signer())?);
    }
    let accepted = filer.file(drafts, key.signer())?.iter().filter(|outcome| outcome.is_accepted()).count();
    println!("{accepted} records were accepted, and the ledger has {} entries", filer.ledger().state().size());
    if accepted == stations.len() { Ok(()) } else { Err("a record was rejected".into()) }
}
