//! Arguments of `tamga holders` and `tamga record draft holders`.

use super::convert;
use super::shared::{BrowserArgs, GenesisArgs, NodeArgs, PassphraseArgs, SourceArgs};
use super::signing::NumberingArgs;
use clap::{Args, Subcommand};
use std::path::PathBuf;
use tamga_ledger::ids::RecordId;
use tamga_workflows::holders::options::{
    HolderKeyOptions, HolderOptions, HolderRequestOptions, HolderServeOptions, HoldersDraftOptions, HoldersRequest,
    ShareHolderRequest,
};

#[derive(Debug, Subcommand)]
pub(crate) enum HoldersCommand {
    #[command(flatten)]
    Shares(ShareHolderCommand),
    /// Rules versions 1 to 3: create the first holder's contribution to decrypting stored parts, after the embargo.
    /// With this file, the second holder can read every part.
    Unlock {
        /// The units' encrypted parts: the secret files that open their cells.
        #[arg(required = true, value_name = "SEALED")]
        parts: Vec<PathBuf>,
        #[command(flatten)]
        key: HolderKeyArgs,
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
        key: HolderKeyArgs,
        /// The file that the first holder created with `tamga holders unlock`.
        #[arg(long, value_name = "FILE")]
        with: PathBuf,
        /// Folder for the decrypted parts.
        #[arg(long, value_name = "DIR")]
        out: Option<PathBuf>,
    },
}

convert!(enum HoldersCommand => HoldersRequest {
    Shares(value), Unlock { parts, key, out }, Open { parts, key, with, out },
});

#[derive(Debug, Args)]
pub(crate) struct HolderKeyArgs {
    /// The owner's record.key.
    #[arg(long, value_name = "FILE")]
    key: PathBuf,
    #[command(flatten)]
    passphrase: PassphraseArgs,
}

convert!(struct HolderKeyArgs => HolderKeyOptions { key, passphrase });

#[derive(Debug, Subcommand)]
pub(crate) enum ShareHolderCommand {
    /// Create a holder's keys in DIR, and the request DIR.holder. Works offline.
    New {
        /// A new folder for this holder and this election.
        #[arg(long, value_name = "DIR")]
        out: PathBuf,
        #[command(flatten)]
        request: HolderRequestArgs,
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
        request: HolderRequestArgs,
    },
    /// Do all of a holder's work on one page in the browser, which says when each step is due.
    Serve(HolderServeArgs),
    /// Decrypt a test share and record the result. The Roll seal needs this from every holder.
    Test(HolderArgs),
    /// Show the holders, their key tests and the progress of the totals. Exit code 1 if a key test is missing.
    Status(SourceArgs),
    /// Fetch and check this holder's shares. Submits nothing. Exit code 1 if a unit has sent an invalid share.
    Verify {
        #[command(flatten)]
        holder: HolderArgs,
        /// Keep checking new shares as they arrive, until the program is stopped.
        #[arg(long)]
        follow: bool,
    },
    /// Prove to the ledger that a unit has sent an invalid share. This publishes the share.
    Complain {
        #[command(flatten)]
        holder: HolderArgs,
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
        holder: HolderArgs,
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
        holder: HolderArgs,
        /// Do not ask for confirmation of an irreversible step.
        #[arg(long)]
        yes: bool,
    },
}

convert!(enum ShareHolderCommand => ShareHolderRequest {
    New { out, request, clear }, Request { folder, request }, Serve(value), Test(value), Status(value),
    Verify { holder, follow }, Complain { holder, record, yes }, Release { holder, yes, timeout },
    Destroy { holder, yes },
});

#[derive(Debug, Args)]
pub(crate) struct HolderRequestArgs {
    /// The holder's organisation, by its name in the genesis record.
    #[arg(long, value_name = "ORGANISATION")]
    organisation: String,
    #[command(flatten)]
    pinned: GenesisArgs,
    #[command(flatten)]
    passphrase: PassphraseArgs,
}

convert!(struct HolderRequestArgs => HolderRequestOptions { organisation, pinned, passphrase });

#[derive(Debug, Args)]
pub(crate) struct HolderServeArgs {
    #[command(flatten)]
    holder: HolderArgs,
    #[command(flatten)]
    browser: BrowserArgs,
}

convert!(struct HolderServeArgs => HolderServeOptions { holder, browser });

#[derive(Debug, Args)]
pub(crate) struct HolderArgs {
    #[command(flatten)]
    place: SourceArgs,
    /// The holder's folder.
    #[arg(long, value_name = "DIR")]
    folder: PathBuf,
    #[command(flatten)]
    nodes: NodeArgs,
    #[command(flatten)]
    passphrase: PassphraseArgs,
}

convert!(struct HolderArgs => HolderOptions { place, folder, nodes, passphrase });

#[derive(Debug, Args)]
pub(crate) struct HoldersDraftArgs {
    #[command(flatten)]
    place: SourceArgs,
    /// The holders' requests, from different organisations.
    #[arg(required = true, value_name = "HOLDER")]
    requests: Vec<PathBuf>,
    /// How many holders are needed to open a total. Default: a majority, which is the least in a real election.
    #[arg(long, value_name = "N")]
    threshold: Option<u8>,
    /// An additional signing organisation, if the holders' organisations do not form a quorum.
    #[arg(long, value_name = "ORGANISATION")]
    by: Vec<String>,
    #[command(flatten)]
    numbering: NumberingArgs,
    /// Output file for the draft.
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
}

convert!(struct HoldersDraftArgs => HoldersDraftOptions { place, requests, threshold, by, numbering, out });
