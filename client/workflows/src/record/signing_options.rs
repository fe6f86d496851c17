//! Options for numbering, signing, merging and submitting a record of any kind.

use crate::support::options::{NodeOptions, PassphraseOptions, SourceOptions};
use std::path::PathBuf;

/// Options for numbering a draft and submitting it at once. By default a node reserves a unique sequence number, even
/// if several people draft at the same time.
#[derive(Debug, Clone)]
pub struct NumberingOptions {
    pub sequence: Option<u64>,
    pub reserve_with: Option<PathBuf>,
    pub submit_with: Vec<PathBuf>,
    pub yes: bool,
    pub passphrase: PassphraseOptions,
}

#[derive(Debug)]
pub struct DuplicateOptions {
    pub allow_duplicate: bool,
}

#[derive(Debug)]
pub struct SignOptions {
    pub draft: PathBuf,
    pub key: PathBuf,
    pub passphrase: PassphraseOptions,
    pub ledger: Option<String>,
    pub out: Option<PathBuf>,
}

#[derive(Debug)]
pub struct MergeOptions {
    pub draft: PathBuf,
    pub shares: Vec<PathBuf>,
    pub out: Option<PathBuf>,
}

#[derive(Debug)]
pub struct SubmitOptions {
    pub record: PathBuf,
    pub place: SourceOptions,
    pub nodes: NodeOptions,
    pub keys: Vec<PathBuf>,
    pub passphrase: PassphraseOptions,
    pub duplicates: DuplicateOptions,
    pub yes: bool,
}
