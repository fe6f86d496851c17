//! Asks for confirmation before an irreversible action. Scripts pass `--yes` instead.

use super::error::{CliResult, library_error, usage_error};
use super::session::{Question, Session};

/// The accepted ways to answer "yes", in all three languages.
const YES: [&str; 6] = ["yes", "y", "да", "ооба", "oba", "ooba"];

/// Succeeds if the user confirms. `what` is a sentence describing the irreversible effect.
pub(crate) fn confirm(yes: bool, what: &str, session: &Session) -> CliResult {
    if yes {
        return Ok(());
    }
    let answer = session.ask(&Question::Confirm { effect: what.to_owned() }).map_err(library_error)?;
    if YES.contains(&answer.trim().to_lowercase().as_str()) {
        return Ok(());
    }
    Err(usage_error!("cli.not_confirmed", "nothing was done: {what}. To proceed anyway, pass --yes", what))
}
