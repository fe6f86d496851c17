//! Starts a second round with the keys that this computer used in the first, so that nobody has to approve them again.
//!
//! The second round's definition lists the keys that carry over, and its genesis digest covers that list. The computer
//! still introduces itself to the new enrolment service, to get the servers' addresses and any later revocations. The
//! new settings are saved only once the service has answered, so after a refusal the members can still create new keys.

use super::app::App;
use super::folder::{Folder, Member, MemberKey, Settings, SettingsFile};
use super::session::Session;
use tamga_enrolment::{EnrolmentError, Poll, Progress, ServiceConnection, SignedMessage};
use tamga_ledger::ids::PublicKey;

/// The previous election's keys on this computer that the current election carries over.
pub(super) struct CarryOver {
    folder: Folder,
    file: SettingsFile,
    /// Each member's carried key, in the order of the previous election's members. `None` if it is not carried over.
    pub(super) keys: Vec<Option<MemberKey>>,
}

impl CarryOver {
    /// Returns `None` unless the election of `session` carries over this computer's key and a quorum of members' keys.
    pub(super) fn find(app: &App, session: &Session) -> Option<Self> {
        let carried = session.election.as_ref()?.definition.carried_keys()?;
        let folder = app.previous_folder()?;
        let file = folder.read_settings().ok()??;
        let is_carried = |key: &PublicKey| carried.keys.binary_search_by_key(key, |carried| carried.key).is_ok();
        // A pending key may have been registered after this computer last heard from the service.
        let carried_key = |member: &Member| {
            member
                .pending
                .iter()
                .chain(&member.current)
                .find(|key| file.settings.desk.is_some() || is_carried(&key.public.key))
                .cloned()
        };
        let keys: Vec<_> = file.settings.members.iter().map(carried_key).collect();
        let is_usable = file.settings.unit == session.settings.unit
            && is_carried(&file.settings.device)
            && (file.settings.desk.is_some() || keys.iter().flatten().count() >= session.quorum());
        is_usable.then_some(Self { folder, file, keys })
    }

    /// Decrypts the computer's key with one member's passphrase, and copies the members' encrypted key files. Returns
    /// an unsaved session in which those keys are pending.
    fn unlock(self, fresh: &Session, member: usize, passphrase: &str) -> Result<Session, EnrolmentError> {
        let key = self.keys.get(member).and_then(Option::as_ref).ok_or(EnrolmentError::PassphraseWrong)?;
        let device = self.folder.unlock(&self.file, key, passphrase)?;
        for key in self.keys.iter().flatten() {
            fresh.folder.copy_member_key(&self.folder, &key.public.key)?;
        }
        let previous = self.file.settings;
        let members = previous.members.iter().zip(self.keys);
        let members = members.map(|(member, pending)| Member { pending, ..Member::new(member.seat().clone()) });
        let settings = Settings {
            device: previous.device,
            desk: previous.desk,
            members: members.collect(),
            revision: 1,
            ..fresh.settings.clone()
        };
        Session::new(fresh.folder.clone(), settings, device)
    }
}

impl App {
    /// Completes the enrolment with the previous election's keys. `member` is the index of the member who has typed
    /// `passphrase`. Does nothing if there are no such keys, or if the members have chosen to create new ones.
    pub(super) async fn carry_keys_over(&self, member: usize, passphrase: &str) -> Result<(), EnrolmentError> {
        let Some(fresh) = self.session().filter(|session| !session.is_confirmed) else { return Ok(()) };
        let Some(carry_over) = CarryOver::find(self, &fresh) else { return Ok(()) };
        let mut carried = carry_over.unlock(&fresh, member, passphrase)?;
        let Settings { unit, election, revision, .. } = carried.settings;
        let service = ServiceConnection::with_code(&carried.settings.service, &carried.settings.code)?;
        service.enrol(carried.signed_request()).await?;
        let poll =
            Poll { unit, revision, heartbeat: None, wants_answer: true, wants_election: false, known_answer: None };
        let progress = service.poll(SignedMessage::new(&poll, &election, &carried.device)).await?;
        let Progress::Registered(Some(answer)) = progress else { return Err(EnrolmentError::AnswerInvalid) };
        self.change(|session| {
            // Another tab may have continued, or started again, while the service was answering.
            if !session.is_confirmed && session.settings == fresh.settings {
                carried.apply_answer(*answer)?;
                *session = carried;
            }
            Ok(())
        })
    }
}
