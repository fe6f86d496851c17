//! Vectors for voters on several rolls, and for voters added after the Roll seal.

use super::report;
use crate::day::founding::seal;
use crate::prelude::*;
use tamga_ledger::kinds::Code;

/// The number of voters on each roll, not counting those who also belong to other stations.
pub const VOTERS: u32 = 8;

fn leaves(voters: &[u32]) -> Vec<u8> {
    let mut leaves: Vec<_> = voters.iter().map(|voter| tag(*voter).roll_leaf()).collect();
    leaves.sort();
    leaves.iter().flat_map(|leaf| leaf.0).collect()
}

pub fn run(day: &mut Day) {
    // Voter 5 of station 1 is also on the roll of station 3; voter 6 on those of 2 and 3.
    for (station, others) in [(1, vec![]), (2, vec![6]), (3, vec![5, 6]), (5, vec![])] {
        let own = (0..VOTERS).map(|number| voter(station, number));
        let all: Vec<u32> = own.chain(others.iter().map(|number| voter(1, *number))).collect();
        let total = all.len() as u32;
        let chunk = RollChunk { list_version: 1, number: 0, chunks: 1, total, leaves: leaves(&all) };
        let what = format!("the roll of station {station}");
        day.record(&what, Scope::Station(station), &[&registry_key()], &chunk, &clean());
    }
    let open = report(Phase::Open, VOTERS, Counters::default());
    day.members("a unit opens before the roll is sealed", 1, &open, &refused(142));
    let resume = report(Phase::Resume, VOTERS, Counters::default());
    day.members("a unit goes on that never opened", 1, &resume, &refused(140));
    seal(day, "the roll is sealed, two voters being on several", Stage::Roll, &with_details(&[(47, 2)]));
    late(day);
}

fn late(day: &mut Day) {
    let chunk = RollChunk { list_version: 1, number: 0, chunks: 1, total: 1, leaves: leaves(&[voter(4, 0)]) };
    day.record("a roll after the seal", Scope::Station(4), &[&registry_key()], &chunk, &refused(105));
    let amend = |basis: u8, removed: &[u32], added: &[u32], total: u32| RollAmendment {
        list_version: 1,
        basis: Code::from_number(basis),
        document: Maybe(Some(Digest([7; 32]))),
        removed: leaves(removed),
        added: leaves(added),
        total,
    };
    let mut say = |what: &str, station: u32, body: &RollAmendment, due: &Due| {
        day.record(what, Scope::Station(station), &[&registry_key()], body, due);
    };
    let new = [50, 51, 52].map(|number| voter(1, number));
    say("half a voter", 1, &RollAmendment { added: vec![0; 8], ..amend(3, &[], &[], 9) }, &refused(107));
    for (basis, what) in [(0, "no reason"), (1, "a move"), (3, "a strike"), (5, "a correction"), (6, "another reason")]
    {
        say(&format!("added late for {what}"), 1, &amend(basis, &[], &new[..1], 9), &refused(105));
    }
    say("struck off late", 1, &amend(2, &[voter(1, 0)], &[], 7), &refused(105));
    say("exchanged late, as a court ordered", 1, &amend(4, &[voter(1, 0)], &new[..1], 8), &refused(105));
    say("nobody is added", 1, &amend(2, &[], &[], 8), &refused(107));
    say("added late, a total that is not right", 1, &amend(2, &[], &new[..1], 8), &refused(107));
    say("added late, from another roll", 1, &amend(2, &[], &[voter(2, 0)], 9), &refused(131));
    say("left out before, added late", 1, &amend(2, &[], &new[..1], 9), &with_details(&[(46, 1)]));
    say("two whom a court put onto the roll", 1, &amend(4, &[], &new[1..], 11), &with_details(&[(46, 2)]));
    say("one more in station 2", 2, &amend(2, &[], &[voter(2, 50)], VOTERS + 2), &with_details(&[(46, 1)]));
    say("one more in station 3", 3, &amend(2, &[], &[voter(3, 50)], VOTERS + 3), &with_details(&[(46, 1)]));
}
