//! Validates NIST SP 1500-100 results against the standard's schema.

use crate::exports::stamp;
use crate::prelude::*;
use tamga_client::report::nist_report;
use tamga_test_election::tools::data_path;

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
