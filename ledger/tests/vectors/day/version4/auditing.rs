//! The paper audit, and the replacement of a station's keys.

use super::QUORUM;
use crate::kit::planned::replacement;
use crate::prelude::*;
use tamga_ledger::kinds::BallotCondition;

const HOUR_MS: u64 = 3_600_000;

fn plan(day: &Day) -> AuditPlan {
    AuditPlan { constituencies: vec![1, 2], risk_limit_ppm: 50_000, roll_ms: day.world.time_ms + HOUR_MS }
}

pub(super) fn plan_too_early(day: &mut Day) {
    day.organisations("an audit plan before the vote", &QUORUM, Scope::Election, &plan(day), &refused(290));
}

pub(super) fn paper_audit(day: &mut Day) {
    let all = Scope::Election;
    let first = plan(day);
    day.organisations("the commission alone plans an audit", &[1], all, &first, &refused(200));
    let rolled = AuditPlan { roll_ms: day.world.time_ms, ..first.clone() };
    day.organisations("the dice would be rolled before the plan is published", &QUORUM, all, &rolled, &refused(292));
    day.organisations("an audit plan", &QUORUM, all, &first, &clean());
    let leaf = day.organisations("it is replaced before the dice are rolled", &QUORUM, all, &first, &clean());
    let id = day.world.leaves[leaf as usize].id;

    let seed = AuditSeed { plan: id, dice: "31415926535897932384".to_owned() };
    let count = AuditCount {
        plan: id,
        condition: BallotCondition::Intact.code(),
        counts: vec![5, 4, 2, 1, 0],
        mismatches: Vec::new(),
        line: 0,
    };
    day.organisations("dice before their time", &QUORUM, all, &seed, &refused(292));
    day.organisations("a count before the dice", &[2, 3], Scope::Unit(unit(1)), &count, &refused(292));
    day.world.time_ms = first.roll_ms;
    day.organisations("a new plan once the dice are due", &QUORUM, all, &plan(day), &refused(293));
    let unplanned = AuditSeed { plan: RecordId([1; 32]), ..seed.clone() };
    day.organisations("dice for an unknown plan", &QUORUM, all, &unplanned, &refused(291));
    day.organisations("too few dice", &QUORUM, all, &AuditSeed { dice: "123".to_owned(), plan: id }, &refused(107));
    day.organisations("the dice", &QUORUM, all, &seed, &clean());
    day.organisations("a second roll", &QUORUM, all, &seed, &refused(293));
    counts(day, &count);
}

fn counts(day: &mut Day, count: &AuditCount) {
    let figures = |counts: &[u64], mismatches: &[u32]| AuditCount {
        counts: counts.to_vec(),
        mismatches: mismatches.to_vec(),
        ..count.clone()
    };
    let broken = AuditCount { condition: BallotCondition::SealsBroken.code(), ..figures(&[], &[]) };
    day.organisations("one organisation counts alone", &[2], Scope::Unit(unit(1)), count, &refused(280));
    day.members("the station's members audit themselves", 1, count, &refused(100));
    for (what, station, body, due) in [
        ("a count that matches", 1, count.clone(), clean()),
        ("a second count", 1, count.clone(), refused(293)),
        ("a count of too few ballots", 2, figures(&[1, 0, 0, 0, 0], &[]), refused(171)),
        ("a line that no majority needs", 2, AuditCount { line: 10, ..count.clone() }, refused(107)),
        ("a count that differs", 2, figures(&[5, 4, 1, 0, 0], &[]), with_details(&[(75, 2)])),
        ("broken seals", 3, broken, with_details(&[(76, 3)])),
        ("a count of an annulled unit", 4, figures(&[], &[]), refused(291)),
        ("the counts of a hidden cell", 5, count.clone(), refused(107)),
        ("hidden cells that match", 5, figures(&[], &[]), clean()),
        ("a hidden cell that does not match", 6, figures(&[], &[2]), with_details(&[(75, 1)])),
    ] {
        day.organisations(what, &[2, 3], Scope::Unit(unit(station)), &body, &due);
    }
}

pub(super) fn replace_keys(day: &mut Day) {
    let station = Scope::Station(3);
    let [chair, secretary] = members(3);
    let device = replacement(&day.world, &device_key(3), &key(810));
    day.organisations("the commission alone replaces a device", &[1], station, &device, &refused(280));
    day.record("one member replaces it", station, &[&chair], &device, &refused(141));
    day.record("the members replace it", station, &[&chair, &secretary], &device, &clean());
    let again = replacement(&day.world, &device_key(3), &key(811));
    day.record("a key is replaced twice", station, &[&chair, &secretary], &again, &refused(124));
    let scanner = replacement(&day.world, &scanner_key(3), &key(811));
    day.record("the members replace their scanner's key", station, &[&chair, &secretary], &scanner, &refused(100));
    let member = replacement(&day.world, &chair, &key(811));
    day.record("a member signs for their own successor", station, &[&chair, &secretary], &member, &refused(100));
    day.organisations("two organisations replace a member", &[1, 2], station, &member, &with_details(&[(77, 1)]));

    let grants = vec![day.world.grant(&key(812), HolderClass::Member, station, &[Kind::Case])];
    let added = KeyRegistration { grants };
    day.organisations("a member is added after opening", &[1, 2], Scope::Election, &added, &with_details(&[(77, 1)]));
}
