//! `tamga record draft`, with one module for each family of records. The modules read files and print warnings; the
//! rules that a library user would also need are in [`tamga_author::drafting`].

mod act_review;
mod confirmations;
pub mod counts;
pub mod day;
mod endorsement;
pub mod governance;
pub mod holders;
pub mod keys;
pub mod legal;
pub mod proofs;
pub mod protocol;
mod schedule;
mod seal;
pub mod statements;
mod territory;
