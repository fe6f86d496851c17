//! Invariant 1: the tally names no wrong winner that the protocols do not force on it, and the assessment disputes the
//! rest wherever the ledger has evidence.

use crate::invariants::{Symptom, describe, find_contradiction, find_contradiction_under, true_papers};
use crate::oracle::{Law, Paper, REMOTE};
use crate::story::{Counts, add};
use crate::world::{UnitTruth, World};
use itertools::Itertools as _;
use std::collections::BTreeMap;
use tamga_ledger::assessment::{ContestAssessment, Standing};
use tamga_ledger::kinds::{Basis, Stage};
use tamga_ledger::record::UnitId;
use tamga_ledger::tally::{CertainResult, Outcome};
use tamga_ledger::testing::{assess_contests, certain_results};
use tamga_paper_audit::{Decision as AuditDecision, SampledUnit};

pub(crate) fn assess(world: &World<'_>) -> Vec<ContestAssessment> {
    assess_contests(world.state(), &world.state().legal())
}

/// Returns a contest's results that carry no warning. Version 5 may have two, each with its own warning: the frozen
/// one, and one by a later revision that is displayed because it names less.
fn list_undisputed_results(world: &World<'_>, cell: usize) -> Vec<CertainResult> {
    let displayed = assess(world).swap_remove(cell);
    let frozen = certain_results(world.state()).swap_remove(cell);
    let frozen = Some(frozen).filter(|frozen| frozen.revision != displayed.result.revision && frozen.doubts.is_empty());
    frozen.into_iter().chain((displayed.standing < Standing::Disputed).then_some(displayed.result)).collect()
}

/// Returns the paper that the tally may rely on. A protocol excuses nothing once its recount is ordered.
fn excused_papers(world: &World<'_>, cell: usize) -> BTreeMap<UnitId, Paper> {
    let law = world.law();
    let excuse = |unit: UnitId, truth: &UnitTruth| match truth.filed.is_some() && world.awaits_recount(unit, &law) {
        true => truth.figures().paper(cell),
        false => truth.excused_paper(cell, world.state().rules() >= 5),
    };
    world.units.iter().map(|(unit, truth)| (*unit, excuse(*unit, truth))).collect()
}

/// Returns the paper that a settled result may rely on under `law`, on a ledger of protocols.
pub(crate) fn excused_publication(world: &World<'_>, law: &Law, constituency: u32) -> BTreeMap<UnitId, Paper> {
    let cell = constituency as usize - 1;
    let excuse = |unit: UnitId, truth: &UnitTruth| {
        let is_unanswered = |order| truth.versions.iter().all(|version| version.order != Some(order));
        match truth.filed {
            _ if law.recount_order(unit).is_some_and(is_unanswered) => truth.figures().paper(cell),
            // An annulled unit cannot be recounted, so its protocol is final.
            Some(filed) if law.annuls(unit) => filed.figures.paper(cell),
            _ => truth.excused_publication(cell),
        }
    };
    let own = world.units.iter().filter(|(unit, _)| world.scenario.constituency_of(unit.station) == constituency);
    let remote = &world.remote[cell];
    let ballots = remote.filed.filter(|_| !remote.is_witnessed).map_or(remote.ballots, |(_, counts)| counts);
    own.map(|(unit, truth)| (*unit, excuse(*unit, truth))).chain([(REMOTE, Paper { ballots, signatures: 0 })]).collect()
}

/// Checks that a settled result holds under every law that may yet prevail, and without the commission's own acts. On a
/// ledger of protocols, it must also hold for the paper that entries bear out; [`check_winners`] covers that elsewhere.
pub(crate) fn check_settled(world: &World<'_>) -> Option<(Symptom, String)> {
    let is_publication = world.scenario.is_publication;
    let in_force = world.law();
    let acts = world.list_vouched_acts();
    let prospects = Law::list_prospects(&acts).map(|law| (law, Symptom::EvidenceIgnored));
    let vouched = (Law::without_lone_acts(&acts, world.state().time_ms()), Symptom::LoneActDecides);
    let others = prospects.into_iter().chain([vouched]).filter(|(law, _)| !law.has_same_acts(&in_force));
    let mut laws = others.collect_vec();
    laws.extend(is_publication.then_some((in_force, Symptom::EvidenceIgnored)));
    if laws.is_empty() || world.state().rules() < 5 || world.is_sealed(Stage::Archive) {
        return None;
    }
    let settled = assess(world).into_iter().filter(|contest| contest.standing == Standing::Settled);
    settled.cartesian_product(&laws).find_map(|(ContestAssessment { result, .. }, (law, symptom))| {
        let papers = match is_publication {
            true => excused_publication(world, law, result.constituency),
            false => excused_papers(world, result.constituency as usize - 1),
        };
        let lawful = find_contradiction_under(world, law, &result, &papers)?;
        Some((*symptom, format!("{} is settled, and entries support {lawful:?}", describe(&result))))
    })
}

/// Checks that no result is settled while a discrepancy has enlarged its sample, and units are still uncounted.
pub(crate) fn check_samples(world: &World<'_>, results: &[CertainResult]) -> Option<(Symptom, String)> {
    let state = world.state();
    state.paper_audits().iter().find(|audit| !audit.counts.is_empty())?;
    let status = tamga_paper_audit::status_from_certain(state, results)?;
    let failing = status.constituencies.iter().find(|audit| {
        let is_tainted =
            |one: &SampledUnit| one.draws > 0 && one.count.as_ref().is_some_and(|count| count.taint_ppm > 0);
        let is_refiled = |(unit, _): (&UnitId, _)| {
            state.unit(*unit).and_then(|one| one.protocol(Basis::Hand)).is_some_and(|one| one.leaf > audit.plan_leaf)
        };
        matches!(audit.decision, AuditDecision::DrawMore | AuditDecision::CountEverything)
            && audit.method.is_none_or(|method| method.draws_max == 0)
            && audit.initial_draws.is_some_and(|initial| audit.draws > initial)
            && audit.discrepancies().any(is_tainted)
            // An act or a protocol after the plan can also enlarge a sample.
            && state.acts().iter().all(|act| act.leaf < audit.plan_leaf && act.act.effective_ms == 0)
            && !world.units.iter().any(is_refiled)
    })?;
    let contest = assess(world).swap_remove(failing.constituency as usize - 1);
    (contest.standing == Standing::Settled).then(|| {
        (Symptom::EvidenceIgnored, format!("{} is settled, and its sample demands more", describe(&contest.result)))
    })
}

pub(crate) fn check_winners(world: &World<'_>, result: &CertainResult) -> Option<(Symptom, String)> {
    if !result.is_decided() && !result.second_round && result.elected.is_empty() && result.advancing.is_empty() {
        return None;
    }
    let lawful = find_contradiction(world, result, &true_papers(world, result))?;
    let cell = result.constituency as usize - 1;
    let detail = format!("the ledger says {}, and the paper says {lawful:?}", describe(result));
    let is_undisputed = || assess(world)[cell].standing < Standing::Disputed;
    let excused = excused_papers(world, cell);
    if find_contradiction(world, result, &excused).is_some() {
        // The tally of version 4 is frozen with its faults, so a dispute is all that can be asked of it.
        return (world.state().rules() >= 5 || is_undisputed()).then_some((Symptom::WrongWinner, detail));
    }
    let law = world.law();
    let accounts = excused.iter().map(|(unit, paper)| {
        let is_shown = world.scenario.shown_cell(unit.station) == Some(cell);
        // An annulled unit cannot be recounted, so its protocol is final.
        if law.annuls(*unit) { vec![*paper] } else { world.units[unit].list_evidenced_papers(cell, is_shown, *paper) }
    });
    let readings = accounts.multi_cartesian_product().map(|papers| excused.keys().copied().zip(papers).collect());
    let mut contrary = readings.filter(|papers| find_contradiction(world, result, papers).is_some()).peekable();
    contrary.peek()?;
    let undisputed = Some(list_undisputed_results(world, cell)).filter(|results| !results.is_empty())?;
    let evidenced =
        contrary.find_map(|papers| undisputed.iter().find_map(|result| find_contradiction(world, result, &papers)))?;
    Some((Symptom::EvidenceIgnored, format!("{detail}; entries support {evidenced:?}")))
}

/// Checks that the paper lies within the bound. This finds a miscounted ballot even if the race is not close.
pub(crate) fn check_bound(world: &World<'_>, result: &CertainResult) -> Option<(Symptom, String)> {
    if world.state().rules() < 5 || !world.is_sealed(Stage::Voting) || result.outcome == Outcome::Annulled {
        return None;
    }
    let law = world.law();
    let add_up = |papers: BTreeMap<UnitId, Paper>| {
        let counted = papers.into_iter().filter(|(unit, _)| !law.annuls(*unit));
        world.scenario.list_counts(&counted.map(|(_, paper)| paper.ballots).fold(Counts::default(), add))
    };
    let surplus = |more: &[u64], less: &[u64]| more.iter().zip(less).map(|(a, b)| a.saturating_sub(*b)).sum::<u64>();
    let CertainResult { counts, bound, .. } = result;
    let fits = |paper: &[u64]| surplus(paper, counts) <= bound.missing && surplus(counts, paper) <= bound.excess;
    let paper = add_up(excused_papers(world, result.constituency as usize - 1));
    (!fits(&paper) && !fits(&add_up(true_papers(world, result)))).then(|| {
        (
            Symptom::FalseBound,
            format!("{counts:?}, plus {} or minus {}, excludes {paper:?}", bound.missing, bound.excess),
        )
    })
}

/// Counts how the story's outcomes stand, and checks that true audit counts refute no true outcome.
pub(crate) fn review_outcomes(world: &mut World<'_>) {
    for ContestAssessment { result, standing, .. } in assess(world) {
        let heading = if world.scenario.is_publication { "published outcomes" } else { "outcomes before the remedy" };
        world.coverage.count(heading, result.outcome.slug());
        for cause in &result.bound.causes {
            world.coverage.count("open before the remedy", cause.reason.slug());
        }
        // Acts no longer take effect on an archived ledger.
        if !result.is_decided() || world.is_sealed(Stage::Archive) {
            continue;
        }
        let is_true = find_contradiction(world, &result, &true_papers(world, &result)).is_none();
        let heading = match (world.scenario.is_publication, is_true) {
            (false, true) => "true outcomes",
            (false, false) => "wrong outcomes",
            (true, true) => "true published outcomes",
            (true, false) => "wrong published outcomes",
        };
        world.coverage.count(heading, standing.slug());
        if is_true
            && standing == Standing::Refuted
            && world.plans.iter().all(|plan| !plan.has_false_count && !plan.has_omission)
        {
            world.violate(Symptom::FalseAlarm, format!("the true outcome, {}, is refuted", describe(&result)));
        }
    }
}
