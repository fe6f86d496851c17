//! Complaints, incidents, dissenting opinions and disputed admissions, as the annex stores them.

use super::tracked::TrackedRecord;
use minicbor::{Decode, Encode};
use tamga_ledger::ids::{KeyId, RollLeaf};

/// The subject of a case.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
#[cbor(index_only)]
pub(crate) enum CaseKind {
    #[n(0)]
    Complaint,
    #[n(1)]
    Incident,
    /// A member disagrees with the protocol.
    #[n(2)]
    Dissent,
    /// A voter who is recorded as admitted denies having voted.
    #[n(3)]
    DisputedAdmission,
    /// The members have decided to identify more voters offline than the election allows without a flag.
    #[n(4)]
    OfflineAllowance,
}

impl CaseKind {
    /// Returns the identifier for this kind of case, as used in HTML forms and in the case's text document.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Complaint => "complaint",
            Self::Incident => "incident",
            Self::Dissent => "dissent",
            Self::DisputedAdmission => "disputed-admission",
            Self::OfflineAllowance => "offline-allowance",
        }
    }

    /// Returns the category in a Case record. A member's dissenting opinion is filed as an incident, because the
    /// ledger has no category for dissent.
    pub(crate) const fn category(self) -> u8 {
        match self {
            Self::Complaint => 1,
            Self::Incident | Self::Dissent | Self::OfflineAllowance => 2,
            Self::DisputedAdmission => 3,
        }
    }
}

/// The details of a case (such as a complaint), as entered at the station.
#[derive(Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub(crate) struct CaseStatement {
    #[n(0)]
    pub(crate) kind: CaseKind,
    /// The name of the person who brings the case.
    #[n(1)]
    pub(crate) person: String,
    #[n(2)]
    pub(crate) text: String,
    /// The name of the member who files the case.
    #[n(3)]
    pub(crate) member: String,
    /// The voter whose admission is disputed.
    #[n(4)]
    pub(crate) voter: Option<RollLeaf>,
    /// The salt for the case's document. The salt is chosen when the form is shown, so it also serves to detect a
    /// resubmitted form.
    #[n(5)]
    pub(crate) salt: [u8; 16],
}

/// A case that a member has signed on this machine.
#[derive(Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub(crate) struct FiledCase {
    #[n(0)]
    pub(crate) statement: CaseStatement,
    /// When the case was filed, in milliseconds since the Unix epoch.
    #[n(1)]
    pub(crate) at_ms: u64,
    /// The key of the member who filed the case.
    #[n(2)]
    pub(crate) author: KeyId,
    /// The text of the case's document. The ledger record contains its digest.
    #[n(3)]
    pub(crate) document: String,
    #[n(4)]
    pub(crate) record: TrackedRecord,
}

impl FiledCase {
    /// Whether filing `statement` would duplicate this case.
    pub(crate) fn covers(&self, statement: &CaseStatement) -> bool {
        let is_allowance = [self.statement.kind, statement.kind] == [CaseKind::OfflineAllowance; 2];
        is_allowance
            || self.statement.salt == statement.salt
            || statement.voter.is_some_and(|voter| self.disputes(&voter))
    }

    /// Whether this case disputes the voter's admission, and has not been rejected.
    pub(crate) fn disputes(&self, voter: &RollLeaf) -> bool {
        self.statement.voter.as_ref() == Some(voter) && self.record.rejection.is_none()
    }
}
