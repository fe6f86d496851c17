//! Reads a member's station and role.

use super::{Appointee, Role, TableProblem};
use crate::table::people::{Contact, PersonRow, ROLE, STATION, excerpt, read_station_number};
use tamga_labels::stations::StationIndex;
use tamga_tables::read::{Record, is_one_of, words};
use tamga_words::stations::station_key;

const DEPUTY: &[&str] = &["зам", "замест*", "зампред*", "орун", "орунбасар*", "deputy", "vice"];
const CHAIR: &[&str] = &["председ*", "предс", "пред", "төра*", "тора*", "chair*"];
const SECRETARY: &[&str] = &["секр*", "катчы*", "secretary"];
const MEMBER: &[&str] = &["член", "мүчө*", "мучо*", "member"];
/// Words that may accompany a role without changing it, as in "member of the commission with a deciding vote".
const ROLE_FILLER: &[&str] = &[
    "комисси*",
    "уик*",
    "шук*",
    "ушк*",
    "участ*",
    "избирательн*",
    "шайлоо",
    "басар*",
    "с",
    "правом",
    "решающего",
    "голоса",
    "чечүүчү",
    "добуш",
    "укугу",
    "менен",
    "of",
    "the",
    "commission",
    "precinct",
    "voting",
];

/// A row without errors of its own.
pub(super) struct MemberRow {
    pub(super) line: u64,
    pub(super) station: u32,
    pub(super) person: Appointee,
}

/// Reads a row's station and role, and adds every error in them to `problems`.
pub(super) fn read_member(
    row: PersonRow<'_>,
    stations: &StationIndex<'_>,
    problems: &mut Vec<(u64, TableProblem)>,
) -> Option<MemberRow> {
    let line = row.cells.line;
    let mut report = |problem| problems.push((line, problem));
    let station = read_station(row.cells, stations).map_err(&mut report).ok();
    let role = read_role(row.cells).map_err(&mut report).ok();
    let Contact { name, phone } = row.contact?;
    Some(MemberRow { line, station: station?, person: Appointee { name, role: role?, phone } })
}

fn has_any(words: &[String], list: &[&str]) -> bool {
    words.iter().any(|word| is_one_of(word, list))
}

fn read_station(row: &Record, stations: &StationIndex<'_>) -> Result<u32, TableProblem> {
    let line = row.line;
    match row.text(STATION) {
        "" => Err(TableProblem::NoStation { line }),
        text if stations.has_codes() => stations.find(text).map_err(|fault| TableProblem::StationCode { line, fault }),
        text => read_station_number(row).ok_or_else(|| TableProblem::Station { line, text: excerpt(text) }),
    }
}

/// Reads a role. Every word of the cell must belong to it, because "former secretary" is not a secretary.
fn read_role(row: &Record) -> Result<Role, TableProblem> {
    let line = row.line;
    let text = row.text(ROLE);
    let words = words(text);
    let role = match [DEPUTY, CHAIR, SECRETARY, MEMBER].map(|list| has_any(&words, list)) {
        _ if text.is_empty() => return Ok(Role::Member),
        [false, false, false, false] => return Err(TableProblem::Role { line, text: excerpt(text) }),
        // A deputy's title also has the word for "chair".
        [true, _, false, _] => Some(Role::Deputy),
        [false, true, false, _] => Some(Role::Chair),
        [false, false, true, _] => Some(Role::Secretary),
        [false, false, false, true] => Some(Role::Member),
        _ => None,
    };
    let is_known =
        |word: &String| [DEPUTY, CHAIR, SECRETARY, MEMBER, ROLE_FILLER].iter().any(|list| is_one_of(word, list));
    // A role may repeat the row's station, as in "chair of station 5".
    let code = row.text(STATION).rsplit('/').next().unwrap_or_default();
    let stated = read_station_number(row).map_or_else(|| station_key(code), |number| number.to_string());
    let mut numbers = text.split(|letter: char| !letter.is_ascii_digit()).filter(|digits| !digits.is_empty());
    let is_plain = words.iter().all(is_known) && !text.contains('?') && numbers.all(|one| station_key(one) == stated);
    role.filter(|_| is_plain).ok_or_else(|| TableProblem::RoleRemark { line, text: excerpt(text) })
}
