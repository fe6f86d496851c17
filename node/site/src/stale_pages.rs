//! Works out which of a mirror's pages need no re-rendering because their inputs are unchanged.
//!
//! The pages of stations, protocols, candidates and results by station make up 98% of the site, and a new checkpoint
//! changes few of them. All other pages are rendered every time. The inputs that these pages share are compared once;
//! if any changed, every page is rendered.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use tamga_ledger::documents::{DocumentFilter, FileStatus};
use tamga_ledger::kinds::Kind;

use crate::record_index::Lists;
use crate::view::{CaseView, Supplement, View};
use crate::{PublishedState, Site};

/// The URLs of the pages written to a mirror, and the state that they show. This information is never saved to disk,
/// because another software version may render the same state differently.
#[derive(Debug)]
pub(super) struct RenderedPages {
    pub(super) known: BTreeSet<String>,
    pub(super) shown: Arc<PublishedState>,
    pub(super) supplement: Arc<Supplement>,
    pub(super) documents: DocumentStatuses,
}

/// The status of every page of each station's documents. A file can arrive without any new entry.
pub(super) type DocumentStatuses = BTreeMap<u32, Vec<FileStatus>>;

pub(super) fn read_document_statuses(site: &Site) -> DocumentStatuses {
    let definition = Arc::clone(site.record_index.now().definition());
    let statuses = |station: u32| {
        let documents = site.core.documents(DocumentFilter::Station(station)).into_iter();
        documents.flat_map(|one| one.pages.into_iter().map(|(_, status)| status).chain([one.status])).collect()
    };
    definition.stations().keys().map(|station| (*station, statuses(*station))).collect()
}

/// The stations whose data has changed since a mirror's pages were last rendered.
#[derive(Debug)]
pub(super) struct ChangedStations {
    stations: BTreeSet<u32>,
    /// The station of each announced protocol, by the protocol's short code.
    announced: BTreeMap<String, u32>,
    /// The constituencies in which the result has changed or a station has filed a new hand protocol.
    constituencies: BTreeSet<u32>,
}

impl ChangedStations {
    /// Returns the stations whose data has changed since the pages were last rendered. Returns `None` if the change
    /// could affect any page.
    pub(super) fn since(
        rendered: &RenderedPages,
        now: &PublishedState,
        documents: &DocumentStatuses,
        site: &Site,
    ) -> Option<Self> {
        let before = &*rendered.shown;
        let supplement = site.supplement(now);
        let lists = site.record_index.now();
        let old = &*before.view;
        let new = &*now.view;
        let first_new = before.checkpoint.size.get();
        let embargo_ms = site.core.trust().election().embargo_ms;
        // These can change with the passage of time alone.
        let is_embargoed = |one: &PublishedState| one.sequenced_ms < embargo_ms;
        let is_roll_due = |one: &PublishedState| one.view.is_roll_due(one.sequenced_ms);
        let late = |one: &PublishedState| one.view.decisions.cases.iter().filter(|case| is_late(case, one)).count();
        let is_defined = lists.kind(Kind::DefinitionPart as u16).last().is_none_or(|last| last.leaf < first_new);
        let is_same = is_defined
            && lists.size() >= now.checkpoint.size.get()
            && old.decisions.acts == new.decisions.acts
            && old.decisions.cases == new.decisions.cases
            && old.results.annulled == new.results.annulled
            && old.equipment.is_empty() == new.equipment.is_empty()
            && old.units.len() == new.units.len()
            && lists.kind(Kind::Seal as u16).last().is_none_or(|last| last.leaf < first_new)
            && rendered.supplement.units.len() == supplement.units.len()
            && is_embargoed(before) == is_embargoed(now)
            && is_roll_due(before) == is_roll_due(now)
            && late(before) == late(now);
        if !is_same {
            return None;
        }
        let mut stations = changed_stations(old, new, first_new, &lists);
        for (station, statuses) in documents {
            let has_new_keys = lists.members().has_changed_since(*station, first_new);
            stations.extend((has_new_keys || rendered.documents.get(station) != Some(statuses)).then_some(*station));
        }
        let mut announced = BTreeMap::new();
        // The details include each unit's own embargo, which can end with the passage of time alone.
        for (old, new) in rendered.supplement.units.iter().zip(&supplement.units) {
            stations.extend((old != new).then_some(new.unit.station));
            announced.extend(new.notices.iter().map(|notice| (notice.code.clone(), new.unit.station)));
        }
        let notes = [&rendered.supplement, &supplement].map(|one| one.notes.all().collect::<BTreeSet<_>>());
        let [old_notes, new_notes] = &notes;
        stations.extend(old_notes.symmetric_difference(new_notes).map(|note| note.station));
        for (one, other) in [(&rendered.supplement, &supplement), (&supplement, &rendered.supplement)] {
            let changed = one.assessed.iter().filter(|unit| other.assessed_unit(unit.unit) != Some(*unit));
            stations.extend(changed.map(|unit| unit.unit.station));
        }
        let constituencies = changed_constituencies([(old, &rendered.supplement), (new, &supplement)], &lists);
        Some(Self { stations, announced, constituencies })
    }

    /// Returns whether the page at `address` is unchanged since it was last rendered.
    pub(super) fn is_unchanged(&self, address: &str, lists: &Lists) -> bool {
        let page = address.get(4..).and_then(|rest| rest.split_once('/'));
        if let Some(("candidates" | "votes", rest)) = page {
            let number = rest.split(['/', '?']).next().and_then(|number| number.parse().ok());
            return number.is_some_and(|number| !self.constituencies.contains(&number));
        }
        let station = match page {
            Some(("stations" | "paper", number)) => number.parse().ok(),
            Some(("p", code)) => lists
                .coded(code)
                .and_then(|leaf| {
                    let protocols = lists.kind(Kind::Protocol as u16);
                    let place = protocols.binary_search_by_key(&leaf, |line| line.leaf).ok()?;
                    protocols.get(place).map(|line| line.station)
                })
                .or_else(|| self.announced.get(code).copied()),
            _ => None,
        };
        station.is_some_and(|station| !self.stations.contains(&station))
    }
}

/// Returns whether a case, such as a complaint, is still open past its deadline at the checkpoint `at`.
pub(super) fn is_late(case: &CaseView, at: &PublishedState) -> bool {
    case.open && (1..at.sequenced_ms).contains(&case.deadline_ms)
}

/// Returns the constituencies whose candidate pages or per-station results differ between the two states. Turnout is
/// ignored, because those pages do not show it and it changes with every identification.
fn changed_constituencies(states: [(&View, &Supplement); 2], lists: &Lists) -> BTreeSet<u32> {
    let [(old, old_supplement), (new, new_supplement)] = states;
    let has_changed = |number: &u32| {
        let [old, new] = states.map(|(view, supplement)| {
            let row = view.results.constituencies.iter().find(|row| row.constituency == *number);
            let certain = supplement.certain_result(*number);
            (
                row,
                supplement.evidence(*number),
                certain.map(|one| {
                    (
                        one.outcome,
                        &one.elected,
                        &one.advancing,
                        &one.contenders,
                        one.second_round,
                        one.base,
                        &one.doubts,
                        &one.calculation,
                    )
                }),
            )
        });
        old != new
    };
    let units = old.units.iter().zip(&new.units).filter(|(old, new)| !Arc::ptr_eq(old, new) && old.hand != new.hand);
    let unused = old_supplement.units.iter().zip(&new_supplement.units).filter(|(old, new)| old.unused != new.unused);
    let units = units.map(|(_, new)| new.unit).chain(unused.map(|(_, new)| new.unit));
    let definition = lists.definition();
    let results = definition.constituencies().iter().map(|one| one.number).filter(has_changed);
    units.map(|unit| definition.shown_constituency(unit.station)).chain(results).collect()
}

fn changed_stations(old: &View, new: &View, first_new: u64, lists: &Lists) -> BTreeSet<u32> {
    // Views share unchanged units, so compare pointers first.
    let units = old.units.iter().zip(&new.units).filter(|(old, new)| !Arc::ptr_eq(old, new) && old != new);
    let units = units.flat_map(|(old, new)| [old.unit.station, new.unit.station]);
    let before: BTreeMap<&str, _> = old.equipment.iter().map(|piece| (piece.serial.as_str(), piece)).collect();
    let equipment = new.equipment.iter().flat_map(|piece| {
        let old = before.get(piece.serial.as_str());
        let is_same = old.is_some_and(|old| Arc::ptr_eq(old, piece) || *old == piece);
        let places = [old.and_then(|old| old.about.station), piece.about.station];
        places.into_iter().flatten().filter(move |_| !is_same)
    });
    let recorded = |station: &u32| lists.station(*station).last().is_some_and(|last| last.leaf >= first_new);
    let recorded = lists.definition().stations().keys().copied().filter(recorded);
    units.chain(equipment).chain(recorded).collect()
}
