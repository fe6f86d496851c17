//! Arguments of `tamga holders` and `tamga record draft holders`.

use crate::commands::record::signing_args::NumberingArgs;
use crate::support::args::{GenesisArgs, NodeArgs, PassphraseArgs, SourceArgs};
use clap::{Args, Subcommand};
use std::path::PathBuf;
use tamga_ledger::ids::RecordId;

#[derive(Debug, Subcommand)]
pub(crate) enum HoldersCommand {
    #[command(flatten)]
    Shares(ShareHolderCommand),
    /// Make a holder's card: who it is, and the key that will open.
    Card {
        /// The holder's name.
        #[arg(long)]
        name: String,
        #[command(flatten)]
        key: HolderKeyArgs,
        /// Where to write the card.
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
    },
    /// Name the three holders, with a fresh probe for each of them to open.
    Drill {
        /// Their three cards.
        #[arg(required = true, num_args = 3, value_name = "CARD")]
        cards: Vec<PathBuf>,
        /// Where to write the list. It is not secret: units seal their counts for it.
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
    },
    /// Open your probe, with the key and on the machine that will be used on the night.
    Answer {
        /// The list of the holders.
        holders: PathBuf,
        #[command(flatten)]
        key: HolderKeyArgs,
        /// Where to write the signed answer.
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
    },
    /// Say whose key opens and who has not answered. Exit codes: 0 all three open, 1 not all, 2 could not check.
    Check {
        /// The list of the holders.
        holders: PathBuf,
        /// Their answers.
        answers: Vec<PathBuf>,
    },
    /// After closing, check a unit's part against what the ledger has, show no counts, and seal it for the holders.
    Seal {
        /// What `tamga record draft batch` or `protocol` has written.
        part: PathBuf,
        #[command(flatten)]
        place: SourceArgs,
        /// The list of the holders.
        #[arg(long, value_name = "FILE")]
        holders: PathBuf,
        /// Where to write the sealed part.
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
    },
    /// Check the holders against the ledger, and set up a station to encrypt its part for them.
    Install {
        /// The list of the holders.
        holders: PathBuf,
        #[command(flatten)]
        place: SourceArgs,
        /// The station's folder.
        #[arg(long, value_name = "DIR")]
        folder: PathBuf,
    },
    /// Check with one holder's key that sealed parts are intact. Reveals no counts and writes nothing.
    Inspect {
        /// Sealed parts.
        #[arg(required = true, value_name = "SEALED")]
        parts: Vec<PathBuf>,
        #[command(flatten)]
        key: HolderKeyArgs,
    },
    /// After the embargo, contribute to opening sealed parts. With this file the second holder can read every part.
    Unlock {
        /// Sealed parts.
        #[arg(required = true, value_name = "SEALED")]
        parts: Vec<PathBuf>,
        #[command(flatten)]
        key: HolderKeyArgs,
        /// Where to write the contribution. Hand it to the other holder only.
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
    },
    /// Open sealed parts, as the second holder. Without --out it is only said whether each opens.
    Open {
        /// Sealed parts.
        #[arg(required = true, value_name = "SEALED")]
        parts: Vec<PathBuf>,
        #[command(flatten)]
        key: HolderKeyArgs,
        /// What the other holder has contributed.
        #[arg(long, value_name = "FILE")]
        with: PathBuf,
        /// Folder for the opened parts, which `tamga record draft total` adds up.
        #[arg(long, value_name = "DIR")]
        out: Option<PathBuf>,
    },
}

#[derive(Debug, Args)]
pub(crate) struct HolderKeyArgs {
    /// The holder's record.key.
    #[arg(long, value_name = "FILE")]
    pub(crate) key: PathBuf,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseArgs,
}

#[derive(Debug, Subcommand)]
pub(crate) enum ShareHolderCommand {
    /// Create a holder's keys in DIR, and the request DIR.holder. Needs no network.
    New {
        /// A new folder for this holder and this election.
        #[arg(long, value_name = "DIR")]
        out: PathBuf,
        #[command(flatten)]
        request: HolderRequestArgs,
        /// Without a passphrase: rehearsals only.
        #[arg(long)]
        clear: bool,
    },
    /// Write DIR.holder again, for example after replacing a lost record.key. Needs no network.
    Request {
        /// The holder's folder.
        #[arg(long, value_name = "DIR")]
        folder: PathBuf,
        #[command(flatten)]
        request: HolderRequestArgs,
    },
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
        /// The record with the invalid share, as `tamga holders verify` names it.
        #[arg(long, value_name = "RECORD")]
        record: RecordId,
        /// Do not ask before what cannot be undone.
        #[arg(long)]
        yes: bool,
    },
    /// Open all totals together with the other holders. Exit code 2 if it is not finished; it can be run again.
    Release {
        #[command(flatten)]
        holder: HolderArgs,
        /// Agree without asking, even to a second release or while protocols are missing.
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
        /// Do not ask before what cannot be undone.
        #[arg(long)]
        yes: bool,
    },
}

#[derive(Debug, Args)]
pub(crate) struct HolderRequestArgs {
    /// The holder's organisation, by its name in the genesis record.
    #[arg(long, value_name = "ORGANISATION")]
    pub(crate) organisation: String,
    #[command(flatten)]
    pub(crate) pinned: GenesisArgs,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseArgs,
}

#[derive(Debug, Args)]
pub(crate) struct HolderArgs {
    #[command(flatten)]
    pub(crate) place: SourceArgs,
    /// The holder's folder.
    #[arg(long, value_name = "DIR")]
    pub(crate) folder: PathBuf,
    #[command(flatten)]
    pub(crate) nodes: NodeArgs,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseArgs,
}

#[derive(Debug, Args)]
pub(crate) struct HoldersDraftArgs {
    #[command(flatten)]
    pub(crate) place: SourceArgs,
    /// The holders' requests, from different organisations.
    #[arg(required = true, value_name = "HOLDER")]
    pub(crate) requests: Vec<PathBuf>,
    /// How many holders are needed to open a total.
    #[arg(long, value_name = "N", default_value_t = 2)]
    pub(crate) threshold: u8,
    /// An organisation that signs besides the holders' own, to reach the quorum.
    #[arg(long, value_name = "ORGANISATION")]
    pub(crate) by: Vec<String>,
    #[command(flatten)]
    pub(crate) numbering: NumberingArgs,
    /// Where to write the draft.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: PathBuf,
}
