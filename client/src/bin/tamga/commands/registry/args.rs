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
    /// Turn a table of voters into roll leaves by station. Exit codes: 0 imported, 1 faults and nothing imported, 2 could not.
    Import(RollImportArgs),
    /// Show an imported roll: voters by station.
    Show {
        /// What `tamga roll import` wrote.
        roll: PathBuf,
    },
    /// Submit the records of an imported roll, signed by the registry. Exit codes: 0 all accepted, 1 not all, 2 could not.
    Submit(RollSubmitArgs),
    /// Amend the rolls in the ledger until they are an imported roll. Who is not on it is struck off. Exit codes as
    /// with `submit`.
    Amend(RollAmendArgs),
    /// Is a voter on the roll, and where? The personal number is read from the input. Exit codes: 0 yes, 1 no, 2 could not.
    Find(RollFindArgs),
    /// Ask the nodes, signed by the registry, whether a voter is on the roll, where, and admitted already. The personal number is read from
    /// the input; only the registry's key may ask. Exit codes: 0 listed, 1 not listed, 2 could not.
    Listed(RollListedArgs),
}

#[derive(Debug, Args)]
pub(crate) struct TagKeyArgs {
    #[command(flatten)]
    pub(crate) pinned: GenesisArgs,
    /// The registry's half of the tag key: a file from `tamga registry tag-key`, or 64 hexadecimal digits.
    #[arg(long, value_name = "FILE")]
    pub(crate) registry_key: PathBuf,
    /// The commission's half.
    #[arg(long, value_name = "FILE")]
    pub(crate) commission_key: PathBuf,
    /// A file with the passphrase of the registry's half. Without it: TAMGA_PASSPHRASE, or the terminal.
    #[arg(long, value_name = "FILE")]
    pub(crate) registry_passphrase_file: Option<PathBuf>,
    /// A file with the passphrase of the commission's half. Without it: TAMGA_PASSPHRASE, or the terminal.
    #[arg(long, value_name = "FILE")]
    pub(crate) commission_passphrase_file: Option<PathBuf>,
}

/// Options that select the sheet and columns of a table of voters.
#[derive(Debug, Args)]
pub(crate) struct VoterTableArgs {
    #[command(flatten)]
    sheet: InputSheetArgs,
    /// Which column has the personal numbers, by its heading or number, in a table with other columns, too.
    #[arg(long, value_name = "COLUMN", requires = "station_column")]
    pin_column: Option<String>,
    /// Which column has the stations' numbers.
    #[arg(long, value_name = "COLUMN", requires = "pin_column")]
    station_column: Option<String>,
    /// Confirm that a column which is not read does not matter. Give its heading or number; may be repeated.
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
    /// The table: CSV, .xlsx or .ods with the columns `pin` and `station`, one voter a row.
    #[arg(value_name = "TABLE")]
    pub(crate) table: PathBuf,
    #[command(flatten)]
    pub(crate) input: VoterTableArgs,
    #[command(flatten)]
    pub(crate) keys: TagKeyArgs,
    /// What `tamga roll import` wrote from other tables: its voters come first, and nobody may be on two rolls.
    #[arg(long = "continue", value_name = "FILE")]
    pub(crate) earlier: Option<PathBuf>,
    /// The election's definition: stations without a roll in it are faults.
    #[arg(long, value_name = "DIR|FILE|CODE")]
    pub(crate) definition: Option<PathBuf>,
    /// Make the two keys, if they are not there. Only for a definition that is a rehearsal: otherwise each of the two holders makes
    /// one.
    #[arg(long, requires = "definition")]
    pub(crate) new_keys: bool,
    /// Where to write the imported roll.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct RollSubmitArgs {
    /// What `tamga roll import` wrote.
    pub(crate) roll: PathBuf,
    #[command(flatten)]
    pub(crate) place: SourceArgs,
    /// Version of the list.
    #[arg(long, default_value_t = 1, value_name = "N")]
    pub(crate) list_version: u32,
    /// Do not ask before what cannot be undone.
    #[arg(long)]
    pub(crate) yes: bool,
    #[command(flatten)]
    pub(crate) submit: SubmitAllArgs,
}

#[derive(Debug, Args)]
pub(crate) struct RollAmendArgs {
    /// The roll as it is to be: what `tamga roll import` wrote from the corrected table.
    pub(crate) roll: PathBuf,
    #[command(flatten)]
    pub(crate) place: SourceArgs,
    /// Why.
    #[arg(long, value_enum)]
    pub(crate) basis: AmendmentBasisName,
    /// The table has only voters to be added: nobody is struck off.
    #[arg(long)]
    pub(crate) add_only: bool,
    /// How many voters are struck off in all: has to be repeated where it is more than 0.5 % of a station, and more
    /// than one.
    #[arg(long, value_name = "N")]
    pub(crate) strikes: Option<usize>,
    /// Only show what would be struck off and added.
    #[arg(long)]
    pub(crate) dry_run: bool,
    /// The document that orders it; its BLAKE3 digest is recorded.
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
    /// What `tamga roll import` wrote.
    pub(crate) roll: PathBuf,
    #[command(flatten)]
    pub(crate) keys: TagKeyArgs,
}

#[derive(Debug, Args)]
pub(crate) struct RollListedArgs {
    #[command(flatten)]
    pub(crate) location: VoterStationArgs,
    /// https://host:port or http://host:port of a node or mirror, or the folder of a copy: who the nodes are is read there.
    #[arg(value_name = "URL|DIR")]
    pub(crate) source: String,
    #[command(flatten)]
    pub(crate) keys: TagKeyArgs,
    #[command(flatten)]
    pub(crate) nodes: NodeArgs,
    /// The registry's record.key, which signs the question.
    #[arg(long, value_name = "FILE")]
    pub(crate) key: PathBuf,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseArgs,
}

#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
pub(crate) struct VoterStationArgs {
    /// What `tamga roll import` wrote: the voter's station is found in it.
    #[arg(long, value_name = "FILE")]
    pub(crate) roll: Option<PathBuf>,
    /// The station on whose roll the voter is looked for.
    #[arg(long, value_name = "N")]
    pub(crate) station: Option<u32>,
}

#[derive(Debug, Subcommand)]
pub(crate) enum RegistryCommand {
    /// Seal a station's own voters for its device, so that it can identify them without a line.
    Pack(Box<RegistryPackArgs>),
    /// Attest voters to the stations' devices (docs/REGISTRY.md).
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
    /// Where to write the key. An existing file is never replaced.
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
    pub(crate) passphrase: PassphraseArgs,
    /// Where to write the pack.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct RegistryServeArgs {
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
    pub(crate) keys: TagKeyArgs,
    /// The registry's record.key, which signs attestations.
    #[arg(long, value_name = "FILE")]
    pub(crate) key: PathBuf,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseArgs,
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
