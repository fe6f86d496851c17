//! Files complaints, incidents, dissenting opinions and disputed admissions.
//!
//! The ledger holds no free text. A case's record contains the digest of a document, which stays encrypted on this
//! machine and is printed for the commission. The document has a random salt, so nobody can confirm a guessed name.

use crate::annex::TrackedRecord;
use crate::{Desk, DeskError};
use minicbor::{Decode, Encode};
use tamga_ledger::ids::{Digest, KeyId, Maybe, RollLeaf};
use tamga_ledger::kinds::{Case, CaseState};
use tamga_ledger::sign::Signer;
use tamga_platform::calendar::iso_utc;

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
}

impl CaseKind {
    /// Returns the identifier for this kind of case, as used in HTML forms and in the case's text document.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Complaint => "complaint",
            Self::Incident => "incident",
            Self::Dissent => "dissent",
            Self::DisputedAdmission => "disputed-admission",
        }
    }

    /// Returns the value of [`Case::category`]. A member's dissenting opinion is filed as an incident, because the
    /// ledger has no category for dissent.
    const fn category(self) -> u8 {
        match self {
            Self::Complaint => 1,
            Self::Incident | Self::Dissent => 2,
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
    fn covers(&self, statement: &CaseStatement) -> bool {
        self.statement.salt == statement.salt || statement.voter.is_some_and(|voter| self.disputes(&voter))
    }

    /// Whether this case disputes the voter's admission, and has not been rejected.
    pub(crate) fn disputes(&self, voter: &RollLeaf) -> bool {
        self.statement.voter.as_ref() == Some(voter) && self.record.rejection.is_none()
    }
}

impl Desk {
    /// Returns the cases filed on this machine, oldest first.
    pub(crate) fn cases(&self) -> Vec<FiledCase> {
        self.annex().content().cases.clone()
    }

    /// Signs and sends a case, unless it has been filed already. Returns its index in [`cases`](Self::cases).
    pub(crate) async fn file_case(&self, member: &dyn Signer, statement: CaseStatement) -> Result<usize, DeskError> {
        let at_ms = self.node_time_ms();
        // The ledger only accepts a target that it knows, so name the admission only if it is certain to be there.
        let visit = statement.voter.and_then(|voter| self.day().visits.remove(&voter));
        let admission = visit.filter(|visit| visit.records.len() == 1 && !visit.leaves.is_empty());
        let document = self.write_document(&statement, at_ms);
        let body = Case {
            category: statement.kind.category(),
            state: CaseState::Filed as u8,
            opened_by: Maybe(None),
            deadline_ms: 0,
            target: Maybe(admission.and_then(|visit| visit.records.first().copied())),
            act: Maybe(None),
            document: Digest(*blake3::hash(document.as_bytes()).as_bytes()),
        };
        let record = self.sign_tracked(&[member], &body)?;
        let case = FiledCase { statement, at_ms, author: member.public_key().id(), document, record: record.clone() };
        let index = {
            let mut annex = self.annex();
            let cases = &annex.content().cases;
            if let Some(earlier) = cases.iter().position(|earlier| earlier.covers(&case.statement)) {
                return Ok(earlier);
            }
            let index = cases.len();
            annex.update(|annex| annex.cases.push(case))?;
            index
        };
        self.send_tracked(&record).await?;
        Ok(index)
    }

    fn write_document(&self, statement: &CaseStatement, at_ms: u64) -> String {
        let CaseStatement { kind, person, text, member, salt, .. } = statement;
        let lines = [
            format!("election: {}", self.builder().election()),
            format!("unit: {}", self.unit()),
            format!("kind: {}", kind.name()),
            format!("time: {}", iso_utc(at_ms)),
            format!("from: {person}"),
            format!("filed by: {member}"),
            format!("salt: {}", hex::encode(salt)),
        ];
        format!("{}\n\n{text}\n", lines.join("\n"))
    }
}
