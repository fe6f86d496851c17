//! Arguments of `tamga protocols`.

use super::publish_args::{ProtocolsDefineArgs, ProtocolsPublishArgs, ProtocolsRehearseArgs};
use clap::{Args, Subcommand};
use std::path::PathBuf;
use tamga_workflows::support::options::{
    AuditCacheOptions, InputSheetOptions, PassphraseOptions, SourceOptions, SpreadsheetOptions, StationCodeOptions,
};
use tamga_workflows::support::table_options::TableOptions;

#[derive(Debug, Subcommand)]
pub(crate) enum ProtocolsCommand {
    /// Define an election from a table of stations or results, for a commission that only publishes its protocols.
    Define(Box<ProtocolsDefineArgs>),
    /// Found that election on four nodes on this machine, publish a table, and serve the site until stopped.
    Rehearse(Box<ProtocolsRehearseArgs>),
    /// Publish the new and changed rows of a commission's export; safe to repeat. Exit codes: 0 the ledger matches the
    /// table, 1 some rows were not filed or have vanished, 2 could not finish.
    Publish(Box<ProtocolsPublishArgs>),
    /// Check every row of a table. Exit codes: 0 clean, 1 findings, 2 could not check.
    Check(ProtocolsCheckArgs),
    /// Compare an observer's own copies of protocols, typed into a table, with the ledger. The largest differences come
    /// first. Exit codes: 0 no differences, 1 differences found, 2 could not compare.
    Compare(Box<ProtocolsCompareArgs>),
    /// Write a draft for each paper protocol that the commission has typed into a table.
    Enter(Box<ProtocolsEnterArgs>),
    /// Write an empty table with the headings that `enter` and `compare` read.
    Template(ProtocolsTemplateArgs),
    /// Before signing drafts of protocols, list the scan that each one records. Exit codes: 0 all found, 1 not all, 2
    /// could not check.
    Scans(ProtocolsScansArgs),
    /// Print a template for the column mapping, based on the table's header.
    Draft(ProtocolsDraftArgs),
    /// Print a built-in form, or list the codes of all built-in forms.
    Form {
        /// The form's code.
        form: Option<String>,
    },
}

#[derive(Debug, Args)]
pub(crate) struct ProtocolsCheckArgs {
    /// The code of a built-in form (`tamga protocols form` lists them), or a form file.
    #[arg(long, value_name = "CODE|FILE")]
    pub(crate) form: String,
    /// The file that maps columns to lines of the form (docs/guides/check-protocols.md).
    #[arg(long, value_name = "FILE")]
    pub(crate) mapping: PathBuf,
    /// The table: one row for each protocol.
    #[arg(value_name = "FILE")]
    pub(crate) file: PathBuf,
    #[command(flatten)]
    pub(crate) reading: TableOptions,
    /// Also write every finding to this file: .csv for programs, .xlsx for spreadsheets.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: Option<PathBuf>,
    /// The maximum number of findings to list. All are counted, and all are written to --out.
    #[arg(long, value_name = "N", default_value_t = 1_000_000)]
    pub(crate) list: usize,
}

#[derive(Debug, Args)]
pub(crate) struct ProtocolsCompareArgs {
    #[command(flatten)]
    pub(crate) place: SourceOptions,
    /// The copies (.xlsx, .ods, CSV), a row for each unit: station, lines of the form, votes
    /// (docs/guides/check-protocols.md).
    #[arg(value_name = "FILE")]
    pub(crate) table: PathBuf,
    #[command(flatten)]
    pub(crate) reading: TableOptions,
    /// The form's code, if the election has several.
    #[arg(long, value_name = "CODE")]
    pub(crate) form: Option<String>,
    /// Compare with the ledger as it was when it had this many entries.
    #[arg(long, value_name = "N")]
    pub(crate) size: Option<u64>,
    #[command(flatten)]
    pub(crate) sheet: SpreadsheetOptions,
    #[command(flatten)]
    pub(crate) exhibit: ExhibitArgs,
    #[command(flatten)]
    pub(crate) cache: AuditCacheOptions,
}

#[derive(Debug, Args)]
pub(crate) struct ProtocolsEnterArgs {
    #[command(flatten)]
    pub(crate) place: SourceOptions,
    /// The protocols (.xlsx, .ods, CSV), a row for each unit: station, lines of the form, votes
    /// (docs/guides/check-protocols.md).
    #[arg(value_name = "FILE")]
    pub(crate) table: PathBuf,
    #[command(flatten)]
    pub(crate) reading: TableOptions,
    /// The form's code, if the election has several.
    #[arg(long, value_name = "CODE")]
    pub(crate) form: Option<String>,
    /// The folder of scanned protocols. For example, 12-1.pdf is for station 12, unit 1.
    #[arg(long, value_name = "DIR")]
    pub(crate) scans: PathBuf,
    /// Declare that no scan shows the counts of remote ballots, because those are on a separate sheet. Otherwise the
    /// scans of units with such ballots are withheld.
    #[arg(long)]
    pub(crate) own_sheets: bool,
    /// The line of the form that counts the ballots of other constituencies, if its title does not say so. Each unit's
    /// rows for those constituencies must add up to it.
    #[arg(long, value_name = "CODE")]
    pub(crate) other_ballots_line: Option<String>,
    /// Confirm that these rows match their paper protocols, although they or their scans look copied or incomplete.
    #[arg(long, value_name = "ROW,…", value_delimiter = ',')]
    pub(crate) confirm_rows: Vec<u64>,
    /// A folder for the secret seeds of the protocols' hidden cells.
    #[arg(long, value_name = "DIR")]
    pub(crate) secrets: Option<PathBuf>,
    /// The folder of audit codes from the stations' secret sheets, for units with hidden votes. For example, 12-1.txt
    /// is for station 12, unit 1.
    #[arg(long, value_name = "DIR")]
    pub(crate) audit_codes: Option<PathBuf>,
    /// Replace the hand protocols that these units already have, as after a recount.
    #[arg(long)]
    pub(crate) replace: bool,
    /// Draft nothing, but compare the table with this file of another organisation's drafts. Exits with 1 if they
    /// differ.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["out", "submit_with", "secrets"])]
    pub(crate) compare: Option<PathBuf>,
    /// A signer; the first is the author. Name the commission and a second organisation.
    #[arg(long, value_name = "NAME|KEY")]
    pub(crate) by: Vec<String>,
    /// A folder for the drafts.
    #[arg(long, value_name = "DIR", required_unless_present = "compare")]
    pub(crate) out: Option<PathBuf>,
    /// The first draft's record number, for use without a node. It must exceed every number that the commission has
    /// used.
    #[arg(long, value_name = "N")]
    pub(crate) sequence: Option<u64>,
    /// The commission's record.key, if available, to sign the request for record numbers. Unsigned requests draw on a
    /// smaller shared pool, which anyone can exhaust.
    #[arg(long, value_name = "FILE", conflicts_with = "sequence")]
    pub(crate) reserve_with: Option<PathBuf>,
    /// The record.key of every signer, to sign and submit the draft immediately.
    #[arg(long, value_name = "FILE", num_args = 1..)]
    pub(crate) submit_with: Vec<PathBuf>,
    /// Do not ask for confirmation of an irreversible step.
    #[arg(long)]
    pub(crate) yes: bool,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseOptions,
}

#[derive(Debug, Args)]
pub(crate) struct ProtocolsTemplateArgs {
    #[command(flatten)]
    pub(crate) place: SourceOptions,
    /// The form's code, if the election has several.
    #[arg(long, value_name = "CODE")]
    pub(crate) form: Option<String>,
    /// Name this constituency's candidates in the headings. Without it, an election with several constituencies gets
    /// ballot positions.
    #[arg(long, value_name = "N")]
    pub(crate) constituency: Option<u32>,
    /// The file to create: .xlsx or .csv. An existing file is never replaced.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct ProtocolsScansArgs {
    /// The file protocols.drafts, written by `tamga protocols enter`.
    #[arg(value_name = "FILE")]
    pub(crate) drafts: PathBuf,
    /// The folder of scanned protocols. For example, 12-1.pdf is for station 12, unit 1.
    #[arg(long, value_name = "DIR")]
    pub(crate) scans: PathBuf,
    #[command(flatten)]
    pub(crate) codes: StationCodeOptions,
}

#[derive(Debug, Args)]
pub(crate) struct ProtocolsDraftArgs {
    /// The code of a built-in form, or a form file.
    #[arg(long, value_name = "CODE|FILE")]
    pub(crate) form: String,
    /// The table of protocols whose header is to be read.
    #[arg(value_name = "FILE")]
    pub(crate) file: PathBuf,
    #[command(flatten)]
    pub(crate) input: InputSheetOptions,
}

#[derive(Debug, Args)]
pub(crate) struct ExhibitArgs {
    /// Write a report for a court: each copy beside every version in the ledger, and the outcome if the copies are
    /// right.
    #[arg(long, value_name = "FILE")]
    pub(crate) html: Option<PathBuf>,
    /// A photograph or scan of a paper, for the report. May be repeated.
    #[arg(long, value_name = "FILE", requires = "html")]
    pub(crate) picture: Vec<PathBuf>,
}
