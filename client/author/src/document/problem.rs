//! Errors in a file, with their locations.

use serde::Serialize;
use std::fmt;

/// Maximum number of problems stored. Further ones are only counted.
pub(crate) const PROBLEMS_LISTED_MAX: usize = 1_000;

/// A location in a file.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct FileLocation {
    /// The file's name.
    pub file: String,
    /// The one-based line number.
    pub line: usize,
    /// The one-based column, in characters.
    pub column: usize,
}

impl FileLocation {
    /// Creates a problem at this location.
    #[must_use]
    pub fn problem(&self, what: &str) -> Problem {
        Problem { file: self.file.clone(), line: self.line, column: self.column, what: what.to_owned() }
    }
}

impl fmt::Display for FileLocation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}:{}", self.file, self.line, self.column)
    }
}

/// An error in a file.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Problem {
    /// The file's name.
    pub file: String,
    /// The one-based line number.
    pub line: usize,
    /// The one-based column, in characters.
    pub column: usize,
    /// A message that describes the error and how to fix it.
    pub what: String,
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}:{}: {}", self.file, self.line, self.column, self.what)
    }
}

/// The problems found in one or more files.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, thiserror::Error, tamga_message::ToMessage)]
#[error_code("election_file")]
#[error("{}", format_problems(.list, *.total))]
pub struct Problems {
    /// The first `PROBLEMS_LISTED_MAX` problems. They are in the order in which they were found, unless
    /// [`Problems::sorted`] has been called.
    pub list: Vec<Problem>,
    /// The total number of problems, including those not stored.
    pub total: u64,
}

impl Problems {
    /// Adds a problem.
    pub fn add(&mut self, problem: Problem) {
        self.total += 1;
        if self.list.len() < PROBLEMS_LISTED_MAX {
            self.list.push(problem);
        }
    }

    /// Adds the problems from another file.
    pub fn extend(&mut self, other: Self) {
        self.total += other.total;
        let remaining = PROBLEMS_LISTED_MAX.saturating_sub(self.list.len());
        self.list.extend(other.list.into_iter().take(remaining));
    }

    /// Returns whether there are no problems.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.total == 0
    }

    /// Sorts the problems by file, line and column.
    #[must_use]
    pub fn sorted(mut self) -> Self {
        self.list.sort();
        self
    }
}

fn format_problems(list: &[Problem], total: u64) -> String {
    let mut text = list.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n");
    if total > list.len() as u64 {
        text += &format!("\nand {} more", total - list.len() as u64);
    }
    text
}
