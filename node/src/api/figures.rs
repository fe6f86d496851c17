//! Turnout and results at the latest published checkpoint. Every response names that checkpoint, whose times show how
//! old the data is.

use axum::extract::{Path, State};
use axum::response::Response;
use http::HeaderMap;
use serde::Serialize;
use serde_json::json;
use tamga_ledger::state::HourCount;
use tamga_ledger::tally::share;

use super::address::OwnAddress;
use super::catalogue::{figures, lazy_figures};
use super::checkpoint::CheckpointInfo;
use super::problem::Problem;
use super::{SiteState, number};
use crate::view::Turnout;

/// The cumulative turnout at one official hour: the number of voters identified up to that time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(super) struct Cumulative<'a> {
    /// The label of the official hour. The last row, which holds the total so far, is labelled `after`.
    label: &'a str,
    /// The time of the row's official hour, in Unix milliseconds. `None` for the final row, which holds the running
    /// total.
    at_ms: Option<u64>,
    /// Whether the row's official hour is still in the future at this checkpoint. If so, the row shows running totals
    /// that can still grow.
    to_come: bool,
    local: u64,
    remote: u64,
    pub(super) total: u64,
    /// The turnout as a share of the voters on the roll, in hundredths of a per cent, or `None` if it is withheld. The
    /// site's pages and tables show the same figure.
    share_hundredths: Option<u32>,
}

/// `GET /api/v1/turnout`.
pub(super) async fn turnout(State(site): SiteState, headers: HeaderMap) -> Result<Response, Problem> {
    let published = site.latest_published()?;
    let turnout = &published.view.turnout;
    let answer = json!({
        "checkpoint": CheckpointInfo::new(&published),
        "turnout": turnout,
        "nation_cumulative": cumulative(turnout, published.sequenced_ms),
        "counts": published.view.counts,
    });
    Ok(figures(&headers, &published, "turnout", answer))
}

/// Returns the nationwide number of voters identified by each official hour. `now_ms` is the time of the checkpoint's
/// last entry.
pub(super) fn cumulative(turnout: &Turnout, now_ms: u64) -> Vec<Cumulative<'_>> {
    let hours = turnout.hours.iter().map(|hour| (hour.label.as_str(), Some(hour.at_ms))).chain([("after", None)]);
    let mut local = 0;
    let mut remote = 0;
    let row = |((label, at_ms), count): ((_, Option<u64>), &HourCount)| {
        local += u64::from(count.local);
        remote += u64::from(count.remote);
        let total = local + remote;
        let to_come = at_ms.is_some_and(|at_ms| at_ms > now_ms);
        Cumulative { label, at_ms, to_come, local, remote, total, share_hundredths: share(total, turnout.roll).ok() }
    };
    hours.zip(&turnout.nation).map(row).collect()
}

/// `GET /api/v1/results`.
pub(super) async fn results(State(site): SiteState, headers: HeaderMap) -> Result<Response, Problem> {
    let published = site.latest_published()?;
    let answer = || tamga_site::json::results(&published);
    Ok(lazy_figures(&headers, &published, "results", answer))
}

/// `GET /api/v1/units/{station}`: the units of one station.
pub(super) async fn units(
    State(site): SiteState,
    Path(station): Path<String>,
    headers: HeaderMap,
    own: OwnAddress,
) -> Result<Response, Problem> {
    let station = number("the station", &station)?;
    let published = site.latest_published()?;
    let here = published.view.units.iter().map(|unit| &**unit);
    let units = own.units(here.filter(|unit| u64::from(unit.unit.station) == station));
    if units.is_empty() {
        return Err(Problem::no_such_station(station));
    }
    let supplement = &published.view.supplement;
    let number = u32::try_from(station).unwrap_or(u32::MAX);
    let answer = json!({
        "checkpoint": CheckpointInfo::new(&published),
        "units": units,
        "details": supplement.units_of(number),
        "machine_counts": tamga_site::json::machine_counts(&published.view, number),
    });
    Ok(own.restrict_caching(figures(&headers, &published, &format!("units-{station}"), answer)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::view::Hour;

    #[test]
    fn future_turnout_hours_are_marked_in_the_api() {
        let hour = |(label, at_ms): (&str, u64)| Hour { label: label.to_owned(), at_ms };
        let count = |local, remote| HourCount { local, remote };
        let turnout = Turnout {
            roll: 100,
            hours: [("10:00", 1_000), ("12:00", 2_000), ("14:00", 3_000)].map(hour).into(),
            nation: vec![count(10, 1), count(5, 0), HourCount::default(), HourCount::default()],
            constituencies: Vec::new(),
        };
        let rows = cumulative(&turnout, 1_500);
        let totals: Vec<_> = rows.iter().map(|row| (row.label, row.total, row.to_come)).collect();
        assert_eq!(totals, [("10:00", 11, false), ("12:00", 16, true), ("14:00", 16, true), ("after", 16, false)]);
        assert!(!cumulative(&turnout, 2_000)[1].to_come, "the hour has come");
    }
}
