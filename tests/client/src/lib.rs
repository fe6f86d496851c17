//! Drives the ledger of `tests/election` with the client's record builders, which are under test here.
//!
//! [`World::newest`] founds the election under the newest rules, and [`World::finished`] plays it to the Results seal.
//! A [`Setting`] selects older rules, for tests that read such ledgers.
//!
//! Under the newest rules, the election is as untidy as a real one. A test must type and expect what a person would:
//! a station's code and a candidate's ballot number. Only records and JSON have the internal numbers.
//!
//! | station | code | constituency | what is special |
//! |---|---|---|---|
//! | 1 | North/2 | 1 | |
//! | 2 | North/4 | 2 | it has a visitor |
//! | 3 | South/2 | | it is only for remote voting |
//! | 4 | South/1 | 1 | it goes offline, and has too few ballots to show them |
//! | 5 | East-1/2 | 2 | its scanner misses a ballot, so the scanner's counts are withheld |
//! | 6 | East-1/3 | 2 | it has no scanner, and has a mobile box |
//! | 7 | spare-1 | 2 | it is a spare: it never opens, and gets an empty protocol |
//!
//! Both ballots read "2. Асанов", "3. Ким" and "7. Ким". In constituency 1, the last of them has withdrawn. The nested
//! territories are those of [`tamga_test_election::untidy`]. Cells of two ballots may be shown.
//!
//! Older rules and [`Setting::TIDY`] have only stations 1 to 4, without codes, and the candidates К1 to К3.

#![allow(missing_docs, clippy::unwrap_used, clippy::missing_panics_doc, reason = "test code")]

pub mod copy;
pub mod day;
mod holders;
pub mod mirror;
mod old_rules;
pub mod pages;
pub mod tables;
pub mod untidy;
pub mod voters;

use ed25519_dalek::SigningKey;
use std::collections::BTreeMap;
use std::ops::{Deref, DerefMut};
use std::sync::Arc;
use tamga_author::author::{
    DefinitionPlan, GenesisDraft, GenesisPlan, Grant, IdentificationFacts, Mode, RecordBuilder, open_phase, phase,
};
use tamga_author::drafting::draft_stage_seal;
use tamga_author::registry::{
    CommissionKey, ImportedRegistry, PersonalNumber, Registry, RegistryAdapter as _, RegistryKey, TagKeys,
};
use tamga_import::roll::RollFile;
use tamga_ledger::definition::ExtraParts;
use tamga_ledger::ids::{Digest, RecordId, RollLeaf};
use tamga_ledger::judge::RULES_VERSION;
use tamga_ledger::kinds::{
    Attestation, AttestedVoter, Candidate, Code, Constituency, Decree, DefinitionPart, Form, FormLine, HolderClass,
    IdentificationMethod, KeyGrant, MajorityRule, NodeKeys, OfficialHour, Organisation, Phase, RotationReason,
    SeatRule, Stage, Station, StationPhase,
};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::sign::public_key;
use tamga_ledger::submission::Submission;
use tamga_ledger::trust::Trust;
use tamga_ledger::verdict::{Flag, FlagCode, Refusal, Verdict};
use tamga_platform::entropy::{Entropy, SeededEntropy};
use tamga_test_election::audited::sign_checkpoint;
use tamga_test_election::{World as Ledger, relation, title};
pub use tamga_test_election::{station_code, unit};
pub use voters::ROLL;

pub const EMBARGO_MS: u64 = 2_000_000;
pub const OPENS_MS: u64 = 1_000_000;
pub const CLOSES_MS: u64 = 1_900_000;

/// The parameters of a world's election.
#[derive(Debug, Clone, Copy)]
pub struct Setting {
    /// The time at which its clock starts.
    pub base_ms: u64,
    /// One seat in each constituency, for which a majority is needed.
    pub majority: bool,
    /// Version of the rules.
    pub rules: u32,
    /// Whether the election has labels, a withdrawal, and stations 5 to 7. That needs rules version 6.
    pub is_untidy: bool,
}

impl Setting {
    pub const NEWEST: Self = Self::version(RULES_VERSION);
    /// Only for a test whose subject is an election without codes or ballot numbers.
    pub const TIDY: Self = Self { is_untidy: false, ..Self::NEWEST };

    pub const fn version(rules: u32) -> Self {
        Self { base_ms: 0, majority: false, rules, is_untidy: rules >= 6 }
    }
}

/// Derives a key from a name.
pub fn key(name: &str) -> SigningKey {
    SigningKey::from_bytes(blake3::hash(name.as_bytes()).as_bytes())
}

fn placeholder_name(position: u32) -> String {
    format!("К{position}")
}

fn candidates() -> Vec<Candidate> {
    let candidate = |(position, sex)| Candidate {
        position,
        name_ky: placeholder_name(position),
        name_ru: placeholder_name(position),
        sex: Code::from_number(sex),
    };
    [(1, 0), (2, 1), (3, 0)].into_iter().map(candidate).collect()
}

pub fn form() -> Form {
    let line = |(code, discloses): (&str, u8)| FormLine {
        code: code.to_owned(),
        title: title(code),
        discloses: Code::from_number(discloses),
    };
    Form {
        code: "test".to_owned(),
        version: 1,
        lines: [("1", 0), ("2", 0), ("8", 0), ("9", 1), ("10", 1)].into_iter().map(line).collect(),
        relations: vec![
            relation(&["1"], 1, &["2"], 0),
            relation(&["2"], 1, &["8"], 1),
            relation(&["9"], 0, &["@invalid"], 1),
            relation(&["10"], 0, &["@valid"], 1),
        ],
    }
}

pub fn definition(setting: Setting) -> (DefinitionPlan, ExtraParts) {
    let seats = if setting.majority { 1 } else { 2 };
    let constituency =
        |number| Constituency { number, title: title(&format!("No {number}")), seats, candidates: candidates() };
    let station = |(number, station_kind, constituency)| Station {
        number,
        station_kind: Code::from_number(station_kind),
        constituency,
        title: format!("Station {number}"),
        opens_ms: setting.base_ms + OPENS_MS,
        closes_ms: setting.base_ms + CLOSES_MS,
        units: vec![1],
    };
    let mut plan = DefinitionPlan {
        constituencies: [1, 2].into_iter().map(constituency).collect(),
        stations: [(1, 0, 1), (2, 0, 2), (3, 1, 0), (4, 0, 1)].into_iter().map(station).collect(),
        forms: vec![form()],
        seat_rule: SeatRule { same_sex_max: 1, ballot_design: Digest([7; 32]) },
    };
    let extra = if setting.is_untidy { untidy::extend_definition(&mut plan) } else { ExtraParts::default() };
    (plan, extra)
}

pub fn organisation(name: &str, node: u32) -> Organisation {
    let of = |role: &str| public_key(&key(&format!("{name}/{role}")));
    Organisation {
        name: name.to_owned(),
        title: title(name),
        record_key: of("record"),
        standby_cosigner_key: of("standby"),
        nodes: vec![NodeKeys {
            id: node,
            cosigner_name: format!("{name}-{node}"),
            cosigner_key: of("cosigner"),
            log_key: of("log"),
            promise_key: of("promise"),
            batch_key: of("batch"),
            tls_spki_sha256: Digest([node as u8; 32]),
        }],
    }
}

pub const ORGANISATIONS: [&str; 3] = ["cec", "university", "observers"];

pub fn genesis_plan() -> GenesisPlan {
    genesis_plan_of(0)
}

fn genesis_plan_of(base_ms: u64) -> GenesisPlan {
    let organisations = ORGANISATIONS.into_iter().zip(1..).map(|(name, node)| organisation(name, node)).collect();
    GenesisPlan {
        real: false,
        title: title("A tiny election"),
        origin_prefix: "rehearsal.tamga.test".to_owned(),
        decree: Decree {
            number: "1".to_owned(),
            date: "2025-09-30".to_owned(),
            blake3: Digest([1; 32]),
            sha256: Digest([2; 32]),
        },
        organisations,
        quorum: None,
        cluster_epoch: 1,
        embargo_ms: base_ms + EMBARGO_MS,
        official_hours: vec![
            OfficialHour { label: "10:00".to_owned(), at_ms: base_ms + OPENS_MS + 300_000 },
            OfficialHour { label: "20:00".to_owned(), at_ms: base_ms + CLOSES_MS },
        ],
        checkpoint_interval_ms: 1_000,
        cell_papers_min: 2,
        attestation_validity_ms: 600_000,
        member_quorum: 2,
        offline_identifications_max: 10,
        retention_months: 12,
    }
}

/// Returns the genesis record of `plan`, signed by all its organisations, and the trust that follows from it.
pub fn sign_genesis(
    rules: u32,
    plan: GenesisPlan,
    parts: &[DefinitionPart],
    entropy: &dyn Entropy,
) -> (Submission, Trust) {
    let signers: Vec<_> = plan.organisations.iter().map(|one| key(&format!("{}/record", one.name))).collect();
    let draft = GenesisDraft::under(rules, plan, parts, entropy).unwrap();
    let election = draft.election_id();
    let shares: Vec<_> = signers.iter().map(|signer| draft.share(signer).unwrap()).collect();
    let genesis = draft.merge(&shares).unwrap();
    (genesis.clone(), Trust::from_submission(genesis, Some(&election)).unwrap())
}

/// All participants, and the ledger that they produce.
pub struct World {
    pub scribe: RecordBuilder,
    /// The state, clock and leaves. Its own record builders have other keys.
    ledger: Ledger,
    pub registry: Registry,
    pub voters: ImportedRegistry,
    pub trust: Trust,
    pub genesis: Submission,
    counters: BTreeMap<UnitId, u64>,
    setting: Setting,
}

impl Deref for World {
    type Target = Ledger;

    fn deref(&self) -> &Ledger {
        &self.ledger
    }
}

impl DerefMut for World {
    fn deref_mut(&mut self) -> &mut Ledger {
        &mut self.ledger
    }
}

impl World {
    /// Creates a world under the newest rules, with its genesis record, definition, keys, roll and holders.
    pub fn newest() -> Self {
        Self::with_voters(0)
    }

    /// Like [`newest`](Self::newest), with `more` extra voters at station 1, whom nobody can identify.
    pub fn with_voters(more: usize) -> Self {
        Self::founded(more, Setting::NEWEST)
    }

    pub fn founded(more: usize, setting: Setting) -> Self {
        let table = if setting.is_untidy { ROLL } else { voters::TIDY_ROLL };
        Self::from_plan(genesis_plan_of(setting.base_ms), table, more, setting)
    }

    /// Founds an election with this plan and the voters of `table`.
    pub fn from_plan(plan: GenesisPlan, table: &str, more: usize, setting: Setting) -> Self {
        Self::from_definition(plan, table, more, setting, definition(setting))
    }

    /// Like [`from_plan`](Self::from_plan), with any definition that has the same stations.
    pub fn from_definition(
        plan: GenesisPlan,
        table: &str,
        more: usize,
        setting: Setting,
        (lists, extra): (DefinitionPlan, ExtraParts),
    ) -> Self {
        let majority = setting.majority.then_some(MajorityRule::OF_ALL_WHO_TOOK_PART);
        let (parts, definition) = lists.into_all_parts(majority, &extra).unwrap();
        let entropy = Arc::new(SeededEntropy::new(1));
        let (genesis, trust) = sign_genesis(setting.rules, plan, &parts, &*entropy);
        let election = *trust.election_id();
        let tags = TagKeys::new(election, RegistryKey::new([3; 32]), CommissionKey::new([4; 32]));
        let table = RollFile::new(table.as_bytes()).with_codes(definition.station_labels());
        let (roll, ..) = table.import(&tags, None, None, |_, _| {}).unwrap();
        let mut world = Self {
            scribe: RecordBuilder::new(election, entropy.clone()),
            ledger: Ledger { time_ms: setting.base_ms + 1_000, ..Ledger::empty() },
            registry: Registry::new(election, key("registry"), entropy),
            voters: roll.into_registry(tags).unwrap(),
            trust,
            genesis: genesis.clone(),
            counters: BTreeMap::new(),
            setting,
        };
        world.accept(genesis);
        for part in world.scribe.definition(&key("cec/record"), &parts).unwrap() {
            world.accept(part);
        }
        world.register(&world.grants());
        let rolls = world.voters.rolls().unwrap();
        for station in definition.stations().keys().copied() {
            let mut leaves = rolls.get(&station).cloned().unwrap_or_default();
            if station == 1 && more > 0 {
                let mut bytes = vec![0; more * RollLeaf::LEN];
                blake3::Hasher::new().update(b"more voters").finalize_xof().fill(&mut bytes);
                leaves.extend(bytes.chunks(RollLeaf::LEN).map(|leaf| RollLeaf::try_from(leaf).unwrap()));
                leaves.sort_unstable();
            }
            for chunk in world.scribe.roll(world.registry.key(), station, 1, leaves).unwrap() {
                world.accept(chunk);
            }
        }
        if setting.rules >= 4 {
            world.appoint_holders();
        }
        if setting.is_untidy {
            world.record_withdrawal();
        }
        world
    }

    /// Has two organisations register keys.
    pub fn register(&mut self, grants: &[KeyGrant]) {
        if self.state.rules() < 4 {
            return self.register_before_4(grants);
        }
        let signers = [&key("cec/record"), &key("university/record")];
        for registration in self.scribe.register_keys_jointly(&signers, grants).unwrap() {
            self.accept(registration);
        }
    }

    /// Lists the units that have keys and open, which are all but the spare and any box that a test has added.
    pub fn list_working_units(&self) -> Vec<UnitId> {
        let mut units = Vec::from([1, 2, 3, 4].map(unit));
        if self.setting.is_untidy {
            units.extend([unit(untidy::WITHHOLDING), unit(untidy::WITHOUT_SCANNER), untidy::MOBILE_BOX]);
        }
        units
    }

    fn grants(&self) -> Vec<KeyGrant> {
        let election = self.scribe.election();
        let grant = |class, scope, name: &str| Grant::new(class, scope).possess(election, &key(name));
        let mut grants = vec![grant(HolderClass::Registry, Scope::Election, "registry")];
        for unit in self.list_working_units() {
            let station = unit.station;
            let scope = Scope::Unit(unit);
            grants.push(grant(HolderClass::Device, scope, &name_device(unit)));
            if unit.is_mobile() {
                continue;
            }
            if station != untidy::WITHOUT_SCANNER {
                grants.push(grant(HolderClass::Scanner, scope, &format!("scanner {station}")));
            }
            for member in ["chair", "secretary"] {
                grants.push(grant(HolderClass::Member, Scope::Station(station), &format!("{member} {station}")));
            }
        }
        grants
    }

    /// Submits a record and returns its verdict.
    pub fn submit(&mut self, submission: Submission) -> Verdict {
        self.time_ms += 100;
        self.ledger.submit(&submission)
    }

    pub fn accept(&mut self, submission: Submission) -> RecordId {
        let id = submission.signed.id();
        assert_eq!(self.submit(submission), Verdict::Accepted(Vec::new()));
        id
    }

    pub fn refuse(&mut self, submission: Submission, refusal: Refusal) {
        assert_eq!(self.submit(submission), Verdict::Refused(refusal));
    }

    pub fn members(station: u32) -> [SigningKey; 2] {
        [key(&format!("chair {station}")), key(&format!("secretary {station}"))]
    }

    pub fn report(&self, station: u32, body: &StationPhase) -> Submission {
        self.report_at(unit(station), body)
    }

    fn report_at(&self, unit: UnitId, body: &StationPhase) -> Submission {
        self.scribe.phase(&Self::members(unit.station).each_ref(), unit, body).unwrap()
    }

    pub fn attest(&self, station: u32, number: &str) -> (IdentificationFacts, Attestation) {
        self.attest_at(unit(station), number)
    }

    fn attest_at(&self, unit: UnitId, number: &str) -> (IdentificationFacts, Attestation) {
        let number: PersonalNumber = number.parse().unwrap();
        let voter = self.voters.find(&number).unwrap().unwrap();
        let attested = AttestedVoter {
            unit,
            device: public_key(&key(&name_device(unit))).id(),
            tag: voter.tag,
            home_station: voter.home_station,
            method: IdentificationMethod::Fingerprint.code(),
        };
        let attestation = self.registry.attest(&attested, self.time_ms);
        let facts = IdentificationFacts {
            unit,
            tag: voter.tag,
            home_station: voter.home_station,
            method: IdentificationMethod::Fingerprint.code(),
            mode: if voter.home_station == unit.station { Mode::Local } else { Mode::Remote },
            device_counter: 0,
            attestation: Some(attestation.clone()),
        };
        (facts, attestation)
    }

    /// An identification as the device at that station makes it.
    pub fn identify(&mut self, station: u32, number: &str) -> Submission {
        let (facts, _) = self.attest(station, number);
        self.identify_as(station, facts)
    }

    pub fn identify_as(&mut self, station: u32, facts: IdentificationFacts) -> Submission {
        self.identify_at(unit(station), facts)
    }

    fn identify_at(&mut self, unit: UnitId, facts: IdentificationFacts) -> Submission {
        let counter = self.counters.entry(unit).or_default();
        *counter += 1;
        let facts = IdentificationFacts { device_counter: *counter, ..facts };
        self.scribe.identification(&key(&name_device(unit)), &facts).unwrap()
    }

    /// Returns the tree head that a checkpoint cut at the next record's time would have.
    pub fn cut_head(&mut self) -> tamga_ledger::tree::TreeHead {
        self.time_ms += 1_000;
        self.state.head()
    }

    /// Signs a stage's seal over the ledger as it is now. A second organisation signs if the rules need one.
    pub fn sign_seal(&mut self, stage: Stage) -> Submission {
        if self.state.rules() < 4 {
            return self.sign_seal_before_4(stage);
        }
        self.cut_head();
        let keys = [key("cec/record"), key("university/record")];
        let keys: Vec<_> = keys.iter().take(if matches!(stage, Stage::Roll | Stage::Voting) { 1 } else { 2 }).collect();
        let signers: Vec<_> = keys.iter().map(|key| public_key(key)).collect();
        let root = Some(self.state.admitted_root());
        draft_stage_seal(&self.scribe, &self.state, stage, &signers, root, self.time_ms).unwrap().sign(&keys).unwrap()
    }

    /// Seals a stage. The only flag that this allows is the Voting seal's, for the spare that never opened.
    pub fn accept_seal(&mut self, stage: Stage) {
        let seal = self.sign_seal(stage);
        let names_spare = stage == Stage::Voting && self.setting.is_untidy;
        let flags = names_spare.then(|| Flag::with(FlagCode::UnitsNeverOpened, 1));
        assert_eq!(self.submit(seal), Verdict::Accepted(flags.into_iter().collect()));
    }

    /// Has every organisation sign a Statement of its own.
    pub fn state_jointly(&mut self, statement: &tamga_ledger::kinds::Statement) {
        for name in ORGANISATIONS {
            let own = key(&format!("{name}/record"));
            let draft = self.scribe.draft(Scope::Election, &[public_key(&own)], statement);
            self.accept(draft.unwrap().sign(&[&own]).unwrap());
        }
    }

    pub fn seal_roll(&mut self) {
        self.accept_seal(Stage::Roll);
    }

    /// Has the commission revoke the key with this name.
    pub fn revoke(&mut self, name: &str) -> Verdict {
        let commission = key("cec/record");
        let revoked = [public_key(&key(name)).id()];
        let draft = self.scribe.revoke_keys(&[public_key(&commission)], &revoked, RotationReason::Compromised);
        self.submit(draft.unwrap().sign(&[&commission]).unwrap())
    }

    pub fn open_all(&mut self) {
        self.time_ms = self.setting.base_ms + OPENS_MS;
        for unit in self.list_working_units() {
            let total = self.state.roll(unit.station).map_or(0, |roll| roll.total());
            let report = self.report_at(unit, &open_phase(total));
            self.accept(report);
        }
    }

    /// Seals the roll and opens all units but the spare.
    pub fn open_polls(&mut self) {
        self.seal_roll();
        self.open_all();
    }

    /// Like [`open_polls`](Self::open_polls), for a world that was just founded.
    pub fn opened(mut self) -> Self {
        self.open_polls();
        self
    }

    /// The checkpoint of the state, cosigned by `organisations` and signed as the log by the first node.
    pub fn checkpoint(&self, organisations: &[&str]) -> String {
        let cosigners = organisations.iter().map(|name| {
            let number = ORGANISATIONS.iter().position(|one| one == name).unwrap() + 1;
            (format!("{name}-{number}"), key(&format!("{name}/cosigner")))
        });
        sign_checkpoint(&self.trust, &self.state.head(), cosigners, self.time_ms / 1000, key("cec/log"))
    }
}

/// Returns the name from which a unit's device [derives its key](key).
fn name_device(unit: UnitId) -> String {
    format!("{} {}", if unit.is_mobile() { "box device" } else { "device" }, unit.station)
}

/// Balance reports, so that the ledger has more entries than one bundle.
pub fn phase_filler(world: &mut World, reports: u32) {
    for number in 0..reports {
        let report = world.report(number % 3 + 1, &phase(Phase::Balance));
        world.time_ms -= 50;
        world.accept(report);
    }
}
