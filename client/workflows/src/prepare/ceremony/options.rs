//! Options of `tamga ceremony`.

use crate::support::options::PassphraseOptions;
use clap::{Args, Subcommand};
use std::path::{Path, PathBuf};
use tamga_ledger::ids::ElectionId;

/// Arguments of `tamga ceremony`. Without a step, the command reports the state of the folder.
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub struct CeremonyOptions {
    /// The ceremony folder that the organisations pass around. It holds the definition (`election`), the key cards, the
    /// draft and the signatures.
    #[arg(default_value = ".", value_name = "DIR")]
    pub folder: PathBuf,
    #[command(subcommand)]
    pub step: Option<CeremonyStep>,
}

#[derive(Debug, Subcommand)]
pub enum CeremonyStep {
    /// Create this organisation's key card: its own and its nodes' public keys, with proofs of possession.
    Card(CeremonyCardOptions),
    /// Draft the genesis record from all key cards and the election definition. Needs no secret keys.
    Draft(CeremonyDraftOptions),
    /// Check a draft against your own copies of the key cards and definition parts, and summarise the election that it
    /// creates.
    Show(CeremonyFilesOptions),
    /// Check a draft against your own copies of the key cards and the definition, show it, and sign it with this
    /// organisation's record key.
    Sign(CeremonySignOptions),
    /// Combine the draft and all signatures into the genesis record.
    Merge(CeremonyMergeOptions),
}

#[derive(Debug, Args)]
pub struct CeremonyCardOptions {
    /// The organisation's short name: letters, digits and hyphens.
    #[arg(long)]
    pub name: String,
    /// The organisation's name in Kyrgyz.
    #[arg(long)]
    pub title_ky: String,
    /// The organisation's name in Russian.
    #[arg(long)]
    pub title_ru: String,
    /// The organisation's name in English.
    #[arg(long)]
    pub title_en: String,
    /// The folder with record.key and standby.key. They are created if it has no record.key.
    #[arg(long, value_name = "DIR")]
    pub keys: PathBuf,
    #[command(flatten)]
    pub passphrase: PassphraseOptions,
    /// The key card of each of the organisation's nodes (tamga-node card).
    #[arg(long = "node", value_name = "FILE", required = true)]
    pub nodes: Vec<PathBuf>,
    /// Output file for the key card.
    #[arg(long, value_name = "FILE")]
    pub out: PathBuf,
}

/// A genesis draft, and the reviewer's own copies of the files that it must match.
#[derive(Debug, Clone, Args)]
pub struct CeremonyFilesOptions {
    /// The ceremony folder, or just the draft if the other files are given as options.
    #[arg(value_name = "DIR|FILE")]
    pub draft: PathBuf,
    /// Each organisation's key card, as received, in order. In an official election, the commission's comes first. In a
    /// ceremony folder, the organisation with the lowest node id is first.
    #[arg(long = "card", value_name = "FILE")]
    pub cards: Vec<PathBuf>,
    /// The election definition: its folder, its main file, or the code of a built-in one. The parts are built from it,
    /// and every value in the draft is checked against it.
    #[arg(long, value_name = "DIR|FILE|CODE")]
    pub election: Option<PathBuf>,
    /// The definition parts, in order, if you do not have the definition itself.
    #[arg(long = "part", value_name = "FILE")]
    pub parts: Vec<PathBuf>,
}

impl CeremonyFilesOptions {
    /// Takes every file from a ceremony folder.
    pub(crate) fn for_folder(folder: &Path) -> Self {
        Self { draft: folder.to_owned(), cards: Vec::new(), election: None, parts: Vec::new() }
    }
}

#[derive(Debug, Args)]
pub struct CeremonyDraftOptions {
    #[command(flatten)]
    pub papers: CeremonyFilesOptions,
    /// Settings that are not in the definition: `quorum`, `cluster_epoch`. Without --election, this file must contain
    /// all settings (docs/guides/founding.md).
    #[arg(long, value_name = "TOML")]
    pub plan: Option<PathBuf>,
    /// The rules version, which can never change (docs/reference/RULES.md). Default: the version in the definition. A
    /// new election needs 6; only a second round may keep 4 or 5.
    #[arg(long, value_name = "VERSION")]
    pub rules: Option<u32>,
}

#[derive(Debug, Args)]
pub struct CeremonySignOptions {
    #[command(flatten)]
    pub papers: CeremonyFilesOptions,
    /// The genesis digest that everyone read aloud: 64 hexadecimal digits. Put it in quotes if it is written in groups
    /// of four. Default: show the draft, then ask for it.
    #[arg(long, env = "TAMGA_GENESIS")]
    pub id: Option<ElectionId>,
    /// The organisation's record.key. In a rehearsal one person may sign for several organisations: give each key.
    #[arg(long = "key", value_name = "FILE", required = true, num_args = 1..)]
    pub keys: Vec<PathBuf>,
    #[command(flatten)]
    pub passphrase: PassphraseOptions,
    /// Output file for the signature. Default in a ceremony folder: NAME.share.json; the last signature also creates
    /// genesis.cbor.
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub struct CeremonyMergeOptions {
    /// The ceremony folder or the draft.
    #[arg(value_name = "DIR|FILE")]
    pub draft: PathBuf,
    /// The signatures of all organisations. Default: those in the ceremony folder.
    pub shares: Vec<PathBuf>,
    /// Output file for the genesis record. Default in a ceremony folder: genesis.cbor.
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
}
