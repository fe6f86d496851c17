//! Keeps one service running. It works inside the service's unit or, in a rehearsal, inside the office.

use serde::{Deserialize, Serialize};
use std::fs::{self, File};
use std::path::PathBuf;
use std::time::{Duration, Instant};
use tamga_words::Language;
use tamga_workflows::support::error::describe_failure;
use tamga_workflows::support::programs::{Process, ProcessState, Program, Readiness};

/// The exit code of a node that must never run again under its id.
pub(in crate::office) const NODE_LOST: i32 = 3;
const RESTART_AFTER: Duration = Duration::from_secs(3);
/// The size at which a log replaces `NAME.old`.
const LOG_BYTES_MAX: u64 = 64 << 20;

/// Everything that is needed to start a service.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Order {
    /// Distinguishes this order from an earlier one, whose passphrases may have differed.
    pub(super) id: String,
    pub(super) program: Program,
    pub(super) needs_passphrases: bool,
    pub(super) readiness: Readiness,
    pub(super) log: PathBuf,
    /// Identifies the service's settings, so that a change can be noticed.
    pub(super) inputs: String,
}

pub(super) struct Keeper {
    pub(super) order: Order,
    process: Option<Process>,
    state: ProcessState,
    start_at: Instant,
}

impl Keeper {
    pub(super) fn new(order: Order) -> Self {
        Self { order, process: None, state: ProcessState::Starting, start_at: Instant::now() }
    }

    /// Starts the service if that is due, and returns its state. Call this regularly.
    pub(super) fn advance(&mut self) -> ProcessState {
        let stays_down = match self.state {
            ProcessState::Ended { code: Some(code), .. } => self.order.program.must_stay_down(code),
            _ => false,
        };
        if self.process.is_none() && (stays_down || Instant::now() < self.start_at) {
            return self.state.clone();
        }
        self.rotate_log();
        let Order { program, log, readiness, .. } = &self.order;
        self.state = match self.process.take().map_or_else(|| program.spawn(log, *readiness), Ok) {
            Ok(process) => self.process.insert(process).check(),
            Err(failure) => ProcessState::Ended { code: None, reason: describe_failure(&failure, Language::En) },
        };
        if matches!(self.state, ProcessState::Ended { .. }) {
            self.process = None;
            self.start_at = Instant::now() + RESTART_AFTER;
        }
        self.state.clone()
    }

    /// Copies and empties a large log, which the service keeps open. On a full disk, the copy may be lost.
    fn rotate_log(&self) {
        let log = &self.order.log;
        if fs::metadata(log).is_ok_and(|metadata| metadata.len() > LOG_BYTES_MAX) {
            let _ = fs::copy(log, log.with_extension("old"));
            let _ = File::create(log);
        }
    }
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt as _;
    use tamga_workflows::support::programs::wait_until_ended;

    #[test]
    fn service_is_restarted_after_a_crash_but_not_with_a_rejected_passphrase_or_a_lost_id() {
        let folder = tempfile::tempdir().unwrap();
        for (name, passing, last) in [("tamga", 2, 4), ("tamga-node", 1, 2), ("tamga-node", 1, NODE_LOST)] {
            let folder = folder.path().join(last.to_string());
            fs::create_dir(&folder).unwrap();
            let lines = format!(
                "#!/bin/sh\nread -r line; echo $line $1 $2 $3 >&2; env | grep 'six words' >&2\n\
                 mkdir ran 2>&- && exit {passing}; exit {last}"
            );
            fs::write(folder.join(name), lines).unwrap();
            fs::set_permissions(folder.join(name), fs::Permissions::from_mode(0o700)).unwrap();
            let mut program = Program::new(name, "serve", Language::En).passphrase("six words");
            program.tamga = Some(folder.join("tamga"));
            program.folder = Some(folder.clone());
            let log = folder.join("log");
            let order = Order {
                id: String::new(),
                program,
                needs_passphrases: true,
                readiness: Readiness::Assumed,
                log: log.clone(),
                inputs: String::new(),
            };
            let mut keeper = Keeper::new(order);
            for code in [passing, last, last] {
                keeper.start_at = Instant::now();
                assert_eq!(wait_until_ended(|| keeper.advance()).0, Some(code));
            }
            assert_eq!(fs::read_to_string(log).unwrap(), "six words --lang en serve\n".repeat(2));
        }
    }
}
