//! `tamga roll`: the registry's commands. Only the registry uses the keys that turn personal numbers into voter tags,
//! and the files that it writes contain no personal numbers.

use crate::amend::amend;
use crate::args::{Roll, RollFind, RollImport, RollListed, RollSubmit};
use crate::confirm::confirmed;
use crate::day::known_definition;
use crate::election::{MAIN_FILE, OmittedView, left_out};
use crate::failure::{Done, Failure, failed, said, unfit, unread, unwritten};
use crate::governance::record_key;
use crate::output::{Output, advance, open_source};
use crate::registry::tag_key::{tag_keys, write_fingerprint};
use crate::submit::{Sender, submit_all};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, BufRead as _, BufReader, BufWriter, IsTerminal as _};
use std::path::Path;
use std::sync::Arc;
use tamga_client::author::{Scribe, time_in_words};
use tamga_client::device::Question;
use tamga_client::election::{ElectionFile, ElectionPlan, Folder, shipped_election};
use tamga_client::evidence::Language;
use tamga_client::registry::{
    ImportedRoll, PersonalNumber, RegistryAdapter as _, RollFault, RollFile, RollFileError, RollRead,
};
use tamga_client::streams::{FileReader, StagedFile};
use tamga_client::verify::{Opened, Weight, prove};
use tamga_ledger::definition::Definition;
use tamga_ledger::entry::Entry;
use tamga_ledger::ids::{Digest, ElectionId, PublicKey};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::submission::record_of;
use tamga_ledger::tree::LeafIndex;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::{OsEntropy, random_bytes};
use tamga_words::say;
use zeroize::{Zeroize as _, Zeroizing};

const NAME: &str = "roll";
const BUFFER_BYTES: usize = 1 << 18;

pub(crate) fn run(arguments: &Roll, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    match arguments {
        Roll::Import(arguments) => import(arguments, &**disk, output),
        Roll::Submit(arguments) => submit(arguments, disk, output),
        Roll::Amend(arguments) => amend(arguments, disk, output),
        Roll::Show { roll } => show(roll, output.language(), &**disk, output),
        Roll::Find(arguments) => find(arguments, &**disk, output),
        Roll::Listed(arguments) => listed(arguments, disk, output),
    }
}

fn definition_of(disk: &dyn Disk, definition: &Path) -> Result<ElectionPlan, Failure> {
    let read = match definition.to_str().and_then(shipped_election) {
        Some(shipped) => ElectionPlan::shipped(shipped.code),
        None => {
            let main = if definition.is_dir() { definition.join(MAIN_FILE) } else { definition.to_owned() };
            let (folder, name) = Folder::of(disk, &main);
            ElectionPlan::read(&folder, &name)
        }
    };
    read.map_err(|problems| said!("the definition cannot be used\n{problems}", problems))
}

/// Returns the stations that may have their own voter roll: those whose voters' ballot is known. Where everybody gets
/// the same ballot, this includes stations abroad, which can therefore keep a consular roll.
fn stations_with_ballot(definition: &Definition) -> BTreeSet<u32> {
    definition.stations().keys().copied().filter(|station| definition.shown_constituency(*station) != 0).collect()
}

/// A summary of an imported roll.
#[derive(Serialize)]
struct Content {
    election: String,
    voters: u64,
    stations: usize,
    /// The BLAKE3 digest at the end of the file.
    digest: Digest,
    /// The number of voters at each station.
    counts: BTreeMap<u32, usize>,
}

impl Content {
    fn of(roll: &ImportedRoll, digest: Digest) -> Self {
        Self {
            election: roll.election().to_string(),
            voters: roll.voters(),
            stations: roll.stations().len(),
            digest,
            counts: roll.stations().iter().map(|(station, leaves)| (*station, leaves.len())).collect(),
        }
    }

    fn text(&self, counts: bool, language: Language) -> String {
        let voters = self.voters;
        let stations = self.stations;
        let said = say!(language, "{voters} voters on the rolls of {stations} stations", voters, stations);
        let election = language.say("election");
        let digest = language.say("digest");
        let mut text = format!("{election} {}\n{said}\n{digest} {}\n", self.election, self.digest);
        if counts {
            let station = language.say("station");
            self.counts.iter().for_each(|(number, voters)| text += &format!("  {station} {number:>6}  {voters:>8}\n"));
        }
        text
    }
}

/// An imported roll and the parts of the table it came from, so that the user can spot a wrong column before
/// submitting.
#[derive(Serialize)]
struct Imported {
    #[serde(flatten)]
    roll: Content,
    table: TableContent,
}

#[derive(Serialize)]
struct TableContent {
    /// The number and heading of each of the two columns.
    pin_column: String,
    station_column: String,
    /// The line numbers of the first and the last voter.
    first_line: u64,
    last_line: u64,
    /// The line numbers of the first few totals, which were skipped.
    sums: Vec<u64>,
    #[serde(flatten)]
    omitted: OmittedView,
}

impl TableContent {
    fn new(read: RollRead, omitted: OmittedView) -> Self {
        let name = |(number, name): (usize, String)| {
            if name.is_empty() { number.to_string() } else { format!("{number} ({name})") }
        };
        Self {
            pin_column: name(read.pin),
            station_column: name(read.station),
            first_line: read.first_line,
            last_line: read.last_line,
            sums: read.sums,
            omitted,
        }
    }
}

impl Imported {
    fn text(&self, language: Language) -> String {
        let TableContent {
            pin_column: pin,
            station_column: station,
            first_line: first,
            last_line: last,
            sums,
            omitted,
        } = &self.table;
        let table = say!(
            language,
            "read: personal numbers from column {pin}, stations from column {station}, voters from line {first} to \
             line {last}",
            pin,
            station,
            first,
            last
        );
        let stations = self.roll.counts.first_key_value().zip(self.roll.counts.last_key_value());
        let stations = stations.map_or_else(String::new, |((first, _), (last, _))| {
            say!(language, "the first station is {first}, the last one {last}", first, last) + "\n"
        });
        format!(
            "{table}\n{stations}{}{}{}",
            left_out(sums, language),
            omitted.text(language),
            self.roll.text(false, language)
        )
    }
}

#[derive(Serialize)]
struct Faults {
    /// The total number of errors.
    total: u64,
    /// The first errors, in line order.
    faults: Vec<FaultView>,
}

#[derive(Serialize)]
struct FaultView {
    line: u64,
    /// A description in English.
    what: String,
}

/// Generates any missing tag keys. Only allowed for a rehearsal.
fn make_keys(arguments: &RollImport, election: Option<&ElectionFile>, disk: &dyn Disk) -> Done {
    if !election.is_some_and(|election| election.rehearsal) {
        return Err(said!(
            "these are no rehearsal's files: the registry and the commission make their keys themselves, each its own"
        ));
    }
    for path in [&arguments.keys.registry_key, &arguments.keys.commission_key] {
        if !path.exists() {
            let key = Zeroizing::new(random_bytes::<32>(&OsEntropy));
            let text = Zeroizing::new(hex::encode(*key));
            disk.replace(path, text.as_bytes()).map_err(|error| unwritten(path, error))?;
        }
    }
    Ok(())
}

fn import(arguments: &RollImport, disk: &dyn Disk, output: &Output) -> Done {
    let election = arguments.definition.as_deref().map(|definition| definition_of(disk, definition)).transpose()?;
    if arguments.new_keys {
        make_keys(arguments, election.as_ref().map(ElectionPlan::file), disk)?;
    }
    let keys = tag_keys(disk, &arguments.keys, output)?;
    let known = election.as_ref().map(|plan| stations_with_ballot(plan.definition()));
    let earlier = match &arguments.earlier {
        Some(path) => Some(read_roll_for(path, &arguments.keys.pinned.genesis, disk)?),
        None => None,
    };
    let unread = |error: io::Error| unread(&arguments.table, error);
    let table = FileReader::open(disk, &arguments.table).map_err(unread)?;
    let bytes = table.len_bytes().map_err(unread)?;
    let bar = output.progress("importing voters");
    let file = RollFile::with_columns(table, arguments.of.format(), arguments.of.columns());
    let file = file.ignoring_columns(arguments.of.ignore_column.clone());
    let progress = |_, done| advance(&bar, done, bytes);
    let imported = ImportedRoll::import_file(file, &keys, known.as_ref(), earlier, progress);
    bar.finish_and_clear();
    let (roll, read, omitted) = match imported {
        Ok(imported) => imported,
        Err(RollFileError::Faults { faults, total }) => return Err(refused(&faults, total, output)),
        Err(other) => return Err(failed(other)),
    };
    let unwritten = |error: io::Error| unwritten(&arguments.out, error);
    let file = StagedFile::create(disk, &arguments.out).map_err(unwritten)?;
    let mut writer = BufWriter::with_capacity(BUFFER_BYTES, file);
    let digest = roll.write(&mut writer).map_err(unwritten)?;
    let file = writer.into_inner().map_err(|error| unwritten(error.into_error()))?;
    // A crash before this point leaves the earlier roll, or no file, at the output path.
    file.finish(disk).map_err(unwritten)?;
    write_fingerprint(disk, &arguments.out, &keys)?;
    let content = Imported { roll: Content::of(&roll, digest), table: TableContent::new(read, omitted.into()) };
    output.print(NAME, "imported", &content, || content.text(output.language()));
    Ok(())
}

fn refused(faults: &[RollFault], total: u64, output: &Output) -> Failure {
    let view = |fault: &RollFault| FaultView { line: fault.line, what: fault.what.in_words(Language::En) };
    let content = Faults { total, faults: faults.iter().map(view).collect() };
    let language = output.language();
    output.print(NAME, "faults", &content, || {
        let listed = faults.iter().map(|fault| fault.in_words(language)).collect::<Vec<_>>().join("\n");
        let more = match total.saturating_sub(faults.len() as u64) {
            0 => String::new(),
            more => format!("\n{} {more}", language.say("and more:")),
        };
        say!(language, "{listed}{more}\nFaults: {total}; nothing was imported", listed, more, total)
    });
    Failure::Shown(Weight::Refuted)
}

fn read_roll(path: &Path, disk: &dyn Disk) -> Result<(ImportedRoll, Digest), Failure> {
    let file = FileReader::open(disk, path).map_err(|error| unread(path, error))?;
    ImportedRoll::read(&mut BufReader::with_capacity(BUFFER_BYTES, file)).map_err(|error| unfit(path, error))
}

/// Reads an imported roll and checks that it belongs to the opened ledger's election.
pub(crate) fn read_roll_of(path: &Path, opened: &Opened<'_>, disk: &Arc<dyn Disk>) -> Result<ImportedRoll, Failure> {
    read_roll_for(path, opened.trust.election_id(), &**disk)
}

fn read_roll_for(path: &Path, asked: &ElectionId, disk: &dyn Disk) -> Result<ImportedRoll, Failure> {
    let (roll, _) = read_roll(path, disk)?;
    let found = roll.election();
    if found == asked {
        return Ok(roll);
    }
    let path = path.display();
    Err(said!(
        "{path} was imported for another election, {found}, and not for {asked}: import the table again with \
         --genesis {asked}",
        path,
        found,
        asked
    ))
}

/// Submits the rolls. Every station that should have a roll gets one, even if it is empty, so that "no voters" is
/// recorded explicitly.
fn submit(arguments: &RollSubmit, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let source = open_source(&arguments.place.source, disk)?;
    let opened = Opened::open(&*source, &arguments.place.pinned.genesis)?;
    let roll = read_roll_of(&arguments.roll, &opened, disk)?;
    let known = known_definition(&opened)?;
    let allowed = stations_with_ballot(&known);
    if let Some(other) = roll.stations().keys().find(|station| !allowed.contains(station)) {
        return Err(said!("station {other} of this roll has no roll in the election's definition", other));
    }
    let ordinary = known.stations().values().filter(|one| one.constituency != 0).map(|one| one.number);
    let own: BTreeSet<u32> = ordinary.chain(roll.stations().keys().copied()).collect();
    let empty: Vec<u32> = own.iter().copied().filter(|station| !roll.stations().contains_key(station)).collect();
    if !empty.is_empty() {
        without_voters(&empty, arguments.yes, output.language())?;
    }
    let leaves = |station: &u32| roll.stations().get(station).cloned().unwrap_or_default();
    let draft = |scribe: &Scribe, registry: PublicKey| {
        let of = |station: &u32| scribe.roll_drafts(registry, *station, arguments.list_version, leaves(station));
        Ok(own.iter().map(of).collect::<Result<Vec<_>, _>>()?.concat())
    };
    submit_all(NAME, &opened, &arguments.submit, draft, disk, output)
}

/// Warns about stations with empty rolls, and asks for confirmation if running on a terminal.
///
/// The ledger accepts a station's roll only once. After an empty one, voters can only be added by amendments of at most
/// 256 voters each.
fn without_voters(stations: &[u32], yes: bool, language: Language) -> Done {
    let count = stations.len();
    let stations = crate::drafting::listed(stations);
    let what = say!(
        language,
        "{count} stations get a roll without voters ({stations}): if their voters are in another table, import it \
         first, with --continue",
        count,
        stations
    );
    if io::stdin().is_terminal() {
        return confirmed(yes, &what, language);
    }
    eprintln!("tamga: {what}");
    Ok(())
}

fn show(path: &Path, language: Language, disk: &dyn Disk, output: &Output) -> Done {
    let (roll, digest) = read_roll(path, disk)?;
    let content = Content::of(&roll, digest);
    output.print(NAME, "shown", &content, || content.text(true, language));
    Ok(())
}

/// Whether a voter is on the roll, and at which station. It omits the personal number.
#[derive(Serialize)]
struct Found {
    listed: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    station: Option<u32>,
}

/// Reads a personal number from standard input. An argument would be visible to other users and in the shell's history.
fn personal_number() -> Result<PersonalNumber, Failure> {
    let mut line = String::new();
    let read = io::stdin().lock().read_line(&mut line);
    let number = read.map_err(failed).and_then(|_| PersonalNumber::typed(line.trim()).map_err(failed));
    line.zeroize();
    number
}

/// A node's answer about one voter. It omits both the personal number and the tag.
#[derive(Serialize)]
struct Listed {
    listed: bool,
    /// The station that was queried, or `None` if the voter is not on the imported roll and no node was asked.
    station: Option<u32>,
    admitted: Option<u64>,
    /// Where and when the voter was identified, if that entry is published.
    #[serde(skip_serializing_if = "Option::is_none")]
    identified: Option<Identified>,
    /// The node that answered, and the ledger's size at that time.
    node: Option<u32>,
    size: Option<u64>,
}

#[derive(Serialize)]
struct Identified {
    time_ms: u64,
    #[serde(serialize_with = "as_text")]
    unit: UnitId,
}

fn as_text<S: serde::Serializer>(unit: &UnitId, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_str(unit)
}

/// Looks up and verifies where and when a voter was identified, so that staff can explain a refusal to the voter.
fn identified(opened: &Opened<'_>, leaf: LeafIndex) -> Option<Identified> {
    let entry = Entry::from_bytes(&prove(opened, leaf).ok()?.0.entry).ok()?;
    let Scope::Unit(unit) = record_of(&entry)?.scope else { return None };
    Some(Identified { time_ms: entry.time_ms, unit })
}

fn listed(arguments: &RollListed, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let keys = tag_keys(&**disk, &arguments.keys, output)?;
    let number = personal_number()?;
    let tag = keys.tag(&number);
    let station = match (&arguments.where_from.roll, arguments.where_from.station) {
        (Some(roll), _) => {
            let registry = read_roll(roll, &**disk)?.0.into_registry(keys).map_err(failed)?;
            registry.find(&number).map_err(failed)?.map(|entry| entry.home_station)
        }
        (None, station) => station,
    };
    let mut content = Listed { listed: false, station, admitted: None, identified: None, node: None, size: None };
    if let Some(home_station) = station {
        let key = record_key(disk, &arguments.key, &arguments.passphrase)?;
        let source = open_source(&arguments.source, disk)?;
        let opened = Opened::open(&*source, &arguments.keys.pinned.genesis)?;
        let question = Question { home_station, tag, standing: None };
        let sender = Sender::new(opened.trust.clone(), &arguments.nodes, &*source)?;
        let answer = sender.inquire(&question, key.signer())?.answer;
        content.listed = answer.listed;
        // If the entry is not published yet, only its leaf index is shown.
        content.identified = answer.admitted.and_then(|leaf| identified(&opened, leaf));
        content.admitted = answer.admitted.map(LeafIndex::get);
        (content.node, content.size) = (Some(answer.node), Some(answer.size.get()));
    }
    let outcome = if content.listed { "listed" } else { "not-listed" };
    let language = output.language();
    output.print(NAME, outcome, &content, || content.text(language));
    if content.listed { Ok(()) } else { Err(Failure::Shown(Weight::Refuted)) }
}

impl Listed {
    fn text(&self, language: Language) -> String {
        let Some(station) = self.station else {
            return language.say("not on the imported roll; no node was asked").to_owned();
        };
        let there = if self.listed {
            language.say("is on the roll of station")
        } else {
            language.say("is not on the roll of station")
        };
        let mut text = format!("{there}: {station}");
        if self.listed {
            text += "\n";
            text += &match self.admitted {
                Some(leaf) => format!("{} {leaf}", language.say("has been identified, leaf")),
                None => language.say("has not been identified yet").to_owned(),
            };
        }
        if let Some(Identified { time_ms, unit }) = &self.identified {
            text += &format!(", {} {unit}, {}", language.say("unit"), time_in_words(*time_ms));
        }
        if let (Some(node), Some(size)) = (self.node, self.size) {
            let word = language.say("signed answer of node");
            text += &format!("\n({word} {node}, {size})");
        }
        text
    }
}

fn find(arguments: &RollFind, disk: &dyn Disk, output: &Output) -> Done {
    let language = output.language();
    let keys = tag_keys(disk, &arguments.keys, output)?;
    let (roll, _) = read_roll(&arguments.roll, disk)?;
    let registry = roll.into_registry(keys).map_err(failed)?;
    let entry = registry.find(&personal_number()?).map_err(failed)?;
    let found = Found { listed: entry.is_some(), station: entry.map(|entry| entry.home_station) };
    let outcome = if found.listed { "listed" } else { "not-listed" };
    output.print(NAME, outcome, &found, || match found.station {
        Some(station) => {
            let on = language.say("on the roll of station");
            format!("{on} {station}")
        }
        None => language.say("on no roll").to_owned(),
    });
    if found.listed { Ok(()) } else { Err(Failure::Shown(Weight::Refuted)) }
}
