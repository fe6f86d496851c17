//! A unit's day: its hours, its closing, its scanner and its mobile boxes.

pub(crate) mod boxes;
pub(crate) mod closing;
pub(crate) mod hours;
pub(crate) mod scanners;
