//! Arguments of the commands that show results and reports.

use clap::Args;
use std::path::PathBuf;
use tamga_author::author::TypedTime;
use tamga_workflows::support::options::{AuditCacheOptions, SourceOptions, SpreadsheetOptions};

#[derive(Debug, Args)]
pub(crate) struct CustodyArgs {
    #[command(flatten)]
    pub(crate) place: SourceOptions,
    /// Show the full history of this piece of equipment only. Exit code 1 if it is unknown.
    #[arg(long)]
    pub(crate) serial: Option<String>,
}

#[derive(Debug, Args)]
pub(crate) struct ResultsArgs {
    #[command(flatten)]
    pub(crate) place: SourceOptions,
    #[command(flatten)]
    pub(crate) cache: AuditCacheOptions,
    /// Show the state of the ledger when it had this many entries.
    #[arg(long, value_name = "N", conflicts_with = "before")]
    pub(crate) size: Option<u64>,
    /// Show the state of the ledger just before this entry, for example before a court decision.
    #[arg(long, value_name = "LEAF")]
    pub(crate) before: Option<u64>,
    /// Show the changes since this time, and the acts that caused them: `21:00`, optionally with a date.
    #[arg(long, value_name = "TIME", conflicts_with_all = ["size", "before", "out"])]
    pub(crate) since: Option<TypedTime>,
    /// Only this constituency, with its stations and units.
    #[arg(long, value_name = "N")]
    pub(crate) constituency: Option<u32>,
    /// Show only this region or district: its turnout, its public vote counts and its units.
    #[arg(long, value_name = "N", conflicts_with = "since")]
    pub(crate) territory: Option<u32>,
    /// List this many of the largest differences between the machine and hand counts.
    #[arg(long, value_name = "N", default_value_t = 10)]
    pub(crate) differences: usize,
    #[command(flatten)]
    pub(crate) sheet: SpreadsheetOptions,
}

#[derive(Debug, Args)]
pub(crate) struct UnitArgs {
    #[command(flatten)]
    pub(crate) place: SourceOptions,
    #[command(flatten)]
    pub(crate) cache: AuditCacheOptions,
    /// The polling station's number.
    #[arg(long, value_name = "N|CODE")]
    pub(crate) station: String,
    /// The station's unit: 1 is the polling room, and higher numbers are mobile boxes.
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub(crate) unit: u32,
}

#[derive(Debug, Args)]
pub(crate) struct TablesArgs {
    #[command(flatten)]
    pub(crate) place: SourceOptions,
    #[command(flatten)]
    pub(crate) cache: AuditCacheOptions,
    #[command(flatten)]
    pub(crate) sheet: SpreadsheetOptions,
}

#[derive(Debug, Args)]
pub(crate) struct AnomaliesArgs {
    #[command(flatten)]
    pub(crate) place: SourceOptions,
    #[command(flatten)]
    pub(crate) cache: AuditCacheOptions,
    /// How many entries of each kind to list. All are counted, and all are written to the --out table.
    #[arg(long, value_name = "N", default_value_t = 20)]
    pub(crate) listed: usize,
    #[command(flatten)]
    pub(crate) sheet: SpreadsheetOptions,
}

#[derive(Debug, Args)]
pub(crate) struct ExportArgs {
    #[command(flatten)]
    pub(crate) place: SourceOptions,
    #[command(flatten)]
    pub(crate) cache: AuditCacheOptions,
    /// The folder to write into.
    #[arg(long, value_name = "DIR")]
    pub(crate) out: PathBuf,
    /// Write CSV for spreadsheet programs with Kyrgyz or Russian regional settings: semicolon separators and a UTF-8
    /// byte order mark. Default: plain CSV.
    #[arg(long)]
    pub(crate) spreadsheet: bool,
}
