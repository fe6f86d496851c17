//! Corrections and repeat elections on copies of ledgers: what founders are shown, and what readers follow.

use crate::legal_choices::{save_ledger, shipped_text};
use crate::prelude::*;
use tamga_author::election::DefinitionFolder;
use tamga_ledger::definition::StationLabel;
use tamga_ledger::kinds::KeyRevocation;
use tamga_ledger::succession::{LinkKind, Predecessor};
use tamga_test_election as kit;
use tamga_test_election::World;

/// 2100-01-01, so that the polls open after any run of these tests.
const FAR_MS: u64 = 4_102_444_800_000;

fn plan_opening_at(opens_ms: u64) -> Plan4 {
    let mut plan = Plan4::newest();
    plan.founding.opens_ms = opens_ms;
    plan.founding.closes_ms = opens_ms + 60_000;
    plan.founding.embargo_ms = opens_ms + 60_000;
    plan
}

fn state_link(world: &mut World, kind: LinkKind, successor: &World) {
    let statement = kind.to_statement(&successor.state.election_id()).to_statement();
    for organisation in 1..=3 {
        assert!(world.by_organisations(&[organisation], Scope::Election, &statement).is_accepted());
    }
}

/// Founds a ledger whose origin names `earlier`, with this organisation as its commission.
fn found_successor(earlier: &World, kind: LinkKind, commission: u32) -> World {
    let plan = plan_opening_at(FAR_MS);
    let mut election = plan.election();
    election.origin_prefix += &format!("/{}", Predecessor::new(kind, &earlier.state.election_id()));
    election.organisations.swap(0, commission as usize - 1);
    let mut world = World::empty();
    assert!(world.submit(&kit::sign_genesis(&election)).is_accepted());
    for part in plan.parts() {
        assert!(world.by_organisations(&[commission], Scope::Election, &part).is_accepted());
    }
    world
}

fn read_folder(desk: &Desk, folder: &str) -> ElectionPlan {
    let (folder, name) = DefinitionFolder::from_main_file(&OsDisk, &desk.path(&format!("{folder}/election.toml")));
    ElectionPlan::read(&folder, &name).unwrap()
}

#[test]
fn audit_of_the_correction_names_a_station_that_opened_the_replaced_ballot() {
    let desk = Desk::new();
    let mut first = World::open_4(&plan_opening_at(FAR_MS), &[]);
    let second = found_successor(&first, LinkKind::Correction, 1);
    state_link(&mut first, LinkKind::Correction, &second);
    assert!(first.report(unit(3), Phase::Open, Counters::default()).is_accepted());
    let id = save_ledger(&desk, &first, "first");
    let read = |command: &str| desk.tamga(&[command, "first", "--genesis", &id, "--json"]);
    for command in ["audit", "results", "anomalies"] {
        assert_eq!(read(command).json()["code"], "cli.correction_not_found", "{command}");
    }

    let second_id = save_ledger(&desk, &second, "first/correction");
    let audit = read("audit").json();
    assert_eq!((&audit["outcome"], &audit["checkpoint"]["election"]), (&json!("verified"), &json!(second_id)));
    assert_eq!(audit["replaced"][0]["opened_stations"], json!(["South/2"]));
    assert_prints(&desk.tamga(&["audit", "first", "--genesis", &id]), 0, &["opened the replaced ballot: South/2."]);
    assert_eq!(read("results").json()["checkpoint"]["election"], json!(second_id));

    let alone = desk.tamga(&["audit", "first/correction", "--genesis", &second_id, "--json"]).json();
    assert_eq!(alone["unchecked_predecessor"]["id_prefix"], json!(id[..16]));

    // A court gets the replaced ledger's entries only on request, and can prove the link offline.
    let bundle =
        |what: &[&str]| desk.tamga(&[&["bundle", "first", "--genesis", &id, "--out", "b.tamga"], what].concat());
    assert_eq!(bundle(&["--station", "South/2"]).code, 2, "the correction has no entry of that station");
    assert_eq!(bundle(&["--station", "South/2", "--replaced"]).code, 0);
    let with_ledger = desk.tamga(&["verify", "b.tamga", "--genesis", &id, "--ledger", "first", "--json"]);
    assert_eq!(with_ledger.json()["code"], "verify.replaced");
    assert_eq!(bundle(&["--link"]).code, 0);
    let proven = desk.tamga(&["verify", "b.tamga", "--genesis", &id, "--json"]).json();
    assert_eq!(proven["links"][0]["successor"], json!(second_id));
}

#[test]
fn readers_follow_neither_a_repeat_election_nor_a_correction_with_another_commission() {
    let desk = Desk::new();
    let mut first = World::defined_4(&plan_opening_at(FAR_MS));
    let repeat = found_successor(&first, LinkKind::RepeatElection, 1);
    state_link(&mut first, LinkKind::RepeatElection, &repeat);
    let id = save_ledger(&desk, &first, "repeated");
    let audit = desk.tamga(&["audit", "repeated", "--genesis", &id, "--json"]).json();
    assert_eq!((&audit["checkpoint"]["election"], &audit["links"][0]["kind"]), (&json!(id), &json!("repeat-election")));

    let usurper = found_successor(&first, LinkKind::Correction, 2);
    state_link(&mut first, LinkKind::Correction, &usurper);
    save_ledger(&desk, &first, "first");
    save_ledger(&desk, &usurper, "first/correction");
    let refused = desk.tamga(&["results", "first", "--genesis", &id, "--json"]);
    assert_eq!((refused.code, &refused.json()["code"]), (2, &json!("successor.organisations")));
}

#[test]
fn founder_sees_each_station_that_loses_a_key_and_finds_a_dropped_revocation() {
    let desk = Desk::new();
    let mut world = World::enrolled_4(&plan_opening_at(FAR_MS));
    let stolen = kit::id(&kit::device_key(1));
    let revocation = KeyRevocation { keys: vec![stolen], reason: RotationReason::Lost.code() };
    assert!(world.by_organisations(&[1], Scope::Election, &revocation).is_accepted());
    let imposed = kit::planned::replacement(&world, &kit::member_key(2, 1), &kit::key(900));
    assert!(world.by_organisations(&[1, 2], Scope::Station(2), &imposed).is_accepted());
    let id = save_ledger(&desk, &world, "first");
    let mut edited = shipped_text("example-small-v6");
    for (old, new) in [(1, 1), (2, 2), (3, 30), (4, 4)] {
        let StationLabel { district, code, .. } = kit::untidy::label_station(new, 0);
        let labelled = format!("number = {new}\ndistrict = \"{district}\"\ncode = \"{code}\"\nkind");
        edited = edited.replace(&format!("number = {old}\nkind"), &labelled);
    }
    desk.write("edited.toml", &edited);
    let run = |step: &str, more: &[&str]| desk.tamga(&[&["election", step, "first", "--genesis", &id], more].concat());
    let changes = [
        "Station North/4 loses these keys",
        "Station South/2 loses",
        "Added: station East-13/3",
        "Added: candidate Асанов ",
    ];
    assert_prints(&run("correct", &["edited.toml", "--out", "next"]), 0, &changes);
    let compared = run("compare", &["next"]);
    assert_prints(&compared, 0, &changes);
    assert!(!compared.out.contains("Station North/2 loses"), "{compared:?}");
    let plan = read_folder(&desk, "next");
    assert!(plan.file().origin_prefix.ends_with(&format!("example/corrects-{}", &id[..16])));
    assert!(!plan.definition().is_second_round() && plan.definition().carried_keys().unwrap().is_revoked(&stolen));

    // The same folder can be made again, and as another kind.
    assert_eq!(run("correct", &["edited.toml", "--out", "next"]).code, 2, "nothing is overwritten");
    assert_eq!(run("repeat", &["next", "--out", "next"]).code, 0);
    let plan = read_folder(&desk, "next");
    assert!(plan.file().origin_prefix.ends_with(&format!("example/repeats-{}", &id[..16])));

    let mut carried = plan.definition().carried_keys().unwrap().clone();
    carried.revoked.remove(0);
    std::fs::write(desk.path("next/carried-keys.cbor"), tamga_ledger::codec::encode(&carried)).unwrap();
    assert_prints(&run("compare", &["next"]), 1, &["DO NOT SIGN"]);
}

#[test]
fn correction_is_refused_once_the_polls_are_due_to_open() {
    let desk = Desk::new();
    let id = save_ledger(&desk, &World::defined_4(&Plan4::newest()), "first");
    desk.write("edited.toml", &shipped_text("example-small-v6"));
    let run =
        |step| desk.tamga(&["election", step, "first", "edited.toml", "--genesis", &id, "--out", "next", "--json"]);
    assert_eq!(run("correct").json()["code"], "cli.too_late_to_correct");
    assert_eq!(run("repeat").code, 0);
}

#[test]
fn corrected_second_round_stays_one_and_cannot_pose_as_a_correction() {
    let desk = Desk::new();
    let (_, first) =
        crate::legal_choices::first_round_of(Plan4::newest(), tamga_ledger::definition::AgainstAllOption::OnBallot);
    let id = save_ledger(&desk, &first, "first");
    let made =
        desk.tamga(&["election", "second-round", "first", "--genesis", &id, "--day", "2100-01-01", "--out", "r"]);
    assert_eq!(made.code, 0, "{made:?}");
    let text = std::fs::read_to_string(desk.path("r/election.toml")).unwrap();
    let after = format!("after-{}", &id[..16]);
    // That origin would lift the doubt about members who are registered in the second round.
    desk.write("r/posing.toml", &text.replacen(&after, &format!("{after}/corrects-{}", &id[..16]), 1));
    assert_prints(&desk.tamga(&["election", "check", "r/posing.toml"]), 1, &["origin must name"]);

    let earlier = save_ledger(&desk, &World::defined_4(&plan_opening_at(FAR_MS)), "second");
    let corrected = desk.tamga(&["election", "correct", "second", "r", "--genesis", &earlier, "--out", "next"]);
    assert_eq!(corrected.code, 0, "{corrected:?}");
    assert!(read_folder(&desk, "next").definition().is_second_round());
}

#[test]
fn ledger_of_protocols_is_corrected_without_keys() {
    let desk = Desk::new();
    let mut plan = kit::protocols::ProtocolsPlan::new();
    plan.founding = plan_opening_at(FAR_MS).founding;
    plan.founding.stations = (1..=4).map(|number| (number, 0, 1)).collect();
    let id = save_ledger(&desk, &plan.try_found().unwrap(), "first");
    desk.write("stations.csv", "Station,Voters,Took part,Invalid\n1,1200,,\n2,1100,,\n");
    desk.write("candidates.csv", "number,name\n1,Arin\n2,Late\n3,Bolot\n");
    let define = "protocols define stations.csv --candidates candidates.csv --rule majority --parameter \
                  base=valid-ballots --parameter advancing=2 --ceiling 1500 --out town";
    let defined = desk.tamga(&define.split(' ').collect::<Vec<_>>());
    assert_eq!(defined.code, 0, "{defined:?}");
    let corrected = desk.tamga(&["election", "correct", "first", "town", "--genesis", &id, "--out", "town"]);
    assert_prints(&corrected, 0, &["Added: candidate Late", "Removed: station North/2"]);
    assert_eq!(read_folder(&desk, "town").definition().carried_keys(), None);
    assert_eq!(desk.tamga(&["election", "compare", "first", "town", "--genesis", &id]).code, 0);
}
