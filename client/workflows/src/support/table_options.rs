//! The options that say how to read a table.

use crate::support::options::{IgnoredColumnOptions, InputSheetOptions};
use clap::Args;
use std::path::PathBuf;
use tamga_import::table::ColumnChoice;

#[derive(Debug, Default, Args)]
pub struct TableOptions {
    /// Say what a column holds, such as station=Code. Give its heading or number; may be repeated. The roles are listed
    /// in docs/reference/tables.md.
    #[arg(long, value_name = "ROLE=COLUMN")]
    pub column: Vec<ColumnChoice>,
    #[command(flatten)]
    pub ignored: IgnoredColumnOptions,
    #[command(flatten)]
    pub input: InputSheetOptions,
    /// Leave out these rows of the table.
    #[arg(long, value_name = "ROW,…", value_delimiter = ',')]
    pub skip_rows: Vec<u64>,
    /// Keep the corrected columns in this file, and apply those that it already has.
    #[arg(long, value_name = "FILE")]
    pub columns_file: Option<PathBuf>,
}

#[derive(Debug, Default, Args)]
pub struct ListTablesOptions {
    #[command(flatten)]
    pub input: InputSheetOptions,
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
