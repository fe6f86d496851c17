//! Recounts and annulments after the release, in the parliamentary election. Station 4's cell decides the last seat.

use super::{EMPTY, PILE, assert_accepted, elect_parliament};
use tamga_ledger::hidden;
use tamga_ledger::ids::Maybe;
use tamga_ledger::kinds::{ActEffect, Basis, Issuer, Protocol, SummaryTable};
use tamga_ledger::record::Scope;
use tamga_ledger::remote::ReleaseSet;
use tamga_ledger::tally::statements::StatementStatus;
use tamga_ledger::tally::{CertainResult, Remedy};
use tamga_ledger::testing::certain_results;
use tamga_ledger::verdict::{Refusal, Verdict};
use tamga_test_election::doubts::confirm;
use tamga_test_election::planned::{legal_act, protocol_4, transcribed};
use tamga_test_election::remote::cell_openings;
use tamga_test_election::{World, counted, record_key, unit};

const FIRST: Scope = Scope::Constituency(1);
const MISTYPED: [u64; 5] = [16, 0, 2, 0, 0];

fn enact(world: &mut World, scope: Scope, effect: ActEffect) {
    let act = legal_act(&world.leaves.len().to_string(), Issuer::Supreme, effect);
    assert_accepted(world.by_organisations(&[2, 3, 4], scope, &act));
}

fn compute_result(world: &World) -> CertainResult {
    certain_results(&world.state).remove(0)
}

fn list_remedies(world: &World) -> Vec<Remedy> {
    compute_result(world).bound.causes.iter().map(|cause| cause.remedy).collect()
}

/// Has two organisations recount station 4, and commit to its true ballots with a seed of their own.
fn transcribe_recount(world: &mut World) {
    let signers = [1, 2].map(record_key);
    enact(world, Scope::Station(4), ActEffect::Recount);
    let body = Protocol { explanation: 4, ..protocol_4(99, &[], &[(1, PILE), (2, EMPTY)]) };
    assert_accepted(world.file_protocol_by(unit(4), &signers, &transcribed(body)));
    let holders = world.state.holder_set().unwrap();
    let proven = hidden::prove(&holders, unit(4), &cell_openings(99, &[(1, PILE)]), &[7; 32]).unwrap();
    let proof = world.sign_proof(unit(4), &signers, &proven[0]);
    assert_accepted(world.submit(&proof));
    confirm(world, 4);
}

#[test]
fn order_after_a_recount_of_a_released_cell_names_the_true_winner() {
    for first_count in [MISTYPED, PILE] {
        let mut world = elect_parliament(6, 18, first_count);
        transcribe_recount(&mut world);
        assert_eq!(world.release_totals(&[1, 2]), [0_u32; 0]);
        assert_eq!((compute_result(&world).winners(), list_remedies(&world)), (None, vec![Remedy::Order; 2]));

        enact(&mut world, FIRST, ActEffect::OpenSum);
        assert_eq!(list_remedies(&world), [Remedy::Release; 2]);
        assert_eq!(world.release_totals(&[1, 2]), [1]);
        assert_eq!(compute_result(&world).winners(), Some(vec![2, 3]));
    }
}

#[test]
fn order_after_an_annulment_removes_the_stations_ballots() {
    let mut world = elect_parliament(6, 18, PILE);
    enact(&mut world, Scope::Station(4), ActEffect::Annul);
    assert_eq!(compute_result(&world).winners(), None);
    enact(&mut world, FIRST, ActEffect::OpenSum);
    assert_eq!(world.release_totals(&[1, 2]), [1]);
    let result = compute_result(&world);
    assert_eq!((result.winners(), result.bound.total()), (Some(vec![1, 2]), 0));
}

#[test]
fn journal_refuses_an_ordered_set_that_a_lost_release_would_expose() {
    let mut world = elect_parliament(6, 18, PILE);
    let first = world.state.total_releases(1)[0].set.clone();
    let without = |stations: &[u32]| {
        let mut set = first.clone();
        set.cells.retain(|cell| !stations.contains(&cell.unit.station));
        set
    };
    enact(&mut world, Scope::Station(4), ActEffect::Annul);
    let next = world.state.ordered_release_set(1, &world.state.legal()).unwrap();
    let check = |journal: &[ReleaseSet]| world.state.check_ordered_against_journal(journal, &next);
    assert_eq!(next, without(&[4]));
    assert_eq!(check(&[without(&[])]), Ok(()));
    assert_eq!(check(&[without(&[]), without(&[4])]), Ok(()));
    assert_eq!(check(&[without(&[]), without(&[3, 4])]), Err(Refusal::ReleaseTooSmall));
}

#[test]
fn courts_declaration_below_the_minimum_is_consistent_only_if_it_can_be_true() {
    // Candidate 1 leads candidate 3 by one vote, and the four annulled ballots cannot be taken out.
    let mut world = elect_parliament(6, 18, [3, 8, 7, 0, 0]);
    enact(&mut world, Scope::Station(5), ActEffect::Annul);
    enact(&mut world, FIRST, ActEffect::OpenSum);
    assert_eq!(world.release_totals(&[1, 2]), [0_u32; 0]);
    assert_eq!(list_remedies(&world), [Remedy::Act]);
    let mut declare = |positions: &[u32]| {
        enact(&mut world, FIRST, ActEffect::Elect { positions: positions.to_vec() });
        world.state.stated_outcomes().last().unwrap().status
    };
    assert_eq!([declare(&[1, 2]), declare(&[2, 3])], [StatementStatus::Consistent; 2]);
    assert_eq!([declare(&[1, 3]), declare(&[2])], [StatementStatus::Unconfirmed; 2]);
}

#[test]
fn summary_table_may_include_the_remote_total_since_version_6() {
    for (rules, due) in [(5, Verdict::Refused(Refusal::SmallCell)), (6, Verdict::Accepted(Vec::new()))] {
        let mut world = elect_parliament(rules, 18, PILE);
        let source = |station| world.state.unit(unit(station)).unwrap().protocol(Basis::Hand).unwrap().id;
        let sources = vec![source(1), source(2)];
        let counts = compute_result(&world).counts;
        let Protocol { form, form_version, lines, .. } = counted::protocol([60, 30, 0, 30], &[]);
        let table =
            SummaryTable { form, form_version, sources, lines, counts, dissenting: Vec::new(), scan: Maybe(None) };
        assert_eq!(world.by_organisations(&[1], FIRST, &table), due);
    }
}
