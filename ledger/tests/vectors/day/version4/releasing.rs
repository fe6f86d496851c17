//! Both releases of a total, and the last two seals.

use super::founding::{DAY_MS, replace_holder_key};
use super::{CELLS, auditing};
use crate::kit::older_rules::CLOSES_MS;
use crate::prelude::*;

pub(super) fn run(day: &mut Day) {
    first_release(day);
    count(day, 7..=8);
    day.holder("a second release that adds only two stations", 1, &proposal(&[1]), &refused(249));
    count(day, 9..=9);
    many_proposals(day);
    second_release(day);
    auditing::paper_audit(day);
    auditing::replace_keys(day);
    seals(day);
}

fn count(day: &mut Day, stations: std::ops::RangeInclusive<u32>) {
    for station in stations {
        day.members("a remote station's protocol", station, &protocol_4(station, &[], &CELLS), &clean());
        day.prove("its proof", station, &CELLS, &clean());
    }
}

fn first_release(day: &mut Day) {
    day.holder("too few ballots, once the known cells are left aside", 1, &proposal(&[1]), &refused(249));
    count(day, 6..=6);
    day.holder("one of two totals is too small", 1, &proposal(&[1, 2]), &refused(249));
    day.holder("constituencies out of order", 1, &proposal(&[2, 1]), &refused(107));
    day.holder("a proposal", 1, &proposal(&[1]), &clean());
    day.holder("the same proposal again", 1, &proposal(&[1]), &refused(253));
    day.holder("another holder proposes the same set", 2, &proposal(&[1]), &clean());

    let approval = day.world.approval(&[1]);
    let mut other = approval.clone();
    other.items[0].set = Maybe(Some(Digest([1; 32])));
    day.holder("the approval of a set that nobody proposed", 1, &other, &refused(252));
    day.holder("an approval", 1, &approval, &clean());
    day.holder("the same approval again", 1, &approval, &refused(253));
    let items = vec![day.world.sum_of(1, &day.world.state.proposals(1)[0].set)];
    day.holder("a sum before the second approval", 1, &Release { step: ReleaseStep::Sum.code(), items }, &refused(252));
    day.holder("the second approval fixes the set", 2, &approval, &clean());
    day.holder("a late approval", 3, &approval, &clean());

    day.holder("a sum", 1, &day.world.sums(1, &[1]), &clean());
    day.holder("holder 2 submits the sum of holder 1", 2, &day.world.sums(1, &[1]), &refused(254));
    day.holder("the second sum opens the total", 3, &day.world.sums(3, &[1]), &clean());
    day.holder("a late sum", 2, &day.world.sums(2, &[1]), &clean());
}

/// Holder 3 proposes many times. The commission changes the set in between, by annulling and reinstating a unit.
fn many_proposals(day: &mut Day) {
    let proven = day.world.prove_with_bad_share(unit(12), &CELLS, 2);
    day.submit_proof("a fourth addition, with a bad share for holder 2", 12, &proven, &clean());
    for round in 0..16 {
        day.holder("a proposal replaces the holder's earlier one", 3, &proposal(&[1]), &clean());
        let (scope, effect) = match round % 2 {
            0 => (Scope::Unit(unit(12)), ActEffect::Annul),
            _ => (Scope::Election, ActEffect::Cancel { act: day.world.state.acts().last().unwrap().id }),
        };
        let act = legal_act(&round.to_string(), Issuer::Central, effect);
        day.organisations("a unit is annulled or reinstated", &[1], scope, &act, &clean());
    }
    day.holder("a seventeenth proposal", 3, &proposal(&[1]), &clean());
}

fn second_release(day: &mut Day) {
    let annulment = legal_act("annulment", Issuer::Central, ActEffect::Annul);
    day.organisations("one released unit is annulled", &[1], Scope::Unit(unit(4)), &annulment, &clean());
    let new_key = replace_holder_key(day);
    day.holder("the lost key signs", 3, &proposal(&[2]), &refused(123));

    day.holder("a proposal for both totals, which keeps the annulled cell", 1, &proposal(&[1, 2]), &clean());
    let approval = day.world.approval(&[1, 2]);
    day.holder("an approval of both", 1, &approval, &clean());
    day.record("one of them is a second release", Scope::Election, &[&new_key], &approval, &with_details(&[(52, 1)]));
    day.holder("the sums of both", 1, &day.world.sums(1, &[1, 2]), &clean());

    let late_sums = day.world.sums(3, &[1, 2]);
    let complaint = day.world.complaint(2, unit(12));
    day.record("a complaint after the release", Scope::Unit(unit(12)), &[&holder_key(2)], &complaint, &flagged(&[51]));
    day.prove("the station proves one of its two cells again", 12, &CELLS[1..], &clean());
    day.holder("a proposal to repair both releases", 2, &proposal(&[1, 2]), &clean());
    let approval = day.world.approval(&[1, 2]);
    day.holder("an approval of the repairs", 2, &approval, &clean());
    day.holder("both releases are replaced", 1, &approval, &with_details(&[(78, 2)]));
    day.record("sums for the replaced releases", Scope::Election, &[&new_key], &late_sums, &refused(252));
    day.holder("the holder that complained can now sum", 2, &day.world.sums(2, &[1, 2]), &clean());
    day.record("both totals are opened", Scope::Election, &[&new_key], &day.world.sums(3, &[1, 2]), &clean());
    day.holder("a third release", 1, &proposal(&[1]), &refused(250));
}

fn seals(day: &mut Day) {
    day.world.time_ms = CLOSES_MS + 3 * DAY_MS;
    let complaint = Case { document: Digest([4; 32]), ..case_step(CaseState::Filed, None) };
    day.organisations("a complaint after its deadline", &[2], Scope::Election, &complaint, &flagged(&[73]));
    day.seal_4("the commission alone seals the results", &[1], Stage::Results, &refused(280));
    day.seal_4("the Results seal, after its deadline", &[1, 2], Stage::Results, &flagged(&[27, 74]));
    day.prove("a proof after the Results seal", 9, &CELLS[..1], &clean());
    day.seal_4("the Archive seal", &[1, 2], Stage::Archive, &clean());
    day.holder("a proposal after the Archive seal", 1, &proposal(&[2]), &refused(105));
}
