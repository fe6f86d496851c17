//! Claims that the rules overwrite or ignore, the order of answers, and acts that may still change.

use super::*;
use kit::doubts::file_copy;
use tamga_labels::assessment::{EvidenceFormatter, EvidenceSummary};
use tamga_ledger::definition::{CancelledLimit, StruckVotes};
use tamga_ledger::kinds::{BallotBatch, ClosureReason, Code, Counters, Issuer, LegalAct, Phase, Stage, UnitClosure};
use tamga_words::Language;

const AHEAD: [u64; 5] = [60, 40, 0, 0, 0];
const BEHIND: [u64; 5] = [40, 60, 0, 0, 0];
const LEVEL: [u64; 5] = [40, 40, 0, 0, 0];

fn plan(rule: &str) -> ProtocolsPlan {
    plan_with_rule(rule, &[3], &[(1, 200); 2])
}

/// Publishes two stations, of which the first gives candidate 1 a lead of 20.
fn publish(plan: &ProtocolsPlan) -> World {
    let mut world = plan.found();
    (1..).zip([AHEAD, LEVEL]).for_each(|(station, counts)| accepted(world.publish(station, &counts)));
    world
}

fn scan(world: &mut World, counts: [u64; 5]) {
    let body = world.published_protocol(1, Basis::Machine, counts.iter().sum(), &counts);
    accepted(world.publish_protocol(1, &body));
}

fn describe(world: &World) -> String {
    let summary = EvidenceSummary::from(&tamga_ledger::results::Results::new(&world.state));
    EvidenceFormatter::new(world.state.definition(), Language::En).describe_all(&summary, 5).join("\n")
}

#[test]
fn corrected_scanners_count_stays_a_claim_until_a_confirmation() {
    let mut world = publish(&plan("plurality"));
    scan(&mut world, BEHIND);
    scan(&mut world, AHEAD);
    assert_eq!(statuses(&world, Source::Scanner), [AccountStatus::Agrees, AccountStatus::Differs]);
    assert_eq!(disputed(&world), [(1, 40, Reason::AccountsDiffer, Step::Confirm)]);
    accepted(confirm(&mut world, &[1, 2], unit(1)));
    assert_eq!(standing(&world), Standing::Settled);
}

#[test]
fn remote_total_is_disputed_by_any_other_until_two_organisations_endorse_it_afterwards() {
    for (basis, in_force) in [(Basis::Hand, AHEAD), (Basis::Machine, AHEAD), (Basis::Machine, EMPTY)] {
        let mut plan = plan("plurality");
        plan.settings().remote_ballots_max = vec![200];
        let mut world = publish(&plan);
        accepted(world.publish_remote_total(1, basis, &[20, 80, 0, 0, 0]));
        accepted(world.publish_remote_total(1, Basis::Hand, &in_force));
        let total = last_id(&world);
        assert_eq!(contest(&world).dispute.unwrap().step, Step::ConfirmRemoteTotal);
        for (organisation, expected) in [(2, Standing::Disputed), (3, Standing::Disputed), (1, Standing::Settled)] {
            endorse(&mut world, organisation, total);
            assert_eq!(standing(&world), expected);
        }
        accepted(world.publish_remote_total(1, Basis::Machine, &[10, 90, 0, 0, 0]));
        endorse(&mut world, 1, total);
        assert_eq!(standing(&world), Standing::Disputed, "only the commission has seen the new total");
        [2, 3, 4].into_iter().for_each(|organisation| endorse(&mut world, organisation, total));
        assert_eq!(standing(&world), Standing::Settled);
    }
}

#[test]
fn endorsement_answers_a_copy_before_version_5() {
    let mut world = election(4, SWAPPED);
    file_copy(&mut world, 1, &TRUE);
    let protocol = world.state.unit(unit(1)).unwrap().protocol(Basis::Hand).unwrap().id;
    [1, 3].into_iter().for_each(|organisation| endorse(&mut world, organisation, protocol));
    assert_eq!(standing(&world), Standing::Settled);
}

#[test]
fn line_of_valid_ballots_claims_the_votes_that_a_dropped_digit_lost() {
    let mut plan = plan("plurality");
    plan.founding.relations[0].hard = Code::FALSE;
    plan.settings().took_part_lines.clear();
    let mut world = plan.found();
    accepted(world.publish(2, &LEVEL));
    let mut mistyped = world.published_protocol(1, Basis::Hand, 100, &BEHIND);
    mistyped.counts[1] = 6;
    accepted(world.publish_protocol(1, &mistyped));
    assert_eq!(disputed(&world), [(1, 54, Reason::BallotsMissing, Step::Confirm)]);
}

#[test]
fn scanners_count_is_weighed_at_both_sizes_of_a_protocol_with_mistyped_voters() {
    // If the 104 ballots are right, the scanner has missed four, which may all be for candidate 2.
    for (scanned, expected) in [([51, 49, 0, 0, 0], Standing::Disputed), ([53, 47, 0, 0, 0], Standing::Settled)] {
        let mut plan = plan("plurality");
        plan.founding.relations = vec![kit::relation(&["2"], 0, &["9", "10"], 0)];
        plan.settings().publishes_every_station = true;
        let mut world = plan.found();
        accepted(world.publish(2, &LEVEL));
        accepted(world.publish_protocol(1, &world.published_protocol(1, Basis::Hand, 100, &[62, 42, 0, 0, 0])));
        scan(&mut world, scanned);
        assert_eq!(standing(&world), expected);
    }
}

#[test]
fn mistyped_electorate_disputes_a_turnout() {
    let mut world = plan("referendum proposal=1 turnout=50%").found();
    accepted(world.publish(2, &LEVEL));
    let mut mistyped = world.published_protocol(1, Basis::Hand, 100, &AHEAD);
    mistyped.lines[0].value = 20;
    accepted(world.publish_protocol(1, &mistyped));
    assert_eq!((contest(&world).result.outcome, standing(&world)), (Outcome::Adopted, Standing::Disputed));
}

#[test]
fn closing_report_disputes_even_after_a_confirmation_or_the_voting_seal() {
    for is_late in [false, true] {
        let mut world = World::open_4(&under(6, presidential()), &[1, 2, 3, 4]);
        world.admit(1, 1, 0..12);
        let cells = kit::counted::cells(1, 1, [[8, 0, 4, 0, 0], EMPTY])[..1].to_vec();
        accepted(world.record(
            Scope::Unit(unit(1)),
            &[&kit::scanner_key(1)],
            &BallotBatch { number: 1, cells, last: Code::TRUE },
        ));
        (2..=4).for_each(|station| world.close_4(station, [0, 0]));
        world.time_ms = kit::EMBARGO_MS;
        (1..).zip([[8, 0, 4, 0, 0], EMPTY, EMPTY, EMPTY]).for_each(|(at, counts)| file(&mut world, at, counts));
        accepted(confirm(&mut world, &[1, 2], unit(1)));
        if is_late {
            accepted(world.by_organisations(
                &[1],
                Scope::Unit(unit(1)),
                &UnitClosure { reason: ClosureReason::Connection.code() },
            ));
            accepted(world.seal_voting_4());
            assert_eq!(standing(&world), Standing::Settled);
        }
        accepted(world.report(unit(1), Phase::Close, Counters { identified_local: 25, ..Counters::default() }));
        if !is_late {
            accepted(world.seal_voting_4());
        }
        assert_eq!(disputed(&world), [(1, 13, Reason::BallotsMissing, Step::Confirm)]);
        accepted(confirm(&mut world, &[1, 2], unit(1)));
        assert_eq!(standing(&world), Standing::Settled);
    }
}

#[test]
fn impossible_copy_is_weighed_up_to_what_the_station_can_hold() {
    for (lead, expected) in [(201, Standing::Settled), (200, Standing::Disputed)] {
        let mut world = ProtocolsPlan::with_stations(&[3], &[(1, 200), (1, 300)]).found();
        accepted(world.publish(1, &LEVEL));
        accepted(world.publish(2, &[lead + 10, 10, 0, 0, 0]));
        file_copy(&mut world, 1, &[40, 20_000, 0, 0, 0]);
        assert_eq!((standing(&world), station(&world, 1).accounts.last().unwrap().is_impossible), (expected, true));
    }
}

#[test]
fn one_author_can_reopen_a_dispute_only_once() {
    let mut world = publish(&plan("plurality"));
    for (votes, expected) in [(70, Standing::Disputed), (71, Standing::Disputed), (72, Standing::Settled)] {
        file_copy(&mut world, 1, &[100 - votes, votes, 0, 0, 0]);
        assert_eq!(standing(&world), expected);
        accepted(confirm(&mut world, &[1, 2], unit(1)));
    }
    accepted(world.file_copy(3, 1, &[20, 80, 0, 0, 0], None));
    assert_eq!(standing(&world), Standing::Disputed);
}

#[test]
fn commission_cannot_withdraw_its_copy_of_its_own_protocol() {
    let mut world = publish(&plan("plurality"));
    [BEHIND, AHEAD].iter().for_each(|counts| accepted(world.file_copy(1, 1, counts, None)));
    assert_eq!(standing(&world), Standing::Disputed);
}

#[test]
fn pending_annulment_leaves_a_result_incomplete_only_if_it_would_change_it() {
    for (annulled, expected) in [(1, Standing::Incomplete), (2, Standing::Settled)] {
        let mut world = publish(&plan("plurality"));
        let act = kit::planned::legal_act("1", Issuer::Court, ActEffect::Annul);
        let act = LegalAct { effective_ms: world.time_ms + 86_400_000, ..act };
        accepted(world.by_organisations(&QUORUM, Scope::Station(annulled), &act));
        let open_acts = Vec::from_iter((annulled == 1).then(|| last_leaf(&world)));
        assert_eq!((standing(&world), contest(&world).open_acts), (expected, open_acts));
        assert_eq!(describe(&world).contains("not yet in force"), annulled == 1);
        accepted(world.seal_by(&[1], Stage::Voting));
        [Stage::Results, Stage::Archive].into_iter().for_each(|stage| accepted(world.seal_by(&[1, 2], stage)));
        assert_eq!(standing(&world), Standing::Settled, "nothing takes effect after the Archive seal");
    }
}

#[test]
fn act_that_the_commission_alone_sets_aside_counts_both_ways() {
    let strike = ActEffect::Strike { position: 1 };
    for (scope, effect) in [(Scope::Station(1), ActEffect::Recount), (Scope::Constituency(1), strike)] {
        let mut world = publish(&plan("plurality"));
        accepted(enact(&mut world, &QUORUM, scope, effect));
        let act = last_id(&world);
        accepted(enact(&mut world, &QUORUM, Scope::Election, ActEffect::Suspend { act }));
        assert_eq!(standing(&world), Standing::Incomplete, "a suspension can end");
        accepted(enact(&mut world, &[1], Scope::Election, ActEffect::Cancel { act }));
        let cancellation = last_id(&world);
        accepted(world.publish(1, &AHEAD));
        assert_eq!(standing(&world), Standing::Incomplete);
        endorse(&mut world, 3, cancellation);
        assert_eq!(standing(&world), Standing::Settled);
    }
}

#[test]
fn commission_may_cancel_its_own_act() {
    let mut world = publish(&plan("plurality"));
    let act = kit::planned::legal_act("1", Issuer::Central, ActEffect::Annul);
    accepted(world.by_organisations(&[1], Scope::Station(1), &act));
    let act = last_id(&world);
    accepted(enact(&mut world, &[1], Scope::Election, ActEffect::Cancel { act }));
    assert_eq!(standing(&world), Standing::Settled);
}

#[test]
fn recount_stays_a_claim_until_its_cancellation_is_endorsed() {
    let mut world = publish(&plan("plurality"));
    scan(&mut world, BEHIND);
    accepted(confirm(&mut world, &[1, 2], unit(1)));
    accepted(enact(&mut world, &QUORUM, Scope::Station(1), ActEffect::Recount));
    let act = last_id(&world);
    accepted(world.publish(1, &BEHIND));
    accepted(confirm(&mut world, &QUORUM, unit(1)));
    assert_eq!((standing(&world), contest(&world).result.winners()), (Standing::Settled, Some(vec![2])));
    accepted(enact(&mut world, &[1], Scope::Election, ActEffect::Cancel { act }));
    assert_eq!((standing(&world), contest(&world).result.winners()), (Standing::Disputed, Some(vec![1])));
    accepted(enact(&mut world, &QUORUM, Scope::Election, ActEffect::Cancel { act }));
    assert_eq!(standing(&world), Standing::Settled);
}

#[test]
fn confirmation_that_only_the_commission_has_restored_answers_nothing() {
    let mut world = publish(&plan("plurality"));
    scan(&mut world, BEHIND);
    accepted(confirm(&mut world, &[1, 2], unit(1)));
    for signers in [&QUORUM[..], &[1]] {
        let act = last_id(&world);
        accepted(enact(&mut world, signers, Scope::Election, ActEffect::Cancel { act }));
        assert_eq!(standing(&world), Standing::Disputed);
    }
}

#[test]
fn totals_are_only_settled_while_differences_are_slight() {
    let cases = [(1, Standing::Settled), (30, Standing::Incomplete)];
    for ((moved, expected), is_remote) in cases.into_iter().cartesian_product([false, true]) {
        let mut plan = plan("totals-only");
        plan.settings().remote_ballots_max = vec![200];
        let mut world = publish(&plan);
        accepted(world.publish_remote_total(1, Basis::Hand, &AHEAD));
        match [60 - moved, 40 + moved, 0, 0, 0] {
            counts if is_remote => accepted(world.publish_remote_total(1, Basis::Machine, &counts)),
            counts => scan(&mut world, counts),
        }
        assert_eq!((standing(&world), describe(&world).contains("cannot change")), (expected, false));
    }
}

#[test]
fn unfiled_rows_of_the_commissions_export_dispute_a_lead_that_they_could_close() {
    let mut world = publish(&plan("plurality"));
    for (organisation, text, is_disputed) in [
        (2, "rows=3 open=1:90", false),
        (1, "rows=3 open=1:19", false),
        (1, "rows=3 open=0:1,1:19", true),
        (1, "rows=3 open=many", true),
        (1, "rows=3 unfiled=0", false),
    ] {
        let statement = Statement { topic: Code::from_number(7), subject: Maybe(None), text: text.to_owned() };
        accepted(world.by_organisations(&[organisation], Scope::Election, &statement));
        let expected = is_disputed.then_some((0, 20, Reason::BallotsUnfiled, Step::FileProtocol));
        assert_eq!(disputed(&world), Vec::from_iter(expected), "{text}");
    }
}

#[test]
fn annulled_unit_can_only_take_votes_from_the_opened_total_that_it_has() {
    for (voters, expected) in [(27, Standing::Settled), (28, Standing::Disputed)] {
        let mut plan = Plan4::new();
        plan.choices().cancelled = CancelledLimit::new(1, 3, StruckVotes::Counted);
        let mut world = World::open_4(&plan, &[1, 2, 3, 4]);
        world.admit(1, 1, 0..voters);
        world.admit(3, 2, 0..20);
        (1..).zip([27, 0, 20, 0]).for_each(|(station, ballots)| world.close_4(station, [ballots, 0]));
        accepted(world.seal_voting_4());
        [(1, [15, 12, 0, 0, 0]), (2, EMPTY), (4, EMPTY)].into_iter().for_each(|(at, own)| file(&mut world, at, own));
        accepted(world.count_4(3, &[], &[(1, [12, 0, 8, 0, 0]), (2, EMPTY)]));
        assert_eq!(world.release_totals(&[1, 2]), [1]);
        accepted(enact(&mut world, &QUORUM, Scope::Station(3), ActEffect::Annul));
        accepted(enact(&mut world, &QUORUM, Scope::Constituency(1), ActEffect::Strike { position: 3 }));
        // At worst, only the 8 struck votes leave the total. Then 20 of 59 ballots are cancelled, or 20 of 60.
        assert_eq!((contest(&world).result.outcome, standing(&world)), (Outcome::FailedCancelled, expected));
    }
}

#[test]
fn copy_that_only_lacks_votes_disputes_even_if_no_entry_states_the_voters() {
    let mut plan = plan("plurality");
    plan.settings().took_part_lines.clear();
    let mut world = publish(&plan);
    file_copy(&mut world, 1, &[30, 40, 0, 0, 0]);
    assert_eq!(disputed(&world), [(1, 30, Reason::AccountsDiffer, Step::Confirm)]);
}
