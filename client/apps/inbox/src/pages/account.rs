//! Signing in and out, and who may open which page.
//!
//! A link carries its token in the fragment, so no access log has it. The page at `/s` exchanges it for a session,
//! which is checked on every request, so revoking a person takes effect at once.

use super::{Page, Token, Visit, find_language};
use crate::access::{CredentialKind, SESSION_MS};
use crate::{Inbox, InboxError, Person, Role};
use axum::Extension;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, Method, StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Redirect, Response};
use maud::{Html, html};
use tamga_keys::grouped;
use tamga_web::{FormData, FormField, Layout, error_notice, first_language, redirect, url};
use tamga_words::Language;

/// Warns a person who could not sign in again.
pub(super) fn render_reminder(visit: &Visit) -> Html {
    let language = visit.language;
    html! {
        @if visit.person.credentials.iter().all(|one| one.kind != CredentialKind::Code) {
            p #reminder.notice.bad {
                (language.say("Your link is used up, and this session lasts at most 36 hours. To sign in again, you \
                    need a code."))
                @if visit.person.role == Role::Coordinator {
                    " " (language.say("If no coordinator can sign in, the contact details are lost."))
                }
                " " a href=(url(language, "/account")) { (language.say("Make a sign-in code")) }
            }
        }
    }
}

pub(super) fn show(visit: &Visit, _: &FormData) -> Page {
    let language = visit.language;
    let main = html! {
        (render_reminder(visit))
        form method="post" action=(url(language, "/account")) {
            input type="hidden" name="earlier" value=(visit.person.name_code());
            button #make-code name="step" value="code" { (language.say("Make a sign-in code")) }
            button #sign-out.quiet name="step" value="sign-out" { (language.say("Sign out")) }
        }
    };
    Ok(visit.render("/account", language.say("Your access"), &main))
}

pub(super) fn change(visit: &Visit, form: &FormData) -> Page {
    let language = visit.language;
    if form.text("step") == "sign-out" {
        return visit.inbox.sign_out(&visit.token).map(|()| Redirect::to("/s").into_response());
    }
    let main = html! {
        @if let Some(code) = visit.inbox.replace_code(&visit.token, form.text("earlier"))? {
            p {
                (language.say("Write this code down, or keep it in a password manager. It is shown only once, and \
                    replaces your earlier code."))
            }
            p { strong #code { (grouped(&code)) } }
        } @else {
            p #unchanged {
                (language.say("Your code has not changed, and cannot be shown again. If you have not written it down, \
                    make a new one."))
                " " a href=(url(language, "/account")) { (language.say("Make a sign-in code")) }
            }
        }
        a.button href=(url(language, "")) { (language.say("Continue")) }
    };
    Ok(visit.render("/account", language.say("Your access"), &main))
}

pub(super) async fn show_sign_in(headers: HeaderMap) -> Response {
    render_sign_in(&headers, None, StatusCode::OK)
}

/// Renders the page that asks for a link. Its script submits the token from the address, if there is one.
fn render_sign_in(headers: &HeaderMap, error: Option<&InboxError>, status: StatusCode) -> Response {
    let language = first_language(Language::En, headers);
    let title = language.say("Open your personal link");
    let main = html! {
        h1 { (title) }
        @if let Some(error) = error { (error_notice(&language.translate_error(error))) }
        form #sign-in method="post" action="/s" {
            (FormField::password("token", language.say("Or enter your link or sign-in code here")))
            button { (language.say("Continue")) }
        }
        script src="/inbox.js" defer {}
    };
    (status, Layout::new(language, "", title).render(&main)).into_response()
}

pub(super) async fn sign_in(State(inbox): State<Inbox>, headers: HeaderMap, form: FormData) -> Response {
    if !is_own_origin(&inbox, &headers) {
        return StatusCode::FORBIDDEN.into_response();
    }
    let token = form.text("token").rsplit('#').next().unwrap_or_default().replace([' ', '-'], "").to_lowercase();
    let home = redirect(first_language(Language::En, &headers), "");
    let (session, response) = match inbox.run(move |inbox| inbox.sign_in(&token)).await {
        Ok(session) => (session, home),
        // People open their used link again, in the browser that it has signed in.
        Err(InboxError::Link) => match find_staff(&inbox, &headers, read_cookie(&headers).unwrap_or_default()).await {
            Ok(_) => return home,
            Err(refusal) => (String::new(), refusal),
        },
        Err(_) => return StatusCode::SERVICE_UNAVAILABLE.into_response(),
    };
    let secure = if header_text(&headers, &header::ORIGIN).starts_with("https:") { "; Secure" } else { "" };
    let seconds = if session.is_empty() { 0 } else { SESSION_MS / 1_000 };
    let name = cookie_name(&headers);
    let cookie = format!("{name}={session}; Path=/; Max-Age={seconds}; HttpOnly; SameSite=Strict{secure}");
    ([(header::SET_COOKIE, cookie)], response).into_response()
}

async fn find_staff(inbox: &Inbox, headers: &HeaderMap, token: String) -> Result<Person, Response> {
    match inbox.run(move |inbox| inbox.find_link(&token)).await {
        Ok(person) if person.role != Role::Volunteer => Ok(person),
        Ok(_) | Err(InboxError::Link) => Err(render_sign_in(headers, Some(&InboxError::Link), StatusCode::FORBIDDEN)),
        // The details may name the server's files, and this visitor is unknown.
        Err(_) => Err(StatusCode::SERVICE_UNAVAILABLE.into_response()),
    }
}

pub(super) async fn require_staff(State(inbox): State<Inbox>, mut request: Request, next: Next) -> Response {
    let headers = request.headers();
    if request.method() != Method::GET && !is_own_origin(&inbox, headers) {
        return StatusCode::FORBIDDEN.into_response();
    }
    let Some(token) = read_cookie(headers) else {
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

/// Admits one role and the coordinators, and sends everybody else to their own page.
pub(super) async fn require_role(
    State(role): State<Role>,
    Extension(person): Extension<Person>,
    request: Request,
    next: Next,
) -> Response {
    if [role, Role::Coordinator].contains(&person.role) {
        return next.run(request).await;
    }
    redirect(
        find_language(request.uri().path()).unwrap_or(Language::En),
        if person.role == Role::Caller { "/calls" } else { "/type" },
    )
}

/// Returns whether a form was sent from the inbox's own pages. A web server in front of the inbox may change `Host`.
fn is_own_origin(inbox: &Inbox, headers: &HeaderMap) -> bool {
    let origin = header_text(headers, &header::ORIGIN);
    let host = header_text(headers, &header::HOST);
    origin == inbox.url() || origin.split_once("://").is_some_and(|(_, name)| name == host)
}

fn read_cookie(headers: &HeaderMap) -> Option<String> {
    tamga_web::read_cookie(headers, &cookie_name(headers))
}

/// Returns the cookie's name. It includes the port, because browsers share cookies between the ports of one host.
fn cookie_name(headers: &HeaderMap) -> String {
    let port = header_text(headers, &header::HOST).rsplit_once(':').and_then(|(_, port)| port.parse::<u16>().ok());
    format!("tamga-inbox-{}", port.unwrap_or_default())
}

fn header_text<'a>(headers: &'a HeaderMap, name: &header::HeaderName) -> &'a str {
    headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
}
