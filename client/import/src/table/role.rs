//! The columns' roles, and their spelling in options and mappings.

use super::ReadingError;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::str::FromStr;
use tamga_words::{Language, say};

/// The meaning of a column.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub enum Role {
    Station,
    StationName,
    District,
    DistrictName,
    Region,
    Constituency,
    ConstituencyName,
    Seats,
    Ceiling,
    Electorate,
    TookPart,
    Valid,
    Invalid,
    AgainstAll,
    /// Another figure that the protocol states.
    OtherLine,
    /// The line of the election's form that has this code.
    Line(String),
    /// Votes for a candidate who is yet to be identified.
    Votes,
    /// Votes for whoever has this ballot number in the row's constituency.
    Number(u32),
    /// Votes for the candidate of this name.
    Candidate(String),
    /// One of the roles that only some importers know.
    Field(String),
    /// The contest, of which only the rows with this value are read.
    Only(String),
    Ignored,
}

/// The roles that any table of results may have.
pub(super) const NAMES: [(&str, Role); 17] = [
    ("station", Role::Station),
    ("station-name", Role::StationName),
    ("district", Role::District),
    ("district-name", Role::DistrictName),
    ("region", Role::Region),
    ("constituency", Role::Constituency),
    ("constituency-name", Role::ConstituencyName),
    ("seats", Role::Seats),
    ("ceiling", Role::Ceiling),
    ("electorate", Role::Electorate),
    ("took-part", Role::TookPart),
    ("valid", Role::Valid),
    ("invalid", Role::Invalid),
    ("against-all", Role::AgainstAll),
    ("line", Role::OtherLine),
    ("candidate", Role::Votes),
    ("ignore", Role::Ignored),
];

impl Role {
    pub fn from_field(name: &str) -> Self {
        Self::Field(name.to_owned())
    }

    pub const fn is_votes(&self) -> bool {
        matches!(self, Self::Votes | Self::Number(_) | Self::Candidate(_))
    }

    /// Returns whether the column is one of the piles into which ballots are sorted.
    pub const fn is_ballots(&self) -> bool {
        self.is_votes() || matches!(self, Self::AgainstAll | Self::Invalid)
    }

    pub const fn is_line(&self) -> bool {
        matches!(self, Self::Electorate | Self::TookPart | Self::Valid | Self::OtherLine | Self::Line(_))
    }

    pub const fn is_figure(&self) -> bool {
        self.is_ballots() || self.is_line()
    }

    /// Names the role for a list of choices, in which no two roles may look alike.
    pub fn describe_exactly(&self, language: Language) -> String {
        match self {
            Self::StationName | Self::DistrictName | Self::ConstituencyName => {
                say!(language, "{place}: name", place = self.describe(language))
            }
            Self::Number(number) => format!("{}: № {number}", self.describe(language)),
            Self::Candidate(name) => format!("{}: {name}", self.describe(language)),
            _ => self.describe(language),
        }
    }

    pub(super) fn describe(&self, language: Language) -> String {
        let name = match self {
            Self::Station | Self::StationName => language.say_as("column", "station"),
            Self::District | Self::DistrictName => language.say_as("column", "district"),
            Self::Region => language.say_as("column", "region"),
            Self::Constituency | Self::ConstituencyName => language.say_as("column", "constituency"),
            Self::Seats => language.say("seats"),
            Self::Ceiling => language.say_as("column", "ceiling"),
            Self::Electorate => language.say_as("column", "electorate"),
            Self::TookPart => language.say_as("column", "took part"),
            Self::Valid => language.say_as("column", "valid ballots"),
            Self::Invalid => language.say_as("column", "invalid ballots"),
            Self::AgainstAll => language.say_as("column", "against all"),
            Self::OtherLine => language.say_as("column", "other lines"),
            Self::Line(code) => return say!(language, "form line {code}", code),
            Self::Votes | Self::Number(_) | Self::Candidate(_) => language.say_as("column", "votes"),
            Self::Only(value) => return say!(language, "only “{value}”", value),
            Self::Field(name) => describe_field(name, language).unwrap_or_default(),
            Self::Ignored => language.say_as("column", "not read"),
        };
        name.to_owned()
    }
}

/// Returns the label of a [`Role::Field`], or `None` if there is no such field.
fn describe_field(name: &str, language: Language) -> Option<&'static str> {
    Some(match name {
        "name" => language.say_as("column", "name"),
        "count" => language.say_as("column", "number of votes"),
        "name-ky" => language.say_as("column", "name in Kyrgyz"),
        "surname" => language.say_as("column", "surname"),
        "given-name" => language.say_as("column", "given name"),
        "patronymic" => language.say_as("column", "patronymic"),
        "sex" => language.say_as("column", "sex"),
        "status" => language.say_as("column", "status"),
        "number" => language.say_as("column", "ballot number"),
        "registration" => language.say_as("column", "order of registration"),
        "reserved" => language.say_as("column", "reserved seats"),
        "column" => language.say_as("column", "heading of the votes"),
        "kind" => language.say_as("column", "type of station"),
        "opens" => language.say_as("column", "opening time"),
        "closes" => language.say_as("column", "closing time"),
        "time-zone" => language.say_as("column", "time zone"),
        "units" => language.say_as("column", "number of units"),
        "mobile-boxes" => language.say_as("column", "mobile boxes"),
        "scanner" => language.say_as("column", "scanner"),
        "role" => language.say_as("column", "role"),
        "phone" => language.say_as("column", "phone number"),
        "pin" => language.say_as("column", "personal number"),
        "batch" => language.say_as("column", "batch"),
        "unit" => language.say_as("column", "unit"),
        "ballot-constituency" => language.say_as("column", "constituency of the ballots"),
        "visitors" => language.say_as("column", "voters from other stations"),
        "issued" => language.say_as("column", "ballots issued"),
        _ => return None,
    })
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Line(code) => write!(f, "line:{code}"),
            Self::Number(number) => write!(f, "number:{number}"),
            Self::Candidate(name) => write!(f, "candidate:{name}"),
            Self::Only(value) => write!(f, "only:{value}"),
            Self::Field(name) => f.write_str(name),
            plain => f.write_str(NAMES.into_iter().find(|(_, role)| role == plain).map_or("", |(name, _)| name)),
        }
    }
}

impl From<Role> for String {
    fn from(role: Role) -> Self {
        role.to_string()
    }
}

impl TryFrom<String> for Role {
    type Error = ReadingError;

    fn try_from(text: String) -> Result<Self, ReadingError> {
        let role = match text.split_once(':') {
            Some(("line", code)) => Some(Self::Line(code.to_owned())),
            Some(("number", number)) => number.parse().ok().map(Self::Number),
            Some(("candidate", name)) => Some(Self::Candidate(name.to_owned())),
            Some(("only", value)) => Some(Self::Only(value.to_owned())),
            _ if describe_field(&text, Language::En).is_some() => Some(Self::Field(text.clone())),
            _ => NAMES.into_iter().find(|(name, _)| *name == text.replace('_', "-")).map(|(_, role)| role),
        };
        role.ok_or_else(|| ReadingError::UnknownRole {
            roles: NAMES.map(|(name, _)| name).join(", ") + ", line:CODE, number:N, candidate:NAME",
        })
    }
}

/// A role that the user has given to a column, written as `ROLE=COLUMN`.
#[derive(Debug, Clone)]
pub struct ColumnChoice {
    pub role: Role,
    /// A heading, a column's number, or a range of either as `FIRST..LAST`.
    pub column: String,
}

impl ColumnChoice {
    pub fn new(role: Role, column: &str) -> Self {
        Self { role, column: column.to_owned() }
    }
}

impl FromStr for ColumnChoice {
    type Err = ReadingError;

    fn from_str(text: &str) -> Result<Self, ReadingError> {
        let (role, column) = text.split_once('=').unwrap_or_default();
        Ok(Self { role: role.trim().to_owned().try_into()?, column: column.trim().to_owned() })
    }
}
