//! Arguments of `tamga paper-audit`.

use super::forecast_args::ForecastArgs;
use super::method_args::{ArgumentError, MethodArgs, RiskLimitArgs};
use clap::{Args, Subcommand};
use std::path::PathBuf;
use tamga_author::author::TypedTime;
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::AUDIT_DICE;
use tamga_workflows::record::signing_options::NumberingOptions;
use tamga_workflows::support::options::{
    AuditCacheOptions, GenesisOptions, NodeOptions, SourceOptions, SpreadsheetOptions, StationCodeOptions,
};

#[derive(Debug, Args)]
pub(crate) struct PaperAuditArgs {
    #[command(subcommand)]
    pub(crate) command: PaperAuditCommand,
}

#[derive(Debug, Subcommand)]
pub(crate) enum PaperAuditCommand {
    /// Estimate the size of the sample for an expected outcome, before the election. Works offline.
    Forecast(ForecastArgs),
    /// Estimate the size of the sample for the result in a ledger.
    Size(SizeArgs),
    /// Draft the plan, which fixes the protocols and announces the dice roll. A quorum of organisations signs.
    Plan(PlanArgs),
    /// Draft the record of the public dice roll. A quorum of organisations signs.
    Seed(DiceArgs),
    /// Show the sample, the discrepancies and the risk. Exits with 0 if the outcome is confirmed, 1 if a full count
    /// does not confirm it, and 2 otherwise.
    Status(StatusArgs),
    /// Draft the record in which an organisation assigns units to its member of an audit board. It signs alone.
    Assign(AssignArgs),
    /// Serve the page on which an audit board enters and signs its counts.
    Board(BoardArgs),
    /// Print the audit code that is sealed with a unit's ballots, from the unit's seed file. Works offline.
    Code(CodeArgs),
}

#[derive(Debug, Args)]
pub(crate) struct SizeArgs {
    #[command(flatten)]
    pub(crate) place: SourceOptions,
    /// A constituency to audit. May be repeated. Default: all whose outcome is decided and has no audit yet.
    #[arg(long = "constituency", value_name = "N")]
    pub(crate) constituencies: Vec<u32>,
    #[command(flatten)]
    pub(crate) risk_limit: RiskLimitArgs,
    #[command(flatten)]
    pub(crate) method: MethodArgs,
    #[command(flatten)]
    pub(crate) cache: AuditCacheOptions,
}

#[derive(Debug, Args)]
pub(crate) struct QuorumDraftArgs {
    /// An organisation that will sign. Repeat it until the organisations form a quorum.
    #[arg(long, value_name = "NAME", required = true)]
    pub(crate) by: Vec<String>,
    /// Output file for the draft.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: PathBuf,
    #[command(flatten)]
    pub(crate) numbering: NumberingOptions,
}

#[derive(Debug, Args)]
pub(crate) struct PlanArgs {
    #[command(flatten)]
    pub(crate) size: SizeArgs,
    /// When the dice will be rolled in public, in Bishkek time: 14:00 (today) or 2027-01-26 14:00.
    #[arg(long, value_name = "TIME")]
    pub(crate) roll_at: TypedTime,
    #[command(flatten)]
    pub(crate) draft: QuorumDraftArgs,
}

#[derive(Debug, Args)]
pub(crate) struct DiceArgs {
    #[command(flatten)]
    pub(crate) place: SourceOptions,
    /// The digits of 20 to 100 ten-sided dice, in the order in which they were rolled. Spaces are ignored.
    #[arg(long, value_name = "DIGITS", value_parser = parse_dice)]
    pub(crate) dice: String,
    /// The record id of the plan. Default: the only plan that is waiting for its dice roll.
    #[arg(long, value_name = "ID")]
    pub(crate) plan: Option<RecordId>,
    #[command(flatten)]
    pub(crate) cache: AuditCacheOptions,
    #[command(flatten)]
    pub(crate) draft: QuorumDraftArgs,
}

#[derive(Debug, Args)]
pub(crate) struct StatusArgs {
    #[command(flatten)]
    pub(crate) place: SourceOptions,
    #[command(flatten)]
    pub(crate) sheet: SpreadsheetOptions,
    #[command(flatten)]
    pub(crate) cache: AuditCacheOptions,
}

#[derive(Debug, Args)]
pub(crate) struct AssignArgs {
    #[command(flatten)]
    pub(crate) place: SourceOptions,
    /// The request file that the member downloaded from the board's page.
    #[arg(long, value_name = "FILE")]
    pub(crate) request: PathBuf,
    /// A station whose waiting units the member may count. May be repeated. Earlier assignments are kept.
    #[arg(long = "station", value_name = "N|CODE", required = true)]
    pub(crate) stations: Vec<String>,
    /// Output file for the draft.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: PathBuf,
    #[command(flatten)]
    pub(crate) numbering: NumberingOptions,
    #[command(flatten)]
    pub(crate) cache: AuditCacheOptions,
}

#[derive(Debug, Args)]
pub(crate) struct BoardArgs {
    #[command(flatten)]
    pub(crate) place: SourceOptions,
    /// The folder for the members' own keys, which they create on the page. Created if missing.
    #[arg(long, value_name = "DIR")]
    pub(crate) folder: PathBuf,
    /// The port on this machine. Default: any free port.
    #[arg(long, value_name = "PORT", default_value_t = 0, hide_default_value = true)]
    pub(crate) port: u16,
    #[command(flatten)]
    pub(crate) nodes: NodeOptions,
    /// Resume from the audit cache written by `tamga audit --memory DIR`, and update it.
    #[arg(long, value_name = "DIR")]
    pub(crate) memory: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub(crate) struct CodeArgs {
    /// The seed file with which the unit's hand protocol was drafted.
    #[arg(long, value_name = "FILE")]
    pub(crate) seed: PathBuf,
    /// The station's code or number.
    #[arg(long, value_name = "N|CODE")]
    pub(crate) station: String,
    #[command(flatten)]
    pub(crate) codes: StationCodeOptions,
    /// One unit of the station: 1 is the polling room, and higher numbers are mobile boxes.
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub(crate) unit: u32,
    #[command(flatten)]
    pub(crate) pinned: GenesisOptions,
}

fn parse_dice(text: &str) -> Result<String, ArgumentError> {
    let dice: String = text.split_whitespace().collect();
    let is_valid = AUDIT_DICE.contains(&dice.len()) && dice.bytes().all(|die| die.is_ascii_digit());
    if is_valid { Ok(dice) } else { Err(ArgumentError::Dice) }
}
