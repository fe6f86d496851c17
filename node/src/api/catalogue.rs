//! Paginated JSON for the election's definition and the lists of records: everything that the site's pages show.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::Json;
use axum::extract::{Path, State};
use axum::response::{IntoResponse as _, Response};
use http::{HeaderMap, Uri, header};
use serde_json::{Value, json};
use tamga_ledger::kinds::{CustodyEvent, Kind, Phase, ProtocolBasis, Stage, Station};
use tamga_ledger::tally::{margins, shares};
use tamga_ledger::verdict::{FlagCode, Refusal};
use tamga_site::entry_json::{code_json, verdict_name};
use tamga_site::is_unused_spare;
use tamga_site::record_index::{self, Line, Lists};

use super::address::OwnAddress;
use super::checkpoint::CheckpointInfo;
use super::problem::Problem;
use super::{Site, SiteState, middleware, number, parameters};
use crate::core::PublishedState;
use tamga_labels::stations::StationIndex;
use tamga_platform::calendar::iso_utc;

/// The default number of items per page.
const PAGE_DEFAULT: u64 = 50;
const PAGE_MAX: u64 = 200;

/// The offset and length of one page of a paginated list.
#[derive(Debug, Clone, Copy)]
pub(super) struct Range {
    pub(super) from: u64,
    pub(super) limit: usize,
}

/// Parses `from` and `limit` from the query. `besides` names the other parameters that the list accepts.
pub(super) fn range(uri: &Uri, besides: &[&str]) -> Result<(Range, BTreeMap<String, String>), Problem> {
    let known: Vec<&str> = ["from", "limit"].iter().chain(besides).copied().collect();
    let given = parameters(uri, &known)?;
    let from = given.get("from").map_or(Ok(0), |text| number("from", text))?;
    let limit = given.get("limit").map_or(Ok(PAGE_DEFAULT), |text| number("limit", text))?;
    if !(1..=PAGE_MAX).contains(&limit) {
        return Err(Problem::bad_value("limit", format!("between 1 and {PAGE_MAX}")));
    }
    // The limit is at most 200, so the cast is safe.
    Ok((Range { from, limit: limit as usize }, given))
}

/// Parses the number of a constituency, station or record kind. A number that is too large saturates, and so matches
/// nothing.
pub(super) fn small(name: &str, text: &str) -> Result<u32, Problem> {
    Ok(u32::try_from(number(name, text)?).unwrap_or(u32::MAX))
}

/// Responds with JSON that depends only on the published entries, or with 304 Not Modified. The ETag is derived from
/// the size of the published checkpoint.
pub(super) fn figures(headers: &HeaderMap, published: &PublishedState, what: &str, answer: Value) -> Response {
    lazy_figures(headers, published, what, || answer)
}

/// Like [`figures`], but builds the JSON only if the client's cached copy is out of date. Use it for large responses.
pub(super) fn lazy_figures(
    headers: &HeaderMap,
    published: &PublishedState,
    what: &str,
    answer: impl FnOnce() -> Value,
) -> Response {
    let tag = format!("W/\"{what}-{}\"", published.checkpoint.size);
    middleware::conditional(headers, tag, "no-cache", || Json(answer()).into_response())
}

/// Responds with JSON built from the record index, which also holds the election's definition. The index can lag behind
/// the checkpoint, so the ETag includes both the checkpoint's size and the number of indexed entries.
pub(super) fn listed(
    headers: &HeaderMap,
    published: &PublishedState,
    what: &str,
    covered: u64,
    answer: Value,
) -> Response {
    let tag = format!("W/\"{what}-{}-{covered}\"", published.checkpoint.size);
    middleware::conditional(headers, tag, "no-cache", || Json(answer).into_response())
}

/// `GET /api/v1/election`.
pub(super) async fn election(State(site): SiteState, headers: HeaderMap) -> Result<Response, Problem> {
    let published = site.latest_published()?;
    let trust = site.core.trust();
    let election = trust.election();
    let definition = Arc::clone(site.record_index.now().definition());
    let parts = site.record_index.now().kind(Kind::DefinitionPart).len() as u64;
    let organisations: Vec<Value> = election
        .organisations
        .iter()
        .map(|one| json!({ "name": one.name, "title": one.title, "nodes": one.nodes.len() }))
        .collect();
    let answer = json!({
        "checkpoint": CheckpointInfo::new(&published),
        "election_id": trust.election_id(),
        "real": election.real.is_true(),
        "title": election.title,
        "origin": trust.origin().to_string(),
        "decree": election.decree,
        "rules_version": election.rules_version,
        "features": tamga_site::json::features(&definition),
        "official_hours": election.official_hours,
        "embargo": iso_utc(election.embargo_ms),
        "embargo_ms": election.embargo_ms,
        "cell_papers_min": election.cell_papers_min,
        "member_quorum": election.member_quorum,
        "organisations": organisations,
        "trust_policy": election.trust_policy,
        "log_keys": site.core.log_keys(published.checkpoint.size).iter().map(ToString::to_string).collect::<Vec<_>>(),
    });
    Ok(listed(&headers, &published, "election", parts, answer))
}

/// `GET /api/v1/constituencies?from=&limit=`.
pub(super) async fn constituencies(State(site): SiteState, uri: Uri, headers: HeaderMap) -> Result<Response, Problem> {
    let (range, _) = range(&uri, &[])?;
    let published = site.latest_published()?;
    let definition = Arc::clone(site.record_index.now().definition());
    let mut rest = definition.constituencies().iter().filter(|one| u64::from(one.number) >= range.from);
    let items: Vec<Value> =
        rest.by_ref().take(range.limit).map(|one| tamga_site::json::constituency(&definition, one)).collect();
    let answer = json!({
        "checkpoint": CheckpointInfo::new(&published),
        "items": items,
        "next": rest.next().map(|one| one.number),
    });
    Ok(listed(&headers, &published, "constituencies", definition.constituencies().len() as u64, answer))
}

/// `GET /api/v1/constituencies/{number}` returns one constituency's definition, turnout, results and stations.
pub(super) async fn constituency(
    State(site): SiteState,
    Path(wanted): Path<String>,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let wanted = small("the constituency", &wanted)?;
    let published = site.latest_published()?;
    let read = site.has_read(&published);
    let definition = Arc::clone(site.record_index.now().definition());
    let missing = || Problem::no_such_constituency(wanted).if_all_is_read(read);
    let found = definition.constituency(wanted).ok_or_else(missing)?;
    let view = &published.view;
    let result = view.results.constituencies.iter().find(|row| row.constituency == wanted);
    let supplement = &published.view.supplement;
    let stations = definition.stations().values().filter(|station| station.constituency == wanted);
    let stations = stations.filter(|station| !is_unused_spare(&definition, view, station.number));
    let answer = json!({
        "checkpoint": CheckpointInfo::new(&published),
        "constituency": tamga_site::json::constituency(&definition, found),
        "turnout": view.turnout.constituencies.iter().find(|row| row.constituency == wanted),
        "result": result,
        "certain": supplement.certain_result(wanted),
        "assessment": supplement.evidence(wanted),
        "status": supplement.status(wanted),
        "hand_shares": result.map(|row| shares(&row.valid())),
        "machine_shares": result.map(|row| shares(&row.valid_of(&row.machine))),
        "margins": result.and_then(|row| margins(&definition, row)).unwrap_or_default(),
        "stations": stations.map(|station| station.number).collect::<Vec<_>>(),
    });
    let known = definition.stations().len() as u64;
    Ok(listed(&headers, &published, &format!("constituency-{wanted}"), known, answer))
}

/// `GET /api/v1/stations?constituency=&territory=&code=&from=&limit=`.
pub(super) async fn stations(State(site): SiteState, uri: Uri, headers: HeaderMap) -> Result<Response, Problem> {
    let (range, given) = range(&uri, &["constituency", "territory", "code"])?;
    let territory = given.get("territory").map(|text| small("territory", text)).transpose()?;
    let only = given.get("constituency").map(|text| small("constituency", text)).transpose()?;
    let published = site.latest_published()?;
    let definition = Arc::clone(site.record_index.now().definition());
    let from = u32::try_from(range.from).unwrap_or(u32::MAX);
    let coded = given.get("code").map(|code| StationIndex::new(&definition).find_all(code));
    let belongs = |station: &&Station| {
        !is_unused_spare(&definition, &published.view, station.number)
            && coded.as_ref().is_none_or(|coded| coded.binary_search(&station.number).is_ok())
            && only.is_none_or(|only| station.constituency == only)
            && territory.is_none_or(|territory| definition.territory_contains(territory, station.number))
    };
    let mut rest = definition.stations().range(from..).map(|(_, station)| station).filter(belongs);
    let items: Vec<Value> =
        rest.by_ref().take(range.limit).map(|one| tamga_site::json::station(&definition, one)).collect();
    let answer = json!({
        "checkpoint": CheckpointInfo::new(&published),
        "items": items,
        "next": rest.next().map(|station| station.number),
    });
    Ok(listed(&headers, &published, "stations", definition.stations().len() as u64, answer))
}

/// `GET /api/v1/stations/{number}`: the station's definition and its units.
pub(super) async fn station(
    State(site): SiteState,
    Path(wanted): Path<String>,
    headers: HeaderMap,
    own: OwnAddress,
) -> Result<Response, Problem> {
    let wanted = small("the station", &wanted)?;
    let published = site.latest_published()?;
    let read = site.has_read(&published);
    let definition = Arc::clone(site.record_index.now().definition());
    let missing = || Problem::no_such_station(wanted.into()).if_all_is_read(read);
    let station = definition.station(wanted).ok_or_else(missing)?;
    let here = published.view.units.iter().map(|unit| &**unit);
    let units = own.units(here.filter(|unit| unit.unit.station == wanted));
    let supplement = &published.view.supplement;
    let mut answer = json!({
        "checkpoint": CheckpointInfo::new(&published),
        "station": tamga_site::json::station(&definition, station),
        "territory": definition.territory_of(wanted).map(|territory| territory.number),
        "units": units,
        "details": supplement.units_of(wanted),
        "machine_counts": tamga_site::json::machine_counts(&published.view, wanted),
        "assessment": supplement.assessed_station(wanted),
        "ballots": tamga_site::ballot_chain::describe_station(&published.view, &definition, wanted),
        "notes": tamga_site::json::station_notes(supplement, wanted),
    });
    if let Some(report) = &supplement.parallel {
        answer["parallel"] = json!(report.station(wanted));
    }
    Ok(own.restrict_caching(figures(&headers, &published, &format!("station-{wanted}"), answer)))
}

/// `GET /api/v1/differences?from=&limit=` lists the stations of a parallel count whose official figures differ.
pub(super) async fn differences(State(site): SiteState, uri: Uri, headers: HeaderMap) -> Result<Response, Problem> {
    let (Range { from, limit }, _) = range(&uri, &[])?;
    let from = usize::try_from(from).unwrap_or(usize::MAX);
    let published = site.latest_published()?;
    let answer = || tamga_site::json::official_differences(&published, from, limit);
    Ok(lazy_figures(&headers, &published, "differences", answer))
}

/// `GET /api/v1/irregularities?from=&limit=` lists all flagged and rejected entries.
pub(super) async fn irregularities(State(site): SiteState, uri: Uri, headers: HeaderMap) -> Result<Response, Problem> {
    let (range, _) = range(&uri, &[])?;
    let published = site.latest_published()?;
    let (mut answer, covered) =
        build_list(&site, &published, |lists| SummaryPage::from_lines(lists.irregular(), range));
    answer["attention"] = tamga_site::json::attention(&published.view.supplement);
    answer["differences"] = tamga_site::json::differences(&published.view.supplement);
    if let Some(balances) = tamga_site::json::balances(&published.view.supplement) {
        answer["balances"] = balances;
    }
    Ok(listed(&headers, &published, "irregularities", covered, answer))
}

/// One page of a list of record summaries.
#[derive(Debug)]
pub(super) struct SummaryPage {
    pub(super) lines: Vec<Line>,
    pub(super) next: Option<u64>,
    /// The length of the whole list.
    pub(super) total: usize,
}

impl SummaryPage {
    pub(super) fn from_lines(lines: &[Line], range: Range) -> Self {
        let (here, next) = record_index::page(lines, range.from, range.limit);
        Self { lines: here.to_vec(), next, total: lines.len() }
    }
}

/// Responds with the page of summaries that `select` takes from the record index.
pub(super) fn list(
    site: &Site,
    headers: &HeaderMap,
    what: &str,
    select: impl FnOnce(&Lists) -> SummaryPage,
) -> Result<Response, Problem> {
    let published = site.latest_published()?;
    let (answer, covered) = build_list(site, &published, select);
    Ok(listed(headers, &published, what, covered, answer))
}

/// Returns one page of a list of records, and the number of entries that the lists cover.
fn build_list(site: &Site, published: &PublishedState, select: impl FnOnce(&Lists) -> SummaryPage) -> (Value, u64) {
    let lists = site.record_index.now();
    let SummaryPage { lines, next, total } = select(&lists);
    let answer = json!({
        "checkpoint": CheckpointInfo::new(published),
        // Lists are built in the background and cover this many entries so far.
        "covered_size": lists.size(),
        "total": total,
        "left_out": lists.dropped(),
        "items": lines.iter().map(|line| line_json(line, lists.remarks_of(line))).collect::<Vec<_>>(),
        "next": next,
    });
    (answer, lists.size())
}

/// Converts a record summary to JSON. `remarks` must be the full list of codes from the record index, because the
/// summary itself can only store flag codes below 64.
pub(super) fn line_json(line: &Line, remarks: impl Iterator<Item = u16>) -> Value {
    let detail = match Kind::from_number(line.kind) {
        Some(Kind::StationPhase) => json!(Phase::from_number(line.detail)),
        Some(Kind::Protocol) => json!(line.detail.checked_sub(1).and_then(ProtocolBasis::from_number)),
        Some(Kind::Seal) => json!(Stage::from_number(line.detail)),
        Some(Kind::Custody) => json!(CustodyEvent::from_number(line.detail)),
        Some(Kind::Countersign) if line.detail == record_index::OFFICIAL_FIGURES => json!("official-figures"),
        _ => Value::Null,
    };
    // A flag's details, such as the leaf of another record, are only in the entry itself.
    let flag = |flag: FlagCode| json!({ "code": flag.number(), "name": flag.slug(), "text": flag.text().to_owned() });
    json!({
        "leaf": line.leaf,
        "time": iso_utc(line.time_ms),
        "time_ms": line.time_ms,
        "kind": Kind::from_number(line.kind),
        "verdict": verdict_name(line.verdict),
        "refusal": line.remarks().find_map(Refusal::from_number).map(code_json),
        "flags": remarks.filter_map(FlagCode::from_number).map(flag).collect::<Vec<_>>(),
        "what": detail,
        "station": (line.station > 0).then_some(line.station),
        "unit": (line.unit > 0).then_some(line.unit),
        "entry": format!("/api/v1/entries/{}", line.leaf),
    })
}

/// `GET /api/v1/nodes` returns the status of the nodes as this node sees it. No checkpoint vouches for this data.
pub(super) async fn nodes(State(site): SiteState) -> Result<Response, Problem> {
    let status = site.core.status();
    // Omit the addresses of peer listeners, which are not public.
    let nodes: Vec<Value> = status
        .nodes
        .iter()
        .map(|node| {
            json!({
                "id": node.id,
                "organisation": node.organisation,
                "decided": node.decided,
                "member": node.member,
                "url": node.url,
                "software": node.software,
                "applied_size": if node.id == status.node { Some(status.applied_size) } else { node.applied_size },
                "heard_ms": if node.id == status.node { Some(0) } else { node.heard_ms },
            })
        })
        .collect();
    let now_ms = site.clock.now_ms();
    let missing = status.missing_cosigners.iter().map(|one| {
        let missing_ms = now_ms.saturating_sub(one.since_ms);
        json!({ "organisation": one.organisation, "since_ms": one.since_ms, "missing_ms": missing_ms })
    });
    let answer = json!({
        "node": status.node,
        "leader": status.leader,
        "ready": site.core.is_ready(),
        "removed": status.removed,
        "cosigning": status.cosigner == "signing",
        "behind": status.behind,
        "published_size": status.published_size,
        "missing_cosigners": missing.collect::<Vec<_>>(),
        "nodes": nodes,
    });
    Ok(([(header::CACHE_CONTROL, "no-cache")], Json(answer)).into_response())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn listed_record_includes_its_flags_or_refusal() {
        let line = |verdict: u8, refusal: u16, flags: u64| {
            let kind = Kind::Identification as u16;
            let line = Line { leaf: 7, time_ms: 0, kind, verdict, detail: 0, station: 1, unit: 1, refusal, flags };
            let item = line_json(&line, line.remarks());
            let flags: Vec<Value> = item["flags"].as_array().unwrap().iter().map(|flag| flag["name"].clone()).collect();
            (item["refusal"]["name"].clone(), flags)
        };
        let outside = FlagCode::OutsideHours;
        let gap = FlagCode::CounterGap;
        let flags = (1_u64 << outside.number()) | (1 << gap.number());
        assert_eq!(line(1, 0, flags), (Value::Null, vec![json!(outside.slug()), json!(gap.slug())]));
        let refusal = Refusal::AlreadyAdmitted;
        assert_eq!(line(2, refusal.number(), 0), (json!(refusal.slug()), Vec::new()));
        assert_eq!(line(0, 0, 0), (Value::Null, Vec::new()));
    }
}
