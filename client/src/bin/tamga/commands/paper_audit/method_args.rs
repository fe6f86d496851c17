//! The options that choose a paper audit's method.

use clap::Args;
use tamga_ledger::kinds::{AUDIT_DRAWS_MAX, AUDIT_STAKE_PPM, RISK_LIMIT_PPM_MAX};

pub(super) const WHOLE_PPM: u32 = 1_000_000;

#[derive(Debug, Args)]
pub(crate) struct MethodArgs {
    /// The stake of the betting test, from 50 to 100 per cent. A lower stake needs more draws, but survives more
    /// unusable bags. Default: 90, or less in a close election.
    #[arg(long, value_name = "PERCENT", value_parser = parse_stake)]
    pub(super) stake: Option<u32>,
    /// Make this many draws in each constituency, and report the risk that they reach. Default: draw until the risk
    /// limit is met.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=i64::from(AUDIT_DRAWS_MAX)))]
    pub(super) sample_size: Option<u32>,
    /// The highest true turnout to allow for in a polling room that left out voters, in per cent. Default: one and a
    /// half times the reported turnout.
    #[arg(long, value_name = "PERCENT", value_parser = parse_share)]
    pub(super) turnout_max: Option<u32>,
}

#[derive(Debug, Args)]
pub(crate) struct RiskLimitArgs {
    /// The highest acceptable chance of confirming a wrong outcome, in per cent.
    #[arg(long = "risk-limit", value_name = "PERCENT", default_value = "5", value_parser = parse_risk_limit)]
    pub(crate) ppm: u32,
}

#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("paper_audit_argument")]
pub(super) enum ArgumentError {
    #[error("write a percentage above 0 and up to {0}, with at most four decimal places")]
    Percentage(u32),
    #[error("write one digit for each die, from 20 to 100 digits in all")]
    Dice,
    #[error("write a percentage from 50 to 100")]
    Stake,
}

fn parse_risk_limit(text: &str) -> Result<u32, ArgumentError> {
    parse_percentage(text, RISK_LIMIT_PPM_MAX)
}

/// Converts a percentage such as `5`, `0.5` or `2,5%` to parts per million.
pub(super) fn parse_percentage(text: &str, max_ppm: u32) -> Result<u32, ArgumentError> {
    let text = text.trim().trim_end_matches('%').trim_end();
    let (whole, fraction) = text.split_once(['.', ',']).unwrap_or((text, ""));
    let ppm = format!("{whole}{fraction:0<4}").parse().ok().filter(|_| fraction.len() <= 4);
    ppm.filter(|ppm| (1..=max_ppm).contains(ppm)).ok_or(ArgumentError::Percentage(max_ppm / 10_000))
}

fn parse_stake(text: &str) -> Result<u32, ArgumentError> {
    parse_percentage(text, WHOLE_PPM).ok().filter(|ppm| AUDIT_STAKE_PPM.contains(ppm)).ok_or(ArgumentError::Stake)
}

/// Parses a percentage from 0 to 100.
pub(super) fn parse_share(text: &str) -> Result<u32, ArgumentError> {
    let is_zero = text.contains('0') && text.chars().all(|mark| "0., %".contains(mark));
    if is_zero { Ok(0) } else { parse_percentage(text, WHOLE_PPM) }
}
