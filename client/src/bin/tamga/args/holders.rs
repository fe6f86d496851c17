//! Who opens what units have counted.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use super::{PassphraseArguments, Place};

#[derive(Debug, Subcommand)]
pub(crate) enum HoldersCommand {
    /// Make a holder's card: who it is, and the key that will open.
    Card {
        /// The holder's name.
        #[arg(long)]
        name: String,
        #[command(flatten)]
        key: HolderKey,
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
        key: HolderKey,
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
        place: Place,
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
        place: Place,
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
        key: HolderKey,
    },
    /// After the embargo, contribute to opening sealed parts. With this file the second holder can read every part.
    Unlock {
        /// Sealed parts.
        #[arg(required = true, value_name = "SEALED")]
        parts: Vec<PathBuf>,
        #[command(flatten)]
        key: HolderKey,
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
        key: HolderKey,
        /// What the other holder has contributed.
        #[arg(long, value_name = "FILE")]
        with: PathBuf,
        /// Folder for the opened parts, which `tamga record draft total` adds up.
        #[arg(long, value_name = "DIR")]
        out: Option<PathBuf>,
    },
}

#[derive(Debug, Args)]
pub(crate) struct HolderKey {
    /// The holder's record.key.
    #[arg(long, value_name = "FILE")]
    pub(crate) key: PathBuf,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseArguments,
}
