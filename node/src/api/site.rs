//! Serves the site (the crate `tamga-site`) over HTTP: routes, language negotiation and conditional requests.

use std::sync::Arc;
use tamga_site::accepted_language;
use tamga_words::Language;

use axum::body::Body;
use axum::extract::{FromRequestParts as _, Path, Query, RawPathParams, Request, State};
use axum::response::{IntoResponse, Response};
use axum::routing::{MethodRouter, get};
use http::{HeaderMap, StatusCode, Uri, header};
use tamga_labels::links::encoded;
use tamga_ledger::documents::{DocumentFilter, ListedDocument};
use tamga_ledger::ids::RecordId;
use tamga_ledger::note::Checkpoint;
use tamga_ledger::tree::LeafIndex;
use tamga_ledger::trust::Trust;
use tamga_ledger::verdict::{FlagCode, RefusalKind};
use tamga_site::download::TableFile;
use tamga_site::view::CountersignedView;
use tamga_site::{Ledger, Page, SeenNode};

use super::address::OwnAddress;
use super::page_inputs::PageJob;
use super::problem::Problem;
use super::response_cache::SiteVersion;
use super::station_pages::StationRequest;
use super::tables::{self, TableRequest};
use super::{Site, SiteState, caching, middleware};
use crate::core::Core;
use crate::server::Caller;

pub(super) const ASSETS: &str = "/site/{file}";
pub(super) const TABLES: &str = "/{lang}/tables/{file}";
pub(super) const STATION: &str = "/{lang}/stations/{number}";
const CHARTS: &str = "/{lang}/chart/{file}";
const CHANGES: &str = "/{lang}/changes";
/// Stands for the site's address if that is unknown.
const UNKNOWN_ADDRESS: &str = "http://HOST";

/// Returns every route of the site with its handler.
pub(crate) fn routes() -> Vec<(&'static str, MethodRouter<Arc<Site>>)> {
    let pages = tamga_site::pages().map(|(path, page)| {
        (
            path,
            get(move |State(site): SiteState, request: Request| async move { show(site, path, page, request).await }),
        )
    });
    let others = [("/", get(choose)), ("/{lang}", get(home)), ("/p/{code}", get(short)), (ASSETS, get(asset))];
    others.into_iter().chain(pages).collect()
}

/// Explains the reason for a record's rejection in the caller's language, which defaults to English.
pub(crate) fn refusal_text(headers: &HeaderMap, refusal: RefusalKind) -> &'static str {
    preferred_language(headers).say(refusal.text())
}

/// Returns a sentence in the caller's language that names the invalid field in a record's body.
pub(crate) fn field_hint(headers: &HeaderMap, field: &str) -> String {
    tamga_site::field_hint(preferred_language(headers), field)
}

/// Returns the explanation of a flag in the caller's language, which defaults to English.
pub(crate) fn flag_text(headers: &HeaderMap, code: FlagCode) -> &'static str {
    preferred_language(headers).say(code.text())
}

fn preferred_language(headers: &HeaderMap) -> Language {
    if headers.contains_key(header::ACCEPT_LANGUAGE) { accepted_language(headers) } else { Language::En }
}

/// `GET /`: redirects to the home page in the caller's language.
async fn choose(headers: HeaderMap) -> Response {
    in_own_language(&headers, "")
}

/// Serves `GET /p/{code}`, the URL in a paper protocol's QR code. Redirects to the protocol's page in the caller's
/// language.
async fn short(Path(code): Path<String>, headers: HeaderMap) -> Response {
    in_own_language(&headers, &format!("p/{}", encoded(&code)))
}

/// Redirects to the page at path `rest`, in the caller's language.
fn in_own_language(headers: &HeaderMap, rest: &str) -> Response {
    let place = format!("/{}/{rest}", accepted_language(headers).code());
    let fields = [
        (header::LOCATION, place),
        (header::VARY, "accept-language".to_owned()),
        (header::CACHE_CONTROL, "no-cache".to_owned()),
    ];
    (StatusCode::FOUND, fields).into_response()
}

/// `GET /ru`: redirects to `/ru/`.
async fn home(State(site): SiteState, Path(lang): Path<String>, headers: HeaderMap) -> Response {
    match Language::from_code(&lang) {
        Some(lang) => {
            (StatusCode::PERMANENT_REDIRECT, [(header::LOCATION, format!("/{}/", lang.code()))]).into_response()
        }
        None => not_found(&site, &headers, &format!("/{lang}")),
    }
}

/// `GET /site/{file}`: stylesheet, scripts, icon.
async fn asset(Path(file): Path<String>, uri: Uri, headers: HeaderMap) -> Response {
    match tamga_site::asset(&file, uri.query()) {
        Some(found) => to_http_response(&headers, found),
        None => Problem::no_such_route(&format!("/site/{file}")).into_response(),
    }
}

/// Responds to an unknown path, with a page for a browser or a problem document for a program.
pub(crate) fn not_found(site: &Arc<Site>, headers: &HeaderMap, path: &str) -> Response {
    let wants = headers.get(header::ACCEPT).and_then(|value| value.to_str().ok()).unwrap_or_default();
    if !wants.contains("text/html") {
        return Problem::no_such_route(path).into_response();
    }
    // Someone may have shared a mirror's path, so redirect to the node's equivalent.
    if let Some(place) =
        tamga_site::files::at_node(path).filter(|_| Language::from_code(path.get(1..3).unwrap_or_default()).is_some())
    {
        return (StatusCode::PERMANENT_REDIRECT, [(header::LOCATION, place)]).into_response();
    }
    let first = path.split('/').nth(1).unwrap_or_default().to_ascii_lowercase();
    let lang = Language::from_code(&first).unwrap_or_else(|| accepted_language(headers));
    to_http_response(headers, tamga_site::lost(&site.pages, lang))
}

/// Renders a page, and tells the response cache what it depends on.
async fn show(site: Arc<Site>, route: &str, page: Page, request: Request) -> Response {
    let station = parse_station_request(&site, &request);
    let (mut parts, _) = request.into_parts();
    let segments = match RawPathParams::from_request_parts(&mut parts, &site).await {
        Ok(found) => found.iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect::<Vec<_>>(),
        Err(refused) => return refused.into_response(),
    };
    let lang = segments.iter().find(|(name, _)| name == "lang").and_then(|(_, value)| Language::from_code(value));
    let address = OwnAddress::new(&site, &parts.headers, &parts.uri, &parts.extensions);
    let caller = parts.extensions.get::<Caller>().copied();
    let headers = parts.headers;
    let Some(lang) = lang else { return not_found(&site, &headers, parts.uri.path()) };
    if site.serves().is_err() {
        return to_http_response(&headers, tamga_site::damaged(&site.pages, lang));
    }
    let Ok(published) = site.latest_published() else {
        return to_http_response(&headers, tamga_site::nothing_yet(&site.pages, lang));
    };
    let query = Query::try_from_uri(&parts.uri).map_or_else(|_| Vec::new(), |Query(all)| all);
    // Tables and charts do not show the site's address, so they can be shared even if none is configured.
    let shows_address = ![TABLES, CHARTS].contains(&route);
    let own = address.url.clone().filter(|_| shows_address).unwrap_or_else(|| UNKNOWN_ADDRESS.to_owned());
    let request = tamga_site::Request { lang, segments, query, own };
    let file = request.segments.iter().find(|(name, _)| route == TABLES && name == "file");
    if let Some(file) = file.and_then(|(_, file)| TableFile::parse(&site.pages, lang, file)) {
        return tables::respond(&site, &headers, TableRequest { file, caller, page, request }).await.into_response();
    }
    if let Err(busy) = load_moments(&site, route, &request, caller).await {
        return busy.into_response();
    }
    let job = PageJob { page, published, request, station };
    let at_once = is_light(&job).then(|| job.clone().render_from_memory(&site)).flatten();
    let (rendered, mut inputs) = match at_once {
        Some(rendered) => rendered,
        None => {
            let shared = Arc::clone(&site);
            site.read(move |_| job.render(&shared)).await
        }
    };
    let mut response = to_http_response(&headers, rendered);
    if inputs.is_joined {
        return response;
    }
    if shows_address {
        response = address.restrict_caching(response);
        inputs.address = Some(address);
    }
    response.extensions_mut().insert(inputs);
    response
}

/// Returns whether to try rendering a page without a blocking thread.
///
/// Switching threads would add much to the little that a station's page costs. Observers' statements are read from the
/// disk, so a station that has any goes straight to a thread.
fn is_light(job: &PageJob) -> bool {
    job.station.as_ref().map(|request| request.station).is_some_and(|station| {
        job.published.view.units_of(station).iter().all(|unit| unit.countersigned == CountersignedView::default())
    })
}

/// Returns `None` unless the request has the canonical URL of a station's current page.
pub(super) fn parse_station_request<B>(site: &Site, request: &http::Request<B>) -> Option<StationRequest> {
    let uri = request.uri();
    let (lang, rest) = uri.path().strip_prefix('/')?.split_once('/')?;
    let station = rest.strip_prefix("stations/")?.parse().ok();
    Some(StationRequest {
        station: station.filter(|_| uri.query().is_none() && caching::is_canonical(STATION, uri))?,
        lang: Language::from_code(lang)?,
        is_gzip: middleware::accepts_gzip(request.headers()),
        address: OwnAddress::new(site, request.headers(), uri, request.extensions()),
    })
}

/// Builds a station's page from its kept parts, for `fast_path`. Returns `None` if the request is for anything else,
/// or if a part would have to be rendered. Does not wait for the disk or the judging state.
pub(super) fn station_from_memory<B>(site: &Site, request: &http::Request<B>) -> Option<tamga_site::Response> {
    let station = parse_station_request(site, request)?;
    let (frame, content) = site.station_pages.find(&SiteVersion::current(site)?, &station)?;
    content.inputs.are_current(site, request).then(|| frame.fill(&content))?
}

/// Preloads the moments (snapshots of past views) that a page needs. Otherwise they would be loaded during rendering,
/// which would tie up one of the threads that serve readers.
async fn load_moments(
    site: &Site,
    route: &str,
    request: &tamga_site::Request,
    caller: Option<Caller>,
) -> Result<(), Problem> {
    let at = request.parameter("at").and_then(|at| site.moments.find(at));
    let since = match request.parameter("since") {
        _ if route != CHANGES => None,
        Some(since) => site.moments.find(since),
        None => site.moments.usual(),
    };
    for size in [at, since].into_iter().flatten() {
        site.moment(size, caller).await?;
    }
    Ok(())
}

/// Converts a page from the site to an HTTP response. Responds with 304 Not Modified if the client already has this
/// version.
fn to_http_response(headers: &HeaderMap, answer: tamga_site::Response) -> Response {
    middleware::unless_known(headers, answer.map(Body::from))
}

impl Ledger for Core {
    fn trust(&self) -> &Trust {
        Self::trust(self)
    }

    fn trust_now(&self) -> Arc<Trust> {
        Self::trust_now(self)
    }

    fn entry(&self, leaf: LeafIndex) -> Option<Vec<u8>> {
        self.store().entry(leaf).ok()
    }

    fn lookup(&self, id: &RecordId) -> Option<LeafIndex> {
        Self::lookup(self, id)
    }

    fn has(&self, checkpoint: &Checkpoint) -> bool {
        self.store().roots_at(checkpoint.size).is_ok_and(|roots| roots == checkpoint.roots)
    }

    fn history(&self) -> Vec<u8> {
        Self::history(self).map_or_else(|_| Vec::new(), |history| history.as_ref().clone())
    }

    fn nodes(&self) -> Vec<SeenNode> {
        let status = self.status();
        let seen = |node: crate::core::NodeLine| {
            let own = node.id == status.node;
            let size = if own { Some(status.applied_size) } else { node.applied_size };
            SeenNode { id: node.id, organisation: node.organisation, own, size, heard_ms: node.heard_ms }
        };
        status.nodes.into_iter().map(seen).collect()
    }

    fn documents(&self, filter: DocumentFilter) -> Vec<ListedDocument> {
        Self::documents(self).list(|state| state.select_documents(filter).into_iter().copied().collect())
    }

    fn warning(&self) -> Option<tamga_site::NodeWarning> {
        Self::warning(self)
    }

    fn is_roll_due(&self) -> bool {
        self.published().borrow().as_ref().is_some_and(|latest| latest.view.is_roll_due(self.now_ms()))
    }
}
