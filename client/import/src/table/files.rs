//! Reads several files as one table.
//!
//! Columns are matched by their headings. A file that has new columns for the stations above is joined to their rows,
//! by the columns that the files share. Any other file adds rows. Rows are numbered on from one file to the next.

use super::cells::GridCell;
use super::grid::CELLS_MAX;
use super::{Grid, GridRow, ReadingError};
use std::collections::BTreeMap;
use tamga_tables::read::{Marks, TableError, column_keys};
use tamga_words::spelling::same_heading;

impl Grid {
    /// Adds the rows of `other`, whose lines follow line `offset` of this table.
    pub(super) fn add_file(&mut self, mut other: Self, offset: u64) -> Result<(), ReadingError> {
        let width = self.headings.len();
        let spell = |key: String| (same_heading(&key), key.contains('%'));
        let mut known: BTreeMap<_, usize> = column_keys(&self.headings).into_iter().map(spell).zip(0..).collect();
        let mut targets = Vec::new();
        for (key, heading) in column_keys(&other.headings).into_iter().zip(&other.headings) {
            let target = known.remove(&spell(key)).unwrap_or(self.headings.len());
            if (target + 1) * (self.rows.len() + other.rows.len()) > CELLS_MAX {
                return Err(TableError::TooManyRows { max: CELLS_MAX / (target + 1) }.into());
            }
            if target == self.headings.len() {
                self.add_column(heading.clone(), Marks::default());
            }
            targets.push(target);
        }
        for row in other.rows.iter_mut().chain(&mut other.totals).chain(&mut other.set_aside) {
            let mut cells = vec![GridCell::Blank; self.headings.len()];
            std::mem::take(&mut row.cells).into_iter().zip(&targets).for_each(|(cell, target)| cells[*target] = cell);
            *row = GridRow { line: row.line + offset, cells };
        }
        targets.retain(|target| *target < width);
        let partners = find_partners(&self.rows, &other.rows, &targets);
        let is_beside = self.headings.len() > width && partners.iter().flatten().count() * 2 > partners.len();
        // A joined row's doubts become those of the row that it has joined.
        let mut moved = BTreeMap::new();
        for (row, partner) in other.rows.into_iter().zip(partners) {
            match partner.filter(|_| is_beside) {
                Some(index) => {
                    moved.insert(row.line, self.rows[index].line);
                    self.rows[index].cells[width..].clone_from_slice(&row.cells[width..]);
                }
                None => self.rows.push(row),
            }
        }
        if is_beside {
            for (row, partner) in other.totals.iter().zip(find_partners(&self.totals, &other.totals, &targets)) {
                if let Some(index) = partner {
                    self.totals[index].cells[width..].clone_from_slice(&row.cells[width..]);
                }
            }
        } else {
            self.totals.extend(other.totals);
            self.set_aside.extend(other.set_aside);
        }
        for mut doubt in other.doubts {
            doubt.row += offset;
            doubt.lines = doubt.lines.start() + offset..=doubt.lines.end().saturating_add(offset);
            let joined = moved.range(doubt.lines.clone());
            self.doubts.extend(joined.map(|(_, line)| super::Doubt { lines: *line..=*line, ..doubt.clone() }));
            self.doubts.push(doubt);
        }
        if let Some((line, _)) = other.open_cell {
            let line = moved.get(&(line + offset)).copied().unwrap_or(line + offset);
            let last = column_keys(&other.headings).pop().map(spell);
            let column = column_keys(&self.headings).into_iter().position(|key| Some(spell(key)) == last);
            self.open_cell = column.map(|column| (line, column));
        }
        self.problems.extend(other.problems.into_iter().map(|one| one.problem.in_row(one.row + offset)));
        self.remarks.extend(other.remarks.into_iter().map(|(line, text)| (line + offset, text)));
        self.skipped.extend(other.skipped.iter().map(|line| line + offset));
        self.omitted.totals.extend(other.omitted.totals.iter().map(|line| line + offset));
        Ok(())
    }
}

/// Finds, for each of `others`, the one row that has the same cells in the `shared` columns. A row has one partner.
fn find_partners(rows: &[GridRow], others: &[GridRow], shared: &[usize]) -> Vec<Option<usize>> {
    let read_key = |row: &GridRow| shared.iter().map(|column| row.text(*column)).collect::<Vec<_>>();
    let mut indices = BTreeMap::new();
    for (index, row) in rows.iter().enumerate() {
        indices.entry(read_key(row)).and_modify(|only| *only = None).or_insert(Some(index));
    }
    others.iter().map(|row| indices.remove(&read_key(row)).flatten()).collect()
}
