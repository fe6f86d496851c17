//! The commission's table of appointed members: one row for each person, with the station, name, role and phone number.

mod cells;
mod stations;

use super::TableInput;
use super::people::{PeopleList, TableProblem};
use crate::election::{OmittedView, format_skipped_totals};
use serde::{Deserialize, Serialize};
use stations::MembersByStation;
use std::collections::BTreeMap;
use tamga_labels::stations::StationIndex;
use tamga_ledger::definition::StationLabel;
use tamga_tables::read::TableError;
use tamga_words::Language;

/// The maximum size, in bytes, of a file that holds the table of appointed members.
pub const TABLE_BYTES_MAX: usize = 32 << 20;
/// The maximum number of members per station. It is low enough for all of a station's keys to fit in one record.
pub const MEMBERS_MAX: usize = 32;
/// The maximum number of members in one table. Kyrgyzstan has about 29,000.
const ROWS_MAX: usize = 60_000;

/// A member's role in a station's commission.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Role {
    /// The chair of the station's commission.
    Chair,
    /// The deputy chair.
    Deputy,
    /// The secretary.
    Secretary,
    /// An ordinary member of the precinct commission.
    Member,
}

impl Role {
    pub const ALL: [Self; 4] = [Self::Chair, Self::Deputy, Self::Secretary, Self::Member];

    /// Returns the role's name.
    #[must_use]
    pub const fn title(self, language: Language) -> &'static str {
        match self {
            Self::Chair => language.say("Chair"),
            Self::Deputy => language.say("Deputy chair"),
            Self::Secretary => language.say("Secretary"),
            Self::Member => language.say("Commission member"),
        }
    }
}

/// A person whom the commission has appointed to a station.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Appointee {
    /// The person's full name.
    pub name: String,
    /// The person's role in the station's commission.
    pub role: Role,
    /// The phone number as it was written, or an empty string.
    pub phone: String,
}

/// Something in a table of members that is possible, but more likely a mistake.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("member_warning")]
pub enum MemberWarning {
    #[error("row {line}: {name} is also a member at station {other}; one person must not serve at two stations")]
    TwoStations { line: u64, name: String, other: String },
    #[error("row {line}: station {station} has two members called {name}; check that they are different people")]
    Namesakes { line: u64, station: String, name: String },
    #[error("station {station} cannot enrol with so few members: it has {members}, and its quorum is {quorum}")]
    BelowQuorum { station: String, members: usize, quorum: u32 },
    #[error("row {line}: check that “{name}” is the full name of one serving member, without a remark")]
    UnusualName { line: u64, name: String },
    #[error("row {line}: the row says station {station}, but is among the rows of station {other}; check the number")]
    StrayRow { line: u64, station: String, other: String },
}

/// The facts about an election against which a new table is checked.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Appointments {
    /// The number of members who must sign each station's protocol.
    pub quorums: BTreeMap<u32, u32>,
    /// Each station's seats. It is empty before rules version 5, and while the seats are yet to be defined.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub seats: BTreeMap<u32, u32>,
    /// Every station for which the commission may appoint members, with those that it has now.
    pub stations: BTreeMap<u32, Vec<Appointee>>,
    /// The codes of all the election's stations, or none if stations are known by number.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub labels: Vec<StationLabel>,
}

/// A valid table of members, with everything that the user should review.
#[derive(Debug)]
pub struct MemberImport {
    pub table: MemberTable,
    pub warnings: Vec<MemberWarning>,
    /// The line numbers of the rows of totals.
    pub totals: Vec<u64>,
    pub omitted: OmittedView,
}

impl MemberImport {
    /// Returns a line for each kind of omission, and for each warning.
    #[must_use]
    pub fn describe(&self, language: Language) -> Vec<String> {
        let omitted = self.omitted.text(language) + &format_skipped_totals(&self.totals, language);
        omitted.lines().map(str::to_owned).chain(self.describe_warnings(language)).collect()
    }

    /// Returns a line for each warning.
    #[must_use]
    pub fn describe_warnings(&self, language: Language) -> Vec<String> {
        let warn =
            |warning| tamga_words::say!(language, "WARNING: {warning}", warning = language.translate_error(warning));
        self.warnings.iter().map(warn).collect()
    }
}

/// The appointed members of some stations. Each station lists its chair, deputy and secretary first.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberTable(BTreeMap<u32, Vec<Appointee>>);

impl MemberTable {
    /// Reads a CSV file or a workbook for an election without station codes.
    ///
    /// # Errors
    /// The first [`TableProblem`].
    pub fn read(bytes: &[u8]) -> Result<Self, TableProblem> {
        match Self::import(&TableInput::new(bytes), None) {
            Ok(import) => Ok(import.table),
            Err(problems) => Err(problems.into_iter().next().unwrap_or(TableError::NoRows.into())),
        }
    }

    /// Reads a table and checks it against the `current` appointments.
    ///
    /// # Errors
    /// Every [`TableProblem`]: first that of the whole table, and then those of the rows in order.
    pub fn import(input: &TableInput, current: Option<&Appointments>) -> Result<MemberImport, Vec<TableProblem>> {
        if input.bytes.len() > TABLE_BYTES_MAX {
            return Err(vec![TableProblem::TooLarge { megabytes: TABLE_BYTES_MAX >> 20 }]);
        }
        let list = PeopleList { are_appointed: true, rows_max: ROWS_MAX, needs_station: |_| true };
        let index = StationIndex::from_labels(current.map_or(&[][..], |current| &current.labels[..]));
        let (MembersByStation { stations, warnings }, omitted) =
            list.import::<_, TableProblem>(input, |rows, problems| {
                let rows = rows.into_iter().filter_map(|row| cells::read_member(row, &index, problems)).collect();
                MembersByStation::from_rows(rows, current, &index, problems)
            })?;
        Ok(MemberImport { table: Self(stations), warnings, totals: omitted.totals.clone(), omitted: omitted.into() })
    }

    /// Returns the number of stations.
    #[must_use]
    pub fn stations(&self) -> usize {
        self.0.len()
    }

    /// Returns the total number of members across all stations.
    #[must_use]
    pub fn members(&self) -> usize {
        self.0.values().map(Vec::len).sum()
    }

    /// Returns a station's members, or none if the table has no rows for it.
    #[must_use]
    pub fn members_of(&self, station: u32) -> &[Appointee] {
        self.0.get(&station).map_or(&[], Vec::as_slice)
    }

    /// Returns the members of each station that has any.
    #[must_use]
    pub const fn by_station(&self) -> &BTreeMap<u32, Vec<Appointee>> {
        &self.0
    }

    /// Replaces the members of every station that `newer` has.
    pub fn merge(&mut self, newer: Self) {
        self.0.extend(newer.0);
    }
}
