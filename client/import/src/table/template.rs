//! The headings of a table of typed protocols: those that are accepted, and those of an empty table.

use super::Role;
use tamga_ledger::definition::Definition;
use tamga_ledger::forms::Comparator;
use tamga_ledger::kinds::{Candidate, Form, FormLine};
use tamga_tables::read::{Column, vocabulary};
use tamga_words::Language;

/// Returns the role and the accepted headings of each column, except those that are headed by a candidate's name.
pub(super) fn list_accepted_headings(known: &Definition, form: &Form) -> Vec<(Role, Vec<String>)> {
    let list_names = |column: Column<'_>| column.names.iter().map(|name| (*name).to_owned()).collect();
    let mut all = vec![(Role::Station, list_names(vocabulary::STATION))];
    all.extend(
        [vocabulary::UNIT, vocabulary::BALLOT_CONSTITUENCY].map(|one| (Role::from_field(one.title), list_names(one))),
    );
    all.extend(form.lines.iter().map(|line| (Role::Line(line.code.clone()), list_line_headings(line))));
    for place in 1..=longest_ballot(known) as u32 {
        let names = ["Талапкер ", "Кандидат ", "Candidate ", "К"].map(|word| format!("{word}{place}"));
        all.push((Role::Number(place), names.to_vec()));
    }
    all.push((Role::AgainstAll, list_names(vocabulary::AGAINST_ALL)));
    all.push((Role::Invalid, list_names(vocabulary::INVALID)));
    all
}

/// Returns the code of the form's line whose value must equal the number of invalid ballots.
pub(super) fn find_equated_invalid_line(form: &Form) -> Option<&String> {
    let mut equal = form.relations.iter().filter(|relation| relation.comparator == Comparator::Equal);
    let code = equal.find_map(|relation| match (&relation.left[..], &relation.right[..]) {
        ([one], [other]) if one.coefficient == other.coefficient && other.line == "@invalid" => Some(&one.line),
        ([one], [other]) if one.coefficient == other.coefficient && one.line == "@invalid" => Some(&other.line),
        _ => None,
    });
    code.filter(|code| form.lines.iter().any(|line| line.code == **code))
}

/// Returns the headings that a line of the form may have.
pub(super) fn list_line_headings(line: &FormLine) -> Vec<String> {
    let FormLine { code, title, .. } = line;
    let called = ["L", "Сап ", "Строка ", "Line "].map(|word| format!("{word}{code}"));
    let titled = Language::ALL.map(|language| line_heading(line, language));
    called.into_iter().chain(titled).chain([code, &title.ky, &title.ru, &title.en].map(Clone::clone)).collect()
}

fn line_heading(line: &FormLine, language: Language) -> String {
    let title = language.select(&line.title.ky, &line.title.ru, &line.title.en);
    format!("{} {}: {title}", language.select("Сап", "Строка", "Line"), line.code)
}

/// Returns the headings of an empty table of protocols. They name the `candidates` of one ballot if these are given,
/// and otherwise number the positions of the election's longest ballot. With several constituencies, such a
/// table also has the columns that hidden counts need.
#[must_use]
pub fn protocol_headings(
    known: &Definition,
    form: &Form,
    candidates: Option<&[Candidate]>,
    language: Language,
) -> Vec<String> {
    let select = |ky, ru, en| language.select(ky, ru, en).to_owned();
    let mut headings = vec![select("ШУК", "УИК", "Station"), select("Бирдик", "Пункт", "Unit")];
    let has_hidden_counts = candidates.is_none() && known.constituencies().len() > 1;
    if has_hidden_counts {
        let names = vocabulary::BALLOT_CONSTITUENCY.names;
        headings.push(select(names[0], names[1], names[2]));
    }
    headings.extend(form.lines.iter().map(|line| line_heading(line, language)));
    if let Some(candidates) = candidates {
        let name = |one: &Candidate| {
            format!("{}. {}", one.position, language.select(&one.name_ky, &one.name_ru, &one.name_ru))
        };
        headings.extend(candidates.iter().map(name));
    } else {
        let word = select("Талапкер", "Кандидат", "Candidate");
        headings.extend((1..=longest_ballot(known)).map(|place| format!("{word} {place}")));
    }
    headings.push(select("Баарына каршы", "Против всех", "Against all"));
    if has_hidden_counts || find_equated_invalid_line(form).is_none() {
        headings.push(select("Жараксыз", "Недействительные", "Invalid"));
    }
    headings
}

fn longest_ballot(known: &Definition) -> usize {
    known.constituencies().iter().map(|one| one.candidates.len()).max().unwrap_or(0)
}
