//! Arguments that the commands of several roles share.

use super::convert;
use clap::Args;
use std::path::PathBuf;
use std::sync::LazyLock;
use tamga_keys::Passphrase;
use tamga_ledger::ids::ElectionId;
use tamga_tables::read::Encoding;
use tamga_workflows::support::options::{
    AuditCacheOptions, BrowserOptions, GenesisOptions, IgnoredColumnOptions, InputSheetOptions, NodeOptions,
    PassphraseOptions, ScopeOptions, SourceOptions, SpreadsheetOptions, SubmitAllOptions,
};
use tamga_workflows::support::programs::receive_passphrases;

/// The passphrases that this process has received from its parent.
pub(super) static RECEIVED: LazyLock<Vec<Passphrase>> = LazyLock::new(receive_passphrases);

/// The scope of a record or key. Without any option, it is the whole election.
#[derive(Debug, Args)]
pub(crate) struct ScopeArgs {
    /// The number of the constituency that the record or key applies to.
    #[arg(long, value_name = "N", conflicts_with_all = ["station"])]
    constituency: Option<u32>,
    /// The number of the station that the record or key applies to, including all its units.
    #[arg(long, value_name = "N|CODE")]
    station: Option<String>,
    /// One unit of the station: 1 is the polling room, and higher numbers are mobile boxes.
    #[arg(long, value_name = "N", requires = "station")]
    unit: Option<u32>,
}

convert!(struct ScopeArgs => ScopeOptions { constituency, station, unit });

#[derive(Debug, Args)]
pub(crate) struct GenesisArgs {
    /// The election's genesis digest from a source that you trust, such as a newspaper or gazette: 64 hexadecimal
    /// digits, optionally in groups of four. A pinned name (tamga trust add) also works. Default: the election named in
    /// place of an address, then TAMGA_GENESIS, then the only pinned election.
    #[arg(long, value_name = "DIGEST")]
    genesis: ElectionId,
}

convert!(struct GenesisArgs => GenesisOptions { genesis });

#[derive(Debug, Args)]
pub(crate) struct SourceArgs {
    /// https://host:port or http://host:port of a node or mirror, the folder of a copy, or a pinned election's name;
    /// audit also accepts a court bundle. https://host:port#KEY accepts only a server whose public key has this
    /// SHA-256.
    #[arg(value_name = "LEDGER")]
    source: String,
    #[command(flatten)]
    pinned: GenesisArgs,
}

convert!(struct SourceArgs => SourceOptions { source, pinned });

/// Options that choose the audit cache from which a query resumes.
#[derive(Debug, Args)]
pub(crate) struct AuditCacheArgs {
    /// Read and verify everything again. By default, queries about a pinned election (tamga trust) resume from its last
    /// audit.
    #[arg(long)]
    afresh: bool,
    /// Resume from the audit cache written by `tamga audit --memory DIR`, and update it.
    #[arg(long, value_name = "DIR")]
    memory: Option<PathBuf>,
    /// Accept a past state: a source that is older than what this computer has already verified, or a removed node.
    #[arg(long)]
    past: bool,
}

convert!(struct AuditCacheArgs => AuditCacheOptions { afresh, memory, past });

/// The option to write a command's output as a spreadsheet too.
#[derive(Debug, Args)]
pub(crate) struct SpreadsheetArgs {
    /// Also write the output as a spreadsheet: .xlsx, or .csv for Kyrgyz and Russian regional settings.
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
}

convert!(struct SpreadsheetArgs => SpreadsheetOptions { out });

/// The options that say how to open an input table.
#[derive(Debug, Args)]
pub(crate) struct InputSheetArgs {
    /// The sheet to read, if several contain data.
    #[arg(long, value_name = "NAME")]
    sheet: Option<String>,
    /// The encoding of tables that are not UTF-8, such as windows-1251 or ibm866.
    #[arg(long, value_name = "NAME")]
    encoding: Option<Encoding>,
}

convert!(struct InputSheetArgs => InputSheetOptions { sheet, encoding });

/// The option that confirms the unread columns of an input table.
#[derive(Debug, Args)]
pub(crate) struct IgnoredColumnArgs {
    /// Ignore this column of the table. Give its heading or number; may be repeated.
    #[arg(long, value_name = "COLUMN")]
    ignore_column: Vec<String>,
}

convert!(struct IgnoredColumnArgs => IgnoredColumnOptions { ignore_column });

/// The source of a key file's passphrase, or of a hardware key's PIN. Without either option it is read from
/// `TAMGA_PASSPHRASE` or the terminal.
#[derive(Debug, Args)]
pub(crate) struct PassphraseArgs {
    /// A file whose first line is the passphrase. It must not be readable by other users.
    #[arg(long, value_name = "FILE")]
    passphrase_file: Option<PathBuf>,
    /// An open file descriptor whose first line is the passphrase.
    #[arg(long, value_name = "NUMBER", conflicts_with = "passphrase_file")]
    passphrase_fd: Option<u32>,
    #[arg(skip = RECEIVED.first().cloned())]
    typed: Option<Passphrase>,
}

convert!(struct PassphraseArgs => PassphraseOptions { passphrase_file, passphrase_fd, typed });

/// Options of a command that serves pages to a browser on this machine.
#[derive(Debug, Args)]
pub(crate) struct BrowserArgs {
    /// The port of the pages on this machine. Default: any free port.
    #[arg(long, value_name = "PORT", default_value_t = 0, hide_default_value = true)]
    port: u16,
    /// Only print the address, without opening a browser.
    #[arg(long)]
    no_browser: bool,
}

convert!(struct BrowserArgs => BrowserOptions { port, no_browser });

#[derive(Debug, Args)]
pub(crate) struct NodeArgs {
    /// A node to submit to, with its public address. May be repeated. Default: the node that the ledger is read from.
    #[arg(long = "node", value_name = "ID=HOST:PORT", value_parser = parse_node_address)]
    nodes: Vec<(u32, String)>,
}

convert!(struct NodeArgs => NodeOptions { nodes });

/// Options for signing a list of records with one key and submitting them.
#[derive(Debug, Args)]
pub(crate) struct SubmitAllArgs {
    #[command(flatten)]
    nodes: NodeArgs,
    /// The record.key to sign with.
    #[arg(long, value_name = "FILE")]
    key: PathBuf,
    #[command(flatten)]
    passphrase: PassphraseArgs,
    /// A file that stores the signed records, so that an interrupted command submits the same ones when run again.
    /// Created if missing.
    #[arg(long, value_name = "FILE")]
    records: PathBuf,
    /// The key's record number, for use without a node. By default, a node assigns a free one.
    #[arg(long, value_name = "N")]
    sequence: Option<u64>,
}

convert!(struct SubmitAllArgs => SubmitAllOptions { nodes, key, passphrase, records, sequence });

fn parse_node_address(text: &str) -> Result<(u32, String), String> {
    let (node, address) = text.split_once('=').ok_or("expected ID=HOST:PORT")?;
    let node = node.parse().map_err(|_| format!("{node:?} is not a node id"))?;
    Ok((node, address.to_owned()))
}

/// Parses `NAME=VALUE`.
pub(crate) fn parse_pair(text: &str) -> Result<(String, String), String> {
    let (name, value) = text.split_once('=').ok_or("expected NAME=VALUE")?;
    Ok((name.trim().to_owned(), value.trim().to_owned()))
}
