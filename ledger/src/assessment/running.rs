//! Keeps each station's part of the results and of the assessment between states of a ledger.
//!
//! Every assessment goes through this module. A single one starts with nothing kept, so there is no second method that
//! could drift from the first.

use super::archive::Cutoff;
use super::contest::Assessor;
use super::evidence::{Evidence, GroupEvidence};
use super::lone::{LoneRecord, list_lone_records, open_if_decisive};
use super::open_acts::{OpenActs, list_concerning};
use super::{Agreement, ContestAssessment, UnitAssessment, dispute};
use crate::record::UnitId;
use crate::state::{ChangeMark, Changes, Legal, State};
use crate::tally::{CertainResult, Groups, Revision, Scenarios, TallyUnits, TerritoryResult, sum_territories};
use std::cell::OnceCell;
use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

/// The stations' parts of the results and of the assessment, as of the last update.
#[derive(Default)]
pub(crate) struct RunningResults {
    own: KeptParts,
    /// The same without the lone records. It is empty while there are none.
    vouched: KeptParts,
}

/// The stations' parts under one set of acts.
#[derive(Default)]
struct KeptParts {
    mark: Option<ChangeMark>,
    shared: SharedInputs,
    groups: Groups,
    /// The same groups by the current revision, for a frozen result that it may correct.
    corrected: OnceCell<Groups>,
    evidence: Vec<GroupEvidence>,
}

/// The inputs of every station's parts that can change with the time alone, or with another station's record.
#[derive(Default, PartialEq, Eq)]
struct SharedInputs {
    legal: Legal,
    open: OpenActs,
    are_bounded: bool,
}

impl RunningResults {
    /// Drops the parts that may differ in `state` under the acts in `legal`. The result is right for any state, but
    /// only a recent successor of the last one saves work.
    pub(crate) fn update<'a>(&'a mut self, state: &'a State, legal: &Legal) -> CurrentResults<'a> {
        self.update_within(state, legal, Cutoff::from_state(state))
    }

    pub(super) fn update_within<'a>(
        &'a mut self,
        state: &'a State,
        legal: &Legal,
        cutoff: Cutoff,
    ) -> CurrentResults<'a> {
        let mut current = self.own.update(state, legal, cutoff);
        current.lone = list_lone_records(state, legal, cutoff);
        if current.lone.is_empty() {
            self.vouched = KeptParts::default();
        } else {
            let cutoff = cutoff.without_lone_records();
            current.vouched = Some(Box::new(self.vouched.update(state, &cutoff.restrict(state, legal), cutoff)));
        }
        current
    }
}

impl KeptParts {
    fn update<'a>(&'a mut self, state: &'a State, legal: &Legal, cutoff: Cutoff) -> CurrentResults<'a> {
        let open = OpenActs::find(state, legal, cutoff);
        let shared = SharedInputs { legal: legal.clone(), open, are_bounded: TallyUnits::have_bounds(state, legal) };
        let mark = self.mark.replace(state.change_mark()).filter(|_| shared == self.shared);
        let changes = mark.map_or(Changes::Everything, |mark| state.changes_since(mark));
        self.shared = shared;
        match &changes {
            Changes::Stations(stations) => stations.iter().for_each(|station| self.forget_station(*station)),
            Changes::Everything => self.forget_all(state),
        }
        let Self { shared: SharedInputs { legal, open, .. }, groups, corrected, evidence, .. } = &*self;
        CurrentResults {
            changes,
            units: TallyUnits::with_groups(state, legal, Revision::for_ledger(state), groups),
            corrected,
            evidence: Evidence { state, legal, open, groups, kept: evidence },
            lone: Vec::new(),
            vouched: None,
        }
    }

    fn forget_station(&mut self, station: u32) {
        self.groups.forget(station);
        self.corrected.get_mut().into_iter().for_each(|groups| groups.forget(station));
        if let Some(group) = self.groups.find(station) {
            self.evidence[group.index].forget(group, |unit| unit.station == station);
        }
    }

    fn forget_all(&mut self, state: &State) {
        self.groups = Groups::new(state.definition());
        self.corrected = OnceCell::new();
        self.evidence.resize_with(self.groups.all().len(), GroupEvidence::default);
        self.evidence.iter_mut().zip(self.groups.all()).for_each(|(kept, group)| kept.forget(group, |_| true));
    }
}

impl fmt::Debug for RunningResults {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RunningResults").field("mark", &self.own.mark).finish_non_exhaustive()
    }
}

/// The results of one state. Each method computes the stations' parts that it needs and that are not kept.
pub(crate) struct CurrentResults<'a> {
    /// The stations that may have changed since the previous update.
    pub(crate) changes: Changes,
    units: TallyUnits<'a>,
    corrected: &'a OnceCell<Groups>,
    evidence: Evidence<'a>,
    lone: Vec<LoneRecord>,
    /// The results without those records, if there are any.
    vouched: Option<Box<Self>>,
}

impl fmt::Debug for CurrentResults<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("CurrentResults").field("changes", &self.changes).finish_non_exhaustive()
    }
}

impl CurrentResults<'_> {
    /// Assesses every contest.
    #[must_use]
    pub(crate) fn assess_contests(&self) -> Vec<ContestAssessment> {
        let assessor = Assessor::new(self.evidence);
        let contests =
            self.map_displayed(|scenarios, result| (assessor.assess(scenarios, result), scenarios.nation().is_some()));
        let mut vouched = self.vouched.iter().flat_map(|second| second.assess_briefly());
        let compare = |(mut contest, reads_nation): (ContestAssessment, bool)| {
            if let Some(vouched) = vouched.next() {
                open_if_decisive(self.evidence.state, &mut contest, vouched, &self.lone, reads_nation);
            }
            contest.result.has_open_acts =
                !contest.open_acts.is_empty() && contest.dispute.is_none() && dispute::names_anything(&contest.result);
            contest
        };
        contests.into_iter().map(compare).collect()
    }

    /// Assesses every contest, without weighing lone records or naming the fewest units to confirm.
    pub(crate) fn assess_briefly(&self) -> Vec<ContestAssessment> {
        let assessor = Assessor::for_results(self.evidence);
        self.map_displayed(|scenarios, result| assessor.assess(scenarios, result))
    }

    /// Returns the results without the records that only the commission vouches for, if there are any.
    pub(crate) fn without_lone_records(&self) -> Option<&Self> {
        self.vouched.as_deref()
    }

    /// Returns how many ballots of the exports may belong to a constituency, but to none of its stations.
    pub(crate) fn count_unfiled(&self, constituency: u32) -> u64 {
        super::exports::count_unfiled(self.evidence.state, constituency, self.evidence.open.cutoff)
    }

    /// Iterates over all units' assessments, in ascending order. `contests` must come from
    /// [`assess_contests`](Self::assess_contests).
    pub(crate) fn assess_units(&self, contests: &[ContestAssessment]) -> impl Iterator<Item = Arc<UnitAssessment>> {
        let disputes = contests.iter().filter_map(|contest| contest.dispute.as_ref());
        let disputed: BTreeSet<UnitId> = disputes.flat_map(|one| &one.units).filter_map(|one| one.unit).collect();
        self.evidence.units().map(move |unit| {
            if !unit.needs_attention && unit.status == Agreement::Differs && disputed.contains(&unit.unit) {
                return Arc::new(UnitAssessment { needs_attention: true, ..UnitAssessment::clone(unit) });
            }
            Arc::clone(unit)
        })
    }

    /// Returns each constituency's [result to show](ContestAssessment::result).
    #[must_use]
    pub(crate) fn displayed_results(&self) -> Vec<CertainResult> {
        let assessor = OnceCell::new();
        self.map_displayed(|scenarios, result| add_doubts(self.evidence, &assessor, scenarios, result))
    }

    /// Returns each constituency's result by the ledger's own revision.
    #[cfg(any(test, feature = "testing"))]
    pub(super) fn certain_results(&self) -> Vec<CertainResult> {
        let constituencies = self.evidence.state.definition().constituencies();
        let assessor = OnceCell::new();
        let own = constituencies.iter().map(|constituency| Scenarios::new(&self.units, constituency));
        own.map(|(scenarios, result)| add_doubts(self.evidence, &assessor, &scenarios, result)).collect()
    }

    /// Returns the units as the ledger's own revision counts them.
    pub(crate) const fn tally_units(&self) -> &TallyUnits<'_> {
        &self.units
    }

    /// Returns whether an act that may or may not end up in force concerns a constituency.
    pub(crate) fn has_open_acts(&self, constituency: u32) -> bool {
        !list_concerning(self.evidence, &[constituency]).is_empty()
    }

    /// Returns the published counts of every territory, in order of number.
    #[must_use]
    pub(crate) fn territories(&self) -> Vec<TerritoryResult> {
        sum_territories(&self.units)
    }

    /// Passes each constituency's result to show, with its calculation, to `finish`.
    fn map_displayed<T>(&self, finish: impl Fn(&Scenarios<'_>, CertainResult) -> T) -> Vec<T> {
        let Evidence { state, legal, .. } = self.evidence;
        let corrected = self.units.is_corrected_later().then(|| {
            let groups = self.corrected.get_or_init(|| Groups::new(state.definition()));
            TallyUnits::with_groups(state, legal, Revision::CURRENT, groups)
        });
        let weigh = |constituency| {
            let own = Scenarios::new(&self.units, constituency);
            let later = corrected.as_ref().filter(|_| dispute::names_anything(&own.1));
            let later = later.map(|units| Scenarios::new(units, constituency));
            let (scenarios, result) = later.filter(|(_, later)| !dispute::supports(later, &own.1)).unwrap_or(own);
            finish(&scenarios, result)
        };
        state.definition().constituencies().iter().map(weigh).collect()
    }
}

/// Fills in the doubts about a result. The evidence is only collected once some result needs it.
fn add_doubts<'a>(
    evidence: Evidence<'a>,
    assessor: &OnceCell<Assessor<'a>>,
    scenarios: &Scenarios<'_>,
    result: CertainResult,
) -> CertainResult {
    if !dispute::names_anything(&result) {
        return result;
    }
    assessor.get_or_init(|| Assessor::for_results(evidence)).assess(scenarios, result).result
}
