//! Results by territory, the holders and releases of the totals of hidden cells, and the paper audit.

use std::sync::Arc;

use axum::extract::State;
use axum::response::Response;
use http::{HeaderMap, Uri};
use tamga_site::json;

use super::catalogue::{lazy_figures, listed, small};
use super::problem::Problem;
use super::{SiteState, parameters};

/// The number of rows of the paper audit's sample in one response.
const SAMPLE_ROWS_MAX: usize = 500;

/// `GET /api/v1/territories?territory=` returns the results of all territories, or of one territory and its districts.
pub(super) async fn territories(State(site): SiteState, uri: Uri, headers: HeaderMap) -> Result<Response, Problem> {
    let given = parameters(&uri, &["territory"])?;
    let within = given.get("territory").map(|text| small("territory", text)).transpose()?;
    let published = site.latest_published()?;
    let definition = Arc::clone(site.record_index.now().definition());
    let answer = json::territories(&published, &definition, within);
    Ok(listed(&headers, &published, "territories", definition.territories().len() as u64, answer))
}

/// `GET /api/v1/totals`.
pub(super) async fn totals(State(site): SiteState, headers: HeaderMap) -> Result<Response, Problem> {
    let published = site.latest_published()?;
    Ok(lazy_figures(&headers, &published, "totals", || json::totals(&published)))
}

/// `GET /api/v1/paper-audit?from=` returns the paper audit's figures, with one page of its sample starting at row
/// `from`.
pub(super) async fn paper_audit(State(site): SiteState, uri: Uri, headers: HeaderMap) -> Result<Response, Problem> {
    let given = parameters(&uri, &["from"])?;
    let from = given.get("from").map(|text| small("from", text)).transpose()?.unwrap_or(0) as usize;
    let published = site.latest_published()?;
    let answer = || json::paper_audit(&published, from, SAMPLE_ROWS_MAX);
    Ok(lazy_figures(&headers, &published, "paper-audit", answer))
}
