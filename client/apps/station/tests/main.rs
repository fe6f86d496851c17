//! The station's tests, in one program so that their shared code is compiled only once.

#![allow(clippy::unwrap_used, reason = "test code")]

#[path = "../../../device/tests/node/mod.rs"]
mod node;

mod offline_evening;
mod prelude;
mod server;
mod station;
