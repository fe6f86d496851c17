//! Options for legal acts and cases.

use crate::record::signing_options::{DuplicateOptions, NumberingOptions};
use crate::support::options::{ScopeOptions, SourceOptions, one_of};
use clap::Args;
use clap::builder::TypedValueParser;
use std::path::PathBuf;
use tamga_author::author::{TimeError, TypedTime};
use tamga_author::drafting::{ActRequest, parse_act_number};
use tamga_ledger::ids::Digest;
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{CaseState, Issuer};

/// Parses a time. It also accepts 0, which the ledger uses for "no time" and scripts may pass on.
fn parse_time_or_zero(text: &str) -> Result<TypedTime, TimeError> {
    if text == "0" { Ok(TypedTime::At(0)) } else { text.parse() }
}

/// The options that all legal acts share.
#[derive(Debug, Args)]
pub struct ActCommonOptions {
    #[command(flatten)]
    pub place: SourceOptions,
    /// A signing organisation; the first is the author. Either the commission signs alone (the default), or a quorum
    /// under the trust policy signs.
    #[arg(long, value_name = "ORGANISATION")]
    pub by: Vec<String>,
    #[command(flatten)]
    pub numbering: NumberingOptions,
    #[command(flatten)]
    pub duplicates: DuplicateOptions,
    #[command(flatten)]
    pub about: ScopeOptions,
    /// The stations that one decision names. Each gets a record, and all are signed as one file.
    #[arg(long, value_name = "N|CODE,…", value_delimiter = ',', conflicts_with_all = ["station", "constituency"])]
    pub stations: Vec<String>,
    /// The act's number, as assigned by its issuer.
    #[arg(long, value_parser = parse_act_number)]
    pub number: String,
    /// The act's date, such as 2025-12-05.
    #[arg(long, value_parser = tamga_author::author::iso_date)]
    pub date: String,
    /// The body that issued the act.
    #[arg(long, value_parser = issuers())]
    pub issuer: Issuer,
    /// The number of the commission or court that issued the act, if there are several of its kind.
    #[arg(long, default_value_t = 0)]
    pub issuer_number: u32,
    /// The act's document: a PDF file, an image or a text. It is published when the record is submitted.
    #[arg(long, value_name = "FILE")]
    pub document: PathBuf,
    /// Encrypt the document to the signers and the commissions, because it contains personal data.
    #[arg(long)]
    pub encrypt: bool,
    /// The time at which the act takes effect, in Bishkek time: 20:45 (today) or 2026-12-18 20:45. Default: when it is
    /// recorded.
    #[arg(long, value_name = "TIME", value_parser = parse_time_or_zero)]
    pub effective: Option<TypedTime>,
    /// Mark the act as final, with no further appeal.
    #[arg(long = "final")]
    pub final_act: bool,
    /// Output file for the draft.
    #[arg(long, value_name = "FILE")]
    pub out: PathBuf,
}

impl ActCommonOptions {
    /// Describes the decision whose document has this root.
    pub(crate) fn to_request(&self, document: Digest) -> ActRequest {
        ActRequest {
            number: self.number.clone(),
            date: self.date.clone(),
            issuer: self.issuer,
            issuer_number: Some(self.issuer_number),
            effective: self.effective,
            is_final: self.final_act,
            document,
        }
    }
}

fn issuers() -> impl TypedValueParser<Value = Issuer> {
    one_of([
        ("candidate", Issuer::Candidate),
        ("precinct", Issuer::Precinct),
        ("constituency", Issuer::Constituency),
        ("central", Issuer::Central),
        ("court", Issuer::Court),
        ("appeal", Issuer::Appeal),
        ("supreme", Issuer::Supreme),
    ])
}

#[derive(Debug, Args)]
pub struct CaseDraftOptions {
    #[command(flatten)]
    pub place: SourceOptions,
    /// The party that opens or decides the case: an organisation's name, a member's or observer's name (if NAME.request
    /// is in the current folder) or a public key.
    #[arg(long, value_name = "NAME|KEY")]
    pub by: String,
    #[command(flatten)]
    pub numbering: NumberingOptions,
    #[command(flatten)]
    pub duplicates: DuplicateOptions,
    #[command(flatten)]
    pub about: ScopeOptions,
    /// The kind of case. Default: that of --opened-by, or else a complaint.
    #[arg(long, value_parser = case_categories())]
    pub category: Option<u8>,
    /// The step of the complaint or incident case that this record reports.
    #[arg(long, value_parser = case_states())]
    pub state: CaseState,
    /// Id of the record that opened the case; omit it when filing.
    #[arg(long, value_name = "RECORD")]
    pub opened_by: Option<RecordId>,
    /// The deadline for a decision, in Bishkek time, such as 2026-12-18 20:45.
    #[arg(long, value_name = "TIME", value_parser = parse_time_or_zero)]
    pub deadline: Option<TypedTime>,
    /// Id of the record that the case concerns.
    #[arg(long, value_name = "RECORD")]
    pub target: Option<RecordId>,
    /// Id of the act that decides the case.
    #[arg(long, value_name = "RECORD")]
    pub act: Option<RecordId>,
    /// A PDF file, an image or a text. It is encrypted to the parties, unless you give --publish.
    #[arg(long, value_name = "FILE")]
    pub document: PathBuf,
    /// Publish the document of a decision, because it has no personal data.
    #[arg(long, conflicts_with = "encrypt")]
    pub publish: bool,
    /// Encrypt the document, which is the default.
    #[arg(long)]
    pub encrypt: bool,
    /// Output file for the draft.
    #[arg(long, value_name = "FILE")]
    pub out: PathBuf,
}

fn case_categories() -> impl TypedValueParser<Value = u8> {
    one_of([("complaint", 1), ("incident", 2), ("disputed-identification", 3)])
}

fn case_states() -> impl TypedValueParser<Value = CaseState> {
    one_of([
        ("filed", CaseState::Filed),
        ("examined", CaseState::Examined),
        ("granted", CaseState::Granted),
        ("dismissed", CaseState::Dismissed),
        ("withdrawn", CaseState::Withdrawn),
        ("appealed", CaseState::Appealed),
    ])
}
