//! The tests of the workflows, in one program so that they are linked only once.

#![allow(clippy::unwrap_used, reason = "test code")]

mod names;
mod night;
mod ruin;
mod uncounted_stations;
