//! Arguments of `tamga key` and `tamga record draft keys`.

use crate::commands::record::signing_args::NumberingArgs;
use crate::support::args::{GenesisArgs, PassphraseArgs, ScopeArgs, SourceArgs};
use clap::{Args, Subcommand, ValueEnum};
use std::path::PathBuf;
use tamga_client::author::TypedTime;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::HolderClass;

#[derive(Debug, Subcommand)]
pub(crate) enum KeyCommand {
    /// Make a key of a person or a machine: DIR/record.key. With --class also ask for its registration: DIR.request.
    /// Needs no network.
    New(KeyNewArgs),
    /// Ask for a key's registration: shows that its holder has it. Needs no network.
    Request(KeyRequestArgs),
    /// Write the commission's registration of keys (at most 64), which waits for its signature: `tamga record draft keys`.
    #[command(hide = true)]
    Draft(KeyDraftArgs),
}

#[derive(Debug, Args)]
pub(crate) struct KeyNewArgs {
    /// An empty folder of the holder's own, named after the holder. In a rehearsal several may be named.
    #[arg(long, value_name = "DIR", num_args = 1.., required = true)]
    pub(crate) out: Vec<PathBuf>,
    /// Without a passphrase: rehearsals only.
    #[arg(long)]
    pub(crate) clear: bool,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseArgs,
    /// What its holder is, as with `request`.
    #[arg(long, value_enum, requires = "genesis")]
    pub(crate) class: Option<ClassName>,
    /// The election's genesis digest.
    #[arg(long, value_name = "DIGEST", requires = "class")]
    pub(crate) genesis: Option<ElectionId>,
    #[command(flatten)]
    pub(crate) about: ScopeArgs,
    /// The territory of a territorial commission's key.
    #[arg(long, value_name = "N", conflicts_with_all = ["station", "constituency"])]
    pub(crate) territory: Option<u32>,
    /// From when on the key signs. Without it at once.
    #[arg(long, value_name = "TIME", requires = "class")]
    pub(crate) from: Option<TypedTime>,
    /// Until when. Without it for good.
    #[arg(long, value_name = "TIME", requires = "class")]
    pub(crate) until: Option<TypedTime>,
}

#[derive(Debug, Args)]
pub(crate) struct KeyRequestArgs {
    /// The holder's record.key.
    #[arg(long, value_name = "FILE")]
    pub(crate) key: PathBuf,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseArgs,
    #[command(flatten)]
    pub(crate) pinned: GenesisArgs,
    /// What its holder is. Devices and scanners stand in a unit, members at a station or in a unit.
    #[arg(long, value_enum)]
    pub(crate) class: ClassName,
    #[command(flatten)]
    pub(crate) about: ScopeArgs,
    /// The territory of a territorial commission's key.
    #[arg(long, value_name = "N", conflicts_with_all = ["station", "constituency"])]
    pub(crate) territory: Option<u32>,
    /// From when on the key signs: 2026-12-18 07:00, by the clock of Bishkek. Without it at once.
    #[arg(long, value_name = "TIME")]
    pub(crate) from: Option<TypedTime>,
    /// Until when. Without it for good.
    #[arg(long, value_name = "TIME")]
    pub(crate) until: Option<TypedTime>,
    /// Where to write the request.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct KeyDraftArgs {
    #[command(flatten)]
    pub(crate) place: SourceArgs,
    /// The requests.
    #[arg(required = true, num_args = 1..=64)]
    pub(crate) requests: Vec<PathBuf>,
    /// A signer; the first is the author. Without it, the commission alone. Rules version 4 also needs a second
    /// organisation.
    #[arg(long, value_name = "NAME|KEY")]
    pub(crate) by: Vec<String>,
    #[command(flatten)]
    pub(crate) numbering: NumberingArgs,
    /// Where to write the draft.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: PathBuf,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum ClassName {
    Registry,
    Device,
    Scanner,
    Member,
    Observer,
    Custodian,
    Territorial,
}

impl From<ClassName> for HolderClass {
    fn from(name: ClassName) -> Self {
        match name {
            ClassName::Registry => Self::Registry,
            ClassName::Device => Self::Device,
            ClassName::Scanner => Self::Scanner,
            ClassName::Member => Self::Member,
            ClassName::Observer => Self::Observer,
            ClassName::Custodian => Self::Custodian,
            ClassName::Territorial => Self::Territorial,
        }
    }
}
