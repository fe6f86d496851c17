//! The Tamga ledger: what a verifier, an auditor and a node must agree on to the last bit.
//!
//! What a public verifier needs lives in the crate [`tamga_proof`]. Its modules are named here too, so that programs that
//! judge, store or audit need one crate:
//!
//! | from `tamga-proof` | what they decide |
//! |---|---|
//! | [`codec`], [`ids`], [`sign`], [`record`], [`entry`], [`verdict`] | canonical CBOR, signed records, what a leaf is |
//! | [`tree`], [`note`], [`policy`] | two hash trees, checkpoints, who must cosign |
//! | [`nodes`], [`trust`], [`receipt`], [`history`], [`promise`] | which nodes there are, what readers verify, who must cosign when |
//!
//! What is only here, in the order in which to read it. A module uses those above it:
//!
//! | layer | modules | what they decide |
//! |---|---|---|
//! | records | [`commitment`], [`forms`], `together`, [`submission`] | hidden counts, relations of forms, which bytes are authentic |
//! | rules | [`rules`] with [`kinds`], [`state`], [`balance`], [`tally`], [`time`], [`judge`] | the kinds of records, the verdict on every record, the results |
//! | messages | [`batch`], [`inquiry`], [`reservation`] | what nodes send each other, and what devices ask them |
//! | whole ledgers | [`store`], [`state_cache`], [`shelf`], [`audit`] | files on disk, the judging state in files, re-deriving everything |
//! | files for a court | [`court`], [`evidence`] | what a unit's records prove; who signed what must not have been signed |
//!
//! Architecture invariants: no async, no sockets, no clock, no randomness; the only I/O is [`store`] and [`shelf`], through
//! [`tamga_platform::disk::Disk`]. Everything that decides is a total, deterministic function of its arguments: no floats,
//! no iteration over hash maps, no time zones, no Unicode tables.

pub mod audit;
pub mod balance;
pub mod batch;
pub mod commitment;
pub mod court;
pub mod evidence;
pub mod forms;
pub mod inquiry;
pub mod judge;
pub mod kinds;
pub mod reservation;
pub mod rules;
pub mod shelf;
pub mod state;
pub mod state_cache;
pub mod store;
pub mod submission;
pub mod tally;
pub mod time;
mod together;

pub use rules::{definition, summary};
/// The former name of [`state_cache`].
pub use state_cache as saved;
pub use tamga_proof::{
    codec, entry, history, ids, nodes, policy, promise, receipt, record, sign, tree, trust, verdict,
};

/// Signed notes and checkpoints. They live in [`tamga_proof::note`] and [`tamga_proof::checkpoint`].
pub mod note {
    #[doc(hidden)]
    pub use tamga_proof::checkpoint::CosignatureCheck as Standing;
    pub use tamga_proof::checkpoint::*;
    pub use tamga_proof::note::*;
}
