//! Real elections go from their unedited tables to their official outcomes, and pass both auditors.

use super::{Computer, pluck};
use crate::prelude::*;
use tamga_test_election::tools::{checker_python, data_path};

/// The answers that the elections with lists share.
const USUAL_LISTS: &str = "threshold-base=valid-ballots national-threshold=none regional-threshold=none ceiling=3000 \
                           constituency=constituency whole-law=yes";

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

/// Defines `demo` in at most two runs. The second only has those answers for which the first's draft has a line.
/// Each is `KEY=ANSWER`, where the key of a column may be its number.
async fn define_in_two_runs(folder: &Path, table: &str, options: &str, answers: &str) -> (Computer, Value) {
    let computer = Computer::new();
    std::os::unix::fs::symlink(folder, computer.reader.desk().join("data")).unwrap();
    let line = format!("protocols define data/{table} --out demo --publish-small-stations {options}");
    let first = computer.command(&line).run().await.json();
    if first["outcome"] == "written" {
        return (computer, first);
    }
    let answers: BTreeMap<&str, &str> = answers.split(' ').filter_map(|one| one.split_once('=')).collect();
    let mut column = None;
    let answer = |line: &str| {
        column = column.or_else(|| (line == "[columns]").then_some(0));
        let entry = line.trim_start_matches("# ").split_once(" = \"");
        let is_key = |key: &&str| key.starts_with('"') || !key.contains(' ');
        let Some(key) = entry.map(|(key, _)| key).filter(is_key) else {
            return format!(
                "{line}
"
            );
        };
        column = column.map(|number| number + 1);
        let answer = answers.get(key).or_else(|| answers.get(&*column?.to_string()));
        // A column may have the name of another question, as `seats` does.
        let answer = answer.filter(|answer| column.is_none() || answer.starts_with(char::is_alphabetic));
        answer.map_or_else(
            || {
                format!(
                    "{line}
"
                )
            },
            |answer| {
                format!(
                    "{key} = {answer:?}
"
                )
            },
        )
    };
    let draft = first["draft"].as_str().unwrap_or_else(|| panic!("{first}"));
    computer.write(draft, &computer.read(draft).lines().map(answer).collect::<String>());
    let mut messages = first["questions"].as_array().unwrap().iter().filter(|one| one["code"] == "workflow.rows");
    let row = messages.find_map(|one| one["message"].as_str()?.strip_prefix("row ")?.split(':').next());
    let skipped = row.map(|row| format!(" --skip-rows {row}")).unwrap_or_default();
    let defined = computer.run(0, &(line + &skipped)).await;
    (computer, defined)
}

impl RealElection {
    /// Runs the guide's three commands, and requires the Python checker to find the same votes and outcomes.
    async fn publish(election: &str, table: &str, options: &str, answers: &str) -> Self {
        let (mut computer, defined) = define_in_two_runs(&find_folder(election), table, options, answers).await;
        let served = computer.serve(&format!("protocols rehearse demo data/{table} --confirm-zeros")).await;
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
    let election =
        RealElection::publish("ge-2018-president", &format!("{round}.csv"), options, "ceiling=3000 base=valid-ballots")
            .await;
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
    let options = "--rule closed-lists --candidates data/parties.csv";
    let answers = format!("seats=120 method=largest-remainder threshold=1% cap=60 {USUAL_LISTS}");
    let election = RealElection::publish("ge-2020-parliament", "lists.csv", options, &answers).await;
    let official = read_official("ge-2020-parliament");
    assert_eq!(election.map_votes(0), official["list_votes"]);
    assert_eq!(election.map_seats(0), official["list_seats"]);
}

#[tokio::test]
#[ignore = ".ci/release: needs outside data"]
async fn georgia_2020_fills_13_constituencies_outright() {
    let answers = "ceiling=2000 base=valid-ballots advancing=2 constituency=constituency";
    let election = RealElection::publish("ge-2020-parliament", "constituencies.csv", "--rule majority", answers).await;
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
    let answers = format!("method=dhondt threshold=3% cap=none seats={} {USUAL_LISTS}", seats.join(","));
    let election = RealElection::publish("al-2017-parliament", "stations.csv", "--rule closed-lists", &answers).await;
    for index in 0..official.len() {
        let name = election.defined["constituencies"][index]["title"]["en"].as_str().unwrap();
        assert_eq!(election.map_seats(index), official[name]["won"], "{name}");
    }
}

async fn check_taiwanese_winners(folder: &str, rule: &str, winners: usize) {
    let election = RealElection::publish(
        folder,
        "stations.csv",
        &format!("--rule {rule} --candidates data/official.csv"),
        "ceiling=3000 whole-law=yes",
    )
    .await;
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
    let answers = "majority=>50% majority-base=electorate turnout=none ceiling=3000";
    let election = RealElection::publish("tw-2022-referendum", "stations.csv", "--rule referendum", answers).await;
    let official = read_official("tw-2022-referendum");
    assert_eq!(election.results[0]["counts"], json!([official["yes"], official["no"], 0, official["invalid"]]));
    assert_eq!(election.results[0]["turnout"]["roll"], official["voters"]);
    assert_eq!(election.results[0]["outcome"], "rejected");
}

/// Answers that these columns are candidates.
fn name_piles(columns: std::ops::RangeInclusive<u32>) -> String {
    columns.map(|column| format!("{column}=candidate")).collect::<Vec<_>>().join(" ")
}

#[tokio::test]
#[ignore = ".ci/release: needs outside data"]
async fn kyrgyz_totals_give_the_official_outcomes() {
    let folder = find_folder("kg-national-totals");
    let lists = "seats=120 method=largest-remainder cap=65 no_invalid=true ceiling=3000000 threshold-base=valid-ballots \
                 national-threshold=none regional-threshold=none whole-law=yes";
    for (day, seats) in [("2010-10-10", json!([28, 26, 25, 23, 18])), ("2015-10-04", json!([38, 28, 18, 13, 12, 11]))] {
        let answers = format!("{lists} threshold=none election=only:{day}");
        let (_, defined) = define_in_two_runs(&folder, "lists.csv", "--rule closed-lists", &answers).await;
        assert_eq!(defined["contests"][0]["seats"].as_object().unwrap().values().cloned().collect::<Value>(), seats);
    }
    let answers = "majority=>50% majority-base=all-ballots turnout=30% turnout-base=all-ballots";
    let (_, defined) = define_in_two_runs(&folder, "referendum.csv", "--rule referendum", answers).await;
    assert_eq!(defined["contests"][0]["outcome"], "adopted");

    let columns = "list=name announced_votes=count place=ignore sum_of_2413_stations=ignore announced_per_cent=ignore";
    let answers = format!("{lists} threshold=7% {columns} {}", name_piles(7..=22));
    let (_, defined) =
        define_in_two_runs(&data_path("tables"), "kg-2020-totals.csv", "--rule closed-lists", &answers).await;
    assert_eq!(defined["contests"][0]["named"], json!([1, 4, 8, 15]));
}

#[tokio::test]
#[ignore = ".ci/release: needs outside data"]
async fn armenian_workbook_seats_its_four_lists() {
    let columns = "1=district 2=station 6=electorate 7=took-part 15=invalid".split(' ').map(str::to_owned);
    let votes = (16..=24).map(|column| format!("{column}=candidate"));
    let others = [3, 4, 5, 8, 9, 10, 11, 12, 13, 14, 25].map(|column| format!("{column}=ignore"));
    let columns: Vec<String> = columns.chain(votes).chain(others).collect();
    let answers =
        format!("seats=101 method=largest-remainder threshold=5% cap=none {USUAL_LISTS} {}", columns.join(" "));
    let table = "armenia-2017/results-by-station.xlsx";
    let (_, defined) = define_in_two_runs(&data_path("tables"), table, "--rule closed-lists", &answers).await;
    assert_eq!(defined["contests"][0]["named"], json!([1, 4, 6, 9]));
}
