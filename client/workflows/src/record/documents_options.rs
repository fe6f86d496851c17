//! Options of `tamga documents`.

use crate::record::signing_options::NumberingOptions;
use crate::support::options::{NodeOptions, PassphraseOptions, SourceOptions};
use clap::{Args, Subcommand};
use std::path::PathBuf;
use tamga_ledger::ids::Digest;

#[derive(Debug, Subcommand)]
pub enum DocumentsRequest {
    /// Upload the documents of submitted records, if submitting could not. Exit codes: 0 stored or withheld, 2 not all.
    Send(SendDocumentsOptions),
    /// Fetch a document, check it against its digest, and save its pages.
    Get(GetDocumentOptions),
    /// Draft an organisation's vote to take down an abusive file. The file is removed once a quorum has voted.
    TakeDown(Box<TakeDownOptions>),
}

#[derive(Debug, Args)]
pub struct SendDocumentsOptions {
    /// The file with the records or their drafts. The folder tamga-documents must be next to it.
    pub records: PathBuf,
    #[command(flatten)]
    pub place: SourceOptions,
    #[command(flatten)]
    pub nodes: NodeOptions,
}

#[derive(Debug, Args)]
pub struct GetDocumentOptions {
    /// The digest that the record names.
    pub digest: Digest,
    #[command(flatten)]
    pub place: SourceOptions,
    #[command(flatten)]
    pub nodes: NodeOptions,
    /// For an encrypted document: the record.key of one of its parties.
    #[arg(long, value_name = "FILE")]
    pub key: Option<PathBuf>,
    #[command(flatten)]
    pub passphrase: PassphraseOptions,
    /// The output folder.
    #[arg(long, value_name = "DIR")]
    pub out: PathBuf,
}

#[derive(Debug, Args)]
pub struct TakeDownOptions {
    /// The digest of a whole document, or of one of its pages.
    pub digest: Digest,
    #[command(flatten)]
    pub place: SourceOptions,
    /// The organisation that votes.
    #[arg(long, value_name = "NAME")]
    pub by: String,
    /// The reason, such as the number of a decision. It stays public for good.
    #[arg(long, value_name = "TEXT")]
    pub reason: String,
    #[command(flatten)]
    pub numbering: NumberingOptions,
    /// Output file for the draft.
    #[arg(long, value_name = "FILE")]
    pub out: PathBuf,
}
