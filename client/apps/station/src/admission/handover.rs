//! Hands a further desk's day over to desk 1 in a file, so that one closing report and one protocol cover the room.
//!
//! The file has the desk's visits and its undelivered identifications, which desk 1 then sends ahead of the closing
//! report. It is encrypted and authenticated with the secret of the start code. Reading it again changes nothing, so
//! an import that a power cut interrupted can be repeated.
//!
//! A computer that a spare has replaced hands over its day in the same way, with the secret that those two share.

use super::Admission;
use super::room::RoomError;
use crate::context::DeskError;
use crate::storage::{Admissions, Day, DeskFile, Handover, Visit, VisitState};
use tamga_device::{DeliveryStage, PATIENCE};
use tamga_ledger::kinds::{Content, Kind, Phase, StationPhase};
use tamga_ledger::record::Scope;
use tamga_ledger::submission::Submission;
use tokio::time::timeout;

const HEADER: &[u8] = b"tamga desk file v1\n";

impl Admission {
    /// Stops a further desk or a replaced computer. Its last voter is assumed to have their ballot.
    pub(crate) async fn stop(&self) -> Result<(), DeskError> {
        let last_announced = self.last_announced.lock().await;
        self.hand_out_last(*last_announced)?;
        self.update_room(|room| room.is_stopped = true)
    }

    /// Returns the file for desk 1, or `None` if this desk has not stopped.
    pub(crate) fn write_desk_file(&self) -> Result<Option<Vec<u8>>, DeskError> {
        if !self.context.room().is_stopped {
            return Ok(None);
        }
        self.update_room(|room| room.is_handed_over = true)?;
        // The spool is read first, so that a record that leaves it meanwhile has its verdict in the journal.
        let mut submissions = Vec::new();
        for waiting in self.context.waiting().iter().filter(|one| !matches!(one.stage, DeliveryStage::Refused { .. })) {
            let submission = self.context.device().submission(&waiting.record)?.filter(|one| self.is_carried(one));
            submissions.extend(submission.map(|one| one.to_bytes().into()));
        }
        let Day { visits, conflicts, identified_offline, unanswered, .. } = self.context.day();
        let unanswered = unanswered.unwrap_or_default();
        let is_partial = self.context.lacks_earlier_day().then_some(true);
        let desk = self.context.number();
        let file = DeskFile { desk, visits, conflicts, identified_offline, unanswered, submissions, is_partial };
        let link = self.context.spare().link.filter(|_| !self.context.is_further());
        let secret = link.map_or_else(|| self.context.room().secret.to_string(), hex::encode);
        Ok(Some(self.context.encrypt_transfer(HEADER, &secret, &file)?))
    }

    /// Whether a record belongs in a desk's file: an identification, or the report without which the ledger would flag
    /// offline ones.
    fn is_carried(&self, submission: &Submission) -> bool {
        let Ok(record) = submission.signed.parse() else { return false };
        let goes_offline =
            Content::decode_as::<StationPhase>(&record).is_ok_and(|report| report.phase == Phase::OfflineStart);
        record.scope == Scope::Unit(self.context.unit()) && (record.is_kind(Kind::Identification) || goes_offline)
    }

    /// Adds a file's voters to the journal, and its records to the spool. `is_counted` says whether the members counted
    /// those voters when this computer took over.
    fn import(&self, file: DeskFile, is_counted: bool) -> Result<(), RoomError> {
        let submissions =
            file.submissions.iter().map(|bytes| Submission::from_bytes(bytes).ok().filter(|one| self.is_carried(one)));
        let submissions = submissions.collect::<Option<Vec<_>>>().ok_or(RoomError::FileInvalid)?;
        // The journal comes first, so that it knows the visit of every verdict that arrives.
        self.store.update(|day| day.merge(file, is_counted)).map_err(DeskError::from)?;
        for submission in &submissions {
            self.context.device().keep(submission).map_err(DeskError::from)?;
        }
        Ok(())
    }

    /// Reads a stopped desk's file at desk 1, which serves that desk's voters from then on.
    pub(crate) async fn read_desk_file(&self, bytes: &[u8]) -> Result<(), RoomError> {
        let room = self.context.room();
        let file = self.context.decrypt_transfer::<DeskFile>(HEADER, &room.secret.to_string(), bytes);
        let file = file.filter(|file| (2..=room.desks).contains(&file.desk)).ok_or(RoomError::FileInvalid)?;
        let desk = file.desk;
        self.import(file, false)?;
        Ok(self.take_over(desk, Handover::WithFile).await?)
    }

    /// Reads the file of the computer that this one has replaced. Returns `false` if it is any other file.
    pub(crate) async fn read_earlier_day(&self, bytes: &[u8]) -> Result<bool, RoomError> {
        let Some(link) = self.context.spare().link else { return Ok(false) };
        let file = self.context.decrypt_transfer::<DeskFile>(HEADER, &hex::encode(link), bytes);
        let Some(file) = file.filter(|file| file.desk != self.context.number()) else { return Ok(false) };
        let desk = file.desk;
        // A partial file lacks desk 1's voters.
        let is_complete = file.is_partial.is_none() || self.context.number() == 1;
        self.import(file, true)?;
        self.take_over(desk, Handover::WithFile).await?;
        // The paper list may still have more voters, for example if that computer was restored from a backup.
        let [own, other] = self.context.day().before.unwrap_or_default();
        let is_explained = is_complete && own == 0 && other == 0;
        let unread = self.context.spare().unread_offline.filter(|_| !is_explained).map(|offline| offline.min(own));
        self.context.update_spare(|spare| spare.unread_offline = unread).map_err(DeskError::from)?;
        Ok(true)
    }

    /// Makes desk 1 serve the voters of a desk that has stopped.
    pub(crate) async fn take_over(&self, desk: u32, handover: Handover) -> Result<(), DeskError> {
        self.update_room(|room| {
            room.stopped.insert(desk, handover);
        })?;
        if handover == Handover::WithoutFile && !self.context.day().is_offline() {
            // Only the ledger can count that desk's voters. If no node answers, they are counted later.
            let _ = timeout(PATIENCE.deadline, self.context.catch_up()).await;
        }
        Ok(())
    }
}

impl Admissions {
    /// Adds another desk's voters to this journal. This is idempotent.
    fn merge(&mut self, mut file: DeskFile, is_counted: bool) {
        let is_admitted = |visit: &Visit| matches!(visit.progress(), VisitState::Due | VisitState::Given);
        let mut has_news = false;
        for (voter, mut visit) in file.visits {
            // A visitor may have been turned away at one desk and admitted at the other.
            if self.visits.get(&voter).is_some_and(|known| is_admitted(known) || !is_admitted(&visit)) {
                continue;
            }
            if let Some(elsewhere) = self.elsewhere.as_mut().filter(|_| !visit.leaves.is_empty()) {
                let counted = &mut elsewhere.admitted[usize::from(visit.remote)];
                *counted = counted.saturating_sub(1);
            }
            if let Some(before) = self.before.as_mut().filter(|_| is_counted && is_admitted(&visit)) {
                let counted = &mut before[usize::from(visit.remote)];
                *counted = counted.saturating_sub(1);
            }
            // The clerk was sent to the paper list for this voter, and has given any ballot that was due.
            if self.visits.get(&voter).is_some_and(Visit::was_on_failed_machine) {
                visit.progress = VisitState::Given as u8;
            }
            self.visits.insert(voter, visit);
            has_news = true;
        }
        if has_news {
            file.conflicts.retain(|conflict| !self.conflicts.contains(conflict));
            self.conflicts.extend(file.conflicts);
            self.identified_offline = self.identified_offline.saturating_add(file.identified_offline);
            self.unanswered.get_or_insert_default().extend(file.unanswered);
        }
    }
}
