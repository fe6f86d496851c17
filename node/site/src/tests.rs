//! Tests that render whole pages of a small ledger, as nodes and mirrors do.
#![allow(clippy::unwrap_used, reason = "test code")]

mod browser;
mod checks;
mod doubts;
mod honest;
mod kept_stations;
mod mirror_updates;
mod national;
mod notices;
mod outcomes;
mod paper_audit;
mod parallel;
mod publication;
mod results;
mod scans;
mod spares;
mod status;
mod succession;

use std::convert::Infallible;
use std::sync::Arc;

use http::StatusCode;
use tamga_ledger::ids::{Digest, Maybe};
use tamga_ledger::kinds::{ActEffect, Basis, Code, Election, Issuer, LegalAct};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::state::UnitStatus;
use tamga_ledger::submission::Submission;
use tamga_ledger::summary::paper_code;
use tamga_ledger::tally::Coverage;
use tamga_ledger::tree::TreeSize;
use tamga_ledger::trust::Trust;
use tamga_test_election::audited::publish;
use tamga_test_election::counted::hand_protocol;
use tamga_test_election::older_rules::election_under;
use tamga_test_election::{EMBARGO_MS, NOON_MS, World, election_1, member_key, record_key, sign_genesis, unit};

use super::files::MirrorFiles;
use super::testing::{render_page, serve_entries};
use super::view::{UnitView, Views};
use super::{PublishedState, Response, Site};

/// Runs a script from `tests/browser` in Node.js.
pub(super) fn run_script(script: &str) {
    let path = format!("{}/../../tests/browser/{script}", env!("CARGO_MANIFEST_DIR"));
    let output = std::process::Command::new("node").arg(path).output().expect("Node.js is installed");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

/// Builds the site for all entries of `world`, and its published checkpoint.
fn site_for(world: &World) -> (Arc<Site>, Arc<PublishedState>) {
    build_site(&election_1(), world, &Views::default())
}

/// Builds the site and its published checkpoint for the given election. `views` may already hold figures for earlier
/// states of `world`.
fn build_site(election: &Election, world: &World, views: &Views) -> (Arc<Site>, Arc<PublishedState>) {
    let trust = Trust::from_submission(sign_genesis(election), None).unwrap();
    let checkpoint = trust.verify_checkpoint(publish(&trust, world, 3).as_bytes()).unwrap();
    let latest = Arc::new(PublishedState::new(&checkpoint, views.compute(&world.state)));
    (serve_entries(trust, world.leaves.iter().map(|leaf| leaf.entry.clone()).collect()), latest)
}

/// Renders the page at `address`, relative to `/en/`.
fn ask(site: &Arc<Site>, latest: Arc<PublishedState>, address: &str) -> Response {
    render_page(site, latest, address).unwrap()
}

/// Renders a page, asserts that it succeeds, and returns its text.
fn read(site: &Arc<Site>, latest: Arc<PublishedState>, address: &str) -> String {
    let answer = ask(site, latest, address);
    assert_eq!(answer.status(), StatusCode::OK, "{address}");
    String::from_utf8(answer.into_body()).unwrap()
}

#[test]
fn pages_return_503_instead_of_404_while_the_node_is_still_indexing() {
    let (site, mut latest) = site_for(&World::open_1());
    let status = |site: &Arc<Site>, latest: &Arc<PublishedState>, address: &str| {
        ask(site, Arc::clone(latest), address).status().as_u16()
    };
    let unknown = ["p/AAAAA-AAAAA", "p/AAAAA-AAAAA/copy.txt", "find?q=AAAAA-AAAAA", "stations/99"];
    assert_eq!(unknown.map(|address| status(&site, &latest, address)), [404, 404, 200, 404]);
    // After a start the lists are far behind what is published.
    Arc::make_mut(&mut latest).checkpoint.size = TreeSize::new(1_000_000).unwrap();
    assert_eq!(unknown.map(|address| status(&site, &latest, address)), [503; 4]);
    assert_eq!(status(&site, &latest, "stations/1"), 200, "what is read is shown");
    let begun = Arc::new(Site { record_index: Arc::default(), ..Arc::into_inner(site).unwrap() });
    assert_eq!(["", "results", "stations"].map(|address| status(&begun, &latest, address)), [503; 3]);
}

#[test]
fn mobile_box_has_a_protocol_but_does_not_count_as_a_polling_station() {
    let (site, mut latest) = site_for(&World::open_1());
    let view = Arc::make_mut(&mut Arc::make_mut(&mut latest).view);
    let with_box = |hall: &Arc<UnitView>| {
        let unit = UnitId { unit: 2, ..hall.unit };
        [Arc::clone(hall), Arc::new(UnitView { unit, status: UnitStatus::NotOpened, ..(**hall).clone() })]
    };
    view.units = view.units.iter().flat_map(with_box).collect();
    Arc::make_mut(&mut view.results).hand_protocols = Coverage { n: 3, of: 8 };
    let page = read(&site, latest, "");
    assert!(page.contains("Polling stations opened: 4\u{a0}/\u{a0}4."), "{page}");
    assert!(page.contains("<h1>Counted: 3 of 8 protocols</h1>"), "{page}");
}

/// Submits a 20-ballot protocol for a station in constituency 1. `sum` is the figure on the form's second line. Any
/// value other than 20 breaks a control relation.
fn protocol(world: &mut World, station: u32, sum: u64, first: u64) {
    let body = hand_protocol(station, [30, sum, 0, 20], &[first, 20 - first, 0, 0, 0], &[(2, [0; 5])]);
    let keys = [member_key(station, 1), member_key(station, 2)];
    let mut draft = world.draft(Scope::Unit(unit(station)), &[&keys[0], &keys[1]], &body);
    let before = world.state.unit(unit(station)).and_then(|unit| unit.protocol(Basis::Hand));
    draft.supersedes = Maybe(before.map(|before| before.id));
    let signed = draft.sign(&[&keys[0], &keys[1]]).unwrap();
    assert!(world.submit(&Submission::public(signed)).is_accepted());
}

/// Builds a test ledger in which station 1's protocol breaks a control relation and station 2's is valid.
fn counted() -> World {
    let mut world = World::open_1();
    world.time_ms = EMBARGO_MS;
    protocol(&mut world, 1, 21, 12);
    protocol(&mut world, 2, 20, 12);
    world
}

fn annulment() -> LegalAct {
    LegalAct {
        number: "12/3".to_owned(),
        date: "2025-12-05".to_owned(),
        issuer: Issuer::Central.code(),
        issuer_number: 0,
        effect: ActEffect::Annul,
        effective_ms: 0,
        final_act: Code::TRUE,
        document: Digest([3; 32]),
    }
}

#[test]
fn every_share_names_its_base() {
    let (site, latest) = site_for(&counted());
    for (address, base) in [
        ("", "of the voters on the roll"),
        ("constituencies", "Share of the voters on the roll"),
        ("constituencies/1", "Share of the valid votes"),
        ("chart/turnout.svg", "Share of the voters on the roll"),
        ("tables/turnout.csv", "Share of the voters on the roll"),
        ("tables/candidates.csv", "Share of the valid votes"),
    ] {
        let text = read(&site, Arc::clone(&latest), address);
        assert!(text.contains(base) && !text.contains(">Share<") && !text.contains(",Share,"), "{address}: {text}");
    }
}

#[test]
fn a_station_says_that_the_time_and_place_of_identifications_are_public() {
    let (site, latest) = site_for(&World::open_1());
    assert!(read(&site, latest, "stations/1").contains("The time and polling station of each one are public"));
}

#[test]
fn count_excluded_from_the_totals_is_marked_in_lists_and_tables() {
    let (site, latest) = site_for(&counted());
    let list = read(&site, Arc::clone(&latest), "stations");
    assert_eq!(list.matches("the hand count is not included in the totals").count(), 1, "{list}");
    let table = read(&site, latest, "tables/stations.csv");
    // The columns are: hand count, machine count, annulled, included in the totals.
    let rows: Vec<_> = table.lines().filter(|row| row.contains(",12,")).collect();
    assert!(rows[0].contains(",12,,no,no,") && rows[1].contains(",12,,no,yes,"), "{table}");
}

#[test]
fn votes_of_an_annulled_constituency_are_void_at_its_stations() {
    let mut world = counted();
    let code = paper_code(&world.leaves.last().unwrap().id);
    assert!(world.record(Scope::Constituency(1), &[&record_key(1)], &annulment()).is_accepted());
    let (site, latest) = site_for(&world);
    let page = |address: &str| read(&site, Arc::clone(&latest), address);
    let void = "The vote in this constituency is annulled.";
    assert!(page("stations/2").contains(void) && !page("stations/3").contains(void));
    let paper = page(&format!("p/{code}"));
    assert!(paper.contains(void) && !paper.contains("in the ledger and in force"), "{paper}");
    assert!(page("tables/stations.csv").contains(",12,,yes,no,"));
}

#[test]
fn mirror_table_has_the_corrected_protocol_that_is_excluded_from_the_totals() {
    let mut world = World::open_1();
    let mut files = MirrorFiles::default();
    let mut tables = Vec::new();
    world.time_ms = EMBARGO_MS;
    for first in [12, 11] {
        protocol(&mut world, 1, 21, first);
        let (site, latest) = site_for(&world);
        let written = files.write(&site, &latest, "https://site.example", |file, bytes| {
            if file == "en/tables/stations.csv" {
                tables.push(String::from_utf8(bytes.to_vec()).unwrap());
            }
            Ok::<(), Infallible>(())
        });
        assert!(written.unwrap() > 10);
    }
    assert!(tables.last().unwrap().contains(",11,,no,no,"), "{tables:#?}");
}

#[test]
fn station_page_shows_when_its_polls_close() {
    let page = |world: &World| {
        let (site, latest) = site_for(world);
        read(&site, latest, "stations/1")
    };
    let mut world = World::open_1();
    assert!(page(&world).contains("2025-11-30 14:15 (UTC+6)"));
    assert!(world.act(1, "7", ActEffect::Extend { until_ms: NOON_MS + 3_600_000 }).is_accepted());
    let longer = page(&world);
    assert!(longer.contains("2025-11-30 15:00 (UTC+6). Extends voting: "), "{longer}");

    let (site, latest) = site_for(&world);
    let act = read(&site, latest, &format!("records/{}", world.leaves.len() - 1));
    assert!(act.contains("<code>until_ms ") && act.contains("2025-11-30 15:00:00</time> (UTC+6)"), "{act}");
}

#[test]
fn links_of_a_mirrors_feed_lead_to_its_own_pages() {
    let mut world = World::open_1();
    assert!(world.act(1, "7", ActEffect::Recount).is_accepted());
    let act = world.leaves.len() - 1;
    let (site, latest) = site_for(&world);
    assert!(read(&site, Arc::clone(&latest), "feed.xml").contains(&format!("/en/records/{act}\"")));
    let mirror = Arc::new(Site { is_mirror: true, ..Arc::into_inner(site).unwrap() });
    for (own, folder) in [("https://mirror.example/kg", "https://mirror.example/kg/en/"), ("URL", "")] {
        let mut feed = String::new();
        let written = MirrorFiles::default().write(&mirror, &latest, own, |file, bytes| {
            if file == "en/feed.xml" {
                feed = String::from_utf8(bytes.to_vec()).unwrap();
            }
            Ok::<(), Infallible>(())
        });
        assert!(written.unwrap() > 10);
        assert!(feed.contains(&format!("<link href=\"{folder}verify#{act}\">")), "{feed}");
        assert!(feed.contains(&format!("<link rel=\"self\" href=\"{folder}feed.xml\">")), "{feed}");
    }
}

#[test]
fn votes_of_a_struck_candidate_are_marked_wherever_they_appear() {
    let mut world = counted();
    let strike = LegalAct { effect: ActEffect::Strike { position: 1 }, ..annulment() };
    assert!(world.record(Scope::Constituency(1), &[&record_key(1)], &strike).is_accepted());
    let (site, latest) = site_for(&world);
    let mark = "struck off: votes do not count";
    let marked = |address: &str| read(&site, Arc::clone(&latest), address).matches(mark).count();
    assert_eq!(marked("chart/1.svg"), 1);
    // The mark appears in the ranking and in the comparison with the machine count.
    assert_eq!(marked("constituencies/1"), 2);
    assert_eq!((marked("stations/2"), marked("stations/3")), (2, 0));
    for name in ["candidates", "stations"] {
        let table = read(&site, Arc::clone(&latest), &format!("tables/{name}.csv"));
        let rows: Vec<Vec<&str>> = table.lines().map(split_row).collect();
        let column = rows[0].iter().position(|title| *title == mark).unwrap();
        let struck = rows.iter().filter(|row| row[column] == "yes").count();
        assert_eq!(struck, if name == "candidates" { 1 } else { 2 }, "{table}");
    }
}

#[test]
fn an_older_ledger_shows_its_own_result_and_warns_of_an_unproven_total() {
    let mut world = World::evening_under(3, &[1, 2]);
    protocol(&mut world, 1, 20, 12);
    let (site, latest) = build_site(&election_under(3), &world, &Views::default());
    let own = read(&site, Arc::clone(&latest), "constituencies/1");
    // The ledger has no voters, so the counts are doubtful.
    let (warning, leaders) = own.split_once("<div class=\"evidence band\">").unwrap().0.split_once("<section").unwrap();
    assert!(leaders.contains("Leading in the") && !own.contains('✓') && !leaders.contains("No hand protocol"), "{own}");
    assert!(warning.contains("this outcome is doubtful"), "{warning}");
    assert!(!own.contains("Uncounted ballots") && !own.contains("UNPROVEN"), "{own}");

    let mut latest = latest;
    let view = Arc::make_mut(&mut Arc::make_mut(&mut latest).view);
    Arc::make_mut(&mut view.results).constituencies[0].hand.remote_counts = vec![0; 5];
    assert!(read(&site, latest, "constituencies/1").contains("UNPROVEN"));
}

/// Splits a row of an English CSV file into its cells.
fn split_row(row: &str) -> Vec<&str> {
    let mut is_quoted = false;
    let cells = row.split(|character: char| {
        is_quoted ^= character == '"';
        character == ',' && !is_quoted
    });
    cells.map(|cell| cell.trim_matches('"')).collect()
}
