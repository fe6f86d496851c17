//! Options for the statements that several organisations sign, each in a record of its own.

use crate::record::signing_options::NumberingOptions;
use crate::support::options::SourceOptions;
use clap::{Args, Subcommand};
use std::path::PathBuf;

#[derive(Debug, Args)]
pub struct StatementCommonOptions {
    #[command(flatten)]
    pub place: SourceOptions,
    /// A signing organisation. Each gets a draft of its own, and they need not sign at the same time.
    #[arg(long, required = true, value_name = "ORGANISATION")]
    pub by: Vec<String>,
    #[command(flatten)]
    pub numbering: NumberingOptions,
    /// Output file for the draft.
    #[arg(long, value_name = "FILE")]
    pub out: PathBuf,
}

#[derive(Debug, Subcommand)]
pub enum StatementKind {
    /// Start the retention period of personal data without sealing the archive. A quorum signs.
    Retention,
    /// Keep personal data after the retention period, on every node and mirror. Two organisations sign.
    Hold {
        /// The last day of the hold, such as 2028-03-01.
        #[arg(long, value_name = "DATE", value_parser = tamga_author::author::iso_date)]
        until: String,
        /// The reason, such as the number and date of a court's order. Every signer must give the same text.
        #[arg(long, value_parser = clap::builder::NonEmptyStringValueParser::new())]
        order: String,
    },
    /// Reject the open acts that the signers of the Archive seal did not see. A quorum signs.
    RejectLaterRecords,
    /// Name the ledger that succeeds this one, for a founder whose key is offline. A quorum with the commission signs.
    Successor {
        /// The successor's ceremony folder, with its definition and draft.
        #[arg(value_name = "DIR")]
        folder: PathBuf,
    },
}
