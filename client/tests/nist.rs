//! Checks NIST SP 1500-100 results against the standard's schema, and adds them up as a program would.

use crate::exports::stamp;
use crate::prelude::*;
use tamga_ledger::definition::Territory;
use tamga_test_election::protocols::ProtocolsPlan;
use tamga_test_election::tools::data_path;
use tamga_verify::report::nist_report;

fn report(world: &World) -> Value {
    let state = &world.state;
    nist_report(&results(state), state.definition(), world.trust.election(), &stamp(world), state.time_ms())
}

/// Finds the schema that NIST publishes, which is stored outside the repository.
fn schema() -> PathBuf {
    let file = data_path("nist/NIST_V2_election_results_reporting.json");
    assert!(file.is_file(), "NIST's schema is missing: {}", file.display());
    file
}

/// Checks a report against the schema.
pub(crate) fn assert_valid(report: &Value) {
    let file = schema();
    let mut schemas = boon::Schemas::new();
    let mut compiler = boon::Compiler::new();
    compiler.add_resource("nist.json", serde_json::from_slice(&std::fs::read(file).unwrap()).unwrap()).unwrap();
    let schema = compiler.compile("nist.json", &mut schemas).unwrap();
    assert_eq!(schemas.validate(report, schema).map_err(|error| error.to_string()), Ok(()));
}

#[test]
#[ignore = ".ci/run: needs outside data"]
fn nist_export_validates_against_the_nist_schema() {
    let file = schema();
    let read = |file: &Path| -> Value { serde_json::from_slice(&std::fs::read(file).unwrap()).unwrap() };
    let mut schemas = boon::Schemas::new();
    let mut compiler = boon::Compiler::new();
    compiler.add_resource("nist.json", read(&file)).unwrap();
    let schema = compiler.compile("nist.json", &mut schemas).unwrap();
    let check = |report: &Value| schemas.validate(report, schema).map_err(|error| error.to_string());
    assert_eq!(check(&read(&file.with_file_name("example_that_validates.json"))), Ok(()));

    let finished = World::finished();
    let old = World::finished_in(Setting::version(1));
    let mut counted = World::newest();
    counted.seal_roll();
    counted.open_all();
    counted.vote();
    for world in [&World::newest(), &counted, &finished, &old] {
        assert_eq!(check(&report(world)), Ok(()));
    }
    // Check that the schema is strict, by giving it an unknown field and by omitting a required one.
    let mut wrong = report(&finished);
    wrong["Election"][0]["Contest"][0]["BallotSelection"] = Value::Array(Vec::new());
    assert!(check(&wrong).is_err());
    let mut wrong = report(&finished);
    wrong["Election"][0]["BallotCounts"][0].as_object_mut().unwrap().remove("GpUnitId");
    assert!(check(&wrong).is_err());
}

/// Adds up a selection's hand counts over the parts of the reporting unit `id`, down to the smallest ones. Remote
/// ballots belong to no part, so they are added where the file reports them.
fn sum_parts(report: &Value, counts: &[Value], id: &Value) -> u64 {
    let unit = report["GpUnit"].as_array().unwrap().iter().find(|unit| unit["@id"] == *id).unwrap();
    let parts = unit["ComposingGpUnitIds"].as_array();
    let own = counts.iter().filter(|count| count["GpUnitId"] == *id && (parts.is_none() || count["Type"] == "other"));
    own.map(|count| count["Count"].as_u64().unwrap()).sum::<u64>()
        + parts.into_iter().flatten().map(|part| sum_parts(report, counts, part)).sum::<u64>()
}

#[test]
fn parts_of_every_reporting_unit_add_up_to_its_count() {
    let mut plan = ProtocolsPlan::with_stations(&[2, 2], &[(1, 200), (1, 200), (2, 200), (2, 200)]);
    plan.settings().remote_ballots_max = vec![50, 50];
    let title = plan.election().title;
    // The first region has a district, and both regions cross the border between the constituencies.
    plan.extra.territories = [(1, 0, vec![1]), (2, 1, vec![3]), (3, 0, vec![2, 4])]
        .map(|(number, parent, stations)| Territory::new(number, parent, title.clone(), stations))
        .into();
    let mut world = plan.found();
    for (station, votes) in [(1, [60, 70]), (2, [100, 30]), (3, [41, 52]), (4, [83, 14])] {
        assert!(world.publish(station, &[votes[0], votes[1], 0, 0]).is_accepted());
    }
    assert!(world.publish_remote_total(1, Basis::Hand, &[10, 20, 0, 0]).is_accepted());
    let ledger = SavedLedger::new(&plan.election(), &world);
    ledger.output("export copy --out tables");
    let report: Value = serde_json::from_str(&ledger.file("tables/nist-sp-1500-100.json")).unwrap();

    let election = &report["Election"][0];
    let mut national = Vec::new();
    let mut checked = BTreeSet::new();
    for contest in election["Contest"].as_array().unwrap() {
        for selection in &contest["ContestSelection"].as_array().unwrap()[..2] {
            let mut counts = selection["VoteCounts"].as_array().unwrap().clone();
            counts.retain(|count| count["DeviceClass"].is_null());
            for count in counts.iter().filter(|count| count["Type"] != "other") {
                assert_eq!(count["Count"], sum_parts(&report, &counts, &count["GpUnitId"]), "{count}");
                checked.insert(count["GpUnitId"].to_string());
            }
            national.push(sum_parts(&report, &counts, &election["ElectionScopeId"]));
        }
    }
    assert_eq!(national, [170, 120, 124, 66]);
    assert_eq!(checked.len(), 2 + 3 + 4, "constituencies, territories and units: {checked:?}");
}
