//! Official outcomes of real elections, from the sums of their tables. docs/reference/counting-rules.md has the
//! credits.

use super::*;
use crate::prelude::*;
use itertools::Itertools as _;
use serde_json::Value;
use std::collections::BTreeMap;
use tamga_ledger::assessment::{ContestAssessment, Standing};
use tamga_ledger::tally::Outcome;
use tamga_ledger::testing::assess;
use tamga_test_election::tools::data_path;

type Row = BTreeMap<String, String>;

fn read(file: &str) -> String {
    std::fs::read_to_string(data_path("elections").join(file)).expect(file)
}

fn read_official(election: &str) -> Value {
    serde_json::from_str(&read(&format!("{election}/official.json"))).expect(election)
}

/// Reads a table without quoted cells, and returns its headings and rows.
fn read_table(file: &str) -> (Vec<String>, Vec<Row>) {
    let text = read(file);
    let mut lines = text.lines().map(|line| line.split(',').map(str::to_owned));
    let headings: Vec<String> = lines.next().expect(file).collect();
    let rows = lines.map(|cells| headings.iter().cloned().zip_eq(cells).collect()).collect();
    (headings, rows)
}

fn group(rows: Vec<Row>, column: &str) -> BTreeMap<String, Vec<Row>> {
    rows.into_iter().into_group_map_by(|row| row[column].clone()).into_iter().collect()
}

fn figure(row: &Row, column: &str) -> u64 {
    if row[column].is_empty() { 0 } else { row[column].parse().expect(column) }
}

fn sum(rows: &[Row], column: &str) -> u64 {
    rows.iter().map(|row| figure(row, column)).sum()
}

fn sum_counts(rows: &[Row], options: &[String]) -> Vec<u64> {
    options.iter().map(|column| sum(rows, column)).chain([0, sum(rows, "invalid")]).collect()
}

fn seats_by_name(counted: &RuleOutcome, lists: &[String]) -> Value {
    assert_eq!(counted.outcome, Outcome::Allocated);
    lists.iter().cloned().zip(seats(counted)).filter(|(_, seats)| *seats > 0).collect()
}

#[test]
#[ignore = ".ci/run: needs outside data"]
fn referendum_fails_in_taiwan_although_yes_leads_and_passes_in_kyrgyzstan() {
    let decide = |file: &str, parameters: &str| {
        let (_, rows) = read_table(file);
        let counts = sum_counts(&rows, &["yes".to_owned(), "no".to_owned()]);
        assert!(counts[0] > counts[1]);
        let totals = Totals { electorate: sum(&rows, "voters"), ..exact(&counts) };
        count(&format!("referendum proposal=1 {parameters}"), 1, totals).outcome
    };
    assert_eq!(decide("tw-2022-referendum/stations.csv", "majority-base=electorate"), Outcome::Rejected);
    assert_eq!(decide("kg-national-totals/referendum.csv", "turnout=30%"), Outcome::Adopted);
    assert_eq!(decide("kg-national-totals/referendum.csv", "turnout=42.29%"), Outcome::Rejected);
}

#[test]
#[ignore = ".ci/run: needs outside data"]
fn taiwan_2009_elects_every_official_winner() {
    for (election, rule, expected) in [
        ("tw-2009-county-councils", "reserved-seats women=1/4", (543, 13)),
        ("tw-2009-magistrates", "plurality", (17, 0)),
    ] {
        let stations = group(read_table(&format!("{election}/stations.csv")).1, "constituency");
        let mut winners = 0;
        let mut by_reservation = 0;
        for (number, people) in group(read_table(&format!("{election}/official.csv")).1, "constituency") {
            let columns = people.iter().map(|one| format!("n{}", one["ballot_number"])).collect_vec();
            let sexes = people.iter().map(|one| u8::from(one["sex"] == "woman")).collect_vec();
            let ballot = ballot(figure(&people[0], "seats") as u32, &sexes);
            let counted = parse(rule).unwrap().count(&ballot, &exact(&sum_counts(&stations[&number], &columns)));
            let official = people.iter().positions(|one| one["official_outcome"].starts_with("elected"));
            assert_eq!(counted.outcome, Outcome::Elected);
            assert_eq!(elected(&counted), official.map(|place| place as u32 + 1).collect(), "{election} {number}");
            winners += counted.elected.len();
            if let RuleCalculation::ReservedSeats { promoted, .. } = counted.calculation {
                by_reservation += promoted.len();
            }
        }
        assert_eq!((winners, by_reservation), expected);
    }
}

#[test]
#[ignore = ".ci/run: needs outside data"]
fn albania_2017_has_the_official_seats_in_every_constituency() {
    let official = read_official("al-2017-parliament");
    let (headings, rows) = read_table("al-2017-parliament/stations.csv");
    let lists = &headings[5..];
    let constituencies = group(rows, "constituency");
    assert_eq!(constituencies.len(), 12);
    for (name, rows) in constituencies {
        let all = official[&name]["seats"].as_u64().unwrap() as u32;
        let counted = count("closed-lists method=dhondt threshold=3%", all, exact(&sum_counts(&rows, lists)));
        assert_eq!(seats_by_name(&counted, lists), official[&name]["won"], "{name}");
    }
}

#[test]
#[ignore = ".ci/run: needs outside data"]
fn georgia_2020_has_the_official_seats_and_second_rounds() {
    let official = read_official("ge-2020-parliament");
    let (headings, rows) = read_table("ge-2020-parliament/lists.csv");
    let lists = &headings[5..];
    let counts = sum_counts(&rows, lists);
    let rule = "closed-lists method=largest-remainder threshold=1%";
    let mut before_cap = official["list_seats"].clone();
    before_cap["n41"] = 61.into();
    before_cap["n5"] = 35.into();
    assert_eq!(seats_by_name(&count(rule, 120, exact(&counts)), lists), before_cap);
    // The real cap also depends on the other ballot, so its value is given here.
    assert_eq!(seats_by_name(&count(&format!("{rule} cap=60"), 120, exact(&counts)), lists), official["list_seats"]);

    let (headings, rows) = read_table("ge-2020-parliament/constituencies.csv");
    let decide = |rows: Vec<Row>| count("majority", 1, exact(&sum_counts(&rows, &headings[4..]))).outcome.slug();
    let outcomes = group(rows, "constituency").into_values().map(decide).counts();
    assert_eq!(official["constituencies_won_outright"], outcomes["elected"]);
    assert_eq!(official["second_rounds"], outcomes["second-round"]);
}

#[test]
#[ignore = ".ci/run: needs outside data"]
fn kyrgyz_lists_of_2010_and_2015_have_the_official_seats() {
    let elections = group(read_table("kg-national-totals/lists.csv").1, "election");
    assert_eq!(elections.len(), 2);
    for (day, lists) in elections {
        let counts = lists.iter().map(|list| figure(list, "votes")).chain([0, 0]).collect_vec();
        let counted = count("closed-lists method=largest-remainder cap=65", 120, exact(&counts));
        assert_eq!(seats(&counted), lists.iter().map(|list| figure(list, "seats") as u32).collect_vec(), "{day}");
    }
}

/// Publishes a table whose votes start at column `first`, and returns each constituency's assessment by its name. The
/// stations whose ballots equal their voters are filed as one.
fn assess_table(file: &str, first: usize, rule: &str, seats: impl Fn(&str) -> u32) -> Vec<(String, ContestAssessment)> {
    let (headings, rows) = read_table(file);
    let options = &headings[first..];
    let is_national = rule.contains("largest-remainder") || file.contains("president");
    let constituencies =
        if is_national { BTreeMap::from([(String::new(), rows)]) } else { group(rows, "constituency") };
    let mut stations = Vec::new();
    for (number, rows) in (1..).zip(constituencies.values()) {
        let is_exact =
            |row: &Row| sum_counts(std::slice::from_ref(row), options).iter().sum::<u64>() == figure(row, "took_part");
        let (exact, others): (Vec<Row>, Vec<Row>) = rows.iter().cloned().partition(is_exact);
        for rows in [&exact[..]].into_iter().chain(others.chunks(1)) {
            let counts = sum_counts(rows, options);
            let voters = sum(rows, "took_part");
            stations.push((number, voters.max(counts.iter().sum()).max(1) as u32, voters, counts));
        }
    }
    let ballots = vec![options.len() as u32; constituencies.len()];
    let mut plan = ProtocolsPlan::with_stations(&ballots, &stations.iter().map(|one| (one.0, one.1)).collect_vec());
    plan.extra.presentation = None;
    // A table's candidates all stood to the end.
    plan.untidy.withdrawn = None;
    plan.extra.counting_rules = vec![define_rule(rule)];
    plan.settings().publishes_every_station = true;
    plan.constituencies.iter_mut().zip(constituencies.keys()).for_each(|(one, name)| one.seats = seats(name));
    let mut world = plan.found();
    for (station, (_, _, voters, counts)) in (1..).zip(&stations) {
        let body = world.published_protocol(station, Basis::Hand, *voters, counts);
        assert!(world.publish_protocol(station, &body).is_accepted());
    }
    constituencies.into_keys().zip(assess(&world.state).contests).collect()
}

#[test]
#[ignore = ".ci/run: needs outside data"]
fn real_results_are_settled_unless_missing_or_surplus_ballots_could_change_them() {
    let list_unsettled = |mut contests: Vec<(String, ContestAssessment)>| {
        contests.retain(|(_, contest)| contest.standing != Standing::Settled);
        assert!(contests.iter().all(|(_, contest)| contest.standing == Standing::Disputed));
        contests
    };
    let official = read_official("al-2017-parliament");
    let seats = |name: &str| official[name]["seats"].as_u64().unwrap() as u32;
    let albania = assess_table("al-2017-parliament/stations.csv", 5, "closed-lists method=dhondt threshold=3%", seats);
    let [(name, contest)] = list_unsettled(albania).try_into().unwrap();
    let open = contest.result.allocation().unwrap().open_seats.as_ref().unwrap();
    assert_eq!((name.as_str(), open.seats, open.closest), ("Tirane", 1, Some((13, 29))));

    let rule = "closed-lists method=largest-remainder threshold=1%";
    assert_eq!(list_unsettled(assess_table("ge-2020-parliament/lists.csv", 5, rule, |_| 120)).len(), 1);
    assert_eq!(list_unsettled(assess_table("ge-2020-parliament/constituencies.csv", 4, "majority", |_| 1)).len(), 1);
    for round in ["ge-2018-president/round1.csv", "ge-2018-president/round2.csv"] {
        assert_eq!(list_unsettled(assess_table(round, 7, "majority", |_| 1)), []);
    }
}
