//! Warnings about rows that are possible but unlikely. They do not make a table invalid, but someone should review
//! them.

use super::finding::RowLocation;
use serde::Serialize;
use tamga_words::{Language, say};

/// The maximum number of rows listed for each kind of warning. Further rows are only counted.
const PLACES_MAX: usize = 100;

/// The reason why a row in a table of protocols gets a warning.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Unlikely {
    /// The row is a total of other rows, and was skipped.
    Sum,
    /// The row is labelled as a total but does not match the sum of the rows that it covers. It was skipped.
    WrongSum,
    /// A polling station's name looks like a date.
    Date,
    /// The station has voters on its list, but no ballots were cast.
    NothingCast,
    /// At least 3% of the ballots are invalid.
    Invalid,
    /// Two figures on the protocol should be nearly equal, but their difference is at least 15, or at least 2% of the
    /// larger figure.
    Apart {
        /// The control relation that compares the two figures.
        relation: String,
    },
    /// The row's votes seem to be in the wrong columns: they resemble other stations' votes only if shifted by one
    /// column.
    Neighbour,
    /// The protocol violates a control relation, but would satisfy every relation if the figures on two of its lines
    /// were swapped.
    Exchanged {
        /// The code of one of the two form lines that seem to be swapped.
        one: String,
        /// The code of the second of the two form lines that seem to be swapped.
        other: String,
    },
    /// The row is a subheading, and was skipped.
    Subheading,
    /// The row has no station number, although other rows do. It was checked as a protocol, but it may be a totals row.
    Unnumbered,
    /// A column that the mapping does not use marks the row as unfinished or as a test.
    Unfinished {
        /// The column's heading.
        heading: String,
    },
    /// The row is below a heading that differs from the table's own, so its columns may hold something else.
    BelowOtherHeading {
        /// The line of that heading.
        heading: u64,
    },
}

impl Unlikely {
    /// Returns the warning's text in the given language.
    #[must_use]
    pub fn in_words(&self, language: Language) -> String {
        match self {
            Self::Sum => language.say("totals of other rows, which were left out").to_owned(),
            Self::WrongSum => language
                .say("rows labelled as totals that do not match the rows above, which were left out")
                .to_owned(),
            Self::Date => language
                .say("polling stations whose names look like dates: a spreadsheet turns 1-4 into 01.Apr")
                .to_owned(),
            Self::NothingCast => language.say("voters on the roll, but no ballots in the boxes").to_owned(),
            Self::Invalid => language.say("3 % or more of the ballots are invalid").to_owned(),
            Self::Apart { relation } => {
                say!(language, "the sides of {relation} differ by 2 % or more, or by 15 or more", relation)
            }
            Self::Neighbour => {
                language.say("votes that resemble those of other stations only when shifted by one column").to_owned()
            }
            Self::Subheading => language.say("subheadings and repeated headings, which were left out").to_owned(),
            Self::Unnumbered => language
                .say("rows without a station number, checked as protocols: if they are totals, they do not match their rows")
                .to_owned(),
            Self::Unfinished { heading } => {
                say!(language, "rows that the column “{heading}” marks as unfinished or as a test", heading)
            }
            Self::BelowOtherHeading { heading } => {
                say!(language, "rows below the different heading in line {heading}", heading)
            }
            Self::Exchanged { one, other } => {
                say!(language, "all relations hold if lines {one} and {other} are swapped", one, other)
            }
        }
    }
}

/// One kind of warning, and the rows that it applies to.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Notice {
    /// The reason for the warning.
    #[serde(flatten)]
    pub what: Unlikely,
    /// The number of affected rows.
    pub rows: u64,
    /// The locations of the first few affected rows.
    pub places: Vec<RowLocation>,
}

/// Records that the warning `what` applies to a row.
pub(super) fn note(notices: &mut Vec<Notice>, what: Unlikely, place: impl FnOnce() -> RowLocation) {
    let at = notices.iter().position(|notice| notice.what == what).unwrap_or_else(|| {
        notices.push(Notice { what, rows: 0, places: Vec::new() });
        notices.len() - 1
    });
    let notice = &mut notices[at];
    notice.rows += 1;
    if notice.places.len() < PLACES_MAX {
        notice.places.push(place());
    }
}
