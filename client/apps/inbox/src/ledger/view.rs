//! A summary of the ledger for the staff's pages, which must not wait for a node. Each pass rewrites it.

use super::matching::BallotMatcher;
use super::session::LedgerSession;
use super::{FilingError, ledger_file};
use crate::copies::Event;
use crate::election::Defect;
use crate::{Election, Inbox, InboxError};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use tamga_ledger::kinds::Basis;
use tamga_ledger::parallel::CopyStatus;
use tamga_ledger::record::UnitId;

const VIEW_FILE: &str = "view.json";

/// The ledger as the last pass saw it.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct LedgerView {
    ledger: String,
    /// The counts that a parallel count uses for each station, in the inbox's ballot order.
    pub(crate) counts: BTreeMap<u32, Vec<u64>>,
    /// The stations for which another organisation has filed a usable copy.
    pub(crate) from_partners: BTreeSet<u32>,
    /// The stations that are not counted because the organisations' copies differ.
    pub(crate) disputed: BTreeSet<u32>,
    /// The stations that are not counted because their only copy exceeds the ledger's ceiling.
    #[serde(default)]
    pub(crate) above_ceiling: BTreeSet<u32>,
    /// The stations that are not counted because they have too few ballots to show.
    #[serde(default)]
    pub(crate) without_counts: BTreeSet<u32>,
    /// Whether the count is committed to a sample that is not this inbox's.
    pub(crate) has_other_sample: bool,
    pub unknown: Vec<UnknownRecord>,
}

/// The organisation's latest record about a unit, which this inbox did not file or has forgotten.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct UnknownRecord {
    pub unit: UnitId,
    pub leaf: u64,
    /// The record's counts, in the ledger's ballot order. They are empty in a withdrawal, and on an official ledger.
    pub counts: Vec<u64>,
    /// The counts of the inbox's own confirmed copy, if it has one.
    pub own_counts: Option<Vec<u64>>,
    pub is_key_revoked: bool,
    /// Whether a coordinator has chosen to leave the record in force.
    pub is_kept: bool,
}

impl LedgerView {
    pub(super) fn new(
        session: &LedgerSession,
        organisation: &str,
        unknown: Vec<UnknownRecord>,
    ) -> Result<Self, FilingError> {
        let state = &session.state;
        let own = session.inbox.election().definition();
        let ledger = session.connection.election.to_string();
        let mut view = Self { ledger, unknown, has_other_sample: session.has_other_sample()?, ..Self::default() };
        let mut matcher = BallotMatcher::new(own, state.definition());
        for unit in own.units().filter(|_| state.definition().is_parallel()) {
            let status = state.copy_status(unit.station);
            view.disputed.extend((status == CopyStatus::Disputed).then_some(unit.station));
            view.above_ceiling.extend((status == CopyStatus::AboveCeiling).then_some(unit.station));
            view.without_counts.extend((status == CopyStatus::WithoutCounts).then_some(unit.station));
            let is_usable = matches!(status, CopyStatus::Counted | CopyStatus::WithoutCounts);
            if is_usable && state.copies(unit.station).iter().any(|copy| copy.organisation != organisation) {
                view.from_partners.insert(unit.station);
            }
            let counted = state.unit(unit).and_then(|unit| unit.protocol(Basis::Hand)).filter(|one| !one.blocked);
            if let (Some(counted), Ok(positions)) = (counted, matcher.find_positions(unit)) {
                let ordered: BTreeMap<usize, u64> = positions.into_iter().zip(counted.counts.iter().copied()).collect();
                view.counts.insert(unit.station, ordered.into_values().collect());
            }
        }
        Ok(view)
    }

    /// Reads the view, and applies the decisions made since. A damaged one is empty until the next pass.
    pub(crate) fn read(inbox: &Inbox) -> Self {
        let mut view: Self = ledger_file(inbox, VIEW_FILE).read_json().ok().flatten().unwrap_or_default();
        let decisions = read_decisions(inbox, &view.ledger).unwrap_or_default();
        view.unknown.retain(|record| decisions.get(&record.leaf) != Some(&true));
        view.unknown.iter_mut().for_each(|record| record.is_kept = decisions.contains_key(&record.leaf));
        view
    }

    pub(super) fn save(&self, inbox: &Inbox) -> Result<(), FilingError> {
        Ok(ledger_file(inbox, VIEW_FILE).write_derived_json(self)?)
    }

    /// Returns why a confirmed copy is left out of the totals. A partner's matching copy lifts the ceiling.
    pub(crate) fn find_defect(&self, election: &Election, station: u32, figures: &[u32]) -> Option<Defect> {
        match election.find_defect(station, figures) {
            Some(Defect::AboveCeiling) if self.counts.get(&station) == Some(&election.split(figures).1) => None,
            None if self.above_ceiling.contains(&station) => Some(Defect::AboveCeiling),
            defect => defect,
        }
    }

    /// Returns whether a parallel count has copies of a station, but leaves it out.
    pub(crate) fn leaves_out(&self, station: u32) -> bool {
        [&self.disputed, &self.above_ceiling, &self.without_counts].iter().any(|stations| stations.contains(&station))
    }

    pub(crate) fn count_undecided(&self) -> usize {
        self.unknown.iter().filter(|record| !record.is_kept).count()
    }

    /// Keeps or withdraws the selected records. The next pass replaces a withdrawn one with the inbox's own copy, or
    /// with a withdrawal if it has none.
    pub fn decide(
        &mut self,
        inbox: &Inbox,
        is_withdrawn: bool,
        is_selected: impl Fn(&UnknownRecord) -> bool,
    ) -> Result<(), InboxError> {
        inbox.write(|transaction| {
            self.unknown.iter().filter(|record| is_selected(record)).try_for_each(|record| {
                transaction.record(Event::RecordDecided {
                    ledger: self.ledger.clone(),
                    leaf: record.leaf,
                    is_withdrawn,
                })
            })
        })?;
        *self = Self::read(inbox);
        Ok(())
    }
}

/// Returns whether each record that a coordinator has decided about is withdrawn, by leaf.
pub(super) fn read_decisions(inbox: &Inbox, ledger: &str) -> Result<BTreeMap<u64, bool>, InboxError> {
    inbox.read(|state| {
        let decisions = state.withdrawals.iter().filter(|((other, _), _)| other == ledger);
        decisions.map(|((_, leaf), is_withdrawn)| (*leaf, *is_withdrawn)).collect()
    })
}
