//! The columns' roles, and their spelling in options and mappings.

use crate::WorkflowError;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::str::FromStr;
use tamga_words::{Language, say};

/// The meaning of a column.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
#[non_exhaustive]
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
    Ignored,
}

const NAMES: [(&str, Role); 17] = [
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
    pub(crate) const fn is_votes(&self) -> bool {
        matches!(self, Self::Votes | Self::Number(_) | Self::Candidate(_))
    }

    /// Returns whether the column is one of the piles into which ballots are sorted.
    pub(crate) const fn is_ballots(&self) -> bool {
        self.is_votes() || matches!(self, Self::AgainstAll | Self::Invalid)
    }

    pub(crate) const fn is_line(&self) -> bool {
        matches!(self, Self::Electorate | Self::TookPart | Self::Valid | Self::OtherLine | Self::Line(_))
    }

    pub(crate) const fn is_figure(&self) -> bool {
        self.is_ballots() || self.is_line()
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
            Self::Ignored => language.say_as("column", "not read"),
        };
        name.to_owned()
    }
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Line(code) => write!(f, "line:{code}"),
            Self::Number(number) => write!(f, "number:{number}"),
            Self::Candidate(name) => write!(f, "candidate:{name}"),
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
    type Error = WorkflowError;

    fn try_from(text: String) -> Result<Self, WorkflowError> {
        let role = match text.split_once(':') {
            Some(("line", code)) => Some(Self::Line(code.to_owned())),
            Some(("number", number)) => number.parse().ok().map(Self::Number),
            Some(("candidate", name)) => Some(Self::Candidate(name.to_owned())),
            _ => NAMES.into_iter().find(|(name, _)| *name == text.replace('_', "-")).map(|(_, role)| role),
        };
        role.ok_or_else(|| WorkflowError::UnknownRole {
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

impl FromStr for ColumnChoice {
    type Err = WorkflowError;

    fn from_str(text: &str) -> Result<Self, WorkflowError> {
        let (role, column) = text.split_once('=').unwrap_or_default();
        Ok(Self { role: role.trim().to_owned().try_into()?, column: column.trim().to_owned() })
    }
}
