//! Commands that prepare an election: its definition, the founding ceremony, and the participants' keys.

pub mod ceremony;
pub mod election;
pub mod key;
pub mod key_options;
pub mod organisation_keys;
