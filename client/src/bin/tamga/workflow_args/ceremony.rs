//! Arguments of `tamga ceremony`.

use super::convert;
use super::shared::PassphraseArgs;
use clap::{Args, Subcommand};
use std::path::PathBuf;
use tamga_ledger::ids::ElectionId;
use tamga_workflows::prepare::ceremony::options::{
    CeremonyCardOptions, CeremonyDraftOptions, CeremonyFilesOptions, CeremonyMergeOptions, CeremonyOptions,
    CeremonySignOptions, CeremonyStep,
};

/// Arguments of `tamga ceremony`. Without a step, the command reports the state of the folder.
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct CeremonyArgs {
    /// The ceremony folder that the organisations pass around. It holds the definition (`election`), the key cards, the
    /// draft and the signatures.
    #[arg(default_value = ".", value_name = "DIR")]
    folder: PathBuf,
    #[command(subcommand)]
    step: Option<CeremonyStepCommand>,
}

convert!(struct CeremonyArgs => CeremonyOptions { folder, step: step.map(Into::into) });

#[derive(Debug, Subcommand)]
pub(crate) enum CeremonyStepCommand {
    /// Create this organisation's key card: its own and its nodes' public keys, with proofs of possession.
    Card(CeremonyCardArgs),
    /// Draft the genesis record from all key cards and the election definition. Needs no secret keys.
    Draft(CeremonyDraftArgs),
    /// Check a draft against your own copies of the key cards and definition parts, and summarise the election that it
    /// creates.
    Show(CeremonyFilesArgs),
    /// Check a draft against your own copies of the key cards and the definition, show it, and sign it with this
    /// organisation's record key.
    Sign(CeremonySignArgs),
    /// Combine the draft and all signatures into the genesis record.
    Merge(CeremonyMergeArgs),
}

convert!(enum CeremonyStepCommand => CeremonyStep {
    Card(value), Draft(value), Show(value), Sign(value), Merge(value),
});

#[derive(Debug, Args)]
pub(crate) struct CeremonyCardArgs {
    /// The organisation's short name: letters, digits and hyphens.
    #[arg(long)]
    name: String,
    /// The organisation's name in Kyrgyz.
    #[arg(long)]
    title_ky: String,
    /// The organisation's name in Russian.
    #[arg(long)]
    title_ru: String,
    /// The organisation's name in English.
    #[arg(long)]
    title_en: String,
    /// The folder with record.key and standby.key. They are created if it has no record.key.
    #[arg(long, value_name = "DIR")]
    keys: PathBuf,
    #[command(flatten)]
    passphrase: PassphraseArgs,
    /// The key card of each of the organisation's nodes (tamga-node card).
    #[arg(long = "node", value_name = "FILE", required = true)]
    nodes: Vec<PathBuf>,
    /// Output file for the key card.
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
}

convert!(struct CeremonyCardArgs => CeremonyCardOptions {
    name, title_ky, title_ru, title_en, keys, passphrase, nodes, out,
});

/// A genesis draft, and the reviewer's own copies of the files that it must match.
#[derive(Debug, Args)]
pub(crate) struct CeremonyFilesArgs {
    /// The ceremony folder, or just the draft if the other files are given as options.
    #[arg(value_name = "DIR|FILE")]
    draft: PathBuf,
    /// Each organisation's key card, as received, in order. In an official election, the commission's comes first. In a
    /// ceremony folder, the organisation with the lowest node id is first.
    #[arg(long = "card", value_name = "FILE")]
    cards: Vec<PathBuf>,
    /// The election definition: its folder, its main file, or the code of a built-in one. The parts are built from it,
    /// and every value in the draft is checked against it.
    #[arg(long, value_name = "DIR|FILE|CODE")]
    election: Option<PathBuf>,
    /// The definition parts, in order, if you do not have the definition itself.
    #[arg(long = "part", value_name = "FILE")]
    parts: Vec<PathBuf>,
}

convert!(struct CeremonyFilesArgs => CeremonyFilesOptions { draft, cards, election, parts });

#[derive(Debug, Args)]
pub(crate) struct CeremonyDraftArgs {
    #[command(flatten)]
    papers: CeremonyFilesArgs,
    /// Settings that are not in the definition: `quorum`, `cluster_epoch`. Without --election, this file must contain
    /// all settings (docs/guides/founding.md).
    #[arg(long, value_name = "TOML")]
    plan: Option<PathBuf>,
    /// The rules version, which can never change (docs/reference/RULES.md). Default: the version in the definition. A
    /// new election needs 6; only a second round may keep 4 or 5.
    #[arg(long, value_name = "VERSION")]
    rules: Option<u32>,
}

convert!(struct CeremonyDraftArgs => CeremonyDraftOptions { papers, plan, rules });

#[derive(Debug, Args)]
pub(crate) struct CeremonySignArgs {
    #[command(flatten)]
    papers: CeremonyFilesArgs,
    /// The genesis digest that everyone read aloud: 64 hexadecimal digits. Put it in quotes if it is written in groups
    /// of four. Default: show the draft, then ask for it.
    #[arg(long, env = "TAMGA_GENESIS")]
    id: Option<ElectionId>,
    /// The organisation's record.key. In a rehearsal one person may sign for several organisations: give each key.
    #[arg(long = "key", value_name = "FILE", required = true, num_args = 1..)]
    keys: Vec<PathBuf>,
    #[command(flatten)]
    passphrase: PassphraseArgs,
    /// Output file for the signature. Default in a ceremony folder: NAME.share.json; the last signature also creates
    /// genesis.cbor.
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
}

convert!(struct CeremonySignArgs => CeremonySignOptions { papers, id, keys, passphrase, out });

#[derive(Debug, Args)]
pub(crate) struct CeremonyMergeArgs {
    /// The ceremony folder or the draft.
    #[arg(value_name = "DIR|FILE")]
    draft: PathBuf,
    /// The signatures of all organisations. Default: those in the ceremony folder.
    shares: Vec<PathBuf>,
    /// Output file for the genesis record. Default in a ceremony folder: genesis.cbor.
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
}

convert!(struct CeremonyMergeArgs => CeremonyMergeOptions { draft, shares, out });
