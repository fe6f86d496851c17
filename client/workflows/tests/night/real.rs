//! Real tables of stations need two runs of `define`, and only their rows of zeros wait. No node runs here.

use super::{Ledger, list_problems, settings};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use tamga_ledger::tally::{CertainResult, Outcome};
use tamga_ledger::testing::certain_results;
use tamga_test_election::tools::data_path;
use tamga_words::Language;
use tamga_workflows::define::{DefinedElection, ElectionSettings, define_or_ask};
use tamga_workflows::import::ImportRequest;
use tamga_workflows::table::{Mapping, TableInput};

const USUAL_LISTS: &str = "threshold-base=valid-ballots national-threshold=none regional-threshold=none ceiling=3000 \
                           constituency=constituency whole-law=yes";

fn read(file: &str) -> String {
    std::fs::read_to_string(data_path("elections").join(file)).unwrap()
}

fn read_official(election: &str) -> Value {
    serde_json::from_str(&read(&format!("{election}/official.json"))).unwrap()
}

/// Runs `define`, gives those `answers` for which its draft has a line, and runs it again.
fn define_in_two_runs(table: &str, candidates: Option<&str>, rule: &str, answers: &str) -> DefinedElection {
    let candidates = candidates.map(|file| TableInput::new(read(file)));
    let settings = ElectionSettings { publishes_small_stations: true, ..settings(rule) };
    let mut input = TableInput::new(table);
    let open = match define_or_ask(&input, candidates.as_ref(), &settings) {
        Ok(defined) => return defined,
        Err(open) => open,
    };
    let answers: BTreeMap<&str, &str> = answers.split(' ').filter_map(|one| one.split_once('=')).collect();
    let mut draft = String::new();
    for line in open.format_draft(&input.mapping, Language::En).lines() {
        let key = line.trim_start_matches("# ").split_once(" = \"").map_or("", |(key, _)| key);
        // A column may have the name of another question, as `seats` does.
        let is_column = draft.contains("\n[columns]\n");
        let answer = answers.get(key).filter(|answer| !is_column || answer.starts_with(char::is_alphabetic));
        draft += &answer.map_or_else(|| format!("{line}\n"), |answer| format!("{key} = {answer:?}\n"));
    }
    input.mapping = Mapping::from_bytes(draft.as_bytes()).unwrap();
    define_or_ask(&input, candidates.as_ref(), &settings).unwrap()
}

/// Defines an election, and publishes its table without and with `--confirm-zeros`.
fn publish(file: &str, candidates: Option<&str>, rule: &str, answers: &str) -> (DefinedElection, Vec<CertainResult>) {
    let table = read(file);
    let defined = define_in_two_runs(&table, candidates, rule, answers);
    let mut ledger = Ledger::found(&defined);
    let first = ledger.publish(&table);
    let waiting = list_problems(&first);
    assert!(waiting.iter().all(|(_, problem)| *problem == "zeros"), "{file}: {waiting:?}");
    let second = ledger.file(&ImportRequest { confirms_zeros: true, ..ledger.request(&table) }, |_| ()).unwrap();
    assert_eq!((second.new, second.problems.len()), (waiting.len(), 0), "{file}");
    assert_eq!(first.new + second.new, table.lines().count() - 1, "{file}");
    println!("{file}: {} rows filed at once, and {} rows of zeros", first.new, second.new);
    (defined, certain_results(&ledger.world.state))
}

/// Returns the figures above 0, in ascending order.
fn sort_figures(figures: impl Iterator<Item = u64>) -> Vec<u64> {
    let mut figures: Vec<u64> = figures.filter(|figure| *figure > 0).collect();
    figures.sort_unstable();
    figures
}

fn sort_official(figures: &Value) -> Vec<u64> {
    sort_figures(figures.as_object().unwrap().values().filter_map(Value::as_u64))
}

fn sort_votes(result: &CertainResult) -> Vec<u64> {
    sort_figures(result.counts[..result.counts.len() - 2].iter().copied())
}

fn sort_seats(result: &CertainResult) -> Vec<u64> {
    assert_eq!(result.outcome, Outcome::Allocated);
    sort_figures(result.allocation().unwrap().lists.iter().map(|list| list.seats.into()))
}

#[test]
#[ignore = ".ci/release: needs outside data"]
fn georgian_tables_give_the_official_outcomes() {
    for (round, outcome) in [("round1", Outcome::SecondRound), ("round2", Outcome::Elected)] {
        let file = format!("ge-2018-president/{round}.csv");
        let candidates = Some("ge-2018-president/candidates.csv");
        let (_, results) = publish(&file, candidates, "majority", "ceiling=3000 base=valid-ballots");
        let official = sort_official(&read_official("ge-2018-president")[round]["votes"]);
        assert_eq!((results[0].outcome, sort_votes(&results[0])), (outcome, official));
    }

    let answers = format!("seats=120 method=largest-remainder threshold=1% cap=60 {USUAL_LISTS}");
    let parties = Some("ge-2020-parliament/parties.csv");
    let (_, results) = publish("ge-2020-parliament/lists.csv", parties, "closed-lists", &answers);
    assert_eq!(sort_seats(&results[0]), sort_official(&read_official("ge-2020-parliament")["list_seats"]));

    let answers = "ceiling=2000 base=valid-ballots advancing=2 constituency=constituency";
    let (_, results) = publish("ge-2020-parliament/constituencies.csv", None, "majority", answers);
    let count = |outcome| results.iter().filter(|result| result.outcome == outcome).count();
    assert_eq!([Outcome::Elected, Outcome::SecondRound].map(count), [13, 17]);
}

#[test]
#[ignore = ".ci/release: needs outside data"]
fn albanian_table_gives_the_official_seats() {
    let official: BTreeMap<String, Value> = serde_json::from_value(read_official("al-2017-parliament")).unwrap();
    let seats: Vec<String> = official.iter().map(|(name, one)| format!("{name}={}", one["seats"])).collect();
    let answers = format!("method=dhondt threshold=3% cap=none seats={} {USUAL_LISTS}", seats.join(","));
    let (defined, results) = publish("al-2017-parliament/stations.csv", None, "closed-lists", &answers);
    for (constituency, result) in defined.plan.definition().constituencies().iter().zip(&results) {
        assert_eq!(sort_seats(result), sort_official(&official[&constituency.title.en]["won"]));
    }
}

#[test]
#[ignore = ".ci/release: needs outside data"]
fn taiwanese_tables_give_the_official_outcomes() {
    for (folder, rule) in [("tw-2009-magistrates", "plurality"), ("tw-2009-county-councils", "reserved-seats")] {
        let file = format!("{folder}/official.csv");
        let (_, results) = publish(&format!("{folder}/stations.csv"), Some(&file), rule, "ceiling=3000 whole-law=yes");
        let mut elected = BTreeSet::new();
        for result in &results {
            elected.extend(result.elected.iter().map(|one| format!("{} {}", result.constituency, one.votes)));
        }
        let official = read(&file);
        let rows = official.lines().skip(1).map(|row| row.split(',').collect::<Vec<_>>());
        let winners = rows.filter(|cells| cells[7].starts_with("elected"));
        assert_eq!(elected, winners.map(|cells| format!("{} {}", cells[0], cells[6])).collect::<BTreeSet<_>>());
    }

    let answers = "majority=>50% majority-base=electorate turnout=none ceiling=3000";
    let (_, results) = publish("tw-2022-referendum/stations.csv", None, "referendum", answers);
    let official = read_official("tw-2022-referendum");
    let votes = sort_figures(["yes", "no"].into_iter().filter_map(|option| official[option].as_u64()));
    assert_eq!((results[0].outcome, sort_votes(&results[0])), (Outcome::Rejected, votes));
}
