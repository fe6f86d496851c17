//! Serves paginated lists of legal acts, cases and summary tables, in the order they were recorded.

use axum::extract::State;
use axum::response::Response;
use http::{HeaderMap, Uri};
use serde::Serialize;
use serde_json::json;

use super::SiteState;
use super::catalogue::{figures, range};
use super::checkpoint::CheckpointInfo;
use super::problem::Problem;
use crate::view::Decisions;

/// `GET /api/v1/acts?from=&limit=`.
pub(super) async fn acts(site: SiteState, uri: Uri, headers: HeaderMap) -> Result<Response, Problem> {
    page(site, &uri, &headers, "acts", |decisions| &decisions.acts, |act| act.leaf)
}

/// `GET /api/v1/cases?from=&limit=` lists the cases, one page at a time.
pub(super) async fn cases(site: SiteState, uri: Uri, headers: HeaderMap) -> Result<Response, Problem> {
    page(site, &uri, &headers, "cases", |decisions| &decisions.cases, |case| case.leaf)
}

/// `GET /api/v1/tables?from=&limit=` lists the summary tables, one page at a time.
pub(super) async fn tables(site: SiteState, uri: Uri, headers: HeaderMap) -> Result<Response, Problem> {
    page(site, &uri, &headers, "tables", |decisions| &decisions.tables, |table| table.leaf)
}

/// Returns one page of a list that is sorted by leaf index.
fn page<T: Serialize>(
    State(site): SiteState,
    uri: &Uri,
    headers: &HeaderMap,
    what: &str,
    list: fn(&Decisions) -> &[T],
    leaf: fn(&T) -> u64,
) -> Result<Response, Problem> {
    let (range, _) = range(uri, &[])?;
    let published = site.latest_published()?;
    let all = list(&published.view.decisions);
    let rest = all.get(all.partition_point(|one| leaf(one) < range.from)..).unwrap_or_default();
    let (here, after) = rest.split_at(range.limit.min(rest.len()));
    let answer = json!({
        "checkpoint": CheckpointInfo::new(&published),
        "total": all.len(),
        "items": here,
        "next": after.first().map(leaf),
    });
    Ok(figures(headers, &published, what, answer))
}
