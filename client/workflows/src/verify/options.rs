//! Options of the commands that verify a ledger or a file.

use super::lookup::RecordName;
use crate::support::options::{GenesisOptions, SourceOptions};
use std::path::PathBuf;
use tamga_ledger::ids::RecordId;

#[derive(Debug)]
pub struct CheckpointOptions {
    pub place: SourceOptions,
    pub size: Option<u64>,
    pub at: Option<String>,
    pub since: Option<u64>,
    pub since_file: Option<PathBuf>,
    pub out: Option<PathBuf>,
    pub policy: Option<PathBuf>,
    pub past: bool,
}

#[derive(Debug)]
pub struct ProveOptions {
    pub place: SourceOptions,
    pub what: ProveTargetOptions,
    pub out: PathBuf,
    pub tlog_proof: Option<PathBuf>,
}

#[derive(Debug)]
pub struct ProveTargetOptions {
    pub record: Option<RecordName>,
    pub leaf: Option<u64>,
}

#[derive(Debug)]
pub struct VerifyOptions {
    pub file: PathBuf,
    pub pinned: GenesisOptions,
    pub html: Option<PathBuf>,
    pub genesis_file: Option<PathBuf>,
    pub history: Option<PathBuf>,
    pub ledger: Option<String>,
    pub document: Option<PathBuf>,
}

#[derive(Debug)]
pub struct BundleOptions {
    pub place: SourceOptions,
    pub what: BundleSubjectOptions,
    pub order: Option<String>,
    pub bodies: Option<PathBuf>,
    pub no_documents: bool,
    pub out: PathBuf,
}

#[derive(Debug)]
pub struct BundleSubjectOptions {
    pub station: Option<String>,
    pub constituency: Option<u32>,
    pub record: Vec<RecordId>,
}

#[derive(Debug)]
pub struct AuditOptions {
    pub place: SourceOptions,
    pub findings: usize,
    pub memory: Option<PathBuf>,
    pub past: bool,
    pub no_documents: bool,
    pub html: Option<PathBuf>,
}

#[derive(Debug)]
pub enum TrustRequest {
    Add(TrustAddOptions),
    List,
    Remove { name: String },
}

#[derive(Debug)]
pub struct TrustAddOptions {
    pub name: String,
    pub digest_and_source: Vec<String>,
    pub replace: bool,
}

#[derive(Debug)]
pub struct DownloadOptions {
    pub source: String,
    pub folder: PathBuf,
    pub no_documents: bool,
    pub pinned: GenesisOptions,
}
