//! The one way from a record to its body.
//!
//! A kind can have several body versions, so a reader that decodes the bytes as one type misses the others. Clippy
//! therefore bans `Body::from_bytes` outside the rules.

use super::Content;
use crate::codec::CodecError;
use crate::ids::{KeyId, PublicKey};
use crate::kinds::{self, Code, HolderClass, KeyRevocation};
use crate::record::{Kind, Record, Scope};
use tamga_proof::genesis::RULES_VERSION;

impl Content {
    /// Decodes the public body of a record of any kind, body version and rules version.
    ///
    /// Match on the result without a wildcard, so that a new body fails to compile until it is handled.
    ///
    /// # Errors
    /// Fails if the kind or its body version is unknown, or if the body is malformed.
    pub fn from_record(record: &Record) -> Result<Self, CodecError> {
        let content = Kind::from_number(record.kind).and_then(|kind| super::read(kind, record, RULES_VERSION));
        content.unwrap_or_else(|| {
            Err(CodecError::Shape(format!("record kind {} has no body version {}", record.kind, record.kind_version)))
        })
    }

    /// Returns the `B` that a record states, whichever body version holds it. Other kinds are not decoded at all.
    ///
    /// # Errors
    /// Fails if the record states no `B`, or as [`from_record`](Self::from_record) does.
    pub fn decode_as<B: FromContent>(record: &Record) -> Result<B, CodecError> {
        let other_body = || CodecError::Shape(format!("the record has no body of the type {}", B::NAME));
        if !B::KINDS.iter().any(|kind| record.is_kind(*kind)) {
            return Err(other_body());
        }
        let content = Self::from_record(record)?;
        match B::from_content(content) {
            Ok(body) => Ok(body),
            Err(extended) => B::from_content(extended.into_base()).map_err(|_| other_body()),
        }
    }

    /// Returns the keys that a registration or a replacement grants. Delegated keys and holders' keys have no class of
    /// their own choosing, and are not among them.
    #[must_use]
    pub fn granted_keys(record: &Record) -> Vec<GrantedKey> {
        let registered = Self::decode_as::<kinds::KeyRegistration>(record).into_iter().flat_map(|body| body.grants);
        let registered =
            registered.map(|new| GrantedKey { key: new.key, class: new.class, scope: new.scope, replaces: None });
        let replaced = Self::decode_as::<kinds::KeyReplacement>(record).into_iter().flat_map(|body| body.keys);
        let replaced = replaced.map(|new| GrantedKey {
            key: new.key,
            class: new.class,
            scope: new.scope,
            replaces: Some(new.old),
        });
        registered.chain(replaced).collect()
    }

    /// Returns the keys that a record revokes, and the reason. That includes replaced keys, and revocations that were
    /// copied from the first round.
    #[must_use]
    pub fn revocation(record: &Record) -> Option<KeyRevocation> {
        let replaced = || Self::decode_as::<kinds::KeyReplacement>(record).ok().map(|body| body.revocation());
        Self::decode_as::<KeyRevocation>(record).ok().or_else(replaced)
    }

    /// Returns the keys of [`revocation`](Self::revocation).
    #[must_use]
    pub fn revoked_keys(record: &Record) -> Vec<KeyId> {
        Self::revocation(record).map(|revocation| revocation.keys).unwrap_or_default()
    }

    /// Reduces a body that extends another to the one that it extends.
    fn into_base(self) -> Self {
        match self {
            Self::CarriedRevocation(body) => Self::KeyRevocation(body.revocation),
            Self::VotingSeal(body) => Self::Seal(body.seal),
            Self::BettingPlan(body) => Self::AuditPlan(body.plan),
            Self::PileCount(body) => Self::AuditCount(body.count),
            Self::OfficialCounts(body) => Self::OfficialFigures(body.0),
            // These share a kind with another body, but state something else.
            Self::Delegation(_) | Self::OfficialFigures(_) | Self::TerritorialTable(_) => self,
            Self::Election(_)
            | Self::DefinitionPart(_)
            | Self::Key(_)
            | Self::KeyRevocation(_)
            | Self::RollChunk(_)
            | Self::RollAmendment(_)
            | Self::StationPhase(_)
            | Self::Identification(..)
            | Self::IdentificationVoid(_)
            | Self::BallotBatch(_)
            | Self::TotalOpening(_)
            | Self::Protocol(_)
            | Self::Countersign(_)
            | Self::SummaryTable(_)
            | Self::LegalAct(_)
            | Self::Case(_)
            | Self::Custody(_)
            | Self::Governance(_)
            | Self::Seal(_)
            | Self::RefusalSummary(_)
            | Self::UnitClosure(_)
            | Self::Statement(_)
            | Self::Holders(_)
            | Self::CellProof(..)
            | Self::ShareComplaint(_)
            | Self::Release(_)
            | Self::ProtocolNotice(_)
            | Self::UnitSetup(_)
            | Self::AuditPlan(_)
            | Self::AuditSeed(_)
            | Self::AdmissionTable(_)
            | Self::AuditCount(_)
            | Self::KeyReplacement(_)
            | Self::RemoteTotal(_)
            | Self::ProtocolScan(_)
            | Self::Takedown(_) => self,
        }
    }
}

/// A key that a record registers, or puts in place of another.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GrantedKey {
    /// The public key.
    pub key: PublicKey,
    /// The role of the key's owner.
    pub class: Code<HolderClass>,
    /// The place that the key covers.
    pub scope: Scope,
    /// The key that it replaces, if any.
    pub replaces: Option<KeyId>,
}

/// A body that [`Content::decode_as`] can return.
pub trait FromContent: Sized {
    /// The type's name, for error messages.
    const NAME: &str;
    /// The kinds of records that can state this body.
    const KINDS: &[Kind];

    /// Takes the body out of `content`.
    ///
    /// # Errors
    /// Returns `content` if it is another body.
    #[expect(clippy::result_large_err, reason = "the content is handed back, and boxing it would allocate")]
    fn from_content(content: Content) -> Result<Self, Content>;
}

macro_rules! impl_from_content {
    ($($name:ident: $($kind:ident)|+, $variant:ident $($unbox:ident)?;)+) => {$(
        impl FromContent for kinds::$name {
            const NAME: &str = stringify!($name);
            const KINDS: &[Kind] = &[$(Kind::$kind),+];

            fn from_content(content: Content) -> Result<Self, Content> {
                match content {
                    Content::$variant(body, ..) => Ok(impl_from_content!(@take body $($unbox)?)),
                    other => Err(other),
                }
            }
        }
    )+};
    (@take $body:ident) => { $body };
    (@take $body:ident boxed) => { *$body };
}

impl_from_content! {
    Election: Election, Election boxed;
    DefinitionPart: DefinitionPart, DefinitionPart;
    KeyRegistration: Key, Key;
    Delegation: Key, Delegation;
    KeyRevocation: KeyRevocation, KeyRevocation;
    KeyReplacement: KeyReplacement, KeyReplacement;
    RollChunk: RollChunk, RollChunk;
    RollAmendment: RollAmendment, RollAmendment;
    StationPhase: StationPhase, StationPhase;
    Identification: Identification, Identification;
    IdentificationVoid: IdentificationVoid, IdentificationVoid;
    BallotBatch: BallotBatch, BallotBatch;
    TotalOpening: TotalOpening, TotalOpening;
    Protocol: Protocol, Protocol;
    ProtocolScan: ProtocolScan, ProtocolScan;
    Countersign: Countersign, Countersign;
    OfficialFigures: Countersign | OfficialFigures, OfficialFigures;
    SummaryTable: SummaryTable, SummaryTable;
    TerritorialTable: SummaryTable, TerritorialTable;
    LegalAct: LegalAct, LegalAct;
    Case: Case, Case;
    Custody: Custody, Custody;
    Governance: Governance, Governance;
    Seal: Seal, Seal;
    RefusalSummary: RefusalSummary, RefusalSummary;
    Statement: Statement, Statement;
    Holders: Holders, Holders;
    CellProof: CellProof, CellProof boxed;
    ShareComplaint: ShareComplaint, ShareComplaint boxed;
    Release: Release, Release;
    UnitSetup: UnitSetup, UnitSetup;
    AuditPlan: AuditPlan, AuditPlan;
    BettingPlan: AuditPlan, BettingPlan;
    AuditSeed: AuditSeed, AuditSeed;
    AuditCount: AuditCount, AuditCount;
    PileCount: AuditCount, PileCount;
    Takedown: Takedown, Takedown;
}
