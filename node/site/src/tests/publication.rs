//! Search and caching on a ledger of protocols. The client's tests read all its pages from a mirror.

use super::*;
use tamga_test_election::protocols::ProtocolsPlan;

#[test]
fn search_finds_stations_by_code_and_never_by_number() {
    let plan = ProtocolsPlan::new();
    let (site, latest) = build_site(&plan.election(), &plan.found(), &Views::default());
    for typed in ["South/2", "south 2"] {
        let answer = ask(&site, Arc::clone(&latest), &format!("find?q={typed}"));
        assert_eq!(answer.headers()["location"], "/en/stations/3", "{typed}");
    }
    let both = read(&site, Arc::clone(&latest), "find?q=2");
    assert!(both.contains("North/2") && both.contains("South/2") && !both.contains("North/4"), "{both}");
    assert!(read(&site, latest, "find?q=3").contains("Nothing was found"));
}

#[test]
fn a_remote_total_alone_updates_the_cached_result() {
    let mut plan = ProtocolsPlan::new();
    plan.settings().remote_ballots_max = vec![50];
    let mut world = plan.found();
    assert!(world.publish(1, &[50, 30, 10, 0, 2]).is_accepted());
    let views = Views::default();
    assert_eq!(views.compute(&world.state).results.constituencies[0].hand.counts[0], 50);
    assert!(world.publish_remote_total(1, Basis::Hand, &[25, 5, 0, 0, 0]).is_accepted());
    assert_eq!(views.compute(&world.state).results.constituencies[0].hand.counts[0], 75);
}

#[test]
fn a_doubt_is_shown_beside_counts_that_stay_in_the_totals() {
    use tamga_test_election::doubts::counted;
    for (counts, is_doubted) in [([19, 7, 0, 0, 0], true), ([9, 3, 0, 0, 0], false)] {
        let world = counted(6, &counts);
        let (site, latest) = build_site(world.state.election().unwrap(), &world, &Views::default());
        let page = read(&site, latest, "stations/1");
        for text in ["Admitted voters: differs from the protocol in force", "These counts stay in the totals"] {
            assert_eq!(page.contains(text), is_doubted, "{text}");
        }
    }
}

#[test]
fn a_protocol_has_no_row_for_invalid_ballots_that_its_source_does_not_report() {
    use tamga_ledger::codec;
    use tamga_ledger::definition::{Definition, part_digest};
    use tamga_ledger::kinds::{Body as _, Form, PartKind};
    use tamga_ledger::record::Scope;

    let plan = ProtocolsPlan::new();
    for (code, has_row) in [("protocol", true), (Definition::FORM_WITHOUT_INVALID, false)] {
        let mut parts = plan.parts();
        let part = parts.iter_mut().find(|part| part.part_kind == PartKind::Forms).unwrap();
        let mut forms: Vec<Form> = codec::decode(&part.content, part.content.len()).unwrap();
        forms.insert(0, Form { code: code.to_owned(), ..forms[0].clone() });
        part.content = codec::encode(&forms);
        let mut election = plan.election();
        election.parts = parts.iter().map(|part| part_digest(&part.to_bytes())).collect();
        let mut world = World::empty();
        assert!(world.submit(&sign_genesis(&election)).is_accepted());
        assert!(parts.iter().all(|part| world.by_organisations(&[1], Scope::Election, part).is_accepted()));
        world.time_ms = EMBARGO_MS;
        assert!(world.publish(1, &[50, 30, 10, 0, 0]).is_accepted());

        let (site, latest) = build_site(&election, &world, &Views::default());
        let address = format!("p/{}", latest.view.units[0].hand.as_ref().unwrap().code);
        assert_eq!(read(&site, Arc::clone(&latest), &address).contains("name=\"c4\""), has_row);
        let invalid = if has_row { "&c4=0" } else { "" };
        let copy = read(&site, latest, &format!("{address}/copy.txt?c0=50&c1=30&c2=10&c3=0{invalid}"));
        assert!(copy.contains("--counts 50,30,10,0,0"), "{copy}");
    }
}
