//! Tests whether an outcome survives if some of the figures in force are not trusted.

use super::CertainResult;
use super::bases::{read_line, share_base};
use super::contest::Interval;
use super::scenario::Scenarios;
use super::units::{Checks, TallyUnits};
use crate::record::UnitId;
use crate::tally::add;

/// How far one constituency's figures may be from the truth, beyond its own bound.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Slack {
    /// The counts that are not trusted, by ballot position.
    counts: Vec<u64>,
    /// The most ballots that may take their place, marked in any way.
    replacements: u64,
    /// The most other ballots that may be marked differently.
    moved: u64,
    /// The untrusted units' part of the line that is the base of the majority.
    line: u64,
    /// Their part of the electorate, where the protocols state it.
    electorate: u64,
    /// The most ballots of untrusted units that are annulled.
    cancelled: u64,
}

impl Slack {
    pub(crate) const fn is_empty(&self) -> bool {
        self.replacements == 0 && self.moved == 0 && self.cancelled == 0
    }

    pub(crate) fn add(&mut self, other: &Self) {
        self.distrust_counts(&other.counts, other.replacements);
        self.allow_moved(other.moved);
        self.line = self.line.saturating_add(other.line);
        self.electorate = self.electorate.saturating_add(other.electorate);
        self.cancelled = self.cancelled.saturating_add(other.cancelled);
    }

    /// Allows for `ballots` that are marked differently, missing or surplus.
    pub(crate) const fn allow_moved(&mut self, ballots: u64) {
        self.moved = self.moved.saturating_add(ballots);
    }

    /// Allows for any ballots in place of `counts`: as many as those, or `ballots_max` if that is more.
    pub(crate) fn distrust_counts(&mut self, counts: &[u64], ballots_max: u64) {
        self.counts.resize(self.counts.len().max(counts.len()), 0);
        add(&mut self.counts, counts);
        self.replacements = self.replacements.saturating_add(ballots_max.max(counts.iter().sum()));
    }

    /// Allows for anything that a unit could hold for its own constituency. The bound already does so for a unit whose
    /// protocol is not counted.
    pub(crate) fn distrust_unit(&mut self, units: &TallyUnits<'_>, id: UnitId) {
        let Some(unit) = units.get(id).filter(|unit| unit.shown != 0) else { return };
        let definition = units.state.definition();
        let ballots_max = units.ballots_max_under(Checks::widest(units.state), &unit, unit.shown);
        if unit.is_annulled {
            self.cancelled = self.cancelled.saturating_add(ballots_max);
        } else if let Some(protocol) = unit.counted() {
            self.distrust_counts(&protocol.counts, ballots_max);
            self.line += read_line(units, &unit, share_base(definition)).min;
            self.electorate += if definition.has_roll() { 0 } else { units.electorate(&unit).min };
        }
    }
}

impl<'a> TallyUnits<'a> {
    /// Returns the shown counts that a unit adds to its constituency. They are empty if it adds none.
    pub(crate) fn shown_counts(&self, id: UnitId) -> &'a [u64] {
        self.get(id).and_then(|unit| unit.counted()).map_or(&[], |protocol| &protocol.counts)
    }
}

impl Scenarios<'_> {
    /// Returns whether the outcome of `result`, with its winners and seats, is certain in spite of `slack`.
    pub(crate) fn holds_despite(mut self, result: &CertainResult, slack: &Slack) -> bool {
        let count = &mut self.calculation.count;
        count.counts.iter_mut().zip(&slack.counts).for_each(|(sum, votes)| *sum = sum.saturating_sub(*votes));
        count.bound.missing = count.bound.missing.saturating_add(slack.replacements).saturating_add(slack.moved);
        count.bound.excess = count.bound.excess.saturating_add(slack.moved);
        count.annulled = widen(count.annulled, slack.cancelled, slack.cancelled);
        let participation = &mut self.calculation.participation;
        participation.share_line = widen(participation.share_line, slack.line, slack.replacements);
        if !self.units.state.definition().has_roll() {
            let roll = Interval { min: participation.roll, max: participation.roll_max() };
            let Interval { min, max } = widen(roll, slack.electorate, slack.replacements);
            participation.roll = min;
            participation.roll_growth_max = max - min;
        }
        let other = self.calculation.finish();
        other.outcome == result.outcome && other.list_named() == result.list_named()
    }
}

const fn widen(interval: Interval, down: u64, up: u64) -> Interval {
    Interval { min: interval.min.saturating_sub(down), max: interval.max.saturating_add(up) }
}
