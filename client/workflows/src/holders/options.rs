//! Options of `tamga holders` and `tamga record draft holders`.

use crate::record::signing_options::NumberingOptions;
use crate::support::options::{BrowserOptions, GenesisOptions, NodeOptions, PassphraseOptions, SourceOptions};
use clap::{Args, Subcommand};
use std::path::PathBuf;
use tamga_ledger::ids::RecordId;

#[derive(Debug, Subcommand)]
pub enum HoldersRequest {
    #[command(flatten)]
    Shares(ShareHolderRequest),
    /// Rules versions 1 to 3: create the first holder's contribution to decrypting stored parts, after the embargo.
    /// With this file, the second holder can read every part.
    Unlock {
        /// The units' encrypted parts: the secret files that open their cells.
        #[arg(required = true, value_name = "SEALED")]
        parts: Vec<PathBuf>,
        #[command(flatten)]
        key: HolderKeyOptions,
        /// Output file for the contribution. Give it only to the other holder.
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
    },
    /// Rules versions 1 to 3: decrypt stored parts as the second holder. Without --out, only reports whether each can
    /// be decrypted.
    Open {
        /// The units' encrypted parts: the secret files that open their cells.
        #[arg(required = true, value_name = "SEALED")]
        parts: Vec<PathBuf>,
        #[command(flatten)]
        key: HolderKeyOptions,
        /// The file that the first holder created with `tamga holders unlock`.
        #[arg(long, value_name = "FILE")]
        with: PathBuf,
        /// Folder for the decrypted parts.
        #[arg(long, value_name = "DIR")]
        out: Option<PathBuf>,
    },
}

#[derive(Debug, Args)]
pub struct HolderKeyOptions {
    /// The owner's record.key.
    #[arg(long, value_name = "FILE")]
    pub key: PathBuf,
    #[command(flatten)]
    pub passphrase: PassphraseOptions,
}

#[derive(Debug, Subcommand)]
pub enum ShareHolderRequest {
    /// Create a holder's keys in DIR, and the request DIR.holder. Works offline.
    New {
        /// A new folder for this holder and this election.
        #[arg(long, value_name = "DIR")]
        out: PathBuf,
        #[command(flatten)]
        request: HolderRequestOptions,
        /// Use no passphrase (rehearsals only).
        #[arg(long)]
        clear: bool,
    },
    /// Write DIR.holder again, for example after replacing a lost record.key. Works offline.
    Request {
        /// The holder's folder.
        #[arg(long, value_name = "DIR")]
        folder: PathBuf,
        #[command(flatten)]
        request: HolderRequestOptions,
    },
    /// Do all of a holder's work on one page in the browser, which says when each step is due.
    Serve(HolderServeOptions),
    /// Decrypt a test share and record the result. The Roll seal needs this from every holder.
    Test(HolderOptions),
    /// Show the holders, their key tests and the progress of the totals. Exit code 1 if a key test is missing.
    Status(SourceOptions),
    /// Fetch and check this holder's shares. Submits nothing. Exit code 1 if a unit has sent an invalid share.
    Verify {
        #[command(flatten)]
        holder: HolderOptions,
        /// Keep checking new shares as they arrive, until the program is stopped.
        #[arg(long)]
        follow: bool,
    },
    /// Prove to the ledger that a unit has sent an invalid share. This publishes the share.
    Complain {
        #[command(flatten)]
        holder: HolderOptions,
        /// The record with the invalid share, as `tamga holders verify` reports it.
        #[arg(long, value_name = "RECORD")]
        record: RecordId,
        /// Do not ask for confirmation of an irreversible step.
        #[arg(long)]
        yes: bool,
    },
    /// Open the totals of the hidden counts together with the other holders. Exits with code 2 if some totals are still
    /// unopened; run the command again to continue.
    Release {
        #[command(flatten)]
        holder: HolderOptions,
        /// Open the totals without asking, even if some were released before or protocols are still missing. Also
        /// confirm complaints about invalid shares.
        #[arg(long)]
        yes: bool,
        /// How long to wait for the other holders at each step.
        #[arg(long, value_name = "SECONDS", default_value_t = 3600)]
        timeout: u64,
    },
    /// Destroy this holder's share key after the Archive seal.
    Destroy {
        #[command(flatten)]
        holder: HolderOptions,
        /// Do not ask for confirmation of an irreversible step.
        #[arg(long)]
        yes: bool,
    },
}

#[derive(Debug, Args)]
pub struct HolderRequestOptions {
    /// The holder's organisation, by its name in the genesis record.
    #[arg(long, value_name = "ORGANISATION")]
    pub organisation: String,
    #[command(flatten)]
    pub pinned: GenesisOptions,
    #[command(flatten)]
    pub passphrase: PassphraseOptions,
}

#[derive(Debug, Args)]
pub struct HolderServeOptions {
    #[command(flatten)]
    pub holder: HolderOptions,
    #[command(flatten)]
    pub browser: BrowserOptions,
}

#[derive(Debug, Clone, Args)]
pub struct HolderOptions {
    #[command(flatten)]
    pub place: SourceOptions,
    /// The holder's folder.
    #[arg(long, value_name = "DIR")]
    pub folder: PathBuf,
    #[command(flatten)]
    pub nodes: NodeOptions,
    #[command(flatten)]
    pub passphrase: PassphraseOptions,
}

#[derive(Debug, Args)]
pub struct HoldersDraftOptions {
    #[command(flatten)]
    pub place: SourceOptions,
    /// The holders' requests, from different organisations.
    #[arg(required = true, value_name = "HOLDER")]
    pub requests: Vec<PathBuf>,
    /// How many holders are needed to open a total. Default: a majority, which is the least in a real election.
    #[arg(long, value_name = "N")]
    pub threshold: Option<u8>,
    /// An additional signing organisation, if the holders' organisations do not form a quorum.
    #[arg(long, value_name = "ORGANISATION")]
    pub by: Vec<String>,
    #[command(flatten)]
    pub numbering: NumberingOptions,
    /// Output file for the draft.
    #[arg(long, value_name = "FILE")]
    pub out: PathBuf,
}
