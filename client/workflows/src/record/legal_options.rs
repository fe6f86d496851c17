//! Options for legal acts and cases.

use crate::record::signing_options::{DuplicateOptions, NumberingOptions};
use crate::support::options::{ScopeOptions, SourceOptions};
use std::path::PathBuf;
use tamga_author::author::TypedTime;
use tamga_author::drafting::ActRequest;
use tamga_ledger::ids::Digest;
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{CaseState, Issuer};

/// The options that all legal acts share.
#[derive(Debug)]
pub struct ActCommonOptions {
    pub place: SourceOptions,
    pub by: Vec<String>,
    pub numbering: NumberingOptions,
    pub duplicates: DuplicateOptions,
    pub about: ScopeOptions,
    pub number: String,
    pub date: String,
    pub issuer: Issuer,
    pub issuer_number: u32,
    pub document: PathBuf,
    pub encrypt: bool,
    pub effective: Option<TypedTime>,
    pub final_act: bool,
    pub out: PathBuf,
}

#[derive(Debug)]
pub enum ActKind {
    Annul,
    Cancel { act: RecordId },
    Suspend { act: RecordId },
    Strike { position: u32 },
    Withdraw { position: u32 },
    Recount,
    Lot { order: Vec<u32> },
    Extend { until: TypedTime },
    Elect { positions: Vec<u32> },
    Succeed { vacated: u32, successor: u32 },
    RaiseCapacity { for_constituency: u32, ballots: u32 },
    Confirm { protocol: Option<RecordId>, endorse: Option<RecordId>, disputed: bool },
    OpenSum,
    ConfirmAdmissions { admissions: u32 },
}

#[derive(Debug)]
pub struct CaseDraftOptions {
    pub place: SourceOptions,
    pub by: String,
    pub numbering: NumberingOptions,
    pub duplicates: DuplicateOptions,
    pub about: ScopeOptions,
    pub category: Option<u8>,
    pub state: CaseState,
    pub opened_by: Option<RecordId>,
    pub deadline: Option<TypedTime>,
    pub target: Option<RecordId>,
    pub act: Option<RecordId>,
    pub document: PathBuf,
    pub publish: bool,
    pub encrypt: bool,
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
