//! Tests the ledger's time after a wrong clock.

use crate::prelude::*;
use crate::rules::check_story_with_more_indexes;

const DAY_MS: u64 = 86_400_000;

/// The ledger's time stays wrong only until a leader with a correct clock takes over.
#[test]
fn one_batch_from_a_clock_a_day_ahead_turns_no_voter_away() {
    let late = refused(Refusal::AttestationExpired);
    for (mut world, next) in [(World::open_2(&[1]), clean()), (World::open_1(), late)] {
        let now_ms = world.time_ms;
        world.time_ms = now_ms + DAY_MS;
        assert_eq!(world.phase(1, Phase::Balance, Counters::default()), clean(), "the batch of the wrong clock");
        world.time_ms = now_ms + 1_000;
        assert_eq!(world.identify(1, 1, voter(1, 0)), next, "the right time leads again");
        if world.state.rules() == 2 {
            assert_eq!(world.state.time_ms(), now_ms + 1_000);
            check_story_with_more_indexes(&world);
        }
    }
}

/// An entry gets its batch's time, unless the previous entry's time is later by at most 600,000 ms. In that case it
/// keeps the previous time.
#[test]
fn ledger_time_holds_for_clock_steps_up_to_ten_minutes_and_follows_larger_ones() {
    let mut world = World::open_2(&[1]);
    let ahead_ms = world.time_ms + 2 * 600_000;
    let batches = [ahead_ms, ahead_ms - 600_000, ahead_ms - 1, ahead_ms - 600_001, ahead_ms - 600_002, ahead_ms];
    let due = [ahead_ms, ahead_ms, ahead_ms, ahead_ms - 600_001, ahead_ms - 600_001, ahead_ms];
    for (batch_ms, due_ms) in batches.into_iter().zip(due) {
        world.time_ms = batch_ms;
        world.phase(1, Phase::Balance, Counters::default());
        let entry = Entry::from_bytes(&world.leaves.last().unwrap().entry).unwrap();
        assert_eq!((entry.time_ms, world.state.time_ms()), (due_ms, due_ms), "a batch of {batch_ms}");
    }
    check_story_with_more_indexes(&world);
}

/// The commission can still seal, because a head is remembered whenever time crosses an interval, even for a second
/// time.
#[test]
fn seals_are_made_after_time_was_set_back() {
    let mut world = World::enrolled_2();
    let now_ms = world.time_ms;
    world.time_ms = now_ms + DAY_MS;
    assert_eq!(world.roll(1), refused(Refusal::RollOrder), "any record of the wrong clock");
    world.time_ms = now_ms;
    assert_eq!(world.roll(1), refused(Refusal::RollOrder));
    assert_eq!(world.seal(Stage::Roll), clean());
    check_story_with_more_indexes(&world);
}
