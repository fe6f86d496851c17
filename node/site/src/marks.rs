//! Marks that say what each figure on a page is, so that the election simulator can compare it with its own count.
//!
//! - `data-figure` names the last numbers in an element's text, in order, as in `turnout voters roll`. On a column's
//!   heading, it applies to the column's cells, and on a row, to its `td` cells together.
//!   `simulations/elections/tests/figures/expected.rs` defines the names.
//! - `data-whose` holds a [`Whose`]. An element adds to that of its ancestors, and a cell to that of its column.
//!
//! The marks are not an interface for other programs.

use std::fmt::{self, Display};

use tamga_ledger::record::UnitId;

use super::race::Race;

/// One part of the answer to whose figure an element shows. Without any, it is the whole election's.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Whose {
    Contest(u32),
    Territory(u32),
    Station(u32),
    Unit(UnitId),
    /// An index into a list of counts. Without one, votes are all ballots.
    Choice(usize),
    /// The count by hand, which is the default, or by machine.
    Count {
        by_hand: bool,
    },
    /// The total of remote votes or hidden ballots.
    Remote,
    /// Everything but that total.
    AtStations,
    /// The stations or choices that have no row of their own in this table.
    Rest,
}

impl Whose {
    /// Returns the choice of the candidate at this ballot position.
    pub(super) const fn from_position(position: u32) -> Self {
        Self::Choice((position as usize).saturating_sub(1))
    }

    pub(super) fn and(self, other: Self) -> String {
        format!("{self} {other}")
    }
}

impl Race<'_> {
    /// Marks the figures of the count that this race displays.
    pub(super) fn whose(&self) -> String {
        Whose::Contest(self.constituency.number).and(Whose::Count { by_hand: self.by_hand })
    }
}

impl Display for Whose {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Contest(number) => write!(f, "contest:{number}"),
            Self::Territory(number) => write!(f, "territory:{number}"),
            Self::Station(number) => write!(f, "station:{number}"),
            Self::Unit(UnitId { station, unit }) => write!(f, "station:{station} unit:{unit}"),
            Self::Choice(place) => write!(f, "choice:{place}"),
            Self::Count { by_hand } => f.write_str(if by_hand { "count:hand" } else { "count:machine" }),
            Self::Remote => f.write_str("part:remote"),
            Self::AtStations => f.write_str("part:stations"),
            Self::Rest => f.write_str("part:rest"),
        }
    }
}
