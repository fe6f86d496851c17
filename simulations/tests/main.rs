//! The simulations' tests, in one program so that they are linked once and run side by side.

#![allow(clippy::unwrap_used, unreachable_pub, reason = "test code")]

mod definition;
mod dry_day;
mod outage;
mod president;
mod reconnect;
mod secrecy;
mod tour;
mod uploads;
