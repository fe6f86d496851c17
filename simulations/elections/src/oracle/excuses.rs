//! Decides which wrong figures the ledger may rely on.
//!
//! The tally adds up protocols, so it may rely on a false one within the unit's voters. The assessment may only do so
//! where no entry says otherwise. Both answers come from the simulator's own notes of what was accepted.

use super::Paper;
use crate::scenario::CEILING;
use crate::story::{Counts, size};
use crate::world::{Author, UnitTruth};

/// Removes ballots that nobody cast, until at most `limit` ballots are left.
fn remove_stuffed(mut ballots: Counts, truth: &Counts, limit: u64) -> Counts {
    for (position, cast) in truth.iter().enumerate() {
        ballots[position] -= ballots[position].saturating_sub(*cast).min(size(&ballots).saturating_sub(limit));
    }
    ballots
}

/// Adds true ballots that were left out, until there are `limit` ballots.
fn add_omitted(mut ballots: Counts, truth: &Counts, limit: u64) -> Counts {
    for (position, cast) in truth.iter().enumerate() {
        ballots[position] += cast.saturating_sub(ballots[position]).min(limit.saturating_sub(size(&ballots)));
    }
    ballots
}

impl UnitTruth {
    /// Returns the paper that the tally may rely on. It is the true paper, except where the protocol misreports how the
    /// voters voted, or the unit has admitted people who never came. Neither excuses more ballots than voters.
    pub(crate) fn excused_paper(&self, cell: usize, has_ceiling: bool) -> Paper {
        let truth = self.figures().paper(cell);
        let Some(filed) = self.filed.filter(|filed| filed.author.is_trusted_by_tally()) else {
            return if self.is_disowned && self.filed.is_none() { Paper::default() } else { truth };
        };
        let is_plausible = !has_ceiling || self.admitted.iter().sum::<u64>() <= CEILING + self.voided;
        let voters = self.voters[cell].max(if is_plausible { self.admitted[cell] } else { 0 });
        let ballots = remove_stuffed(filed.figures.cells[cell], &truth.ballots, voters);
        // The signatures may only be wrong if both the protocol and the admissions are wrong in the same direction.
        let stated = filed.figures.signatures;
        let signatures = truth.signatures.clamp(stated.min(self.served_on_ledger), stated.max(self.served_on_ledger));
        Paper { ballots, signatures }
    }

    /// Returns `excused`, and each correction of it that an entry supports. An undisputed outcome must hold for all.
    pub(crate) fn list_evidenced_papers(&self, cell: usize, is_shown: bool, excused: Paper) -> Vec<Paper> {
        let truth = self.figures().cells[cell];
        if excused.ballots == truth {
            return vec![excused];
        }
        let scanned = size(&self.scanned(cell));
        let mut accounts = vec![excused.ballots];
        // A board that falsely finds the protocol's figures answers the other counts of that bag.
        if self.filed.is_some_and(|filed| self.false_counts[cell].contains(&filed.figures.cells[cell])) {
            return vec![excused];
        }
        let is_witnessed = self.is_witnessed(cell) || self.filed.is_some_and(|filed| filed.author == Author::Usurper);
        accounts.extend(is_witnessed.then_some(truth));
        if !self.has_failed_scanner {
            let is_known = self.has_shown_scanner || self.has_contrary_scanner;
            accounts.extend((is_shown && is_known).then(|| self.scanned(cell)));
        }
        let admitted = self.admitted[cell] + if is_shown { self.admitted_late } else { 0 };
        let recorded = admitted.saturating_sub(self.voided).max(if self.has_last_batch { scanned } else { 0 });
        accounts.extend(accounts.clone().into_iter().map(|ballots| add_omitted(ballots, &truth, recorded)));
        // A smaller and a larger number of ballots cannot both be true, so nothing is added to this account.
        if self.has_last_batch && !self.has_failed_scanner {
            accounts.push(remove_stuffed(excused.ballots, &truth, scanned));
        }
        accounts.sort_unstable();
        accounts.dedup();
        accounts.into_iter().map(|ballots| Paper { ballots, ..excused }).collect()
    }

    /// Returns the paper that a settled result may rely on, on a ledger of protocols. It is the true paper, except for
    /// errors in the protocol that no entry contradicts.
    pub(crate) fn excused_publication(&self, cell: usize) -> Paper {
        let truth = self.figures().paper(cell);
        let Some(stated) = self.filed.map(|filed| filed.figures.paper(cell)) else { return truth };
        let ballots = if self.is_witnessed(cell) {
            truth.ballots
        } else if self.has_witnessed_voters && size(&stated.ballots) < truth.signatures {
            add_omitted(stated.ballots, &truth.ballots, truth.signatures)
        } else {
            let voters = stated.signatures;
            remove_stuffed(add_omitted(stated.ballots, &truth.ballots, voters), &truth.ballots, voters)
        };
        Paper { ballots, ..stated }
    }

    fn is_witnessed(&self, cell: usize) -> bool {
        let truth = self.figures().cells[cell];
        self.is_witnessed[cell]
            || self.versions.iter().any(|version| version.figures.cells[cell] == truth && !version.is_overturned)
    }

    /// Returns whether the station left out voters together with their ballots. No paper audit draws such ballots.
    pub(crate) fn omits_voters(&self, cell: usize) -> bool {
        let stated = size(&self.excused_paper(cell, false).ballots);
        stated < size(&self.figures().cells[cell]) && self.admitted[cell] < self.voters[cell]
    }
}
