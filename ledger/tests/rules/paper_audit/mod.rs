//! The paper audit's plan, dice and counts.

pub(crate) mod dice;
pub(crate) mod pile_counts;
pub(crate) mod refutation;
