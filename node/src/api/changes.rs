//! Reports what has changed since a given moment: acts, corrected protocols, recounts and constituency figures.

use std::sync::Arc;

use axum::Extension;
use axum::extract::State;
use axum::response::Response;
use http::{HeaderMap, Uri};
use serde_json::{Value, json};
use tamga_ledger::tally::ContestFigures;
use tamga_site::moments::Changes;

use super::catalogue::{line_json, listed};
use super::checkpoint::CheckpointInfo;
use super::problem::Problem;
use super::{SiteState, parameters};
use crate::server::Caller;

/// `GET /api/v1/changes?since=` returns what has changed since an earlier snapshot of the view.
pub(super) async fn changes(
    State(site): SiteState,
    uri: Uri,
    headers: HeaderMap,
    caller: Option<Extension<Caller>>,
) -> Result<Response, Problem> {
    let given = parameters(&uri, &["since"])?;
    let now = site.latest_published()?;
    let size = match given.get("since") {
        Some(since) => Some(site.moments.find(since).ok_or_else(Problem::moment_not_kept)?),
        None => site.moments.usual(),
    };
    let then = match size {
        Some(size) => {
            site.moment(size, caller.map(|Extension(caller)| caller)).await?.ok_or_else(Problem::moment_not_kept)?
        }
        None => Arc::clone(&now),
    };
    let (changes, corrections, covered) = {
        let lists = site.record_index.now();
        let changes = Changes::between(&then, &now, &lists);
        let corrections: Vec<Value> =
            changes.corrections.iter().map(|line| line_json(line, lists.remarks_of(line))).collect();
        (changes, corrections, lists.size())
    };
    let moved = |(then, now): &(Option<&ContestFigures>, &ContestFigures)| -> Value {
        json!({ "constituency": now.constituency, "before": then, "after": now })
    };
    let answer = json!({
        "checkpoint": CheckpointInfo::new(&now),
        "since": CheckpointInfo::new(&then),
        "acts": changes.acts,
        "corrections": corrections,
        "constituencies": changes.moved.iter().map(moved).collect::<Vec<_>>(),
        "doubtful": tamga_site::json::doubtful(&now.view.supplement),
        "moments": site.moments.all(),
    });
    Ok(listed(&headers, &now, &format!("changes-{}", then.checkpoint.size), covered, answer))
}
