//! Arguments of the `tamga inbox` commands that use a ledger.

use clap::{Args, Subcommand};
use std::path::PathBuf;
use tamga_author::author::TypedTime;
use tamga_workflows::support::options::{NodeOptions, PassphraseOptions, SourceOptions};
use tamga_workflows::support::table_options::TableOptions;
use tamga_workflows::table::RowRange;

#[derive(Debug, Subcommand)]
pub(crate) enum InboxLedgerCommand {
    /// Found an unofficial parallel count from the inbox's stations, candidates and sample.
    Found(InboxFoundArgs),
    /// Register the inbox's own key on an official ledger or a parallel count. A running inbox then files its confirmed
    /// copies there.
    Connect(InboxConnectArgs),
    /// Ask to file on a coalition's parallel count as a partner, without a node.
    Join(InboxJoinArgs),
    /// Let a partner file on your parallel count. This revokes the partner's earlier keys.
    Admit(InboxAdmitArgs),
    /// List your organisation's records that this inbox does not know, and keep or withdraw them.
    Records(InboxRecordsArgs),
    /// File all confirmed copies now, without waiting for a batch.
    File {
        /// The inbox's folder.
        #[arg(value_name = "DIR")]
        folder: PathBuf,
    },
    /// Import a table of official figures into the parallel count, as a dated version. Exit codes: 0 imported, 1 some
    /// stations were rejected, 2 nothing was imported.
    Official(InboxOfficialArgs),
}

#[derive(Debug, Args)]
pub(crate) struct InboxFoundArgs {
    /// The inbox's folder.
    #[arg(value_name = "DIR")]
    pub(crate) folder: PathBuf,
    /// The folder with every organisation's key card, which becomes the ceremony folder. An organisation that is alone
    /// gives its node's folder.
    #[arg(value_name = "CARDS")]
    pub(crate) cards: PathBuf,
    /// Your organisation's record.key, to sign immediately. Other organisations use tamga ceremony sign.
    #[arg(long, value_name = "FILE", num_args = 1..)]
    pub(crate) key: Vec<PathBuf>,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseOptions,
    /// The most voters that a station can have. A missing station is assumed to hold that many ballots. Default: 3000.
    #[arg(long, value_name = "N")]
    pub(crate) voters_max: Option<u32>,
    /// The most ballots that a constituency can get from other stations. Needed if there are several constituencies.
    #[arg(long, value_name = "N")]
    pub(crate) remote_ballots_max: Option<u32>,
}

#[derive(Debug, Args)]
pub(crate) struct InboxConnectionArgs {
    /// The inbox's folder.
    #[arg(value_name = "DIR")]
    pub(crate) folder: PathBuf,
    #[command(flatten)]
    pub(crate) place: SourceOptions,
    #[command(flatten)]
    pub(crate) nodes: NodeOptions,
    /// The time between batches. A batch of fewer than ten copies waits up to four times as long.
    #[arg(long, value_name = "SECONDS", default_value_t = 300, value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) batch_seconds: u64,
    /// Declare that no scan shows the counts of remote ballots, because those are on a separate sheet. Otherwise the
    /// scans of units with such ballots are withheld.
    #[arg(long)]
    pub(crate) own_sheets: bool,
}

#[derive(Debug, Args)]
pub(crate) struct InboxConnectArgs {
    #[command(flatten)]
    pub(crate) connection: InboxConnectionArgs,
    /// Your organisation's record.key. The inbox does not keep it.
    #[arg(long, value_name = "FILE")]
    pub(crate) key: PathBuf,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseOptions,
    /// First revoke all your organisation's keys that only file copies. Use this if a server was seized or stolen.
    #[arg(long)]
    pub(crate) replace_keys: bool,
}

#[derive(Debug, Args)]
pub(crate) struct InboxJoinArgs {
    #[command(flatten)]
    pub(crate) connection: InboxConnectionArgs,
    /// The organisation's short name: letters, digits and hyphens.
    #[arg(long, value_name = "NAME")]
    pub(crate) name: String,
    /// The file for your request to the founder.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct InboxAdmitArgs {
    /// The inbox's folder.
    #[arg(value_name = "DIR")]
    pub(crate) folder: PathBuf,
    /// The partner's request. First confirm the key in it with the partner, by phone.
    #[arg(value_name = "FILE")]
    pub(crate) request: PathBuf,
    /// Your organisation's record.key. The inbox does not keep it.
    #[arg(long, value_name = "FILE")]
    pub(crate) key: PathBuf,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseOptions,
}

#[derive(Debug, Args)]
pub(crate) struct InboxRecordsArgs {
    /// The inbox's folder.
    #[arg(value_name = "DIR")]
    pub(crate) folder: PathBuf,
    /// Leave the records of these stations in force. Without stations, all of them.
    #[arg(long, value_name = "N|CODE", num_args = 0..)]
    pub(crate) keep: Option<Vec<String>>,
    /// Withdraw the records of these stations with their photographs, and file this inbox's copies instead.
    #[arg(long, value_name = "N|CODE", num_args = 1.., conflicts_with = "keep")]
    pub(crate) withdraw: Vec<String>,
    /// Withdraw every record that you have not kept.
    #[arg(long, conflicts_with_all = ["keep", "withdraw"])]
    pub(crate) withdraw_all: bool,
}

#[derive(Debug, Args)]
pub(crate) struct InboxOfficialArgs {
    /// The inbox's folder.
    #[arg(value_name = "DIR")]
    pub(crate) folder: PathBuf,
    /// The official figures (.xlsx, .ods, CSV or a saved web page): a row for each station, with the votes for each
    /// candidate, against all, and the invalid ballots.
    #[arg(value_name = "FILE")]
    pub(crate) table: PathBuf,
    /// When the commission showed these figures, such as "2027-01-25 09:00". Importing the same time again repairs that
    /// version.
    #[arg(long, value_name = "TIME")]
    pub(crate) date: TypedTime,
    /// Where the figures came from, such as the address of the commission's page. This text is published.
    #[arg(long, value_name = "TEXT")]
    pub(crate) source: String,
    #[command(flatten)]
    pub(crate) reading: TableOptions,
    /// Read an empty cell as zero, in a row that has other votes.
    #[arg(long)]
    pub(crate) empty_is_zero: bool,
    /// Record no invalid ballots if the table has no column for them.
    #[arg(long)]
    pub(crate) no_invalid: bool,
    /// The table is only a part of the figures, so the stations that it lacks have not lost their votes.
    #[arg(long)]
    pub(crate) partial: bool,
    /// File rows although the table puts them in doubt. Give the rows that the messages name, such as 5,9-12.
    #[arg(long, value_name = "ROW,…", value_delimiter = ',')]
    pub(crate) accept_rows: Vec<RowRange>,
}
