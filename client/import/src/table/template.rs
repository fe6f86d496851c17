//! The headings of a table of typed protocols: those that are accepted, and those of an empty table.

use super::Role;
use std::collections::BTreeSet;
use tamga_ledger::definition::Definition;
use tamga_ledger::forms::Comparator;
use tamga_ledger::kinds::{Constituency, Form, FormLine};
use tamga_tables::read::{Column, vocabulary};
use tamga_words::Language;

/// Returns the role and the accepted headings of each column, except those that are headed by a candidate's name.
pub(super) fn list_accepted_headings(known: &Definition, form: &Form) -> Vec<(Role, Vec<String>)> {
    let list_names = |column: Column<'_>| column.names.iter().map(|name| (*name).to_owned()).collect();
    let mut all = vec![(Role::Station, list_names(vocabulary::STATION))];
    all.extend(
        [vocabulary::UNIT, vocabulary::BALLOT_CONSTITUENCY].map(|one| (Role::from_field(one.title), list_names(one))),
    );
    for line in &form.lines {
        let mut names = list_line_headings(line);
        // In the tables that a commission publishes, a bare number is a candidate's.
        names.retain(|name| *name != line.code || !known.is_protocols_only());
        all.push((Role::Line(line.code.clone()), names));
    }
    for number in list_ballot_numbers(known) {
        let names = ["Талапкер ", "Кандидат ", "Candidate ", "К"].map(|word| format!("{word}{number}"));
        all.push((Role::Number(number), names.to_vec()));
    }
    all.push((Role::AgainstAll, list_names(vocabulary::AGAINST_ALL)));
    all.push((Role::Invalid, list_names(vocabulary::INVALID)));
    all
}

/// Returns the code of the form's line whose value must equal the number of invalid ballots.
pub fn find_equated_invalid_line(form: &Form) -> Option<&String> {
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

/// Returns the role and the heading of each column in an empty table of protocols.
///
/// The headings name the candidates of one `ballot` if that is given, and otherwise have every ballot number of the
/// election. With a roll and several constituencies, such a table also has the columns that hidden counts need.
pub fn list_template_columns(
    known: &Definition,
    form: &Form,
    ballot: Option<&Constituency>,
    language: Language,
) -> Vec<(Role, String)> {
    let select = |ky, ru, en| language.select(ky, ru, en).to_owned();
    let mut columns = vec![
        (Role::Station, select("ШУК", "УИК", "Station")),
        (Role::from_field(vocabulary::UNIT.title), select("Бирдик", "Пункт", "Unit")),
    ];
    let has_hidden_counts = ballot.is_none() && known.constituencies().len() > 1 && !known.is_protocols_only();
    if has_hidden_counts {
        let Column { title, names, .. } = vocabulary::BALLOT_CONSTITUENCY;
        columns.push((Role::from_field(title), select(names[0], names[1], names[2])));
    }
    columns.extend(form.lines.iter().map(|line| (Role::Line(line.code.clone()), line_heading(line, language))));
    if let Some(ballot) = ballot {
        for one in &ballot.candidates {
            let number = known.ballot_number(ballot.number, one.position);
            let name = language.select(&one.name_ky, &one.name_ru, &one.name_ru);
            columns.push((Role::Number(number), format!("{number}. {name}")));
        }
    } else {
        let word = select("Талапкер", "Кандидат", "Candidate");
        let numbers = list_ballot_numbers(known).into_iter();
        columns.extend(numbers.map(|number| (Role::Number(number), format!("{word} {number}"))));
    }
    if has_against_all(known) {
        columns.push((Role::AgainstAll, select("Баарына каршы", "Против всех", "Against all")));
    }
    if has_hidden_counts || find_equated_invalid_line(form).is_none() {
        columns.push((Role::Invalid, select("Жараксыз", "Недействительные", "Invalid")));
    }
    columns
}

/// Returns the headings of [`list_template_columns`].
#[must_use]
pub fn protocol_headings(
    known: &Definition,
    form: &Form,
    ballot: Option<&Constituency>,
    language: Language,
) -> Vec<String> {
    list_template_columns(known, form, ballot, language).into_iter().map(|(_, heading)| heading).collect()
}

/// Returns whether a protocol can have votes "against all". Only a ledger of protocols refuses them.
pub(super) fn has_against_all(known: &Definition) -> bool {
    known.offers_against_all() || !known.is_protocols_only()
}

fn list_ballot_numbers(known: &Definition) -> BTreeSet<u32> {
    let mut numbers = BTreeSet::new();
    for Constituency { number, candidates, .. } in known.constituencies() {
        numbers.extend(candidates.iter().map(|one| known.ballot_number(*number, one.position)));
    }
    numbers
}
