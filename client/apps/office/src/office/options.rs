//! Options of `tamga office`.

use clap::Args;
use std::net::SocketAddr;
use std::path::PathBuf;
use tamga_workflows::support::options::BrowserOptions;

#[derive(Debug, Args)]
pub struct OfficeOptions {
    /// The folder for this machine's keys and files, in both rounds. Default: `office` in the user's settings folder.
    #[arg(long, value_name = "DIR")]
    pub folder: Option<PathBuf>,
    /// A loopback address for /healthz, /readyz and /metrics.
    #[arg(long, value_name = "ADDRESS:PORT")]
    pub admin: Option<SocketAddr>,
    /// Hand the services to the packaged systemd units.
    #[arg(long, hide = true)]
    pub units: bool,
    /// Run one of the services that the office has prepared.
    #[arg(long, hide = true, value_name = "NAME")]
    pub service: Option<String>,
    #[command(flatten)]
    pub browser: BrowserOptions,
}
