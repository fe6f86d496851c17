//! Moves the computer to the correction that has replaced its ledger. Unless the polls have opened, nobody has to do
//! anything.
//!
//! ```text
//! service or answer file ─► link verified ─► desk stops ─► correction verified ─► keys carried ─► new desk
//!                  nodes ─────────┘
//! ```
//!
//! The link is verified from the digest that the computer already has, so no service can lead it to another ledger.
//!
//! | a crash after | leaves |
//! |---|---|
//! | the link is saved | the old ledger, on which the desk no longer opens the polls |
//! | the correction's settings are saved | the same; the next attempt finds those settings, and uses them |
//! | `current-election` is replaced | the correction; `leftovers` delivers the old ledger's records |

use super::app::App;
use super::carry_over::{CarryOver, ask_about_successor, introduce};
use super::error::SetupError;
use super::folder::Member;
use super::session::{Invitation, Session};
use std::num::NonZeroU32;
use std::sync::Arc;
use tamga_enrolment::{
    CORRECTION_PATH, CarriedAnswer, CorrectionChain, ElectionData, EnrolmentError, NEXT_ROUND_PATH, NextSheet,
    Rejection, VerifiedElection,
};
use tamga_ledger::ids::ElectionId;

/// How far the computer has come in leaving a replaced ledger.
#[derive(Clone, Default)]
pub(super) enum Handover {
    /// The ledger is not replaced, or the correction's service is not ready.
    #[default]
    Waiting,
    /// The correction is verified, and the station's sheet for it is still missing.
    Found(Arc<(ElectionData, VerifiedElection)>),
    /// The correction does not have this computer's unit.
    Abolished,
    /// The computer can move, but waits for its members: the polls have opened, or they need new keys.
    Offered(Arc<Destination>),
}

/// The computer's place in the correction.
pub(super) struct Destination {
    number: NonZeroU32,
    /// The session with which it starts there. It has new keys unless it [is sent](Session::is_sent).
    pub(super) session: Session,
    voter_list: Option<Vec<u8>>,
}

impl App {
    pub(super) fn corrected_by(&self) -> Option<ElectionId> {
        self.session()?.settings.corrected_by
    }

    /// Stops the desk, and remembers the correction. The caller must have verified its link.
    fn note_correction(&self, successor: ElectionId) -> Result<(), EnrolmentError> {
        let saved = self.change(|session| session.update(|settings| settings.corrected_by = Some(successor)));
        // The desk stops even if the disk is full.
        if let Some(pages) = self.desk() {
            pages.desk().context().mark_corrected();
        }
        saved
    }

    /// Asks the nodes whether the ledger is replaced, because the enrolment service does not answer.
    pub(super) async fn ask_nodes_about_correction(&self) {
        if let Some(pages) = self.desk()
            && let Ok(Some(successor)) = pages.desk().context().read_correction().await
        {
            let _ = self.note_correction(successor);
        }
    }

    /// Takes the next steps towards the correction, with the help of the enrolment services.
    pub(super) async fn follow_correction(self: &Arc<Self>) -> Result<(), SetupError> {
        let _moving = self.moving.lock().await;
        let Some(Session { settings, device, election, .. }) = self.session() else { return Ok(()) };
        if matches!(self.handover(), Handover::Waiting) {
            let chain = ask_about_successor(&settings, &device, CORRECTION_PATH, election.is_none()).await?;
            self.verify_chain(&chain)?;
        }
        let Handover::Found(correction) = self.handover() else { return Ok(()) };
        let sheet: Option<NextSheet> = ask_about_successor(&settings, &device, NEXT_ROUND_PATH, false).await?;
        let Some(sheet) = sheet else { return Ok(()) };
        let Some((number, fresh, mut carried)) = self.prepare_sessions(&correction.0, sheet)? else { return Ok(()) };
        if let Some(session) = carried.as_mut().filter(|session| session.settings.registration.is_none()) {
            match introduce(session).await {
                Ok(answer) => session.apply_answer(answer)?,
                // The computer was switched off during several corrections, and follows the next one from there.
                Err(EnrolmentError::Rejected(Rejection::Replaced)) => {}
                Err(EnrolmentError::Rejected(Rejection::ComputerRevoked | Rejection::NoQuorum { .. })) => {
                    carried = None
                }
                Err(error) => return Err(error.into()),
            }
        }
        self.move_or_offer(Destination { number, session: carried.unwrap_or(fresh), voter_list: None }).await
    }

    /// Does the same with an answer file, which leads straight to the latest correction.
    pub(super) async fn follow_correction_in_file(
        self: &Arc<Self>,
        chain: &CorrectionChain,
        section: CarriedAnswer,
    ) -> Result<(), SetupError> {
        let _moving = self.moving.lock().await;
        self.verify_chain(chain)?;
        let (Handover::Found(correction), Some(sheet)) = (self.handover(), section.next_sheet) else { return Ok(()) };
        let Some((number, fresh, mut carried)) = self.prepare_sessions(&correction.0, sheet)? else { return Ok(()) };
        if let Some(session) = &mut carried {
            session.apply_answer(section.answer)?;
        }
        let voter_list = section.voter_list.filter(|_| carried.is_some()).map(|list| list.0);
        self.move_or_offer(Destination { number, session: carried.unwrap_or(fresh), voter_list }).await
    }

    fn verify_chain(&self, chain: &CorrectionChain) -> Result<(), EnrolmentError> {
        let Some(session) = self.session() else { return Ok(()) };
        let followed = chain.follow(&session.settings.election, session.election.as_deref())?;
        self.note_correction(followed.successor)?;
        self.set_handover(match followed.latest {
            Some(latest) if latest.1.definition.has_unit(session.settings.unit) => Handover::Found(Arc::new(latest)),
            Some(_) => Handover::Abolished,
            None => Handover::Waiting,
        });
        Ok(())
    }

    /// Returns the correction's number on this computer, a session for it with new keys, and one with the carried keys
    /// if they suffice. Returns `None` if the computer is locked.
    fn prepare_sessions(
        &self,
        correction: &ElectionData,
        (service, code): NextSheet,
    ) -> Result<Option<(NonZeroU32, Session, Option<Session>)>, EnrolmentError> {
        let Some(earlier) = self.session() else { return Ok(None) };
        if !code.names_election(&correction.id) {
            return Err(EnrolmentError::AnswerInvalid);
        }
        let (number, folder) = self.find_later_election(&correction.id)?;
        folder.write_election(correction)?;
        let sheet = Invitation { unit: earlier.settings.unit, service, code };
        let mut fresh = Session::from_digest(folder.clone(), sheet, correction.id)?;
        fresh.settings.members = earlier.settings.members.iter().map(|one| Member::new(one.seat().clone())).collect();
        fresh.settings.desk = earlier.settings.desk;
        let carried = match folder.read_settings()? {
            // The members may have replaced keys there since, so those settings are never overwritten.
            Some(saved) if saved.is_authentic(&earlier.device) => {
                Some(Session::new(folder, saved.settings, earlier.device)?)
            }
            Some(_) => None,
            None => CarryOver::new(earlier.folder, earlier.settings, &fresh)
                .map(|carry_over| carry_over.into_session(&fresh, earlier.device))
                .transpose()?,
        };
        Ok(Some((number, fresh, carried)))
    }

    async fn move_or_offer(self: &Arc<Self>, destination: Destination) -> Result<(), SetupError> {
        // Only the desk knows whether the polls have opened. One that cannot be opened has no day to interrupt.
        let _ = self.open_desk().await;
        let has_begun = self.desk().is_some_and(|pages| pages.desk().day().has_begun());
        if has_begun || !destination.session.is_sent() {
            self.set_handover(Handover::Offered(Arc::new(destination)));
            return Ok(());
        }
        self.move_to(&destination).await
    }

    /// Returns whether moving would strand records. New keys cannot open the old desk to deliver them later.
    pub(super) fn would_strand_records(&self, destination: &Destination) -> bool {
        !destination.session.is_sent() && self.desk().is_some_and(|pages| pages.desk().not_sent() > 0)
    }

    /// Moves to the correction that has been offered to the members.
    pub(super) async fn accept_correction(self: &Arc<Self>) -> Result<(), SetupError> {
        let _moving = self.moving.lock().await;
        match self.handover() {
            Handover::Offered(destination) if !self.would_strand_records(&destination) => {
                self.move_to(&destination).await
            }
            _ => Ok(()),
        }
    }

    async fn move_to(self: &Arc<Self>, destination: &Destination) -> Result<(), SetupError> {
        let Destination { number, session, voter_list } = destination;
        let is_saved = session.folder.read_settings()?.is_some();
        if session.is_sent() && !is_saved {
            session.folder.write_settings(&session.settings, &session.device)?;
        }
        let next = self.open_other(*number)?;
        // Members who have already created new keys for the correction unlock those instead.
        if session.is_sent() || !is_saved {
            next.unlock_with(session.clone());
        }
        if let Some(list) = voter_list {
            next.install_voter_list(list)?;
        }
        Ok(self.hand_over_to(next).await?)
    }
}
