//! Measures how many of a contest's ballots were counted a second time, and whether that alone proves its outcome.
//!
//! A second count comes from a scanner, an audit board or a recount. An observer's copy repeats the first count, so it
//! can reveal a changed protocol, but not a false one. It is reported apart, and confirms nothing. Nor does a second
//! count for which only the commission vouches, because one file can be published twice.

use crate::assessment::{Account, AccountStatus, ContestAssessment, CurrentResults, Source, Standing, UnitAssessment};
use crate::kinds::{Basis, Constituency};
use crate::state::{Changes, State};
use crate::tally::{CertainResult, Group, Scenarios, Slack, TallyUnits, ballots_counted_differently};
use itertools::Itertools as _;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;
use tamga_platform::planted;

/// How many of a contest's counted ballots have been compared with another account of their votes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Comparison {
    /// The ballots in the counts.
    pub ballots: u64,
    /// Those that a scanner, an audit board or a recount has counted too. A withheld count is not a comparison.
    pub second_count: u64,
    /// Those of `second_count` for which neither a scanner nor another organisation has signed the second count.
    #[serde(default)]
    pub unvouched: u64,
    /// Those in the protocols of which an observer has filed a copy.
    pub copied: u64,
    /// Whether the outcome holds even if every ballot without a second count is wrong, and every `unvouched` one too.
    pub proves_outcome: bool,
}

/// Some units' part in one contest's [`Comparison`].
#[derive(Debug, Default)]
struct ComparedPart {
    second_count: u64,
    unvouched: u64,
    copied: u64,
    slack: Slack,
}

/// The parts of each group of stations, by constituency. It is empty until the first update.
#[derive(Debug, Default)]
pub(super) struct SecondCounts(Vec<BTreeMap<u32, ComparedPart>>);

impl SecondCounts {
    /// Returns each contest's comparison. `contests` and `units` must come from `current`.
    pub(super) fn update(
        &mut self,
        state: &State,
        current: &CurrentResults<'_>,
        contests: &[ContestAssessment],
        units: &[Arc<UnitAssessment>],
    ) -> Vec<Comparison> {
        let mut comparisons = self.compare(state, current, contests, units);
        // The commission could otherwise annul the stations that nobody has checked, and call the rest confirmed.
        let has_proof = comparisons.iter().any(|one| one.proves_outcome);
        if let Some(vouched) = current.without_lone_records().filter(|_| has_proof) {
            let contests = vouched.assess_briefly();
            let units = vouched.assess_units(&contests).collect_vec();
            for (own, other) in comparisons.iter_mut().zip(Self::default().compare(state, vouched, &contests, &units)) {
                own.proves_outcome &= other.proves_outcome;
            }
        }
        comparisons
    }

    fn compare(
        &mut self,
        state: &State,
        current: &CurrentResults<'_>,
        contests: &[ContestAssessment],
        units: &[Arc<UnitAssessment>],
    ) -> Vec<Comparison> {
        let tally = current.tally_units();
        let mut sums = self.sum_groups(state, tally, &current.changes, units);
        for ContestAssessment { result, .. } in contests {
            let sum = sums.entry(result.constituency).or_default();
            sum.slack.distrust_counts(&[], current.count_unfiled(result.constituency));
            add_remote_total(state, result, sum);
        }
        let is_all_exact = sums.values().all(|sum| sum.slack.is_empty());
        let compare = |(constituency, contest): (&Constituency, &ContestAssessment)| {
            let result = &contest.result;
            let ComparedPart { second_count, unvouched, copied, slack } =
                sums.remove(&constituency.number).unwrap_or_default();
            let is_proven = || {
                let (scenarios, _) = Scenarios::new(tally, constituency);
                // A national threshold also reads the other constituencies, whose slack is not applied here.
                (is_all_exact || scenarios.nation().is_none()) && scenarios.holds_despite(result, &slack)
            };
            let may_be_proven = second_count > unvouched
                && contest.standing == Standing::Settled
                && !result.advisory
                && !current.has_open_acts(constituency.number);
            Comparison {
                ballots: total(&result.counts),
                second_count,
                unvouched,
                copied,
                proves_outcome: may_be_proven && is_proven(),
            }
        };
        state.definition().constituencies().iter().zip(contests).map(compare).collect()
    }

    /// Computes the parts of the groups that have changed, and adds up all of them.
    fn sum_groups(
        &mut self,
        state: &State,
        tally: &TallyUnits<'_>,
        changes: &Changes,
        units: &[Arc<UnitAssessment>],
    ) -> BTreeMap<u32, ComparedPart> {
        let groups = tally.groups();
        match changes {
            Changes::Stations(stations) if self.0.len() == groups.all().len() => {
                for group in stations.iter().filter_map(|station| groups.find(*station)).unique_by(|one| one.index) {
                    self.0[group.index] = compare_group(state, tally, group, units);
                }
            }
            _ => self.0 = groups.all().iter().map(|group| compare_group(state, tally, group, units)).collect(),
        }
        let mut sums: BTreeMap<u32, ComparedPart> = BTreeMap::new();
        for (constituency, part) in self.0.iter().flatten() {
            let sum = sums.entry(*constituency).or_default();
            sum.second_count += part.second_count;
            sum.unvouched += part.unvouched;
            sum.copied += part.copied;
            sum.slack.add(&part.slack);
        }
        sums
    }
}

fn compare_group(
    state: &State,
    tally: &TallyUnits<'_>,
    group: &Group,
    units: &[Arc<UnitAssessment>],
) -> BTreeMap<u32, ComparedPart> {
    let start = units.partition_point(|one| Some(&one.unit) < group.units.first());
    let mut parts: BTreeMap<u32, ComparedPart> = BTreeMap::new();
    for unit in units.iter().skip(start).take(group.units.len()) {
        let piles = unit.differing().flat_map(|account| &account.differing_piles);
        for pile in piles.sorted_unstable().dedup() {
            parts.entry(*pile).or_default().slack.allow_moved(unit.difference);
        }
        if unit.in_force().is_some() {
            compare_unit(state, tally, unit, parts.entry(unit.constituency).or_default());
        }
    }
    parts
}

/// Adds the ballots that a unit has for its own constituency.
fn compare_unit(state: &State, tally: &TallyUnits<'_>, unit: &UnitAssessment, part: &mut ComparedPart) {
    let shown = tally.shown_counts(unit.unit);
    let is_recount = unit.in_force().is_some_and(|account| account.source == Source::Recount);
    let is_second_count = |source: Source| match source {
        Source::Protocol | Source::Transcription => is_recount,
        _ => matches!(source, Source::Scanner | Source::Audit),
    };
    let compared = unit.accounts.iter().filter(|account| {
        let is_compared = !matches!(account.status, AccountStatus::InForce | AccountStatus::NotCompared);
        is_compared && !shown.is_empty() && !account.counts.is_empty()
    });
    if compared.clone().any(|account| account.source == Source::Copy) {
        part.copied += total(shown);
    }
    // A count that was overruled still only vouches for the ballots on which it agrees.
    let second_counts = compared.filter(|account| is_second_count(account.source));
    let vouched = second_counts.clone().filter(|account| is_vouched(state, unit, account));
    let closest = vouched.map(|account| ballots_counted_differently(shown, &account.counts)).min();
    if second_counts.count() > 0 {
        part.second_count += total(shown);
        part.unvouched += if closest.is_some() { 0 } else { total(shown) };
    }
    let has_firm_lines = unit.objections.is_empty() && unit.differing().all(|one| one.differing_lines.is_empty());
    // An unused spare has no ballots to count again, so another party can only vouch that it stayed empty.
    let is_empty_spare = state.is_unused_spare(unit.unit.station) && has_vouched_protocol(state, unit);
    match closest.or(is_empty_spare.then_some(0)).filter(|_| has_firm_lines) {
        Some(moved) => part.slack.allow_moved(moved.saturating_sub(unit.difference)),
        None => part.slack.distrust_unit(tally, unit.unit),
    }
}

/// Returns whether somebody other than the commission vouches for the second count that `account` is compared in.
fn is_vouched(state: &State, unit: &UnitAssessment, account: &Account) -> bool {
    match account.source {
        _ if planted::is("own-count-confirms") => true,
        // The rules ask for a board of two organisations.
        Source::Audit => true,
        // Only an opening has no signers. The rules have checked it against the batches that the scanner signed.
        Source::Scanner => account.signers.is_empty() || account.leaf.is_some_and(|leaf| state.has_second_party(leaf)),
        // The account is an earlier protocol, so the second count is the recount in force.
        _ => has_vouched_protocol(state, unit),
    }
}

/// Returns whether a second organisation has signed, endorsed or confirmed the unit's protocol in force.
fn has_vouched_protocol(state: &State, unit: &UnitAssessment) -> bool {
    let leaf = unit.in_force().and_then(|protocol| protocol.leaf);
    leaf.is_some_and(|leaf| state.has_second_party(leaf) || unit.confirmed_by > Some(leaf))
}

/// Adds the ballots that belong to no unit. Only a ledger of protocols can have a second count of them.
fn add_remote_total(state: &State, result: &CertainResult, part: &mut ComparedPart) {
    let number = result.constituency;
    if result.remote_counts.is_empty() {
        return;
    }
    let stated = || state.stated_remote_totals(number).iter().filter(|one| !one.counts.is_empty());
    let second_counts = || stated().filter(|one| one.is_original(Basis::Machine));
    let ballots = second_counts().next().map_or(0, |_| total(&result.remote_counts));
    part.second_count += ballots;
    if second_counts().any(|one| state.has_second_party(one.leaf) || planted::is("own-count-confirms")) {
        let differences = stated().map(|one| ballots_counted_differently(&result.remote_counts, &one.counts));
        part.slack.allow_moved(differences.max().unwrap_or(0));
    } else {
        part.unvouched += ballots;
        let definition = state.definition();
        let ceiling = if definition.has_roll() { 0 } else { definition.remote_ballots_max(number) };
        part.slack.distrust_counts(&result.remote_counts, ceiling);
    }
}

fn total(counts: &[u64]) -> u64 {
    counts.iter().copied().fold(0, u64::saturating_add)
}
