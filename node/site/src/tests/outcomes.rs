//! Pages and JSON of elections under rules version 4.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;

use serde_json::Value;
use tamga_ledger::definition::{AgainstAllRule, Base, EmbargoRule, Territory, VisitorCounts, Visitors};
use tamga_ledger::kinds::{ActEffect, Issuer, ProtocolNotice};
use tamga_ledger::record::Scope;
use tamga_ledger::submission::Submission;
use tamga_ledger::summary::paper_code;
use tamga_platform::disk::Disk;
use tamga_platform::sim_disk::SimDisk;
use tamga_test_election::older_rules::CLOSES_MS;
use tamga_test_election::planned::{Plan4, legal_act, members, protocol_4};
use tamga_test_election::{EMBARGO_MS, World, title, unit};

use super::kept_stations::KeptStations;
use super::{ask, build_site, read};
use crate::files::MirrorFiles;
use crate::moments::Moments;
use crate::view::Views;
use crate::{OPENAPI, PublishedState, Site, json};

pub(super) const NO_BALLOTS: [(u32, [u64; 5]); 1] = [(2, [0; 5])];

/// A test election whose figures are updated incrementally, as they are on a node. This lets tests detect stale caches.
pub(super) struct Election {
    plan: Plan4,
    pub(super) world: World,
    views: Views,
    kept: RefCell<KeptStations>,
    mirror: MirrorFiles,
    pub(super) mirrored: BTreeMap<String, String>,
}

impl Election {
    pub(super) fn open(plan: Plan4) -> Self {
        Self::open_stations(plan, &[1, 2, 3, 4])
    }

    pub(super) fn open_stations(plan: Plan4, stations: &[u32]) -> Self {
        let world = World::open_4(&plan, stations);
        Self {
            plan,
            world,
            views: Views::default(),
            kept: RefCell::default(),
            mirror: MirrorFiles::default(),
            mirrored: BTreeMap::new(),
        }
    }

    pub(super) fn site(&self) -> (Arc<Site>, Arc<PublishedState>) {
        let (site, latest) = build_site(&self.plan.election(), &self.world, &self.views);
        self.kept.borrow_mut().check(&site, &latest);
        (site, latest)
    }

    pub(super) fn page(&self, address: &str) -> String {
        let (site, latest) = self.site();
        read(&site, latest, address)
    }

    #[track_caller]
    pub(super) fn assert_page(&self, address: &str, present: &[&str], absent: &[&str]) {
        let page = self.page(address).replace('\u{a0}', " ");
        present.iter().for_each(|text| assert!(page.contains(text), "{address} lacks {text:?}: {page}"));
        absent.iter().for_each(|text| assert!(!page.contains(text), "{address} has {text:?}: {page}"));
    }

    pub(super) fn update_mirror(&mut self) {
        let (site, latest) = self.site();
        let site = Arc::new(Site { is_mirror: true, ..Arc::into_inner(site).unwrap() });
        let put = |file: &str, bytes: &[u8]| {
            self.mirrored.insert(file.to_owned(), String::from_utf8_lossy(bytes).into_owned());
            Ok::<(), Infallible>(())
        };
        self.mirror.write(&site, &latest, "https://site.example", put).unwrap();
    }

    /// Closes the four stations and records the Voting seal. `ballots` gives each station's number of ballots for
    /// constituency 1.
    pub(super) fn close(&mut self, ballots: [u64; 4]) {
        for (station, ballots) in (1..).zip(ballots) {
            self.world.close_4(station, [ballots, 0]);
        }
        assert!(self.world.seal_voting_4().is_accepted());
    }
}

/// Returns a presidential election with one region of two districts, and a second region for the remote station.
pub(super) fn presidential_plan() -> Plan4 {
    let mut plan = Plan4 { single_constituency: true, majority: true, ..Plan4::new() };
    plan.choices().visitors = Visitors::Everybody;
    plan.choices().visitor_counts = VisitorCounts::Joined;
    plan.choices().against_all = AgainstAllRule::FailsIfAhead;
    plan.extra.territories = vec![
        Territory::new(1, 0, title("Chui"), Vec::new()),
        Territory::new(2, 1, title("Kemin"), vec![1, 2]),
        Territory::new(3, 1, title("Sokuluk <b>"), vec![3]),
        Territory::new(4, 0, title("Abroad"), vec![4]),
    ];
    plan
}

/// Returns a presidential election after the Voting seal. Stations 1 to 3 admitted 20 voters each, and station 4
/// admitted ten visitors.
pub(super) fn presidential_evening(plan: Plan4) -> Election {
    let mut election = Election::open(plan);
    (1..=3).for_each(|station| election.world.admit(station, station, 0..20));
    election.world.admit(4, 1, 20..30);
    election.close([20, 20, 20, 10]);
    election
}

pub(super) fn count(election: &mut Election, station: u32, counts: [u64; 5]) {
    assert!(election.world.count_4(station, &counts, &[]).is_accepted());
}

/// Builds a parliamentary election in which stations 1 to 3 have been counted. Station 4 has ten uncounted ballots for
/// constituency 1, which is enough to change the winner of that constituency's second seat, but not of its first.
pub(super) fn parliamentary_evening() -> Election {
    let mut plan = Plan4::new();
    plan.extra.without_scanner = vec![unit(2)];
    plan.extra.territories = presidential_plan().extra.territories;
    let mut election = Election::open(plan);
    (1..=2).for_each(|station| election.world.admit(station, station, 0..20));
    election.world.admit(4, 1, 20..30);
    election.close([20, 20, 0, 10]);
    assert!(election.world.count_4(1, &[2, 16, 2, 0, 0], &NO_BALLOTS).is_accepted());
    assert!(election.world.count_4(2, &[2, 17, 1, 0, 0], &NO_BALLOTS).is_accepted());
    assert!(election.world.count_4(3, &[], &[(1, [0; 5]), (2, [0; 5])]).is_accepted());
    election
}

pub(super) const REMOTE: [(u32, [u64; 5]); 2] = [(1, [1, 0, 9, 0, 0]), (2, [0; 5])];

#[test]
fn winners_are_shown_one_by_one_and_an_undecided_seat_shows_its_cause() {
    let mut election = parliamentary_evening();
    let one_seat = ["Seats decided: 1 of 4", "Not all seats are decided", "Uncounted ballots: at most 12"];
    election.assert_page("results", &one_seat, &[]);
    election.assert_page("", &["<h1>Seats decided: 1 of 4</h1>", "Not decided yet: "], &["Not filled"]);
    let missing = ["No hand protocol", "href=\"/en/stations/4\">№ 4</a>", "or two organisations transcribe it."];
    election.assert_page("results", &missing, &[]);
    assert_eq!(election.page("constituencies/1").matches("✓").count(), 1);

    assert!(election.world.file_protocol(4, &protocol_4(4, &[], &REMOTE)).is_accepted());
    election.assert_page("constituencies/1", &["Hidden counts are not proven", "files a new proof"], &[]);
    election.assert_page("verify", &[], &["singleOffice"]);
    election.assert_page("stations/4", &["Hidden ballots without a proof: 10."], &["Proven: no hidden"]);

    let proof = election.world.prove(unit(4), &REMOTE);
    assert!(election.world.file_proof(4, &proof).is_accepted());
    election.assert_page("stations/4", &["Proven: no hidden"], &["without a proof"]);
    election.assert_page("constituencies/1", &["The holders open the total."], &[]);
    election.assert_page("", &[], &["All votes have been counted"]);
    election.assert_page(
        "totals",
        &["2 of 3", "key test passed", "waiting for their total"],
        &["The total has been opened"],
    );

    assert_eq!(election.world.release_totals(&[1, 3]), [1]);
    election.assert_page("totals", &["The total has been opened", "Sums received from: "], &[]);
    election.assert_page("constituencies/1", &["<td class=\"n\">12</td>"], &["Uncounted ballots", "Not all seats"]);
    assert_eq!(election.page("constituencies/1").matches("✓").count(), 2);
    election.assert_page("", &["All votes have been counted"], &[]);
    // The opened total stays out of every territory.
    election.assert_page("territories/1", &["<td class=\"n\">3</td>", "Hidden ballots are left out"], &[">12<", "✓"]);
    election.assert_page("territories/4", &["counted only in the national total: 10"], &[">9<"]);
    assert_json_is_documented(&election);
}

#[test]
fn a_station_says_that_it_has_no_scanner_and_why_its_protocol_is_blocked() {
    let mut election = parliamentary_evening();
    election.assert_page("stations/2", &["There is no ballot scanner here."], &["Ballots (in batches)"]);
    election.assert_page("stations/1", &["Ballots (in batches)"], &["There is no ballot scanner"]);
    assert!(election.world.file_protocol(1, &protocol_4(1, &[30, 0, 0, 0, 0], &NO_BALLOTS)).is_accepted());
    let blocked = "it has more ballots (30) than the voters admitted here allow (23)";
    election.assert_page("stations/1", &[blocked], &["control relation does not hold"]);
    election.assert_page("constituencies/1", &["The hand protocol is blocked", "Not all seats"], &[]);
    assert_json_is_documented(&election);

    // The act unblocks the same protocol, so its cached view must not be reused.
    let raise = legal_act("1", Issuer::Central, ActEffect::RaiseCapacity { constituency: 1, ballots: 30 });
    assert!(election.world.by_organisations(&[1, 2], Scope::Unit(unit(1)), &raise).is_accepted());
    election.assert_page("stations/1", &["table class=\"ranking\""], &["This protocol is not counted"]);
}

#[test]
fn home_page_shows_the_majority_threshold_and_then_the_winner() {
    let mut election = presidential_evening(presidential_plan());
    count(&mut election, 1, [16, 2, 1, 0, 1]);
    let line = ["class=\"half\"", "majority on this count: 11.", "all ballots, including invalid ones (20)", "80.00 %"];
    election.assert_page("", &line, &["Winner", "✓"]);
    election.assert_page("chart/1.svg", &["class=\"half\"", "80.00 %", "Not decided"], &["✓"]);
    count(&mut election, 2, [16, 2, 1, 0, 1]);
    count(&mut election, 3, [16, 2, 1, 0, 1]);
    election.assert_page(
        "",
        &["Winner", "✓ elected", "ballots in the missing protocols (1)."],
        &["All votes have been counted"],
    );
    election.assert_page("results", &["Uncounted ballots cannot change this outcome", "№ 4"], &["Remedy"]);

    let single_office = format!("\"singleOffice\":\"{}\"", election.world.state.election_id());
    election.assert_page("verify", &[&single_office], &[]);
    let general = ["for all constituencies", "One constituency: candidates, votes and winners"];
    election.assert_page("api", &["Candidates, votes and the winner", "/api/v1/constituencies/1"], &general);

    election.update_mirror();
    let is_for_programs = |file: &str| ["en/api", "en/verify", "en/how"].iter().any(|page| file.starts_with(page));
    let pages = election.mirrored.iter().filter(|(file, _)| file.starts_with("en/") && file.ends_with(".html"));
    for (file, page) in pages.filter(|(file, _)| !is_for_programs(file)) {
        let page = page.to_lowercase();
        assert!(!page.contains("constituenc") && !page.contains("seat"), "{file}: {page}");
    }
    for name in crate::tables::NAMES.into_iter().filter(|name| *name != "balances") {
        let table = election.page(&format!("tables/{name}.csv")).to_lowercase();
        assert!(!table.contains("constituenc") && !table.contains("seat"), "{name}: {table}");
    }
}

#[test]
fn two_candidates_advance_to_the_second_round_unless_the_election_fails() {
    let mut election = presidential_evening(presidential_plan());
    (1..=3).for_each(|station| count(&mut election, station, [9, 8, 2, 0, 1]));
    count(&mut election, 4, [5, 4, 1, 0, 0]);
    election.assert_page("", &["Advance to the second round"], &["Winner", "✓"]);
    assert_eq!(election.page("").matches("advances to the second round").count(), 2);
    // Station 4 has no constituency of its own, but it shows the ballot that everybody has.
    election.assert_page("stations/4", &["table class=\"ranking\""], &[]);

    (1..=3).for_each(|station| count(&mut election, station, [2, 1, 1, 16, 0]));
    for address in ["", "results", "chart/1.svg", "tables/candidates.csv"] {
        election.assert_page(address, &["The election has failed"], &["Winner", "second round", "✓"]);
    }
    assert_json_is_documented(&election);
}

#[test]
fn shares_and_turnout_use_the_bases_that_the_definition_names() {
    let mut plan = presidential_plan();
    plan.choices().majority_base = Base::Roll;
    plan.choices().turnout_base = Base::ValidBallots;
    let mut election = presidential_evening(plan);
    count(&mut election, 1, [18, 0, 0, 0, 2]);
    let present = ["20.00 %", "voters on the roll (90)", "Turnout according to the protocols: 20.00 % (18 of 90)"];
    election.assert_page("", &present, &["90.00 %"]);
    election.assert_page("tables/candidates.csv", &["Share of the voters on the roll"], &[]);
}

#[test]
fn territories_can_be_browsed_searched_and_downloaded_on_nodes_and_mirrors() {
    let mut election = presidential_evening(presidential_plan());
    count(&mut election, 1, [16, 2, 1, 0, 1]);
    count(&mut election, 3, [1, 17, 1, 0, 1]);
    election.assert_page("territories/1", &[">17<", ">19<", "Sokuluk &lt;b&gt;", "(60 of 90)"], &["<b>"]);
    election.assert_page("stations?territory=3", &["stations/3"], &["stations/1"]);
    election.assert_page("stations/3", &["territories/1", "territories/3"], &[]);
    election.assert_page("tables/territory-votes.csv", &["Kemin,Chui,", ",16,"], &[]);
    let (site, latest) = election.site();
    let found = ask(&site, Arc::clone(&latest), "find?q=kemin");
    assert_eq!(found.headers()["location"], "/en/territories/2");
    assert_eq!(ask(&site, latest, "territories/5").status(), 404);
    election.update_mirror();
    for file in ["ru/territories/3/index.html", "en/stations/territory=3/index.html", "en/tables/territories.csv"] {
        assert!(election.mirrored.contains_key(file), "{file}");
    }
    assert!(election.mirrored["site/places-en.json"].contains("en/territories/2"));
    let answer: Value = serde_json::from_str(&election.mirrored["api/v1/territories"]).unwrap();
    assert_eq!(answer["items"][0]["result"]["constituencies"][0]["counts"][1], 19);
}

#[test]
fn results_appear_as_stations_close_and_an_announced_protocol_shows_its_status() {
    let mut plan = Plan4 { closing_times_ms: vec![(4, EMBARGO_MS)], ..presidential_plan() };
    plan.choices().embargo = EmbargoRule::OwnStation;
    let mut election = Election::open(plan);
    election.assert_page("", &["Each polling station's results appear after it closes."], &[]);
    (1..=2).for_each(|station| election.world.admit(station, station, 0..20));
    (1..=2).for_each(|station| election.world.close_4(station, [20, 0]));
    let extended_ms = CLOSES_MS + 3_600_000;
    assert!(election.world.act(2, "1", ActEffect::Extend { until_ms: extended_ms }).is_accepted());
    count(&mut election, 1, [16, 2, 1, 0, 1]);
    election.assert_page("", &["80.00 %", "No winner can be named until voting is sealed"], &["Winner"]);
    election.assert_page("stations/1", &["table class=\"ranking\""], &["embargo"]);

    let [chair, secretary] = members(2);
    let body = protocol_4(2, &[3, 17, 0, 0, 0], &[]);
    let draft = election.world.draft(Scope::Unit(unit(2)), &[&chair, &secretary], &body);
    let signed = draft.sign(&[&chair, &secretary]).unwrap();
    let code = paper_code(&signed.id());
    assert!(election.world.by_members(2, &ProtocolNotice { protocol: signed.id() }).is_accepted());
    let address = format!("p/{code}");
    let file = format!("en/p/{code}/index.html");
    election.assert_page(&address, &["after the embargo ends at 2025-11-30 15:15"], &["Unknown code"]);
    election.update_mirror();
    assert!(election.mirrored[&file].contains("after the embargo ends"));

    // A record of another station moves the time past the embargo.
    election.world.time_ms = extended_ms;
    count(&mut election, 1, [15, 3, 1, 0, 1]);
    election.update_mirror();
    assert!(election.mirrored[&file].contains("but has not published it"));

    assert!(election.world.submit(&Submission::public(signed)).is_accepted());
    election.update_mirror();
    assert!(election.mirrored[&file].contains("in the ledger and in force"));
    election.assert_page("stations/2", &[], &["not published yet"]);
}

#[test]
fn a_flag_above_63_is_listed() {
    let mut election = Election::open(Plan4::new());
    for (number, time_ms) in [("1", CLOSES_MS + 10_800_000), ("2", CLOSES_MS)] {
        election.world.time_ms = time_ms;
        assert!(election.world.act(1, number, ActEffect::Recount).is_accepted());
    }
    election.assert_page("irregularities", &["irregularities?what=64"], &[]);
    assert_eq!(election.page("irregularities?what=64").matches("dated before the previous one").count(), 2);
}

#[test]
fn saved_snapshot_keeps_its_supplement() {
    let election = parliamentary_evening();
    let (site, latest) = election.site();
    let disk: Arc<dyn Disk> = Arc::new(SimDisk::new(1));
    let open = || {
        let moments = Moments::new(Some((Arc::clone(&disk), "moments".into())));
        moments.open();
        moments
    };
    open().keep(&latest);
    let restarted = open();
    let loaded = restarted.read(latest.checkpoint.size.get(), &*site.core).unwrap();
    assert!(loaded.view.supplement.certain.len() == 2 && loaded.view == latest.view);
}

/// Asserts that the OpenAPI document describes every field of the responses about this election.
pub(super) fn assert_json_is_documented(election: &Election) {
    let (_, latest) = election.site();
    let supplement = &latest.view.supplement;
    let mut answers = vec![
        ("Results", json::results(&latest)),
        ("Territories", json::territories(&latest, election.world.state.definition(), None)),
        ("Totals", json::totals(&latest)),
        ("PaperAudit", json::paper_audit(&latest, 0, usize::MAX)),
    ];
    answers.extend(supplement.units.iter().map(|details| ("UnitDetails", serde_json::to_value(details).unwrap())));
    answers.extend(supplement.assessed.iter().map(|unit| ("UnitAssessment", serde_json::to_value(unit).unwrap())));
    answers.extend(supplement.notes.all().map(|note| ("StationNote", serde_json::to_value(note).unwrap())));
    let document: Value = serde_json::from_str(OPENAPI).unwrap();
    let schemas = &document["components"]["schemas"];
    for (name, answer) in answers {
        assert_matches_schema(schemas, &schemas[name], &answer, name);
    }
}

fn assert_matches_schema(schemas: &Value, schema: &Value, value: &Value, place: &str) {
    if let Some(name) = schema["$ref"].as_str().and_then(|reference| reference.rsplit('/').next()) {
        return assert_matches_schema(schemas, &schemas[name], value, place);
    }
    if let Some(choices) = schema["anyOf"].as_array() {
        let choice = choices.iter().find(|choice| (choice["type"] == "null") == value.is_null());
        return assert_matches_schema(schemas, choice.unwrap(), value, place);
    }
    let kind = match value {
        Value::Null => "null",
        Value::Bool(_) => "boolean",
        Value::Number(_) => "integer",
        Value::String(_) => "string",
        Value::Array(_) => "array",
        Value::Object(_) => "object",
    };
    assert_eq!(schema["type"], kind, "{place}: {value}");
    assert!(schema["enum"].as_array().is_none_or(|variants| variants.contains(value)), "{place}: {value}");
    for name in schema["required"].as_array().into_iter().flatten().filter_map(Value::as_str) {
        assert!(value.get(name).is_some(), "{place} lacks {name}");
    }
    for (name, field) in value.as_object().into_iter().flatten() {
        assert_matches_schema(schemas, &schema["properties"][name], field, &format!("{place}.{name}"));
    }
    for item in value.as_array().into_iter().flatten() {
        assert_matches_schema(schemas, &schema["items"], item, place);
    }
}
