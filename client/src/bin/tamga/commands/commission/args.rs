//! Arguments of `tamga commission`.

use clap::Args;
use std::net::SocketAddr;
use std::path::PathBuf;
use tamga_workflows::support::options::{NodeOptions, SourceOptions};

#[derive(Debug, Args)]
pub(crate) struct CommissionArgs {
    #[command(flatten)]
    pub(crate) place: SourceOptions,
    /// The folder for records that wait for signatures, and for the documents of acts and complaints. Created if
    /// missing.
    #[arg(long, value_name = "DIR")]
    pub(crate) folder: PathBuf,
    /// The record.key of your commission or organisation; its passphrase is asked for on the page, at each signature.
    /// May be repeated for other signers at this computer. Leave it out if the key stays on an offline machine.
    #[arg(long = "key", value_name = "FILE")]
    pub(crate) keys: Vec<PathBuf>,
    /// Your access file for the enrolment service, which supplies members, phone numbers and last contacts, and passes
    /// drafts to other signers.
    #[arg(long, value_name = "FILE")]
    pub(crate) enrolment: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) nodes: NodeOptions,
    /// The port of the pages on this machine. Default: any free port.
    #[arg(long, value_name = "PORT", default_value_t = 0, hide_default_value = true)]
    pub(crate) port: u16,
    /// Only print the address, without opening a browser.
    #[arg(long)]
    pub(crate) no_browser: bool,
    /// A loopback address for /healthz, /readyz and /metrics.
    #[arg(long, value_name = "ADDRESS:PORT")]
    pub(crate) admin: Option<SocketAddr>,
}
