//! Arguments of `tamga office`.

use super::convert;
use super::shared::BrowserArgs;
use clap::Args;
use std::net::SocketAddr;
use std::path::PathBuf;
use tamga_office::office::options::OfficeOptions;

#[derive(Debug, Args)]
pub(crate) struct OfficeArgs {
    /// The folder for this machine's keys and files, in both rounds. Default: `office` in the user's settings folder.
    #[arg(long, value_name = "DIR")]
    folder: Option<PathBuf>,
    /// A loopback address for /healthz, /readyz and /metrics.
    #[arg(long, value_name = "ADDRESS:PORT")]
    admin: Option<SocketAddr>,
    /// Hand the services to the packaged systemd units.
    #[arg(long, hide = true)]
    units: bool,
    /// Run one of the services that the office has prepared.
    #[arg(long, hide = true, value_name = "NAME")]
    service: Option<String>,
    #[command(flatten)]
    browser: BrowserArgs,
}

convert!(struct OfficeArgs => OfficeOptions { folder, admin, units, service, browser });
