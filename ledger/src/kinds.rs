//! The body type of each record kind (FORMAT.md §5), and the types of their fields. The rules are in [`crate::rules`].
//! [`Content`] is the way from a record to its body.
//!
//! The types that a verifier needs are defined in the `tamga-proof` crate: [`Kind`], [`Body`], [`Title`], the genesis
//! record ([`Election`]) and decisions about the cluster ([`Governance`]).

pub use crate::rules::Content;
pub use crate::rules::acts::{ACT_NUMBER_BYTES_MAX, ACTS_MAX, ActEffect, Issuer, LegalAct};
pub use crate::rules::admissions::{AdmissionRow, AdmissionTable};
pub use crate::rules::ballots::{BallotBatch, Basis, Cell, TotalOpening};
pub use crate::rules::cases::{Case, CaseState};
pub use crate::rules::claims::{ClaimedBody, OutcomeClaim};
pub use crate::rules::content::{FromContent, GrantedKey};
pub use crate::rules::countersigns::{COUNTERSIGNS_MAX, Countersign, CountersignFinding};
pub use crate::rules::custody::{CHECKS, CHECKS_ALL, Custody, CustodyEvent, EquipmentKind};
pub use crate::rules::definition::{
    Candidate, Constituency, DefinitionPart, Form, FormLine, MajorityRule, PartKind, Relation, SeatRule, Sex, Station,
    StationKind, Term,
};
pub use crate::rules::embargo::{NOTICES_MAX, ProtocolNotice};
pub use crate::rules::identification::{
    Attestation, AttestedVoter, Connection, Identification, IdentificationMethod, IdentificationSecret,
    IdentificationVoid, VoidedBallot, VoterMode,
};
pub use crate::rules::keys::{
    CarriedRevocation, DELEGATED_KEYS_MAX, DELEGATED_UNITS_MAX, DelegatedGrant, Delegation, GRANTS_MAX, HolderClass,
    KeyGrant, KeyRegistration, KeyReplacement, KeyRevocation, MEMBER_REPLACEMENTS_MAX, ReplacementKey, territory_scope,
};
pub use crate::rules::paper_audit::{
    AUDIT_DICE, AUDIT_DRAWS_MAX, AUDIT_PLANS_MAX, AUDIT_STAKE_PPM, AuditCount, AuditMethod, AuditPlan, AuditSeed,
    BallotCondition, BettingPlan, PileCount, RISK_LIMIT_PPM_MAX,
};
pub use crate::rules::parallel::{OfficialCounts, OfficialFigures};
pub use crate::rules::phases::{
    ClosureReason, CommissionRole, Counters, MEMBER_ROLES, MemberRole, Phase, StationPhase, UnitClosure,
};
pub use crate::rules::protocols::{
    CELL_BALLOTS_MAX, EXPLANATION_MAX, HAND_PROTOCOLS_MAX, LineValue, Protocol, ProtocolBasis,
};
pub use crate::rules::publication::remote_totals::RemoteTotal;
pub use crate::rules::publication::scans::ProtocolScan;
pub use crate::rules::recounts::OrderedRecount;
pub use crate::rules::refusals::{REFUSAL_CODE_BYTES_MAX, REFUSAL_ROWS_MAX, RefusalCount, RefusalSummary};
pub use crate::rules::remote::{CellProof, Holder, Holders, Release, ReleaseItem, ReleaseStep, ShareComplaint};
pub use crate::rules::rolls::{
    AmendmentBasis, ROLL_AMENDMENT_LEAVES_MAX, ROLL_CHUNK_LEAVES_MAX, RollAmendment, RollChunk,
};
pub use crate::rules::seals::{Seal, Stage, VotingSeal};
pub use crate::rules::statements::ENDORSEMENT_TOPIC;
pub use crate::rules::statements::{STATEMENT_TEXT_BYTES_MAX, Statement, Topic};
pub use crate::rules::summary::{SUMMARY_SOURCES_MAX, SummaryTable, TerritorialTable};
pub use crate::rules::takedowns::Takedown;
pub use crate::rules::unit_setup::{Setup, UnitSetup};
pub use tamga_proof::code::Code;
pub use tamga_proof::genesis::{Decree, Election, NodeKeys, OfficialHour, Organisation};
pub use tamga_proof::governance::{Governance, NodeRole, RemovalReason, RotationReason};
pub use tamga_proof::record::{Body, CONFIDENTIAL_BYTES_MAX, ConfidentialClass, Kind, Title};
