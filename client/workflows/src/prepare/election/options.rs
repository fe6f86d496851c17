//! Options of `tamga election`.

use crate::support::options::{SourceOptions, SubmitAllOptions};
use crate::support::table_options::ListTablesOptions;
use crate::table::ColumnChoice;
use std::path::PathBuf;
use tamga_author::author::iso_date;
use toml::value::{Date, Datetime};

#[derive(Debug)]
pub enum ElectionRequest {
    Check(DefinitionOptions),
    Show(DefinitionOptions),
    List,
    Copy(ElectionCopyOptions),
    Import(ElectionImportOptions),
    Parts { place: DefinitionOptions, out: PathBuf },
    Submit(ElectionSubmitOptions),
    SecondRound(SecondRoundOptions),
    VerifySecondRound(VerifySecondRoundOptions),
    Revocations(BothRoundsOptions),
    CopyRevocations(CopyRevocationsOptions),
}

#[derive(Debug)]
pub struct VerifySecondRoundOptions {
    pub place: SourceOptions,
    pub definition: PathBuf,
}

#[derive(Debug)]
pub struct BothRoundsOptions {
    pub place: SourceOptions,
    pub first_round: String,
}

#[derive(Debug)]
pub struct CopyRevocationsOptions {
    pub rounds: BothRoundsOptions,
    pub submit: SubmitAllOptions,
}

#[derive(Debug)]
pub struct ElectionCopyOptions {
    pub code: String,
    pub day: Option<VotingDay>,
    pub opens: Option<String>,
    pub closes: Option<String>,
    pub out: PathBuf,
}

#[derive(Debug)]
pub struct ElectionImportOptions {
    pub definition: PathBuf,
    pub candidates: Option<PathBuf>,
    pub stations: Option<PathBuf>,
    pub members: Option<PathBuf>,
    pub members_sheet: Option<String>,
    pub members_column: Vec<ColumnChoice>,
    pub seats: Option<u32>,
    pub tables: ListTablesOptions,
}

/// The value of `--day`: either `today` or a date.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum VotingDay {
    Today,
    Date(Date),
}

#[derive(Debug)]
pub struct ElectionSubmitOptions {
    pub place: SourceOptions,
    pub parts: Vec<PathBuf>,
    pub submit: SubmitAllOptions,
}

#[derive(Debug)]
pub struct DefinitionOptions {
    pub definition: PathBuf,
}

#[derive(Debug)]
pub struct SecondRoundOptions {
    pub place: SourceOptions,
    pub day: Date,
    pub opens: Option<String>,
    pub closes: Option<String>,
    pub decree: Option<PathBuf>,
    pub decree_number: Option<String>,
    pub decree_date: Option<String>,
    pub out: PathBuf,
}

pub fn parse_date(text: &str) -> Result<Date, String> {
    let read = iso_date(text)
        .map_err(|error| error.to_string())?
        .parse::<Datetime>()
        .ok()
        .filter(|read| read.time.is_none() && read.offset.is_none());
    read.and_then(|read| read.date).ok_or_else(|| "a date is like 2027-02-07".to_owned())
}
