//! Arguments of `tamga office`.

use clap::Args;
use std::path::PathBuf;
use tamga_workflows::support::args::BrowserArgs;

#[derive(Debug, Args)]
pub struct OfficeArgs {
    /// The folder for this machine's keys and files, in both rounds. Default: `office` in the user's settings folder.
    #[arg(long, value_name = "DIR")]
    pub(crate) folder: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) browser: BrowserArgs,
}
