//! Runs a check or a server in the background, on behalf of the start page.

use std::io;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};
use tamga_ledger::ids::ElectionId;
use tamga_platform::disk::{Disk as _, OsDisk};
use tamga_platform::entropy::{OsEntropy, random_bytes};
use tamga_platform::paths::cache_folder;
use tamga_verify::report::HtmlReport;
use tamga_web::FormData;
use tamga_words::Language;
use tamga_workflows::support::error::{CliResult, Failure, describe_failure, library_error};
use tamga_workflows::support::outcome::Outcome;
use tamga_workflows::support::pins::Pins;
use tamga_workflows::support::programs::{Program, Readiness, wait_until_ended};
use tamga_workflows::support::session::Session;
use tamga_workflows::tasks::Tasks;

/// The commands that the start page offers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum JobKind {
    Verify,
    Papers,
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
    /// The report for printing, if the check got that far.
    pub(super) report: Option<HtmlReport>,
}

/// A command that is running or has ended.
pub(super) struct Job {
    pub(super) kind: JobKind,
    /// The form that started the command, if the user can go back to it.
    pub(super) form: OnceLock<FormData>,
    started: Instant,
    result: OnceLock<JobResult>,
}

impl Job {
    /// Runs `work` on a thread of its own.
    pub(super) fn spawn(kind: JobKind, work: impl FnOnce() -> JobResult + Send + 'static) -> Arc<Self> {
        let job = Arc::new(Self { kind, form: OnceLock::new(), started: Instant::now(), result: OnceLock::new() });
        let running = Arc::clone(&job);
        std::thread::spawn(move || drop(running.result.set(work())));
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

pub(super) fn choose_temporary_path() -> io::Result<PathBuf> {
    let folder = cache_folder().unwrap_or_else(std::env::temp_dir);
    OsDisk.create_dir_all(&folder)?;
    Ok(folder.join(format!("start-{}", hex::encode(random_bytes::<8>(&OsEntropy)))))
}

/// Returns the election with this digest or pinned name.
pub(super) fn find_election(digest: &str) -> Result<ElectionId, Failure> {
    let pinned = Pins::read(&OsDisk).ok().and_then(|pins| Some(pins.get(digest)?.genesis));
    pinned.map_or_else(|| digest.parse(), Ok).map_err(library_error)
}

/// Runs a check of the election with this `digest` or pinned name.
pub(super) fn run_check(
    command: &str,
    source: String,
    digest: &str,
    language: Language,
    check: impl FnOnce(&Tasks<'_>) -> CliResult,
) -> JobResult {
    let run = |session: &Session| check(&Tasks::new(Some((source, find_election(digest)?)), "", session));
    let Outcome { result, report, page, notices, .. } = Outcome::collect(language, None, |session| {
        Ok(run(session).map_or_else(|failure| session.report_failure(command, failure), |()| ExitCode::SUCCESS))
    });
    let exit_code = result.ok().and_then(|exit| (0..=2_u8).find(|code| ExitCode::from(*code) == exit)).map(i32::from);
    let text = [report, notices.join("\n")].join("\n").trim().to_owned();
    JobResult { exit_code, text, report: page }
}

/// Runs a command that serves pages of its own, until it ends. It prints its address in this program's window.
pub(super) fn run_server(command: &str, language: Language) -> JobResult {
    let ended = choose_temporary_path().map_err(library_error).and_then(|log| {
        let mut process = Program::new("tamga", command, language).spawn(&log, Readiness::Assumed)?;
        let ended = wait_until_ended(|| process.check());
        let _ = OsDisk.remove(&log);
        Ok(ended)
    });
    let (exit_code, text) = ended.unwrap_or_else(|failure| (None, describe_failure(&failure, language)));
    JobResult { exit_code, text, report: None }
}
