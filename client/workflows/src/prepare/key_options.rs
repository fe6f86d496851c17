//! Options of `tamga key` and `tamga record draft keys`.

use crate::record::signing_options::NumberingOptions;
use crate::support::options::{
    GenesisOptions, PassphraseOptions, ScopeOptions, SourceOptions, StationCodeOptions, one_of,
};
use clap::builder::TypedValueParser;
use clap::{Args, Subcommand};
use std::path::PathBuf;
use tamga_author::author::TypedTime;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::HolderClass;

#[derive(Debug, Subcommand)]
pub enum KeyRequest {
    /// Create a key for a person or a machine in DIR/record.key. With --class, also write a registration request to
    /// DIR.request. Works offline.
    New(KeyNewOptions),
    /// Write a registration request for a key, with proof of possession. Works offline.
    Request(KeyRequestOptions),
    /// Replace an organisation's standby key, for `tamga record draft governance node --standby`. Works offline.
    Standby(KeyStandbyOptions),
}

#[derive(Debug, Args)]
pub struct KeyNewOptions {
    /// An empty folder that belongs to the key's owner and is named after them. A rehearsal may use several.
    #[arg(long, value_name = "DIR", num_args = 1.., required = true)]
    pub out: Vec<PathBuf>,
    /// Use no passphrase (rehearsals only).
    #[arg(long)]
    pub clear: bool,
    #[command(flatten)]
    pub passphrase: PassphraseOptions,
    /// The role of the key's owner, as for `request`.
    #[arg(long, requires = "genesis", value_parser = holder_classes())]
    pub class: Option<HolderClass>,
    /// The election's genesis digest.
    #[arg(long, value_name = "DIGEST", requires = "class")]
    pub genesis: Option<ElectionId>,
    #[command(flatten)]
    pub about: ScopeOptions,
    #[command(flatten)]
    pub codes: StationCodeOptions,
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
pub struct KeyStandbyOptions {
    /// The folder with the organisation's record.key and standby.key.
    #[arg(long, value_name = "DIR")]
    pub keys: PathBuf,
    #[command(flatten)]
    pub pinned: GenesisOptions,
    #[command(flatten)]
    pub passphrase: PassphraseOptions,
    /// A new folder for the old standby.key, and for standby.json with the new public key.
    #[arg(long, value_name = "DIR")]
    pub out: PathBuf,
}

#[derive(Debug, Args)]
pub struct KeyRequestOptions {
    /// The owner's record.key.
    #[arg(long, value_name = "FILE")]
    pub key: PathBuf,
    #[command(flatten)]
    pub passphrase: PassphraseOptions,
    #[command(flatten)]
    pub pinned: GenesisOptions,
    /// The role of the key's owner. Devices and scanners belong to a unit, and members to a station or a unit.
    #[arg(long, value_parser = holder_classes())]
    pub class: HolderClass,
    #[command(flatten)]
    pub about: ScopeOptions,
    #[command(flatten)]
    pub codes: StationCodeOptions,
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
pub struct KeyDraftOptions {
    #[command(flatten)]
    pub place: SourceOptions,
    /// The registration requests.
    #[arg(required = true, num_args = 1..=64)]
    pub requests: Vec<PathBuf>,
    /// A signer; the first is the author. Name the commission and a second organisation.
    #[arg(long, value_name = "NAME|KEY")]
    pub by: Vec<String>,
    #[command(flatten)]
    pub numbering: NumberingOptions,
    /// Output file for the draft.
    #[arg(long, value_name = "FILE")]
    pub out: PathBuf,
}

fn holder_classes() -> impl TypedValueParser<Value = HolderClass> {
    one_of([
        ("registry", HolderClass::Registry),
        ("device", HolderClass::Device),
        ("scanner", HolderClass::Scanner),
        ("member", HolderClass::Member),
        ("observer", HolderClass::Observer),
        ("custodian", HolderClass::Custodian),
        ("territorial", HolderClass::Territorial),
    ])
}
