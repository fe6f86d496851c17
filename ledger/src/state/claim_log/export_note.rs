//! The records in which a commission describes its exports (docs/reference/export-notes.md).
//!
//! A note is a Statement. Daily keys cannot sign those, so they put the same topic and text into a Takedown, which is
//! the only kind with free text that they may sign. Their Takedown is no vote, and names no document.

use crate::ids::{Digest, Maybe};
use crate::kinds::{Basis, Code, STATEMENT_TEXT_BYTES_MAX, Statement, Takedown};
use minicbor::{Decode, Encode};
use std::fmt;

/// The start of a Takedown's reason that carries a note. The topic, a space and the text follow.
const TAKEDOWN_PREFIX: &str = "export ";
/// The longest text that fits both kinds of record.
const TEXT_BYTES_MAX: usize = STATEMENT_TEXT_BYTES_MAX - TAKEDOWN_PREFIX.len() - 2;
const NAME_BYTES_MAX: usize = 128;

/// The part of an election about which an export can differ from the ledger.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Encode, Decode)]
pub enum ExportPlace {
    /// One count of a station.
    #[n(0)]
    Station(#[n(0)] Basis, #[n(1)] u32),
    /// One count of a constituency's remote ballots.
    #[n(1)]
    Remote(#[n(0)] Basis, #[n(1)] u32),
    /// A row that is no station of the ledger, with its constituency and its name. Constituency 0 stands for any.
    #[n(2)]
    Row(#[n(0)] u32, #[n(1)] String),
}

impl ExportPlace {
    /// Returns the name of a row as a note writes it.
    #[must_use]
    pub fn spell_name(name: &str) -> String {
        let letters =
            name.chars().map(|letter| if letter.is_whitespace() || letter.is_control() { '_' } else { letter });
        let mut spelt = String::new();
        for letter in letters {
            if spelt.len() + letter.len_utf8() > NAME_BYTES_MAX {
                break;
            }
            spelt.push(letter);
        }
        spelt
    }

    fn parse(key: &str) -> Option<Self> {
        let (kind, rest) = key.split_once(':')?;
        Some(match kind {
            "station" => Self::Station(Basis::Hand, parse_number(rest)?),
            "scanner" => Self::Station(Basis::Machine, parse_number(rest)?),
            "remote" => Self::Remote(Basis::Hand, parse_number(rest)?),
            "remote-scanner" => Self::Remote(Basis::Machine, parse_number(rest)?),
            "row" => {
                let (constituency, name) = rest.split_once(':')?;
                Self::Row(parse_number(constituency)?, name.to_owned())
            }
            _ => return None,
        })
    }
}

impl fmt::Display for ExportPlace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Station(Basis::Hand, number) => write!(f, "station:{number}"),
            Self::Station(Basis::Machine, number) => write!(f, "scanner:{number}"),
            Self::Remote(Basis::Hand, number) => write!(f, "remote:{number}"),
            Self::Remote(Basis::Machine, number) => write!(f, "remote-scanner:{number}"),
            Self::Row(constituency, name) => write!(f, "row:{constituency}:{name}"),
        }
    }
}

/// One thing that a note states.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ExportFact {
    /// The export has this many ballots for a place, and differs from the ledger there.
    Differs(ExportPlace, u64),
    /// The export's figures for a place are those in force.
    Agrees(ExportPlace),
    /// A constituency's list of stations has turned out to be incomplete. Constituency 0 stands for any.
    ListOpen(u32),
    /// No station is missing from the list.
    ListComplete,
}

impl ExportFact {
    /// The most ballots that a note can state, because its numbers have at most nine digits.
    pub const BALLOTS_MAX: u64 = 999_999_999;

    fn parse(field: &str) -> Option<Self> {
        match field.rsplit_once('=')? {
            ("list", "complete") => Some(Self::ListComplete),
            (key, "open") => parse_number(key.strip_prefix("list:")?).map(Self::ListOpen),
            (key, "agrees") => ExportPlace::parse(key).map(Self::Agrees),
            (key, ballots) => Some(Self::Differs(ExportPlace::parse(key)?, parse_number(ballots)?.into())),
        }
    }
}

impl fmt::Display for ExportFact {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Differs(place, ballots) => write!(f, "{place}={}", (*ballots).min(Self::BALLOTS_MAX)),
            Self::Agrees(place) => write!(f, "{place}=agrees"),
            Self::ListOpen(constituency) => write!(f, "list:{constituency}=open"),
            Self::ListComplete => f.write_str("list=complete"),
        }
    }
}

fn parse_number(text: &str) -> Option<u32> {
    text.parse().ok().filter(|_| text.len() <= 9 && !text.starts_with('+'))
}

/// A commission's description of one export.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct ExportNote {
    /// [`Self::HAND_TOPIC`] or [`Self::OTHER_TOPIC`].
    #[n(0)]
    pub topic: u8,
    /// Identifies the export. Releases up to 0.6.0 wrote its plain SHA-256, and later ones salt that.
    #[n(1)]
    pub export: Digest,
    /// Fields that are separated by spaces.
    #[n(2)]
    pub text: String,
}

impl ExportNote {
    /// The topic of an export of stations' hand counts.
    pub const HAND_TOPIC: u8 = 7;
    /// The topic of an export of scanners' counts or remote totals.
    pub const OTHER_TOPIC: u8 = 8;

    /// Writes `facts` into as few notes as will hold them.
    #[must_use]
    pub fn from_facts(topic: u8, export: Digest, facts: &[ExportFact]) -> Vec<Self> {
        let mut notes: Vec<Self> = Vec::new();
        for field in facts.iter().map(ExportFact::to_string) {
            match notes.last_mut().filter(|note| note.text.len() + field.len() < TEXT_BYTES_MAX) {
                Some(note) => note.text.extend([" ", &field]),
                None => notes.push(Self { topic, export, text: field }),
            }
        }
        notes
    }

    pub(crate) fn from_statement(statement: &Statement) -> Option<Self> {
        Self::new(statement.topic.number(), statement.subject.0.unwrap_or(Digest([0; 32])), &statement.text)
    }

    /// Returns the note that a Takedown carries, if it has one.
    #[must_use]
    pub fn from_takedown(takedown: &Takedown) -> Option<Self> {
        let (topic, text) = takedown.reason.strip_prefix(TAKEDOWN_PREFIX)?.split_once(' ')?;
        Self::new(topic.parse().ok().filter(|_| topic.len() == 1)?, takedown.file, text)
    }

    fn new(topic: u8, export: Digest, text: &str) -> Option<Self> {
        [Self::HAND_TOPIC, Self::OTHER_TOPIC].contains(&topic).then(|| Self { topic, export, text: text.to_owned() })
    }

    /// Returns the body for a record key.
    #[must_use]
    pub fn to_statement(&self) -> Statement {
        Statement { topic: Code::from_number(self.topic), subject: Maybe(Some(self.export)), text: self.text.clone() }
    }

    /// Returns the body for a daily key.
    #[must_use]
    pub fn to_takedown(&self) -> Takedown {
        Takedown::new(self.export, &format!("{TAKEDOWN_PREFIX}{} {}", self.topic, self.text))
    }

    /// Iterates over the facts in the text, and skips every other field.
    pub(crate) fn facts(&self) -> impl Iterator<Item = ExportFact> {
        self.text.split(' ').filter_map(ExportFact::parse)
    }
}
