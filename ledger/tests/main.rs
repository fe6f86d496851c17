//! The ledger's tests by topic, in one program: it is linked once. Stores, vectors and version 2 of the rules have their own.
//!
//! One topic: `cargo test -p tamga-ledger --test ledger tally`.

mod audit;
mod batch_verify;
mod commitment;
mod custody;
mod drafting;
mod epochs;
mod evidence;
mod forms;
mod governance;
mod hidden;
mod inquiry;
mod legal;
mod papers;
mod refusals;
mod rules;
mod saved;
mod stations;
mod stories;
mod tally;
