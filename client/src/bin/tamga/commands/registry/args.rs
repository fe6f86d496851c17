//! Tables of protocols, and the voters' roll.

use std::path::PathBuf;

use clap::{Args, Subcommand, ValueEnum};
use tamga_client::registry::RollColumns;
use tamga_tables::read::Format;

use super::{Going, NodeAddresses, PassphraseArguments, Pinned, Place, SheetOut, SubmitAll};

/// Which part of a file is the table.
#[derive(Debug, Args)]
pub(crate) struct SheetOf {
    /// Which sheet of the workbook, if several have cells.
    #[arg(long, value_name = "NAME")]
    pub(crate) sheet: Option<String>,
}

impl SheetOf {
    /// Everything else of the file is found out.
    pub(crate) fn format(&self) -> Format {
        Format { sheet: self.sheet.clone(), ..Format::default() }
    }
}

#[derive(Debug, Subcommand)]
pub(crate) enum Protocols {
    /// Check every row of a table. Exit codes: 0 clean, 1 findings, 2 could not check.
    Check(ProtocolsCheck),
    /// Compare an observer's own copies of protocols, typed into a table, with the ledger. The largest differences come first. Exit
    /// codes: 0 none, 1 some, 2 could not compare.
    Compare(ProtocolsCompare),
    /// Write a draft for each paper protocol that the commission has typed into a table.
    Enter(ProtocolsEnter),
    /// Print a mapping to fill in, made from the table's header.
    Draft(ProtocolsDraft),
    /// Print a form that comes with the program, or the codes of all.
    Form {
        /// Its code.
        form: Option<String>,
    },
}

#[derive(Debug, Args)]
pub(crate) struct ProtocolsCheck {
    /// Code of a form that comes with the program (`tamga protocols form` lists them), or a form file.
    #[arg(long, value_name = "CODE|FILE")]
    pub(crate) form: String,
    /// Which column is which line (docs/PROTOCOLS.md).
    #[arg(long, value_name = "FILE")]
    pub(crate) mapping: PathBuf,
    /// The table: one row for each protocol.
    #[arg(value_name = "FILE")]
    pub(crate) file: PathBuf,
    #[command(flatten)]
    pub(crate) of: SheetOf,
    /// Also write every finding to this file: .csv for programs, .xlsx for a double click.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: Option<PathBuf>,
    /// Most findings that are listed; all are counted, and all go to --out.
    #[arg(long, value_name = "N", default_value_t = 1_000_000)]
    pub(crate) list: usize,
}

#[derive(Debug, Args)]
pub(crate) struct ProtocolsCompare {
    #[command(flatten)]
    pub(crate) place: Place,
    /// The copies (.xlsx, .ods, CSV), a row for each unit: station, lines of the form, votes (docs/PROTOCOLS.md).
    #[arg(value_name = "FILE")]
    pub(crate) table: PathBuf,
    #[command(flatten)]
    pub(crate) of: SheetOf,
    /// The form's code, if the election has several.
    #[arg(long, value_name = "CODE")]
    pub(crate) form: Option<String>,
    #[command(flatten)]
    pub(crate) sheet: SheetOut,
    #[command(flatten)]
    pub(crate) going: Going,
}

#[derive(Debug, Args)]
pub(crate) struct ProtocolsEnter {
    #[command(flatten)]
    pub(crate) place: Place,
    /// The protocols (.xlsx, .ods, CSV), a row for each unit: station, lines of the form, votes (docs/PROTOCOLS.md).
    #[arg(value_name = "FILE")]
    pub(crate) table: PathBuf,
    #[command(flatten)]
    pub(crate) of: SheetOf,
    /// The form's code, if the election has several.
    #[arg(long, value_name = "CODE")]
    pub(crate) form: Option<String>,
    /// The folder of the scanned papers: 12-1.pdf is that of station 12, unit 1.
    #[arg(long, value_name = "DIR")]
    pub(crate) scans: PathBuf,
    /// A folder for what opens the protocols' cells: secret files.
    #[arg(long, value_name = "DIR")]
    pub(crate) secrets: Option<PathBuf>,
    /// A signer; the first is the author. Without it, the commission alone. Rules version 4 also needs a second
    /// organisation.
    #[arg(long, value_name = "NAME|KEY")]
    pub(crate) by: Vec<String>,
    /// A folder for the drafts.
    #[arg(long, value_name = "DIR")]
    pub(crate) out: PathBuf,
    /// The first draft's number, for work without a node: above every number that the commission has used.
    #[arg(long, value_name = "N")]
    pub(crate) sequence: Option<u64>,
    /// The commission's record.key, if it is at hand: signs the request for numbers. Requests without a signature share a smaller
    /// supply, which strangers can use up.
    #[arg(long, value_name = "FILE", conflicts_with = "sequence")]
    pub(crate) reserve_with: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseArguments,
}

#[derive(Debug, Args)]
pub(crate) struct ProtocolsDraft {
    /// Code of a form that comes with the program, or a form file.
    #[arg(long, value_name = "CODE|FILE")]
    pub(crate) form: String,
    /// The table.
    #[arg(value_name = "FILE")]
    pub(crate) file: PathBuf,
    #[command(flatten)]
    pub(crate) of: SheetOf,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Roll {
    /// Turn a table of voters into roll leaves by station. Exit codes: 0 imported, 1 faults and nothing imported, 2 could not.
    Import(RollImport),
    /// Show an imported roll: voters by station.
    Show {
        /// What `tamga roll import` wrote.
        roll: PathBuf,
    },
    /// Submit the records of an imported roll, signed by the registry. Exit codes: 0 all accepted, 1 not all, 2 could not.
    Submit(RollSubmit),
    /// Amend the rolls in the ledger until they are an imported roll. Who is not on it is struck off. Exit codes as
    /// with `submit`.
    Amend(RollAmend),
    /// Is a voter on the roll, and where? The personal number is read from the input. Exit codes: 0 yes, 1 no, 2 could not.
    Find(RollFind),
    /// Ask the nodes, signed by the registry, whether a voter is on the roll, where, and admitted already. The personal number is read from
    /// the input; only the registry's key may ask. Exit codes: 0 listed, 1 not listed, 2 could not.
    Listed(RollListed),
}

#[derive(Debug, Args)]
pub(crate) struct RollKeys {
    #[command(flatten)]
    pub(crate) pinned: Pinned,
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

/// Which part of a file has the voters.
#[derive(Debug, Args)]
pub(crate) struct VotersOf {
    #[command(flatten)]
    sheet: SheetOf,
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

impl VotersOf {
    pub(crate) fn format(&self) -> Format {
        self.sheet.format()
    }

    pub(crate) fn columns(&self) -> Option<RollColumns> {
        let (pin, station) = self.pin_column.clone().zip(self.station_column.clone())?;
        Some(RollColumns { pin, station })
    }
}

#[derive(Debug, Args)]
pub(crate) struct RollImport {
    /// The table: CSV, .xlsx or .ods with the columns `pin` and `station`, one voter a row.
    #[arg(value_name = "TABLE")]
    pub(crate) table: PathBuf,
    #[command(flatten)]
    pub(crate) of: VotersOf,
    #[command(flatten)]
    pub(crate) keys: RollKeys,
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
pub(crate) struct RollSubmit {
    /// What `tamga roll import` wrote.
    pub(crate) roll: PathBuf,
    #[command(flatten)]
    pub(crate) place: Place,
    /// Version of the list.
    #[arg(long, default_value_t = 1, value_name = "N")]
    pub(crate) list_version: u32,
    /// Do not ask before what cannot be undone.
    #[arg(long)]
    pub(crate) yes: bool,
    #[command(flatten)]
    pub(crate) submit: SubmitAll,
}

#[derive(Debug, Args)]
pub(crate) struct RollAmend {
    /// The roll as it is to be: what `tamga roll import` wrote from the corrected table.
    pub(crate) roll: PathBuf,
    #[command(flatten)]
    pub(crate) place: Place,
    /// Why.
    #[arg(long, value_enum)]
    pub(crate) basis: BasisOfAmendment,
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
    pub(crate) submit: SubmitAll,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum BasisOfAmendment {
    Moved,
    LeftOut,
    Struck,
    Court,
    Corrected,
}

#[derive(Debug, Args)]
pub(crate) struct RollFind {
    /// What `tamga roll import` wrote.
    pub(crate) roll: PathBuf,
    #[command(flatten)]
    pub(crate) keys: RollKeys,
}

#[derive(Debug, Args)]
pub(crate) struct RollListed {
    #[command(flatten)]
    pub(crate) where_from: ListedAt,
    /// https://host:port or http://host:port of a node or mirror, or the folder of a copy: who the nodes are is read there.
    #[arg(value_name = "URL|DIR")]
    pub(crate) source: String,
    #[command(flatten)]
    pub(crate) keys: RollKeys,
    #[command(flatten)]
    pub(crate) nodes: NodeAddresses,
    /// The registry's record.key, which signs the question.
    #[arg(long, value_name = "FILE")]
    pub(crate) key: PathBuf,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseArguments,
}

#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
pub(crate) struct ListedAt {
    /// What `tamga roll import` wrote: the voter's station is found in it.
    #[arg(long, value_name = "FILE")]
    pub(crate) roll: Option<PathBuf>,
    /// The station on whose roll the voter is looked for.
    #[arg(long, value_name = "N")]
    pub(crate) station: Option<u32>,
}
