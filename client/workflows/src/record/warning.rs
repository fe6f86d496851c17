//! Prints the warnings that come with a draft.

use crate::support::session::Session;
use tamga_words::say;

/// Prints a warning to standard error, so that it also appears with `--json`.
pub(super) fn print_warning(warning: &str, session: &Session) {
    session.print_notice(&format!("tamga: {}", say!(session.language(), "WARNING: {warning}", warning)));
}
