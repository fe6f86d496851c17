//! Arguments of `tamga station`.

use clap::{Args, Subcommand};
use std::path::PathBuf;
use tamga_workflows::support::options::{NodeOptions, PassphraseOptions, SourceOptions, StationCodeOptions};

#[derive(Debug, Args)]
pub(crate) struct StationArgs {
    #[command(subcommand)]
    pub(crate) command: Option<StationCommand>,
    /// The folder that holds this computer's keys and records. Default: "station" in the user's settings folder.
    #[arg(long, value_name = "DIR")]
    pub(crate) folder: Option<PathBuf>,
    /// The port on this machine; 0 picks a free one.
    #[arg(long, value_name = "PORT")]
    pub(crate) port: Option<u16>,
    /// Only print the address of the pages, and do not open a browser.
    #[arg(long)]
    pub(crate) no_browser: bool,
}

#[derive(Debug, Subcommand)]
pub(crate) enum StationCommand {
    /// Create the device's key card for the registry. It contains no secrets.
    Card(StationCardArgs),
    /// Identify voters and report the unit's events, in a browser on this machine.
    Run(Box<StationRunArgs>),
}

/// The device: its folder and its key.
#[derive(Debug, Args)]
pub(crate) struct StationDeviceArgs {
    /// The device's folder, which holds unsent records and the station journal. Created if missing.
    #[arg(long, value_name = "DIR")]
    pub(crate) folder: PathBuf,
    /// The device's record.key, which the commission has registered.
    #[arg(long, value_name = "FILE")]
    pub(crate) key: PathBuf,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseOptions,
    /// The station's code or number.
    #[arg(long, value_name = "N|CODE")]
    pub(crate) station: String,
    /// The unit number.
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub(crate) unit: u32,
}

#[derive(Debug, Args)]
pub(crate) struct StationCardArgs {
    #[command(flatten)]
    pub(crate) device: StationDeviceArgs,
    #[command(flatten)]
    pub(crate) codes: StationCodeOptions,
    /// Output file for the key card.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct StationRunArgs {
    #[command(flatten)]
    pub(crate) place: SourceOptions,
    #[command(flatten)]
    pub(crate) device: StationDeviceArgs,
    #[command(flatten)]
    pub(crate) nodes: NodeOptions,
    /// A member who signs the unit's reports here: their name and record.key. Give the chair first, then the secretary.
    #[arg(long = "member", value_name = "NAME=FILE", value_parser = parse_member)]
    pub(crate) members: Vec<(String, PathBuf)>,
    /// The registry's address and the SHA-256 of its key, as tamga registry serve prints them. Repeat it for each
    /// instance.
    #[arg(long, value_name = "HOST:PORT#KEY")]
    pub(crate) registry: Vec<String>,
    /// The station's offline voter list (tamga registry pack).
    #[arg(long, value_name = "FILE")]
    pub(crate) pack: Option<PathBuf>,
    /// Also reject an unsigned offline voter list that this station used under an earlier release.
    #[arg(long)]
    pub(crate) require_signed_pack: bool,
    /// The number of this desk, if the polling room has several. Only desk 1 needs --member.
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub(crate) desk: u32,
    /// https://host of the public site, for the link on the printed protocol. Browsers must accept its certificate.
    #[arg(long, value_name = "URL")]
    pub(crate) site: Option<String>,
    /// The port on this machine; 0 picks a free one.
    #[arg(long, value_name = "PORT", default_value_t = 0)]
    pub(crate) port: u16,
}

fn parse_member(text: &str) -> Result<(String, PathBuf), String> {
    let (name, file) = text.split_once('=').ok_or("expected NAME=FILE")?;
    Ok((name.to_owned(), PathBuf::from(file)))
}
