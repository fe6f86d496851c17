//! Keeps the content of stations' pages across checkpoints.
//!
//! Readers ask for their own station, so the requests are spread over thousands of pages. The response cache holds
//! few of them, and drops them at every checkpoint, although most stations have not changed. This cache keeps each
//! page's content until its station changes. The layout and the checkpoint are added for each request, so the page is
//! the same as a newly rendered one.

use std::sync::Arc;

use lz4_flex::block::{compress_prepend_size, decompress_size_prepended};
use parking_lot::Mutex;
use tamga_site::{Lang, ShownState, StationContent};

use super::page_inputs::PageInputs;
use super::sized_cache::SizedCache;

/// The memory limit. It allows 7 KiB for each of a country's stations in each language.
const BYTES_MAX: usize = 56 << 20;
/// The estimated memory for a page's place in the cache.
const ENTRY_BYTES: usize = 384;

/// A station's number and a language code.
type Key = (u32, &'static str);
type Pages = SizedCache<Key, Arc<KeptContent>>;

/// The content of one page. It is compressed with LZ4, which takes far less time to undo than gzip.
#[derive(Debug)]
pub(super) struct KeptContent {
    sections: Box<[u8]>,
    records: Box<[u8]>,
    about: String,
    /// The documents that the content lists.
    pub(super) inputs: PageInputs,
}

impl KeptContent {
    pub(super) fn new(content: &StationContent, inputs: PageInputs) -> Self {
        // The compressor's buffer has room for the worst case, and shrinking it in place would fragment the heap.
        let compress = |html: &[u8]| Box::from(&compress_prepend_size(html)[..]);
        let about = content.about.clone();
        Self { sections: compress(&content.sections), records: compress(&content.records), about, inputs }
    }

    pub(super) fn decompress(&self) -> Option<StationContent> {
        Some(StationContent {
            sections: decompress_size_prepended(&self.sections).ok()?,
            records: decompress_size_prepended(&self.records).ok()?,
            about: self.about.clone(),
        })
    }

    fn bytes(&self) -> usize {
        ENTRY_BYTES + self.sections.len() + self.records.len() + self.about.len() + self.inputs.bytes()
    }
}

/// The content of stations' pages at the newest state that a request has seen.
#[derive(Debug, Default)]
pub(super) struct StationPages(Mutex<Option<(ShownState, Pages)>>);

impl StationPages {
    /// Returns a page's content at the state `now`. If that state is new, the changed stations are dropped first.
    pub(super) fn get(
        &self,
        site: &tamga_site::Site,
        now: &ShownState,
        station: u32,
        lang: Lang,
    ) -> Option<Arc<KeptContent>> {
        let mut kept = self.0.lock();
        let (shown, pages) = kept.get_or_insert_with(|| (now.clone(), SizedCache::new(BYTES_MAX)));
        if !now.is_same(shown) {
            if now.is_behind(shown) {
                return None;
            }
            match now.changed_stations(shown, site) {
                Some(changed) => {
                    let keys = changed.into_iter().flat_map(|station| Lang::ALL.map(|lang| (station, lang.code())));
                    keys.for_each(|key| pages.remove(&key));
                }
                None => *pages = SizedCache::new(BYTES_MAX),
            }
            shown.clone_from(now);
        }
        pages.get(&(station, lang.code())).cloned()
    }

    /// Keeps content that was rendered from the state `rendered`, unless the cache has moved on meanwhile.
    pub(super) fn insert(&self, rendered: &ShownState, station: u32, lang: Lang, content: KeptContent) {
        let bytes = content.bytes();
        if let Some((_, pages)) = self.0.lock().as_mut().filter(|(shown, _)| shown.is_same(rendered)) {
            pages.insert((station, lang.code()), Arc::new(content), bytes);
        }
    }
}
