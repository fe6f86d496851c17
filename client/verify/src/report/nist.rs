//! Exports results as JSON in NIST SP 1500-100 version 2 (Election Results Reporting Common Data Format).
//!
//! Only the classes that these results need are used: a report with one election, its contests (constituencies),
//! candidates and reporting units (the nation, constituencies, stations and units). docs/reference/exports.md describes
//! the conventions for what the format cannot express:
//! - Machine counts have a `DeviceClass`, and hand counts do not.
//! - Remote ballots are reported for the constituency with the type `other`.
//! - A unit whose counts are withheld is marked `IsSuppressedForPrivacy`, and its count is a placeholder.
//! - A unit's count is omitted if it is not part of its constituency's total, so that the parts add up.

mod lazy;
mod rules;

use super::{Stamp, summary_lines};
use crate::verify::{CertainView, ResultsView};
use lazy::LazyObject;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use tamga_labels::ballot::{BallotKind, invalid_ballots, omits_against_all};
use tamga_labels::places::unit_code;
use tamga_labels::zone::Zone;
use tamga_ledger::definition::{Definition, Round};
use tamga_ledger::kinds::{Constituency, Election, StationKind, Title};
use tamga_ledger::record::UnitId;
use tamga_ledger::tally::{CertainResult, ContestFigures, ElectedCandidate, TerritoryResult, UnitResult, UnitWithheld};
use tamga_platform::calendar::iso_utc;
use tamga_words::Language;

/// The export's file name.
pub const NIST_FILE: &str = "nist-sp-1500-100.json";

/// Adds its class to the object `fields`.
fn typed_object(class: &str, mut fields: Value) -> Value {
    fields["@type"] = Value::String(format!("ElectionResults.{class}"));
    fields
}

fn text(parts: &[(&str, &str)]) -> Value {
    let one = |(language, content): &(&str, &str)| {
        typed_object("LanguageString", json!({ "Language": language, "Content": content }))
    };
    typed_object("InternationalizedText", json!({ "Text": parts.iter().map(one).collect::<Vec<_>>() }))
}

fn in_each_language(say: impl Fn(Language) -> &'static str) -> Value {
    text(&[("ky", say(Language::Ky)), ("ru", say(Language::Ru)), ("en", say(Language::En))])
}

fn title(title: &Title) -> Value {
    text(&[("ky", &title.ky), ("ru", &title.ru), ("en", &title.en)])
}

/// Builds a NIST text value for a name. The language is marked as undetermined, because the ledger does not record
/// which language a name is in.
fn plain(name: &str) -> Value {
    text(&[("und", name)])
}

fn nation() -> String {
    "gp-nation".to_owned()
}

fn district(number: u32) -> String {
    format!("gp-constituency-{number}")
}

fn territory(number: u32) -> String {
    format!("gp-territory-{number}")
}

fn station(number: u32) -> String {
    format!("gp-station-{number}")
}

fn unit(unit: &UnitResult) -> String {
    format!("gp-unit-{}-{}", unit.unit.station, unit.unit.unit)
}

/// Builds the results report in the NIST SP 1500-100 format. `made_ms` is the ledger time of the last entry that the
/// results cover.
///
/// This report cannot warn of a doubtful outcome. Use [`write_nist_report`] for anything that is published.
#[must_use]
pub fn nist_report(
    results: &ResultsView,
    definition: &Definition,
    election: &Election,
    stamp: &Stamp,
    made_ms: u64,
) -> Value {
    json!(build_report(results, None, definition, election, stamp, made_ms))
}

/// Writes the report of [`nist_report`] to `out`, without holding it in memory. This report also explains why
/// any seats are undecided, includes the territories, and warns of doubtful outcomes.
///
/// # Errors
/// Returns the first error from `out`.
pub fn write_nist_report(
    results: &ResultsView,
    certain: &CertainView,
    definition: &Definition,
    election: &Election,
    stamp: &Stamp,
    made_ms: u64,
    out: &mut dyn io::Write,
) -> io::Result<()> {
    let report = build_report(results, Some(certain), definition, election, stamp, made_ms);
    Ok(serde_json::to_writer_pretty(out, &report)?)
}

fn build_report<'a>(
    results: &'a ResultsView,
    certain: Option<&'a CertainView>,
    definition: &'a Definition,
    election: &Election,
    stamp: &Stamp,
    made_ms: u64,
) -> LazyObject<'a> {
    let mut statuses = certain.iter().flat_map(|one| &one.statuses);
    let may_change = statuses.any(|one| one.has_open_matters() || one.statement().is_some_and(|one| !one.is_current));
    let date = voting_day(definition);
    let generated = instant(made_ms);
    let territories = certain.map_or(&[][..], |certain| &certain.territories);
    let rows = results.tally.constituencies.iter().zip(results.constituencies.iter().map(|view| &view.result));
    let complete = rows.clone().all(|(row, result)| is_complete(row, result));
    let status = match (results.sealed && !may_change, complete) {
        (true, _) => "certified",
        (false, true) => "unofficial-complete",
        (false, false) => "unofficial-partial",
    };
    let issuer = election.organisations.first();
    let contests = definition.constituencies().iter().zip(rows);
    let with_candidates =
        contests.clone().filter(|(one, _)| BallotKind::new(definition, one.number) == BallotKind::Candidates);
    let candidates: Vec<Value> =
        with_candidates.flat_map(|(one, (row, result))| candidates(one, row, result)).collect();
    let contests =
        contests.map(move |(one, (row, result))| contest(one, row, result, territories, results, definition));
    let mut notes = vec![format!(
        "Computed from checkpoint of {} entries, SHA-256 root {}, of election {}. Verify with: tamga audit",
        stamp.size, stamp.sha256, stamp.election
    )];
    notes.extend(certain.into_iter().flat_map(|certain| summary_lines(certain, definition, Language::En)));
    let mut report = typed_object(
        "ElectionReport",
        json!({
            "Format": "precinct-level",
            "GeneratedDate": generated,
            "IsTest": stamp.rehearsal,
            "Issuer": issuer.map_or("", |issuer| &issuer.title.en),
            "IssuerAbbreviation": issuer.map_or("", |issuer| &issuer.name),
            "Notes": notes.join("\n"),
            "SequenceStart": 1,
            "SequenceEnd": 1,
            "Status": status,
            "VendorApplicationId": concat!("tamga ", env!("CARGO_PKG_VERSION")),
            "ExternalIdentifier": [
                external("checkpoint-size", &stamp.size.to_string()),
                external("checkpoint-sha256", &stamp.sha256),
            ],
        }),
    );
    let parties = rules::parties(definition);
    if !parties.is_empty() {
        report["Party"] = parties.into();
    }
    let fields = json!({
        "ElectionScopeId": nation(),
        "StartDate": date,
        "EndDate": date,
        "Name": title(&election.title),
        "Type": if is_runoff(definition) { "runoff" } else { "general" },
        "ExternalIdentifier": [external("tamga-election-id", &stamp.election)],
        "Candidate": candidates,
    });
    let election = LazyObject::new(typed_object("Election", fields))
        .with_array("BallotCounts", ballot_counts(results, definition).map(LazyObject::new))
        .with_array("Contest", contests);
    LazyObject::new(report)
        .with_array("Election", std::iter::once(election))
        .with_array("GpUnit", reporting_units(results, territories, definition).map(LazyObject::new))
}

fn is_runoff(definition: &Definition) -> bool {
    definition.choices().round == Round::Second
}

/// Returns whether a constituency's count is complete: all hand counts are in, no recount is pending, and the result is
/// decided.
fn is_complete(row: &ContestFigures, result: &CertainResult) -> bool {
    row.hand.coverage.is_complete() && result.is_decided() && row.recounts().is_empty()
}

/// Returns the local date on which the first ordinary station opens, or the first station of any kind if there are no
/// ordinary ones.
fn voting_day(definition: &Definition) -> String {
    let opens = |ordinary: bool| {
        let stations = definition.stations().values();
        stations.filter(|one| !ordinary || one.station_kind == StationKind::Ordinary).map(|one| one.opens_ms).min()
    };
    let opens_ms = opens(true).or_else(|| opens(false)).unwrap_or(0);
    Zone::new(definition).local(opens_ms).date().to_owned()
}

/// Formats a time as ISO 8601 in UTC, truncated to seconds.
fn instant(ms: u64) -> String {
    iso_utc(ms / 1_000 * 1_000).replace(".000Z", "Z")
}

fn external(what: &str, value: &str) -> Value {
    typed_object("ExternalIdentifier", json!({ "Type": "other", "OtherType": what, "Value": value }))
}

fn reporting_units<'a>(
    results: &'a ResultsView,
    territories: &'a [TerritoryResult],
    definition: &'a Definition,
) -> impl Iterator<Item = Value> {
    let part = |class: &str, id: String, name: Value, parts: Vec<String>| {
        let mut fields = json!({ "@id": id, "Type": class, "Name": name });
        if !parts.is_empty() {
            fields["ComposingGpUnitIds"] = json!(parts);
        }
        fields
    };
    let numbers = definition.constituencies().iter().map(|one| district(one.number));
    let mut stations: BTreeMap<u32, Vec<String>> = BTreeMap::new();
    let listed: BTreeSet<u32> = results.units.iter().map(|one| one.unit.station).collect();
    let is_listed = |station: &u32| listed.contains(station) || !definition.is_spare(*station);
    for number in definition.stations().keys().filter(|number| is_listed(number)) {
        stations.entry(definition.shown_constituency(*number)).or_default().push(station(*number));
    }
    let mut stations_of = |constituency: u32| stations.remove(&constituency).unwrap_or_default();
    let mut station_units: BTreeMap<u32, Vec<String>> = BTreeMap::new();
    for one in &results.units {
        station_units.entry(one.unit.station).or_default().push(unit(one));
    }
    // The regions hold the same stations, so listing them too would count every vote twice.
    let parts: Vec<String> = numbers.chain(stations_of(0)).collect();
    let name = in_each_language(|language| language.say("The whole country"));
    let mut nation = part("country", nation(), name, parts);
    add_electorate(&mut nation, results.roll);
    let mut units = vec![typed_object("ReportingUnit", nation)];
    for (one, row) in definition.constituencies().iter().zip(&results.tally.constituencies) {
        let mut fields = part("other", district(one.number), title(&one.title), stations_of(one.number));
        fields["OtherType"] = json!("constituency");
        fields["Number"] = json!(one.number.to_string());
        fields["IsDistricted"] = json!(true);
        fields["SubUnitsReported"] = json!(row.hand.coverage.n);
        fields["TotalSubUnits"] = json!(row.hand.coverage.of);
        units.push(typed_object("ReportingUnit", fields));
    }
    let territories: Vec<Value> =
        territories.iter().filter_map(|result| territory_unit(result, definition, is_listed)).collect();
    let stations: Vec<_> = definition.stations().values().filter(|one| is_listed(&one.number)).collect();
    let stations = stations.into_iter().map(move |one| {
        let own = station_units.remove(&one.number).unwrap_or_default();
        let mut fields = part("polling-place", station(one.number), plain(&one.title), own);
        fields["Number"] = json!(definition.station_code(one.number));
        typed_object("ReportingUnit", fields)
    });
    let precincts = results.units.iter().map(move |one| {
        let mut fields = part("precinct", unit(one), plain(&unit_code(definition, one.unit)), Vec::new());
        if definition.has_roll() {
            fields["VotersParticipated"] = json!(one.identified);
        }
        typed_object("ReportingUnit", fields)
    });
    units.into_iter().chain(stations).chain(precincts).chain(territories)
}

fn territory_unit(
    result: &TerritoryResult,
    definition: &Definition,
    is_listed: impl Fn(&u32) -> bool,
) -> Option<Value> {
    let known = definition.territory(result.territory)?;
    let districts = definition.districts_of(known.number).map(|district| territory(district.number));
    let parts: Vec<String> = districts.chain(known.stations.iter().copied().filter(is_listed).map(station)).collect();
    let mut fields = json!({
        "@id": territory(known.number),
        "Type": "other",
        "OtherType": if known.is_region() { "region" } else { "district" },
        "Name": title(&known.title),
        "Number": known.number.to_string(),
        "SubUnitsReported": result.protocols.n,
        "TotalSubUnits": result.protocols.of,
        "VotersParticipated": result.turnout.voters,
    });
    add_electorate(&mut fields, result.turnout.roll);
    if !parts.is_empty() {
        fields["ComposingGpUnitIds"] = json!(parts);
    }
    Some(typed_object("ReportingUnit", fields))
}

/// States a place's electorate, unless it is 0, which means that the ledger does not know it.
fn add_electorate(fields: &mut Value, roll: u64) {
    if roll > 0 {
        fields["VotersRegistered"] = json!(roll);
    }
}

/// Returns the ballot totals: the hand count for each constituency and the scanner's count for each unit
/// that has one.
fn ballot_counts<'a>(results: &'a ResultsView, definition: &'a Definition) -> impl Iterator<Item = Value> {
    let of_constituency = |row: &ContestFigures| {
        let cast: u64 = row.hand.counts.iter().sum();
        let mut fields = json!({ "Type": "total", "GpUnitId": district(row.constituency), "BallotsCast": cast });
        if let Some(invalid) = invalid_ballots(definition, &row.hand.counts) {
            fields["BallotsRejected"] = json!(invalid);
        }
        fields
    };
    let of_unit = |one: &UnitResult| json!({ "Type": "total", "GpUnitId": unit(one), "BallotsCast": one.papers, "DeviceClass": scanner() });
    let constituencies = results.tally.constituencies.iter().map(of_constituency);
    let scanned = results
        .units
        .iter()
        .filter(|one| one.papers > 0 || (definition.has_roll() && definition.has_scanner(one.unit)));
    constituencies.chain(scanned.map(of_unit)).map(|fields| typed_object("BallotCounts", fields))
}

fn scanner() -> Value {
    typed_object("DeviceClass", json!({ "Type": "opscan-precinct" }))
}

fn candidate_id(constituency: u32, position: u32) -> String {
    format!("candidate-{constituency}-{position}")
}

fn candidates(constituency: &Constituency, row: &ContestFigures, result: &CertainResult) -> Vec<Value> {
    let is_named = |named: &[ElectedCandidate], position| named.iter().any(|one| one.position == position);
    let winner = if result.has_open_acts { "projected-winner" } else { "winner" };
    let one = |candidate: &tamga_ledger::kinds::Candidate| {
        let mut fields = json!({
            "@id": candidate_id(constituency.number, candidate.position),
            "BallotName": text(&[("ky", &candidate.name_ky), ("ru", &candidate.name_ru)]),
        });
        if result.other_declaration.is_some() {
            // The format has one status for each candidate, so the report's notes give the two outcomes instead.
        } else if row.standing.seated.contains(&candidate.position) {
            fields["PostElectionStatus"] = json!(if result.is_decided() { winner } else { "projected-winner" });
        } else if !result.is_decided() && is_named(&result.elected, candidate.position) {
            fields["PostElectionStatus"] = json!(winner);
        } else if is_named(&result.advancing, candidate.position) {
            fields["PostElectionStatus"] = json!("advanced-to-runoff");
        } else if row.standing.without_seat.contains(&candidate.position) {
            fields["PostElectionStatus"] = json!("withdrawn");
        }
        typed_object("Candidate", fields)
    };
    constituency.candidates.iter().map(one).collect()
}

fn contest<'a>(
    constituency: &'a Constituency,
    row: &'a ContestFigures,
    result: &CertainResult,
    territories: &'a [TerritoryResult],
    results: &'a ResultsView,
    definition: &Definition,
) -> LazyObject<'a> {
    let number = constituency.number;
    let kind = BallotKind::new(definition, number);
    let has_machine = definition.has_roll() || row.machine.coverage.n > 0;
    let is_counted = |one: &&UnitResult| one.constituency == number && !results.tally.annulled.contains(&one.unit);
    let units: Vec<&UnitResult> = results.units.iter().filter(is_counted).collect();
    let recounted = if result.excludes_recounts() { &results.tally.awaiting_recount[..] } else { &[] };
    let mut selections: Vec<(usize, Value)> = Vec::new();
    for candidate in &constituency.candidates {
        let place = candidate.position as usize - 1;
        let fields = json!({
            "@id": format!("selection-{number}-{}", candidate.position),
            "SequenceOrder": definition.ballot_number(number, candidate.position),
        });
        selections.push((place, rules::build_selection(kind, number, candidate, fields)));
    }
    let against = constituency.candidates.len();
    let last = constituency.candidates.iter().map(|one| definition.ballot_number(number, one.position)).max();
    let fields = json!({
        "@id": format!("selection-{number}-against-all"),
        "Selection": in_each_language(|language| language.say("Against all")),
        "SequenceOrder": last.map_or(1, |last| u64::from(last) + 1),
    });
    if !omits_against_all(definition) {
        selections.push((against, typed_object("BallotMeasureSelection", fields)));
    }
    let selections = selections.into_iter().map(move |(place, fields)| {
        let counts = total_counts(number, place, row, has_machine).into_iter();
        let of_units = units.clone().into_iter().flat_map(move |one| unit_counts(one, place, recounted));
        let counts = counts.chain(of_units).chain(territory_counts(number, place, territories));
        LazyObject::new(fields).with_array("VoteCounts", counts.map(LazyObject::new))
    });
    let done = if is_complete(row, result) { "completed" } else { "in-process" };
    let contest = rules::build_contest(
        definition,
        constituency,
        json!({
            "@id": format!("contest-{number}"),
            "Name": constituency.title.en,
            "BallotTitle": title(&constituency.title),
            "ElectionDistrictId": district(number),
            "SubUnitsReported": row.hand.coverage.n,
            "TotalSubUnits": row.hand.coverage.of,
            "CountStatus": [typed_object("CountStatus", json!({ "Type": "total", "Status": done }))],
        }),
    );
    LazyObject::new(contest).with_array("ContestSelection", selections)
}

/// Returns each territory's published hand count for one ballot position.
fn territory_counts(number: u32, place: usize, territories: &[TerritoryResult]) -> Vec<Value> {
    let count = |result: &TerritoryResult| {
        let shown = result.constituencies.iter().find(|shown| shown.constituency == number)?;
        let figure = shown.counts.get(place)?;
        let fields = json!({ "Type": "election-day", "GpUnitId": territory(result.territory), "Count": figure });
        Some(typed_object("VoteCounts", fields))
    };
    territories.iter().filter_map(count).collect()
}

/// Returns one ballot position's hand and machine counts for the constituency.
fn total_counts(number: u32, place: usize, row: &ContestFigures, has_machine: bool) -> Vec<Value> {
    let count = |fields: Value| typed_object("VoteCounts", fields);
    let at = |counts: &[u64]| counts.get(place).copied();
    let mut all = Vec::new();
    let sums = [(&row.hand, false), (&row.machine, true)];
    for (basis, machine) in sums.into_iter().filter(|(_, machine)| has_machine || !machine) {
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
    all
}

/// Returns one ballot position's hand and machine counts for a unit. Counts that the ledger does not show are omitted
/// or marked as suppressed.
fn unit_counts(one: &UnitResult, place: usize, recounted: &[UnitId]) -> Vec<Value> {
    let count = |figure: u64| {
        typed_object("VoteCounts", json!({ "Type": "election-day", "GpUnitId": unit(one), "Count": figure }))
    };
    let with_field = |figure: u64, name: &str, value: Value| {
        let mut fields = count(figure);
        fields[name] = value;
        fields
    };
    let at = |counts: &[u64]| counts.get(place).copied();
    let is_hidden = one.withheld == Some(UnitWithheld::TooFewPapers);
    let hidden = is_hidden.then(|| with_field(0, "IsSuppressedForPrivacy", json!(true)));
    let hand = one.hand.as_deref().and_then(at).filter(|_| !recounted.contains(&one.unit)).map(count);
    let machine = one.machine.as_deref().and_then(at).map(|figure| with_field(figure, "DeviceClass", scanner()));
    [hidden, hand, machine].into_iter().flatten().collect()
}
