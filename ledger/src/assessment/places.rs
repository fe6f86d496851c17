//! Lists the places of a constituency, each with what it may really hold.

use super::claim::Figure;
use super::evidence::{Evidence, EvidenceByGroup};
use super::open_acts::OpenActs;
use super::stake::{Stake, StakeBuilder};
use super::unit::{Question, choose_step, list_causes};
use super::{Source, Step, exports, remote, total};
use crate::kinds::Basis;
use crate::record::UnitId;
use crate::rules::versions::Guard;
use crate::tally::{
    Ballots, CertainResult, Contribution, Effect, Interval, Place, PlaceContents, PlaceGroup, Reason, Scenarios, Worlds,
};
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The places of the constituencies that an outcome depends on.
#[derive(Default)]
pub(super) struct Places {
    pub(super) worlds: Worlds,
    /// By constituency, in the order of its places.
    pub(super) groups: BTreeMap<u32, Vec<Arc<GroupPlaces>>>,
}

/// One group's places in one constituency.
pub(super) struct GroupPlaces {
    places: Arc<PlaceGroup>,
    /// In the order of the places.
    pub(super) stakes: Vec<Stake>,
    rest: Rest,
}

/// A group's part in a constituency's last place, which stands for all units without a place of their own.
#[derive(Default)]
struct Rest {
    /// The line, the electorate and the cancelled ballots of the units that do have a place.
    listed: Place,
    /// Every other unit has a hidden cell at most, and only adds to the bound.
    others: PlaceContents,
}

impl Places {
    /// Adds one constituency. `result` is its result in force. Unless `is_kept`, no group's places are reused or kept.
    pub(super) fn add(&mut self, builder: &PlaceBuilder<'_, '_>, result: &CertainResult, is_kept: bool) {
        let &PlaceBuilder { scenarios, evidence, own, premises } = builder;
        let has_open_acts = premises.has_open_acts;
        let number = result.constituency;
        let key = (number, scenarios.units.revision, has_open_acts);
        let is_supposed = |group: usize| {
            !premises.confirmed.is_empty()
                && evidence.groups.all()[group].units.iter().any(|unit| premises.confirmed.contains(unit))
        };
        let find_places = |group: usize| match is_kept && !is_supposed(group) {
            true => evidence.kept[group].sums.places.get(key, || builder.build(group)),
            false => Arc::new(builder.build(group)),
        };
        let mut groups = scenarios.serving_groups().merge(own.keys().copied()).dedup().map(find_places).collect_vec();

        let mut rest = scenarios.bases();
        let mut contents = PlaceContents::default();
        for Rest { listed, others } in groups.iter().map(|group| &group.rest) {
            rest.line = subtract(rest.line, listed.line);
            rest.electorate = subtract(rest.electorate, listed.electorate);
            rest.cancelled = subtract(rest.cancelled, listed.cancelled);
            contents.added = contents.added.saturating_add(others.added);
            contents.withdrawn = contents.withdrawn.saturating_add(others.withdrawn);
        }
        rest.readings.push(contents);
        let remote = build_remote_total(evidence, result, has_open_acts);
        let most_at = |index: usize| remote.0.readings.iter().filter_map(|one| one.counts.get(index)).max().copied();
        let opened = (0..).map_while(most_at).collect();
        let built = [remote, build_unfiled(evidence, number)];
        let (mut places, stakes): (Vec<Place>, Vec<Stake>) = built.into_iter().unzip();
        places.push(rest);
        let places = Arc::new(PlaceGroup::new(result.counts.len(), places));
        groups.push(Arc::new(GroupPlaces { places, stakes, rest: Rest::default() }));

        let places = groups.iter().map(|group| Arc::clone(&group.places)).collect();
        self.worlds.0.insert(number, Ballots::new(result.counts.len(), opened, places));
        self.groups.insert(number, groups);
    }
}

/// The assumptions of a proof beyond the present state.
#[derive(Default)]
pub(super) struct Premises {
    /// Whether the open acts may end either way.
    pub(super) has_open_acts: bool,
    /// The units whose protocols are taken as confirmed.
    pub(super) confirmed: BTreeSet<UnitId>,
}

/// Builds the units' places in one constituency.
pub(super) struct PlaceBuilder<'b, 'a> {
    pub(super) scenarios: &'b Scenarios<'a>,
    pub(super) evidence: Evidence<'b>,
    /// The evidence about the constituency.
    pub(super) own: &'b EvidenceByGroup<'b>,
    pub(super) premises: &'b Premises,
}

impl PlaceBuilder<'_, '_> {
    fn build(&self, group: usize) -> GroupPlaces {
        let &Self { scenarios, evidence, own, premises } = self;
        let state = evidence.state;
        let none = OpenActs::default();
        let open = if premises.has_open_acts { evidence.open } else { &none };
        let is_weighed = state.enforces(Guard::Doubts);
        let questions = own.get(&group).filter(|_| is_weighed).map_or(&[][..], |found| &found.questions);
        let is_served = |unit: &UnitId| {
            let definition = state.definition();
            definition.has_roll() || definition.shown_constituency(unit.station) == scenarios.constituency.number
        };
        let has_open_act = |unit: &UnitId| open.annulments.contains_key(unit) || open.recounts.contains_key(unit);
        let with_open_acts = evidence.groups.all()[group].units.iter().copied().filter(has_open_act).filter(is_served);
        let asked = questions.iter().filter_map(|question| question.unit);
        let units = scenarios
            .own_and_outstanding_units(group)
            .chain(asked)
            .chain(with_open_acts)
            .sorted()
            .dedup()
            .collect_vec();

        let mut listed = Place::default();
        let mut built = Vec::new();
        for &unit in &units {
            let Some(mut part) = scenarios.contribution(unit) else { continue };
            listed.line.add(part.line);
            listed.electorate.add(part.electorate);
            listed.cancelled.add(part.cancelled.unwrap_or_default());
            if open.recounts.contains_key(&unit) {
                part.outstanding.get_or_insert(Reason::RecountAwaited);
            }
            if !is_weighed {
                part.ballots_max = part.uncounted;
            }
            let start = questions.partition_point(|one| one.unit < Some(unit));
            let asked = &questions[start..questions.partition_point(|one| one.unit <= Some(unit))];
            let asked = if premises.confirmed.contains(&unit) { &[] } else { asked };
            let step = match part.outstanding {
                Some(reason) => choose_step(state, [(Source::Protocol, reason)]),
                None => choose_step(state, list_causes(state, unit, asked)),
            };
            let builder = StakeBuilder::new(Some(unit), step, part, asked);
            built.push(builder.build(state, open.annulments.contains_key(&unit)));
        }
        let [added, withdrawn] =
            [Effect::Missing, Effect::Excess].map(|one| scenarios.sum_uncertain(group, one, &units));
        let rest = Rest { listed, others: PlaceContents { added, withdrawn, ..PlaceContents::default() } };
        let (places, stakes) = built.into_iter().unzip();
        GroupPlaces { places: Arc::new(PlaceGroup::new(scenarios.constituency.positions(), places)), stakes, rest }
    }
}

fn build_remote_total(evidence: Evidence<'_>, result: &CertainResult, has_open_acts: bool) -> (Place, Stake) {
    let state = evidence.state;
    let is_weighed = state.enforces(Guard::Doubts);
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
    let visitors = remote::find_changed_visitors(evidence, number, has_open_acts).filter(|_| is_weighed);
    let step = match (is_stated, is_missing) {
        (true, true) => Step::CorrectRemoteTotal,
        (true, false) if visitors.is_some() && remote::is_closed(evidence, number) => Step::ReopenRemoteTotal,
        (true, false) => Step::ConfirmRemoteTotal,
        (false, _) => Step::Court,
    };
    let asked = if is_weighed { remote::list_questions(evidence, number) } else { Vec::new() };
    StakeBuilder::new(None, step, part, &asked).with_visitors(visitors).build(state, false)
}

/// Returns the ballots that the commission's export has, but none of its protocols.
fn build_unfiled(evidence: Evidence<'_>, constituency: u32) -> (Place, Stake) {
    let Evidence { state, open, .. } = evidence;
    let asked = [Question {
        unit: None,
        constituency,
        figure: Figure::Size(exports::count_unfiled(state, constituency, open.cutoff)).into(),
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
