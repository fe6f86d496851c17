//! Works out what the lines of a protocol form count.
//!
//! A form has no field that says so, and forms in the ledger cannot change. The evidence is a line's control relations,
//! and its title in any of the three languages. The known titles are in `client/data/known-lines.txt`.

use std::collections::HashMap;
use std::sync::LazyLock;
use tamga_ledger::forms::Comparator;
use tamga_ledger::forms::Operand;
use tamga_ledger::kinds::{Form, FormLine, Term};
use tamga_words::spelling::same_heading;

/// Maps each normalised title to the name of its quantity.
static QUANTITIES: LazyLock<HashMap<String, &str>> = LazyLock::new(|| {
    let rows = include_str!("../../../data/known-lines.txt").lines().filter(|row| !row.starts_with('#'));
    rows.filter_map(|row| row.split_once(": ")).map(|(quantity, title)| (normalise_title(title), quantity)).collect()
});

fn normalise_title(title: &str) -> String {
    same_heading(title).replace('*', "")
}

/// Lists the quantity that each known translation of a line's title stands for, by its name in `known-lines.txt`.
pub fn list_quantities(line: &FormLine) -> impl Iterator<Item = &'static str> {
    let titles = [&line.title.ky, &line.title.ru, &line.title.en];
    titles.into_iter().filter_map(|title| QUANTITIES.get(&normalise_title(title)).copied())
}

/// Returns whether a line's title stands for `quantity` in some language, and for nothing else in the others.
pub fn is_titled(line: &FormLine, quantity: &str) -> bool {
    let mut found = list_quantities(line);
    found.next() == Some(quantity) && found.all(|other| other == quantity)
}

/// Returns whether a relation says that this line alone equals `votes`.
fn equals_votes(form: &Form, line: &FormLine, votes: Operand<'_>) -> bool {
    let wanted = [Some(Operand::Line(&line.code)), Some(votes)];
    form.relations.iter().filter(|relation| relation.comparator == Comparator::Equal).any(|relation| {
        let left = sole_operand(&relation.left);
        let right = sole_operand(&relation.right);
        [left, right] == wanted || [right, left] == wanted
    })
}

fn sole_operand(side: &[Term]) -> Option<Operand<'_>> {
    match side {
        [Term { coefficient: 1, line }] => Operand::parse(line),
        _ => None,
    }
}

/// The last resort for finding invalid ballots. Commit `b40eb4a` documents this rule, so users' forms may rely on it.
fn has_legacy_invalid_title(line: &FormLine) -> bool {
    line.title.en.to_lowercase().contains("invalid")
}

/// Returns the index of the line that counts invalid ballots, among the indexes that `is_usable` accepts.
pub fn find_invalid_line(form: &Form, is_usable: impl Fn(usize) -> bool) -> Option<usize> {
    let usable = || (0..form.lines.len()).filter(|index| is_usable(*index));
    usable()
        .find(|index| equals_votes(form, &form.lines[*index], Operand::Invalid))
        .or_else(|| usable().find(|index| is_titled(&form.lines[*index], "invalid")))
        .or_else(|| usable().find(|index| has_legacy_invalid_title(&form.lines[*index])))
}

/// Returns the index of the line that a relation equates with the valid votes.
#[must_use]
pub fn find_valid_line(form: &Form) -> Option<usize> {
    form.lines.iter().position(|line| equals_votes(form, line, Operand::Valid))
}

/// Returns the indexes of the lines for invalid and for valid ballots, among the lines that disclose votes.
pub fn find_ballot_lines(form: &Form) -> Option<(usize, usize)> {
    let discloses = |index: usize| form.lines[index].discloses.is_true();
    let invalid = find_invalid_line(form, discloses)?;
    let others = || (0..form.lines.len()).filter(|index| discloses(*index) && *index != invalid);
    let valid = others()
        .find(|index| equals_votes(form, &form.lines[*index], Operand::Valid))
        .or_else(|| others().find(|index| !has_legacy_invalid_title(&form.lines[*index])))?;
    Some((invalid, valid))
}

/// Returns the form line that counts the ballots of other constituencies in the boxes, if its title is a known one.
#[must_use]
pub fn find_other_ballots_line(form: &Form) -> Option<&FormLine> {
    let mut lines = form.lines.iter().filter(|line| is_titled(line, "counted-other"));
    let first = lines.next()?;
    lines.next().is_none().then_some(first)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test")]

    use super::*;
    use crate::election::{FormFile, shipped_form};
    use tamga_ledger::kinds::Code;

    const PARLIAMENT: &str = "kg-2025-rehearsal";

    /// Loads a shipped form, and erases its titles in all other languages.
    fn load_form(code: &str, languages: &[&str]) -> Form {
        let mut form = FormFile::parse(code, shipped_form(code).unwrap().text).unwrap().form;
        for FormLine { title, .. } in &mut form.lines {
            for (language, text) in [("ky", &mut title.ky), ("ru", &mut title.ru), ("en", &mut title.en)] {
                if !languages.contains(&language) {
                    text.clear();
                }
            }
        }
        form
    }

    #[test]
    fn ballot_lines_are_found_by_their_title_in_any_one_language() {
        for language in ["ky", "ru", "en"] {
            for (code, expected) in [(PARLIAMENT, (8, 9)), ("kg-president-rehearsal", (6, 7)), ("ru-20fz-12", (8, 9))] {
                let form = Form { relations: Vec::new(), ..load_form(code, &[language]) };
                assert_eq!(find_ballot_lines(&form), Some(expected), "{code} in {language}");
            }
            assert_eq!(find_other_ballots_line(&load_form(PARLIAMENT, &[language])).unwrap().code, "8");
        }
    }

    #[test]
    fn relations_override_a_misleading_title() {
        for title in ["Valid and invalid ballots", "Ballots cast"] {
            let mut form = load_form(PARLIAMENT, &[]);
            title.clone_into(&mut form.lines[6].title.en);
            form.lines[6].discloses = Code::TRUE;
            assert_eq!(find_ballot_lines(&form), Some((8, 9)));
            for relation in &mut form.relations {
                std::mem::swap(&mut relation.left, &mut relation.right);
            }
            assert_eq!(find_ballot_lines(&form), Some((8, 9)));
        }
    }

    #[test]
    fn inequality_does_not_identify_the_invalid_ballots() {
        let mut form = load_form(PARLIAMENT, &[]);
        form.relations[1].comparator = Comparator::AtLeast.code();
        assert_eq!(find_invalid_line(&form, |_| true), None);
    }

    #[test]
    fn unknown_title_with_the_word_invalid_is_used_only_if_no_title_is_known() {
        let mut form = load_form("ru-20fz-12", &["ru"]);
        "Declared INVALID".clone_into(&mut form.lines[2].title.en);
        assert_eq!(find_invalid_line(&form, |_| true), Some(8));
        assert_eq!(find_invalid_line(&form, |index| index != 8), Some(2));
    }
}
