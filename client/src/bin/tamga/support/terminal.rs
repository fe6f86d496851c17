//! Shows workflows in a terminal: reports on standard output, and everything else on standard error.

use indicatif::ProgressStyle;
use std::io::{self, IsTerminal as _, Write as _};
use std::sync::{Arc, Mutex, PoisonError};
use tamga_words::Language;
use tamga_workflows::support::session::{Frontend, ProgressBar, ProgressEvent, Question, Session};
use zeroize::Zeroizing;

/// A task with fewer steps than this is over too soon to need lines of progress.
const LOGGED_STEPS_MIN: u64 = 200;

struct Terminal {
    /// Whether progress is written as lines if standard error is not a terminal.
    logs_progress: bool,
}

pub(crate) fn open_terminal(json: bool, language: Language) -> Session {
    Session::new(json, language, Arc::new(Terminal { logs_progress: false }))
}

/// Returns an output that also shows progress in a log or a pipe, for a service that takes long to start.
pub(crate) fn with_progress_lines(session: &Session) -> Session {
    session.with_frontend(Arc::new(Terminal { logs_progress: true }))
}

/// Passes a line to `print` for each tenth of a long task.
fn log_progress(label: &'static str, print: impl Fn(String) + Send + Sync + 'static) -> ProgressBar {
    let state = Mutex::new((0_u64, 0_u64));
    ProgressBar::new(move |event| {
        let (done, all) = &mut *state.lock().unwrap_or_else(PoisonError::into_inner);
        let before = *done;
        match event {
            ProgressEvent::Length(length) => *all = length,
            ProgressEvent::Position(position) => *done = position,
            ProgressEvent::Increase(steps) => *done += steps,
            ProgressEvent::Finished => {}
        }
        if *all >= LOGGED_STEPS_MIN && *done / (*all / 10) > before / (*all / 10) {
            print(format!("{label} {done}/{all}"));
        }
    })
}

impl Frontend for Terminal {
    fn show_report(&self, text: &str) {
        // Ignore a closed pipe: it does not affect the outcome.
        let _ = writeln!(io::stdout(), "{text}");
    }

    fn show_notice(&self, text: &str) {
        let _ = writeln!(io::stderr(), "{text}");
    }

    fn show_progress(&self, label: &'static str) -> ProgressBar {
        if !io::stderr().is_terminal() {
            let print = |line| drop(writeln!(io::stderr(), "{line}"));
            return if self.logs_progress { log_progress(label, print) } else { ProgressBar::hidden() };
        }
        let bar = indicatif::ProgressBar::new(0);
        if let Ok(style) = ProgressStyle::with_template("{msg} {wide_bar} {human_pos}/{human_len} {per_sec} {eta}") {
            bar.set_style(style);
        }
        bar.set_message(label);
        ProgressBar::new(move |event| match event {
            ProgressEvent::Length(length) => bar.set_length(length),
            ProgressEvent::Position(position) => bar.set_position(position),
            ProgressEvent::Increase(steps) => bar.inc(steps),
            ProgressEvent::Finished => bar.finish_and_clear(),
        })
    }

    fn is_interactive(&self) -> bool {
        io::stdin().is_terminal()
    }

    fn ask(&self, question: &Question, language: Language) -> io::Result<Zeroizing<String>> {
        let mut line = Zeroizing::new(String::new());
        match question {
            // Scripts pipe the number in.
            Question::PersonalNumber => {}
            Question::GenesisDigest => {
                eprint!("{} ", language.say("To sign, type the digest that the others read aloud:"))
            }
            _ if !self.is_interactive() => return Ok(line),
            Question::Confirm { effect } => {
                eprint!("{effect}. {} ", language.say("This cannot be undone. Continue? (yes / no)"))
            }
            Question::Table { prompt } => eprint!("{prompt}: "),
            Question::Removals => eprint!("{} ", language.say("To continue, type the number of voters to be removed:")),
        }
        io::stdin().read_line(&mut line)?;
        Ok(line)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_long_task_is_logged_and_only_once_for_each_tenth() {
        let log = |all: u64| {
            let (sender, lines) = std::sync::mpsc::channel();
            let bar = log_progress("submitting", move |line| sender.send(line).unwrap());
            bar.run(|progress| (1..=all).for_each(|done| progress(done, all)));
            lines.try_iter().collect::<Vec<_>>()
        };
        assert_eq!(log(1_000), (1..=10).map(|tenth| format!("submitting {tenth}00/1000")).collect::<Vec<_>>());
        assert!(log(12).is_empty());
    }
}
