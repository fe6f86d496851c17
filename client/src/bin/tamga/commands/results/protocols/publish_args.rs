//! Arguments of `tamga protocols define`, `rehearse` and `publish`.

use clap::{Args, ValueEnum};
use std::path::PathBuf;
use tamga_workflows::prepare::election::options::parse_date;
use tamga_workflows::support::options::parse_pair;
use tamga_workflows::support::options::{
    IgnoredColumnOptions, InputSheetOptions, NodeOptions, PassphraseOptions, SourceOptions,
};
use tamga_workflows::table::{ColumnChoice, RowRange};
use toml::value::Date;

#[derive(Debug, Args)]
pub(crate) struct ResultsTableArgs {
    /// Say what a column holds, such as invalid=Spoiled or candidate=5..12. Give its heading or number; may be
    /// repeated. The main roles are station, district, region, constituency, electorate, took-part, valid, invalid,
    /// against-all and candidate. If cells name the candidates, give name and count. "A - B" is a difference.
    #[arg(long, value_name = "ROLE=COLUMN")]
    pub(crate) column: Vec<ColumnChoice>,
    #[command(flatten)]
    pub(crate) ignored: IgnoredColumnOptions,
    #[command(flatten)]
    pub(crate) input: InputSheetOptions,
    /// Read these files too, as more rows or more columns of the same table.
    #[arg(long, value_name = "FILE", num_args = 1..)]
    pub(crate) with: Vec<PathBuf>,
    /// Leave out these rows, which are not stations.
    #[arg(long, value_name = "ROW,…", value_delimiter = ',')]
    pub(crate) skip_rows: Vec<u64>,
    /// Read an empty cell as zero, in a row that has other votes.
    #[arg(long)]
    pub(crate) empty_is_zero: bool,
    /// Record no invalid ballots if the table has no column for them.
    #[arg(long)]
    pub(crate) no_invalid: bool,
}

#[derive(Debug, Args)]
pub(crate) struct WaitingRowArgs {
    /// File rows although the table puts them in doubt. Give the rows that the messages name, such as 5,9-12.
    #[arg(long, value_name = "ROW,…", value_delimiter = ',')]
    pub(crate) accept_rows: Vec<RowRange>,
    /// File these stations, which the definition lacks, under spare ones. NAME=SPARE chooses the spare, and "all"
    /// names every unknown station.
    #[arg(long, value_name = "NAME,…", value_delimiter = ',')]
    pub(crate) add_stations: Vec<String>,
    /// Confirm that a row of zeros means that nobody voted, and not that the station has yet to report.
    #[arg(long)]
    pub(crate) confirm_zeros: bool,
}

#[derive(Debug, Args)]
pub(crate) struct ProtocolsDefineArgs {
    /// The stations (.xlsx, .ods, CSV), with or without their results.
    #[arg(value_name = "FILE")]
    pub(crate) table: PathBuf,
    /// The counting rule: plurality, majority (two rounds), reserved-seats, referendum, closed-lists or totals-only.
    #[arg(long, value_name = "NAME")]
    pub(crate) rule: String,
    /// A parameter of the rule, such as method=dhondt, threshold=3% or turnout=none. May be repeated.
    #[arg(long, value_name = "NAME=VALUE", value_parser = parse_pair)]
    pub(crate) parameter: Vec<(String, String)>,
    /// Answer a question of an earlier run, such as scanner_counts=at-once or hours=08:00-20:00. May be repeated.
    #[arg(long, value_name = "KEY=ANSWER", value_parser = parse_pair)]
    pub(crate) answer: Vec<(String, String)>,
    /// A file of answers and columns. Default: the draft DIR.columns.toml, if an earlier run has written it.
    #[arg(long, value_name = "FILE")]
    pub(crate) mapping: Option<PathBuf>,
    /// Take the legal choices from this built-in election, such as kg-2027-president-v6. Default: neutral ones.
    #[arg(long, value_name = "CODE")]
    pub(crate) law: Option<String>,
    /// The seats of every constituency, or of each by its name: North=7,South=6.
    #[arg(long, value_name = "N|NAME=N,…", value_delimiter = ',', value_parser = parse_seats)]
    pub(crate) seats: Vec<(String, u32)>,
    /// The most winners of one sex in a constituency.
    #[arg(long, value_name = "N|none")]
    pub(crate) same_sex_max: Option<String>,
    /// A new folder for the definition.
    #[arg(long, value_name = "DIR")]
    pub(crate) out: PathBuf,
    /// A table of candidates or lists, with any of: constituency, number, name, sex, seats, reserved (seats for women)
    /// and column (the heading of their votes).
    #[arg(long, value_name = "FILE")]
    pub(crate) candidates: Option<PathBuf>,
    /// Say what a column of the table of candidates holds, such as name=Party or ignore=Seats. May be repeated.
    #[arg(long, value_name = "ROLE=COLUMN", requires = "candidates")]
    pub(crate) candidates_column: Vec<ColumnChoice>,
    /// The sheet that has the candidates.
    #[arg(long, value_name = "NAME", requires = "candidates")]
    pub(crate) candidates_sheet: Option<String>,
    #[command(flatten)]
    pub(crate) reading: ResultsTableArgs,
    /// The most ballots that a station can have, unless its electorate is larger.
    #[arg(long, value_name = "N|electorate")]
    pub(crate) ceiling: Option<String>,
    /// The stations to reserve in each constituency for those that are added later. Default: a tenth of its stations,
    /// or none if the table has results.
    #[arg(long, value_name = "N")]
    pub(crate) spare_stations: Option<u16>,
    /// The most remote ballots that a constituency can have.
    #[arg(long, value_name = "N|none")]
    pub(crate) remote_ceiling: Option<String>,
    /// Declare that the law publishes every station's counts, even if it has fewer than 10 ballots.
    #[arg(long)]
    pub(crate) publish_small_stations: bool,
    /// The election's title. Default: the folder's name.
    #[arg(long, value_name = "TEXT")]
    pub(crate) title: Option<String>,
    /// Election day, such as 2027-01-24. Default: the table's own date, or two days ago, so that the polls have closed.
    #[arg(long, value_name = "DATE", value_parser = parse_date)]
    pub(crate) day: Option<Date>,
    /// The election's time zone. Default: that of --law, or +06:00 in a rehearsal.
    #[arg(long, value_name = "+HH:MM", allow_hyphen_values = true)]
    pub(crate) utc_offset: Option<String>,
    /// The site of another ballot on the same day. May be repeated.
    #[arg(long, value_name = "TITLE=URL", value_parser = parse_pair)]
    pub(crate) link: Vec<(String, String)>,
    /// Define a real election, whose ledger has this name, such as elections.example/2027. Default: a rehearsal.
    #[arg(long, value_name = "ORIGIN", requires_all = ["title", "day", "decree"])]
    pub(crate) real: Option<String>,
    /// The text of the act that calls the election.
    #[arg(long, value_name = "FILE", requires_all = ["real", "decree_number", "decree_date"])]
    pub(crate) decree: Option<PathBuf>,
    /// The act's number.
    #[arg(long, value_name = "TEXT", requires = "decree")]
    pub(crate) decree_number: Option<String>,
    /// The act's date, such as 2027-01-29.
    #[arg(long, value_name = "DATE", requires = "decree")]
    pub(crate) decree_date: Option<String>,
}

#[derive(Debug, Args)]
pub(crate) struct ProtocolsRehearseArgs {
    /// The folder that `tamga protocols define` wrote. The nodes and keys go into its subfolder `rehearsal`.
    #[arg(value_name = "DIR")]
    pub(crate) definition: PathBuf,
    /// The table of results, which is published as the final hand count.
    #[arg(value_name = "FILE")]
    pub(crate) table: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) reading: ResultsTableArgs,
    #[command(flatten)]
    pub(crate) waiting: WaitingRowArgs,
    /// The name under which other commands find the rehearsal. Default: the folder's name.
    #[arg(long, value_name = "NAME")]
    pub(crate) name: Option<String>,
    /// The site's port on this machine, which is fixed at the first start. Default: any free port.
    #[arg(long, value_name = "PORT", default_value_t = 0, hide_default_value = true)]
    pub(crate) port: u16,
    /// How long a node that has stopped stays down before the rehearsal starts it again.
    #[arg(long, value_name = "SECONDS", default_value_t = 30)]
    pub(crate) restart_after: u64,
}

#[derive(Debug, Args)]
pub(crate) struct ProtocolsPublishArgs {
    #[command(flatten)]
    pub(crate) place: SourceOptions,
    /// The export (.xlsx, .ods, CSV).
    #[arg(value_name = "FILE", required_unless_present = "scans")]
    pub(crate) table: Option<PathBuf>,
    /// The count that the figures come from. Only the hand count decides the election.
    #[arg(long, value_enum)]
    pub(crate) count: CountName,
    /// The record.key to sign with.
    #[arg(long, value_name = "FILE")]
    pub(crate) key: PathBuf,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseOptions,
    /// File changed rows as corrections, for this reason. Without it, they are only listed.
    #[arg(long, value_enum)]
    pub(crate) reason: Option<CorrectionReason>,
    /// The stations whose ordered recount has confirmed the published figures.
    #[arg(long, value_name = "CODE,…", value_delimiter = ',')]
    pub(crate) recounted: Vec<String>,
    #[command(flatten)]
    pub(crate) waiting: WaitingRowArgs,
    /// Record that no station is missing from the list, and close the unused spares. Until then, nobody wins.
    #[arg(long, requires = "table", conflicts_with = "remote")]
    pub(crate) complete: bool,
    /// Confirm that these stations, which have no row, did not open. Two organisations must confirm it if it matters.
    #[arg(long, value_name = "CODE,…", value_delimiter = ',', requires = "complete")]
    pub(crate) close_stations: Vec<String>,
    /// The table is only a part, so it may lack rows that are already published.
    #[arg(long, requires = "table", conflicts_with = "complete")]
    pub(crate) partial: bool,
    /// The table has a row for each constituency, with its total of remote ballots.
    #[arg(long, requires = "table")]
    pub(crate) remote: bool,
    /// A folder of scans, named after their stations: 0301.pdf, or 12-5.pdf for station 5 of district 12.
    #[arg(long, value_name = "DIR")]
    pub(crate) scans: Option<PathBuf>,
    /// Declare that no scan shows the counts of remote ballots.
    #[arg(long, requires = "scans")]
    pub(crate) own_sheets: bool,
    /// Show what would be filed, and send nothing.
    #[arg(long, conflicts_with = "scans")]
    pub(crate) dry_run: bool,
    /// The columns.toml that `tamga protocols define` wrote. Default: the columns of the last import.
    #[arg(long, value_name = "FILE")]
    pub(crate) mapping: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) reading: ResultsTableArgs,
    #[command(flatten)]
    pub(crate) nodes: NodeOptions,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum CountName {
    Scanner,
    Hand,
}

// The numbers are the codes of a protocol's `explanation`.
#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum CorrectionReason {
    Arithmetic = 1,
    WrongLine = 2,
    Recount = 3,
    Decision = 4,
    Illegible = 5,
    Other = 7,
}

fn parse_seats(text: &str) -> Result<(String, u32), String> {
    let (name, seats) = text.rsplit_once('=').unwrap_or(("", text));
    Ok((name.trim().to_owned(), seats.trim().parse().map_err(|_| "expected N or NAME=N")?))
}
