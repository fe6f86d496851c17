//! Arguments of `tamga practice`.

use clap::{Args, ValueEnum};
use std::path::PathBuf;

#[derive(Debug, Args)]
pub(crate) struct PracticeArgs {
    /// The election to practise. Default: the one in the folder, or else president.
    #[arg(long, value_enum)]
    pub(crate) election: Option<ElectionName>,
    /// The folder that keeps the practice election between runs. Default: "practice" in the user's settings folder.
    #[arg(long, value_name = "DIR")]
    pub(crate) folder: Option<PathBuf>,
    /// The port of the pages on this machine. Default: any free port.
    #[arg(long, value_name = "PORT", default_value_t = 0, hide_default_value = true)]
    pub(crate) port: u16,
    /// Only print the address, without opening a browser.
    #[arg(long)]
    pub(crate) no_browser: bool,
    /// Play the day until station 1002 waits for your terminal, and print how to reach it (docs/guides/vendors.md).
    #[arg(long)]
    pub(crate) vendor: bool,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum ElectionName {
    President,
    Parliament,
}
