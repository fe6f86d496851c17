//! The limits that keep one party from using up the room that others need.

pub(crate) mod authors;
pub(crate) mod lists;
