//! Arguments of `tamga election`.

use super::convert;
use super::shared::{SourceArgs, SubmitAllArgs};
use super::tables::ListTablesArgs;
use clap::{Args, Subcommand};
use std::path::PathBuf;
use tamga_workflows::prepare::election::options::{
    BothRoundsOptions, CopyRevocationsOptions, DefinitionOptions, ElectionCopyOptions, ElectionImportOptions,
    ElectionRequest, ElectionSubmitOptions, SecondRoundOptions, VerifySecondRoundOptions,
};
use tamga_workflows::prepare::election::options::{VotingDay, parse_date};
use tamga_workflows::table::ColumnChoice;
use toml::value::Date;

#[derive(Debug, Subcommand)]
pub(crate) enum ElectionCommand {
    /// Check a definition and report every error by file, line and column. Exit codes: 0 no errors, 1 errors found, 2
    /// could not check.
    Check(DefinitionArgs),
    /// Summarise an election definition.
    Show(DefinitionArgs),
    /// List the built-in definitions.
    List,
    /// Copy a built-in definition into a new folder, to edit it or to rehearse on another day.
    Copy(ElectionCopyArgs),
    /// Import candidates and stations from spreadsheets into a definition. Nothing is written from a table that has an
    /// error.
    Import(ElectionImportArgs),
    /// Write the definition's parts to files. The founders sign their digests, and the parts are then submitted.
    Parts {
        #[command(flatten)]
        place: DefinitionArgs,
        /// Output folder for part-0.cbor, part-1.cbor … and definition.json, which holds the rest of the definition for
        /// `tamga ceremony` to compare with a draft.
        #[arg(long, value_name = "DIR")]
        out: PathBuf,
    },
    /// Submit the definition's parts to a founded election, signed by the commission.
    Submit(ElectionSubmitArgs),
    /// Create a second round's definition from the first round's ledger. It has the top two candidates of each
    /// constituency where nobody won a majority, the same stations, units, forms and hours on a new date, and the keys
    /// to be registered again.
    SecondRound(SecondRoundArgs),
    /// Before you sign a second round, compare its candidates and carried keys with your own audit of the first round.
    /// Exit codes: 0 they agree, 1 they differ, 2 could not check.
    VerifySecondRound(VerifySecondRoundArgs),
    /// Audit both rounds and list the keys that are revoked in the first but valid in the second. Exit codes: 0 none
    /// found, 1 some found, 2 could not check.
    Revocations(BothRoundsArgs),
    /// Revoke in the second round every key that the first round has revoked. Any one organisation can do this.
    CopyRevocations(CopyRevocationsArgs),
}

convert!(enum ElectionCommand => ElectionRequest {
    Check(value), Show(value), List, Copy(value), Import(value), Parts { place, out }, Submit(value),
    SecondRound(value), VerifySecondRound(value), Revocations(value), CopyRevocations(value),
});

#[derive(Debug, Args)]
pub(crate) struct VerifySecondRoundArgs {
    #[command(flatten)]
    place: SourceArgs,
    /// The definition of the second round: its folder or its main file.
    #[arg(value_name = "DIR|FILE")]
    definition: PathBuf,
}

convert!(struct VerifySecondRoundArgs => VerifySecondRoundOptions { place, definition });

#[derive(Debug, Args)]
pub(crate) struct BothRoundsArgs {
    #[command(flatten)]
    place: SourceArgs,
    /// The address, folder or pinned name of the first round. Its digest is taken from the second round.
    #[arg(value_name = "FIRST-ROUND")]
    first_round: String,
}

convert!(struct BothRoundsArgs => BothRoundsOptions { place, first_round });

#[derive(Debug, Args)]
pub(crate) struct CopyRevocationsArgs {
    #[command(flatten)]
    rounds: BothRoundsArgs,
    #[command(flatten)]
    submit: SubmitAllArgs,
}

convert!(struct CopyRevocationsArgs => CopyRevocationsOptions { rounds, submit });

#[derive(Debug, Args)]
pub(crate) struct ElectionCopyArgs {
    /// The definition's code: see `tamga election list`.
    code: String,
    /// Election day: `today`, or a date such as 2027-02-07. The embargo moves with it. With `today`, every station is
    /// open from 00:00 to 23:59.
    #[arg(long, value_name = "DATE", value_parser = parse_day)]
    day: Option<VotingDay>,
    /// Opening time of all stations, including those abroad, in the definition's time zone, such as 08:00.
    #[arg(long, value_name = "HH:MM", requires = "day")]
    opens: Option<String>,
    /// Closing time of all stations. Counts may be shown from then on.
    #[arg(long, value_name = "HH:MM", requires = "day")]
    closes: Option<String>,
    /// A new folder for the definition.
    #[arg(long, value_name = "DIR")]
    out: PathBuf,
}

convert!(struct ElectionCopyArgs => ElectionCopyOptions { code, day, opens, closes, out });

#[derive(Debug, Args)]
pub(crate) struct ElectionImportArgs {
    /// The definition: its folder or its main file.
    #[arg(value_name = "DIR|FILE")]
    definition: PathBuf,
    /// Candidates (.xlsx, .ods, CSV), one per row. Columns: Округ, №, ФИО, Аты-жөнү, Пол, Статус, Мандаты, Название
    /// округа.
    #[arg(long, value_name = "FILE", required_unless_present = "stations")]
    candidates: Option<PathBuf>,
    /// Stations, one per row. Columns: УИК, Округ, Адрес, Вид, Открывается, Закрывается, Часовой пояс, Помещений,
    /// Переносных ящиков.
    #[arg(long, value_name = "FILE")]
    stations: Option<PathBuf>,
    /// Appointed members, one per row, as for `tamga enrolment import`. Each station gets a seat for each of its
    /// members. No name is written.
    #[arg(long, value_name = "FILE", requires = "stations")]
    members: Option<PathBuf>,
    /// The sheet that has the members.
    #[arg(long, value_name = "NAME", requires = "members")]
    members_sheet: Option<String>,
    /// Say what a column of the table of members holds, such as role=Post. May be repeated.
    #[arg(long, value_name = "ROLE=COLUMN", requires = "members")]
    members_column: Vec<ColumnChoice>,
    /// Seats per constituency, if the table does not give them.
    #[arg(long, value_name = "NUMBER", requires = "candidates")]
    seats: Option<u32>,
    #[command(flatten)]
    tables: ListTablesArgs,
}

convert!(struct ElectionImportArgs => ElectionImportOptions {
    definition, candidates, stations, members, members_sheet, members_column, seats, tables,
});

fn parse_day(text: &str) -> Result<VotingDay, String> {
    if text == "today" { Ok(VotingDay::Today) } else { parse_date(text).map(VotingDay::Date) }
}

#[derive(Debug, Args)]
pub(crate) struct ElectionSubmitArgs {
    #[command(flatten)]
    place: SourceArgs,
    /// The definition's folder or main file, or its parts in order: part-0.cbor part-1.cbor …
    #[arg(required = true, num_args = 1..=256, value_name = "DIR|PART")]
    parts: Vec<PathBuf>,
    #[command(flatten)]
    submit: SubmitAllArgs,
}

convert!(struct ElectionSubmitArgs => ElectionSubmitOptions { place, parts, submit });

#[derive(Debug, Args)]
pub(crate) struct DefinitionArgs {
    /// A definition's folder or main file, or the code of a built-in definition.
    #[arg(value_name = "DIR|FILE|CODE")]
    definition: PathBuf,
}

convert!(struct DefinitionArgs => DefinitionOptions { definition });

#[derive(Debug, Args)]
pub(crate) struct SecondRoundArgs {
    /// The first round.
    #[command(flatten)]
    place: SourceArgs,
    /// The date of the second round, such as 2027-02-07.
    #[arg(long, value_name = "DATE", value_parser = parse_date)]
    day: Date,
    /// Opening time of all stations, including those abroad, in the definition's time zone, such as 08:00.
    #[arg(long, value_name = "HH:MM", requires = "closes")]
    opens: Option<String>,
    /// Closing time of all stations. Counts may be shown from then on.
    #[arg(long, value_name = "HH:MM", requires = "opens")]
    closes: Option<String>,
    /// The text of the act that calls the second round. Optional in a rehearsal.
    #[arg(long, value_name = "FILE", requires_all = ["decree_number", "decree_date"])]
    decree: Option<PathBuf>,
    /// The act's number.
    #[arg(long, value_name = "TEXT", requires = "decree")]
    decree_number: Option<String>,
    /// The act's date, such as 2027-01-29.
    #[arg(long, value_name = "DATE", requires = "decree")]
    decree_date: Option<String>,
    /// A new folder for the definition.
    #[arg(long, value_name = "DIR")]
    out: PathBuf,
}

convert!(struct SecondRoundArgs => SecondRoundOptions {
    place, day, opens, closes, decree, decree_number, decree_date, out,
});
