//! Compares the totals that a table states with its rows, in one pass and without keeping the rows.
//!
//! A total may cover any run of rows that starts or ends at another total or subheading, or the whole table. So the
//! running sums are saved at each of those positions, and a run is the difference between two of them.

/// The maximum number of running sums that are saved for checking a table's totals rows. Totals rows beyond this limit
/// are not checked.
const FIGURES_SAVED_MAX: usize = 4_000_000;
/// The maximum number of end points to try when searching for the range of rows that a total covers. The range can end
/// at any totals row or subheading, and several of those can have the same running sum.
const TIES_MAX: usize = 64;

/// The position of a totals row or a subheading among a table's rows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Position(usize);

#[derive(Debug, Clone, Default)]
struct RunningSums {
    rows: u64,
    sums: Vec<u64>,
}

impl RunningSums {
    fn add(&mut self, figures: &[Option<u64>]) {
        self.rows += 1;
        if self.sums.len() < figures.len() {
            self.sums.resize(figures.len(), 0);
        }
        for (sum, figure) in self.sums.iter_mut().zip(figures) {
            *sum = sum.saturating_add(figure.unwrap_or(0));
        }
    }

    fn sum(&self, column: usize) -> u64 {
        self.sums.get(column).copied().unwrap_or(0)
    }
}

/// The running sums of a table's columns.
#[derive(Debug, Clone, Default)]
pub struct Totals {
    current: RunningSums,
    saved: Vec<RunningSums>,
    /// For each column, the number of the last row that lacked a readable figure in it, or 0.
    gaps: Vec<u64>,
}

impl Totals {
    /// Adds a data row's figures to the running sums. Pass `None` for a figure that could not be read.
    pub fn add(&mut self, figures: &[Option<u64>]) {
        self.current.add(figures);
        self.gaps.resize(self.current.sums.len(), 0);
        for (gap, _) in self.gaps.iter_mut().zip(figures).filter(|(_, figure)| figure.is_none()) {
            *gap = self.current.rows;
        }
    }

    /// Returns whether `figures` are the sums of all rows so far, or of those since the last mark. That takes two rows,
    /// because two stations may have the same figures, and more than half of the columns.
    #[must_use]
    pub fn is_running_sum(&self, figures: &[Option<u64>]) -> bool {
        let matches = |from: &RunningSums| {
            let columns = figures.iter().zip(&self.gaps).enumerate().filter(|(_, (_, gap))| **gap <= from.rows);
            let known = columns
                .filter_map(|(column, (figure, _))| Some((self.current.sum(column) - from.sum(column), (*figure)?)));
            self.current.rows > from.rows + 1
                && known.clone().all(|(sum, figure)| sum == figure)
                && known.clone().any(|(sum, _)| sum > 0)
                && known.count() * 2 > figures.len()
        };
        matches(&RunningSums::default()) || self.saved.last().is_some_and(matches)
    }

    /// Adds a row at `position` that looked like a totals row but turned out to be data.
    pub fn insert(&mut self, position: Position, figures: &[Option<u64>]) {
        self.add(figures);
        self.saved.iter_mut().skip(position.0 + 1).for_each(|later| later.add(figures));
    }

    /// Returns the number of data rows that have been added to the running sums.
    #[must_use]
    pub const fn rows(&self) -> u64 {
        self.current.rows
    }

    /// Marks the current position, after the rows added so far, as the location of a totals row or a subheading.
    pub fn mark(&mut self) -> Position {
        let position = Position(self.saved.len());
        if self.saved.len() * self.current.sums.len().max(16) < FIGURES_SAVED_MAX {
            self.saved.push(self.current.clone());
        }
        position
    }

    /// Returns whether the totals row at `position` agrees with the rows that it covers, or `None` if nothing can be
    /// compared.
    ///
    /// Call this after the last row, because a total may precede its rows.
    #[must_use]
    pub fn agrees(&self, position: Position, stated: &[Option<u64>]) -> Option<bool> {
        let here = self.saved.get(position.0)?;
        let is_known = |column: usize| self.gaps.get(column).is_none_or(|gap| *gap == 0);
        let figures = stated.iter().enumerate().filter_map(|(column, figure)| Some((column, (*figure)?)));
        let figures: Vec<(usize, u64)> = figures.filter(|(column, _)| is_known(*column)).collect();
        let (column, largest) = *figures.iter().max_by_key(|(_, figure)| *figure)?;
        let covers = |from: &RunningSums, to: &RunningSums| {
            figures.iter().all(|(column, figure)| to.sum(*column).checked_sub(from.sum(*column)) == Some(*figure))
        };
        let near = |sum: u64| {
            let first = self.saved.partition_point(|saved| saved.sum(column) < sum);
            self.saved.iter().skip(first).take(TIES_MAX)
        };
        let start = RunningSums::default();
        if covers(&start, &self.current) {
            return Some(true);
        }
        // A total with missing rows above it must not pass because the rows below it happen to fit.
        let starts_with_total = self.saved.first().is_some_and(|first| first.rows == 0);
        let ends_with_total = self.saved.last().is_some_and(|last| last.rows == self.current.rows);
        let fits_below = starts_with_total
            && !ends_with_total
            && near(here.sum(column).saturating_add(largest)).chain([&self.current]).any(|end| covers(here, end));
        let fits_above = near(here.sum(column).saturating_sub(largest)).chain([&start]).any(|from| covers(from, here));
        Some(fits_above || fits_below)
    }
}
