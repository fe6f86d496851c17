//! Marks that say what each figure on a page is, so that the election simulator can compare it with its own count.
//!
//! - `data-figure` names the last numbers in an element's text, in order, as in `turnout voters roll`. On a column's
//!   heading, it applies to the column's cells, and on a row, to its `td` cells together. The name `recorded` covers
//!   all numbers of an element that only repeats one record.
//! - `data-whose` holds a [`Whose`]. An element adds to that of its ancestors, and a cell to that of its column.
//! - A number in a sentence needs no attribute, because the sentence says what it is. List the sentence in
//!   `simulations/elections/tests/figures/phrases.txt`.
//!
//! `expected.rs` in that folder defines the names. The marks are not an interface for other programs.

use std::fmt::{self, Display};

use tamga_ledger::record::UnitId;

/// One part of the answer to whose figure an element shows. Without any, it is the whole election's.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Whose {
    /// A constituency, by its number.
    Contest(u32),
    /// A region or a district, by its number.
    Territory(u32),
    /// A station, by its number in records.
    Station(u32),
    /// A polling room or a mobile box.
    Unit(UnitId),
    /// An index into a list of counts. Without one, votes are all ballots.
    Choice(usize),
    /// An index into the lines of a form.
    Line(usize),
    /// The count by hand, which is the default, or by machine.
    Count {
        /// Whether it is the count by hand.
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
    #[must_use]
    pub const fn from_position(position: u32) -> Self {
        Self::Choice((position as usize).saturating_sub(1))
    }

    /// Returns the value of `data-whose` for both parts.
    #[must_use]
    pub fn and(self, other: Self) -> String {
        format!("{self} {other}")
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
            Self::Line(index) => write!(f, "line:{index}"),
            Self::Count { by_hand } => f.write_str(if by_hand { "count:hand" } else { "count:machine" }),
            Self::Remote => f.write_str("part:remote"),
            Self::AtStations => f.write_str("part:stations"),
            Self::Rest => f.write_str("part:rest"),
        }
    }
}
