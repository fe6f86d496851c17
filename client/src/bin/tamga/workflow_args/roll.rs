//! Arguments of `tamga roll` and `tamga registry tag-key`.

use super::convert;
use super::shared::{GenesisArgs, NodeArgs, PassphraseArgs, SourceArgs, SubmitAllArgs};
use super::tables::TableArgs;
use clap::{Args, Subcommand, ValueEnum};
use std::path::PathBuf;
use tamga_ledger::kinds::AmendmentBasis;
use tamga_workflows::registry::options::{
    RegistryTagKeyOptions, RollAmendOptions, RollFindOptions, RollImportOptions, RollListedOptions, RollRequest,
    RollSubmitOptions, TagKeyOptions, VoterStationOptions, VoterTableOptions,
};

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

convert!(enum RollCommand => RollRequest {
    Import(value), Show { roll }, Submit(value), Amend(value), Find(value), Listed(value),
});

#[derive(Debug, Args)]
pub(crate) struct TagKeyArgs {
    #[command(flatten)]
    pinned: GenesisArgs,
    /// The registry's half of the tag key: a file from `tamga registry tag-key`, or 64 hexadecimal digits.
    #[arg(long, value_name = "FILE")]
    registry_key: PathBuf,
    /// The commission's half of the tag key.
    #[arg(long, value_name = "FILE")]
    commission_key: PathBuf,
    /// A file with the passphrase of the registry's half. Default: TAMGA_PASSPHRASE, or a prompt in the terminal.
    #[arg(long, value_name = "FILE")]
    registry_passphrase_file: Option<PathBuf>,
    /// A file with the passphrase of the commission's half. Default: TAMGA_PASSPHRASE, or a prompt in the terminal.
    #[arg(long, value_name = "FILE")]
    commission_passphrase_file: Option<PathBuf>,
    #[arg(skip = super::shared::RECEIVED.clone())]
    typed: Vec<tamga_keys::Passphrase>,
}

convert!(struct TagKeyArgs => TagKeyOptions {
    pinned, registry_key, commission_key, registry_passphrase_file, commission_passphrase_file, typed,
});

/// Options that select the sheet and columns of a table of voters.
#[derive(Debug, Args)]
pub(crate) struct VoterTableArgs {
    #[command(flatten)]
    reading: TableArgs,
    /// The heading or number of the column with personal numbers, if the table has other columns too.
    #[arg(long, value_name = "COLUMN", requires = "station_column")]
    pin_column: Option<String>,
    /// The column with station numbers.
    #[arg(long, value_name = "COLUMN", requires = "pin_column")]
    station_column: Option<String>,
}

convert!(struct VoterTableArgs => VoterTableOptions { reading, pin_column, station_column });

#[derive(Debug, Args)]
pub(crate) struct RollImportArgs {
    /// The table: CSV, .xlsx or .ods with the columns `pin` and `station`, one voter per row.
    #[arg(value_name = "TABLE")]
    table: PathBuf,
    #[command(flatten)]
    input: VoterTableArgs,
    #[command(flatten)]
    keys: TagKeyArgs,
    /// A roll that `tamga roll import` wrote from other tables. Its voters come first, and no voter may be on two
    /// rolls.
    #[arg(long = "continue", value_name = "FILE")]
    earlier: Option<PathBuf>,
    /// The election definition. Any of its stations that has no voter roll is reported as an error.
    #[arg(long, value_name = "DIR|FILE|CODE")]
    definition: Option<PathBuf>,
    /// Create both halves of the tag key if they are missing (rehearsals only). In a real election, the registry and
    /// the commission each create their own half.
    #[arg(long, requires = "definition")]
    new_keys: bool,
    /// Output file for the imported roll.
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
}

convert!(struct RollImportArgs => RollImportOptions { table, input, keys, earlier, definition, new_keys, out });

#[derive(Debug, Args)]
pub(crate) struct RollSubmitArgs {
    /// The file written by `tamga roll import`.
    roll: PathBuf,
    #[command(flatten)]
    place: SourceArgs,
    /// The roll's version.
    #[arg(long, default_value_t = 1, value_name = "N")]
    list_version: u32,
    /// Do not ask for confirmation of an irreversible step.
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    submit: SubmitAllArgs,
}

convert!(struct RollSubmitArgs => RollSubmitOptions { roll, place, list_version, yes, submit });

#[derive(Debug, Args)]
pub(crate) struct RollAmendArgs {
    /// The corrected roll, written by `tamga roll import` from the corrected table.
    roll: PathBuf,
    #[command(flatten)]
    place: SourceArgs,
    /// The reason for amending the voter roll.
    #[arg(long, value_enum)]
    basis: AmendmentBasisName,
    /// Only add the voters in the table, and remove nobody.
    #[arg(long)]
    add_only: bool,
    /// The roll that was submitted, to check that both have the same tag keys. Default: it is looked for next to the
    /// corrected roll.
    #[arg(long, value_name = "FILE")]
    submitted: Option<PathBuf>,
    /// Confirm that this unread column of the table marks no voter for removal. May be repeated.
    #[arg(long, value_name = "COLUMN", requires = "add_only")]
    ignore_column: Vec<String>,
    /// Confirm the total number of voters to be removed. Required if a station loses more than one voter and more than
    /// 0.5 % of its roll.
    #[arg(long, value_name = "N")]
    strikes: Option<usize>,
    /// Only show what would be removed and added.
    #[arg(long)]
    dry_run: bool,
    /// The document that orders the amendment; its BLAKE3 digest is recorded.
    #[arg(long, value_name = "FILE")]
    document: Option<PathBuf>,
    #[command(flatten)]
    submit: SubmitAllArgs,
}

convert!(struct RollAmendArgs => RollAmendOptions {
    roll, place, basis, add_only, submitted, ignore_column, strikes, dry_run, document, submit,
});

#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum AmendmentBasisName {
    Moved,
    LeftOut,
    Struck,
    Court,
    Corrected,
}

convert!(enum AmendmentBasisName => AmendmentBasis { Moved, LeftOut, Struck, Court, Corrected });

#[derive(Debug, Args)]
pub(crate) struct RollFindArgs {
    /// The file written by `tamga roll import`.
    roll: PathBuf,
    #[command(flatten)]
    keys: TagKeyArgs,
    /// Also print the voter's code, with which they can find their own identification on the site. Give it to that
    /// voter only.
    #[arg(long)]
    code: bool,
}

convert!(struct RollFindArgs => RollFindOptions { roll, keys, code });

#[derive(Debug, Args)]
pub(crate) struct RollListedArgs {
    #[command(flatten)]
    location: VoterStationArgs,
    /// https://host:port or http://host:port of a node or mirror, or the folder of a copy, from which to read the list
    /// of nodes.
    #[arg(value_name = "LEDGER")]
    source: String,
    #[command(flatten)]
    keys: TagKeyArgs,
    #[command(flatten)]
    nodes: NodeArgs,
    /// The registry's record.key, which signs the query.
    #[arg(long, value_name = "FILE")]
    key: PathBuf,
    #[command(flatten)]
    passphrase: PassphraseArgs,
}

convert!(struct RollListedArgs => RollListedOptions { location, source, keys, nodes, key, passphrase });

#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
pub(crate) struct VoterStationArgs {
    /// The file written by `tamga roll import`, used to find the voter's station.
    #[arg(long, value_name = "FILE")]
    roll: Option<PathBuf>,
    /// The station whose roll to search.
    #[arg(long, value_name = "N")]
    station: Option<u32>,
}

convert!(struct VoterStationArgs => VoterStationOptions { roll, station });

#[derive(Debug, Args)]
pub(crate) struct RegistryTagKeyArgs {
    /// Encrypt this existing key of 64 hexadecimal digits instead of creating a new one.
    #[arg(long, value_name = "FILE")]
    from: Option<PathBuf>,
    #[command(flatten)]
    passphrase: PassphraseArgs,
    /// Output file for the key. An existing file is never replaced.
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
}

convert!(struct RegistryTagKeyArgs => RegistryTagKeyOptions { from, passphrase, out });
