//! The tests of devices, in one program so that their shared code is compiled only once.

#![allow(clippy::unwrap_used, reason = "test code")]

mod client;
mod crash;
mod filer;
mod node;
mod spool;
