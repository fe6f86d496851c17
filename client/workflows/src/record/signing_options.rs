//! Options for numbering, signing, merging and submitting a record of any kind.

use crate::support::options::{NodeOptions, PassphraseOptions, SourceOptions};
use clap::Args;
use std::path::PathBuf;

/// Options for numbering a draft and submitting it at once. By default a node reserves a unique sequence number, even
/// if several people draft at the same time.
#[derive(Debug, Clone, Args)]
pub struct NumberingOptions {
    /// The author's record number, for use without a node. It must exceed every number that the author has used.
    #[arg(long, value_name = "N")]
    pub sequence: Option<u64>,
    /// A signer's record.key, if available, to sign the request for a record number. Unsigned requests draw on a
    /// smaller shared pool, which anyone can exhaust.
    #[arg(long, value_name = "FILE", conflicts_with = "sequence")]
    pub reserve_with: Option<PathBuf>,
    /// The record.key of every signer, to sign and submit the draft immediately.
    #[arg(long, value_name = "FILE", num_args = 1..)]
    pub submit_with: Vec<PathBuf>,
    /// With --submit-with: do not ask for confirmation of an irreversible step.
    #[arg(long)]
    pub yes: bool,
    #[command(flatten)]
    pub passphrase: PassphraseOptions,
}

#[derive(Debug, Args)]
pub struct DuplicateOptions {
    /// Record an act or a complaint even if the ledger already has it. With cancel or suspend, leave other copies of
    /// the act in force.
    #[arg(long)]
    pub allow_duplicate: bool,
}

#[derive(Debug, Args)]
pub struct SignOptions {
    /// The file with the draft record.
    pub draft: PathBuf,
    /// The signer's record.key.
    #[arg(long, value_name = "FILE")]
    pub key: PathBuf,
    #[command(flatten)]
    pub passphrase: PassphraseOptions,
    /// A node, a copy or a pinned election. If the record states an outcome, audit this ledger and refuse a false one.
    /// Default: the pinned election, if it can be reached.
    #[arg(long, value_name = "LEDGER")]
    pub ledger: Option<String>,
    /// Output file for the signature. Default: next to the draft, where `merge` finds it.
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub struct MergeOptions {
    /// The file with the draft record.
    pub draft: PathBuf,
    /// The signatures of all signers. Default: those next to the draft.
    pub shares: Vec<PathBuf>,
    /// Output file for the record. Default: next to the draft, with the extension .record.
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub struct SubmitOptions {
    /// The signed record, or a draft if you give every signer's key.
    pub record: PathBuf,
    #[command(flatten)]
    pub place: SourceOptions,
    #[command(flatten)]
    pub nodes: NodeOptions,
    /// For a draft: a signer's record.key. If all keys are given, the draft is signed and submitted immediately.
    #[arg(long = "key", value_name = "FILE")]
    pub keys: Vec<PathBuf>,
    #[command(flatten)]
    pub passphrase: PassphraseOptions,
    #[command(flatten)]
    pub duplicates: DuplicateOptions,
    /// Do not ask for confirmation of an irreversible step.
    #[arg(long)]
    pub yes: bool,
}
