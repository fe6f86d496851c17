//! Options of `tamga roll` and `tamga registry tag-key`.

use crate::support::error::Failure;
use crate::support::options::{
    GenesisOptions, NodeOptions, PassphraseOptions, RECEIVED, SourceOptions, SubmitAllOptions, one_of,
};
use crate::support::table_file::TableFile;
use crate::support::table_options::TableOptions;
use clap::builder::TypedValueParser;
use clap::{Args, Subcommand};
use std::path::{Path, PathBuf};
use tamga_import::roll::RollColumns;
use tamga_ledger::kinds::AmendmentBasis;
use tamga_platform::disk::Disk;

#[derive(Debug, Subcommand)]
pub enum RollRequest {
    /// Convert a table of voters into a roll for each station. Exit codes: 0 imported, 1 errors found and nothing
    /// imported, 2 could not run.
    Import(RollImportOptions),
    /// Show an imported roll: voters by station.
    Show {
        /// The file written by `tamga roll import`.
        roll: PathBuf,
    },
    /// Submit the records of an imported roll, signed by the registry. Exit codes: 0 all accepted, 1 not all, 2 could
    /// not run.
    Submit(RollSubmitOptions),
    /// Amend the rolls in the ledger to match an imported roll. Voters who are not on it are removed. Exit codes are
    /// the same as for `submit`.
    Amend(RollAmendOptions),
    /// Look up a voter's station in an imported roll. Reads the personal number from standard input. Exit codes: 0
    /// listed, 1 not listed, 2 could not check.
    Find(RollFindOptions),
    /// Ask the nodes whether a voter is on the roll, at which station, and whether they have been admitted. Reads the
    /// personal number from standard input. The query must be signed with the registry's key. Exit codes: 0 listed, 1
    /// not listed, 2 could not check.
    Listed(RollListedOptions),
}

#[derive(Debug, Args)]
pub struct TagKeyOptions {
    #[command(flatten)]
    pub pinned: GenesisOptions,
    /// The registry's half of the tag key: a file from `tamga registry tag-key`, or 64 hexadecimal digits.
    #[arg(long, value_name = "FILE")]
    pub registry_key: PathBuf,
    /// The commission's half of the tag key.
    #[arg(long, value_name = "FILE")]
    pub commission_key: PathBuf,
    /// A file with the passphrase of the registry's half. Default: TAMGA_PASSPHRASE, or a prompt in the terminal.
    #[arg(long, value_name = "FILE")]
    pub registry_passphrase_file: Option<PathBuf>,
    /// A file with the passphrase of the commission's half. Default: TAMGA_PASSPHRASE, or a prompt in the terminal.
    #[arg(long, value_name = "FILE")]
    pub commission_passphrase_file: Option<PathBuf>,
    #[arg(skip = RECEIVED.clone())]
    pub typed: Vec<tamga_keys::Passphrase>,
}

/// Options that select the sheet and columns of a table of voters.
#[derive(Debug, Default, Args)]
pub struct VoterTableOptions {
    #[command(flatten)]
    pub reading: TableOptions,
    /// The heading or number of the column with personal numbers, if the table has other columns too.
    #[arg(long, value_name = "COLUMN", requires = "station_column")]
    pub pin_column: Option<String>,
    /// The column with station numbers.
    #[arg(long, value_name = "COLUMN", requires = "pin_column")]
    pub station_column: Option<String>,
}

impl VoterTableOptions {
    pub fn prepare(&self, path: &Path, saved: Option<PathBuf>, disk: &dyn Disk) -> Result<TableFile, Failure> {
        let mut file = self.reading.prepare(path, saved, disk)?;
        if let Some((pin, station)) = self.pin_column.clone().zip(self.station_column.clone()) {
            file.input.choose_roll_columns(&RollColumns { pin, station });
        }
        Ok(file)
    }
}

#[derive(Debug, Args)]
pub struct RollImportOptions {
    /// The table: CSV, .xlsx or .ods with the columns `pin` and `station`, one voter per row.
    #[arg(value_name = "TABLE")]
    pub table: PathBuf,
    #[command(flatten)]
    pub input: VoterTableOptions,
    #[command(flatten)]
    pub keys: TagKeyOptions,
    /// A roll that `tamga roll import` wrote from other tables. Its voters come first, and no voter may be on two
    /// rolls.
    #[arg(long = "continue", value_name = "FILE")]
    pub earlier: Option<PathBuf>,
    /// The election definition. Needed if stations have codes. A station that has no voter roll is reported as an
    /// error.
    #[arg(long, value_name = "DIR|FILE|CODE")]
    pub definition: Option<PathBuf>,
    /// Create both halves of the tag key if they are missing (rehearsals only). In a real election, the registry and
    /// the commission each create their own half.
    #[arg(long, requires = "definition")]
    pub new_keys: bool,
    /// Output file for the imported roll.
    #[arg(long, value_name = "FILE")]
    pub out: PathBuf,
}

#[derive(Debug, Args)]
pub struct RollSubmitOptions {
    /// The file written by `tamga roll import`.
    pub roll: PathBuf,
    #[command(flatten)]
    pub place: SourceOptions,
    /// The roll's version.
    #[arg(long, default_value_t = 1, value_name = "N")]
    pub list_version: u32,
    /// Do not ask for confirmation of an irreversible step.
    #[arg(long)]
    pub yes: bool,
    #[command(flatten)]
    pub submit: SubmitAllOptions,
}

#[derive(Debug, Args)]
pub struct RollAmendOptions {
    /// The corrected roll, written by `tamga roll import` from the corrected table.
    pub roll: PathBuf,
    #[command(flatten)]
    pub place: SourceOptions,
    /// The reason for amending the voter roll.
    #[arg(long, value_parser = amendment_bases())]
    pub basis: AmendmentBasis,
    /// Only add the voters in the table, and remove nobody.
    #[arg(long)]
    pub add_only: bool,
    /// The roll that was submitted, to check that both have the same tag keys. Default: it is looked for next to the
    /// corrected roll.
    #[arg(long, value_name = "FILE")]
    pub submitted: Option<PathBuf>,
    /// Confirm that this unread column of the table marks no voter for removal. May be repeated.
    #[arg(long, value_name = "COLUMN", requires = "add_only")]
    pub ignore_column: Vec<String>,
    /// Confirm the total number of voters to be removed. Required if a station loses more than one voter and more than
    /// 0.5 % of its roll.
    #[arg(long, value_name = "N")]
    pub strikes: Option<usize>,
    /// Only show what would be removed and added.
    #[arg(long)]
    pub dry_run: bool,
    /// The document that orders the amendment; its BLAKE3 digest is recorded.
    #[arg(long, value_name = "FILE")]
    pub document: Option<PathBuf>,
    #[command(flatten)]
    pub submit: SubmitAllOptions,
}

fn amendment_bases() -> impl TypedValueParser<Value = AmendmentBasis> {
    one_of([
        ("moved", AmendmentBasis::Moved),
        ("left-out", AmendmentBasis::LeftOut),
        ("struck", AmendmentBasis::Struck),
        ("court", AmendmentBasis::Court),
        ("corrected", AmendmentBasis::Corrected),
    ])
}

#[derive(Debug, Args)]
pub struct RollFindOptions {
    /// The file written by `tamga roll import`.
    pub roll: PathBuf,
    #[command(flatten)]
    pub keys: TagKeyOptions,
    /// Also print the voter's code, with which they can find their own identification on the site. Give it to that
    /// voter only.
    #[arg(long)]
    pub code: bool,
}

#[derive(Debug, Args)]
pub struct RollListedOptions {
    #[command(flatten)]
    pub location: VoterStationOptions,
    /// https://host:port or http://host:port of a node or mirror, or the folder of a copy, from which to read the list
    /// of nodes.
    #[arg(value_name = "LEDGER")]
    pub source: String,
    #[command(flatten)]
    pub keys: TagKeyOptions,
    #[command(flatten)]
    pub nodes: NodeOptions,
    /// The registry's record.key, which signs the query.
    #[arg(long, value_name = "FILE")]
    pub key: PathBuf,
    #[command(flatten)]
    pub passphrase: PassphraseOptions,
}

#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
pub struct VoterStationOptions {
    /// The file written by `tamga roll import`, used to find the voter's station.
    #[arg(long, value_name = "FILE")]
    pub roll: Option<PathBuf>,
    /// The station whose roll to search.
    #[arg(long, value_name = "N|CODE")]
    pub station: Option<String>,
}

#[derive(Debug, Args)]
pub struct RegistryTagKeyOptions {
    /// Encrypt this existing key of 64 hexadecimal digits instead of creating a new one.
    #[arg(long, value_name = "FILE")]
    pub from: Option<PathBuf>,
    #[command(flatten)]
    pub passphrase: PassphraseOptions,
    /// Output file for the key. An existing file is never replaced.
    #[arg(long, value_name = "FILE")]
    pub out: PathBuf,
}
