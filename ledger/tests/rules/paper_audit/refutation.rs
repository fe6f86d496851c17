//! The paper audit does not confirm an outcome that the boards' own counts refute.

use super::pile_counts::start;
use crate::prelude::*;
use crate::prelude::{presidential, result};
use crate::rules::enact;
use crate::rules::outcomes::certain::counted;
use tamga_paper_audit::{ConstituencyAudit, Decision, status};

fn plan(world: &mut World) -> Verdict {
    let plan = AuditPlan { constituencies: vec![1], risk_limit_ppm: 50_000, roll_ms: world.time_ms + 60_000 };
    world.by_organisations(&QUORUM, Scope::Election, &plan)
}

fn report(world: &mut World, plan: RecordId, station: u32, counts: [u64; 5]) {
    let condition = BallotCondition::Intact.code();
    let count = AuditCount { plan, condition, counts: counts.to_vec(), mismatches: Vec::new(), line: 0 };
    assert!(world.by_organisations(&[3, 4], Scope::Unit(unit(station)), &count).is_accepted());
}

fn audit(world: &World) -> ConstituencyAudit {
    status(&world.state).unwrap().constituencies.remove(0)
}

/// Candidate 1 leads by 55 votes to 15, according to the protocols.
fn landslide(rules: u32) -> World {
    counted(&under(rules, presidential()), [[25, 0, 5, 0, 0], [25, 0, 5, 0, 0], [5, 0, 5, 0, 0]])
}

#[test]
fn count_with_more_ballots_than_its_unit_holds_does_not_confirm_the_outcome() {
    for rules in [4, 5] {
        let mut world = landslide(rules);
        let id = start(&mut world, &[1], None);
        // Honest boards find that both large protocols are false, and that candidate 3 won.
        for station in [1, 2] {
            report(&mut world, id, station, [5, 0, 25, 0, 0]);
        }
        assert_eq!(audit(&world).decision, Decision::CountEverything);
        // Station 3 admitted ten voters.
        report(&mut world, id, 3, [4_000_000_000, 0, 0, 0, 0]);
        assert_eq!(audit(&world).decision, Decision::NotConfirmed);
        check_story(&world);
    }
}

#[test]
fn rival_who_was_struck_only_while_the_plan_was_recorded_is_still_audited() {
    for (rules, new_plan) in [(4, refused(Refusal::AuditExists)), (5, clean())] {
        // Candidates 1 and 3 compete for one seat. The protocols give it to 1, and the ballots give it to 3.
        let mut world = counted(&under(rules, Plan4::new()), [[14, 6, 10, 0, 0], [14, 6, 10, 0, 0], [9, 3, 0, 0, 0]]);
        assert_eq!(enact(&mut world, &[1], Scope::Constituency(1), ActEffect::Strike { position: 3 }), clean());
        let strike = last_id(&world);
        let id = start(&mut world, &[1], None);
        assert_eq!(enact(&mut world, &[1], Scope::Election, ActEffect::Cancel { act: strike }), clean());
        assert_eq!(audit(&world).decision, Decision::CountEverything, "the sample was not drawn for this rival");
        for station in [1, 2] {
            report(&mut world, id, station, [4, 6, 20, 0, 0]);
        }
        assert_eq!(result(&world, 1).elected[0].position, 1);
        assert_eq!(audit(&world).decision, Decision::NotConfirmed);
        assert_eq!(plan(&mut world), new_plan);
        check_story(&world);
    }
}

#[test]
fn new_plan_applies_only_until_the_earlier_one_finds_a_discrepancy() {
    let mut world = landslide(5);
    let first = start(&mut world, &[1], None);
    assert_eq!(plan(&mut world), refused(Refusal::AuditExists));
    assert_eq!(enact(&mut world, &[1], Scope::Constituency(1), ActEffect::Withdraw { position: 2 }), clean());
    let second = start(&mut world, &[1], None);
    report(&mut world, first, 3, [5, 0, 5, 0, 0]);
    assert_eq!(audit(&world).plan, second);
    report(&mut world, first, 1, [5, 0, 25, 0, 0]);
    assert_eq!(audit(&world).plan, first);
}
