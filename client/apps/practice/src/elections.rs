//! The elections that can be practised: their definitions, their stations, and the voters who come to each.

use crate::StepResult;
use crate::people::{OWN_STATION, SCANNER_STATION};
use serde::{Deserialize, Serialize};
use tamga_author::election::shipped_election;

/// The built-in definition whose rules and legal choices the parliamentary election follows.
const PARLIAMENT_RULES: &str = "kg-2025-parliament-v6";

/// An election that can be practised.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ElectionKind {
    /// One office, which takes two rounds.
    #[default]
    President,
    /// Two constituencies of three seats, with the gender rule and remote voting.
    Parliament,
}

#[derive(Clone, Copy)]
pub(crate) struct Voter {
    pub(crate) number: &'static str,
    pub(crate) name: &'static str,
}

/// The voters who come to a station by themselves.
pub(crate) struct Attendance {
    pub(crate) station: u32,
    /// The number of voters from the top of its own roll.
    pub(crate) own: usize,
    /// The number of visitors, and their home station. They are the next on that station's roll.
    visitors: Option<(usize, u32)>,
}

const fn attend(station: u32, own: usize, visitors: Option<(usize, u32)>) -> Attendance {
    Attendance { station, own, visitors }
}

const PRESIDENT_ATTENDANCE: [Attendance; 5] = [
    attend(OWN_STATION, 16, None),
    attend(SCANNER_STATION, 24, None),
    attend(4001, 7, None),
    attend(4002, 6, None),
    attend(4003, 5, None),
];

/// The scanner station has no visitors, so that a volunteer and an audit board can see all its counts. Station 1003
/// has enough for a further sum, in case a person annuls it.
const PARLIAMENT_ATTENDANCE: [Attendance; 6] = [
    attend(OWN_STATION, 12, Some((4, 4001))),
    attend(SCANNER_STATION, 14, None),
    attend(1003, 12, Some((10, 4003))),
    attend(4001, 14, Some((4, OWN_STATION))),
    attend(4002, 7, Some((4, SCANNER_STATION))),
    attend(4003, 6, Some((4, 1003))),
];

impl ElectionKind {
    pub(crate) const ALL: [Self; 2] = [Self::President, Self::Parliament];

    /// Returns the election's name in addresses.
    pub(crate) const fn id(self) -> &'static str {
        match self {
            Self::President => "president",
            Self::Parliament => "parliament",
        }
    }

    /// Returns the text of the election's definition for `day`.
    pub(crate) fn write_definition(self, day: &str) -> StepResult<String> {
        match self {
            Self::President => Ok(include_str!("../data/president/election.toml").replace("DAY", day)),
            Self::Parliament => {
                add_shipped_rules(&include_str!("../data/parliament/election.toml").replace("DAY", day))
            }
        }
    }

    /// Returns the roll, with the columns `pin`, `station` and `name`. Real personal numbers never start with 9.
    pub(crate) const fn voters_table(self) -> &'static str {
        match self {
            Self::President => include_str!("../data/president/voters.csv"),
            Self::Parliament => include_str!("../data/parliament/voters.csv"),
        }
    }

    pub(crate) const fn attendance(self) -> &'static [Attendance] {
        match self {
            Self::President => &PRESIDENT_ATTENDANCE,
            Self::Parliament => &PARLIAMENT_ATTENDANCE,
        }
    }

    pub(crate) fn stations(self) -> impl Iterator<Item = u32> {
        self.attendance().iter().map(|attendance| attendance.station)
    }

    /// Returns the voters on a station's roll.
    pub(crate) fn roll(self, station: u32) -> Vec<Voter> {
        let parse = |line: &'static str| {
            let (number, rest) = line.split_once(',')?;
            let (home, name) = rest.split_once(',')?;
            (home.parse() == Ok(station)).then_some(Voter { number, name })
        };
        self.voters_table().lines().filter_map(parse).collect()
    }

    /// Returns the voters who come to their own station by themselves.
    pub(crate) fn own_voters(self, station: u32) -> Vec<Voter> {
        self.roll(station).into_iter().take(self.find(station).map_or(0, |attendance| attendance.own)).collect()
    }

    /// Returns the voters of another constituency who come to a station by themselves.
    pub(crate) fn visitors(self, station: u32) -> Vec<Voter> {
        let Some((count, home)) = self.find(station).and_then(|attendance| attendance.visitors) else {
            return Vec::new();
        };
        self.roll(home).into_iter().skip(self.own_voters(home).len()).take(count).collect()
    }

    /// Returns the voters on a station's roll who do not come to any station by themselves.
    pub(crate) fn absent_voters(self, station: u32) -> Vec<Voter> {
        let away = self.attendance().iter().filter_map(|one| one.visitors).filter(|(_, home)| *home == station);
        let attending = self.own_voters(station).len() + away.map(|(count, _)| count).sum::<usize>();
        self.roll(station).into_iter().skip(attending).collect()
    }

    fn find(self, station: u32) -> Option<&'static Attendance> {
        self.attendance().iter().find(|attendance| attendance.station == station)
    }
}

/// Completes a definition's `[rules]` and `[law]` with the keys of the built-in parliamentary election.
fn add_shipped_rules(definition: &str) -> StepResult<String> {
    let mut definition: toml::Table = definition.parse()?;
    let files = shipped_election(PARLIAMENT_RULES).map_or(&[][..], |shipped| shipped.files);
    let (_, main) = files.iter().find(|(name, _)| *name == "election.toml").ok_or("no built-in parliament")?;
    let mut shipped: toml::Table = std::str::from_utf8(main)?.parse()?;
    for name in ["rules", "law"] {
        let Some(toml::Value::Table(mut section)) = shipped.remove(name) else {
            return Err(format!("{PARLIAMENT_RULES} has no [{name}]").into());
        };
        if let Some(toml::Value::Table(own)) = definition.remove(name) {
            section.extend(own);
        }
        definition.insert(name.to_owned(), section.into());
    }
    Ok(definition.to_string())
}
