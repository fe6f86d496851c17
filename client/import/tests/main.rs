//! The tests of the importers, in one program so that they are linked only once.

#![allow(clippy::unwrap_used, reason = "test code")]

mod copies;
mod counting;
mod lists;
mod prelude;
mod protocols;
mod rolls;
mod scanner_counts;
mod station_codes;
mod voters;
