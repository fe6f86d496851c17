//! Finds rows of totals that no word marks as such, and checks those that one does.

use super::grid::open_table;
use super::{Doubt, Grid, GridRow, Notice, Problem, ReadingError, Role, TableInput};
use crate::election::import::list_rows;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use tamga_tables::read::{Defect, Usage};

/// The most differing figures of totals that are named one by one.
const DIFFERENCES_MAX: usize = 20;

impl Grid {
    /// Doubts the rows of labelled totals that differ from them. Then removes each row that `may_be_total` accepts and
    /// that is the sum of the other rows of its district, constituency or region, or of the whole table.
    pub fn remove_totals(
        &mut self,
        input: &TableInput,
        may_be_total: impl Fn(u64) -> bool,
    ) -> Result<(), ReadingError> {
        let figures = self.select(Role::is_figure);
        if !self.omitted.totals.is_empty() && !figures.is_empty() && self.first_pile.is_none() {
            self.check_totals(input, &figures)?;
        }
        let levels: [&[Role]; 4] = [&[Role::Region, Role::District], &[Role::Constituency], &[Role::Region], &[]];
        for level in levels {
            let mut groups: BTreeMap<String, Vec<&GridRow>> = BTreeMap::new();
            for (place, row) in self.list_texts(level).into_iter().zip(&self.rows) {
                groups.entry(place).or_default().push(row);
            }
            let found = groups.values().filter_map(|rows| self.find_total(rows, &figures));
            let found: BTreeSet<u64> = found.filter(|line| may_be_total(*line)).collect();
            self.rows.retain(|row| !found.contains(&row.line));
            self.omitted.totals.extend(found);
        }
        self.omitted.totals.sort_unstable();
        Ok(())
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

    fn check_totals(&mut self, input: &TableInput, figures: &[usize]) -> Result<(), ReadingError> {
        let (table, heading) = open_table(input)?;
        let mut usage = Usage::default();
        usage.required.push(self.key);
        usage.optional.extend(figures);
        usage.summed.extend(figures);
        let mut stream = table.stream(&heading, usage)?.listing_unread_columns();
        let mut wrong = Vec::new();
        while let ControlFlow::Continue((line, row)) = stream.convert_next(|_| ())? {
            wrong.extend((row == Err(Defect::WrongTotal)).then_some(line));
        }
        if !wrong.is_empty() {
            self.notices.push(Notice::WrongTotals { rows: list_rows(&wrong) });
            if let Some(&total) = wrong.get(DIFFERENCES_MAX) {
                self.doubts
                    .push(Doubt { lines: 0..=u64::MAX, ..Doubt::from_row(total, Problem::WrongTotal { total }) });
            }
            wrong.truncate(DIFFERENCES_MAX);
            let (mut table, _) = open_table(input)?;
            let mut differences = Vec::new();
            while let Some(row) = table.next_unchecked_row()? {
                if wrong.contains(&row.line) {
                    let stated: Vec<(usize, u64)> =
                        figures.iter().filter_map(|column| Some((*column, row.figure(*column).ok()?))).collect();
                    differences.extend(self.compare_total(row.line, &stated));
                }
            }
            self.notices.extend(differences.into_iter().take(DIFFERENCES_MAX));
        }
        self.log_outline();
        Ok(())
    }

    /// Names the figures in which a total differs from the rows that it comes closest to: the whole table, or those
    /// between it and another total or subheading. If ballots differ, it doubts those rows. `stated` has each column's
    /// index and figure.
    fn compare_total(&mut self, line: u64, stated: &[(usize, u64)]) -> Vec<Notice> {
        let columns: Vec<usize> = stated.iter().map(|(column, _)| *column).collect();
        let target = stated.iter().fold(0, |sum, (_, figure)| figure.saturating_add(sum));
        let mut running = vec![0_u64];
        self.rows.iter().for_each(|row| running.push(running[running.len() - 1] + self.sum(row, &columns)));
        let locate = |line: &u64| self.rows.partition_point(|row| row.line < *line);
        let here = locate(&line);
        let all = self.rows.len();
        let leads = self.omitted.totals.first().map(locate) == Some(0);
        let ends = self.omitted.totals.iter().chain(&self.omitted.subheadings).map(locate).chain([0, all]);
        let runs = ends.filter(|end| leads || *end < here).map(|end| (end.min(here), end.max(here))).chain([(0, all)]);
        let closest = runs
            .filter(|(from, to)| from < to)
            .min_by_key(|(from, to)| (running[*to] - running[*from]).abs_diff(target));
        let (from, to) = closest.unwrap_or((0, all));
        let compare = |&(column, stated): &(usize, u64)| {
            let sum =
                self.rows[from..to].iter().map(|row| self.read_sum(row, &[column], true).ok()).sum::<Option<u64>>()?;
            (sum != stated).then_some((column, stated, sum))
        };
        let differences: Vec<_> = stated.iter().filter_map(compare).collect();
        let piles = differences.iter().filter(|(column, ..)| self.has_role(*column, Role::is_ballots));
        let ballots = piles.fold(0, |ballots, (_, stated, sum)| stated.abs_diff(*sum).saturating_add(ballots));
        if ballots > 0 {
            let lines = self.rows[from].line..=self.rows[to - 1].line;
            self.doubts.push(Doubt { row: line, lines, problem: Problem::WrongTotal { total: line }, ballots });
        }
        let describe =
            |(column, stated, sum)| Notice::TotalDiffers { row: line, heading: self.label(column), stated, sum };
        differences.into_iter().map(describe).collect()
    }
}
