//! The layout that all pages share: head, navigation, rehearsal banner and the checkpoint that the figures come from.

use crate::lang::SiteFormat as _;
use std::sync::Arc;
use tamga_ledger::kinds::Code;
use tamga_words::Language;

use http::{HeaderValue, StatusCode, header};
use maud::{DOCTYPE, Html, html};
use tamga_labels::ballot::{BallotKind, describe_revision};
use tamga_labels::places::has_codes;
use tamga_labels::rehearsal_notice;
use tamga_labels::zone::Zone;

use super::answer::{Response, respond, tag_of, with_etag};
use super::assets::{self, Asset};
use super::{
    Scene, Site, has_rules_4, is_single_office, parallel, publication, rounds, sharing, succession,
    with_security_headers,
};
use tamga_labels::links::encoded;

/// The Content Security Policy. Only this node's own files may be loaded, and the page may not be framed.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; \
                      form-action 'self'; base-uri 'none'; frame-ancestors 'none'";
/// The Content Security Policy for verification pages, which connect to the nodes that the reader specifies.
const VERIFIER_POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src *; \
                             form-action 'self'; base-uri 'none'; frame-ancestors 'none'";
/// At a given checkpoint, pages are the same for everyone, so a shared cache may serve them for two seconds.
const CACHE: &str = "public, max-age=2";

/// A page's own content, without the shared layout.
pub(super) struct PageContent<'a> {
    path: &'a str,
    title: &'a str,
    /// A short line above the title.
    kicker: Option<&'a str>,
    main: Html,
    /// A one-line summary of the page, used when it is shared.
    about: Option<String>,
    json: Option<&'a str>,
    scripts: &'a [Asset],
    status: StatusCode,
}

impl<'a> PageContent<'a> {
    /// Creates a page from its path (without the language prefix), its heading and its content.
    pub(super) const fn new(path: &'a str, title: &'a str, main: Html) -> Self {
        Self { path, title, kicker: None, main, about: None, json: None, scripts: &[], status: StatusCode::OK }
    }

    /// Makes `headline` the page's title, if there is one. The former title moves to a short line above it.
    pub(super) fn headline(self, headline: Option<&'a str>) -> Self {
        match headline {
            Some(title) => Self { title, kicker: Some(self.title), ..self },
            None => self,
        }
    }

    /// Sets the page's summary, which appears in link previews and when a reader shares the page.
    pub(super) fn about(self, about: String) -> Self {
        Self { about: Some(about), ..self }
    }

    /// Sets the URL at which the page's data is available as JSON.
    pub(super) fn json(self, address: &'a str) -> Self {
        Self { json: Some(address), ..self }
    }

    /// Sets the scripts that the page loads in addition to the live-update script.
    pub(super) fn scripts(self, scripts: &'a [Asset]) -> Self {
        Self { scripts, ..self }
    }

    /// Sets the HTTP status to 404. Use this for a custom "not found" page that tells the reader what to do next.
    pub(super) fn missing(self) -> Self {
        Self { status: StatusCode::NOT_FOUND, ..self }
    }

    /// Renders the complete page as a response.
    pub(super) fn answer(self, scene: &Scene) -> Response {
        let lang = scene.lang;
        let policy = if self.scripts.is_empty() { POLICY } else { VERIFIER_POLICY };
        let main = html! {
            (succession::notices(scene))
            (rounds::switch(scene))
            (rounds::same_day_links(scene))
            @if let Some(kicker) = self.kicker { p.kicker { (kicker) } }
            h1 { (self.title) }
            @if scene.at.is_some() {
                p.note.preliminary {
                    (scene.say("This page shows the results as of")) " " (scene.time(scene.published.sequenced_ms)) ". "
                    a href=(format!("/{}/{}", lang.code(), self.path)) { (scene.say("See current results")) }
                    @if scene.site.is_mirror {
                        ". " (scene.say("This copy shows only current data for polling stations. For earlier data, use one of \
                             the ledger's nodes."))
                    }
                }
            }
            (self.main)
            @if self.about.is_some() || self.json.is_some() {
                div.tools {
                    @if let Some(about) = &self.about { (sharing::section(scene, self.path, self.title, about)) }
                    @if let Some(json) = self.json { p.aside { a href=(json) { (scene.say("The same data as JSON")) } } }
                }
            }
            (checkpoint(scene))
        };
        let about = self.about.as_deref();
        let time_ms = Some(scene.published.sequenced_ms);
        // Links to other languages keep the selected moment.
        let path = scene.at.as_ref().map_or_else(
            || self.path.to_owned(),
            |at| format!("{}{}at={}", self.path, if self.path.contains('?') { '&' } else { '?' }, encoded(at)),
        );
        let frame = PageLayout { path: &path, title: self.title, about, time_ms };
        let whole = document(&scene.site, lang, &frame, &main, self.scripts).into_string();
        let tag = tag_of(whole.as_bytes());
        let mut answer = with_security_headers(with_etag(html_response(lang, whole), tag, CACHE), policy);
        *answer.status_mut() = self.status;
        answer
    }
}

fn html_response(lang: Language, whole: impl Into<Vec<u8>>) -> Response {
    let fields = [(header::CONTENT_TYPE, "text/html; charset=utf-8"), (header::CONTENT_LANGUAGE, lang.code())];
    respond(fields, whole)
}

/// Renders an error page. Unlike other pages, it shows no checkpoint.
fn error_page(site: &Arc<Site>, lang: Language, status: StatusCode, title: &str, text: &str) -> Response {
    let main = html! {
        h1 { (title) }
        p { (text) }
        @if status == StatusCode::NOT_FOUND {
            ul.plain {
                @for (section, name) in main_sections(site, lang) {
                    li { a href=(format!("/{}/{section}", lang.code())) { (name) } }
                }
            }
        }
    };
    let frame = PageLayout { path: "", title, about: None, time_ms: None };
    let whole = document(site, lang, &frame, &main, &[]).into_string();
    let mut response = html_response(lang, whole);
    *response.status_mut() = status;
    response.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    with_security_headers(response, POLICY)
}

/// Returns the page shown before the first checkpoint is published.
pub fn nothing_yet(site: &Arc<Site>, lang: Language) -> Response {
    let text = lang.say("The organisations have not signed anything yet. Please check again soon.");
    error_page(site, lang, StatusCode::SERVICE_UNAVAILABLE, lang.say("Nothing has been published yet"), text)
}

/// Returns a 404 page, or a 503 page if this node is still indexing its ledger.
pub(super) fn not_found(scene: &Scene) -> Response {
    if !scene.has_read {
        return still_indexing(&scene.site, scene.lang);
    }
    lost(&scene.site, scene.lang)
}

/// Returns the page shown when a node is still indexing its ledger after startup and cannot yet tell whether the
/// requested item exists.
pub(super) fn still_indexing(site: &Arc<Site>, lang: Language) -> Response {
    let text = lang.say(
        "The server has only just started and cannot tell yet whether the ledger has what you asked for. Reload the \
         page in a minute, or try another server.",
    );
    error_page(site, lang, StatusCode::SERVICE_UNAVAILABLE, lang.say("This server is still reading its ledger"), text)
}

/// Returns the 404 page for an unknown URL.
pub fn lost(site: &Arc<Site>, lang: Language) -> Response {
    let text = lang.say("The address is wrong, or this record has not been published yet.");
    error_page(site, lang, StatusCode::NOT_FOUND, lang.say("Page not found"), text)
}

/// Says for which times there are snapshots.
pub(super) const fn explain_snapshots(lang: Language) -> &'static str {
    lang.say(
        "Snapshots of the pages are saved every hour on the hour, and before and after each decision. Another server \
         or a mirror may have this one.",
    )
}

/// Returns the 404 page shown when no snapshot of the results exists for the requested time.
pub fn not_kept(site: &Arc<Site>, lang: Language) -> Response {
    error_page(site, lang, StatusCode::NOT_FOUND, lang.say("No snapshot for this time"), explain_snapshots(lang))
}

pub(super) fn server_error(scene: &Scene) -> Response {
    let mut response = damaged(&scene.site, scene.lang);
    *response.status_mut() = StatusCode::INTERNAL_SERVER_ERROR;
    response
}

/// Returns the page shown while this node's data is damaged.
pub fn damaged(site: &Arc<Site>, lang: Language) -> Response {
    let text = lang.say("All servers hold the same ledger, so try another one.");
    error_page(site, lang, StatusCode::SERVICE_UNAVAILABLE, lang.say("This server cannot read its ledger now"), text)
}

/// Renders a mirror's home page. It asks the reader to choose a language, because a static server cannot negotiate one.
pub(super) fn languages(site: &Site) -> String {
    let title = Language::Ky.title(&site.core.trust().election().title);
    let main = html! {
        h1 { (title) }
        ul.plain { @for lang in Language::ALL { li { a href=(format!("/{}/", lang.code())) lang=(lang.code()) { (lang.name()) } } } }
    };
    document(site, Language::Ky, &PageLayout { path: "", title, about: None, time_ms: None }, &main, &[]).into_string()
}

/// The page details that the shared layout needs.
struct PageLayout<'a> {
    path: &'a str,
    title: &'a str,
    about: Option<&'a str>,
    /// The time of the newest ledger entry that the page reflects.
    time_ms: Option<u64>,
}

fn document(site: &Site, lang: Language, frame: &PageLayout<'_>, main: &Html, scripts: &[Asset]) -> Html {
    let PageLayout { path, title, about, time_ms } = frame;
    let election = site.core.trust().election();
    let name = lang.title(&election.title);
    let labelled = parallel::label(site, lang, title);
    let definition = site.definition();
    let zone = Zone::new(&definition);
    let roll_due = site.core.is_roll_due();
    let say = |english: &'static str| lang.say(english);
    html! {
        (DOCTYPE)
        html lang=(lang.code()) {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="color-scheme" content="light dark";
                title { (labelled) " · " (name) }
                // Open Graph tags for link previews.
                meta property="og:title" content=(labelled);
                meta property="og:site_name" content=(name);
                meta property="og:description" content=(about.unwrap_or(name));
                (assets::stylesheet())
                link rel="alternate" type="application/atom+xml" href={ "/" (lang.code()) "/feed.xml" } title=(lang.say("News feed (Atom)"));
                link rel="icon" href="/site/icon.svg" type="image/svg+xml";
                (assets::script(&assets::LIVE))
                @for script in scripts { (assets::script(script)) }
            }
            body data-events="/api/v1/events" {
                a.skip href="#main" { (say("Skip to content")) }
                @if election.real != Code::TRUE { p.rehearsal role="note" { (rehearsal_notice(lang)) } }
                (parallel::banner(site, lang))
                @if let Some(warning) = site.core.warning() { (warning.render(lang)) }
                @if roll_due { p.rehearsal role="note" { (say("The voter roll has not been sealed yet. No polling station can open until it is.")) } }
                (masthead(site, lang, path))
                (publication::banner(site, lang))
                p.news {
                    span #updated {
                        @if let Some(time_ms) = time_ms { (lang.say("Updated")) " " (lang.time(zone, *time_ms)) }
                    }
                    // A script fills this with updates that arrive while the page is open.
                    " " span #news data-protocol=(lang.say("Protocol")) data-station=(lang.say("Polling station"))
                        data-machine=(lang.say_as("site", "Machine")) data-hand=(lang.say("By hand"))
                        data-recount=(lang.say("Recount")) data-transcribed=(lang.say("Typed in from paper"))
                        data-coded[has_codes(&definition)]
                        data-lost=(say("No connection: the figures are as of the time shown.")) {}
                }
                // The same updates for screen readers, at most once a minute.
                p.unseen #spoken role="status" data-text=(say("New protocols: {0}")) {}
                main #main tabindex="-1" { (main) }
                footer {
                    nav aria-label=(lang.say("More pages")) {
                        ul {
                            @for (section, name) in footer_sections(site, lang) {
                                li { a href={ "/" (lang.code()) "/" (section) } { (name) } }
                            }
                        }
                    }
                    @if zone.is_bishkek() {
                        p { (say("All times are Bishkek time (UTC+6).")) }
                    } @else {
                        p { (zone.describe(lang)) }
                    }
                    p { (say("Genesis digest")) ": " code { (site.core.trust().election_id()) } }
                }
            }
        }
    }
}

/// Renders the header: the election's name and date, the choice of language and the main navigation.
fn masthead(site: &Site, lang: Language, path: &str) -> Html {
    let election = site.core.trust().election();
    let definition = site.definition();
    let opening = definition.stations().values().next().filter(|_| definition.is_protocols_only());
    let day_ms = election.official_hours.first().map(|hour| hour.at_ms).or(opening.map(|station| station.opens_ms));
    let day = day_ms.map(|ms| lang.date(Zone::new(&definition).local(ms).date()));
    let subtitle = match parallel::is_parallel(site) {
        true => tamga_labels::parallel::words::label(lang),
        false => lang.say("Turnout and results"),
    };
    let current = |section: &str| (path.split('?').next() == Some(section)).then_some("page");
    html! {
        header {
            div.identity {
                a.name href={ "/" (lang.code()) "/" } {
                    img src="/site/icon.svg" alt="" width="44" height="44";
                    span {
                        (lang.title(&election.title)) " "
                        small { (subtitle) @if let Some(day) = day { " · " (day) } }
                    }
                }
                nav.languages aria-label=(lang.say("Language")) {
                    @for other in Language::ALL {
                        a href={ "/" (other.code()) "/" (path) } hreflang=(other.code()) lang=(other.code())
                            data-short=(String::from_iter(other.name().chars().take(3)))
                            aria-current=[(other == lang).then_some("true")] { (other.name()) }
                    }
                }
            }
            nav.sections aria-label=(lang.say("Sections")) {
                ul {
                    @for (section, name) in main_sections(site, lang) {
                        li { a href={ "/" (lang.code()) "/" (section) } aria-current=[current(section)] { (name) } }
                    }
                }
            }
        }
    }
}

/// Returns the paths and names of the sections in the main navigation, leaving out those that this election lacks.
fn main_sections(site: &Site, lang: Language) -> Vec<(&'static str, &'static str)> {
    let definition = site.definition();
    let language = lang;
    if parallel::is_parallel(site) {
        return vec![
            ("", language.say("Home")),
            ("differences", language.say("Differences")),
            ("stations", lang.say("My station")),
            ("verify", lang.say("Verify")),
        ];
    }
    let sections = [
        Some(("", language.say("Home"))),
        Some(("results", lang.say("Results"))),
        (!is_single_office(&definition) && BallotKind::for_election(&definition) == BallotKind::Candidates)
            .then_some(("elected", language.say_as("outcome", "Elected"))),
        (!definition.territories().is_empty()).then_some(("territories", lang.say("Territories"))),
        Some(("stations", lang.say("My station"))),
        Some(("irregularities", lang.say("Irregularities"))),
        Some(("verify", lang.say("Verify"))),
    ];
    sections.into_iter().flatten().collect()
}

/// Returns the paths and names of the sections in the footer, leaving out those that this election lacks.
fn footer_sections(site: &Site, lang: Language) -> Vec<(&'static str, &'static str)> {
    let how = ("how", lang.say("How to check this yourself"));
    let api = ("api", lang.say("For developers (API)"));
    let feed = ("feed.xml", lang.say("News feed (Atom)"));
    if parallel::is_parallel(site) {
        return vec![("irregularities", lang.say("Irregularities")), how, ("tables", lang.say("Tables")), api, feed];
    }
    let definition = site.definition();
    let has_seats = !is_single_office(&definition);
    let optional = [
        has_seats.then_some(("constituencies", lang.say("Constituencies"))),
        (has_seats && !definition.needs_majority() && definition.counting_rules().is_empty())
            .then_some(("closest", lang.say("Closest races"))),
        (has_rules_4(site) && definition.has_roll()).then_some(("paper-audit", lang.say("Paper audit"))),
        (has_rules_4(site) && definition.has_roll()).then_some(("totals", lang.say("How hidden ballots are counted"))),
    ];
    let changes = ("changes", lang.say("What has changed"));
    let always = [changes, ("acts", lang.say("Decisions")), how, ("tables", lang.say("Tables and charts")), api, feed];
    optional.into_iter().flatten().chain(always).collect()
}

/// Returns an organisation's display name.
pub(super) fn organisation(site: &Site, lang: Language, name: &str) -> String {
    let organisations = &site.core.trust().election().organisations;
    let found = organisations.iter().find(|one| one.name.as_str() == name);
    found.map_or_else(|| name.to_owned(), |one| lang.title(&one.title).to_owned())
}

/// Renders the checkpoint that the figures come from, and who signed it.
fn checkpoint(scene: &Scene) -> Html {
    let lang = scene.lang;
    let published = &scene.published;
    let of = scene.site.core.trust_now().policy_at(published.checkpoint.size).organisations().len() as u64;
    let signed = published.organisations.len() as u64;
    let names: Vec<String> = published.organisations.iter().map(|name| organisation(&scene.site, lang, name)).collect();
    html! {
        section.checkpoint #checkpoint aria-labelledby="checkpoint-title"
            data-size=[scene.at.is_none().then_some(published.checkpoint.size)] {
            h2 #checkpoint-title { (scene.say("Who vouches for these figures")) }
            @match scene.view().figures_of {
                None => p { (scene.say("All figures on this page are computed from the same published entries. These organisations have \
                     checked and signed exactly those entries:")) },
                Some(size) => p { strong { (scene.say("The figures on this page could not be computed for this state of the ledger, so they come from \
                     an earlier one. Entries covered:")) " " (lang.number(size.get())) } },
            }
            p.signers {
                (scene.say("Signed by organisations")) " " (lang.number(signed)) " / " (lang.number(of)) ": " (names.join(", "))
            }
            details {
                summary { (scene.say("Technical details")) }
                dl {
                    dt { (scene.hyphenate(scene.lang.say_as("number", "Entries"))) }
                    dd { (lang.number(published.checkpoint.size.get())) }
                    dt { (scene.say_column("Last entry")) }
                    dd { (scene.time(published.sequenced_ms)) }
                    dt { (scene.say_column("SHA-256 root")) }
                    dd { code { (published.checkpoint.roots.sha256) } }
                }
                @let revision = scene.supplement.certain.first().and_then(|one| describe_revision(one, lang));
                @if let Some(revision) = revision { p { (revision) } }
                p { a href="/checkpoint" { (scene.say("Signed text")) } }
            }
            p { a.button href=(scene.link("verify")) { (scene.say("Verify")) } }
        }
    }
}

/// Marks a built-in constant as safe HTML.
pub(super) const fn constant(text: &'static str) -> Html {
    Html::from_already_escaped_const(text)
}
