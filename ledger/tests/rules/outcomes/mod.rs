//! When the protocols in force name an outcome.

pub(crate) mod advisory;
pub(crate) mod certain;
pub(crate) mod majority;
pub(crate) mod parallel;
pub(crate) mod sizes;
