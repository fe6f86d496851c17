//! Founds a scenario's election honestly: the definition, the enrolment, the holders and the sealed roll.

use super::{Keys, UnitTruth, World, organisations};
use crate::scenario::{
    ALLOWANCE, CEILING, CELL_MIN, ListRule, MEMBER_QUORUM, MajorityOf, Party, ROLL, Rule, Scenario, WOMEN,
};
use crate::search::Coverage;
use crate::untidy::{make_untidy, name_ballot};
use ed25519_dalek::SigningKey;
use std::cell::RefCell;
use std::collections::HashMap;
use tamga_ledger::codec;
use tamga_ledger::definition::{
    AgainstAllRule, Base, CancelledLimit, CarriedKeys, CountingRule, Round, StationLimits, StruckVotes, TieRule,
    VisitorCounts, Visitors, part_digest,
};
use tamga_ledger::judge::NewLeaf;
use tamga_ledger::kinds::{
    Body, Candidate, Constituency, DefinitionPart, Election, GRANTS_MAX, HolderClass, KeyGrant, KeyRegistration, Kind,
    PartKind, SeatRule, Sex, Stage,
};
use tamga_ledger::record::{RECORD_BYTES_MAX, Scope, UnitId};
use tamga_ledger::state::State;
use tamga_test_election::planned::{Plan4, member_kinds};
use tamga_test_election::remote::holder_key;
use tamga_test_election::{self as kit, bodies};

/// An election at its Roll seal.
#[derive(Clone, Default)]
struct FoundedElection {
    state: State,
    time_ms: u64,
    sequence: u64,
    leaves: Vec<NewLeaf>,
    keys: Keys,
    coverage: Coverage,
}

thread_local! {
    /// The elections founded so far, by scenario, rules version and whether they are signed. Founding takes as long as
    /// a story, and there are only a few thousand different ones.
    static FOUNDED: RefCell<HashMap<(Scenario, u32, bool), FoundedElection>> = RefCell::default();
}

impl<'a> World<'a> {
    pub(crate) fn new(scenario: &'a Scenario, rules: u32, is_signed: bool) -> Self {
        // Only a dishonest minority changes the definition, because its station has more seats.
        let party = if matches!(scenario.party, Party::Minority(_)) { scenario.party } else { Party::Nobody };
        let key = (Scenario { party, ..scenario.clone() }, rules, is_signed);
        let found = || {
            let empty = FoundedElection { time_ms: kit::NOON_MS, sequence: 1, ..FoundedElection::default() };
            let mut world = World::resume(scenario, empty, is_signed);
            world.set_up(rules, None);
            let kit::World { state, time_ms, sequence, leaves } = world.ledger;
            FoundedElection { state, time_ms, sequence, leaves, keys: world.keys, coverage: world.coverage }
        };
        Self::resume(scenario, FOUNDED.with_borrow_mut(|all| all.entry(key).or_insert_with(found).clone()), is_signed)
    }

    /// Founds the second round, with the keys that `first` carries over.
    pub(crate) fn from_first_round(scenario: &'a Scenario, first: &World<'_>) -> Self {
        let keys = Keys { later: Default::default(), ..first.keys.clone() };
        let empty = FoundedElection { time_ms: kit::NOON_MS, sequence: 1, keys, ..FoundedElection::default() };
        let mut world = Self::resume(scenario, empty, first.is_signed);
        world.set_up(first.state().rules(), Some(first.state().keys_to_carry(first.state().definition())));
        let has_vacancy = |station: &u32| !world.keys.members[station].iter().all(|key| world.is_valid(key));
        world.keys.vacated = scenario.stations().filter(has_vacancy).collect();
        world
    }

    fn resume(scenario: &'a Scenario, founded: FoundedElection, is_signed: bool) -> Self {
        let FoundedElection { state, time_ms, sequence, leaves, keys, coverage } = founded;
        Self {
            scenario,
            ledger: kit::World { state, time_ms, sequence, leaves },
            is_signed,
            keys,
            units: scenario.units().into_iter().map(|unit| (unit, UnitTruth::default())).collect(),
            remote: Default::default(),
            arrived: Default::default(),
            acts: Vec::new(),
            sealed_acts: 0,
            copies: Vec::new(),
            printouts: Default::default(),
            held: Vec::new(),
            opened: Default::default(),
            scans: Vec::new(),
            plans: Vec::new(),
            bad_shares: Default::default(),
            public_sums: Default::default(),
            violations: Vec::new(),
            coverage,
        }
    }

    fn set_up(&mut self, rules: u32, carried: Option<CarriedKeys>) {
        let scenario = self.scenario;
        let mut plan = define(scenario, rules);
        plan.extra.carried_keys = carried;
        let mut parts = plan.parts();
        parts.iter_mut().for_each(|part| fit_ballot(scenario, rules, part));
        let election = Election {
            cell_papers_min: CELL_MIN as u32,
            offline_identifications_max: ALLOWANCE,
            member_quorum: MEMBER_QUORUM,
            parts: parts.iter().map(|part| part_digest(&part.to_bytes())).collect(),
            ..plan.election()
        };
        assert!(self.admit(&kit::sign_genesis(&election)).is_accepted());
        parts.iter().for_each(|part| self.record(Scope::Election, &organisations(&[1]), part));
        if scenario.is_publication {
            // The commission signs what a station's members sign elsewhere.
            self.keys.members = scenario.stations().map(|station| (station, organisations(&[1]))).collect();
            self.note_export(&[tamga_ledger::state::ExportFact::ListComplete]);
            return;
        }
        if !scenario.is_second_round {
            self.enrol();
        }
        for station in (1..=scenario.ordinary_stations).filter(|station| Some(*station) != scenario.without_roll) {
            let roll = bodies::roll((0..ROLL).map(|number| kit::tag(kit::voter(station, number))));
            self.record(Scope::Station(station), &[kit::registry_key()], &roll);
        }
        self.record(Scope::Election, &organisations(&[1, 2, 3]), &self.ledger.holders_body(2, 3));
        for holder in 1..=3 {
            self.record(Scope::Election, &[holder_key(holder)], &self.ledger.key_test(holder));
        }
        self.seal(&organisations(&[1]), Stage::Roll);
        assert!(self.is_sealed(Stage::Roll));
        if let Some(unit) = scenario.spare_box {
            self.declare_unused(unit);
        }
    }

    fn record<B: Body>(&mut self, scope: Scope, keys: &[SigningKey], body: &B) {
        let verdict = self.submit(scope, keys, body);
        assert!(verdict.is_accepted(), "{:?}: {verdict}", B::KIND);
    }

    fn enrol(&mut self) {
        let kinds = [Kind::RollChunk, Kind::RollAmendment, Kind::Identification];
        let mut grants = vec![self.ledger.grant(&kit::registry_key(), HolderClass::Registry, Scope::Election, &kinds)];
        for unit in self.scenario.units() {
            if Some(unit) == self.scenario.spare_box {
                continue;
            }
            let device = self.keys.create();
            grants.push(self.grant(&device, HolderClass::Device, unit));
            self.keys.devices.insert(unit, device);
            if unit.is_mobile() {
                continue;
            }
            let scanner = self.keys.create();
            grants.push(self.grant(&scanner, HolderClass::Scanner, unit));
            self.keys.scanners.insert(unit, scanner);
            let members: Vec<SigningKey> = (0..self.scenario.seats(unit.station)).map(|_| self.keys.create()).collect();
            grants.extend(members.iter().map(|key| self.grant(key, HolderClass::Member, unit)));
            self.keys.members.insert(unit.station, members);
        }
        for grants in grants.chunks(GRANTS_MAX) {
            self.record(Scope::Election, &organisations(&[1, 2]), &KeyRegistration { grants: grants.to_vec() });
        }
    }

    /// Returns the usual grant for a key of `class` that works at `unit`.
    pub(super) fn grant(&self, key: &SigningKey, class: HolderClass, unit: UnitId) -> KeyGrant {
        let (scope, kinds) = match class {
            HolderClass::Member => (Scope::Station(unit.station), member_kinds()),
            HolderClass::Device => (Scope::Unit(unit), vec![Kind::Identification]),
            HolderClass::Scanner => (Scope::Unit(unit), vec![Kind::BallotBatch]),
            _ => (Scope::Election, vec![Kind::Countersign, Kind::Case]),
        };
        self.ledger.grant(key, class, scope, &kinds)
    }
}

/// Gives the test election the scenario's candidates, seats and quota.
fn fit_ballot(scenario: &Scenario, rules: u32, part: &mut DefinitionPart) {
    if part.part_kind == PartKind::Constituencies {
        let mut all: Vec<Constituency> = codec::decode(&part.content, RECORD_BYTES_MAX).unwrap();
        for constituency in &mut all {
            let first = constituency.candidates[0].clone();
            let nominate = |position| Candidate {
                position,
                sex: if WOMEN.contains(&position) { Sex::Female } else { Sex::Male }.code(),
                ..first.clone()
            };
            constituency.candidates = (1..=scenario.candidates() as u32).map(nominate).collect();
            constituency.seats = scenario.mandates() as u32;
            if rules >= 6 {
                name_ballot(scenario, constituency);
            }
        }
        part.content = codec::encode(&all);
    } else if part.part_kind == PartKind::SeatRule && scenario.is_large {
        let rule: SeatRule = codec::decode(&part.content, RECORD_BYTES_MAX).unwrap();
        part.content = codec::encode(&SeatRule { same_sex_max: 2, ..rule });
    }
}

pub(crate) fn define(scenario: &Scenario, rules: u32) -> Plan4 {
    let mut plan = Plan4 {
        single_constituency: scenario.majority.is_some(),
        majority: scenario.majority.is_some() && !scenario.is_second_round,
        mobile_boxes: scenario.mobile_boxes.clone(),
        ..Plan4::plain()
    };
    plan.founding.rules = rules;
    let describe = |station| {
        let constituency = scenario.constituency_of(station);
        (station, u8::from(constituency == 0), constituency)
    };
    plan.founding.stations = scenario.stations().map(describe).collect();
    plan.extra.without_scanner = scenario.units().into_iter().filter(|unit| unit.is_mobile()).collect();
    if rules >= 5 {
        let limits = |station| StationLimits::new(station, scenario.seats(station), 1, CEILING as u32);
        plan.extra.station_limits = scenario.stations().map(limits).collect();
    }
    if scenario.is_publication {
        define_publication(scenario, &mut plan);
    }
    if rules >= 6 {
        make_untidy(scenario, &mut plan);
    }

    let choices = plan.choices();
    choices.wrong_ballots_max = 1;
    match scenario.majority {
        Some(MajorityOf::Signatures) => choices.majority_base = Base::Line("1".to_owned()),
        Some(MajorityOf::ValidBallots) => choices.majority_base = Base::ValidBallots,
        Some(MajorityOf::AllBallots) | None => {}
    }
    if scenario.majority.is_some() {
        choices.visitors = Visitors::Everybody;
    }
    if scenario.is_second_round {
        choices.round = Round::Second;
    }
    if scenario.is_joined {
        choices.visitor_counts = VisitorCounts::Joined;
    }
    if scenario.against_all_fails {
        choices.against_all = AgainstAllRule::FailsIfAhead;
    }
    if scenario.limits_cancelled {
        choices.cancelled = CancelledLimit::new(1, 3, StruckVotes::Counted);
    }
    if let Some(order) = scenario.filing_order {
        choices.ties = TieRule::EarlierRegistration;
        choices.registration_order = vec![scenario.list_order(order); scenario.constituencies() as usize];
    }
    plan
}

/// Turns the election into a ledger of protocols, which shows every count.
fn define_publication(scenario: &Scenario, plan: &mut Plan4) {
    let settings = plan.extra.protocols_only.get_or_insert_default();
    settings.publishes_every_station = true;
    settings.took_part_lines = vec!["1".to_owned()];
    settings.remote_ballots_max = vec![CEILING as u32; scenario.constituencies() as usize];

    let Some(rule) = scenario.rule else { return };
    let women = (scenario.mandates() - 1).to_string();
    let parameters = match rule {
        Rule::Plurality | Rule::Majority => Vec::new(),
        Rule::ReservedSeats => vec![("women", women.as_str()), ("unfilled", "vacant")],
        Rule::Referendum => vec![("proposal", "1"), ("turnout", "1/2")],
        Rule::Lists(ListRule { is_dhondt, is_national, .. }) => vec![
            ("method", if is_dhondt { "dhondt" } else { "largest-remainder" }),
            (if is_national { "national-threshold" } else { "threshold" }, "1/5"),
        ],
    };
    let parameters = parameters.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned()));
    let cap = rule.cap().map(|cap| ("cap".to_owned(), cap.to_string()));
    let parameters = cap.into_iter().chain(parameters).collect();
    plan.extra.counting_rules = vec![CountingRule::new(0, rule.name().to_owned(), parameters)];
}
