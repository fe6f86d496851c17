//! Prints results as text or as a single JSON object. Progress bars appear only on a terminal.

use indicatif::{ProgressBar, ProgressStyle};
use serde::Serialize;
use std::io::{IsTerminal as _, Write as _};
use tamga_words::Language;

/// Prints a command's results in the format and language that the user chose.
#[derive(Clone, Copy)]
pub(crate) struct Output {
    json: bool,
    language: Language,
}

#[derive(Serialize)]
struct JsonEnvelope<'a, T> {
    command: &'a str,
    /// The command's outcome, such as `verified`, `refuted` or `unchecked`.
    outcome: &'a str,
    #[serde(flatten)]
    content: T,
}

impl Output {
    pub(crate) const fn new(json: bool, language: Language) -> Self {
        Self { json, language }
    }

    /// Returns the language of human-readable output.
    pub(crate) const fn language(&self) -> Language {
        self.language
    }

    pub(crate) const fn is_json(&self) -> bool {
        self.json
    }

    /// Prints part of the output immediately, while the rest is still being computed. Does nothing with `--json`,
    /// because JSON is printed all at once at the end.
    pub(crate) fn print_early(&self, text: &str) {
        if !self.json {
            // Ignore a closed pipe: it does not affect the outcome.
            let _ = writeln!(std::io::stdout(), "{text}");
        }
    }

    /// Prints a status message, such as what the command is waiting for. It goes to standard error, so that standard
    /// output holds exactly one document with `--json`.
    pub(crate) fn print_notice(&self, text: &str) {
        let _ = writeln!(std::io::stderr(), "{text}");
    }

    /// Prints a command's result with the outcome "verified".
    pub(crate) fn print_verified<T: Serialize>(&self, command: &str, content: &T, text: impl FnOnce() -> String) {
        self.print(command, "verified", content, text);
    }

    /// Prints a command's result with the given outcome, such as "verified" or "refuted".
    pub(crate) fn print<T: Serialize>(&self, command: &str, outcome: &str, content: &T, text: impl FnOnce() -> String) {
        let text = if self.json {
            let answer = JsonEnvelope { command, outcome, content };
            serde_json::to_string_pretty(&answer).unwrap_or_else(|error| format!("{{\"error\": \"{error}\"}}"))
        } else {
            text()
        };
        // Ignore a closed pipe: it does not affect the outcome.
        let _ = writeln!(std::io::stdout(), "{}", text.trim_end());
    }

    /// Creates a labelled progress bar. It is hidden with `--json` or when standard error is not a terminal.
    pub(crate) fn progress(&self, doing: &'static str) -> ProgressBar {
        if self.json || !std::io::stderr().is_terminal() {
            return ProgressBar::hidden();
        }
        let bar = ProgressBar::new(0);
        let template = "{msg} {wide_bar} {human_pos}/{human_len} {per_sec} {eta}";
        if let Ok(style) = ProgressStyle::with_template(template) {
            bar.set_style(style);
        }
        bar.set_message(self.language.say(doing));
        bar
    }
}

/// Updates a progress bar to show that `done` of `all` steps are complete.
pub(crate) fn advance(bar: &ProgressBar, done: u64, all: u64) {
    bar.set_length(all);
    bar.set_position(done);
}

/// Returns the headline for a command's result: "VERIFIED" if `holds` is true, and "REFUTED" otherwise.
pub(crate) const fn headline(holds: bool, language: Language) -> &'static str {
    if holds { language.say("VERIFIED") } else { language.say("REFUTED") }
}
