//! Arguments of `tamga office`.

use clap::Args;
use std::net::SocketAddr;
use std::path::PathBuf;
use tamga_workflows::support::args::BrowserArgs;

#[derive(Debug, Args)]
pub struct OfficeArgs {
    /// The folder for this machine's keys and files, in both rounds. Default: `office` in the user's settings folder.
    #[arg(long, value_name = "DIR")]
    pub(crate) folder: Option<PathBuf>,
    /// A loopback address for /healthz, /readyz and /metrics.
    #[arg(long, value_name = "ADDRESS:PORT")]
    pub(crate) admin: Option<SocketAddr>,
    /// Hand the services to the packaged systemd units.
    #[arg(long, hide = true)]
    pub(crate) units: bool,
    /// Run one of the services that the office has prepared.
    #[arg(long, hide = true, value_name = "NAME")]
    pub(crate) service: Option<String>,
    #[command(flatten)]
    pub(crate) browser: BrowserArgs,
}
