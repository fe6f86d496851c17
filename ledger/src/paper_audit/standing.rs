//! Decides which of a batch's counts stands.
//!
//! A board's slip must not discredit an election, and nobody may have a batch counted until it passes. So a second
//! count replaces only a first that is impossible. Otherwise the worse of the two stands, until an ordered recount
//! agrees with one of them.

use super::assertion::Inequality;
use super::batch::{Batch, Observation};

/// The counts of a batch that the audit uses.
#[derive(Debug, Clone, Copy)]
pub(super) enum CountsInForce<'a> {
    Uncounted,
    /// The only count is impossible, so the batch is as good as uncounted until another board has counted it.
    AwaitingSecondCount,
    /// The first count stands alone.
    First(Observation<'a>),
    /// The second count has replaced the first.
    Second(Observation<'a>),
    /// Each assertion takes whichever count overstates it more.
    Worse(Observation<'a>, Observation<'a>),
}

impl<'a> CountsInForce<'a> {
    /// Applies the rules of a plan that allows second counts. `is_upheld` says for each count whether an ordered
    /// recount has the same figures.
    pub(super) fn new(first: Observation<'a>, second: Option<Observation<'a>>, is_upheld: [bool; 2]) -> Self {
        let is_impossible = matches!(first, Observation::Impossible { .. });
        match second {
            None if is_impossible => Self::AwaitingSecondCount,
            None => Self::First(first),
            Some(second) if is_upheld[1] => Self::Second(second.corroborated()),
            Some(_) if is_upheld[0] => Self::First(first.corroborated()),
            Some(second) if is_impossible && second == first => Self::Second(second.corroborated()),
            // One board's word cannot establish a surplus, and a slip in the first count does not bear it out.
            Some(Observation::Impossible { .. }) if is_impossible => Self::Second(Observation::Unverifiable),
            Some(second) if is_impossible => Self::Second(second),
            Some(second) => Self::Worse(first, second),
        }
    }

    pub(super) const fn is_counted(&self) -> bool {
        !matches!(self, Self::Uncounted | Self::AwaitingSecondCount)
    }

    pub(super) const fn awaits_second_count(&self) -> bool {
        matches!(self, Self::AwaitingSecondCount)
    }

    /// Returns whether the count that stands has more ballots or signatures than the unit accounted for.
    pub(super) const fn has_surplus(&self) -> bool {
        matches!(self, Self::First(Observation::Surplus { .. }) | Self::Second(Observation::Surplus { .. }))
    }

    /// Returns whether the boards found exactly the reported figures.
    pub(super) fn matches(&self, batch: &Batch<'_>) -> bool {
        match *self {
            Self::Uncounted | Self::AwaitingSecondCount => false,
            Self::First(only) | Self::Second(only) => batch.matches(only),
            Self::Worse(first, second) => batch.matches(first) && batch.matches(second),
        }
    }

    /// Returns how much the batch's protocol overstates `inequality`. An uncounted batch is taken at its worst.
    pub(super) fn overstatement(&self, batch: &Batch<'_>, inequality: &Inequality) -> i128 {
        match *self {
            Self::Uncounted | Self::AwaitingSecondCount => batch.overstatement_max(inequality),
            Self::First(only) | Self::Second(only) => batch.overstatement(inequality, only),
            // No third count can replace an impossible second one, so a slip in it may only cost this batch.
            Self::Worse(first, second) => batch
                .overstatement(inequality, first)
                .max(batch.overstatement(inequality, second))
                .min(batch.overstatement_max(inequality)),
        }
    }
}
