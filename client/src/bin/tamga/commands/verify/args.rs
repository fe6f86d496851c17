//! Arguments of the commands that verify a ledger or a file.

use crate::support::args::{GenesisArgs, SourceArgs};
use clap::{Args, Subcommand};
use std::path::PathBuf;
use tamga_ledger::ids::RecordId;

#[derive(Debug, Args)]
pub(crate) struct CheckpointArgs {
    #[command(flatten)]
    pub(crate) place: SourceArgs,
    /// The published checkpoint of exactly this size, proven to be a prefix of the latest one.
    #[arg(long, value_name = "N", conflicts_with = "at")]
    pub(crate) size: Option<u64>,
    /// The last checkpoint published by then, by the source's clock: 2025-11-30T14:15Z, or milliseconds since 1970.
    #[arg(long, value_name = "TIME")]
    pub(crate) at: Option<String>,
    /// Prove that it extends the published checkpoint of this size.
    #[arg(long, value_name = "N")]
    pub(crate) since: Option<u64>,
    /// Prove that it extends a checkpoint kept in a file.
    #[arg(long, value_name = "FILE", conflicts_with = "since")]
    pub(crate) since_file: Option<PathBuf>,
    /// Where to write the checkpoint itself, to keep it: --since-file compares it with a later one.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: Option<PathBuf>,
    /// Where to write the trust policy for other tools (C2SP tlog-policy), with the log's keys.
    #[arg(long, value_name = "FILE")]
    pub(crate) policy: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub(crate) struct ProveArgs {
    #[command(flatten)]
    pub(crate) place: SourceArgs,
    #[command(flatten)]
    pub(crate) what: ProveTargetArgs,
    /// Where to write the receipt.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: PathBuf,
    /// Where to write the proof for other tools too: C2SP tlog-proof, SHA-256 only. The entry's bytes are written beside it, in
    /// FILE.entry, and what `tamga verify FILE` needs, in FILE.genesis and FILE.history.
    #[arg(long, value_name = "FILE")]
    pub(crate) tlog_proof: Option<PathBuf>,
}

#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
pub(crate) struct ProveTargetArgs {
    /// The record's id, as printed on the slip.
    #[arg(long, value_name = "ID")]
    pub(crate) record: Option<RecordId>,
    /// The leaf index of the entry.
    #[arg(long, value_name = "N")]
    pub(crate) leaf: Option<u64>,
}

#[derive(Debug, Args)]
pub(crate) struct VerifyArgs {
    /// Any file that is said to prove something: a receipt, a court's bundle, evidence, the genesis record, a checkpoint, a
    /// .tlog-proof. What it is, its content tells.
    pub(crate) file: PathBuf,
    #[command(flatten)]
    pub(crate) pinned: GenesisArgs,
    /// Write what the file says as one HTML page in Kyrgyz, Russian and English.
    #[arg(long, value_name = "FILE")]
    pub(crate) html: Option<PathBuf>,
    /// Entry 0 of the ledger, for a bare receipt.
    #[arg(long, value_name = "ENTRY0", conflicts_with = "source")]
    pub(crate) genesis_file: Option<PathBuf>,
    /// The organisations' decisions, as a node serves them under /history, for a bare receipt beside --genesis-file.
    #[arg(long, value_name = "FILE")]
    pub(crate) history: Option<PathBuf>,
    /// Where to read entry 0 and the organisations' decisions for a bare receipt.
    #[arg(long, value_name = "URL|DIR")]
    pub(crate) source: Option<String>,
}

#[derive(Debug, Args)]
pub(crate) struct BundleArgs {
    #[command(flatten)]
    pub(crate) place: SourceArgs,
    #[command(flatten)]
    pub(crate) what: BundleSubjectArgs,
    /// The court's order (its number and date) by which confidential bodies are handed over. Without it none are, public or not.
    #[arg(long, value_name = "TEXT")]
    pub(crate) order: Option<String>,
    /// A folder with the bodies that a node's operator hands over by that order, each in LEAF.body. Otherwise those that the source
    /// shows (after the Voting seal) are taken.
    #[arg(long, value_name = "DIR", requires = "order")]
    pub(crate) bodies: Option<PathBuf>,
    /// The file to write.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: PathBuf,
}

#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
pub(crate) struct BundleSubjectArgs {
    /// Everything about this station and its units.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    pub(crate) station: Option<u32>,
    /// Everything about this constituency, its stations and their units.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    pub(crate) constituency: Option<u32>,
    /// These records.
    #[arg(long, value_name = "ID", num_args = 1..)]
    pub(crate) record: Vec<RecordId>,
}

#[derive(Debug, Args)]
pub(crate) struct AuditArgs {
    #[command(flatten)]
    pub(crate) place: SourceArgs,
    /// How many findings to print.
    #[arg(long, value_name = "N", default_value_t = 20)]
    pub(crate) findings: usize,
    /// A folder of your own in which this run leaves what it has verified: the next one goes on from there, after an
    /// interruption or when the ledger has grown. Never take one from somebody else.
    #[arg(long, value_name = "DIR")]
    pub(crate) memory: Option<PathBuf>,
    /// Write the report as one HTML page in Kyrgyz, Russian and English.
    #[arg(long, value_name = "FILE")]
    pub(crate) html: Option<PathBuf>,
}

#[derive(Debug, Subcommand)]
pub(crate) enum EvidenceCommand {
    /// Verify an evidence file, offline, and say what it proves: 0 it convinces, 1 it proves nothing, 2 could not check.
    Verify(EvidenceVerifyArgs),
}

#[derive(Debug, Args)]
pub(crate) struct EvidenceVerifyArgs {
    /// The file.
    pub(crate) file: PathBuf,
    #[command(flatten)]
    pub(crate) pinned: GenesisArgs,
    /// The folder of a copy of the ledger (tamga download), or a URL: for files that refer to all entries.
    #[arg(long, value_name = "URL|DIR")]
    pub(crate) ledger: Option<String>,
}

#[derive(Debug, Subcommand)]
pub(crate) enum TrustCommand {
    /// Pin an election: a name of your own, the digest from the gazette, and where its ledger is read.
    Add(TrustAddArgs),
    /// List what is pinned.
    List,
    /// Forget a name.
    Remove {
        /// The name.
        name: String,
    },
}

#[derive(Debug, Args)]
pub(crate) struct TrustAddArgs {
    /// Your name for the election, for example kg-2025.
    pub(crate) name: String,
    /// The genesis digest as it is printed (64 digits, in groups of four or not, in any case), then the addresses
    /// of the nodes. Mirrors and folders of copies may be listed too. Commands use the next address when one does not
    /// answer.
    #[arg(required = true, num_args = 1.., value_name = "DIGEST URL")]
    pub(crate) digest_and_source: Vec<String>,
    /// Let the name stand for this election from now on, although it stands for another one.
    #[arg(long)]
    pub(crate) replace: bool,
}
