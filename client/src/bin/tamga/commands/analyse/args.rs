//! Arguments of `tamga analyse`.

use clap::{Args, Subcommand};
use std::path::PathBuf;
use tamga_ledger::ids::Digest;
use tamga_workflows::support::options::{AuditCacheOptions, SourceOptions};
use tamga_workflows::support::table_options::TableOptions;

#[derive(Debug, Args)]
pub(crate) struct AnalyseArgs {
    #[command(subcommand)]
    pub(crate) command: AnalyseCommand,
}

#[derive(Debug, Subcommand)]
pub(crate) enum AnalyseCommand {
    /// Audit a ledger and write a report on it. Exit codes: 0 written, 1 the audit refuted the ledger, 2 could not
    /// analyse.
    Ledger(AnalyseLedgerArgs),
    /// Write a report on any table of protocols. Exit codes: 0 written, 2 could not analyse.
    Table(AnalyseTableArgs),
    /// Before election day, draw a random sample of stations for a quick count, and print a commitment to publish.
    #[command(subcommand)]
    Sample(SampleCommand),
}

#[derive(Debug, Subcommand)]
pub(crate) enum SampleCommand {
    /// Draw from the stations of a ledger.
    Ledger {
        #[command(flatten)]
        place: SourceOptions,
        #[command(flatten)]
        draw: DrawArgs,
    },
    /// Draw from the stations of a table.
    Table {
        /// A table of protocols with a row for every station. Its figures may be blank.
        #[arg(value_name = "FILE")]
        file: PathBuf,
        #[command(flatten)]
        layout: Box<TableLayoutArgs>,
        #[command(flatten)]
        draw: DrawArgs,
    },
}

#[derive(Debug, Args)]
pub(crate) struct DrawArgs {
    /// The number of stations to draw.
    #[arg(long, value_name = "N")]
    pub(crate) size: usize,
    /// The file to create for the sample. Keep it secret until the polls have closed.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct AnalyseLedgerArgs {
    #[command(flatten)]
    pub(crate) place: SourceOptions,
    #[command(flatten)]
    pub(crate) report: AnalysisReportArgs,
    #[command(flatten)]
    pub(crate) reading: TableOptions,
    /// The form's code, if the election has several.
    #[arg(long, value_name = "CODE", requires = "copies")]
    pub(crate) form: Option<String>,
    /// The number of voters whom one desk can identify in 15 minutes. Default: 45.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=100_000))]
    pub(crate) desk_limit: Option<u32>,
    #[command(flatten)]
    pub(crate) cache: AuditCacheOptions,
}

#[derive(Debug, Args)]
pub(crate) struct AnalyseTableArgs {
    /// The official protocols, one row for each station. Omit it to make a quick count from --copies alone.
    #[arg(value_name = "FILE", required_unless_present = "copies")]
    pub(crate) file: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) layout: Box<TableLayoutArgs>,
    #[command(flatten)]
    pub(crate) report: AnalysisReportArgs,
    /// The machine protocols, in a table with the same columns.
    #[arg(long, value_name = "FILE", requires = "file")]
    pub(crate) machine: Option<PathBuf>,
    /// The sheet that has the copies.
    #[arg(long, value_name = "NAME", requires = "copies")]
    pub(crate) copies_sheet: Option<String>,
    /// The sheet that has the machine protocols.
    #[arg(long, value_name = "NAME", requires = "machine")]
    pub(crate) machine_sheet: Option<String>,
    /// The form line with the number of voters on the roll. Default: recognised by its title, or else the first line.
    #[arg(long, value_name = "CODE")]
    pub(crate) voters_line: Option<String>,
    /// The form line with the number of voters from other stations. Default: recognised by its title.
    #[arg(long, value_name = "CODE")]
    pub(crate) visitors_line: Option<String>,
    /// The report's title. Default: the table's file name.
    #[arg(long, value_name = "TEXT")]
    pub(crate) title: Option<String>,
}

/// The options that say how to read a table of protocols.
#[derive(Debug, Args)]
pub(crate) struct TableLayoutArgs {
    /// The code of a built-in form (`tamga protocols form` lists them), or a form file.
    #[arg(long, value_name = "CODE|FILE", requires = "mapping")]
    pub(crate) form: Option<String>,
    /// The file that maps columns to lines of the form (docs/guides/check-protocols.md).
    #[arg(long, value_name = "FILE", requires = "form")]
    pub(crate) mapping: Option<PathBuf>,
    /// The heading or number of the column that names the station. Default: recognised by its heading.
    #[arg(long, value_name = "COLUMN", conflicts_with = "mapping")]
    pub(crate) station_column: Option<String>,
    /// The column that names the station's region.
    #[arg(long, value_name = "COLUMN", conflicts_with = "mapping")]
    pub(crate) region_column: Option<String>,
    /// The column that names the station's district.
    #[arg(long, value_name = "COLUMN", conflicts_with = "mapping")]
    pub(crate) district_column: Option<String>,
    /// The column with the number of voters on the roll.
    #[arg(long, value_name = "COLUMN", conflicts_with = "mapping")]
    pub(crate) roll_column: Option<String>,
    /// The first and the last column of candidates' votes.
    #[arg(long, num_args = 2, value_names = ["FIRST", "LAST"], conflicts_with = "mapping")]
    pub(crate) candidate_columns: Vec<String>,
    #[command(flatten)]
    pub(crate) reading: TableOptions,
    /// Read an empty cell as zero, in a row that has other votes.
    #[arg(long, conflicts_with = "mapping")]
    pub(crate) empty_is_zero: bool,
}

/// The options that reports on ledgers and on tables share.
#[derive(Debug, Args)]
pub(crate) struct AnalysisReportArgs {
    /// The folder for the report and its data. An earlier report in it is replaced.
    #[arg(long, value_name = "DIR")]
    pub(crate) out: PathBuf,
    /// A table of the observer's own copies of protocols, for a quick count (docs/guides/analyse.md).
    #[arg(long, value_name = "FILE")]
    pub(crate) copies: Option<PathBuf>,
    /// The sample written by tamga analyse sample. The quick count then uses only the drawn stations.
    #[arg(long, value_name = "FILE", requires = "copies")]
    pub(crate) sample: Option<PathBuf>,
    /// The commitment that was published before the day. The sample must match it.
    #[arg(long, value_name = "SHA256", requires = "sample")]
    pub(crate) commitment: Option<Digest>,
    /// The ballot position of the candidate to chart. Default: the leader in each constituency.
    #[arg(long, value_name = "N")]
    pub(crate) candidate: Option<usize>,
}
