//! Generates man pages and shell completions from the argument definitions, for packaging.

use std::path::Path;

use clap::CommandFactory as _;
use clap_complete::Shell;

use crate::arguments::Arguments;
use crate::{FAILED, Failure, failure};

pub(crate) fn write(folder: &Path) -> Result<(), Failure> {
    let failed = |error: std::io::Error| failure(FAILED)(&error);
    std::fs::create_dir_all(folder).map_err(failed)?;
    let mut command = Arguments::command();
    for shell in [Shell::Bash, Shell::Zsh, Shell::Fish] {
        clap_complete::generate_to(shell, &mut command, "tamga-node", folder).map_err(failed)?;
    }
    clap_mangen::generate_to(command, folder).map_err(failed)
}
