//! Arguments of `tamga documents`.

use super::convert;
use super::shared::{NodeArgs, PassphraseArgs, SourceArgs};
use super::signing::NumberingArgs;
use clap::{Args, Subcommand};
use std::path::PathBuf;
use tamga_ledger::ids::Digest;
use tamga_workflows::record::documents_options::{
    DocumentsRequest, GetDocumentOptions, SendDocumentsOptions, TakeDownOptions,
};

#[derive(Debug, Subcommand)]
pub(crate) enum DocumentsCommand {
    /// Upload the documents of submitted records, if submitting could not. Exit codes: 0 stored or withheld, 2 not all.
    Send(SendDocumentsArgs),
    /// Fetch a document, check it against its digest, and save its pages.
    Get(GetDocumentArgs),
    /// Draft an organisation's vote to take down an abusive file. The file is removed once a quorum has voted.
    TakeDown(Box<TakeDownArgs>),
}

convert!(enum DocumentsCommand => DocumentsRequest {
    Send(value), Get(value), TakeDown(value => Box::new((*value).into())),
});

#[derive(Debug, Args)]
pub(crate) struct SendDocumentsArgs {
    /// The file with the records or their drafts. The folder tamga-documents must be next to it.
    records: PathBuf,
    #[command(flatten)]
    place: SourceArgs,
    #[command(flatten)]
    nodes: NodeArgs,
}

convert!(struct SendDocumentsArgs => SendDocumentsOptions { records, place, nodes });

#[derive(Debug, Args)]
pub(crate) struct GetDocumentArgs {
    /// The digest that the record names.
    digest: Digest,
    #[command(flatten)]
    place: SourceArgs,
    #[command(flatten)]
    nodes: NodeArgs,
    /// For an encrypted document: the record.key of one of its parties.
    #[arg(long, value_name = "FILE")]
    key: Option<PathBuf>,
    #[command(flatten)]
    passphrase: PassphraseArgs,
    /// The output folder.
    #[arg(long, value_name = "DIR")]
    out: PathBuf,
}

convert!(struct GetDocumentArgs => GetDocumentOptions { digest, place, nodes, key, passphrase, out });

#[derive(Debug, Args)]
pub(crate) struct TakeDownArgs {
    /// The digest of a whole document, or of one of its pages.
    digest: Digest,
    #[command(flatten)]
    place: SourceArgs,
    /// The organisation that votes.
    #[arg(long, value_name = "NAME")]
    by: String,
    /// The reason, such as the number of a decision. It stays public for good.
    #[arg(long, value_name = "TEXT")]
    reason: String,
    #[command(flatten)]
    numbering: NumberingArgs,
    /// Output file for the draft.
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
}

convert!(struct TakeDownArgs => TakeDownOptions { digest, place, by, reason, numbering, out });
