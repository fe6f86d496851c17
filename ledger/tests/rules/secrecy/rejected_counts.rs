//! Rejected records that would publish secret counts. Admission turns them away by their content.

use crate::prelude::*;
use crate::rules::protocols::opened_totals::paper;

/// Returns the rules' verdict on a record, and whether admission has to turn the record away.
fn review(world: &World, record: &Record, keys: &[&SigningKey]) -> (Verdict, bool) {
    let bytes = Submission::public(record.sign(keys).unwrap()).to_bytes();
    let authentic = authenticate(&bytes, &world.state.election_id(), &world.state).unwrap();
    let verdict = world.state.review(world.time_ms, &authentic).unwrap();
    let exposure = world.state.exposes_counts(world.time_ms, &authentic);
    assert!(exposure.is_none_or(|refusal| verdict == Verdict::Refused(refusal)));
    (verdict, exposure.is_some())
}

/// Returns whether admission turns away a record that one member signed and that the rules reject for `reason`.
fn is_turned_away<B: Body>(world: &mut World, scope: Scope, body: &B, reason: Refusal) -> bool {
    let key = member_key(1, 1);
    let record = world.draft(scope, &[&key], body);
    let (verdict, exposes) = review(world, &record, &[&key]);
    assert_eq!(verdict, Verdict::Refused(reason));
    exposes
}

#[test]
fn a_protocol_without_its_quorum_is_turned_away_only_if_its_counts_are_secret() {
    let mut mistyped = hand_protocol(1, [30, 2, 0, 2], &[], &[]);
    mistyped.lines[3].code = "1O".to_owned();
    // Each case says whether the record is turned away before the embargo ends, and after.
    let cases = [
        ("two ballots", paper(1, 2, true), [true, true]),
        ("twelve ballots", paper(1, 12, true), [true, false]),
        ("no counts", paper(1, 2, false), [false, false]),
        ("only a line that discloses", hand_protocol(1, [30, 2, 1, 1], &[], &[]), [true, true]),
        ("a mistyped line", mistyped, [true, true]),
        ("incomplete counts", hand_protocol(1, [30, 0, 0, 0], &[20, 20], &[]), [true, true]),
    ];
    let mut worlds = [World::open_under(3, &[1]), World::evening_under(3, &[1])];
    for (what, body, expected) in cases {
        let check = |world| is_turned_away(world, Scope::Unit(unit(1)), &body, Refusal::QuorumMissing);
        assert_eq!(worlds.each_mut().map(check), expected, "{what}");
    }
}

#[test]
fn a_used_number_does_not_publish_an_embargoed_protocol() {
    let mut world = World::open_under(3, &[1]);
    let keys = [&member_key(1, 1), &member_key(1, 2)];
    let mut record = world.draft(Scope::Unit(unit(1)), &keys, &paper(1, 12, true));
    assert_eq!(review(&world, &record, &keys), (Verdict::Refused(Refusal::Embargo), true));
    record.sequence -= 1;
    assert_eq!(review(&world, &record, &keys), (Verdict::Refused(Refusal::SequenceUsed), true));
}

/// A station corrects its protocol by one ballot while the total is being signed. Comparing the stale total with the
/// new one would reveal that ballot.
#[test]
fn a_stale_total_is_turned_away() {
    let mut world = World::evening_under(3, &[3, 4]);
    let hidden = |station, counts| hand_protocol(station, [30, 0, 0, 0], &[], &[(1, counts), (2, [0; 5])]);
    assert!(world.file_protocol(3, &hidden(3, [0; 5])).is_accepted());
    assert!(world.file_protocol(4, &hidden(4, [6, 6, 0, 0, 0])).is_accepted());
    let keys = [&record_key(1)];
    let total = opening(1, [6, 6, 0, 0, 0], &[(3, 1), (4, 1)], Basis::Hand);
    let record = world.draft(Scope::Constituency(1), &keys, &total);
    assert_eq!(review(&world, &record, &keys), (Verdict::Accepted(vec![]), false));
    assert!(world.file_protocol(3, &hidden(3, [0, 0, 1, 0, 0])).is_accepted());
    assert_eq!(review(&world, &record, &keys), (Verdict::Refused(Refusal::OpeningInvalid), true));
}

#[test]
fn rejected_copies_and_tables_are_turned_away_if_they_show_a_small_cell() {
    let mut world = World::evening_under(3, &[1, 2, 3]);
    assert!(world.file_protocol(1, &paper(1, 12, true)).is_accepted());
    assert!(world.file_protocol(2, &paper(2, 3, false)).is_accepted());
    for (ballots, expected) in [(3, true), (12, false)] {
        let counts = vec![ballots, 0, 0, 0, 0];
        let finding = CountersignFinding::Copy.code();
        let copy = Countersign { target: Maybe(None), finding, lines: vec![], counts, photo: Maybe(None) };
        assert_eq!(is_turned_away(&mut world, Scope::Unit(unit(2)), &copy, Refusal::KeyNotAuthorised), expected);
    }
    let source = world.state.unit(unit(1)).unwrap().protocol(Basis::Hand).unwrap().clone();
    for (ballots, expected) in [(15, true), (12, false)] {
        let table = SummaryTable {
            form: "test".to_owned(),
            form_version: 1,
            sources: vec![source.id],
            lines: source.lines.clone(),
            counts: vec![ballots, 0, 0, 0, 0],
            dissenting: vec![],
            scan: Maybe(None),
        };
        assert_eq!(is_turned_away(&mut world, Scope::Constituency(1), &table, Refusal::KeyNotAuthorised), expected);
    }
}
