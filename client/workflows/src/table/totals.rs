//! Finds rows of totals that no word marks as such, and checks those that one does.

use super::grid::open_table;
use super::{Grid, GridRow, Role, TableInput};
use crate::{Notice, WorkflowError};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use tamga_author::election::import::list_rows;
use tamga_tables::read::{Defect, Usage};

impl Grid {
    /// Warns about labelled totals that differ from their rows. Then removes each row that `may_be_total` accepts and
    /// that is the sum of the other rows of its district, constituency or region, or of the whole table.
    pub(crate) fn remove_totals(
        &mut self,
        input: &TableInput,
        may_be_total: impl Fn(u64) -> bool,
    ) -> Result<(), WorkflowError> {
        let figures = self.select(Role::is_figure);
        if !self.omitted.totals.is_empty() && !figures.is_empty() {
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

    fn check_totals(&mut self, input: &TableInput, figures: &[usize]) -> Result<(), WorkflowError> {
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
        }
        Ok(())
    }
}
