//! Arguments of `tamga election`.

use crate::support::args::{SourceArgs, SubmitAllArgs};
use clap::{Args, Subcommand};
use std::path::PathBuf;
use tamga_client::author::iso_date;
use toml::value::{Date, Datetime};

#[derive(Debug, Subcommand)]
pub(crate) enum ElectionCommand {
    /// Report every fault by file, line and column. Exit codes: 0 none, 1 some, 2 could not check.
    Check(DefinitionArgs),
    /// Show what a definition says.
    Show(DefinitionArgs),
    /// List the definitions that come with the program.
    List,
    /// Copy a definition that comes with the program into a new folder: to change it there, or to rehearse it on another day.
    Copy(ElectionCopyArgs),
    /// Take candidates and stations out of spreadsheets into the files of a definition. Nothing is written of a table that has a
    /// fault.
    Import(ElectionImportArgs),
    /// Write the definition's parts as files: what the founders of the election sign the digests of, and what is submitted.
    Parts {
        #[command(flatten)]
        place: DefinitionArgs,
        /// Folder for part-0.cbor, part-1.cbor …, and for definition.json: what else the definition says, which
        /// `tamga ceremony` compares with a draft.
        #[arg(long, value_name = "DIR")]
        out: PathBuf,
    },
    /// Submit the definition's parts to a founded election, signed by the commission.
    Submit(ElectionSubmitArgs),
    /// Write the definition of a second round from the ledger of the first: the two candidates of each constituency in which nobody
    /// had a majority, its stations, units, forms and hours on another day, and the keys that are to be registered again.
    SecondRound(SecondRoundArgs),
    /// Before you sign a second round, compare its candidates and carried keys with your own audit of the first round.
    /// Exit codes: 0 they agree, 1 they differ, 2 could not check.
    VerifySecondRound(VerifySecondRoundArgs),
    /// Audit both rounds and list the keys that are revoked in the first but valid in the second. Exit codes: 0 none,
    /// 1 some, 2 could not check.
    Revocations(BothRoundsArgs),
    /// Revoke in the second round every key that the first round has revoked. Any one organisation can do this.
    CopyRevocations(CopyRevocationsArgs),
}

#[derive(Debug, Args)]
pub(crate) struct VerifySecondRoundArgs {
    #[command(flatten)]
    pub(crate) place: SourceArgs,
    /// The definition of the second round: its folder or its main file.
    #[arg(value_name = "DIR|FILE")]
    pub(crate) definition: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct BothRoundsArgs {
    #[command(flatten)]
    pub(crate) place: SourceArgs,
    /// The address, folder or pinned name of the first round. Its digest is taken from the second round.
    #[arg(value_name = "FIRST-ROUND")]
    pub(crate) first_round: String,
}

#[derive(Debug, Args)]
pub(crate) struct CopyRevocationsArgs {
    #[command(flatten)]
    pub(crate) rounds: BothRoundsArgs,
    #[command(flatten)]
    pub(crate) submit: SubmitAllArgs,
}

#[derive(Debug, Args)]
pub(crate) struct ElectionCopyArgs {
    /// Its code: see `tamga election list`.
    pub(crate) code: String,
    /// The day of voting: `today`, or like 2027-02-07. The embargo moves with it. Today every station is open from 00:00 to 23:59.
    #[arg(long, value_name = "DATE", value_parser = parse_day)]
    pub(crate) day: Option<VotingDay>,
    /// When every station opens, those abroad too, by the clock of the definition: 08:00.
    #[arg(long, value_name = "HH:MM", requires = "day")]
    pub(crate) opens: Option<String>,
    /// When every station closes. From then on counts may be shown.
    #[arg(long, value_name = "HH:MM", requires = "day")]
    pub(crate) closes: Option<String>,
    /// A new folder for the definition.
    #[arg(long, value_name = "DIR")]
    pub(crate) out: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct ElectionImportArgs {
    /// The definition: its folder or its main file.
    #[arg(value_name = "DIR|FILE")]
    pub(crate) definition: PathBuf,
    /// Candidates (.xlsx, .ods, CSV), a row for each. Columns: Округ, №, ФИО, Аты-жөнү, Пол, Статус, Мандаты, Название округа.
    #[arg(long, value_name = "FILE", required_unless_present = "stations")]
    pub(crate) candidates: Option<PathBuf>,
    /// Stations, a row for each. Columns: УИК, Округ, Адрес, Вид, Открывается, Закрывается, Часовой пояс, Помещений,
    /// Переносных ящиков.
    #[arg(long, value_name = "FILE")]
    pub(crate) stations: Option<PathBuf>,
    /// Which sheet of the workbook, if several have cells. Take candidates and stations one after the other then.
    #[arg(long, value_name = "NAME")]
    pub(crate) sheet: Option<String>,
    /// Seats of each constituency, where the table does not say them.
    #[arg(long, value_name = "NUMBER", requires = "candidates")]
    pub(crate) seats: Option<u32>,
    /// Confirm that a column which is not read does not matter. Give its heading or number; may be repeated.
    #[arg(long, value_name = "COLUMN")]
    pub(crate) ignore_column: Vec<String>,
}

/// The value of `--day`: either `today` or a date.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum VotingDay {
    Today,
    Date(Date),
}

fn parse_day(text: &str) -> Result<VotingDay, String> {
    if text == "today" { Ok(VotingDay::Today) } else { parse_date(text).map(VotingDay::Date) }
}

#[derive(Debug, Args)]
pub(crate) struct ElectionSubmitArgs {
    #[command(flatten)]
    pub(crate) place: SourceArgs,
    /// The definition: its folder or its main file. Or its parts, in their order: part-0.cbor part-1.cbor …
    #[arg(required = true, num_args = 1..=256, value_name = "DIR|PART")]
    pub(crate) parts: Vec<PathBuf>,
    #[command(flatten)]
    pub(crate) submit: SubmitAllArgs,
}

#[derive(Debug, Args)]
pub(crate) struct DefinitionArgs {
    /// A definition: its folder or its main file; or the code of one that comes with the program.
    #[arg(value_name = "DIR|FILE|CODE")]
    pub(crate) definition: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct SecondRoundArgs {
    /// The first round.
    #[command(flatten)]
    pub(crate) place: SourceArgs,
    /// The day of the second round, like 2027-02-07.
    #[arg(long, value_name = "DATE", value_parser = parse_date)]
    pub(crate) day: Date,
    /// The text of the act that appoints the second round. A rehearsal may do without.
    #[arg(long, value_name = "FILE", requires_all = ["decree_number", "decree_date"])]
    pub(crate) decree: Option<PathBuf>,
    /// Its number.
    #[arg(long, value_name = "TEXT", requires = "decree")]
    pub(crate) decree_number: Option<String>,
    /// Its date, like 2027-01-29.
    #[arg(long, value_name = "DATE", requires = "decree")]
    pub(crate) decree_date: Option<String>,
    /// A new folder for the definition.
    #[arg(long, value_name = "DIR")]
    pub(crate) out: PathBuf,
}

fn parse_date(text: &str) -> Result<Date, String> {
    let read = iso_date(text)
        .map_err(|error| error.to_string())?
        .parse::<Datetime>()
        .ok()
        .filter(|read| read.time.is_none() && read.offset.is_none());
    read.and_then(|read| read.date).ok_or_else(|| "a date is like 2027-02-07".to_owned())
}
