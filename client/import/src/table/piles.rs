//! Reads the layouts in which cells, and not headings, name the piles of ballots.
//!
//! | layout | has a `name` and a `count` |
//! |---|---|
//! | long | once, and a row for each station and pile |
//! | groups | for each pile, side by side in the station's row |
//!
//! Both are read into [`PileCell`]s, and each pile then gets a column at the right of the grid. The other columns keep
//! their places, so every later step sees one row for each station and one column for each pile.

use super::cells::GridCell;
use super::grid::CELLS_MAX;
use super::{Doubt, Grid, GridRow, Problem, Question, ReadingError, Role};
use std::collections::{BTreeMap, BTreeSet};
use tamga_tables::read::vocabulary::{VOTES, is_share, recognise_heading};
use tamga_tables::read::{TableError, is_one_of, is_total, listed, words};
use tamga_words::spelling::same_heading;

/// The headings of a long table's names, in order of preference.
const NAME_HEADINGS: [&[&str]; 2] =
    [&["candidate", "choice", "кандидат*", "талапкер*", "фио"], &["party", "list", "партия", "партии"]];
const COUNT_HEADINGS: &[&str] = &["vote", "votes", "count", "голос*", "добуш*"];
const CONTEST_HEADINGS: &[&str] = &["office", "contest", "race", "election", "выборы", "должность", "шайлоо"];

/// The ballots in one pile of one station.
struct PileCell {
    /// The index of the station's row.
    station: usize,
    /// The pile's name, as the table spells it.
    pile: String,
    count: GridCell,
    line: u64,
}

/// A count as the table lists it, kept for comparison with the totals.
pub(super) struct PileCount {
    pub(super) line: u64,
    /// The line of its station's first row, or `None` for a total.
    pub(super) station_line: Option<u64>,
    /// The pile's column, or `None` for a total of all piles.
    pub(super) column: Option<usize>,
    pub(super) count: Option<u64>,
}

/// The columns of one pile's name, and the column of its count.
type Group = (Vec<usize>, usize);

fn name_role() -> Role {
    Role::from_field("name")
}

pub(super) fn count_role() -> Role {
    Role::from_field("count")
}

fn read_pile_name(row: &GridRow, columns: &[usize]) -> String {
    columns.iter().map(|column| row.text(*column)).collect::<Vec<_>>().join(" ").trim().to_owned()
}

impl Grid {
    /// Keeps only the rows of the contest that the user has chosen.
    pub(super) fn select_contest(&mut self) -> Result<(), ReadingError> {
        for (column, role) in self.roles.iter().enumerate() {
            if let Some(Role::Only(value)) = role {
                let value = same_heading(value);
                let is_chosen = |row: &GridRow| same_heading(&row.text(column)) == value;
                if !self.rows.iter().any(is_chosen) {
                    return Err(TableError::NoRows.into());
                }
                // Beside other contests, a total that names none may cover any of them.
                if !self.rows.iter().all(is_chosen) {
                    self.rows.retain(is_chosen);
                    self.set_aside.retain(is_chosen);
                    self.totals.retain(is_chosen);
                }
            }
        }
        Ok(())
    }

    /// Gives each pile a column, if the table names the piles in its cells.
    pub(super) fn spread_piles(&mut self) -> Result<(), ReadingError> {
        self.guess_long_layout()?;
        if self.select(|role| *role == name_role() || *role == count_role()).is_empty() {
            return Ok(());
        }
        self.offered.extend([name_role(), count_role()]);
        self.require(&name_role())?;
        self.require(&count_role())?;
        let groups = self.find_groups()?;
        let stations =
            if groups.len() == 1 { self.number_stations(&groups[0].0)? } else { (0..self.rows.len()).collect() };
        let mut tallies = Vec::new();
        for (row, station) in self.rows.iter_mut().zip(&stations) {
            for (names, count) in &groups {
                let pile = read_pile_name(row, names);
                if !pile.is_empty() || !row.is_blank(*count) {
                    tallies.push(PileCell {
                        station: *station,
                        pile,
                        count: row.cells[*count].clone(),
                        line: row.line,
                    });
                }
                names.iter().chain([count]).for_each(|column| row.cells[*column] = GridCell::Blank);
            }
        }
        let is_cut = |(line, column)| {
            groups.iter().any(|group| group.1 == column) && tallies.last().is_some_and(|last| last.line == line)
        };
        let is_cut = self.open_cell.is_some_and(is_cut);
        self.merge_rows(&stations);
        self.add_piles(tallies, groups[0].1, is_cut)?;
        self.keep_other_counts(&groups);
        Ok(())
    }

    /// Keeps the counts in the totals, and in the other rows that they may cover.
    fn keep_other_counts(&mut self, groups: &[Group]) {
        let piles = (0..self.headings.len()).filter(|column| self.is_named_pile(*column));
        let columns: BTreeMap<_, _> = piles.map(|column| (same_heading(&self.headings[column]), column)).collect();
        let totals = std::mem::take(&mut self.totals);
        let others = self.set_aside.iter().map(|row| (row, Some(row.line)));
        for (row, station_line) in totals.iter().map(|row| (row, None)).chain(others) {
            for (names, count) in groups {
                let name = read_pile_name(row, names);
                let column = columns.get(&same_heading(&name)).copied().filter(|_| !name.is_empty());
                let covers_all = groups.len() == 1 && station_line.is_none() && (name.is_empty() || is_total(&name));
                if column.is_some() || covers_all {
                    let count = self.figure(row, *count).ok();
                    self.pile_counts.push(PileCount { line: row.line, station_line, column, count });
                }
            }
        }
        self.pile_counts.sort_by_key(|count| count.line);
    }

    /// Returns the columns without a role whose headings have one of the `required` words, and no other of weight.
    fn find_worded(&self, required: &[&str]) -> Vec<usize> {
        let mut found = self.unknown_columns();
        found.retain(|column| {
            let words = words(&self.headings[*column]);
            !is_share(&self.headings[*column])
                && words.iter().any(|word| is_one_of(word, required))
                && words.iter().all(|word| is_one_of(word, required) || is_one_of(word, VOTES) || word == "name")
        });
        found
    }

    fn has_repeats(&self, column: usize) -> bool {
        self.rows.iter().map(|row| row.text(column)).collect::<BTreeSet<_>>().len() < self.rows.len()
    }

    /// Returns whether the table may have just one row for each of the names in `column`, and no stations. A heading
    /// such as "Sum of 2413 stations" does not name any.
    fn lists_totals(&self, column: usize) -> bool {
        let is_figure =
            |other: &usize| self.roles[*other].is_none() && self.headings[*other].contains(char::is_numeric);
        self.may_lack_stations
            && self.rows.len() > 1
            && self.find_places(&Role::Station, "station").iter().all(is_figure)
            && !self.has_repeats(column)
    }

    /// Recognises a long table by a column of candidates and a column of votes. Fails if it has a row for each
    /// candidate, but no heading says where the votes are.
    fn guess_long_layout(&mut self) -> Result<(), ReadingError> {
        let is_text = |column: &usize| !self.has_figures(*column);
        let names = NAME_HEADINGS.iter().map(|all| self.find_worded(all)).find(|found| found.iter().any(is_text));
        let names: Vec<usize> = names.into_iter().flatten().filter(is_text).collect();
        let [name] = names[..] else { return Ok(()) };
        if !self.select(|role| *role == name_role() || *role == count_role()).is_empty() {
            return Ok(());
        }
        let lists_totals = self.lists_totals(name);
        match self.find_worded(COUNT_HEADINGS)[..] {
            [count] if lists_totals || self.has_repeats(self.key) => self.assign(&[count], &count_role()),
            _ if lists_totals => {
                self.offered.extend([name_role(), count_role()]);
                self.ask(Question::Unclear(self.unknown_columns()));
                let choice = self.format_choice(&name_role(), &names);
                return Err(ReadingError::RowForEachTotal { heading: self.label(name), choice });
            }
            _ => return Ok(()),
        }
        self.assign(&names, &name_role());
        Ok(())
    }

    /// Returns the sets of columns whose headings differ only by a number, such as `Votes 1` and `Votes 2`.
    fn list_series(&self) -> Vec<Vec<usize>> {
        let mut series: BTreeMap<(Vec<String>, bool), Vec<usize>> = BTreeMap::new();
        for (column, heading) in self.headings.iter().enumerate().filter(|(_, text)| text.contains(char::is_alphabetic))
        {
            series.entry((words(heading), heading.contains('%'))).or_default().push(column);
        }
        let mut series: Vec<_> = series.into_values().filter(|columns| columns.len() > 1).collect();
        series.sort();
        series
    }

    /// Returns the groups. The roles of one group extend to the others, whose remaining columns are ignored.
    fn find_groups(&mut self) -> Result<Vec<Group>, ReadingError> {
        let series = self.list_series();
        let extend = |role: &Role| {
            let find =
                |column| series.iter().find(|all| all.contains(&column)).cloned().unwrap_or_else(|| vec![column]);
            self.columns(role).into_iter().map(find).collect::<BTreeSet<_>>()
        };
        let names = extend(&name_role());
        let counts = extend(&count_role());
        let counts = match counts.first() {
            Some(all) if counts.len() == 1 && names.iter().all(|parts| parts.len() == all.len()) => all,
            _ => {
                let stated = self.columns(&count_role());
                if let [count] = stated[..] {
                    return Ok(vec![(self.columns(&name_role()), count)]);
                }
                self.ask(Question::Rivals(count_role().to_string(), stated.clone()));
                let headings = self.list_labels(&stated);
                return Err(ReadingError::SeveralColumns { role: count_role().to_string(), headings });
            }
        };
        for column in series.iter().filter(|all| all.len() == counts.len()).flatten() {
            self.roles[*column].get_or_insert(Role::Ignored);
        }
        names.iter().for_each(|parts| self.assign(parts, &name_role()));
        self.assign(counts, &count_role());
        let group = |(index, count): (usize, &usize)| (names.iter().map(|parts| parts[index]).collect(), *count);
        Ok(counts.iter().enumerate().map(group).collect())
    }

    /// Fails if columns of text and of figures repeat side by side. The figures' headings then name no candidate.
    pub(super) fn reject_unread_groups(&mut self) -> Result<(), ReadingError> {
        let series = self.list_series();
        let is_text = |column: &usize| {
            !self.is_stated[*column] && !self.has_figures(*column) && !is_share(&self.headings[*column])
        };
        let may_be_votes = |column: &usize| self.roles[*column].as_ref().is_none_or(|role| *role == Role::Votes);
        for counts in series.iter().filter(|all| all.iter().any(may_be_votes)) {
            let alike = series.iter().filter(|all| all.len() == counts.len());
            if alike.clone().any(|all| is_text(&all[0])) {
                let first: Vec<usize> = alike.map(|all| all[0]).collect();
                self.offered.extend([name_role(), count_role()]);
                self.ask(Question::Unclear(first.clone()));
                return Err(ReadingError::RepeatedGroups { headings: self.list_labels(&first) });
            }
        }
        Ok(())
    }

    /// Returns the columns that have a place's `role`, or no role and a heading with its `meaning`.
    pub(super) fn find_places(&self, role: &Role, meaning: &str) -> Vec<usize> {
        let mut guessed = self.find_headed(meaning);
        guessed.retain(|column| self.roles[*column].is_none());
        [self.columns(role), guessed].concat()
    }

    /// Returns the index of each row's station, in order of first appearance. Fails if the rows may belong to several
    /// contests, whose candidates would otherwise compete with each other. `names` are the columns of the piles' names.
    fn number_stations(&mut self, names: &[usize]) -> Result<Vec<usize>, ReadingError> {
        if self.lists_totals(names[0]) {
            self.assign(&self.find_places(&Role::Station, "station"), &Role::Ignored);
        }
        let stations = self.find_places(&Role::Station, "station");
        let areas =
            [(Role::Region, "region"), (Role::District, "district"), (Role::Constituency, "other/constituency")];
        let areas = areas.iter().flat_map(|(role, meaning)| self.find_places(role, meaning));
        let places: Vec<usize> = stations.iter().copied().chain(areas).collect();
        for column in &places {
            self.fill_down(*column);
            self.unify_spellings(*column);
        }
        let mut known = BTreeMap::new();
        let number = |row: &GridRow| {
            let next = known.len();
            *known.entry(places.iter().map(|column| row.text(*column)).collect::<Vec<_>>()).or_insert(next)
        };
        let numbers: Vec<usize> = self.rows.iter().map(number).collect();
        // Without a column of stations, one that sorts the rows into groups is more likely to be that column.
        let may_name_contests = |column: &usize| {
            self.has_several_contests(*column) || (!stations.is_empty() && self.sorts_stations_rows(*column, &numbers))
        };
        if let Some(column) = self.unknown_columns().into_iter().find(may_name_contests) {
            let values: BTreeSet<String> = self.rows.iter().map(|row| row.text(column)).collect();
            let values = listed(&Vec::from_iter(values));
            self.log_outline();
            return Err(ReadingError::SeveralContests { heading: self.label(column), values });
        }
        if stations.is_empty() {
            let piles = self.rows.iter().map(|row| same_heading(&read_pile_name(row, names))).zip(&numbers);
            if self.may_lack_stations && piles.collect::<BTreeSet<_>>().len() == self.rows.len() {
                self.add_whole_station();
            }
            self.require(&Role::Station)?;
        }
        Ok(numbers)
    }

    /// Returns whether a column is headed as the contest, and has several.
    fn has_several_contests(&self, column: usize) -> bool {
        let heading = words(&self.headings[column]);
        heading.iter().any(|word| is_one_of(word, CONTEST_HEADINGS))
            && heading.iter().all(|word| word != "day")
            && self.rows.iter().any(|row| row.cells[column] != self.rows[0].cells[column])
    }

    /// Returns whether a column of unknown text sorts a station's rows into groups.
    fn sorts_stations_rows(&self, column: usize, stations: &[usize]) -> bool {
        if self.has_figures(column) || recognise_heading(&self.headings[column]).is_some() {
            return false;
        }
        let mut values: BTreeMap<usize, Vec<String>> = BTreeMap::new();
        for (row, station) in self.rows.iter().zip(stations).filter(|(row, _)| !row.is_blank(column)) {
            values.entry(*station).or_default().push(row.text(column));
        }
        values.values().any(|all| (2..all.len()).contains(&all.iter().collect::<BTreeSet<_>>().len()))
    }

    /// Merges the rows of each station into its first. A cell keeps its value if the rows agree on it. A column on
    /// which most stations' rows disagree describes the piles, and is emptied.
    fn merge_rows(&mut self, stations: &[usize]) {
        let doubts: BTreeMap<u64, Doubt> =
            self.index_doubts().into_iter().map(|(line, one)| (line, one.clone())).collect();
        self.doubts.clear();
        let mut merged: Vec<GridRow> = Vec::new();
        let mut conflicts = vec![BTreeSet::new(); self.headings.len()];
        for (row, &station) in std::mem::take(&mut self.rows).into_iter().zip(stations) {
            let line = merged.get(station).map_or(row.line, |first| first.line);
            self.doubts.extend(doubts.get(&row.line).map(|doubt| Doubt { lines: line..=line, ..doubt.clone() }));
            self.open_cell = self.open_cell.map(|(cut, column)| (if cut == row.line { line } else { cut }, column));
            let Some(first) = merged.get_mut(station) else {
                merged.push(row);
                continue;
            };
            for ((kept, cell), conflicts) in first.cells.iter_mut().zip(row.cells).zip(&mut conflicts) {
                if *kept == GridCell::Blank {
                    *kept = cell;
                } else if cell != GridCell::Blank && cell != *kept {
                    conflicts.insert(station);
                }
            }
        }
        let count = merged.len();
        for (station, row) in merged.iter_mut().enumerate() {
            for (cell, conflicts) in row.cells.iter_mut().zip(&conflicts) {
                if conflicts.len() * 2 > count || conflicts.contains(&station) {
                    *cell = GridCell::Blank;
                }
            }
        }
        self.rows = merged;
    }

    /// Adds a column for each pile. A station that has a pile twice, or one without a name, becomes a problem.
    fn add_piles(&mut self, tallies: Vec<PileCell>, count_column: usize, is_cut: bool) -> Result<(), ReadingError> {
        let first_pile = self.headings.len();
        self.first_pile = Some(first_pile);
        let mut columns = BTreeMap::new();
        let mut filled = BTreeMap::new();
        let mut rejected = BTreeSet::new();
        for PileCell { station, pile, count, line } in tallies {
            let column = *columns.entry(same_heading(&pile)).or_insert(self.headings.len());
            if column == self.headings.len() {
                if (column + 1) * (self.rows.len() + self.set_aside.len() + self.totals.len()) > CELLS_MAX {
                    return Err(TableError::TooManyRows { max: CELLS_MAX / (column + 1) }.into());
                }
                self.add_column(pile.clone(), self.marks[count_column]);
            }
            let problem = match filled.insert((station, column), line) {
                _ if pile.is_empty() => Some(Problem::NamelessPile),
                other => other.map(|other| Problem::Repeated { name: pile, other }),
            };
            self.rows[station].cells[column] = count;
            let row = &self.rows[station];
            if !self.totals.is_empty() {
                let count = self.read_sum(row, &[column], true).ok();
                self.pile_counts.push(PileCount { line, station_line: Some(row.line), column: Some(column), count });
            }
            self.open_cell = if is_cut { Some((row.line, column)) } else { self.open_cell };
            if let Some(problem) = problem.filter(|_| rejected.insert(row.line)) {
                self.problems.push(problem.in_row(line));
            }
        }
        self.rows.retain(|row| !rejected.contains(&row.line));
        self.require_rows()
    }
}
