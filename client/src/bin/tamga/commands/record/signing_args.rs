//! Arguments for numbering, signing, merging and submitting a record of any kind.

use crate::support::args::{NodeArgs, PassphraseArgs, SourceArgs};
use clap::Args;
use std::path::PathBuf;

/// Options for numbering a draft and submitting it at once. By default a node reserves a unique sequence number, even
/// if several people draft at the same time.
#[derive(Debug, Args)]
pub(crate) struct NumberingArgs {
    /// The author's record number, for work without a node: above every number that the author has used.
    #[arg(long, value_name = "N")]
    pub(crate) sequence: Option<u64>,
    /// The record.key of one who will sign, if it is at hand: signs the request for a number. Requests without a
    /// signature share a smaller supply, which strangers can use up.
    #[arg(long, value_name = "FILE", conflicts_with = "sequence")]
    pub(crate) reserve_with: Option<PathBuf>,
    /// The record.key of every signer, if all are at hand: the draft is also signed and submitted.
    #[arg(long, value_name = "FILE", num_args = 1..)]
    pub(crate) submit_with: Vec<PathBuf>,
    /// With --submit-with: do not ask before what cannot be undone.
    #[arg(long)]
    pub(crate) yes: bool,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseArgs,
}

#[derive(Debug, Args)]
pub(crate) struct DuplicateArgs {
    /// Record an act or a complaint even if the ledger already has it. With cancel or suspend, leave other copies of
    /// the act in force.
    #[arg(long)]
    pub(crate) allow_duplicate: bool,
}

#[derive(Debug, Args)]
pub(crate) struct SignArgs {
    /// The draft.
    pub(crate) draft: PathBuf,
    /// The signer's record.key.
    #[arg(long, value_name = "FILE")]
    pub(crate) key: PathBuf,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseArgs,
    /// Where to write the signature. Without it beside the draft, where `merge` finds it.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub(crate) struct MergeArgs {
    /// The draft.
    pub(crate) draft: PathBuf,
    /// The signatures of all signers. Without them those beside the draft.
    pub(crate) shares: Vec<PathBuf>,
    /// Where to write the record. Without it beside the draft, with the ending .record.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub(crate) struct SubmitArgs {
    /// The signed record; or a draft, with the key of each signer.
    pub(crate) record: PathBuf,
    #[command(flatten)]
    pub(crate) place: SourceArgs,
    #[command(flatten)]
    pub(crate) nodes: NodeArgs,
    /// A draft: the record.key of a signer. Where all keys are at hand, the draft is signed and submitted at once.
    #[arg(long = "key", value_name = "FILE")]
    pub(crate) keys: Vec<PathBuf>,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseArgs,
    #[command(flatten)]
    pub(crate) duplicates: DuplicateArgs,
    /// Do not ask before what cannot be undone.
    #[arg(long)]
    pub(crate) yes: bool,
}
