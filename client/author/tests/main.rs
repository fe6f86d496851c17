//! The tests of the record builders, in one program so that they are linked only once.

#![allow(clippy::unwrap_used, reason = "test code")]

mod definition_errors;
mod election;
mod prelude;
mod share_holders;
