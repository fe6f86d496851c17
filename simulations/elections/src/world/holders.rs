//! Releases of hidden cells, as the holders' tool carries them out.

use super::World;
use crate::invariants::Symptom;
use crate::oracle::releases::{Total, differ_safely};
use crate::scenario::Party;
use crate::secrecy::Pile;
use tamga_ledger::ids::{Digest, Maybe};
use tamga_ledger::kinds::{Basis, Release, ReleaseItem, ReleaseStep};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::remote::ReleaseSet;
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
            let Ok(set) = self.state().next_release_set(constituency, &legal) else { continue };
            let is_first = self.state().total_releases(constituency).is_empty();
            let is_refused = is_first && self.state().is_narrowed_by_annulments(&set, &legal);
            if is_refused || (heeds_warnings && self.has_concerns(constituency)) {
                continue;
            }
            self.submit(Scope::Election, &[holder_key(holders[0])], &proposal(&[constituency]));
            let digest = set.digest(&self.state().election_id());
            holders.iter().for_each(|holder| self.approve(*holder, constituency, digest));
            holders.iter().for_each(|holder| self.send_sum(*holder, constituency, false));
        }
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
        self.submit(Scope::Election, &[holder_key(holder)], &Release { step: ReleaseStep::Approve as u8, items });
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
        let body = Release { step: ReleaseStep::Sum as u8, items: vec![item] };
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
                format!("a complaint about unit {unit}'s good shares is upheld"),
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
        self.public_sums.add(cell, sum);
        let total = list_cells(set);
        let is_cheated = self.units.values().any(|truth| truth.has_complaint[cell]);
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
