//! `tamga record draft`, with one module for each family of records. The modules read files and print warnings; the
//! rules that a library user would also need are in [`tamga_client::drafting`].

pub(crate) mod counts;
pub(super) mod day;
pub(super) mod governance;
pub(super) mod holders;
pub(crate) mod keys;
pub(super) mod legal;
pub(crate) mod proofs;
pub(crate) mod protocol;
mod schedule;
mod seal;
mod territory;
