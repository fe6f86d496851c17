//! Damaged and unusual tables of every kind: each gives the right result, or an error that names the cause.

#![allow(clippy::unwrap_used, reason = "a test")]

mod corrections;
mod damage;
mod encodings;
mod layouts;
mod members;
mod options;
mod results;
mod windows;

/// Runs the program, and returns its exit code and everything it printed.
fn tamga(arguments: &[&str]) -> (i32, String) {
    let output = crate::cards::program().args(arguments).run_blocking();
    (output.code, output.text())
}
