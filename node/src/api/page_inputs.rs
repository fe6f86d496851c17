//! Renders a page while recording what it reads from the node.
//!
//! Pages reach the node only through the [`Ledger`] trait, so the record is complete whatever a page shows. It tells
//! the response cache whether the page may be kept, and what to check before serving it again.

use std::sync::Arc;

use parking_lot::Mutex;
use tamga_ledger::documents::{DocumentFilter, ListedDocument};
use tamga_ledger::ids::RecordId;
use tamga_ledger::note::Checkpoint;
use tamga_ledger::tree::LeafIndex;
use tamga_ledger::trust::Trust;
use tamga_site::{Ledger, Page, Request, Response, Scene, SeenNode, ShownState, StationContent, StationFrame};

use super::Site;
use super::address::OwnAddress;
use super::response_cache::SiteVersion;
use super::station_pages::{KeptContent, KeptFrame, StationRequest};
use crate::core::{Core, PublishedState};

/// The inputs of one page that can change while the published checkpoint stays the same.
#[derive(Debug, Clone, Default)]
pub(super) struct PageInputs {
    /// The site's address, if the page may show it.
    pub(super) address: Option<OwnAddress>,
    /// Each listing of documents that the page asked for, with its result. A file can arrive or be taken down at any
    /// time.
    documents: Vec<(DocumentFilter, Vec<ListedDocument>)>,
    /// Whether the page read something that cannot be checked again cheaply, such as the other nodes' status.
    pub(super) is_volatile: bool,
    /// Whether a read was skipped because it might have blocked. The page is then incomplete and must be discarded.
    is_incomplete: bool,
    /// Whether the page comes from `station_pages`, which has already encoded it and set its caching headers.
    pub(super) is_joined: bool,
}

impl PageInputs {
    /// Returns whether the page would read the same for this request. Returns false if finding out would block.
    pub(super) fn are_current<B>(&self, site: &Site, request: &http::Request<B>) -> bool {
        let is_same_address = |address: &OwnAddress| {
            *address == OwnAddress::new(site, request.headers(), request.uri(), request.extensions())
        };
        let documents = Core::documents(&site.core);
        self.address.as_ref().is_none_or(is_same_address)
            && self.documents.iter().all(|(filter, listed)| documents.try_list(*filter).as_ref() == Some(listed))
    }

    /// Returns the memory that the listings of documents take.
    pub(super) fn bytes(&self) -> usize {
        let documents = self.documents.iter().flat_map(|(_, listed)| listed);
        documents.map(|document| size_of_val(document) + size_of_val(&document.pages[..])).sum()
    }
}

/// A request for a page, with the state to render it from.
#[derive(Debug, Clone)]
pub(super) struct PageJob {
    pub(super) page: Page,
    pub(super) published: Arc<PublishedState>,
    pub(super) request: Request,
    /// Set for a station's current page, whose content may be kept across checkpoints.
    pub(super) station: Option<StationRequest>,
}

impl PageJob {
    /// Renders the page. May block.
    pub(super) fn render(self, site: &Site) -> (Response, PageInputs) {
        self.render_with(site, true)
    }

    /// Renders the page, unless it has to read the disk or wait for the judging state. The request must not name a
    /// moment, which could have to be loaded.
    pub(super) fn render_from_memory(self, site: &Site) -> Option<(Response, PageInputs)> {
        Some(self.render_with(site, false)).filter(|(_, inputs)| !inputs.is_incomplete)
    }

    fn render_with(self, site: &Site, may_block: bool) -> (Response, PageInputs) {
        let station = self.station.map(|request| {
            let version = SiteVersion::current(site).filter(|version| version.shows(&self.published));
            let shown = ShownState::new(&site.pages, &self.published);
            StationJob { request, version, shown, published: Arc::clone(&self.published) }
        });
        let ledger = Arc::new(RecordingLedger { core: Arc::clone(&site.core), may_block, inputs: Mutex::default() });
        let sources = Arc::new(tamga_site::Site {
            core: Arc::clone(&ledger) as Arc<dyn Ledger>,
            record_index: Arc::clone(&site.record_index),
            moments: Arc::clone(&site.moments),
            is_mirror: false,
        });
        let render = |scene: Scene| {
            let scene = scene.with_other_round(site.address.as_ref().and_then(|address| address.other_round.clone()));
            let joined = station.and_then(|station| station.render(site, &ledger, &scene));
            ledger.inputs.lock().is_joined = joined.is_some();
            joined.unwrap_or_else(|| (self.page)(scene))
        };
        let response = Scene::new(&sources, self.published, self.request).map_or_else(|refusal| *refusal, render);
        let inputs = std::mem::take(&mut *ledger.inputs.lock());
        (response, inputs)
    }
}

/// A request for a station's current page, with the state of the site before its scene was gathered.
struct StationJob {
    request: StationRequest,
    /// `None` if a newer checkpoint has been published since the request arrived.
    version: Option<SiteVersion>,
    shown: ShownState,
    published: Arc<PublishedState>,
}

impl StationJob {
    /// Renders and keeps whichever parts of the page are missing. Returns `None` if the page has no such parts.
    fn render(self, site: &Site, ledger: &RecordingLedger, scene: &Scene) -> Option<Response> {
        let content = self.render_content(site, ledger, scene)?;
        // If the version has changed meanwhile, a frame may belong to another state than the content.
        let is_current = |version: &SiteVersion| SiteVersion::current(site).as_ref() == Some(version);
        let version = self.version.filter(is_current);
        if let Some(kept) = version.as_ref().and_then(|version| site.station_pages.frame(version, &self.request)) {
            return kept.fill(&content);
        }
        let gzip = self.request.is_gzip.then_some(&site.compressors);
        let frame = Arc::new(KeptFrame::new(StationFrame::render(scene), &self.request, gzip, self.published)?);
        if let Some(version) = version.filter(|version| is_current(version) && ledger.may_keep()) {
            site.station_pages.insert_frame(&self.shown, version, &self.request, Arc::clone(&frame));
        }
        frame.fill(&content)
    }

    fn render_content(&self, site: &Site, ledger: &RecordingLedger, scene: &Scene) -> Option<Arc<KeptContent>> {
        let kept = site.station_pages.content(&site.pages, &self.shown, &self.request);
        if let Some(kept) = kept.filter(|kept| ledger.has_same_documents(&kept.inputs)) {
            return Some(kept);
        }
        let slots = StationContent::render(scene)?.into_slots();
        let gzip = self.request.is_gzip.then_some(&site.compressors);
        let content = Arc::new(KeptContent::new(&slots, gzip, ledger.inputs.lock().clone())?);
        if ledger.may_keep() {
            site.station_pages.insert_content(&self.shown, &self.request, Arc::clone(&content));
        }
        Some(content)
    }
}

/// The node's ledger as one page sees it.
#[derive(Debug)]
struct RecordingLedger {
    core: Arc<Core>,
    may_block: bool,
    inputs: Mutex<PageInputs>,
}

impl RecordingLedger {
    /// Returns whether the documents that kept content lists are unchanged. Call this before rendering anything.
    fn has_same_documents(&self, kept: &PageInputs) -> bool {
        let is_current = kept.documents.iter().all(|(filter, listed)| self.documents(*filter) == *listed);
        self.inputs.lock().documents.clear();
        is_current
    }

    /// Returns whether everything that was read so far can be checked again.
    fn may_keep(&self) -> bool {
        let inputs = self.inputs.lock();
        !inputs.is_volatile && !inputs.is_incomplete
    }

    /// Runs a read that may block. If that is not allowed, marks the page as incomplete and returns an empty result.
    fn read<T: Default>(&self, read: impl FnOnce(&dyn Ledger) -> T) -> T {
        if self.may_block {
            return read(&*self.core);
        }
        self.inputs.lock().is_incomplete = true;
        T::default()
    }

    /// Like [`read`](Self::read), for a result that can change at any time.
    fn read_volatile<T: Default>(&self, read: impl FnOnce(&dyn Ledger) -> T) -> T {
        self.inputs.lock().is_volatile = true;
        self.read(read)
    }
}

// The cache checks the trust policy, the roll's deadline and the warning for every response, so they are not recorded.
impl Ledger for RecordingLedger {
    fn trust(&self) -> &Trust {
        self.core.trust()
    }

    fn trust_now(&self) -> Arc<Trust> {
        self.core.trust_now()
    }

    fn is_roll_due(&self) -> bool {
        Ledger::is_roll_due(&*self.core)
    }

    fn warning(&self) -> Option<tamga_site::NodeWarning> {
        self.core.warning()
    }

    fn entry(&self, leaf: LeafIndex) -> Option<Vec<u8>> {
        let entry = self.read(|ledger| ledger.entry(leaf));
        // An entry never changes, but a failed read may succeed next time.
        self.inputs.lock().is_volatile |= entry.is_none();
        entry
    }

    fn has(&self, checkpoint: &Checkpoint) -> bool {
        self.read(|ledger| ledger.has(checkpoint))
    }

    fn lookup(&self, id: &RecordId) -> Option<LeafIndex> {
        self.read_volatile(|ledger| ledger.lookup(id))
    }

    fn history(&self) -> Vec<u8> {
        self.read_volatile(|ledger| ledger.history())
    }

    fn nodes(&self) -> Vec<SeenNode> {
        self.read_volatile(|ledger| ledger.nodes())
    }

    fn documents(&self, filter: DocumentFilter) -> Vec<ListedDocument> {
        let at_once = Core::documents(&self.core).try_list(filter);
        let listed = at_once.unwrap_or_else(|| self.read(|ledger| ledger.documents(filter)));
        self.inputs.lock().documents.push((filter, listed.clone()));
        listed
    }
}
