//! Closed lists. The constituency's candidates are the lists, and who fills a list's seats is decided elsewhere.
//!
//! One vote can move a list across a threshold, and with it many seats. Seats are therefore computed from the counts so
//! far. While ballots are uncertain, they are only final once the calculation has a proof for them.

use super::apportion::{Method, QuotaRound, Quotient};
use super::threshold::{Bases, Threshold, ThresholdTest};
use super::{BaseKind, BoundedContest, Conclusion, Interval, Outcome, TieBreak};
use crate::kinds::Candidate;
use crate::tally::without;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The rule by which lists share a constituency's seats.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClosedLists {
    /// How the qualifying lists share the seats.
    pub method: Method,
    /// The thresholds, all of which a list must meet.
    pub thresholds: Vec<(Area, Threshold)>,
    /// The names of the regions in which the regional threshold does not apply.
    pub exempt_regions: Vec<String>,
    /// The most seats that one list may take in the constituency.
    pub cap: Option<u32>,
}

/// Where a threshold is measured.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Area {
    /// In the constituency itself.
    Constituency,
    /// In all constituencies with lists together.
    Nation,
    /// In each region.
    Region,
}

/// Returns what identifies a list across constituencies, in which its position may differ.
#[must_use]
pub fn list_key(list: &Candidate) -> (String, String) {
    (list.name_ky.clone(), list.name_ru.clone())
}

/// The votes of each list in an area that may span constituencies.
#[derive(Debug, Clone, Default)]
pub struct AreaTotals {
    votes: BTreeMap<(String, String), u64>,
    bases: Bases,
}

impl AreaTotals {
    /// Adds one constituency's figures within the area.
    pub fn add(&mut self, lists: &[Candidate], counts: &[u64], struck: &[u32], electorate: u64) {
        self.bases.add(Bases::new(counts, struck, Interval::exactly(electorate)));
        for (list, votes) in lists.iter().zip(without(counts, struck)) {
            let sum = self.votes.entry(list_key(list)).or_default();
            *sum = sum.saturating_add(votes);
        }
    }

    fn test(&self, key: &(String, String), threshold: Threshold) -> ThresholdTest {
        threshold.test(self.votes.get(key).copied().unwrap_or(0), self.bases, 0, 0)
    }
}

/// One region's totals.
#[derive(Debug, Clone, Default)]
pub struct Region {
    /// The names by which a rule can exempt the region.
    pub names: [String; 2],
    /// The sums of its stations' shown counts.
    pub totals: AreaTotals,
}

/// The totals of all constituencies with lists.
#[derive(Debug, Clone, Default)]
pub struct Nation {
    /// The national totals.
    pub totals: AreaTotals,
    /// The regions, by the number of their territory.
    pub regions: BTreeMap<u32, Region>,
    /// Whether any of these constituencies has uncertain ballots.
    pub is_uncertain: bool,
}

/// The seats of a constituency's lists on the counts so far, and the steps that lead to them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Allocation {
    /// How the seats are shared.
    pub method: Method,
    /// The number of seats to fill.
    pub seats: u32,
    /// The most seats that one list may take.
    pub cap: Option<u32>,
    /// Whether the outcome is [`Outcome::Allocated`]. Otherwise every figure here is provisional.
    pub is_final: bool,
    /// The lists, in ballot order.
    pub lists: Vec<ListResult>,
    /// Under largest remainder, the first division and each one that the cap made necessary.
    pub rounds: Vec<QuotaRound>,
    /// Under D'Hondt, the quotients in descending order, as far as the first that takes no seat.
    pub quotients: Vec<Quotient>,
    /// The positions of the lists with equal claims to the last seats.
    pub tied: Vec<u32>,
    /// The number of seats that wait for a lot between those lists. It is 0 once the tie is broken.
    pub undrawn: u32,
    /// The seats that the assessment disputes, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub open_seats: Option<OpenSeats>,
}

/// The part of an [`Allocation`] that is disputed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpenSeats {
    /// The most seats that went to another list in any one of the worlds that were tried.
    pub seats: u32,
    /// The position of the list that is closest to gaining a seat, and the votes that it lacks.
    pub closest: Option<(u32, u64)>,
    /// For each list, a number of seats that it is proven to have.
    pub seats_min: Vec<u32>,
}

/// One list's part of an [`Allocation`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListResult {
    /// The list's ballot position.
    pub position: u32,
    /// Its votes in the constituency.
    pub votes: u64,
    /// Whether it was disqualified or withdrew.
    pub is_excluded: bool,
    /// How it fares against each threshold on the counts so far. Empty if it is excluded.
    pub thresholds: Vec<ListThreshold>,
    /// Whether it takes part in the division of seats.
    pub qualifies: bool,
    /// Its seats, without any that wait for a lot.
    pub seats: u32,
}

/// A list's votes, compared with one threshold.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListThreshold {
    /// Where the threshold is measured.
    pub area: Area,
    /// For a regional threshold, the territory in which the list has the fewest votes to spare.
    pub region: Option<u32>,
    /// The comparison.
    pub test: ThresholdTest,
}

impl ClosedLists {
    /// Returns whether votes in other constituencies can change the seats.
    pub(crate) fn reads_nation(&self) -> bool {
        self.thresholds.iter().any(|(area, _)| *area != Area::Constituency)
    }

    pub(super) fn allocate(
        &self,
        contest: &BoundedContest<'_>,
        bases: Bases,
        nation: Option<&Nation>,
    ) -> (Conclusion, Allocation) {
        let waits_for_nation = self.reads_nation() && nation.is_none_or(|nation| nation.is_uncertain);
        let is_exact = contest.bound() == 0 && !waits_for_nation;
        let qualify = |(list, &votes): (&Candidate, &u64)| {
            let is_excluded = contest.without_seat.contains(&list.position);
            let thresholds = if is_excluded { Vec::new() } else { self.test_thresholds(list, votes, bases, nation) };
            let qualifies = !is_excluded && votes > 0 && thresholds.iter().all(|one| one.test.distance() >= 0);
            ListResult { position: list.position, votes, is_excluded, thresholds, qualifies, seats: 0 }
        };
        let mut allocation = Allocation {
            method: self.method,
            seats: contest.seats,
            cap: self.cap,
            is_final: false,
            lists: contest.candidates.iter().zip(contest.counts).map(qualify).collect(),
            rounds: Vec::new(),
            quotients: Vec::new(),
            tied: Vec::new(),
            undrawn: 0,
            open_seats: None,
        };
        allocation.apportion(match contest.ties {
            TieBreak::Lots(_) if !is_exact => TieBreak::Lots(&[]),
            ties => ties,
        });
        let conclusion = contest.unless_failed(match allocation.undrawn {
            _ if !is_exact => Conclusion::new(Outcome::Undecided),
            0 => Conclusion::new(Outcome::Allocated),
            _ => Conclusion { contenders: allocation.tied.clone(), ..Conclusion::new(Outcome::Tied) },
        });
        allocation.is_final = conclusion.outcome == Outcome::Allocated;
        (conclusion, allocation)
    }

    fn test_thresholds(
        &self,
        list: &Candidate,
        votes: u64,
        bases: Bases,
        nation: Option<&Nation>,
    ) -> Vec<ListThreshold> {
        let key = list_key(list);
        let test = |&(area, threshold): &(Area, Threshold)| {
            let (region, test) = match area {
                Area::Constituency => (None, threshold.test(votes, bases, 0, 0)),
                Area::Nation => (None, nation?.totals.test(&key, threshold)),
                Area::Region => {
                    let regions = nation?.regions.iter().filter(|(_, region)| self.applies_in(region));
                    let tests = regions.map(|(number, region)| (Some(*number), region.totals.test(&key, threshold)));
                    tests.min_by_key(|(_, test)| test.distance())?
                }
            };
            Some(ListThreshold { area, region, test })
        };
        self.thresholds.iter().filter_map(test).collect()
    }

    /// Returns whether the regional threshold applies in `region`. One without ballots would exclude every list.
    fn applies_in(&self, region: &Region) -> bool {
        region.totals.bases.get(BaseKind::AllBallots) > 0
            && !region.names.iter().any(|name| self.exempt_regions.contains(name))
    }
}
