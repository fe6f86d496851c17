//! How one unit's unanswered accounts could change one constituency's figures.
//!
//! Everything here is a change to the result's own counts and bound, so nothing that the bound covers is added twice.

use super::claim::Figure;
use super::unit::{Question, choose_step};
use super::{Source, Step, change, changes, total};
use crate::kinds::Basis;
use crate::record::UnitId;
use crate::state::State;
use crate::tally::{
    Contribution, Effect, Interval, IntervalShift, Reason, Shift, ballots_counted_differently, majority_line,
};
use itertools::Itertools as _;
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// One way in which a pile may really have been marked.
pub(super) struct Variant {
    pub(super) shift: Shift,
    pub(super) reason: Reason,
    /// The source of the shown counts that `shift.votes` leads to, if it does lead to an account's.
    pub(super) source: Option<Source>,
}

/// Everything that is in question about one pile.
pub(super) struct Stake {
    /// `None` for the remote total.
    pub(super) unit: Option<UnitId>,
    /// The alternatives to the protocol in force. At most one of them is true.
    pub(super) variants: Vec<Variant>,
    /// Widens the figures other than votes, whichever variant is true.
    pub(super) bases: Shift,
    /// The ballots in question, as [`CertainResult::doubts`](crate::tally::CertainResult::doubts) lists them.
    pub(super) causes: BTreeMap<(Reason, Effect), u64>,
    pub(super) step: Step,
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
    /// Returns the change if these contents are true, and the pile should have `size` ballots.
    pub(super) fn to_shift(self, part: &Contribution<'_>, size: Option<u64>) -> Shift {
        let read = self.counts.map_or(part.counted, total);
        let size = size.unwrap_or(read);
        // A hidden cell's votes are unknown, so taking it out of the counts can cost any candidate.
        let withdrawn = self.counts.map_or(0, |_| part.counted - total(part.shown));
        let excess = withdrawn + read.saturating_sub(size.min(part.corroborated));
        Shift {
            votes: self.counts.map_or_else(Vec::new, |counts| changes(part.shown, counts)),
            missing: change(part.uncounted, self.unread.max(size.saturating_sub(read))),
            excess: change(part.counted.saturating_sub(part.corroborated), excess),
            ..Shift::default()
        }
    }
}

impl Stake {
    fn new(unit: Option<UnitId>, step: Step) -> Self {
        Self { unit, variants: Vec::new(), bases: Shift::default(), causes: BTreeMap::new(), step }
    }

    /// Returns `None` if the result's bound already allows for every question.
    pub(super) fn for_unit(
        state: &State,
        unit: UnitId,
        part: &Contribution<'_>,
        asked: &[Question<'_>],
    ) -> Option<Self> {
        let step = match part.outstanding {
            Some(reason) => choose_step(state, [(Source::Protocol, reason)]),
            None => choose_step(state, asked.iter().map(|one| (one.source, one.reason))),
        };
        let mut stake = Self::new(Some(unit), step);
        let sizes = || asked.iter().filter_map(|one| Some((one.figure.ballots()?, one.reason)));
        let most = sizes().map(|(ballots, _)| ballots).fold(part.ballots_max, u64::max);
        let set_aside = asked.iter().find(|one| one.figure == Figure::SetAside).map(|one| one.reason);
        let unusable = part.outstanding.or(set_aside);
        if let Some(cancelled) = part.cancelled {
            state.definition().choices().cancelled_limit()?;
            stake.bases.cancelled = match unusable {
                Some(_) => {
                    let range = [0, most].map(|ballots| (ballots, Reason::AnnulledWithoutProtocol));
                    stake.widen(cancelled, Effect::Cancelled, range)
                }
                None => stake.widen(cancelled, Effect::Cancelled, sizes()),
            };
        } else if let Some(reason) = unusable {
            if stake.add_variant(PileContents { counts: Some(&[]), unread: most }.to_shift(part, None), reason, None) {
                stake.add_cause(reason, Effect::Missing, most);
                stake.add_cause(reason, Effect::Excess, part.counted - total(part.shown));
                if majority_line(state.definition()).is_some() {
                    stake.bases.line = widening(part.line, 0, most);
                }
            }
        } else {
            stake.add_readings(part, asked);
            stake.add_bases(part, asked);
        }
        (!stake.causes.is_empty()).then_some(stake)
    }

    /// Compares a stated remote total with its ceiling, and any remote total with that of the scanners.
    pub(super) fn for_remote_total(state: &State, constituency: u32, counts: &[u64]) -> Option<Self> {
        if counts.is_empty() {
            return None;
        }
        let is_stated = state.definition().is_protocols_only();
        let mut stake = Self::new(None, if is_stated { Step::CorrectRemoteTotal } else { Step::Court });
        let [machine, hand] =
            [Basis::Machine, Basis::Hand].map(|basis| state.remote_openings(basis, constituency).last());
        let opened = machine.zip(hand).filter(|(machine, hand)| machine.without == hand.without);
        let stated = state.remote_total(Basis::Machine, constituency).map(|total| &total.counts);
        let scanned = stated.or(opened.map(|(machine, _)| &machine.counts)).filter(|scanned| !scanned.is_empty());
        if let Some(scanned) = scanned {
            let shift = Shift { votes: changes(counts, scanned), ..Shift::default() };
            stake.add_variant(shift, Reason::AccountsDiffer, Some(Source::Scanner));
            stake.add_cause(Reason::AccountsDiffer, Effect::Excess, ballots_counted_differently(counts, scanned));
        }
        if is_stated {
            let excess = total(counts).saturating_sub(state.definition().remote_ballots_max(constituency));
            stake.add_variant(Shift { excess: change(0, excess), ..Shift::default() }, Reason::AboveCeiling, None);
            stake.add_cause(Reason::AboveCeiling, Effect::Excess, excess);
        }
        (!stake.causes.is_empty()).then_some(stake)
    }

    /// Combines each account of the votes with the least and the greatest account of the number of ballots.
    fn add_readings(&mut self, part: &Contribution<'_>, asked: &[Question<'_>]) {
        let stated = part.counted + part.uncounted;
        let sizes = asked.iter().filter(|one| matches!(one.figure, Figure::Size(_)));
        let sizes = sizes.filter_map(|one| Some((one.figure.ballots()?, one.reason)));
        let sizes: Vec<(u64, Reason)> = sizes.sorted_by_key(|(size, _)| Reverse(*size)).collect();
        let mut accounted = part.counted.min(part.corroborated);
        for &(size, reason) in &sizes {
            self.add_variant(
                PileContents { counts: None, unread: part.uncounted }.to_shift(part, Some(size)),
                reason,
                None,
            );
            self.add_cause(reason, Effect::Missing, size.saturating_sub(stated));
            if size < accounted {
                *self.causes.entry((reason, Effect::Excess)).or_default() += accounted - size;
                accounted = size;
            }
        }
        for question in asked {
            let (counts, unread) = match question.figure {
                Figure::Counts(counts) => (counts, 0),
                Figure::Unread(ballots) => (&[][..], ballots),
                _ => continue,
            };
            let is_compared = !counts.is_empty() && !part.shown.is_empty();
            let ballots = total(counts) + unread;
            let moved = if is_compared { ballots_counted_differently(part.shown, counts) } else { ballots.max(stated) };
            let known = sizes.iter().map(|(size, _)| *size).chain(question.is_size_attested.then_some(stated));
            let (least, greatest) = known.minmax().into_option().unwrap_or((ballots, ballots));
            for size in [least, greatest].into_iter().dedup() {
                let shift = PileContents { counts: Some(counts), unread }.to_shift(part, Some(size));
                if self.add_variant(shift, question.reason, is_compared.then_some(question.source)) {
                    let effect = if ballots > stated { Effect::Missing } else { Effect::Excess };
                    self.add_cause(question.reason, effect, moved);
                }
            }
        }
    }

    fn add_bases(&mut self, part: &Contribution<'_>, asked: &[Question<'_>]) {
        let mut lines = Vec::new();
        let mut electorates = Vec::new();
        for question in asked {
            match question.figure {
                Figure::Line(value) => lines.push((value, question.reason)),
                Figure::Electorate(value) => electorates.push((value, question.reason)),
                _ => {}
            }
        }
        self.bases.line = self.widen(part.line, Effect::Base, lines);
        self.bases.electorate = self.widen(Interval::exactly(part.electorate), Effect::Base, electorates);
    }

    /// Returns the change after which `interval` includes all `values`, and notes their causes.
    fn widen(
        &mut self,
        interval: Interval,
        effect: Effect,
        values: impl IntoIterator<Item = (u64, Reason)>,
    ) -> IntervalShift {
        let mut wider = interval;
        for (value, reason) in values {
            self.add_cause(reason, effect, interval.min.saturating_sub(value).max(value.saturating_sub(interval.max)));
            wider = Interval { min: wider.min.min(value), max: wider.max.max(value) };
        }
        widening(interval, wider.min, wider.max)
    }

    /// Adds a variant unless the bound covers it, and returns whether it did.
    fn add_variant(&mut self, shift: Shift, reason: Reason, source: Option<Source>) -> bool {
        let (added, removed) = count_moved_ballots(&shift);
        let is_new = added > 0 || removed > 0;
        self.variants.extend(is_new.then_some(Variant { shift, reason, source }));
        is_new
    }

    fn add_cause(&mut self, reason: Reason, effect: Effect, ballots: u64) {
        if ballots > 0 {
            let most = self.causes.entry((reason, effect)).or_default();
            *most = ballots.max(*most);
        }
    }

    /// Returns one change that covers every variant, by forgetting whom the ballots were for.
    pub(super) fn envelope(&self) -> Shift {
        let moved = || self.variants.iter().map(|variant| count_moved_ballots(&variant.shift));
        Shift {
            missing: moved().map(|(added, _)| added).fold(0, i64::max),
            excess: moved().map(|(_, removed)| removed).fold(0, i64::max),
            ..self.bases.clone()
        }
    }
}

/// Returns how many ballots a change may add, and how many it may remove.
pub(super) fn count_moved_ballots(shift: &Shift) -> (i64, i64) {
    let added = shift.votes.iter().map(|votes| (*votes).max(0)).fold(shift.missing, i64::saturating_add);
    (added, shift.votes.iter().map(|votes| (*votes).min(0)).fold(shift.excess, i64::saturating_sub))
}

fn widening(interval: Interval, least: u64, greatest: u64) -> IntervalShift {
    IntervalShift { min: change(interval.min, least).min(0), max: change(interval.max, greatest).max(0) }
}
