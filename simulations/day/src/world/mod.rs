//! The simulated world. It knows all voters, keys and ballots, and builds the records that stations and commissions
//! would send.
//!
//! | file | purpose |
//! |---|---|
//! | `desk` | one station's device, ballot boxes and count |
//! | `station_records` | the records that a station's members sign: reports, protocols and openings |
//! | `staff` | the count and the protocols behind those records, which the end-to-end tests share |
//! | `scans` | a picture of a station's paper protocol, and the record that names it |
//! | `organisations` | the records that organisations and territorial commissions sign |

mod desk;
mod organisations;
mod paper_audit;
mod scans;
mod staff;
mod station_records;

pub use desk::{Desk, Device};
pub use organisations::{HOLDERS, THRESHOLD};
pub use staff::StationStaff;

use crate::cluster::FoundedElection;
use crate::definition::{FORM, FORM_VERSION};
use crate::error::{OutOfOrder, RunResult};
use crate::keys::AuthorKeys;
use crate::population::{Population, Visit, Voter};
use crate::schedule::Schedule;
use crate::untidy::UNUSED_BOX;
use ed25519_dalek::SigningKey;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tamga_author::author::{IdentificationFacts, Mode, RecordBuilder, admitted_root};
use tamga_author::registry::{PersonalNumber, Registry, TagKeys};
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::{Digest, RollLeaf, Tag};
use tamga_ledger::kinds::{AttestedVoter, Code, Form};
use tamga_ledger::record::UnitId;
use tamga_ledger::sign;
use tamga_ledger::submission::Submission;
use tamga_ledger::trust::Trust;
use tamga_platform::clock::Clock;
use tamga_platform::entropy::{Entropy, random_bytes};

/// The personal number of the first simulated voter. Real personal numbers never start with 9.
const PERSONAL_NUMBER_FIRST: u64 = 90_000_000_000_000;

/// The election and all parties outside the cluster.
#[derive(Debug)]
pub struct World {
    /// The simulated voters.
    pub population: Population,
    /// The timetable of the simulated election day, including the time of each official hour.
    pub schedule: Schedule,
    /// The election's definition.
    pub definition: Definition,
    /// The protocol form.
    pub form: Form,
    /// The root of trust that verifiers pin.
    pub trust: Trust,
    /// The builder that creates and signs records.
    pub scribe: RecordBuilder,
    /// The registry, which attests voters.
    pub registry: Registry,
    /// The commission's record key.
    pub commission: SigningKey,
    /// All authors' keys.
    pub keys: AuthorKeys,
    /// The polling rooms and the mobile box that is used, in ascending order. The last is the spare's.
    pub desks: Vec<Desk>,
    /// The secrecy threshold: counts may be published only for groups of at least this many ballots.
    pub cell_papers_min: u64,
    /// The record keys of all organisations, starting with the commission.
    organisations: Vec<SigningKey>,
    /// Whether some stations report counts that do not match their paper ballots.
    is_falsified: bool,
    race_winners: Mutex<BTreeMap<Voter, u32>>,
    tags: TagKeys,
    clock: Arc<dyn Clock>,
    entropy: Arc<dyn Entropy>,
}

impl World {
    /// Creates a world in which nobody has voted yet.
    ///
    /// # Errors
    /// Fails if ballots cannot be counted under the definition.
    pub fn new(
        founded: &FoundedElection,
        population: Population,
        schedule: Schedule,
        keys: AuthorKeys,
        clock: Arc<dyn Clock>,
        entropy: Arc<dyn Entropy>,
    ) -> RunResult<Self> {
        let FoundedElection { definition, trust, .. } = founded;
        let election = *trust.election_id();
        let (registry_half, commission_half) = keys.tags();
        let mut desks = Vec::new();
        for unit in definition.units().filter(|unit| *unit != UNUSED_BOX) {
            desks.push(Desk::with_unit(&keys, &definition.stations()[&unit.station], unit.unit, definition)?);
        }
        // The parliamentary definition has several forms, and the presidential one has only its own.
        let form = definition.form(FORM, FORM_VERSION).or_else(|| definition.forms().values().next());
        Ok(Self {
            scribe: RecordBuilder::new(election, Arc::clone(&entropy)),
            registry: Registry::new(election, keys.registry(), Arc::clone(&entropy)),
            tags: TagKeys::new(election, registry_half, commission_half),
            cell_papers_min: u64::from(trust.election().cell_papers_min),
            form: form.cloned().ok_or(OutOfOrder("no protocol form"))?,
            commission: founded.commission().cloned().ok_or(OutOfOrder("no commission"))?,
            organisations: founded.organisations.iter().map(|organisation| organisation.record.clone()).collect(),
            is_falsified: false,
            race_winners: Mutex::default(),
            population,
            schedule,
            definition: definition.clone(),
            trust: trust.clone(),
            keys,
            desks,
            clock,
            entropy,
        })
    }

    /// Locks and returns the winners of identification races. For each voter who tried to vote at two stations at once,
    /// the map holds the station that admitted them.
    pub(crate) fn race_winners(&self) -> MutexGuard<'_, BTreeMap<Voter, u32>> {
        self.race_winners.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the desk in a station's polling room.
    #[must_use]
    pub fn desk(&self, station: u32) -> Option<&Desk> {
        self.find_desk(UnitId { station, unit: 1 })
    }

    /// Returns the desk that serves a visit: the polling room's, or the mobile box's.
    #[must_use]
    pub fn desk_for(&self, visit: &Visit) -> Option<&Desk> {
        self.find_desk(self.population.serving_unit(visit))
    }

    fn find_desk(&self, unit: UnitId) -> Option<&Desk> {
        self.desks.get(self.desks.binary_search_by_key(&unit, |desk| desk.unit).ok()?)
    }

    /// Returns the name by which people know a unit, such as `Ленинский/2`.
    #[must_use]
    pub fn name_unit(&self, unit: UnitId) -> String {
        tamga_labels::places::unit_code(&self.definition, unit)
    }

    /// Returns the current time, in ms since the Unix epoch.
    #[must_use]
    pub fn now_ms(&self) -> u64 {
        self.clock.now_ms()
    }

    pub(crate) fn clock(&self) -> Arc<dyn Clock> {
        Arc::clone(&self.clock)
    }

    /// Returns `N` random bytes.
    #[must_use]
    pub fn random<const N: usize>(&self) -> [u8; N] {
        random_bytes(&*self.entropy)
    }

    /// Returns a voter's tag, which is derived from a synthetic personal number.
    #[must_use]
    pub fn tag(&self, voter: Voter) -> Tag {
        let number = (PERSONAL_NUMBER_FIRST + voter.0).to_string().parse::<PersonalNumber>();
        // There are far fewer than 10¹³ voters, so the number always has 14 digits.
        number.map_or(Tag([0; 32]), |number| self.tags.tag(&number))
    }

    /// Computes the Merkle root over all admitted voters.
    #[must_use]
    pub fn admitted_root(&self) -> Digest {
        admitted_root(self.population.admitted().map(|voter| self.tag(voter).roll_leaf()).collect())
    }

    /// Builds the records that carry one station's voter roll.
    pub fn roll(&self, station: u32) -> RunResult<Vec<Submission>> {
        let leaves: Vec<RollLeaf> =
            self.population.roll(station).map(|voter| self.tag(Voter(voter)).roll_leaf()).collect();
        if leaves.is_empty() {
            return Ok(Vec::new());
        }
        Ok(self.scribe.roll(self.registry.key(), station, 1, leaves)?)
    }

    /// Builds the identification of a voter at a station's device, with a fresh attestation from the registry.
    pub fn identification(&self, desk: &Desk, device: &mut Device, visit: &Visit) -> RunResult<Submission> {
        let voter = AttestedVoter {
            unit: desk.unit,
            device: sign::public_key(&device.key).id(),
            tag: self.tag(visit.voter),
            home_station: self.population.home_station(visit.voter),
            method: Code::from_number(self.population.method(visit.voter)),
        };
        let attestation = self.registry.attest(&voter, self.now_ms());
        device.counter += 1;
        let facts = IdentificationFacts {
            unit: desk.unit,
            tag: voter.tag,
            home_station: voter.home_station,
            method: voter.method,
            mode: if visit.remote { Mode::Remote } else { Mode::Local },
            device_counter: device.counter,
            attestation: Some(attestation),
        };
        Ok(self.scribe.identification(&device.key, &facts)?)
    }

    /// Simulates an admitted voter marking and casting a ballot.
    pub fn cast(&self, desk: &Desk, visit: &Visit) {
        let home = self.population.home(visit.voter);
        let choice = self.population.choice(visit.voter);
        let ballot = desk::Ballot {
            constituency: home,
            positions: self.population.positions(home),
            choice,
            counted_as: self.counted_choice(desk, home, choice),
            own: !visit.remote,
            spoiled_before: self.population.spoils(visit.voter),
        };
        desk.cast(&ballot);
    }
}
