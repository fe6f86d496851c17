//! Arguments of `tamga protocols`.

use crate::support::args::{AuditCacheArgs, InputSheetArgs, PassphraseArgs, SourceArgs, SpreadsheetArgs};
use clap::{Args, Subcommand};
use std::path::PathBuf;

#[derive(Debug, Subcommand)]
pub(crate) enum ProtocolsCommand {
    /// Check every row of a table. Exit codes: 0 clean, 1 findings, 2 could not check.
    Check(ProtocolsCheckArgs),
    /// Compare an observer's own copies of protocols, typed into a table, with the ledger. The largest differences come first. Exit
    /// codes: 0 none, 1 some, 2 could not compare.
    Compare(ProtocolsCompareArgs),
    /// Write a draft for each paper protocol that the commission has typed into a table.
    Enter(ProtocolsEnterArgs),
    /// Print a mapping to fill in, made from the table's header.
    Draft(ProtocolsDraftArgs),
    /// Print a form that comes with the program, or the codes of all.
    Form {
        /// Its code.
        form: Option<String>,
    },
}

#[derive(Debug, Args)]
pub(crate) struct ProtocolsCheckArgs {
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
    pub(crate) input: InputSheetArgs,
    /// Also write every finding to this file: .csv for programs, .xlsx for a double click.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: Option<PathBuf>,
    /// Most findings that are listed; all are counted, and all go to --out.
    #[arg(long, value_name = "N", default_value_t = 1_000_000)]
    pub(crate) list: usize,
}

#[derive(Debug, Args)]
pub(crate) struct ProtocolsCompareArgs {
    #[command(flatten)]
    pub(crate) place: SourceArgs,
    /// The copies (.xlsx, .ods, CSV), a row for each unit: station, lines of the form, votes (docs/PROTOCOLS.md).
    #[arg(value_name = "FILE")]
    pub(crate) table: PathBuf,
    #[command(flatten)]
    pub(crate) input: InputSheetArgs,
    /// The form's code, if the election has several.
    #[arg(long, value_name = "CODE")]
    pub(crate) form: Option<String>,
    #[command(flatten)]
    pub(crate) sheet: SpreadsheetArgs,
    #[command(flatten)]
    pub(crate) cache: AuditCacheArgs,
}

#[derive(Debug, Args)]
pub(crate) struct ProtocolsEnterArgs {
    #[command(flatten)]
    pub(crate) place: SourceArgs,
    /// The protocols (.xlsx, .ods, CSV), a row for each unit: station, lines of the form, votes (docs/PROTOCOLS.md).
    #[arg(value_name = "FILE")]
    pub(crate) table: PathBuf,
    #[command(flatten)]
    pub(crate) input: InputSheetArgs,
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
    pub(crate) passphrase: PassphraseArgs,
}

#[derive(Debug, Args)]
pub(crate) struct ProtocolsDraftArgs {
    /// Code of a form that comes with the program, or a form file.
    #[arg(long, value_name = "CODE|FILE")]
    pub(crate) form: String,
    /// The table.
    #[arg(value_name = "FILE")]
    pub(crate) file: PathBuf,
    #[command(flatten)]
    pub(crate) input: InputSheetArgs,
}
