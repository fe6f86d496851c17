//! The figures of each account, and the limits at which a unit begins to differ.

use super::*;
use AccountStatus::{Agrees, Differs, NotCompared};
use kit::planned::transcribed;
use tamga_ledger::kinds::{Counters, Countersign, CountersignFinding, LineValue, Phase};
use tamga_ledger::verdict::FlagCode;

/// Returns a parliamentary election in which station 3 has 12 voters of its own and 20 from constituency 1.
fn evening_with_visitors() -> World {
    let mut world = World::open_4(&under(6, Plan4::new()), &[3]);
    world.admit(3, 2, 0..20);
    world.admit(3, 3, 0..12);
    world.close_4(3, [20, 12]);
    accepted(world.seal_voting_4());
    world
}

#[test]
fn protocol_states_remote_ballots_only_if_it_can_have_any() {
    let read_ballots = |found: UnitAssessment| found.in_force().map(|one| (one.ballots, one.remote_ballots));
    assert_eq!(read_ballots(station(&election(6, TRUE), 1)), Some((Some(30), None)));
    let mut world = evening_with_visitors();
    accepted(world.file_protocol(3, &protocol_4(3, &[12, 0, 0, 0, 0], &[(1, [0, 0, 20, 0, 0])])));
    assert_eq!(read_ballots(station(&world, 3)), Some((Some(12), Some(20))));
}

#[test]
fn two_organisations_may_transcribe_a_hidden_pile() {
    let mut world = evening_with_visitors();
    let protocol = transcribed(protocol_4(3, &[12, 0, 0, 0, 0], &[(1, [0, 0, 20, 0, 0])]));
    accepted(world.file_protocol_by(unit(3), &[1, 2].map(kit::record_key), &protocol));
    assert_eq!(station(&world, 3).objections, []);
}

#[test]
fn correction_that_moves_a_hidden_vote_puts_the_whole_pile_in_question() {
    let mut world = evening_with_visitors();
    for hidden in [[0, 0, 20, 0, 0], [1, 0, 19, 0, 0]] {
        accepted(world.file_protocol(3, &protocol_4(3, &[12, 0, 0, 0, 0], &[(1, hidden)])));
    }
    let replaced = station(&world, 3).accounts.remove(1);
    assert_eq!((replaced.source, replaced.status), (Source::Protocol, Differs));
    assert_eq!((replaced.difference, replaced.differing_piles), (20, vec![1]));
}

#[test]
fn unit_that_differs_only_in_a_line_is_counted_in_its_contest() {
    let mut world = election(6, TRUE);
    let mut corrected = protocol_4(1, &TRUE, &[]);
    corrected.lines[0].value += 1;
    accepted(world.file_protocol(1, &corrected));
    assert_eq!((standing(&world), contest(&world).units_differing), (Standing::Settled, 1));
}

#[test]
fn too_few_scanned_ballots_differ_only_after_the_last_batch() {
    for (scanned, is_last, expected) in [(29, false, NotCompared), (29, true, Differs), (30, true, Agrees)] {
        let mut world = World::open_4(&under(6, Plan4::new()), &[1]);
        world.admit(1, 1, 0..30);
        world.time_ms = kit::EMBARGO_MS;
        accepted(world.batch(1, 1, [[scanned, 0, 0, 0, 0], EMPTY], is_last));
        file(&mut world, 1, TRUE);
        assert_eq!(statuses(&world, Source::Batches), [expected]);
    }
}

#[test]
fn published_protocol_has_no_admissions_and_may_reach_its_ceiling() {
    for (ballots, expected) in [(100, vec![]), (101, vec![Reason::AboveCeiling, Reason::AboveElectorate])] {
        let mut world = ProtocolsPlan::with_stations(&[3], &[(1, 100)]).found();
        accepted(world.publish(1, &[ballots - 30, 30, 0, 0, 0]));
        assert_eq!((station(&world, 1).objections, statuses(&world, Source::Admissions)), (expected, vec![]));
    }
}

#[test]
fn dispute_over_missing_or_surplus_ballots_does_not_blame_a_harmless_difference() {
    for (voters, reason) in [(66, Reason::BallotsMissing), (54, Reason::SurplusBallots)] {
        let mut world = ProtocolsPlan::with_stations(&[3], &[(1, 100); 2]).found();
        accepted(world.publish_protocol(1, &world.published_protocol(1, Basis::Hand, voters, &[30, 25, 5, 0, 0])));
        accepted(world.publish(2, &[30, 30, 5, 0, 1]));
        // Candidate 3 is far behind, with or without this vote.
        kit::doubts::file_copy(&mut world, 2, &[30, 30, 6, 0, 0]);
        assert_eq!(disputed(&world), [(1, 6, reason, Step::Confirm)]);
    }
}

#[test]
fn version_3_station_without_a_protocol_may_hold_its_whole_roll_only_if_it_opened() {
    for (opened, expected) in [(&[1, 2][..], Some(u64::from(kit::VOTERS_A_STATION))), (&[1], None)] {
        let mut world = World::evening_under(3, opened);
        accepted(world.file_protocol(1, &protocol_4(1, &[20, 10, 0, 0, 0], &[(2, EMPTY)])));
        let doubt = contest(&world).result.doubts.into_iter().find(|doubt| doubt.reason == Reason::ProtocolMissing);
        assert_eq!(doubt.map(|doubt| doubt.ballots), expected);
    }
}

#[test]
fn report_only_states_a_least_size_unless_it_closes_the_unit_for_good() {
    use Phase::{Balance, Close, Resume};
    for (phases, slips, expected) in [
        (&[Balance][..], 31, &[Differs][..]),
        (&[Balance], 29, &[]),
        (&[Close], 29, &[Differs]),
        (&[Close, Resume], 29, &[]),
    ] {
        let mut world = World::open_4(&under(6, presidential()), &[1]);
        world.admit(1, 1, 0..30);
        world.time_ms = kit::EMBARGO_MS;
        let until_ms = kit::EMBARGO_MS + 60_000;
        accepted(enact(&mut world, &[1], Scope::Station(1), ActEffect::Extend { until_ms }));
        phases
            .iter()
            .for_each(|phase| accepted(world.report(unit(1), *phase, Counters { slips, ..Counters::default() })));
        world.time_ms = until_ms + 86_400_000;
        file(&mut world, 1, TRUE);
        assert_eq!(statuses(&world, Source::StatedVoters), expected, "{phases:?}");
    }
}

#[test]
fn voter_who_came_twice_explains_one_further_ballot() {
    for (ballots, is_explained) in [(21, true), (22, false)] {
        let mut world = World::open_4(&under(6, Plan4::new()), &[1, 3]);
        world.admit(3, 1, 20..21);
        world.admit(1, 1, 0..20);
        let again = world.identification_with(1, 1, kit::voter(1, 20), 0, Vec::new());
        accepted(world.submit(&again));
        world.time_ms = kit::EMBARGO_MS;
        file(&mut world, 1, [ballots, 0, 0, 0, 0]);
        assert_eq!(station(&world, 1).explanation(FlagCode::PapersAboveIdentified).is_some(), is_explained);
    }
}

#[test]
fn copy_is_compared_in_the_lines_of_the_form_and_its_other_lines_are_not_saved() {
    let mut world = election(6, TRUE);
    let lines = [("1", 7), ("unknown", 7)].map(|(code, value)| LineValue { code: code.to_owned(), value }).to_vec();
    let finding = CountersignFinding::Copy.code();
    let copy = Countersign { target: Maybe(None), finding, lines, counts: TRUE.to_vec(), photo: Maybe(None) };
    accepted(world.by_organisations(&[2], Scope::Unit(unit(1)), &copy));
    assert_eq!(station(&world, 1).accounts.pop().unwrap().differing_lines, ["1"]);
    assert!(!minicbor::to_vec(&world.state).unwrap().windows(7).any(|bytes| bytes == b"unknown"));
}
