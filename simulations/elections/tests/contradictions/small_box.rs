//! No count of a whole station reveals the ballot of its only home voter.

use super::{assert_accepted, build_protocol, close};
use ed25519_dalek::SigningKey;
use tamga_ledger::ids::Maybe;
use tamga_ledger::kinds::{Basis, Body, Counters, Countersign, CountersignFinding, Phase};
use tamga_ledger::record::Scope;
use tamga_ledger::submission::Submission;
use tamga_test_election::mobile_box::{BOX, ROOM, WHOLE_STATION, plan};
use tamga_test_election::planned::{members, protocol_4};
use tamga_test_election::{World, counted, record_key, unit};

/// Returns whether a node would publish this record about a station whose scanner has read `scanned`.
fn is_published<B: Body>(rules: u32, scanned: [u64; 5], keys: &[&SigningKey], body: &B) -> bool {
    let mut world = World::open_4(&plan(rules), &[1]);
    world.admit(1, 1, 0..20);
    world.enrol_box();
    assert_accepted(world.report(BOX, Phase::Open, Counters::default()));
    world.serve_one_voter_at_home();
    close(&mut world, 1, scanned);
    assert_accepted(world.seal_voting_4());
    assert_accepted(world.file_protocol(1, &build_protocol(ROOM)));
    assert_accepted(world.file_protocol_by(BOX, &members(1), &protocol_4(1, &[], &[(1, [0, 1, 0, 0, 0])])));
    let signed = world.draft(Scope::Unit(unit(1)), keys, body).sign(keys).unwrap();
    world.state.draft_admission_refusal(world.time_ms, &signed.record).is_none()
        && world.submit(&Submission::public(signed)).is_accepted()
}

#[test]
fn scanner_and_copy_are_withheld_only_if_they_include_the_box() {
    for (rules, counts) in itertools::iproduct!([5, 6], [ROOM, WHOLE_STATION]) {
        let opening = counted::opening(1, counts, &[(1, 1)], Basis::Machine);
        assert_eq!(is_published(rules, counts, &members(1).each_ref(), &opening), counts == ROOM);
        let finding = CountersignFinding::Copy.code();
        let copy = Countersign {
            target: Maybe(None),
            finding,
            lines: Vec::new(),
            counts: counts.to_vec(),
            photo: Maybe(None),
        };
        assert_eq!(is_published(rules, ROOM, &[&record_key(3)], &copy), counts == ROOM);
    }
}
