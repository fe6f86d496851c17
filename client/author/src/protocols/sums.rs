//! Detects rows that are totals of the rows above them. Treating one as a protocol would count every vote twice.

/// The running totals of each column over a group of table rows.
#[derive(Debug, Default)]
struct Sum {
    /// The sum of each column. A sum is `None` if any row had no figure in that column. Such columns are not compared.
    figures: Vec<Option<u64>>,
    rows: u64,
}

impl Sum {
    fn add(&mut self, figures: &[Option<u64>]) {
        self.rows += 1;
        self.figures.resize(figures.len(), Some(0));
        for (sum, figure) in self.figures.iter_mut().zip(figures) {
            // Cannot overflow: figures have 32 bits, and there are at most fifty million rows.
            *sum = sum.zip(*figure).map(|(sum, figure)| sum + figure);
        }
    }

    /// Returns whether a row's figures equal these column sums. Only columns that have both a figure and a sum are
    /// compared. A match requires that more than half of all columns are compared, and that at least one of those sums
    /// is non-zero.
    fn matches(&self, figures: &[Option<u64>]) -> bool {
        let mut known = self.figures.iter().zip(figures).filter_map(|(sum, figure)| sum.zip(*figure));
        let count = known.clone().count();
        let above_zero = known.clone().any(|(sum, _)| sum > 0);
        count * 2 > figures.len() && above_zero && known.all(|(sum, figure)| sum == figure)
    }
}

/// The running column sums of the protocols read so far, used to recognise rows of totals.
#[derive(Debug, Default)]
pub(super) struct Sums {
    all: Sum,
    /// The column sums of the rows read since the last total or subheading. They are used to recognise subtotals, which
    /// many tables have for each district.
    part: Sum,
}

impl Sums {
    /// Adds a protocol's figures to the running sums.
    pub(super) fn add(&mut self, figures: &[Option<u64>]) {
        self.all.add(figures);
        self.part.add(figures);
    }

    /// Returns whether a row is the sum of at least two other rows. A row that equals just one other row does not
    /// count, because two stations may have the same figures.
    pub(super) fn is_sum_of_several(&self, figures: &[Option<u64>]) -> bool {
        [&self.part, &self.all].into_iter().any(|sum| sum.rows > 1 && sum.matches(figures))
    }

    /// Resets the running subtotal. Call this after a row of totals or a subheading.
    pub(super) fn start_group(&mut self) {
        self.part = Sum::default();
    }
}
