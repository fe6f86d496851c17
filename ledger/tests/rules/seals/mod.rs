//! The stage seals, and what remains possible after them.

pub(crate) mod archive;
pub(crate) mod voting;
