//! Arguments of `tamga roll` and `tamga registry`.

use crate::support::args::{GenesisArgs, InputSheetArgs, NodeArgs, PassphraseArgs, SourceArgs, SubmitAllArgs};
use clap::{Args, Subcommand, ValueEnum};
use std::net::SocketAddr;
use std::num::NonZeroU32;
use std::path::PathBuf;
use tamga_client::registry::RollColumns;
use tamga_client::station::connection::DEFAULT_REQUESTS_PER_MINUTE;
use tamga_tables::read::Format;

#[derive(Debug, Subcommand)]
pub(crate) enum RollCommand {
    /// Convert a table of voters into a roll for each station. Exit codes: 0 imported, 1 errors found and nothing
    /// imported, 2 could not run.
    Import(RollImportArgs),
    /// Show an imported roll: voters by station.
    Show {
        /// The file written by `tamga roll import`.
        roll: PathBuf,
    },
    /// Submit the records of an imported roll, signed by the registry. Exit codes: 0 all accepted, 1 not all, 2 could
    /// not run.
    Submit(RollSubmitArgs),
    /// Amend the rolls in the ledger to match an imported roll. Voters who are not on it are removed. Exit codes are
    /// the same as for `submit`.
    Amend(RollAmendArgs),
    /// Look up a voter's station in an imported roll. Reads the personal number from standard input. Exit codes: 0
    /// listed, 1 not listed, 2 could not check.
    Find(RollFindArgs),
    /// Ask the nodes whether a voter is on the roll, at which station, and whether they have been admitted. Reads the
    /// personal number from standard input. The query must be signed with the registry's key. Exit codes: 0 listed, 1
    /// not listed, 2 could not check.
    Listed(RollListedArgs),
}

#[derive(Debug, Args)]
pub(crate) struct TagKeyArgs {
    #[command(flatten)]
    pub(crate) pinned: GenesisArgs,
    /// The registry's half of the tag key: a file from `tamga registry tag-key`, or 64 hexadecimal digits.
    #[arg(long, value_name = "FILE")]
    pub(crate) registry_key: PathBuf,
    /// The commission's half of the tag key.
    #[arg(long, value_name = "FILE")]
    pub(crate) commission_key: PathBuf,
    /// A file with the passphrase of the registry's half. Default: TAMGA_PASSPHRASE, or a prompt in the terminal.
    #[arg(long, value_name = "FILE")]
    pub(crate) registry_passphrase_file: Option<PathBuf>,
    /// A file with the passphrase of the commission's half. Default: TAMGA_PASSPHRASE, or a prompt in the terminal.
    #[arg(long, value_name = "FILE")]
    pub(crate) commission_passphrase_file: Option<PathBuf>,
}

/// Options that select the sheet and columns of a table of voters.
#[derive(Debug, Args)]
pub(crate) struct VoterTableArgs {
    #[command(flatten)]
    sheet: InputSheetArgs,
    /// The heading or number of the column with personal numbers, if the table has other columns too.
    #[arg(long, value_name = "COLUMN", requires = "station_column")]
    pin_column: Option<String>,
    /// The column with station numbers.
    #[arg(long, value_name = "COLUMN", requires = "pin_column")]
    station_column: Option<String>,
    /// Ignore this unrecognised column of the table. Give its heading or number; may be repeated.
    #[arg(long, value_name = "COLUMN", requires = "pin_column")]
    pub(crate) ignore_column: Vec<String>,
}

impl VoterTableArgs {
    pub(crate) fn format(&self) -> Format {
        self.sheet.format()
    }

    pub(crate) fn columns(&self) -> Option<RollColumns> {
        let (pin, station) = self.pin_column.clone().zip(self.station_column.clone())?;
        Some(RollColumns { pin, station })
    }
}

#[derive(Debug, Args)]
pub(crate) struct RollImportArgs {
    /// The table: CSV, .xlsx or .ods with the columns `pin` and `station`, one voter per row.
    #[arg(value_name = "TABLE")]
    pub(crate) table: PathBuf,
    #[command(flatten)]
    pub(crate) input: VoterTableArgs,
    #[command(flatten)]
    pub(crate) keys: TagKeyArgs,
    /// A roll that `tamga roll import` wrote from other tables. Its voters come first, and no voter may be on two
    /// rolls.
    #[arg(long = "continue", value_name = "FILE")]
    pub(crate) earlier: Option<PathBuf>,
    /// The election definition. Any of its stations that has no voter roll is reported as an error.
    #[arg(long, value_name = "DIR|FILE|CODE")]
    pub(crate) definition: Option<PathBuf>,
    /// Create both halves of the tag key if they are missing (rehearsals only). In a real election, the registry and
    /// the commission each create their own half.
    #[arg(long, requires = "definition")]
    pub(crate) new_keys: bool,
    /// Output file for the imported roll.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct RollSubmitArgs {
    /// The file written by `tamga roll import`.
    pub(crate) roll: PathBuf,
    #[command(flatten)]
    pub(crate) place: SourceArgs,
    /// The roll's version.
    #[arg(long, default_value_t = 1, value_name = "N")]
    pub(crate) list_version: u32,
    /// Do not ask for confirmation of an irreversible step.
    #[arg(long)]
    pub(crate) yes: bool,
    #[command(flatten)]
    pub(crate) submit: SubmitAllArgs,
}

#[derive(Debug, Args)]
pub(crate) struct RollAmendArgs {
    /// The corrected roll, written by `tamga roll import` from the corrected table.
    pub(crate) roll: PathBuf,
    #[command(flatten)]
    pub(crate) place: SourceArgs,
    /// The reason for amending the voter roll.
    #[arg(long, value_enum)]
    pub(crate) basis: AmendmentBasisName,
    /// Only add the voters in the table, and remove nobody.
    #[arg(long)]
    pub(crate) add_only: bool,
    /// The roll that was submitted, to check that both have the same tag keys. Default: it is looked for next to the
    /// corrected roll.
    #[arg(long, value_name = "FILE")]
    pub(crate) submitted: Option<PathBuf>,
    /// Confirm that this unread column of the table marks no voter for removal. May be repeated.
    #[arg(long, value_name = "COLUMN", requires = "add_only")]
    pub(crate) ignore_column: Vec<String>,
    /// Confirm the total number of voters to be removed. Required if a station loses more than one voter and more than
    /// 0.5 % of its roll.
    #[arg(long, value_name = "N")]
    pub(crate) strikes: Option<usize>,
    /// Only show what would be removed and added.
    #[arg(long)]
    pub(crate) dry_run: bool,
    /// The document that orders the amendment; its BLAKE3 digest is recorded.
    #[arg(long, value_name = "FILE")]
    pub(crate) document: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) submit: SubmitAllArgs,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum AmendmentBasisName {
    Moved,
    LeftOut,
    Struck,
    Court,
    Corrected,
}

#[derive(Debug, Args)]
pub(crate) struct RollFindArgs {
    /// The file written by `tamga roll import`.
    pub(crate) roll: PathBuf,
    #[command(flatten)]
    pub(crate) keys: TagKeyArgs,
    /// Also print the voter's code, with which they can find their own identification on the site. Give it to that
    /// voter only.
    #[arg(long)]
    pub(crate) code: bool,
}

#[derive(Debug, Args)]
pub(crate) struct RollListedArgs {
    #[command(flatten)]
    pub(crate) location: VoterStationArgs,
    /// https://host:port or http://host:port of a node or mirror, or the folder of a copy, from which to read the list
    /// of nodes.
    #[arg(value_name = "URL|DIR")]
    pub(crate) source: String,
    #[command(flatten)]
    pub(crate) keys: TagKeyArgs,
    #[command(flatten)]
    pub(crate) nodes: NodeArgs,
    /// The registry's record.key, which signs the query.
    #[arg(long, value_name = "FILE")]
    pub(crate) key: PathBuf,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseArgs,
}

#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
pub(crate) struct VoterStationArgs {
    /// The file written by `tamga roll import`, used to find the voter's station.
    #[arg(long, value_name = "FILE")]
    pub(crate) roll: Option<PathBuf>,
    /// The station whose roll to search.
    #[arg(long, value_name = "N")]
    pub(crate) station: Option<u32>,
}

#[derive(Debug, Subcommand)]
pub(crate) enum RegistryCommand {
    /// Create a station's offline voter list, encrypted for its device.
    Pack(Box<RegistryPackArgs>),
    /// Serve voter attestations to the stations' devices (docs/guides/registry.md).
    Serve(Box<RegistryServeArgs>),
    /// Create one half of the tag key, encrypted with a passphrase.
    TagKey(RegistryTagKeyArgs),
}

#[derive(Debug, Args)]
pub(crate) struct RegistryTagKeyArgs {
    /// Encrypt this existing key of 64 hexadecimal digits instead of creating a new one.
    #[arg(long, value_name = "FILE")]
    pub(crate) from: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseArgs,
    /// Output file for the key. An existing file is never replaced.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct RegistryPackArgs {
    /// The table of voters, with the columns `pin` and `station`: CSV, .xlsx or .ods.
    #[arg(value_name = "FILE")]
    pub(crate) table: PathBuf,
    #[command(flatten)]
    pub(crate) input: VoterTableArgs,
    #[command(flatten)]
    pub(crate) keys: TagKeyArgs,
    /// The device's key card (tamga station card).
    #[arg(long, value_name = "FILE")]
    pub(crate) card: PathBuf,
    /// A table with the columns `pin` and `name`, so that the station can print its voter list.
    #[arg(long, value_name = "FILE")]
    pub(crate) names: Option<PathBuf>,
    /// The registry's record.key, which signs the offline voter list. Omit it for older stations, which need an
    /// unsigned list.
    #[arg(long, value_name = "FILE")]
    pub(crate) key: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseArgs,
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
    #[arg(value_name = "URL|DIR")]
    pub(crate) source: String,
    /// Another node or mirror to read as well. May be repeated.
    #[arg(long, value_name = "URL|DIR")]
    pub(crate) follow: Vec<String>,
    #[command(flatten)]
    pub(crate) keys: TagKeyArgs,
    /// The registry's record.key, which signs attestations.
    #[arg(long, value_name = "FILE")]
    pub(crate) key: PathBuf,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseArgs,
    /// Answer only the devices with these cards. Without cards, every device that is registered in the ledger may ask.
    #[arg(long = "card", value_name = "FILE")]
    pub(crate) cards: Vec<PathBuf>,
    /// A table of all voters, with a `pin` column and optionally their names. With it, stations can download their
    /// offline voter lists and check the surnames of voters from other stations.
    #[arg(long, value_name = "TABLE")]
    pub(crate) voters: Option<PathBuf>,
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
