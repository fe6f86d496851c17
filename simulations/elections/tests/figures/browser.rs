//! Requests pages from a program's router, without a socket.

use axum::Router;
use axum::body::{Body, to_bytes};
use axum::http::{Request, header};
use tokio::runtime::{Builder, Runtime};
use tower::ServiceExt as _;

thread_local! {
    static RUNTIME: Runtime = Builder::new_current_thread().enable_time().build().unwrap();
}

/// Returns the page at an address after `/en/`, or `None` if there is none or it leads elsewhere. A `form` is posted.
pub(super) fn request(router: &Router, address: &str, form: Option<String>) -> Option<String> {
    let separator = if address.is_empty() || address.starts_with('?') { "" } else { "/" };
    let request = Request::builder()
        .method(if form.is_some() { "POST" } else { "GET" })
        .uri(format!("/en{separator}{address}"))
        .header(header::CONTENT_TYPE, "application/x-www-form-urlencoded")
        .body(Body::from(form.unwrap_or_default()))
        .unwrap();
    let fetch = async {
        let answer = router.clone().oneshot(request).await.unwrap();
        let status = answer.status();
        assert!(!status.is_server_error(), "{address}: {status}");
        let body = to_bytes(answer.into_body(), usize::MAX).await.unwrap();
        status.is_success().then(|| String::from_utf8(body.into()).unwrap())
    };
    RUNTIME.with(|runtime| runtime.block_on(fetch))
}
