//! Turns one place's unanswered claims into the readings that a proof must cover.

use super::claim::Figure;
use super::remote::ChangedVisitors;
use super::unit::Question;
use super::{Source, Step, change, changes, total};
use crate::record::UnitId;
use crate::state::State;
use crate::tally::{
    Contribution, Effect, Interval, Place, PlaceContents, Reason, Shift, ballots_counted_differently, majority_line,
};
use itertools::Itertools as _;
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// Why a place may hold one of its readings.
pub(super) struct Origin {
    pub(super) reason: Reason,
    /// The source of the reading's counts and their change from those in force, if both are shown.
    pub(super) counts: Option<(Source, Vec<i64>)>,
}

/// One place's part in a dispute.
pub(super) struct Stake {
    /// `None` for the ballots that belong to no unit.
    pub(super) unit: Option<UnitId>,
    /// One for each of the place's readings after the first.
    pub(super) origins: Vec<Origin>,
    /// The ballots in question, as [`CertainResult::doubts`](crate::tally::CertainResult::doubts) lists them.
    pub(super) causes: BTreeMap<(Reason, Effect), u64>,
    /// Whether a claim widens the line, the electorate or the cancelled ballots.
    pub(super) widens_bases: bool,
    pub(super) step: Step,
}

impl Stake {
    /// Iterates over the causes. Those about the line, the electorate or cancelled ballots need `reads_bases`.
    pub(super) fn list_causes(&self, reads_bases: bool) -> impl Iterator<Item = (&(Reason, Effect), &u64)> {
        self.causes
            .iter()
            .filter(move |((_, effect), _)| reads_bases || matches!(effect, Effect::Missing | Effect::Excess))
    }
}

/// A pile's ballots according to one account.
#[derive(Clone, Copy)]
pub(super) struct PileContents<'a> {
    /// The counts that replace the protocol's, or `None` to keep those.
    pub(super) counts: Option<&'a [u64]>,
    /// The further ballots, which may be marked in any way.
    pub(super) unread: u64,
}

impl PileContents<'_> {
    /// Returns the reading in which these contents are true, and the pile should have `size` ballots.
    fn to_reading(self, part: &Contribution<'_>, size: Option<u64>) -> PlaceContents {
        let read = self.counts.map_or(part.counted, total);
        let size = size.unwrap_or(read);
        let surplus = read.saturating_sub(size.min(part.corroborated));
        let counts = self.counts.unwrap_or(part.shown).to_vec();
        // A hidden cell stays in the opened total unless other counts replace it.
        let kept = self.counts.map_or((part.counted - total(part.shown)).saturating_sub(surplus), |_| 0);
        let removed = Interval::up_to(surplus.min(total(&counts)));
        let added = self.unread.max(size.saturating_sub(read));
        PlaceContents { counts, added, removed, withdrawn: part.in_total.saturating_sub(kept) }
    }

    /// Returns the change to the result's counts and bound if these contents are true.
    pub(super) fn to_shift(self, part: &Contribution<'_>) -> Shift {
        measure_change(&read_in_force(part), &self.to_reading(part, None))
    }
}

fn read_in_force(part: &Contribution<'_>) -> PlaceContents {
    PileContents { counts: None, unread: part.uncounted }.to_reading(part, None)
}

fn measure_change(from: &PlaceContents, to: &PlaceContents) -> Shift {
    let excess = |reading: &PlaceContents| reading.removed.max.saturating_add(reading.withdrawn);
    Shift {
        votes: changes(&from.counts, &to.counts),
        missing: change(from.added, to.added),
        excess: change(excess(from), excess(to)),
        ..Shift::default()
    }
}

/// Builds one place and its stake.
pub(super) struct StakeBuilder<'b> {
    part: Contribution<'b>,
    asked: &'b [Question],
    /// The most ballots that the place may hold if its protocol proves nothing.
    most: u64,
    visitors: Option<ChangedVisitors>,
    place: Place,
    stake: Stake,
}

impl<'b> StakeBuilder<'b> {
    pub(super) fn new(unit: Option<UnitId>, step: Step, part: Contribution<'b>, asked: &'b [Question]) -> Self {
        let place = Place {
            line: part.line,
            electorate: part.electorate,
            cancelled: part.cancelled.unwrap_or_default(),
            region: part.region,
            ..Place::default()
        };
        let most = asked.iter().filter_map(Question::ballots).fold(part.ballots_max, u64::max);
        let stake = Stake { unit, origins: Vec::new(), causes: BTreeMap::new(), widens_bases: false, step };
        Self { part, asked, most, visitors: None, place, stake }
    }

    pub(super) fn with_visitors(self, visitors: Option<ChangedVisitors>) -> Self {
        Self { visitors, ..self }
    }

    /// `has_open_annulment` says that the unit may or may not end up annulled.
    pub(super) fn build(mut self, state: &State, has_open_annulment: bool) -> (Place, Stake) {
        let has_line = majority_line(state.definition()).is_some();
        let set_aside = self.asked.iter().find(|one| one.figure() == Figure::SetAside).map(|one| one.reason);
        let unusable = self.part.outstanding.or(set_aside);
        let annulled = PlaceContents { withdrawn: self.part.in_total, ..PlaceContents::default() };
        if self.part.cancelled.is_some() && !has_open_annulment {
            self.place.readings.push(annulled);
            self.widen_bases(false);
            if state.definition().choices().cancelled_limit().is_some() {
                self.widen_cancelled(unusable.is_some());
            }
            return (self.place, self.stake);
        }
        // Most places have only this reading, and a node keeps them all.
        self.place.readings = vec![read_in_force(&self.part)];
        match unusable {
            Some(reason) => self.allow_anything(reason, has_line),
            None => self.add_readings(),
        }
        self.allow_for_visitors();
        self.widen_bases(true);
        if has_open_annulment {
            self.add_reading(annulled, Reason::AnnulledWithoutProtocol, None);
            self.place.cancelled = Interval::up_to(self.most);
            self.place.line = Interval::up_to(if has_line { self.place.line.max.max(self.most) } else { 0 });
        }
        (self.place, self.stake)
    }

    fn allow_anything(&mut self, reason: Reason, has_line: bool) {
        let anything = PileContents { counts: Some(&[]), unread: self.most }.to_reading(&self.part, None);
        if self.add_reading(anything, reason, None) {
            self.add_cause(reason, Effect::Missing, self.most);
            self.add_cause(reason, Effect::Excess, self.part.counted - total(self.part.shown));
        }
        if has_line {
            let wider = Interval::up_to(self.place.line.max.max(self.most));
            self.stake.widens_bases |= wider != self.place.line;
            self.place.line = wider;
        }
    }

    /// Lets every reading of a remote total lose and gain the ballots of the stations that acts have changed since.
    fn allow_for_visitors(&mut self) {
        let Some(ChangedVisitors { removed, added }) = self.visitors else { return };
        let reason = if added == 0 { Reason::AnnulledInTotal } else { Reason::RecountAwaited };
        for mut reading in self.place.readings.clone() {
            reading.removed.max = reading.removed.max.saturating_add(removed).min(total(&reading.counts));
            reading.added = reading.added.saturating_add(added);
            self.add_reading(reading, reason, None);
        }
        self.add_cause(reason, Effect::Excess, removed.min(self.part.counted));
        self.add_cause(reason, Effect::Missing, added);
    }

    /// Combines each account of the votes with the least and the greatest account of the number of ballots.
    fn add_readings(&mut self) {
        let part = self.part;
        let stated = part.counted + part.uncounted;
        let sizes = self.asked.iter().filter(|one| matches!(one.figure(), Figure::Size(_)));
        let sizes = sizes.filter_map(|one| Some((one.ballots()?, one.reason)));
        let sizes: Vec<(u64, Reason)> = sizes.sorted_by_key(|(size, _)| Reverse(*size)).collect();
        // The counts come first, because they explain a loss better than a size that costs as much.
        for question in self.asked {
            let (counts, unread) = match question.figure() {
                Figure::Counts(counts) => (counts, 0),
                Figure::Unread(ballots) => (&[][..], ballots),
                Figure::Size(_) | Figure::SetAside | Figure::Line(_) | Figure::Electorate(_) => continue,
            };
            let is_compared = !counts.is_empty() && !part.shown.is_empty();
            let ballots = question.ballots().unwrap_or(0);
            let moved = if is_compared { ballots_counted_differently(part.shown, counts) } else { ballots.max(stated) };
            let known = sizes.iter().map(|(size, _)| *size).chain(question.is_size_attested.then_some(stated));
            let (least, greatest) = known.minmax().into_option().unwrap_or((ballots, ballots));
            for size in [least, greatest].into_iter().dedup() {
                let mut reading = PileContents { counts: Some(counts), unread }.to_reading(&part, Some(size));
                reading.removed.min = total(counts).saturating_sub(ballots);
                reading.removed.max = reading.removed.max.max(reading.removed.min);
                if self.add_reading(reading, question.reason, is_compared.then_some(question.source)) {
                    let effect = if ballots > stated { Effect::Missing } else { Effect::Excess };
                    self.add_cause(question.reason, effect, moved.min(ballots.max(stated)));
                }
            }
        }
        let mut accounted = part.counted.min(part.corroborated);
        for &(size, reason) in &sizes {
            let reading = PileContents { counts: None, unread: part.uncounted }.to_reading(&part, Some(size));
            self.add_reading(reading, reason, None);
            self.add_cause(reason, Effect::Missing, size.saturating_sub(stated));
            if size < accounted {
                *self.stake.causes.entry((reason, Effect::Excess)).or_default() += accounted - size;
                accounted = size;
            }
        }
    }

    /// An annulled unit stays in the electorate, but its line does not count.
    fn widen_bases(&mut self, counts_line: bool) {
        for question in self.asked {
            match question.figure() {
                Figure::Line(value) if counts_line => {
                    self.place.line = self.widen(self.place.line, self.part.line, value, question.reason, Effect::Base);
                }
                Figure::Electorate(value) => {
                    let own = self.part.electorate;
                    self.place.electorate =
                        self.widen(self.place.electorate, own, value, question.reason, Effect::Base);
                }
                Figure::Counts(_) | Figure::Unread(_) | Figure::Size(_) | Figure::SetAside | Figure::Line(_) => {}
            }
        }
    }

    fn widen_cancelled(&mut self, is_unusable: bool) {
        let sizes = match is_unusable {
            true => [0, self.most].map(|ballots| (ballots, Reason::AnnulledWithoutProtocol)).to_vec(),
            false => self.asked.iter().filter_map(|one| Some((one.ballots()?, one.reason))).collect(),
        };
        let own = self.place.cancelled;
        for (ballots, reason) in sizes {
            self.place.cancelled = self.widen(self.place.cancelled, own, ballots, reason, Effect::Cancelled);
        }
    }

    /// Returns `current` widened to include `value`, and notes how far that is from the result's `own` range.
    fn widen(&mut self, current: Interval, own: Interval, value: u64, reason: Reason, effect: Effect) -> Interval {
        let distance = own.min.saturating_sub(value).max(value.saturating_sub(own.max));
        self.add_cause(reason, effect, distance);
        self.stake.widens_bases |= distance > 0;
        Interval { min: current.min.min(value), max: current.max.max(value) }
    }

    /// Adds a reading, and returns whether it goes beyond the result's own bound.
    fn add_reading(&mut self, reading: PlaceContents, reason: Reason, source: Option<Source>) -> bool {
        let Shift { votes, missing, excess, .. } = measure_change(&read_in_force(&self.part), &reading);
        let added = votes.iter().map(|votes| (*votes).max(0)).fold(missing, i64::saturating_add);
        let removed = votes.iter().map(|votes| (*votes).min(0)).fold(excess, i64::saturating_sub);
        self.stake.origins.push(Origin { reason, counts: source.map(|source| (source, votes)) });
        self.place.readings.push(reading);
        added > 0 || removed > 0
    }

    fn add_cause(&mut self, reason: Reason, effect: Effect, ballots: u64) {
        if ballots > 0 {
            let most = self.stake.causes.entry((reason, effect)).or_default();
            *most = ballots.max(*most);
        }
    }
}
