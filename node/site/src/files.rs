//! Renders the site as static files for a mirror.
//!
//! The pages are a node's pages, found by crawling from each language's home page. All differences from a node's pages
//! are listed here:
//!
//! | on a node | in a mirror | reason |
//! |---|---|---|
//! | root-relative links: `/ru/results` | relative links: `../../ru/results` | they work in a subfolder or offline |
//! | a query: `/ru/results?at=21-00` | a folder: `/ru/results/at=21-00` | static servers ignore the query |
//! | a record: `/ru/records/4711` | `/ru/verify#4711` | there are millions; the browser reads and verifies the tile |
//! | most of `/api/…`, and equipment pages | `/ru/api`, which says where to find them | they need a server |
//! | updates are pushed | the page polls every 15 seconds | |
//! | scripts have integrity hashes | no hashes | browsers reject them without a server |
//! | totals on every page of a long table | on its first page | they change with every protocol |
//! | the current time and checkpoint | those of the page's last change | only changed pages are written |
//!
//! A link with more `..` segments than there are folders resolves to the root. The same page therefore works on servers
//! that serve `/ru/results` directly and on those that redirect to `/ru/results/`.

mod crawler;
pub(crate) mod renderer;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use tamga_words::Language;

use serde::{Deserialize, Serialize};

use self::crawler::Crawler;
use self::renderer::{RenderedFile, Renderer};
use super::moments::{DAY_MS, clock};
use super::stale_pages::{ChangedStations, RenderedPages, read_document_statuses};
use super::view::ProtocolView;
use super::{OPENAPI, Page, PublishedState, Request, ShownState, Site, assets, find, frame, json, pages};

/// The site sections that a mirror stores for every snapshot of earlier results. The downloadable tables are stored
/// too, except the large table of stations. In a snapshot, links to any other section lead to its current version.
const PAST_SECTIONS: [&str; 6] = ["", "results", "constituencies", "elected", "closest", "acts"];

/// The API paths that a mirror can serve as static files, written as in the OpenAPI document. All other paths need a
/// running server.
const STATIC_API_PATHS: [&str; 14] = [
    "/checkpoint",
    "/checkpoints/{size}",
    "/history",
    "/tile/{path}",
    "/blake3/tile/{path}",
    "/api/openapi.json",
    "/api/v1/genesis",
    "/api/v1/territories",
    "/api/v1/totals",
    "/api/v1/paper-audit",
    "/api/v1/admitted",
    "/admitted/index",
    "/admitted/leaves/{path}",
    "/admitted/tile/{path}",
];

/// Returns whether this site serves an API path. A node serves all paths, and a mirror only `STATIC_API_PATHS`.
pub(super) fn has_answer(site: &Site, address: &str) -> bool {
    !site.is_mirror || STATIC_API_PATHS.contains(&address)
}

/// Returns whether a page is also available for earlier snapshots of the results. On a node, every page is; on a
/// mirror, only those in `PAST_SECTIONS` are. `path` is the part of the URL path after the language prefix.
pub(super) fn has_past(site: &Site, path: &str) -> bool {
    !site.is_mirror || PAST_SECTIONS.contains(&path.split(['/', '?']).next().unwrap_or_default())
}

/// Returns the path of a record's page, without the language prefix. Mirrors do not have per-record pages. On a mirror,
/// the path therefore leads to the verification page, which reads the record from the ledger's static files.
pub(super) fn record(site: &Site, leaf: u64) -> String {
    if site.is_mirror { format!("verify#{leaf}") } else { format!("records/{leaf}") }
}

/// Maps the path of each written file to a digest of its content.
type FileDigests = BTreeMap<String, String>;

/// Tracks a mirror's files across updates.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct MirrorFiles {
    written: FileDigests,
    #[serde(skip)]
    rendered: Option<RenderedPages>,
    #[serde(skip)]
    other_round: Option<crate::RoundAddress>,
    #[serde(skip)]
    defers_bulky_pages: bool,
}

impl MirrorFiles {
    /// Makes the pages link to the site of the election's other round.
    #[must_use]
    pub fn with_other_round(self, other_round: Option<crate::RoundAddress>) -> Self {
        Self { other_round, ..self }
    }

    /// Sets whether later calls leave the bulky files as they are, unless a change affects every page. The
    /// first call that does not brings them up to date.
    pub const fn defer_bulky_pages(&mut self, is_deferred: bool) {
        self.defers_bulky_pages = is_deferred;
    }

    /// Makes the next call write all current pages, because an interrupted update may have replaced any of them.
    pub fn distrust(&mut self) {
        self.rendered = None;
        self.written.values_mut().for_each(String::clear);
    }

    /// Writes the files that changed since the last call, and returns the total number of pages.
    ///
    /// `own` is the mirror's address (`https://HOST`), used in the commands shown on pages.
    ///
    /// # Errors
    /// Returns the first error from `put`.
    pub fn write<E>(
        &mut self,
        site: &Arc<Site>,
        latest: &Arc<PublishedState>,
        own: &str,
        put: impl FnMut(&str, &[u8]) -> Result<(), E>,
    ) -> Result<u64, E> {
        let past: BTreeSet<String> = self.written.keys().filter(|file| is_past(file)).cloned().collect();
        // After an error, the new pages of the past are rendered again, so that their links are followed.
        self.crawl(site, latest, own, put)
            .inspect_err(|_| self.written.retain(|file, _| !is_past(file) || past.contains(file)))
    }

    fn crawl<E>(
        &mut self,
        site: &Arc<Site>,
        latest: &Arc<PublishedState>,
        own: &str,
        mut put: impl FnMut(&str, &[u8]) -> Result<(), E>,
    ) -> Result<u64, E> {
        let shown = ShownState::new(site, latest);
        let documents = read_document_statuses(site);
        // `take` leaves this empty after an error, so the next call renders everything.
        let rendered = self.rendered.take();
        let changed = rendered.as_ref().and_then(|before| ChangedStations::since(before, &shown, &documents, site));
        // Known pages are visited too, since some are only linked from pages that this run skips, or from none.
        let crawler = Crawler::new(rendered.map_or_else(|| self.list_queries(), |rendered| rendered.known));
        for file in render_entry_points(site, latest, &crawler) {
            self.store(file, &mut put)?;
        }
        let figures = figures(latest);
        let other_round = self.other_round.clone();
        let station_tables = Arc::default();
        let renderer =
            Renderer { site, latest, own, other_round, figures: &figures, crawler: &crawler, station_tables };
        while let Some(mut addresses) = crawler.take_queue() {
            if let Some(changed) = &changed {
                let lists = site.record_index.now();
                addresses.retain(|address| !changed.is_unchanged(address, &lists) && !self.is_deferred(address));
            }
            addresses.retain(|address| !self.is_current(address, &figures));
            renderer.render_all(&addresses, |file| self.store(file, &mut put))?;
        }
        let known = crawler.into_known();
        let files = known.len() as u64;
        let deferred = changed.filter(|_| self.defers_bulky_pages).map(ChangedStations::into_constituencies);
        self.rendered = Some(RenderedPages { known, shown, documents, deferred: deferred.unwrap_or_default() });
        Ok(files)
    }

    /// Lists the written pages that have a query. Such a page can lose its links, as the order by a candidate does who
    /// is no longer among the leaders, but readers may still have its address.
    fn list_queries(&self) -> Vec<String> {
        let files = self.written.keys().filter(|file| file.contains('='));
        files.filter_map(|file| at_node(&format!("/{file}"))).filter(|address| !is_past(address)).collect()
    }

    fn is_deferred(&self, address: &str) -> bool {
        self.defers_bulky_pages && is_bulky(address) && self.written.contains_key(&file_of(address))
    }

    /// Returns whether the written file is a page of the past, which never changes, or a table of these `figures`.
    fn is_current(&self, address: &str, figures: &str) -> bool {
        self.written.get(&file_of(address)).is_some_and(|digest| is_past(address) || digest == figures)
    }

    fn store<E>(&mut self, file: RenderedFile, put: &mut impl FnMut(&str, &[u8]) -> Result<(), E>) -> Result<(), E> {
        if self.written.get(&file.path) != Some(&file.digest) {
            self.written.remove(&file.path);
            put(&file.path, &file.bytes)?;
            self.written.insert(file.path, file.digest);
        }
        Ok(())
    }
}

/// Returns whether an address is that of a table, a chart, a candidate's page, the results by station, or a list's
/// continuation. Almost any protocol changes hundreds of these.
fn is_bulky(address: &str) -> bool {
    let section = address.get(4..).and_then(|rest| rest.split_once('/'));
    let is_continuation = address.split(['?', '&']).any(|pair| pair.starts_with("from="));
    is_continuation || matches!(section, Some(("candidates" | "votes" | "tables" | "chart", _)))
}

/// Returns whether an address or a file belongs to a snapshot of earlier results.
fn is_past(address: &str) -> bool {
    address.split(['?', '&', '/']).any(|pair| pair.starts_with("at="))
}

/// Renders the files that the crawl does not find, and queues the pages at which it starts.
fn render_entry_points(site: &Arc<Site>, latest: &Arc<PublishedState>, crawler: &Crawler) -> Vec<RenderedFile> {
    let mut files: Vec<_> =
        assets::texts().map(|(name, text)| RenderedFile::new(format!("site/{name}"), text)).collect();
    files.push(RenderedFile::new("api/openapi.json", OPENAPI));
    for lang in Language::ALL {
        crawler.include(&format!("/{}/", lang.code()));
        for hour in hours(latest) {
            crawler.include(&format!("/{}/?at={hour}", lang.code()));
            crawler.include(&format!("/{}/results?at={hour}", lang.code()));
        }
        // The target of links to endpoints that need a server.
        crawler.include(&format!("/{}/api", lang.code()));
        files.push(RenderedFile::new(format!("site/places-{}.json", lang.code()), find::places(site, latest, lang)));
    }
    files.push(RenderedFile::new("index.html", crawler.rewrite_links(&frame::languages(site), 0)));
    let answers = [
        ("api/v1/territories", json::territories(latest, &site.definition(), None)),
        ("api/v1/totals", json::totals(latest)),
        // A static server ignores the query, so the file has the whole sample.
        ("api/v1/paper-audit", json::paper_audit(latest, 0, usize::MAX)),
    ];
    for (path, mut answer) in answers {
        let bytes = answer.to_string().into_bytes();
        // Like a page, the file is not rewritten merely because the checkpoint has changed.
        answer.as_object_mut().and_then(|fields| fields.remove("checkpoint"));
        files.push(RenderedFile { path: path.to_owned(), bytes, digest: digest(answer.to_string().as_bytes()) });
    }
    files
}

/// Returns the official turnout hours that fell within the last 24 hours, formatted for URLs (such as `21-00`).
fn hours(latest: &PublishedState) -> Vec<String> {
    let now_ms = latest.sequenced_ms;
    let hours = latest.view.turnout.hours.iter().filter(|hour| (hour.at_ms..hour.at_ms + DAY_MS).contains(&now_ms));
    hours.map(|hour| clock(latest.view.supplement.zone, hour.at_ms)).collect()
}

/// Returns a digest of the data that the downloadable tables are built from.
fn figures(latest: &PublishedState) -> String {
    let view = &latest.view;
    let supplement = &view.supplement;
    // The table of stations also includes protocols that are not part of any result.
    let leaf = |protocol: &Option<ProtocolView>| protocol.as_ref().map(|protocol| protocol.leaf);
    let protocols: Vec<_> = view.units.iter().map(|unit| [&unit.machine, &unit.hand].map(leaf)).collect();
    let assessed: Vec<_> =
        supplement.assessed.iter().map(|one| (one.status, one.needs_attention, one.accounts.len())).collect();
    let values = [
        serde_json::to_vec(&view.results),
        serde_json::to_vec(&view.decisions),
        serde_json::to_vec(&view.turnout),
        serde_json::to_vec(&(protocols, assessed)),
        serde_json::to_vec(&supplement.parallel),
        serde_json::to_vec(&supplement.contests),
        serde_json::to_vec(&(&supplement.certain, &supplement.territories, &supplement.home_turnout)),
    ];
    digest(&values.into_iter().flatten().flatten().collect::<Vec<u8>>())
}

/// Resolves a URL to its page handler and request.
pub(super) fn resolve(address: &str, own: &str) -> Option<(Page, Request)> {
    let (path, query) = address.split_once('?').unwrap_or((address, ""));
    let parts: Vec<&str> = path.split('/').collect();
    let (pattern, page) = pages().find(|(pattern, _)| {
        let mut names = pattern.split('/');
        parts.iter().all(|part| names.next().is_some_and(|name| name == *part || name.starts_with('{')))
            && names.next().is_none()
    })?;
    let segment =
        |(name, part): (&str, &&str)| Some((name.strip_prefix('{')?.strip_suffix('}')?.to_owned(), (*part).to_owned()));
    let segments = pattern.split('/').zip(&parts).filter_map(segment).collect();
    let lang = Language::from_code(parts.get(1)?)?;
    let pairs = query.split('&').filter_map(|pair| pair.split_once('='));
    let query = pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
    // A feed's links are absolute if the mirror knows its own address.
    let own = if path.ends_with("/feed.xml") && !own.contains("://") { "" } else { own };
    Some((page, Request { lang, segments, query, own: own.to_owned() }))
}

/// Returns the file path for a URL: `/ru/stations?from=60` becomes `ru/stations/from=60/index.html`.
#[must_use]
pub fn file_of(address: &str) -> String {
    let (path, query) = address.split_once('?').unwrap_or((address, ""));
    let (folder, name) = path.trim_start_matches('/').rsplit_once('/').unwrap_or(("", path));
    let query = query.replace(':', "-");
    let parts = if name.contains('.') { [folder, &query, name] } else { [folder, name, &query] };
    let parts: Vec<&str> = parts.into_iter().filter(|part| !part.is_empty()).collect();
    let file = parts.join("/");
    if name.contains('.') { file } else { format!("{file}/index.html") }
}

/// Converts a page's URL on a mirror to the URL of the same page on a node. Returns `None` if the two URLs are
/// identical.
#[must_use]
pub fn at_node(address: &str) -> Option<String> {
    let path = address.strip_suffix("/index.html").unwrap_or(address);
    let (queries, parts): (Vec<&str>, Vec<&str>) =
        path.split('/').filter(|part| !part.is_empty()).partition(|part| part.contains('='));
    let path = format!("/{}", parts.join("/"));
    let found = if queries.is_empty() { path } else { format!("{path}?{}", queries.join("&")) };
    (found != address).then_some(found)
}

fn digest(bytes: &[u8]) -> String {
    blake3::hash(bytes).to_hex()[..24].to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn page_addresses_map_to_static_files_and_back() {
        for (address, file) in [
            ("/ru/", "ru/index.html"),
            ("/ru/results", "ru/results/index.html"),
            ("/ru/results?at=21:00", "ru/results/at=21-00/index.html"),
            ("/ru/stations?constituency=3&from=60", "ru/stations/constituency=3&from=60/index.html"),
            ("/ru/tables/acts.csv?at=96", "ru/tables/at=96/acts.csv"),
            ("/ru/verify.html", "ru/verify.html"),
        ] {
            assert_eq!(file_of(address), file);
            let back = at_node(&format!("/{file}"));
            assert_eq!(back.as_deref().unwrap_or(address).replace("21-00", "21:00"), address.trim_end_matches('/'));
        }
        assert_eq!(at_node("/ru/results/").as_deref(), Some("/ru/results"));
    }
}
