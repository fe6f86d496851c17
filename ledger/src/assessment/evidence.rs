//! Examines the units, and keeps what the contests need from each group of stations.

use super::boards::BoardCount;
use super::open_acts::OpenActs;
use super::places::GroupPlaces;
use super::unit::{Examination, Question, examine};
use super::{Agreement, SummedDifference, UnitAssessment};
use crate::record::UnitId;
use crate::state::{Legal, State};
use crate::tally::{Group, Groups, Memo, Revision};
use itertools::Itertools as _;
use std::cell::{Cell, OnceCell};
use std::collections::BTreeMap;
use std::sync::Arc;

/// One group's unanswered figures for one constituency, in ascending order of unit.
#[derive(Default)]
pub(super) struct ContestEvidence {
    pub(super) questions: Vec<Question>,
    pub(super) board_counts: Vec<BoardCount>,
    pub(super) units_differing: u32,
    /// Whether any of those units differs by more than honest counts do.
    pub(super) needs_attention: bool,
}

/// The evidence about one group of stations. Each part is computed on first use.
#[derive(Default)]
pub(super) struct GroupEvidence {
    /// In the order of the group's units.
    units: Vec<UnitEvidence>,
    pub(super) sums: EvidenceSums,
}

#[derive(Default)]
struct UnitEvidence {
    current: OnceCell<Examination>,
    /// The assessment before the last change. An equal one shares its memory.
    earlier: Cell<Option<Arc<UnitAssessment>>>,
}

/// The parts of a group's evidence that read more than one unit, by constituency.
#[derive(Default)]
pub(super) struct EvidenceSums {
    contests: OnceCell<BTreeMap<u32, ContestEvidence>>,
    pub(super) differences: Memo<u32, Vec<SummedDifference>>,
    /// The key also has the revision, and whether the open acts are included.
    pub(super) places: Memo<(u32, Revision, bool), GroupPlaces>,
}

impl GroupEvidence {
    /// Drops everything that includes a unit of `group` for which `has_changed` holds.
    pub(super) fn forget(&mut self, group: &Group, has_changed: impl Fn(UnitId) -> bool) {
        self.sums = EvidenceSums::default();
        self.units.resize_with(group.units.len(), UnitEvidence::default);
        for (kept, _) in self.units.iter_mut().zip(&group.units).filter(|(_, unit)| has_changed(**unit)) {
            if let Some(found) = kept.current.take() {
                kept.earlier.set(Some(found.assessment));
            }
        }
    }
}

/// The evidence about all units of one state.
#[derive(Clone, Copy)]
pub(super) struct Evidence<'a> {
    pub(super) state: &'a State,
    pub(super) legal: &'a Legal,
    pub(super) open: &'a OpenActs,
    pub(super) groups: &'a Groups,
    /// In the order of `groups`.
    pub(super) kept: &'a [GroupEvidence],
}

/// The groups that have evidence about one constituency, by their position.
pub(super) type EvidenceByGroup<'a> = BTreeMap<usize, &'a ContestEvidence>;

impl<'a> Evidence<'a> {
    /// Iterates over the units' assessments, in ascending order.
    pub(super) fn units(self) -> impl Iterator<Item = &'a Arc<UnitAssessment>> {
        let groups = self.groups.all().iter().zip(self.kept);
        groups.flat_map(move |(group, kept)| self.examine(group, kept)).map(|found| &found.assessment)
    }

    pub(super) fn sort_by_constituency(self) -> BTreeMap<u32, EvidenceByGroup<'a>> {
        let mut contests: BTreeMap<u32, EvidenceByGroup<'a>> = BTreeMap::new();
        for (group, kept) in self.groups.all().iter().zip(self.kept) {
            for (number, part) in kept.sums.contests.get_or_init(|| collect(self.examine(group, kept))) {
                contests.entry(*number).or_default().insert(group.index, part);
            }
        }
        contests
    }

    fn examine(self, group: &'a Group, kept: &'a GroupEvidence) -> impl Iterator<Item = &'a Examination> {
        group.units.iter().zip(&kept.units).map(move |(unit, kept)| {
            kept.current.get_or_init(|| {
                let found = examine(self.state, self.legal, self.open, *unit);
                match kept.earlier.take().filter(|earlier| *earlier == found.assessment) {
                    Some(assessment) => Examination { assessment, ..found },
                    None => found,
                }
            })
        })
    }
}

fn collect<'a>(units: impl Iterator<Item = &'a Examination>) -> BTreeMap<u32, ContestEvidence> {
    let mut contests: BTreeMap<u32, ContestEvidence> = BTreeMap::new();
    for found in units {
        if found.assessment.status == Agreement::Differs {
            let is_own = found.questions.is_empty() || !found.assessment.objections.is_empty();
            let piles = found.questions.iter().map(|one| one.constituency);
            for pile in piles.chain(is_own.then_some(found.assessment.constituency)).sorted_unstable().dedup() {
                let contest = contests.entry(pile).or_default();
                contest.units_differing += 1;
                contest.needs_attention |= found.assessment.needs_attention;
            }
        }
        for question in &found.questions {
            contests.entry(question.constituency).or_default().questions.push(question.clone());
        }
        for count in &found.board_counts {
            contests.entry(count.constituency).or_default().board_counts.push(count.clone());
        }
    }
    contests
}
