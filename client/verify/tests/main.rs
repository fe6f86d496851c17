//! The tests of the verifier, in one program so that they are linked only once.

#![allow(clippy::unwrap_used, reason = "test code")]

mod anomalies;
mod audit;
mod court;
mod entry_index;
mod evidence;
mod https;
mod monitor;
mod prelude;
mod tampering;
