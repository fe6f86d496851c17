//! Vectors for one seat per constituency, won with more than half of the votes of all who took part.
//!
//! There are no scanners. The commission transcribes one paper protocol for each constituency's station, and one for a
//! remote station whose ballots count for constituencies 7 to 9.

use super::{CLOSES_MS, OPENS_MS, act, election_2, parts_with, report};
use crate::day::counting::{hand_protocol, opening};
use crate::day::founding::seal;
use crate::prelude::*;
use tamga_ledger::kinds::{PartKind, ProtocolBasis, Sex};

/// The counts (candidates, "against all", invalid) at each constituency's station and at the remote station.
const COUNTS: [([u64; 5], [u64; 5]); 9] = [
    ([5, 3, 2, 0, 0], [0; 5]),
    ([6, 3, 2, 0, 0], [0; 5]),
    ([6, 4, 0, 1, 1], [0; 5]),
    ([4, 3, 3, 0, 0], [0; 5]),
    ([3, 3, 3, 0, 0], [0; 5]),
    ([4, 0, 0, 6, 0], [0; 5]),
    ([4, 4, 0, 0, 0], [2, 0, 0, 0, 0]),
    ([4, 3, 0, 0, 0], [2, 0, 0, 0, 0]),
    ([4, 2, 3, 0, 0], [0, 1, 0, 0, 1]),
];
const REMOTE: u32 = 10;

pub fn run() -> Day {
    let parts = parts();
    let mut day = Day::founded(Election { embargo_ms: NOON_MS, title: title("majority"), ..election_2(&parts) });
    for (number, part) in parts.iter().enumerate() {
        day.record(&format!("definition part {number}"), Scope::Election, &[&record_key(1)], part, &clean());
    }
    let members = [1, 2].map(|member| {
        day.world.grant(&member_key(REMOTE, member), HolderClass::Member, Scope::Station(REMOTE), &[Kind::StationPhase])
    });
    let body = KeyRegistration { grants: members.to_vec() };
    day.record("members of the remote station", Scope::Election, &[&record_key(1)], &body, &clean());
    remote(&mut day);
    halves(&mut day);
    second_rounds(&mut day);
    uncertain(&mut day);
    day
}

/// Returns the definition. The majority part comes just before the seat rule, which is last.
fn parts() -> Vec<DefinitionPart> {
    let mut places: Vec<(u32, u8, u32)> = (1..REMOTE).map(|number| (number, 0, number)).collect();
    places.push((REMOTE, 1, 0));
    let candidate = |position, sex| Candidate { position, name_ky: "К".to_owned(), name_ru: "К".to_owned(), sex };
    let constituency = |number| Constituency {
        number,
        title: title("c"),
        seats: 1,
        candidates: vec![
            candidate(1, Sex::Male.code()),
            candidate(2, Sex::Female.code()),
            candidate(3, Sex::Male.code()),
        ],
    };
    let mut parts = parts_with(&places);
    parts[0].content = codec::encode(&(1..REMOTE).map(constituency).collect::<Vec<_>>());
    parts.insert(
        3,
        DefinitionPart { part_kind: PartKind::MajorityRule.code(), number: 3, content: codec::encode(&[1_u8]) },
    );
    parts[4].number = 4;
    parts
}

/// The remote station closes early, and may resume until the first nationwide total is opened.
fn remote(day: &mut Day) {
    seal(day, "the roll is sealed, which is empty", Stage::Roll, &clean());
    day.world.time_ms = OPENS_MS;
    let phase = |day: &mut Day, what: &str, phase: Phase, due: &Due| {
        day.members(what, REMOTE, &report(phase, 0, Counters::default()), due);
    };
    phase(day, "the remote station opens", Phase::Open, &clean());
    phase(day, "it closes too early", Phase::Close, &with_details(&[(8, 0)]));
    for (number, (own, _)) in (1..).zip(COUNTS) {
        let others = (1..REMOTE).filter(|other| *other != number).map(|other| (other, [0; 5])).collect::<Vec<_>>();
        let valid = own[..4].iter().sum();
        typed(day, number, [30, valid + own[4], own[4], valid], &own, &others);
    }
    let cells: Vec<(u32, [u64; 5])> = (1..).zip(COUNTS).map(|(number, (_, remote))| (number, remote)).collect();
    typed(day, REMOTE, [0; 4], &[], &cells);
    phase(day, "it goes on", Phase::Resume, &with_details(&[(49, 0)]));
    phase(day, "it closes again", Phase::Close, &with_details(&[(8, 0)]));
    for number in 7..REMOTE {
        let stations: Vec<(u32, u32)> = (1..=REMOTE).filter(|other| *other != number).map(|other| (other, 1)).collect();
        let body = opening(number, COUNTS[number as usize - 1].1, &stations, Basis::Hand);
        let what = format!("what the remote station counted for constituency {number}");
        day.record(&what, Scope::Constituency(number), &[&record_key(1)], &body, &clean());
    }
    phase(day, "nothing goes on once a nationwide total is open", Phase::Resume, &refused(140));
    day.world.time_ms = CLOSES_MS;
}

/// Submits a transcribed protocol. There are no batches, so each protocol is flagged for having more ballots.
fn typed(day: &mut Day, station: u32, lines: [u64; 4], counts: &[u64], cells: &[(u32, [u64; 5])]) {
    let hand = hand_protocol(station, lines, counts, cells);
    let body = Protocol { basis: ProtocolBasis::Transcribed.code(), scan: Maybe(Some(Digest([5; 32]))), ..hand };
    let what = format!("the protocol of station {station}, typed in");
    day.record(&what, Scope::Unit(unit(station)), &[&record_key(1)], &body, &with_details(&[(17, 0), (35, 0)]));
}

fn elect(day: &mut Day, what: &str, constituency: u32, positions: &[u32], due: &Due) {
    say(day, what, constituency, ActEffect::Elect { positions: positions.to_vec() }, due);
}

fn lot(day: &mut Day, what: &str, constituency: u32, order: &[u32], due: &Due) {
    say(day, what, constituency, ActEffect::Lot { order: order.to_vec() }, due);
}

fn say(day: &mut Day, what: &str, constituency: u32, effect: ActEffect, due: &Due) {
    let number = day.world.leaves.len().to_string();
    day.record(what, Scope::Constituency(constituency), &[&record_key(1)], &act(&number, effect), due);
}

fn halves(day: &mut Day) {
    elect(day, "exactly half of the votes", 1, &[1], &flagged(&[23]));
    elect(day, "nobody is declared elected, and two go on", 1, &[], &flagged(&[23]));
    let succeed = ActEffect::Succeed { vacated: 1, successor: 2 };
    say(day, "a seat that nobody has passes on", 1, succeed.clone(), &flagged(&[25]));
    elect(day, "half of the votes and one more", 2, &[1], &clean());
    say(day, "it passes to the next", 2, succeed, &clean());
    elect(day, "half, with those invalid and against all", 3, &[1], &flagged(&[23]));
    say(day, "who has more than half is struck out", 2, ActEffect::Strike { position: 1 }, &clean());
    elect(day, "the next does not have half of all who took part", 2, &[2], &flagged(&[23]));
}

fn second_rounds(day: &mut Day) {
    lot(day, "a lot where it is clear who goes on", 1, &[2, 3], &flagged(&[24]));
    lot(day, "a lot without one of those who tie", 4, &[1, 2], &flagged(&[24]));
    lot(day, "a man and a woman tie about the second place", 4, &[3, 2], &clean());
    lot(day, "a lot about what a lot has decided", 4, &[2, 3], &flagged(&[24]));
    lot(day, "two of three who tie", 5, &[2, 3], &flagged(&[24]));
    lot(day, "all three who tie", 5, &[2, 3, 1], &clean());
    lot(day, "candidates without votes do not go on", 6, &[2, 3], &flagged(&[24]));
    say(day, "the only one with votes is struck out", 6, ActEffect::Strike { position: 1 }, &clean());
    elect(day, "nobody is left to go on, and no seat is given", 6, &[], &flagged(&[23]));
}

/// Annuls the remote station, which makes two ballots uncertain in each total of constituencies 7 to 9.
fn uncertain(day: &mut Day) {
    elect(day, "two votes above half", 7, &[1], &clean());
    elect(day, "three votes above half", 8, &[1], &clean());
    let annul = act("annul", ActEffect::Annul);
    day.record("the remote station is annulled", Scope::Unit(unit(REMOTE)), &[&record_key(1)], &annul, &clean());
    elect(day, "two votes above half, and two papers uncertain", 7, &[1], &flagged(&[23]));
    elect(day, "three votes above half, and two papers uncertain", 8, &[1], &clean());
    lot(day, "who ties is uncertain too", 9, &[2, 3], &flagged(&[24]));
}
