//! Asks for confirmation before an irreversible action. Scripts pass `--yes` instead.

use super::error::{CliResult, library_error, usage_error};
use std::io::{self, BufRead as _, IsTerminal as _};
use tamga_words::Language;

/// The accepted ways to answer "yes", in all three languages.
const YES: [&str; 6] = ["yes", "y", "да", "ооба", "oba", "ooba"];

/// Succeeds if the user confirms. `what` is a sentence describing the irreversible effect.
pub(crate) fn confirm(yes: bool, what: &str, language: Language) -> CliResult {
    if yes {
        return Ok(());
    }
    if io::stdin().is_terminal() {
        let question = language.say("This cannot be undone. Continue? (yes / no)");
        eprint!("{what}. {question} ");
        let mut line = String::new();
        io::stdin().lock().read_line(&mut line).map_err(library_error)?;
        if YES.contains(&line.trim().to_lowercase().as_str()) {
            return Ok(());
        }
    }
    Err(usage_error!("cli.not_confirmed", "nothing was done: {what}. To proceed anyway, pass --yes", what))
}
