//! Tests that pages render each contest's status, and show the assessment wherever a protocol appears.

use std::sync::Arc;

use tamga_ledger::definition::CountingRule;
use tamga_ledger::ids::{Digest, Maybe};
use tamga_ledger::kinds::{ActEffect, Basis, CaseState, ENDORSEMENT_TOPIC, Issuer, Stage, Statement};
use tamga_ledger::record::Scope;
use tamga_ledger::summary::paper_code;
use tamga_test_election::bodies::case_step;
use tamga_test_election::doubts::file_copy;
use tamga_test_election::planned::legal_act;
use tamga_test_election::protocols::ProtocolsPlan;
use tamga_test_election::{World, unit};

use super::outcomes::{Election, assert_json_is_documented, count, presidential_evening, presidential_plan};
use super::results::counted_parliament;
use super::{build_site, read};
use crate::json;
use crate::view::Views;

const SECOND_LOOK: &str = "These figures need a second look.";

/// Asserts the stage of both constituencies in JSON, and on the pages of a node and of an updated mirror.
#[track_caller]
fn assert_stages(election: &mut Election, stages: [&str; 2], earliest: &str) {
    election.update_mirror();
    let pages = [
        ("", earliest),
        ("results/", earliest),
        ("elected/", earliest),
        ("constituencies/1/", stages[0]),
        ("constituencies/2/", stages[1]),
        ("candidates/1/2/", stages[0]),
        ("candidates/2/1/", stages[1]),
    ];
    for (path, stage) in pages {
        for page in [&election.page(path.trim_end_matches('/')), &election.mirrored[&format!("en/{path}index.html")]] {
            assert_eq!(
                page.split("data-stage=\"").nth(1).and_then(|rest| rest.split('"').next()),
                Some(stage),
                "{path}"
            );
        }
    }
    let (_, latest) = election.site();
    let answer = json::results(&latest);
    assert_eq!([0, 1].map(|index| answer["results"]["constituencies"][index]["status"]["stage"].clone()), stages);
    assert_json_is_documented(election);
}

fn record_act(election: &mut Election, number: &str, scope: Scope, effect: ActEffect) {
    let verdict = election.world.by_organisations(&[1], scope, &legal_act(number, Issuer::Central, effect));
    assert!(verdict.is_accepted(), "{verdict}");
}

#[test]
fn pages_and_mirrors_follow_each_constituency_from_the_count_to_the_archive() {
    let mut election = counted_parliament();
    assert_stages(&mut election, ["counting"; 2], "counting");
    election.assert_page(
        "",
        &["Not contradicted.", "second count: 0.00 %", "neither sealed nor declared"],
        &["note good"],
    );

    assert!(election.world.seal_by(&[1, 2], Stage::Results).is_accepted());
    assert_stages(&mut election, ["sealed"; 2], "sealed");
    election.assert_page(
        "",
        &["was sealed in entry", "That entry was signed by", "has not been officially declared"],
        &["signed by org1"],
    );

    record_act(&mut election, "1", Scope::Unit(unit(1)), ActEffect::Annul);
    assert_stages(&mut election, ["changed-since-seal", "sealed"], "changed-since-seal");
    election.assert_page("", &["since the Results seal in entry", ": 1 of 2."], &["was sealed", "note good"]);

    record_act(&mut election, "2", Scope::Constituency(1), ActEffect::Elect { positions: vec![2, 3] });
    assert_stages(&mut election, ["declared", "sealed"], "sealed");
    election.assert_page("elected", &["officially declared: 1 of 2."], &[]);
    election.assert_page("constituencies/1", &["officially declared in entry"], &["note good", "Final"]);

    assert!(election.world.seal_by(&[1, 2], Stage::Archive).is_accepted());
    assert_stages(&mut election, ["archived"; 2], "archived");
}

#[test]
fn commissions_decisive_annulment_shows_both_results_and_no_winner_until_it_is_sealed() {
    let plan = ProtocolsPlan::with_stations(&[2], &[(1, 1_000); 2]);
    let mut world = plan.found();
    assert!(world.publish(1, &[600, 300, 0, 0]).is_accepted() && world.publish(2, &[300, 400, 0, 0]).is_accepted());
    let annulment = legal_act("1", Issuer::Central, ActEffect::Annul);
    assert!(world.by_organisations(&[1], Scope::Station(1), &annulment).is_accepted());
    let show = |world: &World| {
        let (site, latest) = build_site(&plan.election(), world, &Views::default());
        let home = read(&site, Arc::clone(&latest), "");
        let texts = ["If they stand: Elected", "only the commission has signed: Elected", "wins the election"];
        (texts.map(|text| home.contains(text)), json::results(&latest)["preliminary"] == true)
    };
    assert_eq!(show(&world), ([true, true, false], true));
    assert!(world.seal_by(&[1], Stage::Voting).is_accepted() && world.seal_by(&[1, 2], Stage::Results).is_accepted());
    assert_eq!(show(&world), ([false, false, true], false));
}

#[test]
fn result_is_green_only_if_it_is_confirmed_and_sealed_and_nothing_is_open() {
    let plan = ProtocolsPlan::with_stations(&[2], &[(1, 1_000)]);
    let mut world = plan.found();
    world.endorse_spare(2);
    let counts = [600, 300, 0, 0];
    let scanner = world.published_protocol(1, Basis::Machine, 900, &counts);
    assert!(world.publish_protocol(1, &scanner).is_accepted());
    let subject = Maybe(Some(Digest(world.leaves.last().unwrap().id.0)));
    let endorsement = Statement { topic: ENDORSEMENT_TOPIC, subject, text: String::new() };
    assert!(world.by_organisations(&[2], Scope::Election, &endorsement).is_accepted());
    assert!(world.publish(1, &counts).is_accepted());
    let show = |world: &World| {
        let (site, latest) = build_site(&plan.election(), world, &Views::default());
        let home = read(&site, Arc::clone(&latest), "");
        assert!(home.contains("<strong>Confirmed.</strong>"), "{home}");
        (home.contains("note good"), home.contains("Still open"), json::results(&latest)["preliminary"] == true)
    };
    assert_eq!(show(&world), (false, false, false));
    assert!(world.seal_by(&[1], Stage::Voting).is_accepted() && world.seal_by(&[1, 2], Stage::Results).is_accepted());
    assert_eq!(show(&world), (true, false, false));
    let complaint = case_step(CaseState::Filed, None);
    assert!(world.by_organisations(&[3], Scope::Unit(unit(1)), &complaint).is_accepted());
    assert_eq!(show(&world), (false, true, true));
}

#[test]
fn contradicted_protocol_is_never_green_and_is_marked_in_every_list() {
    let mut election = presidential_evening(presidential_plan());
    count(&mut election, 1, [16, 2, 1, 0, 1]);
    let protocol = election.world.state.unit(unit(1)).unwrap().protocol(Basis::Hand).unwrap();
    let paper = format!("p/{}", paper_code(&protocol.id));
    let typed = format!("{paper}?c0=16");
    let record = format!("records/{}", protocol.leaf);
    let mirrored = [&paper, "paper/1", "votes/1", "candidates/1/1", "stations"];
    election.assert_page(&typed, &["note good"], &[SECOND_LOOK]);
    election.assert_page("tables/stations.csv", &["Comparison with other evidence\r\n"], &[SECOND_LOOK]);
    election.update_mirror();

    file_copy(&mut election.world, 1, &[2, 16, 1, 0, 1]);
    election.update_mirror();
    for address in mirrored.into_iter().chain(["", &typed, &record]) {
        election.assert_page(address, &[SECOND_LOOK], &["note good"]);
    }
    for address in mirrored {
        assert!(election.mirrored[&format!("en/{address}/index.html")].contains(SECOND_LOOK), "{address}");
    }
    for file in ["tables/stations.csv", "feed.xml"] {
        assert!(
            election.page(file).contains(SECOND_LOOK) && election.mirrored[&format!("en/{file}")].contains(SECOND_LOOK)
        );
    }
    election.assert_page("verify", &["\"flagged\":[\"1/1\"]"], &[]);
}

#[test]
fn harmless_difference_says_why_it_does_not_close_the_margin() {
    let mut election = counted_parliament();
    file_copy(&mut election.world, 1, &[2, 6, 12, 0, 0]);
    election.assert_page("constituencies/1", &["They cannot change the outcome", "cannot close this margin"], &[]);
}

#[test]
fn home_page_ranks_the_leading_lists_and_adds_up_the_rest() {
    let mut plan = ProtocolsPlan::with_stations(&[10], &[(1, 1_000)]);
    let parameters = vec![("method".to_owned(), "dhondt".to_owned())];
    plan.extra.counting_rules = vec![CountingRule::new(0, "closed-lists".to_owned(), parameters)];
    plan.constituencies[0].seats = 28;
    let mut world = plan.found();
    assert!(world.publish(1, &[1, 2, 4, 70, 100, 100, 100, 100, 100, 130, 0, 0]).is_accepted());
    let (site, latest) = build_site(&plan.election(), &world, &Views::default());
    let home = read(&site, Arc::clone(&latest), "");
    assert_eq!(home.matches("<small class=\"seats\">").count(), 7, "{home}");
    assert!(home.contains("and 3 more</th><td class=\"n\">7<") && !home.contains("candidates/1/3"), "{home}");
    assert!(read(&site, latest, "results").contains("candidates/1/3"));
}

#[test]
fn territorys_share_is_not_called_turnout_once_constituencies_count_their_own_voters() {
    let election = counted_parliament();
    for address in ["territories", "territories/1", "tables/territories.csv"] {
        election.assert_page(address, &["including visitors"], &["Turnout:", "Share of the voters on the roll"]);
    }
    election.assert_page("", &[], &["By region"]);
}
