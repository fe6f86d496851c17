//! One unit's ballots for one constituency, and how far its protocol can overstate an assertion's margin.

use super::MILLION;
use super::assertion::Inequality;
use crate::kinds::{AuditMethod, BallotCondition};
use crate::record::UnitId;
use crate::state::RecordedAuditCount;
use crate::tally::FrozenUnit;

/// A unit's ballots for one constituency, as its protocol reported them when the audit was planned.
#[derive(Debug, Clone, Copy)]
pub(super) struct Batch<'a> {
    pub(super) unit: UnitId,
    /// The published counts, or `None` for a hidden cell.
    pub(super) counts: Option<&'a [u64]>,
    /// The number of reported ballots that are included in the result.
    pub(super) ballots: u64,
    /// The most ballots that the unit has accounted for. It is at least the number of voters whom the unit admitted, so
    /// that a unit cannot avoid being drawn by omitting ballots from its protocol.
    pub(super) ballots_max: u64,
    /// The protocol's figure on the form line that serves as the base for a majority.
    pub(super) line: u64,
    /// The highest value of that line that the unit has accounted for.
    pub(super) line_max: u64,
    /// The most voters whom the unit may have left out together with their ballots. It comes from the roll, which the
    /// unit does not control, and adds to both `ballots_max` and `line_max` in the batch's weight.
    pub(super) unrecorded_max: u64,
}

/// The result of an audit board's count of a batch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Observation<'a> {
    /// The audit board counted the batch. `line` is the board's figure for the form line that serves as the base for a
    /// majority. `counts` holds the board's vote counts, and is empty if the batch is a hidden cell that matched its
    /// commitment.
    Counted { counts: &'a [u64], line: u64 },
    /// The ballots are missing, their seals are broken, or the board's count does not match the hidden cell's
    /// commitment.
    Unverifiable,
    /// The board reports more ballots, or a higher line, than the unit accounted for. Either the board or the unit is
    /// wrong, so the count is taken at its worst and can never offset an error elsewhere.
    Impossible { counts: &'a [u64], line: u64 },
    /// An impossible count that a second board or a recount has borne out. The surplus may be omitted ballots or
    /// stuffed ones, so it counts against the outcome and never for it.
    Surplus { counts: &'a [u64], line: u64 },
}

impl<'a> Observation<'a> {
    pub(super) fn new(count: &'a RecordedAuditCount, batch: &Batch<'_>, constituency: u32) -> Self {
        if count.condition != BallotCondition::Intact {
            Self::Unverifiable
        } else if batch.counts.is_some() {
            Self::Counted { counts: &count.counts, line: count.line }
        } else if count.mismatches.contains(&constituency) {
            Self::Unverifiable
        } else {
            Self::Counted { counts: &[], line: count.line }
        }
    }

    /// Marks a count that exceeds what `batch` can hold.
    pub(super) fn within(self, batch: &Batch<'_>) -> Self {
        match self {
            Self::Counted { counts, line }
                if counts.iter().sum::<u64>() > batch.ballots_max || line > batch.line_max =>
            {
                Self::Impossible { counts, line }
            }
            other => other,
        }
    }

    /// Takes an impossible count as a finding about the unit rather than a slip of the board.
    pub(super) const fn corroborated(self) -> Self {
        match self {
            Self::Impossible { counts, line } => Self::Surplus { counts, line },
            other => other,
        }
    }
}

impl<'a> Batch<'a> {
    /// `roll` is the number of the constituency's voters who belong to this unit, and 0 for a visitors' cell or a
    /// mobile box.
    pub(super) fn from_frozen(
        unit: UnitId,
        frozen: &'a FrozenUnit,
        constituency: u32,
        roll: u64,
        method: Option<AuditMethod>,
    ) -> Self {
        let is_shown = frozen.shown == constituency && !frozen.counts.is_empty();
        let (reported, admitted) = read_frozen_ballots(frozen, constituency);
        // The margins already allow for the worst case of a hidden cell that is not in the opened total.
        let is_left_out = frozen.cells.iter().any(|cell| cell.constituency == constituency && !cell.is_in_total);
        let left_out = if !is_shown && is_left_out { reported } else { 0 };
        Self {
            unit,
            counts: is_shown.then_some(&frozen.counts[..]),
            ballots: reported - left_out,
            ballots_max: reported.max(admitted) - left_out,
            line: frozen.line,
            line_max: reported.max(admitted).max(frozen.line),
            unrecorded_max: find_unrecorded_max(roll, reported.max(admitted), method),
        }
    }

    /// Creates the batch of a unit that shows `counts`, and has one voter and one signature for each ballot.
    pub(super) fn from_counts(unit: UnitId, counts: &'a [u64]) -> Self {
        let ballots = counts.iter().sum();
        Self {
            unit,
            counts: Some(counts),
            ballots,
            ballots_max: ballots,
            line: ballots,
            line_max: ballots,
            unrecorded_max: 0,
        }
    }

    /// Returns whether the audit board found exactly the reported figures.
    pub(super) fn matches(&self, observation: Observation<'_>) -> bool {
        let Observation::Counted { counts, line } = observation else { return false };
        line == self.line && self.counts.is_none_or(|reported| reported == counts)
    }

    /// Returns how much the batch's reported figures contribute to the weighted sum that `inequality` tests. For a
    /// hidden cell, this is an upper bound.
    pub(super) fn reported(&self, inequality: &Inequality) -> i128 {
        let hidden = || inequality.gain_max() * i128::from(self.ballots);
        self.counts.map_or_else(hidden, |counts| inequality.weigh(counts)) + inequality.line * i128::from(self.line)
    }

    /// Returns the most by which this batch's protocol could overstate the weighted sum of counts in `inequality`.
    pub(super) fn overstatement_max(&self, inequality: &Inequality) -> i128 {
        let unrecorded = i128::from(self.unrecorded_max);
        self.reported(inequality) + inequality.loss_max() * (i128::from(self.ballots_max) + unrecorded)
            - inequality.line.min(0) * (i128::from(self.line_max) + unrecorded)
    }

    /// Returns how much the batch's protocol overstates the weighted sum in `inequality`, compared with the audit
    /// board's count. The result is negative for an understatement.
    pub(super) fn overstatement(&self, inequality: &Inequality, observation: Observation<'_>) -> i128 {
        match observation {
            Observation::Unverifiable => self.overstatement_max(inequality),
            Observation::Impossible { counts, line } => {
                let as_reported = self.overstatement(inequality, Observation::Counted { counts, line });
                as_reported.max(self.overstatement_max(inequality))
            }
            Observation::Surplus { counts, line } => {
                let ballots = counts.iter().sum::<u64>().saturating_sub(self.ballots_max);
                self.overstatement(inequality, Observation::Counted { counts, line })
                    + inequality.gain_max() * i128::from(ballots)
                    + inequality.line.max(0) * i128::from(line.saturating_sub(self.line_max))
            }
            Observation::Counted { counts, line } => {
                let votes = self.counts.map_or(0, |reported| inequality.weigh(reported) - inequality.weigh(counts));
                votes + inequality.line * (i128::from(self.line) - i128::from(line))
            }
        }
    }
}

/// Returns the ballots that a frozen protocol states for a constituency, and the voters whom its unit admitted.
pub(super) fn read_frozen_ballots(frozen: &FrozenUnit, constituency: u32) -> (u64, u64) {
    if frozen.shown == constituency && !frozen.counts.is_empty() {
        return (frozen.counts.iter().copied().fold(0, u64::saturating_add), frozen.admitted);
    }
    let cell = frozen.cells.iter().find(|cell| cell.constituency == constituency);
    cell.map_or((0, 0), |cell| (cell.ballots.into(), cell.admitted))
}

/// Returns how many more than its `recorded` voters a voting hall may have had, at the highest turnout that `method`
/// allows for.
pub(super) fn find_unrecorded_max(roll: u64, recorded: u64, method: Option<AuditMethod>) -> u64 {
    let turnout_max_ppm = method.map_or(0, |method| method.turnout_max_ppm);
    roll.saturating_mul(turnout_max_ppm.into()).div_ceil(MILLION.into()).saturating_sub(recorded)
}
