//! The command line.

mod ceremony;
mod day;
mod election;
mod governance;
mod holders;
mod legal;
mod mirror;
mod read;
mod record;
mod registry;
mod signing;
mod station;

use clap::{Args, Parser, Subcommand};
use tamga_ledger::ids::ElectionId;
use tamga_words::Language;

pub(crate) use self::ceremony::*;
pub(crate) use self::day::*;
pub(crate) use self::election::*;
pub(crate) use self::governance::*;
pub(crate) use self::holders::*;
pub(crate) use self::legal::*;
pub(crate) use self::mirror::*;
pub(crate) use self::read::*;
pub(crate) use self::record::*;
pub(crate) use self::registry::*;
pub(crate) use self::signing::*;
pub(crate) use self::station::*;
pub(crate) use tamga_words::arguments::{end, language, parse};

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
    Checkpoint(Checkpoint),
    /// Make a receipt for one entry that verifies offline, in one file.
    Prove(Prove),
    /// Write everything about a station, a constituency or some records into one file for a court, which verifies offline.
    Bundle(Bundle),
    /// Verify a file, offline: a receipt, a court's bundle, evidence, the genesis record, a checkpoint.
    Verify(Verify),
    /// Re-derive everything in a ledger and say what does not hold.
    Audit(Audit),
    /// Show turnout and results, computed from the audited ledger.
    Results(Results),
    /// Show one unit: its balance, its protocols with every version and what each changed, what observers say.
    Unit(Unit),
    /// Check every summary table in force line by line against what it sums.
    Tables(Tables),
    /// List what was refused, flagged or is missing, each with its entries.
    Anomalies(Anomalies),
    /// Write the results as tables (.xlsx, CSV) and as a NIST file (docs/EXPORTS.md).
    Export(Export),
    /// Copy a ledger into a folder.
    Download(Download),
    /// Make or update a verified copy, with pages, that any web server can publish.
    Mirror(Mirror),
    /// Found an election, as organisations: cards, a draft, signatures made apart, the genesis record. Needs no network.
    Ceremony(CeremonyCommand),
    /// Write records of every kind: of the day, seals, acts, complaints, keys, decisions. Draft, sign apart, merge, submit.
    #[command(subcommand)]
    Record(RecordCommand),
    /// An older name of `record`, for decisions on nodes, keys and the trust policy.
    #[command(subcommand, hide = true)]
    Governance(Governance),
    /// An older name of `record`, for legal acts.
    #[command(subcommand, hide = true)]
    Act(Act),
    /// An older name of `record`, for complaints and incidents.
    #[command(subcommand, hide = true)]
    Case(CaseCommand),
    /// Show the inventory of equipment against what units use, or the history of one serial number.
    Custody(CustodyShow),
    /// An older name of `record`, for a commission's day.
    #[command(subcommand, hide = true)]
    Day(Day),
    /// Open the totals of hidden counts, as a holder (docs/HOLDERS.md). The commands from `card` on are for rules
    /// versions 1 to 3.
    #[command(subcommand)]
    Holders(HoldersCommand),
    /// Make keys of people and machines, and ask for their registration.
    #[command(subcommand)]
    Key(KeyCommand),
    /// Pin elections by name, once: then `tamga audit NAME` knows the digest and the address.
    #[command(subcommand)]
    Trust(Trust),
    /// Read evidence files.
    #[command(subcommand)]
    Evidence(Evidence),
    /// Check tables of protocols, also of elections held elsewhere, with a form's control relations; compare paper copies with the
    /// ledger.
    #[command(subcommand)]
    Protocols(Protocols),
    /// Watch all nodes and mirrors: compare what they show, judge every entry, alarm, keep evidence.
    Watch(Watch),
    /// Make, check, show and submit the definition of an election (docs/ELECTION.md).
    #[command(subcommand)]
    Election(ElectionCommand),
    /// Import the voters' roll, put it into the ledger, correct it, and look voters up: the registry's tool (docs/ROLL.md).
    #[command(subcommand)]
    Roll(Roll),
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

#[derive(Debug, Args)]
pub(crate) struct Pinned {
    /// The election's genesis digest: 64 hexadecimal digits, from a source you trust (a newspaper, a gazette), in groups of four
    /// or not. Or the name under which it is pinned (tamga trust add). Without it: the election whose name stands in place of an
    /// address, or that in TAMGA_GENESIS, or the only one that is pinned.
    #[arg(long, value_name = "DIGEST")]
    pub(crate) genesis: ElectionId,
}

#[derive(Debug, Args)]
pub(crate) struct Place {
    /// https://host:port or http://host:port of a node or mirror, the folder of a copy, or a pinned election's name; audit also
    /// takes a court's bundle. https://host:port#KEY insists on a server whose public key has this SHA-256.
    #[arg(value_name = "URL|DIR")]
    pub(crate) source: String,
    #[command(flatten)]
    pub(crate) pinned: Pinned,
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
