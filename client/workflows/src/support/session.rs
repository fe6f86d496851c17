//! The context in which workflows run. It passes their reports, progress and questions to a terminal or a page.

use super::source_log::SourceLog;
use crate::Progress;
use serde::Serialize;
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tamga_platform::disk::{Disk, OsDisk};
use tamga_verify::report::HtmlReport;
use tamga_words::Language;
use zeroize::Zeroizing;

/// How long sources wait for a new ledger's first checkpoint, unless the user says otherwise.
const FIRST_CHECKPOINT_WAIT: Duration = Duration::from_secs(60);

/// Something that a workflow needs from its user. Without an answer, the workflow fails.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Question {
    /// Whether to continue despite an effect that cannot be undone. The answer is "yes" in any language.
    Confirm { effect: String },
    /// The genesis digest that the other organisations read aloud.
    GenesisDigest,
    /// The number of voters that an amendment removes.
    Removals,
    /// A voter's personal number, which must not appear in a command line.
    PersonalNumber,
    /// A table's sheet, one of its columns, or a column's role.
    Table { prompt: String },
}

/// The side of a workflow that faces its user.
pub trait Frontend: Send + Sync {
    /// Shows the result, or a part of it.
    fn show_report(&self, text: &str);

    /// Returns whether the user gets reports for printing without naming a file for them.
    fn takes_pages(&self) -> bool {
        false
    }

    /// Shows the result as a report for printing.
    fn show_page(&self, _page: HtmlReport) {}

    /// Shows a warning or a status message.
    fn show_notice(&self, text: &str);

    /// Says that one of a ledger's servers has a problem, which the workflow gets around if it can.
    fn show_server_problem(&self, text: &str) {
        self.show_notice(text);
    }

    /// Starts showing the progress of a long task.
    fn show_progress(&self, label: &'static str) -> ProgressBar;

    /// Returns whether a person, as opposed to a script, receives the questions.
    fn is_interactive(&self) -> bool;

    /// Returns the answer to a question, or an empty text if there is none.
    fn ask(&self, question: &Question, language: Language) -> io::Result<Zeroizing<String>>;
}

/// A change in a task's progress.
#[derive(Debug, Clone, Copy)]
pub enum ProgressEvent {
    Length(u64),
    Position(u64),
    Increase(u64),
    Finished,
}

/// Passes a task's progress to a [`Frontend`].
#[derive(Clone)]
pub struct ProgressBar(Arc<dyn Fn(ProgressEvent) + Send + Sync>);

impl ProgressBar {
    pub fn new(show: impl Fn(ProgressEvent) + Send + Sync + 'static) -> Self {
        Self(Arc::new(show))
    }

    pub fn hidden() -> Self {
        Self::new(drop)
    }

    /// Shows the progress that `task` reports, until it returns.
    pub fn run<T>(self, task: impl FnOnce(Progress<'_>) -> T) -> T {
        let outcome = task(&|done, all| advance(&self, done, all));
        self.finish_and_clear();
        outcome
    }

    pub fn set_length(&self, length: u64) {
        (self.0)(ProgressEvent::Length(length));
    }

    pub fn inc(&self, steps: u64) {
        (self.0)(ProgressEvent::Increase(steps));
    }

    pub fn finish_and_clear(&self) {
        (self.0)(ProgressEvent::Finished);
    }
}

/// Everything that one user's workflows share: the disk, what they have learned about their sources, and the
/// [`Frontend`] that gets their results in the chosen format and language. Nothing of this outlives the session.
#[derive(Clone)]
pub struct Session {
    disk: Arc<dyn Disk>,
    json: bool,
    is_verbose: bool,
    language: Language,
    frontend: Arc<dyn Frontend>,
    pub(super) first_checkpoint_wait: Duration,
    pub(super) sources: Arc<SourceLog>,
}

#[derive(Serialize)]
struct JsonEnvelope<'a, T> {
    command: &'a str,
    /// The command's outcome, such as `verified`, `refuted` or `unchecked`.
    outcome: &'a str,
    #[serde(flatten)]
    content: T,
}

impl Session {
    pub fn new(json: bool, language: Language, frontend: Arc<dyn Frontend>) -> Self {
        Self {
            disk: Arc::new(OsDisk),
            json,
            is_verbose: false,
            language,
            frontend,
            first_checkpoint_wait: FIRST_CHECKPOINT_WAIT,
            sources: Arc::default(),
        }
    }

    /// Returns the same session with another frontend.
    #[must_use]
    pub fn with_frontend(&self, frontend: Arc<dyn Frontend>) -> Self {
        Self { frontend, ..self.clone() }
    }

    /// Sets how long sources wait for a new ledger's first checkpoint.
    #[must_use]
    pub fn with_wait(self, first_checkpoint_wait: Duration) -> Self {
        Self { first_checkpoint_wait, ..self }
    }

    /// Sets whether reports include the details that most readers do not need.
    #[must_use]
    pub fn with_details(self, is_verbose: bool) -> Self {
        Self { is_verbose, ..self }
    }

    pub const fn disk(&self) -> &Arc<dyn Disk> {
        &self.disk
    }

    pub(super) fn frontend(&self) -> &dyn Frontend {
        &*self.frontend
    }

    pub const fn is_verbose(&self) -> bool {
        self.is_verbose
    }

    /// Returns a session for background reading, which shows no progress.
    pub fn without_progress(&self) -> Self {
        Self { json: true, ..self.clone() }
    }

    pub(crate) fn is_interactive(&self) -> bool {
        self.frontend.is_interactive()
    }

    pub(crate) fn ask(&self, question: &Question) -> io::Result<Zeroizing<String>> {
        self.frontend.ask(question, self.language)
    }

    /// Returns the language of human-readable output.
    pub const fn language(&self) -> Language {
        self.language
    }

    pub const fn is_json(&self) -> bool {
        self.json
    }

    /// Prints part of the output immediately, while the rest is still being computed. Does nothing with `--json`,
    /// because JSON is printed all at once at the end.
    pub fn print_early(&self, text: &str) {
        if !self.json {
            self.frontend.show_report(text);
        }
    }

    /// Prints a status message, such as what the command is waiting for. It goes to standard error, so that standard
    /// output holds exactly one document with `--json`.
    pub fn print_notice(&self, text: &str) {
        self.frontend.show_notice(text);
    }

    pub(super) fn print_server_problem(&self, text: &str) {
        self.frontend.show_server_problem(text);
    }

    /// Prints a command's result with the outcome "verified".
    pub fn print_verified<T: Serialize>(&self, command: &str, content: &T, text: impl FnOnce() -> String) {
        self.print(command, "verified", content, text);
    }

    /// Prints a command's result with the given outcome, such as "verified" or "refuted".
    pub fn print<T: Serialize>(&self, command: &str, outcome: &str, content: &T, text: impl FnOnce() -> String) {
        let text = if self.json {
            let answer = JsonEnvelope { command, outcome, content };
            serde_json::to_string_pretty(&answer).unwrap_or_else(|error| format!("{{\"error\": \"{error}\"}}"))
        } else {
            text()
        };
        self.frontend.show_report(text.trim_end());
    }

    /// Creates a labelled progress bar. It is hidden with `--json`.
    pub fn progress(&self, doing: &'static str) -> ProgressBar {
        if self.json { ProgressBar::hidden() } else { self.frontend.show_progress(self.language.say(doing)) }
    }
}

/// Updates a progress bar to show that `done` of `all` steps are complete.
pub fn advance(bar: &ProgressBar, done: u64, all: u64) {
    bar.set_length(all);
    (bar.0)(ProgressEvent::Position(done));
}

/// Returns the headline for a command's result: "VERIFIED" if `holds` is true, and "REFUTED" otherwise.
pub const fn headline(holds: bool, language: Language) -> &'static str {
    if holds { language.say("VERIFIED") } else { language.say("REFUTED") }
}
