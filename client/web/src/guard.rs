//! Access control for pages that are served on this machine.
//!
//! They listen on the loopback address, which every program and web page on this machine can reach. These checks
//! therefore apply:
//!
//! | check | blocks |
//! |---|---|
//! | `Host` matches this address | DNS rebinding |
//! | a per-run token, first in the URL and then in a cookie | other users and programs on this machine |
//! | `Origin` matches this address, for requests that change state | cross-site form submissions |
//!
//! Browsers send a host's cookies to all of its ports. The start address therefore leads a browser to a secret name
//! under `.localhost`, and sets the cookie only there. Another local server would have to know that name to receive it.

use axum::Router;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse as _, Redirect, Response};
use std::net::SocketAddr;
use std::sync::Arc;
use tamga_words::Language;

/// The Content Security Policy. Only the program's own scripts run, and nothing is loaded from or sent to other sites.
const POLICY: &str = "default-src 'none'; style-src 'self'; script-src 'self'; img-src 'self' blob: data:; \
                      connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

/// The address and the token that a browser's request must match.
pub(super) struct Access {
    /// The address that the server listens on, as `127.0.0.1:PORT`.
    pub(super) host: String,
    /// The address for browsers, as `SECRET.localhost:PORT`.
    private_host: String,
    pub(super) token: String,
}

impl Access {
    pub(super) fn new(address: SocketAddr, token: String) -> Self {
        let name = blake3::Hash::from(blake3::derive_key("tamga local host name v1", token.as_bytes())).to_hex();
        Self { host: address.to_string(), private_host: format!("{}.localhost:{}", &name[..20], address.port()), token }
    }
}

/// Adds the `Host` check and security headers, which apply to all routes.
pub(super) fn require_local_host(router: Router, access: &Arc<Access>) -> Router {
    router.layer(from_fn_with_state(Arc::clone(access), check_host))
}

/// Adds the token and `Origin` checks for browser pages.
pub(super) fn require_browser(router: Router, access: &Arc<Access>) -> Router {
    router.layer(from_fn_with_state(Arc::clone(access), check_browser))
}

async fn check_host(State(access): State<Arc<Access>>, request: Request, next: Next) -> Response {
    let host = header_text(request.headers(), &header::HOST).unwrap_or_default();
    if host != access.host && !tokens_match(host, &access.private_host) {
        return (StatusCode::MISDIRECTED_REQUEST, "this address is not for that name\n").into_response();
    }
    let mut response = next.run(request).await;
    let headers = response.headers_mut();
    for (name, value) in [
        (header::CONTENT_SECURITY_POLICY, POLICY),
        (header::CACHE_CONTROL, "no-store"),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        // With `no-referrer`, browsers would also hide the origin of form submissions.
        (header::REFERRER_POLICY, "same-origin"),
    ] {
        headers.insert(name, HeaderValue::from_static(value));
    }
    response
}

async fn check_browser(State(access): State<Arc<Access>>, request: Request, next: Next) -> Response {
    let token = &access.token;
    let started = request.uri().query().and_then(|query| query.strip_prefix("start="));
    if let Some((given, path)) = started.map(|query| query.split_once("&to=").unwrap_or((query, "/")))
        && tokens_match(given, token)
    {
        return sign_in(&access, request.headers(), path);
    }
    if !read_cookie(request.headers(), &cookie_name(&access.host)).is_some_and(|given| tokens_match(&given, token)) {
        // This may be a page left open from before a power cut. Its language is unknown, so answer in all three.
        let what = Language::ALL.map(|language| {
            language.say(
                "Open the address that the program is showing now. The address changes each time the program starts.",
            )
        });
        return (StatusCode::FORBIDDEN, what.join("\n")).into_response();
    }
    let origin = header_text(request.headers(), &header::ORIGIN).and_then(|origin| origin.strip_prefix("http://"));
    if request.method() != Method::GET && origin != header_text(request.headers(), &header::HOST) {
        return (StatusCode::FORBIDDEN, "this form is not of these pages\n").into_response();
    }
    next.run(request).await
}

/// Sends the browser to `path` on another program's pages on this machine, whose start URL is `address`.
#[must_use]
pub fn hand_over(address: &str, path: &str) -> Option<Response> {
    address.contains("/?start=").then(|| Redirect::to(&format!("{address}&to={path}")).into_response())
}

/// Moves the token from the address bar, where others could read it, into a cookie. Then leads to `path`.
fn sign_in(access: &Access, headers: &HeaderMap, path: &str) -> Response {
    let Access { host, private_host, token } = access;
    let is_local_path = path.strip_prefix('/').is_some_and(|rest| rest.is_ascii() && !rest.starts_with(['/', '\\']));
    let path = if is_local_path { path } else { "/" };
    let is_private = header_text(headers, &header::HOST) != Some(host);
    if !is_private && resolves_private_host(headers) {
        return Redirect::to(&format!("http://{private_host}/?start={token}&to={path}")).into_response();
    }
    // The way to the private name crosses sites, so a browser would withhold a strict cookie from the first page.
    let same_site = if is_private { "Lax" } else { "Strict" };
    let cookie = format!("{}={token}; Path=/; HttpOnly; SameSite={same_site}", cookie_name(host));
    ([(header::SET_COOKIE, cookie)], Redirect::to(path)).into_response()
}

/// Returns whether the client resolves names under `.localhost` by itself. Safari and scripts ask the operating system,
/// which may fail or send the name to a DNS server, so they stay on the numeric address.
fn resolves_private_host(headers: &HeaderMap) -> bool {
    let agent = header_text(headers, &header::USER_AGENT).unwrap_or_default();
    agent.contains("Chrome/") || agent.contains("Firefox/")
}

/// Returns the value of a request's cookie.
#[must_use]
pub fn read_cookie(headers: &HeaderMap, name: &str) -> Option<String> {
    let mut cookies = cookie::Cookie::split_parse(header_text(headers, &header::COOKIE)?).flatten();
    cookies.find(|cookie| cookie.name() == name).map(|cookie| cookie.value().to_owned())
}

fn cookie_name(host: &str) -> String {
    format!("tamga-{}", host.rsplit(':').next().unwrap_or_default())
}

fn header_text<'a>(headers: &'a HeaderMap, name: &header::HeaderName) -> Option<&'a str> {
    headers.get(name)?.to_str().ok()
}

/// Returns whether two tokens are equal. It compares their digests, so that timing reveals nothing about the real
/// token.
#[must_use]
pub fn tokens_match(given: &str, token: &str) -> bool {
    blake3::hash(given.as_bytes()) == blake3::hash(token.as_bytes())
}
