//! Arguments for numbering, signing, merging and submitting a record of any kind.

use super::convert;
use super::shared::{NodeArgs, PassphraseArgs, SourceArgs};
use clap::Args;
use std::path::PathBuf;
use tamga_workflows::record::signing_options::{
    DuplicateOptions, MergeOptions, NumberingOptions, SignOptions, SubmitOptions,
};

/// Options for numbering a draft and submitting it at once. By default a node reserves a unique sequence number, even
/// if several people draft at the same time.
#[derive(Debug, Args)]
pub(crate) struct NumberingArgs {
    /// The author's record number, for use without a node. It must exceed every number that the author has used.
    #[arg(long, value_name = "N")]
    sequence: Option<u64>,
    /// A signer's record.key, if available, to sign the request for a record number. Unsigned requests draw on a
    /// smaller shared pool, which anyone can exhaust.
    #[arg(long, value_name = "FILE", conflicts_with = "sequence")]
    reserve_with: Option<PathBuf>,
    /// The record.key of every signer, to sign and submit the draft immediately.
    #[arg(long, value_name = "FILE", num_args = 1..)]
    submit_with: Vec<PathBuf>,
    /// With --submit-with: do not ask for confirmation of an irreversible step.
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    passphrase: PassphraseArgs,
}

convert!(struct NumberingArgs => NumberingOptions { sequence, reserve_with, submit_with, yes, passphrase });

#[derive(Debug, Args)]
pub(crate) struct DuplicateArgs {
    /// Record an act or a complaint even if the ledger already has it. With cancel or suspend, leave other copies of
    /// the act in force.
    #[arg(long)]
    allow_duplicate: bool,
}

convert!(struct DuplicateArgs => DuplicateOptions { allow_duplicate });

#[derive(Debug, Args)]
pub(crate) struct SignArgs {
    /// The file with the draft record.
    draft: PathBuf,
    /// The signer's record.key.
    #[arg(long, value_name = "FILE")]
    key: PathBuf,
    #[command(flatten)]
    passphrase: PassphraseArgs,
    /// A node, a copy or a pinned election. If the record states an outcome, audit this ledger and refuse a false one.
    /// Default: the pinned election, if it can be reached.
    #[arg(long, value_name = "LEDGER")]
    ledger: Option<String>,
    /// Output file for the signature. Default: next to the draft, where `merge` finds it.
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
}

convert!(struct SignArgs => SignOptions { draft, key, passphrase, ledger, out });

#[derive(Debug, Args)]
pub(crate) struct MergeArgs {
    /// The file with the draft record.
    draft: PathBuf,
    /// The signatures of all signers. Default: those next to the draft.
    shares: Vec<PathBuf>,
    /// Output file for the record. Default: next to the draft, with the extension .record.
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
}

convert!(struct MergeArgs => MergeOptions { draft, shares, out });

#[derive(Debug, Args)]
pub(crate) struct SubmitArgs {
    /// The signed record, or a draft if you give every signer's key.
    record: PathBuf,
    #[command(flatten)]
    place: SourceArgs,
    #[command(flatten)]
    nodes: NodeArgs,
    /// For a draft: a signer's record.key. If all keys are given, the draft is signed and submitted immediately.
    #[arg(long = "key", value_name = "FILE")]
    keys: Vec<PathBuf>,
    #[command(flatten)]
    passphrase: PassphraseArgs,
    #[command(flatten)]
    duplicates: DuplicateArgs,
    /// Do not ask for confirmation of an irreversible step.
    #[arg(long)]
    yes: bool,
}

convert!(struct SubmitArgs => SubmitOptions { record, place, nodes, keys, passphrase, duplicates, yes });
