//! Under rules version 6, seals, declarations and audit plans state an outcome, which signers and auditors check.
//!
//! The records go straight into the ledger, as they would through a dishonest node.
use crate::prelude::*;
use crate::rules::outcomes::certain::{counted, evening};
use crate::verdicts::{clean, refused};
use tamga_ledger::audit::Report;
use tamga_ledger::definition::CountingRule;
use tamga_ledger::kinds::BallotCondition;
use tamga_ledger::tally::statements::StatementStatus;
use tamga_ledger::tally::{Revision, outcome_digest};
use tamga_test_election::audited::audited;

/// Candidate 1 has 36 of the 60 votes.
const COUNTS: [[u64; 5]; 3] = [[20, 5, 5, 0, 0], [16, 4, 10, 0, 0], EMPTY];
/// With these counts at station 1, candidate 3 wins instead.
const RECOUNTED: [u64; 5] = [0, 0, 30, 0, 0];
const FIRST: Scope = Scope::Constituency(1);

fn election() -> World {
    counted(&under(6, presidential()), COUNTS)
}

fn draft<B: Body>(world: &mut World, organisations: &[u32], scope: Scope, body: &B) -> Record {
    let keys: Vec<_> = organisations.iter().copied().map(record_key).collect();
    world.draft(scope, &keys.iter().collect::<Vec<_>>(), body)
}

fn declaration(position: u32) -> LegalAct {
    legal_act("declaration", Issuer::Central, ActEffect::Elect { positions: vec![position] })
}

fn draft_plan(world: &mut World) -> Record {
    let plan = AuditPlan { constituencies: vec![1], risk_limit_ppm: 50_000, roll_ms: world.time_ms + 60_000 };
    draft(world, &QUORUM, Scope::Election, &BettingPlan::new(plan, AuditMethod::new(900_000, 0, 0)))
}

fn alter(record: &Record, change: impl FnOnce(&mut OutcomeClaim)) -> Record {
    let mut claim = OutcomeClaim::from_record(record).unwrap();
    change(&mut claim);
    claim.attach_to(record).unwrap()
}

/// Signs and records a draft. Returns its verdict, and why an honest node would have turned it away.
fn force(world: &mut World, record: &Record) -> (Verdict, Option<RefusalKind>) {
    let keys: Vec<_> = (1..=4).map(record_key).filter(|key| record.signers.contains(&id(key))).collect();
    let submission = Submission::public(record.sign(&keys.iter().collect::<Vec<_>>()).unwrap());
    let authentic = authenticate(&submission.to_bytes(), &world.state.election_id(), &world.state).unwrap();
    let objection = world.state.reason_to_turn_away(world.time_ms, &authentic);
    (world.submit(&submission), objection)
}

fn audit(world: &World) -> Report {
    audited(world.state.election().unwrap(), world, false)
}

fn failed_checks(world: &World) -> Vec<Check> {
    audit(world).findings.iter().map(|finding| finding.check).collect()
}

fn statuses(world: &World) -> Vec<StatementStatus> {
    world.state.stated_outcomes().iter().map(|one| one.status).collect()
}

fn audited_plan_leaf(world: &World) -> u64 {
    let plan = tamga_paper_audit::status(&world.state).unwrap().constituencies[0].plan;
    world.state.leaf_of(&plan).unwrap()
}

#[test]
fn true_statements_pass_the_audit_even_after_a_later_annulment() {
    let mut world = election();
    // Both are drafted before either is recorded.
    for record in [draft(&mut world, &[1], FIRST, &declaration(1)), draft_plan(&mut world)] {
        assert_eq!(force(&mut world, &record), (clean(), None));
    }
    assert_eq!(world.seal_by(&[1, 2], Stage::Results), clean());
    assert_eq!(enact(&mut world, &[1], FIRST, ActEffect::Annul), clean());
    assert_eq!(world.seal_by(&[1, 2], Stage::Archive), clean());
    assert_eq!(statuses(&world), [StatementStatus::True; 3]);
    check_story(&world);
}

#[test]
fn false_results_seal_gets_a_clean_verdict_and_fails_the_audit() {
    let mut world = election();
    let seal = Seal { tally: Maybe(Some(Digest([1; 32]))), ..world.seal_of(Stage::Results) };
    let record = draft(&mut world, &[1, 2], Scope::Election, &seal);
    assert_eq!(force(&mut world, &record), (clean(), Some(RefusalKind::OutcomeFalse)));
    assert_eq!(failed_checks(&world), [Check::OutcomeFalse]);
    let report = audit(&world);
    assert!(!report.ok && report.refutes() && report.is_ledger_sound());
}

#[test]
fn false_declaration_fails_the_audit_unless_it_is_set_aside() {
    for effective_ms in [0, 4_102_444_800_000] {
        let mut world = election();
        let record = draft(&mut world, &[1], FIRST, &LegalAct { effective_ms, ..declaration(2) });
        assert_eq!(force(&mut world, &record), (clean(), Some(RefusalKind::OutcomeFalse)));
        // The second act cancels the first cancellation.
        for expected in [&[Check::OutcomeFalse][..], &[], &[Check::OutcomeFalse]] {
            assert_eq!(failed_checks(&world), expected);
            let act = last_id(&world);
            assert_eq!(enact(&mut world, &QUORUM, Scope::Election, ActEffect::Cancel { act }), clean());
        }
    }
}

#[test]
fn only_a_quorum_can_attribute_a_contrary_declaration_to_a_court() {
    let mut world = election();
    assert_eq!(enact(&mut world, &QUORUM, FIRST, ActEffect::Elect { positions: vec![2] }), clean());
    let report = audit(&world);
    assert!(report.ok && report.not_proven.contains(&NotProven::Outcomes));
    assert_eq!(enact(&mut world, &[1], FIRST, ActEffect::Elect { positions: vec![2] }), clean());
    assert_eq!(failed_checks(&world), [Check::OutcomeFalse]);
}

#[test]
fn unknown_revision_neither_passes_nor_accuses() {
    let mut world = election();
    let record = alter(&draft(&mut world, &[1], FIRST, &declaration(2)), |claim| claim.revision = u32::MAX);
    assert_eq!(force(&mut world, &record), (clean(), Some(RefusalKind::RevisionUnknown)));
    assert_eq!(failed_checks(&world), [Check::OutcomeUnchecked]);
    assert!(!audit(&world).refutes());
}

#[test]
fn declaration_cannot_omit_its_claim_or_choose_the_frozen_revision() {
    let mut world = election();
    let mut honest = || draft(&mut world, &[1], FIRST, &declaration(1));
    let records = [
        Record { kind_version: 1, body: declaration(1).to_bytes(), ..honest() },
        alter(&honest(), |claim| claim.revision = 1),
        alter(&honest(), |claim| claim.outcome = Maybe(Some(claim.inputs))),
    ];
    assert_eq!(world.state.exact_refusal(world.time_ms, &records[0].to_bytes()), Some(RefusalKind::RevisionMissing));
    for record in records {
        assert_eq!(force(&mut world, &record).0, refused(Refusal::ContentInvalid));
    }
    check_story(&world);
}

#[test]
fn seal_that_was_true_by_an_earlier_revision_accuses_nobody() {
    // No verdict accepts revision 1, but it is the only earlier one so far. It knows no counting rule.
    let mut world = election_with_rule("plurality");
    let tally = Maybe(Some(outcome_digest(&world.state, world.time_ms, Revision::FROZEN)));
    let seal = Seal { tally, ..world.seal_of(Stage::Results) };
    let record = draft(&mut world, &[1, 2], Scope::Election, &seal);
    let status =
        |revision| world.state.statement_status(world.time_ms, &alter(&record, |claim| claim.revision = revision));
    assert_eq!([1, 2].map(status), [StatementStatus::Revised, StatementStatus::False].map(Some));
}

#[test]
fn correction_that_overtakes_an_honest_declaration_does_not_accuse_its_signers() {
    let mut world = election();
    let record = draft(&mut world, &[1], FIRST, &declaration(1));
    file(&mut world, 1, RECOUNTED);
    assert_eq!(world.state.outcome_refusal(world.time_ms, &record), Some(RefusalKind::OutcomeOutdated));
    assert_eq!(force(&mut world, &record), (refused(Refusal::Expired), None));
    check_story(&world);
}

#[test]
fn act_that_takes_effect_before_an_honest_plan_arrives_does_not_accuse_its_signers() {
    let mut world = election();
    let act = LegalAct { effective_ms: world.time_ms + 1_000, ..legal_act("1", Issuer::Central, ActEffect::Annul) };
    assert_eq!(world.by_organisations(&[1], Scope::Station(1), &act), clean());
    let record = draft_plan(&mut world);
    world.time_ms += 1_000;
    assert_eq!(force(&mut world, &record).0, refused(Refusal::Expired));
    check_story(&world);
}

#[test]
fn machine_protocol_does_not_hold_up_a_statement() {
    let mut world = election();
    let record = draft_plan(&mut world);
    let machine = Protocol { basis: ProtocolBasis::Machine.code(), ..protocol_4(1, &COUNTS[0], &[]) };
    assert!(world.file_protocol(1, &machine).is_accepted());
    assert_eq!(force(&mut world, &record), (clean(), None));
}

#[test]
fn successions_and_lots_are_checked_without_flags() {
    for (successor, status) in [(3, StatementStatus::True), (2, StatementStatus::False)] {
        let mut world = election();
        assert_eq!(enact(&mut world, &[1], FIRST, ActEffect::Lot { order: vec![2, 3] }), clean());
        assert_eq!(enact(&mut world, &[1], FIRST, ActEffect::Succeed { vacated: 1, successor }), clean());
        assert_eq!(statuses(&world), [StatementStatus::Unconfirmed, status]);
    }
}

#[test]
fn no_claim_buys_a_second_roll_for_the_same_outcome() {
    let mut world = election();
    let first = world.state.size().get();
    let record = draft_plan(&mut world);
    assert_eq!(force(&mut world, &record), (clean(), None));
    // The dice are rolled, but not recorded. A correction then changes the digest and keeps the winner.
    world.time_ms += 60_000;
    file(&mut world, 1, [21, 4, 5, 0, 0]);
    let repeats = [
        (draft_plan(&mut world), RefusalKind::AuditExists),
        (alter(&draft_plan(&mut world), |claim| claim.revision = 99), RefusalKind::RevisionUnknown),
        (alter(&draft_plan(&mut world), |claim| claim.outcome = Maybe(Some(claim.inputs))), RefusalKind::OutcomeFalse),
    ];
    for (record, objection) in repeats {
        assert_eq!(force(&mut world, &record), (clean(), Some(objection)));
        assert_eq!(audited_plan_leaf(&world), first);
    }
    file(&mut world, 1, RECOUNTED);
    let record = draft_plan(&mut world);
    assert_eq!(force(&mut world, &record), (clean(), None));
    assert_eq!(audited_plan_leaf(&world), world.state.size().get() - 1);
}

#[test]
fn plan_freezes_the_protocols_even_if_it_audits_no_outcome() {
    let mut world = evening(&under(6, presidential()), [30, 30, 0]);
    file(&mut world, 1, COUNTS[0]);
    let board = [key(901), key(902)];
    for (organisation, key) in (3..).zip(&board) {
        assert_eq!(world.delegate(organisation, key, &[unit(1), unit(2)]), clean());
    }
    let record = draft_plan(&mut world);
    assert_eq!(force(&mut world, &record), (clean(), Some(RefusalKind::OutcomeFalse)));
    let plan = last_id(&world);
    world.time_ms += 60_000;
    assert_eq!(world.by_organisations(&QUORUM, Scope::Election, &AuditSeed { plan, dice: "7".repeat(20) }), clean());
    file(&mut world, 1, RECOUNTED);
    file(&mut world, 2, COUNTS[1]);

    let count = AuditCount {
        plan,
        condition: BallotCondition::Intact.code(),
        counts: RECOUNTED.to_vec(),
        mismatches: Vec::new(),
        line: 0,
    };
    let count = PileCount::new(count, vec![1]);
    let verdicts = [1, 2].map(|station| world.record(Scope::Unit(unit(station)), &board.each_ref(), &count));
    let differs = Verdict::Accepted(vec![Flag::with(FlagCode::AuditCountDiffers, 3)]);
    assert_eq!(verdicts, [differs, refused(Refusal::AuditUnknown)]);
    assert!(tamga_paper_audit::status(&world.state).is_none());
}

fn election_with_rule(name: &str) -> World {
    let mut plan = under(6, Plan4 { single_constituency: true, ..Plan4::new() });
    plan.extra.counting_rules = vec![CountingRule::new(0, name.to_owned(), Vec::new())];
    counted(&plan, COUNTS)
}

#[test]
fn unknown_counting_rule_confirms_no_declaration_and_has_no_paper_audit() {
    let mut world = election_with_rule("borda");
    assert_eq!(world.by_organisations(&[1], FIRST, &declaration(1)), clean());
    assert_eq!(statuses(&world), [StatementStatus::Unconfirmed]);
    let record = draft_plan(&mut world);
    assert_eq!(world.state.outcome_refusal(world.time_ms, &record), Some(RefusalKind::RuleNotAuditable));
    check_story(&world);
}
