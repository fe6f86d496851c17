//! The drill's election: its definition, keys and rolls, the files that its programs need, and the records that the
//! commission and the registry submit during the day.

use super::paper::{IS_WOMAN, REGISTRATION_ORDER, SEATS};
use super::schedule::{ALL_STATIONS, CONSTITUENCIES, LATE_VOTERS, ORDINARY_VOTERS, REMOVED_VOTERS};
use crate::Rehearsal;
use crate::world::{Voter, unit};
use ed25519_dalek::SigningKey;
use std::collections::BTreeMap;
use std::io::Write as _;
use std::ops::Range;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;
use tamga_author::author::{AuthorError, DefinitionPlan, GenesisPlan, Grant, RollChange};
use tamga_author::election::ElectionPlan;
use tamga_author::registry::{CommissionKey, PersonalNumber, RegistryKey, TagKeys};
use tamga_ledger::definition::{ExtraParts, StationLimits};
use tamga_ledger::ids::{RollLeaf, Tag};
use tamga_ledger::kinds::{AmendmentBasis, Code, HolderClass, RotationReason};
use tamga_ledger::record::Scope;
use tamga_ledger::sign::public_key;
use tamga_ledger::submission::Submission;
use tamga_simulations::blueprint::Blueprint;
use tamga_simulations::keys::MEMBERS;

/// The options that name the files with the two halves of the tag key.
pub(super) const TAG_KEY_OPTIONS: &str = "--registry-key registry.tag --commission-key commission.tag";
const REGISTRY_HALF: [u8; 32] = [0x11; 32];
const COMMISSION_HALF: [u8; 32] = [0x22; 32];
/// The number of keys for the registry's instances, including spares to replace revoked ones.
const INSTANCE_KEYS: u8 = 8;
const SPARE_KEY: [u8; 32] = [0x33; 32];
/// More records than the commands of one drill draft for the commission before the polls close.
const DRAFTED_BY_COMMANDS: u64 = 20;
/// The stations that have a ballot scanner. Their members type its counts.
pub(super) const WITH_SCANNER: [u32; 2] = [1, 4];
/// The length of election day. Neither a long recovery nor a fast clock reaches its end.
pub(super) const VOTING_S: u32 = 6 * 3_600;

/// Turns the rehearsal's election into a small copy of the shipped parliamentary one, with its law and gender rule.
pub(super) fn define(rules: u32, mut plan: DefinitionPlan, genesis: GenesisPlan) -> Result<Blueprint, AuthorError> {
    let shipped = ElectionPlan::from_shipped("kg-2025-parliament-v6").unwrap();
    plan = DefinitionPlan { stations: plan.stations, forms: plan.forms, ..shipped.file().definition.clone() };
    plan.constituencies.truncate(CONSTITUENCIES.len());
    for constituency in &mut plan.constituencies {
        constituency.seats = SEATS as u32;
        constituency.candidates.truncate(IS_WOMAN.len());
        constituency
            .candidates
            .iter_mut()
            .zip(IS_WOMAN)
            .for_each(|(one, is_woman)| one.sex = Code::from_number(is_woman.into()));
    }
    for station in &mut plan.stations {
        let is_ordinary = CONSTITUENCIES.contains(&station.number);
        station.constituency = if is_ordinary { station.number } else { 0 };
        station.station_kind = Code::from_number(u8::from(!is_ordinary));
        station.closes_ms = station.opens_ms + u64::from(VOTING_S) * 1_000;
    }
    let mut choices = shipped.definition().extra_parts().choices.unwrap();
    choices.registration_order = vec![REGISTRATION_ORDER.to_vec(); CONSTITUENCIES.len()];
    let extra = ExtraParts {
        choices: Some(choices),
        station_limits: vec![StationLimits::new(0, MEMBERS, 2, 3_000)],
        without_scanner: ALL_STATIONS.into_iter().filter(|one| !WITH_SCANNER.contains(one)).map(unit).collect(),
        ..ExtraParts::default()
    };
    let mut blueprint = Blueprint::new(rules, plan.clone(), genesis)?;
    (blueprint.parts, blueprint.definition) = plan.into_all_parts(None, &extra)?;
    Ok(blueprint)
}

/// Returns the number of voters on a station's paper list.
pub(super) fn list_total(station: u32) -> u32 {
    if CONSTITUENCIES.contains(&station) { ORDINARY_VOTERS.end } else { 0 }
}

/// The keys and rolls of the drill's election.
#[derive(Debug)]
pub(super) struct Election {
    tags: TagKeys,
    /// The current size of each station's roll.
    roll_sizes: BTreeMap<u32, usize>,
    /// The key that each registry instance uses now.
    instance_keys: BTreeMap<u32, SigningKey>,
    spare_keys: Vec<SigningKey>,
}

/// Returns a voter's personal number.
pub(super) fn personal_number(voter: Voter) -> String {
    format!("101011990{}{:04}", voter.home, voter.number)
}

fn list_voters(home: u32, numbers: Range<u32>) -> impl Iterator<Item = Voter> {
    numbers.map(move |number| Voter { home, number })
}

impl Election {
    /// Submits the definition, keys and rolls, and writes the tables and keys into the rehearsal's folder.
    pub(super) async fn prepare(rehearsal: &Rehearsal, station_with_spare: u32) -> Self {
        let world = &rehearsal.world;
        let id = *world.trust.election_id();
        let mut election = Self {
            tags: TagKeys::new(id, RegistryKey::new(REGISTRY_HALF), CommissionKey::new(COMMISSION_HALF)),
            roll_sizes: CONSTITUENCIES.map(|station| (station, REMOVED_VOTERS.end as usize)).into(),
            instance_keys: BTreeMap::new(),
            spare_keys: (1..=INSTANCE_KEYS).map(|byte| SigningKey::from_bytes(&[byte; 32])).collect(),
        };
        let mut grants = vec![world.keys.registry_grant(&id)];
        let instance_grant = |key| Grant::new(HolderClass::Registry, Scope::Election).possess(&id, key);
        grants.extend(election.spare_keys.iter().map(instance_grant));
        grants.extend(ALL_STATIONS.iter().flat_map(|station| world.keys.station_grants(&id, *station)));
        grants.retain(|grant| grant.class != HolderClass::Scanner);
        let spare = Grant::new(HolderClass::Device, Scope::Unit(unit(station_with_spare)));
        grants.push(spare.possess(&id, &SigningKey::from_bytes(&SPARE_KEY)));
        let signers = [&world.commission, &rehearsal.founded.organisations[1].record];
        let mut records = world.definition_records();
        records.extend(world.record_builder.register_keys_jointly(&signers, &grants).unwrap());
        for station in CONSTITUENCIES {
            let roll = election.roll_leaves(list_voters(station, 0..REMOVED_VOTERS.end));
            records.extend(world.record_builder.roll(world.registry.key(), station, 1, roll).unwrap());
            let removed = election.roll_leaves(list_voters(station, REMOVED_VOTERS));
            records.push(election.amend(rehearsal, station, RollChange { removed, ..RollChange::default() }));
        }
        for record in &records {
            rehearsal.accepted(record).await;
        }
        rehearsal.agreed(rehearsal.ids()).await;
        write_files(rehearsal);
        election
    }

    fn tag(&self, voter: Voter) -> Tag {
        self.tags.tag(&personal_number(voter).parse::<PersonalNumber>().unwrap())
    }

    fn roll_leaves(&self, voters: impl IntoIterator<Item = Voter>) -> Vec<RollLeaf> {
        voters.into_iter().map(|voter| self.tag(voter).roll_leaf()).collect()
    }

    /// Returns the voter who has this tag.
    pub(super) fn find_voter(&self, tag: &Tag) -> Option<Voter> {
        let mut voters = CONSTITUENCIES.into_iter().flat_map(|station| list_voters(station, 0..LATE_VOTERS.end));
        voters.find(|voter| self.tag(*voter) == *tag)
    }

    fn amend(&mut self, rehearsal: &Rehearsal, station: u32, change: RollChange) -> Submission {
        let before = self.roll_sizes[&station];
        self.roll_sizes.insert(station, before + change.added.len() - change.removed.len());
        let basis = if change.added.is_empty() { AmendmentBasis::Struck } else { AmendmentBasis::Court };
        let changes = BTreeMap::from([(station, RollChange { list_version: 1, before, ..change })]);
        let key = rehearsal.world.registry.key();
        let drafts = rehearsal.world.record_builder.amendment_drafts(public_key(key), &changes, basis, None);
        drafts.unwrap().remove(0).sign(&[key]).unwrap()
    }

    /// Adds a voter to the sealed roll, and returns the size of the ledger that has the amendment.
    pub(super) async fn add_voter(&mut self, rehearsal: &Rehearsal, voter: Voter) -> u64 {
        let change = RollChange { added: self.roll_leaves([voter]), ..RollChange::default() };
        rehearsal.accepted(&self.amend(rehearsal, voter.home, change)).await.leaf.get() + 1
    }

    /// Writes an unused key into a registry instance's key file.
    pub(super) fn issue_instance_key(&mut self, folder: &Path, instance: u32) {
        let key = self.spare_keys.pop().expect("the drill revokes more keys than it has registered");
        write_key(&folder.join(format!("registry-{instance}.key")), &key);
        self.instance_keys.insert(instance, key);
    }

    pub(super) async fn revoke_instance_key(&self, rehearsal: &Rehearsal, instance: u32) {
        let commission = &rehearsal.world.commission;
        let keys = [public_key(&self.instance_keys[&instance]).id()];
        let builder = &rehearsal.world.record_builder;
        let author = public_key(commission).id();
        builder.resume(author, builder.last_used(&author) + DRAFTED_BY_COMMANDS);
        let draft = builder.revoke_keys(&[public_key(commission)], &keys, RotationReason::Compromised).unwrap();
        rehearsal.accepted(&draft.sign(&[commission]).unwrap()).await;
    }
}

/// Writes the tables of voters, and the keys that the registry and the stations read.
fn write_files(rehearsal: &Rehearsal) {
    let folder = rehearsal.folder();
    let write_table = |name: &str, column: &str, end: u32, value: fn(Voter) -> String| {
        let voters = CONSTITUENCIES.into_iter().flat_map(|station| list_voters(station, ORDINARY_VOTERS.start..end));
        let rows: Vec<String> = voters.map(|voter| format!("{},{}", personal_number(voter), value(voter))).collect();
        std::fs::write(folder.join(name), format!("pin,{column}\n{}\n", rows.join("\n"))).unwrap();
    };
    write_table("roll.csv", "station", REMOVED_VOTERS.end, |voter| voter.home.to_string());
    write_table("lists.csv", "station", LATE_VOTERS.end, |voter| voter.home.to_string());
    write_table("names.csv", "name", LATE_VOTERS.end, |voter| format!("Асанов Азамат {}", voter.number));
    write_secret(&folder.join("registry.tag"), "", &REGISTRY_HALF);
    write_secret(&folder.join("commission.tag"), "", &COMMISSION_HALF);
    let world = &rehearsal.world;
    write_key(&folder.join("lists.key"), world.registry.key());
    write_key(&folder.join("spare.key"), &SigningKey::from_bytes(&SPARE_KEY));
    for station in ALL_STATIONS {
        write_key(&folder.join(format!("station-{station}.key")), &world.keys.device(station));
        for (number, key) in world.keys.members(station).iter().enumerate() {
            write_key(&folder.join(format!("member-{station}-{number}.key")), key);
        }
    }
}

fn write_key(path: &Path, key: &SigningKey) {
    write_secret(path, "tamga-key/v1 record ", key.as_bytes());
}

fn write_secret(path: &Path, prefix: &str, secret: &[u8; 32]) {
    let mut file = std::fs::File::options().create(true).write(true).truncate(true).mode(0o600).open(path).unwrap();
    let digits: String = secret.iter().map(|byte| format!("{byte:02x}")).collect();
    writeln!(file, "{prefix}{digits}").unwrap();
}
