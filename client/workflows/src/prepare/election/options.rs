//! Options of `tamga election`.

use crate::support::options::{PassphraseOptions, SourceOptions, SubmitAllOptions};
use crate::support::table_options::ListTablesOptions;
use crate::table::ColumnChoice;
use clap::{Args, Subcommand};
use std::path::PathBuf;
use tamga_author::author::iso_date;
use tamga_ledger::ids::ElectionId;
use toml::value::{Date, Datetime};

#[derive(Debug, Subcommand)]
pub enum ElectionRequest {
    /// Check a definition and report every error by file, line and column. Exit codes: 0 no errors, 1 errors found, 2
    /// could not check.
    Check(DefinitionOptions),
    /// Summarise an election definition.
    Show(DefinitionOptions),
    /// List the built-in definitions.
    List,
    /// Copy a built-in definition into a new folder, to edit it or to rehearse on another day.
    Copy(ElectionCopyOptions),
    /// Import candidates and stations from spreadsheets into a definition. Nothing is written from a table that has an
    /// error.
    Import(ElectionImportOptions),
    /// Write the definition's parts to files. The founders sign their digests, and the parts are then submitted.
    Parts {
        #[command(flatten)]
        place: DefinitionOptions,
        /// Output folder for part-0.cbor, part-1.cbor … and definition.json, which holds the rest of the definition for
        /// `tamga ceremony` to compare with a draft.
        #[arg(long, value_name = "DIR")]
        out: PathBuf,
    },
    /// Submit the definition's parts to a founded election, signed by the commission.
    Submit(ElectionSubmitOptions),
    /// Make an edited definition the correction of a founded election, before its polls open. The stations keep their
    /// keys.
    Correct(SuccessorOptions),
    /// Make an edited definition a repeat of an election. The stations keep their keys.
    Repeat(SuccessorOptions),
    /// Show what a successor's definition changes, and check its carried keys against your own audit. Exit codes: 0
    /// they agree, 1 they differ, 2 could not check.
    Compare(VerifySecondRoundOptions),
    /// Check and show a successor's draft, sign it, and state in the earlier ledger that it succeeds that one. The
    /// commission states this later, with `link`.
    Sign(SignSuccessorOptions),
    /// Name a running successor and its addresses in the earlier ledger. Also submits the successor's definition, and
    /// copies later revocations to it. Safe to repeat.
    Link(LinkOptions),
    /// Create a second round's definition from the first round's ledger. It has the top two candidates of each
    /// constituency where nobody won a majority, the same stations, units, forms and hours on a new date, and the keys
    /// to be registered again.
    SecondRound(SecondRoundOptions),
    /// Before you sign a second round, compare its candidates and carried keys with your own audit of the first round.
    /// Exit codes: 0 they agree, 1 they differ, 2 could not check.
    VerifySecondRound(VerifySecondRoundOptions),
    /// Audit both rounds and list the keys that are revoked in the first but valid in the second. Exit codes: 0 none
    /// found, 1 some found, 2 could not check.
    Revocations(BothRoundsOptions),
    /// Revoke in the second round every key that the first round has revoked. Any one organisation can do this.
    CopyRevocations(CopyRevocationsOptions),
}

#[derive(Debug, Args)]
pub struct VerifySecondRoundOptions {
    #[command(flatten)]
    pub place: SourceOptions,
    /// The successor's definition: its folder or its main file.
    #[arg(value_name = "DIR|FILE")]
    pub definition: PathBuf,
}

#[derive(Debug, Args)]
pub struct SuccessorOptions {
    #[command(flatten)]
    pub place: SourceOptions,
    /// The edited definition: its folder or its main file.
    #[arg(value_name = "DIR|FILE")]
    pub definition: PathBuf,
    /// A new folder for the successor's definition, or the edited folder itself.
    #[arg(long, value_name = "DIR")]
    pub out: PathBuf,
}

#[derive(Debug, Args)]
pub struct SignSuccessorOptions {
    #[command(flatten)]
    pub place: SourceOptions,
    /// The successor's ceremony folder, with its definition and draft.
    #[arg(value_name = "DIR")]
    pub folder: PathBuf,
    /// The genesis digest that everyone read aloud: 64 hexadecimal digits. Put it in quotes if it is written in groups
    /// of four. Default: show the draft, then ask for it.
    #[arg(long)]
    pub id: Option<ElectionId>,
    /// The record.key to sign with.
    #[arg(long, value_name = "FILE")]
    pub key: PathBuf,
    #[command(flatten)]
    pub passphrase: PassphraseOptions,
}

#[derive(Debug, Args)]
pub struct LinkOptions {
    #[command(flatten)]
    pub place: SourceOptions,
    /// The successor's ceremony folder, with its definition and draft.
    #[arg(value_name = "DIR")]
    pub folder: PathBuf,
    /// The public addresses of the successor's nodes and mirrors, or its pinned name. Readers look for it there.
    #[arg(required = true, num_args = 1..=16, value_name = "URL")]
    pub addresses: Vec<String>,
    /// The record.key to sign with.
    #[arg(long, value_name = "FILE")]
    pub key: PathBuf,
    #[command(flatten)]
    pub passphrase: PassphraseOptions,
    /// Continue without asking if keys were registered after the successor's definition was made.
    #[arg(long)]
    pub yes: bool,
}

#[derive(Debug, Args)]
pub struct BothRoundsOptions {
    #[command(flatten)]
    pub place: SourceOptions,
    /// The address, folder or pinned name of the first round. Its digest is taken from the second round.
    #[arg(value_name = "FIRST-ROUND")]
    pub first_round: String,
}

#[derive(Debug, Args)]
pub struct CopyRevocationsOptions {
    #[command(flatten)]
    pub rounds: BothRoundsOptions,
    #[command(flatten)]
    pub submit: SubmitAllOptions,
}

#[derive(Debug, Args)]
pub struct ElectionCopyOptions {
    /// The definition's code: see `tamga election list`.
    pub code: String,
    /// Election day: `today`, or a date such as 2027-02-07. The embargo moves with it. With `today`, every station is
    /// open from 00:00 to 23:59.
    #[arg(long, value_name = "DATE", value_parser = parse_day)]
    pub day: Option<VotingDay>,
    /// Opening time of all stations, including those abroad, in the definition's time zone, such as 08:00.
    #[arg(long, value_name = "HH:MM", requires = "day")]
    pub opens: Option<String>,
    /// Closing time of all stations. Counts may be shown from then on.
    #[arg(long, value_name = "HH:MM", requires = "day")]
    pub closes: Option<String>,
    /// A new folder for the definition.
    #[arg(long, value_name = "DIR")]
    pub out: PathBuf,
}

#[derive(Debug, Args)]
pub struct ElectionImportOptions {
    /// The definition: its folder or its main file.
    #[arg(value_name = "DIR|FILE")]
    pub definition: PathBuf,
    /// Candidates (.xlsx, .ods, CSV), one per row. Columns: Округ, №, ФИО, Аты-жөнү, Пол, Статус, Мандаты, Название
    /// округа.
    #[arg(long, value_name = "FILE", required_unless_present = "stations")]
    pub candidates: Option<PathBuf>,
    /// Stations, one per row. Columns: УИК, Округ, Адрес, Вид, Открывается, Закрывается, Часовой пояс, Помещений,
    /// Переносных ящиков.
    #[arg(long, value_name = "FILE")]
    pub stations: Option<PathBuf>,
    /// Appointed members, one per row, as for `tamga enrolment import`. Each station gets a seat for each of its
    /// members. No name is written.
    #[arg(long, value_name = "FILE", requires = "stations")]
    pub members: Option<PathBuf>,
    /// The sheet that has the members.
    #[arg(long, value_name = "NAME", requires = "members")]
    pub members_sheet: Option<String>,
    /// Say what a column of the table of members holds, such as role=Post. May be repeated.
    #[arg(long, value_name = "ROLE=COLUMN", requires = "members")]
    pub members_column: Vec<ColumnChoice>,
    /// Seats per constituency, if the table does not give them.
    #[arg(long, value_name = "NUMBER", requires = "candidates")]
    pub seats: Option<u32>,
    #[command(flatten)]
    pub tables: ListTablesOptions,
}

/// The value of `--day`: either `today` or a date.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum VotingDay {
    Today,
    Date(Date),
}

pub fn parse_date(text: &str) -> Result<Date, String> {
    let read = iso_date(text)
        .map_err(|error| error.to_string())?
        .parse::<Datetime>()
        .ok()
        .filter(|read| read.time.is_none() && read.offset.is_none());
    read.and_then(|read| read.date).ok_or_else(|| "a date is like 2027-02-07".to_owned())
}

fn parse_day(text: &str) -> Result<VotingDay, String> {
    if text == "today" { Ok(VotingDay::Today) } else { parse_date(text).map(VotingDay::Date) }
}

#[derive(Debug, Args)]
pub struct ElectionSubmitOptions {
    #[command(flatten)]
    pub place: SourceOptions,
    /// The definition's folder or main file, or its parts in order: part-0.cbor part-1.cbor …
    #[arg(required = true, num_args = 1..=256, value_name = "DIR|PART")]
    pub parts: Vec<PathBuf>,
    #[command(flatten)]
    pub submit: SubmitAllOptions,
}

#[derive(Debug, Args)]
pub struct DefinitionOptions {
    /// A definition's folder or main file, or the code of a built-in definition.
    #[arg(value_name = "DIR|FILE|CODE")]
    pub definition: PathBuf,
}

#[derive(Debug, Args)]
pub struct SecondRoundOptions {
    /// The first round.
    #[command(flatten)]
    pub place: SourceOptions,
    /// The date of the second round, such as 2027-02-07.
    #[arg(long, value_name = "DATE", value_parser = parse_date)]
    pub day: Date,
    /// Opening time of all stations, including those abroad, in the definition's time zone, such as 08:00.
    #[arg(long, value_name = "HH:MM", requires = "closes")]
    pub opens: Option<String>,
    /// Closing time of all stations. Counts may be shown from then on.
    #[arg(long, value_name = "HH:MM", requires = "opens")]
    pub closes: Option<String>,
    /// The text of the act that calls the second round. Optional in a rehearsal.
    #[arg(long, value_name = "FILE", requires_all = ["decree_number", "decree_date"])]
    pub decree: Option<PathBuf>,
    /// The act's number.
    #[arg(long, value_name = "TEXT", requires = "decree")]
    pub decree_number: Option<String>,
    /// The act's date, such as 2027-01-29.
    #[arg(long, value_name = "DATE", requires = "decree")]
    pub decree_date: Option<String>,
    /// A new folder for the definition.
    #[arg(long, value_name = "DIR")]
    pub out: PathBuf,
}
