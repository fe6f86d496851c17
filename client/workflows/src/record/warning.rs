//! Prints the warnings that come with a draft.

use crate::support::output::Output;
use tamga_words::say;

/// Prints a warning to standard error, so that it also appears with `--json`.
pub(super) fn print_warning(warning: &str, output: &Output) {
    output.print_notice(&format!("tamga: {}", say!(output.language(), "WARNING: {warning}", warning)));
}
