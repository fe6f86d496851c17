//! Serves a page that follows work in the background, and says in its tab's title when its user must act.

use axum::Router;
use axum::response::Response;
use axum::routing::get;
use maud::{Html, html};
use serde_json::json;
use tamga_platform::entropy::{OsEntropy, random_bytes};
use tamga_platform::process::{open_browser, stop_requested};
use tamga_web::{Layout, LocalServer, script, stylesheet};
use tamga_words::{Language, say};
use tamga_workflows::support::error::{CliResult, Failure, describe_failure, library_error};
use tamga_workflows::support::options::BrowserOptions;
use tamga_workflows::support::session::Session;

/// A text in all three languages. Background work cannot know in which language its page will be opened.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Translations([String; 3]);

impl Translations {
    pub(crate) fn new<T: Into<String>>(text: impl Fn(Language) -> T) -> Self {
        Self([Language::Ky, Language::Ru, Language::En].map(|language| text(language).into()))
    }

    pub(crate) fn get(&self, language: Language) -> &str {
        let [ky, ru, en] = &self.0;
        language.select(ky, ru, en)
    }
}

impl From<Failure> for Translations {
    fn from(failure: Failure) -> Self {
        Self::new(|language| match failure {
            Failure::Reported(_) => language.say("A check has failed. The program's window has the details.").into(),
            _ => describe_failure(&failure, language),
        })
    }
}

/// Binds a server for `pages` on this machine. Its address has a new secret token.
pub async fn bind_pages(port: u16, pages: Router, session: &Session) -> Result<LocalServer, Failure> {
    let token = hex::encode(random_bytes::<32>(&OsEntropy));
    let server = LocalServer::bind(port, token, session.language()).await.map_err(library_error)?;
    server.handle().mount(pages);
    Ok(server)
}

/// Tells the user to open an address that has a secret token.
pub fn describe_private_address(address: &str, session: &Session) -> String {
    say!(
        session.language(),
        "Open this address in a browser on this machine, and do not show it to anyone:\n{address}",
        address
    )
}

/// Serves `pages` on the loopback address, and prints their address. Returns when the program is asked to stop.
pub(crate) async fn serve_pages(
    command: &str,
    browser: &BrowserOptions,
    pages: Router,
    session: &Session,
) -> CliResult {
    let assets = Router::new()
        .route("/live.js", get(async || script(include_str!("live.js"))))
        .route("/live.css", get(async || stylesheet(include_str!("live.css"))));
    let server = bind_pages(browser.port, pages.merge(assets), session).await?;
    let stop = stop_requested().map_err(library_error)?;
    let address = &server.handle().address();
    session.print(command, "serving", &json!({ "address": address }), || describe_private_address(address, session));
    tamga_platform::process::notify_started();
    if !browser.no_browser {
        // The address has been printed, so a missing browser is not an error.
        let _ = open_browser(address);
    }
    tokio::select! {
        served = server.serve() => served.map_err(library_error),
        () = stop => Ok(()),
    }
}

/// Wraps a part of a live page. The browser replaces it only when its markup changes, so typed text is kept.
pub(crate) fn render_part(id: &str, content: &Html) -> Html {
    let version = blake3::hash(content.clone().into_string().as_bytes()).to_hex();
    html! { div id=(id) data-version=(version[..16]) { (content) } }
}

/// The frame of a live page.
pub(crate) struct LivePage<'a> {
    pub(crate) language: Language,
    pub(crate) title: &'a str,
    /// The action that is due now, if any. It replaces the tab's title, and raises a notification.
    pub(crate) due: Option<&'a str>,
    pub(crate) is_rehearsal: bool,
}

impl LivePage<'_> {
    /// Renders the page. `parts` should consist of elements from [`render_part`].
    pub(crate) fn render(&self, parts: &Html) -> Response {
        let Self { language, title, due, is_rehearsal } = *self;
        let tab = due.map_or_else(|| title.to_owned(), |due| ["●", due].join(" "));
        let main = html! {
            p #stopped .notice.bad hidden {
                (language.say("The program does not answer, so this page is out of date."))
            }
            h1 { (title) }
            div #parts { (parts) }
            button #notify .quiet.screen type="button" hidden { (language.say("Notify me when I must act")) }
            script src="/live.js" defer {}
        };
        let layout = Layout::new(language, "", &tab).place(html! { strong { "Tamga" } });
        layout.rehearsal(is_rehearsal).stylesheet("/live.css").render(&main)
    }
}
