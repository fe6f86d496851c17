//! Options of `tamga holders` and `tamga record draft holders`.

use crate::record::signing_options::NumberingOptions;
use crate::support::options::{BrowserOptions, GenesisOptions, NodeOptions, PassphraseOptions, SourceOptions};
use std::path::PathBuf;
use tamga_ledger::ids::RecordId;

#[derive(Debug)]
pub enum HoldersRequest {
    Shares(ShareHolderRequest),
    Unlock { parts: Vec<PathBuf>, key: HolderKeyOptions, out: PathBuf },
    Open { parts: Vec<PathBuf>, key: HolderKeyOptions, with: PathBuf, out: Option<PathBuf> },
}

#[derive(Debug)]
pub struct HolderKeyOptions {
    pub key: PathBuf,
    pub passphrase: PassphraseOptions,
}

#[derive(Debug)]
pub enum ShareHolderRequest {
    New { out: PathBuf, request: HolderRequestOptions, clear: bool },
    Request { folder: PathBuf, request: HolderRequestOptions },
    Serve(HolderServeOptions),
    Test(HolderOptions),
    Status(SourceOptions),
    Verify { holder: HolderOptions, follow: bool },
    Complain { holder: HolderOptions, record: RecordId, yes: bool },
    Release { holder: HolderOptions, yes: bool, timeout: u64 },
    Destroy { holder: HolderOptions, yes: bool },
}

#[derive(Debug)]
pub struct HolderRequestOptions {
    pub organisation: String,
    pub pinned: GenesisOptions,
    pub passphrase: PassphraseOptions,
}

#[derive(Debug)]
pub struct HolderServeOptions {
    pub holder: HolderOptions,
    pub browser: BrowserOptions,
}

#[derive(Debug, Clone)]
pub struct HolderOptions {
    pub place: SourceOptions,
    pub folder: PathBuf,
    pub nodes: NodeOptions,
    pub passphrase: PassphraseOptions,
}

#[derive(Debug)]
pub struct HoldersDraftOptions {
    pub place: SourceOptions,
    pub requests: Vec<PathBuf>,
    pub threshold: Option<u8>,
    pub by: Vec<String>,
    pub numbering: NumberingOptions,
    pub out: PathBuf,
}
