//! Reads the figures from a node: its API, its pages and the tables that they offer.

use super::Demo;
use super::figures::{Figures, Kind, items, numbers, unit_place};
use super::tables::{Row, read_file, read_page};
use crate::prelude::*;
use std::ops::RangeInclusive;

impl Demo {
    pub(super) async fn api(&self, path: &str) -> Value {
        found(self.node, &format!("/api/v1/{path}")).await.json()
    }

    async fn page(&self, path: &str) -> String {
        found(self.node, &format!("/en/{path}")).await.text().to_owned()
    }

    async fn download(&self, name: &str) -> Vec<Row> {
        read_file(&found(self.node, &format!("/en/tables/{name}")).await.body, None)
    }

    /// Returns the numbers of the `stations` or of the `constituencies`.
    pub(super) fn all(&self, what: &str) -> RangeInclusive<u64> {
        1..=self.report[what].as_u64().unwrap()
    }
}

const VOTES: [Kind; 4] = [Kind::TotalHand, Kind::TotalMachine, Kind::UnitHand, Kind::UnitMachine];

pub(super) async fn read_api(demo: &Demo) -> Figures {
    let more = [Kind::RemoteHand, Kind::Difference, Kind::TerritoryHand, Kind::TerritoryVoters, Kind::Turnout];
    let mut figures = Figures::new("the API", &[&VOTES[..], &more].concat());
    let tally = &demo.api("results").await["results"];
    assert_eq!(tally["machine_protocols"]["n"], tally["machine_protocols"]["of"]);
    figures.add_tally(tally);
    for station in demo.all("stations") {
        let answer = demo.api(&format!("stations/{station}")).await;
        for unit in items(&answer["units"]) {
            assert!(unit["machine"].is_null(), "the station program files no machine protocol");
            figures.add(Kind::UnitHand, &unit_place(&unit["unit"]), numbers(&unit["hand"]["counts"]));
        }
        for scanner in items(&answer["machine_counts"]) {
            figures.add(Kind::UnitMachine, &unit_place(&scanner["unit"]), numbers(&scanner["counts"]));
        }
    }
    for one in items(&demo.api("irregularities").await["differences"]) {
        figures.add(Kind::Difference, &unit_place(&one["unit"]), one["ballots_counted_differently"].as_u64());
    }
    for territory in items(&demo.api("territories").await["items"]) {
        figures.add_territory(&territory["result"]);
    }
    let turnout = demo.api("turnout").await;
    figures.add(Kind::Turnout, "", items(&turnout["nation_cumulative"]).iter().filter_map(|row| row["total"].as_u64()));
    figures
}

pub(super) async fn read_pages(demo: &Demo) -> Figures {
    let mut figures = Figures::new("the site", &[&VOTES[..], &[Kind::Difference, Kind::Turnout]].concat());
    let mut add_votes = |page: &str, place: &str, hand: Kind, machine: Kind| {
        let rows = read_page(page, &["Machine", "By hand"]);
        // On a station's page, the protocol's lines follow the votes.
        let positions = rows.iter().position(|row| row.text("") == "Against all").map_or(0, |against| against + 2);
        for row in &rows[..positions] {
            figures.add(hand, place, row.figure("By hand"));
            figures.add(machine, place, row.figure("Machine"));
        }
    };
    for number in demo.all("constituencies") {
        let is_single_office = demo.report["constituencies"] == 1;
        let page =
            demo.page(&if is_single_office { "results".to_owned() } else { format!("constituencies/{number}") }).await;
        add_votes(&page, &number.to_string(), Kind::TotalHand, Kind::TotalMachine);
    }
    for number in demo.all("stations") {
        let page = demo.page(&format!("stations/{number}")).await;
        add_votes(&page, &format!("{number}/1"), Kind::UnitHand, Kind::UnitMachine);
    }
    let irregularities = demo.page("irregularities").await;
    let rows = read_page(&irregularities, &["Ballots counted differently"]);
    let table = irregularities.split_once("id=\"differences\"").map_or("", |(_, table)| table);
    for (row, link) in rows.iter().zip(table.split("/stations/").skip(1)) {
        let station = link.split('"').next().unwrap();
        figures.add(Kind::Difference, &format!("{station}/1"), row.figure("Ballots counted differently"));
    }
    let hours = read_page(&demo.page("").await, &["Hour", "Identified"]);
    figures.add(Kind::Turnout, "", hours.iter().filter_map(|row| row.figure("Identified")));
    figures
}

pub(super) async fn read_downloads(demo: &Demo) -> Figures {
    let mut figures =
        Figures::new("the site's tables", &[&VOTES[..], &[Kind::TerritoryVoters, Kind::Turnout]].concat());
    for row in demo.download("candidates.csv").await {
        // A single office has no column for its constituency.
        let place = if row.has("№") { row.text("№") } else { "1" };
        figures.add(Kind::TotalHand, place, row.figure("By hand"));
        figures.add(Kind::TotalMachine, place, row.figure("Machine"));
    }
    let stations = demo.download("stations.xlsx").await;
    for row in stations.iter().filter(|row| row.figure("№").is_some()) {
        let place = demo.find_place(row.text("№"), row.text("unit"));
        figures.add(Kind::UnitHand, &place, row.figure("By hand"));
        figures.add(Kind::UnitMachine, &place, row.figure("Machine"));
    }
    let total: u64 = figures.places(Kind::TotalHand).flat_map(|place| figures.get(Kind::TotalHand, place)).sum();
    assert_eq!(stations.iter().filter_map(|row| row.figure("By hand")).sum::<u64>(), total, "the rows must add up");
    for row in demo.download("territories.csv").await {
        figures.add(Kind::TerritoryVoters, row.text("№"), row.figure("Voters who took part"));
    }
    figures.add(
        Kind::Turnout,
        "",
        demo.download("turnout.csv").await.iter().filter_map(|row| row.figure("Identified")),
    );
    figures
}
