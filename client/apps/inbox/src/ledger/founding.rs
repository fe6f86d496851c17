//! Turns an inbox's lists into the definition of a parallel count.

use super::{FilingError, file_error, ledger_file, ledger_folder};
use crate::Inbox;
use crate::election::VOTERS_MAX_DEFAULT;
use crate::template::RULES_VERSION;
use std::collections::BTreeSet;
use std::io;
use tamga_author::document::DOCUMENT_BYTES_MAX;
use tamga_author::election::DefinitionFiles;
use tamga_ledger::definition::part_digest;
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::{Body as _, DefinitionPart};
use tamga_ledger::parallel::{commit_to_sample, is_unofficial_origin};
use toml_edit::{DocumentMut, Item, Table, value};

const MAIN_FILE: &str = "election.toml";
const PARTS_FILE: &str = "parts.json";
const REHEARSAL_ORIGIN: &str = "rehearsal.";

/// The facts that a parallel count needs besides the inbox's lists. They bound what the missing copies could change.
#[derive(Debug, Clone, Copy, Default)]
pub struct ParallelSettings {
    /// The most voters that a station can have, unless the lists give its own ceiling.
    pub voters_max: Option<u32>,
    /// The most ballots that can be cast for a constituency outside its stations.
    pub remote_ballots_max: Option<u32>,
}

/// Returns the election files of a parallel count over the inbox's stations and candidates. They commit to the inbox's
/// sample without revealing it.
///
/// # Errors
/// Fails if the inbox's files cannot be read.
pub fn parallel_files(inbox: &Inbox, settings: ParallelSettings) -> Result<DefinitionFiles, FilingError> {
    let disk = &inbox.platform().disk;
    let folder = inbox.election_folder();
    let mut files = DefinitionFiles::new();
    for name in disk.list(&folder).map_err(|error| file_error(&folder, error))? {
        let path = folder.join(&name);
        let bytes = disk.read(&path, DOCUMENT_BYTES_MAX).map_err(|error| file_error(&path, error))?;
        files.insert(name, String::from_utf8_lossy(&bytes).into_owned());
    }
    let main = files.entry(MAIN_FILE.to_owned()).or_default();
    let parsed = main.parse::<DocumentMut>();
    let mut document = parsed.map_err(|error| file_error(&folder.join(MAIN_FILE), io::Error::other(error)))?;

    let mut parallel = Table::new();
    if let Some(ballots) = settings.remote_ballots_max {
        parallel["remote_ballots_max"] = value(i64::from(ballots));
    }
    if let Some(sample) = inbox.sample()? {
        parallel["sample_size"] = value(i64::try_from(sample.drawn().len()).unwrap_or(i64::MAX));
        parallel["sample_commitment"] = value(commit_to_sample(&sample.seed()).to_string());
    }
    document["parallel"] = Item::Table(parallel);
    // Inboxes used to write files that held every copy back until the last station had closed.
    let is_generated = document["origin"].as_str().is_some_and(|origin| origin.starts_with("observers.example/"));
    if is_generated && document["rules"].get("version").and_then(Item::as_integer) != Some(RULES_VERSION) {
        document["law"]["counts_wait_for"] = value("own-station");
    }
    document["rules"]["version"] = value(RULES_VERSION);
    // A node adds up all stations for each checkpoint, and judges nothing meanwhile.
    let seconds = inbox.election().definition().stations().len().div_ceil(1_000).clamp(1, 10);
    if is_generated {
        document["rules"]["checkpoint_interval_ms"] = value(1_000 * seconds as i64);
    }
    let is_bounded = document["rules"].get("voters_max").is_some() || inbox.election().definition().has_electorates();
    if settings.voters_max.is_some() || !is_bounded {
        document["rules"]["voters_max"] = value(i64::from(settings.voters_max.unwrap_or(VOTERS_MAX_DEFAULT)));
    }
    make_unofficial(&mut document);
    *main = document.to_string();
    Ok(files)
}

/// Marks the origin as unofficial, and removes what only a commission's definition can have.
fn make_unofficial(document: &mut DocumentMut) {
    let origin = document.get("origin").and_then(Item::as_str).unwrap_or_default();
    let origin = match origin.strip_prefix(REHEARSAL_ORIGIN) {
        _ if is_unofficial_origin(origin) => origin.to_owned(),
        Some(rest) => format!("{REHEARSAL_ORIGIN}unofficial.{rest}"),
        None => format!("unofficial.{origin}"),
    };
    document["origin"] = value(origin);
    document.remove("follows");
    let Some(law) = document.get_mut("law").and_then(Item::as_table_mut) else { return };
    // A base that is a line of the form is unknown wherever only the votes are.
    law.retain(|key, item| !(key.ends_with("_base") && item.as_str().is_some_and(|base| base.starts_with("line"))));
}

/// Keeps the parts of a parallel count's definition, which [`connect`](super::connect) submits once its nodes run.
/// Earlier definitions stay, because a second attempt at founding must not strand the first count.
///
/// # Errors
/// Fails if they cannot be saved.
pub fn remember_definition(inbox: &Inbox, parts: &[DefinitionPart]) -> Result<(), FilingError> {
    let mut definitions = read_definitions(inbox)?;
    definitions.insert(parts.iter().map(|part| hex::encode(part.to_bytes())).collect());
    Ok(ledger_file(inbox, PARTS_FILE).write_json(&definitions)?)
}

/// Returns whether a parallel count has been founded from this inbox.
///
/// # Errors
/// Fails if the inbox's files cannot be read.
pub fn has_founded(inbox: &Inbox) -> Result<bool, FilingError> {
    Ok(!read_definitions(inbox)?.is_empty())
}

/// Returns the remembered definition whose parts have these digests.
pub(super) fn find_definition(inbox: &Inbox, digests: &[Digest]) -> Result<Vec<DefinitionPart>, FilingError> {
    let decode = |text: &String| DefinitionPart::from_unsigned(&hex::decode(text).ok()?).ok();
    for definition in read_definitions(inbox)? {
        let parts: Option<Vec<_>> = definition.iter().map(decode).collect();
        let damaged = || file_error(&ledger_folder(inbox).join(PARTS_FILE), io::ErrorKind::InvalidData);
        let parts = parts.ok_or_else(damaged)?;
        if parts.iter().map(|part| part_digest(&part.to_bytes())).eq(digests.iter().copied()) {
            return Ok(parts);
        }
    }
    Err(FilingError::NotDefined)
}

fn read_definitions(inbox: &Inbox) -> Result<BTreeSet<Vec<String>>, FilingError> {
    Ok(ledger_file(inbox, PARTS_FILE).read_json()?.unwrap_or_default())
}
