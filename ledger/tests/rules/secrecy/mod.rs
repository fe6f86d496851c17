//! Hidden counts: what stays secret, and how totals are proven and opened.

pub(crate) mod cell_proofs;
pub(crate) mod court;
pub(crate) mod hidden_counts;
pub(crate) mod holders;
pub(crate) mod rejected_counts;
pub(crate) mod releases;
pub(crate) mod small_counts;
pub(crate) mod stubs;
pub(crate) mod totals;
pub(crate) mod unseen;
