//! Neither a scanner's count nor a narrowed total reveals a few ballots.

use crate::prelude::kit::counted::cells;
use crate::prelude::presidential;
use crate::prelude::*;
use crate::rules::{enact, turned_away};
use tamga_ledger::kinds::Code;

const SCANNED: [u64; 5] = [6, 3, 2, 0, 0];

/// Returns a closed unit whose scanner read eleven ballots. The ledger shows the `late` voters who came after that.
fn close_with_late_voters(rules: u32, late: u32) -> World {
    let mut world = World::open_4(&under(rules, presidential()), &[1]);
    world.admit(1, 1, 0..11);
    let batch = BallotBatch { number: 1, cells: cells(1, 1, [SCANNED, [0; 5]])[..1].to_vec(), last: Code::TRUE };
    assert_eq!(world.record(Scope::Unit(unit(1)), &[&scanner_key(1)], &batch), clean());
    world.admit(1, 1, 11..11 + late);
    world.time_ms = CLOSES_MS;
    assert!(world.report(unit(1), Phase::Close, world.true_counters(1)).is_accepted());
    assert!(world.seal_voting_4().is_accepted());
    world
}

#[test]
fn scanner_count_that_lacks_only_the_last_voter_is_never_shown() {
    let opening = opening(1, SCANNED, &[(1, 1)], Basis::Machine);
    let machine = Protocol { basis: ProtocolBasis::Machine.code(), ..protocol_4(1, &SCANNED, &[]) };
    let hand = protocol_4(1, &[6, 3, 3, 0, 0], &[]);
    for has_hand_protocol in [false, true] {
        let [mut earlier, mut world] = [4, 5].map(|rules| close_with_late_voters(rules, 1));
        if has_hand_protocol {
            assert!(earlier.file_protocol(1, &hand).is_accepted() && world.file_protocol(1, &hand).is_accepted());
        }
        assert_eq!(world.by_members(1, &opening), refused(Refusal::SmallCell));
        assert_eq!(world.by_members(1, &machine), refused(Refusal::SmallCell));
        check_story(&world);
        assert_eq!(turned_away(&mut earlier, Scope::Unit(unit(1)), &members(1), &opening), Some(Refusal::SmallCell));
        assert_eq!(turned_away(&mut earlier, Scope::Unit(unit(1)), &members(1), &machine), Some(Refusal::SmallCell));
    }
}

#[test]
fn scanner_count_is_shown_once_it_is_known_to_lack_no_ballots_or_many() {
    let opening = opening(1, SCANNED, &[(1, 1)], Basis::Machine);
    assert_eq!(close_with_late_voters(5, 0).by_members(1, &opening), clean());
    // One late voter took the ballot away, or ten late voters cast theirs.
    for (late, hand) in [(1, SCANNED), (10, [10, 6, 5, 0, 0])] {
        let mut world = close_with_late_voters(5, late);
        assert_eq!(world.by_members(1, &opening), refused(Refusal::SmallCell));
        assert!(world.file_protocol(1, &protocol_4(1, &hand, &[])).is_accepted());
        assert_eq!(world.by_members(1, &opening), clean());
    }
}

/// Station 4 has ten ballots for constituency 1, and stations 5 to 7 have five each. The commission revokes the keys of
/// the latter before they file, and annuls them.
fn narrow_to_one_station(rules: u32) -> World {
    let mut plan = under(rules, Plan4::new());
    plan.founding.stations.extend((5..=7).map(|station| (station, 1, 0)));
    let mut world = World::open_4(&plan, &[4, 5, 6, 7]);
    world.admit(4, 1, 0..10);
    for (index, station) in (0..).zip(5..=7) {
        world.admit(station, 2, index * 5..index * 5 + 5);
    }
    world.close_4(4, [10, 0]);
    (5..=7).for_each(|station| world.close_4(station, [5, 0]));
    assert!(world.seal_voting_4().is_accepted());
    assert!(world.count_4(4, &[], &[(1, [9, 1, 0, 0, 0]), (2, [0; 5])]).is_accepted());
    for station in 5..=7 {
        let mut keys = members(station).each_ref().map(id).to_vec();
        keys.sort_unstable();
        let revocation = KeyRevocation { keys, reason: RotationReason::Lost.code() };
        assert_eq!(world.by_organisations(&[1], Scope::Election, &revocation), clean());
        assert_eq!(enact(&mut world, &[1], Scope::Station(station), ActEffect::Annul), clean());
    }
    world
}

#[test]
fn annulling_stations_before_they_file_does_not_open_the_remaining_cell() {
    let state = narrow_to_one_station(5).state;
    assert_eq!(state.next_release_set(1, &state.legal()), Err(Refusal::ReleaseTooSmall));

    // The rules of version 4 allow the release, so the holders must refuse it.
    let state = narrow_to_one_station(4).state;
    let set = state.next_release_set(1, &state.legal()).unwrap();
    assert!(state.is_narrowed_by_annulments(&set, &state.legal()));
    assert!(!state.is_narrowed_by_annulments(&set, &Default::default()));
}
