//! The tests of the verifier, in one program so that they are linked only once.

#![allow(clippy::unwrap_used, clippy::disallowed_fields, reason = "test code")]

mod anomalies;
mod audit;
mod court;
mod entry_index;
mod evidence;
mod follower;
mod https;
mod log;
mod monitor;
mod prelude;
mod tampering;
