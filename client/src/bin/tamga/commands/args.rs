//! The top-level arguments and the list of commands.

use super::holders::args::HoldersCommand;
use super::monitor::args::{DownloadArgs, MirrorArgs, WatchArgs};
use super::prepare::ceremony::args::CeremonyArgs;
use super::prepare::election::args::ElectionCommand;
use super::prepare::key_args::KeyCommand;
use super::record::args::RecordCommand;
use super::record::day_args::DayCommand;
use super::record::governance_args::GovernanceCommand;
use super::record::legal_args::{ActCommand, CaseCommand};
use super::registry::args::{RegistryCommand, RollCommand};
use super::results::args::{AnomaliesArgs, CustodyArgs, ExportArgs, ResultsArgs, TablesArgs, UnitArgs};
use super::results::protocols::args::ProtocolsCommand;
use super::station::args::StationCommand;
use super::verify::args::{
    AuditArgs, BundleArgs, CheckpointArgs, EvidenceCommand, ProveArgs, TrustCommand, VerifyArgs,
};
use clap::{Parser, Subcommand};
use tamga_words::Language;

/// Checks an election ledger against its genesis digest, and writes records for it. Trusts no server.
///
/// Exit codes: 0 verified or accepted, 1 refuted or refused, 2 could not check.
#[derive(Debug, Parser)]
#[command(name = "tamga", version, max_term_width = 100)]
pub(crate) struct Arguments {
    /// Print one JSON object instead of text.
    #[arg(long, global = true)]
    pub(crate) json: bool,
    /// The language of what is said; codes, and the names in JSON, are the same in all of them.
    #[arg(long, global = true, value_enum, default_value = "en", env = "TAMGA_LANG")]
    pub(crate) lang: Language,
    /// How long the first checkpoint of a node that has just started is waited for.
    #[arg(long, global = true, value_name = "SECONDS", default_value_t = 60)]
    pub(crate) wait: u64,
    #[command(subcommand)]
    pub(crate) command: Command,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Show the latest published checkpoint, or an earlier one, and who cosigned it.
    Checkpoint(CheckpointArgs),
    /// Make a receipt for one entry that verifies offline, in one file.
    Prove(ProveArgs),
    /// Write everything about a station, a constituency or some records into one file for a court, which verifies offline.
    Bundle(BundleArgs),
    /// Verify a file, offline: a receipt, a court's bundle, evidence, the genesis record, a checkpoint.
    Verify(VerifyArgs),
    /// Re-derive everything in a ledger and say what does not hold.
    Audit(AuditArgs),
    /// Show turnout and results, computed from the audited ledger.
    Results(ResultsArgs),
    /// Show one unit: its balance, its protocols with every version and what each changed, what observers say.
    Unit(UnitArgs),
    /// Check every summary table in force line by line against what it sums.
    Tables(TablesArgs),
    /// List what was refused, flagged or is missing, each with its entries.
    Anomalies(AnomaliesArgs),
    /// Write the results as tables (.xlsx, CSV) and as a NIST file (docs/EXPORTS.md).
    Export(ExportArgs),
    /// Copy a ledger into a folder.
    Download(DownloadArgs),
    /// Make or update a verified copy, with pages, that any web server can publish.
    Mirror(MirrorArgs),
    /// Found an election, as organisations: cards, a draft, signatures made apart, the genesis record. Needs no network.
    Ceremony(CeremonyArgs),
    /// Write records of every kind: of the day, seals, acts, complaints, keys, decisions. Draft, sign apart, merge, submit.
    #[command(subcommand)]
    Record(RecordCommand),
    /// An older name of `record`, for decisions on nodes, keys and the trust policy.
    #[command(subcommand, hide = true)]
    Governance(GovernanceCommand),
    /// An older name of `record`, for legal acts.
    #[command(subcommand, hide = true)]
    Act(ActCommand),
    /// An older name of `record`, for complaints and incidents.
    #[command(subcommand, hide = true)]
    Case(CaseCommand),
    /// Show the inventory of equipment against what units use, or the history of one serial number.
    Custody(CustodyArgs),
    /// An older name of `record`, for a commission's day.
    #[command(subcommand, hide = true)]
    Day(DayCommand),
    /// Open the totals of hidden counts, as a holder (docs/HOLDERS.md). The commands from `card` on are for rules
    /// versions 1 to 3.
    #[command(subcommand)]
    Holders(HoldersCommand),
    /// Make keys of people and machines, and ask for their registration.
    #[command(subcommand)]
    Key(KeyCommand),
    /// Pin elections by name, once: then `tamga audit NAME` knows the digest and the address.
    #[command(subcommand)]
    Trust(TrustCommand),
    /// Read evidence files.
    #[command(subcommand)]
    Evidence(EvidenceCommand),
    /// Check tables of protocols, also of elections held elsewhere, with a form's control relations; compare paper copies with the
    /// ledger.
    #[command(subcommand)]
    Protocols(ProtocolsCommand),
    /// Watch all nodes and mirrors: compare what they show, judge every entry, alarm, keep evidence.
    Watch(WatchArgs),
    /// Make, check, show and submit the definition of an election (docs/ELECTION.md).
    #[command(subcommand)]
    Election(ElectionCommand),
    /// Import the voters' roll, put it into the ledger, correct it, and look voters up: the registry's tool (docs/ROLL.md).
    #[command(subcommand)]
    Roll(RollCommand),
    /// Run a polling station's desk: identify voters, report the unit's day, with a line and without (docs/STATION.md).
    #[command(subcommand)]
    Station(StationCommand),
    /// Run the registry's service for polling stations, and create their offline voter lists.
    #[command(subcommand)]
    Registry(RegistryCommand),
    /// Write manual pages and shell completions into a folder, for packages.
    #[command(hide = true)]
    Pages {
        /// The folder.
        dir: std::path::PathBuf,
    },
}

impl Command {
    pub(crate) const fn name(&self) -> &'static str {
        match self {
            Self::Checkpoint(_) => "checkpoint",
            Self::Prove(_) => "prove",
            Self::Bundle(_) => "bundle",
            Self::Verify(_) => "verify",
            Self::Audit(_) => "audit",
            Self::Results(_) => "results",
            Self::Unit(_) => "unit",
            Self::Tables(_) => "tables",
            Self::Anomalies(_) => "anomalies",
            Self::Export(_) => "export",
            Self::Download(_) => "download",
            Self::Mirror(_) => "mirror",
            Self::Ceremony(_) => "ceremony",
            Self::Record(_) => "record",
            Self::Governance(_) => "governance",
            Self::Act(_) => "act",
            Self::Case(_) => "case",
            Self::Custody(_) => "custody",
            Self::Day(_) => "day",
            Self::Holders(_) => "holders",
            Self::Key(_) => "key",
            Self::Trust(_) => "trust",
            Self::Evidence(_) => "evidence",
            Self::Protocols(_) => "protocols",
            Self::Watch(_) => "watch",
            Self::Election(_) => "election",
            Self::Roll(_) => "roll",
            Self::Station(_) => "station",
            Self::Registry(_) => "registry",
            Self::Pages { .. } => "pages",
        }
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    #[test]
    fn all_that_help_says_is_translated() {
        let missing = tamga_words::arguments::untranslated(&super::Arguments::command());
        assert!(missing.is_empty(), "{missing:#?}");
    }
}
