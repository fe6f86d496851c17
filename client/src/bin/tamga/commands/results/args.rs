//! Arguments of the commands that show results and reports.

use crate::support::args::{AuditCacheArgs, SourceArgs, SpreadsheetArgs};
use clap::Args;
use std::path::PathBuf;
use tamga_client::author::TypedTime;

#[derive(Debug, Args)]
pub(crate) struct CustodyArgs {
    #[command(flatten)]
    pub(crate) place: SourceArgs,
    /// Only this piece, from its first event on. Exit code 1 if nothing is known of it.
    #[arg(long)]
    pub(crate) serial: Option<String>,
}

#[derive(Debug, Args)]
pub(crate) struct ResultsArgs {
    #[command(flatten)]
    pub(crate) place: SourceArgs,
    #[command(flatten)]
    pub(crate) cache: AuditCacheArgs,
    /// What the ledger said when it had so many entries.
    #[arg(long, value_name = "N", conflicts_with = "before")]
    pub(crate) size: Option<u64>,
    /// What the ledger said before the entry at this leaf, for example before a court's decision.
    #[arg(long, value_name = "LEAF")]
    pub(crate) before: Option<u64>,
    /// What has changed since this time, and by which acts: `21:00`, or with a date.
    #[arg(long, value_name = "TIME", conflicts_with_all = ["size", "before", "out"])]
    pub(crate) since: Option<TypedTime>,
    /// Only this constituency, with its stations and units.
    #[arg(long, value_name = "N")]
    pub(crate) constituency: Option<u32>,
    /// Only this region or district: its turnout, its shown counts and its units.
    #[arg(long, value_name = "N", conflicts_with = "since")]
    pub(crate) territory: Option<u32>,
    /// List so many of the largest differences between machine and hand.
    #[arg(long, value_name = "N", default_value_t = 10)]
    pub(crate) differences: usize,
    #[command(flatten)]
    pub(crate) sheet: SpreadsheetArgs,
}

#[derive(Debug, Args)]
pub(crate) struct UnitArgs {
    #[command(flatten)]
    pub(crate) place: SourceArgs,
    #[command(flatten)]
    pub(crate) cache: AuditCacheArgs,
    /// The station.
    #[arg(long, value_name = "N")]
    pub(crate) station: u32,
    /// Its unit: 1 the hall, mobile boxes follow.
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub(crate) unit: u32,
}

#[derive(Debug, Args)]
pub(crate) struct TablesArgs {
    #[command(flatten)]
    pub(crate) place: SourceArgs,
    #[command(flatten)]
    pub(crate) cache: AuditCacheArgs,
    #[command(flatten)]
    pub(crate) sheet: SpreadsheetArgs,
}

#[derive(Debug, Args)]
pub(crate) struct AnomaliesArgs {
    #[command(flatten)]
    pub(crate) place: SourceArgs,
    #[command(flatten)]
    pub(crate) cache: AuditCacheArgs,
    /// How many entries of each kind are listed; all are counted, and all stand in the table of --out.
    #[arg(long, value_name = "N", default_value_t = 20)]
    pub(crate) listed: usize,
    #[command(flatten)]
    pub(crate) sheet: SpreadsheetArgs,
}

#[derive(Debug, Args)]
pub(crate) struct ExportArgs {
    #[command(flatten)]
    pub(crate) place: SourceArgs,
    #[command(flatten)]
    pub(crate) cache: AuditCacheArgs,
    /// The folder to write into.
    #[arg(long, value_name = "DIR")]
    pub(crate) out: PathBuf,
    /// Write tables that a double click opens rightly on Kyrgyz and Russian computers: semicolons between the columns, and a
    /// mark in front that says UTF-8. Without it they are plain CSV, for programs.
    #[arg(long)]
    pub(crate) spreadsheet: bool,
}
