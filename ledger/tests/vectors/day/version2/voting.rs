//! Vectors for opening hours, wrong clocks, and where voters are admitted.

use super::rolls::VOTERS;
use super::{OPENS_MS, report, statement};
use crate::day::counting::cells;
use crate::prelude::*;
use tamga_ledger::kinds::{Code, Content, VoidedBallot, VoterMode};

pub fn run(day: &mut Day) {
    open(day);
    clocks(day);
    several(day);
    never(day);
    rest(day);
}

pub fn identify(day: &mut Day, what: &str, station: u32, home: u32, who: u32, due: &Due) -> u64 {
    let submission = day.world.identification(station, home, who);
    day.expect(what, submission, due)
}

fn open(day: &mut Day) {
    let phase = |list_total| report(Phase::Open, list_total, Counters::default());
    day.world.time_ms = OPENS_MS - 1;
    let what = "opened a millisecond too early, with a list printed before three were added";
    day.members(what, 1, &phase(VOTERS), &with_details(&[(8, 0)]));
    identify(day, "a voter a millisecond too early", 1, 1, voter(1, 0), &with_details(&[(8, 0)]));
    day.world.time_ms = OPENS_MS;
    day.members("opened at the hour, with the whole list", 2, &phase(VOTERS + 2), &clean());
    day.members("opened with a list that lacks others", 3, &phase(VOTERS + 1), &with_details(&[(1, 0)]));
    day.members("the remote station opens", 4, &phase(0), &clean());
    identify(day, "a voter at the hour", 1, 1, voter(1, 1), &clean());
}

/// A leader with a wrong clock neither turns voters away nor imposes its time on later leaders.
fn clocks(day: &mut Day) {
    let right = day.world.time_ms;
    let tick = |day: &mut Day, what: &str, batch_ms: u64, due_ms: u64| {
        day.world.time_ms = batch_ms;
        let leaf = day.record(what, Scope::Election, &[&record_key(2)], &statement(3, None, ""), &clean());
        day.is_at(leaf, due_ms);
    };
    let ahead = right + 86_400_000;
    tick(day, "a clock that is a day ahead", ahead, ahead);
    day.world.time_ms = right;
    let leaf = identify(day, "a voter by a clock that is right", 2, 2, voter(2, 0), &clean());
    day.is_at(leaf, right);
    tick(day, "600,001 ms ahead", right + 600_001, right + 600_001);
    tick(day, "600,001 ms behind", right, right);
    tick(day, "600,000 ms ahead", right + 600_000, right + 600_000);
    tick(day, "600,000 ms behind", right, right + 600_000);
    tick(day, "as late as that", right + 600_000, right + 600_000);
}

/// A voter who is on several rolls can vote only once.
fn several(day: &mut Day) {
    identify(day, "who is on two rolls, in station 1", 1, 1, voter(1, 5), &clean());
    identify(day, "the same voter by the other roll", 3, 3, voter(1, 5), &refused(156));
    let first = identify(day, "who is on three rolls, in station 3", 3, 3, voter(1, 6), &clean());
    identify(day, "the same voter by the second roll", 1, 1, voter(1, 6), &refused(156));
    let offline = day.world.identification_with(2, 2, voter(1, 6), 0, vec![]);
    let counter = last_counter(day, 2);
    let due = with_details(&[(9, 0), (10, first), (12, counter)]);
    day.expect("the same voter by the third roll, offline", offline, &due);
    identify(day, "who was added late", 1, 1, voter(1, 50), &clean());
    identify(day, "who is on no roll", 1, 1, voter(1, 60), &refused(155));
}

/// Returns the last counter that this station's device reported.
fn last_counter(day: &Day, station: u32) -> u64 {
    let records = day.world.leaves.iter().rev().filter(|leaf| leaf.kind == Kind::Identification);
    let by_device = |record: &Record| record.signers == [id(&device_key(station))];
    let last = records.map(|leaf| signed(leaf).parse().unwrap()).find(by_device).unwrap();
    Content::decode_as::<Identification>(&last).unwrap().device_counter
}

/// A remark about a unit that never opened does not enable anything at that unit.
fn never(day: &mut Day) {
    let remark = countersign(CountersignFinding::NotPosted);
    let place = Scope::Unit(unit(5));
    day.record("a remark about a unit that never opened", place, &[&record_key(2)], &remark, &clean());
    let offline = day.world.identification_with(5, 5, voter(5, 0), 0, vec![]);
    day.expect("offline in a unit that never opened", offline, &refused(150));
    let batch = BallotBatch { number: 1, cells: cells(5, 1, [[0; 5], [1, 0, 0, 0, 0]]), last: Code::TRUE };
    day.record("papers of a unit that never opened", place, &[&scanner_key(5)], &batch, &refused(150));
    let target = day.world.leaves[1].id;
    let void = IdentificationVoid { target, ballot: VoidedBallot::NotPrinted.code() };
    day.members("nobody was admitted there", 5, &void, &refused(159));
    day.members("of this one nothing is known at all", 6, &void, &refused(150));
}

/// Admits as many voters as there will be ballots: five at station 1, three each at 2 and 3, and five remote ones.
fn rest(day: &mut Day) {
    identify(day, "a voter at home", 1, 1, voter(1, 2), &clean());
    for number in 1..3 {
        identify(day, "a voter at home, station 2", 2, 2, voter(2, number), &clean());
        identify(day, "a voter at home, station 3", 3, 3, voter(3, number), &clean());
        identify(day, "a remote voter of constituency 1", 4, 2, voter(2, number + 4), &clean());
        identify(day, "a remote voter of constituency 2", 4, 3, voter(3, number + 4), &clean());
    }
    let away = day.world.identification_with(4, 1, voter(1, 0), 0, vec![]);
    day.expect("offline elsewhere, admitted before", away, &flagged(&[9, 10, 11]));
    // An auditor without confidential bodies still counts this voter as remote, because of flag 11.
    let mut local = day.world.identification_with(4, 3, voter(3, 7), 0, vec![]);
    let mut record = local.signed.parse().unwrap();
    record.body =
        Identification { mode: VoterMode::Local.code(), ..Content::decode_as::<Identification>(&record).unwrap() }
            .to_bytes();
    local.signed = record.sign(&[&device_key(4)]).unwrap();
    day.expect("offline, a remote voter as a local one", local, &flagged(&[9, 11]));
}
