//! Runs one of this program's commands in the background, on behalf of the start page.

use std::ffi::OsString;
use std::io;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};
use tamga_platform::disk::{Disk as _, OsDisk};
use tamga_words::Language;

/// The commands that the start page offers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum JobKind {
    Verify,
    Audit,
    Station,
}

/// The exit code and the output of a command that has ended.
#[derive(Debug)]
pub(super) struct JobResult {
    /// The command's exit code, or `None` if it was killed or could not be started.
    pub(super) exit_code: Option<i32>,
    pub(super) text: String,
}

/// A command that is running or has ended.
#[derive(Debug)]
pub(super) struct Job {
    pub(super) kind: JobKind,
    started: Instant,
    result: OnceLock<JobResult>,
}

impl Job {
    /// Starts the command with `arguments`. The file `upload`, if any, is removed when the command ends.
    pub(super) fn spawn(
        kind: JobKind,
        language: Language,
        arguments: Vec<OsString>,
        upload: Option<PathBuf>,
    ) -> Arc<Self> {
        let job = Arc::new(Self { kind, started: Instant::now(), result: OnceLock::new() });
        let running = Arc::clone(&job);
        std::thread::spawn(move || {
            let result = run_command(kind, language, &arguments)
                .unwrap_or_else(|error| JobResult { exit_code: None, text: language.translate_error(&error) });
            if let Some(path) = upload {
                let _ = OsDisk.remove(&path);
            }
            running.result.get_or_init(|| result);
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

fn run_command(kind: JobKind, language: Language, arguments: &[OsString]) -> io::Result<JobResult> {
    let mut command = Command::new(std::env::current_exe()?);
    command.args(["--lang", language.select("ky", "ru", "en")]).args(arguments).stdin(Stdio::null());
    if kind == JobKind::Station {
        // A station runs all day, and the user may need the address that it prints.
        command.stdout(Stdio::inherit());
    }
    let output = command.output()?;
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    Ok(JobResult { exit_code: output.status.code(), text })
}
