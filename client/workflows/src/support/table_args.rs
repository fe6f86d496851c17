//! The options that say how to read a table.

use super::args::{IgnoredColumnArgs, InputSheetArgs};
use clap::Args;
use std::path::PathBuf;
use tamga_author::table::ColumnChoice;

#[derive(Debug, Default, Args)]
pub struct TableArgs {
    /// Say what a column holds, such as station=Code. Give its heading or number; may be repeated. The roles are listed
    /// in docs/reference/tables.md.
    #[arg(long, value_name = "ROLE=COLUMN")]
    pub column: Vec<ColumnChoice>,
    #[command(flatten)]
    pub ignored: IgnoredColumnArgs,
    #[command(flatten)]
    pub input: InputSheetArgs,
    /// Leave out these rows of the table.
    #[arg(long, value_name = "ROW,…", value_delimiter = ',')]
    pub skip_rows: Vec<u64>,
    /// Keep the corrected columns in this file, and apply those that it already has.
    #[arg(long, value_name = "FILE")]
    pub columns_file: Option<PathBuf>,
}

#[derive(Debug, Default, Args)]
pub struct ListTablesArgs {
    #[command(flatten)]
    pub input: InputSheetArgs,
    /// The sheet that has the candidates.
    #[arg(long, value_name = "NAME", requires = "candidates")]
    pub candidates_sheet: Option<String>,
    /// The sheet that has the stations.
    #[arg(long, value_name = "NAME", requires = "stations")]
    pub stations_sheet: Option<String>,
    /// Say what a column of the table of candidates holds, such as name=Party or ignore=Seats. May be repeated.
    #[arg(long, value_name = "ROLE=COLUMN", requires = "candidates")]
    pub candidates_column: Vec<ColumnChoice>,
    /// Say what a column of the table of stations holds, such as district=Area. May be repeated.
    #[arg(long, value_name = "ROLE=COLUMN", requires = "stations")]
    pub stations_column: Vec<ColumnChoice>,
    /// Ignore this column of the table. Give its heading or number; may be repeated.
    #[arg(long, value_name = "COLUMN")]
    pub ignore_column: Vec<String>,
}
