//! Exports results as JSON in NIST SP 1500-100 version 2 (Election Results Reporting Common Data Format).
//!
//! Only the classes that these results need are used: a report with one election, its contests (constituencies),
//! candidates and reporting units (the nation, constituencies, stations and units). docs/EXPORTS.md describes the
//! conventions for what the format cannot express:
//! - Machine counts have a `DeviceClass`, and hand counts do not.
//! - Remote ballots are reported for the constituency with the type `other`.
//! - A unit whose counts are withheld is marked `IsSuppressedForPrivacy`, and its count is a placeholder.

use super::Stamp;
use crate::verify::ResultsView;
use serde_json::{Map, Value, json};
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{Constituency, Election, Title};
use tamga_ledger::tally::{ConstituencyResult, SecondRound, UnitResult, UnitWithheld};
use tamga_platform::calendar::iso_utc;
use tamga_words::Language;

/// The export's file name.
pub const NIST_FILE: &str = "nist-sp-1500-100.json";

fn typed(class: &str, fields: Value) -> Value {
    let mut object = Map::new();
    object.insert("@type".to_owned(), Value::String(format!("ElectionResults.{class}")));
    if let Value::Object(fields) = fields {
        object.extend(fields);
    }
    Value::Object(object)
}

fn text(parts: &[(&str, &str)]) -> Value {
    let one = |(language, content): &(&str, &str)| {
        typed("LanguageString", json!({ "Language": language, "Content": content }))
    };
    typed("InternationalizedText", json!({ "Text": parts.iter().map(one).collect::<Vec<_>>() }))
}

fn in_each(say: impl Fn(Language) -> &'static str) -> Value {
    text(&[("ky", say(Language::Ky)), ("ru", say(Language::Ru)), ("en", say(Language::En))])
}

fn title(title: &Title) -> Value {
    text(&[("ky", &title.ky), ("ru", &title.ru), ("en", &title.en)])
}

/// Tags a name with an undetermined language, because the ledger does not record which one it is in.
fn plain(name: &str) -> Value {
    text(&[("und", name)])
}

fn nation() -> String {
    "gp-nation".to_owned()
}

fn district(number: u32) -> String {
    format!("gp-constituency-{number}")
}

fn station(number: u32) -> String {
    format!("gp-station-{number}")
}

fn unit(unit: &UnitResult) -> String {
    format!("gp-unit-{}-{}", unit.unit.station, unit.unit.unit)
}

/// Builds the report. `made_ms` is the sequenced time of the last entry that the results cover.
#[must_use]
pub fn nist_report(
    results: &ResultsView,
    definition: &Definition,
    election: &Election,
    stamp: &Stamp,
    made_ms: u64,
) -> Value {
    let (date, generated) = (voting_day(definition), instant(made_ms));
    let complete = results.tally.constituencies.iter().all(is_complete);
    let status = match (results.sealed, complete) {
        (true, _) => "certified",
        (false, true) => "unofficial-complete",
        (false, false) => "unofficial-partial",
    };
    let issuer = election.organisations.first();
    let contests = definition.constituencies().iter().zip(&results.tally.constituencies);
    let contests: Vec<Value> =
        contests.map(|(one, row)| contest(one, row, results, definition.needs_majority())).collect();
    let candidates: Vec<Value> = definition
        .constituencies()
        .iter()
        .zip(&results.tally.constituencies)
        .flat_map(|(one, row)| candidates(one, row))
        .collect();
    typed(
        "ElectionReport",
        json!({
            "Format": "precinct-level",
            "GeneratedDate": generated,
            "IsTest": stamp.rehearsal,
            "Issuer": issuer.map_or("", |issuer| &issuer.title.en),
            "IssuerAbbreviation": issuer.map_or("", |issuer| &issuer.name),
            "Notes": format!(
                "Computed from checkpoint of {} entries, SHA-256 root {}, of election {}. Verify with: tamga audit",
                stamp.size, stamp.sha256, stamp.election
            ),
            "SequenceStart": 1,
            "SequenceEnd": 1,
            "Status": status,
            "VendorApplicationId": concat!("tamga ", env!("CARGO_PKG_VERSION")),
            "ExternalIdentifier": [
                external("checkpoint-size", &stamp.size.to_string()),
                external("checkpoint-sha256", &stamp.sha256),
            ],
            "GpUnit": reporting_units(results, definition),
            "Election": [typed("Election", json!({
                "ElectionScopeId": nation(),
                "StartDate": date,
                "EndDate": date,
                "Name": title(&election.title),
                "Type": "general",
                "ExternalIdentifier": [external("tamga-election-id", &stamp.election)],
                "Candidate": candidates,
                "BallotCounts": ballot_counts(results),
                "Contest": contests,
            }))],
        }),
    )
}

/// Returns whether all hand counts are in and no recount is pending.
fn is_complete(row: &ConstituencyResult) -> bool {
    row.hand.is_complete() && row.recounts().is_empty()
}

/// Returns the UTC date on which the first ordinary station opens, or the first station of any kind if there are no
/// ordinary ones.
fn voting_day(definition: &Definition) -> String {
    let opens = |ordinary: bool| {
        let stations = definition.stations().values();
        stations.filter(|one| !ordinary || one.station_kind == 0).map(|one| one.opens_ms).min()
    };
    instant(opens(true).or_else(|| opens(false)).unwrap_or(0)).chars().take(10).collect()
}

/// Formats a time as ISO 8601 in UTC, truncated to seconds.
pub(crate) fn instant(ms: u64) -> String {
    iso_utc(ms / 1_000 * 1_000).replace(".000Z", "Z")
}

fn external(what: &str, value: &str) -> Value {
    typed("ExternalIdentifier", json!({ "Type": "other", "OtherType": what, "Value": value }))
}

fn reporting_units(results: &ResultsView, definition: &Definition) -> Vec<Value> {
    let part = |class: &str, id: String, name: Value, parts: Vec<String>| {
        let mut fields = json!({ "@id": id, "Type": class, "Name": name });
        if !parts.is_empty() {
            fields["ComposingGpUnitIds"] = json!(parts);
        }
        fields
    };
    let numbers = definition.constituencies().iter().map(|one| district(one.number));
    let free = definition.stations().values().filter(|one| one.constituency == 0).map(|one| station(one.number));
    let name = in_each(|language| language.say("The whole country"));
    let mut nation = part("country", nation(), name, numbers.chain(free).collect());
    nation["VotersRegistered"] = json!(results.roll);
    let mut units = vec![typed("ReportingUnit", nation)];
    for (one, row) in definition.constituencies().iter().zip(&results.tally.constituencies) {
        let own = definition.stations().values().filter(|station| station.constituency == one.number);
        let mut fields =
            part("other", district(one.number), title(&one.title), own.map(|own| station(own.number)).collect());
        fields["OtherType"] = json!("constituency");
        fields["Number"] = json!(one.number.to_string());
        fields["IsDistricted"] = json!(true);
        fields["SubUnitsReported"] = json!(row.hand.coverage.n);
        fields["TotalSubUnits"] = json!(row.hand.coverage.of);
        units.push(typed("ReportingUnit", fields));
    }
    for one in definition.stations().values() {
        let own: Vec<String> = results.units.iter().filter(|unit| unit.unit.station == one.number).map(unit).collect();
        let mut fields = part("polling-place", station(one.number), plain(&one.title), own);
        fields["Number"] = json!(one.number.to_string());
        units.push(typed("ReportingUnit", fields));
    }
    for one in &results.units {
        let mut fields = part("precinct", unit(one), plain(&one.unit.to_string()), Vec::new());
        fields["VotersParticipated"] = json!(one.identified);
        units.push(typed("ReportingUnit", fields));
    }
    units
}

/// Returns the ballot totals: the hand count for each constituency and the scanner's count for each unit.
fn ballot_counts(results: &ResultsView) -> Vec<Value> {
    let of_constituency = |row: &ConstituencyResult| {
        json!({
            "Type": "total",
            "GpUnitId": district(row.constituency),
            "BallotsCast": row.hand.counts.iter().sum::<u64>(),
            "BallotsRejected": row.hand.counts.last().copied().unwrap_or(0),
        })
    };
    let of_unit = |one: &UnitResult| json!({ "Type": "total", "GpUnitId": unit(one), "BallotsCast": one.papers, "DeviceClass": scanner() });
    let constituencies = results.tally.constituencies.iter().map(of_constituency);
    constituencies.chain(results.units.iter().map(of_unit)).map(|fields| typed("BallotCounts", fields)).collect()
}

fn scanner() -> Value {
    typed("DeviceClass", json!({ "Type": "opscan-precinct" }))
}

fn candidate_id(constituency: u32, position: u32) -> String {
    format!("candidate-{constituency}-{position}")
}

fn candidates(constituency: &Constituency, row: &ConstituencyResult) -> Vec<Value> {
    let seated = &row.standing.seated;
    let going_on = row.standing.second_round.as_ref().and_then(SecondRound::positions).unwrap_or_default();
    let one = |candidate: &tamga_ledger::kinds::Candidate| {
        let mut fields = json!({
            "@id": candidate_id(constituency.number, candidate.position),
            "BallotName": text(&[("ky", &candidate.name_ky), ("ru", &candidate.name_ru)]),
        });
        if seated.contains(&candidate.position) {
            fields["PostElectionStatus"] = json!(if is_complete(row) { "winner" } else { "projected-winner" });
        } else if going_on.contains(&candidate.position) && is_complete(row) {
            fields["PostElectionStatus"] = json!("advanced-to-runoff");
        } else if row.standing.without_seat.contains(&candidate.position) {
            fields["PostElectionStatus"] = json!("withdrawn");
        }
        typed("Candidate", fields)
    };
    constituency.candidates.iter().map(one).collect()
}

fn contest(constituency: &Constituency, row: &ConstituencyResult, results: &ResultsView, majority: bool) -> Value {
    let number = constituency.number;
    let units: Vec<&UnitResult> = results.units.iter().filter(|unit| unit.constituency == number).collect();
    let mut selections: Vec<Value> = Vec::new();
    for candidate in &constituency.candidates {
        let place = candidate.position as usize - 1;
        let fields = json!({
            "@id": format!("selection-{number}-{}", candidate.position),
            "CandidateIds": [candidate_id(number, candidate.position)],
            "SequenceOrder": candidate.position,
            "VoteCounts": vote_counts(number, place, row, &units),
        });
        selections.push(typed("CandidateSelection", fields));
    }
    let against = constituency.candidates.len();
    let fields = json!({
        "@id": format!("selection-{number}-against-all"),
        "Selection": in_each(|language| language.say("Against all")),
        "SequenceOrder": against + 1,
        "VoteCounts": vote_counts(number, against, row, &units),
    });
    selections.push(typed("BallotMeasureSelection", fields));
    let done = if is_complete(row) { "completed" } else { "in-process" };
    typed(
        "CandidateContest",
        json!({
            "@id": format!("contest-{number}"),
            "Name": constituency.title.en,
            "BallotTitle": title(&constituency.title),
            "ElectionDistrictId": district(number),
            "NumberElected": constituency.seats,
            "VotesAllowed": 1,
            "VoteVariation": if majority { "majority" } else { "plurality" },
            "SubUnitsReported": row.hand.coverage.n,
            "TotalSubUnits": row.hand.coverage.of,
            "CountStatus": [typed("CountStatus", json!({ "Type": "total", "Status": done }))],
            "ContestSelection": selections,
        }),
    )
}

/// Returns one position's hand and machine counts, for the constituency and each unit. Counts that the ledger does not
/// show are omitted or marked as suppressed.
fn vote_counts(number: u32, place: usize, row: &ConstituencyResult, units: &[&UnitResult]) -> Vec<Value> {
    let count = |fields: Value| typed("VoteCounts", fields);
    let at = |counts: &[u64]| counts.get(place).copied();
    let mut all = Vec::new();
    let sums = [(&row.hand, false), (&row.machine, true)];
    for (basis, machine) in sums {
        let figures = [("total", at(&basis.counts), None), ("other", at(&basis.remote_counts), Some("cast-elsewhere"))];
        for (class, figure, other) in figures {
            let Some(figure) = figure else { continue };
            let mut fields = json!({ "Type": class, "GpUnitId": district(number), "Count": figure });
            if let Some(other) = other {
                fields["OtherType"] = json!(other);
            }
            if machine {
                fields["DeviceClass"] = scanner();
            }
            all.push(count(fields));
        }
    }
    for one in units {
        if one.withheld == Some(UnitWithheld::TooFewPapers) {
            let hidden =
                json!({ "Type": "election-day", "GpUnitId": unit(one), "Count": 0, "IsSuppressedForPrivacy": true });
            all.push(count(hidden));
        }
        if one.withheld.is_some() {
            continue;
        }
        let hand = one.hand.as_deref().and_then(at);
        let machine = one.machine.as_deref().and_then(at);
        if let Some(figure) = hand {
            all.push(count(json!({ "Type": "election-day", "GpUnitId": unit(one), "Count": figure })));
        }
        if let Some(figure) = machine {
            let fields =
                json!({ "Type": "election-day", "GpUnitId": unit(one), "Count": figure, "DeviceClass": scanner() });
            all.push(count(fields));
        }
    }
    all
}
