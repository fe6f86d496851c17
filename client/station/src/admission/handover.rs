//! Hands a further desk's day over to desk 1 in a file, so that one closing report and one protocol cover the room.
//!
//! The file has the desk's visits and its undelivered identifications, which desk 1 then sends ahead of the closing
//! report. It is encrypted and authenticated with the secret of the start code. Reading it again changes nothing, so
//! an import that a power cut interrupted can be repeated.

use super::Admission;
use super::room::RoomError;
use crate::context::{DeskError, PATIENCE};
use crate::storage::{Admissions, Day, DeskFile, Handover, Visit, VisitState};
use ed25519_dalek::SigningKey;
use std::io;
use tamga_author::counting::{OpeningKey, encrypt_to};
use tamga_device::DeliveryStage;
use tamga_ledger::kinds::Kind;
use tamga_ledger::record::Scope;
use tamga_ledger::submission::Submission;
use tokio::time::timeout;

const HEADER: &[u8] = b"tamga desk file v1\n";

impl Admission {
    /// Stops a further desk for the rest of the day. Its last voter is assumed to have their ballot.
    pub(crate) async fn stop(&self) -> Result<(), DeskError> {
        let last_announced = self.last_announced.lock().await;
        self.update_last_visit(*last_announced, VisitState::Due, VisitState::Given)?;
        self.update_room(|room| room.is_stopped = true)
    }

    /// Returns the key of the desks' files, and associated data that only the room's desks know.
    fn file_key(&self) -> (OpeningKey, [u8; 32]) {
        let material =
            format!("{} {} {}", self.context.builder().election(), self.context.unit(), self.context.room().secret);
        let key = SigningKey::from_bytes(&blake3::derive_key("tamga 2026 desk file key v1", material.as_bytes()));
        (OpeningKey::from_record_key(&key), blake3::derive_key("tamga 2026 desk file proof v1", material.as_bytes()))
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
            submissions.extend(self.context.device().submission(&waiting.record)?.map(|one| one.to_bytes().into()));
        }
        let Day { visits, conflicts, identified_offline, unanswered, .. } = self.context.day();
        let unanswered = unanswered.unwrap_or_default();
        let file =
            DeskFile { desk: self.context.number(), visits, conflicts, identified_offline, unanswered, submissions };
        let plain = minicbor::to_vec(&file).map_err(io::Error::other)?;
        let (key, proof) = self.file_key();
        let ciphertext = encrypt_to(key.public(), &plain, &proof, self.context.entropy()).map_err(io::Error::other)?;
        Ok(Some([HEADER, &ciphertext].concat()))
    }

    fn open_desk_file(&self, bytes: &[u8]) -> Option<(DeskFile, Vec<Submission>)> {
        let (key, proof) = self.file_key();
        let file: DeskFile = minicbor::decode(&key.decrypt(bytes.strip_prefix(HEADER)?, &proof).ok()?).ok()?;
        let is_identification = |submission: &Submission| {
            let record = submission.signed.parse();
            record.is_ok_and(|record| {
                record.kind == Kind::Identification as u16 && record.scope == Scope::Unit(self.context.unit())
            })
        };
        let submissions =
            file.submissions.iter().map(|bytes| Submission::from_bytes(bytes).ok().filter(is_identification));
        let submissions = submissions.collect::<Option<Vec<_>>>()?;
        (2..=self.context.room().desks).contains(&file.desk).then_some((file, submissions))
    }

    /// Reads a stopped desk's file at desk 1, which serves that desk's voters from then on.
    pub(crate) async fn read_desk_file(&self, bytes: &[u8]) -> Result<(), RoomError> {
        let (file, submissions) = self.open_desk_file(bytes).ok_or(RoomError::FileInvalid)?;
        let desk = file.desk;
        // The journal comes first, so that it knows the visit of every verdict that arrives.
        self.store.update(|day| day.merge(file)).map_err(DeskError::from)?;
        for submission in &submissions {
            self.context.device().keep(submission).map_err(DeskError::from)?;
        }
        Ok(self.take_over(desk, Handover::WithFile).await?)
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
    fn merge(&mut self, file: DeskFile) {
        let is_admitted = |visit: &Visit| matches!(visit.progress(), VisitState::Due | VisitState::Given);
        let mut has_news = false;
        for (voter, visit) in file.visits {
            // A visitor may have been turned away at one desk and admitted at the other.
            if self.visits.get(&voter).is_some_and(|known| is_admitted(known) || !is_admitted(&visit)) {
                continue;
            }
            if let Some(elsewhere) = self.elsewhere.as_mut().filter(|_| !visit.leaves.is_empty()) {
                let counted = &mut elsewhere.admitted[usize::from(visit.remote)];
                *counted = counted.saturating_sub(1);
            }
            self.visits.insert(voter, visit);
            has_news = true;
        }
        if has_news {
            self.conflicts.extend(file.conflicts);
            self.identified_offline = self.identified_offline.saturating_add(file.identified_offline);
            self.unanswered.get_or_insert_default().extend(file.unanswered);
        }
    }
}
