//! Renders a mirror's pages on all cores.

use std::num::NonZeroUsize;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, mpsc};
use std::thread;

use http::{StatusCode, header};

use super::crawler::Crawler;
use super::{digest, file_of, resolve};
use crate::by_station::StationTables;
use crate::{PublishedState, RoundAddress, Scene, Site};

/// One thread writes all files, and cannot keep up with more renderers than this.
const THREADS_MAX: usize = 4;
/// A thread hands over its files once they have this size, because waking the writer costs as much as a small page.
const HANDOVER_BYTES: usize = 512 << 10;

/// A file of the mirror.
pub(super) struct RenderedFile {
    pub(super) path: String,
    pub(super) bytes: Vec<u8>,
    /// The file is only written if this has changed.
    pub(super) digest: String,
}

impl RenderedFile {
    pub(super) fn new(path: impl Into<String>, bytes: impl Into<Vec<u8>>) -> Self {
        let bytes = bytes.into();
        Self { path: path.into(), digest: digest(&bytes), bytes }
    }
}

/// The inputs of all pages of one update.
pub(super) struct Renderer<'a> {
    pub(super) site: &'a Arc<Site>,
    pub(super) latest: &'a Arc<PublishedState>,
    pub(super) own: &'a str,
    pub(super) other_round: Option<RoundAddress>,
    /// The digest of the tables' inputs. It stands in for theirs, because every row names the checkpoint.
    pub(super) figures: &'a str,
    pub(super) crawler: &'a Crawler,
    pub(super) station_tables: Arc<StationTables>,
}

impl Renderer<'_> {
    /// Renders these pages, and passes their files to `store` on the calling thread until that fails.
    pub(super) fn render_all<E>(
        &self,
        addresses: &[String],
        store: impl FnMut(RenderedFile) -> Result<(), E>,
    ) -> Result<(), E> {
        let next = AtomicUsize::new(0);
        let render_some = || {
            let mut files: Vec<RenderedFile> = Vec::new();
            while files.iter().map(|file| file.bytes.len()).sum::<usize>() < HANDOVER_BYTES
                && let Some(address) = addresses.get(next.fetch_add(1, Ordering::Relaxed))
            {
                files.extend(self.render(address));
            }
            (!files.is_empty()).then_some(files)
        };
        let threads = thread::available_parallelism().map_or(1, NonZeroUsize::get).min(THREADS_MAX);
        thread::scope(|scope| {
            let (sender, receiver) = mpsc::sync_channel(1);
            for sender in vec![sender; threads] {
                scope.spawn(move || std::iter::from_fn(render_some).all(|files| sender.send(files).is_ok()));
            }
            receiver.into_iter().flatten().try_for_each(store)
        })
    }

    /// Returns the file of one address, or `None` if the site has no such page.
    fn render(&self, address: &str) -> Option<RenderedFile> {
        let (page, request) = resolve(address, self.own)?;
        let mut scene = Scene::new(self.site, Arc::clone(self.latest), request).ok()?;
        scene.station_tables = scene.at.is_none().then(|| Arc::clone(&self.station_tables));
        let (head, bytes) = page(scene.with_other_round(self.other_round.clone())).into_parts();
        if head.status != StatusCode::OK {
            return None;
        }
        let path = file_of(address);
        let is_page = !head.headers.contains_key(header::CONTENT_DISPOSITION)
            && head.headers.get(header::CONTENT_TYPE).is_some_and(|kind| kind.as_bytes().starts_with(b"text/html"));
        if !is_page {
            let digest = if address.contains("/tables/") { self.figures.to_owned() } else { digest(&bytes) };
            return Some(RenderedFile { path, bytes, digest });
        }
        let text = String::from_utf8(bytes).ok()?;
        let digest = digest(strip_timestamps(&text).as_bytes());
        // Process the page even if it is unchanged, in order to follow its links.
        let bytes = self.crawler.rewrite_links(&text, path.matches('/').count()).into_bytes();
        Some(RenderedFile { path, bytes, digest })
    }
}

/// Removes the update time and the checkpoint details from a rendered page. The "share" text is removed too, because it
/// repeats them.
pub(crate) fn strip_timestamps(page: &str) -> String {
    let mut page = page.to_owned();
    // `contains` is much faster than a search for the position, which therefore starts at the nearer end of the page.
    for (start, end, is_at_top) in [
        ("<span id=\"updated\">", "</span>", true),
        ("<section class=\"checkpoint\"", "</section>", false),
        ("<details class=\"share-text\"", "</details>", false),
    ] {
        if page.contains(start)
            && let Some(from) = if is_at_top { page.find(start) } else { page.rfind(start) }
            && let Some(length) = page[from..].find(end)
        {
            page.replace_range(from..from + length, "");
        }
    }
    page
}

#[cfg(test)]
mod tests {
    use super::*;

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
