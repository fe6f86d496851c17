//! Lists the published entries: `/api/v1/entries` with their decoded bodies, and two older lists with summaries.
//!
//! A reader's position is a leaf index, which means the same at every node. A page's `next` only passes entries that
//! the page lists or its filter excludes, so a reader can continue at any node without a gap or a repeat.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::Extension;
use axum::extract::{Path, State};
use axum::response::{IntoResponse as _, Response};
use http::{HeaderMap, Uri, header};
use serde::Serialize;
use tamga_ledger::entry::Entry;
use tamga_ledger::kinds::Kind;
use tamga_ledger::tree::LeafIndex;
use tamga_site::entry_json;
use tamga_site::record_index::{EntryFilter, Line, Lists, Selection, UNSUMMARISED_KINDS};
use tamga_store::Store;

use super::capacity::Threads;
use super::catalogue::{Range, SummaryPage, list, range, small};
use super::checkpoint::CheckpointInfo;
use super::problem::Problem;
use super::{Site, SiteState, follow};
use crate::core::PublishedState;
use crate::server::Caller;

pub(super) const ENTRIES: &str = "/api/v1/entries";
/// A page ends with the entry that takes its JSON beyond this size.
const PAGE_BYTES: usize = 512 * 1024;

/// One entry with its JSON.
#[derive(Debug)]
pub(super) struct RenderedEntry {
    pub(super) leaf: u64,
    pub(super) raw: Vec<u8>,
    pub(super) json: String,
}

/// How far a reader has come.
#[derive(Debug, Serialize)]
pub(super) struct Progress {
    pub(super) checkpoint: CheckpointInfo,
    /// The leaf at which to continue.
    pub(super) next: u64,
    /// Whether the checkpoint has entries from `next` on, which are still to be examined.
    pub(super) more: bool,
    pub(super) identifications_left_out: bool,
}

/// A filter, and the leaf from which it is applied.
#[derive(Debug)]
pub(super) struct Cursor {
    filter: EntryFilter,
    next: u64,
}

impl Cursor {
    /// Checks a reader's request. Whether identifications are left out is decided here, once for all its pages.
    pub(super) fn new(site: &Site, from: u64, kind: Option<&str>, station: Option<u32>) -> Result<Self, Problem> {
        let kind = kind.map(|name| parse_kind(name, &[])).transpose()?;
        let published = site.latest_published()?;
        if let Some(station) = station {
            require_station(site, &published, station)?;
        }
        // While the polls are open, a station's identifications would be a live feed of its voters' arrivals.
        let is_live = station.is_some() && !published.view.voting_sealed;
        let omitted: &[Kind] = if is_live { &[Kind::Identification] } else { &[] };
        let filter = EntryFilter { kind, station, omitted };
        if !filter.is_open() && !site.has_read(&published) {
            return Err(Problem::not_read_yet());
        }
        Ok(Self { filter, next: from })
    }

    /// Reads up to `limit` entries on one of `threads`, and moves past them. It stops once their JSON has `bytes`.
    pub(super) async fn read(
        &mut self,
        site: &Site,
        threads: &Threads,
        limit: usize,
        bytes: usize,
    ) -> Result<(Vec<RenderedEntry>, Progress), Problem> {
        let published = site.latest_published()?;
        let size = published.checkpoint.size.get();
        let (selection, end) = if self.filter.is_open() {
            (Selection::from_leaves(self.next..size, limit), size)
        } else {
            let lists = site.record_index.now();
            let end = size.min(lists.size());
            (lists.select(&self.filter, self.next..end, limit), end)
        };
        let Selection { leaves, following } = selection;
        let mut entries = Vec::new();
        if !leaves.is_empty() {
            let core = Arc::clone(&site.core);
            let wanted = leaves.clone();
            entries = threads.run(move || render_entries(core.store(), &wanted, bytes)).await?;
        }
        // A reader who comes from a node that is ahead keeps their position.
        self.next = leaves.get(entries.len()).copied().or(following).unwrap_or(end).max(self.next);
        let progress = Progress {
            checkpoint: CheckpointInfo::new(&published),
            next: self.next,
            more: self.next < size,
            identifications_left_out: self.filter.omitted.contains(&Kind::Identification),
        };
        Ok((entries, progress))
    }
}

/// Reads and decodes `leaves` in order, until their JSON has `bytes`. This function blocks.
fn render_entries(store: &Store, leaves: &[u64], bytes: usize) -> Result<Vec<RenderedEntry>, Problem> {
    let mut entries = Vec::new();
    let mut total = 0;
    for &leaf in leaves {
        let index = LeafIndex::new(leaf).map_err(|error| Problem::internal(&error))?;
        let raw = store.entry(index).map_err(|error| Problem::internal(&error))?;
        let entry = Entry::from_bytes(&raw).map_err(|error| Problem::internal(&error))?;
        let json = entry_json::render(leaf, &entry, &raw).to_string();
        total += json.len();
        entries.push(RenderedEntry { leaf, raw, json });
        if total >= bytes {
            break;
        }
    }
    Ok(entries)
}

/// `GET /api/v1/entries?from=&kind=&station=&limit=&follow=` lists decoded entries, or follows the log.
pub(super) async fn entries(
    State(site): SiteState,
    caller: Option<Extension<Caller>>,
    uri: Uri,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let caller = caller.map(|Extension(caller)| caller);
    let (Range { from, limit }, given) = range(&uri, &["kind", "station", "follow"])?;
    let kind = given.get("kind").map(String::as_str);
    let station = given.get("station").map(|text| small("station", text)).transpose()?;
    if is_following(&given)? {
        let cursor = Cursor::new(&site, follow::last_event_id(&headers)?.unwrap_or(from), kind, station)?;
        return follow::stream_events(site, cursor, caller);
    }
    let mut cursor = Cursor::new(&site, from, kind, station)?;
    let (entries, progress) = cursor.read(&site, &site.capacity.reader_threads, limit, PAGE_BYTES).await?;
    let page = format_page(&entries, &progress)?;
    site.budgets.charge_bytes(caller, page.len())?;
    Ok(([(header::CONTENT_TYPE, "application/json"), (header::CACHE_CONTROL, "no-cache")], page).into_response())
}

fn is_following(given: &BTreeMap<String, String>) -> Result<bool, Problem> {
    given
        .get("follow")
        .map_or(Ok(false), |text| text.parse().map_err(|_| Problem::bad_value("follow", "true or false")))
}

/// Adds the field `items` to the JSON of `progress`, without parsing the entries' JSON again.
fn format_page(entries: &[RenderedEntry], progress: &Progress) -> Result<String, Problem> {
    let mut fields = serde_json::to_string(progress).map_err(|error| Problem::internal(&error))?;
    fields.pop();
    let items: Vec<&str> = entries.iter().map(|entry| entry.json.as_str()).collect();
    Ok(format!("{fields},\"items\":[{}]}}", items.join(",")))
}

/// `GET /api/v1/records?kind=&from=&limit=` lists the summaries of the records of one kind.
pub(super) async fn records(State(site): SiteState, uri: Uri, headers: HeaderMap) -> Result<Response, Problem> {
    let (range, given) = range(&uri, &["kind"])?;
    let name = given.get("kind").ok_or_else(|| Problem::missing_parameter("kind"))?;
    let kind = parse_kind(name, UNSUMMARISED_KINDS)?;
    let filter = EntryFilter { kind: Some(kind), ..EntryFilter::default() };
    list(&site, &headers, &format!("records-{}", kind as u16), |lists| {
        summarise(lists, &filter, range, lists.kind(kind))
    })
}

/// `GET /api/v1/stations/{number}/records?from=&limit=` lists the summaries of a station's records.
pub(super) async fn station_records(
    State(site): SiteState,
    Path(station): Path<String>,
    uri: Uri,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let station = small("the station", &station)?;
    let (range, _) = range(&uri, &[])?;
    require_station(&site, &*site.latest_published()?, station)?;
    let filter = EntryFilter { kind: None, station: Some(station), omitted: UNSUMMARISED_KINDS };
    list(&site, &headers, &format!("station-records-{station}"), |lists| {
        summarise(lists, &filter, range, lists.station(station))
    })
}

/// Selects a page of leaves, and takes their summaries from `lines`, so that the disk is not read.
fn summarise(lists: &Lists, filter: &EntryFilter, range: Range, lines: &[Line]) -> SummaryPage {
    let Selection { leaves, following } = lists.select(filter, range.from..lists.size(), range.limit);
    let find = |leaf: &u64| lines.get(lines.binary_search_by_key(leaf, |line| line.leaf).ok()?).copied();
    SummaryPage { lines: leaves.iter().filter_map(find).collect(), next: following, total: lines.len() }
}

fn require_station(site: &Site, published: &PublishedState, station: u32) -> Result<(), Problem> {
    let is_read = site.has_read(published);
    let is_known = site.record_index.now().definition().station(station).is_some();
    if is_known { Ok(()) } else { Err(Problem::no_such_station(station.into()).if_all_is_read(is_read)) }
}

/// Returns the names of all kinds but the `excluded` ones.
fn name_kinds(excluded: &[Kind]) -> impl Iterator<Item = (String, Kind)> {
    Kind::ALL.iter().filter(|kind| !excluded.contains(kind)).map(|kind| (entry_json::name_kind(*kind), *kind))
}

fn parse_kind(name: &str, excluded: &[Kind]) -> Result<Kind, Problem> {
    name_kinds(excluded).find(|(known, _)| known == name).map(|(_, kind)| kind).ok_or_else(|| {
        let known: Vec<String> = name_kinds(excluded).map(|(name, _)| name).collect();
        Problem::bad_value("kind", format!("one of {}", known.join(", ")))
    })
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn openapi_document_lists_exactly_the_listable_record_kinds() {
        let document: Value = serde_json::from_str(tamga_site::OPENAPI).unwrap();
        for (path, excluded) in [("/api/v1/records", UNSUMMARISED_KINDS), (ENTRIES, &[])] {
            let parameters = document["paths"][path]["get"]["parameters"].as_array().unwrap();
            let kind = parameters.iter().find(|parameter| parameter["name"] == "kind").unwrap();
            let names: Vec<String> = name_kinds(excluded).map(|(name, _)| name).collect();
            assert_eq!(kind["schema"]["enum"], json!(names), "{path}");
        }
    }
}
