//! Options of `tamga documents`.

use crate::record::signing_options::NumberingOptions;
use crate::support::options::{NodeOptions, PassphraseOptions, SourceOptions};
use std::path::PathBuf;
use tamga_ledger::ids::Digest;

#[derive(Debug)]
pub enum DocumentsRequest {
    Send(SendDocumentsOptions),
    Get(GetDocumentOptions),
    TakeDown(Box<TakeDownOptions>),
}

#[derive(Debug)]
pub struct SendDocumentsOptions {
    pub records: PathBuf,
    pub place: SourceOptions,
    pub nodes: NodeOptions,
}

#[derive(Debug)]
pub struct GetDocumentOptions {
    pub digest: Digest,
    pub place: SourceOptions,
    pub nodes: NodeOptions,
    pub key: Option<PathBuf>,
    pub passphrase: PassphraseOptions,
    pub out: PathBuf,
}

#[derive(Debug)]
pub struct TakeDownOptions {
    pub digest: Digest,
    pub place: SourceOptions,
    pub by: String,
    pub reason: String,
    pub numbering: NumberingOptions,
    pub out: PathBuf,
}
