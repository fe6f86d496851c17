//! Founding: stations' limits, placeholders, parallel counts, and the second round.

use crate::legal_choices::{
    assert_one_error, assert_prints, first_round_of, read_folder, real, save_ledger, shipped_text, without_placeholders,
};
use crate::prelude::*;
use tamga_ledger::definition::{AgainstAllOption, StationLimits, TieRule};
use tamga_ledger::ids::KeyId;
use tamga_ledger::kinds::KeyRegistration;
use tamga_test_election::planned::{member_kinds, replacement};
use tamga_test_election::{World, id, key, unit};

const SMALL: &str = "example-president-small-v6";

#[test]
fn national_elections_limit_their_stations_and_break_ties_by_filing_order() {
    for (code, desks) in [("kg-2025-parliament-v6", 2), ("kg-2027-president-v6", 1)] {
        let plan = ElectionPlan::from_shipped(code).unwrap();
        let definition = plan.definition();
        assert_eq!((plan.rules_version(), plan.notices()), (6, &[][..]), "{code}");
        assert_eq!(definition.choices().ties, TieRule::EarlierRegistration);
        assert_eq!(definition.station_limits(), [StationLimits::new(0, 5, desks, 3_000)]);
        assert!(definition.units().all(|unit| !unit.is_mobile()), "{code}");
    }
}

#[test]
fn a_station_overrides_the_usual_limits_and_founders_read_both() {
    let desk = Desk::new();
    desk.write(
        "e/election.toml",
        &shipped_text(SMALL).replace("number = 5001\n", "number = 5001\nseats = 9\ndesks = 2\n"),
    );
    let limits = [StationLimits::new(0, 5, 1, 3_000), StationLimits::new(5_001, 9, 2, 3_000)];
    assert_eq!(read_folder(&desk, "e").definition().station_limits(), limits);
    assert_eq!(desk.tamga(&["--json", "election", "check", "e"]).json()["station_limits"], json!(limits));
    let words = [
        "rules version 6",
        "Usual limits of a station: seats: 5 (a majority is 3); desks per unit: 1; ceiling on a unit's voters: 3000",
        "Stations 5001 have their own limits: seats: 9 (a majority is 5); desks per unit: 2",
    ];
    assert_prints(&desk.tamga(&["election", "show", "e"]), 0, &words);
    assert_prints(&desk.ceremony("draft", &["--election", "e"]), 0, &words);
}

#[test]
fn a_real_election_is_not_founded_until_its_placeholders_are_filled() {
    let desk = Desk::new();
    assert_prints(&desk.tamga(&["election", "copy", "kg-2025-parliament-v6", "--out", "e"]), 0, &[]);
    let text = real(&shipped_text("kg-2025-parliament-v6"));
    desk.write("e/election.toml", &text);
    let words = ["the decree is a placeholder", "the candidates are placeholders", "--members", "Errors: 8"];
    assert_prints(&desk.ceremony("draft", &["--election", "e"]), 1, &words);

    desk.write("e/election.toml", &text.replace(r#""origin", "day", "decree", "ballot_design", "#, ""));
    let ballot = |number| format!("{number};Асанов А;м;3;1\n{number};Бекова Б;ж;3;2\n{number};Исаков И;м;3;3\n");
    desk.write("c.csv", &format!("Округ;ФИО;Пол;Мандаты;Очередность регистрации\n{}{}", ballot(1), ballot(2)));
    desk.write("s.csv", "УИК;Округ\n1;1\n2;2\n");
    let members = "УИК;ФИО;Должность\n1;Үлгүев А;\n1;Үлгүев Б;\n1;Үлгүев В;\n1;Үлгүев Г;\n2;Мисалов А;\n2;Мисалов Б;\n";
    let import = ["election", "import", "e", "--candidates", "c.csv", "--stations", "s.csv", "--members", "m.csv"];
    desk.write("m.csv", members);
    assert_prints(&desk.tamga(&import), 2, &["fewer than the quorum of 3: 2."]);
    desk.write("m.csv", &format!("{members}2;Мисалов В;\n"));
    assert_prints(&desk.tamga(&import), 0, &["Appointed members: 7; seats per station: from 3 to 4"]);
    let plan = read_folder(&desk, "e");
    let limits = [StationLimits::new(0, 4, 2, 3_000), StationLimits::new(2, 3, 2, 3_000)];
    assert_eq!(plan.definition().station_limits(), limits);
    assert_eq!(plan.definition().constituencies()[0].title.en, "Constituency No 1");
    assert_prints(&desk.tamga(&import[..7]), 1, &["commissions are placeholders", "Errors: 1"]);

    desk.write("p/election.toml", &shipped_text(SMALL));
    desk.tamga(&["election", "import", "p", "--candidates", "c.csv"]);
    assert!(!std::fs::read_to_string(desk.path("p/constituencies.toml")).unwrap().contains("Kyrgyz Republic"));
    let small = real(&without_placeholders(&shipped_text("example-small-v6")));
    let title = small.lines().skip_while(|line| *line != "[[constituency]]").find(|line| line.starts_with("title"));
    let inherited = r#"title = { ky = "Кыргызстан", ru = "Кыргызстан", en = "Kyrgyz Republic" }"#;
    desk.write("titled/election.toml", &small.replace(title.unwrap(), inherited));
    assert_prints(&desk.tamga(&["election", "check", "titled"]), 2, &["constituency 1 is one of several"]);
    let drafted = desk.ceremony("draft", &["--election", "titled", "--card", &desk.add_card("press", 4)]);
    assert_prints(&drafted, 2, &["constituency 1 is one of several"]);
}

#[test]
fn a_file_without_limits_gets_the_implied_ones() {
    let desk = Desk::new();
    let limits = ["seats = 3", "desks = 1", "voters_max = 3000"];
    desk.write(
        "e/election.toml",
        &limits.iter().fold(shipped_text("example-small-v6"), |text, line| text.replace(line, "#")),
    );
    let words = ["rules version 6", "seats: 3 (a majority is 2); desks per unit: 1; ceiling on a unit's voters: none"];
    assert_prints(&desk.ceremony("draft", &["--election", "e"]), 0, &words);
}

#[test]
fn each_wrong_limit_gives_one_error_on_its_line() {
    let _snapshot = snapshot!();
    let text = without_placeholders(&shipped_text(SMALL));
    for (from, to) in [
        ("seats = 5", "seats = 2"),
        ("seats = 5", "seats = 64"),
        ("desks = 1", "desks = 0"),
        ("voters_max = 3000", "voters_max = \"many\""),
    ] {
        assert_one_error(&text, from, to, to);
    }
    assert_one_error(&text, "number = 5001\n", "number = 5001\nseats = 2\n", "seats = 2");
    assert_one_error(&text, "version = 6\n", "version = 4\n", "seats = 5");
    assert_one_error(&real(&text), "seats = 5", "#", "[rules]");
}

/// Returns the election file of a real parallel count, with two stations and a sample.
fn parallel_text() -> String {
    let commitment = "ab".repeat(32);
    let section = format!("[parallel]\nsample_size = 2\nsample_commitment = \"{commitment}\"\n\n[rules]\n");
    let text = real(&shipped_text(SMALL)).replace("origin = \"", "origin = \"unofficial.");
    let text = text.replace("\"line 4\"", "\"all-ballots\"");
    text.replace("[rules]\n", &section).replace("seats = 5", "#")
}

#[test]
fn parallel_count_is_read_from_its_file_and_founders_are_told_that_it_is_unofficial() {
    let desk = Desk::new();
    desk.write("e/election.toml", &parallel_text());
    assert_eq!(read_folder(&desk, "e").definition().parallel().map(|settings| settings.sample_size), Some(2));
    let words = ["This is an unofficial parallel count", "Stations in the sample: 2"];
    assert_prints(&desk.ceremony("draft", &["--election", "e"]), 0, &words);
}

#[test]
fn each_wrong_setting_of_a_parallel_count_is_named() {
    let _snapshot = snapshot!();
    let text = parallel_text();
    assert_one_error(&text, "\"unofficial.", "\"", "origin = ");
    assert_one_error(&text, "sample_size = 2", "sample_size = 1", "sample_size = 1");
    assert_one_error(&text, "sample_size = 2", "#", "[parallel]");
    let problems = [
        ("number = 5001\n", "number = 5001\nmobile_units = 1\n", "no mobile boxes"),
        ("voters_max = 3000", "#", "voters_max is missing"),
        ("\"joined\"", "\"hidden\"", "remote_ballots_max is missing"),
        ("\"all-ballots\"", "\"line 4\"", "against valid ballots or all ballots"),
    ];
    for (from, to, words) in problems {
        let desk = Desk::new();
        desk.write("e/election.toml", &text.replace(from, to));
        assert_prints(&desk.tamga(&["election", "check", "e"]), 1, &[words]);
    }
}

/// Returns a counted first round whose station 2 has limits of its own.
fn first_round() -> World {
    let mut plan = Plan4::newest();
    plan.extra.station_limits = vec![StationLimits::new(0, 3, 1, 100), StationLimits::new(2, 3, 2, 0)];
    first_round_of(plan, AgainstAllOption::OnBallot).1
}

/// Writes the first round's ledger to `first` and the second round's definition to `second`.
fn make_second_round(desk: &Desk, first: &World) -> Ran {
    let id = save_ledger(desk, first, "first");
    desk.tamga(&["election", "second-round", "first", "--genesis", &id, "--day", "2025-12-14", "--out", "second"])
}

fn verify(desk: &Desk, first: &World, ledger: &str) -> Ran {
    let id = first.state.election_id().to_string();
    desk.tamga(&["election", "verify-second-round", ledger, "second", "--genesis", &id])
}

fn register(world: &mut World, number: u32, class: HolderClass, scope: Scope) -> KeyId {
    let kinds = if class == HolderClass::Member { member_kinds() } else { vec![Kind::Identification] };
    let grants = vec![world.grant(&key(number), class, scope, &kinds)];
    assert!(world.by_organisations(&[1, 2], Scope::Election, &KeyRegistration { grants }).is_accepted());
    id(&key(number))
}

#[test]
fn second_round_keeps_the_limits_drops_surplus_keys_and_lists_imposed_ones() {
    let mut world = first_round();
    let seated = register(&mut world, 900_001, HolderClass::Member, Scope::Station(1));
    let unseated = register(&mut world, 900_002, HolderClass::Member, Scope::Station(1));
    register(&mut world, 900_003, HolderClass::Device, Scope::Unit(unit(2)));
    register(&mut world, 900_004, HolderClass::Device, Scope::Unit(unit(2)));
    for (old, new) in [(key(900_003), 900_007), (key(900_004), 900_005), (members(2)[0].clone(), 900_006)] {
        let body = replacement(&world, &old, &key(new));
        assert!(world.by_organisations(&[1, 2], Scope::Station(2), &body).is_accepted());
    }
    let third_desk = id(&key(900_005));
    let imposed_member = id(&key(900_006));
    let imposed_desk = id(&key(900_007));

    let desk = Desk::new();
    let warning =
        ["WARNING: organisations gave", &format!("station North/4: key {imposed_desk}")[..]].map(str::to_owned);
    let warning = warning.each_ref().map(String::as_str);
    assert_prints(&make_second_round(&desk, &world), 0, &warning);
    assert_prints(&verify(&desk, &world, "first"), 0, &warning);
    let plan = read_folder(&desk, "second");
    assert_eq!(plan.rules_version(), 6);
    let drafted = desk.ceremony("draft", &["--election", "second", "--json"]).ended_with(0).json();
    let key_file = desk.keys("cec");
    let sign = [
        "--election",
        "second",
        "--key",
        &key_file,
        "--out",
        "share.json",
        "--id",
        drafted["election_id"].as_str().unwrap(),
    ];
    assert_prints(&desk.ceremony("sign", &sign), 0, &[]);
    assert_eq!(plan.definition().station_limits(), world.state.definition().station_limits());
    let carried = &plan.definition().carried_keys().unwrap().keys;
    let is_carried = |id: KeyId| carried.iter().any(|one| one.key.id() == id);
    assert_eq!(
        [seated, imposed_desk, imposed_member, unseated, third_desk].map(is_carried),
        [true, true, false, false, false]
    );
}

#[test]
fn verification_refutes_runners_up_whom_a_later_act_has_changed() {
    let desk = Desk::new();
    let mut world = first_round();
    assert_prints(&make_second_round(&desk, &world), 0, &[]);
    let withdrawal = legal_act("1", Issuer::Candidate, ActEffect::Withdraw { position: 3 });
    assert!(world.by_organisations(&[1], Scope::Constituency(1), &withdrawal).is_accepted());
    save_ledger(&desk, &world, "later");
    assert_prints(&verify(&desk, &world, "first"), 0, &["agrees with your audit"]);
    assert_prints(&verify(&desk, &world, "later"), 1, &["result has changed", "DO NOT SIGN"]);
}

#[test]
fn verification_refutes_changed_stations_quorum_limits_and_choices() {
    let desk = Desk::new();
    let world = first_round();
    assert_prints(&make_second_round(&desk, &world), 0, &[]);
    let text = std::fs::read_to_string(desk.path("second/election.toml")).unwrap();
    let added =
        "[[stations]]\nnumber = 7\ncode = \"70\"\nkind = \"remote\"\ntitle = \"7\"\nterritory = 1\n\n[[stations]]";
    for (from, to, words) in [
        ("member_quorum = 2", "member_quorum = 1", "rules.member_quorum differs"),
        ("desks = 2", "desks = 3", "limits of station North/4 differ"),
        ("voters_max = 100", "voters_max = 0", "limits of station North/2 differ"),
        ("visitors = \"everybody\"", "visitors = \"nobody\"", "law.visitors differs"),
        ("share_base = \"all-ballots\"", "share_base = \"roll\"", "law.share_base differs"),
        ("mobile_units = 1", "mobile_units = 2", "station North/4 was added, removed or changed"),
        ("[[stations]]", added, "station 70 was added"),
    ] {
        assert!(text.contains(from), "{from}");
        desk.write("second/election.toml", &text.replacen(from, to, 1));
        assert_prints(&verify(&desk, &world, "first"), 1, &[words, "Discrepancies: 1"]);
    }
}
