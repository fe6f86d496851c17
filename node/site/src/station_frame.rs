//! Splits a station's page into the station's own content and a frame that all stations share.
//!
//! The frame changes with every checkpoint, and the content only with its station. A node keeps both, and joins them
//! for each reader. The frame is an ordinary page with markers in place of the content, so the layout exists only once.

use http::HeaderMap;
use maud::{Html, Output, ToHtml, html};

use super::frame::PageContent;
use super::{GappedHtml, Response, Scene, lists};

/// The parts of a station's page that stay the same from one checkpoint to the next, unless
/// [`ShownState`](crate::ShownState) reports them as changed or a file of the station's documents arrives.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StationContent {
    pub(super) number: String,
    pub(super) title: String,
    /// The summary for link previews.
    pub(super) about: String,
    /// The HTML up to the last of the station's records. It leaves their `details` element open.
    pub(super) html: GappedHtml,
}

/// A borrowed piece of rendered HTML, which is not copied on its way into a page.
struct RenderedPiece<'a>(&'a str);

impl ToHtml for RenderedPiece<'_> {
    fn append_html_to(&self, output: &mut Output) {
        output.push_already_escaped(self.0);
    }
}

impl StationContent {
    /// Returns the HTML for each slot of a [`StationFrame`].
    #[must_use]
    pub fn into_slots(self) -> [GappedHtml; 4] {
        let escape = |text: String| vec![(html! { (text) }.into_string(), None)];
        [escape(self.number), escape(self.title), escape(self.about), self.html]
    }

    /// Adds the layout and the scene's checkpoint. The layout must show the content without inspecting it.
    pub(super) fn into_page(self, scene: &Scene) -> Response {
        let main = html! {
            @for (piece, count) in &self.html {
                (RenderedPiece(piece))
                @if let Some(count) = count { (Html::from_already_escaped(count.render(scene.view(), scene.lang))) }
            }
            (lists::lag_notice(scene, scene.indexed)) (Html::from_already_escaped_const("</details>"))
        };
        let path = format!("stations/{}", self.number);
        let json = format!("/api/v1/{path}");
        PageContent::new(&path, &self.title, main).about(self.about).json(&json).answer(scene)
    }
}

/// The part of the page that all stations share, for one language, address and state of the site.
#[derive(Debug)]
pub struct StationFrame {
    /// The response headers. The ETag only covers the frame.
    pub headers: HeaderMap,
    /// The pieces of HTML, each with the index of the [slot](StationContent::into_slots) that follows it.
    pub pieces: Vec<(String, Option<usize>)>,
}

impl StationFrame {
    /// Renders the frame for the scene's language, address and checkpoint.
    #[must_use]
    pub fn render(scene: &Scene) -> Self {
        // No entry can contain a root that covers it, and no address contains a control character.
        let marker = format!("\u{1}{}", scene.published.checkpoint.roots.blake3);
        let [number, title, about, html] = [0, 1, 2, 3].map(|slot| format!("{marker}{slot}{marker}"));
        let html = vec![(html, None)];
        let (head, page) = StationContent { number, title, about, html }.into_page(scene).into_parts();
        let page = String::from_utf8_lossy(&page);
        let mut parts = page.split(&marker);
        let mut pieces = Vec::new();
        while let Some(piece) = parts.next() {
            pieces.push((piece.to_owned(), parts.next().and_then(|slot| slot.parse().ok())));
        }
        Self { headers: head.headers, pieces }
    }
}
