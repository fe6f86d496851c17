//! Records that state an outcome (since rules version 6): the Results seal, declarations, successions and audit plans.
//!
//! The rules never ask whether the outcome is true. They only make sure that the record names a revision of the method,
//! and that its signers saw the protocols and acts now in force. Without the second check, a station could file a
//! correction just ahead of an honest statement, and so make its signers fail every audit.

use super::Content;
use super::acts::{ActEffect, LegalAct, RecordedAct, in_force};
use super::denial::{Denial, require};
use super::paper_audit::BettingPlan;
use super::protocols::ProtocolBasis;
use super::remote::ReleaseStep;
use super::seals::{Seal, Stage};
use crate::codec::{self, CodecError};
use crate::ids::{Digest, Maybe};
use crate::record::{Body, Kind, Record, Scope};
use crate::state::State;
use crate::verdict::RefusalKind;
use minicbor::{Decode, Encode};

/// The oldest revision that a record may name. Revision 1 has known faults, which a signer must not be able to choose.
const REVISION_MIN: u32 = 2;

/// How the outcome that a record states was computed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct OutcomeClaim {
    /// The revision of the method.
    #[n(0)]
    pub revision: u32,
    /// Identifies the protocols, totals and acts that were in force.
    #[n(1)]
    pub inputs: Digest,
    /// For an audit plan, the digest of the results. Empty for a seal or an act, whose own body states the outcome.
    #[n(2)]
    pub outcome: Maybe<Digest>,
}

/// A body that states an outcome, with its claim. It has the same kind as `B`, and a body version of its own.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct ClaimedBody<B> {
    /// The seal, act or plan.
    #[n(0)]
    pub body: B,
    /// How its outcome was computed.
    #[n(1)]
    pub claim: OutcomeClaim,
}

impl Body for ClaimedBody<LegalAct> {
    const KIND: Kind = Kind::LegalAct;
    const VERSION: u16 = 2;
}

impl Body for ClaimedBody<Seal> {
    const KIND: Kind = Kind::Seal;
    const VERSION: u16 = 3;
}

impl Body for ClaimedBody<BettingPlan> {
    const KIND: Kind = Kind::AuditPlan;
    const VERSION: u16 = 3;
}

const fn has_body<B: Body>(record: &Record) -> bool {
    record.kind == B::KIND as u16 && record.kind_version == B::VERSION
}

/// Decodes a [`ClaimedBody`] body. Returns `None` if the record has another kind or body version.
pub(super) fn read(record: &Record) -> Option<Result<(Content, OutcomeClaim), CodecError>> {
    let body = &record.body;
    Some(if has_body::<ClaimedBody<LegalAct>>(record) {
        ClaimedBody::<LegalAct>::from_bytes(body).map(|stated| (Content::LegalAct(stated.body), stated.claim))
    } else if has_body::<ClaimedBody<Seal>>(record) {
        ClaimedBody::<Seal>::from_bytes(body).map(|stated| (Content::Seal(stated.body), stated.claim))
    } else if has_body::<ClaimedBody<BettingPlan>>(record) {
        ClaimedBody::<BettingPlan>::from_bytes(body).map(|stated| (Content::BettingPlan(stated.body), stated.claim))
    } else {
        return None;
    })
}

impl OutcomeClaim {
    /// Returns the claim in a record, if it has one.
    #[must_use]
    pub fn from_record(record: &Record) -> Option<Self> {
        read(record)?.ok().map(|(_, claim)| claim)
    }

    /// Returns `record` with this claim in place of any other, or `None` if its body cannot have a claim.
    #[must_use]
    pub fn attach_to(self, record: &Record) -> Option<Record> {
        fn encode<B: Body>(body: &B) -> (u16, Vec<u8>) {
            (B::VERSION, body.to_bytes())
        }
        let (kind_version, body) = match Content::from_record(record).ok()? {
            Content::LegalAct(body) => encode(&ClaimedBody { body, claim: self }),
            Content::Seal(body) => encode(&ClaimedBody { body, claim: self }),
            Content::BettingPlan(body) => encode(&ClaimedBody { body, claim: self }),
            _ => return None,
        };
        Some(Record { kind_version, body, ..record.clone() })
    }
}

impl ActEffect {
    /// Returns whether the act says who holds a seat.
    #[must_use]
    pub const fn states_outcome(&self) -> bool {
        matches!(self, Self::Elect { .. } | Self::Succeed { .. })
    }
}

impl Content {
    /// Returns whether the record needs an [`OutcomeClaim`] under rules version 6.
    pub(crate) fn states_outcome(&self) -> bool {
        match self {
            Self::LegalAct(act) => act.effect.states_outcome(),
            Self::Seal(seal) => seal.stage == Stage::Results,
            Self::AuditPlan(_) | Self::BettingPlan(_) => true,
            _ => false,
        }
    }

    /// Returns whether accepting the record can change a count or a bound once voting is over. Acts are tracked
    /// separately, because they can also take effect by the passing of time.
    fn changes_figures(&self, is_protocols_only: bool) -> bool {
        use Kind::{CellProof, RemoteTotal, ShareComplaint, TotalOpening};
        match self {
            // A station can file any number of machine protocols, and must not be able to hold up a seal that way.
            Self::Protocol(protocol) => is_protocols_only || protocol.basis != ProtocolBasis::Machine,
            Self::Release(release) => release.step == ReleaseStep::Sum,
            Self::Seal(seal) => seal.stage == Stage::Voting,
            Self::VotingSeal(_) => true,
            _ => matches!(self.kind(), TotalOpening | RemoteTotal | CellProof | ShareComplaint),
        }
    }
}

impl State {
    /// Notes that a record has just been accepted at `leaf`.
    pub(crate) fn track_outcome_inputs(&mut self, content: &Content, leaf: u64) {
        if content.changes_figures(self.definition.is_protocols_only()) && self.has_rules_6() {
            self.totals.figures_leaf = leaf;
        }
    }

    /// Returns the value that [`OutcomeClaim::inputs`] must have at `time_ms`.
    ///
    /// Declarations are left out, so that many can be signed at once. They only affect an outcome by deciding which
    /// withdrawals came too late.
    #[must_use]
    pub fn outcome_inputs(&self, time_ms: u64) -> Digest {
        let declared = self.legal_at(time_ms).declared;
        let row = |act: &RecordedAct| match (&act.act.effect, act.scope) {
            (ActEffect::Elect { .. } | ActEffect::Cancel { .. } | ActEffect::Suspend { .. }, _) => None,
            (ActEffect::Withdraw { .. }, Scope::Constituency(number)) => {
                Some((act.leaf, u8::from(declared.get(&number).is_some_and(|(leaf, _)| *leaf < act.leaf))))
            }
            _ => Some((act.leaf, 0)),
        };
        let acts: Vec<(u64, u8)> = in_force(&self.proceedings.acts, time_ms).into_iter().filter_map(row).collect();
        let figures_leaf = self.totals.figures_leaf;
        Digest(blake3::derive_key("tamga 2027 outcome inputs v1", &codec::encode(&(figures_leaf, acts))))
    }

    /// Checks that the record has a claim exactly if it states an outcome, and that the claim is up to date.
    pub(crate) fn check_claim(&self, content: &Content, record: &Record, time_ms: u64) -> Result<(), Denial> {
        let Some(claim) = OutcomeClaim::from_record(record) else {
            let is_due = content.states_outcome() && self.has_rules_6();
            return if is_due { Err(RefusalKind::RevisionMissing.into()) } else { Ok(()) };
        };
        require(content.states_outcome(), "claim")?;
        require(claim.revision >= REVISION_MIN, "revision")?;
        require(claim.outcome.0.is_some() == matches!(content, Content::BettingPlan(_)), "outcome")?;
        if claim.inputs == self.outcome_inputs(time_ms) { Ok(()) } else { Err(RefusalKind::OutcomeOutdated.into()) }
    }
}
