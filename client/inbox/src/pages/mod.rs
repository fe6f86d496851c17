//! The pages of typists and coordinators, and who may open them.
//!
//! | file | pages | for |
//! |---|---|---|
//! | `entry` | `/type`: the blind entry, and settling a dispute | all staff |
//! | `overview` | the first page, with coverage and totals, and `/calls` | coordinators |
//! | `copies` | `/copies`: every copy with its history | coordinators |
//! | `people` | `/people`: makes and revokes links | coordinators |
//!
//! A link carries its token in the fragment, so no access log has it. The page at `/s` moves the token into a cookie,
//! which is checked on every request, so revoking a link takes effect at once.

mod copies;
mod entry;
mod overview;
mod people;

pub use overview::describe_progress;
pub use people::{describe_repeated_rows, render_cards_file};

use crate::{FilingPanel, Inbox, InboxError, PEOPLE_TABLE_BYTES_MAX, Person, Role, phone};
use axum::extract::{DefaultBodyLimit, FromRequestParts, Path, Request, State};
use axum::http::request::Parts;
use axum::http::{HeaderMap, Method, StatusCode, header};
use axum::middleware::{Next, from_fn, from_fn_with_state};
use axum::response::{IntoResponse as _, Response};
use axum::routing::{get, post};
use axum::{Extension, Router};
use maud::{Markup, html};
use std::sync::Arc;
use tamga_ledger::documents::MediaType;
use tamga_ledger::ids::Digest;
use tamga_web::{FormData, FormField, Layout, error_notice, first_language, redirect, script, stylesheet, url};
use tamga_words::{Language, say};

/// The token of the link that made a request. A coordinator's token decrypts the contact details.
#[derive(Clone)]
struct Token(String);

/// The request of a typist or a coordinator, for a page's code, which runs on a blocking thread.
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

    fn render(&self, path: &str, title: &str, main: &Markup) -> Response {
        layout(&self.inbox, &self.person, self.language, path, title).render(&html! {
            h1 { (title) }
            p #offline.notice.bad role="alert" hidden {
                (self.language.say("The inbox does not answer, so this page may be out of date."))
            }
            (main)
        })
    }

    /// Names a protocol by its station, and by its unit if the station has several.
    fn describe_unit(&self, station: u32, unit: u32) -> String {
        match self.inbox.election().definition().station(station) {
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

pub(crate) fn routes(inbox: &Inbox, filing: Option<Arc<dyn FilingPanel>>) -> Router<Inbox> {
    type CopyPath = Path<(String, u32)>;
    let show_overview = |visit: Visit| visit.answer(move |visit| overview::show(visit, filing.as_deref()));
    let change_copy = |visit: Visit, Path((_, id)): CopyPath, form: FormData| {
        visit.answer(move |visit| copies::change(visit, id, &form))
    };
    let list_copies = |visit: Visit, form: FormData| visit.answer(move |visit| copies::list(visit, &form));
    let change_people = |visit: Visit, form: FormData| visit.answer(|visit| people::change(visit, form));
    let save_entry =
        |visit: Visit, Path((_, id)): CopyPath, form: FormData| visit.answer(move |visit| entry::save(visit, id, form));
    let coordinators = Router::new()
        .route("/{language}", get(show_overview))
        .route("/{language}/calls", get(|visit: Visit| visit.answer(overview::show_calls)))
        .route("/{language}/copies", get(list_copies))
        .route(
            "/{language}/copies/{copy}",
            get(|visit: Visit, Path((_, id)): CopyPath| visit.answer(move |visit| copies::show(visit, id)))
                .post(change_copy),
        )
        .route(
            "/{language}/people",
            get(|visit: Visit| visit.answer(|visit| people::show(visit, &FormData::default())))
                .post(change_people)
                .layer(DefaultBodyLimit::max(PEOPLE_TABLE_BYTES_MAX)),
        )
        .route_layer(from_fn(require_coordinator));
    let staff = Router::new()
        .route("/{language}/type", get(|visit: Visit| visit.answer(entry::choose)))
        .route(
            "/{language}/type/{copy}",
            get(|visit: Visit, Path((_, id)): CopyPath| visit.answer(move |visit| entry::show(visit, id)))
                .post(save_entry),
        )
        .route("/images/{digest}", get(serve_image))
        .merge(phone::staff_routes())
        .merge(coordinators)
        .route_layer(from_fn_with_state(inbox.clone(), require_staff));
    Router::new()
        .route("/s", get(|headers: HeaderMap| async move { render_sign_in(&headers, None, StatusCode::OK) }))
        .route("/s", post(sign_in))
        .route("/inbox.css", get(|| async { stylesheet(include_str!("inbox.css")) }))
        .route("/inbox.js", get(|| async { script(include_str!("inbox.js")) }))
        .merge(staff)
}

/// Starts a page with the navigation that the person's role allows.
pub(crate) fn layout(inbox: &Inbox, person: &Person, language: Language, path: &str, title: &str) -> Layout {
    let place = html! {
        strong { (inbox.election().title(language)) } " · " (language.say("Observers' unofficial count"))
    };
    let layout = Layout::new(language, path, title).stylesheet("/inbox.css").place(place);
    let layout = layout.rehearsal(inbox.election().plan().file().rehearsal);
    let layout = layout.footer(html! { script src="/inbox.js" defer {} });
    match person.role {
        Role::Coordinator => layout
            .link("", language.say("Overview"))
            .link("/calls", language.say("Whom to call"))
            .link("/type", language.say("Type copies"))
            .link("/copies", language.say("All copies"))
            .link("/people", language.say("People and links")),
        Role::Typist | Role::Volunteer => layout.link("/type", language.say("Type copies")),
    }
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
        Role::Coordinator => language.say("Coordinator"),
    }
}

/// Renders a copy's photographs. Each opens at full size in a tab of its own.
fn render_images(images: &[Digest], language: Language) -> Markup {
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

/// Renders the page that asks for a link. Its script submits the token from the address, if there is one.
fn render_sign_in(headers: &HeaderMap, error: Option<&InboxError>, status: StatusCode) -> Response {
    let language = first_language(Language::En, headers);
    let title = language.say("Open your personal link");
    let main = html! {
        h1 { (title) }
        @if let Some(error) = error { (error_notice(&language.translate_error(error))) }
        form #sign-in method="post" action="/s" {
            (FormField::password("token", language.say("Or paste the link here")))
            button { (language.say("Continue")) }
        }
        script src="/inbox.js" defer {}
    };
    (status, Layout::new(language, "", title).render(&main)).into_response()
}

async fn sign_in(State(inbox): State<Inbox>, headers: HeaderMap, form: FormData) -> Response {
    if !is_own_origin(&inbox, &headers) {
        return StatusCode::FORBIDDEN.into_response();
    }
    let token = form.text("token").rsplit('#').next().unwrap_or_default().to_owned();
    if let Err(refusal) = find_staff(&inbox, &headers, token.clone()).await {
        return refusal;
    }
    let is_secure = header_text(&headers, &header::ORIGIN).starts_with("https:");
    let secure = if is_secure { "; Secure" } else { "" };
    let cookie = format!("{}={token}; Path=/; HttpOnly; SameSite=Strict{secure}", cookie_name(&headers));
    ([(header::SET_COOKIE, cookie)], redirect(first_language(Language::En, &headers), "")).into_response()
}

async fn find_staff(inbox: &Inbox, headers: &HeaderMap, token: String) -> Result<Person, Response> {
    match inbox.run(move |inbox| inbox.find_link(&token)).await {
        Ok(person) if person.role != Role::Volunteer => Ok(person),
        Ok(_) | Err(InboxError::Link) => Err(render_sign_in(headers, Some(&InboxError::Link), StatusCode::FORBIDDEN)),
        // The details may name the server's files, and this visitor is unknown.
        Err(_) => Err(StatusCode::SERVICE_UNAVAILABLE.into_response()),
    }
}

async fn require_staff(State(inbox): State<Inbox>, mut request: Request, next: Next) -> Response {
    let headers = request.headers();
    if request.method() != Method::GET && !is_own_origin(&inbox, headers) {
        return StatusCode::FORBIDDEN.into_response();
    }
    let name = cookie_name(headers);
    let mut cookies = header_text(headers, &header::COOKIE).split("; ");
    let Some(token) = cookies.find_map(|cookie| cookie.strip_prefix(&name)?.strip_prefix('=')).map(str::to_owned)
    else {
        return render_sign_in(headers, None, StatusCode::FORBIDDEN);
    };
    let person = match find_staff(&inbox, headers, token.clone()).await {
        Ok(person) => person,
        Err(refusal) => return refusal,
    };
    request.extensions_mut().insert(person);
    request.extensions_mut().insert(Token(token));
    next.run(request).await
}

/// Sends a typist who asks for a coordinator's page to their own.
async fn require_coordinator(Extension(person): Extension<Person>, request: Request, next: Next) -> Response {
    if person.role == Role::Coordinator {
        return next.run(request).await;
    }
    redirect(find_language(request.uri().path()).unwrap_or(Language::En), "/type")
}

/// Returns whether a form was sent from the inbox's own pages. A web server in front of the inbox may change `Host`.
fn is_own_origin(inbox: &Inbox, headers: &HeaderMap) -> bool {
    let origin = header_text(headers, &header::ORIGIN);
    let host = header_text(headers, &header::HOST);
    origin == inbox.url() || origin.split_once("://").is_some_and(|(_, name)| name == host)
}

/// Returns the cookie's name. It includes the port, because browsers share cookies between the ports of one host.
fn cookie_name(headers: &HeaderMap) -> String {
    let port = header_text(headers, &header::HOST).rsplit_once(':').and_then(|(_, port)| port.parse::<u16>().ok());
    format!("tamga-inbox-{}", port.unwrap_or_default())
}

fn header_text<'a>(headers: &'a HeaderMap, name: &header::HeaderName) -> &'a str {
    headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
}
