//! Sends signals to one child process, and only to that process id.

use crate::rehearsal::Rehearsal;
use rustix::process::{Pid, Signal, kill_process};

/// Sends a signal to a child process. Panics if `pid` is `None`, which means that the child has exited.
pub(crate) fn send_to_process(pid: Option<u32>, signal: Signal) {
    let pid = pid.and_then(|pid| Pid::from_raw(i32::try_from(pid).ok()?));
    kill_process(pid.unwrap(), signal).unwrap();
}

/// Pauses a node. Its sockets stay open, but it does not answer.
///
/// # Panics
/// If the node is not running.
pub fn pause(rehearsal: &Rehearsal, node: u32) {
    send_to_process(rehearsal.node(node).pid(), Signal::STOP);
}

/// Resumes a paused node, which continues as if no time had passed.
///
/// # Panics
/// If the node is not running.
pub fn resume(rehearsal: &Rehearsal, node: u32) {
    send_to_process(rehearsal.node(node).pid(), Signal::CONT);
}
