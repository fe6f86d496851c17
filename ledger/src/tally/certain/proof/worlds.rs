//! Describes what each place may hold, and finds the world in which a form has its least value.

use super::form::{LinearForm, Weights};
use crate::tally::{Interval, add};
use itertools::Itertools as _;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

/// One account of a place's ballots, and how far the truth may be from it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct PlaceContents {
    /// The shown counts. Empty if there are none.
    pub(crate) counts: Vec<u64>,
    /// The most further ballots, which may be marked in any way.
    pub(crate) added: u64,
    /// How many ballots are removed from `counts`.
    pub(crate) removed: Interval,
    /// The most ballots that leave the opened total of hidden cells.
    pub(crate) withdrawn: u64,
}

/// One part of a constituency's ballots.
#[derive(Debug, Clone, Default)]
pub(crate) struct Place {
    /// Exactly one of these is true. The first is the one in force.
    pub(crate) readings: Vec<PlaceContents>,
    pub(crate) line: Interval,
    pub(crate) electorate: Interval,
    pub(crate) cancelled: Interval,
    pub(crate) region: Option<u32>,
    /// Whether the place only counts in its region, because another one has its ballots too.
    pub(crate) is_only_regional: bool,
}

/// Some of a constituency's places.
#[derive(Debug)]
pub(crate) struct PlaceGroup {
    places: Vec<Place>,
    outline: Place,
}

impl PlaceGroup {
    pub(crate) fn new(positions: usize, places: Vec<Place>) -> Self {
        Self { outline: draw_outline(positions, places.iter()), places }
    }
}

/// Returns the sum of `places`, with enough added ballots to cover every reading if they could also be negative.
fn draw_outline<'a>(positions: usize, places: impl Iterator<Item = &'a Place>) -> Place {
    let mut sum = PlaceContents { counts: vec![0; positions], ..PlaceContents::default() };
    let mut outline = Place::default();
    for place in places.filter(|place| !place.is_only_regional) {
        let in_force = place.readings.first().map_or(&[][..], |first| &first.counts);
        let count_moved = |one: &PlaceContents| {
            let get = |counts: &[u64], index: usize| counts.get(index).copied().unwrap_or(0);
            let moved = (0..positions).map(|index| get(in_force, index).abs_diff(get(&one.counts, index)));
            moved.chain([one.added, one.removed.max, one.withdrawn]).fold(0, u64::saturating_add)
        };
        add(&mut sum.counts, in_force);
        sum.added = sum.added.saturating_add(place.readings.iter().map(count_moved).max().unwrap_or(0));
        outline.line.add(place.line);
        outline.electorate.add(place.electorate);
        outline.cancelled.add(place.cancelled);
    }
    outline.readings.push(sum);
    outline
}

/// One constituency's places.
#[derive(Debug, Clone)]
pub(crate) struct Ballots {
    groups: Vec<Arc<PlaceGroup>>,
    /// The most votes that each position may have in the opened total of hidden cells, which is one of the places.
    opened: Vec<u64>,
    outline: Place,
}

impl Ballots {
    pub(crate) fn new(positions: usize, opened: Vec<u64>, groups: Vec<Arc<PlaceGroup>>) -> Self {
        Self { outline: draw_outline(positions, groups.iter().map(|group| &group.outline)), groups, opened }
    }

    fn places(&self) -> impl Iterator<Item = &Place> {
        self.groups.iter().flat_map(|group| &group.places)
    }

    /// Returns a lower bound on the weighted sum, without reading the places.
    fn estimate(&self, weights: &Weights) -> i128 {
        let heaviest = weights.votes.iter().map(|weight| weight.abs()).max().unwrap_or(0);
        let votes = |sum: &PlaceContents| dot(&weights.votes, &sum.counts) - heaviest * i128::from(sum.added);
        self.outline.readings.iter().map(votes).sum::<i128>() + weigh_bases(weights, &self.outline)
    }

    /// Returns a lower bound on the weighted sum over the places that count in `region`.
    ///
    /// All places share the opened total, and can only withdraw the votes that it has. At any *price*, their ballots
    /// weigh at most that price each, plus all that the total's votes weigh above it. The best price gives the bound,
    /// which is exact unless the readings of a place withdraw different numbers of ballots.
    fn find_least(&self, weights: &Weights, region: Option<u32>) -> i128 {
        let least_at = |price: i128| {
            let costs = Costs { withdrawal: price, ..Costs::new(weights, self, region) };
            let least = |place| costs.find_worst(place).map_or(0, |(_, sum)| sum) + weigh_bases(weights, place);
            let above = self.list_opened(weights, region).map(|(weight, votes)| (weight - price).max(0) * votes);
            self.places().filter(|place| counts_in(place, region)).map(least).sum::<i128>() - above.sum::<i128>()
        };
        let prices = self.list_opened(weights, region).map(|(weight, _)| weight).unique();
        prices.map(least_at).fold(least_at(0), i128::max)
    }

    /// Iterates over the weight and the votes of each position whose withdrawal would lower the sum.
    fn list_opened(&self, weights: &Weights, region: Option<u32>) -> impl Iterator<Item = (i128, i128)> {
        let opened = weights.votes.iter().copied().zip(self.opened.iter().copied().map(i128::from));
        opened.filter(move |(weight, votes)| *weight > 0 && *votes > 0 && region.is_none())
    }

    fn is_exact(&self) -> bool {
        let Place { readings, line, electorate, cancelled, .. } = &self.outline;
        readings.iter().all(|sum| sum.added == 0) && [line, electorate, cancelled].iter().all(|one| one.min == one.max)
    }
}

/// Every way in which the ballots of some constituencies may really have been marked.
#[derive(Debug, Clone, Default)]
pub(crate) struct Worlds(pub(crate) BTreeMap<u32, Ballots>);

/// The figures of one constituency, or of its part of a region, in one world.
#[derive(Debug, Clone, Default)]
pub(in crate::tally) struct Figures {
    pub(in crate::tally) counts: Vec<u64>,
    /// The ballots that the chosen readings may add, and that are not in `counts`.
    pub(in crate::tally) unmarked: u64,
    pub(in crate::tally) line: u64,
    pub(in crate::tally) electorate: u64,
    pub(in crate::tally) cancelled: u64,
}

/// One reading of every place.
#[derive(Debug, Clone, Default)]
pub(crate) struct World {
    /// By constituency and region. `None` is the whole constituency.
    pub(in crate::tally) figures: BTreeMap<(u32, Option<u32>), Figures>,
}

impl Worlds {
    /// Returns whether there is only one world.
    pub(super) fn is_exact(&self) -> bool {
        self.0.values().all(Ballots::is_exact)
    }

    /// Iterates over the regions that have a place.
    pub(super) fn regions(&self) -> impl Iterator<Item = u32> {
        self.0.values().flat_map(Ballots::places).filter_map(|place| place.region).sorted_unstable().dedup()
    }

    /// Returns whether `form` is positive in every world. A form about an unknown constituency is not.
    pub(super) fn is_positive(&self, form: &LinearForm) -> bool {
        let sum = |least: &dyn Fn(&Ballots, &Weights) -> i128| {
            let parts = form.weights.iter().map(|(number, weights)| Some(least(self.0.get(number)?, weights)));
            parts.sum::<Option<i128>>().is_some_and(|sum| sum + form.constant > 0)
        };
        let least = |ballots: &Ballots, weights: &Weights| ballots.find_least(weights, form.region);
        (form.region.is_none() && sum(&Ballots::estimate)) || sum(&least)
    }

    /// Returns a world in which `form` is least. Unless `marks_added`, the added ballots stay out of the counts.
    pub(crate) fn find_worst(&self, form: &LinearForm, marks_added: bool) -> World {
        let mut world = World::default();
        let none = Weights::default();
        for (&number, ballots) in &self.0 {
            let weighed = Costs::new(form.weights.get(&number).unwrap_or(&none), ballots, form.region);
            let unweighed = Costs::new(&none, ballots, None);
            let positions = ballots.outline.readings.first().map_or(0, |sum| sum.counts.len());
            let empty = || Figures { counts: vec![0; positions], ..Figures::default() };
            let mut withdrawn: u64 = 0;
            for place in ballots.places() {
                let costs = if counts_in(place, form.region) { &weighed } else { &unweighed };
                let Some(reading) = costs.find_worst(place).and_then(|(at, _)| place.readings.get(at)) else {
                    continue;
                };
                withdrawn = withdrawn.saturating_add(reading.withdrawn);
                let whole = (!place.is_only_regional).then_some(None);
                for area in whole.into_iter().chain(place.region.map(Some)) {
                    costs.add_worst(
                        world.figures.entry((number, area)).or_insert_with(empty),
                        place,
                        reading,
                        marks_added,
                    );
                }
            }
            let totals = world.figures.entry((number, None)).or_insert_with(empty);
            let withdrawn = Interval::up_to(if form.region.is_none() { withdrawn } else { 0 });
            for (index, removed) in weighed.remove(&ballots.opened, withdrawn) {
                totals.counts.get_mut(index).into_iter().for_each(|votes| *votes = votes.saturating_sub(removed));
            }
        }
        world
    }

    /// For each of a constituency's places, returns the reading that lowers `form` most, and by how many votes more
    /// than the reading in force does. Gives `None` for a place that has no such reading.
    pub(crate) fn measure_harm(&self, form: &LinearForm, constituency: u32) -> Vec<Option<(usize, u64)>> {
        let Some((ballots, weights)) = self.0.get(&constituency).zip(form.weights.get(&constituency)) else {
            return Vec::new();
        };
        let costs = Costs::new(weights, ballots, form.region);
        let heaviest = weights.votes.iter().map(|weight| weight.unsigned_abs()).fold(1, u128::max);
        let measure = |place: &Place| {
            let (index, least) = costs.find_worst(place).filter(|_| counts_in(place, form.region))?;
            let loss = costs.weigh(place.readings.first()?) - least;
            (loss > 0).then(|| (index, u64::try_from(loss.unsigned_abs().div_ceil(heaviest)).unwrap_or(u64::MAX)))
        };
        ballots.places().map(measure).collect()
    }

    /// Returns the fewest votes that `position` must gain in a constituency, on the counts in force, to make `form`
    /// fail. Returns `None` if its votes do not lower the form.
    pub(crate) fn count_lacking_votes(&self, form: &LinearForm, constituency: u32, position: u32) -> Option<u64> {
        let weight = *form.weights.get(&constituency)?.votes.get((position as usize).checked_sub(1)?)?;
        let in_force = self.find_worst(&LinearForm::default(), false);
        let weigh = |(number, weights): (&u32, &Weights)| {
            let figures = in_force.figures.get(&(*number, form.region))?;
            Some(dot(&weights.votes, &figures.counts) + weights.electorate * i128::from(figures.electorate))
        };
        let value = form.weights.iter().filter_map(weigh).sum::<i128>() + form.constant;
        let votes = (weight < 0).then(|| value.max(1).unsigned_abs().div_ceil(weight.unsigned_abs()))?;
        u64::try_from(votes).ok()
    }
}

fn counts_in(place: &Place, region: Option<u32>) -> bool {
    if region.is_some() { place.region == region } else { !place.is_only_regional }
}

fn dot(weights: &[i128], counts: &[u64]) -> i128 {
    weights.iter().zip(counts).map(|(weight, votes)| weight * i128::from(*votes)).sum()
}

/// Returns the end of `interval` at which a figure with this weight is worst.
const fn worst_end(weight: i128, interval: Interval) -> u64 {
    if weight < 0 { interval.max } else { interval.min }
}

fn weigh_bases(weights: &Weights, place: &Place) -> i128 {
    let bases =
        [(weights.line, place.line), (weights.electorate, place.electorate), (weights.cancelled, place.cancelled)];
    bases.into_iter().map(|(weight, interval)| weight * i128::from(worst_end(weight, interval))).sum()
}

/// One constituency's weights, arranged to find the worst way to add and remove ballots.
struct Costs<'a> {
    weights: &'a Weights,
    /// The index and the weight of each position, heaviest first.
    ranking: Vec<(usize, i128)>,
    /// The price of a ballot that leaves the opened total. By default, it is the most that one can cost.
    withdrawal: i128,
}

impl<'a> Costs<'a> {
    fn new(weights: &'a Weights, ballots: &Ballots, region: Option<u32>) -> Self {
        let positions = ballots.outline.readings.first().map_or(0, |sum| sum.counts.len());
        let weighed = (0..positions).map(|index| (index, weights.votes.get(index).copied().unwrap_or(0)));
        let ranking = weighed.sorted_by_key(|(_, weight)| Reverse(*weight)).collect();
        let withdrawal = ballots.list_opened(weights, region).map(|(weight, _)| weight).fold(0, i128::max);
        Self { weights, ranking, withdrawal }
    }

    /// Returns the position for which an added ballot lowers the sum most, if any does.
    fn lightest(&self) -> Option<(usize, i128)> {
        self.ranking.last().copied().filter(|(_, weight)| *weight < 0)
    }

    /// Iterates over the ballots to take from each position. Only ballots that `counts` has can be removed.
    fn remove(&self, counts: &[u64], ballots: Interval) -> impl Iterator<Item = (usize, u64)> {
        self.ranking.iter().scan(0, move |taken: &mut u64, &(index, weight)| {
            let due = if weight > 0 { ballots.max } else { ballots.min }.saturating_sub(*taken);
            let removed = due.min(counts.get(index).copied().unwrap_or(0));
            *taken += removed;
            (due > 0).then_some((index, removed))
        })
    }

    /// Returns the least weighted sum of a reading's votes.
    fn weigh(&self, reading: &PlaceContents) -> i128 {
        let weight = |index: usize| self.weights.votes.get(index).copied().unwrap_or(0);
        let removed = self.remove(&reading.counts, reading.removed).map(|(at, votes)| weight(at) * i128::from(votes));
        let added = self.lightest().map_or(0, |(_, weight)| weight * i128::from(reading.added));
        dot(&self.weights.votes, &reading.counts) + added
            - removed.sum::<i128>()
            - self.withdrawal * i128::from(reading.withdrawn)
    }

    /// Returns the index of the first reading with the least sum, and that sum.
    fn find_worst(&self, place: &Place) -> Option<(usize, i128)> {
        place.readings.iter().map(|reading| self.weigh(reading)).enumerate().min_by_key(|(_, sum)| *sum)
    }

    fn add_worst(&self, figures: &mut Figures, place: &Place, reading: &PlaceContents, marks_added: bool) {
        let mut counts = reading.counts.clone();
        counts.resize(figures.counts.len(), 0);
        for (index, removed) in self.remove(&reading.counts, reading.removed) {
            counts[index] -= removed;
        }
        match self.lightest() {
            _ if !marks_added => figures.unmarked = figures.unmarked.saturating_add(reading.added),
            Some((index, _)) => counts[index] = counts[index].saturating_add(reading.added),
            None => {}
        }
        add(&mut figures.counts, &counts);
        figures.line = figures.line.saturating_add(worst_end(self.weights.line, place.line));
        figures.electorate = figures.electorate.saturating_add(worst_end(self.weights.electorate, place.electorate));
        figures.cancelled = figures.cancelled.saturating_add(worst_end(self.weights.cancelled, place.cancelled));
    }
}
