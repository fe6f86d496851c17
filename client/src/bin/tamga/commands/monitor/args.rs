//! Arguments of `tamga download`, `tamga mirror` and `tamga watch`.

use crate::support::args::GenesisArgs;
use clap::Args;
use std::path::PathBuf;

/// Nothing is published before it has been audited; whatever goes wrong, the mirror stays as it was.
///
/// Exit codes: 0 the mirror shows the source's checkpoint, 1 the source showed something false, 2 it could not be checked or written.
#[derive(Debug, Args)]
pub(crate) struct MirrorArgs {
    /// https://host:port or http://host:port of a node or mirror, or the folder of a copy.
    #[arg(value_name = "URL|DIR")]
    pub(crate) source: String,
    /// The folder that a web server publishes.
    #[arg(value_name = "MIRROR")]
    pub(crate) folder: PathBuf,
    #[command(flatten)]
    pub(crate) pinned: GenesisArgs,
    /// The folder for what is under way and for the audit's memory, not to be published [default: MIRROR with ".work" behind it].
    #[arg(long, value_name = "DIR")]
    pub(crate) work: Option<PathBuf>,
    /// The address at which readers find the mirror, https://HOST: commands and the feed on its pages name it.
    #[arg(long, value_name = "URL")]
    pub(crate) address: Option<String>,
    /// Go on for ever, and look for something new after so many seconds.
    #[arg(long, value_name = "SECONDS", value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) every: Option<u64>,
}

#[derive(Debug, Args)]
pub(crate) struct DownloadArgs {
    /// https://host:port or http://host:port of a node or mirror, or the folder of a copy.
    #[arg(value_name = "URL|DIR")]
    pub(crate) source: String,
    /// The folder to write; a copy that is there is brought up to date.
    pub(crate) folder: PathBuf,
    #[command(flatten)]
    pub(crate) pinned: GenesisArgs,
}

/// Exit codes, with --once or --exit-on-alarm: 0 nothing is wrong, 1 somebody has shown something false, 2 not everybody could be
/// read, or another alarm.
#[derive(Debug, Args)]
pub(crate) struct WatchArgs {
    /// https://host:port or http://host:port of nodes, mirrors and witnesses that serve the checkpoint, or folders of copies. All of them.
    #[arg(required = true, value_name = "URL|DIR")]
    pub(crate) sources: Vec<String>,
    #[command(flatten)]
    pub(crate) pinned: GenesisArgs,
    /// The monitor's folder: what it has verified, durably, and evidence. Keep it: a monitor without memory can be shown anything.
    #[arg(long, value_name = "DIR")]
    pub(crate) state: PathBuf,
    /// A trust policy of your own (C2SP tlog-policy) that every checkpoint has to satisfy too, for example with outside witnesses.
    #[arg(long, value_name = "FILE")]
    pub(crate) policy: Option<PathBuf>,
    /// A folder with promises as nodes gave them, one a file: each is looked for in the ledger.
    #[arg(long, value_name = "DIR")]
    pub(crate) promises: Option<PathBuf>,
    /// Mean time between looks, in seconds; each pause is random, half to one and a half times of it.
    #[arg(long, value_name = "SECONDS", default_value_t = 30)]
    pub(crate) interval: u64,
    /// Alarm when nothing was published for so many seconds.
    #[arg(long, value_name = "SECONDS", default_value_t = 600)]
    pub(crate) stall: u64,
    /// Do not read and judge every entry, only checkpoints.
    #[arg(long)]
    pub(crate) no_follow: bool,
    /// Look once and end.
    #[arg(long)]
    pub(crate) once: bool,
    /// End at the first alarm.
    #[arg(long)]
    pub(crate) exit_on_alarm: bool,
    /// Lines instead of the view for people.
    #[arg(long)]
    pub(crate) plain: bool,
    /// Post each alarm as JSON to this address.
    #[arg(long, value_name = "URL")]
    pub(crate) webhook: Option<String>,
    /// Run this with sh for each alarm, which it gets as JSON on its standard input.
    #[arg(long, value_name = "COMMAND")]
    pub(crate) command: Option<String>,
}
