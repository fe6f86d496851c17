//! The assessment that accompanies a view.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;

use tamga_labels::assessment::{ContestEvidence, EvidenceSummary, MachineDifference};
use tamga_labels::status::{ContestStatus, describe_contests};
use tamga_ledger::assessment::{Standing, UnitAssessment, assess_under, assess_unit, displayed_results};
use tamga_ledger::kinds::{Kind, Stage};
use tamga_ledger::record::UnitId;
use tamga_ledger::state::{Legal, State};
use tamga_ledger::tally::{CertainResult, Outcome};

use super::{Supplement, UnitView};

/// The maximum number of units listed for each cause of uncertainty in a result. Without a limit, the lists would be
/// huge right after the Voting seal, when every unit is outstanding in every constituency.
const CAUSE_UNITS_MAX: usize = 20;

/// The kinds of record that arrive all day. They only change the accounts of their own station.
const ROUTINE_KINDS: [Kind; 4] =
    [Kind::Identification, Kind::IdentificationVoid, Kind::BallotBatch, Kind::StationPhase];

/// An assessment, split into the fields of a [`Supplement`].
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct AssessedResults {
    pub(super) certain: Vec<CertainResult>,
    pub(super) contests: Vec<ContestEvidence>,
    pub(super) statuses: Vec<ContestStatus>,
    pub(super) units: Vec<Arc<UnitAssessment>>,
}

/// Assesses successive states of one ledger.
///
/// A node judges no record while it computes a view, so voters must not cause a national assessment. There is none
/// before the first protocol. After that, routine records of uncounted stations only cause those stations' own.
#[derive(Debug, Default)]
pub(super) struct Assessor {
    /// The number of entries that are not routine, and the acts in force, at the last assessment.
    inputs: Option<(u64, Legal)>,
    units: Vec<Arc<UnitView>>,
}

impl Assessor {
    /// Assesses `state`, whose units are `units`. `previous` must hold the result of the last call.
    pub(super) fn assess(&mut self, state: &State, units: &[Arc<UnitView>], previous: &Supplement) -> AssessedResults {
        let legal = state.legal();
        let has_protocol = state.counts().by_kind.contains_key(&Kind::Protocol);
        let mut assessed = AssessedResults::default();
        if has_protocol || state.definition().is_parallel() || state.seal(Stage::Voting).is_some() {
            assessed =
                self.update(state, &legal, units, previous).unwrap_or_else(|| assess_all(state, &legal, previous));
            *self = Self { inputs: Some((count_other_entries(state), legal)), units: units.to_vec() };
        } else if state.election().is_some_and(|election| election.rules_version >= 4) {
            assessed.certain = displayed_results(state, &legal);
        }
        assessed.certain.iter_mut().for_each(|result| result.truncate_units(CAUSE_UNITS_MAX));
        assessed
    }

    /// Assesses only the stations that have changed. Returns `None` if that might differ from a full assessment.
    fn update(
        &self,
        state: &State,
        legal: &Legal,
        units: &[Arc<UnitView>],
        previous: &Supplement,
    ) -> Option<AssessedResults> {
        let (entries, acts) = self.inputs.as_ref()?;
        if *entries != count_other_entries(state) || acts != legal || !is_voting(&previous.certain) {
            return None;
        }
        let pairs = units.iter().zip(&self.units).filter(|(now, before)| !Arc::ptr_eq(now, before));
        let stations: BTreeSet<u32> = pairs.map(|(now, _)| now.unit.station).collect();
        let changed = || units.iter().filter(|view| stations.contains(&view.unit.station));
        // During voting, nothing is disputed, and a unit without a hand protocol adds nothing to a contest's evidence.
        if changed().any(|view| view.hand.is_some()) {
            return None;
        }
        let certain = Some(displayed_results(state, legal)).filter(|results| is_voting(results))?;
        let kept = previous.assessed.iter().filter(|one| !stations.contains(&one.unit.station)).cloned();
        let fresh = changed().map(|view| assess_unit(state, legal, view.unit)).filter(has_news).map(Arc::new);
        let mut units: Vec<_> = kept.chain(fresh).collect();
        units.sort_by_key(|one| one.unit);
        Some(AssessedResults {
            certain,
            contests: previous.contests.clone(),
            statuses: previous.statuses.clone(),
            units,
        })
    }
}

fn is_voting(results: &[CertainResult]) -> bool {
    results.iter().any(|result| result.outcome == Outcome::Voting)
}

/// Counts the entries that are not of the [`ROUTINE_KINDS`].
fn count_other_entries(state: &State) -> u64 {
    let routine = ROUTINE_KINDS.iter().filter_map(|kind| state.counts().by_kind.get(kind)).flatten();
    state.size().get().saturating_sub(routine.sum())
}

fn has_news(unit: &UnitAssessment) -> bool {
    unit.in_force().is_some() || unit.needs_attention || !unit.explained_flags.is_empty()
}

/// Assesses every unit and contest. Unchanged units are shared with `previous`.
fn assess_all(state: &State, legal: &Legal, previous: &Supplement) -> AssessedResults {
    let assessment = assess_under(state, legal);
    let share = |unit: UnitAssessment| {
        let before = previous.assessed_unit(unit.unit).filter(|before| ***before == unit);
        before.map_or_else(|| Arc::new(unit), Arc::clone)
    };
    let contests = EvidenceSummary::new(&assessment).contests;
    AssessedResults {
        statuses: describe_contests(state, legal, &assessment.contests),
        certain: assessment.contests.into_iter().map(|contest| contest.result).collect(),
        contests,
        units: assessment.units.into_iter().filter(has_news).map(share).collect(),
    }
}

impl Supplement {
    /// Returns what the evidence says about a constituency, once counting has begun.
    #[doc(hidden)]
    #[must_use]
    pub fn evidence(&self, constituency: u32) -> Option<&ContestEvidence> {
        self.contests.iter().find(|contest| contest.constituency == constituency)
    }

    /// Returns a constituency's stage, standing and outcome, once counting has begun.
    #[doc(hidden)]
    #[must_use]
    pub fn status(&self, constituency: u32) -> Option<&ContestStatus> {
        self.statuses.iter().find(|status| status.constituency == constituency)
    }

    /// Returns a constituency's standing.
    pub(crate) fn standing(&self, constituency: u32) -> Standing {
        match (self.evidence(constituency), self.certain_result(constituency)) {
            (Some(contest), _) => contest.standing,
            // A snapshot from an earlier release has doubts, but no assessment.
            (None, Some(result)) if !result.doubts.is_empty() => Standing::Disputed,
            (None, _) => Standing::Incomplete,
        }
    }

    /// Returns the worst standing of any constituency.
    pub(crate) fn worst_standing(&self) -> Standing {
        let named = self.certain.iter().map(|result| self.standing(result.constituency));
        named.chain(self.contests.iter().map(|contest| contest.standing)).max().unwrap_or(Standing::Incomplete)
    }

    /// Returns the assessments of a station's units.
    #[doc(hidden)]
    #[must_use]
    pub fn assessed_station(&self, station: u32) -> &[Arc<UnitAssessment>] {
        let start = self.assessed.partition_point(|one| one.unit.station < station);
        let end = self.assessed.partition_point(|one| one.unit.station <= station);
        self.assessed.get(start..end).unwrap_or_default()
    }

    /// Returns a unit's assessment.
    #[doc(hidden)]
    #[must_use]
    pub fn assessed_unit(&self, unit: UnitId) -> Option<&Arc<UnitAssessment>> {
        self.assessed.get(self.assessed.binary_search_by_key(&unit, |one| one.unit).ok()?)
    }

    /// Returns the differences between scanners and hand counts, largest first.
    pub(crate) fn machine_differences(&self) -> Vec<MachineDifference> {
        MachineDifference::list(self.assessed.iter().map(|unit| &**unit))
    }

    /// Returns the units that need a second look, largest difference first.
    pub(crate) fn needing_attention(&self) -> Vec<&UnitAssessment> {
        let mut units: Vec<&UnitAssessment> =
            self.assessed.iter().map(|unit| &**unit).filter(|unit| unit.needs_attention).collect();
        units.sort_by_key(|unit| Reverse(unit.difference));
        units
    }
}

#[cfg(test)]
mod tests {
    use tamga_test_election::doubts::{file_copy, presidential_plan};
    use tamga_test_election::{EMBARGO_MS, World, voter};

    use super::*;
    use crate::view::Views;

    /// Makes a change, checks the new view against a full assessment, and returns whether it needed one.
    fn needs_full_assessment(world: &mut World, change: impl FnOnce(&mut World)) -> bool {
        let views = Views::default();
        let before = views.compute(&world.state);
        let previous = views.supplements().get(&before);
        let mut assessor = Assessor::default();
        assessor.assess(&world.state, &before.units, &previous);

        change(world);
        let after = views.compute(&world.state);
        let Supplement { certain, contests, statuses, assessed, .. } =
            Supplement::clone(&views.supplements().get(&after));
        let legal = world.state.legal();
        assert_eq!(
            AssessedResults { certain, contests, statuses, units: assessed },
            assess_all(&world.state, &legal, &previous)
        );
        assessor.update(&world.state, &legal, &after.units, &previous).is_none()
    }

    #[test]
    fn voters_at_an_uncounted_station_cause_no_national_assessment() {
        let mut world = World::open_4(&presidential_plan(6), &[1, 2]);
        world.admit(1, 1, 0..20);
        world.close_4(1, [20, 0]);
        world.time_ms = world.time_ms.max(EMBARGO_MS);
        assert!(world.count_4(1, &[12, 8, 0, 0, 0], &[]).is_accepted());
        assert!(needs_full_assessment(&mut world, |world| file_copy(world, 1, &[8, 12, 0, 0, 0])));
        assert!(!needs_full_assessment(&mut world, |world| assert!(world.identify(2, 2, voter(2, 0)).is_accepted())));
        assert!(!needs_full_assessment(&mut world, |world| world.close_4(2, [1, 0])));
        assert!(needs_full_assessment(&mut world, |world| assert!(world.seal_voting_4().is_accepted())));
    }
}
