//! Vectors for closing hours, units that resume, units that the commission closes, and the Voting seal.

use super::voting::identify;
use super::{CLOSES_MS, act, counters, report};
use crate::day::counting::{cells, hand_protocol, opening};
use crate::prelude::*;
use tamga_ledger::kinds::{ClosureReason, Code};

/// The extended closing time of stations 2 and 3. Station 4 closes last, at `LAST_MS`.
const LONGER_MS: u64 = CLOSES_MS + 50_000;
const LAST_MS: u64 = CLOSES_MS + 60_000;
const WEEK_MS: u64 = 604_800_000;

pub fn run(day: &mut Day) {
    extend(day);
    goes_on(day);
    by_commission(day);
    suspended(day);
    opened(day);
    let head = too_early(day);
    day.world.time_ms = LAST_MS;
    seal(day, &head);
}

fn phase(day: &mut Day, what: &str, station: u32, phase: Phase, counters: Counters, due: &Due) {
    day.members(what, station, &report(phase, 0, counters), due);
}

pub fn batch(day: &mut Day, what: &str, station: u32, number: u32, counts: [[u64; 5]; 2], last: bool, due: &Due) {
    let body = BallotBatch { number, cells: cells(station, number, counts), last: Code::from(last) };
    day.record(what, Scope::Unit(unit(station)), &[&scanner_key(station)], &body, due);
}

fn extend(day: &mut Day) {
    let mut until = |what: &str, scope: Scope, until_ms: u64, due: &Due| {
        let body = act(&format!("1-{until_ms}"), ActEffect::Extend { until_ms });
        day.record(what, scope, &[&record_key(1)], &body, due);
    };
    until("hours of the whole election", Scope::Election, LAST_MS, &refused(106));
    until("hours until 1970", Scope::Station(2), 0, &refused(107));
    until("hours as they are", Scope::Station(2), CLOSES_MS, &refused(107));
    until("a week and a millisecond more", Scope::Station(2), CLOSES_MS + WEEK_MS + 1, &refused(107));
    until("a millisecond more", Scope::Unit(unit(5)), CLOSES_MS + 1, &clean());
    until("hours of station 2", Scope::Station(2), LONGER_MS, &clean());
    until("hours of unit 3", Scope::Unit(unit(3)), LONGER_MS, &clean());
    until("hours of unit 4", Scope::Unit(unit(4)), LAST_MS, &clean());
    until("a week more, in a station that never opens", Scope::Station(6), CLOSES_MS + WEEK_MS, &clean());
}

/// Station 1 closes a moment too early, and resumes.
fn goes_on(day: &mut Day) {
    batch(day, "the last papers of station 1", 1, 1, [[2, 2, 1, 0, 0], [0; 5]], true, &clean());
    day.world.time_ms = CLOSES_MS - 2;
    let mut close = report(Phase::Close, 0, Counters { signatures: 7, ..counters(5, 0) });
    close.protocol_digest = Maybe(Some(Digest([9; 32])));
    day.members("closed two milliseconds too early", 1, &close, &with_details(&[(8, 0)]));
    day.world.time_ms = CLOSES_MS - 1;
    identify(day, "a voter in front of a closed door", 1, 1, voter(1, 7), &refused(150));
    phase(
        day,
        "voting goes on, a millisecond before the hour",
        1,
        Phase::Resume,
        Counters::default(),
        &with_details(&[(49, 0)]),
    );
    identify(day, "the same voter", 1, 1, voter(1, 7), &clean());
    let mut machine = hand_protocol(1, [30, 5, 0, 0], &[], &[]);
    machine.basis = ProtocolBasis::Machine.code();
    day.members("a protocol that no closing record speaks of any more", 1, &machine, &clean());
    batch(day, "the last batch was not the last", 1, 2, [[1, 0, 0, 0, 0], [0; 5]], true, &clean());
    batch(day, "and this one was", 1, 3, [[0; 5]; 2], true, &refused(161));
    day.world.time_ms = CLOSES_MS;
    phase(day, "closed at the hour, a signature fewer", 1, Phase::Close, counters(6, 0), &with_details(&[(29, 0)]));
    phase(day, "nothing goes on from the hour on", 1, Phase::Resume, Counters::default(), &refused(140));
}

/// Station 3 has gone offline, and its mobile box is still out.
fn by_commission(day: &mut Day) {
    identify(day, "a voter at the hour, where hours are longer", 2, 2, voter(2, 7), &clean());
    batch(day, "papers of station 3", 3, 1, [[0; 5], [1, 2, 0, 0, 0]], false, &clean());
    phase(day, "the mobile box goes out", 3, Phase::BoxOut, Counters::default(), &clean());
    let commission = record_key(1);
    let mut close = |what: &str, station: u32, reason: u8, key: &SigningKey, due: &Due| {
        day.record(what, Scope::Unit(unit(station)), &[key], &UnitClosure { reason: Code::from_number(reason) }, due);
    };
    close("closed by a member alone", 3, 1, &member_key(3, 1), &refused(100));
    close("closed by another organisation", 3, 1, &record_key(2), &refused(100));
    close("closed for no reason", 3, 0, &commission, &refused(107));
    close("closed for a reason that there is not", 3, 7, &commission, &refused(107));
    close("a unit that never opened is closed", 5, 1, &commission, &refused(140));
    close("the commission closes a unit", 3, 1, &commission, &with_details(&[(8, 0), (30, 0), (48, 1)]));
    close("the commission closes it again", 3, 1, &commission, &refused(140));
    phase(day, "the connection is back", 3, Phase::Resume, Counters::default(), &with_details(&[(49, 0)]));
    let body = UnitClosure { reason: ClosureReason::Other.code() };
    let due = with_details(&[(8, 0), (30, 0), (48, 6)]);
    day.record("closed again, for another reason", Scope::Unit(unit(3)), &[&commission], &body, &due);
    let counted = hand_protocol(3, [30, 3, 0, 3], &[1, 2, 0, 0, 0], &[(1, [0; 5])]);
    day.members("counted by hand", 3, &counted, &clean());
    phase(day, "nothing goes on once counts are shown", 3, Phase::Resume, Counters::default(), &refused(140));
}

/// Station 4 closes while voting is suspended. When it resumes, it reports different seals.
fn suspended(day: &mut Day) {
    batch(day, "remote papers", 4, 1, [[1, 1, 0, 0, 0], [0, 3, 0, 0, 0]], false, &clean());
    phase(day, "voting is suspended", 4, Phase::Suspend, Counters::default(), &clean());
    phase(day, "closed while suspended", 4, Phase::Close, counters(0, 5), &with_details(&[(8, 0)]));
    let mut resume = report(Phase::Resume, 0, Counters::default());
    resume.seals = vec!["A-2".to_owned()];
    day.members("goes on under other seals", 4, &resume, &with_details(&[(31, 0), (49, 0)]));
}

/// Station 2 opens its total before its closing hour.
fn opened(day: &mut Day) {
    batch(day, "papers of station 2", 2, 1, [[2, 1, 1, 0, 0], [0; 5]], true, &clean());
    day.world.time_ms = LONGER_MS - 1;
    phase(
        day,
        "closed a millisecond before the longer hour",
        2,
        Phase::Close,
        counters(4, 0),
        &with_details(&[(8, 0)]),
    );
    let own = opening(1, [2, 1, 1, 0, 0], &[(2, 1)], Basis::Machine);
    day.members("station 2 opens its total", 2, &own, &clean());
    phase(day, "nothing goes on once a total is open", 2, Phase::Resume, Counters::default(), &refused(140));
}

fn sealed(day: &Day, head: &Seal, stations: &[u32]) -> VotingSeal {
    let seal = Seal { admitted_root: Maybe(Some(day.world.state.admitted_root())), ..head.clone() };
    let units = stations.iter().map(|station| UnitId { station: *station, unit: 1 }).collect();
    VotingSeal { seal, units }
}

/// Returns a Voting seal for the current head.
fn over_head(day: &Day) -> Seal {
    bodies::seal(Stage::Voting, &day.world.state.head(), None, None)
}

/// Tries the seal one millisecond before the last closing hour, when all units have closed and reported.
fn too_early(day: &mut Day) -> Seal {
    let commission = record_key(1);
    let week = day.world.leaves.iter().rfind(|leaf| leaf.kind == Kind::LegalAct).unwrap().id;
    let cancel = act("2", ActEffect::Cancel { act: week });
    day.record("the week more is cancelled", Scope::Election, &[&commission], &cancel, &clean());
    day.world.time_ms = LAST_MS - 1_001;
    batch(day, "no more remote papers", 4, 2, [[0; 5]; 2], true, &clean());
    phase(day, "station 4 closes", 4, Phase::Close, counters(0, 5), &with_details(&[(8, 0)]));
    day.world.time_ms = LAST_MS - 1;
    let head = over_head(day);
    let early = sealed(day, &head, &[5, 6]);
    let what = "voting is over, a millisecond before the last hour";
    day.record(what, Scope::Election, &[&commission], &early, &refused(191));
    phase(day, "station 4 goes on for a millisecond", 4, Phase::Resume, Counters::default(), &with_details(&[(49, 0)]));
    over_head(day)
}

fn seal(day: &mut Day, head: &Seal) {
    let commission = record_key(1);
    let say = |day: &mut Day, what: &str, body: &VotingSeal, due: &Due| {
        day.record(what, Scope::Election, &[&commission], body, due);
    };
    let right = sealed(day, head, &[5, 6]);
    say(day, "voting is over while a unit is open", &right, &refused(191));
    phase(day, "station 4 closes at its hour", 4, Phase::Close, counters(0, 5), &clean());
    say(day, "voting is over while a last batch is missing", &right, &refused(191));
    batch(day, "the last batch, after the close", 4, 3, [[0; 5]; 2], true, &with_details(&[(14, 0)]));

    day.record("no unit is named", Scope::Election, &[&commission], &right.seal, &refused(195));
    for (what, stations, due) in [
        ("no unit is named, in the new form", &[][..], refused(195)),
        ("a unit is not named", &[5], refused(195)),
        ("a unit is named that opened", &[4, 5, 6], refused(195)),
        ("a unit is named that there is not", &[5, 6, 7], refused(195)),
        ("units not ascending", &[6, 5], refused(107)),
        ("a unit twice", &[5, 5, 6], refused(107)),
    ] {
        let body = sealed(day, head, stations);
        say(day, what, &body, &due);
    }
    for stage in [0, 1, 3, 4, 5] {
        let seal = Seal { stage: Code::from_number(stage), ..right.seal.clone() };
        say(day, &format!("the new form for stage {stage}"), &VotingSeal { seal, ..right.clone() }, &refused(107));
    }
    let root = Maybe(Some(Digest([2; 32])));
    let other = VotingSeal { seal: Seal { admitted_root: root, ..right.seal.clone() }, ..right.clone() };
    say(day, "other voters admitted", &other, &refused(192));
    say(day, "other voters admitted, and a unit not named", &VotingSeal { units: vec![], ..other }, &refused(195));
    let unknown = Seal { size: right.seal.size + 1, ..right.seal.clone() };
    say(day, "of a size that was never cut", &VotingSeal { seal: unknown, units: vec![] }, &refused(190));
    say(day, "voting is over; two units never opened", &right, &with_details(&[(50, 2)]));
    say(day, "voting is over twice", &right, &refused(105));
}
