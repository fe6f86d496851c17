//! Tests the paper audit's page and JSON, from the plan to the conclusion.

use tamga_labels::status::StatusFormatter;
use tamga_ledger::kinds::{ActEffect, AuditCount, AuditPlan, AuditSeed, BallotCondition, Issuer};
use tamga_ledger::record::Scope;
use tamga_paper_audit::{Decision, words};
use tamga_test_election::doubts::file_copy;
use tamga_test_election::planned::{Plan4, legal_act};
use tamga_test_election::{World, unit};
use tamga_words::Language;

use super::outcomes::{Election, assert_json_is_documented, count, presidential_evening, presidential_plan};
use super::results::counted_parliament;
use crate::json;

const DICE: &str = "31415626535162346264";

/// Records a plan to audit constituency 1 with a risk limit of 5 %.
pub(super) fn plan_audit(world: &mut World) {
    let plan = AuditPlan { constituencies: vec![1], risk_limit_ppm: 50_000, roll_ms: world.time_ms + 60_000 };
    assert!(world.by_organisations(&[1, 2, 3], Scope::Election, &plan).is_accepted());
}

pub(super) fn roll_dice(world: &mut World) {
    world.time_ms += 60_000;
    let seed = AuditSeed { plan: world.state.paper_audits()[0].id, dice: DICE.to_owned() };
    assert!(world.by_organisations(&[1, 2, 3], Scope::Election, &seed).is_accepted());
}

/// Records an audit board's count of a station's ballots, which the board found under intact seals.
pub(super) fn recount(world: &mut World, station: u32, counts: &[u64], mismatches: &[u32]) {
    let count = AuditCount {
        plan: world.state.paper_audits()[0].id,
        condition: BallotCondition::Intact.code(),
        counts: counts.to_vec(),
        mismatches: mismatches.to_vec(),
        line: 0,
    };
    assert!(world.by_organisations(&[2, 3], Scope::Unit(unit(station)), &count).is_accepted());
}

#[track_caller]
fn assert_decision(election: &Election, expected: Decision) {
    let (_, latest) = election.site();
    assert_eq!(json::paper_audit(&latest, 0, 1)["decision"], expected.slug());
    for address in ["", "paper-audit"] {
        election.assert_page(address, &[words::explanation(Language::En, expected)], &[]);
    }
    assert_json_is_documented(election);
}

#[test]
fn the_page_follows_an_audit_that_confirms_the_result() {
    let mut election = counted_parliament();
    election.assert_page("paper-audit", &["No paper audit has been planned yet."], &[]);
    plan_audit(&mut election.world);
    assert_decision(&election, Decision::AwaitingSeed);
    election.assert_page("", &["Not contradicted.", "Still open: the paper audit."], &[]);
    roll_dice(&mut election.world);
    election.assert_page("paper-audit", &[DICE, "<strong>5.00 %</strong>", "<strong>100.00 %</strong>"], &[]);
    recount(&mut election.world, 1, &[2, 16, 2, 0, 0], &[]);
    recount(&mut election.world, 2, &[2, 16, 1, 0, 1], &[]);
    recount(&mut election.world, 4, &[], &[]);
    assert_decision(&election, Decision::Confirmed);
    election.assert_page(
        "paper-audit",
        &["in the protocol: K (№ 2) +1; Invalid −1", "Confirmed in part", "(UTC+6)"],
        &["note good"],
    );
    election.assert_page("", &["Constituencies audited: 1 of 2. Confirmed: 1. Units counted: 3 of 3."], &[]);
    election.assert_page("constituencies/1", &["<strong>Confirmed by the paper audit."], &["Still open"]);
    election.assert_page("constituencies/2", &[], &["Confirmed by the paper audit"]);

    let (_, latest) = election.site();
    let page = |from| json::paper_audit(&latest, from, 2);
    assert_eq!((page(0)["next"].as_u64(), page(2)["next"].as_u64()), (Some(2), None));
    assert_eq!(page(0)["coverage"]["constituencies"], 2);
    assert_eq!(page(2)["sample"].as_array().unwrap().len(), 1);
    assert_eq!(page(usize::MAX)["constituencies"][0]["discrepancies"], 1);
}

#[test]
fn unit_under_two_plans_is_counted_once() {
    let mut election = Election::open(Plan4::new());
    let hidden = [(1, [(2, [4, 0, 0, 0, 0])]), (2, [(2, [0; 5])]), (3, [(1, [0; 5])])];
    (1..=3).for_each(|station| election.world.admit(station, station, 0..20));
    election.world.admit(1, 3, 20..24);
    for (station, ballots) in (1..).zip([[20, 4], [20, 0], [0, 20], [0, 0]]) {
        election.world.close_4(station, ballots);
    }
    assert!(election.world.seal_voting_4().is_accepted());
    for (station, hidden) in hidden {
        assert!(election.world.count_4(station, &[12, 8, 0, 0, 0], &hidden).is_accepted());
    }
    assert!(election.world.count_4(4, &[], &[(1, [0; 5]), (2, [0; 5])]).is_accepted());
    plan_audit(&mut election.world);
    let plan = AuditPlan { constituencies: vec![2], risk_limit_ppm: 50_000, roll_ms: election.world.time_ms + 60_000 };
    assert!(election.world.by_organisations(&[1, 2, 3], Scope::Election, &plan).is_accepted());
    // Station 1 has ballots under both plans.
    election.assert_page("paper-audit", &["Units counted: 0 of 3."], &[]);
    roll_dice(&mut election.world);
    recount(&mut election.world, 1, &[12, 8, 0, 0, 0], &[]);
    recount(&mut election.world, 2, &[12, 8, 0, 0, 0], &[]);
    election.assert_page("paper-audit", &["Units counted: 2 of 3.", "<strong>2</strong> / 2"], &[]);
}

#[test]
fn board_that_found_broken_seals_does_not_contradict_the_protocol() {
    let mut election = counted_parliament();
    plan_audit(&mut election.world);
    roll_dice(&mut election.world);
    let count = AuditCount {
        plan: election.world.state.paper_audits()[0].id,
        condition: BallotCondition::SealsBroken.code(),
        counts: Vec::new(),
        mismatches: Vec::new(),
        line: 0,
    };
    assert!(election.world.by_organisations(&[2, 3], Scope::Unit(unit(1)), &count).is_accepted());
    election.assert_page("constituencies/1", &["The paper audit did not confirm the protocol"], &["contradicts"]);
    recount(&mut election.world, 2, &[2, 16, 2, 0, 0], &[]);
    recount(&mut election.world, 4, &[], &[]);
    assert_decision(&election, Decision::NotConfirmed);
    // This heading applies once the dispute about station 1 has ended.
    let formatter = StatusFormatter::new(election.world.state.definition(), Language::En);
    assert_eq!(formatter.name_support(&election.site().1.view.supplement.statuses[..1]), "Not confirmed");
}

#[test]
fn the_status_follows_an_act_that_changes_no_result() {
    let mut election = counted_parliament();
    plan_audit(&mut election.world);
    let read_claims = |election: &Election| {
        let (_, latest) = election.site();
        let status = latest.view.supplement.paper_audit.clone().unwrap();
        assert_eq!(Some(&*status), tamga_paper_audit::status(&election.world.state).as_ref());
        status.constituencies[0].assertions.clone()
    };
    let before = read_claims(&election);
    let named = tamga_paper_audit::status(&election.world.state).unwrap().constituencies.remove(0).named;
    let position = (1..=3).find(|position| !named.contains(position)).unwrap();
    let act = legal_act("1", Issuer::Central, ActEffect::Withdraw { position });
    assert!(election.world.by_organisations(&[1], Scope::Constituency(1), &act).is_accepted());
    assert_ne!(read_claims(&election), before);
}

#[test]
fn a_hidden_mismatch_is_listed_first_and_without_figures() {
    let mut election = counted_parliament();
    plan_audit(&mut election.world);
    roll_dice(&mut election.world);
    recount(&mut election.world, 1, &[2, 16, 2, 0, 0], &[]);
    recount(&mut election.world, 2, &[2, 17, 1, 0, 0], &[]);
    recount(&mut election.world, 4, &[], &[1]);
    assert_decision(&election, Decision::NotConfirmed);
    let page = election.page("paper-audit");
    let first = page.split_once("<tbody>").unwrap().1.split_once("</tr>").unwrap().0;
    assert!(first.contains("/stations/4") && first.contains("class=\"flag\"") && !first.contains("K: "), "{first}");
}

#[test]
fn a_confirming_audit_is_green_unless_the_result_is_disputed() {
    let counts = |station| if station == 4 { [8, 1, 1, 0, 0] } else { [18, 1, 1, 0, 0] };
    let mut election = presidential_evening(presidential_plan());
    (1..=4).for_each(|station| count(&mut election, station, counts(station)));
    plan_audit(&mut election.world);
    roll_dice(&mut election.world);
    for drawn in tamga_paper_audit::status(&election.world.state).unwrap().units_to_count() {
        recount(&mut election.world, drawn.station, &counts(drawn.station), &[]);
    }
    file_copy(&mut election.world, 1, &[1, 18, 1, 0, 0]);
    election.assert_page("paper-audit", &["note good", "Protocols that need a second look: 1."], &[]);
    file_copy(&mut election.world, 2, &[1, 18, 1, 0, 0]);
    election.assert_page("paper-audit", &["disputed result"], &["note good"]);
}
