//! Serves paginated lists of legal acts, cases and summary tables, in the order they were recorded.

use axum::extract::State;
use axum::response::Response;
use http::{HeaderMap, Uri};
use serde::Serialize;
use serde_json::json;
use tamga_site::view::TableView;

use super::SiteState;
use super::catalogue::{figures, range};
use super::checkpoint::CheckpointInfo;
use super::problem::Problem;
use crate::core::PublishedState;

/// A summary table, with the territory whose commission signed it.
#[derive(Serialize)]
struct ListedTable<'a> {
    #[serde(flatten)]
    table: &'a TableView,
    #[serde(skip_serializing_if = "Option::is_none")]
    territory: Option<u32>,
}

/// `GET /api/v1/acts?from=&limit=`.
pub(super) async fn acts(State(site): SiteState, uri: Uri, headers: HeaderMap) -> Result<Response, Problem> {
    let published = site.latest_published()?;
    page(&published, &uri, &headers, "acts", &published.view.decisions.acts, |act| act.leaf)
}

/// `GET /api/v1/cases?from=&limit=` lists the cases, one page at a time.
pub(super) async fn cases(State(site): SiteState, uri: Uri, headers: HeaderMap) -> Result<Response, Problem> {
    let published = site.latest_published()?;
    page(&published, &uri, &headers, "cases", &published.view.decisions.cases, |case| case.leaf)
}

/// `GET /api/v1/tables?from=&limit=` lists the central and territorial summary tables, one page at a time.
pub(super) async fn tables(State(site): SiteState, uri: Uri, headers: HeaderMap) -> Result<Response, Problem> {
    let published = site.latest_published()?;
    let supplement = &published.view.supplement;
    let central = published.view.decisions.tables.iter().map(|table| ListedTable { table, territory: None });
    let territorial = supplement.territorial_tables.iter();
    let territorial = territorial.map(|(number, table)| ListedTable { table, territory: Some(*number) });
    let mut all: Vec<_> = central.chain(territorial).collect();
    all.sort_by_key(|one| one.table.leaf);
    page(&published, &uri, &headers, "tables", &all, |one| one.table.leaf)
}

/// Returns one page of a list that is sorted by leaf index.
fn page<T: Serialize>(
    published: &PublishedState,
    uri: &Uri,
    headers: &HeaderMap,
    what: &str,
    all: &[T],
    leaf: fn(&T) -> u64,
) -> Result<Response, Problem> {
    let (range, _) = range(uri, &[])?;
    let rest = all.get(all.partition_point(|one| leaf(one) < range.from)..).unwrap_or_default();
    let (here, after) = rest.split_at(range.limit.min(rest.len()));
    let answer = json!({
        "checkpoint": CheckpointInfo::new(published),
        "total": all.len(),
        "items": here,
        "next": after.first().map(leaf),
    });
    Ok(figures(headers, published, what, answer))
}
