//! `tamga roll`: the registry's commands. Only the registry uses the keys that turn personal numbers into voter tags,
//! and the files that it writes contain no personal numbers.

mod amend;
mod import;
mod interrupted;
mod lookup;
mod same_keys;
mod station_codes;
mod unread_columns;

use crate::registry::options::{RollRequest, RollSubmitOptions};
use crate::support::confirm::confirm;
use crate::support::error::{CliResult, Failure, invalid_file, read_error, usage_error};
use crate::support::files::companion_path;
use crate::support::ledger::require_definition;
use crate::support::session::Session;
use crate::support::source::open_source;
use crate::support::submit_all::{NewRecords, submit_all_guarded};
pub(crate) use import::import_roll;
use lookup::{ask_nodes, find_voter};
use serde::Serialize;
use station_codes::{read_codes, require_same_codes};
use std::collections::{BTreeMap, BTreeSet};
use std::io::BufReader;
use std::path::Path;
use std::sync::Arc;
use tamga_author::author::RecordBuilder;
use tamga_author::registry::ImportedRoll;
use tamga_author::streams::FileReader;
use tamga_import::table::MAPPING_FILE;
use tamga_labels::places::list_stations;
use tamga_labels::stations::StationIndex;
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::{Digest, ElectionId, PublicKey};
use tamga_platform::disk::Disk;
use tamga_verify::verify::VerifiedSource;
use tamga_words::{Language, say};

const NAME: &str = "roll";
const BUFFER_BYTES: usize = 1 << 18;

pub fn run(arguments: &RollRequest, session: &Session) -> CliResult {
    match arguments {
        RollRequest::Import(arguments) => {
            let saved = companion_path(&arguments.out, MAPPING_FILE);
            let table = arguments.input.prepare(&arguments.table, Some(saved), &**session.disk())?;
            import_roll(arguments, table, session)
        }
        RollRequest::Submit(arguments) => submit_roll(arguments, session),
        RollRequest::Amend(arguments) => amend::run(arguments, session),
        RollRequest::Show { roll } => show_roll(roll, session.language(), session),
        RollRequest::Find(arguments) => find_voter(arguments, session),
        RollRequest::Listed(arguments) => ask_nodes(arguments, session),
    }
}

/// Returns the stations that may have their own voter roll. A station qualifies if all its voters receive the ballot of
/// a single, known constituency. In an election with a single ballot, stations abroad qualify too, so they can keep a
/// consular roll.
fn stations_with_ballot(definition: &Definition) -> BTreeSet<u32> {
    definition.stations().keys().copied().filter(|station| definition.shown_constituency(*station) != 0).collect()
}

/// A summary of an imported roll.
#[derive(Serialize)]
struct RollSummary {
    election: String,
    voters: u64,
    stations: usize,
    /// The BLAKE3 digest stored at the end of the imported roll's file.
    digest: Digest,
    /// The number of voters at each station.
    counts: BTreeMap<u32, usize>,
}

impl RollSummary {
    fn new(roll: &ImportedRoll, digest: Digest) -> Self {
        Self {
            election: roll.election().to_string(),
            voters: roll.voters(),
            stations: roll.stations().len(),
            digest,
            counts: roll.stations().iter().map(|(station, leaves)| (*station, leaves.len())).collect(),
        }
    }

    /// Describes the roll. With the stations' `codes`, it also lists each station.
    fn text(&self, codes: Option<&StationIndex<'_>>, language: Language) -> String {
        let voters = self.voters;
        let stations = self.stations;
        let description = say!(language, "{voters} voters on the rolls of {stations} stations", voters, stations);
        let election = language.say("election");
        let digest = language.say("digest");
        let mut text = format!("{election} {}\n{description}\n{digest} {}\n", self.election, self.digest);
        if let Some(codes) = codes {
            let word = language.say("station");
            for (number, voters) in &self.counts {
                text += &format!("  {word} {:>6}  {voters:>8}\n", codes.name(*number));
            }
        }
        text
    }
}

fn read_roll(path: &Path, disk: &dyn Disk) -> Result<(ImportedRoll, Digest), Failure> {
    let file = FileReader::open(disk, path).map_err(|error| read_error(path, error))?;
    ImportedRoll::read(&mut BufReader::with_capacity(BUFFER_BYTES, file)).map_err(|error| invalid_file(path, error))
}

/// Reads an imported roll and checks that it belongs to the opened ledger's election.
pub fn read_roll_for_ledger(
    path: &Path,
    opened: &VerifiedSource<'_>,
    disk: &Arc<dyn Disk>,
) -> Result<ImportedRoll, Failure> {
    read_roll_for_election(path, opened.trust.election_id(), &**disk)
}

fn read_roll_for_election(path: &Path, asked: &ElectionId, disk: &dyn Disk) -> Result<ImportedRoll, Failure> {
    let (roll, _) = read_roll(path, disk)?;
    let found = roll.election();
    if found == asked {
        return Ok(roll);
    }
    let path = path.display();
    Err(usage_error!(
        "cli.roll_of_other_election",
        "{path} was imported for another election, {found}, not for {asked}: import the table again with --genesis \
         {asked}",
        path,
        found,
        asked
    ))
}

/// Submits the rolls. Every station that should have a roll gets one, even if it is empty, so that "no voters" is
/// recorded explicitly.
fn submit_roll(arguments: &RollSubmitOptions, session: &Session) -> CliResult {
    let source = open_source(&arguments.place.source, session)?;
    let opened = VerifiedSource::open(&*source, &arguments.place.pinned.genesis)?;
    let roll = read_roll_for_ledger(&arguments.roll, &opened, session.disk())?;
    let definition = require_definition(&opened)?;
    require_same_codes((&arguments.roll, &roll), &definition, &**session.disk())?;
    let allowed = stations_with_ballot(&definition);
    if let Some(other) = roll.stations().keys().find(|station| !allowed.contains(station)) {
        return Err(usage_error!(
            "cli.station_without_roll",
            "station {other} is in this roll, but has no roll under the election definition",
            other = definition.station_code(*other)
        ));
    }
    let ordinary = definition.stations().values().filter(|one| one.constituency != 0).map(|one| one.number);
    let own: BTreeSet<u32> = ordinary.chain(roll.stations().keys().copied()).collect();
    let lacks_voters = |station: &u32| !roll.stations().contains_key(station) && !definition.is_spare(*station);
    let empty: Vec<u32> = own.iter().copied().filter(lacks_voters).collect();
    if !empty.is_empty() {
        confirm_empty_rolls(&definition, &empty, arguments.yes, session)?;
    }
    let leaves = |station: &u32| roll.stations().get(station).cloned().unwrap_or_default();
    let draft = |builder: &RecordBuilder, registry: PublicKey| {
        let of = |station: &u32| builder.roll_drafts(registry, *station, arguments.list_version, leaves(station));
        Ok(own.iter().map(of).collect::<Result<Vec<_>, _>>()?.concat())
    };
    let records = &arguments.submit.records;
    let new_records = NewRecords {
        check: &|| interrupted::require_not_begun(&opened, &own, records, session),
        announce: &|| interrupted::mark_begun(&arguments.roll, records, &**session.disk()),
    };
    submit_all_guarded(NAME, &opened, &arguments.submit, draft, &new_records, session)?;
    interrupted::mark_finished(&arguments.roll, &**session.disk());
    Ok(())
}

/// Warns about stations with empty rolls, and asks for confirmation if running on a terminal.
///
/// The ledger accepts a station's roll only once. Once an empty roll has been accepted, voters can only be added by
/// amendments of at most 256 voters each.
fn confirm_empty_rolls(definition: &Definition, stations: &[u32], yes: bool, session: &Session) -> CliResult {
    let language = session.language();
    let count = stations.len();
    let stations = list_stations(definition, stations);
    let what = say!(
        language,
        "stations that would get an empty roll: {count} ({stations}). If their voters are in another table, import \
         it first, with --continue",
        count,
        stations
    );
    if session.is_interactive() {
        return confirm(yes, &what, session);
    }
    session.print_notice(&format!("tamga: {what}"));
    Ok(())
}

fn show_roll(path: &Path, language: Language, session: &Session) -> CliResult {
    let (roll, digest) = read_roll(path, &**session.disk())?;
    let content = RollSummary::new(&roll, digest);
    let codes = read_codes(path, &**session.disk())?;
    session.print(NAME, "shown", &content, || content.text(Some(&codes), language));
    Ok(())
}
