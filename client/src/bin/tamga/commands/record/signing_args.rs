//! What is drafted, signed apart, merged and submitted, whatever it decides.

use std::path::PathBuf;

use clap::Args;

use super::Place;

/// Where the passphrase of a key file comes from. Without either option: the environment variable TAMGA_PASSPHRASE, or whoever
/// sits at the terminal. For a key in a device it is the PIN.
#[derive(Debug, Args)]
pub(crate) struct PassphraseArguments {
    /// A file whose first line is the passphrase; nobody else may be able to read it.
    #[arg(long, value_name = "FILE")]
    passphrase_file: Option<PathBuf>,
    /// An open file descriptor whose first line is the passphrase.
    #[arg(long, value_name = "NUMBER", conflicts_with = "passphrase_file")]
    passphrase_fd: Option<u32>,
}

impl PassphraseArguments {
    pub(crate) fn source(&self) -> tamga_keys::Passphrases {
        tamga_keys::Passphrases::choose(self.passphrase_file.as_deref(), self.passphrase_fd)
    }
}

/// Which number a draft gets. A node gives out one that no other draft has, whoever drafts at the same time, and
/// wherever.
#[derive(Debug, Args)]
pub(crate) struct Numbering {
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
    pub(crate) passphrase: PassphraseArguments,
}

#[derive(Debug, Args)]
pub(crate) struct Duplicates {
    /// Record an act or a complaint even if the ledger already has it. With cancel or suspend, leave other copies of
    /// the act in force.
    #[arg(long)]
    pub(crate) allow_duplicate: bool,
}

#[derive(Debug, Args)]
pub(crate) struct Sign {
    /// The draft.
    pub(crate) draft: PathBuf,
    /// The signer's record.key.
    #[arg(long, value_name = "FILE")]
    pub(crate) key: PathBuf,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseArguments,
    /// Where to write the signature. Without it beside the draft, where `merge` finds it.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub(crate) struct Merge {
    /// The draft.
    pub(crate) draft: PathBuf,
    /// The signatures of all signers. Without them those beside the draft.
    pub(crate) shares: Vec<PathBuf>,
    /// Where to write the record. Without it beside the draft, with the ending .record.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub(crate) struct Submit {
    /// The signed record; or a draft, with the key of each signer.
    pub(crate) record: PathBuf,
    #[command(flatten)]
    pub(crate) place: Place,
    #[command(flatten)]
    pub(crate) nodes: NodeAddresses,
    /// A draft: the record.key of a signer. Where all keys are at hand, the draft is signed and submitted at once.
    #[arg(long = "key", value_name = "FILE")]
    pub(crate) keys: Vec<PathBuf>,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseArguments,
    #[command(flatten)]
    pub(crate) duplicates: Duplicates,
    /// Do not ask before what cannot be undone.
    #[arg(long)]
    pub(crate) yes: bool,
}

#[derive(Debug, Args)]
pub(crate) struct NodeAddresses {
    /// A node to submit to, with its public address; more than one may be named. Without it the node that is read from.
    #[arg(long = "node", value_name = "ID=HOST:PORT", value_parser = node_address)]
    pub(crate) nodes: Vec<(u32, String)>,
}

/// Records that one key signs, and where they go.
#[derive(Debug, Args)]
pub(crate) struct SubmitAll {
    #[command(flatten)]
    pub(crate) nodes: NodeAddresses,
    /// The record.key that signs.
    #[arg(long, value_name = "FILE")]
    pub(crate) key: PathBuf,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseArguments,
    /// Keeps the signed records: after an interruption the same command submits the same ones. Made if it is not there.
    #[arg(long, value_name = "FILE")]
    pub(crate) records: PathBuf,
    /// The key's record number, for work without a node: a node gives out a free one.
    #[arg(long, value_name = "N")]
    pub(crate) sequence: Option<u64>,
}

fn node_address(text: &str) -> Result<(u32, String), String> {
    let (node, address) = text.split_once('=').ok_or("expected ID=HOST:PORT")?;
    let node = node.parse().map_err(|_| format!("{node:?} is not a node id"))?;
    Ok((node, address.to_owned()))
}
