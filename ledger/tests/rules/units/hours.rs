//! Tests polling hours: a unit that opens or closes early is flagged, and an act that extends voting must name a
//! plausible hour.

use crate::prelude::*;
use crate::rules::check_story_with_more_indexes;
use crate::verdicts::flagged;

const OUTSIDE: (FlagCode, u64) = (FlagCode::OutsideHours, 0);

/// Flag 8 is "Outside the station's hours."
#[test]
fn a_unit_that_opens_and_closes_hours_early_is_flagged() {
    let mut world = World::enrolled_2();
    // Set the time back by ten hours, as happens after a wrong clock.
    world.time_ms = NOON_MS - 36_000_000;
    assert_eq!(world.roll(1), refused(Refusal::RollOrder), "any record");
    assert_eq!(world.seal(Stage::Roll), clean());
    assert_eq!(world.phase(1, Phase::Open, Counters::default()), flagged(&[OUTSIDE]));
    assert_eq!(world.identify(1, 1, voter(1, 0)), flagged(&[OUTSIDE]));
    let counters = Counters { identified_local: 1, printed_own: 1, slips: 1, ..Counters::default() };
    assert_eq!(world.phase(1, Phase::Close, counters), flagged(&[OUTSIDE]));
    check_story_with_more_indexes(&world);
}

/// The opening time is inside the hours, and the closing time is outside.
#[test]
fn voting_hours_include_the_opening_time_and_exclude_the_closing_time() {
    for (time_ms, within) in [(NOON_MS - 2, false), (NOON_MS - 1, true), (CLOSES_MS - 1, true), (CLOSES_MS, false)] {
        let mut world = World::open_2(&[1, 2]);
        // Step far enough back that the ledger adopts each of these times.
        world.time_ms = NOON_MS - 3_600_000;
        assert!(world.phase(2, Phase::Balance, Counters::default()).is_accepted());
        world.time_ms = time_ms;
        let due = if within { clean() } else { flagged(&[OUTSIDE]) };
        assert_eq!(world.identify(1, 1, voter(1, 0)), due, "{}", time_ms as i64 - NOON_MS as i64);
        let closes = if time_ms < CLOSES_MS { flagged(&[OUTSIDE]) } else { clean() };
        assert_eq!(world.phase(2, Phase::Close, Counters::default()), closes);
    }
}

/// Voting during an extension is within the hours. Closing before the extension ends is not.
#[test]
fn an_act_moves_the_closing_hour() {
    let mut world = World::open_2(&[1, 2]);
    let until_ms = CLOSES_MS + 3_600_000;
    assert_eq!(world.act(1, "1", ActEffect::Extend { until_ms }), clean());
    world.time_ms = CLOSES_MS;
    assert_eq!(world.identify(1, 1, voter(1, 0)), clean());
    assert_eq!(world.identify(2, 2, voter(2, 0)), flagged(&[OUTSIDE]));
    let counters = Counters { identified_local: 1, printed_own: 1, slips: 1, ..Counters::default() };
    assert_eq!(world.phase(2, Phase::Close, counters), clean());
    assert_eq!(world.phase(1, Phase::Close, counters), flagged(&[OUTSIDE]));
    check_story_with_more_indexes(&world);
}

/// `until` must be after the station's closing time, by at most 604,800,000 ms. Without this rule, a duration given in
/// place of a timestamp "extended" voting until 1970.
#[test]
fn extension_that_does_not_postpone_the_closing_is_refused() {
    let mut world = World::open_2(&[1]);
    let cases =
        [(0, false), (3_600_000, false), (CLOSES_MS, false), (CLOSES_MS + 1, true), (CLOSES_MS + 604_800_000, true)];
    for (until_ms, fits) in cases.into_iter().chain([(CLOSES_MS + 604_800_001, false)]) {
        let due = if fits { clean() } else { refused(Refusal::ContentInvalid) };
        assert_eq!(world.act(1, &until_ms.to_string(), ActEffect::Extend { until_ms }), due, "{until_ms}");
    }
}

/// People vote at home from the day before. Without this rule, every mobile box would be flagged for that whole day.
#[test]
fn mobile_box_may_open_the_day_before() {
    let mut parts = parts();
    let mut stations: Vec<Station> = codec::decode(&parts[1].content, RECORD_BYTES_MAX).unwrap();
    stations[0].units = vec![1, 2];
    parts[1].content = codec::encode(&stations);
    let digests = parts.iter().map(|part| part_digest(&part.to_bytes())).collect();
    let mut world = World::empty();
    assert_eq!(world.submit(&sign_genesis(&Election { parts: digests, ..election_2() })), clean());
    for part in parts {
        assert_eq!(world.record(Scope::Election, &[&record_key(1)], &part), clean());
    }
    world.register_keys();
    (1..=3).for_each(|station| assert_eq!(world.roll(station), clean()));
    assert_eq!(world.seal(Stage::Roll), clean());
    let keys = [member_key(1, 1), member_key(1, 2)];
    let mut report = |unit, phase, time_ms| {
        world.time_ms = time_ms;
        let body = bodies::phase(phase, VOTERS_A_STATION, Counters::default(), id(&keys[0]));
        world.record(Scope::Unit(UnitId { station: 1, unit }), &[&keys[0], &keys[1]], &body)
    };
    let opens_ms = stations[0].opens_ms;
    assert_eq!(report(2, Phase::Open, opens_ms - 86_400_000), clean());
    assert_eq!(report(2, Phase::Close, opens_ms - 60_000), clean());
    assert_eq!(report(1, Phase::Open, opens_ms - 60_000), flagged(&[OUTSIDE]), "the hall has its hour");
}
