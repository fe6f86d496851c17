//! Renders the site as static files for a mirror.
//!
//! The pages are a node's pages, found by crawling from each language's home page. All differences from a node's pages
//! are implemented in this file:
//!
//! | on a node | in a mirror | reason |
//! |---|---|---|
//! | root-relative links: `/ru/results` | relative links: `../../ru/results` | they work in a subfolder or offline |
//! | a query: `/ru/results?at=21-00` | a folder: `/ru/results/at=21-00` | static servers ignore the query |
//! | a record: `/ru/records/4711` | `/ru/verify#4711` | there are millions; the browser reads and verifies the tile |
//! | most of `/api/…`, and equipment pages | `/ru/api`, which says where to find them | they need a server |
//! | updates are pushed | the page polls every 15 seconds | |
//! | scripts have integrity hashes | no hashes | browsers reject them without a server |
//! | the current time and checkpoint | those of the page's last change | only changed pages are written |
//!
//! A link with more `..` segments than there are folders resolves to the root. The same page therefore works on servers
//! that serve `/ru/results` directly and on those that redirect to `/ru/results/`.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use http::{StatusCode, header};
use serde::{Deserialize, Serialize};

use super::moments::{DAY_MS, clock};
use super::stale_pages::{ChangedStations, RenderedPages, read_document_statuses};
use super::view::{ProtocolView, Supplement};
use super::{Lang, OPENAPI, Page, PublishedState, Request, Scene, ShownState, Site, assets, find, frame, json, pages};

#[doc(hidden)]
pub use crate::compat::files::*;

/// The maximum number of pages in a mirror. It keeps the pages from taking more space than the ledger's own files. A
/// national election has up to 40,000 pages of about 12 KB each.
const FILES_MAX: usize = 60_000;
/// The site sections that a mirror omits because they need a server. Each is named by the first URL path segment after
/// the language.
const SERVER_ONLY_SECTIONS: [&str; 2] = ["records", "equipment"];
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
}

impl MirrorFiles {
    /// Makes the pages link to the site of the election's other round.
    #[doc(hidden)]
    #[must_use]
    pub fn with_other_round(self, other_round: Option<crate::RoundAddress>) -> Self {
        Self { other_round, ..self }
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
        let shown = ShownState::new(site, latest);
        let documents = read_document_statuses(site);
        // `take` leaves this empty after an error, so the next call renders everything.
        let (known, changed) = self.rendered.take().map_or_else(Default::default, |rendered| {
            let changed = ChangedStations::since(&rendered, &shown, &documents, site);
            (rendered.known, changed)
        });
        let mut walk = Crawler { written: self.written.clone(), known: BTreeSet::new(), queue: VecDeque::new() };
        // Queue known pages too, since some are only linked from pages that this run skips.
        for address in &known {
            walk.is_written(address);
        }
        write(site, latest, own, self.other_round.as_ref(), &mut walk, changed.as_ref(), put)?;
        let files = walk.known.len() as u64;
        self.written = walk.written;
        self.rendered = Some(RenderedPages { known: walk.known, shown, documents });
        Ok(files)
    }
}

fn write<E>(
    site: &Arc<Site>,
    latest: &Arc<PublishedState>,
    own: &str,
    other_round: Option<&crate::RoundAddress>,
    walk: &mut Crawler,
    changed: Option<&ChangedStations>,
    mut put: impl FnMut(&str, &[u8]) -> Result<(), E>,
) -> Result<(), E> {
    let mut new = |walk: &mut Crawler, file: String, bytes: &[u8], says: String| -> Result<(), E> {
        if walk.written.get(&file) == Some(&says) {
            return Ok(());
        }
        put(&file, bytes)?;
        walk.written.insert(file, says);
        Ok(())
    };
    let scripts = assets::texts().map(|(name, text)| (format!("site/{name}"), text));
    for (file, text) in scripts.chain([("api/openapi.json".to_owned(), OPENAPI)]) {
        new(walk, file, text.as_bytes(), digest(text.as_bytes()))?;
    }
    for lang in Lang::ALL {
        walk.is_written(&format!("/{}/", lang.code()));
        for hour in hours(site, latest) {
            walk.is_written(&format!("/{}/?at={hour}", lang.code()));
            walk.is_written(&format!("/{}/results?at={hour}", lang.code()));
        }
        // The target of links to endpoints that need a server.
        walk.is_written(&format!("/{}/api", lang.code()));
    }
    let first = walk.rewrite_links(&frame::languages(site), 0);
    new(walk, "index.html".to_owned(), first.as_bytes(), digest(first.as_bytes()))?;
    for lang in Lang::ALL {
        let places = find::places(site, lang);
        new(walk, format!("site/places-{}.json", lang.code()), places.as_bytes(), digest(places.as_bytes()))?;
    }
    let supplement = site.supplement(latest);
    let definition = Arc::clone(site.record_index.now().definition());
    let answers = [
        ("api/v1/territories", json::territories(latest, &supplement, &definition, None)),
        ("api/v1/totals", json::totals(latest, &supplement)),
        // A static server ignores the query, so the file has the whole sample.
        ("api/v1/paper-audit", json::paper_audit(latest, &supplement, 0, usize::MAX)),
    ];
    for (file, mut answer) in answers {
        let text = answer.to_string();
        // Like a page, the file is not rewritten merely because the checkpoint has changed.
        answer.as_object_mut().and_then(|fields| fields.remove("checkpoint"));
        new(walk, file.to_owned(), text.as_bytes(), digest(answer.to_string().as_bytes()))?;
    }
    let figures = figures(latest, &supplement);
    while let Some(address) = walk.queue.pop_front() {
        let Some((page, request)) = resolve(&address, own) else { continue };
        if changed.is_some_and(|changed| changed.is_unchanged(&address, &site.record_index.now())) {
            continue;
        }
        // Every table row names the checkpoint, and large tables are slow to build, so compare their inputs instead.
        let table = address.contains("/tables/").then(|| figures.clone());
        if table.is_some() && table.as_ref() == walk.written.get(&file_of(&address)) {
            continue;
        }
        let scene = Scene::new(site, Arc::clone(latest), request);
        let answer = scene.map_or_else(|refused| *refused, |scene| page(scene.with_other_round(other_round.cloned())));
        if answer.status() != StatusCode::OK {
            continue;
        }
        let is_page = answer.headers().get(header::CONTENT_DISPOSITION).is_none()
            && answer.headers().get(header::CONTENT_TYPE).is_some_and(|kind| kind.as_bytes().starts_with(b"text/html"));
        let file = file_of(&address);
        let body = answer.into_body();
        if !is_page {
            let says = table.unwrap_or_else(|| digest(&body));
            new(walk, file, &body, says)?;
            continue;
        }
        let text = String::from_utf8_lossy(&body);
        let says = digest(strip_timestamps(&text).as_bytes());
        let mut places = vec![file];
        // Also write the page at the path that older mirrors used.
        if let Some(number) = address.split_once("/constituencies/").map(|(_, number)| number)
            && number.bytes().all(|sign| sign.is_ascii_digit())
        {
            places.push(format!("{}.html", address.trim_start_matches('/')));
        }
        for file in places {
            let depth = file.matches('/').count();
            // Process the page even if it is unchanged, in order to follow its links.
            let page = walk.rewrite_links(&text, depth);
            new(walk, file, page.as_bytes(), says.clone())?;
        }
    }
    Ok(())
}

/// Returns the official turnout hours that fell within the last 24 hours, formatted for URLs (such as `21-00`).
fn hours(site: &Site, latest: &PublishedState) -> Vec<String> {
    let now_ms = latest.sequenced_ms;
    let hours = latest.view.turnout.hours.iter().filter(|hour| (hour.at_ms..hour.at_ms + DAY_MS).contains(&now_ms));
    hours.map(|hour| clock(site.supplement(latest).zone, hour.at_ms)).collect()
}

/// Returns a digest of the data that the downloadable tables are built from.
fn figures(latest: &PublishedState, supplement: &Supplement) -> String {
    let view = &latest.view;
    // The table of stations also includes protocols that are not part of any result.
    let leaf = |protocol: &Option<ProtocolView>| protocol.as_ref().map(|protocol| protocol.leaf);
    let protocols: Vec<_> = view.units.iter().map(|unit| [&unit.machine, &unit.hand].map(leaf)).collect();
    let values = [
        serde_json::to_vec(&view.results),
        serde_json::to_vec(&view.decisions),
        serde_json::to_vec(&view.turnout),
        serde_json::to_vec(&protocols),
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
    let (page, segments) = pages().find_map(|(pattern, page)| {
        let names: Vec<&str> = pattern.split('/').collect();
        let mut segments = Vec::new();
        for (name, part) in names.iter().zip(&parts) {
            match name.strip_prefix('{').and_then(|name| name.strip_suffix('}')) {
                Some(name) => segments.push((name.to_owned(), (*part).to_owned())),
                None if name == part => {}
                None => return None,
            }
        }
        (names.len() == parts.len()).then_some((page, segments))
    })?;
    let lang = Lang::parse(parts.get(1)?)?;
    let pairs = query.split('&').filter_map(|pair| pair.split_once('='));
    let query = pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
    // A feed's links are absolute if the mirror knows its own address.
    let own = if path.ends_with("/feed.xml") && !own.contains("://") { "" } else { own };
    Some((page, Request { lang, segments, query, own: own.to_owned() }))
}

/// The state of the crawl that follows the site's links to find the pages for a mirror.
struct Crawler {
    written: FileDigests,
    /// URLs that have been written or are queued.
    known: BTreeSet<String>,
    queue: VecDeque<String>,
}

impl Crawler {
    /// Adds a URL to the mirror if it is new, and returns whether the mirror now includes it. No URL is added once the
    /// mirror has reached its file limit.
    fn is_written(&mut self, address: &str) -> bool {
        if self.known.contains(address) {
            return true;
        }
        if self.known.len() >= FILES_MAX || resolve(address, "").is_none() {
            return false;
        }
        self.known.insert(address.to_owned());
        // Pages for past moments never change, so they are written only once.
        let past = address.split(['?', '&']).any(|pair| pair.starts_with("at="));
        if !(past && self.written.contains_key(&file_of(address))) {
            self.queue.push_back(address.to_owned());
        }
        true
    }

    /// Maps a link on a node's page to a path relative to the mirror's root.
    fn mirror_path(&mut self, link: &str) -> String {
        let lang = link.get(1..3).and_then(Lang::parse).filter(|_| link.get(3..4) == Some("/"));
        let Some(lang) = lang else { return link.trim_start_matches('/').to_owned() };
        let rest = &link[4..];
        let (path, query) = rest.split_once('?').unwrap_or((rest, ""));
        let (first, second) = path.split_once('/').unwrap_or((path, ""));
        if first == "records" {
            return format!("{}/verify#{second}", lang.code());
        }
        let now: Vec<&str> = query.split('&').filter(|pair| !pair.is_empty() && !pair.starts_with("at=")).collect();
        let past = format!("/{}/{rest}", lang.code());
        let now = now.join("&");
        let small = first == "tables" && !second.is_empty() && !second.starts_with("stations");
        let address = match (small || PAST_SECTIONS.contains(&first), now.as_str()) {
            (true, _) => past,
            (false, "") => format!("/{}/{path}", lang.code()),
            (false, query) => format!("/{}/{path}?{query}", lang.code()),
        };
        if SERVER_ONLY_SECTIONS.contains(&first) || !self.is_written(&address) {
            return format!("{}/api", lang.code());
        }
        let file = file_of(&address);
        match file.strip_suffix("index.html") {
            // A language's home page ends with a slash, as it does on a node.
            Some(folder) if path.is_empty() && query.is_empty() => folder.to_owned(),
            Some(folder) => folder.trim_end_matches('/').to_owned(),
            None => file,
        }
    }

    /// Rewrites a page's links so that they work in a mirror. `depth` is the number of folders between the mirror's
    /// root and the page.
    fn rewrite_links(&mut self, page: &str, depth: usize) -> String {
        let up = if depth == 0 { "./".to_owned() } else { "../".repeat(depth) };
        let mut made = String::with_capacity(page.len());
        let mut rest = page;
        let own =
            page.split_once("<html lang=\"").and_then(|(_, code)| Lang::parse(code.get(..2)?)).unwrap_or(Lang::Ky);
        // The HTML macro always writes attributes this way, and it escapes quotes in text.
        while let Some(at) = rest.find("=\"") {
            let (before, value) = rest.split_at(at + 2);
            let end = value.find('"').unwrap_or(value.len());
            let (value, after) = value.split_at(end);
            let name = before[..at].rsplit([' ', '<', '\n']).next().unwrap_or_default();
            match name {
                "href" | "src" | "action" if value.starts_with('/') => {
                    let place = if value.starts_with("/api/") && !STATIC_API_PATHS.contains(&value) {
                        format!("{}/api", own.code())
                    } else {
                        let (link, fragment) = value.split_at(value.find('#').unwrap_or(value.len()));
                        self.mirror_path(&link.replace("&amp;", "&")) + fragment
                    };
                    made.push_str(before);
                    made.push_str(&up);
                    made.push_str(&place.replace('&', "&amp;"));
                }
                "data-events" => made.push_str(before),
                "integrity" => {
                    made.push_str(before[..at].trim_end_matches("integrity").trim_end());
                    rest = after.get(1..).unwrap_or_default();
                    continue;
                }
                _ => {
                    made.push_str(before);
                    made.push_str(value);
                }
            }
            rest = after;
            // Consume the closing quote, so that it is not mistaken for the start of the next attribute.
            if let Some(behind) = rest.strip_prefix('"') {
                made.push('"');
                rest = behind;
            }
        }
        made.push_str(rest);
        made.replacen("</head>", &format!("<script src=\"{up}site/files.js\" defer></script></head>"), 1)
    }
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

/// Removes the update time and the checkpoint details from a rendered page. The "share" text is removed too, because it
/// repeats them.
fn strip_timestamps(page: &str) -> String {
    let mut page = page.to_owned();
    for (start, end) in [
        ("<span id=\"updated\">", "</span>"),
        ("<details class=\"share-text\"", "</details>"),
        ("<section class=\"checkpoint\"", "</section>"),
    ] {
        if let Some(from) = page.find(start)
            && let Some(length) = page[from..].find(end)
        {
            page.replace_range(from..from + length, "");
        }
    }
    page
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

    #[test]
    fn links_are_rewritten_to_files_or_to_the_fallback_page() {
        let mut walk = Crawler { written: FileDigests::new(), known: BTreeSet::new(), queue: VecDeque::new() };
        let page = "<html lang=\"ru\"><head><script src=\"/site/a.js?1\" integrity=\"sha384-x\" defer></script></head>\
                    <body data-events=\"/api/v1/events\"><a href=\"/ru/stations?constituency=3&amp;from=60\" id=\"x\">=&quot;/ru</a>\
                    <a href=\"/ru/records/7\"></a><a href=\"/ru/stations/7?at=9\"></a><a href=\"/ru/results?at=9\"></a>\
                    <a href=\"/api/v1/results\"></a><a href=\"/checkpoint\"></a><a href=\"#main\"></a><a href=\"/ru/\"></a>";
        let made = "<html lang=\"ru\"><head><script src=\"../site/a.js?1\" defer></script>\
                    <script src=\"../site/files.js\" defer></script></head>\
                    <body data-events=\"\"><a href=\"../ru/stations/constituency=3&amp;from=60\" id=\"x\">=&quot;/ru</a>\
                    <a href=\"../ru/verify#7\"></a><a href=\"../ru/stations/7\"></a><a href=\"../ru/results/at=9\"></a>\
                    <a href=\"../ru/api\"></a><a href=\"../checkpoint\"></a><a href=\"#main\"></a><a href=\"../ru/\"></a>";
        assert_eq!(walk.rewrite_links(page, 1), made);
        let found: Vec<&str> = walk.queue.iter().map(String::as_str).collect();
        assert_eq!(found, ["/ru/stations?constituency=3&from=60", "/ru/stations/7", "/ru/results?at=9", "/ru/"]);
        // Once the file limit is reached, links lead to the page that says where to find them.
        let full = (0..FILES_MAX).map(|number| number.to_string()).collect();
        let mut walk = Crawler { written: FileDigests::new(), known: full, queue: VecDeque::new() };
        assert_eq!(walk.mirror_path("/ru/stations/8"), "ru/api");
    }

    #[test]
    fn pages_that_differ_only_in_timestamps_count_as_unchanged() {
        let page = |time: &str| {
            format!(
                "<span id=\"updated\">{time}</span>A<section class=\"checkpoint\" id=\"checkpoint\">{time}</section>B"
            )
        };
        assert_eq!(strip_timestamps(&page("1")), strip_timestamps(&page("22")));
        assert!(strip_timestamps(&page("1")).contains('A') && strip_timestamps(&page("1")).contains('B'));
    }
}
