//! From the opening of the units to the Voting seal.

use super::{CELLS, QUORUM, REMOTE_STATIONS};
use crate::kit::older_rules::CLOSES_MS;
use crate::prelude::*;
use tamga_ledger::kinds::Code;

const GRACE_END_MS: u64 = CLOSES_MS + 7_200_000;

pub(super) fn run(day: &mut Day) {
    day.routine("a unit opens", |world| {
        for station in 1..=12 {
            assert!(world.report(unit(station), Phase::Open, Counters::default()).is_accepted());
        }
    });
    correct_clock(day);
    day.routine("a voter", admit_voters);
    scanners(day);
    day.routine("a unit's last batch or final report", |world| {
        world.close_4(1, [12, 0]);
        world.close_4(2, [10, 0]);
        world.close_4(3, [0, 10]);
        REMOTE_STATIONS.for_each(|station| world.close_4(station, [4, 2]));
    });
    early_protocols(day);
    seal(day);
}

fn correct_clock(day: &mut Day) {
    let daytime_ms = std::mem::replace(&mut day.world.time_ms, CLOSES_MS + 3_600_000);
    let late = day.world.identification(1, 1, voter(1, 0));
    day.expect("a voter while the clock is ahead", late, &flagged(&[8]));
    day.world.time_ms = daytime_ms;
    let next = day.world.identification(1, 1, voter(1, 1));
    let leaf = day.expect("the time steps back", next, &with_details(&[(8, 0), (64, CLOSES_MS + 3_600_000)]));
    let other = Governance::ClockCorrection { leaf: leaf - 1 };
    day.organisations("a correction of another leaf", &QUORUM, Scope::Election, &other, &refused(265));
    let correction = Governance::ClockCorrection { leaf };
    day.organisations("a quorum confirms the correction", &QUORUM, Scope::Election, &correction, &clean());
}

fn admit_voters(world: &mut World) {
    world.admit(1, 1, 2..12);
    world.admit(2, 2, 0..10);
    world.admit(3, 3, 0..10);
    for (index, station) in (0..).zip(REMOTE_STATIONS) {
        let (home, first) = if index < 4 { (1, 12 + 4 * index) } else { (2, 4 * index - 6) };
        world.admit(station, home, first..first + 4);
        world.admit(station, 3, 10 + 2 * index..12 + 2 * index);
    }
}

fn scanners(day: &mut Day) {
    let setup = |setup: Setup| UnitSetup { setup: setup.code() };
    let batch = BallotBatch { number: 1, cells: counted::cells(2, 1, [[1, 0, 0, 0, 0], [0; 5]]), last: Code::FALSE };
    day.record(
        "a batch from a unit without a scanner",
        Scope::Unit(unit(2)),
        &[&scanner_key(2)],
        &batch,
        &refused(261),
    );
    let copied = BallotBatch { cells: counted::cells(3, 1, [[0; 5]; 2]), ..batch };
    day.members("members sign a batch although their scanner has a key", 3, &copied, &refused(100));
    let revocation = KeyRevocation { keys: vec![id(&scanner_key(3))], reason: RotationReason::Lost.code() };
    day.organisations("the scanner's key is revoked", &[1], Scope::Election, &revocation, &clean());
    day.members("members copy the report of a scanner without a key", 3, &copied, &clean());
    day.members("a scanner fails", 3, &setup(Setup::ScannerFailed), &flagged(&[62]));
    let [chair, secretary] = members(1);
    let mobile_box = Scope::Unit(UnitId { station: 1, unit: 2 });
    day.record("a mobile box stays unused", mobile_box, &[&chair, &secretary], &setup(Setup::Unused), &clean());
    day.record(
        "the admission table while polls are open",
        Scope::Election,
        &[&promise_key(1)],
        &row(4, 2),
        &refused(263),
    );
}

/// Returns a table with one row, for station 4.
fn row(first: u32, second: u32) -> AdmissionTable {
    AdmissionTable { rows: vec![AdmissionRow { unit: unit(4), visitors: vec![first, second] }] }
}

fn early_protocols(day: &mut Day) {
    let embargoed = protocol_4(1, &[5, 4, 2, 1, 0], &[(2, [0; 5])]);
    day.members("counts during the embargo", 1, &embargoed, &refused(170));
    day.members("the notice of an embargoed protocol", 1, &ProtocolNotice { protocol: RecordId([8; 32]) }, &clean());
    day.members("a protocol that shows no counts", 4, &protocol_4(4, &[], &CELLS), &clean());
    day.prove("its proof, before the Voting seal", 4, &CELLS, &clean());
    let one_moved = protocol_4(10, &[], &[(1, [2, 1, 1, 0, 1]), (2, [0, 1, 0, 0, 0])]);
    day.members("one ballot is counted for another constituency", 10, &one_moved, &with_details(&[(57, 1)]));
    let all_moved = protocol_4(11, &[], &[(1, [0; 5]), (2, [0, 0, 6, 0, 0])]);
    day.members("all ballots are counted for one constituency", 11, &all_moved, &with_details(&[(57, 1)]));
}

fn seal(day: &mut Day) {
    day.world.time_ms = EMBARGO_MS;
    let node = promise_key(1);
    day.seal_4("the Voting seal without the admission table", &[1], Stage::Voting, &refused(191));
    day.record("a false row of the admission table", Scope::Election, &[&node], &row(3, 3), &refused(264));
    for table in day.world.state.admission_tables(day.world.time_ms) {
        day.record("the admission table", Scope::Election, &[&node], &table, &clean());
    }
    day.seal_4("a quorum seals the voting during the grace period", &QUORUM, Stage::Voting, &refused(260));
    day.world.time_ms = GRACE_END_MS;
    let flags = with_details(&[(50, 1), (60, 2), (61, 1), (63, 0)]);
    day.seal_4("a quorum seals the voting without the commission", &QUORUM, Stage::Voting, &flags);
}
