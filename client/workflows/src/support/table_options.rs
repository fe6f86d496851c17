//! The options that say how to read a table.

use crate::support::options::{IgnoredColumnOptions, InputSheetOptions};
use std::path::PathBuf;
use tamga_import::table::ColumnChoice;

#[derive(Debug, Default)]
pub struct TableOptions {
    pub column: Vec<ColumnChoice>,
    pub ignored: IgnoredColumnOptions,
    pub input: InputSheetOptions,
    pub skip_rows: Vec<u64>,
    pub columns_file: Option<PathBuf>,
}

#[derive(Debug, Default)]
pub struct ListTablesOptions {
    pub input: InputSheetOptions,
    pub candidates_sheet: Option<String>,
    pub stations_sheet: Option<String>,
    pub candidates_column: Vec<ColumnChoice>,
    pub stations_column: Vec<ColumnChoice>,
    pub ignore_column: Vec<String>,
}
