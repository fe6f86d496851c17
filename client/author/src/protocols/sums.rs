//! Detects rows that are totals of the rows above them. Treating one as a protocol would count every vote twice.

/// Sums of figures, column by column.
#[derive(Debug, Default)]
struct Sum {
    /// The sum of each column, or `None` if any row lacked that figure, in which case the column cannot be compared.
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

    /// Returns whether a row's figures equal these column sums. More than half of the columns must be comparable, all
    /// of those must match, and at least one must be non-zero.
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
    /// The sum since the last total or subheading. Tables often have a subtotal for each district.
    part: Sum,
}

impl Sums {
    /// Adds a protocol's figures to the running sums.
    pub(super) fn add(&mut self, figures: &[Option<u64>]) {
        self.all.add(figures);
        self.part.add(figures);
    }

    /// Whether a row is the sum of at least two others. Matching a single row is not enough: two stations may have the
    /// same figures.
    pub(super) fn is_sum_of_several(&self, figures: &[Option<u64>]) -> bool {
        [&self.part, &self.all].into_iter().any(|sum| sum.rows > 1 && sum.matches(figures))
    }

    /// Starts a new group of rows, below a total or a subheading.
    pub(super) fn start_group(&mut self) {
        self.part = Sum::default();
    }
}
