//! Looks up one voter: `tamga roll find` searches an imported roll, and `tamga roll listed` asks the nodes.

use super::station_codes::read_codes;
use super::{NAME, read_roll};
use crate::registry::options::{RollFindOptions, RollListedOptions};
use crate::registry::tag_key::{check_fingerprint, load_tag_keys};
use crate::support::error::{CliResult, Failure, library_error};
use crate::support::keys::{ElectionMode, load_record_key};
use crate::support::ledger::{read_station_option, require_definition};
use crate::support::sender::NodeClient;
use crate::support::session::{Question as UserQuestion, Session};
use crate::support::source::open_source;
use serde::Serialize;
use std::path::Path;
use tamga_author::author::time_in_words;
use tamga_author::registry::{ImportedRegistry, PersonalNumber, RegistryAdapter as _, TagKeys, voter_code};
use tamga_device::Question;
use tamga_labels::places::unit_code;
use tamga_ledger::definition::Definition;
use tamga_ledger::entry::Entry;
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::submission::record_of;
use tamga_ledger::tree::LeafIndex;
use tamga_platform::disk::Disk;
use tamga_verify::verify::{FailureKind, VerifiedSource, prove};
use tamga_words::Language;

/// Whether a voter is on the roll, and at which station. It omits the personal number.
#[derive(Serialize)]
struct FindOutput {
    listed: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    station: Option<u32>,
    /// The voter's code, if `--code` was given.
    #[serde(skip_serializing_if = "Option::is_none")]
    code: Option<String>,
}

/// Asks for a personal number. It is not taken as a command-line argument, which other users could see
/// and which the shell would save in its history.
fn read_personal_number(session: &Session) -> Result<PersonalNumber, Failure> {
    let line = session.ask(&UserQuestion::PersonalNumber).map_err(library_error)?;
    PersonalNumber::parse_grouped(line.trim()).map_err(library_error)
}

/// A node's answer about one voter. It omits both the personal number and the tag.
#[derive(Serialize)]
struct InquiryOutput {
    listed: bool,
    /// The station that was queried, or `None` if the voter is not on the imported roll and no node was asked.
    station: Option<u32>,
    admitted: Option<u64>,
    /// Where and when the voter was identified, if that entry is published.
    #[serde(skip_serializing_if = "Option::is_none")]
    identified: Option<IdentificationView>,
    /// The id of the node that answered.
    node: Option<u32>,
    size: Option<u64>,
}

#[derive(Serialize)]
struct IdentificationView {
    time_ms: u64,
    #[serde(serialize_with = "as_text")]
    unit: UnitId,
}

fn as_text<S: serde::Serializer>(unit: &UnitId, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&unit.format_numbers())
}

/// Looks up and verifies where and when a voter was identified, so that staff can explain a refusal to the voter.
fn look_up_identification(opened: &VerifiedSource<'_>, leaf: LeafIndex) -> Option<IdentificationView> {
    let entry = Entry::from_bytes(&prove(opened, leaf).ok()?.0.entry).ok()?;
    let Scope::Unit(unit) = record_of(&entry)?.scope else { return None };
    Some(IdentificationView { time_ms: entry.time_ms, unit })
}

/// Opens an imported roll for look-ups. With other tag keys than its own, every voter would seem to be missing.
fn open_registry(roll: &Path, keys: &TagKeys, disk: &dyn Disk) -> Result<ImportedRegistry, Failure> {
    let registry = read_roll(roll, disk)?.0.into_registry(keys.clone()).map_err(library_error)?;
    check_fingerprint(disk, roll, keys)?;
    Ok(registry)
}

/// Runs `tamga roll listed`, which asks a node whether a voter is on the roll and has been identified.
pub(super) fn ask_nodes(arguments: &RollListedOptions, session: &Session) -> CliResult {
    let keys = load_tag_keys(&arguments.keys, session)?;
    let number = read_personal_number(session)?;
    let tag = keys.tag(&number);
    let on_roll = match &arguments.location.roll {
        Some(roll) => open_registry(roll, &keys, &**session.disk())?.find(&number).map_err(library_error)?,
        None => None,
    };
    let mut content =
        InquiryOutput { listed: false, station: None, admitted: None, identified: None, node: None, size: None };
    let mut definition = Definition::default();
    if on_roll.is_some() || arguments.location.station.is_some() {
        let source = open_source(&arguments.source, session)?;
        let opened = VerifiedSource::open(&*source, &arguments.keys.pinned.genesis)?;
        definition = require_definition(&opened)?;
        let home_station = match on_roll {
            Some(entry) => entry.home_station,
            None => read_station_option(&definition, arguments.location.station.as_deref().unwrap_or_default())?,
        };
        content.station = Some(home_station);
        let key =
            load_record_key(&arguments.key, ElectionMode::from_trust(&opened.trust), &arguments.passphrase, session)?;
        let question = Question { home_station, tag, standing: None };
        let sender = NodeClient::new(opened.trust.clone(), &arguments.nodes, &*source)?;
        let answer = sender.inquire(&question, key.signer())?.answer;
        content.listed = answer.listed;
        // If the entry is not published yet, only its leaf index is shown.
        content.identified = answer.admitted.and_then(|leaf| look_up_identification(&opened, leaf));
        content.admitted = answer.admitted.map(LeafIndex::get);
        content.node = Some(answer.node);
        content.size = Some(answer.size.get());
    }
    let outcome = if content.listed { "listed" } else { "not-listed" };
    let language = session.language();
    session.print(NAME, outcome, &content, || content.text(&definition, language));
    if content.listed { Ok(()) } else { Err(Failure::Reported(FailureKind::Refuted)) }
}

impl InquiryOutput {
    fn text(&self, definition: &Definition, language: Language) -> String {
        let Some(station) = self.station else {
            return language.say("not on the imported roll; no node was queried").to_owned();
        };
        let there = if self.listed {
            language.say("is on the roll of station")
        } else {
            language.say("is not on the roll of station")
        };
        let mut text = format!("{there}: {}", definition.station_code(station));
        if self.listed {
            text += "\n";
            text += &match self.admitted {
                Some(leaf) => format!("{} {leaf}", language.say("has been identified, entry")),
                None => language.say("has not been identified yet").to_owned(),
            };
        }
        if let Some(IdentificationView { time_ms, unit }) = &self.identified {
            text +=
                &format!(", {} {}, {}", language.say("unit"), unit_code(definition, *unit), time_in_words(*time_ms));
        }
        if let (Some(node), Some(size)) = (self.node, self.size) {
            let word = language.say("signed answer of node");
            text += &format!("\n({word} {node}, {size})");
        }
        text
    }
}

/// Runs `tamga roll find`, which searches an imported roll for a voter.
pub(super) fn find_voter(arguments: &RollFindOptions, session: &Session) -> CliResult {
    let language = session.language();
    let keys = load_tag_keys(&arguments.keys, session)?;
    let registry = open_registry(&arguments.roll, &keys, &**session.disk())?;
    let codes = read_codes(&arguments.roll, &**session.disk())?;
    let number = read_personal_number(session)?;
    // A voter whom an amendment added is not in the imported roll, but has a code too.
    let code = arguments.code.then(|| voter_code(keys.election(), &keys.tag(&number)));
    let entry = registry.find(&number).map_err(library_error)?;
    let found = FindOutput { listed: entry.is_some(), station: entry.map(|entry| entry.home_station), code };
    let outcome = if found.listed { "listed" } else { "not-listed" };
    session.print(NAME, outcome, &found, || {
        let place = match found.station {
            Some(station) => format!("{} {}", language.say("on the roll of station"), codes.name(station)),
            None => language.say("not on any roll").to_owned(),
        };
        let code = found.code.as_ref().map(|code| format!("\n{}: {code}", language.say("voter's code")));
        place + &code.unwrap_or_default()
    });
    if found.listed { Ok(()) } else { Err(Failure::Reported(FailureKind::Refuted)) }
}
