//! What is possible and unlikely. Nothing of it makes a table wrong; a person should look.

use super::finding::Place;
use serde::Serialize;
use tamga_words::{Language, say};

/// Places that are listed of each notice; all are counted.
const PLACES_MAX: usize = 100;

/// What is unlikely.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Unlikely {
    /// A row that is the sum of others: it was left out.
    Sum,
    /// A row that is called a sum, and is not the sum of the rows above: it was left out.
    WrongSum,
    /// A polling station that is called like a date.
    Date,
    /// Voters on the list, and no paper in the boxes.
    NothingCast,
    /// Three papers of a hundred are invalid, or more.
    Invalid,
    /// Two figures that are nearly the same elsewhere are apart by 2 % or by 15.
    Apart {
        /// The relation whose sides they are.
        relation: String,
    },
    /// Votes that are like those of other stations once they are moved by one column.
    Neighbour,
    /// A broken protocol holds if two lines are exchanged.
    Exchanged {
        /// One line of the form.
        one: String,
        /// The other one.
        other: String,
    },
    /// The name of a group of rows: it was left out.
    Subheading,
    /// A row without a station number among numbered ones. It may be a total, and was checked as a protocol.
    Unnumbered,
}

impl Unlikely {
    /// For people.
    #[must_use]
    pub fn in_words(&self, language: Language) -> String {
        match self {
            Self::Sum => language.say("sums of other rows: they are left out").to_owned(),
            Self::WrongSum => language
                .say("rows that are called sums, and are not the sums of the rows above: they are left out")
                .to_owned(),
            Self::Date => language
                .say("polling stations that are called like dates: a spreadsheet makes 01.Apr of 1-4")
                .to_owned(),
            Self::NothingCast => language.say("voters on the list, and no paper in the boxes").to_owned(),
            Self::Invalid => language.say("3 % of the papers are invalid, or more").to_owned(),
            Self::Apart { relation } => {
                say!(language, "the sides of {relation} are apart by 2 % or more, or by 15 or more", relation)
            }
            Self::Neighbour => {
                language.say("votes that are like those of other stations once they are moved by one column").to_owned()
            }
            Self::Subheading => language.say("subheadings and repeated headings, which were left out").to_owned(),
            Self::Unnumbered => language
                .say("rows without a station number, checked as protocols: if they are totals, they do not match their rows")
                .to_owned(),
            Self::Exchanged { one, other } => {
                say!(language, "all relations hold if lines {one} and {other} change places", one, other)
            }
        }
    }
}

/// One thing that is unlikely, and where.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Notice {
    /// What it is.
    #[serde(flatten)]
    pub what: Unlikely,
    /// In how many rows.
    pub rows: u64,
    /// The first of them.
    pub places: Vec<Place>,
}

/// Adds a row to the notices.
pub(super) fn note(notices: &mut Vec<Notice>, what: Unlikely, place: impl FnOnce() -> Place) {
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
