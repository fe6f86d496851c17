//! Runs the demo, and checks that every way of reading its results gives the same figures.
//!
//! The demo itself compares the totals with the votes that its voters cast. `TAMGA_DEMO_SEED` selects other voters.

mod figures;
mod files;
mod python;
mod site;
mod tables;

use crate::prelude::*;
use clap::Parser as _;
use figures::{Figures, Kind};
use std::sync::OnceLock;
use tamga_simulations::arguments::Options;
use tamga_simulations::console::Console;
use tamga_simulations::election_day::run_election;
use tamga_simulations::scale::Size;
use tamga_simulations::schedule::cumulative;

const SCALE: f64 = 0.0005;

/// The first round of a finished demo, whose nodes are still running.
struct Demo {
    folder: PathBuf,
    node: SocketAddr,
    report: Value,
    /// The code of each station by its number, the spare included.
    codes: BTreeMap<String, String>,
}

impl Demo {
    fn genesis(&self) -> &str {
        self.report["election_id"].as_str().unwrap()
    }

    /// Returns the place of a unit that a table names by its station's code.
    fn find_place(&self, code: &str, unit: &str) -> String {
        let found = self.codes.iter().find(|(_, known)| *known == code);
        format!("{}/{unit}", found.unwrap_or_else(|| panic!("no station has the code {code:?}")).0)
    }

    fn path(&self, name: &str) -> String {
        self.folder.join(name).to_str().unwrap().to_owned()
    }

    /// Runs a command of `tamga` on the copy that the demo downloaded, and returns its JSON.
    async fn tamga(&self, command: &str, more: &[&str]) -> Value {
        let copy = self.path("copy");
        let arguments = [&["--lang", "en", "--json", command, &copy, "--genesis", self.genesis()], more].concat();
        run(tamga(), &arguments).await.ended_with(0).json()
    }
}

fn read_json(file: &Path) -> Value {
    serde_json::from_slice(&std::fs::read(file).unwrap()).unwrap()
}

/// Reads the stations' codes from the ballots that `--manual-audit` writes. Without that option, there are none.
fn read_codes(folder: &Path) -> BTreeMap<String, String> {
    let file = folder.join("ballot-bags.json");
    let content = if file.exists() { read_json(&file) } else { Value::Null };
    let name = |bag: &Value| (bag["unit"]["station"].to_string(), bag["station"].as_str().unwrap().to_owned());
    figures::items(&content["bags"]).iter().map(name).collect()
}

/// Runs the demo with these options, and then `check` while its nodes serve. `round` is the first round's folder.
async fn with_demo(options: &str, round: &str, check: impl AsyncFnOnce(Demo)) {
    let root = tempfile::tempdir().unwrap();
    let dir = root.path().join("demo");
    let report = root.path().join("report.json");
    let seed = std::env::var("TAMGA_DEMO_SEED").unwrap_or_else(|_| "2025".to_owned());
    let paths = ["--dir", dir.to_str().unwrap(), "--report", report.to_str().unwrap(), "--seed", &seed];
    let options = Options::parse_from("election-day --serve".split(' ').chain(options.split(' ')).chain(paths));
    let verdict = OnceLock::new();
    let checked = async {
        while verdict.get().is_none() {
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
        assert_eq!(verdict.get(), Some(&true));
        let folder = dir.join(round);
        let node = read_json(&folder.join("node-1/data/addresses.json"))["public"].as_str().unwrap().parse().unwrap();
        check(Demo { codes: read_codes(&folder), folder, node, report: read_json(&report) }).await;
    };
    let console = Console::default();
    tokio::select! {
        ended = Box::pin(run_election(&options, &console, &verdict)) => panic!("the election ended: {ended:?}"),
        () = Box::pin(checked) => {}
    }
}

/// Compares the site, the API, the commands, the exports and the court's report, and returns their common figures.
async fn compare_all_readers(demo: &Demo) -> Figures {
    let results = demo.tamga("results", &[]).await;
    let expected = Figures::from_results(&results);
    expected.assert_parts_add_up();
    assert_eq!(expected.get(Kind::Turnout, ""), cumulative(&Size::at(SCALE).unwrap()), "the curve of 2025");
    let by_hand_only = expected.places(Kind::UnitHand).filter(|unit| expected.get(Kind::UnitMachine, unit).is_empty());
    let by_hand_only: Vec<&str> = by_hand_only.collect();
    let differing: Vec<&str> = expected.places(Kind::Difference).collect();
    assert!(!by_hand_only.is_empty() && !differing.is_empty(), "the seed must give both kinds of station");
    assert!(demo.report["documents"]["intact"].as_u64().unwrap() > 0, "{}", demo.report["documents"]);

    let mut mismatches = Vec::new();
    let mut sources = vec![site::read_api(demo).await, site::read_pages(demo).await, site::read_downloads(demo).await];
    sources.extend(files::read_exports(demo).await);
    sources.push(files::read_anomalies(demo).await);
    for source in &sources {
        mismatches.extend(source.compare(&expected));
    }
    assert!(mismatches.is_empty(), "{}", mismatches.join("\n"));
    for unit in [by_hand_only[0], differing[0]] {
        files::check_unit_and_court_report(demo, unit, &expected).await;
    }
    expected
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/release stories: slow"]
async fn every_reader_of_a_parliamentary_demo_gives_the_same_figures() {
    with_demo(&format!("--nodes 3 --scale {SCALE} --manual-audit"), "", async |demo| {
        let figures = compare_all_readers(&demo).await;
        assert!(figures.places(Kind::TerritoryHand).count() > 8);
        assert!(figures.places(Kind::RemoteHand).next().is_some(), "the seed must give an opened total");
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/run: needs the Python checker's packages"]
async fn every_reader_of_a_presidential_demo_and_the_python_package_give_the_same_figures() {
    with_demo(&format!("--nodes 3 --scale {SCALE} --election president --manual-audit"), "round-1", async |demo| {
        let figures = compare_all_readers(&demo).await;
        assert!(figures.places(Kind::TerritoryHand).count() > 8);
        python::compare(&demo, &figures).await;
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "manual: writes the README's picture, and needs Chromium"]
async fn take_the_readme_picture() {
    let chromium = tools::chromium();
    with_demo("--tour", "", async |demo| {
        let page = format!("http://{}/en/", demo.node);
        Program::from_browser_script("readme-picture.mjs").arg(chromium).arg(page).check().await;
    })
    .await;
}
