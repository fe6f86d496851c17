//! Arguments of `tamga registry`.

use clap::{Args, Subcommand};
use std::net::SocketAddr;
use std::num::NonZeroU32;
use std::path::PathBuf;
use tamga_registry::DEFAULT_REQUESTS_PER_MINUTE;
use tamga_workflows::registry::options::{RegistryTagKeyOptions, TagKeyOptions, VoterTableOptions};
use tamga_workflows::support::options::{PassphraseOptions, StationCodeOptions};
use tamga_workflows::support::table_options::TableOptions;
use tamga_workflows::table::ColumnChoice;

#[derive(Debug, Subcommand)]
pub(crate) enum RegistryCommand {
    /// Create a station's offline voter list, encrypted for its device.
    Pack(Box<RegistryPackArgs>),
    /// Serve voter attestations to the stations' devices (docs/guides/registry.md).
    Serve(Box<RegistryServeArgs>),
    /// Create one half of the tag key, encrypted with a passphrase.
    TagKey(RegistryTagKeyOptions),
}

#[derive(Debug, Args)]
pub(crate) struct RegistryPackArgs {
    /// The table of voters, with the columns `pin` and `station`: CSV, .xlsx or .ods.
    #[arg(value_name = "FILE")]
    pub(crate) table: PathBuf,
    #[command(flatten)]
    pub(crate) input: VoterTableOptions,
    #[command(flatten)]
    pub(crate) keys: TagKeyOptions,
    #[command(flatten)]
    pub(crate) codes: StationCodeOptions,
    /// The device's key card (tamga station card).
    #[arg(long, value_name = "FILE")]
    pub(crate) card: PathBuf,
    /// A table with the columns `pin` and `name`, so that the station can print its voter list.
    #[arg(long, value_name = "FILE")]
    pub(crate) names: Option<PathBuf>,
    /// The sheet that has the names.
    #[arg(long, value_name = "NAME", requires = "names")]
    pub(crate) names_sheet: Option<String>,
    /// Say what a column of the table of names holds, such as name=Voter or ignore=Parent. May be repeated.
    #[arg(long, value_name = "ROLE=COLUMN", requires = "names")]
    pub(crate) names_column: Vec<ColumnChoice>,
    /// The registry's record.key, which signs the offline voter list.
    #[arg(long, value_name = "FILE")]
    pub(crate) key: PathBuf,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseOptions,
    /// Output file for the offline voter list.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct RegistryServeArgs {
    /// The file written by `tamga roll import`.
    pub(crate) roll: PathBuf,
    /// A pinned election's name, the address of a node or mirror, or the folder of a copy. Keys, revocations and roll
    /// amendments are read from it while the server runs.
    #[arg(value_name = "LEDGER")]
    pub(crate) source: String,
    /// Another node or mirror to read as well. May be repeated.
    #[arg(long, value_name = "LEDGER")]
    pub(crate) follow: Vec<String>,
    #[command(flatten)]
    pub(crate) keys: TagKeyOptions,
    /// The registry's record.key, which signs attestations.
    #[arg(long, value_name = "FILE")]
    pub(crate) key: PathBuf,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseOptions,
    /// Answer only the devices with these cards. Without cards, every device that is registered in the ledger may ask.
    #[arg(long = "card", value_name = "FILE")]
    pub(crate) cards: Vec<PathBuf>,
    /// A table of all voters, with a `pin` column and optionally their names. With it, stations can download their
    /// offline voter lists and check the surnames of voters from other stations.
    #[arg(long, value_name = "TABLE")]
    pub(crate) voters: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) reading: TableOptions,
    /// The location of the server's TLS key. Created if missing.
    #[arg(long, value_name = "DIR")]
    pub(crate) folder: PathBuf,
    /// The address to listen on.
    #[arg(long, value_name = "ADDRESS:PORT", default_value = "127.0.0.1:0")]
    pub(crate) listen: SocketAddr,
    /// A loopback address for /healthz, /readyz and /metrics.
    #[arg(long, value_name = "ADDRESS:PORT")]
    pub(crate) admin: Option<SocketAddr>,
    /// Reject unsigned requests in a rehearsal with --card. In all other cases they are always rejected.
    #[arg(long)]
    pub(crate) require_signatures: bool,
    /// How many voters one device may look up per minute.
    #[arg(long, value_name = "N", default_value_t = DEFAULT_REQUESTS_PER_MINUTE)]
    pub(crate) requests_per_minute: NonZeroU32,
}
