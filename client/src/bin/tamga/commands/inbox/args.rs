//! The arguments of `tamga inbox`.

use super::ledger_args::InboxLedgerCommand;
use clap::{Args, Subcommand, ValueEnum};
use std::net::SocketAddr;
use std::path::PathBuf;
use tamga_workflows::prepare::election::options::parse_date;
use tamga_workflows::support::options::parse_pair;
use tamga_workflows::support::table_options::{ListTablesOptions, TableOptions};
use toml::value::Date;

#[derive(Debug, Subcommand)]
pub(crate) enum InboxCommand {
    /// Serve an inbox. If the folder has none, create it first and print the coordinator's link.
    Start(Box<InboxStartArgs>),
    /// Create an inbox without serving it, and print the coordinator's link.
    Create(Box<InboxCreateArgs>),
    /// Make personal links, for one person or from a table.
    Invite(InboxInviteArgs),
    /// Revoke a personal link.
    Revoke {
        #[command(flatten)]
        inbox: InboxFolderArgs,
        /// The link's number.
        #[arg(value_name = "NUMBER")]
        person: u32,
    },
    /// Draw the sample for the estimate. This is possible only once, before the first copy arrives.
    Sample {
        #[command(flatten)]
        inbox: InboxFolderArgs,
        /// The number of stations in the sample.
        #[arg(long, value_name = "NUMBER")]
        size: usize,
    },
    /// Show the coverage and the running total.
    Status(InboxFolderArgs),
    #[command(flatten)]
    Ledger(InboxLedgerCommand),
    /// Erase all names, phone numbers, links, times of uploads and unused photographs, at once and for good.
    Erase {
        #[command(flatten)]
        inbox: InboxFolderArgs,
        /// Keep the links working, so that the count can continue.
        #[arg(long)]
        keep_links: bool,
    },
}

#[derive(Debug, Args)]
pub(crate) struct InboxFolderArgs {
    /// The inbox's folder.
    #[arg(value_name = "DIR")]
    pub(crate) folder: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct InboxCreateArgs {
    #[command(flatten)]
    pub(crate) inbox: InboxFolderArgs,
    /// A table of stations (.xlsx, .ods, CSV), as for `tamga election import`.
    #[arg(long, value_name = "FILE", requires_all = ["candidates", "day"])]
    pub(crate) stations: Option<PathBuf>,
    /// A table of candidates. Without a column of constituencies, the election is presidential.
    #[arg(long, value_name = "FILE", requires = "stations")]
    pub(crate) candidates: Option<PathBuf>,
    /// The day of the election, such as 2027-01-24.
    #[arg(long, value_name = "DATE", value_parser = parse_date, requires = "stations")]
    pub(crate) day: Option<Date>,
    /// The election's title.
    #[arg(long, value_name = "TEXT", requires = "stations")]
    pub(crate) title: Option<String>,
    /// Seats per constituency, if the table does not give them.
    #[arg(long, value_name = "NUMBER", requires = "stations")]
    pub(crate) seats: Option<u32>,
    /// The protocol's form. By default, the inbox collects the votes, and three lines that every protocol has.
    #[arg(long, value_name = "FILE|CODE", requires = "stations")]
    pub(crate) form: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) tables: ListTablesOptions,
    /// An election's definition, to use in place of the two tables.
    #[arg(long, value_name = "DIR|FILE|CODE", conflicts_with = "stations")]
    pub(crate) election: Option<PathBuf>,
    /// Draw a sample of this many stations for the estimate.
    #[arg(long, value_name = "NUMBER")]
    pub(crate) sample: Option<usize>,
    /// Use the sample.json of another inbox, such as your coalition's founder's.
    #[arg(long, value_name = "FILE", conflicts_with = "sample")]
    pub(crate) sample_file: Option<PathBuf>,
    /// Keep the people and links of this inbox, after a correction of the lists or for a second round.
    #[arg(long, value_name = "DIR")]
    pub(crate) people_from: Option<PathBuf>,
    /// The counting rule: kyrgyz-law (for president or parliament), plurality, majority (two rounds), reserved-seats,
    /// referendum, closed-lists or totals-only.
    #[arg(long, value_name = "NAME", requires = "stations")]
    pub(crate) rule: Option<String>,
    /// A parameter of the rule, such as method=dhondt, threshold=3% or turnout=none. Give each that the rule has.
    #[arg(long, value_name = "NAME=VALUE", value_parser = parse_pair, requires = "rule")]
    pub(crate) parameter: Vec<(String, String)>,
    /// The most ballots that a station can have, unless its electorate is larger. Needed unless the law gives it.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..), requires = "stations")]
    pub(crate) ceiling: Option<u32>,
    /// The time zone of the stations that the table gives none. Needed unless the law gives it.
    #[arg(long, value_name = "+HH:MM", allow_hyphen_values = true, requires = "stations")]
    pub(crate) utc_offset: Option<String>,
    /// The address at which phones reach the inbox, such as `https://inbox.example.org`. Links begin with it.
    #[arg(long, value_name = "URL")]
    pub(crate) url: Option<String>,
}

#[derive(Debug, Args)]
pub(crate) struct InboxStartArgs {
    #[command(flatten)]
    pub(crate) create: InboxCreateArgs,
    /// The address to listen on. Without a certificate, it must be on this machine only.
    #[arg(long, value_name = "HOST:PORT", default_value = "127.0.0.1:8443")]
    pub(crate) listen: SocketAddr,
    /// The certificate chain for the inbox's address, in PEM format.
    #[arg(long, value_name = "FILE", requires = "key")]
    pub(crate) certificate: Option<PathBuf>,
    /// The certificate's private key, in PEM format.
    #[arg(long, value_name = "FILE", requires = "certificate")]
    pub(crate) key: Option<PathBuf>,
    /// A loopback address for /healthz, /readyz and /metrics.
    #[arg(long, value_name = "HOST:PORT")]
    pub(crate) admin: Option<SocketAddr>,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum InboxRole {
    Volunteer,
    Typist,
    Coordinator,
    Caller,
}

#[derive(Debug, Args)]
pub(crate) struct InboxInviteArgs {
    #[command(flatten)]
    pub(crate) inbox: InboxFolderArgs,
    /// The role of the link's holder.
    #[arg(long, value_enum, default_value = "volunteer")]
    pub(crate) role: InboxRole,
    /// The person's name or nickname. Only coordinators can read it.
    #[arg(long, value_name = "NAME")]
    pub(crate) name: Option<String>,
    /// The person's phone number. Only coordinators can read it.
    #[arg(long, value_name = "NUMBER")]
    pub(crate) phone: Option<String>,
    /// A station at which the volunteer is expected; may be repeated.
    #[arg(long, value_name = "N|CODE")]
    pub(crate) station: Vec<String>,
    /// A table with the columns Name, Phone, Station and Role. A row without a role is a volunteer.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["role", "name", "phone", "station"])]
    pub(crate) table: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) reading: TableOptions,
    /// Make a link for every row of the table, even for people who may have one already.
    #[arg(long, requires = "table")]
    pub(crate) again: bool,
    /// Write the links with their QR codes into this HTML file, for printing.
    #[arg(long, value_name = "FILE")]
    pub(crate) cards: Option<PathBuf>,
    /// Write the names, phone numbers and links into this table (.xlsx or .csv), for sending.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: Option<PathBuf>,
    /// The region whose volunteers a caller looks after.
    #[arg(long, value_name = "NAME", requires = "role", conflicts_with = "table")]
    pub(crate) region: Option<String>,
}
