//! The ledger's tests by topic, in one program so that they are linked only once. The store, the vectors and later
//! rules versions have their own programs.
//!
//! To run one topic, use `cargo test -p tamga-ledger --test ledger tally`.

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
