//! Old names of renamed items, which keep existing programs compiling.

pub(crate) mod attack {
    #[doc(hidden)]
    pub use crate::attack::AdmittedVoter as Identified;
    #[doc(hidden)]
    pub use crate::attack::AttackerKnowledge as Seen;
    #[doc(hidden)]
    pub use crate::attack::ExposedBallots as Opened;
    #[doc(hidden)]
    pub use crate::attack::NamedPerson as Named;
    #[doc(hidden)]
    pub use crate::attack::name_people as named;
    #[doc(hidden)]
    pub use crate::attack::open_cells as opened;
}
