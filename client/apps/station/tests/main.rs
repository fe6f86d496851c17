//! The station's tests, in one program so that their shared code is compiled only once.

#![allow(clippy::unwrap_used, reason = "test code")]

#[path = "../../../tests/common/mod.rs"]
mod common;
#[path = "../../../device/tests/node/mod.rs"]
mod node;

mod prelude;
mod station;
