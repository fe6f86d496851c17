//! Rows that are sums of the rows above them. Counted as protocols they would make every vote two.

/// Sums of figures, column by column.
#[derive(Debug, Default)]
struct Sum {
    /// None where a row lacked a figure: then nothing can be compared.
    figures: Vec<Option<u64>>,
    rows: u64,
}

impl Sum {
    fn add(&mut self, figures: &[Option<u64>]) {
        self.rows += 1;
        self.figures.resize(figures.len(), Some(0));
        for (sum, figure) in self.figures.iter_mut().zip(figures) {
            // Cannot overflow: 32 bits each, and fifty million rows.
            *sum = sum.zip(*figure).map(|(sum, figure)| sum + figure);
        }
    }

    /// Whether the row has these sums in most columns, no other figure, and says something by it.
    fn is(&self, figures: &[Option<u64>]) -> bool {
        let mut known = self.figures.iter().zip(figures).filter_map(|(sum, figure)| sum.zip(*figure));
        let (count, above_zero) = (known.clone().count(), known.clone().any(|(sum, _)| sum > 0));
        count * 2 > figures.len() && above_zero && known.all(|(sum, figure)| sum == figure)
    }
}

/// The sums of a table so far.
#[derive(Debug, Default)]
pub(super) struct Sums {
    all: Sum,
    /// Since the last row that was a sum: tables have one for each district.
    part: Sum,
}

impl Sums {
    /// Takes a protocol.
    pub(super) fn add(&mut self, figures: &[Option<u64>]) {
        self.all.add(figures);
        self.part.add(figures);
    }

    /// Whether a row is the sum of several others. Two stations may well have the same figures.
    pub(super) fn several(&self, figures: &[Option<u64>]) -> bool {
        [&self.part, &self.all].into_iter().any(|sum| sum.rows > 1 && sum.is(figures))
    }

    /// Starts a new group of rows, below a total or a subheading.
    pub(super) fn start_group(&mut self) {
        self.part = Sum::default();
    }
}
