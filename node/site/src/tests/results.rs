//! Tests that the figures on pages and in downloads add up, and that pages name the right candidates.

use std::sync::Arc;

use tamga_ledger::definition::Base;
use tamga_ledger::kinds::{ActEffect, Basis, Issuer, ProtocolBasis};
use tamga_ledger::record::Scope;
use tamga_ledger::summary::paper_code;
use tamga_test_election::planned::{Plan4, legal_act};
use tamga_test_election::{EMBARGO_MS, World, unit};

use super::outcomes::{Election, REMOTE, count, parliamentary_evening, presidential_evening, presidential_plan};
use super::{ask, counted, protocol, read, site_for};
use crate::moments::{COUNTING_INTERVAL_MS, Moments};
use crate::view::ProtocolView;

/// Returns a fully counted parliamentary election. In constituency 1, the three candidates get 4, 33 and 3 votes at the
/// stations, and another 1, 0 and 9 from ten remote voters.
pub(super) fn counted_parliament() -> Election {
    let mut election = parliamentary_evening();
    assert!(election.world.count_4(4, &[], &REMOTE).is_accepted());
    assert_eq!(election.world.release_totals(&[1, 3]), [1]);
    election
}

/// Returns the figures in each row of the page's last `<table class="sums">`. A dash or a percentage becomes `None`.
pub(super) fn table_rows(page: &str) -> Vec<Vec<Option<u64>>> {
    let (_, table) = page.rsplit_once("<table class=\"sums\"").unwrap();
    let (_, body) = table.split_once("</table>").unwrap().0.split_once("<tbody>").unwrap();
    let figure = |cell: &str| cell.split_once('<').unwrap().0.replace(',', "").parse().ok();
    body.split("<tr").skip(1).map(|row| row.split("<td class=\"n\">").skip(1).map(figure).collect()).collect()
}

/// Asserts that the rows of a page's last table of sums add up to its last row, and returns that row.
#[track_caller]
pub(super) fn assert_adds_up(page: &str) -> Vec<u64> {
    let mut rows = table_rows(page);
    let totals = rows.pop().unwrap();
    for (column, total) in totals.iter().enumerate().filter(|(_, total)| total.is_some()) {
        assert_eq!(Some(rows.iter().filter_map(|row| row[column]).sum()), *total, "column {column} of {rows:?}");
    }
    totals.into_iter().flatten().collect()
}

/// Sums a column of a downloaded table, over the rows that it says are in the totals.
fn sum_column(table: &str, heading: &str) -> u64 {
    let rows: Vec<Vec<&str>> = table.lines().map(super::split_row).collect();
    let find = |heading: &str| rows[0].iter().position(|title| *title == heading).unwrap();
    let column = find(heading);
    let counted = find("included in the totals");
    rows.iter().filter(|row| row[counted] == "yes").filter_map(|row| row[column].parse::<u64>().ok()).sum()
}

#[test]
fn stations_and_remote_votes_add_up_to_the_result_on_pages_and_in_downloads() {
    let mut election = counted_parliament();
    election.assert_page(
        "constituencies/1",
        &["3 at stations + 9 remote", "Remote votes</th><td class=\"n\">10<"],
        &[],
    );
    assert_eq!(assert_adds_up(&election.page("candidates/1/3")), [12]);
    assert_eq!(assert_adds_up(&election.page("votes/1")), [33, 12, 5, 0, 50]);
    assert_eq!(sum_column(&election.page("tables/stations.csv"), "By hand"), 50);
    election.assert_page("tables/territory-votes.csv", &[",Remote votes,"], &[]);
    election.assert_page("tables/constituencies.csv", &[",60,50,", ",40,10,40,10,50,"], &[]);

    // An annulled station and a station that is being recounted leave the rows and the total alike.
    for (station, effect, note, ballots) in
        [(1, ActEffect::Annul, "the vote is annulled", 30), (2, ActEffect::Recount, "being recounted", 10)]
    {
        let act = legal_act(&station.to_string(), Issuer::Central, effect);
        assert!(election.world.by_organisations(&[1], Scope::Unit(unit(station)), &act).is_accepted());
        election.assert_page("votes/1", &[note], &[]);
        assert_eq!(assert_adds_up(&election.page("votes/1")).last(), Some(&ballots));
        assert_eq!(sum_column(&election.page("tables/stations.csv"), "By hand"), ballots);
    }
}

#[test]
fn unit_that_awaits_its_recount_stays_in_both_terms_of_shares_and_turnout() {
    let mut plan = presidential_plan();
    plan.founding.rules = 6;
    plan.choices().majority_base = Base::Line("1".to_owned());
    plan.choices().turnout_base = Base::Line("1".to_owned());
    let mut election = presidential_evening(plan);
    count(&mut election, 1, [9, 7, 4, 0, 0]);
    count(&mut election, 2, [6, 6, 4, 2, 2]);
    let act = legal_act("1", Issuer::Central, ActEffect::Recount);
    assert!(election.world.by_organisations(&[1], Scope::Unit(unit(1)), &act).is_accepted());
    election.assert_page("territories/2", &["37.50 %", "32.50 %", "20.00 %", "(40 of 60)"], &["75.00 %"]);
    election.assert_page("", &["according to the protocols: 44.44 % (40 of 90)"], &["75.00 %"]);
    election.assert_page("tables/territory-votes.csv", &[",15,37.50%,"], &["75.00%"]);
    let table = election.page("tables/territory-votes.csv");
    let is_noticed = |name| table.lines().find(|row| row.contains(name)).unwrap().contains("being recounted");
    assert_eq!([",Kemin,", ",Abroad,"].map(is_noticed), [true, false]);
}

#[test]
fn remote_votes_name_the_act_whose_annulled_ballots_they_still_include() {
    let mut election = counted_parliament();
    let act = legal_act("12/3", Issuer::Central, ActEffect::Annul);
    assert!(election.world.by_organisations(&[1], Scope::Unit(unit(4)), &act).is_accepted());
    let notice = ["annulled stations that are still in the total: 10", "Decision No. 12/3"];
    election.assert_page("votes/1", &notice, &[]);
    election.assert_page("", &["identified at annulled stations stay in the turnout"], &[]);
    for name in ["stations", "territory-votes"] {
        let table = election.page(&format!("tables/{name}.csv"));
        let remote: Vec<_> = table.lines().filter(|row| row.contains(",Remote votes,")).collect();
        assert!(!remote.is_empty() && remote.iter().all(|row| notice.iter().all(|text| row.contains(text))), "{table}");
    }
}

#[test]
fn blocked_protocol_is_excluded_from_every_row_under_older_rules() {
    let (site, latest) = site_for(&counted());
    let page = read(&site, latest, "votes/1");
    assert_eq!(assert_adds_up(&page), [12, 8, 0, 0, 20]);
    assert!(page.contains("the hand count is not included in the totals"), "{page}");
}

#[test]
fn a_visitors_home_is_not_shown_until_voting_is_sealed() {
    // The same number of visitors at the same stations, from different constituencies.
    let pages = [1, 3].map(|home| {
        let mut election = Election::open(Plan4::new());
        election.world.admit(2, 2, 0..20);
        election.world.admit(4, home, 0..10);
        let shown = |election: &Election| {
            let page = election.page("constituencies/1");
            let table = election.page("tables/constituencies.csv");
            (assert_adds_up(&page), table.lines().map(|line| super::split_row(line)[3].to_owned()).collect::<Vec<_>>())
        };
        let live = shown(&election);
        election.close([0, 20, 0, 10]);
        (live, shown(&election))
    });
    assert_eq!(pages[0].0, pages[1].0);
    assert_eq!((&pages[0].1.0[..], &pages[1].1.0[..]), (&[30][..], &[20][..]));
    assert_eq!(pages[1].1.1[1..], ["20", "10"]);
}

#[test]
fn candidates_are_listed_and_can_be_found_while_polls_are_open() {
    let (site, latest) = site_for(&World::open_1());
    for address in ["results", "constituencies/1", "candidates/1/2"] {
        let page = read(&site, Arc::clone(&latest), address);
        let unfolded = page.split_once("<details").unwrap().0;
        assert!(unfolded.contains("href=\"/en/candidates/1/3\""), "{address}: {page}");
    }
    for address in ["candidates/1/4", "candidates/1/0", "candidates/3/1", "votes/0", "votes/1?sort=0", "votes/1?page=0"]
    {
        assert_eq!(ask(&site, Arc::clone(&latest), address).status(), 404, "{address}");
    }
}

#[test]
fn only_certain_winners_are_listed_as_elected_and_the_closest_race_respects_the_quota() {
    let winners = |election: &Election| election.page("elected").matches("href=\"/en/candidates/").count();
    assert_eq!(winners(&parliamentary_evening()), 1);
    let election = counted_parliament();
    assert_eq!(winners(&election), 2);
    election.assert_page("elected", &["Women: <strong>1<", "Men: <strong>1<", "Not filled: <strong>2<"], &[]);
    election.assert_page("closest", &["<strong>7</strong>", "candidates/1/3", "candidates/1/1"], &["candidates/1/2"]);
    election.assert_page("candidates/1/3", &["✓ wins a seat", "<strong>2</strong> / 3", "<strong>7</strong>"], &[]);
    election.assert_page("candidates/1/1", &["not elected"], &["✓"]);
}

#[test]
fn an_embedded_chart_marks_a_winner_who_has_fewer_votes_than_a_loser() {
    let (site, mut latest) = site_for(&counted());
    let view = Arc::make_mut(&mut Arc::make_mut(&mut latest).view);
    let row = &mut Arc::make_mut(&mut view.results).constituencies[0];
    row.hand.counts = vec![48, 32, 40, 0, 0];
    row.hand.coverage.n = row.hand.coverage.of;
    row.hand.remote_opened = true;
    let definition = Arc::clone(site.record_index.now().definition());
    row.decide(&definition.constituencies()[0], 1, false);
    let chart = read(&site, latest, "chart/1.svg");
    for text in ["✓ K (№ 1): 48", ">K (№ 3): 40", "✓ K (№ 2): 32", "under the gender quota"] {
        assert!(chart.contains(text), "{text}: {chart}");
    }
}

#[test]
fn figures_are_only_quoted_with_a_link_that_shows_them() {
    let mut world = World::open_1();
    world.time_ms = EMBARGO_MS;
    protocol(&mut world, 1, 20, 12);
    let (_, earlier) = site_for(&world);
    assert!(world.act(2, "12/3", ActEffect::Recount).is_accepted());
    protocol(&mut world, 2, 20, 15);
    let (site, latest) = site_for(&world);
    site.moments.keep(&earlier);
    site.moments.reach(&latest);
    let share = |address: &str| {
        let page = read(&site, Arc::clone(&latest), address);
        page.split_once("id=\"share\"").unwrap().1.split_once("</details>").unwrap().0.to_owned()
    };
    let snapshot = format!("constituencies/1?at={}", earlier.checkpoint.size);
    let current = share("constituencies/1");
    assert!(!current.contains("K (№ 1) 27") && current.contains(&format!("{snapshot}#share")), "{current}");
    let quoted = share(&snapshot);
    assert!(
        quoted.contains("K (№ 1) 12") && quoted.contains(&format!("https://site.example/en/{snapshot}<")),
        "{quoted}"
    );

    site.moments.keep(&latest);
    let changes = read(&site, Arc::clone(&latest), "changes");
    assert!(
        changes.contains(", before decision No. 12/3") && changes.contains(", after decision No. 12/3"),
        "{changes}"
    );
}

#[test]
fn a_snapshot_is_due_every_quarter_of_an_hour_only_while_protocols_arrive() {
    let (_, start) = site_for(&World::open_1());
    let moments = Moments::default();
    let mut due = Vec::new();
    for (quarter, protocols) in [(0, 0), (1, 5), (2, 5), (3, 5)] {
        let mut next = (*start).clone();
        next.checkpoint.size = tamga_ledger::tree::TreeSize::new(100 + quarter).unwrap();
        next.sequenced_ms = quarter * COUNTING_INTERVAL_MS;
        Arc::make_mut(&mut Arc::make_mut(&mut next.view).results).hand_protocols.n = protocols;
        due.push(moments.follow(&Arc::new(next)).len());
    }
    assert_eq!(due, [0, 0, 1, 0]);
}

#[test]
fn observers_see_which_figures_differ() {
    let world = counted();
    let code = paper_code(&world.state.unit(unit(2)).unwrap().protocol(Basis::Hand).unwrap().id);
    let (site, mut latest) = site_for(&world);
    let paper = read(&site, Arc::clone(&latest), &format!("p/{code}?c0=13&c1=8"));
    assert!(paper.contains("1. K. On the paper: 13. In the ledger: 12.") && !paper.contains("note good"), "{paper}");
    assert!(read(&site, Arc::clone(&latest), "find?q=AAAAA-AAAAA").contains("No published protocol has this code"));

    assert!(!read(&site, Arc::clone(&latest), "irregularities").contains("id=\"differences\""));
    // A snapshot of an early release has no assessment, so the page compares the protocols itself.
    let view = Arc::make_mut(&mut Arc::make_mut(&mut latest).view);
    view.supplement = Arc::default();
    let station = Arc::make_mut(&mut view.units[1]);
    let hand = station.hand.clone().unwrap();
    station.machine = Some(ProtocolView { basis: ProtocolBasis::Machine, counts: vec![9, 11, 0, 0, 0], ..hand });
    assert!(read(&site, latest, "irregularities").contains("2. s</a></th><td class=\"n\">3<"));
}
