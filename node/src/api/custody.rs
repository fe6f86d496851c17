//! Serves the equipment inventory and the custody history of each item.

use axum::extract::{Path, State};
use axum::response::Response;
use http::{HeaderMap, Uri};
use serde_json::json;

use super::catalogue::{SummaryPage, figures, list, range};
use super::checkpoint::CheckpointInfo;
use super::problem::Problem;
use super::{SiteState, number};
use crate::view::PieceView;

/// `GET /api/v1/custody?station=&from=&limit=` lists equipment in the order it entered the inventory.
pub(super) async fn pieces(State(site): SiteState, uri: Uri, headers: HeaderMap) -> Result<Response, Problem> {
    let (range, given) = range(&uri, &["station"])?;
    let station = given.get("station").map(|text| number("station", text)).transpose()?;
    let published = site.latest_published()?;
    let all = &published.view.equipment;
    let belongs = |piece: &&PieceView| station.is_none_or(|only| piece.about.station.map(u64::from) == Some(only));
    let pieces = || all.iter().map(|piece| &**piece).filter(belongs);
    let mut rest = pieces().filter(|piece| piece.entered >= range.from);
    let items: Vec<&PieceView> = rest.by_ref().take(range.limit).collect();
    let answer = json!({
        "checkpoint": CheckpointInfo::new(&published),
        "total": pieces().count(),
        "items": items,
        "next": rest.next().map(|piece| piece.entered),
    });
    Ok(figures(&headers, &published, "custody", answer))
}

/// `GET /api/v1/custody/{serial}?from=&limit=` lists an item's accepted custody events and the unit phase records that
/// mention it.
pub(super) async fn history(
    State(site): SiteState,
    Path(serial): Path<String>,
    uri: Uri,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let (range, _) = range(&uri, &[])?;
    let published = site.latest_published()?;
    let read = site.has_read(&published);
    if site.record_index.now().serial(&serial).is_empty() {
        return Err(Problem::no_such_piece().if_all_is_read(read));
    }
    list(&site, &headers, "custody-history", |lists| SummaryPage::from_lines(lists.serial(&serial), range))
}
