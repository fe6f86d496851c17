//! A polling terminal. Each run files one identification, batch of ballots or protocol, and verifies the receipts.
//!
//! Run it in a folder with the keys `device.key`, `scanner.key` and `member-1.key` to `member-3.key`. `ANSWER` is a
//! file with the registry's answer, and `VOTES` are the counts in ballot order, such as `310,204,95,7,4`.

use std::error::Error;
use tamga_device::{
    Counts, ElectionId, HandCount, IdentificationMethod, Terminal, UnitId, Voter, read_key, read_stations,
};

const USAGE: &str = "usage: terminal URL[,URL…] DIGEST STATION \
    (identify ANSWER | ballots CONSTITUENCY VOTES | protocol CONSTITUENCY VOTES FORM LINE=FIGURE…)";

fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<String> = std::env::args().collect();
    let [_, nodes, digest, station, step, figures @ ..] = &arguments[..] else { return Err(USAGE.into()) };
    let election: ElectionId = digest.parse()?;
    let nodes: Vec<&str> = nodes.split(',').collect();
    let hall = UnitId { station: read_stations(&nodes, &election)?.find(station)?, unit: 1 };
    let mut terminal = Terminal::open(&nodes, election, hall, "terminal-data")?;

    let filed = match (step.as_str(), figures) {
        ("identify", [answer]) => {
            let voter = Voter::from_registry_answer(&std::fs::read(answer)?)?.ok_or("this person is on no roll")?;
            terminal.identify(&voter, IdentificationMethod::Fingerprint, &read_key("device.key")?)?
        }
        ("ballots", [constituency, votes]) => {
            let is_last = true;
            terminal.file_batch(&[parse_counts(constituency, votes)?], is_last, &[read_key("scanner.key")?])?
        }
        ("protocol", [constituency, votes, form, lines @ ..]) => {
            let mut count =
                HandCount { form: form.clone(), counts: parse_counts(constituency, votes)?, ..Default::default() };
            for line in lines {
                let (code, figure) = line.split_once('=').ok_or(USAGE)?;
                count.lines.push((code.to_owned(), figure.parse()?));
            }
            let members = [read_key("member-1.key")?, read_key("member-2.key")?, read_key("member-3.key")?];
            terminal.file_protocol(&count, &members)?
        }
        _ => return Err(USAGE.into()),
    };
    println!("entry {}: {}", filed.leaf, filed.verdict);

    // A verdict is one node's word. A receipt is cosigned by the organisations, and verifies offline.
    let mut receipts = Vec::new();
    terminal.collect_receipts(|receipt| receipts.push(receipt))?;
    for receipt in receipts {
        let verified = receipt.verify(&election)?;
        std::fs::write(format!("entry-{}.tamga", verified.leaf()), receipt.to_bytes())?;
        println!("the receipt of entry {} is verified: {}", verified.leaf(), verified.entry().verdict);
    }
    if filed.verdict.is_accepted() { Ok(()) } else { Err("the record was rejected".into()) }
}

fn parse_counts(constituency: &str, votes: &str) -> Result<Counts, Box<dyn Error>> {
    Ok(Counts::from([(constituency.parse()?, votes.split(',').map(str::parse).collect::<Result<_, _>>()?)]))
}
