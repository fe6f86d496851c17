//! The election's fields and checks, as the data from which the page builds its form.
//!
//! The phone checks figures offline, but knows nothing about control relations. Each side of a relation is a weighted
//! sum, so the ledger's own evaluation yields the weights, and the phone only multiplies and adds.

use super::translate_all;
use crate::Election;
use crate::election::describe_excess;
use axum::body::Bytes;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use tamga_author::paper_protocol::describe_relation;
use tamga_ledger::forms::sides;
use tamga_ledger::judge::Disclosure;
use tamga_ledger::kinds::Relation;
use tamga_words::Language;

/// The figures that follow the form's lines in a check: all candidates together, against all, and invalid ballots.
const VOTE_SUMS: usize = 3;
const DAY_MS: u64 = 86_400_000;

/// All that a phone needs in order to fill in any station's protocol.
pub(super) struct Forms {
    pub(super) json: Bytes,
    /// The digest of `json`, so that a phone downloads it only once.
    pub(super) digest: String,
    /// The day of voting, as a number. It keeps a copy that was queued in a rehearsal or a first round out of the next
    /// inbox at the same address. Unlike the digest, it survives the correction of a name.
    pub(super) election: String,
}

impl Forms {
    pub(super) fn new(election: &Election) -> Self {
        let form = election.form();
        let stations = election.definition().stations();
        let mut by_constituency: BTreeMap<u32, Vec<u32>> = BTreeMap::new();
        for &number in stations.keys() {
            by_constituency.entry(election.definition().shown_constituency(number)).or_default().push(number);
        }
        let mut lines = Vec::new();
        let mut ballots = Vec::new();
        for stations in by_constituency.values() {
            lines = translate_labels(election, stations[0]);
            ballots.push(json!({ "stations": stations, "labels": lines.split_off(form.lines.len()) }));
        }
        let units = stations.values().map(|station| (station.number, station.units.last().copied().unwrap_or(1)));
        let mut by_ceiling: BTreeMap<u64, Vec<u32>> = BTreeMap::new();
        for &number in stations.keys() {
            by_ceiling.entry(election.definition().ceiling(number)).or_default().push(number);
        }
        // The most common ceiling needs no list of stations.
        let usual = by_ceiling.iter().max_by_key(|(_, stations)| stations.len()).map_or(0, |(ceiling, _)| *ceiling);
        by_ceiling.remove(&usual);
        let others = by_ceiling.iter().flat_map(|(ceiling, stations)| stations.iter().map(move |one| (one, ceiling)));
        let opens_ms = stations.values().map(|station| station.opens_ms).max();
        let day = (opens_ms.unwrap_or(0) / DAY_MS).to_string();
        let labels = election.definition().station_labels().iter();
        let codes: BTreeMap<u32, String> = labels.map(|label| (label.station, label.full_code())).collect();
        let mut json = json!({
            "election": day,
            "title": translate_all(|language| election.title(language).to_owned()),
            "lines": lines,
            "checks": form.relations.iter().filter_map(|relation| derive_check(election, relation)).collect::<Value>(),
            "ceilings": {
                "usual": usual,
                "stations": others.collect::<BTreeMap<_, _>>(),
                "text": translate_all(|language| describe_excess(&"{ballots}", &"{ceiling}", language)),
            },
            "ballots": ballots,
            "units": units.filter(|(_, last)| *last > 1).collect::<BTreeMap<_, _>>(),
        });
        if !codes.is_empty() {
            json["codes"] = json!(codes);
        }
        let json = json.to_string();
        Self { digest: blake3::hash(json.as_bytes()).to_string(), json: json.into(), election: day }
    }
}

/// Returns the label of each of a station's figures, in every language.
fn translate_labels(election: &Election, station: u32) -> Vec<Value> {
    let [ky, ru, en] = Language::ALL.map(|language| election.labels(station, language));
    let translate = |index: usize| translate_all(|language| language.select(&ky[index], &ru[index], &en[index]).into());
    (0..en.len()).map(translate).collect()
}

/// Finds the weight of each figure in a relation, by evaluating it for protocols in which only that figure is 1.
fn derive_check(election: &Election, relation: &Relation) -> Option<Value> {
    let count = election.form().lines.len() + VOTE_SUMS;
    let mut left = Vec::new();
    let mut right = Vec::new();
    for place in 0..count {
        let figures: Vec<u32> = (0..count).map(|other| u32::from(other == place)).collect();
        let (lines, counts) = election.split(&figures);
        let sides = sides(relation, |operand| Disclosure::from_counts(&counts).figure(operand, &lines))?;
        left.push(u64::try_from(sides.left).ok()?);
        right.push(u64::try_from(sides.right).ok()?);
    }
    let text = translate_all(|language| describe_relation(relation, [&"{first}", &"{second}"], language));
    Some(json!({ "left": left, "right": right, "comparator": relation.comparator, "text": text }))
}
