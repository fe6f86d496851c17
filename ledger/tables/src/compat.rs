//! Former names of public items, kept so that programs written against earlier versions still compile.
//!
//! Everything here is hidden from the documentation. New code should use the names that these forward to.

use crate::read::{Marks, Row, Table, TableError};
use std::io::Read;

impl Marks {
    #[doc(hidden)]
    #[must_use]
    pub const fn said(thousands: Option<char>, decimal: Option<char>) -> Self {
        Self::with_separators(thousands, decimal)
    }
}

impl<R: Read> Table<R> {
    #[doc(hidden)]
    pub fn look(&mut self, look: impl FnMut(Row<'_>) -> bool) -> Result<(), TableError> {
        self.peek_rows(look)
    }
}
