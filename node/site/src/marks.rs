//! The site's use of the [marks](tamga_labels::marks) that say what each figure on a page is.

pub(super) use tamga_labels::marks::Whose;

use super::race::Race;

impl Race<'_> {
    /// Marks the figures of the count that this race displays.
    pub(super) fn whose(&self) -> String {
        Whose::Contest(self.constituency.number).and(Whose::Count { by_hand: self.by_hand })
    }
}
