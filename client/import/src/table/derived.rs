//! Derives columns from others: the difference of two figures, and one candidate's votes under two spellings.

use super::cells::GridCell;
use super::{Grid, GridRow, Problem, Role, TableInput};
use std::collections::BTreeMap;
use tamga_tables::read::{Marks, NotWhole, find_named_columns};
use tamga_words::spelling::same_heading;

impl Grid {
    /// Adds a column for each choice that is written as `A - B`, unless the table has that very heading.
    pub(super) fn add_differences(&mut self, input: &TableInput) {
        for name in input.columns.iter().map(|choice| &choice.column).chain(input.mapping.columns.keys()) {
            let find = |name: &str| match find_named_columns(&self.headings, name)[..] {
                [column] => Some(column),
                _ => None,
            };
            let mut splits = name.match_indices(" - ").map(|(at, sign)| (&name[..at], &name[at + sign.len()..]));
            let found = splits.find_map(|(whole, part)| find(whole).zip(find(part)));
            let Some((whole, part)) = found.filter(|_| find(name).is_none()) else { continue };
            let subtract = |row: &GridRow| match (self.figure(row, whole), self.figure(row, part)) {
                (Ok(whole), Ok(part)) => GridCell::from_text((i128::from(whole) - i128::from(part)).to_string()),
                (Err(NotWhole::Empty), Err(NotWhole::Empty)) => GridCell::Blank,
                _ => GridCell::from_text(format!("?({} - {})", row.text(whole), row.text(part))),
            };
            let cells: Vec<GridCell> = self.rows.iter().chain(&self.set_aside).map(subtract).collect();
            let column = self.headings.len();
            self.add_column(name.clone(), Marks::default());
            self.rows.iter_mut().chain(&mut self.set_aside).zip(cells).for_each(|(row, cell)| row.cells[column] = cell);
            // A file that is cut inside either figure makes their difference wrong.
            self.open_cell =
                self.open_cell.map(|(line, cut)| (line, if [whole, part].contains(&cut) { column } else { cut }));
        }
    }

    /// Moves the votes under each other spelling to the column of the usual one. A row with both becomes a problem.
    pub(super) fn merge_spellings(&mut self, spellings: &BTreeMap<String, String>) {
        for (other, usual) in spellings {
            let find = |name: &str| self.headings.iter().position(|one| same_heading(one) == same_heading(name));
            let (Some(source), target) = (find(other), find(usual)) else { continue };
            let Some(target) = target else {
                self.headings[source].clone_from(usual);
                self.roles[source] = None;
                continue;
            };
            if source == target {
                continue;
            }
            let has_both = |row: &GridRow| !row.is_blank(source) && !row.is_blank(target);
            let repeated = |row: &GridRow| Problem::Repeated { name: usual.clone(), other: row.line }.in_row(row.line);
            self.problems.extend(self.rows.iter().filter(|row| has_both(row)).map(repeated));
            self.rows.retain(|row| !has_both(row));
            for row in self.rows.iter_mut().chain(&mut self.set_aside) {
                if !row.is_blank(source) {
                    row.cells[target] = std::mem::take(&mut row.cells[source]);
                }
            }
            // A total under one spelling covers only a part of the merged column.
            for row in &mut self.totals {
                if row.is_filled(source) {
                    row.cells[source] = GridCell::Blank;
                    row.cells[target] = GridCell::Blank;
                }
            }
            for count in self.pile_counts.iter_mut().filter(|count| count.column == Some(source)) {
                count.column = Some(target);
            }
            self.open_cell = self.open_cell.map(|(line, cut)| (line, if cut == source { target } else { cut }));
            self.roles[source] = Some(Role::Ignored);
        }
    }
}
