//! The notes about a commission's exports, and what a settled result owes to them.

use super::{World, organisations};
use crate::invariants::{Symptom, describe, find_contradiction_under};
use crate::oracle::REMOTE;
use crate::story::{Counts, add, size};
use crate::winners::{assess, excused_publication};
use std::collections::BTreeMap;
use std::fmt;
use tamga_ledger::assessment::{ContestAssessment, Standing};
use tamga_ledger::ids::{Digest, RecordId};
use tamga_ledger::kinds::{ActEffect, Basis, Stage};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::state::{ExportFact, ExportNote, ExportPlace};
use tamga_ledger::tally::Outcome;

/// The difference between one export and the ledger.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Export {
    /// The unit's true row, which waits.
    WaitingRow(UnitId),
    /// The constituency's true remote total, which waits.
    WaitingTotal(u32),
    /// A station of this constituency that is on no list.
    UnknownStation(u32, Counts),
    /// Nothing. The commission calls its list complete.
    Complete,
}

impl fmt::Display for Export {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::WaitingRow(unit) => write!(f, "An export has unit {unit:?}'s true row, which waits"),
            Self::WaitingTotal(number) => {
                write!(f, "An export has constituency {number}'s true remote total, which waits")
            }
            Self::UnknownStation(number, counts) => {
                write!(f, "An export has an unknown station with {counts:?} in constituency {number}")
            }
            Self::Complete => write!(f, "An export completes the list of stations"),
        }
    }
}

/// The facts of the accepted notes about one constituency.
#[derive(Debug, Clone, Default)]
pub(crate) struct ExportTruth {
    /// The protocol that was in force when each unit's true row waited.
    rows: BTreeMap<UnitId, RecordId>,
    /// The total that was in force when the true one waited.
    total: Option<RecordId>,
    /// The ballots of the unknown stations.
    unknown: Counts,
    is_list_open: bool,
}

impl World<'_> {
    pub(super) fn export(&mut self, export: Export, by_daily_key: bool) {
        if !self.is_evening() || self.is_sealed(Stage::Archive) {
            return;
        }
        let (event, facts) = match export {
            // The importer claims nothing about an annulled station.
            Export::WaitingRow(unit) if self.law().annuls(unit) => return,
            Export::WaitingRow(unit) => {
                let cell = self.scenario.constituency_of(unit.station) as usize - 1;
                let truth = &self.units[&unit];
                self.remote[cell].exports.rows.extend(truth.filed.map(|filed| (unit, filed.id)));
                let ballots = size(&truth.figures().cells[cell]);
                ("waiting row", vec![ExportFact::Differs(ExportPlace::Station(Basis::Hand, unit.station), ballots)])
            }
            Export::WaitingTotal(number) => {
                let truth = &mut self.remote[number as usize - 1];
                truth.exports.total = truth.filed.map(|(id, _)| id);
                let place = ExportPlace::Remote(Basis::Hand, number);
                ("waiting total", vec![ExportFact::Differs(place, size(&truth.ballots))])
            }
            Export::UnknownStation(number, counts) => {
                let place = ExportPlace::Row(number, format!("added-{}", self.state().size().get()));
                let truth = &mut self.remote[number as usize - 1].exports;
                truth.unknown = add(truth.unknown, counts);
                truth.is_list_open = true;
                ("unknown station", vec![ExportFact::ListOpen(number), ExportFact::Differs(place, size(&counts))])
            }
            Export::Complete => {
                self.remote.iter_mut().for_each(|truth| truth.exports.is_list_open = false);
                ("complete list", vec![ExportFact::ListComplete])
            }
        };
        self.coverage.count("exports", event);
        if by_daily_key {
            self.note_by_daily_key(&facts);
        } else {
            self.note_export(&facts);
        }
    }

    pub(super) fn note_export(&mut self, facts: &[ExportFact]) {
        for note in ExportNote::from_facts(ExportNote::HAND_TOPIC, Digest([7; 32]), facts) {
            assert!(self.submit(Scope::Election, &organisations(&[1]), &note.to_statement()).is_accepted());
        }
    }

    fn note_by_daily_key(&mut self, facts: &[ExportFact]) {
        let key = self.keys.create();
        let delegation = self.ledger.daily_delegation(1, &key);
        assert!(self.submit(Scope::Election, &organisations(&[1]), &delegation).is_accepted());
        for note in ExportNote::from_facts(ExportNote::HAND_TOPIC, Digest([7; 32]), facts) {
            assert!(self.submit(Scope::Election, std::slice::from_ref(&key), &note.to_takedown()).is_accepted());
        }
        self.coverage.count("exports", "by a daily key");
    }

    /// Has two organisations confirm that the unknown stations of the exports do not exist.
    pub(crate) fn confirm_list(&mut self) {
        if self.remote.iter().any(|truth| truth.exports.is_list_open || size(&truth.exports.unknown) > 0) {
            self.note_export(&[ExportFact::ListComplete]);
            self.endorse(Scope::Election, self.last_id());
            self.remote.iter_mut().for_each(|truth| truth.exports = ExportTruth::default());
        }
    }

    /// Checks that a settled result has a complete list, and holds with the ballots that the exports have shown.
    pub(crate) fn check_exports(&self) -> Option<(Symptom, String)> {
        if !self.scenario.is_publication {
            return None;
        }
        let has_notes = |truth: &ExportTruth| {
            truth.is_list_open || !truth.rows.is_empty() || truth.total.is_some() || size(&truth.unknown) > 0
        };
        self.remote.iter().find(|truth| has_notes(&truth.exports))?;
        let law = self.law();
        let is_declared = self.state().acts().iter().any(|act| matches!(act.act.effect, ActEffect::Elect { .. }));
        let mut settled = assess(self).into_iter().filter(|contest| contest.standing == Standing::Settled);
        settled.find_map(|ContestAssessment { result, .. }| {
            let cell = result.constituency as usize - 1;
            let remote = &self.remote[cell];
            let needs_list = !matches!(result.outcome, Outcome::Annulled | Outcome::NoVote);
            if remote.exports.is_list_open && needs_list && !is_declared && !self.is_sealed(Stage::Results) {
                return Some((Symptom::EvidenceIgnored, format!("{} is settled with an open list", describe(&result))));
            }
            let mut papers = excused_publication(self, &law, result.constituency);
            for (unit, id) in remote.exports.rows.iter().filter(|(unit, _)| !law.annuls(**unit)) {
                let truth = &self.units[unit];
                if truth.filed.is_some_and(|filed| filed.id == *id) {
                    papers.get_mut(unit)?.ballots = truth.figures().cells[cell];
                }
            }
            let total = &mut papers.get_mut(&REMOTE)?.ballots;
            let is_waiting = remote.exports.total == remote.filed.map(|(id, _)| id);
            *total = add(if is_waiting { remote.ballots } else { *total }, remote.exports.unknown);
            let lawful = find_contradiction_under(self, &law, &result, &papers)?;
            Some((
                Symptom::EvidenceIgnored,
                format!("{} is settled, and exports support {lawful:?}", describe(&result)),
            ))
        })
    }
}
