//! Arguments of `tamga ceremony`.

use crate::support::args::PassphraseArgs;
use clap::{Args, Subcommand};
use std::path::PathBuf;
use tamga_ledger::ids::ElectionId;

/// Arguments of `tamga ceremony`. Without a step, the command reports the state of the folder.
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct CeremonyArgs {
    /// The folder that goes round among the organisations: the definition as `election`, cards, draft, signatures.
    #[arg(default_value = ".", value_name = "DIR")]
    pub(crate) folder: PathBuf,
    #[command(subcommand)]
    pub(crate) step: Option<CeremonyStep>,
}

#[derive(Debug, Subcommand)]
pub(crate) enum CeremonyStep {
    /// Make this organisation's card: its public keys and its nodes', with proofs that they are at hand.
    Card(CeremonyCardArgs),
    /// Assemble a draft of the genesis record from everybody's cards and the election's definition. Needs no secret.
    Draft(CeremonyDraftArgs),
    /// Read a draft against the cards and parts you hold yourself, and say in plain words what it founds.
    Show(CeremonyFilesArgs),
    /// The same, and sign it with this organisation's record key.
    Sign(CeremonySignArgs),
    /// Put everybody's signatures under the draft.
    Merge(CeremonyMergeArgs),
    /// Check a finished genesis record against the id that was read aloud.
    Check(CeremonyCheckArgs),
}

#[derive(Debug, Args)]
pub(crate) struct CeremonyCardArgs {
    /// Short name: letters, digits, hyphens.
    #[arg(long)]
    pub(crate) name: String,
    /// What it is called in Kyrgyz,
    #[arg(long)]
    pub(crate) title_ky: String,
    /// in Russian,
    #[arg(long)]
    pub(crate) title_ru: String,
    /// and in English.
    #[arg(long)]
    pub(crate) title_en: String,
    /// Folder of record.key and standby.key (tamga-node keygen-organisation).
    #[arg(long, value_name = "DIR")]
    pub(crate) keys: PathBuf,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseArgs,
    /// A card of each of its nodes (tamga-node card).
    #[arg(long = "node", value_name = "FILE", required = true)]
    pub(crate) nodes: Vec<PathBuf>,
    /// Where to write the card.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: PathBuf,
}

/// A genesis draft, and the reviewer's own copies of the files that it must match.
#[derive(Debug, Clone, Args)]
pub(crate) struct CeremonyFilesArgs {
    /// The folder that goes round, with everything in it; or the draft alone, and each paper by an option.
    #[arg(value_name = "DIR|FILE")]
    pub(crate) draft: PathBuf,
    /// The card of each organisation, as it was handed over; the first is the commission. In a folder it is the one with the lowest
    /// node id.
    #[arg(long = "card", value_name = "FILE")]
    pub(crate) cards: Vec<PathBuf>,
    /// The election's definition: its folder, its main file, or the code of one that comes with the program. The parts are made from
    /// it, and every figure of the draft is compared with it.
    #[arg(long, value_name = "DIR|FILE|CODE")]
    pub(crate) election: Option<PathBuf>,
    /// Each definition part, in order, where the definition itself is not at hand.
    #[arg(long = "part", value_name = "FILE")]
    pub(crate) parts: Vec<PathBuf>,
}

#[derive(Debug, Args)]
pub(crate) struct CeremonyDraftArgs {
    #[command(flatten)]
    pub(crate) papers: CeremonyFilesArgs,
    /// What the definition does not say: `quorum`, `cluster_epoch`. Without --election it has to say everything (docs/CEREMONY.md).
    #[arg(long, value_name = "TOML")]
    pub(crate) plan: Option<PathBuf>,
    /// The rules version, which can never change (docs/RULES.md). Default: the version in the definition, or else 3.
    #[arg(long, value_name = "VERSION")]
    pub(crate) rules: Option<u32>,
}

#[derive(Debug, Args)]
pub(crate) struct CeremonySignArgs {
    #[command(flatten)]
    pub(crate) papers: CeremonyFilesArgs,
    /// The id that everybody has read aloud: 64 hexadecimal digits; in groups of four it needs quotation marks around it.
    #[arg(long, env = "TAMGA_GENESIS")]
    pub(crate) id: ElectionId,
    /// The organisation's record.key. In a rehearsal one person may sign for several organisations: name each key.
    #[arg(long = "key", value_name = "FILE", required = true, num_args = 1..)]
    pub(crate) keys: Vec<PathBuf>,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseArgs,
    /// Where to write the signature. In a folder: NAME.share.json; the last signature also makes genesis.cbor.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub(crate) struct CeremonyMergeArgs {
    /// The folder that goes round; or the draft.
    #[arg(value_name = "DIR|FILE")]
    pub(crate) draft: PathBuf,
    /// The signatures of all organisations. In a folder: those that lie there.
    pub(crate) shares: Vec<PathBuf>,
    /// Where to write the genesis record. In a folder: genesis.cbor.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub(crate) struct CeremonyCheckArgs {
    /// The genesis record.
    pub(crate) genesis_file: PathBuf,
    /// The id that everybody has read aloud.
    #[arg(long, env = "TAMGA_GENESIS")]
    pub(crate) id: ElectionId,
}
