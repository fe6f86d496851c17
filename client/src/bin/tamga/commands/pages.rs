//! Generates man pages and shell completions from the argument definitions, for packaging.

use super::args::Arguments;
use crate::support::error::{CliResult, library_error};
use clap::CommandFactory as _;
use clap_complete::Shell;
use std::path::Path;

pub(crate) fn run(folder: &Path) -> CliResult {
    std::fs::create_dir_all(folder).map_err(library_error)?;
    let mut command = Arguments::command();
    for shell in [Shell::Bash, Shell::Zsh, Shell::Fish] {
        clap_complete::generate_to(shell, &mut command, "tamga", folder).map_err(library_error)?;
    }
    clap_mangen::generate_to(command, folder).map_err(library_error)
}
