//! Per-author limits, which take too many records to keep in a file. This ledger is generated in each run.

use super::{PLACES, election_with, parts_with};
use crate::prelude::*;

pub fn run(rules: u32) -> Day {
    let parts = parts_with(&PLACES);
    let mut day = Day::founded(election_with(rules, &parts));
    for (number, part) in parts.iter().enumerate() {
        day.record(&format!("definition part {number}"), Scope::Election, &[&record_key(1)], part, &clean());
    }
    authors(&mut day, rules);
    day
}

/// Under version 3, no author can use up a limit: an organisation may use half, and a station's observer much less.
fn authors(day: &mut Day, rules: u32) {
    let up_to = |most: u32, number: u32| if rules < 3 || number <= most { clean() } else { refused(221) };
    let one = record_key(2);
    let other = record_key(3);
    let observer = key(70);
    let kinds = [Kind::Countersign, Kind::Case];
    let grants = vec![day.world.grant(&observer, HolderClass::Observer, Scope::Station(1), &kinds)];
    day.record("an observer", Scope::Election, &[&record_key(1)], &KeyRegistration { grants }, &clean());
    let remark = countersign(CountersignFinding::NotPosted);
    let place = Scope::Unit(unit(1));
    for number in 1..=129 {
        let due = up_to(128, number);
        day.record(&format!("remark {number} of an organisation"), place, &[&one], &remark, &due);
    }
    for number in 1..=17 {
        let due = up_to(16, number);
        day.record(&format!("remark {number} of an observer"), place, &[&observer], &remark, &due);
    }
    day.record("a remark by another organisation", place, &[&other], &remark, &clean());
    day.record("a remark on another unit", Scope::Unit(unit(2)), &[&one], &remark, &clean());
    let filed = Case { document: Digest([3; 32]), ..case_step(CaseState::Filed, None) };
    for number in 1..=257 {
        let due = up_to(256, number);
        day.record(&format!("case {number} of an observer"), Scope::Station(1), &[&observer], &filed, &due);
        day.record(&format!("case {number} of an organisation"), Scope::Station(1), &[&one], &filed, &clean());
    }
}
