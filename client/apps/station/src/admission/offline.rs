//! Admits the station's own voters from its offline voter list: while the members have declared the desk offline, and
//! when the registry denies a voter who is on that list.
//!
//! The ledger flags each offline identification beyond the election's allowance. The desk stops there until the members
//! sign that they want to continue, which is filed as an incident.

use super::identify::answer_from_visit;
use super::{Admission, DeskAnswer, is_attested};
use crate::context::DeskError;
use crate::storage::{CaseKind, CaseStatement, Visit, VisitState};
use tamga_author::registry::{PersonalNumber, RollEntry};
use tamga_ledger::ids::{RollLeaf, Tag};
use tamga_ledger::kinds::{Code, IdentificationMethod};
use tamga_ledger::sign::Signer;
use tamga_ledger::verdict::Refusal;
use tamga_platform::entropy::random_bytes;

/// How many more voters a desk may identify offline.
#[derive(Debug, Clone, Copy)]
pub(crate) struct OfflineAllowance {
    pub(crate) total: u32,
    pub(crate) left: u32,
    /// Whether the members have signed to continue once nothing is left.
    pub(crate) may_exceed: bool,
}

impl OfflineAllowance {
    const fn admits_another(self) -> bool {
        self.left > 0 || self.may_exceed
    }
}

impl Admission {
    pub(crate) fn offline_allowance(&self) -> OfflineAllowance {
        // The ledger has one allowance for the unit, so each desk gets an equal share.
        let room = self.context.room();
        let is_served = |desk: &u32| *desk == self.context.number() || room.stopped.contains_key(desk);
        let shares = (1..=room.desks).filter(is_served).count().max(1) as u64;
        let total = (u64::from(self.context.election().offline_identifications_max) * shares
            / u64::from(room.desks.max(1))) as u32;
        let used_before = self.context.spare().unread_offline.unwrap_or(0);
        let left = total.saturating_sub(used_before).saturating_sub(self.context.journal().day().identified_offline);
        // The decision holds even if the ledger rejects its case: voters must not depend on that.
        let may_exceed =
            self.context.annex().content().cases.iter().any(|case| case.statement.kind == CaseKind::OfflineAllowance);
        OfflineAllowance { total, left, may_exceed: may_exceed || room.may_exceed }
    }

    /// Files the members' decision to continue beyond the offline allowance. `author` is the first of the members in
    /// `names`, because a case has only one signer.
    pub(crate) async fn exceed_allowance(&self, author: &dyn Signer, names: &[String]) -> Result<(), DeskError> {
        let statement = CaseStatement {
            kind: CaseKind::OfflineAllowance,
            person: names.join(", "),
            text: String::new(),
            member: names.first().cloned().unwrap_or_default(),
            voter: None,
            salt: random_bytes(self.context.entropy()),
        };
        self.context.file_case(author, statement).await.map(drop)
    }

    /// Returns the visits of the station's own voters whom the registry denied, although the ledger has them on the
    /// roll or could not be asked.
    pub(crate) fn unconfirmed_visits(&self) -> Vec<Visit> {
        let voters = self.context.annex().content().unconfirmed.clone().unwrap_or_default();
        voters.iter().filter_map(|voter| self.visit(voter)).filter(|visit| !visit.is_off_the_roll()).collect()
    }

    /// Identifies a voter while the desk is declared offline. Only the station's own voters can be admitted.
    pub(super) fn answer_offline(
        &self,
        number: &PersonalNumber,
        method: Code<IdentificationMethod>,
    ) -> Result<(DeskAnswer, Option<RollLeaf>), DeskError> {
        // Verdicts may have arrived since the connection failed.
        self.context.apply_pending_verdicts()?;
        let Some(voter_list) = self.voter_list() else { return Ok((DeskAnswer::NoPack, None)) };
        let Some(tag) = voter_list.find(number) else { return Ok((DeskAnswer::OnlyOwn, None)) };
        Ok((self.admit_without_verdict(number, tag, method)?, Some(tag.roll_leaf())))
    }

    /// Lets the ledger decide about one of the station's own voters whom the registry denies. Returns `None` if the
    /// ledger agrees that the voter is not on this station's roll.
    ///
    /// The record is an offline identification, but the voter waits for its verdict, and gets no ballot if they have
    /// been admitted elsewhere. Only if no verdict arrives does the list alone decide, as it does offline.
    pub(super) async fn answer_against_registry(
        &self,
        number: &PersonalNumber,
        tag: Tag,
        method: Code<IdentificationMethod>,
    ) -> Result<Option<DeskAnswer>, DeskError> {
        let voter = tag.roll_leaf();
        let allowance = self.offline_allowance();
        let answer = match self.answer_known_voter(&voter).await? {
            Some(answer) => answer,
            None if self.visit(&voter).is_some_and(|visit| visit.is_off_the_roll()) => return Ok(None),
            None if !allowance.admits_another() => DeskAnswer::OfflineLimit(allowance.total),
            None => self.submit_unconfirmed(number, tag, method).await?,
        };
        match answer {
            DeskAnswer::NoAnswer => self.admit_without_verdict(number, tag, method).map(Some),
            DeskAnswer::Refused(Refusal::NotOnRoll) => Ok(None),
            answer => Ok(Some(answer)),
        }
    }

    async fn submit_unconfirmed(
        &self,
        number: &PersonalNumber,
        tag: Tag,
        method: Code<IdentificationMethod>,
    ) -> Result<DeskAnswer, DeskError> {
        let voter = tag.roll_leaf();
        self.store.note_unconfirmed(voter)?;
        let entry = RollEntry { tag, home_station: self.context.unit().station };
        let submission = self.store_identification(number, entry, None, method)?;
        let answer = self.submit_identification(&voter, &submission).await?;
        if matches!(answer, DeskAnswer::Refused(_) | DeskAnswer::NotTaken(_)) {
            // The ledger counts only accepted identifications against the allowance.
            self.store.update(|day| day.identified_offline = day.identified_offline.saturating_sub(1))?;
        }
        Ok(answer)
    }

    fn admit_without_verdict(
        &self,
        number: &PersonalNumber,
        tag: Tag,
        method: Code<IdentificationMethod>,
    ) -> Result<DeskAnswer, DeskError> {
        let voter = tag.roll_leaf();
        // If the connection or the power failed after a record was stored but before the journal had its outcome, reuse
        // that record. A second one would count the voter twice. Look for it first, since its verdict may arrive now.
        let stored = self.find_unjudged(&voter)?;
        if let Some(answer) = self.visit(&voter).as_ref().and_then(answer_from_roll_or_visit) {
            return Ok(answer);
        }
        let allowance = self.offline_allowance();
        let submission = match stored {
            Some(stored) => stored,
            None if !allowance.admits_another() => return Ok(DeskAnswer::OfflineLimit(allowance.total)),
            None => self.store_identification(
                number,
                RollEntry { tag, home_station: self.context.unit().station },
                None,
                method,
            )?,
        };
        let constituency = self.context.definition().shown_constituency(self.context.unit().station);
        let mut answer = DeskAnswer::Ballot { constituency, remote: false };
        self.store.update(|day| {
            let Some(visit) = day.visits.get_mut(&voter) else { return };
            // The verdict may have arrived in the background after all.
            if let Some(known) = answer_from_roll_or_visit(visit).filter(|known| !known.is_ballot()) {
                answer = known;
                return;
            }
            if visit.progress() != VisitState::Due {
                visit.progress = Visit::WITHOUT_BALLOT;
            }
            if is_attested(&submission) {
                day.unanswered.get_or_insert_default().push(submission.signed.id());
            }
        })?;
        Ok(answer)
    }
}

/// Returns what the journal knows about a voter, including that the ledger has removed them from the roll.
fn answer_from_roll_or_visit(visit: &Visit) -> Option<DeskAnswer> {
    if visit.is_off_the_roll() { Some(DeskAnswer::NotListed) } else { answer_from_visit(visit) }
}
