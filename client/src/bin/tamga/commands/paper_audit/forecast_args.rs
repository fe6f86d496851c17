//! Arguments of `tamga paper-audit forecast`.

use super::method_args::{ArgumentError, MethodArgs, RiskLimitArgs, WHOLE_PPM, parse_percentage, parse_share};
use clap::Args;
use std::path::PathBuf;

#[derive(Debug, Args)]
pub(crate) struct ForecastArgs {
    /// The election: a built-in name, a folder or its election.toml. Without it, the forecast knows nothing of
    /// majorities and remote ballots.
    #[arg(value_name = "ELECTION", requires = "voters", requires = "turnout")]
    pub(crate) election: Option<PathBuf>,
    /// The expected shares in the order of the ballot, in per cent of all ballots, such as 49,30.5,12. The other
    /// candidates split the rest.
    #[arg(long, value_name = "PERCENT", value_delimiter = ',', value_parser = parse_share, conflicts_with = "stations")]
    pub(crate) shares: Vec<u32>,
    /// The smallest lead that decides the outcome, in per cent of all ballots. For a majority of 54 %, it is 8.
    #[arg(long, value_name = "PERCENT", value_parser = parse_positive_share)]
    #[arg(required_unless_present = "shares", conflicts_with = "shares")]
    pub(crate) margin: Option<u32>,
    /// The number of stations in the constituency.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    #[arg(required_unless_present = "election", conflicts_with = "election")]
    pub(crate) stations: Option<u32>,
    /// The number of voters on all rolls.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..), conflicts_with = "stations")]
    pub(crate) voters: Option<u32>,
    /// The expected turnout, in per cent.
    #[arg(long, value_name = "PERCENT", value_parser = parse_positive_share, conflicts_with = "stations")]
    pub(crate) turnout: Option<u32>,
    /// The share of the ballots that are cast outside the voter's constituency, in per cent.
    #[arg(long, value_name = "PERCENT", default_value = "12", value_parser = parse_share, conflicts_with = "stations")]
    pub(crate) remote: u32,
    /// The only constituency to forecast. Default: all.
    #[arg(long, value_name = "N", conflicts_with = "stations")]
    pub(crate) constituency: Option<u32>,
    #[command(flatten)]
    pub(crate) risk_limit: RiskLimitArgs,
    #[command(flatten)]
    pub(crate) method: MethodArgs,
}

fn parse_positive_share(text: &str) -> Result<u32, ArgumentError> {
    parse_percentage(text, WHOLE_PPM)
}
