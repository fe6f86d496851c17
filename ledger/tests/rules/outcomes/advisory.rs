//! Under versions 1 to 3 the certain result is advisory: it exposes what the tally overlooks, and changes nothing.

use crate::prelude::*;
use crate::rules::check_story_with_more_indexes;
use tamga_ledger::tally::{Outcome, margins};

/// Station 3 has 20 hidden votes for candidate 3 in the opened total. Its recount breaks a hard relation, and it is
/// annulled. Without it, candidate 1 would have the men's seat.
#[test]
fn the_advisory_result_withholds_a_seat_that_an_annulled_unit_decides() {
    let mut world = World::evening_under(3, &[1, 3]);
    let shown = hand_protocol(1, [50, 40, 0, 40], &[10, 25, 5, 0, 0], &[(2, [0; 5])]);
    assert!(world.file_protocol(1, &shown).is_accepted());
    let hidden = [(1, [0, 0, 20, 0, 0])];
    assert!(world.file_protocol(3, &hand_protocol(3, [40, 12, 0, 12], &[12, 0, 0, 0, 0], &hidden)).is_accepted());
    let total = opening(1, [0, 0, 20, 0, 0], &[(3, 1)], Basis::Hand);
    assert_eq!(world.record(Scope::Constituency(1), &[&record_key(1)], &total), clean());
    let result = certain_results(&world.state).remove(0);
    assert_eq!((result.outcome, result.advisory, result.remote_unproven), (Outcome::Elected, true, true));

    assert_eq!(world.act(3, "1", ActEffect::Recount), clean());
    // The recount also understates the hidden cell, which must not shrink the bound.
    let mut recount = hand_protocol(3, [40, 13, 0, 12], &[12, 0, 0, 0, 0], &[(1, [0, 0, 1, 0, 0])]);
    recount.basis = ProtocolBasis::Recount.code();
    recount.explanation = 3;
    assert!(world.file_protocol(3, &recount).is_accepted());
    assert_eq!(world.act(3, "2", ActEffect::Annul), clean());
    check_story_with_more_indexes(&world);

    let official = tally(&world.state);
    assert_eq!(official.constituencies[0].elected(), Some(vec![2, 3]), "version 3 keeps its result");
    assert_eq!(results_digest(&world.state, world.time_ms), official.digest());
    let result = certain_results(&world.state).remove(0);
    assert_eq!((result.outcome, result.bound.missing, result.bound.excess), (Outcome::Undecided, 0, 20));
    assert_eq!((result.elected.len(), result.elected[0].position, &result.contenders[..]), (1, 2, &[1, 3][..]));
    let cause = &result.bound.causes[0];
    assert_eq!((cause.reason, cause.units[0].unit), (Reason::AnnulledInTotal, unit(3)));
}

#[test]
fn margins_are_known_after_a_lot() {
    let mut world = World::evening_under(3, &[1]);
    let tied = hand_protocol(1, [30, 25, 0, 25], &[10, 5, 10, 0, 0], &[(2, [0; 5])]);
    assert!(world.file_protocol(1, &tied).is_accepted());
    let margins = |world: &World| margins(world.state.definition(), &tally(&world.state).constituencies[0]);
    assert_eq!(margins(&world), None);
    let lot = legal_act("1", Issuer::Central, ActEffect::Lot { order: vec![3, 1] });
    assert_eq!(world.record(Scope::Constituency(1), &[&record_key(1)], &lot), clean());
    let margins: Vec<_> = margins(&world).unwrap().iter().map(|margin| (margin.elected, margin.votes)).collect();
    assert_eq!(margins, [(false, Some(0)), (true, Some(5)), (true, Some(0))]);
}
