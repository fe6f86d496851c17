//! Arguments of the commands that verify a ledger or a file.

use super::convert;
use super::shared::{GenesisArgs, SourceArgs};
use clap::{Args, Subcommand};
use std::path::PathBuf;
use tamga_ledger::ids::RecordId;
use tamga_workflows::verify::lookup::RecordName;
use tamga_workflows::verify::options::{
    AuditOptions, BundleOptions, BundleSubjectOptions, CheckpointOptions, DownloadOptions, ProveOptions,
    ProveTargetOptions, TrustAddOptions, TrustRequest, VerifyOptions,
};

#[derive(Debug, Args)]
pub(crate) struct CheckpointArgs {
    #[command(flatten)]
    place: SourceArgs,
    /// Show the published checkpoint with exactly this many entries, and prove that the latest one extends it.
    #[arg(long, value_name = "N", conflicts_with = "at")]
    size: Option<u64>,
    /// The last checkpoint published by this time on the source's clock: 2025-11-30T14:15Z, or milliseconds since 1970.
    #[arg(long, value_name = "TIME")]
    at: Option<String>,
    /// Prove that the checkpoint extends the published checkpoint of this size.
    #[arg(long, value_name = "N")]
    since: Option<u64>,
    /// Prove that the checkpoint extends one saved in a file.
    #[arg(long, value_name = "FILE", conflicts_with = "since")]
    since_file: Option<PathBuf>,
    /// Save the checkpoint to this file, so that --since-file can compare it with a later one.
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    /// Output file for the trust policy and the log's keys, in a format for other tools (C2SP tlog-policy).
    #[arg(long, value_name = "FILE")]
    policy: Option<PathBuf>,
    /// Accept a past state: a source that is older than what this computer has already verified, or a removed node.
    #[arg(long)]
    past: bool,
}

convert!(struct CheckpointArgs => CheckpointOptions { place, size, at, since, since_file, out, policy, past });

#[derive(Debug, Args)]
pub(crate) struct ProveArgs {
    #[command(flatten)]
    place: SourceArgs,
    #[command(flatten)]
    what: ProveTargetArgs,
    /// Output file for the receipt.
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
    /// Also write the proof in a format for other tools (C2SP tlog-proof, SHA-256 only). The entry's bytes go to
    /// FILE.entry, and the data that `tamga verify FILE` needs goes to FILE.genesis and FILE.history.
    #[arg(long, value_name = "FILE")]
    tlog_proof: Option<PathBuf>,
}

convert!(struct ProveArgs => ProveOptions { place, what, out, tlog_proof });

#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
pub(crate) struct ProveTargetArgs {
    /// The record's id, the code on a paper protocol, or the text of its QR code.
    #[arg(long, value_name = "ID|CODE")]
    record: Option<RecordName>,
    /// The entry number.
    #[arg(long, value_name = "N")]
    leaf: Option<u64>,
}

convert!(struct ProveTargetArgs => ProveTargetOptions { record, leaf });

#[derive(Debug, Args)]
pub(crate) struct VerifyArgs {
    /// A receipt, an inclusion proof, a court bundle, evidence, the genesis record, a checkpoint or a scan. The type is
    /// detected from the content. The code on a paper protocol, or the text of its QR code, also works.
    #[arg(value_name = "FILE|CODE")]
    file: PathBuf,
    #[command(flatten)]
    pinned: GenesisArgs,
    /// Write the file's content as one HTML page in Kyrgyz, Russian and English.
    #[arg(long, value_name = "FILE")]
    html: Option<PathBuf>,
    /// The genesis record (entry 0), for a receipt that does not include it.
    #[arg(long, value_name = "ENTRY0")]
    genesis_file: Option<PathBuf>,
    /// The organisations' decisions, as served by a node at /history. Use with --genesis-file for a receipt that
    /// includes neither.
    #[arg(long, value_name = "FILE")]
    history: Option<PathBuf>,
    /// A pinned name, an address or a copy's folder. It supplies the keys and entries that the file lacks, and is
    /// searched for a scan or another document. For a protocol or a court bundle it is audited, to report what the
    /// other evidence says and what is in force.
    #[arg(long, value_name = "LEDGER")]
    ledger: Option<String>,
    /// A scan or another document, to compare with the records in the receipt or court bundle.
    #[arg(long, value_name = "FILE", conflicts_with = "html")]
    document: Option<PathBuf>,
}

convert!(struct VerifyArgs => VerifyOptions { file, pinned, html, genesis_file, history, ledger, document });

#[derive(Debug, Args)]
pub(crate) struct BundleArgs {
    #[command(flatten)]
    place: SourceArgs,
    #[command(flatten)]
    what: BundleSubjectArgs,
    /// The number and date of the court order to disclose confidential bodies. Without it, the bundle includes none,
    /// even if they are public.
    #[arg(long, value_name = "TEXT")]
    order: Option<String>,
    /// A folder of confidential bodies that a node's operator has disclosed under the court order, each in LEAF.body.
    /// Default: those that the source serves after the Voting seal.
    #[arg(long, value_name = "DIR", requires = "order")]
    bodies: Option<PathBuf>,
    /// Leave out the scans and other documents.
    #[arg(long)]
    no_documents: bool,
    /// The file to write.
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
}

convert!(struct BundleArgs => BundleOptions { place, what, order, bodies, no_documents, out });

#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
pub(crate) struct BundleSubjectArgs {
    /// Everything about this station and its units.
    #[arg(long, value_name = "N|CODE")]
    station: Option<String>,
    /// Everything about this constituency, its stations and their units.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    constituency: Option<u32>,
    /// The ids of the records to include.
    #[arg(long, value_name = "ID", num_args = 1..)]
    record: Vec<RecordId>,
}

convert!(struct BundleSubjectArgs => BundleSubjectOptions { station, constituency, record });

#[derive(Debug, Args)]
pub(crate) struct AuditArgs {
    #[command(flatten)]
    place: SourceArgs,
    /// How many findings to print.
    #[arg(long, value_name = "N", default_value_t = 20)]
    findings: usize,
    /// A folder for the audit cache, which lets the next run resume after an interruption or when the ledger has grown.
    /// Never use a cache from someone else.
    #[arg(long, value_name = "DIR")]
    memory: Option<PathBuf>,
    /// Accept a past state: a source that is older than what this computer has already verified, or a removed node.
    #[arg(long)]
    past: bool,
    /// Do not fetch and check the scans and other documents.
    #[arg(long)]
    no_documents: bool,
    /// Write the report as one HTML page in Kyrgyz, Russian and English.
    #[arg(long, value_name = "FILE")]
    html: Option<PathBuf>,
}

convert!(struct AuditArgs => AuditOptions { place, findings, memory, past, no_documents, html });

#[derive(Debug, Subcommand)]
pub(crate) enum TrustCommand {
    /// Pin an election: give it a name, the digest from the gazette and the addresses of its ledger.
    Add(TrustAddArgs),
    /// List the pinned elections.
    List,
    /// Unpin an election.
    Remove {
        /// The pinned election's name.
        name: String,
    },
}

convert!(enum TrustCommand => TrustRequest { Add(value), List, Remove { name } });

#[derive(Debug, Args)]
pub(crate) struct TrustAddArgs {
    /// Your name for the election, for example kg-2025.
    name: String,
    /// The genesis digest as printed (64 digits in either case, optionally in groups of four), then the addresses of
    /// the nodes. Mirrors and folders of copies may be listed too. Commands use the next address when one does not
    /// answer.
    #[arg(required = true, num_args = 1.., value_name = "DIGEST URL")]
    digest_and_source: Vec<String>,
    /// Reuse the name even if it is already pinned to another election.
    #[arg(long)]
    replace: bool,
}

convert!(struct TrustAddArgs => TrustAddOptions { name, digest_and_source, replace });

#[derive(Debug, Args)]
pub(crate) struct DownloadArgs {
    /// https://host:port or http://host:port of a node or mirror, or the folder of a copy.
    #[arg(value_name = "LEDGER")]
    source: String,
    /// The output folder. An existing copy in it is updated.
    folder: PathBuf,
    /// Do not copy the scans and other documents.
    #[arg(long)]
    no_documents: bool,
    #[command(flatten)]
    pinned: GenesisArgs,
}

convert!(struct DownloadArgs => DownloadOptions { source, folder, no_documents, pinned });
