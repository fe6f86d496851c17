//! Files complaints, incidents, dissenting opinions and disputed admissions.
//!
//! The ledger holds no free text. A case's record contains the digest of a document, which stays encrypted on this
//! machine and is printed for the commission. The document has a random salt, so nobody can confirm a guessed name.

use super::{DeskError, UnitContext};
use crate::storage::{CaseStatement, FiledCase};
use tamga_ledger::ids::{Digest, Maybe};
use tamga_ledger::kinds::{Case, CaseState};
use tamga_ledger::sign::Signer;
use tamga_platform::calendar::iso_utc;

impl UnitContext {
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
            let mut annex = self.storage.annex();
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
            format!("unit: {}", self.unit().format_numbers()),
            format!("kind: {}", kind.name()),
            format!("time: {}", iso_utc(at_ms)),
            format!("from: {person}"),
            format!("filed by: {member}"),
            format!("salt: {}", hex::encode(salt)),
        ];
        format!("{}\n\n{text}\n", lines.join("\n"))
    }
}
