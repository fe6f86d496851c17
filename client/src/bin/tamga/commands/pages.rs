//! Generates man pages and shell completions from the argument definitions, for packaging.

use crate::args::Arguments;
use crate::failure::{Done, failed};
use clap::CommandFactory as _;
use clap_complete::Shell;
use std::path::Path;

pub(crate) fn write(folder: &Path) -> Done {
    std::fs::create_dir_all(folder).map_err(failed)?;
    let mut command = Arguments::command();
    for shell in [Shell::Bash, Shell::Zsh, Shell::Fish] {
        clap_complete::generate_to(shell, &mut command, "tamga", folder).map_err(failed)?;
    }
    clap_mangen::generate_to(command, folder).map_err(failed)
}
