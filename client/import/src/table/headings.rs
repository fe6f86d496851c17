//! Recognises columns by the words of their headings.

use super::candidates::may_be_other_pile;
use super::{Grid, Question, ReadingError, Role};
use tamga_tables::read::vocabulary::{NO, NUMBERED, PLACE_NAME, ROW_NUMBER, VOTES, YES, recognise_heading};
use tamga_tables::read::{is_one_of, words};
use tamga_words::spelling::same_heading;

/// Returns the ballot number in a heading such as `n5`, `List 5`, `№ 5` or `5`.
pub fn find_ballot_number(heading: &str) -> Option<u32> {
    let is_numbered = !heading.contains('%') && words(heading).iter().all(|word| is_one_of(word, NUMBERED));
    heading.trim_matches(|letter: char| !letter.is_ascii_digit()).parse().ok().filter(|_| is_numbered)
}

fn is_answer(heading: &str, answers: &[&str]) -> bool {
    let mut words = words(heading);
    words.retain(|word| !is_one_of(word, VOTES));
    matches!(&words[..], [word] if is_one_of(word, answers)) && !heading.contains('%')
}

/// Returns whether a name is the option "against all", rather than a list such as "Against Corruption".
pub fn is_against_all(name: &str) -> bool {
    let is_all = |word: &String| matches!(word.as_str(), "all" | "всех" | "баарына" | "бардыгына" | "бардык");
    words(name).iter().any(is_all) && recognise_heading(name) == Some("against-all")
}

pub fn is_yes(heading: &str) -> bool {
    is_answer(heading, YES)
}

/// Returns whether a heading is this name, or if `is_loose`, a usual variant: the surname, the name with initials
/// or a patronymic, or any of these after a ballot number.
pub fn is_named_by(name: &str, heading: &str, is_loose: bool) -> bool {
    if !is_loose {
        return !name.is_empty()
            && name.contains('%') == heading.contains('%')
            && same_heading(name) == same_heading(heading);
    }
    let heading = split_number(heading).1;
    let spell = |text: &str| {
        let words = words(text).into_iter().filter(|word| !is_one_of(word, VOTES));
        words.map(|word| same_heading(&word.replace('ө', "о").replace('ң', "н"))).collect::<Vec<_>>()
    };
    let parts = spell(name);
    let stated = spell(heading);
    let is_initial = |word: &String| word.chars().count() == 1;
    let fits = |part: &String, word: &String| part == word || (is_initial(word) && part.starts_with(word));
    let is_shortened = stated.iter().all(|word| parts.iter().any(|part| fits(part, word)));
    let is_extended = (1..stated.len()).contains(&parts.len())
        && stated.len() <= 3
        && parts[0] == stated[0]
        && parts.iter().zip(&stated).all(|(part, word)| fits(part, word) || fits(word, part))
        && is_capitalised(heading);
    !stated.iter().all(is_initial)
        && (is_shortened || is_extended)
        && !heading.contains(|letter: char| letter.is_ascii_digit())
        && recognise_heading(heading).is_none()
}

/// Splits a heading such as `2. Бекова` into the ballot number and the rest.
pub(super) fn split_number(heading: &str) -> (Option<u32>, &str) {
    let (prefix, rest) = heading.split_at(heading.find(char::is_alphabetic).unwrap_or(0));
    let number = find_ballot_number(prefix);
    (number, if number.is_some() { rest } else { heading })
}

/// Returns whether no word of a heading begins with a small letter, as in a person's name.
pub(super) fn is_capitalised(heading: &str) -> bool {
    heading
        .split_whitespace()
        .all(|word| !word.starts_with(char::is_lowercase) || super::people::PARTICLES.contains(&word))
}

impl Grid {
    /// Gives a role to every column that its heading explains. Columns of text are ignored, so only columns of figures
    /// remain unknown.
    pub fn recognise_headings(&mut self) -> Result<(), ReadingError> {
        let is_referendum = self.headings.iter().any(|heading| is_yes(heading));
        for column in self.unknown_columns() {
            self.roles[column] = self.guess_role(column, is_referendum);
        }
        self.split_names(&Role::Station, &Role::StationName);
        self.split_names(&Role::District, &Role::DistrictName);
        self.split_names(&Role::Constituency, &Role::ConstituencyName);
        self.prefer_region_names();
        let places = [Role::District, Role::DistrictName, Role::Region, Role::Constituency, Role::ConstituencyName];
        let figures = [Role::Electorate, Role::TookPart, Role::Valid, Role::Invalid, Role::AgainstAll];
        for role in [Role::Station, Role::Seats, Role::Ceiling].iter().chain(&places).chain(&figures) {
            self.require_one_guess(role)?;
        }
        self.select(|role| places.contains(role)).into_iter().for_each(|column| self.fill_down(column));
        for column in self.select(|role| *role == Role::Station || places.contains(role)) {
            self.unify_spellings(column);
        }
        self.log_outline();
        Ok(())
    }

    pub(super) fn guess_role(&self, column: usize, is_referendum: bool) -> Option<Role> {
        let heading = &self.headings[column];
        if self.is_named_pile(column) {
            return match recognise_heading(heading) {
                Some("invalid") => Some(Role::Invalid),
                _ if is_against_all(heading) => Some(Role::AgainstAll),
                _ if is_yes(heading) || is_answer(heading, NO) || find_ballot_number(heading).is_some() => {
                    Some(Role::Votes)
                }
                // "Total" is no candidate, but "Joint List" is one.
                meaning => (meaning.is_none() && !may_be_other_pile(heading)).then_some(Role::Votes),
            };
        }
        if self.numbers_rows(column) {
            return Some(Role::Ignored);
        }
        // A bare number may just as well be a line of the form.
        if find_ballot_number(heading).is_some() && !heading.starts_with(|letter: char| letter.is_ascii_digit()) {
            return Some(Role::Votes);
        }
        if is_referendum && (is_yes(heading) || is_answer(heading, NO)) {
            return Some(Role::Votes);
        }
        Some(match recognise_heading(heading) {
            Some("station") => Role::Station,
            Some("district") => Role::District,
            Some("region") => Role::Region,
            Some("other/constituency") => Role::Constituency,
            _ if !self.has_figures(column) => Role::Ignored,
            Some("roll" | "roll/extra") => Role::Electorate,
            Some("other/took-part") => Role::TookPart,
            Some("other/valid") => Role::Valid,
            Some("other/seats") => Role::Seats,
            Some("other/ceiling") => Role::Ceiling,
            Some("invalid") => Role::Invalid,
            Some("against-all") if is_against_all(heading) || is_answer(heading, NO) => Role::AgainstAll,
            None | Some("against-all") if !self.is_empty(column) => return None,
            _ => Role::Ignored,
        })
    }

    /// Returns whether a column's heading comes from the cells that name the piles.
    pub(super) fn is_named_pile(&self, column: usize) -> bool {
        self.first_pile.is_some_and(|first| column >= first)
    }

    /// Returns whether a column, such as `№ п/п`, only numbers the rows.
    fn numbers_rows(&self, column: usize) -> bool {
        let heading = &self.headings[column];
        let steps =
            self.rows.windows(2).filter(|pair| self.sum(&pair[0], &[column]) + 1 == self.sum(&pair[1], &[column]));
        !heading.contains(|letter: char| letter.is_ascii_digit())
            && words(heading).iter().all(|word| is_one_of(word, ROW_NUMBER))
            && steps.count() * 2 > self.rows.len()
    }

    /// Returns the columns whose headings have this meaning in the vocabulary, whatever their roles.
    pub(super) fn find_headed(&self, meaning: &str) -> Vec<usize> {
        (0..self.headings.len()).filter(|column| recognise_heading(&self.headings[*column]) == Some(meaning)).collect()
    }

    /// Makes a line of the form of each empty column that is headed like one, in a table that has no ballots yet.
    pub fn keep_empty_lines(&mut self) {
        let mut lines = [self.find_headed("other"), self.find_headed("other/issued")].concat();
        lines.retain(|column| self.list_guessed(&Role::Ignored).contains(column) && self.is_empty(*column));
        self.assign(&lines, &Role::OtherLine);
    }

    fn list_guessed(&self, role: &Role) -> Vec<usize> {
        self.columns(role).into_iter().filter(|column| !self.is_stated[*column]).collect()
    }

    fn holds_names(&self, column: usize) -> bool {
        words(&self.headings[column]).iter().any(|word| is_one_of(word, PLACE_NAME))
            || !self.rows.iter().any(|row| row.text(column).contains(|letter: char| letter.is_ascii_digit()))
    }

    /// Tells a place's name from its code, if the table has both.
    fn split_names(&mut self, code: &Role, name: &Role) {
        let names: Vec<usize> =
            self.list_guessed(code).into_iter().filter(|column| self.holds_names(*column)).collect();
        if names.len() < self.columns(code).len() {
            self.assign(&names, name);
        }
    }

    fn prefer_region_names(&mut self) {
        let (names, codes): (Vec<_>, Vec<_>) =
            self.list_guessed(&Role::Region).into_iter().partition(|column| self.holds_names(*column));
        if !names.is_empty() {
            self.assign(&codes, &Role::Ignored);
        }
    }

    /// Drops the guesses for a role that the user has given to another column, and fails if several remain. Only a
    /// supplementary voter list is added to another column unasked.
    fn require_one_guess(&mut self, role: &Role) -> Result<(), ReadingError> {
        let guessed = self.list_guessed(role);
        let is_main = |column: &&usize| recognise_heading(&self.headings[**column]) != Some("roll/extra");
        if guessed.len() < self.columns(role).len() {
            self.assign(&guessed, &Role::Ignored);
        } else if guessed.iter().filter(is_main).count() > 1 {
            self.ask(Question::Rivals(role.to_string(), guessed.clone()));
            return Err(ReadingError::SeveralColumns { role: role.to_string(), headings: self.list_labels(&guessed) });
        }
        Ok(())
    }
}
