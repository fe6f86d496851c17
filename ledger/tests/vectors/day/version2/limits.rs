//! Limits that take too many records to keep in a file. This ledger is generated in each run.

use super::{PLACES, election_2, parts_with};
use crate::day::founding::seal;
use crate::prelude::*;
use tamga_ledger::ids::RollLeaf;
use tamga_ledger::kinds::AmendmentBasis;

/// The maximum number of voters who may be on the rolls of two or more stations.
const SEVERAL: u32 = 65_536;

pub fn run() -> Day {
    let parts = parts_with(&PLACES);
    let mut day = Day::founded(election_2(&parts));
    for (number, part) in parts.iter().enumerate() {
        day.record(&format!("definition part {number}"), Scope::Election, &[&record_key(1)], part, &clean());
    }
    releases(&mut day);
    rolls(&mut day);
    day
}

fn releases(day: &mut Day) {
    let keys: Vec<SigningKey> = (1..=3).map(record_key).collect();
    let keys: Vec<&SigningKey> = keys.iter().collect();
    for number in 1..=257 {
        let body = Governance::Release { version: number.to_string(), digests: vec![Digest([1; 32])] };
        let due = if number <= 256 { clean() } else { refused(221) };
        day.record(&format!("release {number}"), Scope::Election, &keys, &body, &due);
    }
}

fn rolls(day: &mut Day) {
    let kinds = [Kind::RollChunk, Kind::RollAmendment];
    let grants = vec![day.world.grant(&registry_key(), HolderClass::Registry, Scope::Election, &kinds)];
    day.record("the registry", Scope::Election, &[&record_key(1)], &KeyRegistration { grants }, &clean());
    let total = SEVERAL + 1;
    let leaf = |number: u32| RollLeaf((u128::from(number) << 96).to_be_bytes()).0;
    let all: Vec<u32> = (0..total).collect();
    let chunks: Vec<&[u32]> = all.chunks(ROLL_CHUNK_LEAVES_MAX).collect();
    for station in [1, 3] {
        for (number, voters) in (0..).zip(&chunks) {
            let leaves = voters.iter().copied().flat_map(leaf).collect();
            let body = RollChunk { list_version: 1, number, chunks: chunks.len() as u32, total, leaves };
            let what = format!("chunk {number} of station {station}");
            day.record(&what, Scope::Station(station), &[&registry_key()], &body, &clean());
        }
    }
    seal(day, "one voter too many on two rolls", Stage::Roll, &refused(194));
    let one_less = RollAmendment {
        list_version: 1,
        basis: AmendmentBasis::Corrected.code(),
        document: Maybe(None),
        removed: leaf(7).to_vec(),
        added: vec![],
        total: SEVERAL,
    };
    day.record("one is struck off", Scope::Station(3), &[&registry_key()], &one_less, &clean());
    seal(day, "as many as may be", Stage::Roll, &with_details(&[(47, u64::from(SEVERAL))]));
}
