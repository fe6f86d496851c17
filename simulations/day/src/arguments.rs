//! The arguments of `election-day`.

use clap::{Parser, ValueEnum};
use serde::Serialize;
use std::path::PathBuf;

const ABOUT: &str = "Runs a national election on real nodes, from the keys to an offline audit";
const EXIT_CODES: &str = "Exit codes: 0 all nodes agree, the audit passes, every total equals what the voters cast and \
                          the paper audit confirms it; 1 a check failed; 2 the election could not be run.";

/// The whole command line of `election-day`.
#[derive(Debug, Clone, Parser)]
#[command(name = "election-day", bin_name = "election-day", version)]
#[command(about = ABOUT, long_about = None, after_help = EXIT_CODES)]
pub struct Options {
    /// The election to run.
    #[arg(long, value_enum, default_value_t = ElectionKind::Parliament)]
    pub election: ElectionKind,
    /// The size of the simulated election day, and where its output goes.
    #[command(flatten)]
    pub day: Arguments,
    /// Keep all 2,619 stations, so that --scale only reduces the number of voters.
    #[arg(long)]
    pub all_stations: bool,
    /// Keep all 190,030 remote voters too, so that the proofs cost as much as in a national election.
    #[arg(long, requires = "all_stations")]
    pub all_remote_voters: bool,
    /// Run this many anonymous readers during the day. Each fetches a page, table or tile about once a second.
    #[arg(long, value_name = "N", default_value_t = 0, value_parser = clap::value_parser!(u32).range(..=10_000))]
    pub readers: u32,
    /// Run the tour, as `cargo demo` does without options: a small election on four nodes, in which the leader is
    /// killed, a receipt is verified and a changed copy is refuted.
    #[arg(long, conflicts_with_all = ["election", "scale", "nodes", "rate", "all_stations", "falsify", "manual_audit"])]
    pub tour: bool,
    /// Make two stations in three report false counts, to show that the paper audit catches them. The exit code is 1.
    #[arg(long)]
    pub falsify: bool,
    /// Leave the paper audit to you: stop after the first round, and write every station's ballots to ballot-bags.json.
    #[arg(long, requires_all = ["serve", "dir"])]
    pub manual_audit: bool,
}

impl From<Arguments> for Options {
    fn from(day: Arguments) -> Self {
        Self {
            election: ElectionKind::Parliament,
            day,
            all_stations: false,
            all_remote_voters: false,
            readers: 0,
            tour: false,
            falsify: false,
            manual_audit: false,
        }
    }
}

/// An election that the program can run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum ElectionKind {
    /// A parliamentary election: 30 constituencies with three seats each.
    Parliament,
    /// A presidential election: one seat, results by territory, and a second round.
    President,
}

/// The size of the simulated election day, and where its output goes.
#[derive(Debug, Clone, Parser)]
pub struct Arguments {
    /// Fraction of the voters and stations of 30 November 2025, from 0.0005 to 1.
    #[arg(long, value_name = "F", default_value_t = 0.01)]
    pub scale: f64,
    /// Running nodes, one for each organisation: 3, 5 or 7. With 3, a fourth organisation's node is switched off.
    #[arg(long, value_name = "N", default_value_t = 5, value_parser = parse_nodes)]
    pub nodes: u32,
    /// The random seed. The same seed gives the same voters and the same votes.
    #[arg(long, value_name = "S", default_value_t = 2025)]
    pub seed: u64,
    /// Write the report as JSON.
    #[arg(long, value_name = "FILE")]
    pub report: Option<PathBuf>,
    /// Keep keys, configurations, logs and ledgers in this folder, which must be new or empty.
    #[arg(long, value_name = "DIR")]
    pub dir: Option<PathBuf>,
    /// Keep the nodes running at the end, print their addresses, and wait to be interrupted.
    #[arg(long)]
    pub serve: bool,
    /// Submit this many identifications per second, even if the cluster cannot keep up. By default they are submitted
    /// as fast as it accepts them.
    #[arg(long, value_name = "R", value_parser = parse_rate)]
    pub rate: Option<f64>,
}

fn parse_nodes(text: &str) -> Result<u32, String> {
    match text {
        "3" => Ok(3),
        "5" => Ok(5),
        "7" => Ok(7),
        _ => Err("must be 3, 5 or 7".to_owned()),
    }
}

fn parse_rate(text: &str) -> Result<f64, String> {
    let rate: f64 = text.parse().map_err(|_| "not a number".to_owned())?;
    if (0.1..=100_000.0).contains(&rate) { Ok(rate) } else { Err("must be between 0.1 and 100000".to_owned()) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn arguments_have_defaults_and_invalid_values_are_rejected() {
        let parse = |line: &str| Arguments::try_parse_from(line.split(' '));
        let arguments = parse("election-day").unwrap();
        assert_eq!((arguments.nodes, arguments.seed, arguments.rate, arguments.serve), (5, 2025, None, false));
        assert_eq!(parse("election-day --nodes 7 --rate 200").unwrap().rate, Some(200.0));
        for wrong in ["--nodes 4", "--rate 0", "--rate fast", "--scale x"] {
            assert!(parse(&format!("election-day {wrong}")).is_err(), "{wrong}");
        }
    }

    #[test]
    fn the_default_is_a_parliamentary_election() {
        let parse = |line: &str| Options::try_parse_from(line.split(' '));
        let options = parse("election-day --scale 0.002 --nodes 3").unwrap();
        assert_eq!((options.election, options.day.nodes), (ElectionKind::Parliament, 3));
        for wrong in ["--election mayor", "--readers 10001", "--all-remote-voters"] {
            assert!(parse(&format!("election-day {wrong}")).is_err(), "{wrong}");
        }
    }
}
