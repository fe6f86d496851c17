//! Imports the commission's figures into a parallel count, as a dated version.

use super::FilingError;
use super::journal::FilingJournal;
use super::report::Notices;
use super::session::{LedgerSession, sign};
use crate::Inbox;
use serde::Serialize;
use std::collections::BTreeMap;
use tamga_ledger::parallel::{OfficialCounts, SOURCE_BYTES_MAX, official_differences};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::verdict::Verdict;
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
    /// The stations that were rejected, or whose votes are withheld or implausible.
    pub held: Notices,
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

    /// Records the official counts of each station in `rows`, as `source` gave them at `as_of_ms`. Importing the same
    /// date again adds the stations that are missing, and replaces those that differ. `progress` is called with the
    /// number of records sent so far, and their total.
    ///
    /// # Errors
    /// Fails if the ledger cannot be reached, or if the date or the source is invalid.
    pub fn import_official(
        &mut self,
        as_of_ms: u64,
        source: &str,
        rows: &BTreeMap<u32, Vec<u64>>,
        progress: &dyn Fn(u64, u64),
    ) -> Result<ImportReport, FilingError> {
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
        let earlier = state.official_versions().iter().find(|version| {
            version.as_of_ms == as_of_ms && Some(version.organisation.as_str()) == state.organisation_of(&public.id())
        });
        let earlier = earlier.filter(|version| version.source == source);
        let mut report = ImportReport::default();
        let mut units = Vec::new();
        let mut records = Vec::new();
        for (station, counts) in rows {
            let unit = UnitId { station: *station, unit: 1 };
            let body = state.build_official_figures(*station, as_of_ms, source, counts.clone());
            if body.counts.is_empty() {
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
                true => builder.draft(Scope::Unit(unit), &[public], &OfficialCounts::from(body.clone()))?,
                false => builder.draft(Scope::Unit(unit), &[public], &body)?,
            };
            let verdict = state.review_draft(now_ms, draft.bytes()).map_err(|_| FilingError::KeyUnusable)?;
            if let Some(Verdict::Refused(refusal)) = verdict {
                report.rejected += 1;
                report.held.add(Some(unit), refusal.slug(), |language| {
                    say!(language, "Not filed: {reason}", reason = language.localize(refusal.text()))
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
        report.differing = official_differences(&self.state).iter().map(|comparison| comparison.station).collect();
        Ok(report)
    }
}
