//! The pages of a parallel count, and differing copies on an official ledger.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;
use tamga_ledger::testing::assess;

use http::StatusCode;
use serde_json::json;
use tamga_labels::parallel::StationReport;
use tamga_ledger::assessment::Source;
use tamga_ledger::definition::{StationLabel, Territory};
use tamga_ledger::documents::Document;
use tamga_ledger::kinds::Election;
use tamga_ledger::parallel::reveal_sample;
use tamga_ledger::parallel::{SampleStatus, sample_status};
use tamga_ledger::record::Scope;
use tamga_test_election::parallel::{SEED, plan, plan_with_sample};
use tamga_test_election::planned::Plan4;
use tamga_test_election::{EMBARGO_MS, World, election_1, title, unit};

use super::scans::LedgerWithFiles;
use super::{ask, build_site, protocol, read};
use crate::files::MirrorFiles;
use crate::view::Views;
use crate::{PublishedState, Site, json, pages};

const HOUR_MS: u64 = 3_600_000;
const TRUE_COUNTS: [u64; 5] = [25, 3, 2, 0, 0];
const MOVED_COUNTS: [u64; 5] = [8, 20, 2, 0, 0];

/// A site whose photographs have all arrived.
struct TestSite {
    site: Arc<Site>,
    latest: Arc<PublishedState>,
}

impl TestSite {
    fn new(election: &Election, world: &World) -> Self {
        let (site, latest) = build_site(election, world, &Views::default());
        let site = Arc::into_inner(site).unwrap();
        let scans = (1..=4).map(photograph).collect();
        let entries = Arc::clone(&site.core);
        let core = Arc::new(LedgerWithFiles { entries, state: world.state.clone(), scans, has_files: true.into() });
        Self { site: Arc::new(Site { core, ..site }), latest }
    }

    fn read(&self, address: &str) -> String {
        read(&self.site, Arc::clone(&self.latest), address)
    }

    fn status(&self, address: &str) -> StatusCode {
        ask(&self.site, Arc::clone(&self.latest), address).status()
    }

    /// Updates a mirror, and returns the files that were written.
    fn write(&self, mirror: &mut MirrorFiles) -> BTreeMap<String, String> {
        let mut files = BTreeMap::new();
        let put = |file: &str, bytes: &[u8]| {
            files.insert(file.to_owned(), String::from_utf8_lossy(bytes).into_owned());
            Ok::<(), Infallible>(())
        };
        mirror.write(&self.site, &self.latest, "https://site.example", put).unwrap();
        files
    }
}

fn photograph(station: u32) -> Document {
    Document::from_file(format!("%PDF-1.7\nstation {station}\n%%EOF").as_bytes()).unwrap()
}

/// Returns a parallel count in which the first `stations` stations have a copy with these counts.
fn count(plan: &Plan4, stations: u32, counts: &[u64; 5]) -> World {
    let mut world = World::defined_4(plan);
    world.time_ms = EMBARGO_MS + 3 * HOUR_MS;
    for station in 1..=stations {
        let photo = (station <= 4).then(|| photograph(station).digest());
        assert!(world.file_copy(1, station, counts, photo).is_accepted());
    }
    world
}

fn import(world: &mut World, station: u32, hour: u64, counts: &[u64; 5]) {
    assert!(world.import_figures(1, station, EMBARGO_MS + hour * HOUR_MS, counts).is_accepted());
}

#[track_caller]
fn assert_says(text: &str, present: &[&str], absent: &[&str]) {
    present.iter().for_each(|part| assert!(text.contains(part), "{part:?} is not in:\n{text}"));
    absent.iter().for_each(|part| assert!(!text.contains(part), "{part:?} is in:\n{text}"));
}

#[test]
fn every_page_table_and_answer_is_marked_unofficial_and_names_no_winner() {
    let mut several = Plan4 { single_constituency: false, majority: false, ..plan() };
    several.extra.choices = None;
    for plan in [plan(), several] {
        let mut world = count(&plan, 3, &TRUE_COUNTS);
        import(&mut world, 1, 1, &MOVED_COUNTS);
        let site = TestSite::new(&plan.election(), &world);
        let mut served = 0;
        for (route, _) in pages() {
            let address = route.trim_start_matches("/{lang}/").replace("{file}", "candidates.csv");
            let address =
                ["{number}", "{position}", "{leaf}"].iter().fold(address, |path, name| path.replace(name, "1"));
            let answer = ask(&site.site, Arc::clone(&site.latest), &address);
            served += usize::from(answer.status() == StatusCode::OK);
            let text = String::from_utf8(answer.into_body()).unwrap();
            assert_says(&text, &["Unofficial count"], &["has not been sealed yet. No polling"]);
            if text.contains("og:title") {
                let marks =
                    ["<title>Unofficial count: ", "\"og:title\" content=\"Unofficial count: ", "id=\"unofficial\""];
                assert_says(&text, &marks, &["/en/paper-audit", "/en/totals", "/en/acts", "/en/elected", "/en/paper"]);
            }
            // The API's reference describes official ledgers too.
            if address != "api" {
                assert_says(&text.replace("selected", ""), &[], &["Elected", " elected", "Turnout", "wins a seat"]);
            }
        }
        assert!(served > 15, "{served}");
        for absent in
            ["elected", "closest", "totals", "paper-audit", "acts", "votes/1", "chart/1.svg", "tables/turnout.csv"]
        {
            assert_eq!(site.status(absent), StatusCode::NOT_FOUND, "{absent}");
        }
        let results = json::results(&site.latest);
        assert_eq!(results["checkpoint"]["unofficial"], true);
        assert_says(&results.to_string(), &[], &["elected", "filled"]);
    }
}

#[test]
fn home_page_names_only_a_lead_that_the_missing_stations_cannot_change() {
    for (stations, counts, heading, bound) in [
        (0, TRUE_COUNTS, "No copy has been counted yet", "Counts by candidate are not shown before the embargo ends"),
        (2, TRUE_COUNTS, "Too early to say who leads", "at most 60. They could change who leads."),
        (3, [18, 6, 6, 0, 0], "In the lead: K (№ 1)", "at most 30. They cannot change who leads, but could decide"),
        (3, [16, 6, 6, 2, 0], "Too early to say who leads", "at most 30. They could change who leads."),
        (
            3,
            TRUE_COUNTS,
            "In the lead, with more than half of the votes: K (№ 1)",
            "at most 30. They cannot change this",
        ),
        (
            4,
            [12, 10, 8, 0, 0],
            "Nobody has more than half of the votes. Among the first two: K (№ 1), K (№ 2)",
            "Every station",
        ),
    ] {
        let page = TestSite::new(&plan().election(), &count(&plan(), stations, &counts)).read("");
        let coverage = format!("id=\"coverage\">{stations}\u{a0}/\u{a0}4<");
        assert_says(&page, &[&format!("<h1>{heading}</h1>"), bound, &coverage, "no margin of error"], &["±"]);
    }
}

#[test]
fn region_adds_up_the_counted_copies_of_its_districts() {
    let mut plan = plan();
    plan.extra.territories = vec![
        Territory::new(1, 0, title("Chui"), Vec::new()),
        Territory::new(2, 1, title("Kemin"), vec![1, 2]),
        Territory::new(3, 1, title("Sokuluk"), vec![3]),
        Territory::new(4, 0, title("Abroad"), vec![4]),
    ];
    let mut world = count(&plan, 4, &TRUE_COUNTS);
    assert!(world.file_copy(2, 2, &MOVED_COUNTS, None).is_accepted());
    let site = TestSite::new(&plan.election(), &world);
    assert_says(&site.read("stations/2"), &["Left out: the organisations' copies differ"], &[]);
    assert_says(
        &site.read("territories/1"),
        &["id=\"coverage\">2\u{a0}/\u{a0}3<", ">50<", "83.33", "Kemin"],
        &["Abroad"],
    );
    assert_says(&site.read(""), &["/en/territories/1\"", "/en/territories/4\""], &["Kemin"]);
    assert_says(&site.read("tables/territories.csv"), &["yes,Kemin,К,2,1,1,25,83.33%,"], &[]);
}

#[test]
fn margin_of_error_appears_once_the_sample_supports_it_and_until_the_count_overtakes_it() {
    let mut plan = plan_with_sample(3);
    plan.founding.stations = (1..=12).map(|number| (number, 0, 1)).collect();
    let mut world = count(&plan, 0, &TRUE_COUNTS);
    let home = |world: &World| TestSite::new(&plan.election(), world).read("");
    assert_says(&home(&world), &["has not been revealed yet"], &["±"]);
    assert!(world.by_organisations(&[1], Scope::Election, &reveal_sample(SEED)).is_accepted());
    assert_says(&home(&world), &["Too few stations of the random sample"], &["±"]);
    let SampleStatus::Revealed(sample) = sample_status(&world.state) else { panic!("the sample is not revealed") };
    for (station, moved) in sample.drawn.iter().zip(0..) {
        assert!(world.file_copy(1, *station, &[25 - moved, 3 + moved, 2, 0, 0], None).is_accepted());
    }
    let shown = ["±", "Drawn stations counted: 3 of 3.", "the true margin is wider"];
    assert_says(&home(&world), &shown, &["no margin of error"]);
    for station in (1..=12).filter(|station| !sample.drawn.contains(station)) {
        assert!(world.file_copy(1, station, &MOVED_COUNTS, None).is_accepted());
    }
    assert_says(&home(&world), &["has overtaken it"], &["±"]);
}

#[test]
fn differences_show_each_dated_version_beside_the_photograph() {
    let mut world = count(&plan(), 3, &TRUE_COUNTS);
    (1..=4).for_each(|station| import(&mut world, station, 1, &TRUE_COUNTS));
    let mut mirror = MirrorFiles::default();
    let before = TestSite::new(&plan().election(), &world).write(&mut mirror);
    assert_says(&before["en/differences/index.html"], &["commission.example"], &["class=\"difference\""]);

    import(&mut world, 1, 2, &TRUE_COUNTS);
    import(&mut world, 2, 2, &MOVED_COUNTS);
    import(&mut world, 4, 2, &[24, 4, 2, 0, 0]);
    let site = TestSite::new(&plan().election(), &world);
    let page = site.read("differences");
    let (second, fourth) = page.split_once("id=\"station-2\"").unwrap().1.split_once("id=\"station-4\"").unwrap();
    let row = "<tr class=\"differs\"><th scope=\"row\">K (№ 2)</th><td class=\"n\">3</td><td class=\"n\">3</td>\
               <td class=\"n\">20</td><td class=\"n\">+17</td></tr>";
    let photo = format!("/documents/{}", photograph(2).digest());
    assert_says(second, &[row, &photo, "2025-11-30 15:16", "2025-11-30 16:16", "differ from a copy, and have"], &[]);
    assert_says(fourth, &["The official figures have changed between versions"], &["/documents/"]);
    assert_says(&page, &["A difference accuses nobody"], &["id=\"station-1\"", "id=\"station-3\""]);
    assert_says(&site.read("stations/1"), &["The official figures match the copy"], &["class=\"differs\""]);

    let after = site.write(&mut mirror);
    assert_says(&after["en/stations/2/index.html"], &[row, &photo], &[]);
    assert_says(&after["en/tables/differences.csv"], &["Unofficial count,", ",3,,20,"], &[]);
    assert!(!after.contains_key("en/stations/3/index.html"), "an unchanged station is not written again");
}

#[test]
fn pages_of_differences_list_every_station_once() {
    let mut plan = plan();
    plan.founding.stations = (1..=23).map(|number| (number, 0, 1)).collect();
    let mut world = count(&plan, 23, &TRUE_COUNTS);
    (1..=21).for_each(|station| import(&mut world, station, 1, &MOVED_COUNTS));
    let site = TestSite::new(&plan.election(), &world);
    let pages = ["differences", "differences?page=2", "differences?page=3"].map(|address| site.read(address));
    assert_eq!(pages.each_ref().map(|page| page.matches("class=\"difference\"").count()), [10, 10, 1]);
    assert!((1..=21).all(|station| pages.concat().matches(&format!("id=\"station-{station}\"")).count() == 1));
    assert_says(&pages[1], &["href=\"/en/differences?page=3\""], &[]);
    for page in ["0", "4", "x", "18446744073709551615"] {
        assert_eq!(site.status(&format!("differences?page={page}")), StatusCode::NOT_FOUND, "{page}");
    }
    let next = |from| json::official_differences(&site.latest, from, 20)["next"].clone();
    assert_eq!([0, 20, usize::MAX].map(next), [json!(20), json!(null), json!(null)]);
}

#[test]
fn station_below_the_minimum_shows_neither_votes_nor_photograph() {
    let mut world = count(&plan(), 1, &[7, 0, 0, 0, 0]);
    import(&mut world, 1, 1, &[7, 0, 0, 0, 0]);
    let site = TestSite::new(&plan().election(), &world);
    let withheld = ["the votes are withheld", "Not compared with official figures", "image is withheld"];
    assert_says(&site.read("stations/1"), &withheld, &["/documents/", "scope=\"row\">K ("]);
    assert_says(&site.read(""), &["No copy has been counted yet"], &[">7<"]);
}

#[test]
fn official_ledger_shows_an_organisations_latest_differing_copy_beside_its_photograph() {
    let mut world = World::open_1();
    world.time_ms = EMBARGO_MS;
    let file = |world: &mut World, first: u64| {
        let copy =
            world.state.build_copy(1, Vec::new(), vec![first, 20 - first, 0, 0, 0], Some(photograph(1).digest()));
        assert!(world.by_organisations(&[2], Scope::Unit(unit(1)), &copy).is_accepted());
    };
    let page = |world: &World| TestSite::new(&election_1(), world).read("stations/1");
    // The copy arrives first, so no verdict flags it.
    file(&mut world, 15);
    protocol(&mut world, 1, 20, 12);
    let differing = page(&world);
    let (_, beside) = differing.split_once("class=\"beside\"").unwrap();
    let row = "<td class=\"n\">15</td><td class=\"n\">12</td><td class=\"n\">−3</td>";
    assert_says(beside, &[row, &format!("/documents/{}", photograph(1).digest())], &[]);
    assert_eq!(differing.matches("id=\"document-").count(), 1);
    assert_says(&differing, &["A difference accuses nobody"], &["Unofficial"]);
    assert_eq!(TestSite::new(&election_1(), &world).status("differences"), StatusCode::NOT_FOUND);

    file(&mut world, 12);
    assert_says(&page(&world), &["superseded"], &["Ballots counted differently"]);
}

#[test]
fn comparison_for_offline_bundles_agrees_with_the_assessment() {
    let figures = [TRUE_COUNTS, MOVED_COUNTS, [24, 3, 2, 0, 0], [7, 0, 0, 0, 0], [0; 5]];
    for (rules, is_copy_first) in [(5, true), (5, false), (6, true), (6, false)] {
        let mut plan = plan();
        plan.founding.rules = rules;
        for official in &figures {
            let mut world = count(&plan, 0, &TRUE_COUNTS);
            for (station, copy) in (1..=4).zip(&figures) {
                for is_copy in [is_copy_first, !is_copy_first] {
                    match is_copy {
                        true => assert!(world.file_copy(1, station, copy, None).is_accepted()),
                        false => import(&mut world, station, 1, official),
                    }
                }
            }
            for unit in assess(&world.state).units {
                let differs = unit.differing().any(|account| account.source == Source::Official);
                let report = StationReport::new(&world.state, unit.unit.station);
                let found = [report.differs_from_copy, !report.differences().is_empty()];
                assert_eq!(found, [differs; 2], "version {rules}: {report:?}");
                assert!(!(differs && report.matches_copy), "version {rules}: {report:?}");
            }
        }
    }
}

#[test]
fn spare_station_is_listed_only_once_it_has_a_copy() {
    let mut plan = plan();
    plan.founding.rules = 6;
    let code = |station: u32| if station > 2 { format!("spare-{station}") } else { station.to_string() };
    plan.extra.station_labels = (1..=4).map(|one| StationLabel::new(one, String::new(), code(one), 30)).collect();
    let site = TestSite::new(&plan.election(), &count(&plan, 3, &TRUE_COUNTS));
    assert_eq!(["stations/3", "stations/4"].map(|page| site.status(page)), [StatusCode::OK, StatusCode::NOT_FOUND]);
    let files = site.write(&mut MirrorFiles::default());
    let mentions = |text: &&str| files.iter().any(|(name, file)| name.contains("stations") && file.contains(*text));
    assert_eq!(["stations/3", "stations/4"].iter().map(mentions).collect::<Vec<_>>(), [true, false]);
    assert_eq!(files.iter().find(|(_, file)| file.contains("spare-4")).map(|(name, _)| name), None);
}
