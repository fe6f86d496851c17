//! `tamga protocols scans`: shows a signer which file each drafted protocol records as its scan.

use super::args::ProtocolsScansArgs;
use crate::support::documents::DocumentFile;
use crate::support::error::{CliResult, Failure, invalid_file, read_error, usage_error};
use crate::support::files::{hash_file, read_file};
use crate::support::session::Session;
use serde::Serialize;
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use tamga_author::author::{DraftSet, SET_BYTES_MAX};
use tamga_labels::places::unit_code;
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::{Content, Kind, Protocol};
use tamga_ledger::record::{Scope, UnitId};
use tamga_platform::disk::Disk;
use tamga_verify::verify::FailureKind;

#[derive(Serialize)]
struct RecordedScan<'a> {
    unit: String,
    #[serde(skip)]
    code: String,
    digest: Option<Digest>,
    /// The names of the files that have this digest.
    files: &'a [String],
}

pub(super) fn run(arguments: &ProtocolsScansArgs, session: &Session) -> CliResult {
    let ProtocolsScansArgs { drafts, scans, codes } = arguments;
    let definition = codes.read(&**session.disk())?;
    let protocols = read_drafted_protocols(drafts, session.disk())?;
    let mut names = session.disk().list(scans).map_err(|error| read_error(scans, error))?;
    // A scan's name starts with its station's code or number. Without the definition, a code is known by its digits.
    let initials: BTreeSet<char> =
        protocols.iter().filter_map(|(unit, _)| definition.station_code(unit.station).chars().next()).collect();
    let names_station = |name: &str| {
        name.starts_with(|letter| initials.contains(&letter))
            || (name.starts_with(char::is_alphanumeric) && name.contains(|sign: char| sign.is_ascii_digit()))
    };
    names.retain(|name| names_station(name) && !scans.join(name).is_dir());
    names.sort_unstable();
    let mut files: BTreeMap<[u8; 32], Vec<String>> = BTreeMap::new();
    for name in names {
        // A draft records the file without its metadata, or a list that declares it an own sheet. Earlier versions of
        // this program recorded the file as it is.
        let path = scans.join(&name);
        let as_own_sheet = DocumentFile::read(session.disk(), &path, true)?.digest;
        for digest in BTreeSet::from([
            DocumentFile::read_digest(session.disk(), &path)?,
            as_own_sheet,
            hash_file(session.disk(), &path)?,
        ]) {
            files.entry(digest.0).or_default().push(name.clone());
        }
    }
    let mut recorded = Vec::new();
    for (unit, protocol) in protocols {
        let digest = protocol.scan.0;
        let files = digest.and_then(|digest| files.get(&digest.0)).map_or(&[][..], Vec::as_slice);
        recorded.push(RecordedScan { unit: unit.format_numbers(), code: unit_code(&definition, unit), digest, files });
    }
    let is_complete = recorded.iter().all(|scan| !scan.files.is_empty());
    session.print("protocols", if is_complete { "found" } else { "faults" }, &json!({ "scans": recorded }), || {
        let missing = session.language().say("no file in the folder is the scan that this draft records: do not sign");
        let describe = |RecordedScan { code, files, .. }: &RecordedScan<'_>| {
            format!("{code:<8} {}\n", if files.is_empty() { missing.to_owned() } else { files.join(", ") })
        };
        recorded.iter().map(describe).collect()
    });
    if is_complete { Ok(()) } else { Err(Failure::Reported(FailureKind::Refuted)) }
}

/// Returns the protocols in a file of drafts, of which there is at least one.
pub(super) fn read_drafted_protocols(drafts: &Path, disk: &Arc<dyn Disk>) -> Result<Vec<(UnitId, Protocol)>, Failure> {
    let no_protocols = || {
        usage_error!(
            "cli.no_drafted_protocols",
            "{path} is not a file of drafted protocols: give the protocols.drafts that tamga protocols enter wrote",
            path = drafts.display()
        )
    };
    let set = DraftSet::from_bytes(&read_file(disk, drafts, SET_BYTES_MAX as u64)?).ok_or_else(no_protocols)?;
    let set = set.map_err(|error| invalid_file(drafts, error))?;
    let mut protocols = Vec::new();
    for record in set.drafts().iter().map(|draft| draft.record()).filter(|one| one.is_kind(Kind::Protocol)) {
        let Scope::Unit(unit) = record.scope else { continue };
        protocols.push((unit, Content::decode_as::<Protocol>(record).map_err(|error| invalid_file(drafts, error))?));
    }
    if protocols.is_empty() { Err(no_protocols()) } else { Ok(protocols) }
}
