//! The tools with which tests use programs and servers from outside. This crate knows nothing about Tamga's libraries.
//!
//! | module | provides |
//! |---|---|
//! | [`program`] | runs a program to its end, or keeps it running as a server |
//! | [`http`] | a minimal HTTP client, which shows what a third-party client would see |
//! | [`pages`] | a session that fills in a program's forms without a browser |
//! | [`files`] | lists, reads, copies and damages files |
//! | [`mod@snapshot`] | compares the wording of a test's output with a reviewed file |
//! | [`random`] | repeatable random numbers |
//! | [`wait`] | waits for conditions, so that no test sleeps and hopes that something has happened |
//!
//! Only tests call this crate, so its functions panic when they do not find what they expect.

#![allow(clippy::unwrap_used, clippy::missing_panics_doc, reason = "test code: a panic is how a test fails")]

pub mod files;
pub mod http;
pub mod pages;
pub mod program;
pub mod random;
pub mod snapshot;
pub mod wait;

pub use insta;
