//! The options that say how to read a table.

use super::convert;
use super::shared::{IgnoredColumnArgs, InputSheetArgs};
use clap::Args;
use std::path::PathBuf;
use tamga_import::table::ColumnChoice;
use tamga_workflows::support::table_options::{ListTablesOptions, TableOptions};

#[derive(Debug, Args)]
pub(crate) struct TableArgs {
    /// Say what a column holds, such as station=Code. Give its heading or number; may be repeated. The roles are listed
    /// in docs/reference/tables.md.
    #[arg(long, value_name = "ROLE=COLUMN")]
    column: Vec<ColumnChoice>,
    #[command(flatten)]
    ignored: IgnoredColumnArgs,
    #[command(flatten)]
    input: InputSheetArgs,
    /// Leave out these rows of the table.
    #[arg(long, value_name = "ROW,…", value_delimiter = ',')]
    skip_rows: Vec<u64>,
    /// Keep the corrected columns in this file, and apply those that it already has.
    #[arg(long, value_name = "FILE")]
    columns_file: Option<PathBuf>,
}

convert!(struct TableArgs => TableOptions { column, ignored, input, skip_rows, columns_file });

#[derive(Debug, Args)]
pub(crate) struct ListTablesArgs {
    #[command(flatten)]
    input: InputSheetArgs,
    /// The sheet that has the candidates.
    #[arg(long, value_name = "NAME", requires = "candidates")]
    candidates_sheet: Option<String>,
    /// The sheet that has the stations.
    #[arg(long, value_name = "NAME", requires = "stations")]
    stations_sheet: Option<String>,
    /// Say what a column of the table of candidates holds, such as name=Party or ignore=Seats. May be repeated.
    #[arg(long, value_name = "ROLE=COLUMN", requires = "candidates")]
    candidates_column: Vec<ColumnChoice>,
    /// Say what a column of the table of stations holds, such as district=Area. May be repeated.
    #[arg(long, value_name = "ROLE=COLUMN", requires = "stations")]
    stations_column: Vec<ColumnChoice>,
    /// Ignore this column of the table. Give its heading or number; may be repeated.
    #[arg(long, value_name = "COLUMN")]
    ignore_column: Vec<String>,
}

convert!(struct ListTablesArgs => ListTablesOptions {
    input, candidates_sheet, stations_sheet, candidates_column, stations_column, ignore_column,
});
