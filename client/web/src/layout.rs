//! The frame around a page's content.

use super::{language_code, url};
use axum::http::header;
use axum::response::{IntoResponse as _, Response};
use maud::{DOCTYPE, Html, html};
use tamga_words::Language;

/// Builds a whole page: a header with the navigation and the language switch, the content, and a footer.
#[must_use]
pub struct Layout {
    language: Language,
    path: String,
    title: String,
    place: Option<Html>,
    /// The navigation's paths and titles, each with the number of its group.
    links: Vec<(String, String, usize)>,
    groups: usize,
    is_rehearsal: bool,
    stylesheets: Vec<&'static str>,
    footer: Option<Html>,
}

impl Layout {
    /// Starts a page. `path` is its path and query without the language code, and `title` is the window's title.
    pub fn new(language: Language, path: &str, title: &str) -> Self {
        Self {
            language,
            path: path.to_owned(),
            title: title.to_owned(),
            place: None,
            links: Vec::new(),
            groups: 0,
            is_rehearsal: false,
            stylesheets: Vec::new(),
            footer: None,
        }
    }

    /// Sets the text at the start of the header, such as the name of the station or commission.
    pub fn place(self, place: Html) -> Self {
        Self { place: Some(place), ..self }
    }

    /// Adds a link to the navigation. The navigation highlights the link whose path is the longest prefix of the
    /// current page's path.
    pub fn link(mut self, path: &str, title: &str) -> Self {
        self.links.push((path.to_owned(), title.to_owned(), self.groups));
        self
    }

    /// Sets the following links apart from the earlier ones.
    pub fn start_group(self) -> Self {
        Self { groups: self.groups + 1, ..self }
    }

    /// Sets whether the page warns that the election is a rehearsal.
    pub fn rehearsal(self, is_rehearsal: bool) -> Self {
        Self { is_rehearsal, ..self }
    }

    /// Adds a stylesheet after the shared one.
    pub fn stylesheet(mut self, href: &'static str) -> Self {
        self.stylesheets.push(href);
        self
    }

    /// Sets the footer's content.
    pub fn footer(self, footer: Html) -> Self {
        Self { footer: Some(footer), ..self }
    }

    /// Renders the page with `main` as its content. `main` should begin with a heading.
    #[must_use]
    pub fn render(self, main: &Html) -> Response {
        let language = self.language;
        let page = html! {
            (DOCTYPE)
            html lang=(language_code(language)) {
                head {
                    meta charset="utf-8";
                    meta name="viewport" content="width=device-width, initial-scale=1";
                    title { (self.title) }
                    link rel="stylesheet" href="/kit.css";
                    @for href in &self.stylesheets { link rel="stylesheet" href=(href); }
                    script src="/kit.js" defer {}
                }
                body {
                    (self.render_header())
                    main id="main" { (main) }
                    @if let Some(footer) = &self.footer { footer { (footer) } }
                }
            }
        };
        ([(header::CONTENT_TYPE, "text/html; charset=utf-8")], page.into_string()).into_response()
    }

    fn render_header(&self) -> Html {
        let language = self.language;
        let paths = self.links.iter().map(|(path, ..)| path);
        let current = paths.filter(|path| self.path.starts_with(*path)).max_by_key(|path| path.len());
        html! {
            header {
                a.skip href="#main" { (language.say("Skip to content")) }
                @if tamga_platform::practice::is_active() {
                    p.rehearsal { (language.say("Practice election: these votes do not count.")) }
                } @else if self.is_rehearsal {
                    p.rehearsal { (language.say("Rehearsal: these votes do not count.")) }
                }
                @if let Some(place) = &self.place { div.place { (place) } }
                nav.languages aria-label=(language.say("Language")) {
                    @for other in Language::ALL {
                        a href=(url(other, &self.path)) lang=(language_code(other))
                            aria-current=[(other == language).then_some("true")] {
                            (language_name(other))
                        }
                    }
                }
                @if !self.links.is_empty() {
                    nav.pages aria-label=(language.say("Pages")) {
                        @for group in self.links.chunk_by(|one, next| one.2 == next.2) {
                            @let links = html! { @for (path, title, _) in group {
                                a href=(url(language, path)) aria-current=[(Some(path) == current).then_some("page")] {
                                    (title)
                                }
                            } };
                            @if self.groups > 0 { div.group { (links) } } @else { (links) }
                        }
                    }
                }
            }
        }
    }
}

/// Returns a language's name in that language.
#[must_use]
pub const fn language_name(language: Language) -> &'static str {
    language.select("Кыргызча", "Русский", "English")
}

/// Renders a message about something that succeeded.
#[must_use]
pub fn notice(text: &str) -> Html {
    html! { p.notice role="status" { (text) } }
}

/// Renders a message about something that failed or needs attention.
#[must_use]
pub fn error_notice(text: &str) -> Html {
    html! { p.notice.bad role="alert" { (text) } }
}

/// Returns a response that serves `text` as a stylesheet.
#[must_use]
pub fn stylesheet(text: &'static str) -> Response {
    ([(header::CONTENT_TYPE, "text/css; charset=utf-8")], text).into_response()
}

/// Returns a response that serves `text` as a script.
#[must_use]
pub fn script(text: &'static str) -> Response {
    ([(header::CONTENT_TYPE, "text/javascript; charset=utf-8")], text).into_response()
}
