//! Options of `tamga key` and `tamga record draft keys`.

use crate::record::signing_options::NumberingOptions;
use crate::support::options::{GenesisOptions, PassphraseOptions, ScopeOptions, SourceOptions};
use std::path::PathBuf;
use tamga_author::author::TypedTime;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::HolderClass;

#[derive(Debug)]
pub enum KeyRequest {
    New(KeyNewOptions),
    Request(KeyRequestOptions),
    Standby(KeyStandbyOptions),
}

#[derive(Debug)]
pub struct KeyNewOptions {
    pub out: Vec<PathBuf>,
    pub clear: bool,
    pub passphrase: PassphraseOptions,
    pub class: Option<HolderClass>,
    pub genesis: Option<ElectionId>,
    pub about: ScopeOptions,
    pub territory: Option<u32>,
    pub from: Option<TypedTime>,
    pub until: Option<TypedTime>,
}

#[derive(Debug)]
pub struct KeyStandbyOptions {
    pub keys: PathBuf,
    pub pinned: GenesisOptions,
    pub passphrase: PassphraseOptions,
    pub out: PathBuf,
}

#[derive(Debug)]
pub struct KeyRequestOptions {
    pub key: PathBuf,
    pub passphrase: PassphraseOptions,
    pub pinned: GenesisOptions,
    pub class: HolderClass,
    pub about: ScopeOptions,
    pub territory: Option<u32>,
    pub from: Option<TypedTime>,
    pub until: Option<TypedTime>,
    pub out: PathBuf,
}

#[derive(Debug)]
pub struct KeyDraftOptions {
    pub place: SourceOptions,
    pub requests: Vec<PathBuf>,
    pub by: Vec<String>,
    pub numbering: NumberingOptions,
    pub out: PathBuf,
}
