//! The service's answers to commissions. A territorial commission reads and changes only its own stations.

use super::access::Party;
use super::approval::PendingRequest;
use super::calls::{Board, CommissionCall, EnrolmentState, StationStatus};
use super::for_stations::WAITING_MAX;
use super::key_index::{KeyIndex, KeyStatus};
use super::server::{EnrolmentService, encode_result};
use super::sheets::Sheet;
use super::store::{Computer, StationFile, Store, UNKNOWN_GENERATION};
use super::{Appointee, Appointments, MemberTable};
use std::collections::BTreeMap;
use std::collections::BTreeSet;
use tamga_enrolment::{
    AnswerFile, CarriedAnswer, EnrolmentRequest, HexBytes, MEMBERS_MAX, Rejection, Role, Seat, SignedMessage,
    member_scope, registry_client,
};
use tamga_import::table::people::PHONE_BYTES_MAX;
use tamga_ledger::definition::StationLabel;
use tamga_ledger::ids::{KeyId, PublicKey};
use tamga_ledger::kinds::HolderClass;
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::succession::{LinkKind, Predecessor};
use tamga_registry::StationCard;

impl StationFile {
    /// Iterates over the computers that have a key which the commission could register.
    fn waiting<'a>(&'a self, keys: &'a KeyIndex) -> impl Iterator<Item = &'a Computer> {
        self.computers.iter().filter(move |computer| {
            let request = &computer.request;
            let is_new = |key| member_status(key, request.unit(), keys) == KeyStatus::Unregistered;
            match computer.status(keys) {
                KeyStatus::Unregistered => !self.is_code_spent_for(request, keys),
                KeyStatus::Valid => request.members.iter().any(|member| is_new(&member.key)),
                KeyStatus::Revoked => false,
            }
        })
    }

    /// Returns the still-valid device key and member keys that `request` would replace. These are the keys that this
    /// service has enrolled for the unit, and any keys carried over from the first round. If a carried key stayed valid
    /// alongside its replacement, its owner would count twice towards a quorum.
    fn superseded_keys(&self, request: &EnrolmentRequest, keys: &KeyIndex) -> (Option<KeyId>, Vec<KeyId>) {
        let unit = request.unit();
        let desk = request.card.desk();
        let own =
            || self.computers.iter().filter(|other| other.request.unit() == unit && other.request.card.desk() == desk);
        if desk > 1 {
            // A further desk has no members' keys, and never replaces a computer that might be another desk's.
            let valid = own().filter(|other| other.status(keys) == KeyStatus::Valid);
            let old = valid.map(|other| other.request.card.record_key).find(|key| *key != request.card.record_key);
            return (old.map(|key| key.id()), Vec::new());
        }
        let is_first_desk = |id: &KeyId| {
            self.computers
                .iter()
                .all(|other| other.request.card.desk() == 1 || other.request.card.record_key.id() != *id)
        };
        let is_dropped = |key: &PublicKey| request.keys().all(|own| own != *key);
        let is_foreign = |id: &KeyId| request.keys().all(|own| own.id() != *id);
        let mut device =
            keys.valid_carried_keys(HolderClass::Device, Scope::Unit(unit)).filter(is_first_desk).find(is_foreign);
        let mut members = BTreeSet::new();
        for other in own() {
            let status = other.status(keys);
            if status == KeyStatus::Valid && is_dropped(&other.request.card.record_key) {
                device = Some(other.request.card.record_key.id());
            }
            if status != KeyStatus::Unregistered {
                let known = other.request.keys().chain(other.earlier_keys.iter().copied()).filter(is_dropped);
                members
                    .extend(known.filter(|key| member_status(key, unit, keys) == KeyStatus::Valid).map(|key| key.id()));
            }
        }
        // If this file was lost or restored from a backup, only the ledger knows the unit's current computer.
        let is_unknown = |id: KeyId| is_first_desk(&id) && own().all(|other| other.request.card.record_key.id() != id);
        if own().all(|other| other.status(keys) != KeyStatus::Valid)
            && keys.registered_keys(HolderClass::Device, Scope::Unit(unit)).any(|(id, _)| is_unknown(id))
        {
            device = keys.valid_keys(HolderClass::Device, Scope::Unit(unit)).find(is_first_desk).or(device);
            members.extend(keys.valid_keys(HolderClass::Member, member_scope(unit)).filter(is_foreign));
        }
        // New keys replace these in order, so a leftover carried key must not come before an enrolled one.
        let carried = keys.valid_carried_keys(HolderClass::Member, member_scope(unit));
        let leftover: Vec<KeyId> = carried.filter(|id| is_foreign(id) && !members.contains(id)).collect();
        (device, members.into_iter().chain(leftover).collect())
    }
}

pub(super) fn member_status(key: &PublicKey, unit: UnitId, keys: &KeyIndex) -> KeyStatus {
    keys.status(key, HolderClass::Member, member_scope(unit))
}

/// Returns whether members that were received over the network are within the limits that a table's import enforces.
fn is_within_limits(members: &[Appointee]) -> bool {
    let is_valid = |person: &Appointee| Seat::is_valid_name(&person.name) && person.phone.len() <= PHONE_BYTES_MAX;
    members.len() <= MEMBERS_MAX && members.iter().all(is_valid)
}

const fn polling_room(station: u32) -> UnitId {
    UnitId { station, unit: 1 }
}

impl EnrolmentService {
    /// Handles a call from a commission. This function blocks on disk I/O, and also waits for the registry if it has to
    /// build an answer file.
    pub(super) fn answer_commission(&self, party: &Party, body: &[u8]) -> Vec<u8> {
        let Ok(call) = serde_json::from_slice(body) else {
            return encode_result::<()>(&Err(Rejection::RequestInvalid));
        };
        match call {
            CommissionCall::SendLetter(to, letter) => {
                encode_result(&self.mailbox.lock().send(party, to, letter.0, self.clock.now_ms()))
            }
            CommissionCall::TakeLetter => encode_result(&Ok(self.mailbox.lock().take(party).map(HexBytes))),
            _ if matches!(party, Party::Organisation(_)) => encode_result::<()>(&Err(Rejection::AccessDenied)),
            CommissionCall::Board => encode_result(&Ok(self.board(party))),
            CommissionCall::Members(station) => encode_result(
                &self.check_station(party, station).map(|()| self.store.lock().members().members_of(station).to_vec()),
            ),
            CommissionCall::KeyOwners(station) => {
                encode_result(&self.check_station(party, station).map(|()| self.list_key_owners(station)))
            }
            CommissionCall::CaseText(station, digest) => {
                encode_result(&self.check_station(party, station).map(|()| self.read_case_text(station, &digest)))
            }
            CommissionCall::Appointments => encode_result(&Ok(self.appointments(party))),
            CommissionCall::ImportMembers(table) => encode_result(&self.import_members(party, table)),
            CommissionCall::Sheets(station) => encode_result(&self.sheets(party, station)),
            CommissionCall::Reissue(station) => encode_result(&self.reissue(party, station)),
            CommissionCall::Requests => encode_result(&self.check_enrolling().map(|()| self.requests(party))),
            CommissionCall::UploadRequest(signed) => encode_result(&self.upload_request(party, &signed)),
            CommissionCall::AnswerFile(station) => encode_result(&self.answer_file(party, station)),
        }
    }

    fn may_see(&self, party: &Party, station: u32) -> bool {
        match party {
            Party::Central => true,
            Party::Territory(territory) => self.definition.territory_contains(*territory, station),
            Party::Organisation(_) => false,
        }
    }

    fn check_station(&self, party: &Party, station: u32) -> Result<(), Rejection> {
        let code = || self.definition.station_code(station);
        self.definition.station(station).ok_or_else(|| Rejection::UnknownStation { station: code() })?;
        if self.may_see(party, station) { Ok(()) } else { Err(Rejection::OtherTerritory { station: code() }) }
    }

    fn stations_of(&self, party: &Party) -> BTreeSet<u32> {
        self.definition.units().map(|unit| unit.station).filter(|station| self.may_see(party, *station)).collect()
    }

    fn board(&self, party: &Party) -> Board {
        let contacts = self.contacts.lock().clone();
        let store = self.store.lock();
        let keys = self.keys.read();
        let describe = |station: u32| {
            let file = store.station(station);
            let members = store.members().members_of(station);
            let waiting: Vec<UnitId> = file.waiting(&keys).map(|computer| computer.request.unit()).collect();
            let is_working = |computer: &Computer| {
                computer.request.unit() == polling_room(station)
                    && computer.request.card.desk() == 1
                    && computer.status(&keys) == KeyStatus::Valid
            };
            let state = if file.computers.iter().any(is_working) {
                EnrolmentState::Enrolled
            } else if waiting.contains(&polling_room(station)) {
                EnrolmentState::Waiting
            } else if members.is_empty() {
                EnrolmentState::NoMembers
            } else {
                EnrolmentState::NotStarted
            };
            StationStatus {
                station,
                state,
                waiting_requests: waiting.len() as u32,
                chair: members.iter().find(|member| member.role == Role::Chair).cloned(),
                contact: contacts.get(&station).copied(),
            }
        };
        Board { now_ms: self.clock.now_ms(), stations: self.stations_of(party).into_iter().map(describe).collect() }
    }

    fn appointments(&self, party: &Party) -> Appointments {
        let store = self.store.lock();
        let with_members = |station: u32| (station, store.members().members_of(station).to_vec());
        let stations: BTreeMap<u32, _> = self.stations_of(party).into_iter().map(with_members).collect();
        let with_quorum = |station: &u32| (*station, self.definition.protocol_quorum(&self.genesis, *station));
        let seats = stations.keys().filter_map(|station| Some((*station, self.seats_of(*station)?))).collect();
        let labels = self.definition.station_labels().to_vec();
        Appointments { quorums: stations.keys().map(with_quorum).collect(), seats, stations, labels }
    }

    fn import_members(&self, party: &Party, table: MemberTable) -> Result<(), Rejection> {
        for (station, members) in table.by_station() {
            self.check_station(party, *station)?;
            if !is_within_limits(members) {
                return Err(Rejection::RequestInvalid);
            }
            self.check_seats(*station, members.len())?;
        }
        self.store.lock().import_members(table)
    }

    fn build_sheet(&self, station: u32, store: &Store) -> Result<Sheet, Rejection> {
        let members = store.members().members_of(station);
        if members.is_empty() {
            return Err(Rejection::NoMembers { station: self.definition.station_code(station) });
        }
        let file = store.station(station);
        Ok(Sheet {
            station,
            station_code: self.definition.station_label(station).map(StationLabel::full_code),
            title: self.definition.station(station).map(|station| station.title.clone()).unwrap_or_default(),
            election: self.title.clone(),
            genesis: self.settings.election,
            address: self.settings.address.clone(),
            code: self.settings.code(station, file, file.generation).to_string(),
            members: members.to_vec(),
        })
    }

    fn sheets(&self, party: &Party, only: Option<u32>) -> Result<Vec<Sheet>, Rejection> {
        let store = self.store.lock();
        if let Some(station) = only {
            self.check_station(party, station)?;
            return Ok(vec![self.build_sheet(station, &store)?]);
        }
        let keys = self.keys.read();
        let is_correction =
            Predecessor::from_origin(&self.genesis.origin_prefix).is_some_and(|one| one.kind == LinkKind::Correction);
        // A carried computer finds a correction by itself, so a sheet would only lead its members to enrol again.
        let needs_none =
            |unit| is_correction && keys.valid_carried_keys(HolderClass::Device, Scope::Unit(unit)).count() > 0;
        let is_unused = |station: &u32| {
            let room = polling_room(*station);
            !store.station(*station).is_code_spent(room, &keys) && !needs_none(room)
        };
        let stations = self.stations_of(party).into_iter().filter(is_unused);
        Ok(stations.filter_map(|station| self.build_sheet(station, &store).ok()).collect())
    }

    fn reissue(&self, party: &Party, station: u32) -> Result<Sheet, Rejection> {
        self.check_station(party, station)?;
        let mut store = self.store.lock();
        let mut file = store.station(station).clone();
        file.reissue_code(self.keys.read().ledger_size(), &*self.entropy);
        file.computers.retain(|computer| computer.status(&self.keys.read()) != KeyStatus::Unregistered);
        store.save_station(station, file)?;
        self.build_sheet(station, &store)
    }

    fn requests(&self, party: &Party) -> Vec<PendingRequest> {
        let store = self.store.lock();
        let keys = self.keys.read();
        let mut pending = Vec::new();
        for station in self.stations_of(party) {
            let file = store.station(station);
            for computer in file.waiting(&keys) {
                let request = &computer.request;
                let (old_device, old_members) = file.superseded_keys(request, &keys);
                let device = (computer.status(&keys) == KeyStatus::Valid).then_some(request.card.record_key);
                let members = request.members.iter().map(|member| member.key);
                let members =
                    members.filter(|key| member_status(key, request.unit(), &keys) != KeyStatus::Unregistered);
                pending.push(PendingRequest {
                    station,
                    station_code: self.definition.station_label(station).map(StationLabel::full_code),
                    unit: request.unit().unit,
                    received_ms: computer.received_ms,
                    request: request.clone(),
                    appointed: store
                        .members()
                        .members_of(station)
                        .iter()
                        .filter(|_| request.card.desk() == 1)
                        .cloned()
                        .collect(),
                    registered: device.into_iter().chain(members).collect(),
                    old_device,
                    old_members,
                    seats: self.seats_of(station),
                });
            }
        }
        pending
    }

    fn upload_request(&self, party: &Party, signed: &SignedMessage<EnrolmentRequest>) -> Result<u32, Rejection> {
        let request = self.verify_request(signed)?;
        let station = request.unit().station;
        self.check_station(party, station)?;
        self.enrol(request, 2 * WAITING_MAX).map(|()| station)
    }

    fn answer_file(&self, party: &Party, station: u32) -> Result<AnswerFile, Rejection> {
        self.check_station(party, station)?;
        self.check_not_replaced()?;
        let saved = self.store.lock().station(station).clone();
        let stragglers = self.find_stragglers(station, &saved)?;
        let mut computers = saved.computers.clone();
        computers.retain(|computer| computer.status(&self.keys.read()) == KeyStatus::Valid);
        if computers.is_empty() && stragglers.computers.is_empty() {
            return Err(Rejection::NotEnrolled { station: self.definition.station_code(station) });
        }
        // Each section is authenticated with its computer's code.
        computers.retain(|computer| computer.generation != UNKNOWN_GENERATION);
        if computers.is_empty() && stragglers.computers.is_empty() {
            return Err(Rejection::CodeInvalid);
        }
        let mut file = AnswerFile::default();
        for Computer { request, generation, .. } in computers {
            file.add(&self.settings.code(station, &saved, generation), &self.build_section(&request)?);
        }
        let first_code = self.settings.first_code(station);
        for (request, earlier_codes) in stragglers.computers {
            let mut section = self.build_section(&request)?;
            file.add(&first_code, &section);
            section.answer.election = None;
            section.next_sheet = Some((self.settings.address.clone(), first_code.clone()));
            earlier_codes.iter().for_each(|code| file.add(code, &section));
        }
        file.corrections = stragglers.corrections;
        Ok(file)
    }

    fn build_section(&self, request: &EnrolmentRequest) -> Result<CarriedAnswer, Rejection> {
        let voter_list = tokio::runtime::Handle::current().block_on(self.fetch_voter_list(&request.card))?;
        Ok(CarriedAnswer {
            device: request.card.record_key,
            answer: self.build_answer(request, &self.keys.read(), true),
            voter_list: voter_list.map(HexBytes),
            next_sheet: None,
        })
    }

    /// Fetches a computer's offline voter list, which only that computer can decrypt. Returns `None` if no registry
    /// instance offers one.
    async fn fetch_voter_list(&self, card: &StationCard) -> Result<Option<Vec<u8>>, Rejection> {
        let mut outcome = Ok(None);
        let addresses = self.usable_addresses(&self.keys.read());
        for registry in &addresses.registries {
            let client = registry_client(registry, &self.identity).map_err(|_| Rejection::RegistryUnavailable)?;
            match client.download_voter_list(card).await {
                Ok(Some(list)) => return Ok(Some(list)),
                Ok(None) => {}
                Err(_) => outcome = Err(Rejection::RegistryUnavailable),
            }
        }
        outcome
    }
}
