//! Small queries about a ledger: its definition and its records.

use super::error::{CliResult, Failure, draft_error, library_error, usage_error};
use super::session::Session;
use crate::support::options::ScopeOptions;
use std::ops::ControlFlow;
use std::sync::Arc;
use tamga_author::author::{RecordBuilder, check_writable};
use tamga_author::drafting::DraftError;
use tamga_author::registry::scan_accepted;
use tamga_labels::stations::StationIndex;
use tamga_ledger::definition::Definition;
use tamga_ledger::entry::Entry;
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{Content, Form, Kind, LegalAct};
use tamga_ledger::record::{Record, Scope};
use tamga_ledger::state::RecordedAct;
use tamga_ledger::submission::record_of;
use tamga_ledger::tree::LeafIndex;
use tamga_platform::entropy::OsEntropy;
use tamga_verify::verify::{IndexedEntry, over_indexed_entries};
use tamga_verify::verify::{VerifiedSource, definition, find_record, over_entries, prove};

/// Returns the scope that `--constituency`, `--station` and `--unit` select on a ledger.
pub(crate) fn scope_from_args(about: &ScopeOptions, opened: &VerifiedSource<'_>) -> Result<Scope, Failure> {
    let definition = if about.station.is_some() { require_definition(opened)? } else { Definition::default() };
    about.to_scope(&StationIndex::from_labels(definition.station_labels()))
}

/// Reads the value of `--station`. Without codes any number is accepted, so that the caller can say what is missing.
pub fn read_station_option(definition: &Definition, typed: &str) -> Result<u32, Failure> {
    StationIndex::from_labels(definition.station_labels()).find(typed).map_err(library_error)
}

/// Reads the definition in order to name places. If it is unavailable, the places keep their numbers in records.
pub(crate) fn read_place_names(opened: &VerifiedSource<'_>) -> Definition {
    let known = opened.schedule.get().map(|(known, _)| known.clone());
    known.or_else(|| definition(opened).ok()?).unwrap_or_default()
}

/// Reads the election's definition, and fails if the ledger does not have all of it.
pub fn require_definition(opened: &VerifiedSource<'_>) -> Result<Definition, Failure> {
    definition(opened)?.ok_or_else(|| draft_error(DraftError::DefinitionMissing))
}

/// Creates a record builder whose drafts are numbered later by `number_draft`.
pub fn record_builder(opened: &VerifiedSource<'_>) -> RecordBuilder {
    RecordBuilder::new(*opened.trust.election_id(), Arc::new(OsEntropy))
        .with_seen_size(opened.checkpoint.checkpoint().size.get())
}

/// A record that the ledger has accepted.
pub struct AcceptedRecord {
    pub leaf: u64,
    time_ms: u64,
    pub id: RecordId,
    pub record: Record,
}

/// Reads the accepted, published records of one kind. A node can list where they are, but a copy or a mirror must be
/// scanned in full.
///
/// The records are not verified. They are only used to warn the user about mistakes.
pub fn read_accepted_records(
    opened: &VerifiedSource<'_>,
    kind: Kind,
    session: &Session,
) -> Result<Vec<AcceptedRecord>, Failure> {
    let mut records = Vec::new();
    let keep = |leaf: LeafIndex, entry: Vec<u8>, record: &Record| {
        let id = RecordId::from_record_bytes(&record.to_bytes());
        let time_ms = Entry::from_bytes(&entry).map_or(0, |entry| entry.time_ms);
        records.push(AcceptedRecord { leaf: leaf.get(), time_ms, id, record: record.clone() });
        Ok(ControlFlow::Continue(()))
    };
    session.progress("reading").run(|progress| scan_accepted(opened, &[kind], 0, keep, progress))?;
    Ok(records)
}

/// Reads the published acts, in the order of recording.
pub fn read_recorded_acts(opened: &VerifiedSource<'_>, session: &Session) -> Result<Vec<RecordedAct>, Failure> {
    let act = |AcceptedRecord { leaf, time_ms, id, record }| {
        let act = Content::decode_as::<LegalAct>(&record).ok()?;
        Some(RecordedAct { leaf, recorded_ms: time_ms, id, scope: record.scope, act })
    };
    Ok(read_accepted_records(opened, Kind::LegalAct, session)?.into_iter().filter_map(act).collect())
}

/// Fetches a published record and verifies its receipt.
pub(crate) fn read_published_record(opened: &VerifiedSource<'_>, id: &RecordId) -> Result<Option<Record>, Failure> {
    let leaf = find_record(opened, id, |_, _| {})?;
    Ok(record_of(prove(opened, leaf)?.1.entry()))
}

/// Like `read_published_record`, but returns `None` for a rejected record.
pub(crate) fn read_published_record_if_accepted(
    opened: &VerifiedSource<'_>,
    id: &RecordId,
) -> Result<Option<Record>, Failure> {
    let (_, receipt) = prove(opened, find_record(opened, id, |_, _| {})?)?;
    Ok(record_of(receipt.entry()).filter(|_| receipt.record_id() == *id && receipt.entry().verdict.is_accepted()))
}

/// Returns the newest version of the named form, or of the election's only form.
pub fn select_form<'a>(definition: &'a Definition, code: Option<&str>) -> Result<&'a Form, Failure> {
    let matching = || definition.forms().values().filter(|form| code.is_none_or(|code| form.code == code));
    let newest = matching().max_by_key(|form| form.version);
    newest.filter(|newest| matching().all(|form| form.code == newest.code)).ok_or_else(|| {
        let all = definition.forms().values().map(|form| form.code.as_str()).collect::<Vec<_>>().join(", ");
        usage_error!("cli.form_ambiguous", "choose one of the election's forms with --form: {all}", all)
    })
}

/// Runs `read` over all entries and their leaf indexes, with a progress bar.
pub fn scan_entries<T>(
    opened: &VerifiedSource<'_>,
    session: &Session,
    read: impl FnOnce(&mut dyn Iterator<Item = (u64, Vec<u8>)>) -> T,
) -> Result<T, Failure> {
    Ok(session.progress("reading entries").run(|progress| over_entries(opened, progress, read))?)
}

/// Like [`scan_entries`], for a question that needs no body of a routine entry. Whatever the last audit has read is
/// not fetched again.
pub fn scan_indexed_entries<T>(
    opened: &VerifiedSource<'_>,
    session: &Session,
    read: impl Fn(&mut dyn Iterator<Item = IndexedEntry>) -> T,
) -> Result<T, Failure> {
    Ok(session.progress("reading entries").run(|progress| over_indexed_entries(opened, progress, read))?)
}

/// Fails for an election under an older rules version, whose records are no longer written.
pub fn require_writable(opened: &VerifiedSource<'_>) -> CliResult {
    check_writable(opened.trust.election()).map_err(library_error)
}
