//! Imports the commission's figures into a parallel count, as a dated version.

use super::FilingError;
use super::journal::FilingJournal;
use super::report::Notices;
use super::session::{LedgerSession, sign};
use crate::Inbox;
use serde::Serialize;
use std::collections::BTreeMap;
use std::path::PathBuf;
use tamga_import::table::OfficialTable;
use tamga_ledger::parallel::{OfficialCounts, OfficialVersion, SOURCE_BYTES_MAX};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::state::State;
use tamga_ledger::verdict::Verdict;
use tamga_platform::stored::{StoredError, StoredFile};
use tamga_verify::verify::CertainView;
use tamga_words::say;

/// The outcome of an import.
#[derive(Debug, Clone, Default, Serialize)]
pub struct ImportReport {
    /// The number of stations that this import has recorded.
    pub recorded: usize,
    /// The number of stations that the version already had with the same figures.
    pub unchanged: usize,
    /// The number of stations that the ledger does not accept now.
    pub rejected: usize,
    /// The stations where the official figures differ from a copy or an earlier version, largest difference first.
    pub differing: Vec<u32>,
    /// The stations that had votes in an earlier version, and are now recorded as having none.
    pub vanished: Vec<u32>,
    /// The other stations that had votes and are not in the table. It may be only a part, so nothing was recorded.
    pub absent: Vec<u32>,
    /// The stations that were rejected, or whose votes are withheld or implausible.
    pub held: Notices,
}

impl Inbox {
    /// Keeps the `bytes` of an official table as evidence, in a file that is named after their digest.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn keep_official_table(&self, table: &OfficialTable, bytes: &[u8]) -> Result<PathBuf, StoredError> {
        let path = self.folder().join("official").join(table.digest.to_string());
        StoredFile::new(self.disk(), &path).write(bytes).map(|()| path)
    }
}

/// Finds the stations that have votes in an organisation's `versions` up to `as_of_ms`, but none in the table.
///
/// An absent station has only lost its votes if the table seems complete: it has most of those stations, every row
/// names its station, and no other table has supplied the station for the same time.
fn find_lost_votes(
    versions: &[&OfficialVersion],
    as_of_ms: u64,
    table: &OfficialTable,
    is_partial: bool,
) -> ImportReport {
    let mut latest: BTreeMap<u32, (u64, &[u64])> = BTreeMap::new();
    for version in versions.iter().filter(|version| version.as_of_ms <= as_of_ms) {
        latest.extend(version.stations.iter().map(|(station, row)| (*station, (version.as_of_ms, &row.counts[..]))));
    }
    latest.retain(|_, (_, counts)| counts.iter().any(|count| *count > 0));
    let covered = latest.keys().filter(|station| table.listed.contains(*station)).count();
    let is_whole = !is_partial && !table.has_nameless_rows && covered * 2 > latest.len();
    let mut report = ImportReport::default();
    for (station, _) in latest.into_iter().filter(|(_, (time_ms, _))| *time_ms < as_of_ms) {
        if table.without_votes.contains(&station) || (is_whole && !table.listed.contains(&station)) {
            report.vanished.push(station);
        } else if !is_partial && !table.listed.contains(&station) {
            report.absent.push(station);
        }
    }
    report
}

fn list_zeros(state: &State, station: u32) -> Vec<u64> {
    let definition = state.definition();
    vec![0; definition.constituency(definition.shown_constituency(station)).map_or(0, |one| one.positions())]
}

impl LedgerSession {
    /// Opens the parallel count that the inbox is connected to.
    ///
    /// # Errors
    /// Fails like [`open`](Self::open), and if the ledger is an official one.
    pub fn open_parallel(inbox: &Inbox) -> Result<Self, FilingError> {
        let session = Self::open(inbox)?;
        if session.state.definition().is_parallel() { Ok(session) } else { Err(FilingError::NotParallel) }
    }

    /// Records the official counts of each station in `table`, as `source` gave them at `as_of_ms`. Importing the same
    /// date again adds the stations that are missing, and replaces those that differ. `progress` is called with the
    /// number of records sent so far, and their total.
    ///
    /// # Errors
    /// Fails if the ledger cannot be reached, or if the date or the source is invalid.
    pub fn import_official(
        &mut self,
        as_of_ms: u64,
        source: &str,
        table: &OfficialTable,
        is_partial: bool,
        progress: &dyn Fn(u64, u64),
    ) -> Result<ImportReport, FilingError> {
        self.check_writable()?;
        let state = &self.state;
        let now_ms = self.now_ms();
        if as_of_ms > now_ms {
            return Err(FilingError::FutureDate);
        }
        // A version cannot be withdrawn, so a mistyped year would stay the baseline of every comparison.
        if state.definition().stations().values().all(|station| as_of_ms < station.opens_ms) {
            return Err(FilingError::EarlyDate);
        }
        if source.len() > SOURCE_BYTES_MAX || source.contains(char::is_control) {
            return Err(FilingError::Source { bytes: SOURCE_BYTES_MAX });
        }
        let key = self.usable_key()?;
        let public = key.signer().public_key();
        let mut journal = FilingJournal::read(self)?;
        let builder = self.builder(public.id(), journal.last_sequence);
        let is_own =
            |version: &&OfficialVersion| Some(version.organisation.as_str()) == state.organisation_of(&public.id());
        let versions: Vec<_> = state.official_versions().iter().filter(is_own).collect();
        let earlier = versions.iter().find(|version| {
            version.as_of_ms == as_of_ms
                && version.source.split(OfficialTable::DIGEST_LABEL).next()
                    == source.split(OfficialTable::DIGEST_LABEL).next()
        });
        let mut report = find_lost_votes(&versions, as_of_ms, table, is_partial);
        let mut rows = table.counts.clone();
        rows.extend(report.vanished.iter().map(|station| (*station, list_zeros(state, *station))));
        let source = table.label_source(state, source);
        let mut units = Vec::new();
        let mut records = Vec::new();
        for (station, counts) in &rows {
            let unit = UnitId { station: *station, unit: 1 };
            let body = state.build_official_figures(*station, as_of_ms, &source, counts.clone());
            if body.counts.is_empty() && table.counts.contains_key(station) {
                report.held.add(Some(unit), "secret-counts", |language| {
                    language
                        .say("The official votes are withheld: they could reveal how a few people voted.")
                        .to_owned()
                });
            }
            if body.counts.iter().fold(0, |sum, count| count.saturating_add(sum)) > state.definition().ceiling(*station)
            {
                report.held.add(Some(unit), "above-ceiling", |language| {
                    language.say("The table has more ballots than the station can have voters. Check it.").to_owned()
                });
            }
            if earlier.and_then(|version| version.stations.get(station)).is_some_and(|row| row.counts == body.counts) {
                report.unchanged += 1;
                continue;
            }
            let draft = match state.takes_official_counts() {
                true => builder.draft(Scope::Unit(unit), &[public], &OfficialCounts::from(body))?,
                false => builder.draft(Scope::Unit(unit), &[public], &body)?,
            };
            let verdict = state.review_draft(now_ms, draft.bytes()).map_err(|_| FilingError::KeyUnusable)?;
            if let Some(Verdict::Refused(refusal)) = verdict {
                report.rejected += 1;
                report.held.add(Some(unit), refusal.slug(), |language| {
                    say!(language, "Not filed: {reason}", reason = language.say(refusal.text()))
                });
            } else {
                units.push(unit);
                records.push(sign(draft, key.signer())?);
            }
        }
        journal.last_sequence = builder.last_used(&public.id());
        journal.imports.iter_mut().for_each(|dates| _ = dates.insert(as_of_ms));
        journal.save(self)?;
        for (unit, rejection) in units.into_iter().zip(self.publish_with_progress(&records, progress)?) {
            if let Some(verdict) = rejection {
                report.rejected += 1;
                report.held.add_unfiled(unit, "rejected", &FilingError::Rejected { verdict });
            } else {
                report.recorded += 1;
            }
        }
        let count = CertainView::new(&self.state).parallel.unwrap_or_default();
        report.differing = count.differences(0).map(|one| one.station).collect();
        Ok(report)
    }
}
