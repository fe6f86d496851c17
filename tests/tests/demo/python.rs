//! Reads the figures with the Python package, which shares no code with the programs.

use super::Demo;
use super::figures::{Figures, Kind, items, unit_place};
use crate::prelude::*;
use tamga_test_election::tools::checker_python;

const SCRIPT: &str = "
import json, sys
sys.path.insert(0, sys.argv[1])
from tamga_check.api import Election
ledger = Election(sys.argv[2]).audit(sys.argv[3])
print(json.dumps({name: getattr(ledger, name)() for name in sys.argv[4:]}))
";

pub(super) async fn compare(demo: &Demo, expected: &Figures) {
    let package = concat!(env!("CARGO_MANIFEST_DIR"), "/checker");
    let methods =
        ["results", "unit_results", "territories", "territory_results", "turnout", "stations", "protocol_lines"];
    let copy = demo.path("copy");
    let arguments = [&["-B", "-c", SCRIPT, package, demo.genesis(), &copy], &methods[..]].concat();
    let rows = run(checker_python().into(), &arguments).await.ended_with(0).json();

    let columns = [
        (Kind::TotalHand, "results", "constituency", "votes"),
        (Kind::TotalMachine, "results", "constituency", "machine_votes"),
        (Kind::UnitHand, "unit_results", "unit", "votes"),
        (Kind::UnitMachine, "unit_results", "unit", "machine_votes"),
        (Kind::TerritoryVoters, "territories", "territory", "voters"),
        (Kind::TerritoryHand, "territory_results", "territory", "votes"),
    ];
    let mut figures = Figures::new("Python", &[&columns.map(|(kind, ..)| kind)[..], &[Kind::Turnout]].concat());
    for (kind, method, place, column) in columns {
        for row in items(&rows[method]) {
            let place = match kind {
                Kind::UnitHand | Kind::UnitMachine => unit_place(row),
                Kind::TerritoryHand => format!("{}/{}", row[place], row["constituency"]),
                _ => row[place].to_string(),
            };
            figures.add(kind, &place, row[column].as_u64());
        }
    }
    let voters = |method: &str| {
        let rows = items(&rows[method]).iter();
        rows.map(|row| row["local"].as_u64().unwrap() + row["remote"].as_u64().unwrap()).collect::<Vec<_>>()
    };
    figures.add(Kind::Turnout, "", voters("turnout"));
    assert_eq!(figures.compare(expected), Vec::<String>::new());
    assert_eq!(Some(&voters("stations").iter().sum()), voters("turnout").last());

    let mut in_api = BTreeMap::new();
    for station in demo.codes.keys() {
        for unit in items(&demo.api(&format!("units/{station}")).await["units"]) {
            let lines = items(&unit["hand"]["lines"]).iter();
            in_api.extend(
                lines.map(|line| (format!("{} {}", unit_place(&unit["unit"]), line["code"]), line["value"].as_u64())),
            );
        }
    }
    // The API gives 0 for a line that is withheld.
    let lines = items(&rows["protocol_lines"]).iter();
    let lines = lines.map(|row| (format!("{} {}", unit_place(row), row["line"]), row["value"].as_u64().or(Some(0))));
    assert_eq!(lines.collect::<BTreeMap<_, _>>(), in_api);
}
