//! The loopback web server. Its pages can be replaced while it runs, so an open browser tab stays valid.

use super::guard::{self, Access};
use super::language::first_language;
use super::{redirect, script, stylesheet};
use axum::Router;
use axum::extract::{DefaultBodyLimit, Request, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use axum::routing::get;
use hyper::service::Service as _;
use hyper_util::service::TowerToHyperService;
use std::io;
use std::net::{Ipv4Addr, Ipv6Addr};
use std::sync::{Arc, Mutex, PoisonError};
use tamga_words::Language;
use tokio::net::TcpListener;

/// The default size limit for a request's body. It is large enough for an uploaded table, or for a protocol with 512
/// constituencies.
const REQUEST_BYTES_MAX: usize = 8 << 20;

/// A web server for a browser on this machine only. To gain access, the browser must first open
/// [`ServerHandle::address`].
pub struct LocalServer {
    listener: TcpListener,
    ipv6_listener: Option<TcpListener>,
    handle: ServerHandle,
}

/// A handle through which the pages of a [`LocalServer`] are set and replaced.
#[derive(Clone)]
pub struct ServerHandle {
    access: Arc<Access>,
    language: Language,
    routes: Arc<Mutex<Router>>,
}

impl LocalServer {
    /// Listens on the loopback address. Port 0 selects a free port. `token` must be random and new for each run, and
    /// `language` is the language of the first page. English is the programs' default, so it yields to the browser's.
    ///
    /// # Errors
    /// Fails if the socket cannot be bound.
    pub async fn bind(port: u16, token: String, language: Language) -> io::Result<Self> {
        let (listener, ipv6_listener) = bind_loopback(port).await?;
        let access = Arc::new(Access::new(listener.local_addr()?, token));
        let handle = ServerHandle { access, language, routes: Arc::default() };
        handle.mount(Router::new());
        Ok(Self { listener, ipv6_listener, handle })
    }

    /// Returns a handle for mounting pages.
    #[must_use]
    pub fn handle(&self) -> ServerHandle {
        self.handle.clone()
    }

    /// Serves the mounted pages until the future is dropped.
    ///
    /// # Errors
    /// Any I/O error from the server.
    pub async fn serve(self) -> io::Result<()> {
        let router: Router = Router::new().fallback(dispatch).with_state(self.handle);
        let ipv4 = axum::serve(self.listener, router.clone()).into_future();
        let Some(ipv6_listener) = self.ipv6_listener else { return ipv4.await };
        tokio::try_join!(ipv4, axum::serve(ipv6_listener, router).into_future()).map(drop)
    }
}

/// Listens on one port of both loopback addresses, unless the machine has no IPv6. Browsers try `::1` first for a name
/// under `.localhost`, so another program that listened there would receive the token.
async fn bind_loopback(port: u16) -> io::Result<(TcpListener, Option<TcpListener>)> {
    let mut retries = if port == 0 { 16 } else { 0 };
    loop {
        let ipv4 = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await?;
        let chosen = ipv4.local_addr()?.port();
        match TcpListener::bind((Ipv6Addr::LOCALHOST, chosen)).await {
            Err(error) if error.kind() == io::ErrorKind::AddrInUse && retries == 0 => return Err(error),
            Err(error) if error.kind() == io::ErrorKind::AddrInUse => retries -= 1,
            ipv6 => return Ok((ipv4, ipv6.ok())),
        }
    }
}

/// Returns the routes that every program's pages need. `/` leads to the first page, in `language` or the browser's.
pub fn kit_routes(language: Language) -> Router {
    Router::new()
        .route("/", get(move |headers: HeaderMap| async move { redirect(first_language(language, &headers), "") }))
        .route("/favicon.ico", get(|| async { StatusCode::NO_CONTENT }))
        .route("/kit.css", get(|| async { stylesheet(include_str!("kit.css")) }))
        .route("/kit.js", get(|| async { script(include_str!("kit.js")) }))
}

async fn dispatch(State(handle): State<ServerHandle>, request: Request) -> Response {
    let routes = handle.routes.lock().unwrap_or_else(PoisonError::into_inner).clone();
    let Ok(response) = TowerToHyperService::new(routes).call(request).await;
    response
}

impl ServerHandle {
    /// Returns the URL to open in a browser on this machine. Keep it secret: it gives access to all pages.
    #[must_use]
    pub fn address(&self) -> String {
        format!("http://{}/?start={}", self.access.host, self.access.token)
    }

    /// Returns the base URL of the API for a station's identification device and ballot scanner.
    #[must_use]
    pub fn device_address(&self) -> String {
        format!("http://{}/device/v1", self.access.host)
    }

    /// Serves `pages` from now on, in place of any earlier ones. All of them require the browser's token.
    ///
    /// # Panics
    /// Panics if `pages` has a route for `/`, `/favicon.ico`, `/kit.css` or `/kit.js`, which the server adds itself.
    pub fn mount(&self, pages: Router) {
        self.mount_with_api(pages, Router::new());
    }

    /// Like [`mount`](Self::mount), but also serves `api`, which must do its own authentication.
    pub fn mount_with_api(&self, pages: Router, api: Router) {
        let pages = pages.merge(kit_routes(self.language));
        let routes = guard::require_browser(pages, &self.access).merge(api);
        let routes = guard::require_local_host(routes.layer(DefaultBodyLimit::max(REQUEST_BYTES_MAX)), &self.access);
        *self.routes.lock().unwrap_or_else(PoisonError::into_inner) = routes;
    }
}
