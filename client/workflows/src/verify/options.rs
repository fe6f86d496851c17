//! Options of the commands that verify a ledger or a file.

use super::lookup::RecordName;
use crate::support::options::{GenesisOptions, SourceOptions};
use clap::{Args, Subcommand};
use std::path::PathBuf;
use tamga_ledger::ids::RecordId;

#[derive(Debug, Args)]
pub struct CheckpointOptions {
    #[command(flatten)]
    pub place: SourceOptions,
    /// Show the published checkpoint with exactly this many entries, and prove that the latest one extends it.
    #[arg(long, value_name = "N", conflicts_with = "at")]
    pub size: Option<u64>,
    /// The last checkpoint published by this time on the source's clock: 2025-11-30T14:15Z, or milliseconds since 1970.
    #[arg(long, value_name = "TIME")]
    pub at: Option<String>,
    /// Prove that the checkpoint extends the published checkpoint of this size.
    #[arg(long, value_name = "N")]
    pub since: Option<u64>,
    /// Prove that the checkpoint extends one saved in a file.
    #[arg(long, value_name = "FILE", conflicts_with = "since")]
    pub since_file: Option<PathBuf>,
    /// Save the checkpoint to this file, so that --since-file can compare it with a later one.
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// Output file for the trust policy and the log's keys, in a format for other tools (C2SP tlog-policy).
    #[arg(long, value_name = "FILE")]
    pub policy: Option<PathBuf>,
    /// Accept a past state: a source that is older than what this computer has already verified, or a removed node.
    #[arg(long)]
    pub past: bool,
}

#[derive(Debug, Args)]
pub struct ProveOptions {
    #[command(flatten)]
    pub place: SourceOptions,
    #[command(flatten)]
    pub what: ProveTargetOptions,
    /// Output file for the receipt.
    #[arg(long, value_name = "FILE")]
    pub out: PathBuf,
    /// Also write the proof in a format for other tools (C2SP tlog-proof, SHA-256 only). The entry's bytes go to
    /// FILE.entry, and the data that `tamga verify FILE` needs goes to FILE.genesis and FILE.history.
    #[arg(long, value_name = "FILE")]
    pub tlog_proof: Option<PathBuf>,
}

#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
pub struct ProveTargetOptions {
    /// The record's id, the code on a paper protocol, or the text of its QR code.
    #[arg(long, value_name = "ID|CODE")]
    pub record: Option<RecordName>,
    /// The entry number.
    #[arg(long, value_name = "N")]
    pub leaf: Option<u64>,
}

#[derive(Debug, Args)]
pub struct VerifyOptions {
    /// A receipt, an inclusion proof, a court bundle, evidence, the genesis record, a checkpoint or a scan. The type is
    /// detected from the content. The code on a paper protocol, or the text of its QR code, also works.
    #[arg(value_name = "FILE|CODE")]
    pub file: PathBuf,
    #[command(flatten)]
    pub pinned: GenesisOptions,
    /// Write the file's content as one HTML page in Kyrgyz, Russian and English.
    #[arg(long, value_name = "FILE")]
    pub html: Option<PathBuf>,
    /// The genesis record (entry 0), for a receipt that does not include it.
    #[arg(long, value_name = "ENTRY0")]
    pub genesis_file: Option<PathBuf>,
    /// The organisations' decisions, as served by a node at /history. Use with --genesis-file for a receipt that
    /// includes neither.
    #[arg(long, value_name = "FILE")]
    pub history: Option<PathBuf>,
    /// A pinned name, an address or a copy's folder. It supplies the keys and entries that the file lacks, and is
    /// searched for a scan or another document. For a protocol or a court bundle it is audited, to report what the
    /// other evidence says and what is in force.
    #[arg(long, value_name = "LEDGER")]
    pub ledger: Option<String>,
    /// A scan or another document, to compare with the records in the receipt or court bundle.
    #[arg(long, value_name = "FILE", conflicts_with = "html")]
    pub document: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub struct BundleOptions {
    #[command(flatten)]
    pub place: SourceOptions,
    #[command(flatten)]
    pub what: BundleSubjectOptions,
    /// The number and date of the court order to disclose confidential bodies. Without it, the bundle includes none,
    /// even if they are public.
    #[arg(long, value_name = "TEXT")]
    pub order: Option<String>,
    /// A folder of confidential bodies that a node's operator has disclosed under the court order, each in LEAF.body.
    /// Default: those that the source serves after the Voting seal.
    #[arg(long, value_name = "DIR", requires = "order")]
    pub bodies: Option<PathBuf>,
    /// Take the entries from this ledger even if a correction has replaced it.
    #[arg(long)]
    pub replaced: bool,
    /// Leave out the scans and other documents.
    #[arg(long)]
    pub no_documents: bool,
    /// The file to write.
    #[arg(long, value_name = "FILE")]
    pub out: PathBuf,
}

#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
pub struct BundleSubjectOptions {
    /// Everything about this station and its units.
    #[arg(long, value_name = "N|CODE")]
    pub station: Option<String>,
    /// Everything about this constituency, its stations and their units.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    pub constituency: Option<u32>,
    /// The ids of the records to include.
    #[arg(long, value_name = "ID", num_args = 1..)]
    pub record: Vec<RecordId>,
    /// The statements with which a correction has replaced this ledger.
    #[arg(long)]
    pub link: bool,
}

#[derive(Debug, Args)]
pub struct AuditOptions {
    #[command(flatten)]
    pub place: SourceOptions,
    /// How many findings to print.
    #[arg(long, value_name = "N", default_value_t = 20)]
    pub findings: usize,
    /// A folder for the audit cache, which lets the next run resume after an interruption or when the ledger has grown.
    /// Never use a cache from someone else.
    #[arg(long, value_name = "DIR")]
    pub memory: Option<PathBuf>,
    /// Accept a past state: a source that is older than what this computer has already verified, or a removed node.
    #[arg(long)]
    pub past: bool,
    /// Do not fetch and check the scans and other documents.
    #[arg(long)]
    pub no_documents: bool,
    /// Write the report as one HTML page in Kyrgyz, Russian and English.
    #[arg(long, value_name = "FILE")]
    pub html: Option<PathBuf>,
}

#[derive(Debug, Subcommand)]
pub enum TrustRequest {
    /// Pin an election: give it a name, the digest from the gazette and the addresses of its ledger.
    Add(TrustAddOptions),
    /// List the pinned elections.
    List,
    /// Unpin an election.
    Remove {
        /// The pinned election's name.
        name: String,
    },
}

#[derive(Debug, Args)]
pub struct TrustAddOptions {
    /// Your name for the election, for example kg-2025.
    pub name: String,
    /// The genesis digest as printed (64 digits in either case, optionally in groups of four), then the addresses of
    /// the nodes. Mirrors and folders of copies may be listed too. Commands use the next address when one does not
    /// answer.
    #[arg(required = true, num_args = 1.., value_name = "DIGEST URL")]
    pub digest_and_source: Vec<String>,
    /// Reuse the name even if it is already pinned to another election.
    #[arg(long)]
    pub replace: bool,
}

#[derive(Debug, Args)]
pub struct DownloadOptions {
    /// https://host:port or http://host:port of a node or mirror, or the folder of a copy.
    #[arg(value_name = "LEDGER")]
    pub source: String,
    /// The output folder. An existing copy in it is updated.
    pub folder: PathBuf,
    /// Do not copy the scans and other documents.
    #[arg(long)]
    pub no_documents: bool,
    #[command(flatten)]
    pub pinned: GenesisOptions,
}
