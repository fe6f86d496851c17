//! Runs one of this program's commands in the background, on behalf of the start page.

use super::report::Report;
use std::ffi::OsString;
use std::io;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};
use tamga_platform::disk::{Disk as _, OsDisk};
use tamga_words::Language;

/// The largest report that is kept. Without its report, a result is shown as text.
const REPORT_BYTES_MAX: u64 = 64 << 20;

/// The commands that the start page offers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum JobKind {
    Verify,
    Audit,
    Station,
    Practice,
    Office,
}

impl JobKind {
    /// Returns whether the command serves pages of its own, and so runs until it is stopped.
    pub(super) const fn is_server(self) -> bool {
        matches!(self, Self::Station | Self::Practice | Self::Office)
    }
}

/// The exit code and the output of a command that has ended.
#[derive(Debug)]
pub(super) struct JobResult {
    /// The command's exit code, or `None` if it was killed or could not be started.
    pub(super) exit_code: Option<i32>,
    pub(super) text: String,
    /// The report that the command wrote with `--html`, if it got that far.
    pub(super) report: Option<Report>,
}

/// A command that is running or has ended.
#[derive(Debug)]
pub(super) struct Job {
    pub(super) kind: JobKind,
    started: Instant,
    result: OnceLock<JobResult>,
}

impl Job {
    /// Starts the command with `arguments`. The files `upload` and `report`, if any, are removed when it ends.
    pub(super) fn spawn(
        kind: JobKind,
        language: Language,
        arguments: Vec<OsString>,
        upload: Option<PathBuf>,
        report: Option<PathBuf>,
    ) -> Arc<Self> {
        let job = Arc::new(Self { kind, started: Instant::now(), result: OnceLock::new() });
        let running = Arc::clone(&job);
        std::thread::spawn(move || {
            let (exit_code, text) = run_command(kind, language, &arguments)
                .unwrap_or_else(|error| (None, language.translate_error(&error)));
            let page = report.as_ref().and_then(|path| OsDisk.read(path, REPORT_BYTES_MAX).ok());
            for path in [upload, report].into_iter().flatten() {
                let _ = OsDisk.remove(&path);
            }
            running.result.get_or_init(|| JobResult { exit_code, text, report: page.and_then(Report::from_bytes) });
        });
        job
    }

    /// Returns `None` while the command is running.
    pub(super) fn result(&self) -> Option<&JobResult> {
        self.result.get()
    }

    pub(super) fn elapsed(&self) -> Duration {
        self.started.elapsed()
    }
}

/// Runs a command, and returns its exit code and its output.
fn run_command(kind: JobKind, language: Language, arguments: &[OsString]) -> io::Result<(Option<i32>, String)> {
    let mut command = Command::new(std::env::current_exe()?);
    command.args(["--lang", language.select("ky", "ru", "en")]).args(arguments).stdin(Stdio::null());
    if kind.is_server() {
        // A server runs all day, and the user may need the address that it prints.
        command.stdout(Stdio::inherit());
    }
    let output = command.output()?;
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    Ok((output.status.code(), text))
}
