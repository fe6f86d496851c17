//! Arguments of `tamga key` and `tamga record draft keys`.

use super::convert;
use super::shared::{GenesisArgs, PassphraseArgs, ScopeArgs, SourceArgs};
use super::signing::NumberingArgs;
use clap::{Args, Subcommand, ValueEnum};
use std::path::PathBuf;
use tamga_author::author::TypedTime;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::HolderClass;
use tamga_workflows::prepare::key_options::{
    KeyDraftOptions, KeyNewOptions, KeyRequest, KeyRequestOptions, KeyStandbyOptions,
};

#[derive(Debug, Subcommand)]
pub(crate) enum KeyCommand {
    /// Create a key for a person or a machine in DIR/record.key. With --class, also write a registration request to
    /// DIR.request. Works offline.
    New(KeyNewArgs),
    /// Write a registration request for a key, with proof of possession. Works offline.
    Request(KeyRequestArgs),
    /// Replace an organisation's standby key, for `tamga record draft governance node --standby`. Works offline.
    Standby(KeyStandbyArgs),
}

convert!(enum KeyCommand => KeyRequest { New(value), Request(value), Standby(value) });

#[derive(Debug, Args)]
pub(crate) struct KeyNewArgs {
    /// An empty folder that belongs to the key's owner and is named after them. A rehearsal may use several.
    #[arg(long, value_name = "DIR", num_args = 1.., required = true)]
    out: Vec<PathBuf>,
    /// Use no passphrase (rehearsals only).
    #[arg(long)]
    clear: bool,
    #[command(flatten)]
    passphrase: PassphraseArgs,
    /// The role of the key's owner, as for `request`.
    #[arg(long, value_enum, requires = "genesis")]
    class: Option<ClassName>,
    /// The election's genesis digest.
    #[arg(long, value_name = "DIGEST", requires = "class")]
    genesis: Option<ElectionId>,
    #[command(flatten)]
    about: ScopeArgs,
    /// The territory of a territorial commission's key.
    #[arg(long, value_name = "N", conflicts_with_all = ["station", "constituency"])]
    territory: Option<u32>,
    /// Start of the key's validity. Default: immediately.
    #[arg(long, value_name = "TIME", requires = "class")]
    from: Option<TypedTime>,
    /// End of the key's validity. Default: no expiry.
    #[arg(long, value_name = "TIME", requires = "class")]
    until: Option<TypedTime>,
}

convert!(struct KeyNewArgs => KeyNewOptions {
    out, clear, passphrase, class: class.map(Into::into), genesis, about, territory, from, until,
});

#[derive(Debug, Args)]
pub(crate) struct KeyStandbyArgs {
    /// The folder with the organisation's record.key and standby.key.
    #[arg(long, value_name = "DIR")]
    keys: PathBuf,
    #[command(flatten)]
    pinned: GenesisArgs,
    #[command(flatten)]
    passphrase: PassphraseArgs,
    /// A new folder for the old standby.key, and for standby.json with the new public key.
    #[arg(long, value_name = "DIR")]
    out: PathBuf,
}

convert!(struct KeyStandbyArgs => KeyStandbyOptions { keys, pinned, passphrase, out });

#[derive(Debug, Args)]
pub(crate) struct KeyRequestArgs {
    /// The owner's record.key.
    #[arg(long, value_name = "FILE")]
    key: PathBuf,
    #[command(flatten)]
    passphrase: PassphraseArgs,
    #[command(flatten)]
    pinned: GenesisArgs,
    /// The role of the key's owner. Devices and scanners belong to a unit, and members to a station or a unit.
    #[arg(long, value_enum)]
    class: ClassName,
    #[command(flatten)]
    about: ScopeArgs,
    /// The territory of a territorial commission's key.
    #[arg(long, value_name = "N", conflicts_with_all = ["station", "constituency"])]
    territory: Option<u32>,
    /// Start of the key's validity in Bishkek time, such as 2026-12-18 07:00. Default: immediately.
    #[arg(long, value_name = "TIME")]
    from: Option<TypedTime>,
    /// End of the key's validity. Default: no expiry.
    #[arg(long, value_name = "TIME")]
    until: Option<TypedTime>,
    /// Output file for the request.
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
}

convert!(struct KeyRequestArgs => KeyRequestOptions {
    key, passphrase, pinned, class, about, territory, from, until, out,
});

#[derive(Debug, Args)]
pub(crate) struct KeyDraftArgs {
    #[command(flatten)]
    place: SourceArgs,
    /// The registration requests.
    #[arg(required = true, num_args = 1..=64)]
    requests: Vec<PathBuf>,
    /// A signer; the first is the author. Default: the commission alone. Rules version 4 also needs a second
    /// organisation.
    #[arg(long, value_name = "NAME|KEY")]
    by: Vec<String>,
    #[command(flatten)]
    numbering: NumberingArgs,
    /// Output file for the draft.
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
}

convert!(struct KeyDraftArgs => KeyDraftOptions { place, requests, by, numbering, out });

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

convert!(enum ClassName => HolderClass { Registry, Device, Scanner, Member, Observer, Custodian, Territorial });
