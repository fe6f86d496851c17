//! Admits only the device that can read `device.token` (RFC 6750).

use super::problem::DeviceError;
use crate::pages::PageState;
use axum::extract::{Request, State};
use axum::http::header;
use axum::middleware::Next;
use axum::response::Response;
use std::sync::Arc;

pub(super) async fn require_token(
    State(site): State<Arc<PageState>>,
    request: Request,
    next: Next,
) -> Result<Response, DeviceError> {
    // Browsers send `Origin`; devices do not.
    if request.headers().contains_key(header::ORIGIN) {
        return Err(DeviceError::FromBrowser);
    }
    let credentials =
        request.headers().get(header::AUTHORIZATION).and_then(|value| value.to_str().ok()?.split_once(' '));
    let (_, token) =
        credentials.filter(|(scheme, _)| scheme.eq_ignore_ascii_case("bearer")).ok_or(DeviceError::MissingToken)?;
    if !tamga_web::tokens_match(token.trim_start(), &site.plan.device_token) {
        return Err(DeviceError::WrongToken);
    }
    Ok(next.run(request).await)
}
