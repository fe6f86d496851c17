//! The service's answers to stations.
//!
//! A code admits requests until the ledger has registered one computer for a desk. From then on that computer is known
//! by its own key, and the code is spent for that desk. A request never displaces another computer's.

use super::calls::Contact;
use super::for_commissions::member_status;
use super::key_index::{KeyIndex, KeyStatus};
use super::server::{EnrolmentService, encode_result};
use super::store::{Computer, StationFile, Store, UNKNOWN_GENERATION};
use tamga_enrolment::{
    Answer, EnrolmentRequest, Poll, Progress, Rejection, Seat, SignedMessage, StationCall, Welcome, desks_max,
};
use tamga_ledger::ids::{Digest, KeyId, PublicKey};
use tamga_ledger::kinds::HolderClass;
use tamga_ledger::record::{Scope, UnitId};

/// The maximum number of unregistered computers that may use one enrolment code over the network. Request files that a
/// commission uploads have a separate limit of the same size. Someone who steals a code therefore cannot lock out the
/// real station by filling every slot.
pub(super) const WAITING_MAX: usize = 8;
/// The maximum number of keys that the service remembers from earlier revisions of a computer's request.
const EARLIER_KEYS_MAX: usize = 128;

impl Computer {
    pub(super) fn status(&self, keys: &KeyIndex) -> KeyStatus {
        device_status(&self.request, keys)
    }
}

fn device_status(request: &EnrolmentRequest, keys: &KeyIndex) -> KeyStatus {
    keys.status(&request.card.record_key, HolderClass::Device, Scope::Unit(request.unit()))
}

impl StationFile {
    /// Whether the unit's first desk has been registered with the current enrolment code.
    pub(super) fn is_code_spent(&self, unit: UnitId, keys: &KeyIndex) -> bool {
        self.is_code_spent_at(unit, 1, keys)
    }

    /// Whether a computer for the same desk as `request` has been registered with the current enrolment code.
    pub(super) fn is_code_spent_for(&self, request: &EnrolmentRequest, keys: &KeyIndex) -> bool {
        self.is_code_spent_at(request.unit(), request.card.desk(), keys)
    }

    /// Whether a computer for this desk has been registered with the current enrolment code.
    ///
    /// This file may have been lost or restored from a backup. So a computer whose code it does not know also spends
    /// the current code, unless the ledger registered that computer before the code was issued.
    fn is_code_spent_at(&self, unit: UnitId, desk: u32, keys: &KeyIndex) -> bool {
        let own = || self.computers.iter().filter(|computer| computer.request.unit() == unit);
        let is_known = |id: KeyId| {
            own().any(|known| known.request.card.record_key.id() == id && known.generation != UNKNOWN_GENERATION)
        };
        let mut devices = keys.registered_keys(HolderClass::Device, Scope::Unit(unit));
        let mut at_desk = own().filter(|computer| computer.request.card.desk() == desk);
        at_desk
            .any(|computer| computer.generation == self.generation && computer.status(keys) != KeyStatus::Unregistered)
            || devices.any(|(id, leaf)| leaf >= self.issued_at_size && !is_known(id))
    }
}

impl EnrolmentService {
    /// Handles a station's request to the enrolment service. Blocks on disk I/O.
    pub(super) fn answer_station(&self, body: &[u8]) -> Vec<u8> {
        match serde_json::from_slice(body) {
            Ok(StationCall::Hello { unit, code_proof }) => encode_result(&self.welcome(unit, &code_proof)),
            Ok(StationCall::Enrol(signed)) => {
                encode_result(&self.verify_request(&signed).and_then(|request| self.enrol(request, WAITING_MAX)))
            }
            Ok(StationCall::Poll(signed)) => encode_result(&self.poll(&signed)),
            Err(_) => encode_result::<()>(&Err(Rejection::RequestInvalid)),
        }
    }

    fn check_unit(&self, unit: UnitId, store: &Store) -> Result<(), Rejection> {
        let station = unit.station;
        if self.definition.station(station).is_none() {
            Err(Rejection::UnknownStation { station: self.definition.station_code(station) })
        } else if !self.definition.has_unit(unit) {
            Err(Rejection::UnknownUnit)
        } else if store.members().members_of(station).is_empty() {
            Err(Rejection::NoMembers { station: self.definition.station_code(station) })
        } else {
            Ok(())
        }
    }

    fn desks_of(&self, unit: UnitId) -> u32 {
        desks_max(&self.genesis, &self.definition, unit)
    }

    /// Returns the number of a station's seats.
    pub(super) fn seats_of(&self, station: u32) -> Option<u32> {
        Some(self.definition.limits_of(&self.genesis, station).seats)
    }

    /// Checks that each of a station's members would hold a seat. Otherwise the ledger would give the seats out by key
    /// id, and could reject a protocol that a majority of the members has signed.
    pub(super) fn check_seats(&self, station: u32, members: usize) -> Result<(), Rejection> {
        let seats = self.definition.limits_of(&self.genesis, station).seats;
        if members > seats as usize {
            Err(Rejection::BeyondSeats { station: self.definition.station_code(station), seats })
        } else {
            Ok(())
        }
    }

    /// Checks that the caller knows the station's current code, and that the unit has a desk for which it is not spent.
    pub(super) fn check_sheet(&self, unit: UnitId, code_proof: &Digest, store: &Store) -> Result<(), Rejection> {
        let file = store.station(unit.station);
        if !self.settings.code(unit.station, file, file.generation).verify(&[], code_proof) {
            return Err(Rejection::CodeInvalid);
        }
        self.check_unit(unit, store)?;
        if (1..=self.desks_of(unit)).all(|desk| file.is_code_spent_at(unit, desk, &self.keys.read())) {
            return Err(Rejection::CodeUsed);
        }
        Ok(())
    }

    fn welcome(&self, unit: UnitId, code_proof: &Digest) -> Result<Welcome, Rejection> {
        self.check_enrolling()?;
        let store = self.store.lock();
        self.check_sheet(unit, code_proof, &store)?;
        let members = store.members().members_of(unit.station).iter();
        // An earlier release may have stored too many members. Stop them before they create keys.
        if self.definition.carried_keys().is_none() {
            self.check_seats(unit.station, members.len())?;
        }
        let seats = members.map(|member| Seat { name: member.name.clone(), role: member.role }).collect();
        drop(store);
        Ok(Welcome { election: self.election.clone(), seats })
    }

    /// Checks that a request is signed by the computer that it describes.
    pub(super) fn verify_request(
        &self,
        signed: &SignedMessage<EnrolmentRequest>,
    ) -> Result<EnrolmentRequest, Rejection> {
        let (signer, request) = signed.verify(&self.settings.election)?;
        if signer == request.card.record_key { Ok(request) } else { Err(Rejection::RequestInvalid) }
    }

    /// Checks a request's enrolment code, and returns the code's generation, which goes up by one each time the
    /// station's code is reissued. A registered computer may keep using an earlier code. If this ledger registered it,
    /// it may even use a code that the station's file has lost.
    fn check_code(&self, request: &EnrolmentRequest, store: &Store) -> Result<u32, Rejection> {
        let unit = request.unit();
        let file = store.station(unit.station);
        let has_code = |generation: &u32| request.has_code(&self.settings.code(unit.station, file, *generation));
        let keys = self.keys.read();
        let generation = match device_status(request, &keys) {
            KeyStatus::Revoked => return Err(Rejection::ComputerRevoked),
            KeyStatus::Valid => (0..=file.generation).rev().find(has_code).or_else(|| {
                let mut devices = keys.valid_keys(HolderClass::Device, Scope::Unit(unit));
                devices.any(|id| id == request.card.record_key.id()).then_some(UNKNOWN_GENERATION)
            }),
            KeyStatus::Unregistered if !has_code(&file.generation) => None,
            KeyStatus::Unregistered if file.is_code_spent_for(request, &keys) => return Err(Rejection::CodeUsed),
            KeyStatus::Unregistered => Some(file.generation),
        };
        let generation = generation.ok_or(Rejection::CodeInvalid)?;
        self.check_unit(unit, store).map(|()| generation)
    }

    /// Checks a request's proofs of possession, and that its members fit the seats and can sign a hand protocol.
    fn check_keys(&self, request: &EnrolmentRequest) -> Result<(), Rejection> {
        let status = |key: &PublicKey| member_status(key, request.unit(), &self.keys.read());
        let members = request.members.iter().map(|member| member.key);
        let registered: Vec<PublicKey> = members.filter(|key| status(key) != KeyStatus::Unregistered).collect();
        if !request.is_valid_except(&self.settings.election, &registered) {
            return Err(Rejection::RequestInvalid);
        }
        if request.card.desk() > self.desks_of(request.unit()) {
            return Err(Rejection::UnknownDesk);
        }
        // The members' keys are all at the first desk.
        if request.card.desk() > 1 {
            return if request.members.is_empty() { Ok(()) } else { Err(Rejection::RequestInvalid) };
        }
        // An enrolled computer must still be able to replace its keys. Its approval rejects any further ones.
        if device_status(request, &self.keys.read()) != KeyStatus::Valid {
            self.check_seats(request.unit().station, request.members.len())?;
        }
        // A computer whose carried keys cannot open the desk must not spend the code, which it needs for new keys.
        // Later revisions come from an open desk, whose members may be replacing revoked keys one at a time.
        let is_lost = |key: &&PublicKey| request.revision <= 1 && status(key) == KeyStatus::Revoked;
        let quorum = self.definition.protocol_quorum(&self.genesis, request.unit().station);
        if request.members.len() - registered.iter().filter(is_lost).count() < quorum as usize {
            return Err(Rejection::NoQuorum { quorum });
        }
        Ok(())
    }

    /// Saves an enrolment request, unless `waiting_max` other computers at the station are already awaiting
    /// registration.
    pub(super) fn enrol(&self, request: EnrolmentRequest, waiting_max: usize) -> Result<(), Rejection> {
        self.check_not_replaced()?;
        // The proofs of possession are verified only for someone who has the code, and without holding the lock.
        self.check_code(&request, &self.store.lock())?;
        self.check_keys(&request)?;
        let mut store = self.store.lock();
        let generation = self.check_code(&request, &store)?;
        let station = request.unit().station;
        let mut file = store.station(station).clone();
        let keys = self.keys.read();
        // Requests that lost to a registered computer free their places.
        let is_obsolete = |computer: &Computer| {
            computer.status(&keys) == KeyStatus::Unregistered
                && store.station(station).is_code_spent_for(&computer.request, &keys)
        };
        file.computers.retain(|computer| !is_obsolete(computer));
        let waiting =
            file.computers.iter().filter(|computer| computer.status(&keys) == KeyStatus::Unregistered).count();
        let is_registered = device_status(&request, &keys) == KeyStatus::Valid;
        // A registered computer that is not in the file has lost its earlier revisions, but the ledger has their keys.
        let had_members = is_registered && request.card.desk() == 1;
        let mut earlier_keys = if had_members { keys.valid_member_keys(request.unit()) } else { Vec::new() };
        earlier_keys.retain(|key| request.keys().all(|kept| kept != *key));
        drop(keys);
        let mut computer = Computer { request, generation, received_ms: self.clock.now_ms(), earlier_keys };
        let is_same = |other: &&mut Computer| {
            other.request.card.record_key == computer.request.card.record_key
                && other.request.unit() == computer.request.unit()
        };
        match file.computers.iter_mut().find(is_same) {
            Some(known) if known.request.revision >= computer.request.revision => return Ok(()),
            Some(known) => {
                let dropped = known.request.keys().filter(|key| computer.request.keys().all(|kept| kept != *key));
                let earlier = dropped.chain(known.earlier_keys.iter().copied()).take(EARLIER_KEYS_MAX).collect();
                computer.earlier_keys = earlier;
                *known = computer;
            }
            None if waiting >= waiting_max && !is_registered => return Err(Rejection::TooManyRequests),
            None => file.computers.push(computer),
        }
        store.save_station(station, file)
    }

    fn poll(&self, signed: &SignedMessage<Poll>) -> Result<Progress, Rejection> {
        let (device, poll) = signed.verify(&self.settings.election)?;
        let store = self.store.lock();
        let keys = self.keys.read();
        let status = keys.status(&device, HolderClass::Device, Scope::Unit(poll.unit));
        // Anyone can sign a poll, so only a registered computer's heartbeat reaches the board.
        if let Some(heartbeat) = poll.heartbeat.filter(|_| status == KeyStatus::Valid && !poll.unit.is_mobile()) {
            self.contacts.lock().insert(poll.unit.station, Contact { at_ms: self.clock.now_ms(), heartbeat });
        }
        self.check_not_replaced()?;
        let file = store.station(poll.unit.station);
        let known = file.computers.iter().map(|computer| &computer.request).find(|request| {
            request.card.record_key == device && request.unit() == poll.unit && request.revision >= poll.revision
        });
        match (status, known) {
            (KeyStatus::Revoked, _) => Err(Rejection::ComputerRevoked),
            (_, None) => Ok(Progress::Missing),
            (KeyStatus::Unregistered, Some(known)) if file.is_code_spent_for(known, &keys) => Err(Rejection::CodeUsed),
            (KeyStatus::Unregistered, _) => self.check_enrolling().map(|()| Progress::Waiting),
            (KeyStatus::Valid, Some(request)) => {
                let answer = poll.wants_answer.then(|| self.build_answer(request, &keys, poll.wants_election));
                let news = answer.filter(|answer| poll.wants_election || poll.known_answer != Some(answer.digest()));
                Ok(Progress::Registered(news.map(Box::new)))
            }
        }
    }

    pub(super) fn build_answer(&self, request: &EnrolmentRequest, keys: &KeyIndex, with_election: bool) -> Answer {
        Answer {
            addresses: self.usable_addresses(keys),
            history: keys.history().clone(),
            receipts: keys.receipts_for(request.keys()),
            election: with_election.then(|| self.election.clone()),
        }
    }
}
