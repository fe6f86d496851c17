//! The roll, and the admission of voters.

pub(crate) mod late;
pub(crate) mod recovery;
pub(crate) mod rolls;
pub(crate) mod table;
pub(crate) mod visitors;
