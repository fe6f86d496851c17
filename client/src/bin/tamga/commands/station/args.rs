//! What a polling station and its registry run.

use super::{NodeAddresses, PassphraseArguments, Place, RollKeys, VotersOf};
use clap::{Args, Subcommand};
use std::net::SocketAddr;
use std::num::NonZeroU32;
use std::path::PathBuf;
use tamga_client::station::line::DEFAULT_REQUESTS_PER_MINUTE;

#[derive(Debug, Subcommand)]
pub(crate) enum StationCommand {
    /// Make the device's card for the registry. Nothing on it is secret.
    Card(StationCard),
    /// Identify voters and report the unit's day, in a browser on this machine.
    Run(Box<StationRun>),
}

/// The device: its folder and its key.
#[derive(Debug, Args)]
pub(crate) struct StationDevice {
    /// The device's folder: what is not sent yet, and the station's book. Made if it is not there.
    #[arg(long, value_name = "DIR")]
    pub(crate) folder: PathBuf,
    /// The device's record.key, which the commission has registered.
    #[arg(long, value_name = "FILE")]
    pub(crate) key: PathBuf,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseArguments,
    /// Number of the station.
    #[arg(long, value_name = "N")]
    pub(crate) station: u32,
    /// Number of the unit.
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub(crate) unit: u32,
}

#[derive(Debug, Args)]
pub(crate) struct StationCard {
    #[command(flatten)]
    pub(crate) device: StationDevice,
    /// Where to write the card.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct StationRun {
    #[command(flatten)]
    pub(crate) place: Place,
    #[command(flatten)]
    pub(crate) device: StationDevice,
    #[command(flatten)]
    pub(crate) nodes: NodeAddresses,
    /// A member who signs the unit's reports here: the name, and the record.key. The chair first, then the secretary.
    #[arg(long = "member", value_name = "NAME=FILE", value_parser = member)]
    pub(crate) members: Vec<(String, PathBuf)>,
    /// The registry's address and the SHA-256 of its key, as tamga registry serve prints them. Repeat it for each
    /// instance.
    #[arg(long, value_name = "HOST:PORT#KEY")]
    pub(crate) registry: Vec<String>,
    /// The station's own voters, for work without a line (tamga registry pack).
    #[arg(long, value_name = "FILE")]
    pub(crate) pack: Option<PathBuf>,
    /// Refuse a pack that the registry has not signed.
    #[arg(long)]
    pub(crate) require_signed_pack: bool,
    /// https://host of the ledger's site, which stands as a QR code on the printed protocol. Without it, the node that the station
    /// starts from.
    #[arg(long, value_name = "URL")]
    pub(crate) site: Option<String>,
    /// The port on this machine; 0 for a free one.
    #[arg(long, value_name = "PORT", default_value_t = 0)]
    pub(crate) port: u16,
}

#[derive(Debug, Subcommand)]
pub(crate) enum RegistryCommand {
    /// Seal a station's own voters for its device, so that it can identify them without a line.
    Pack(Box<RegistryPack>),
    /// Attest voters to the stations' devices (docs/REGISTRY.md).
    Serve(Box<RegistryServe>),
    /// Create one half of the tag key, encrypted with a passphrase.
    TagKey(RegistryTagKey),
}

#[derive(Debug, Args)]
pub(crate) struct RegistryTagKey {
    /// Encrypt this existing key of 64 hexadecimal digits instead of creating a new one.
    #[arg(long, value_name = "FILE")]
    pub(crate) from: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseArguments,
    /// Where to write the key. An existing file is never replaced.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct RegistryPack {
    /// The table of voters, with the columns `pin` and `station`: CSV, .xlsx or .ods.
    #[arg(value_name = "FILE")]
    pub(crate) table: PathBuf,
    #[command(flatten)]
    pub(crate) of: VotersOf,
    #[command(flatten)]
    pub(crate) keys: RollKeys,
    /// The device's card (tamga station card).
    #[arg(long, value_name = "FILE")]
    pub(crate) card: PathBuf,
    /// A table with the columns `pin` and `name`, so that the station can print its voters' list.
    #[arg(long, value_name = "FILE")]
    pub(crate) names: Option<PathBuf>,
    /// The registry's record.key, which signs the pack. Without it the pack is unsigned, as older stations need it.
    #[arg(long, value_name = "FILE")]
    pub(crate) key: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseArguments,
    /// Where to write the pack.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct RegistryServe {
    /// What `tamga roll import` wrote.
    pub(crate) roll: PathBuf,
    /// A pinned election's name, the address of a node or mirror, or the folder of a copy. Keys, revocations and roll
    /// amendments are read from it while the server runs.
    #[arg(value_name = "URL|DIR")]
    pub(crate) source: String,
    /// Another node or mirror to read as well. May be repeated.
    #[arg(long, value_name = "URL|DIR")]
    pub(crate) follow: Vec<String>,
    #[command(flatten)]
    pub(crate) keys: RollKeys,
    /// The registry's record.key, which signs attestations.
    #[arg(long, value_name = "FILE")]
    pub(crate) key: PathBuf,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseArguments,
    /// Answer only the devices with these cards. Without cards, every device that is registered in the ledger may ask.
    #[arg(long = "card", value_name = "FILE")]
    pub(crate) cards: Vec<PathBuf>,
    /// Where the server keeps its TLS key. Made if it is not there.
    #[arg(long, value_name = "DIR")]
    pub(crate) folder: PathBuf,
    /// Where it listens.
    #[arg(long, value_name = "ADDRESS:PORT", default_value = "127.0.0.1:0")]
    pub(crate) listen: SocketAddr,
    /// A loopback address for /healthz, /readyz and /metrics.
    #[arg(long, value_name = "ADDRESS:PORT")]
    pub(crate) admin: Option<SocketAddr>,
    /// Refuse unsigned requests in a rehearsal with --card. In all other cases they are always refused.
    #[arg(long)]
    pub(crate) require_signatures: bool,
    /// How many voters one device may look up per minute.
    #[arg(long, value_name = "N", default_value_t = DEFAULT_REQUESTS_PER_MINUTE)]
    pub(crate) requests_per_minute: NonZeroU32,
}

fn member(text: &str) -> Result<(String, PathBuf), String> {
    let (name, file) = text.split_once('=').ok_or("expected NAME=FILE")?;
    Ok((name.to_owned(), PathBuf::from(file)))
}
