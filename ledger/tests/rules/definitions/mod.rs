//! The parts of an election's definition.

pub(crate) mod parts;
pub(crate) mod station_limits;
