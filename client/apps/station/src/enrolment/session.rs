//! The steps of enrolment on an unlocked computer. Each step is saved before it takes effect.

use super::folder::{Folder, Member, Registration, Settings};
use crate::pages::seats::StationSeats;
use crate::{OfflineVoterList, StationCard, VoterListError, VoterListFile};
use ed25519_dalek::SigningKey;
use std::sync::Arc;
use tamga_enrolment::{
    Answer, EnrolmentCode, EnrolmentError, EnrolmentRequest, Rejection, Seat, SignedMessage, VerifiedElection, Welcome,
};
use tamga_keys::Passphrase;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::Code;
use tamga_ledger::record::UnitId;
use tamga_ledger::sign;
use tamga_registry::TlsIdentity;

/// The member quorum that a station's computer assumes until it learns the election's actual quorum.
const QUORUM_ASSUMED: usize = 2;

/// The unit, service address and enrolment code, as typed from the enrolment sheet.
#[derive(Clone)]
pub(super) struct Invitation {
    pub(super) unit: UnitId,
    pub(super) service: String,
    pub(super) code: EnrolmentCode,
}

/// The keys and settings of a station's computer, available once it has been unlocked.
#[derive(Clone)]
pub(super) struct Session {
    pub(super) folder: Folder,
    pub(super) device: SigningKey,
    pub(super) identity: Arc<TlsIdentity>,
    pub(super) settings: Settings,
    /// The verified election. An offline computer has `None` until it has read its answer file.
    pub(super) election: Option<Arc<VerifiedElection>>,
    /// Whether someone has compared the genesis digest with the one on the enrolment sheet.
    pub(super) is_confirmed: bool,
}

impl Session {
    /// Resumes an enrolment session from its saved settings.
    pub(super) fn new(folder: Folder, settings: Settings, device: SigningKey) -> Result<Self, EnrolmentError> {
        let identity = Arc::new(TlsIdentity::open(&*folder.disk, &folder.path)?);
        // The pages name a damaged file until the service has sent it again.
        let election = folder.read_election(&settings.election).ok().flatten().map(Arc::new);
        Ok(Self { folder, device, identity, settings, election, is_confirmed: true })
    }

    /// Starts enrolment, using the election data and the list of members that the service sent.
    pub(super) fn from_welcome(folder: Folder, sheet: Invitation, welcome: Welcome) -> Result<Self, EnrolmentError> {
        let id = welcome.election.id;
        if !sheet.code.names_election(&id) {
            return Err(EnrolmentError::AnswerInvalid);
        }
        welcome.election.verify(&id)?;
        folder.write_election(&welcome.election)?;
        let mut session = Self::from_digest(folder, sheet, id)?;
        session.settings.members = welcome.seats.into_iter().map(Member::new).collect();
        Ok(Self { is_confirmed: false, ..session })
    }

    /// Starts an offline enrolment, using a genesis digest that the user has typed in.
    pub(super) fn from_digest(folder: Folder, sheet: Invitation, election: ElectionId) -> Result<Self, EnrolmentError> {
        let Invitation { unit, service, code } = sheet;
        let key = folder.generate_key();
        let device = sign::public_key(&key);
        let settings = Settings {
            unit,
            election,
            service,
            code,
            device,
            members: Vec::new(),
            revision: 0,
            registration: None,
            desk: None,
            corrected_by: None,
        };
        Self::new(folder, settings, key)
    }

    /// Changes the settings and saves them. If saving fails, the settings stay unchanged.
    pub(super) fn update(&mut self, change: impl FnOnce(&mut Settings)) -> Result<(), EnrolmentError> {
        let mut settings = self.settings.clone();
        change(&mut settings);
        // Until a member has a key, nobody could decrypt the device key after a restart.
        if settings != self.settings && settings.members.iter().any(|member| member.newest_key().is_some()) {
            self.folder.write_settings(&settings, &self.device)?;
        }
        self.settings = settings;
        Ok(())
    }

    /// Like [`update`](Self::update), but for a change that must also be sent to the enrolment service.
    pub(super) fn revise(&mut self, change: impl FnOnce(&mut Settings)) -> Result<(), EnrolmentError> {
        self.update(|settings| {
            change(settings);
            settings.revision += u64::from(settings.revision > 0);
        })
    }

    pub(super) const fn is_sent(&self) -> bool {
        self.settings.revision > 0
    }

    pub(super) fn quorum(&self) -> usize {
        if self.settings.desk.is_some() {
            return 1;
        }
        self.election.as_ref().map_or(QUORUM_ASSUMED, |election| election.trust.election().member_quorum as usize)
    }

    /// Returns the station's seats, or `None` at a further desk or while the election is unknown.
    pub(super) fn seats(&self) -> Option<StationSeats> {
        let election = self.election.as_ref().filter(|_| self.settings.desk.is_none())?;
        Some(StationSeats::new(election.trust.election(), &election.definition, self.settings.unit.station))
    }

    /// Returns the number of members who have created a key, whether or not it is registered yet.
    pub(super) fn members_with_keys(&self) -> usize {
        self.settings.members.iter().filter_map(Member::newest_key).count()
    }

    pub(super) fn is_rehearsal(&self) -> bool {
        self.election.as_ref().is_some_and(|election| election.trust.election().real != Code::TRUE)
    }

    /// Returns the index of the next member who has to choose a passphrase.
    pub(super) fn next_member(&self) -> Option<usize> {
        self.settings.members.iter().position(|member| !member.is_absent && member.newest_key().is_none())
    }

    /// Creates a key for the member at `index`, or for an additional member if there is none at that index.
    pub(super) fn create_key(
        &mut self,
        index: usize,
        seat: Seat,
        passphrase: &Passphrase,
    ) -> Result<(), EnrolmentError> {
        let key = self.folder.create_member_key(seat.clone(), passphrase, &self.settings, &self.device)?;
        self.revise(|settings| match settings.members.get_mut(index) {
            Some(member) => member.pending = Some(key),
            None => settings.members.push(Member { pending: Some(key), ..Member::new(seat) }),
        })
    }

    /// Marks the enrolment request as ready, so that it can be sent to the service or saved as a file.
    pub(super) fn send(&mut self) -> Result<(), EnrolmentError> {
        if self.members_with_keys() < self.quorum() {
            return Err(Rejection::NoQuorum { quorum: self.quorum() as u32 }.into());
        }
        self.update(|settings| settings.revision = settings.revision.max(1))
    }

    pub(super) fn card(&self) -> StationCard {
        StationCard::for_desk(
            self.settings.unit,
            self.settings.desk.unwrap_or(1),
            &self.device,
            self.identity.spki_sha256(),
        )
    }

    pub(super) fn request(&self) -> EnrolmentRequest {
        let Settings { election, code, members, revision, .. } = &self.settings;
        let signers = members.iter().filter(|_| self.settings.desk.is_none());
        let members = signers.filter_map(Member::newest_key).map(|key| key.public.clone()).collect();
        EnrolmentRequest::new(election, code, &self.device, self.card(), members, *revision)
    }

    pub(super) fn signed_request(&self) -> SignedMessage<EnrolmentRequest> {
        SignedMessage::new(&self.request(), &self.settings.election, &self.device)
    }

    /// Whether the computer's key or any member's key is awaiting registration.
    pub(super) fn is_waiting(&self) -> bool {
        self.settings.registration.is_none() || self.settings.members.iter().any(|member| member.pending.is_some())
    }

    /// Whether the computer's key and a quorum of members' keys are registered.
    pub(super) fn can_open_desk(&self) -> bool {
        let signers = self.settings.members.iter().filter(|member| member.current.is_some()).count();
        self.election.is_some() && self.settings.registration.is_some() && signers >= self.quorum()
    }

    /// Verifies the enrolment service's answer and saves the server addresses in it. Starts using each key that the
    /// answer proves to be registered.
    pub(super) fn apply_answer(&mut self, answer: Answer) -> Result<(), EnrolmentError> {
        if let Some(data) = answer.election.as_ref().filter(|_| self.election.is_none()) {
            let election = data.verify(&self.settings.election)?;
            self.folder.write_election(data)?;
            self.election = Some(Arc::new(election));
        }
        let keys = answer.verify(self.election.as_ref().ok_or(EnrolmentError::DefinitionMissing)?)?;
        if !keys.all.contains(&self.settings.device) || answer.addresses.nodes.is_empty() {
            return Err(EnrolmentError::AnswerInvalid);
        }
        // A registry key is never dropped: the saved voter list may carry its signature.
        let mut registry_keys = keys.registry;
        registry_keys.extend(self.settings.registration.iter().flat_map(|known| &known.registry_keys));
        let Answer { addresses, history, .. } = answer;
        let addresses = addresses.without_unsigned_registries(&self.settings.election, &registry_keys)?;
        self.update(|settings| {
            for member in &mut settings.members {
                // A carried key that has been revoked since will never be approved, so the member needs a new one.
                member.pending.take_if(|key| keys.revoked.contains(&key.public.key.id()));
                if let Some(key) =
                    member.pending.take_if(|key| settings.desk.is_some() || keys.all.contains(&key.public.key))
                {
                    member.current = Some(key);
                }
            }
            settings.registration = Some(Registration { addresses, history, registry_keys });
        })
    }

    /// Decrypts an offline voter list, provided that a registry key of the ledger has signed it.
    pub(super) fn open_voter_list(&self, bytes: &[u8]) -> Result<OfflineVoterList, VoterListError> {
        let Settings { election, unit, registration, .. } = &self.settings;
        let file = VoterListFile::from_bytes(bytes, election)?;
        match file.signer().zip(registration.as_ref()) {
            Some((signer, known)) if known.registry_keys.contains(&signer) => {
                OfflineVoterList::open(file.encrypted(), &self.device, election, unit.station)
            }
            _ => Err(VoterListError::NotOpened),
        }
    }
}
