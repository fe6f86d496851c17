//! The staff's pages.
//!
//! | file | pages | for |
//! |---|---|---|
//! | `account` | `/s` and `/account`: signing in and out, and who may open what | all staff |
//! | `entry`, `check` | `/type` and `/check`: entries, disputes, and checking photographs | typists, coordinators |
//! | `calls`, `help` | `/calls` and `/help`: whom to call, and who needs help | callers, coordinators |
//! | `overview` | the first page, with coverage and totals | coordinators |
//! | `copies`, `records` | `/copies` and `/records`: every copy, and unknown records on the ledger | coordinators |
//! | `people`, `links` | `/people`: makes, exports and revokes links | coordinators |
//! | `list` | the search, filters, pages and export of each list | |

mod account;
mod calls;
mod check;
mod copies;
mod entry;
mod help;
mod links;
mod list;
mod overview;
mod people;
mod records;

pub use links::{render_cards_file, tabulate_links};
pub use overview::describe_progress;
pub use people::describe_repeated_rows;

use crate::election::select_title;
use crate::{FilingPanel, Inbox, InboxError, PEOPLE_TABLE_BYTES_MAX, Person, Role, phone};
use axum::Router;
use axum::extract::{DefaultBodyLimit, FromRequestParts, Path, State};
use axum::http::request::Parts;
use axum::http::{StatusCode, header};
use axum::middleware::from_fn_with_state;
use axum::response::{IntoResponse as _, Response};
use axum::routing::{MethodRouter, get, post};
use maud::{Html, html};
use std::sync::Arc;
use tamga_ledger::documents::MediaType;
use tamga_ledger::ids::Digest;
use tamga_platform::calendar::BishkekTime;
use tamga_web::{FormData, Layout, error_notice, script, stylesheet, url};
use tamga_words::{Language, say};

/// The token of the session that made a request. A coordinator's or caller's token decrypts the contact details.
#[derive(Clone)]
struct Token(String);

/// The request of a member of staff, for a page's code, which runs on a blocking thread.
struct Visit {
    inbox: Inbox,
    person: Person,
    token: String,
    language: Language,
}

type Page = Result<Response, InboxError>;

impl FromRequestParts<Inbox> for Visit {
    type Rejection = StatusCode;

    async fn from_request_parts(parts: &mut Parts, inbox: &Inbox) -> Result<Self, StatusCode> {
        let language = find_language(parts.uri.path()).ok_or(StatusCode::NOT_FOUND)?;
        let person = parts.extensions.remove().ok_or(StatusCode::FORBIDDEN)?;
        let Token(token) = parts.extensions.remove().ok_or(StatusCode::FORBIDDEN)?;
        Ok(Self { inbox: inbox.clone(), person, token, language })
    }
}

impl Visit {
    async fn answer(self, page: impl FnOnce(&Self) -> Page + Send + 'static) -> Response {
        let inbox = self.inbox.clone();
        inbox.run(move |_| page(&self).unwrap_or_else(|error| failure(self.language, &error))).await
    }

    fn render(&self, path: &str, title: &str, main: &Html) -> Response {
        layout(&self.inbox, &self.person, self.language, path, title).render(&html! {
            @if self.person.role != Role::Typist { (help::render_alerts(self).unwrap_or_default()) }
            @if ["", "/calls", "/type"].contains(&path) { (account::render_reminder(self)) }
            h1 { (title) }
            p #offline.notice.bad role="alert" hidden {
                (self.language.say("The inbox does not answer, so this page may be out of date."))
            }
            (main)
        })
    }

    fn describe_region(&self, station: u32) -> &str {
        self.inbox.election().definition().region_of(station).map_or("", |one| select_title(&one.title, self.language))
    }

    /// Formats a time, with its date unless that is today. An erased time is a dash.
    fn describe_time(&self, at_ms: u64) -> String {
        let time = BishkekTime::new(at_ms);
        match time.dotted_date() {
            _ if at_ms == 0 => "–".to_owned(),
            date if date == BishkekTime::new(self.inbox.now_ms()).dotted_date() => time.hour_minute().to_owned(),
            date => format!("{date} {}", time.hour_minute()),
        }
    }

    /// Names a protocol by its station, and by its unit if the station has several.
    fn describe_unit(&self, number: u32, unit: u32) -> String {
        let definition = self.inbox.election().definition();
        let station = definition.station_code(number);
        match definition.station(number) {
            Some(known) if known.units.len() > 1 => {
                say!(self.language, "Station {station}, unit {unit}", station, unit)
            }
            _ => say!(self.language, "Station {station}", station),
        }
    }
}

/// Returns the part of a typist's or coordinator's link that follows the inbox's address.
pub(crate) fn link_path(token: &str) -> String {
    format!("/s#{token}")
}

type Handler = fn(&Visit, &FormData) -> Page;
type CopyHandler = fn(&Visit, u32, &FormData) -> Page;

fn route_page(show: Handler, change: Handler) -> MethodRouter<Inbox> {
    let serve = |page: Handler| move |visit: Visit, form: FormData| visit.answer(move |visit| page(visit, &form));
    get(serve(show)).post(serve(change))
}

fn route_copy(show: CopyHandler, change: CopyHandler) -> MethodRouter<Inbox> {
    let serve = |page: CopyHandler| {
        move |visit: Visit, Path((_, id)): Path<(String, u32)>, form: FormData| {
            visit.answer(move |visit| page(visit, id, &form))
        }
    };
    get(serve(show)).post(serve(change))
}

pub(crate) fn routes(inbox: &Inbox, filing: Option<Arc<dyn FilingPanel>>) -> Router<Inbox> {
    let show_overview =
        |visit: Visit, form: FormData| visit.answer(move |visit| overview::show(visit, &form, filing.as_deref()));
    let coordinators = Router::new()
        .route("/{language}", get(show_overview))
        .route("/{language}/copies", route_page(copies::list, copies::list))
        .route("/{language}/copies/{copy}", route_copy(copies::show, copies::change))
        .route("/{language}/records", route_page(records::show, records::change))
        .route("/{language}/links", route_page(links::export, links::export))
        .route(
            "/{language}/people",
            route_page(people::show, people::change).layer(DefaultBodyLimit::max(PEOPLE_TABLE_BYTES_MAX)),
        )
        .route_layer(from_fn_with_state(Role::Coordinator, account::require_role));
    let callers = Router::new()
        .route("/{language}/calls", route_page(calls::show, calls::change))
        .route("/{language}/help", route_page(help::show, help::change))
        .route("/{language}/alerts", route_page(help::serve_alerts, help::serve_alerts))
        .route_layer(from_fn_with_state(Role::Caller, account::require_role));
    let typists = Router::new()
        .route("/{language}/type", route_page(entry::choose, entry::choose))
        .route("/{language}/type/{copy}", route_copy(entry::show, entry::save))
        .route("/{language}/check", route_page(check::choose, check::choose))
        .route("/{language}/check/{copy}", route_copy(check::show, check::save))
        .route("/images/{digest}", get(serve_image))
        .merge(phone::staff_routes())
        .route_layer(from_fn_with_state(Role::Typist, account::require_role));
    let staff = coordinators
        .merge(callers)
        .merge(typists)
        .route("/{language}/account", route_page(account::show, account::change))
        .route_layer(from_fn_with_state(inbox.clone(), account::require_staff));
    Router::new()
        .route("/s", post(account::sign_in).get(account::show_sign_in))
        .route("/form.css", get(|| async { stylesheet(tamga_protocol_form::STYLESHEET) }))
        .route("/inbox.css", get(|| async { stylesheet(include_str!("inbox.css")) }))
        .route("/inbox.js", get(|| async { script(include_str!("inbox.js")) }))
        .merge(staff)
}

/// Starts a page with the navigation that the person's role allows.
pub(crate) fn layout(inbox: &Inbox, person: &Person, language: Language, path: &str, title: &str) -> Layout {
    let place = html! {
        strong { (inbox.election().title(language)) } " · " (language.say("Observers' unofficial count"))
    };
    let layout = Layout::new(language, path, title).stylesheet("/form.css").stylesheet("/inbox.css").place(place);
    let layout = layout.rehearsal(inbox.election().plan().file().rehearsal);
    let layout = layout.footer(html! { script src="/inbox.js" defer {} });
    let layout = match person.role {
        Role::Coordinator => layout
            .link("", language.say("Overview"))
            .link("/calls", language.say("Whom to call"))
            .link("/type", language.say("Type copies"))
            .link("/check", language.say("Check photographs"))
            .link("/copies", language.say("All copies"))
            .link("/people", language.say("People and links")),
        Role::Typist | Role::Volunteer => {
            layout.link("/type", language.say("Type copies")).link("/check", language.say("Check photographs"))
        }
        Role::Caller => layout.link("/calls", language.say("Whom to call")),
    };
    layout.link("/account", language.say("Sign out"))
}

/// Renders an error as a page.
pub(crate) fn failure(language: Language, error: &InboxError) -> Response {
    let status = match error {
        InboxError::UnknownCopy { .. } | InboxError::MissingImage => StatusCode::NOT_FOUND,
        InboxError::Outdated | InboxError::SameTypist => StatusCode::CONFLICT,
        _ if error.is_temporary() => StatusCode::SERVICE_UNAVAILABLE,
        _ => StatusCode::UNPROCESSABLE_ENTITY,
    };
    let title = language.say("This could not be done");
    let main = html! {
        h1 { (title) }
        (error_notice(&language.translate_error(error)))
        a.button href=(url(language, "")) { (language.say("Continue")) }
    };
    (status, Layout::new(language, "", title).render(&main)).into_response()
}

const fn describe_role(role: Role, language: Language) -> &'static str {
    match role {
        Role::Volunteer => language.say("Volunteer"),
        Role::Typist => language.say("Typist"),
        Role::Caller => language.say("Caller"),
        Role::Coordinator => language.say("Coordinator"),
    }
}

/// Renders a copy's photographs. Each opens at full size in a tab of its own.
fn render_images(images: &[Digest], language: Language) -> Html {
    html! {
        @for (image, number) in images.iter().zip(1..) {
            @let address = format!("/images/{image}");
            a href=(address) target="_blank" {
                img.photograph src=(address) alt=(say!(language, "Page {number} of the document", number));
            }
        }
    }
}

async fn serve_image(State(inbox): State<Inbox>, Path(digest): Path<Digest>) -> Response {
    match inbox.run(move |inbox| inbox.read_image(&digest)).await {
        Ok(image) => {
            let media = MediaType::detect(&image).unwrap_or(MediaType::Jpeg);
            ([(header::CONTENT_TYPE, media.mime())], image).into_response()
        }
        Err(error) => failure(Language::En, &error),
    }
}

fn find_language(path: &str) -> Option<Language> {
    Language::ALL.into_iter().find(|language| path.split('/').nth(1) == Some(tamga_web::language_code(*language)))
}
