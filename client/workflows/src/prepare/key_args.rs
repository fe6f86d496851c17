//! Arguments of `tamga key` and `tamga record draft keys`.

use crate::record::signing_args::NumberingArgs;
use crate::support::args::{GenesisArgs, PassphraseArgs, ScopeArgs, SourceArgs};
use clap::{Args, Subcommand, ValueEnum};
use std::path::PathBuf;
use tamga_author::author::TypedTime;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::HolderClass;

#[derive(Debug, Subcommand)]
pub enum KeyCommand {
    /// Create a key for a person or a machine in DIR/record.key. With --class, also write a registration request to
    /// DIR.request. Works offline.
    New(KeyNewArgs),
    /// Write a registration request for a key, with proof of possession. Works offline.
    Request(KeyRequestArgs),
    /// Replace an organisation's standby key, for `tamga record draft governance node --standby`. Works offline.
    Standby(KeyStandbyArgs),
}

#[derive(Debug, Args)]
pub struct KeyNewArgs {
    /// An empty folder that belongs to the key's owner and is named after them. A rehearsal may use several.
    #[arg(long, value_name = "DIR", num_args = 1.., required = true)]
    pub out: Vec<PathBuf>,
    /// Use no passphrase (rehearsals only).
    #[arg(long)]
    pub clear: bool,
    #[command(flatten)]
    pub passphrase: PassphraseArgs,
    /// The role of the key's owner, as for `request`.
    #[arg(long, value_enum, requires = "genesis")]
    pub class: Option<ClassName>,
    /// The election's genesis digest.
    #[arg(long, value_name = "DIGEST", requires = "class")]
    pub genesis: Option<ElectionId>,
    #[command(flatten)]
    pub about: ScopeArgs,
    /// The territory of a territorial commission's key.
    #[arg(long, value_name = "N", conflicts_with_all = ["station", "constituency"])]
    pub territory: Option<u32>,
    /// Start of the key's validity. Default: immediately.
    #[arg(long, value_name = "TIME", requires = "class")]
    pub from: Option<TypedTime>,
    /// End of the key's validity. Default: no expiry.
    #[arg(long, value_name = "TIME", requires = "class")]
    pub until: Option<TypedTime>,
}

#[derive(Debug, Args)]
pub struct KeyStandbyArgs {
    /// The folder with the organisation's record.key and standby.key.
    #[arg(long, value_name = "DIR")]
    pub keys: PathBuf,
    #[command(flatten)]
    pub pinned: GenesisArgs,
    #[command(flatten)]
    pub passphrase: PassphraseArgs,
    /// A new folder for the old standby.key, and for standby.json with the new public key.
    #[arg(long, value_name = "DIR")]
    pub out: PathBuf,
}

#[derive(Debug, Args)]
pub struct KeyRequestArgs {
    /// The owner's record.key.
    #[arg(long, value_name = "FILE")]
    pub key: PathBuf,
    #[command(flatten)]
    pub passphrase: PassphraseArgs,
    #[command(flatten)]
    pub pinned: GenesisArgs,
    /// The role of the key's owner. Devices and scanners belong to a unit, and members to a station or a unit.
    #[arg(long, value_enum)]
    pub class: ClassName,
    #[command(flatten)]
    pub about: ScopeArgs,
    /// The territory of a territorial commission's key.
    #[arg(long, value_name = "N", conflicts_with_all = ["station", "constituency"])]
    pub territory: Option<u32>,
    /// Start of the key's validity in Bishkek time, such as 2026-12-18 07:00. Default: immediately.
    #[arg(long, value_name = "TIME")]
    pub from: Option<TypedTime>,
    /// End of the key's validity. Default: no expiry.
    #[arg(long, value_name = "TIME")]
    pub until: Option<TypedTime>,
    /// Output file for the request.
    #[arg(long, value_name = "FILE")]
    pub out: PathBuf,
}

#[derive(Debug, Args)]
pub struct KeyDraftArgs {
    #[command(flatten)]
    pub place: SourceArgs,
    /// The registration requests.
    #[arg(required = true, num_args = 1..=64)]
    pub requests: Vec<PathBuf>,
    /// A signer; the first is the author. Default: the commission alone. Rules version 4 also needs a second
    /// organisation.
    #[arg(long, value_name = "NAME|KEY")]
    pub by: Vec<String>,
    #[command(flatten)]
    pub numbering: NumberingArgs,
    /// Output file for the draft.
    #[arg(long, value_name = "FILE")]
    pub out: PathBuf,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
pub enum ClassName {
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
