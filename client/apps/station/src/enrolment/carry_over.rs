//! Starts a correction, a second round or a repeat election with the keys that this computer used in the earlier
//! ledger, so that nobody has to approve them again.
//!
//! The successor's definition lists the keys that carry over, and its genesis digest covers that list. The computer
//! still introduces itself to the new enrolment service, to get the servers' addresses and any later revocations. The
//! new settings are saved only once the service has answered, so after a refusal the members can still create new keys.

use super::app::App;
use super::folder::{Folder, Member, MemberKey, Settings, SettingsFile};
use super::session::Session;
use ed25519_dalek::SigningKey;
use serde::de::DeserializeOwned;
use tamga_enrolment::{
    Answer, Credentials, EnrolmentError, Poll, Progress, Rejection, ServiceConnection, SignedMessage, to_json,
};
use tamga_ledger::ids::PublicKey;

/// The keys of an earlier ledger on this computer that its successor carries over.
pub(super) struct CarryOver {
    folder: Folder,
    earlier: Settings,
    /// Each member's carried key, in the order of the earlier ledger's members. `None` if it is not carried over.
    pub(super) keys: Vec<Option<MemberKey>>,
}

impl CarryOver {
    /// Returns `None` unless the election of `fresh` carries over the computer's key and a quorum of members' keys
    /// that the `earlier` settings in `folder` name.
    pub(super) fn new(folder: Folder, earlier: Settings, fresh: &Session) -> Option<Self> {
        let carried = fresh.election.as_ref()?.definition.carried_keys()?;
        let is_carried = |key: &PublicKey| carried.keys.binary_search_by_key(key, |carried| carried.key).is_ok();
        // A pending key may have been registered after this computer last heard from the service.
        let carried_key = |member: &Member| {
            let mut own = member.pending.iter().chain(&member.current);
            own.find(|key| earlier.desk.is_some() || is_carried(&key.public.key)).cloned()
        };
        let keys: Vec<_> = earlier.members.iter().map(carried_key).collect();
        let is_usable = earlier.unit == fresh.settings.unit
            && is_carried(&earlier.device)
            && (earlier.desk.is_some() || keys.iter().flatten().count() >= fresh.quorum());
        is_usable.then_some(Self { folder, earlier, keys })
    }

    /// Like [`new`](Self::new), for the election that this computer served before, which is locked.
    pub(super) fn from_previous(app: &App, fresh: &Session) -> Option<(Self, SettingsFile)> {
        let folder = app.previous_folder()?;
        let file = folder.read_settings().ok()??;
        Some((Self::new(folder, file.settings.clone(), fresh)?, file))
    }

    /// Copies the members' encrypted key files. Returns an unsaved session in which those keys are pending.
    pub(super) fn into_session(self, fresh: &Session, device: SigningKey) -> Result<Session, EnrolmentError> {
        for key in self.keys.iter().flatten() {
            fresh.folder.copy_member_key(&self.folder, &key.public.key)?;
        }
        let members = self.earlier.members.iter().zip(self.keys);
        let members = members.map(|(member, pending)| Member { pending, ..Member::new(member.seat().clone()) });
        let settings = Settings {
            device: self.earlier.device,
            desk: self.earlier.desk,
            members: members.collect(),
            revision: 1,
            ..fresh.settings.clone()
        };
        Session::new(fresh.folder.clone(), settings, device)
    }
}

fn sign_poll(
    settings: &Settings,
    device: &SigningKey,
    wants_answer: bool,
    wants_election: bool,
) -> SignedMessage<Poll> {
    let Settings { unit, revision, .. } = *settings;
    let poll = Poll { unit, revision, heartbeat: None, wants_answer, wants_election, known_answer: None };
    SignedMessage::new(&poll, &settings.election, device)
}

/// Asks the earlier ledger's service about its successor. A computer that is not registered there shows its code.
pub(super) async fn ask_about_successor<R: DeserializeOwned>(
    settings: &Settings,
    device: &SigningKey,
    path: &str,
    wants_election: bool,
) -> Result<R, EnrolmentError> {
    let service = ServiceConnection::with_code(&settings.service, &settings.code)?;
    let computer = Credentials::Computer(sign_poll(settings, device, false, wants_election));
    match service.call(path, None, to_json(&computer)).await {
        Err(EnrolmentError::Rejected(Rejection::AccessDenied)) => {}
        answer => return answer,
    }
    service.call(path, None, to_json(&Credentials::from_sheet(settings.unit, &settings.code))).await
}

/// Shows the carried keys to the successor's service, and returns its answer.
pub(super) async fn introduce(carried: &Session) -> Result<Answer, EnrolmentError> {
    let service = ServiceConnection::with_code(&carried.settings.service, &carried.settings.code)?;
    service.enrol(carried.signed_request()).await?;
    match service.poll(sign_poll(&carried.settings, &carried.device, true, false)).await? {
        Progress::Registered(Some(answer)) => Ok(*answer),
        _ => Err(EnrolmentError::AnswerInvalid),
    }
}

impl App {
    /// Completes the enrolment with the previous election's keys. `member` is the index of the member who has typed
    /// `passphrase`. Does nothing if there are no such keys, or if the members have chosen to create new ones.
    pub(super) async fn carry_keys_over(&self, member: usize, passphrase: &str) -> Result<(), EnrolmentError> {
        let Some(fresh) = self.session().filter(|session| !session.is_confirmed) else { return Ok(()) };
        let Some((carry_over, file)) = CarryOver::from_previous(self, &fresh) else { return Ok(()) };
        let key = carry_over.keys.get(member).and_then(Option::as_ref).ok_or(EnrolmentError::PassphraseWrong)?;
        let device = carry_over.folder.unlock(&file, key, passphrase)?;
        let mut carried = carry_over.into_session(&fresh, device)?;
        let answer = introduce(&carried).await?;
        self.change(|session| {
            // Another tab may have continued, or started again, while the service was answering.
            if !session.is_confirmed && session.settings == fresh.settings {
                carried.apply_answer(answer)?;
                *session = carried;
            }
            Ok(())
        })
    }
}
