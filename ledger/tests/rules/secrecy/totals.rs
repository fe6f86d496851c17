//! Tests which counts are due after the Voting seal. Nothing waits for a unit that never opened.

use crate::prelude::*;
use crate::rules::check_story_with_more_indexes;
use crate::verdicts::flagged;
use tamga_ledger::kinds::Basis;
use tamga_ledger::tally::Coverage;
use tamga_test_election::counted::blank_protocol;

/// Submits a hand protocol with only hidden cells, with the given ballots for each constituency's first candidate.
fn protocol(world: &mut World, station: u32, papers: [u32; 2]) -> Verdict {
    let line = |code: &str, value| LineValue { code: code.to_owned(), value };
    let all = u64::from(papers.iter().sum::<u32>());
    let cell = |(papers, constituency): (u32, u32)| Cell {
        constituency,
        papers,
        commitment: commit(&Counts::new(vec![u64::from(papers)]).unwrap(), &blinding(station, 99, constituency)),
    };
    let body = Protocol {
        lines: vec![line("1", all), line("2", all), line("9", 0), line("10", 0)],
        cells: papers.into_iter().zip(1..).map(cell).collect(),
        ..blank_protocol()
    };
    world.by_members(station, &body)
}

/// Opens, as the commission, a constituency's hand total over the cells in these stations' protocols.
fn open_total(world: &mut World, constituency: u32, stations: &[u32], papers: u64) -> Verdict {
    let blindings = stations.iter().map(|station| blinding(*station, 99, constituency));
    let sum = blindings.reduce(|sum, next| sum.add(&next)).unwrap();
    let counts = vec![papers, 0, 0, 0, 0];
    let opening = TotalOpening { basis: Basis::Hand.code(), constituency, counts, blinding: Digest(sum.reveal()) };
    world.record(Scope::Constituency(constituency), &[&record_key(1)], &opening)
}

/// A unit that is not due counts towards no coverage figure and no total. Otherwise one unused mobile box would leave
/// the country without a result.
#[test]
fn results_do_not_wait_for_a_unit_that_never_opened() {
    let mut world = World::open_2(&[1, 2, 3]);
    let due = |world: &World| (tally(&world.state).machine_protocols.of, tally(&world.state).hand_protocols.of);
    assert_eq!(due(&world), (4, 4), "it may still open");
    world.time_ms = CLOSES_MS;
    world.finish(&[1, 2, 3]);
    assert!(world.seal_voting(&[4]).is_accepted());
    assert_eq!(due(&world), (3, 3));
    world.time_ms = EMBARGO_MS;
    for station in 1..=3 {
        assert_eq!(protocol(&mut world, station, [0, 0]), clean());
    }
    let result = tally(&world.state);
    assert_eq!(result.hand_protocols, Coverage { n: 3, of: 3 });
    assert!(result.constituencies.iter().all(|one| one.hand.is_complete() && one.machine.is_complete()));
    assert_eq!(open_total(&mut world, 1, &[1, 2, 3], 0), clean());
    check_story_with_more_indexes(&world);
}

/// Such a unit is due for the hand count only if it has a hand protocol, so ballots that turn up later still count.
#[test]
fn unopened_unit_becomes_due_once_it_files_a_hand_protocol() {
    let mut world = World::evening_2(&[1, 2, 3]);
    assert_eq!(protocol(&mut world, 4, [12, 0]), flagged(&[(FlagCode::PapersDiffer, 0)]));
    assert_eq!(tally(&world.state).hand_protocols, Coverage { n: 1, of: 4 });
    for station in 1..=3 {
        assert_eq!(protocol(&mut world, station, [0, 0]), clean());
    }
    assert_eq!(open_total(&mut world, 1, &[1, 2, 3], 0), refused(Refusal::OpeningInvalid), "its papers are covered");
    assert_eq!(open_total(&mut world, 1, &[1, 2, 3, 4], 12), clean());
    assert_eq!(tally(&world.state).constituencies[0].hand.counts, [12, 0, 0, 0, 0]);
    check_story_with_more_indexes(&world);
}

/// The unit's first hand protocol is refused (174), because reopening the total would reveal how this one unit voted.
#[test]
fn ballots_that_turn_up_after_the_total_is_opened_are_refused() {
    let mut world = World::evening_2(&[1, 2, 3]);
    for station in 1..=3 {
        assert_eq!(protocol(&mut world, station, [0, 0]), clean());
    }
    assert_eq!(open_total(&mut world, 1, &[1, 2, 3], 0), clean());
    assert_eq!(protocol(&mut world, 4, [1, 0]), refused(Refusal::OpeningExists));
    assert_eq!(protocol(&mut world, 4, [0, 1]), flagged(&[(FlagCode::PapersDiffer, 0)]), "this total is not open");
    check_story_with_more_indexes(&world);
}

/// After the seal, every unit's last batch counts as received, because a unit that the commission closed sends no more.
#[test]
fn batches_of_a_unit_closed_by_the_commission_count_after_the_seal() {
    let mut world = World::open_2(&[1, 2, 3, 4]);
    for number in 0..12 {
        assert_eq!(world.identify(4, 1, voter(1, number)), clean());
    }
    assert_eq!(world.batch(4, 1, [[12, 0, 0, 0, 0], [0; 5]], false), clean());
    world.time_ms = CLOSES_MS;
    world.finish(&[1, 2, 3]);
    assert!(world.close_by_commission(4, 1).is_accepted());
    assert!(world.state.remote_cells(Basis::Machine, 1).is_none(), "more may come");
    assert_eq!(world.seal_voting(&[]), clean());
    assert_eq!(world.state.remote_cells(Basis::Machine, 1).unwrap().papers, 12);
    check_story_with_more_indexes(&world);
}

/// A summary table must cover only the units that are due, so a station that never opened is not reported as missing.
#[test]
fn summary_table_is_complete_without_units_that_never_opened() {
    let mut world = World::evening_2(&[1, 2, 3]);
    let mut sources: Vec<RecordId> = Vec::new();
    for station in 1..=3 {
        assert_eq!(protocol(&mut world, station, [0, 0]), clean());
        sources.push(world.leaves.last().unwrap().id);
    }
    let line = |code: &str| LineValue { code: code.to_owned(), value: 0 };
    let table = |sources: &[RecordId]| SummaryTable {
        form: "test".to_owned(),
        form_version: 1,
        sources: sources.to_vec(),
        lines: ["1", "2", "9", "10"].map(line).to_vec(),
        counts: vec![],
        dissenting: vec![],
        scan: Maybe(None),
    };
    assert_eq!(world.record(Scope::Election, &[&record_key(1)], &table(&sources)), clean());
    let verdict = world.record(Scope::Election, &[&record_key(1)], &table(&sources[1..]));
    assert_eq!(verdict, flagged(&[(FlagCode::SummaryIncomplete, 1)]));
}
