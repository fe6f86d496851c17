//! Releases of hidden cells, as the holders' tool carries them out.

use super::World;
use crate::invariants::Symptom;
use crate::oracle::releases::{Total, differ_safely, find_unsafe_change};
use crate::scenario::Party;
use crate::secrecy::Pile;
use crate::story::Decision;
use std::collections::BTreeSet;
use tamga_ledger::ids::{Digest, Maybe};
use tamga_ledger::kinds::{Basis, Release, ReleaseItem, ReleaseStep};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::remote::ReleaseSet;
use tamga_ledger::tally::Outcome;
use tamga_ledger::testing::certain_results;
use tamga_test_election::remote::{holder_key, proposal};

impl World<'_> {
    /// Has the honest holders, except the `absent` one, release every total that they can.
    pub(crate) fn release(&mut self, absent: u8, is_forced: bool) {
        let is_present = |holder: &u8| *holder != absent && self.scenario.party != Party::Holder(*holder);
        let holders: Vec<u8> = (1..=3).filter(is_present).collect();
        if self.state().may_release(self.ledger.time_ms).is_err() {
            return;
        }
        // Version 4 relies on the holders to heed their tool's warnings.
        let heeds_warnings = !is_forced || self.state().rules() < 5;
        for constituency in 1..=self.scenario.constituencies() {
            holders.iter().for_each(|holder| self.send_sum(*holder, constituency, false));
            let legal = self.state().legal_at(self.ledger.time_ms);
            let Ok((set, order)) = self.state().next_release(constituency, &legal) else { continue };
            let is_first = self.state().total_releases(constituency).is_empty();
            let is_refused = match order {
                Some(_) => !self.list_open_seats().contains(&constituency),
                None => is_first && self.state().is_narrowed_by_annulments(&set, &legal),
            };
            if is_refused || (heeds_warnings && self.has_concerns(constituency)) {
                continue;
            }
            self.submit(Scope::Election, &[holder_key(holders[0])], &proposal(&[constituency]));
            let digest = set.digest(&self.state().election_id());
            holders.iter().for_each(|holder| self.approve(*holder, constituency, digest));
            holders.iter().for_each(|holder| self.send_sum(*holder, constituency, false));
        }
    }

    /// Has a court order a further sum wherever a seat is undecided, and the holders carry it out.
    pub(crate) fn order_further_sums(&mut self, absent: u8) {
        if self.state().rules() < 6 || self.state().may_release(self.ledger.time_ms).is_err() {
            return;
        }
        let constituencies = self.list_open_seats();
        for constituency in &constituencies {
            self.decide_lawfully(Decision::OpenSum(*constituency), 0, true);
        }
        if !constituencies.is_empty() {
            self.release(absent, true);
        }
    }

    fn list_open_seats(&self) -> Vec<u32> {
        let mut results = certain_results(self.state());
        results.retain(|result| matches!(result.outcome, Outcome::Undecided | Outcome::MayFail));
        results.iter().map(|result| result.constituency).collect()
    }

    /// Returns the units whose counts for this cell somebody outside the station may know, and those that showed them.
    pub(crate) fn list_known_units(&self, cell: usize) -> (BTreeSet<UnitId>, BTreeSet<UnitId>) {
        let mut known = BTreeSet::new();
        let mut shown = BTreeSet::new();
        for (unit, truth) in &self.units {
            let is_shown = (truth.has_shown_scanner || truth.versions.iter().any(|version| version.is_shown))
                && self.scenario.shown_cell(unit.station) == Some(cell);
            let is_transcribed = truth.versions.iter().any(|version| version.author.transcribes());
            known.extend((is_shown || is_transcribed || truth.has_complaint[cell]).then_some(*unit));
            shown.extend(is_shown.then_some(*unit));
        }
        (known, shown)
    }

    /// Returns whether the holders' tool warns of outstanding units, or of annulments above a tenth of the ballots.
    fn has_concerns(&self, constituency: u32) -> bool {
        let state = self.state();
        let legal = state.legal();
        let is_outstanding = |unit: &UnitId| {
            let protocol = state.unit(*unit).and_then(|recorded| recorded.protocol(Basis::Hand));
            protocol.map_or_else(|| state.is_due(*unit, Basis::Hand), |protocol| protocol.blocked)
                || state.awaits_recount(*unit, &legal)
                || !state.unproven_cells(*unit).is_empty()
        };
        let cells = || self.units.keys().filter_map(|unit| state.hidden_cell_in_force(*unit, constituency));
        let annulled: u32 = cells().filter(|cell| legal.is_annulled(cell.unit)).map(|cell| cell.ballots).sum();
        self.units.keys().filter(|unit| !legal.is_annulled(**unit)).any(is_outstanding)
            || 10 * annulled > cells().map(|cell| cell.ballots).sum()
    }

    pub(super) fn approve(&mut self, holder: u8, constituency: u32, digest: Digest) {
        let items = vec![ReleaseItem { constituency, set: Maybe(Some(digest)), sum: Vec::new() }];
        self.submit(Scope::Election, &[holder_key(holder)], &Release { step: ReleaseStep::Approve.code(), items });
    }

    /// Sends a holder's sum for the latest release if it is unopened, or complains if a share is bad.
    pub(super) fn send_sum(&mut self, holder: u8, constituency: u32, is_false: bool) {
        let latest = self.state().total_releases(constituency).last();
        let Some(release) = latest.filter(|release| release.opened.is_none() && !release.has_sum_of(holder)) else {
            return;
        };
        let set = release.set.clone();
        let cheated: Vec<_> = set
            .cells
            .iter()
            .filter(|cell| self.bad_shares.get(&cell.proof_leaf).is_some_and(|bad| bad.0 == holder))
            .collect();
        if !cheated.is_empty() {
            cheated.into_iter().for_each(|cell| self.complain(holder, cell.unit, cell.proof_leaf));
            return;
        }
        let mut item = self.ledger.sum_of(holder, &set);
        item.sum[0] ^= u8::from(is_false);
        let body = Release { step: ReleaseStep::Sum.code(), items: vec![item] };
        self.submit(Scope::Election, &[holder_key(holder)], &body);
        if self.state().opened_total(constituency).is_some_and(|(opened, _)| *opened == set) {
            self.publish_total(&set);
        }
    }

    pub(super) fn complain(&mut self, holder: u8, unit: UnitId, proof_leaf: u64) {
        let complaint = self.ledger.complaint_about(holder, unit, proof_leaf);
        let verdict = self.submit(Scope::Unit(unit), &[holder_key(holder)], &complaint);
        if !verdict.is_accepted() {
            return;
        }
        if let Some((_, constituencies)) = self.bad_shares.get(&proof_leaf) {
            let truth = self.units.get_mut(&unit).unwrap();
            constituencies.iter().for_each(|number| truth.has_complaint[*number as usize - 1] = true);
        } else {
            self.violate(
                Symptom::HonestStationAccused,
                format!("a complaint about unit {unit:?}'s good shares is upheld"),
            );
        }
    }

    fn publish_total(&mut self, set: &ReleaseSet) {
        let cell = set.constituency as usize - 1;
        let mut sum = Vec::new();
        for released in &set.cells {
            let truth = &self.units[&released.unit];
            let (counts, author) = truth.committed[&released.commitment.0];
            // The commission knows the cells that it made up, so they conceal nothing from it.
            if author.is_forger() && self.scenario.party == Party::Commission {
                continue;
            }
            let is_true = counts == truth.figures().cells[cell];
            let piles = if is_true {
                vec![Pile::Scanned, Pile::Unscanned]
            } else {
                vec![Pile::Invented(released.commitment.0)]
            };
            sum.extend(piles.into_iter().map(|pile| self.unknown(released.unit, cell, pile)));
        }
        let total = list_cells(set);
        let is_cheated = self.units.values().any(|truth| truth.has_complaint[cell]);
        if self.state().total_releases(set.constituency).last().is_some_and(|release| release.order.is_some()) {
            self.public_sums.add_ordered(cell, sum);
            let (known, _) = self.list_known_units(cell);
            if let Some(group) = find_unsafe_change(&self.opened[cell], &total, &known).filter(|_| !is_cheated) {
                self.violate(Symptom::FewBallotsExposed, format!("a further sum {group}"));
            }
            self.coverage.count("opened totals", if self.opened[cell].len() < 2 { "ordered" } else { "ordered third" });
            self.opened[cell].push(total);
            return;
        }
        self.public_sums.add(cell, sum);
        if !is_cheated && self.opened[cell].iter().any(|earlier| !differ_safely(earlier, &total)) {
            self.violate(Symptom::HiddenCellExposed, "two totals differ in too few cells".to_owned());
        }
        self.coverage.count("opened totals", if self.opened[cell].is_empty() { "first" } else { "second" });
        self.opened[cell].push(total);
    }

    /// Returns the totals that the holders have approved, whether or not they could open them.
    pub(crate) fn list_releases(&self, constituency: u32) -> Vec<Total> {
        self.state().total_releases(constituency).iter().map(|release| list_cells(&release.set)).collect()
    }
}

fn list_cells(set: &ReleaseSet) -> Total {
    set.cells.iter().map(|cell| (cell.unit, (cell.ballots.into(), cell.commitment.0))).collect()
}
