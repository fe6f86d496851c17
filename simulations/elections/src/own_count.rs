//! The simulator's own count of an election, with which tests compare the pages and files that readers get.
//!
//! The votes come from the protocols and totals that the simulator signed, and from its own reading of the acts. The
//! ledger is only asked about single units, such as whether it blocked a protocol. It is never asked for a sum.

use crate::invariants::Watch;
use crate::parallel::visit_parallel_moments;
use crate::random::Random;
use crate::remedy::apply_remedy;
use crate::scenario::{CEILING, MajorityOf, ROLL, Scenario};
use crate::search::{Rules, list_stories};
use crate::story::{Counts, Decision, Move, add, size};
use crate::untidy::{list_territories, name_station};
use crate::world::{UnitTruth, World};
use tamga_ledger::hidden::NO_RANGE_PROOFS;
use tamga_ledger::irregularities::SMALL_LISTS;
use tamga_ledger::kinds::{Basis, Stage};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::state::State;
use tamga_platform::planted;
use tamga_test_election as kit;

const SWITCHES: [&str; 2] = [SMALL_LISTS, NO_RANGE_PROOFS];

/// A point of a story at which the outputs are read.
pub struct Moment<'a> {
    /// The seed, the election and the point of its story.
    pub name: String,
    /// The ledger so far.
    pub ledger: &'a kit::World,
    /// The figures that the outputs must show.
    pub count: OwnCount,
    pub(crate) switches: &'static [&'static str],
}

impl Moment<'_> {
    /// Calls `read` with a planted bug turned on.
    pub fn with_bug<T>(&self, bug: &'static str, read: impl FnOnce() -> T) -> T {
        planted::choose_for_thread([self.switches, &[bug]].concat());
        let result = read();
        planted::choose_for_thread(self.switches.to_vec());
        result
    }
}

/// The figures of every unit and constituency. Nothing in it is a sum over units, except an opened total.
#[derive(Debug, Clone, Default)]
pub struct OwnCount {
    /// Whether the ledger identifies voters.
    pub has_roll: bool,
    /// Whether the ledger holds observers' copies.
    pub is_parallel: bool,
    /// The total that votes are divided by. The signatures also count the turnout.
    pub base: OwnBase,
    /// The length of a list of counts: the candidates, "against all" and the invalid ballots.
    pub positions: usize,
    /// The units, in ascending order.
    pub units: Vec<OwnUnit>,
    /// The constituencies, from number 1 on.
    pub contests: Vec<OwnContest>,
    /// One organisation's copies in a parallel count, as its typists entered them.
    pub typed: Vec<TypedCopy>,
}

/// The kind of total that votes are divided by.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum OwnBase {
    /// The valid votes, without those of candidates who are struck off.
    #[default]
    ValidVotes,
    /// All ballots.
    AllBallots,
    /// The signatures that the protocols state.
    Signatures,
}

/// One unit's figures.
#[derive(Debug, Clone, Default)]
pub struct OwnUnit {
    /// The number of its station.
    pub station: u32,
    /// Its number within the station.
    pub unit: u32,
    /// The station's code, with its district.
    pub code: String,
    /// The territories that contain it.
    pub territories: &'static [u32],
    /// The constituency whose counts it shows, or 0.
    pub contest: u32,
    /// The station's electorate.
    pub roll: u64,
    /// The identified voters of the station's own roll. Without a roll, the voters that the protocol states.
    pub local_voters: u64,
    /// The identified voters of other rolls.
    pub visitors: u64,
    /// The voters by their constituency, once the Voting seal has made that public.
    pub voters_by_home: Option<Vec<u64>>,
    /// Its part of a base of signatures, if its votes are counted.
    pub signatures_in_base: u64,
    /// Its part of a turnout of signatures, if its votes are counted.
    pub signatures_in_turnout: u64,
    /// Whether its votes are annulled.
    pub is_annulled: bool,
    /// Whether it has yet to obey an order to recount.
    pub awaits_recount: bool,
    /// Whether an audit board has counted it.
    pub is_audited: bool,
    /// The hand count.
    pub hand: OwnFiling,
    /// The machine count.
    pub machine: OwnFiling,
}

/// A unit's count by hand or by machine.
#[derive(Debug, Clone, Default)]
pub struct OwnFiling {
    /// Whether the totals expect it.
    pub is_due: bool,
    /// Whether the totals include it.
    pub is_counted: bool,
    /// The counts that it shows, even if they are not counted. Empty if it shows none.
    pub counts: Vec<u64>,
}

/// A constituency's figures that belong to no unit.
#[derive(Debug, Clone, Default)]
pub struct OwnContest {
    /// The indexes of the candidates who are struck off.
    pub struck: Vec<usize>,
    /// The indexes of the candidates who cannot take a seat.
    pub excluded: Vec<usize>,
    /// Whether the whole vote is annulled.
    pub is_annulled: bool,
    /// The remote votes that were counted by hand. Empty without a total.
    pub remote_hand: Vec<u64>,
    /// The remote votes that were counted by machine.
    pub remote_machine: Vec<u64>,
    /// The ballots of annulled units in `remote_hand`.
    pub annulled_in_total: u64,
}

/// A copy of a protocol, as typists entered it.
#[derive(Debug, Clone)]
pub struct TypedCopy {
    /// The number of its station.
    pub station: u32,
    /// Its counts.
    pub counts: Vec<u64>,
    /// Whether its lines agree with its counts.
    pub adds_up: bool,
    /// The most ballots that its station can have.
    pub ceiling: u64,
}

/// Plays a seed's stories, and calls `visit` at random points of each, and at its end.
pub fn for_each_moment(seed: u64, mut visit: impl FnMut(&Moment<'_>)) {
    let rules = Rules::new(6);
    let mut random = Random::new(seed ^ u64::from_be_bytes(*b"readings"));
    planted::choose_for_thread(SWITCHES.to_vec());
    for (scenario, moves) in list_stories(&rules, seed) {
        let mut world = World::new(&scenario, rules.version, false);
        let mut read = |world: &World<'_>, point: &str| {
            let name = format!("Seed {seed}, {point}. {scenario}");
            visit(&Moment { name, ledger: world.ledger(), count: count(world), switches: &SWITCHES });
        };
        for (step, number) in moves.iter().take_while(|step| **step != Move::SecondRound).zip(1..) {
            world.play(step);
            if random.chance(if matches!(step, Move::Act { .. }) { 25 } else { 2 }) {
                read(&world, &format!("after move {number} ({step})"));
            }
        }
        read(&world, "at the end");
        if !world.is_sealed(Stage::Archive) {
            play_aftermath(&mut world, &mut random);
            read(&world, "after a late recount order and annulment");
        }
    }
    planted::choose_for_thread(Vec::new());
    visit_parallel_moments(seed, &mut random, visit);
}

/// Completes and audits the count, and then disturbs it. Few stories get that far by themselves.
fn play_aftermath(world: &mut World<'_>, random: &mut Random) {
    let scenario = world.scenario;
    apply_remedy(world, &mut Watch::default());
    if !scenario.is_publication {
        (1..=scenario.constituencies()).for_each(|constituency| world.play(&Move::PlanAudit(constituency)));
        if random.chance(50) {
            world.play(&Move::CountAudit);
        }
    }
    let stations: Vec<u32> = scenario.stations().collect();
    for decide in [Decision::Recount, Decision::Annul] {
        let decision = decide(Scope::Station(random.pick(&stations)));
        world.play(&Move::Act { decision, delay_days: 0, by_quorum: true });
    }
}

impl OwnCount {
    /// Returns the count of an election that has neither units nor constituencies yet.
    pub(crate) fn new(scenario: &Scenario) -> Self {
        let base = match scenario.majority {
            Some(MajorityOf::Signatures) => OwnBase::Signatures,
            Some(MajorityOf::AllBallots) => OwnBase::AllBallots,
            Some(MajorityOf::ValidBallots) | None => OwnBase::ValidVotes,
        };
        Self { base, positions: scenario.positions().len(), ..Self::default() }
    }
}

impl OwnUnit {
    /// Returns a unit that has no figures yet.
    pub(crate) fn new(scenario: &Scenario, UnitId { station, unit }: UnitId) -> Self {
        Self {
            station,
            unit,
            code: name_station(station),
            territories: list_territories(station),
            contest: scenario.shown_cell(station).map_or(0, |cell| cell as u32 + 1),
            ..Self::default()
        }
    }
}

fn count(world: &World<'_>) -> OwnCount {
    let scenario = world.scenario;
    OwnCount {
        has_roll: !scenario.is_publication,
        units: world.units.iter().map(|(id, truth)| count_unit(world, *id, truth)).collect(),
        contests: (1..=scenario.constituencies()).map(|number| count_contest(world, number)).collect(),
        ..OwnCount::new(scenario)
    }
}

fn count_unit(world: &World<'_>, id: UnitId, truth: &UnitTruth) -> OwnUnit {
    let scenario = world.scenario;
    let state = world.state();
    let recorded = state.unit(id);
    let is_annulled = world.law().annuls(id);
    let is_usable = |basis| recorded.and_then(|unit| unit.protocol(basis)).is_some_and(|protocol| !protocol.blocked);
    let is_due = |basis| !is_annulled && state.is_due(id, basis);
    let shown = truth.filed.filter(|filed| filed.is_shown).zip(scenario.shown_cell(id.station));
    let opening = recorded.and_then(|unit| unit.own_opening.as_deref());
    let machine_protocol = recorded.and_then(|unit| unit.protocol(Basis::Machine));
    let has_roll = id.station <= scenario.ordinary_stations && scenario.without_roll != Some(id.station);
    let by_home = (1..=scenario.constituencies()).map(|constituency| state.admitted_voters(id, constituency));
    let mut unit = OwnUnit {
        roll: if has_roll { ROLL.into() } else { 0 },
        local_voters: recorded.map_or(0, |unit| unit.identified_local.into()),
        visitors: recorded.map_or(0, |unit| unit.identified_remote.into()),
        voters_by_home: world.is_sealed(Stage::Voting).then(|| by_home.map(Option::unwrap_or_default).collect()),
        is_annulled,
        awaits_recount: state.awaits_recount(id, &state.legal()),
        is_audited: state.paper_audits().iter().any(|audit| audit.counts.contains_key(&id)),
        hand: OwnFiling {
            is_due: is_due(Basis::Hand),
            is_counted: !is_annulled && is_usable(Basis::Hand),
            counts: shown.map(|(filed, cell)| scenario.list_counts(&filed.figures.cells[cell])).unwrap_or_default(),
        },
        machine: OwnFiling {
            is_due: is_due(Basis::Machine),
            is_counted: is_due(Basis::Machine) && (opening.is_some() || is_usable(Basis::Machine)),
            counts: opening.or_else(|| Some(&machine_protocol?.counts)).unwrap_or_default().to_vec(),
        },
        ..OwnUnit::new(scenario, id)
    };
    if scenario.is_publication {
        let by_machine = machine_protocol.and_then(|protocol| protocol.lines.first()).map(|line| line.value);
        unit.local_voters = truth.filed.map(|filed| filed.figures.signatures).or(by_machine).unwrap_or(0);
        unit.voters_by_home = None;
    } else if let Some(filed) = truth.filed {
        let signatures = count_signatures(state, id, filed.figures.signatures);
        let ballots = size(&filed.figures.cells[0]);
        unit.signatures_in_turnout = signatures;
        unit.signatures_in_base = match (unit.awaits_recount, state.is_confirmed(id)) {
            (true, _) => ballots,
            (false, true) => signatures,
            (false, false) => signatures.max(ballots),
        };
    }
    unit
}

/// Returns how many of the `stated` signatures are confirmed, or are borne out by the ballots that the unit handed out.
fn count_signatures(state: &State, id: UnitId, stated: u64) -> u64 {
    match state.unit(id) {
        _ if state.is_confirmed(id) => stated,
        Some(unit) if unit.identified() <= CEILING => stated.min(unit.with_ballot() + u64::from(unit.conflicts)),
        _ => 0,
    }
}

fn count_contest(world: &World<'_>, number: u32) -> OwnContest {
    let scenario = world.scenario;
    let law = world.law();
    let cell = number as usize - 1;
    let opened = world.opened[cell].last();
    let cells = || opened.into_iter().flatten();
    let hidden = cells().map(|(unit, (_, commitment))| world.units[unit].committed[commitment].0);
    let remote = opened.map(|_| hidden.fold(Counts::default(), add));
    let remote = remote.or_else(|| Some(world.remote[cell].filed?.1));
    let by_machine = world.state().remote_total(Basis::Machine, number);
    OwnContest {
        struck: (0..scenario.candidates()).filter(|place| law.strikes(number, *place as u32 + 1)).collect(),
        excluded: (0..scenario.candidates()).filter(|place| law.excludes(number, *place as u32 + 1)).collect(),
        is_annulled: law.has(Decision::Annul(Scope::Constituency(number))),
        remote_hand: remote.map(|counts| scenario.list_counts(&counts)).unwrap_or_default(),
        remote_machine: by_machine.map(|total| total.counts.clone()).unwrap_or_default(),
        annulled_in_total: cells().filter(|(unit, _)| law.annuls(**unit)).map(|(_, (ballots, _))| ballots).sum(),
    }
}
