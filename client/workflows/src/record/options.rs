//! Options of `tamga record`.

use crate::holders::options::HoldersDraftOptions;
use crate::prepare::key_options::KeyDraftOptions;
use crate::record::day_options::{DayCommonOptions, DayRecord, SeedOptions};
use crate::record::governance_options::{DecisionCommonOptions, DecisionKind, PolicyOptions};
use crate::record::legal_options::{ActCommonOptions, ActKind, CaseDraftOptions};
use crate::record::signing_options::{MergeOptions, SignOptions, SubmitOptions};
use std::path::PathBuf;

#[derive(Debug)]
pub enum RecordRequest {
    Draft(Box<DraftRequest>),
    Show { file: PathBuf },
    Sign(SignOptions),
    Merge(MergeOptions),
    Submit(SubmitOptions),
    Seed(SeedOptions),
    Policy(PolicyOptions),
}

#[derive(Debug)]
pub enum DraftRequest {
    Day(DraftOfKind<DayCommonOptions, DayRecord>),
    Act(DraftOfKind<ActCommonOptions, ActKind>),
    Case(CaseDraftOptions),
    Keys(KeyDraftOptions),
    Holders(HoldersDraftOptions),
    Governance(DraftOfKind<DecisionCommonOptions, DecisionKind>),
}

/// A kind of record with its own options, and the options that its family shares.
#[derive(Debug)]
pub struct DraftOfKind<C, K> {
    pub common: C,
    pub what: K,
}
