//! Lists the places of a constituency, each with what it may really hold.

use super::claim::Figure;
use super::contest::Evidence;
use super::open_acts::OpenActs;
use super::stake::{Stake, StakeBuilder};
use super::unit::{Question, choose_step};
use super::{Source, Step, remote, total};
use crate::kinds::Basis;
use crate::record::UnitId;
use crate::rules::versions::Guard;
use crate::state::State;
use crate::tally::{
    Ballots, CertainResult, Contribution, Effect, Interval, Place, PlaceContents, Reason, Scenarios, Worlds,
};
use itertools::Itertools as _;
use std::collections::BTreeMap;

/// The places of the constituencies that an outcome depends on.
#[derive(Default)]
pub(super) struct Places {
    pub(super) worlds: Worlds,
    /// By constituency, in the order of its places.
    pub(super) stakes: BTreeMap<u32, Vec<Stake>>,
}

impl Places {
    /// Adds one constituency. `result` is its result in force.
    pub(super) fn add(
        &mut self,
        state: &State,
        (scenarios, result): (&Scenarios<'_>, &CertainResult),
        evidence: &Evidence<'_>,
        open: &OpenActs<'_>,
    ) {
        let number = result.constituency;
        let is_weighed = state.enforces(Guard::Doubts);
        let questions = if is_weighed { &evidence.about(number).questions[..] } else { &[] };
        let is_served = |unit: &UnitId| {
            state.definition().has_roll() || state.definition().shown_constituency(unit.station) == number
        };
        let with_open_acts = open.annulments.keys().chain(open.recounts.keys()).copied().filter(is_served);
        let asked = questions.iter().filter_map(|question| question.unit);
        let units =
            scenarios.own_and_outstanding_units().chain(asked).chain(with_open_acts).sorted().dedup().collect_vec();

        let mut rest = scenarios.bases();
        let mut built = Vec::new();
        for &unit in &units {
            let Some(mut part) = scenarios.contribution(unit) else { continue };
            rest.line = subtract(rest.line, part.line);
            rest.electorate = subtract(rest.electorate, part.electorate);
            rest.cancelled = subtract(rest.cancelled, part.cancelled.unwrap_or_default());
            if open.recounts.contains_key(&unit) {
                part.outstanding.get_or_insert(Reason::RecountAwaited);
            }
            if !is_weighed {
                part.ballots_max = part.uncounted;
            }
            let start = questions.partition_point(|one| one.unit < Some(unit));
            let asked = &questions[start..questions.partition_point(|one| one.unit <= Some(unit))];
            let step = match part.outstanding {
                Some(reason) => choose_step(state, [(Source::Protocol, reason)]),
                None => choose_step(state, asked.iter().map(|one| (one.source, one.reason))),
            };
            let builder = StakeBuilder::new(Some(unit), step, part, asked);
            built.push(builder.build(state, open.annulments.contains_key(&unit)));
        }
        built.push(build_remote_total(state, result, is_weighed));
        built.push(build_unfiled(state, number));

        // Every other unit has a hidden cell at most, and only adds to the bound.
        let sum_others = |effect: Effect| {
            let causes = result.bound.causes.iter().filter(|cause| cause.effect == effect);
            let others = causes.flat_map(|cause| &cause.units).filter(|one| units.binary_search(&one.unit).is_err());
            others.map(|one| one.ballots).fold(0, u64::saturating_add)
        };
        let [added, withdrawn] = [Effect::Missing, Effect::Excess].map(sum_others);
        rest.readings.push(PlaceContents { added, withdrawn, ..PlaceContents::default() });

        let (mut places, stakes): (Vec<Place>, Vec<Stake>) = built.into_iter().unzip();
        places.push(rest);
        self.worlds.0.insert(number, Ballots::new(result.counts.len(), result.remote_counts.clone(), places));
        self.stakes.insert(number, stakes);
    }
}

fn build_remote_total(state: &State, result: &CertainResult, is_weighed: bool) -> (Place, Stake) {
    let number = result.constituency;
    let is_stated = state.definition().is_protocols_only();
    let is_missing = is_stated && state.remote_total(Basis::Hand, number).is_none();
    let uncounted = result.bound.causes.iter().filter(|cause| cause.units.is_empty()).map(|cause| cause.ballots).sum();
    let part = Contribution {
        outstanding: is_missing.then_some(Reason::RemoteTotalMissing),
        shown: &result.remote_counts,
        counted: total(&result.remote_counts),
        uncounted,
        corroborated: u64::MAX,
        ballots_max: uncounted,
        ..Contribution::default()
    };
    let step = match (is_stated, is_missing) {
        (true, true) => Step::CorrectRemoteTotal,
        (true, false) => Step::ConfirmRemoteTotal,
        (false, _) => Step::Court,
    };
    let asked = if is_weighed { remote::list_questions(state, number) } else { Vec::new() };
    StakeBuilder::new(None, step, part, &asked).build(state, false)
}

/// Returns the ballots that the commission's export has, but none of its protocols.
fn build_unfiled(state: &State, constituency: u32) -> (Place, Stake) {
    let asked = [Question {
        unit: None,
        constituency,
        figure: Figure::Size(state.unfiled_ballots(constituency)),
        source: Source::Protocol,
        reason: Reason::BallotsUnfiled,
        is_size_attested: false,
        limit: None,
    }];
    StakeBuilder::new(None, Step::FileProtocol, Contribution::default(), &asked).build(state, false)
}

const fn subtract(sum: Interval, part: Interval) -> Interval {
    Interval { min: sum.min.saturating_sub(part.min), max: sum.max.saturating_sub(part.max) }
}
