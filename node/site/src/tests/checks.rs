//! Tests a citizen's checks of their ballot and of a protocol, and the search for a station.

use serde_json::{Value, json};
use tamga_ledger::kinds::{ActEffect, IdentificationVoid, Issuer, VoidedBallot};
use tamga_ledger::record::Scope;
use tamga_ledger::summary::paper_code;
use tamga_test_election::planned::{Plan4, legal_act};
use tamga_test_election::unit;

use super::outcomes::{Election, REMOTE, parliamentary_evening, presidential_plan};
use super::results::counted_parliament;
use super::{ask, counted, protocol, read, site_for};
use crate::ballot_chain::BallotStanding::{self, *};
use crate::ballot_chain::describe_station;

/// Returns the standing of the ballots of a station's own voters, and of its visitors.
fn find_standings(election: &Election, station: u32) -> [BallotStanding; 2] {
    let ballots = describe_station(&election.site().1.view, election.world.state.definition(), station);
    [ballots[0].local, ballots[0].visitors]
}

fn enact(mut election: Election, scope: Scope, effect: ActEffect) -> Election {
    let act = legal_act("1", Issuer::Central, effect);
    assert!(election.world.by_organisations(&[1], scope, &act).is_accepted());
    election
}

/// Returns what a page tells its script about the protocols.
fn read_protocols(page: &str) -> Value {
    let said = page.split_once("id=\"said\"").unwrap().1.split_once('>').unwrap().1.split_once("</script>").unwrap().0;
    serde_json::from_str::<Value>(said).unwrap()["protocols"].take()
}

#[test]
fn hidden_ballots_are_in_the_total_only_once_it_is_opened() {
    let mut election = parliamentary_evening();
    assert_eq!(find_standings(&election, 4)[1], NoProtocol);
    assert!(election.world.count_4(4, &[], &REMOTE).is_accepted());
    assert_eq!(find_standings(&election, 4)[1], Unopened);
    assert_eq!(find_standings(&election, 1)[0], Unsealed);
    assert_eq!(find_standings(&counted_parliament(), 4)[1], Unsealed);
}

#[test]
fn ballots_that_an_act_concerns_are_not_called_counted() {
    let after = |scope, effect, station| find_standings(&enact(counted_parliament(), scope, effect), station);
    assert_eq!(after(Scope::Constituency(1), ActEffect::Annul, 1), [ContestAnnulled, SomeContestsAnnulled]);
    assert_eq!(after(Scope::Constituency(2), ActEffect::Annul, 1), [Unsealed, SomeContestsAnnulled]);
    assert_eq!(after(Scope::Unit(unit(1)), ActEffect::Annul, 1), [Annulled; 2]);
    assert_eq!(after(Scope::Unit(unit(1)), ActEffect::Recount, 1), [Recount; 2]);
    assert_eq!(after(Scope::Unit(unit(4)), ActEffect::Annul, 4)[1], AnnulledInTotal);
}

#[test]
fn station_lists_its_voided_and_repeated_admissions() {
    let mut election = Election::open(Plan4::new());
    let world = &mut election.world;
    let first = world.leaves.len();
    world.admit(1, 1, 0..3);
    let void = IdentificationVoid { target: world.leaves[first + 1].id, ballot: VoidedBallot::NotPrinted.code() };
    assert!(world.by_members(1, &void).is_accepted());
    assert!(world.identify_offline(2, 1, 2).is_accepted());

    let view = &election.site().1.view;
    let answer = json!(view.unit(unit(1)));
    assert_eq!(answer["voided"], json!([first + 1]));
    assert_eq!(answer["collisions"][0]["first_leaf"], first + 2);
    assert_eq!(describe_station(view, election.world.state.definition(), 1)[0].issued, 2);
}

#[test]
fn replaced_protocol_says_so_wherever_it_is_checked() {
    let mut world = counted();
    let old = world.leaves.len() - 1;
    protocol(&mut world, 2, 20, 13);
    let (site, latest) = site_for(&world);
    let page = |address: &str| read(&site, latest.clone(), address);
    let [replaced, current] = [old, old + 1].map(|leaf| paper_code(&world.leaves[leaf].id));

    let compared = page(&format!("p/{replaced}?c0=12"));
    assert!(
        compared.contains("(no longer in force)</h1>") && compared.contains("<strong>! This protocol"),
        "{compared}"
    );
    assert!(!compared.contains("✓ Match") && !compared.contains("note good"), "{compared}");
    assert!(page(&format!("p/{replaced}/copy.txt?c0=12")).contains("a newer one has replaced it"));
    assert!(page(&format!("p/{current}?c0=13")).contains("✓ Match"));
    assert!(!page(&format!("p/{current}/copy.txt?c0=13")).contains("replaced"));
    for address in ["verify", "verify.html", &format!("records/{old}")] {
        assert_eq!(read_protocols(&page(address))["outdated"], json!([old]), "{address}");
    }
}

#[test]
fn annulled_or_recounted_protocol_says_so_wherever_it_is_checked() {
    for (effect, list, other) in
        [(ActEffect::Annul, "annulled", "recounted"), (ActEffect::Recount, "recounted", "annulled")]
    {
        let election = enact(counted_parliament(), Scope::Unit(unit(1)), effect);
        let protocols = read_protocols(&election.page("verify"));
        assert_eq!([&protocols[list], &protocols[other]], [&json!(["1/1"]), &json!([])]);
        let code = election.site().1.view.unit(unit(1)).unwrap().hand.clone().unwrap().code;
        election.assert_page(&format!("p/{code}?c0=2"), &["<strong>! ", "Match: 1 of 1"], &["✓ Match"]);
    }
}

#[test]
fn station_is_found_with_its_territory_or_the_word_for_a_station() {
    let (site, latest) = Election::open(presidential_plan()).site();
    let find = |typed: &str| {
        let answer = ask(&site, latest.clone(), &format!("find?q={typed}"));
        answer.headers().get("location").map(|place| place.to_str().unwrap().to_owned())
    };
    for (typed, place) in [
        ("Kemin 2", "stations/2"),
        ("Chui, участок № 3", "stations/3"),
        ("Sokuluk участогу", "stations/3"),
        ("Kemin", "territories/2"),
    ] {
        assert_eq!(find(typed), Some(format!("/en/{place}")), "{typed}");
    }
    assert_eq!([find("Kemin 3"), find("участогу")], [None, None]);
}
