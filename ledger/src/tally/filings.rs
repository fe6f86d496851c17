//! Adds up the units' counts and protocols for [`ElectionFigures`](super::ElectionFigures).

use super::groups::{Group, Groups, Memo};
use super::{BasisResult, Coverage, add, own_counts};
use crate::kinds::{Basis, Constituency};
use crate::record::UnitId;
use crate::state::{Legal, State};
use std::cell::OnceCell;

/// One group's parts of the sums in this file.
#[derive(Default)]
pub(super) struct FilingSums {
    protocols: OnceCell<FiledProtocols>,
    shown: Memo<(u32, Basis), (Coverage, Vec<u64>)>,
}

/// The fields of [`ElectionFigures`](super::ElectionFigures) that count protocols.
#[derive(Default)]
pub(super) struct FiledProtocols {
    pub(super) machine: Coverage,
    pub(super) hand: Coverage,
    pub(super) blocked: Vec<UnitId>,
}

/// The filings of all units, under the acts in `legal`.
#[derive(Clone, Copy)]
pub(super) struct Filings<'a> {
    pub(super) state: &'a State,
    pub(super) legal: &'a Legal,
    pub(super) groups: &'a Groups,
}

impl Filings<'_> {
    pub(super) fn count_protocols(self) -> FiledProtocols {
        let mut sum = FiledProtocols::default();
        for group in self.groups.all() {
            let part = group.sums.filings.protocols.get_or_init(|| self.count_protocols_in(group));
            sum.machine.add(part.machine);
            sum.hand.add(part.hand);
            sum.blocked.extend(&part.blocked);
        }
        sum
    }

    fn count_protocols_in(self, group: &Group) -> FiledProtocols {
        let state = self.state;
        let mut part = FiledProtocols::default();
        for id in self.list_expected(group) {
            let hand = state.hand_protocol(id);
            let machine_is_due = state.is_due(id, Basis::Machine);
            part.machine.of += u32::from(machine_is_due);
            part.machine.n += u32::from(machine_is_due && state.has_machine_count(id));
            part.hand.of += u32::from(state.is_due(id, Basis::Hand));
            part.hand.n += u32::from(hand.is_some_and(|protocol| !protocol.blocked));
            if hand.is_some_and(|protocol| protocol.blocked) {
                part.blocked.push(id);
            }
        }
        part
    }

    pub(super) fn basis_result(self, constituency: &Constituency, basis: Basis) -> BasisResult {
        let Self { state, legal, groups } = self;
        let number = constituency.number;
        let mut result = BasisResult { counts: vec![0; constituency.positions()], ..BasisResult::default() };
        for group in groups.showing(number) {
            let part = group.sums.filings.shown.get((number, basis), || self.sum_shown(group, constituency, basis));
            result.coverage.add(part.0);
            add(&mut result.counts, &part.1);
        }
        if let Some(total) = state.remote_total(basis, number) {
            result.remote_opened = true;
            result.remote_counts = total.counts.clone();
            add(&mut result.counts, &total.counts);
        } else if state.definition().is_protocols_only() {
            result.remote_opened = state.definition().remote_ballots_max(number) == 0;
        } else if let Some(opening) = state.remote_openings(basis, number).last() {
            result.remote_opened = true;
            result.remote_counts = opening.counts.clone();
            result.remote_uncertain = state.remote_changes(opening, basis, number, legal).papers;
            add(&mut result.counts, &opening.counts);
        } else if state.covers_no_ballot(basis, number, legal) {
            result.remote_opened = true;
        }
        result
    }

    fn sum_shown(self, group: &Group, constituency: &Constituency, basis: Basis) -> (Coverage, Vec<u64>) {
        let state = self.state;
        let number = constituency.number;
        let mut coverage = Coverage::default();
        let mut sum = vec![0; constituency.positions()];
        let showing =
            self.list_expected(group).filter(|id| state.definition().shown_constituency(id.station) == number);
        for id in showing.filter(|id| state.is_due(*id, basis)) {
            coverage.of += 1;
            if let Some(counts) = state.unit(id).and_then(|unit| own_counts(state, unit, number, basis)) {
                coverage.n += 1;
                add(&mut sum, counts);
            }
        }
        (coverage, sum)
    }

    /// Iterates over a group's units, except annulled ones and unused spares.
    fn list_expected(self, group: &Group) -> impl Iterator<Item = UnitId> {
        let units = group.units.iter().copied();
        units.filter(move |id| !self.legal.is_annulled(*id) && !self.state.is_unused_spare(id.station))
    }
}
