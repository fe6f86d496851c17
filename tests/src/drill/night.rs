//! Takes the election from the closing of the polls to the Results seal, and compares the published result with the
//! paper after every event.

use super::Drill;
use super::check::Outcome;
use super::commission::Signers;
use super::election::VOTING_S;
use super::machines::link_end;
use super::mishaps::{Event, Mishaps};
use super::paper::{BallotBox, Paper, PublishedResult, check_result};
use super::schedule::{ALL_STATIONS, CONSTITUENCIES, LATE_ADMISSIONS, Part};
use futures::future::join_all;
use serde_json::{Value, from_value, json};
use std::collections::{BTreeMap, BTreeSet};

impl Drill {
    /// Returns the number of sums that a court had to order.
    pub(super) async fn establish_result(&mut self, mishaps: &Mishaps) -> usize {
        let (mut paper, recount) = Paper::mark(self.seed, &self.visits, mishaps);
        self.log(&format!("The polls close: {paper:?}"));
        self.machines.stop_registries().await;
        self.machines.clocks.skip(VOTING_S.into()).await;
        let counts = ALL_STATIONS.map(|station| self.count_station(paper.open_box(station), &recount, mishaps));
        let audit_codes: BTreeMap<u32, String> = ALL_STATIONS.into_iter().zip(join_all(counts).await).collect();
        self.machines.destroy(Part::Station(mishaps.destroyed)).await;
        let clerk = self.machines.open_pages(mishaps.silent).await;
        let courier_file = clerk.download("/en/finish/courier/file", None).await;

        self.log("The Voting seal");
        let closure = format!("close-unit --reason connection --station {} --unit 1", mishaps.silent);
        self.machines.record(&closure, Signers::Commission).await;
        self.machines.record("seal voting", Signers::Commission).await;
        self.check_site(&paper).await;
        for event in mishaps.events {
            self.log(&format!("{event:?}"));
            match event {
                Event::Courier => self.receive_courier(mishaps.silent, &courier_file).await,
                Event::Transcription => {
                    let station = mishaps.destroyed;
                    self.machines.transcribe(&paper.open_box(station), &audit_codes[&station], false).await;
                }
                Event::Release => self.machines.release_totals(self.seed).await,
                Event::Recount => {
                    let station = recount.station;
                    self.machines.record_act(&format!("recount --station {station}"), Signers::Commission).await;
                    paper.correct(&recount);
                    self.check_site(&paper).await;
                    if mishaps.is_recount_transcribed {
                        self.machines.transcribe(&recount, &audit_codes[&station], true).await;
                    } else {
                        self.machines.open_pages(station).await.file_recount(&recount).await;
                    }
                }
                Event::Annulment => {
                    let station = mishaps.annulled;
                    self.machines.record_act(&format!("annul --station {station}"), Signers::Commission).await;
                    paper = paper.without(station);
                }
            }
            self.check_site(&paper).await;
        }
        self.confirm_surpluses(&paper).await;
        let orders = self.order_sums(&paper).await;
        self.seal_results(&paper).await;
        orders
    }

    /// Closes a station and files its first count. Returns the audit code that is sealed with its ballots.
    async fn count_station(&self, counted: BallotBox, recount: &BallotBox, mishaps: &Mishaps) -> String {
        let station = counted.station;
        let clerk = self.machines.open_pages(station).await;
        // A scanner does not make the members' mistake.
        clerk.close_polls(if station == recount.station { recount } else { &counted }).await;
        if station == mishaps.destroyed {
            self.machines.wait_until_closed(station).await;
            self.machines.links.isolate(link_end(Part::Station(station)));
        }
        clerk.sign_protocol(&counted).await;
        if station != mishaps.destroyed && station != mishaps.silent {
            clerk.wait_until_filed().await;
        }
        clerk.print_audit_code().await
    }

    /// Delivers and confirms the silent station's admissions. Its connection then returns, and it sends them again.
    async fn receive_courier(&self, station: u32, file: &[u8]) {
        self.machines.deliver_courier_file(station, file).await;
        let expected = json!([{
            "unit": { "station": station, "unit": 1 },
            "note": "late-admissions",
            "voters": LATE_ADMISSIONS,
            "double_votes": 1,
            "confirmed": false,
        }]);
        assert_eq!(self.machines.audit_results().await["late_admissions"], expected);
        let act = format!("confirm-admissions {LATE_ADMISSIONS} --station {station} --unit 1");
        self.machines.record_act(&act, Signers::Two).await;
        self.machines.links.heal();
        self.machines.open_pages(station).await.wait_until_filed().await;
    }

    /// Confirms the protocols for which the result asks. Only a duplicate or a removed voter may make that necessary.
    async fn confirm_surpluses(&mut self, paper: &Paper) {
        let results = self.check_site(paper).await;
        let causes = list(&results).flat_map(|result| list(&result["bound"]["causes"]));
        let units = causes.filter(|cause| cause["remedy"] == "confirmation").flat_map(|cause| list(&cause["units"]));
        let stations: BTreeSet<u32> = units.map(|unit| from_value(unit["unit"]["station"].clone()).unwrap()).collect();
        for station in stations {
            self.log(&format!("Two organisations confirm station {station}"));
            let came_elsewhere = |voter| self.visits.iter().any(|one| one.voter == voter && one.station != station);
            let mut offline =
                self.visits.iter().filter(|one| one.station == station && one.outcome == Outcome::OfflineBallot);
            let has_surplus = offline.any(|one| one.is_removed || came_elsewhere(one.voter));
            assert!(has_surplus, "the correct protocol of station {station} needs a confirmation: {results}");
            self.machines.record_act(&format!("confirm --station {station} --unit 1"), Signers::Two).await;
        }
    }

    /// Orders and opens a sum for each constituency that is still undecided, and returns their number.
    async fn order_sums(&mut self, paper: &Paper) -> usize {
        let results = self.check_site(paper).await;
        let undecided: Vec<&Value> = list(&results).filter(|result| result["outcome"] != "elected").collect();
        assert!(!undecided.is_empty(), "the annulled pile decides a seat, but no seat waits for a sum: {results}");
        for number in undecided.iter().map(|result| &result["constituency"]) {
            self.log(&format!("A court orders a sum for constituency {number}"));
            self.machines.record_act(&format!("open-sum --constituency {number}"), Signers::All).await;
        }
        self.machines.release_totals(self.seed + 1).await;
        undecided.len()
    }

    async fn seal_results(&mut self, paper: &Paper) {
        self.log("The Results seal");
        self.machines.record("seal results", Signers::Two).await;
        let audited = self.machines.audit_results().await["certain"]["constituencies"].take();
        compare(paper, &audited);
        for results in [audited, self.check_site(paper).await] {
            for result in list(&results) {
                assert_eq!(result["outcome"], "elected", "a seat stays undecided: {result}");
            }
        }
    }

    /// Compares the results in a node's public API with the paper, and returns them.
    async fn check_site(&mut self, paper: &Paper) -> Value {
        let results = self.machines.read_api("/api/v1/results").await["certain"].take();
        let outcomes: Vec<&str> = list(&results).filter_map(|result| result["outcome"].as_str()).collect();
        self.log(&format!("    {}", outcomes.join(", ")));
        compare(paper, &results);
        results
    }
}

fn list(array: &Value) -> impl Iterator<Item = &Value> {
    array.as_array().unwrap_or_else(|| panic!("not a list: {array}")).iter()
}

fn compare(paper: &Paper, results: &Value) {
    for number in CONSTITUENCIES {
        let result = list(results).find(|result| result["constituency"] == number).unwrap();
        let published = PublishedResult {
            counts: from_value(result["counts"].clone()).unwrap(),
            missing: result["bound"]["missing"].as_u64().unwrap(),
            excess: result["bound"]["excess"].as_u64().unwrap(),
            elected: list(&result["elected"]).map(|one| from_value(one["position"].clone()).unwrap()).collect(),
            is_decided: result["outcome"] != "undecided" && result["outcome"] != "may-fail",
        };
        check_result(&paper.add_up(number), &published).unwrap_or_else(|violation| panic!("{violation}\n{result}"));
    }
}
