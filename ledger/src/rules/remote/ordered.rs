//! Which cells a further sum may cover, once a quorum has recorded an order to open one (since rules version 6).
//!
//! Public sums divide the hidden ballots into *groups*: the ballots of a group are in exactly the same sums. No
//! combination of sums can isolate less than a group, so a further sum is safe if each group has the protection of a
//! shown count. The ballots are grouped in two ways:
//!
//! - By cell, where a corrected cell is a new one. This protects a few ballots whose marks were read differently.
//! - By ballot, where a corrected cell keeps the ballots that it had. This protects those that it gains or loses.

use super::sets::{ReleaseSet, ReleasedCell};
use crate::record::{Scope, UnitId};
use crate::rules::acts::{ActEffect, Legal, RecordedAct};
use crate::state::State;
use crate::verdict::Refusal;
use itertools::{EitherOrBoth, Itertools as _};
use std::cmp::Ordering;
use std::collections::BTreeMap;
use tamga_platform::planted;

/// The maximum number of releases of one constituency's total, including the ordered ones.
const ALL_RELEASES_MAX: usize = 8;

/// The people who can know a cell's counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Knowledge {
    /// Only its station.
    Secret,
    /// Also its transcribers, or whoever has seen its disputed shares.
    Known,
    /// Everybody, at least nearly. Such a cell conceals nothing.
    Shown,
}

/// How a unit's cell differs from the latest release. Changes are tried in this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Change {
    Added,
    Removed,
    Corrected,
    Grown,
    Shrunk,
}

/// The earlier sets that contain something, with one bit for each. The latest set has the lowest bit.
type Membership = u16;

/// The ballots of one group that help to conceal the others.
#[derive(Debug, Clone, Copy, Default)]
struct GroupSize {
    secret: u64,
    known: u64,
}

/// Groups, by their earlier sets and by whether they are in the next set.
#[derive(Debug, Default)]
struct Groups(BTreeMap<(Membership, bool), GroupSize>);

impl Groups {
    fn add(&mut self, key: (Membership, bool), knowledge: Knowledge, ballots: u32) {
        let size = self.0.entry(key).or_default();
        match knowledge {
            Knowledge::Secret => size.secret += u64::from(ballots),
            Knowledge::Known => size.known += u64::from(ballots),
            Knowledge::Shown => {}
        }
    }

    /// Tests the groups that enter or leave the total, what they leave behind, and the group that is in `all` earlier
    /// sets. Any other group was tested when it arose. If its cells have become known since, this sum adds no harm.
    fn are_safe(&self, state: &State, all: Membership) -> bool {
        self.0.iter().all(|(&(earlier, _), size)| {
            let is_tested = earlier == all || self.0.contains_key(&(earlier, earlier & 1 == 0));
            let hides_secret_ballots = size.secret == 0 || state.may_show(size.secret);
            let is_safe = state.may_show(size.secret + size.known)
                && (hides_secret_ballots || planted::is("known-cells-conceal"));
            is_safe || !is_tested || (earlier == all && planted::is("remainder-untested"))
        })
    }
}

/// One unit's cell in each earlier set, oldest first.
struct UnitHistory {
    knowledge: Knowledge,
    cells: Vec<Option<ReleasedCell>>,
}

impl UnitHistory {
    fn find_membership(&self, contains: impl Fn(&ReleasedCell) -> bool) -> Membership {
        self.cells.iter().fold(0, |bits, cell| (bits << 1) | Membership::from(cell.as_ref().is_some_and(&contains)))
    }

    fn add_by_cell(&self, next: Option<&ReleasedCell>, groups: &mut Groups) {
        let versions = || self.cells.iter().flatten().chain(next);
        for (index, cell) in versions().enumerate() {
            let is_same = |other: &ReleasedCell| other.has_same_counts(cell);
            if !versions().take(index).any(is_same) {
                groups.add((self.find_membership(is_same), next.is_some_and(is_same)), self.knowledge, cell.ballots);
            }
        }
    }

    fn add_by_ballot(&self, next: Option<&ReleasedCell>, groups: &mut Groups) {
        let sizes = self.cells.iter().flatten().chain(next).map(|cell| cell.ballots).sorted_unstable().dedup();
        for (below, size) in std::iter::once(0).chain(sizes).tuple_windows() {
            let reaches = |cell: &ReleasedCell| cell.ballots >= size;
            groups.add((self.find_membership(reaches), next.is_some_and(reaches)), self.knowledge, size - below);
        }
    }
}

/// The sets that are public before a further sum.
struct History<'a> {
    state: &'a State,
    /// Every unit that is in an earlier set, or may be in the next one.
    units: BTreeMap<UnitId, UnitHistory>,
    all: Membership,
}

impl<'a> History<'a> {
    /// The sets that are tested later may only have units of `earlier` and `candidates`.
    fn new(state: &'a State, earlier: &[&ReleaseSet], candidates: &ReleaseSet) -> Result<Self, Refusal> {
        if earlier.len() >= ALL_RELEASES_MAX {
            return Err(Refusal::ReleasesExhausted);
        }
        let constituency = candidates.constituency;
        let mut units = BTreeMap::new();
        for &ReleasedCell { unit, .. } in earlier.iter().flat_map(|set| &set.cells).chain(&candidates.cells) {
            units.entry(unit).or_insert_with(|| {
                let knowledge = match state.is_cell_known(unit, constituency) {
                    false => Knowledge::Secret,
                    true if state.was_cell_shown(unit, constituency) => Knowledge::Shown,
                    true => Knowledge::Known,
                };
                UnitHistory { knowledge, cells: earlier.iter().map(|set| set.cell(unit).copied()).collect() }
            });
        }
        Ok(Self { state, units, all: (1 << earlier.len()) - 1 })
    }

    fn allows(&self, next: &ReleaseSet) -> bool {
        let mut by_cell = Groups::default();
        let mut by_ballot = Groups::default();
        for (unit, history) in &self.units {
            history.add_by_cell(next.cell(*unit), &mut by_cell);
            history.add_by_ballot(next.cell(*unit), &mut by_ballot);
        }
        !next.cells.is_empty()
            && by_cell.are_safe(self.state, self.all)
            && (by_ballot.are_safe(self.state, self.all) || planted::is("gained-ballots-untested"))
    }

    /// Returns the units whose cells differ between the two sets, in batches of like changes.
    fn list_batches(&self, latest: &ReleaseSet, countable: &ReleaseSet) -> Vec<Vec<UnitId>> {
        let mut batches: BTreeMap<_, Vec<UnitId>> = BTreeMap::new();
        for pair in latest.pair_with(countable) {
            let (unit, change) = match pair {
                EitherOrBoth::Both(old, new) if old.has_same_counts(new) => continue,
                EitherOrBoth::Right(new) => (new.unit, Change::Added),
                EitherOrBoth::Left(old) => (old.unit, Change::Removed),
                EitherOrBoth::Both(old, new) => match new.ballots.cmp(&old.ballots) {
                    Ordering::Equal => (new.unit, Change::Corrected),
                    Ordering::Greater => (new.unit, Change::Grown),
                    Ordering::Less => (new.unit, Change::Shrunk),
                },
            };
            let Some(history) = self.units.get(&unit) else { continue };
            let memberships = [latest, countable].map(|set| {
                set.cell(unit).map_or(0, |cell| history.find_membership(|other| other.has_same_counts(cell)))
            });
            batches.entry((change, history.knowledge, memberships)).or_default().push(unit);
        }
        batches.into_values().collect()
    }
}

/// Returns `set` with the `countable` cells of the sorted `units`. An unchanged cell takes its newest proof.
fn update_cells(set: &ReleaseSet, countable: &ReleaseSet, units: &[UnitId]) -> ReleaseSet {
    let is_updated = |cell: &ReleasedCell| units.binary_search(&cell.unit).is_ok();
    let choose = |pair: EitherOrBoth<&ReleasedCell>| match pair {
        EitherOrBoth::Left(old) => (!is_updated(old)).then_some(*old),
        EitherOrBoth::Right(new) => is_updated(new).then_some(*new),
        EitherOrBoth::Both(old, new) => Some(if is_updated(new) || old.has_same_counts(new) { *new } else { *old }),
    };
    ReleaseSet { constituency: set.constituency, cells: set.pair_with(countable).filter_map(choose).collect() }
}

impl State {
    /// Returns the leaf of the latest order in force to open a further sum, unless a release has used it.
    pub(super) fn find_unused_order(&self, constituency: u32, legal: &Legal) -> Option<u64> {
        let is_order = |act: &&RecordedAct| {
            act.act.effect == ActEffect::OpenSum
                && act.scope == Scope::Constituency(constituency)
                && legal.in_force.binary_search(&act.leaf).is_ok()
        };
        let order = self.proceedings.acts.iter().rfind(is_order)?.leaf;
        self.total_releases(constituency).iter().all(|release| release.order < Some(order)).then_some(order)
    }

    /// Returns the set that an order would release: the latest one, with as many of the changes since then as are safe.
    ///
    /// # Errors
    /// [`Refusal::ReleaseTooSmall`] if no change is safe, and [`Refusal::ReleasesExhausted`] after eight releases.
    pub fn ordered_release_set(&self, constituency: u32, legal: &Legal) -> Result<ReleaseSet, Refusal> {
        let earlier: Vec<&ReleaseSet> = self.total_releases(constituency).iter().map(|release| &release.set).collect();
        let empty = ReleaseSet { constituency, cells: Vec::new() };
        let latest = earlier.last().copied().unwrap_or(&empty);
        let countable = self.countable_cells(constituency, legal, Some(latest));
        let history = History::new(self, &earlier, &countable)?;
        let batches = history.list_batches(latest, &countable);
        if !batches.is_empty() && history.allows(&countable) {
            return Ok(countable);
        }
        let mut chosen = None;
        for units in batches {
            let set = update_cells(chosen.as_ref().unwrap_or(latest), &countable, &units);
            if history.allows(&set) {
                chosen = Some(set);
            }
        }
        chosen.ok_or(Refusal::ReleaseTooSmall)
    }

    /// Checks that the sum of `next` may be opened on an order, when those of the `earlier` sets are public.
    pub(super) fn check_further_sum(&self, earlier: &[&ReleaseSet], next: &ReleaseSet) -> Result<(), Refusal> {
        if History::new(self, earlier, next)?.allows(next) { Ok(()) } else { Err(Refusal::ReleaseTooSmall) }
    }
}
