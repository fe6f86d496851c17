//! Courts can correct the result until the Archive seal, and nothing changes it afterwards.

use crate::prelude::*;
use crate::prelude::{EMPTY, presidential, result};
use crate::rules::outcomes::certain::counted;
use crate::rules::{enact, turned_away};
use std::collections::BTreeSet;
use tamga_ledger::irregularities::has_changed_since_results_seal;
use tamga_ledger::kinds::Code;
use tamga_ledger::tally::Outcome;

const DAY_MS: u64 = 86_400_000;

fn file_recount(world: &mut World) -> Verdict {
    let basis = ProtocolBasis::Recount.code();
    world.file_protocol(2, &Protocol { basis, explanation: 3, ..protocol_4(2, &[15, 4, 11, 0, 0], &[]) })
}

#[test]
fn recount_is_accepted_after_the_results_seal_once_for_each_order() {
    let mut world = counted(&under(5, presidential()), [[20, 5, 5, 0, 0], [16, 4, 10, 0, 0], EMPTY]);
    assert_eq!(world.seal_by(&[1, 2], Stage::Results), clean());
    assert_eq!(file_recount(&mut world), refused(Refusal::StageClosed));
    assert!(!has_changed_since_results_seal(&world.state));

    assert_eq!(enact(&mut world, &[1], Scope::Station(2), ActEffect::Recount), clean());
    assert_eq!(result(&world, 1).outcome, Outcome::Undecided);
    assert!(file_recount(&mut world).is_accepted());
    assert_eq!(result(&world, 1).outcome, Outcome::Elected);
    assert!(has_changed_since_results_seal(&world.state));
    assert_eq!(file_recount(&mut world), refused(Refusal::StageClosed));

    assert_eq!(enact(&mut world, &[1], Scope::Station(2), ActEffect::Recount), clean());
    assert_eq!(world.seal_by(&[1, 2], Stage::Archive), clean());
    assert_eq!(file_recount(&mut world), refused(Refusal::StageClosed));
    check_story(&world);
}

#[test]
fn only_the_awaited_recount_is_not_flagged_as_a_correction() {
    let is_flagged = |verdict: Verdict| verdict.flags().iter().any(|flag| flag.code == FlagCode::Correction.number());
    for rules in [4, 5] {
        let mut world = counted(&under(rules, presidential()), [[20, 5, 5, 0, 0], [16, 4, 10, 0, 0], EMPTY]);
        assert_eq!(enact(&mut world, &[1], Scope::Station(2), ActEffect::Recount), clean());
        let awaited = file_recount(&mut world);
        assert!(awaited.is_accepted());
        assert_eq!(is_flagged(awaited), rules == 4);
        assert!(is_flagged(file_recount(&mut world)));
        check_story(&world);
    }
}

/// Returns a sealed result for candidate 1, with an annulment that would elect candidate 3 in 60 days.
fn with_pending_annulment(rules: u32) -> World {
    let mut world = counted(&under(rules, presidential()), [[28, 0, 2, 0, 0], [10, 0, 20, 0, 0], EMPTY]);
    let annulment = legal_act("1", Issuer::Central, ActEffect::Annul);
    let annulment = LegalAct { effective_ms: world.time_ms + 60 * DAY_MS, ..annulment };
    assert_eq!(world.by_organisations(&[1], Scope::Station(1), &annulment), clean());
    assert_eq!(world.seal_by(&[1, 2], Stage::Results), clean());
    world
}

#[test]
fn act_dated_in_the_future_does_not_change_the_winner_after_the_archive_seal() {
    for rules in [4, 5] {
        let mut world = with_pending_annulment(rules);
        assert_eq!(world.seal_by(&[1, 2], Stage::Archive), clean());
        // Statements are always accepted, and each one moves the ledger's time.
        world.time_ms += 61 * DAY_MS;
        let statement = Statement { topic: Code::from_number(3), subject: Maybe(None), text: "any text".to_owned() };
        assert_eq!(world.by_organisations(&[1], Scope::Election, &statement), clean());
        assert_eq!(result(&world, 1).elected[0].position, 1);
        check_story(&world);
    }
}

#[test]
fn acts_complaints_and_ordered_recounts_are_refused_after_the_archive_seal() {
    let mut world = counted(&under(5, presidential()), [[20, 5, 5, 0, 0], [16, 4, 10, 0, 0], EMPTY]);
    let complaint = case_step(CaseState::Filed, None);
    assert_eq!(world.seal_by(&[1, 2], Stage::Results), clean());
    assert!(world.by_organisations(&[2], Scope::Election, &complaint).is_accepted());
    assert_eq!(enact(&mut world, &[1], Scope::Station(2), ActEffect::Recount), clean());
    assert!(world.seal_by(&[1, 2, 3], Stage::Archive).is_accepted());
    let verdicts = [
        enact(&mut world, &QUORUM, Scope::Station(1), ActEffect::Annul),
        world.by_organisations(&[2], Scope::Election, &complaint),
        file_recount(&mut world),
    ];
    assert_eq!(verdicts, [const { Verdict::Refused(Refusal::StageClosed) }; 3]);
}

#[test]
fn nodes_turn_away_the_archive_seal_while_an_act_is_pending_unless_a_quorum_signs() {
    for rules in [4, 5] {
        let mut world = with_pending_annulment(rules);
        let seal = world.seal_of(Stage::Archive);
        let mut refusal = |organisations: &[u32]| {
            let keys: Vec<_> = organisations.iter().copied().map(record_key).collect();
            turned_away(&mut world, Scope::Election, &keys, &seal)
        };
        assert_eq!(refusal(&[1, 2]), Some(Refusal::SealPremature));
        assert_eq!(refusal(&[1, 2, 3]), None);

        let act = world.state.acts()[0].id;
        assert_eq!(enact(&mut world, &QUORUM, Scope::Election, ActEffect::Cancel { act }), clean());
        let seal = world.seal_of(Stage::Archive);
        assert_eq!(turned_away(&mut world, Scope::Election, &[1, 2].map(record_key), &seal), None);
    }
}

#[test]
fn annulling_a_station_moves_the_womans_seat_to_the_other_woman() {
    for rules in [4, 5] {
        // There are two seats, and at most one for each sex, so the only man wins one with the fewest votes.
        let plan = under(rules, Plan4 { single_constituency: true, women: vec![2, 3], ..Plan4::new() });
        let mut world = counted(&plan, [[2, 10, 15, 0, 0], [1, 20, 5, 0, 0], EMPTY]);
        let elected = |world: &World| BTreeSet::from_iter(result(world, 1).elected.iter().map(|one| one.position));
        assert_eq!(elected(&world), [1, 2].into());
        assert_eq!(enact(&mut world, &[1], Scope::Station(2), ActEffect::Annul), clean());
        assert_eq!(elected(&world), [1, 3].into());
    }
}
