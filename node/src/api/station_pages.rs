//! Keeps stations' pages across checkpoints.
//!
//! Readers ask for their own station, so the requests are spread over thousands of pages. The response cache would hold
//! few of them, and drop them at every checkpoint, although most stations have not changed. This cache keeps each
//! page's content until its station changes, and one frame with the layout and the checkpoint. The two are joined for
//! each request, with the current numbers of voters, so the page is the same as a newly rendered one.

use std::sync::Arc;
use tamga_words::Language;

use http::{HeaderMap, HeaderValue, header};
use parking_lot::Mutex;
use tamga_site::{GappedHtml, PublishedState, Response, ShownState, StationFrame, VoterCount, tag_of};

use super::address::OwnAddress;
use super::fragments::{BodyBuilder, Compressors, Fragment};
use super::middleware;
use super::page_inputs::PageInputs;
use super::response_cache::SiteVersion;
use super::sized_cache::SizedCache;

/// The memory limit for contents. It allows 7 KiB for each of a country's stations in each language.
const CONTENTS_BYTES_MAX: usize = 56 << 20;
/// The memory limit for frames. Unless the site's address is configured, readers can ask for any number of them.
const FRAMES_BYTES_MAX: usize = 1 << 20;
/// The estimated memory for a content's place in the cache.
const ENTRY_BYTES: usize = 512;
/// The estimated memory for a frame's headers and its place in the cache.
const FRAME_ENTRY_BYTES: usize = 4 << 10;
/// The room in a body for the numbers of voters, and for the short slots that a frame repeats.
const SPARE_BYTES: usize = 4 << 10;

/// A language code, and whether the page is compressed with gzip.
type Variant = (&'static str, bool);

/// The parts of a request that select a station's current page.
#[derive(Debug, Clone)]
pub(super) struct StationRequest {
    pub(super) station: u32,
    pub(super) lang: Language,
    pub(super) is_gzip: bool,
    pub(super) address: OwnAddress,
}

impl StationRequest {
    const fn content_key(&self) -> (u32, Variant) {
        (self.station, (self.lang.code(), self.is_gzip))
    }

    fn frame_key(&self) -> (Option<String>, Variant) {
        (self.address.url.clone(), (self.lang.code(), self.is_gzip))
    }
}

/// One station's part of its page.
#[derive(Debug)]
pub(super) struct KeptContent {
    slots: Vec<Vec<(Fragment, Option<VoterCount>)>>,
    digest: blake3::Hash,
    /// The documents that the content lists.
    pub(super) inputs: PageInputs,
}

impl KeptContent {
    pub(super) fn new(slots: &[GappedHtml], gzip: Option<&Compressors>, inputs: PageInputs) -> Option<Self> {
        let mut hasher = blake3::Hasher::new();
        for (html, _) in slots.iter().flatten() {
            hasher.update(blake3::hash(html.as_bytes()).as_bytes());
        }
        let prepare = |(html, count): &(String, _)| Some((Fragment::new(html, gzip)?.shrink(), *count));
        let slots = slots.iter().map(|slot| slot.iter().map(prepare).collect()).collect::<Option<_>>()?;
        Some(Self { slots, digest: hasher.finalize(), inputs })
    }

    fn fragments(&self) -> impl Iterator<Item = &Fragment> {
        self.slots.iter().flatten().map(|(fragment, _)| fragment)
    }
}

/// The part of the page that all stations share.
#[derive(Debug)]
pub(super) struct KeptFrame {
    headers: HeaderMap,
    pieces: Vec<(Fragment, Option<usize>)>,
    is_gzip: bool,
    lang: Language,
    /// The state that the frame shows, which also supplies the numbers of voters. The frame's ETag thus covers them.
    published: Arc<PublishedState>,
}

impl KeptFrame {
    pub(super) fn new(
        frame: StationFrame,
        request: &StationRequest,
        gzip: Option<&Compressors>,
        published: Arc<PublishedState>,
    ) -> Option<Self> {
        let is_gzip = gzip.is_some();
        let mut head = http::Response::new(());
        *head.headers_mut() = frame.headers;
        let mut headers = request.address.restrict_caching(head).into_parts().0.headers;
        middleware::vary_by_encoding(&mut headers);
        if is_gzip {
            headers.insert(header::CONTENT_ENCODING, HeaderValue::from_static("gzip"));
        }
        let pieces = frame.pieces.iter().map(|(html, slot)| Some((Fragment::new(html, gzip)?, *slot)));
        Some(Self { headers, pieces: pieces.collect::<Option<_>>()?, is_gzip, lang: request.lang, published })
    }

    /// Builds the response for one station.
    pub(super) fn fill(&self, content: &KeptContent) -> Option<Response> {
        let fragments = self.pieces.iter().map(|(piece, _)| piece).chain(content.fragments());
        let mut body = BodyBuilder::new(self.is_gzip, fragments.map(Fragment::sent_bytes).sum::<usize>() + SPARE_BYTES);
        for (piece, slot) in &self.pieces {
            body.push(piece)?;
            for (fragment, count) in slot.and_then(|at| content.slots.get(at)).into_iter().flatten() {
                body.push(fragment)?;
                if let Some(count) = count {
                    body.push_text(&count.render(&self.published.view, self.lang));
                }
            }
        }
        let mut response = Response::new(body.finish());
        response.headers_mut().clone_from(&self.headers);
        let tag = response.headers_mut().get_mut(header::ETAG)?;
        *tag = tag_of(&[tag.as_bytes(), content.digest.as_bytes()].concat()).try_into().ok()?;
        Some(response)
    }
}

#[derive(Debug)]
struct Parts {
    shown: ShownState,
    contents: SizedCache<(u32, Variant), Arc<KeptContent>>,
    /// Only holds frames that were rendered from `shown`. If a frame's version is current, so are all the contents.
    frames: SizedCache<(Option<String>, Variant), (SiteVersion, Arc<KeptFrame>)>,
}

impl Parts {
    fn new(shown: &ShownState) -> Self {
        let contents = SizedCache::new(CONTENTS_BYTES_MAX);
        Self { shown: shown.clone(), contents, frames: SizedCache::new(FRAMES_BYTES_MAX) }
    }

    /// Drops everything that differs at the state `now`.
    fn advance(&mut self, site: &tamga_site::Site, now: &ShownState) {
        let before = std::mem::replace(self, Self::new(now));
        let Some(changed) = now.changed_contents(&before.shown, site) else { return };
        self.contents = before.contents;
        let variants = Language::ALL.map(|lang| [(lang.code(), false), (lang.code(), true)]);
        for station in changed {
            variants.as_flattened().iter().for_each(|variant| self.contents.remove(&(station, *variant)));
        }
    }

    fn frame(&mut self, version: &SiteVersion, request: &StationRequest) -> Option<Arc<KeptFrame>> {
        self.frames.get(&request.frame_key()).filter(|(kept, _)| kept == version).map(|(_, frame)| Arc::clone(frame))
    }
}

/// The parts of stations' pages at the newest state that a request has seen.
#[derive(Debug, Default)]
pub(super) struct StationPages(Mutex<Option<Parts>>);

impl StationPages {
    /// Returns both parts of a page, if they are kept for this version of the site.
    pub(super) fn find(
        &self,
        version: &SiteVersion,
        request: &StationRequest,
    ) -> Option<(Arc<KeptFrame>, Arc<KeptContent>)> {
        let mut parts = self.0.lock();
        let parts = parts.as_mut()?;
        Some((parts.frame(version, request)?, Arc::clone(parts.contents.get(&request.content_key())?)))
    }

    pub(super) fn frame(&self, version: &SiteVersion, request: &StationRequest) -> Option<Arc<KeptFrame>> {
        self.0.lock().as_mut()?.frame(version, request)
    }

    /// Returns a page's content at the state `now`. If that state is new, the changed stations are dropped first.
    pub(super) fn content(
        &self,
        site: &tamga_site::Site,
        now: &ShownState,
        request: &StationRequest,
    ) -> Option<Arc<KeptContent>> {
        let mut parts = self.0.lock();
        let parts = parts.get_or_insert_with(|| Parts::new(now));
        if !now.is_same(&parts.shown) {
            if now.is_behind(&parts.shown) {
                return None;
            }
            parts.advance(site, now);
        }
        parts.contents.get(&request.content_key()).cloned()
    }

    /// Keeps content that was rendered from the state `rendered`, unless the cache has moved on meanwhile.
    pub(super) fn insert_content(&self, rendered: &ShownState, request: &StationRequest, content: Arc<KeptContent>) {
        let bytes = ENTRY_BYTES + content.fragments().map(Fragment::bytes).sum::<usize>() + content.inputs.bytes();
        if let Some(parts) = self.0.lock().as_mut().filter(|parts| parts.shown.is_same(rendered)) {
            parts.contents.insert(request.content_key(), content, bytes);
        }
    }

    /// Keeps a frame likewise. `version` must have been current from before `rendered` was read until now.
    pub(super) fn insert_frame(
        &self,
        rendered: &ShownState,
        version: SiteVersion,
        request: &StationRequest,
        frame: Arc<KeptFrame>,
    ) {
        let bytes = FRAME_ENTRY_BYTES + frame.pieces.iter().map(|(piece, _)| piece.bytes()).sum::<usize>();
        if let Some(parts) = self.0.lock().as_mut().filter(|parts| parts.shown.is_same(rendered)) {
            parts.frames.insert(request.frame_key(), (version, frame), bytes);
        }
    }
}
