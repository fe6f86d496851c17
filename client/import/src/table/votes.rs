//! Decides whether columns of figures with unknown headings hold votes, by testing them against the table's own sums.
//!
//! Real protocols often miss their totals by a ballot or two. A reading therefore has support if a third of the rows
//! add up exactly, and no reading that differs by one column does better.

use super::headings::{is_capitalised, split_number};
use super::{Grid, GridRow, Notice, Question, ReadingError, Role};
use tamga_tables::read::NotWhole;
use tamga_tables::read::vocabulary::recognise_heading;

/// The number of rows on which a reading is tested. They are spread over the whole table.
const SAMPLE_ROWS: usize = 500;

/// A column whose figures all exceed this holds codes or phone numbers, even if the electorate is unknown.
const VOTES_MAX: u64 = 10_000_000;

/// Hardly any polling station gives one candidate more votes than this.
const STATION_VOTES_MAX: u64 = 10_000;

/// Columns that may state the sum of the votes.
struct StatedSum {
    columns: Vec<usize>,
    /// The other ballots that the sum includes.
    included: Vec<usize>,
}

/// How well some columns of votes agree with a stated sum.
struct Agreement<'a> {
    stated: &'a StatedSum,
    /// Each tested row, with the amount by which the stated sum exceeds its ballots.
    gaps: Vec<(&'a GridRow, i128)>,
}

impl Agreement<'_> {
    fn count_exact(&self) -> usize {
        self.gaps.iter().filter(|(_, gap)| *gap == 0).count()
    }

    fn has_support(&self) -> bool {
        self.count_exact() * 3 >= self.gaps.len().max(1)
    }

    /// Returns whether more rows would add up with `column` added (`sign` 1) or removed (`sign` -1).
    fn improves_with(&self, grid: &Grid, column: usize, sign: i128) -> bool {
        let exact = self.gaps.iter().filter(|(row, gap)| *gap == sign * i128::from(grid.sum(row, &[column])));
        exact.count() > self.count_exact().max(self.gaps.len() / 3)
    }
}

impl Grid {
    /// Gives a role to the remaining columns of figures. Fails if the table does not show what they hold.
    pub fn recognise_votes(&mut self) -> Result<(), ReadingError> {
        self.recognise_votes_or(|_, _| false)
    }

    /// Like [`Self::recognise_votes`], but where no sum confirms the columns, `is_plausible` may accept all of them.
    pub(super) fn recognise_votes_or(&mut self, is_plausible: fn(&Self, &[usize]) -> bool) -> Result<(), ReadingError> {
        self.reject_unread_groups()?;
        let electorate = self.columns(&Role::Electorate);
        for column in self.unknown_columns() {
            if self.exceeds_electorate(column, &electorate) {
                self.assign(&[column], &Role::Ignored);
            }
        }
        let unknown = self.unknown_columns();
        // Once the user has named the candidates, any other column may confirm that none is missing.
        let are_named = self.select(Role::is_votes).iter().any(|column| self.is_stated[*column]);
        let sums = self.list_sums(&if are_named { unknown.clone() } else { self.find_largest(&unknown) });
        if !unknown.is_empty() {
            let confirmed = match self.confirm_votes(&unknown, &sums) {
                Some(confirmed) => confirmed,
                None if is_plausible(self, &unknown) => {
                    self.notices.push(Notice::UncheckedVotes);
                    unknown.clone()
                }
                None => return Err(self.ask_about(&unknown)),
            };
            self.assign(&unknown, &Role::Ignored);
            self.assign(&confirmed, &Role::Votes);
        }
        let votes = self.select(Role::is_votes);
        let doubtful = self.find_overlooked_votes(&votes, &sums);
        if !doubtful.is_empty() {
            return Err(self.ask_about(&doubtful));
        }
        self.check_named_sums(&votes, &sums);
        Ok(())
    }

    /// Returns whether columns look like a ballot's candidates, in a table that has no sum to confirm them. Their
    /// headings must be written alike, and none may be a running number, a constant or a likely total.
    pub(super) fn look_like_candidates(&self, columns: &[usize]) -> bool {
        let is_named = |column: &usize| self.headings[*column].contains(char::is_alphabetic);
        let all = [columns, &self.select(Role::is_ballots)].concat();
        let is_serial = |column: &usize| {
            let steps = |step: u64| {
                self.rows.windows(2).all(|pair| self.sum(&pair[0], &[*column]) + step == self.sum(&pair[1], &[*column]))
            };
            self.rows.len() >= 10 && self.sum(&self.rows[0], &[*column]) > 0 && (steps(0) || steps(1))
        };
        // Real sums often miss their parts by a few ballots, so they need not have been found as sums.
        let is_near = |sum: u64, parts: u64| (parts..=parts + parts / 10).contains(&sum);
        let is_total = |column: &usize| {
            let rest = |row: &GridRow| self.sum(row, columns) - self.sum(row, &[*column]);
            columns.len() > 2
                && self.rows.len() >= 10
                && self.holds_mostly(&all, |row| is_near(self.sum(row, &[*column]), rest(row)))
        };
        let fits_sum = |role: &Role| {
            let sum = self.columns(role);
            self.rows.iter().all(|row| self.sum(row, &sum) == 0)
                || (*role == Role::TookPart
                    && self.holds_mostly(&sum, |row| is_near(self.sum(row, &sum), self.sum(row, &all))))
        };
        columns.len() > 1
            && self.select(Role::is_votes).is_empty()
            && columns.iter().all(|column| is_named(column) && self.are_headed_alike(*column, columns[0]))
            && !columns.iter().any(|column| is_serial(column) || is_total(column))
            && [Role::Valid, Role::TookPart].iter().all(fits_sum)
    }

    pub(super) fn are_headed_alike(&self, one: usize, other: usize) -> bool {
        let style = |column: usize| {
            let (number, name) = split_number(&self.headings[column]);
            (number.is_none(), number.is_some() || name.contains(' '), number.is_some() || is_capitalised(name))
        };
        style(one) == style(other)
    }

    /// Finds the columns that are headed like the candidates, but seem to hold phone numbers, postcodes or years.
    /// Leaving one out unasked would be a guess too: it may have overwritten a candidate's votes.
    pub(super) fn find_implausible_votes(&self, votes: &[usize]) -> Vec<usize> {
        let mut columns = self.select(|role| role.is_votes() || *role == Role::Ignored);
        columns.retain(|column| {
            let heading = &self.headings[*column];
            let is_name = heading.contains(char::is_alphabetic)
                && recognise_heading(heading).is_none()
                && votes.first().is_some_and(|first| self.are_headed_alike(*column, *first));
            !self.is_stated[*column]
                && is_name
                && (self.is_oversized(*column, votes) || self.is_uniform(*column, votes))
        });
        columns
    }

    /// Returns whether most of a column's figures exceed the roll or, without one, dwarf the other candidates' votes.
    fn is_oversized(&self, column: usize, votes: &[usize]) -> bool {
        let electorate = self.columns(&Role::Electorate);
        let exceeds = |row: &GridRow, figure: u64| match self.sum(row, &electorate) {
            0 if figure <= STATION_VOTES_MAX => false,
            0 => {
                let others = votes.iter().filter(|other| **other != column);
                let rest: u64 = others.map(|other| self.sum(row, &[*other])).sum();
                figure > VOTES_MAX || figure > 10 * rest
            }
            voters => figure > voters,
        };
        let judge = |row: &GridRow| match self.figure(row, column) {
            Ok(figure) if figure > 0 => Some(exceeds(row, figure)),
            Err(NotWhole::TooLarge | NotWhole::Rounded) => Some(true),
            _ => None,
        };
        let verdicts: Vec<bool> = self.rows.iter().filter_map(judge).take(SAMPLE_ROWS).collect();
        verdicts.iter().filter(|is_oversized| **is_oversized).count() * 2 > verdicts.len()
    }

    /// Returns whether a column of `votes` has ten or more large figures, all within 5 % of each other.
    fn is_uniform(&self, column: usize, votes: &[usize]) -> bool {
        let figures = || self.rows.iter().map(|row| self.sum(row, &[column])).filter(|figure| *figure > 0);
        let least = figures().min().unwrap_or(0);
        votes.contains(&column)
            && least >= 1_000
            && figures().count() >= 10
            && figures().all(|one| one <= least + least / 20)
    }

    /// Returns whether `test` holds in most of the rows that have a figure in `columns`, going by a sample.
    pub(super) fn holds_mostly(&self, columns: &[usize], test: impl Fn(&GridRow) -> bool) -> bool {
        let rows: Vec<&GridRow> =
            self.rows.iter().filter(|row| columns.iter().any(|column| self.sum(row, &[*column]) > 0)).collect();
        let sample = || rows.iter().step_by(rows.len().div_ceil(SAMPLE_ROWS).max(1));
        sample().filter(|row| test(row)).count() * 2 > sample().count()
    }

    /// Adds blank and spoiled ballots to the invalid ones if a stated sum includes them. Elsewhere the same headings
    /// mean ballots that never reached the box.
    pub fn recognise_blank_ballots(&mut self) {
        let mut blank = self.columns(&Role::Ignored);
        blank.retain(|column| {
            !self.is_stated[*column] && recognise_heading(&self.headings[*column]) == Some("other/blank")
        });
        if blank.is_empty() {
            return;
        }
        let unknown = self.unknown_columns();
        let votes = [self.select(Role::is_votes), unknown.clone()].concat();
        let mut sums = self.list_sums(&self.find_largest(&unknown));
        sums.retain(|sum| self.covers_all_ballots(sum));
        let count_exact = |parts: &[usize]| self.find_support(parts, &sums).map(|support| support.count_exact());
        let without = count_exact(&votes);
        let readings =
            blank.chunks(1).chain([&blank[..]]).map(|added| (count_exact(&[&votes[..], added].concat()), added));
        if let Some((_, added)) = readings.max().filter(|(exact, _)| *exact > without) {
            self.assign(added, &Role::Invalid);
        }
    }

    fn covers_all_ballots(&self, sum: &StatedSum) -> bool {
        sum.columns != self.columns(&Role::Valid)
            && self.columns(&Role::Invalid).iter().all(|column| sum.included.contains(column))
    }

    pub(super) fn ask_about(&self, columns: &[usize]) -> ReadingError {
        self.ask(Question::Unclear(columns.to_vec()));
        // Any real range would be a guess, which the user would take for advice.
        ReadingError::UnconfirmedVotes { headings: self.list_labels(columns), range: "FIRST..LAST".to_owned() }
    }

    /// Returns whether a column's figures are far too large to be votes, as phone numbers and postcodes are.
    fn exceeds_electorate(&self, column: usize, electorate: &[usize]) -> bool {
        let largest = self.rows.iter().map(|row| self.sum(row, electorate)).max().unwrap_or(0);
        let mut figures = self.rows.iter().filter_map(|row| self.figure(row, column).ok());
        let limit = if largest > 0 { 10 * largest } else { VOTES_MAX };
        figures.all(|figure| figure > limit)
    }

    fn find_largest(&self, columns: &[usize]) -> Vec<usize> {
        Vec::from_iter(columns.iter().copied().max_by_key(|column| self.add_up(&[*column])))
    }

    /// Lists the columns that could be a sum: those headed as one, and these `unknown` ones.
    fn list_sums(&self, unknown: &[usize]) -> Vec<StatedSum> {
        let valid = self.columns(&Role::AgainstAll);
        let all = [valid.clone(), self.columns(&Role::Invalid)].concat();
        let mut sums = vec![
            StatedSum { columns: self.columns(&Role::Valid), included: valid.clone() },
            StatedSum { columns: self.columns(&Role::TookPart), included: all.clone() },
        ];
        let mut others = self.select(|role| matches!(role, Role::Ignored | Role::OtherLine));
        others.retain(|column| {
            matches!(recognise_heading(&self.headings[*column]), Some("other" | "other/issued" | "other/turnout"))
        });
        for column in others.iter().chain(unknown) {
            sums.extend(
                [&valid, &all].map(|included| StatedSum { columns: vec![*column], included: included.clone() }),
            );
        }
        sums.retain(|sum| !sum.columns.is_empty());
        sums
    }

    fn compare<'a>(&'a self, votes: &[usize], stated: &'a StatedSum) -> Agreement<'a> {
        let mut parts = [votes, &stated.included].concat();
        parts.retain(|column| !stated.columns.contains(column));
        let rows: Vec<&GridRow> = self.rows.iter().filter(|row| self.sum(row, &stated.columns) > 0).collect();
        let sample = rows.iter().copied().step_by(rows.len().div_ceil(SAMPLE_ROWS).max(1));
        let gap = |row| i128::from(self.sum(row, &stated.columns)) - i128::from(self.sum(row, &parts));
        Agreement { stated, gaps: sample.map(|row| (row, gap(row))).collect() }
    }

    fn find_support<'a>(&'a self, votes: &[usize], sums: &'a [StatedSum]) -> Option<Agreement<'a>> {
        let supported = sums.iter().map(|sum| self.compare(votes, sum)).filter(Agreement::has_support);
        supported.max_by_key(Agreement::count_exact)
    }

    /// Returns those of the `unknown` columns that hold votes, or `None` if the sums do not tell.
    fn confirm_votes(&self, unknown: &[usize], sums: &[StatedSum]) -> Option<Vec<usize>> {
        let known = self.select(Role::is_votes);
        if !known.is_empty() {
            // A pile that completes the sum may be blank ballots as well as a candidate, so the user has to say.
            return self.find_support(&known, sums).map(|_| Vec::new());
        }
        let mut votes = unknown.to_vec();
        let agreements: Vec<_> = sums.iter().map(|sum| self.compare(unknown, sum)).collect();
        let best = self.find_support(unknown, sums);
        let tested = best.as_ref().map_or(&agreements[..], std::slice::from_ref);
        votes.retain(|column| !tested.iter().any(|agreement| agreement.improves_with(self, *column, -1)));
        let support = self.find_support(&votes, sums)?;
        votes.retain(|column| !support.stated.columns.contains(column));
        // One column that equals the sum is another sum.
        (votes.len() > 1 && votes.iter().all(|column| !self.headings[*column].is_empty())).then_some(votes)
    }

    /// Finds columns that were taken for something else, but may be a list with a name such as "Party of Regions".
    fn find_overlooked_votes(&self, votes: &[usize], sums: &[StatedSum]) -> Vec<usize> {
        let (Some(first), Some(last)) = (votes.first(), votes.last()) else { return Vec::new() };
        let support = self.find_support(votes, sums);
        let all: Vec<_> = sums.iter().map(|sum| self.compare(votes, sum)).collect();
        let tested = support.as_ref().map_or(&all[..], std::slice::from_ref);
        let is_doubtful = |column: &usize| {
            let is_ballots = self.has_role(*column, Role::is_ballots);
            let is_among_votes =
                (first..last).contains(&column) && !self.is_named_pile(*column) && (is_ballots || support.is_none());
            is_among_votes || (!is_ballots && tested.iter().any(|one| one.improves_with(self, *column, 1)))
        };
        let mut others = self.select(|role| !role.is_votes());
        others.retain(|column| !self.is_stated[*column] && self.has_figures(*column) && !self.is_empty(*column));
        others
            .retain(|column| !matches!(recognise_heading(&self.headings[*column]), Some("other/share" | "other/note")));
        others.retain(is_doubtful);
        others
    }

    /// Warns about a sum that the votes do not reach. A confirmed sum of all ballots, such as "Ballots cast", stands
    /// for the voters who took part unless another column does.
    fn check_named_sums(&mut self, votes: &[usize], sums: &[StatedSum]) {
        for sum in sums.iter().filter(|_| !votes.is_empty()) {
            let column = sum.columns[0];
            let agreement = self.compare(votes, sum);
            let is_tested = !agreement.gaps.is_empty();
            let has_support = agreement.has_support();
            let is_turnout = self.covers_all_ballots(sum) && self.has_role(column, |role| *role == Role::Ignored);
            if has_support && is_turnout && !self.is_stated[column] && self.columns(&Role::TookPart).is_empty() {
                self.assign(&[column], &Role::TookPart);
            } else if is_tested
                && !has_support
                && self.has_role(column, |role| matches!(role, Role::Valid | Role::TookPart))
            {
                self.notices.push(Notice::SumsDisagree { heading: self.label(column) });
            }
        }
    }
}
