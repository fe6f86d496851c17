//! Asks about piles that may or may not be candidates. Sums show that a column is a pile of ballots, but never whose.

use super::{Grid, GridRow, Question, ReadingError, Role};
use tamga_tables::read::vocabulary::recognise_heading;
use tamga_tables::read::{column_keys, is_one_of, words};

/// Words for ballots that are not one candidate's. They only raise a question, because any of them could be a name.
const OTHER_PILES: &[&str] = &[
    "vote",
    "votes",
    "undervot*",
    "overvot*",
    "write",
    "writein*",
    "none",
    "nota",
    "scatter*",
    "other",
    "others",
    "abstain*",
    "abstention*",
    "blanks",
    "blanc",
    "blancs",
    "nul",
    "nuls",
    "nulos",
    "прочие",
    "другие",
    "остальные",
    "воздержа*",
    "башкалар",
];

pub(super) fn may_be_other_pile(heading: &str) -> bool {
    words(heading).iter().any(|word| is_one_of(word, OTHER_PILES))
}

impl Grid {
    /// Fails if one of the `guessed` candidates may be another pile, or a pile that was left out may be a candidate.
    pub fn confirm_candidates(&self, guessed: &[usize]) -> Result<(), ReadingError> {
        if !guessed.is_empty() && self.has_too_many_ballots() {
            return Err(self.ask_about(guessed));
        }
        let votes = self.select(Role::is_votes);
        let ballots = self.add_up(&self.select(Role::is_ballots));
        let leading = votes.iter().map(|column| self.add_up(&[*column])).max().unwrap_or(0);
        // If every heading says "votes", the word tells nothing.
        let are_all_odd = guessed.iter().all(|column| may_be_other_pile(&self.headings[*column]));
        let is_doubtful = |column: &usize| {
            let total = self.add_up(&[*column]);
            if guessed.contains(column) {
                let count_alike = |one: usize| votes.iter().filter(|other| self.are_headed_alike(one, **other)).count();
                let is_outlier =
                    || votes.len() > 2 && votes.iter().all(|one| one == column || count_alike(*one) == votes.len() - 1);
                let is_odd = may_be_other_pile(&self.headings[*column]) && !are_all_odd;
                return total > 0 && (is_odd || (total == leading && is_outlier()));
            }
            let is_blank = recognise_heading(&self.headings[*column]) == Some("other/blank");
            let is_large = total > leading || (is_blank && total * 10 > ballots);
            !self.is_stated[*column] && (is_blank || self.roles[*column] == Some(Role::Invalid)) && is_large
        };
        let Some(column) = (0..self.headings.len()).filter(|_| leading > 0).find(is_doubtful) else { return Ok(()) };
        self.ask(Question::Unclear(
            [column].into_iter().chain(guessed.iter().copied().filter(|one| *one != column)).collect(),
        ));
        let without = |columns: Vec<usize>| columns.into_iter().filter(|one| *one != column).collect::<Vec<_>>();
        let with = |columns: Vec<usize>| [without(columns), vec![column]].concat();
        let others = self.format_choice(&Role::Votes, &without(self.columns(&Role::Votes)));
        Err(ReadingError::UnclearPile {
            heading: self.label(column),
            candidate: self.format_choice(&Role::Votes, &with(self.columns(&Role::Votes))),
            invalid: format!("{others} {}", self.format_choice(&Role::Invalid, &with(self.columns(&Role::Invalid)))),
            ignored: format!("{others} {}", self.format_choice(&Role::Ignored, &[column])),
        })
    }

    /// Returns whether most rows have more ballots than voters who took part, or nearly as many as their electorate.
    /// Unused ballots and abstentions complete a sum too, and this is how they show.
    fn has_too_many_ballots(&self) -> bool {
        let piles = self.select(Role::is_ballots);
        [(Role::TookPart, 110), (Role::Electorate, 95)].into_iter().any(|(role, percent)| {
            let stated = self.columns(&role);
            let is_above = |row: &GridRow| self.sum(row, &piles) * 100 > self.sum(row, &stated) * percent;
            self.holds_mostly(&stated, is_above)
        })
    }

    /// Adds up whole columns.
    pub fn add_up(&self, columns: &[usize]) -> u64 {
        self.rows.iter().map(|row| self.sum(row, columns)).sum()
    }

    /// Returns the options that give a role to these columns, ready to be pasted into a shell.
    pub fn format_choice(&self, role: &Role, columns: &[usize]) -> String {
        let keys = column_keys(&self.headings);
        let name = |column: usize| {
            let key = &keys[column];
            let is_plain = key.chars().all(|letter| letter.is_alphanumeric() || " -_".contains(letter));
            if is_plain && key.chars().count() <= 40 { key.clone() } else { format!("#{}", column + 1) }
        };
        let mut columns = columns.to_vec();
        columns.sort_unstable();
        let format_run = |run: &[usize]| match run {
            [first, .., last] => format!("--column \"{role}={}..{}\"", name(*first), name(*last)),
            _ => format!("--column \"{role}={}\"", name(run[0])),
        };
        columns.chunk_by(|one, next| one + 1 == *next).map(format_run).collect::<Vec<_>>().join(" ")
    }
}
