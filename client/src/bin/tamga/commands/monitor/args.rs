//! Arguments of `tamga status`, `tamga log`, `tamga mirror` and `tamga watch`.

use clap::Args;
use clap::builder::TypedValueParser;
use std::path::PathBuf;
use std::sync::LazyLock;
use tamga_ledger::kinds::Kind;
use tamga_site::entry_json::name_kind;
use tamga_workflows::support::options::{GenesisOptions, SourceOptions, one_of};

#[derive(Debug, Args)]
pub(crate) struct StatusArgs {
    #[command(flatten)]
    pub(crate) place: SourceOptions,
}

#[derive(Debug, Args)]
pub(crate) struct LogArgs {
    #[command(flatten)]
    pub(crate) place: SourceOptions,
    /// The number of the first entry to read.
    #[arg(long, value_name = "N", default_value_t = 0)]
    pub(crate) from: u64,
    /// Print only these kinds of record, separated by commas.
    #[arg(long, value_name = "KIND", value_delimiter = ',', value_parser = kind_parser())]
    pub(crate) kind: Vec<Kind>,
    /// Print only this station's records. Until voting is sealed, its identifications are left out.
    #[arg(long, value_name = "N|CODE")]
    pub(crate) station: Option<String>,
    /// Keep running, and print new entries as they are published.
    #[arg(long)]
    pub(crate) follow: bool,
}

fn kind_parser() -> impl TypedValueParser<Value = Kind> {
    static NAMES: LazyLock<Vec<String>> = LazyLock::new(|| Kind::ALL.iter().copied().map(name_kind).collect());
    one_of(NAMES.iter().map(String::as_str).zip(Kind::ALL.iter().copied()))
}

/// Nothing is published before it has been audited; whatever goes wrong, the mirror stays as it was.
///
/// Exit codes: 0 the mirror shows the source's checkpoint, 1 the source showed something false, 2 it could not be
/// checked or written.
#[derive(Debug, Args)]
pub(crate) struct MirrorArgs {
    /// https://host:port or http://host:port of a node or mirror, or the folder of a copy.
    #[arg(value_name = "LEDGER")]
    pub(crate) source: String,
    /// The folder that a web server publishes.
    #[arg(value_name = "MIRROR")]
    pub(crate) folder: PathBuf,
    #[command(flatten)]
    pub(crate) pinned: GenesisOptions,
    /// The folder for work in progress and the audit cache. Do not publish it [default: MIRROR with ".work" appended].
    #[arg(long, value_name = "DIR")]
    pub(crate) work: Option<PathBuf>,
    /// The mirror's public address, https://HOST. It is used in the feed and in the commands shown on the pages.
    #[arg(long, value_name = "URL")]
    pub(crate) address: Option<String>,
    /// The address of the site of the election's other round, to which the pages then link.
    #[arg(long, value_name = "URL")]
    pub(crate) other_round: Option<tamga_site::RoundAddress>,
    /// Keep running, and check for updates at this interval in seconds.
    #[arg(long, value_name = "SECONDS", value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) every: Option<u64>,
    /// Keep the confidential bodies under this court's order, such as its number and date.
    #[arg(long, value_name = "ORDER", group = "retention")]
    #[arg(value_parser = clap::builder::NonEmptyStringValueParser::new())]
    pub(crate) keep: Option<String>,
    /// Record that the court's order no longer applies.
    #[arg(long, group = "retention")]
    pub(crate) release: bool,
    /// Allow a folder from an earlier release to be erased after the retention period.
    #[arg(long, group = "retention")]
    pub(crate) confirm: bool,
}

/// Exit codes, with --once or --exit-on-alarm: 0 nothing is wrong, 1 somebody has shown something false, 2 not
/// everybody could be read, or another alarm.
#[derive(Debug, Args)]
pub(crate) struct WatchArgs {
    /// https://host:port or http://host:port of nodes, mirrors and witnesses that serve the checkpoint, or folders of
    /// copies. List all that you know.
    #[arg(required = true, value_name = "LEDGER")]
    pub(crate) sources: Vec<String>,
    #[command(flatten)]
    pub(crate) pinned: GenesisOptions,
    /// The monitor's folder, which stores its verified state and evidence. Keep it: a monitor without its history
    /// cannot detect a rewritten ledger.
    #[arg(long, value_name = "DIR")]
    pub(crate) state: PathBuf,
    /// A trust policy of your own (C2SP tlog-policy) that every checkpoint must also satisfy, for example with outside
    /// witnesses.
    #[arg(long, value_name = "FILE")]
    pub(crate) policy: Option<PathBuf>,
    /// A folder of nodes' promises, one per file. Each is checked against the ledger.
    #[arg(long, value_name = "DIR")]
    pub(crate) promises: Option<PathBuf>,
    /// Mean polling interval in seconds. Each pause is random, between 0.5 and 1.5 times this value.
    #[arg(long, value_name = "SECONDS", default_value_t = 30)]
    pub(crate) interval: u64,
    /// Raise an alarm if nothing is published for this many seconds.
    #[arg(long, value_name = "SECONDS", default_value_t = 600)]
    pub(crate) stall: u64,
    /// Verify only checkpoints, without reading every entry.
    #[arg(long)]
    pub(crate) no_follow: bool,
    /// Check once and exit.
    #[arg(long)]
    pub(crate) once: bool,
    /// Exit at the first alarm.
    #[arg(long)]
    pub(crate) exit_on_alarm: bool,
    /// Print plain lines instead of the interactive screen.
    #[arg(long)]
    pub(crate) plain: bool,
    /// Post each alarm as JSON to this address.
    #[arg(long, value_name = "URL")]
    pub(crate) webhook: Option<String>,
    /// Run this command with sh for each alarm, passing the alarm as JSON on standard input.
    #[arg(long, value_name = "COMMAND")]
    pub(crate) command: Option<String>,
}
