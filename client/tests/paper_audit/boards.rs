//! Plays a paper audit under the newest rules, for tests of what the outputs say about it.

use crate::prelude::*;
use tamga_ledger::kinds::{BallotCondition, BettingPlan, PileCount};
use tamga_paper_audit::default_method;
use tamga_test_election::{World, key, unit};

/// Plans an audit of constituency 1, rolls the dice, and has one board report these counts of each station's ballots.
pub(crate) fn audit_paper(world: &mut World, paper: &[(u32, [u64; 5])]) {
    let roll_ms = world.time_ms + 60_000;
    let plan = AuditPlan { constituencies: vec![1], risk_limit_ppm: 50_000, roll_ms };
    let plan = BettingPlan::new(plan, default_method(&world.state).unwrap());
    assert!(world.by_organisations(&[1, 2, 3], Scope::Election, &plan).is_accepted());
    let plan = world.state.paper_audits()[0].id;
    world.time_ms = roll_ms;
    let seed = AuditSeed { plan, dice: "3".repeat(20) };
    assert!(world.by_organisations(&[1, 2, 3], Scope::Election, &seed).is_accepted());

    let board = [key(990_002), key(990_003)];
    let units: Vec<UnitId> = world.state.definition().units().collect();
    for (organisation, member) in (2..).zip(&board) {
        assert!(world.delegate(organisation, member, &units).is_accepted());
    }
    for (station, counts) in paper {
        let count = AuditCount {
            plan,
            condition: BallotCondition::Intact.code(),
            counts: counts.to_vec(),
            mismatches: Vec::new(),
            line: 0,
        };
        let verdict = world.record(Scope::Unit(unit(*station)), &board.each_ref(), &PileCount::new(count, vec![1]));
        assert!(verdict.is_accepted(), "{verdict}");
    }
}
