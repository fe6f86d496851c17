//! Arguments of `tamga enrolment`.

use clap::{Args, Subcommand};
use std::net::SocketAddr;
use std::path::PathBuf;
use tamga_workflows::support::options::{NodeOptions, PassphraseOptions, SourceOptions};
use tamga_workflows::support::table_options::TableOptions;

#[derive(Debug, Args)]
pub(crate) struct EnrolmentArgs {
    #[command(subcommand)]
    pub(crate) command: EnrolmentCommand,
}

#[derive(Debug, Subcommand)]
pub(crate) enum EnrolmentCommand {
    /// Receive the stations' enrolment requests and heartbeats.
    Serve(Box<EnrolmentServeArgs>),
    /// Write an access file for a commission's or an organisation's console. It replaces that party's earlier one.
    Access(EnrolmentAccessArgs),
    /// Import a table of appointed members, with their stations, names, roles and phone numbers.
    Import(EnrolmentImportArgs),
    /// Write the stations' enrolment sheets as a web page for printing.
    Sheets(EnrolmentSheetsArgs),
    /// Show how many stations are enrolled, and when each last made contact.
    Status(AccessFileArgs),
    /// Register the keys on signed key forms. This needs all signers' keys on this machine; otherwise use the console.
    Approve(Box<EnrolmentApproveArgs>),
    /// Submit the request file of a station that has no connection.
    Request(EnrolmentRequestArgs),
    /// Write the answer file for a station that has no connection.
    Answer(EnrolmentAnswerArgs),
    /// Pause enrolment while a correction is being founded, because it would not carry new keys over.
    Pause(EnrolmentPauseArgs),
}

#[derive(Debug, Args)]
pub(crate) struct EnrolmentServeArgs {
    #[command(flatten)]
    pub(crate) place: SourceOptions,
    /// The service's folder, which holds its TLS key, the table of members and the requests. Created if missing.
    #[arg(long, value_name = "DIR")]
    pub(crate) folder: PathBuf,
    /// For a correction, a second round or a repeat election: the folder of the earlier ledger's service. Its table of
    /// members is kept, and its stations join without new sheets.
    #[arg(long = "first-round", value_name = "DIR")]
    pub(crate) succeeds: Option<PathBuf>,
    /// The address to listen on.
    #[arg(long, value_name = "ADDRESS:PORT", default_value = "127.0.0.1:0")]
    pub(crate) listen: SocketAddr,
    /// The address at which stations reach the service. It is printed on their sheets. Default: the one it listens on.
    #[arg(long, value_name = "HOST:PORT")]
    pub(crate) address: Option<String>,
    /// The registry's address and signed key, as tamga registry serve prints them for this service. Repeat it for each
    /// instance.
    #[arg(long, value_name = "HOST:PORT#KEY#SIGNATURE")]
    pub(crate) registry: Vec<String>,
    #[command(flatten)]
    pub(crate) nodes: NodeOptions,
    /// Another node or mirror to read as well. May be repeated.
    #[arg(long, value_name = "LEDGER")]
    pub(crate) follow: Vec<String>,
    /// https://host of the public site, for the link on the printed protocol. Browsers must accept its certificate.
    #[arg(long, value_name = "URL")]
    pub(crate) site: Option<String>,
    /// A loopback address for /healthz, /readyz and /metrics.
    #[arg(long, value_name = "ADDRESS:PORT")]
    pub(crate) admin: Option<SocketAddr>,
}

#[derive(Debug, Args)]
pub(crate) struct EnrolmentAccessArgs {
    /// The service's folder.
    #[arg(long, value_name = "DIR")]
    pub(crate) folder: PathBuf,
    /// Limit the file to this territory's stations. Without this or --organisation, it is the central commission's.
    #[arg(long, value_name = "N", conflicts_with = "organisation")]
    pub(crate) territory: Option<u32>,
    /// Issue the file to this organisation. It can then exchange drafts, and sees no codes or phone numbers.
    #[arg(long, value_name = "NAME")]
    pub(crate) organisation: Option<String>,
    /// The file to write.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct EnrolmentPauseArgs {
    /// The service's folder.
    #[arg(long, value_name = "DIR")]
    pub(crate) folder: PathBuf,
    /// End the pause, because the correction was given up.
    #[arg(long)]
    pub(crate) resume: bool,
}

#[derive(Debug, Args)]
pub(crate) struct AccessFileArgs {
    /// The commission's access file for the enrolment service.
    #[arg(long, value_name = "FILE")]
    pub(crate) access: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct EnrolmentImportArgs {
    /// The table, as a CSV file or a workbook. It replaces the members of the stations that it names.
    #[arg(value_name = "TABLE")]
    pub(crate) table: PathBuf,
    #[command(flatten)]
    pub(crate) reading: TableOptions,
    #[command(flatten)]
    pub(crate) service: AccessFileArgs,
}

#[derive(Debug, Args)]
pub(crate) struct EnrolmentSheetsArgs {
    #[command(flatten)]
    pub(crate) service: AccessFileArgs,
    /// Write only this station's sheet. Default: all stations that have not used their code.
    #[arg(long, value_name = "N|CODE")]
    pub(crate) station: Option<String>,
    /// Give the station a new code, and cancel the old one.
    #[arg(long, requires = "station")]
    pub(crate) reissue: bool,
    /// The file to write.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct EnrolmentApproveArgs {
    #[command(flatten)]
    pub(crate) place: SourceOptions,
    #[command(flatten)]
    pub(crate) service: AccessFileArgs,
    /// A text file with the form codes that were typed from the signed paper forms, one on each line.
    #[arg(long, value_name = "FILE")]
    pub(crate) forms: PathBuf,
    /// A signer's record.key. Give the commission's or the territorial commission's first, then another organisation's.
    #[arg(long = "key", value_name = "FILE", required = true)]
    pub(crate) keys: Vec<PathBuf>,
    #[command(flatten)]
    pub(crate) passphrase: PassphraseOptions,
    #[command(flatten)]
    pub(crate) nodes: NodeOptions,
}

#[derive(Debug, Args)]
pub(crate) struct EnrolmentRequestArgs {
    /// The request file that the station saved.
    #[arg(value_name = "FILE")]
    pub(crate) file: PathBuf,
    #[command(flatten)]
    pub(crate) service: AccessFileArgs,
}

#[derive(Debug, Args)]
pub(crate) struct EnrolmentAnswerArgs {
    #[command(flatten)]
    pub(crate) service: AccessFileArgs,
    /// The station's code or number.
    #[arg(long, value_name = "N|CODE")]
    pub(crate) station: String,
    /// The file to write.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: PathBuf,
}
