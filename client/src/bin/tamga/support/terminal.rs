//! Shows workflows in a terminal: reports on standard output, and everything else on standard error.

use indicatif::ProgressStyle;
use std::io::{self, IsTerminal as _, Write as _};
use std::sync::Arc;
use tamga_words::Language;
use tamga_workflows::support::output::{Frontend, Output, ProgressBar, ProgressEvent, Question};
use zeroize::Zeroizing;

struct Terminal;

pub(crate) fn open_terminal(json: bool, language: Language) -> Output {
    Output::new(json, language, Arc::new(Terminal))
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
            return ProgressBar::hidden();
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
