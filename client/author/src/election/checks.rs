//! Consistency checks between a definition's main settings and its lists.

use super::lists::{Lists, WithLocation};
use super::main_file::MainFile;
use crate::document::{FileLocation, Problem, Problems};
use std::collections::BTreeMap;
use tamga_ledger::definition::Round;
use tamga_ledger::kinds::{Constituency, Station};
use tamga_words::spelling::{has_old_font_letters, is_garbled};

/// Sorts the constituencies and stations and reports inconsistencies between them. An inconsistency is not reported if
/// an earlier parse error may have caused it.
pub(super) fn check(main_file: &MainFile, lists: &mut Lists, problems: &mut Problems) {
    lists.constituencies.sort_by_key(|one| one.value.number);
    lists.stations.sort_by_key(|one| one.value.number);
    check_constituencies(lists, problems);
    check_stations(lists, main_file.embargo.as_ref(), problems);
    if lists.constituencies.is_empty() && !lists.lacks_constituencies {
        problems.add(
            main_file.start.problem("no constituency is defined: add [[constituency]], or include a file that has one"),
        );
    }
    if lists.stations.is_empty() && !lists.lacks_stations {
        problems
            .add(main_file.start.problem("no station is defined: add [[stations]], or include a file that has them"));
    }
    if !lists.lacks_constituencies {
        check_rules(main_file, &lists.constituencies, problems);
    }
}

/// Reports seat allocation rules that are inconsistent with the constituencies, such as a quota above the number of
/// seats.
fn check_rules(main_file: &MainFile, constituencies: &[WithLocation<Constituency>], problems: &mut Problems) {
    let seats = constituencies.iter().map(|one| one.value.seats).max().unwrap_or(0);
    if let (Some(rule), Some(at)) = (&main_file.seat_rule, &main_file.same_sex_max)
        && rule.same_sex_max > seats
    {
        let what = format!(
            "same_sex_max is {}, but no constituency has more than {seats} seats: use 0 to disable the rule",
            rule.same_sex_max
        );
        problems.add(at.problem(&what));
    }
    let Some(at) = &main_file.majority else { return };
    if let Some(several) = constituencies.iter().find(|one| one.value.seats != 1) {
        let Constituency { number, seats, .. } = several.value;
        let what =
            format!("a majority rule needs a single seat, but constituency {number} has {seats} ({})", several.at);
        problems.add(at.problem(&what));
    }
    if main_file.law.choices.round == Round::Second && !main_file.needs_majority() {
        problems.add(at.problem("a second round needs no majority: the candidate with more votes is elected"));
    }
}

/// Returns warnings about items in the definition that are valid but probably unintended.
pub(super) fn notices(lists: &Lists) -> Vec<Problem> {
    let mut notices = Vec::new();
    for one in &lists.constituencies {
        let candidates = &one.value.candidates;
        for (index, candidate) in candidates.iter().enumerate() {
            let same = |other: &&tamga_ledger::kinds::Candidate| {
                (&other.name_ky, &other.name_ru) == (&candidate.name_ky, &candidate.name_ru)
            };
            if let Some(first) = candidates.iter().take(index).find(same) {
                let first = first.position;
                let second = candidate.position;
                let what = format!(
                    "positions {first} and {second} have the same name in both languages: {}",
                    candidate.name_ru
                );
                notices.push(one.at.problem(&what));
            }
            let is_suspect = |name: &&String| is_garbled(name) || has_old_font_letters(name);
            if let Some(name) = [&candidate.name_ky, &candidate.name_ru].into_iter().find(is_suspect) {
                notices.push(one.at.problem(&format!("{name:?} looks garbled: check the letters ң, ө and ү")));
            }
        }
    }
    notices
}

/// Checks that constituencies are numbered from 1 without gaps, and that each has at least one station.
fn check_constituencies(lists: &Lists, problems: &mut Problems) {
    let stations = &lists.stations;
    let mut due = 1;
    for one in &lists.constituencies {
        let number = one.value.number;
        if number < due {
            problems.add(one.at.problem(&format!("constituency {number} is listed twice")));
        } else if number > due && !lists.lacks_constituencies {
            problems.add(one.at.problem(&format!(
                "constituency {due} is missing: constituencies must be numbered from 1 without gaps"
            )));
        }
        due = number.max(due - 1) + 1;
        if !stations.is_empty()
            && !lists.lacks_stations
            && !stations.iter().any(|station| station.value.constituency == number)
        {
            problems.add(one.at.problem(&format!("no station belongs to constituency {number}")));
        }
    }
}

/// Checks that station numbers are unique, that their constituencies exist, and that no station closes after the
/// embargo has ended.
fn check_stations(lists: &Lists, embargo: Option<&WithLocation<u64>>, problems: &mut Problems) {
    let mut first: BTreeMap<u32, &FileLocation> = BTreeMap::new();
    let mut reported_late: Vec<&FileLocation> = Vec::new();
    let mut reported_unknown: Vec<(&FileLocation, u32)> = Vec::new();
    for one in &lists.stations {
        let Station { number, constituency, closes_ms, .. } = one.value;
        if let Some(other) = first.insert(number, &one.at) {
            problems.add(one.at.problem(&format!("station {number} is listed twice: also in {other}")));
        }
        // Report a group of stations only once.
        if constituency != 0
            && !lists.lacks_constituencies
            && !lists.constituencies.iter().any(|one| one.value.number == constituency)
            && !reported_unknown.contains(&(&one.at, constituency))
        {
            reported_unknown.push((&one.at, constituency));
            problems.add(one.at.problem(&format!("constituency {constituency} of station {number} does not exist")));
        }
        if let Some(embargo) = embargo.filter(|embargo| embargo.value < closes_ms)
            && !reported_late.contains(&&one.at)
        {
            reported_late.push(&one.at);
            let what = format!(
                "station {number} closes after the embargo has ended ({}): counts would be published while its polls \
                 are open",
                embargo.at
            );
            problems.add(one.at.problem(&what));
        }
    }
}
