//! Finds the stations whose pages differ between two states of a ledger. Nodes and mirrors only render those again.
//!
//! Whatever a station's page reads must be compared here, or the page goes stale. The exceptions are the checkpoint
//! around its [content](crate::StationContent), and the files of documents, which arrive without a new entry.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::Kind;

use crate::record_index::Lists;
use crate::view::{CaseView, Supplement, UnitView, View};
use crate::voter_counts::differs_only_in_voters;
use crate::{PublishedState, Site};

/// The state from which pages are rendered: a checkpoint, and the record index as far as it has followed.
#[derive(Debug, Clone)]
pub struct ShownState {
    pub(crate) published: Arc<PublishedState>,
    pub(crate) supplement: Arc<Supplement>,
    definition: Arc<Definition>,
    /// The number of the checkpoint's entries that the record index covers.
    indexed: u64,
}

impl ShownState {
    /// Returns the state that pages for `published` would show now. Call this before rendering them.
    #[must_use]
    pub fn new(site: &Site, published: &Arc<PublishedState>) -> Self {
        let supplement = Arc::clone(&published.view.supplement);
        let lists = site.record_index.now();
        Self {
            published: Arc::clone(published),
            supplement,
            definition: Arc::clone(lists.definition()),
            indexed: lists.size().min(published.checkpoint.size.get()),
        }
    }

    /// Returns whether both are the very same state.
    #[must_use]
    pub fn is_same(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.published, &other.published)
            && Arc::ptr_eq(&self.definition, &other.definition)
            && self.indexed == other.indexed
    }

    /// Returns whether this state lacks entries that `other` has.
    #[must_use]
    pub fn is_behind(&self, other: &Self) -> bool {
        self.published.checkpoint.size < other.published.checkpoint.size || self.indexed < other.indexed
    }

    /// Returns the stations whose pages have changed since `before`, or `None` if the change could affect every one.
    pub(crate) fn changed_pages(&self, before: &Self, site: &Site) -> Option<BTreeSet<u32>> {
        let mut stations = self.changed_contents(before, site)?;
        stations.extend(changed_units(&before.published.view, &self.published.view).map(|(_, new)| new.unit.station));
        Some(stations)
    }

    /// Like `changed_pages`, but omits the stations at which only a [`VoterCount`](crate::VoterCount) has changed.
    #[must_use]
    pub fn changed_contents(&self, before: &Self, site: &Site) -> Option<BTreeSet<u32>> {
        let embargo_ms = site.core.trust().election().embargo_ms;
        let lists = site.record_index.now();
        if !self.has_same_shared_inputs(before, embargo_ms) || has_new_records(&lists, Kind::Seal, before.indexed) {
            return None;
        }
        let mut stations = BTreeSet::new();
        compare_views(&before.published.view, &self.published.view, &mut stations);
        compare_supplements(&before.supplement, &self.supplement, &mut stations);
        let key_kinds = [Kind::Key, Kind::KeyReplacement, Kind::KeyRevocation];
        let has_new_keys = key_kinds.into_iter().any(|kind| has_new_records(&lists, kind, before.indexed));
        stations.extend(self.definition.stations().keys().copied().filter(|station| {
            lists.station(*station).last().is_some_and(|last| last.leaf >= before.indexed)
                || (has_new_keys && lists.members().has_changed_since(*station, before.indexed))
        }));
        Some(stations)
    }

    fn has_same_shared_inputs(&self, before: &Self, embargo_ms: u64) -> bool {
        let old = &*before.published.view;
        let new = &*self.published.view;
        let by_time = |state: &Self| {
            let at = &*state.published;
            let late_cases = at.view.decisions.cases.iter().filter(|case| is_late(case, at)).count();
            (at.sequenced_ms < embargo_ms, at.view.is_roll_due(at.sequenced_ms), late_cases)
        };
        let revision = |state: &Self| state.supplement.certain.first().map(|result| result.revision);
        self.definition == before.definition
            && old.decisions.acts == new.decisions.acts
            && old.decisions.cases == new.decisions.cases
            && old.results.annulled == new.results.annulled
            && old.voting_sealed == new.voting_sealed
            && old.equipment.is_empty() == new.equipment.is_empty()
            && old.units.len() == new.units.len()
            // Figures that could not be computed again do not follow the time.
            && old.figures_of.or(new.figures_of).is_none()
            && before.supplement.units.len() == self.supplement.units.len()
            && before.supplement.links == self.supplement.links
            && revision(before) == revision(self)
            && by_time(before) == by_time(self)
    }
}

/// Returns whether a case, such as a complaint, is still open past its deadline at the checkpoint `at`.
pub(super) fn is_late(case: &CaseView, at: &PublishedState) -> bool {
    case.open && (1..at.sequenced_ms).contains(&case.deadline_ms)
}

/// Returns whether there may be a record of this kind at `first_new` or later. A full index no longer lists them.
fn has_new_records(lists: &Lists, kind: Kind, first_new: u64) -> bool {
    lists.dropped() > 0 || lists.kind(kind).last().is_some_and(|last| last.leaf >= first_new)
}

/// Returns both states of each unit that differs. Views share their unchanged parts, which makes this cheap.
fn changed_units<'a>(old: &'a View, new: &'a View) -> impl Iterator<Item = (&'a UnitView, &'a UnitView)> {
    old.units.iter().zip(&new.units).filter(|(old, new)| old != new).map(|(old, new)| (&**old, &**new))
}

/// Adds the stations whose units or equipment differ in more than their content's gaps show.
fn compare_views(old: &View, new: &View, stations: &mut BTreeSet<u32>) {
    let has_gaps = !new.voting_sealed;
    let units = changed_units(old, new).filter(|(old, new)| !(has_gaps && differs_only_in_voters(old, new)));
    stations.extend(units.flat_map(|(old, new)| [old.unit.station, new.unit.station]));
    if old.results.awaiting_recount != new.results.awaiting_recount {
        let recounts = old.results.awaiting_recount.iter().chain(&new.results.awaiting_recount);
        stations.extend(recounts.map(|unit| unit.station));
    }
    if old.equipment != new.equipment {
        let before: BTreeMap<&str, _> = old.equipment.iter().map(|piece| (piece.serial.as_str(), piece)).collect();
        for piece in new.equipment.iter() {
            let old = before.get(piece.serial.as_str()).copied();
            if old != Some(piece) {
                stations.extend(old.and_then(|old| old.about.station).into_iter().chain(piece.about.station));
            }
        }
    }
}

/// Adds the stations whose details, notes or assessments differ.
fn compare_supplements(old: &Supplement, new: &Supplement, stations: &mut BTreeSet<u32>) {
    // The details include each unit's own embargo, which can end with the passage of time alone.
    let details = old.units.iter().zip(&new.units).filter(|(old, new)| old != new);
    stations.extend(details.map(|(_, new)| new.unit.station));
    if old.notes != new.notes {
        let [old_notes, new_notes] = [old, new].map(|one| one.notes.all().collect::<BTreeSet<_>>());
        stations.extend(old_notes.symmetric_difference(&new_notes).map(|note| note.station));
    }
    if old.assessed != new.assessed {
        for (one, other) in [(old, new), (new, old)] {
            let changed = one.assessed.iter().filter(|unit| other.assessed_unit(unit.unit) != Some(*unit));
            stations.extend(changed.map(|unit| unit.unit.station));
        }
    }
}
