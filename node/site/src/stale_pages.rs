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
use crate::view::{Supplement, View};
use crate::{ShownState, Site};

/// The URLs of the pages written to a mirror, and the state that they show. This information is never saved to disk,
/// because another software version may render the same state differently.
#[derive(Debug)]
pub(super) struct RenderedPages {
    pub(super) known: Vec<String>,
    pub(super) shown: ShownState,
    pub(super) documents: DocumentStatuses,
    /// The constituencies whose candidates' pages and results by station still show an earlier state.
    pub(super) deferred: BTreeSet<u32>,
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
        now: &ShownState,
        documents: &DocumentStatuses,
        site: &Site,
    ) -> Option<Self> {
        let before = &rendered.shown;
        let mut stations = now.changed_pages(before, site)?;
        let with_new_files = documents.iter().filter(|(station, now)| rendered.documents.get(station) != Some(now));
        stations.extend(with_new_files.map(|(station, _)| *station));
        let mut announced = BTreeMap::new();
        for details in &now.supplement.units {
            announced.extend(details.notices.iter().map(|notice| (notice.code.clone(), details.unit.station)));
        }
        let states = [before, now].map(|state| (&*state.published.view, &*state.supplement));
        let constituencies = &changed_constituencies(states, &site.record_index.now()) | &rendered.deferred;
        Some(Self { stations, announced, constituencies })
    }

    pub(super) fn into_constituencies(self) -> BTreeSet<u32> {
        self.constituencies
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
                    let protocols = lists.kind(Kind::Protocol);
                    let place = protocols.binary_search_by_key(&leaf, |line| line.leaf).ok()?;
                    protocols.get(place).map(|line| line.station)
                })
                .or_else(|| self.announced.get(code).copied()),
            _ => None,
        };
        station.is_some_and(|station| !self.stations.contains(&station))
    }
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
                supplement.status(*number),
                certain.map(|one| {
                    (
                        one.outcome,
                        &one.elected,
                        &one.advancing,
                        &one.contenders,
                        one.second_round,
                        one.base,
                        &one.doubts,
                        one.is_list_open,
                        &one.other_declaration,
                        &one.calculation,
                    )
                }),
            )
        });
        old != new
    };
    let units = old.units.iter().zip(&new.units).filter(|(old, new)| !Arc::ptr_eq(old, new) && old.hand != new.hand);
    let unused = old_supplement.units.iter().zip(&new_supplement.units).filter(|(old, new)| old.unused != new.unused);
    let [old_flagged, new_flagged] = [old_supplement, new_supplement].map(|one| {
        one.assessed.iter().filter(|unit| unit.needs_attention).map(|unit| unit.unit).collect::<BTreeSet<_>>()
    });
    let flagged = old_flagged.symmetric_difference(&new_flagged).copied();
    let units = units.map(|(_, new)| new.unit).chain(unused.map(|(_, new)| new.unit)).chain(flagged);
    let definition = lists.definition();
    let results = definition.constituencies().iter().map(|one| one.number).filter(has_changed);
    units.map(|unit| definition.shown_constituency(unit.station)).chain(results).collect()
}
