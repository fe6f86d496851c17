//! Texts for people name stations by their codes, and organisations by their titles.

use tamga_author::author::Lack;
use tamga_author::drafting::describe_prerequisite;
use tamga_labels::names::join_organisations;
use tamga_labels::succession::describe_link;
use tamga_ledger::kinds::{Organisation, Title};
use tamga_ledger::record::UnitId;
use tamga_ledger::succession::{Link, LinkKind};
use tamga_test_election::World;
use tamga_test_election::planned::Plan4;
use tamga_words::Language;

#[test]
fn seal_prerequisites_list_stations_by_their_codes() {
    let world = World::defined_4(&Plan4::newest());
    let describe = |lack| describe_prerequisite(world.state.definition(), &lack, Language::En);
    assert!(describe(Lack::NoRoll { stations: vec![1, 4] }).ends_with(": North/2, South/1"));
    let units = vec![UnitId { station: 2, unit: 1 }, UnitId { station: 3, unit: 2 }];
    assert!(describe(Lack::Open { units }).ends_with(": North/4, South/2/2"));
}

#[test]
fn link_names_its_signers_by_their_titles() {
    let world = World::defined_4(&Plan4::newest());
    let mut known: Vec<Organisation> = world.state.election().unwrap().organisations.clone();
    known[0].title = Title { ky: "БШК".to_owned(), ru: "ЦИК".to_owned(), en: "Central commission".to_owned() };
    let organisations = vec![known[0].name.clone(), "newcomer".to_owned()];
    assert_eq!(join_organisations(&known, &organisations, Language::Ky), "БШК, newcomer");
    let link = Link {
        kind: LinkKind::SecondRound,
        successor: world.state.election_id(),
        leaf: 7,
        time_ms: 0,
        organisations,
        replaces: false,
        addresses: Vec::new(),
    };
    assert!(describe_link(&link, &known, Language::En).ends_with("Stated by Central commission, newcomer in entry 7."));
}
