//! When the audit boards' counts dispute or refute a result, and what answers them.

use super::*;
use crate::rules::outcomes::certain::with_opened_total;
use crate::rules::paper_audit::pile_counts::{FIRST_BOARD, METHOD, SECOND_BOARD, figures, start};
use AccountStatus::{Agrees, Answered, Differs};
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{AuditCount, BallotCondition, PileCount, Protocol, ProtocolBasis};

/// Starts the audit of an election that candidate 1 has won by 36 to 24, according to the protocols.
fn audit(rules: u32) -> (World, RecordId) {
    let mut world = election(rules, SWAPPED);
    for (organisation, seed) in [3, 4, 3, 4].into_iter().zip([FIRST_BOARD, SECOND_BOARD].concat()) {
        accepted(world.delegate(organisation, &kit::key(seed), &[1, 2].map(unit)));
    }
    let plan = start(&mut world, &[1], Some(METHOD));
    (world, plan)
}

fn report(world: &mut World, board: [u32; 2], station: u32, count: AuditCount) {
    let keys = board.map(kit::key);
    accepted(world.record(Scope::Unit(unit(station)), &keys.each_ref(), &PileCount::new(count, vec![1])));
}

fn recount(world: &mut World, counts: [u64; 5]) {
    accepted(enact(world, &[1], Scope::Station(1), ActEffect::Recount));
    accepted(world.file_protocol(1, &Protocol { basis: ProtocolBasis::Recount.code(), ..protocol_4(1, &counts, &[]) }));
}

#[test]
fn one_contrary_count_disputes_and_the_full_count_refutes_until_a_recount_is_confirmed() {
    for rules in [5, 6] {
        let (mut world, plan) = audit(rules);
        report(&mut world, FIRST_BOARD, 1, figures(plan, &TRUE));
        assert_eq!(standing(&world), Standing::Disputed);
        assert_eq!(disputed(&world), [(1, 20, Reason::PaperDiffers, Step::Recount)]);
        report(&mut world, FIRST_BOARD, 2, figures(plan, &SECOND));
        accepted(confirm(&mut world, &[1, 2], unit(1)));
        let refuted = contest(&world);
        assert_eq!((refuted.standing, refuted.result.winners()), (Standing::Refuted, Some(vec![1])));
        let paper = refuted.dispute.unwrap().paper.unwrap();
        assert_eq!((paper.counts, paper.outcome, paper.named), (vec![26, 0, 34, 0, 0], Outcome::Elected, vec![3]));

        recount(&mut world, TRUE);
        accepted(confirm(&mut world, &[1, 2], unit(1)));
        assert_eq!((standing(&world), statuses(&world, Source::Audit)), (Standing::Settled, vec![Agrees]));
    }
}

#[test]
fn partial_count_refutes_once_the_other_ballots_cannot_give_the_winner_a_majority() {
    for (votes, expected) in [(1, Standing::Disputed), (0, Standing::Refuted)] {
        let (mut world, plan) = audit(5);
        report(&mut world, FIRST_BOARD, 1, figures(plan, &[votes, 0, 0, 30 - votes, 0]));
        assert_eq!(standing(&world), expected);
    }
}

#[test]
fn rejected_count_after_the_head_of_the_archive_seal_refutes_nothing() {
    for (is_early, expected) in [(false, Standing::Disputed), (true, Standing::Refuted)] {
        let (mut world, plan) = audit(6);
        report(&mut world, FIRST_BOARD, 1, figures(plan, &TRUE));
        if is_early {
            report(&mut world, FIRST_BOARD, 2, figures(plan, &SECOND));
        }
        let seal = timing::sign_archive(&mut world, &[1, 2, 4], true);
        if !is_early {
            report(&mut world, FIRST_BOARD, 2, figures(plan, &SECOND));
        }
        accepted(world.submit(&seal));
        timing::reject_later_records(&mut world, &[1, 2, 4]);
        assert_eq!(standing(&world), expected);
    }
}

#[test]
fn contrary_count_needs_an_ordered_recount_with_a_second_board_or_a_confirmation() {
    let (mut world, plan) = audit(5);
    report(&mut world, FIRST_BOARD, 2, figures(plan, &SECOND));
    report(&mut world, FIRST_BOARD, 1, figures(plan, &TRUE));
    report(&mut world, SECOND_BOARD, 1, figures(plan, &SWAPPED));
    assert_eq!((standing(&world), statuses(&world, Source::Audit)), (Standing::Disputed, vec![Differs, Agrees]));
    recount(&mut world, SWAPPED);
    assert_eq!((standing(&world), statuses(&world, Source::Audit)), (Standing::Settled, vec![Answered, Agrees]));

    let (mut world, plan) = audit(5);
    report(&mut world, FIRST_BOARD, 1, figures(plan, &TRUE));
    recount(&mut world, SWAPPED);
    assert_eq!(disputed(&world), [(1, 20, Reason::PaperDiffers, Step::Confirm)], "the recount is done");
    accepted(confirm(&mut world, &[1, 2], unit(1)));
    assert_eq!(contest(&world).dispute.unwrap().step, Step::CountMore, "only the uncounted units are in doubt");
    assert_eq!(statuses(&world, Source::Audit), [Answered]);
    report(&mut world, SECOND_BOARD, 1, figures(plan, &TRUE));
    assert_eq!((standing(&world), statuses(&world, Source::Audit)), (Standing::Disputed, vec![Answered, Differs]));
}

#[test]
fn impossible_count_refutes_nothing_unless_a_second_board_repeats_it() {
    let slip = [10, 0, 21, 0, 0];
    for (second, expected) in [(SWAPPED, Standing::Settled), (slip, Standing::Refuted)] {
        let (mut world, plan) = audit(5);
        report(&mut world, FIRST_BOARD, 2, figures(plan, &SECOND));
        report(&mut world, FIRST_BOARD, 1, figures(plan, &slip));
        assert_eq!(standing(&world), Standing::Disputed);
        report(&mut world, SECOND_BOARD, 1, figures(plan, &second));
        assert_eq!(standing(&world), expected);
    }
}

#[test]
fn count_above_a_stations_own_pile_is_impossible_however_many_visitors_it_had() {
    for (ballots, expected) in [(12, Standing::Refuted), (13, Standing::Disputed)] {
        let mut world = with_opened_total();
        let plan = start(&mut world, &[1, 2], None);
        accepted(world.by_organisations(&[3, 4], Scope::Unit(unit(3)), &figures(plan, &[0, 0, ballots, 0, 0])));
        assert_eq!(assess(&world.state).contest(2).unwrap().standing, expected);
    }
}

#[test]
fn unit_is_listed_as_unaudited_from_the_plan_until_its_count() {
    let is_listed = |world: &World| station(world, 1).not_compared.iter().any(|one| one.source == Source::Audit);
    assert!(!is_listed(&election(6, SWAPPED)));
    let (mut world, plan) = audit(6);
    assert!(is_listed(&world));
    report(&mut world, FIRST_BOARD, 1, figures(plan, &SWAPPED));
    assert!(!is_listed(&world));
}

#[test]
fn ballots_under_broken_seals_may_be_marked_in_any_way() {
    let (mut world, plan) = audit(5);
    report(&mut world, FIRST_BOARD, 2, figures(plan, &SECOND));
    report(
        &mut world,
        FIRST_BOARD,
        1,
        AuditCount { condition: BallotCondition::SealsBroken.code(), ..figures(plan, &[]) },
    );
    assert_eq!((standing(&world), disputed(&world)[0].1), (Standing::Disputed, 50));
}

#[test]
fn hidden_pile_supports_a_refutation_only_if_it_matches() {
    for (mismatches, expected) in [(vec![], Standing::Refuted), (vec![1], Standing::Disputed)] {
        let mut world = with_opened_total();
        let plan = start(&mut world, &[1], None);
        // Candidate 2 keeps her seat only if station 3's hidden pile has a vote for her.
        let counts = [(1, figures(plan, &[20, 0, 10, 0, 0])), (3, AuditCount { mismatches, ..figures(plan, &[]) })];
        for (station, count) in counts {
            accepted(world.by_organisations(&[3, 4], Scope::Unit(unit(station)), &count));
        }
        assert_eq!(standing(&world), expected);
    }
}
