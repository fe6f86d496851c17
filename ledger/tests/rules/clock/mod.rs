//! The ledger's time, when a clock is wrong or an entry is backdated.

pub(crate) mod backdated;
pub(crate) mod corrections;
pub(crate) mod wrong;
