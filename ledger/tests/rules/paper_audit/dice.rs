//! Nobody chooses the dice or the protocols after seeing the other, and an audit publishes no hidden count.

use crate::prelude::*;
use crate::rules::outcomes::certain::{EMPTY, counted, evening, file, presidential, result};
use crate::verdicts::flagged;
use tamga_ledger::tally::Outcome;

const QUORUM: [u32; 3] = [2, 3, 4];
const DICE: &str = "27182818284590452353";
const MINUTE_MS: u64 = 60_000;
/// The counts of stations 1 to 3. Station 2 has too few ballots to show them, so its cell is hidden.
const COUNTS: [[u64; 5]; 3] = [[18, 9, 3, 0, 0], [1, 1, 0, 0, 0], [9, 3, 0, 0, 0]];
/// A correction of station 1 that gives the men's seat to candidate 3.
const REVERSED: [u64; 5] = [3, 9, 18, 0, 0];

fn plan(world: &World, constituencies: &[u32]) -> AuditPlan {
    AuditPlan { constituencies: constituencies.to_vec(), risk_limit_ppm: 50_000, roll_ms: world.time_ms + MINUTE_MS }
}

fn submit_plan(world: &mut World, constituencies: &[u32]) -> Verdict {
    world.by_organisations(&QUORUM, Scope::Election, &plan(world, constituencies))
}

fn roll(world: &mut World, plan: RecordId, dice: &str) -> Verdict {
    world.by_organisations(&QUORUM, Scope::Election, &AuditSeed { plan, dice: dice.to_owned() })
}

/// Plans an audit and rolls its dice. Returns the plan's id.
fn start(world: &mut World, constituencies: &[u32]) -> RecordId {
    assert_eq!(submit_plan(world, constituencies), clean());
    let id = last_id(world);
    world.time_ms += MINUTE_MS;
    assert_eq!(roll(world, id, DICE), clean());
    id
}

fn intact(plan: RecordId, counts: &[u64], mismatches: &[u32]) -> AuditCount {
    let condition = BallotCondition::Intact.code();
    AuditCount { plan, condition, counts: counts.to_vec(), mismatches: mismatches.to_vec(), line: 0 }
}

fn report(world: &mut World, station: u32, count: &AuditCount) -> Verdict {
    world.by_organisations(&[2, 3], Scope::Unit(unit(station)), count)
}

fn audit_in_force(world: &World, constituency: usize) -> Option<RecordId> {
    world.state.paper_audit_of(&result(world, constituency)).map(|audit| audit.id)
}

#[test]
fn one_organisation_alone_cannot_plan_an_audit_roll_the_dice_or_count() {
    let mut world = counted(&Plan4::new(), COUNTS);
    for signers in [&[1][..], &[4], &[1, 2]] {
        let verdict = world.by_organisations(signers, Scope::Election, &plan(&world, &[1]));
        assert_eq!(verdict, refused(Refusal::GovernanceQuorum));
    }
    assert_eq!(submit_plan(&mut world, &[1]), clean());
    let id = last_id(&world);
    world.time_ms += MINUTE_MS;
    let chosen = AuditSeed { plan: id, dice: "0".repeat(20) };
    assert_eq!(world.by_organisations(&[1], Scope::Election, &chosen), refused(Refusal::GovernanceQuorum));
    assert_eq!(roll(&mut world, id, DICE), clean());

    let count = intact(id, &COUNTS[0], &[]);
    let scope = Scope::Unit(unit(1));
    assert_eq!(world.by_organisations(&[1], scope, &count), refused(Refusal::SecondSignatureMissing));
    assert_eq!(world.by_members(1, &count), refused(Refusal::KeyNotAuthorised));
    let with_member = [&record_key(2), &record_key(3), &members(1)[0]];
    assert_eq!(world.record(scope, &with_member, &count), refused(Refusal::KeyNotAuthorised));
    let grants = vec![world.grant(&key(900), HolderClass::Observer, Scope::Election, &[Kind::AuditCount])];
    let verdict = world.by_organisations(&[1], Scope::Election, &KeyRegistration { grants });
    assert_eq!(verdict, refused(Refusal::ContentInvalid), "the commission cannot make itself a second signer");
    assert_eq!(report(&mut world, 1, &count), clean());
    assert_eq!(world.state.paper_audits()[0].counts[&unit(1)].board, ["org2", "org3"]);
    check_story(&world);
}

#[test]
fn a_plan_needs_decided_outcomes_and_valid_figures() {
    let mut world = evening(&Plan4::new(), [30, 30, 12]);
    file(&mut world, 1, COUNTS[0]);
    file(&mut world, 3, COUNTS[2]);
    file(&mut world, 4, EMPTY);
    assert_eq!(submit_plan(&mut world, &[1, 2]), refused(Refusal::OutcomeUndecided));
    for constituencies in [&[][..], &[2, 2], &[2, 9]] {
        assert_eq!(submit_plan(&mut world, constituencies), refused(Refusal::ContentInvalid));
    }
    for risk_limit_ppm in [0, RISK_LIMIT_PPM_MAX + 1] {
        let body = AuditPlan { risk_limit_ppm, ..plan(&world, &[2]) };
        assert_eq!(world.by_organisations(&QUORUM, Scope::Election, &body), refused(Refusal::ContentInvalid));
    }
    for _ in 0..AUDIT_PLANS_MAX {
        assert_eq!(submit_plan(&mut world, &[2]), clean());
    }
    assert_eq!(submit_plan(&mut world, &[2]), refused(Refusal::TooManyActs));
}

#[test]
fn the_dice_come_after_the_plan_and_are_rolled_once() {
    let mut world = counted(&Plan4::new(), COUNTS);
    let unpublished = AuditPlan { roll_ms: world.time_ms + 999, ..plan(&world, &[1]) };
    assert_eq!(world.by_organisations(&QUORUM, Scope::Election, &unpublished), refused(Refusal::AuditOutOfOrder));
    assert_eq!(submit_plan(&mut world, &[1]), clean());
    world.time_ms += MINUTE_MS - 1;
    assert_eq!(submit_plan(&mut world, &[1]), clean(), "the roll can be postponed until it is due");
    let id = last_id(&world);
    assert_eq!(audit_in_force(&world, 1), Some(id));
    assert_eq!(roll(&mut world, id, DICE), refused(Refusal::AuditOutOfOrder));
    assert_eq!(report(&mut world, 1, &intact(id, &COUNTS[0], &[])), refused(Refusal::AuditOutOfOrder));

    // Leaving an unwelcome roll unrecorded does not earn another one.
    world.time_ms += MINUTE_MS;
    assert_eq!(submit_plan(&mut world, &[1, 2]), refused(Refusal::AuditExists));
    for dice in [&DICE[1..], &"1".repeat(101), &DICE.replace('7', " ")] {
        assert_eq!(roll(&mut world, id, dice), refused(Refusal::ContentInvalid));
    }
    assert_eq!(roll(&mut world, RecordId([1; 32]), DICE), refused(Refusal::AuditUnknown));
    assert_eq!(roll(&mut world, id, DICE), clean());
    assert_eq!(roll(&mut world, id, &"1".repeat(20)), refused(Refusal::AuditExists));
    assert_eq!(world.state.paper_audit(&id).unwrap().seed.as_ref().unwrap().dice, DICE);
    check_story(&world);
}

#[test]
fn a_backdated_batch_cannot_plan_for_dice_that_are_already_known() {
    let mut world = counted(&Plan4::new(), COUNTS);
    let before_ms = world.time_ms;
    world.time_ms += 60 * MINUTE_MS;
    file(&mut world, 3, COUNTS[2]);
    world.time_ms = before_ms;
    assert_eq!(submit_plan(&mut world, &[1]), refused(Refusal::AuditOutOfOrder));
}

#[test]
fn a_correction_after_the_plan_neither_hides_a_discrepancy_nor_earns_a_new_draw() {
    let mut world = counted(&Plan4::new(), COUNTS);
    let first = start(&mut world, &[1, 2]);
    let frozen = world.state.paper_audits()[0].frozen.clone();
    let paper = [17, 9, 4, 0, 0];
    file(&mut world, 1, paper);
    assert_eq!(submit_plan(&mut world, &[1]), refused(Refusal::AuditExists));
    assert_eq!(report(&mut world, 1, &intact(first, &paper, &[])), flagged(&[(FlagCode::AuditCountDiffers, 2)]));

    file(&mut world, 1, REVERSED);
    assert_eq!([audit_in_force(&world, 1), audit_in_force(&world, 2)], [None, Some(first)]);
    let second = start(&mut world, &[1]);
    assert_eq!(audit_in_force(&world, 1), Some(second));
    file(&mut world, 1, COUNTS[0]);
    assert_eq!(audit_in_force(&world, 1), Some(first), "the first outcome's audit resumes");
    assert_eq!(submit_plan(&mut world, &[1]), refused(Refusal::AuditExists));
    assert_eq!(world.state.paper_audits()[0].frozen, frozen);
    check_story(&world);
}

#[test]
fn a_plan_freezes_the_counted_units_and_the_bound() {
    let mut world = counted(&Plan4::new(), COUNTS);
    let annulment = legal_act("1", Issuer::Central, ActEffect::Annul);
    assert_eq!(world.by_organisations(&[1], Scope::Station(4), &annulment), clean());
    let id = start(&mut world, &[1]);
    let frozen = world.state.paper_audits()[0].frozen.clone();
    let contest = frozen.contest(1).unwrap();
    assert_eq!((contest.outcome, &contest.elected[..]), (Outcome::Elected, &[1, 2][..]));
    assert_eq!((&contest.counts[..], contest.missing), (&COUNTS[0][..], 2));
    assert_eq!(frozen.units.keys().copied().collect::<Vec<_>>(), [unit(1), unit(2)]);
    assert_eq!(frozen.annulled, [unit(4)]);
    let shown = &frozen.units[&unit(1)];
    assert_eq!((shown.shown, &shown.counts[..], shown.admitted), (1, &COUNTS[0][..], 30));
    let [cell] = frozen.units[&unit(2)].cells[..] else { panic!("{frozen:?}") };
    assert_eq!((cell.constituency, cell.ballots, cell.admitted, cell.is_in_total), (1, 2, 2, false));
    assert_eq!(report(&mut world, 3, &intact(id, &COUNTS[2], &[])), refused(Refusal::AuditUnknown));
}

#[test]
fn no_count_of_a_hidden_cell_reaches_the_ledger() {
    let mut world = counted(&Plan4::new(), COUNTS);
    let id = start(&mut world, &[1]);
    let missing = AuditCount { condition: BallotCondition::BallotsMissing.code(), ..intact(id, &COUNTS[1], &[]) };
    for (station, count, refusal) in [
        (2, intact(id, &COUNTS[1], &[]), Refusal::ContentInvalid),
        (2, AuditCount { line: 2, ..intact(id, &[], &[]) }, Refusal::ContentInvalid),
        (2, missing, Refusal::ContentInvalid),
        (2, intact(RecordId([1; 32]), &COUNTS[1], &[]), Refusal::AuditUnknown),
        (1, intact(id, &COUNTS[1], &[]), Refusal::SmallCell),
    ] {
        let keys = [&record_key(2), &record_key(3)];
        let submission =
            Submission::public(world.draft(Scope::Unit(unit(station)), &keys, &count).sign(&keys).unwrap());
        let authentic = authenticate(&submission.to_bytes(), &world.state.election_id(), &world.state).unwrap();
        assert_eq!(world.state.exposes_counts(world.time_ms, &authentic), Some(refusal), "a node turns it away");
        assert_eq!(world.submit(&submission), refused(refusal));
        assert!(world.ends_with_stub());
    }
    assert_eq!(report(&mut world, 1, &intact(id, &COUNTS[0], &[1])), refused(Refusal::ContentInvalid));
    assert_eq!(report(&mut world, 2, &intact(id, &[], &[2])), refused(Refusal::ContentInvalid));
    assert_eq!(report(&mut world, 2, &intact(id, &[], &[1])), flagged(&[(FlagCode::AuditCountDiffers, 1)]));
    check_story(&world);
}

#[test]
fn counts_are_final_change_no_result_and_are_accepted_until_the_archive_seal() {
    let mut world = counted(&Plan4::new(), COUNTS);
    let digest = results_digest(&world.state, world.time_ms);
    assert!(world.seal_by(&[1, 2], Stage::Results).is_accepted());
    let id = start(&mut world, &[1, 2]);
    assert_eq!(report(&mut world, 1, &intact(id, &REVERSED, &[])), flagged(&[(FlagCode::AuditCountDiffers, 2)]));
    assert_eq!(report(&mut world, 1, &intact(id, &COUNTS[0], &[])), refused(Refusal::AuditExists));
    let broken = AuditCount { condition: BallotCondition::SealsBroken.code(), ..intact(id, &[], &[]) };
    assert_eq!(report(&mut world, 2, &broken), flagged(&[(FlagCode::BallotsUnusable, 3)]));
    assert_eq!(results_digest(&world.state, world.time_ms), digest);
    assert_eq!(world.seal_by(&[1, 2], Stage::Archive), clean());
    assert_eq!(report(&mut world, 3, &intact(id, &COUNTS[2], &[])), refused(Refusal::StageClosed));
    check_story(&world);
}

#[test]
fn form_line_used_as_the_majority_base_is_audited_too() {
    let mut plan = presidential();
    plan.choices().majority_base = Base::Line("2".to_owned());
    let mut world = counted(&plan, [[25, 3, 2, 0, 0], [10, 0, 0, 0, 0], EMPTY]);
    let id = start(&mut world, &[1]);
    let contest = world.state.paper_audits()[0].frozen.contests[0].clone();
    assert_eq!((contest.base, contest.base_max), (40, 40));
    assert_eq!(report(&mut world, 1, &AuditCount { line: 30, ..intact(id, &[25, 3, 2, 0, 0], &[]) }), clean());
    let more_voters = AuditCount { line: 11, ..intact(id, &[10, 0, 0, 0, 0], &[]) };
    assert_eq!(report(&mut world, 2, &more_voters), flagged(&[(FlagCode::AuditCountDiffers, 1)]));
    check_story(&world);
}
