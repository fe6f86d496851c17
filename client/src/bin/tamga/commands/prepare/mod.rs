//! Commands that prepare an election: its definition, the founding ceremony, and the participants' keys.

pub(super) mod ceremony;
pub(super) mod election;
pub(super) mod key;
pub(super) mod key_args;
