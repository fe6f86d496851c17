//! JSON responses of the HTTP API that are built from a view. Nodes serve them, and mirrors write some as files.

use serde_json::{Value, json};
use tamga_labels::assessment::terms;
use tamga_labels::ballot::has_own_numbers;
use tamga_labels::places::has_codes;
use tamga_ledger::assessment::UnitAssessment;
use tamga_ledger::definition::{Definition, Territory};
use tamga_ledger::kinds::{Constituency, Station};
use tamga_ledger::results::ContestStatus;
use tamga_paper_audit::{AuditStatus, ConstituencyAudit, SampledUnit};
use tamga_words::Language;

use crate::view::{Supplement, UnitView, View};
use crate::{CheckpointInfo, PublishedState};

/// Returns the response of `/api/v1/results`.
#[must_use]
pub fn results(published: &PublishedState) -> Value {
    let supplement = &published.view.supplement;
    let view = &published.view;
    let mut answer = json!({
        "checkpoint": CheckpointInfo::new(published),
        // Machine counts are always preliminary. The overall result is too, while any hand count is missing or being
        // recounted, and while a complaint, an appeal or the paper audit is open.
        "preliminary": !supplement.is_counted(view) || supplement.statuses.iter().any(ContestStatus::has_open_matters),
        "results": view.results,
        "certain": supplement.certain,
        "doubtful": doubtful(supplement),
        "assessment": { "contests": supplement.contests },
    });
    let rows = answer["results"]["constituencies"].as_array_mut().into_iter().flatten();
    for (row, result) in rows.zip(&view.results.constituencies) {
        if let Some(status) = supplement.status(result.constituency) {
            row["status"] = json!(status);
        }
    }
    if let Some(warning) = terms::warning(supplement.worst_standing(), Language::En) {
        answer["warning"] = warning.into();
    }
    if let Some(report) = &supplement.parallel {
        answer["preliminary"] = true.into();
        answer["parallel"] = json!(report.overview);
    }
    answer
}

/// Returns a station's definition, with its code, district and electorate if it has them.
#[must_use]
pub fn station(definition: &Definition, station: &Station) -> Value {
    let mut value = json!(station);
    if let Some(label) = definition.station_label(station.number) {
        value["code"] = json!(label.code);
        value["district"] = json!(label.district);
        value["electorate"] = json!(label.electorate);
    }
    value
}

/// Returns a constituency's definition, with its ballot numbers and counting rule if it has them.
#[must_use]
pub fn constituency(definition: &Definition, constituency: &Constituency) -> Value {
    let mut value = json!(constituency);
    if has_codes(definition) || has_own_numbers(definition, constituency) {
        for (index, candidate) in constituency.candidates.iter().enumerate() {
            value["candidates"][index]["ballot_number"] =
                definition.ballot_number(constituency.number, candidate.position).into();
        }
    }
    if let Some(rule) = definition.counting_rule(constituency.number) {
        let parameters: Value = rule.parameters.iter().cloned().collect();
        value["counting_rule"] = json!({ "name": rule.name, "parameters": parameters });
    }
    value
}

/// Returns the field `features` of `/api/v1/election`: what this election has and lacks.
#[must_use]
pub fn features(definition: &Definition) -> Value {
    json!({
        "protocols_only": definition.is_protocols_only(),
        "roll": definition.has_roll(),
        "station_codes": has_codes(definition),
        "sex": definition.has_sex(),
        "against_all": definition.offers_against_all(),
        "remote_votes": definition.has_remote_votes(),
        "utc_offset_minutes": definition.utc_offset_minutes(),
        "same_day": definition.linked_ledgers(),
    })
}

/// Returns the field `balances` of `/api/v1/irregularities`, which only a ledger of protocols has.
#[must_use]
pub fn balances(supplement: &Supplement) -> Option<Value> {
    supplement.balances.as_ref().map(|balances| json!(balances))
}

/// Returns the response of `/api/v1/differences`: up to `limit` stations, after the first `from`.
#[must_use]
pub fn official_differences(published: &PublishedState, from: usize, limit: usize) -> Value {
    let supplement = &published.view.supplement;
    let report = supplement.parallel.as_deref();
    let items: Vec<_> = report.into_iter().flat_map(|report| report.differences(from)).take(limit).collect();
    let total = report.map_or(0, |report| report.overview.differing_stations);
    let next = Some(from.saturating_add(limit)).filter(|next| *next < total);
    json!({ "checkpoint": CheckpointInfo::new(published), "total": total, "items": items, "next": next })
}

/// Returns the field `doubtful`: the constituencies whose outcome needs a warning.
#[must_use]
pub fn doubtful(supplement: &Supplement) -> Vec<u32> {
    let doubtful = supplement.certain.iter().filter(|result| !result.doubts.is_empty());
    doubtful.map(|result| result.constituency).collect()
}

/// Returns the field `attention` of `/api/v1/irregularities`: the units that need a second look, largest first.
#[must_use]
pub fn attention(supplement: &Supplement) -> Value {
    let item = |one: &UnitAssessment| json!({ "unit": one.unit, "difference": one.difference });
    supplement.needing_attention().into_iter().map(item).collect()
}

/// Returns the field `notes` of `/api/v1/stations/{number}`.
#[must_use]
pub fn station_notes(supplement: &Supplement, station: u32) -> Value {
    json!(supplement.notes.for_station(station).collect::<Vec<_>>())
}

/// Returns the field `machine_counts` of a station's responses: the published counts of each unit's scanner.
#[must_use]
pub fn machine_counts(view: &View, station: u32) -> Value {
    let supplement = &view.supplement;
    let item = |unit: &UnitView| {
        let counts = supplement.machine_counts(unit)?;
        let differing = supplement.ballots_counted_differently(unit);
        Some(json!({ "unit": unit.unit, "counts": counts, "ballots_counted_differently": differing }))
    };
    view.units_of(station).iter().filter_map(|unit| item(unit)).collect()
}

/// Returns the field `differences` of `/api/v1/irregularities`: the units whose machine and hand counts differ.
#[must_use]
pub fn differences(supplement: &Supplement) -> Value {
    let items = supplement.machine_differences().into_iter().map(|one| {
        let mut item = json!({ "unit": one.unit, "ballots_counted_differently": one.ballots });
        if let Some(leaf) = one.answered_by {
            item["answered_by"] = leaf.into();
        }
        item
    });
    items.collect()
}

/// Returns the response of `/api/v1/territories`: all territories, or only territory `within` and its districts.
#[must_use]
pub fn territories(published: &PublishedState, definition: &Definition, within: Option<u32>) -> Value {
    let supplement = &published.view.supplement;
    let is_wanted =
        |territory: &&Territory| within.is_none_or(|within| territory.number == within || territory.parent == within);
    let item = |territory: &Territory| {
        json!({
            "number": territory.number,
            "region": (!territory.is_region()).then_some(territory.parent),
            "title": territory.title,
            "result": supplement.territory(territory.number),
        })
    };
    let items: Vec<Value> = definition.territories().iter().filter(is_wanted).map(item).collect();
    json!({ "checkpoint": CheckpointInfo::new(published), "items": items })
}

/// Builds the JSON response of `/api/v1/totals`. It lists the holders and each constituency's releases of hidden cells.
#[must_use]
pub fn totals(published: &PublishedState) -> Value {
    let supplement = &published.view.supplement;
    json!({
        "checkpoint": CheckpointInfo::new(published),
        "holders": supplement.holders,
        "last_embargo_ms": supplement.last_embargo_ms,
        "totals": supplement.totals,
    })
}

/// Returns the response of `/api/v1/paper-audit`, with up to `rows_max` rows of the sample, starting at row `from`.
#[must_use]
pub fn paper_audit(published: &PublishedState, from: usize, rows_max: usize) -> Value {
    let supplement = &published.view.supplement;
    let status = supplement.paper_audit.as_deref();
    let summary = |audit: &ConstituencyAudit| {
        json!({
            "constituency": audit.constituency,
            "decision": audit.decision,
            "is_inconclusive": audit.is_inconclusive,
            "plan_leaf": audit.plan_leaf,
            "method": audit.method,
            "roll_ms": audit.roll_ms,
            "seed": audit.seed,
            "seed_leaf": audit.seed_leaf,
            "outcome": audit.outcome,
            "named": audit.named,
            "risk_limit_ppm": audit.risk_limit_ppm,
            "risk_ppm": audit.risk_ppm,
            "units": audit.units,
            "units_counted": audit.units_counted,
            "draws": audit.draws,
            "discrepancies": audit.discrepancies().count(),
        })
    };
    let row = |(constituency, unit): (u32, &SampledUnit)| {
        let mut row = json!(unit);
        row["constituency"] = constituency.into();
        row
    };
    let constituencies: Vec<Value> =
        status.into_iter().flat_map(|status| &status.constituencies).map(summary).collect();
    let mut rest = status.into_iter().flat_map(crate::paper_audit::sample).skip(from);
    let sample: Vec<Value> = rest.by_ref().take(rows_max).map(row).collect();
    json!({
        "checkpoint": CheckpointInfo::new(published),
        "decision": status.map(|status| status.decision),
        "risk_ppm": status.map(AuditStatus::risk_ppm),
        "coverage": status.map(|status| status.coverage),
        "constituencies": constituencies,
        "next": rest.next().map(|_| from.saturating_add(sample.len())),
        "sample": sample,
    })
}
