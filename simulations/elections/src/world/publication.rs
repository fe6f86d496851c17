//! The records that only a ledger of protocols has: machine protocols, remote totals and their confirmations.

use super::truth::Figures;
use super::{World, organisations};
use crate::story::{Counts, Edit, size};
use tamga_ledger::ids::{Digest, Maybe, RecordId};
use tamga_ledger::kinds::{Basis, Code, Protocol, ProtocolBasis, Statement};
use tamga_ledger::record::{Scope, UnitId};
use tamga_test_election::counted;

/// The topic of a statement that confirms a record.
const CONFIRMS: u8 = 5;

/// A constituency's true remote ballots, and the totals that the ledger has accepted for them.
#[derive(Debug, Clone, Default)]
pub(crate) struct RemoteTruth {
    pub(crate) ballots: Counts,
    /// The latest hand total.
    pub(crate) filed: Option<(RecordId, Counts)>,
    /// Whether any total has stated the true counts.
    pub(crate) is_witnessed: bool,
    pub(super) exports: super::exports::ExportTruth,
}

impl World<'_> {
    pub(super) fn cast_remotely(&mut self, constituency: u32, ballots: Counts) {
        if !self.is_evening() {
            self.remote[constituency as usize - 1].ballots = ballots;
        }
    }

    /// Files or corrects the scanner's count, which has every ballot of the station.
    pub(super) fn publish_machine(&mut self, unit: UnitId, typos: &[Edit]) {
        let cell = self.scenario.constituency_of(unit.station) as usize - 1;
        let truth = self.units[&unit].figures();
        let Figures { cells, signatures } = truth.edit(self.scenario, unit.station, typos);
        let counts = self.scenario.list_counts(&cells[cell]);
        let ballots = size(&cells[cell]);
        let invalid = *counts.last().unwrap();
        let lines = [signatures, ballots, invalid, ballots - invalid];
        let body = Protocol { basis: ProtocolBasis::Machine.code(), ..counted::protocol(lines, &counts) };
        let earlier = self.state().unit(unit).and_then(|unit| unit.protocol(Basis::Machine)).map(|one| one.id);
        if self.submit_with(Scope::Unit(unit), &organisations(&[1]), &body, earlier, Vec::new()).is_accepted() {
            self.coverage.count("machine protocols", if earlier.is_some() { "corrected" } else { "first" });
            self.units.get_mut(&unit).unwrap().is_witnessed[cell] |= cells == truth.cells;
        }
    }

    pub(crate) fn publish_remote(&mut self, constituency: u32, basis: Basis, typos: &[Edit]) {
        let cell = constituency as usize - 1;
        let truth = self.remote[cell].ballots;
        // Station 1 shows the first cell, so its edits apply to that one.
        let [counts, _] = Figures { cells: [truth; 2], signatures: 0 }.edit(self.scenario, 1, typos).cells;
        let body = self.state().build_remote_total(basis, self.scenario.list_counts(&counts));
        let earlier = self.state().remote_total(basis, constituency).map(|total| total.id);
        let scope = Scope::Constituency(constituency);
        if self.submit_with(scope, &organisations(&[1]), &body, earlier, Vec::new()).is_accepted() {
            self.coverage.count("remote totals", if earlier.is_some() { "corrected" } else { "first" });
            self.remote[cell].is_witnessed |= counts == truth;
            if basis == Basis::Hand {
                self.remote[cell].filed = Some((self.last_id(), counts));
            }
        }
    }

    /// Confirms the hand total in force if it agrees with the paper.
    pub(crate) fn confirm_remote(&mut self, constituency: u32) {
        let truth = &self.remote[constituency as usize - 1];
        if let Some((id, _)) = truth.filed.filter(|(_, counts)| *counts == truth.ballots) {
            self.endorse(Scope::Constituency(constituency), id);
            self.coverage.count("remote totals", "confirmed");
        }
    }

    /// Has two organisations, or else a quorum, each state that they confirm a record.
    pub(super) fn endorse(&mut self, scope: Scope, record: RecordId) {
        let statement = Statement {
            topic: Code::from_number(CONFIRMS),
            subject: Maybe(Some(Digest(record.0))),
            text: String::new(),
        };
        for key in self.two_organisations() {
            self.submit(scope, &[key], &statement);
        }
    }
}
