//! Computes a constituency's result as if its units had reported other figures.

use super::bases::{read_line, share_base};
use super::bound::GroupCount;
use super::calculation::Calculation;
use super::contest::Interval;
use super::nation::{list_constituencies, sum_nation};
use super::proof::{LinearForm, Place, Proof, World, Worlds};
use super::total::TotalInForce;
use super::units::{Checks, TallyUnits, hidden_ballots};
use super::{CertainResult, Effect, Reason};
use crate::kinds::Constituency;
use crate::record::UnitId;

/// A change to the two ends of an [`Interval`].
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct IntervalShift {
    pub(crate) min: i64,
    pub(crate) max: i64,
}

impl IntervalShift {
    const fn add(&mut self, other: Self) {
        self.min = self.min.saturating_add(other.min);
        self.max = self.max.saturating_add(other.max);
    }

    const fn apply(self, interval: Interval) -> Interval {
        Interval {
            min: interval.min.saturating_add_signed(self.min),
            max: interval.max.saturating_add_signed(self.max),
        }
    }
}

/// A change to the counts, the bound and the line.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Shift {
    /// By ballot position. Positions beyond its end do not change.
    pub(crate) votes: Vec<i64>,
    pub(crate) missing: i64,
    pub(crate) excess: i64,
    /// The form line that is the base of the majority.
    pub(crate) line: IntervalShift,
}

impl Shift {
    pub(crate) fn add(&mut self, other: &Self) {
        self.votes.resize(self.votes.len().max(other.votes.len()), 0);
        self.votes.iter_mut().zip(&other.votes).for_each(|(sum, votes)| *sum = sum.saturating_add(*votes));
        self.missing = self.missing.saturating_add(other.missing);
        self.excess = self.excess.saturating_add(other.excess);
        self.line.add(other.line);
    }
}

/// One unit's part of one constituency's counts and bound.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Contribution<'a> {
    /// Why the unit still owes a protocol, if it does. The bound then covers all of its ballots.
    pub(crate) outstanding: Option<Reason>,
    /// The unit's cancelled ballots, if it is annulled.
    pub(crate) cancelled: Option<Interval>,
    /// The shown counts. Empty for a hidden cell.
    pub(crate) shown: &'a [u64],
    /// The ballots that are in the counts, shown or through the opened total.
    pub(crate) counted: u64,
    /// The ballots that the bound allows for as missing.
    pub(crate) uncounted: u64,
    /// The bound treats counted ballots beyond this number as a surplus.
    pub(crate) corroborated: u64,
    /// The most ballots that the unit could hold without a usable protocol, under the checks of the newest rules.
    pub(crate) ballots_max: u64,
    pub(crate) line: Interval,
    pub(crate) electorate: Interval,
    /// The unit's ballots in the opened total, whether or not they are still those of its protocol.
    pub(crate) in_total: u64,
    /// The region of the unit's own pile.
    pub(crate) region: Option<u32>,
}

/// One constituency's calculation, kept so that it can be repeated with other figures.
pub(crate) struct Scenarios<'a> {
    pub(crate) units: &'a TallyUnits<'a>,
    pub(crate) constituency: &'a Constituency,
    pub(super) calculation: Calculation<'a>,
    total: TotalInForce<'a>,
}

impl<'a> Scenarios<'a> {
    /// Also returns the result by the protocols in force.
    pub(crate) fn new(units: &'a TallyUnits<'a>, constituency: &'a Constituency) -> (Self, CertainResult) {
        let mut calculation = Calculation::new(units, constituency);
        let causes = std::mem::take(&mut calculation.count.bound.causes);
        let mut result = calculation.clone().finish();
        result.bound.causes = causes;
        (Self { units, constituency, calculation, total: TotalInForce::new(units, constituency.number) }, result)
    }

    /// Returns the result after `shift`. Its bound lists no causes.
    pub(crate) fn result_after(&self, shift: &Shift) -> CertainResult {
        let mut calculation = self.calculation.clone();
        let Calculation { count, participation, .. } = &mut calculation;
        count.counts.iter_mut().zip(&shift.votes).for_each(|(sum, votes)| *sum = sum.saturating_add_signed(*votes));
        count.bound.missing = count.bound.missing.saturating_add_signed(shift.missing);
        count.bound.excess = count.bound.excess.saturating_add_signed(shift.excess);
        participation.share_line = shift.line.apply(participation.share_line);
        calculation.finish()
    }

    /// Returns the result in one world, or `None` if that world lacks the constituency.
    pub(crate) fn result_in(&self, world: &World) -> Option<CertainResult> {
        let figures = world.figures.get(&(self.constituency.number, None))?;
        let mut calculation = self.calculation.clone();
        calculation.nation = calculation.reads_nation().then(|| sum_nation(self.units, world));
        let Calculation { count, participation, .. } = &mut calculation;
        count.counts.clone_from(&figures.counts);
        count.bound.missing = figures.unmarked;
        count.bound.excess = 0;
        count.annulled = Interval::exactly(figures.cancelled);
        participation.share_line = Interval::exactly(figures.line);
        participation.roll = figures.electorate;
        participation.roll_growth_max = 0;
        Some(calculation.finish())
    }

    /// Proves that `result`, the one in force, holds in all `worlds`.
    ///
    /// # Errors
    /// Returns the forms whose worst worlds may give another outcome.
    pub(crate) fn prove(&self, result: &CertainResult, worlds: &Worlds) -> Result<Proof, Vec<LinearForm>> {
        self.calculation.obligations().prove(result, worlds)
    }

    /// Returns a number of seats that each list of `result` has in all `worlds`.
    pub(crate) fn count_sure_seats(&self, result: &CertainResult, worlds: &Worlds) -> Vec<u32> {
        result
            .allocation()
            .map_or_else(Vec::new, |seats| self.calculation.obligations().count_sure_seats(seats, worlds))
    }

    /// Returns the constituencies that a national or regional threshold adds up, if the rule has one.
    pub(crate) fn nation(&self) -> Option<Vec<&'a Constituency>> {
        self.calculation.reads_nation().then(|| list_constituencies(self.units).collect())
    }

    /// Returns the constituency's line, electorate and cancelled ballots, as a place without readings.
    pub(crate) fn bases(&self) -> Place {
        let Calculation { count, participation, .. } = &self.calculation;
        let electorate = Interval { min: participation.roll, max: participation.roll_max() };
        Place { line: participation.share_line, electorate, cancelled: count.annulled, ..Place::default() }
    }

    /// Iterates over the units that can have ballots for the constituency, and says whether each is outstanding.
    pub(crate) fn serving_units(&self) -> impl Iterator<Item = (UnitId, bool)> {
        let number = self.constituency.number;
        let units = self.units.serving_groups(number).flat_map(move |group| self.units.serving(group, number));
        units.map(|unit| (unit.id, unit.is_outstanding()))
    }

    /// Iterates over the positions of the groups that have such units, in ascending order.
    pub(crate) fn serving_groups(&self) -> impl Iterator<Item = usize> {
        self.units.serving_groups(self.constituency.number).map(|group| group.index)
    }

    /// Iterates over a group's units that show the constituency's counts or are outstanding.
    pub(crate) fn own_and_outstanding_units(&self, group: usize) -> impl Iterator<Item = UnitId> {
        let number = self.constituency.number;
        let units = self.units.serving(&self.units.groups.all()[group], number);
        units.filter(move |unit| unit.shown == number || unit.is_outstanding()).map(|unit| unit.id)
    }

    /// Returns the ballots that a group's units add to the bound with one effect, except those of the `listed` units,
    /// which are in ascending order.
    pub(crate) fn sum_uncertain(&self, group: usize, effect: Effect, listed: &[UnitId]) -> u64 {
        let part = GroupCount::get(self.units, &self.units.groups.all()[group], self.constituency, &self.total);
        let others =
            part.uncertain.iter().filter(|(_, own, one)| *own == effect && listed.binary_search(&one.unit).is_err());
        others.map(|(_, _, one)| one.ballots).fold(0, u64::saturating_add)
    }

    /// Returns the positions of the candidates who can take a seat.
    pub(crate) fn runner_positions(&self) -> Vec<u32> {
        self.calculation.contest().runners().map(|(candidate, _)| candidate.position).collect()
    }

    pub(crate) fn contribution(&self, id: UnitId) -> Option<Contribution<'a>> {
        let units = self.units;
        let number = self.constituency.number;
        let unit = &units.get(id)?;
        let mut part = Contribution {
            outstanding: unit.protocol.err().or(unit.awaits_recount.then_some(Reason::RecountAwaited)),
            corroborated: u64::MAX - units.surplus(unit, number, u64::MAX),
            ballots_max: units.ballots_max_under(Checks::widest(units.state), unit, number),
            line: read_line(units, unit, share_base(units.state.definition())),
            electorate: if unit.shown == number { units.electorate(unit) } else { Interval::default() },
            in_total: self.total.cell(unit).ballots,
            region: units
                .state
                .definition()
                .region_of(id.station)
                .filter(|_| unit.shown == number)
                .map(|one| one.number),
            ..Contribution::default()
        };
        match unit.protocol {
            Ok(protocol) if !unit.awaits_recount => {
                let hidden = hidden_ballots(protocol, number);
                let unopened = if self.total.cell(unit).is_current { 0 } else { hidden };
                part.shown = if unit.shown == number { &protocol.counts[..] } else { &[] };
                part.counted = unit.ballots(protocol, number) - unopened;
                part.uncounted = unopened + units.state.contested_copy_ballots(id);
            }
            _ => part.uncounted = units.ballots_max(unit, number),
        }
        let most = part.counted + part.uncounted;
        let fewest = if part.outstanding.is_some() { 0 } else { most.min(part.corroborated) };
        part.cancelled = unit.is_annulled.then_some(Interval { min: fewest, max: most });
        Some(part)
    }
}
