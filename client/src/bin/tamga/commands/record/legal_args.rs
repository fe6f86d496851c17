//! Arguments for legal acts and cases.

use super::signing_args::{DuplicateArgs, MergeArgs, NumberingArgs, SignArgs, SubmitArgs};
use crate::support::args::{ScopeArgs, SourceArgs};
use clap::{Args, Subcommand, ValueEnum};
use std::path::PathBuf;
use tamga_client::author::{TimeError, TypedTime};
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::ACT_NUMBER_BYTES_MAX;

#[derive(Debug, Subcommand)]
pub(crate) enum ActCommand {
    /// Write an act that waits for signatures.
    Draft(Box<ActDraftArgs>),
    /// Read an act and sign it with one organisation's record key. Needs no network.
    Sign(SignArgs),
    /// Put the signatures of all signers together.
    Merge(MergeArgs),
    /// Submit the signed act and wait for the verdict.
    Submit(SubmitArgs),
}

#[derive(Debug, Subcommand)]
pub(crate) enum CaseCommand {
    /// Write a step of a case that waits for its signature.
    Draft(Box<CaseDraftArgs>),
    /// Read a step and sign it. Needs no network.
    Sign(SignArgs),
    /// Put the signature to it.
    Merge(MergeArgs),
    /// Submit the signed step and wait for the verdict.
    Submit(SubmitArgs),
}

/// Parses a time. It also accepts 0, which the ledger uses for "no time" and scripts may pass on.
fn parse_time_or_zero(text: &str) -> Result<TypedTime, TimeError> {
    if text == "0" { Ok(TypedTime::At(0)) } else { text.parse() }
}

#[derive(Debug, Args)]
pub(crate) struct ActDraftArgs {
    #[command(flatten)]
    pub(crate) common: ActCommonArgs,
    #[command(subcommand)]
    pub(crate) effect: ActKind,
}

/// The options that all legal acts share.
#[derive(Debug, Args)]
pub(crate) struct ActCommonArgs {
    #[command(flatten)]
    pub(crate) place: SourceArgs,
    /// An organisation that will sign; the first is the author. The commission alone, as without this option, or enough for the
    /// trust policy's quorum.
    #[arg(long, value_name = "ORGANISATION")]
    pub(crate) by: Vec<String>,
    #[command(flatten)]
    pub(crate) numbering: NumberingArgs,
    #[command(flatten)]
    pub(crate) duplicates: DuplicateArgs,
    #[command(flatten)]
    pub(crate) about: ScopeArgs,
    /// The act's number as its issuer gave it.
    #[arg(long, value_parser = parse_act_number)]
    pub(crate) number: String,
    /// The act's date, 2025-12-05.
    #[arg(long, value_parser = tamga_client::author::iso_date)]
    pub(crate) date: String,
    /// Who issued it.
    #[arg(long, value_enum)]
    pub(crate) issuer: IssuerName,
    /// Which one, where there are several.
    #[arg(long, default_value_t = 0)]
    pub(crate) issuer_number: u32,
    /// The act's document; its BLAKE3 digest is recorded.
    #[arg(long, value_name = "FILE")]
    pub(crate) document: PathBuf,
    /// From when on: 20:45 today, or 2026-12-18 20:45; by the clock of Bishkek. Without it from its own entry on.
    #[arg(long, value_name = "TIME", alias = "effective-ms", value_parser = parse_time_or_zero)]
    pub(crate) effective: Option<TypedTime>,
    /// No appeal is possible any more.
    #[arg(long = "final")]
    pub(crate) final_act: bool,
    /// Where to write the draft.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: PathBuf,
}

/// An act's number that the ledger would reject without naming the field.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("act_number")]
#[error("an act's number has at most {ACT_NUMBER_BYTES_MAX} bytes of letters, digits, spaces and the signs - / . №")]
struct ActNumberError;

fn parse_act_number(text: &str) -> Result<String, ActNumberError> {
    let is_allowed = |letter: char| {
        letter.is_ascii_alphanumeric() || " -/.№".contains(letter) || ('\u{400}'..='\u{4ff}').contains(&letter)
    };
    let is_valid = (1..=ACT_NUMBER_BYTES_MAX).contains(&text.len()) && text.chars().all(is_allowed);
    is_valid.then(|| text.to_owned()).ok_or(ActNumberError)
}

#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum IssuerName {
    Candidate,
    Precinct,
    Constituency,
    Central,
    Court,
    Appeal,
    Supreme,
}

impl From<IssuerName> for tamga_ledger::kinds::Issuer {
    fn from(name: IssuerName) -> Self {
        match name {
            IssuerName::Candidate => Self::Candidate,
            IssuerName::Precinct => Self::Precinct,
            IssuerName::Constituency => Self::Constituency,
            IssuerName::Central => Self::Central,
            IssuerName::Court => Self::Court,
            IssuerName::Appeal => Self::Appeal,
            IssuerName::Supreme => Self::Supreme,
        }
    }
}

#[derive(Debug, Subcommand)]
pub(crate) enum ActKind {
    /// The vote in the constituency, at the station or in the unit is void.
    Annul,
    /// An earlier act has no effect any more.
    Cancel {
        /// Id of its record.
        act: RecordId,
    },
    /// An earlier act has no effect until this one is cancelled.
    Suspend {
        /// Id of its record.
        act: RecordId,
    },
    /// A candidate is struck out: votes for them do not count.
    Strike {
        /// Ballot position.
        position: u32,
    },
    /// A candidate withdraws, or gives the seat back.
    Withdraw {
        /// Ballot position.
        position: u32,
    },
    /// The papers of the station or unit are to be counted again.
    Recount,
    /// A lot was drawn between candidates with equally many votes.
    Lot {
        /// Ballot positions in the order drawn.
        #[arg(required = true, num_args = 2..)]
        order: Vec<u32>,
    },
    /// Voting at the station or unit goes on for longer.
    Extend {
        /// Until when: 20:45 on the station's day of voting, or 2026-12-18 20:45; by the clock of Bishkek.
        #[arg(value_name = "TIME")]
        until: TypedTime,
    },
    /// These candidates are declared elected.
    Elect {
        /// Ballot positions.
        #[arg(required = true, num_args = 1..)]
        positions: Vec<u32>,
    },
    /// A vacant seat goes to another candidate.
    Succeed {
        /// Ballot position of who held it.
        vacated: u32,
        /// Ballot position of who gets it.
        successor: u32,
    },
    /// A unit may have more ballots than the voters it admitted would explain. Two organisations sign (rules version
    /// 4).
    RaiseCapacity {
        /// The constituency that the ballots belong to.
        #[arg(long = "for", value_name = "CONSTITUENCY")]
        for_constituency: u32,
        /// The number of ballots that the unit may have for it.
        #[arg(long, value_name = "N")]
        ballots: u32,
    },
}

#[derive(Debug, Args)]
pub(crate) struct CaseDraftArgs {
    #[command(flatten)]
    pub(crate) place: SourceArgs,
    /// Who opens or decides it: an organisation's name, a member's or an observer's (the file NAME.request is here), or a
    /// public key.
    #[arg(long, value_name = "NAME|KEY")]
    pub(crate) by: String,
    #[command(flatten)]
    pub(crate) numbering: NumberingArgs,
    #[command(flatten)]
    pub(crate) duplicates: DuplicateArgs,
    #[command(flatten)]
    pub(crate) about: ScopeArgs,
    /// What kind of case.
    #[arg(long, value_enum, default_value = "complaint")]
    pub(crate) category: CaseCategory,
    /// The step.
    #[arg(long, value_enum)]
    pub(crate) state: CaseStep,
    /// Id of the record that opened the case; not for filing.
    #[arg(long, value_name = "RECORD")]
    pub(crate) opened_by: Option<RecordId>,
    /// By when it has to be decided: 2026-12-18 20:45, by the clock of Bishkek.
    #[arg(long, value_name = "TIME", alias = "deadline-ms", value_parser = parse_time_or_zero)]
    pub(crate) deadline: Option<TypedTime>,
    /// Id of the record it is about.
    #[arg(long, value_name = "RECORD")]
    pub(crate) target: Option<RecordId>,
    /// Id of the act that decides it.
    #[arg(long, value_name = "RECORD")]
    pub(crate) act: Option<RecordId>,
    /// The document or photograph; its BLAKE3 digest is recorded.
    #[arg(long, value_name = "FILE")]
    pub(crate) document: PathBuf,
    /// Where to write the draft.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: PathBuf,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum CaseCategory {
    Complaint,
    Incident,
    DisputedIdentification,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum CaseStep {
    Filed,
    Examined,
    Granted,
    Dismissed,
    Withdrawn,
    Appealed,
}
