//! Former names of public items, kept so that programs written against earlier versions still compile.
//!
//! Everything here is hidden from the documentation. New code should use the names that these forward to.

use crate::World;
use crate::copy::Copy;
use tamga_ledger::judge::NewLeaf;

pub(crate) mod founding {
    pub use crate::founding::ElectionSettings as Founding;
}

pub(crate) mod root {
    #[cfg(feature = "shelved")]
    pub use crate::disk_index as shelved;
    pub use crate::founding::ElectionSettings as Founding;
    pub use crate::{election_1 as election, election_1_of as election_of};
}

impl Copy {
    #[doc(hidden)]
    pub fn of(leaves: &[NewLeaf]) -> Self {
        Self::from_leaves(leaves)
    }
}

impl World {
    #[doc(hidden)]
    pub fn new() -> Self {
        Self::new_1()
    }

    #[doc(hidden)]
    pub fn open() -> Self {
        Self::open_1()
    }

    #[doc(hidden)]
    pub fn with_organisations(organisations: u32) -> Self {
        Self::with_organisations_1(organisations)
    }

    #[doc(hidden)]
    pub fn of(organisations: u32) -> Self {
        Self::with_organisations_1(organisations)
    }
}
