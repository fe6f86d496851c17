//! Finds rows of totals that no word marks as such, and checks those that one does.

use super::piles::{PileCount, count_role};
use super::{Doubt, Grid, GridRow, Notice, Problem, Role};
use crate::election::list_rows;
use std::collections::{BTreeMap, BTreeSet};
use tamga_tables::read::Totals;

/// The most differing figures of totals that are named one by one.
const DIFFERENCES_MAX: usize = 20;

/// The figures on one line of a table.
struct Entry {
    line: u64,
    /// The line of its station's first row, or `None` for a total.
    station_line: Option<u64>,
    figures: Vec<Option<u64>>,
}

/// Some columns' figures and totals, in the order of the table.
struct Series {
    columns: Vec<usize>,
    entries: Vec<Entry>,
}

impl Series {
    fn from_counts<'a>(column: usize, counts: impl IntoIterator<Item = &'a PileCount>) -> Self {
        let to_entry =
            |one: &PileCount| Entry { line: one.line, station_line: one.station_line, figures: vec![one.count] };
        Self { columns: vec![column], entries: counts.into_iter().map(to_entry).collect() }
    }

    /// Returns the totals that no run of rows adds up to.
    fn find_wrong_totals(&self, subheadings: &[u64]) -> Vec<&Entry> {
        let mut sums = Totals::default();
        let mut subheadings = subheadings.iter().peekable();
        let mut stated = Vec::new();
        for entry in &self.entries {
            while subheadings.next_if(|line| **line < entry.line).is_some() {
                sums.mark();
            }
            match entry.station_line {
                Some(_) => sums.add(&entry.figures),
                None => stated.push((sums.mark(), entry)),
            }
        }
        stated.retain(|(position, total)| sums.agrees(*position, &total.figures) == Some(false));
        stated.into_iter().map(|(_, total)| total).collect()
    }

    /// Returns the rows that a total comes closest to: the whole table, or those between it and another total or
    /// subheading.
    fn find_closest_rows(&self, total: &Entry, subheadings: &[u64]) -> Vec<&Entry> {
        let (mut rows, totals): (Vec<_>, Vec<_>) = self.entries.iter().partition(|one| one.station_line.is_some());
        let add_up = |entry: &Entry| {
            let compared = entry.figures.iter().zip(&total.figures).filter_map(|(figure, stated)| stated.and(*figure));
            compared.sum::<u64>()
        };
        let mut running = vec![0];
        rows.iter().for_each(|row| running.push(running[running.len() - 1] + add_up(row)));
        let locate = |line: u64| rows.partition_point(|row| row.line < line);
        let here = locate(total.line);
        let all = rows.len();
        let leads = totals.first().is_some_and(|first| locate(first.line) == 0);
        let ends = totals.iter().map(|one| one.line).chain(subheadings.iter().copied()).map(locate).chain([0, all]);
        let runs = ends.filter(|end| leads || *end < here).map(|end| (end.min(here), end.max(here))).chain([(0, all)]);
        let closest = runs
            .filter(|(from, to)| from < to)
            .min_by_key(|(from, to)| (running[*to] - running[*from]).abs_diff(add_up(total)));
        let (from, to) = closest.unwrap_or((0, all));
        rows.drain(from..to).collect()
    }
}

impl Grid {
    /// Removes each row that `may_be_total` accepts and that is the sum of the other rows of its district, constituency
    /// or region, or of the whole table. Only then doubts the rows of labelled totals that differ from them, or the
    /// removed rows would count twice.
    pub fn remove_totals(&mut self, may_be_total: impl Fn(u64) -> bool) {
        let figures = self.select(Role::is_figure);
        let levels: [&[Role]; 4] = [&[Role::Region, Role::District], &[Role::Constituency], &[Role::Region], &[]];
        for level in levels {
            let mut groups: BTreeMap<String, Vec<&GridRow>> = BTreeMap::new();
            for (place, row) in self.list_texts(level).into_iter().zip(&self.rows) {
                groups.entry(place).or_default().push(row);
            }
            let found = groups.values().filter_map(|rows| self.find_total(rows, &figures));
            let found: BTreeSet<u64> = found.filter(|line| may_be_total(*line)).collect();
            self.rows.retain(|row| !found.contains(&row.line));
            self.pile_counts.retain(|count| count.station_line.is_none_or(|line| !found.contains(&line)));
            self.omitted.totals.extend(found);
        }
        self.omitted.totals.sort_unstable();
        self.check_totals();
    }

    fn find_total(&self, rows: &[&GridRow], figures: &[usize]) -> Option<u64> {
        let is_numbered = |row: &GridRow| row.text(self.key).contains(|letter: char| letter.is_ascii_digit());
        let largest = rows.iter().max_by_key(|row| (self.sum(row, figures), !is_numbered(row)))?;
        let stated: Vec<usize> = figures.iter().copied().filter(|column| self.sum(largest, &[*column]) > 0).collect();
        let is_sum = |column: &usize| {
            rows.iter().map(|row| self.sum(row, &[*column])).sum::<u64>() == 2 * self.sum(largest, &[*column])
        };
        // With few rows or figures, a station can equal the sum of the others by chance.
        let is_convincing = (stated.len() >= 3 && rows.iter().filter(|row| self.sum(row, &stated) > 0).count() >= 3)
            || (!stated.is_empty() && !is_numbered(largest) && rows.iter().any(|row| is_numbered(row)));
        (is_convincing && stated.iter().all(is_sum)).then_some(largest.line)
    }

    /// Lists what the totals are compared with. Where cells name the piles, each pile has totals of its own.
    fn list_summed_series(&self) -> Vec<Series> {
        if self.omitted.totals.is_empty() {
            return Vec::new();
        }
        if self.first_pile.is_some() {
            return self.list_pile_series();
        }
        let columns = self.select(Role::is_figure);
        let read = |row: &GridRow, station_line: Option<u64>| {
            let read_cell = |column: &usize| self.read_sum(row, &[*column], station_line.is_some()).ok();
            Entry { line: row.line, station_line, figures: columns.iter().map(read_cell).collect() }
        };
        let rows = self.rows.iter().chain(&self.set_aside).map(|row| read(row, Some(row.line)));
        let mut entries: Vec<Entry> = rows.chain(self.totals.iter().map(|row| read(row, None))).collect();
        entries.sort_by_key(|entry| entry.line);
        vec![Series { columns, entries }]
    }

    fn list_pile_series(&self) -> Vec<Series> {
        let mut piles: BTreeMap<usize, Vec<&PileCount>> = BTreeMap::new();
        for (count, column) in self.pile_counts.iter().filter_map(|count| Some((count, count.column?))) {
            piles.entry(column).or_default().push(count);
        }
        piles.retain(|column, _| self.has_role(*column, Role::is_figure));
        // A total without a name may cover the valid ballots, all ballots, or every pile.
        let bases: [fn(&Role) -> bool; 3] =
            [|role| role.is_ballots() && *role != Role::Invalid, Role::is_ballots, |_| true];
        let overall = self.columns(&count_role()).first().and_then(|&count_column| {
            let select = |is_covered: fn(&Role) -> bool| {
                let is_part = |count: &&PileCount| {
                    count.column.is_none_or(|column| count.station_line.is_some() && self.has_role(column, is_covered))
                };
                Series::from_counts(count_column, self.pile_counts.iter().filter(is_part))
            };
            bases.into_iter().map(select).min_by_key(|series| series.find_wrong_totals(&self.omitted.subheadings).len())
        });
        piles.into_iter().map(|(column, counts)| Series::from_counts(column, counts)).chain(overall).collect()
    }

    /// Returns the lines of the totals that differ from their rows.
    pub(super) fn list_wrong_totals(&self) -> BTreeSet<u64> {
        let all = self.list_summed_series();
        all.iter().flat_map(|series| series.find_wrong_totals(&self.omitted.subheadings)).map(|one| one.line).collect()
    }

    fn check_totals(&mut self) {
        let all = self.list_summed_series();
        let mut wrong: Vec<(&Series, &Entry)> = Vec::new();
        for series in &all {
            wrong.extend(series.find_wrong_totals(&self.omitted.subheadings).into_iter().map(|total| (series, total)));
        }
        wrong.sort_by_key(|(_, total)| total.line);
        let mut lines: Vec<u64> = wrong.iter().map(|(_, total)| total.line).collect();
        if let Some(&total) = lines.get(DIFFERENCES_MAX) {
            self.doubts.push(Doubt { lines: 0..=u64::MAX, ..Doubt::from_row(total, Problem::WrongTotal { total }) });
        }
        lines.dedup();
        self.notices.extend((!lines.is_empty()).then(|| Notice::WrongTotals { rows: list_rows(&lines) }));
        let mut differences = Vec::new();
        for (series, total) in wrong.into_iter().take(DIFFERENCES_MAX) {
            differences.extend(self.compare_total(series, total));
        }
        self.notices.extend(differences.into_iter().take(DIFFERENCES_MAX));
    }

    /// Names the figures in which a total differs from its rows. If ballots differ, it doubts those rows.
    fn compare_total(&mut self, series: &Series, total: &Entry) -> Vec<Notice> {
        let line = total.line;
        let rows = series.find_closest_rows(total, &self.omitted.subheadings);
        let compare = |(index, &column): (usize, &usize)| {
            let stated = total.figures[index]?;
            let sum = rows.iter().map(|row| row.figures[index]).sum::<Option<u64>>()?;
            (sum != stated).then_some((column, stated, sum))
        };
        let differences: Vec<_> = series.columns.iter().enumerate().filter_map(compare).collect();
        let holds_ballots = |column: usize| self.has_role(column, |role| role.is_ballots() || *role == count_role());
        let piles = differences.iter().filter(|(column, ..)| holds_ballots(*column));
        let ballots = piles.map(|(_, stated, sum)| stated.abs_diff(*sum)).sum();
        if ballots > 0 {
            let stations = || rows.iter().filter_map(|row| row.station_line);
            let lines = stations().min().unwrap_or(line)..=stations().max().unwrap_or(line);
            self.doubts.push(Doubt { row: line, lines, problem: Problem::WrongTotal { total: line }, ballots });
        }
        let describe =
            |(column, stated, sum)| Notice::TotalDiffers { row: line, heading: self.label(column), stated, sum };
        differences.into_iter().map(describe).collect()
    }
}
