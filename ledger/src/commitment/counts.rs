//! The vote counts that are committed to.

/// Maximum number of positions on a constituency's ballot, including "against all".
pub const POSITIONS_MAX: usize = 64;
/// The maximum value of a vote count. It is far larger than any electorate.
pub const COUNT_MAX: u64 = 1 << 32;

/// An error from creating or adding counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("counts")]
pub enum CountsError {
    /// There are more than [`POSITIONS_MAX`] ballot positions.
    #[error("{0} positions; at most 64 can be committed to")]
    TooManyPositions(usize),
    /// A count exceeds [`COUNT_MAX`].
    #[error("the count {count} of position {position} is above the limit of 2^32")]
    TooLarge {
        /// The zero-based ballot position of the count that is too large.
        position: usize,
        /// The count that exceeds the limit.
        count: u64,
    },
    /// The two lists of counts have different lengths, so they belong to different constituencies.
    #[error("counts of {left} and of {right} positions cannot be added")]
    DifferentPositions {
        /// The number of ballot positions in the left operand of the addition.
        left: usize,
        /// The number of ballot positions in the right operand of the addition.
        right: usize,
    },
}

/// Vote counts, indexed by position on the ballot. Callers must check that the length matches the constituency's
/// ballot. A commitment does not guarantee this, because appending zero counts leaves the commitment unchanged.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Default)]
pub struct Counts(Vec<u64>);

impl Counts {
    /// Creates a list of vote counts, after checking the number of ballot positions and the size of each count.
    ///
    /// # Errors
    /// [`CountsError::TooManyPositions`] or [`CountsError::TooLarge`] if a limit is exceeded.
    pub fn new(counts: Vec<u64>) -> Result<Self, CountsError> {
        if counts.len() > POSITIONS_MAX {
            return Err(CountsError::TooManyPositions(counts.len()));
        }
        match counts.iter().enumerate().find(|(_, count)| **count > COUNT_MAX) {
            Some((position, count)) => Err(CountsError::TooLarge { position, count: *count }),
            None => Ok(Self(counts)),
        }
    }

    /// Creates counts that are zero at every position.
    ///
    /// # Errors
    /// [`CountsError::TooManyPositions`] if there are more than 64 positions.
    pub fn zero(positions: usize) -> Result<Self, CountsError> {
        if positions > POSITIONS_MAX {
            return Err(CountsError::TooManyPositions(positions));
        }
        Ok(Self(vec![0; positions]))
    }

    /// Returns the vote counts, by ballot position.
    #[must_use]
    pub fn as_slice(&self) -> &[u64] {
        &self.0
    }

    /// Whether every count is 0.
    #[must_use]
    pub fn is_zero(&self) -> bool {
        self.0.iter().all(|count| *count == 0)
    }

    /// Returns the sum of all counts. It is at most 64 · 2³², so it cannot overflow.
    #[must_use]
    pub fn total(&self) -> u64 {
        self.0.iter().sum()
    }

    /// Adds two vectors of counts, position by position.
    ///
    /// # Errors
    /// [`CountsError::DifferentPositions`] if the lengths differ, or [`CountsError::TooLarge`] if a sum exceeds the
    /// limit.
    pub fn add(&self, other: &Self) -> Result<Self, CountsError> {
        let left = self.0.len();
        let right = other.0.len();
        if left != right {
            return Err(CountsError::DifferentPositions { left, right });
        }
        Self::new(self.0.iter().zip(&other.0).map(|(one, two)| one + two).collect())
    }
}
