//! Tests of the ledger store: crash recovery, damage detection and reads.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails")]

mod crash;
mod damage;
mod enumerate;
mod prelude;
mod reading;
mod repair;
mod support;
