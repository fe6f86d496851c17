//! The top-level arguments and the list of commands.

use super::analyse::args::{AnalyseArgs, AnalyseCommand};
use super::commission::args::CommissionArgs;
use super::enrolment::args::EnrolmentArgs;
use super::inbox::args::InboxCommand;
use super::monitor::args::{LogArgs, MirrorArgs, StatusArgs, WatchArgs};
use super::paper_audit::args::{PaperAuditArgs, PaperAuditCommand};
use super::practice::args::PracticeArgs;
use super::registry::service_args::RegistryCommand;
use super::results::args::{AnomaliesArgs, CustodyArgs, ExportArgs, ResultsArgs, TablesArgs, UnitArgs};
use super::results::protocols::args::ProtocolsCommand;
use super::station::args::StationArgs;
use clap::{Parser, Subcommand};
use tamga_office::office::options::OfficeOptions;
use tamga_office::start::options::StartOptions;
use tamga_words::Language;
use tamga_workflows::holders::options::HoldersRequest;
use tamga_workflows::prepare::ceremony::options::CeremonyOptions;
use tamga_workflows::prepare::election::options::ElectionRequest;
use tamga_workflows::prepare::key_options::KeyRequest;
use tamga_workflows::record::documents_options::DocumentsRequest;
use tamga_workflows::record::options::RecordRequest;
use tamga_workflows::registry::options::RollRequest;
use tamga_workflows::support::options::SourceOptions;
use tamga_workflows::verify::options::{
    AuditOptions, BundleOptions, CheckpointOptions, DownloadOptions, ProveOptions, TrustRequest, VerifyOptions,
};

/// Tamga is a public ledger of an election. This program writes to it and independently verifies it.
///
/// Exit codes: 0 verified or accepted, 1 refuted or rejected, 2 could not check.
#[derive(Debug, Parser)]
#[command(name = "tamga", version = tamga_version::with_commit!(), max_term_width = 100)]
pub(crate) struct Arguments {
    /// Print one JSON object instead of text.
    #[arg(long, global = true)]
    pub(crate) json: bool,
    /// Also print technical details.
    #[arg(long, global = true)]
    pub(crate) verbose: bool,
    /// The language of messages. Codes and JSON field names are the same in every language.
    #[arg(long, global = true, value_enum, default_value = "en", env = "TAMGA_LANG")]
    pub(crate) lang: Language,
    /// How long to wait for the first checkpoint of a node that has just started.
    #[arg(long, global = true, value_name = "SECONDS", default_value_t = 60)]
    pub(crate) wait: u64,
    #[command(subcommand)]
    pub(crate) command: Command,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Show the latest published checkpoint, or an earlier one, and who cosigned it.
    Checkpoint(CheckpointOptions),
    /// Create a single-file receipt for an entry, which can be verified offline.
    Prove(ProveOptions),
    /// Export everything about a station, a constituency or selected records as one file for a court, which can be
    /// verified offline.
    Bundle(BundleOptions),
    /// Verify a receipt, a proof, a court bundle, evidence, a scan or a paper protocol's code.
    Verify(VerifyOptions),
    /// Recompute the whole ledger and report any discrepancies.
    Audit(AuditOptions),
    /// Show turnout and results, computed from the audited ledger.
    Results(ResultsArgs),
    /// Show a polling station's votes beside the other counts of its ballots, and list its entries.
    Unit(UnitArgs),
    /// Check every summary table in force against its sources, line by line.
    Tables(TablesArgs),
    /// List rejected, flagged and missing records, with their entry numbers.
    Anomalies(AnomaliesArgs),
    /// Write the results as tables (.xlsx, CSV) and as a NIST file (docs/reference/exports.md).
    Export(ExportArgs),
    /// Verify and print the ledger's entries, and follow new ones (docs/guides/follow-the-log.md).
    Log(LogArgs),
    /// Copy a ledger into a folder.
    Download(DownloadOptions),
    /// Create or update a verified copy of the ledger, with web pages, that any web server can publish.
    Mirror(MirrorArgs),
    /// Found an election jointly with other organisations: key cards, a draft, separate signatures and the genesis
    /// record. Works offline.
    Ceremony(CeremonyOptions),
    /// Draft, sign, merge and submit records of any kind: election-day records, stage seals, acts, complaints, keys and
    /// decisions.
    #[command(subcommand)]
    Record(RecordRequest),
    /// Send, fetch and take down the scans and other documents that records name (docs/guides/documents.md).
    #[command(subcommand)]
    Documents(DocumentsRequest),
    /// Compare the equipment inventory with what the units use, or show the history of one serial number.
    Custody(CustodyArgs),
    /// Open the totals of hidden counts, as a holder (docs/guides/holders.md).
    #[command(subcommand)]
    Holders(HoldersRequest),
    /// Create keys for people and machines, and request their registration.
    #[command(subcommand)]
    Key(KeyRequest),
    /// Pin an election under a name, so that `tamga audit NAME` knows its digest and address.
    #[command(subcommand)]
    Trust(TrustRequest),
    /// Publish a commission's protocols from a table, check tables against a form's control relations, or compare
    /// paper copies with the ledger.
    #[command(subcommand)]
    Protocols(ProtocolsCommand),
    /// Show each node's role, size and cosigning, and the latest checkpoint.
    ///
    /// Exit codes: 0 every node works, 3 the ledger works without some of them, 2 it is stalled or could not be
    /// checked, 1 the checkpoint is false.
    Status(StatusArgs),
    /// Monitor all nodes and mirrors: compare what they serve, verify every entry, raise alarms and keep evidence.
    Watch(WatchArgs),
    /// Create, check, show and submit the definition of an election (docs/guides/election-files.md).
    #[command(subcommand)]
    Election(ElectionRequest),
    /// Import, submit, amend and search the voter roll, as the registry (docs/guides/voter-roll.md).
    #[command(subcommand)]
    Roll(RollRequest),
    /// Run a polling station's desk: identify voters and report the unit's events, online or offline
    /// (docs/guides/station.md).
    Station(StationArgs),
    /// Run the registry's service for polling stations, and create their offline voter lists.
    #[command(subcommand)]
    Registry(RegistryCommand),
    /// Analyse protocols as an observer: a quick count, charts and the stations worth a visit (docs/guides/analyse.md).
    Analyse(Box<AnalyseArgs>),
    /// Run a central or territorial commission's console in a browser on this machine (docs/guides/commission.md).
    Commission(Box<CommissionArgs>),
    /// Run the commission's service that enrols stations and receives their heartbeats (docs/guides/enrolment.md).
    Enrolment(Box<EnrolmentArgs>),
    /// Check the result against a random sample of paper ballots (docs/guides/paper-audit.md).
    PaperAudit(Box<PaperAuditArgs>),
    /// Open a page in the browser from which to verify a file, audit an election or start a station.
    Start(StartOptions),
    /// Try any role in a small election on this machine, while the computer plays the others (docs/guides/practice.md).
    Practice(PracticeArgs),
    /// Set up and run an election in the browser, as an organisation, a server, a district, a holder or the registry
    /// (docs/guides/commission.md).
    Office(OfficeOptions),
    /// Collect observers' copies of protocols from phones, and add them up (docs/guides/observers.md).
    #[command(subcommand)]
    Inbox(InboxCommand),
    /// Write manual pages and shell completions into a folder, for packaging.
    #[command(hide = true)]
    Pages {
        /// The output folder.
        dir: std::path::PathBuf,
    },
}

impl Command {
    /// Returns whether this is `registry serve`, the only service here that unlocks keys when a supervisor starts it.
    pub(crate) const fn is_registry_service(&self) -> bool {
        matches!(self, Self::Registry(RegistryCommand::Serve(_)))
    }

    /// Returns the ledger of a command that only reads what counts in it, and may therefore follow a correction. An
    /// audit and a download follow by themselves, because they report the replaced ledgers too.
    pub(crate) fn read_place(&mut self) -> Option<&mut SourceOptions> {
        Some(match self {
            Self::Bundle(arguments) => &mut arguments.place,
            Self::Results(arguments) => &mut arguments.place,
            Self::Unit(arguments) => &mut arguments.place,
            Self::Tables(arguments) => &mut arguments.place,
            Self::Anomalies(arguments) => &mut arguments.place,
            Self::Export(arguments) => &mut arguments.place,
            Self::Custody(arguments) => &mut arguments.place,
            Self::Protocols(ProtocolsCommand::Compare(arguments)) => &mut arguments.place,
            Self::Analyse(arguments) => match &mut arguments.command {
                AnalyseCommand::Ledger(arguments) => &mut arguments.place,
                _ => return None,
            },
            Self::PaperAudit(arguments) => match &mut arguments.command {
                PaperAuditCommand::Size(arguments) => &mut arguments.place,
                PaperAuditCommand::Status(arguments) => &mut arguments.place,
                _ => return None,
            },
            _ => return None,
        })
    }

    pub(crate) const fn name(&self) -> &'static str {
        match self {
            Self::Checkpoint(_) => "checkpoint",
            Self::Prove(_) => "prove",
            Self::Inbox(_) => "inbox",
            Self::Bundle(_) => "bundle",
            Self::Verify(_) => "verify",
            Self::Audit(_) => "audit",
            Self::Results(_) => "results",
            Self::Unit(_) => "unit",
            Self::Tables(_) => "tables",
            Self::Anomalies(_) => "anomalies",
            Self::Export(_) => "export",
            Self::Log(_) => "log",
            Self::Download(_) => "download",
            Self::Mirror(_) => "mirror",
            Self::Ceremony(_) => "ceremony",
            Self::Record(_) => "record",
            Self::Documents(_) => "documents",
            Self::Custody(_) => "custody",
            Self::Holders(_) => "holders",
            Self::Key(_) => "key",
            Self::Trust(_) => "trust",
            Self::Protocols(_) => "protocols",
            Self::Status(_) => "status",
            Self::Watch(_) => "watch",
            Self::Election(_) => "election",
            Self::Roll(_) => "roll",
            Self::Station(_) => "station",
            Self::Registry(_) => "registry",
            Self::Analyse(_) => "analyse",
            Self::Commission(_) => "commission",
            Self::Enrolment(_) => "enrolment",
            Self::PaperAudit(_) => "paper-audit",
            Self::Start(_) => "start",
            Self::Practice(_) => "practice",
            Self::Office(_) => "office",
            Self::Pages { .. } => "pages",
        }
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    #[test]
    fn tamga_help_is_fully_translated() {
        let missing = tamga_words::arguments::untranslated(&super::Arguments::command());
        assert!(missing.is_empty(), "{missing:#?}");
    }
}
