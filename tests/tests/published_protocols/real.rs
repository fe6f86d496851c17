//! Real elections go from their unedited tables to their official outcomes, and pass both auditors.

use super::{Computer, pluck};
use crate::prelude::*;
use tamga_test_election::tools::{checker_python, data_path};

struct RealElection {
    computer: Computer,
    /// The output of `tamga protocols define`.
    defined: Value,
    ballots: toml::Table,
    results: Vec<Value>,
}

fn find_folder(election: &str) -> PathBuf {
    data_path("elections").join(election)
}

fn read_official(election: &str) -> Value {
    serde_json::from_slice(&std::fs::read(find_folder(election).join("official.json")).unwrap()).unwrap()
}

impl RealElection {
    /// Runs the guide's three commands, and requires the Python checker to find the same votes and outcomes.
    async fn publish(election: &str, table: &str, options: &str) -> Self {
        let mut computer = Computer::new();
        std::os::unix::fs::symlink(find_folder(election), computer.reader.desk().join("data")).unwrap();
        let defined = computer
            .run(0, &format!("protocols define data/{table} --out demo --publish-small-stations {options}"))
            .await;
        let served = computer.serve(&format!("protocols rehearse demo data/{table}")).await;
        assert_eq!(served["new"], computer.read(&format!("data/{table}")).lines().count() - 1, "{served}");
        computer.run(0, "audit demo").await;
        let results = computer.read_results().await;

        computer.run(0, "download demo copy").await;
        let python = Program::new(checker_python())
            .line("-B -m tamga_check results")
            .in_folder(repository_path("tests/checker"));
        let python = python.arg(computer.reader.desk().join("copy")).arg(served["genesis"].as_str().unwrap());
        let checked = python.run().await.ended_with(0).json();
        assert_eq!(pluck(&checked["constituencies"], "outcome"), pluck(&results, "outcome"));
        let results = results.as_array().unwrap().clone();
        for row in checked["results"].as_array().unwrap() {
            assert_eq!(
                row["votes"],
                results[to_index(&row["constituency"])]["counts"][to_index(&row["position"])],
                "{row}"
            );
        }
        let ballots = toml::from_str(&computer.read("demo/constituencies.toml")).unwrap();
        Self { computer, defined, ballots, results }
    }

    /// Returns the heading of the column that holds the votes for a ballot position.
    fn find_heading(&self, constituency: usize, position: &Value) -> String {
        let candidate = &self.ballots["constituency"][constituency]["candidate"][to_index(position)];
        let roles = [
            format!("number:{}", candidate["ballot_number"]),
            format!("candidate:{}", candidate["name"]["ru"].as_str().unwrap()),
        ];
        let mut columns = self.defined["columns"].as_array().unwrap().iter();
        columns.find(|column| roles.iter().any(|role| column["role"] == *role)).unwrap()["heading"]
            .as_str()
            .unwrap()
            .to_owned()
    }

    fn list_headings(&self, constituency: usize, field: &str) -> Vec<String> {
        let chosen = self.results[constituency][field].as_array().unwrap();
        chosen.iter().map(|one| self.find_heading(constituency, &one["position"])).collect()
    }

    fn map_votes(&self, constituency: usize) -> Value {
        let counts = self.results[constituency]["counts"].as_array().unwrap();
        let votes = counts[..counts.len() - 2].iter().zip(1..);
        votes.map(|(votes, position)| (self.find_heading(constituency, &json!(position)), votes.clone())).collect()
    }

    fn map_seats(&self, constituency: usize) -> Value {
        assert_eq!(self.results[constituency]["outcome"], "allocated");
        let lists = self.results[constituency]["calculation"]["lists"].as_array().unwrap().iter();
        let seated = lists.filter(|list| list["seats"] != 0);
        seated.map(|list| (self.find_heading(constituency, &list["position"]), list["seats"].clone())).collect()
    }
}

fn to_index(number: &Value) -> usize {
    number.as_u64().unwrap() as usize - 1
}

async fn publish_georgian_round(round: &str) -> (RealElection, Value) {
    let options = "--rule majority --candidates data/candidates.csv --utc-offset +04:00";
    let election = RealElection::publish("ge-2018-president", &format!("{round}.csv"), options).await;
    let official = read_official("ge-2018-president")[round].take();
    assert_eq!(election.map_votes(0), official["votes"]);
    assert_eq!(election.results[0]["turnout"]["voters"], official["took_part"]);
    (election, official)
}

#[tokio::test]
#[ignore = ".ci/run: needs outside data"]
async fn georgia_2018_goes_to_a_second_round() {
    let (election, official) = publish_georgian_round("round1").await;
    assert_eq!(json!(election.list_headings(0, "advancing")), official["advance"]);
}

#[tokio::test]
#[ignore = ".ci/release: needs outside data"]
async fn georgia_2018_elects_its_president() {
    let (election, official) = publish_georgian_round("round2").await;
    assert_eq!(json!(election.list_headings(0, "elected")), json!([official["elected"]]));
}

#[tokio::test]
#[ignore = ".ci/release: needs outside data"]
async fn georgia_2020_allocates_its_list_seats() {
    let options = "--rule closed-lists --seats 120 --parameter method=largest-remainder --parameter threshold=1% \
                   --parameter cap=60 --candidates data/parties.csv";
    let election = RealElection::publish("ge-2020-parliament", "lists.csv", options).await;
    let official = read_official("ge-2020-parliament");
    assert_eq!(election.map_votes(0), official["list_votes"]);
    assert_eq!(election.map_seats(0), official["list_seats"]);
}

#[tokio::test]
#[ignore = ".ci/release: needs outside data"]
async fn georgia_2020_fills_13_constituencies_outright() {
    let election =
        RealElection::publish("ge-2020-parliament", "constituencies.csv", "--rule majority --ceiling 2000").await;
    let winners =
        (0..30).filter_map(|index| Some(((index + 1).to_string(), election.list_headings(index, "elected").pop()?)));
    assert_eq!(winners.collect::<Value>(), read_official("ge-2020-parliament")["recomputed_won_outright"]);
    assert_eq!(election.results.iter().filter(|result| result["second_round"] == true).count(), 17);
}

#[tokio::test]
#[ignore = ".ci/release: needs outside data"]
async fn albania_2017_allocates_its_140_seats() {
    let official: BTreeMap<String, Value> = serde_json::from_value(read_official("al-2017-parliament")).unwrap();
    let seats: Vec<String> = official.iter().map(|(name, one)| format!("{name}={}", one["seats"])).collect();
    let options =
        format!("--rule closed-lists --parameter method=dhondt --parameter threshold=3% --seats {}", seats.join(","));
    let election = RealElection::publish("al-2017-parliament", "stations.csv", &options).await;
    for index in 0..official.len() {
        let name = election.defined["constituencies"][index]["title"]["en"].as_str().unwrap();
        assert_eq!(election.map_seats(index), official[name]["won"], "{name}");
    }
}

async fn check_taiwanese_winners(folder: &str, rule: &str, winners: usize) {
    let election =
        RealElection::publish(folder, "stations.csv", &format!("--rule {rule} --candidates data/official.csv")).await;
    let votes: Vec<Value> = (0..election.results.len()).map(|index| election.map_votes(index)).collect();
    let elected: Vec<_> = (0..votes.len()).map(|index| election.list_headings(index, "elected")).collect();
    for row in election.computer.read("data/official.csv").lines().skip(1) {
        let cells: Vec<&str> = row.split(',').collect();
        let index = cells[0].parse::<usize>().unwrap() - 1;
        let heading = format!("n{}", cells[4]);
        assert_eq!(votes[index][&heading].to_string(), cells[6], "{row}");
        assert_eq!(elected[index].contains(&heading), cells[7].starts_with("elected"), "{row}");
    }
    assert_eq!(elected.concat().len(), winners);
}

#[tokio::test]
#[ignore = ".ci/release: needs outside data"]
async fn taiwan_2009_elects_its_magistrates() {
    check_taiwanese_winners("tw-2009-magistrates", "plurality", 17).await;
}

#[tokio::test]
#[ignore = ".ci/release: needs outside data"]
async fn taiwan_2009_elects_its_councils_with_reserved_seats() {
    check_taiwanese_winners("tw-2009-county-councils", "reserved-seats", 543).await;
}

#[tokio::test]
#[ignore = ".ci/release: needs outside data"]
async fn taiwan_2022_rejects_a_proposal_that_leads() {
    let options = "--rule referendum --parameter majority-base=electorate";
    let election = RealElection::publish("tw-2022-referendum", "stations.csv", options).await;
    let official = read_official("tw-2022-referendum");
    assert_eq!(election.results[0]["counts"], json!([official["yes"], official["no"], 0, official["invalid"]]));
    assert_eq!(election.results[0]["turnout"]["roll"], official["voters"]);
    assert_eq!(election.results[0]["outcome"], "rejected");
}
