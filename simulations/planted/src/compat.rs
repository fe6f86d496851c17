//! Old names of renamed items, which keep existing programs compiling.

use crate::set::Set;

pub(crate) mod root {
    #[doc(hidden)]
    pub use crate::set::PlantedCopy as Planted;
}

impl Set {
    #[must_use]
    #[doc(hidden)]
    pub fn of(seed: &str) -> Self {
        Self::from_seed(seed)
    }

    #[must_use]
    #[doc(hidden)]
    pub fn words(&self) -> String {
        self.readme()
    }
}
