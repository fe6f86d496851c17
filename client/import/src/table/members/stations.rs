//! Groups the rows of a table of members by station, and compares them with each other and with earlier imports.

use super::cells::MemberRow;
use super::{Appointee, Appointments, MEMBERS_MAX, MemberWarning, Role, TableProblem};
use crate::table::people::{is_unusual, name_key, short_name_key};
use std::collections::{BTreeMap, BTreeSet};
use tamga_labels::stations::StationIndex;

/// The number of digits in a Kyrgyz phone number, without the country code or the leading zero.
const PHONE_DIGITS: usize = 9;

/// The members of each station in a table, and what is doubtful about them.
#[derive(Default)]
pub(super) struct MembersByStation {
    pub(super) stations: BTreeMap<u32, Vec<Appointee>>,
    pub(super) warnings: Vec<MemberWarning>,
}

impl MembersByStation {
    /// Groups the rows, and adds an error to `problems` for each row that contradicts another or `current`.
    pub(super) fn from_rows(
        rows: Vec<MemberRow>,
        current: Option<&Appointments>,
        index: &StationIndex<'_>,
        problems: &mut Vec<(u64, TableProblem)>,
    ) -> Self {
        let listed: BTreeSet<u32> = rows.iter().map(|row| row.station).collect();
        let mut people = People::default();
        let kept = current.iter().flat_map(|one| &one.stations).filter(|(station, _)| !listed.contains(station));
        for (station, members) in kept {
            for person in members {
                people.add(person, *station);
            }
        }
        let mut appointed = Self { warnings: find_stray_rows(&rows, index), ..Self::default() };
        let mut names: BTreeMap<u32, Vec<String>> = BTreeMap::new();
        for MemberRow { line, station, person } in rows {
            let is_foreign = current.is_some_and(|current| !current.stations.contains_key(&station));
            if is_foreign && !appointed.stations.contains_key(&station) {
                problems.push((line, TableProblem::ForeignStation { line, station: index.name(station) }));
            }
            let members = appointed.stations.entry(station).or_default();
            let names = names.entry(station).or_default();
            let name = name_key(&person.name);
            let mut namesakes = members.iter().zip(&*names).filter(|(_, other)| **other == name).map(|(one, _)| one);
            let is_sole_role = matches!(person.role, Role::Chair | Role::Secretary);
            if members.len() == MEMBERS_MAX {
                problems.push((
                    line,
                    TableProblem::TooManyMembers { line, station: index.name(station), max: MEMBERS_MAX },
                ));
            } else if namesakes.any(|other| is_repeated(other, &person)) {
                problems.push((line, TableProblem::NameTwice { line, station: index.name(station) }));
            } else if is_sole_role && members.iter().any(|other| other.role == person.role) {
                problems.push((line, TableProblem::RoleTwice { line, station: index.name(station) }));
            } else {
                // Only the first member without a seat is reported, so that a station has one error.
                let seats = current.and_then(|current| current.seats.get(&station)).copied();
                if let Some(seats) = seats.filter(|seats| *seats as usize == members.len()) {
                    problems.push((line, TableProblem::BeyondSeats { line, station: index.name(station), seats }));
                }
                if is_unusual(&person.name) {
                    appointed.warnings.push(MemberWarning::UnusualName { line, name: person.name.clone() });
                }
                if names.contains(&name) {
                    appointed.warnings.push(MemberWarning::Namesakes {
                        line,
                        station: index.name(station),
                        name: person.name.clone(),
                    });
                }
                if let Some(other) = people.add(&person, station) {
                    appointed.warnings.push(MemberWarning::TwoStations {
                        line,
                        name: person.name.clone(),
                        other: index.name(other),
                    });
                }
                names.push(name);
                members.push(person);
            }
        }
        for (station, members) in &mut appointed.stations {
            members.sort_by_key(|member| member.role);
            let quorum = current.and_then(|current| current.quorums.get(station)).copied().unwrap_or(0);
            if members.len() < quorum as usize {
                let warning =
                    MemberWarning::BelowQuorum { station: index.name(*station), members: members.len(), quorum };
                appointed.warnings.push(warning);
            }
        }
        appointed
    }
}

/// Finds single rows that interrupt another station's rows. Their station's number is probably mistyped.
fn find_stray_rows(rows: &[MemberRow], index: &StationIndex<'_>) -> Vec<MemberWarning> {
    let groups: Vec<&[MemberRow]> = rows.chunk_by(|one, next| one.station == next.station).collect();
    let stray = |groups: &[&[MemberRow]]| match groups {
        // In a table that is sorted by name, most rows are alone, and their neighbours agree only by chance.
        [above, [row], below] if above[0].station == below[0].station && above.len() + below.len() > 2 => {
            Some(MemberWarning::StrayRow {
                line: row.line,
                station: index.name(row.station),
                other: index.name(above[0].station),
            })
        }
        _ => None,
    };
    groups.windows(3).filter_map(stray).collect()
}

/// Returns the digits that identify a phone number however it is written, or `None` if it has none.
fn phone_key(person: &Appointee) -> Option<String> {
    Some(person.phone.chars().rev().filter(char::is_ascii_digit).take(PHONE_DIGITS).collect::<String>())
        .filter(|digits| !digits.is_empty())
}

/// Returns whether two rows of one station with the same name are one person, who would get two keys. Namesakes differ
/// in their phone numbers or, failing that, in their roles.
fn is_repeated(one: &Appointee, other: &Appointee) -> bool {
    phone_key(one).zip(phone_key(other)).map_or(one.role == other.role, |(one, other)| one == other)
}

/// The people who have been listed so far.
#[derive(Default)]
struct People {
    /// For each name, the first station at which it appears with each phone number.
    by_name: BTreeMap<String, BTreeMap<Option<String>, u32>>,
    /// The first station with each pair of an abbreviated name and a phone number.
    by_short_name: BTreeMap<(String, String), u32>,
}

impl People {
    /// Adds a person. Returns another station that has a member with this name, unless their phone numbers differ. If
    /// the phone numbers are the same, the name may be abbreviated.
    fn add(&mut self, person: &Appointee, station: u32) -> Option<u32> {
        let stations = self.by_name.entry(name_key(&person.name)).or_default();
        let phone = phone_key(person);
        let abbreviated = phone.clone().map(|phone| (short_name_key(&person.name), phone));
        let abbreviated = abbreviated.map(|key| *self.by_short_name.entry(key).or_insert(station));
        let is_other = |other: &&u32| **other != station;
        let other = match phone {
            Some(_) => [&phone, &None].into_iter().filter_map(|key| stations.get(key)).find(is_other).copied(),
            None => stations.values().find(is_other).copied(),
        };
        stations.entry(phone).or_insert(station);
        other.or(abbreviated.filter(|other| *other != station))
    }
}
