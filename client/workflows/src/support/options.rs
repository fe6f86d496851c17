//! Options that the commands of several roles share.

use super::definition::read_named_plan;
use super::error::{Failure, library_error};
use super::programs::receive_passphrases;
use clap::Args;
use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};
use std::path::PathBuf;
use std::sync::LazyLock;
use tamga_keys::{Passphrase, Passphrases};
use tamga_labels::stations::StationIndex;
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::record::{Scope, UnitId};
use tamga_platform::disk::Disk;
use tamga_tables::read::{Encoding, Format};

/// The passphrases that this process has received from its parent.
pub(crate) static RECEIVED: LazyLock<Vec<Passphrase>> = LazyLock::new(receive_passphrases);

/// The scope of a record or key. Without any option, it is the whole election.
#[derive(Debug, Args)]
pub struct ScopeOptions {
    /// The number of the constituency that the record or key applies to.
    #[arg(long, value_name = "N", conflicts_with_all = ["station"])]
    pub constituency: Option<u32>,
    /// The number of the station that the record or key applies to, including all its units.
    #[arg(long, value_name = "N|CODE")]
    pub station: Option<String>,
    /// One unit of the station: 1 is the polling room, and higher numbers are mobile boxes.
    #[arg(long, value_name = "N", requires = "station")]
    pub unit: Option<u32>,
}

impl ScopeOptions {
    /// Returns the scope that the options select.
    pub(crate) fn to_scope(&self, stations: &StationIndex<'_>) -> Result<Scope, Failure> {
        let Some(typed) = &self.station else {
            return Ok(self.constituency.map_or(Scope::Election, Scope::Constituency));
        };
        let station = stations.find(typed).map_err(library_error)?;
        Ok(self.unit.map_or(Scope::Station(station), |unit| Scope::Unit(UnitId { station, unit })))
    }
}

/// The source of the stations' codes for a command that reads no ledger.
#[derive(Debug, Default, Args)]
pub struct StationCodeOptions {
    /// The election definition. Needed if stations have codes: without it, a station is its number in records.
    #[arg(long, value_name = "DIR|FILE|CODE")]
    pub definition: Option<PathBuf>,
}

impl StationCodeOptions {
    /// Reads the definition. Without the option, it is empty, and stations have no codes.
    pub fn read(&self, disk: &dyn Disk) -> Result<Definition, Failure> {
        let plan = self.definition.as_deref().map(|path| read_named_plan(disk, path)).transpose()?;
        Ok(plan.map(|plan| plan.definition().clone()).unwrap_or_default())
    }
}

#[derive(Debug, Clone, Args)]
pub struct GenesisOptions {
    /// The election's genesis digest from a source that you trust, such as a newspaper or gazette: 64 hexadecimal
    /// digits, optionally in groups of four. A pinned name (tamga trust add) also works. Default: the election named in
    /// place of an address, then TAMGA_GENESIS, then the only pinned election.
    #[arg(long, value_name = "DIGEST")]
    pub genesis: ElectionId,
}

#[derive(Debug, Clone, Args)]
pub struct SourceOptions {
    /// https://host:port or http://host:port of a node or mirror, the folder of a copy, or a pinned election's name;
    /// audit also accepts a court bundle. https://host:port#KEY accepts only a server whose public key has this
    /// SHA-256.
    #[arg(value_name = "LEDGER")]
    pub source: String,
    #[command(flatten)]
    pub pinned: GenesisOptions,
}

/// Options that choose the audit cache from which a query resumes.
#[derive(Debug, Default, Args)]
pub struct AuditCacheOptions {
    /// Read and verify everything again. By default, queries about a pinned election (tamga trust) resume from its last
    /// audit.
    #[arg(long)]
    pub afresh: bool,
    /// Resume from the audit cache written by `tamga audit --memory DIR`, and update it.
    #[arg(long, value_name = "DIR")]
    pub memory: Option<PathBuf>,
    /// Accept a past state: a source that is older than what this computer has already verified, or a removed node.
    #[arg(long)]
    pub past: bool,
}

/// The option to write a command's output as a spreadsheet too.
#[derive(Debug, Args)]
pub struct SpreadsheetOptions {
    /// Also write the output as a spreadsheet: .xlsx, or .csv for Kyrgyz and Russian regional settings.
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
}

/// The options that say how to open an input table.
#[derive(Debug, Default, Args)]
pub struct InputSheetOptions {
    /// The sheet to read, if several contain data.
    #[arg(long, value_name = "NAME")]
    pub sheet: Option<String>,
    /// The encoding of tables that are not UTF-8, such as windows-1251 or ibm866.
    #[arg(long, value_name = "NAME")]
    pub encoding: Option<Encoding>,
}

impl InputSheetOptions {
    /// Returns the input format. Everything except the sheet and the encoding is detected from the file.
    pub fn format(&self) -> Format {
        Format { encoding: self.encoding, sheet: self.sheet.clone(), ..Format::default() }
    }
}

/// The option that confirms the unread columns of an input table.
#[derive(Debug, Default, Args)]
pub struct IgnoredColumnOptions {
    /// Ignore this column of the table. Give its heading or number; may be repeated.
    #[arg(long, value_name = "COLUMN")]
    pub ignore_column: Vec<String>,
}

/// The source of a key file's passphrase, or of a hardware key's PIN. Without either option it is read from
/// `TAMGA_PASSPHRASE` or the terminal.
#[derive(Debug, Clone, Args)]
pub struct PassphraseOptions {
    /// A file whose first line is the passphrase. It must not be readable by other users.
    #[arg(long, value_name = "FILE")]
    pub passphrase_file: Option<PathBuf>,
    /// An open file descriptor whose first line is the passphrase.
    #[arg(long, value_name = "NUMBER", conflicts_with = "passphrase_file")]
    pub passphrase_fd: Option<u32>,
    #[arg(skip = RECEIVED.first().cloned())]
    pub typed: Option<Passphrase>,
}

impl PassphraseOptions {
    /// Creates the source for a passphrase that was typed into a page.
    pub(crate) fn from_typed(text: &str) -> Self {
        Self { passphrase_file: None, passphrase_fd: None, typed: Some(Passphrase::new(text)) }
    }

    /// Returns whether a passphrase is available without asking at the terminal.
    pub fn is_given(&self) -> bool {
        let has_variable = std::env::var_os(tamga_keys::PASSPHRASE_VARIABLE).is_some();
        self.passphrase_file.is_some() || self.passphrase_fd.is_some() || has_variable || self.typed.is_some()
    }

    pub fn source(&self) -> Passphrases {
        match &self.typed {
            Some(typed) => Passphrases::fixed(typed.as_str()),
            None => Passphrases::choose(self.passphrase_file.as_deref(), self.passphrase_fd),
        }
    }
}

/// Options of a command that serves pages to a browser on this machine.
#[derive(Debug, Args)]
pub struct BrowserOptions {
    /// The port of the pages on this machine. Default: any free port.
    #[arg(long, value_name = "PORT", default_value_t = 0, hide_default_value = true)]
    pub port: u16,
    /// Only print the address, without opening a browser.
    #[arg(long)]
    pub no_browser: bool,
}

#[derive(Debug, Clone, Args)]
pub struct NodeOptions {
    /// A node to submit to, with its public address. May be repeated. Default: the node that the ledger is read from.
    #[arg(long = "node", value_name = "ID=HOST:PORT", value_parser = parse_node_address)]
    pub nodes: Vec<(u32, String)>,
}

/// Options for signing a list of records with one key and submitting them.
#[derive(Debug, Args)]
pub struct SubmitAllOptions {
    #[command(flatten)]
    pub nodes: NodeOptions,
    /// The record.key to sign with.
    #[arg(long, value_name = "FILE")]
    pub key: PathBuf,
    #[command(flatten)]
    pub passphrase: PassphraseOptions,
    /// A file that stores the signed records, so that an interrupted command submits the same ones when run again.
    /// Created if missing.
    #[arg(long, value_name = "FILE")]
    pub records: PathBuf,
    /// The key's record number, for use without a node. By default, a node assigns a free one.
    #[arg(long, value_name = "N")]
    pub sequence: Option<u64>,
}

fn parse_node_address(text: &str) -> Result<(u32, String), String> {
    let (node, address) = text.split_once('=').ok_or("expected ID=HOST:PORT")?;
    let node = node.parse().map_err(|_| format!("{node:?} is not a node id"))?;
    Ok((node, address.to_owned()))
}

/// Parses `NAME=VALUE`.
pub fn parse_pair(text: &str) -> Result<(String, String), String> {
    let (name, value) = text.split_once('=').ok_or("expected NAME=VALUE")?;
    Ok((name.trim().to_owned(), value.trim().to_owned()))
}

/// Returns a parser that accepts the names in `choices`, and lists them in `--help`. It serves the ledger's enums,
/// which cannot derive clap's `ValueEnum` here.
pub fn one_of<N: Into<PossibleValue>, T: Copy + Send + Sync + 'static>(
    choices: impl IntoIterator<Item = (N, T)>,
) -> impl TypedValueParser<Value = T> {
    let choices: Vec<(PossibleValue, T)> = choices.into_iter().map(|(name, value)| (name.into(), value)).collect();
    PossibleValuesParser::new(choices.iter().map(|(name, _)| name.clone())).try_map(move |text| {
        choices.iter().find(|(name, _)| name.get_name() == text).map(|(_, value)| *value).ok_or(text)
    })
}
