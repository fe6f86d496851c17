//! The coordinator's figures: coverage, the running total and the sample's estimate.
//!
//! The running total is the site's. Where a parallel count has weighed a station's copies, its decision stands. The
//! inbox only adds the confirmed copies that are not filed yet, if that count would accept them.

use crate::election::Defect;
use crate::inbox::State;
use crate::ledger::LedgerView;
use crate::{CopyStatus, Election, Inbox, InboxError};
use serde::Serialize;
use std::collections::BTreeMap;
use tamga_ledger::kinds::Station;
use tamga_ledger::parallel::{Z_95, count_overtakes_estimate, estimate_ratio, sample_supports_estimate};
use tamga_ledger::tally::{BaseKind, VoteShares};

/// The number of protocols at each stage. A station has one protocol for each unit.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct Coverage {
    pub total: usize,
    /// Protocols with at least one copy that has not been set aside.
    pub received: usize,
    pub confirmed: usize,
    /// Protocols that are not confirmed here, but that a partner has filed.
    pub from_partners: usize,
}

/// The state of the count.
#[derive(Debug, Clone, Default, Serialize)]
pub struct Progress {
    pub coverage: Coverage,
    /// The coverage of each region, by its number.
    pub regions: BTreeMap<u32, Coverage>,
    /// The coverage of the sample's stations, if a sample was drawn.
    pub sample: Option<Coverage>,
    /// The number of copies that need a blind entry.
    pub typing: usize,
    /// The number of copies whose entries differ.
    pub disputed: usize,
    /// The number of confirmed copies whose photographs still need somebody's check.
    pub unchecked: usize,
    /// The number of copies that were made before their station opened. They are in no other figure.
    pub rehearsals: usize,
    /// The confirmed copies that contradict another copy of the same protocol. They are not in the totals.
    pub conflicts: Vec<u32>,
    /// The confirmed copies that violate a hard control relation. They are not in the totals.
    pub impossible: Vec<u32>,
    /// The confirmed copies that have more ballots than their station's ceiling. They are not in the totals.
    pub above_ceiling: Vec<u32>,
    pub totals: Vec<RunningTotal>,
}

/// The sum of one constituency's counted copies, including the partners'.
#[derive(Debug, Clone, Default, Serialize)]
pub struct RunningTotal {
    pub constituency: u32,
    /// The number of protocols in the sum.
    pub counted: usize,
    /// The number of protocols in the constituency.
    pub protocols: usize,
    /// The votes for each candidate and against all, followed by the invalid ballots.
    pub votes: Vec<u64>,
    /// Present while a sample that was drawn in advance supports it, and the count has not overtaken it.
    pub estimate: Option<Estimate>,
}

/// The shares that the sample's stations predict.
#[derive(Debug, Clone, Serialize)]
pub struct Estimate {
    /// The number of the sample's stations whose protocols are all confirmed.
    pub stations: usize,
    /// The number of the sample's stations in the constituency.
    pub drawn: usize,
    /// Each position's share, from 0 to 1, with the running total's base. That may leave out the invalid ballots.
    pub shares: Vec<f64>,
    /// The half-width of each share's 95% confidence interval.
    pub margins: Vec<f64>,
}

/// The stations of one constituency, while they are being added up.
#[derive(Default)]
struct ContestSums {
    total: RunningTotal,
    stations: usize,
    drawn: usize,
    /// The votes of each complete station in the sample.
    sampled: Vec<Vec<u64>>,
    /// The votes of all complete stations.
    joint: Vec<u64>,
    /// The most ballots that the other stations can have.
    uncounted: u64,
}

impl Inbox {
    pub fn progress(&self) -> Result<Progress, InboxError> {
        let view = LedgerView::read(self);
        self.read(|state| Progress::new(state, self.election(), &view))
    }
}

impl Progress {
    pub(crate) fn new(state: &State, election: &Election, view: &LedgerView) -> Self {
        let mut progress = Self { sample: state.sample.as_ref().map(|_| Coverage::default()), ..Self::default() };
        for copy in state.copies.all() {
            progress.unchecked += usize::from(state.copies.needs_check(copy));
            match state.copies.status(copy) {
                _ if copy.is_rehearsal => progress.rehearsals += 1,
                CopyStatus::Typing => progress.typing += 1,
                CopyStatus::Disputed => progress.disputed += 1,
                CopyStatus::Conflict => progress.conflicts.push(copy.id),
                CopyStatus::Confirmed | CopyStatus::Repeat | CopyStatus::SetAside(_) | CopyStatus::Rehearsal => {}
            }
        }
        let mut tallies: BTreeMap<u32, ContestSums> = BTreeMap::new();
        for station in election.definition().stations().values() {
            let is_used = state.copies.for_unit(station.number, 1).next().is_some()
                || view.counts.contains_key(&station.number)
                || view.disputed.contains(&station.number);
            if election.definition().is_spare(station.number) && !is_used {
                continue;
            }
            let own = progress.add_station(state, election, view, station);
            let Some(ballot) = election.ballot(station.number) else { continue };
            let protocols = match view.counts.get(&station.number).filter(|counts| counts.len() == ballot.positions()) {
                Some(counts) => vec![counts.clone()],
                None if view.leaves_out(station.number) => Vec::new(),
                None => own,
            };
            let tally = tallies.entry(ballot.number).or_default();
            let sum = |position| protocols.iter().filter_map(|counts| counts.get(position)).sum();
            let votes: Vec<u64> = (0..ballot.positions()).map(sum).collect();
            tally.total.votes.resize(votes.len(), 0);
            tally.joint.resize(votes.len(), 0);
            tally.total.votes.iter_mut().zip(&votes).for_each(|(total, votes)| *total += votes);
            tally.total.counted += protocols.len();
            tally.total.protocols += station.units.len();
            tally.stations += 1;
            let counts = (protocols.len() == station.units.len()).then_some(votes);
            match &counts {
                Some(counts) => {
                    tally.joint.iter_mut().zip(counts).for_each(|(sum, count)| *sum = sum.saturating_add(*count))
                }
                None => tally.uncounted = tally.uncounted.saturating_add(election.ceiling(station.number)),
            }
            if state.is_sampled(station.number) && !view.has_other_sample {
                tally.drawn += 1;
                tally.sampled.extend(counts);
            }
        }
        let finish = |(constituency, tally): (u32, ContestSums)| RunningTotal {
            constituency,
            estimate: tally
                .estimate(VoteShares::from_copies(election.definition(), constituency, &tally.joint).base().kind),
            ..tally.total
        };
        progress.totals = tallies.into_iter().map(finish).collect();
        progress
    }

    /// Adds a station to the coverage, and returns the vote counts of each of its usable protocols.
    fn add_station(
        &mut self,
        state: &State,
        election: &Election,
        view: &LedgerView,
        station: &Station,
    ) -> Vec<Vec<u64>> {
        let number = station.number;
        let region = election.definition().region_of(number).map(|region| region.number);
        let mut protocols = Vec::new();
        for unit in &station.units {
            let used = state.copies.in_use(number, *unit);
            let is_received = state.copies.for_unit(number, *unit).any(|copy| copy.set_aside.is_none());
            let region = region.map(|region| self.regions.entry(region).or_default());
            let sample = self.sample.as_mut().filter(|_| state.is_sampled(number));
            for coverage in [Some(&mut self.coverage), region, sample].into_iter().flatten() {
                coverage.total += 1;
                coverage.received += usize::from(is_received);
                coverage.confirmed += usize::from(used.is_some());
                coverage.from_partners += usize::from(used.is_none() && view.from_partners.contains(&number));
            }
            let Some((id, figures)) = used.and_then(|copy| Some((copy.id, copy.figures()?))) else { continue };
            match view.find_defect(election, number, figures) {
                Some(Defect::Impossible) => self.impossible.push(id),
                Some(Defect::AboveCeiling) => self.above_ceiling.push(id),
                None => protocols.push(election.split(figures).1),
            }
        }
        protocols
    }
}

impl ContestSums {
    fn estimate(&self, base: BaseKind) -> Option<Estimate> {
        if !sample_supports_estimate(self.sampled.len(), self.drawn) {
            return None;
        }
        let positions = self.total.votes.len().saturating_sub(usize::from(base == BaseKind::ValidBallots));
        let ballots: Vec<u64> = self.sampled.iter().map(|votes| votes.iter().take(positions).sum()).collect();
        let fraction = self.sampled.len() as f64 / self.stations as f64;
        let estimate = |position: usize| {
            let votes: Vec<u64> = self.sampled.iter().map(|votes| votes[position]).collect();
            let (share, variance) = estimate_ratio(&votes, &ballots, fraction);
            Some((share, Z_95 * variance?.sqrt()))
        };
        let estimates: Option<Vec<_>> = (0..positions).map(estimate).collect();
        let estimates = estimates?;
        let to_hundredths =
            |(share, margin): &(f64, f64)| ((share * 1e4).round() as u32, Some((margin * 1e4).ceil() as u32));
        if count_overtakes_estimate(
            &self.joint[..positions],
            self.uncounted,
            &Vec::from_iter(estimates.iter().map(to_hundredths)),
        ) {
            return None;
        }
        let (shares, margins) = estimates.into_iter().unzip();
        Some(Estimate { stations: self.sampled.len(), drawn: self.drawn, shares, margins })
    }
}
