//! Worlds under rules version 4 or later. They have four organisations, so a quorum can act without the commission.

use super::counted::hand_protocol;
use super::founding::PLAIN_NAME;
use super::older_rules::CLOSES_MS;
use super::untidy::{Untidiness, add_labels};
use super::{
    EMBARGO_MS, ElectionSettings, VOTERS_A_STATION, World, bodies, counted, founding, id, member_key, promise_key,
    record_key, scanner_key, sign_genesis, title, unit, voter,
};
use ed25519_dalek::SigningKey;
use tamga_ledger::definition::{ExtraParts, LegalChoices, part_digest};
use tamga_ledger::ids::{Digest, Maybe};
use tamga_ledger::kinds::Code;
use tamga_ledger::kinds::*;
use tamga_ledger::record::{RECORD_BYTES_MAX, Record, Scope, UnitId};
use tamga_ledger::submission::Submission;
use tamga_ledger::verdict::Verdict;
use tamga_ledger::{codec, commitment};

/// The kinds of record that a member's key may sign.
pub fn member_kinds() -> Vec<Kind> {
    vec![
        Kind::StationPhase,
        Kind::IdentificationVoid,
        Kind::BallotBatch,
        Kind::TotalOpening,
        Kind::Protocol,
        Kind::Countersign,
        Kind::Case,
        Kind::CellProof,
        Kind::ProtocolNotice,
        Kind::UnitSetup,
        Kind::KeyReplacement,
    ]
}

/// Describes an election under rules version 4 or later. By default it has the stations and constituencies of the other
/// test elections.
#[derive(Debug)]
pub struct Plan4 {
    pub founding: ElectionSettings,
    /// Keeps only constituency 1, and moves every ordinary station into it.
    pub single_constituency: bool,
    /// The number of constituencies to add to the default two.
    pub more_constituencies: u32,
    /// Whether each constituency has a single seat and requires a majority to win it.
    pub majority: bool,
    /// The ballot positions of the female candidates in every constituency.
    pub women: Vec<u32>,
    /// The stations that also have a mobile box as unit 2.
    pub mobile_boxes: Vec<u32>,
    /// Overrides of the default closing time, as (station, closing time) pairs.
    pub closing_times_ms: Vec<(u32, u64)>,
    pub extra: ExtraParts,
    /// The features that the plan adds to the other fields under the newest rules.
    pub untidy: Untidiness,
}

impl Plan4 {
    pub fn new() -> Self {
        Self {
            founding: ElectionSettings { rules: 4, ..founding(4) },
            single_constituency: false,
            more_constituencies: 0,
            majority: false,
            women: vec![2],
            mobile_boxes: Vec::new(),
            closing_times_ms: Vec::new(),
            extra: ExtraParts::default(),
            untidy: Untidiness::ALL,
        }
    }

    /// Like [`new`](Self::new), but stays exactly as its fields say under any rules. This is for fixed bytes.
    pub fn plain() -> Self {
        Self { untidy: Untidiness::NONE, ..Self::new() }
    }

    /// Like [`new`](Self::new), but under the newest rules.
    pub fn newest() -> Self {
        Self { founding: founding(4), ..Self::new() }
    }

    /// Returns a mutable reference to the legal choices, adding them to the definition if it has none yet.
    pub fn choices(&mut self) -> &mut LegalChoices {
        self.extra.choices.get_or_insert_default()
    }

    pub fn parts(&self) -> Vec<DefinitionPart> {
        let mut parts = self.founding.parts();
        let mut constituencies = self.adjust_constituencies(&parts[0].content);
        let mut extra = ExtraParts { without_scanner: self.list_units_without_scanner(), ..self.extra.clone() };
        if self.untidiness().has_labels {
            add_labels(&mut extra, &self.founding.stations, &mut constituencies, |_| PLAIN_NAME.to_owned());
        }
        for part in &mut parts {
            match part.part_kind.known() {
                Some(PartKind::Constituencies) => part.content = codec::encode(&constituencies),
                Some(PartKind::Stations) => part.content = self.adjust_stations(&part.content),
                _ => {}
            }
        }
        if self.majority {
            let content = codec::encode(&MajorityRule::OF_ALL_WHO_TOOK_PART);
            parts.push(DefinitionPart {
                part_kind: PartKind::MajorityRule.code(),
                number: parts.len() as u32,
                content,
            });
        }
        parts.extend(extra.to_parts(parts.len() as u32));
        parts
    }

    pub fn election(&self) -> Election {
        let parts = self.parts().iter().map(|part| part_digest(&part.to_bytes())).collect();
        let mut election = Election { title: title("fourth"), parts, ..self.founding.election() };
        if self.extra.parallel.is_some() {
            "rehearsal.unofficial.example/test".clone_into(&mut election.origin_prefix);
        }
        election
    }

    fn untidiness(&self) -> Untidiness {
        self.untidy.restrict(self.founding.rules, &self.extra)
    }

    /// Returns the mobile box that an untidy plan gets if the test has chosen none.
    fn find_added_box(&self) -> Option<UnitId> {
        let (station, ..) = self.founding.stations.iter().rfind(|(_, kind, _)| *kind == 0)?;
        let is_added = self.untidiness().has_hand_counts && self.mobile_boxes.is_empty();
        is_added.then_some(UnitId { station: *station, unit: 2 })
    }

    fn list_units_without_scanner(&self) -> Vec<UnitId> {
        let mut units = self.extra.without_scanner.clone();
        let has_station_4 = self.founding.stations.iter().any(|(station, ..)| *station == 4);
        if self.untidiness().has_hand_counts && units.is_empty() && has_station_4 {
            units.push(unit(4));
        }
        if let Some(added) = self.find_added_box() {
            units.insert(units.partition_point(|other| *other < added), added);
        }
        units
    }

    fn adjust_constituencies(&self, content: &[u8]) -> Vec<Constituency> {
        let mut constituencies: Vec<Constituency> = codec::decode(content, RECORD_BYTES_MAX).unwrap();
        for number in 3..3 + self.more_constituencies {
            constituencies.push(Constituency { number, ..constituencies[0].clone() });
        }
        if self.single_constituency {
            constituencies.truncate(1);
        }
        if self.majority {
            constituencies.iter_mut().for_each(|constituency| constituency.seats = 1);
        }
        for candidate in constituencies.iter_mut().flat_map(|constituency| &mut constituency.candidates) {
            candidate.sex = Code::from_number(u8::from(self.women.contains(&candidate.position)));
        }
        constituencies
    }

    fn adjust_stations(&self, content: &[u8]) -> Vec<u8> {
        let mut stations: Vec<Station> = codec::decode(content, RECORD_BYTES_MAX).unwrap();
        let added_box = self.find_added_box().map(|added| added.station);
        for station in &mut stations {
            if self.single_constituency {
                station.constituency = station.constituency.min(1);
            }
            if self.mobile_boxes.contains(&station.number) || added_box == Some(station.number) {
                station.units.push(2);
            }
            if let Some((_, closes_ms)) = self.closing_times_ms.iter().find(|(number, _)| *number == station.number) {
                station.closes_ms = *closes_ms;
            }
        }
        codec::encode(&stations)
    }
}

impl World {
    /// Returns a test ledger under rules version 4 that contains only the genesis record and the definition.
    pub fn defined_4(plan: &Plan4) -> Self {
        let mut world = Self::empty();
        assert_eq!(world.submit(&sign_genesis(&plan.election())), Verdict::Accepted(vec![]));
        for part in plan.parts() {
            assert_eq!(world.by_organisations(&[1], Scope::Election, &part), Verdict::Accepted(vec![]));
        }
        world
    }

    /// Returns a test election in which the definition, all keys and the rolls of the ordinary stations are recorded.
    /// The roll is not sealed yet.
    pub fn enrolled_4(plan: &Plan4) -> Self {
        let mut world = Self::defined_4(plan);
        world.register_station_keys();
        for (station, ..) in plan.founding.stations.iter().filter(|(_, kind, _)| *kind == 0) {
            assert_eq!(world.roll(*station), Verdict::Accepted(vec![]));
        }
        world
    }

    /// Has two organisations register the keys of the registry and of every station.
    pub fn register_station_keys(&mut self) {
        for grants in self.station_grants(&member_kinds()).chunks(GRANTS_MAX) {
            let registration = KeyRegistration { grants: grants.to_vec() };
            assert_eq!(self.by_organisations(&[1, 2], Scope::Election, &registration), Verdict::Accepted(vec![]));
        }
    }

    /// Returns a test ledger in which the holders are appointed, the roll is sealed, and unit 1 of each given station
    /// is open. In an untidy election a candidate has withdrawn, and the added box is unused until a test opens it.
    pub fn open_4(plan: &Plan4, stations: &[u32]) -> Self {
        let mut world = Self::enrolled_4(plan);
        world.appoint_holders();
        world.record_withdrawal(plan.untidiness());
        assert_eq!(world.seal(Stage::Roll), Verdict::Accepted(vec![]));
        for station in stations {
            assert_eq!(world.report(unit(*station), Phase::Open, Counters::default()), Verdict::Accepted(vec![]));
        }
        // Where two members are no majority, the box simply never opens.
        let has_majority = |added: &UnitId| {
            world.state.definition().protocol_quorum(world.state.election().unwrap(), added.station) <= 2
        };
        if let Some(added) = plan.find_added_box().filter(has_majority) {
            let unused = UnitSetup { setup: Setup::Unused.code() };
            assert_eq!(world.by_members_of(added, &unused), Verdict::Accepted(vec![]));
        }
        world
    }

    /// Submits a record signed by these organisations. The first one listed is the record's author. Organisation 1 is
    /// the commission.
    pub fn by_organisations<B: Body>(&mut self, organisations: &[u32], scope: Scope, body: &B) -> Verdict {
        let keys: Vec<SigningKey> = organisations.iter().copied().map(record_key).collect();
        self.record(scope, &keys.iter().collect::<Vec<_>>(), body)
    }

    /// Submits a record about `unit`, signed by the members of that unit's station.
    pub fn by_members_of<B: Body>(&mut self, unit: UnitId, body: &B) -> Verdict {
        let [chair, secretary] = members(unit.station);
        self.record(Scope::Unit(unit), &[&chair, &secretary], body)
    }

    /// Submits a unit's phase report.
    pub fn report(&mut self, unit: UnitId, phase: Phase, counters: Counters) -> Verdict {
        let list_total = if self.state.roll(unit.station).is_some() { VOTERS_A_STATION } else { 0 };
        self.by_members_of(unit, &bodies::phase(phase, list_total, counters, id(&member_key(unit.station, 1))))
    }

    /// Identifies voters at `station`. `numbers` is the range of voter numbers to take from the roll of station `home`.
    pub fn admit(&mut self, station: u32, home: u32, numbers: std::ops::Range<u32>) {
        for number in numbers {
            assert_eq!(self.identify(station, home, voter(home, number)), Verdict::Accepted(vec![]));
        }
    }

    /// Closes a station with correct counters, advancing the clock to closing time if necessary.
    ///
    /// If the station has a working scanner, a single ballot batch is submitted first. `ballots` gives the number of
    /// ballots for each constituency. Every ballot is a vote for the first candidate.
    pub fn close_4(&mut self, station: u32, ballots: [u64; 2]) {
        self.time_ms = self.time_ms.max(CLOSES_MS);
        if self.state.has_working_scanner(unit(station)) {
            let mut cells = counted::cells(station, 1, ballots.map(|ballots| [ballots, 0, 0, 0, 0]));
            cells.truncate(self.state.definition().constituencies().len());
            let batch = BallotBatch { number: 1, cells, last: Code::TRUE };
            let verdict = self.record(Scope::Unit(unit(station)), &[&scanner_key(station)], &batch);
            assert_eq!(verdict, Verdict::Accepted(vec![]));
        }
        assert_eq!(self.report(unit(station), Phase::Close, self.true_counters(station)), Verdict::Accepted(vec![]));
    }

    /// Returns the counters that a station's first unit should give in a phase report, computed from the ledger's
    /// state.
    pub fn true_counters(&self, station: u32) -> Counters {
        let recorded = self.state.unit(unit(station)).unwrap();
        Counters {
            identified_local: recorded.identified_local,
            identified_remote: recorded.identified_remote,
            slips: recorded.identified() as u32,
            printed_own: recorded.identified_local,
            printed_other: recorded.identified_remote,
            scanned: recorded.papers() as u32,
            ..Counters::default()
        }
    }

    /// Publishes the admission table, as node 1 would once voting is over.
    pub fn publish_admissions(&mut self) {
        for table in self.state.admission_tables(self.time_ms) {
            assert_eq!(self.record(Scope::Election, &[&promise_key(1)], &table), Verdict::Accepted(vec![]));
        }
    }

    /// Advances the clock to the end of the embargo if necessary, publishes the admission table, and submits the
    /// commission's Voting seal.
    pub fn seal_voting_4(&mut self) -> Verdict {
        self.time_ms = self.time_ms.max(EMBARGO_MS);
        self.publish_admissions();
        self.seal_by(&[1], Stage::Voting)
    }

    /// Submits a valid seal for `stage`, signed by these organisations.
    pub fn seal_by(&mut self, organisations: &[u32], stage: Stage) -> Verdict {
        let mut seal = self.seal_of(stage);
        if stage == Stage::Results {
            seal.tally = Maybe(Some(tamga_ledger::tally::results_digest(&self.state, self.time_ms)));
        }
        if stage == Stage::Voting {
            let units = self.state.never_opened().collect();
            return self.by_organisations(organisations, Scope::Election, &VotingSeal { seal, units });
        }
        self.by_organisations(organisations, Scope::Election, &seal)
    }

    /// Submits a protocol for a station's first unit, signed by its members. It corrects the unit's current protocol,
    /// if any.
    pub fn file_protocol(&mut self, station: u32, body: &Protocol) -> Verdict {
        self.file_protocol_by(unit(station), &members(station), body)
    }

    /// Like [`file_protocol`](Self::file_protocol), for any unit and with any signers.
    pub fn file_protocol_by(&mut self, unit: UnitId, keys: &[SigningKey], body: &Protocol) -> Verdict {
        let keys: Vec<&SigningKey> = keys.iter().collect();
        let side = body.basis.known().unwrap().side();
        let in_force = self.state.unit(unit).and_then(|unit| unit.protocol(side)).map(|protocol| protocol.id);
        let record = Record { supersedes: Maybe(in_force), ..self.draft(Scope::Unit(unit), &keys, body) };
        let record = self.state.name_recount_order(record, self.time_ms);
        self.submit(&Submission::public(record.sign(&keys).unwrap()))
    }
}

/// Returns the signing keys of two members of a station, which is enough for a member quorum.
pub fn members(station: u32) -> [SigningKey; 2] {
    [member_key(station, 1), member_key(station, 2)]
}

/// Returns the body of a record that replaces the registered key `old` with `new`.
pub fn replacement(world: &World, old: &SigningKey, new: &SigningKey) -> KeyReplacement {
    let entry = world.state.key(&id(old)).unwrap();
    let KeyGrant { key, class, scope, possession, .. } = world.grant(new, entry.class, entry.scope, &[]);
    let keys = vec![ReplacementKey { old: id(old), key, class, scope, possession }];
    KeyReplacement { keys, reason: RotationReason::Lost.code() }
}

/// Returns a hand protocol whose lines agree with its counts. `hidden` needs one cell for each constituency that
/// `shown` does not cover. Empty cells get the identity commitment, and the others use [`counted::hand_blinding`].
pub fn protocol_4(station: u32, shown: &[u64], hidden: &[(u32, [u64; 5])]) -> Protocol {
    let ballots: u64 = shown.iter().sum();
    let invalid = shown.last().copied().unwrap_or(0);
    let lines = [ballots.max(VOTERS_A_STATION.into()), ballots, invalid, ballots - invalid];
    let mut body = hand_protocol(station, lines, shown, hidden);
    body.cells.iter_mut().filter(|cell| cell.papers == 0).for_each(|cell| cell.commitment = commitment::sum(&[]));
    body
}

/// Returns `body` marked as transcribed from the paper original.
pub fn transcribed(body: Protocol) -> Protocol {
    Protocol { basis: ProtocolBasis::Transcribed.code(), scan: Maybe(Some(Digest([5; 32]))), ..body }
}

/// Returns a final legal act that takes effect at once.
pub fn legal_act(number: &str, issuer: Issuer, effect: ActEffect) -> LegalAct {
    LegalAct {
        number: number.to_owned(),
        date: "2025-11-30".to_owned(),
        issuer: issuer.code(),
        issuer_number: 0,
        effect,
        effective_ms: 0,
        final_act: Code::TRUE,
        document: Digest([3; 32]),
    }
}
