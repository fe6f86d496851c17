//! Reads the figures of the HTTP API and of the NIST file.

use super::expected::{Figure, Part, Whose};
use super::site::PublishedSite;
use super::truth::Truth;
use super::{Comparison, Source};
use serde_json::Value;
use tamga_ledger::state::State;
use tamga_site::json;
use tamga_verify::report::{Stamp, write_nist_report};
use tamga_verify::verify::{CertainView, ResultsView};

const TURNOUT: [(&str, &str); 3] =
    [("/turnout/voters", "legal-voters"), ("/turnout/roll", "roll"), ("/turnout/hundredths", "legal-turnout")];

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn read_place(value: &Value) -> Option<u32> {
    value.as_u64().map(|number| number as u32)
}

impl Source<'_> {
    /// Checks some fields. `fields` has their JSON pointers and the names of their figures.
    fn check_fields(&mut self, value: &Value, whose: &Whose, fields: &[(&str, &str)]) {
        for (pointer, name) in fields {
            self.check(&Figure { name, whose, shown: value.pointer(pointer).and_then(Value::as_u64) });
        }
    }

    /// Checks one figure of each choice. The list may end early.
    pub(super) fn check_counts(&mut self, name: &str, whose: &Whose, counts: &[u64]) {
        for choice in 0..self.truth.count.positions {
            let whose = Whose { choice: Some(choice), ..whose.clone() };
            self.check(&Figure { name, whose: &whose, shown: counts.get(choice).copied() });
        }
    }

    fn check_list(&mut self, name: &str, whose: &Whose, counts: &Value) {
        self.check_counts(name, whose, &Vec::from_iter(list(counts).iter().filter_map(Value::as_u64)));
    }

    /// Checks a parallel count's totals of one constituency.
    fn check_copies(&mut self, totals: &Value, place: &Whose) {
        let whose = Whose { contest: read_place(&totals["constituency"]), ..place.clone() };
        self.check_list("votes", &whose, &totals["counts"]);
        self.check_list("share", &whose, &totals["shares"]);
        self.check_fields(totals, &whose, &[("/stations/n", "counted"), ("/stations/of", "due")]);
    }

    fn check_shares(&mut self, result: &Value, whose: &Whose) {
        self.check_list("votes", whose, &result["counts"]);
        self.check_list("share", whose, &result["shares"]["hundredths"]);
        self.check_fields(result, whose, &[("/base/value", "base")]);
    }
}

pub(super) fn read_api(comparison: &mut Comparison, truth: &Truth<'_>, site: &PublishedSite) {
    let results = json::results(&site.published);
    let mut source = comparison.open(truth, "api/v1/results");
    for (index, contest) in (0..truth.count.contests.len()).zip(1..) {
        let whose = Whose { contest: Some(contest), ..Whose::default() };
        if truth.count.is_parallel {
            source.check_copies(&results["parallel"]["contests"][index], &whose);
        } else {
            source.check_shares(&results["certain"][index], &whose);
            source.check_fields(&results["certain"][index], &whose, &TURNOUT);
        }
        for (basis, is_machine) in [("hand", false), ("machine", true)] {
            let count = &results["results"]["constituencies"][index][basis];
            let whose = Whose { is_machine, ..whose.clone() };
            source.check_list("votes", &whose, &count["counts"]);
            source.check_list("remote-votes", &whose, &count["remote_counts"]);
            source.check_fields(count, &whose, &[("/coverage/n", "counted")]);
        }
    }
    if truth.count.is_parallel {
        for territory in list(&results["parallel"]["territories"]) {
            let whose = Whose { territory: read_place(&territory["territory"]), ..Whose::default() };
            list(&territory["totals"]).iter().for_each(|totals| source.check_copies(totals, &whose));
        }
        return;
    }

    let mut source = comparison.open(truth, "api/v1/territories");
    for item in list(&json::territories(&site.published, truth.state().definition(), None)["items"]) {
        let whose = Whose { territory: read_place(&item["number"]), ..Whose::default() };
        source.check_fields(&item["result"], &whose, &TURNOUT);
        source.check_fields(&item["result"], &whose, &[("/protocols/n", "counted"), ("/protocols/of", "due")]);
        for shown in list(&item["result"]["constituencies"]) {
            source.check_shares(shown, &Whose { contest: read_place(&shown["constituency"]), ..whose.clone() });
        }
    }

    let progress = [("/coverage/units", "units-frozen"), ("/coverage/units_counted", "units-counted")];
    let audit = json::paper_audit(&site.published, 0, 0);
    let mut source = comparison.open(truth, "api/v1/paper-audit");
    source.check_fields(&audit, &Whose::default(), &progress);
    for contest in list(&audit["constituencies"]) {
        let whose = Whose { contest: read_place(&contest["constituency"]), ..Whose::default() };
        let fields = [("/units", "piles"), ("/units_counted", "piles-counted"), ("/discrepancies", "discrepancies")];
        source.check_fields(contest, &whose, &fields);
    }
}

pub(super) fn stamp(state: &State) -> Stamp {
    Stamp {
        election: state.election_id().to_string(),
        size: state.size().get(),
        sha256: String::new(),
        rehearsal: true,
    }
}

pub(super) fn read_nist_file(source: &mut Source<'_>, (results, certain): &(ResultsView, CertainView)) {
    let state = source.truth.state();
    let election = state.election().unwrap();
    let mut file = Vec::new();
    write_nist_report(results, certain, state.definition(), election, &stamp(state), state.time_ms(), &mut file)
        .unwrap();
    let report: Value = serde_json::from_slice(&file).unwrap();

    for place in list(&report["GpUnit"]) {
        let whose = read_place_id(&place["@id"]);
        if whose.contest.is_some() || whose.territory.is_some() {
            source.check_fields(place, &whose, &[("/SubUnitsReported", "counted"), ("/TotalSubUnits", "due")]);
        }
        if whose.territory.is_some() {
            source.check_fields(
                place,
                &whose,
                &[("/VotersRegistered", "roll"), ("/VotersParticipated", "legal-voters")],
            );
        }
    }
    for (contest, number) in list(&report["Election"][0]["Contest"]).iter().zip(1..) {
        for (choice, selection) in list(&contest["ContestSelection"]).iter().enumerate() {
            let whose = Whose { contest: Some(number), choice: Some(choice), ..Whose::default() };
            read_selection(source, list(&selection["VoteCounts"]), &whose);
        }
    }
}

/// Checks each count of one choice, and that the units and the remote total add up to the constituency's hand count.
fn read_selection(source: &mut Source<'_>, counts: &[Value], selection: &Whose) {
    let mut sum = 0;
    for count in counts.iter().filter(|count| count["IsSuppressedForPrivacy"].is_null()) {
        let whose = Whose {
            contest: selection.contest,
            choice: selection.choice,
            is_machine: !count["DeviceClass"].is_null(),
            part: (count["Type"] == "other").then_some(Part::Remote),
            ..read_place_id(&count["GpUnitId"])
        };
        source.check_fields(count, &whose, &[("/Count", "votes")]);
        if !whose.is_machine && (whose.unit.is_some() || whose.part.is_some()) {
            sum += count["Count"].as_u64().unwrap();
        }
    }
    source.check(&Figure { name: "votes", whose: selection, shown: Some(sum) });
}

fn read_place_id(id: &Value) -> Whose {
    let mut whose = Whose::default();
    match id.as_str().unwrap().split('-').collect::<Vec<_>>()[..] {
        ["gp", "constituency", number] => whose.contest = number.parse().ok(),
        ["gp", "territory", number] => whose.territory = number.parse().ok(),
        ["gp", "unit", station, unit] => (whose.station, whose.unit) = (station.parse().ok(), unit.parse().ok()),
        _ => {}
    }
    whose
}
