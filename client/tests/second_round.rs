//! A presidential election that needs a majority: the first round's results, and the second round founded from them.

use crate::prelude::*;
use cards::Desk;
use tamga_author::election::DefinitionFolder;

/// Makes the world's stations open at 08:00 Bishkek time on 24 January 2027.
const BASE_MS: u64 = 1_800_756_000_000 - tamga_test_client::OPENS_MS;

/// Writes a finished first round to the desk's folder `first`, and returns its id. In constituency 1, two of the three
/// candidates have 3 and 2 of the 6 ballots, and one ballot is against all. In constituency 2, each has one of the 3
/// ballots, and one is invalid. Under the newest rules, they have 4 and 3 of its 10 ballots.
fn first_round(rules: u32) -> (Desk, World, String) {
    let world = World::finished_in(Setting { base_ms: BASE_MS, majority: true, ..Setting::version(rules) });
    let desk = Desk::new();
    world.save_copy(&desk.path("first"));
    let id = world.scribe.election().to_string();
    (desk, world, id)
}

#[test]
fn results_show_who_advances_to_the_second_round_and_why() {
    let (desk, _, id) = first_round(2);
    let results = |more: &[&str]| desk.tamga(&[&["results", "first", "--genesis", &id], more].concat());
    for (lang, words) in [
        ("en", ["Second round: K1, K2", "a majority needs 4 of the votes"]),
        ("ru", ["Второй тур: К1, К2", "------ 50"]),
        ("ky", ["Экинчи тур: К1, К2", "------ 50"]),
    ] {
        let output = results(&["--lang", lang]);
        assert!(output.code == 0 && words.iter().all(|words| output.out.contains(words)), "{output:?}");
        assert!(!output.out.contains("* "), "nobody is elected: {output:?}");
    }
    let view = &results(&["--json"]).json()["results"];
    let row = &view["tally"]["constituencies"][0];
    let going_on = json!([{ "position": 1, "votes": 3 }, { "position": 2, "votes": 2 }]);
    assert_eq!(row["standing"]["second_round"], json!({ "going_on": going_on, "tied": [], "took_part": 6 }));
    assert_eq!(row["seats"], json!({ "outcome": "filled", "elected": [] }), "nobody is elected");
    // One more vote for the first candidate, from someone who did not vote, would make 4 of 7.
    assert_eq!(view["constituencies"][0]["margins"][0], json!({ "position": 1, "elected": false, "votes": 1 }));
    // Without station 2, which voted for the second candidate only, the first has 3 of 5.
    let exported = desk.tamga(&["export", "first", "--genesis", &id, "--out", "tables"]);
    assert_eq!(exported.code, 0, "{exported:?}");
    let table = std::fs::read_to_string(desk.path("tables/constituencies.csv")).unwrap();
    assert!(
        table.lines().nth(1).unwrap().contains("second-round") && table.lines().next().unwrap().ends_with("took_part")
    );
    let nist = std::fs::read_to_string(desk.path("tables/nist-sp-1500-100.json")).unwrap();
    assert_eq!(nist.matches("advanced-to-runoff").count(), 4);
}

/// In constituency 2 each candidate has one of two valid votes, but only one of three ballots.
#[test]
fn the_share_that_decides_a_majority_is_shown_with_its_base() {
    let (desk, _, id) = first_round(2);
    let results = ["results", "first", "--genesis", &id, "--constituency", "2"];
    let text = desk.tamga(&results).out;
    assert!(text.contains("Percentage base (all ballots, including invalid ones): 3"), "{text}");
    assert_eq!((text.matches("33.33").count(), text.matches("50.00").count()), (2, 0), "{text}");

    let document = desk.tamga(&[&results[..], &["--json"]].concat()).json();
    let deciding = &document["deciding_shares"][0];
    assert_eq!((&deciding["took_part"], &deciding["shares"]["hundredths"][0]), (&json!(3), &json!(3_333)));
    assert_eq!(document["results"]["constituencies"][0]["shares"]["hundredths"][0], 5_000);

    assert_eq!(desk.tamga(&["export", "first", "--genesis", &id, "--out", "tables"]).code, 0);
    let mut table = csv::Reader::from_path(desk.path("tables/candidates.csv")).unwrap();
    let rows: Vec<BTreeMap<String, String>> = table.deserialize().map(Result::unwrap).collect();
    let row = rows.iter().find(|row| row["constituency"] == "2").unwrap();
    assert_eq!((&row["share_hundredths"][..], &row["deciding_share_hundredths"][..]), ("5000", "3333"));
}

#[test]
fn one_command_makes_the_second_round_and_it_can_be_founded() {
    let (desk, world, id) = first_round(6);
    let make = |out: &str| {
        desk.tamga(&["election", "second-round", "first", "--genesis", &id, "--day", "2027-02-07", "--out", out])
    };
    let made = make("second");
    assert!(made.code == 0 && made.out.contains("Асанов, Ким (№ 3)"), "{made:?}");
    assert_eq!(make("second").code, 2, "nothing there is replaced");
    let checked = desk.tamga(&["--json", "election", "check", "second"]);
    assert_eq!((checked.code, &checked.json()["follows"]["election"]), (0, &json!(id)), "{checked:?}");

    // Two candidates, one seat, no majority; everything else as it was, a fortnight later.
    let (folder, name) = DefinitionFolder::from_main_file(&OsDisk, &desk.path("second/election.toml"));
    let plan = ElectionPlan::read(&folder, &name).unwrap();
    let first = world.state.definition();
    let second = plan.definition();
    assert!(!second.needs_majority());
    for (before, after) in first.constituencies().iter().zip(second.constituencies()) {
        assert_eq!((after.seats, &after.title), (1, &before.title));
        assert_eq!(after.candidates, before.candidates[..2]);
    }
    for (before, after) in first.stations().values().zip(second.stations().values()) {
        let mut due = before.clone();
        (due.opens_ms, due.closes_ms) = (due.opens_ms + 14 * 86_400_000, due.closes_ms + 14 * 86_400_000);
        assert_eq!(*after, due);
    }
    assert_eq!(first.forms(), second.forms());
    assert_eq!(first.station_labels(), second.station_labels());
    assert_eq!(first.units_without_scanner(), second.units_without_scanner());
    assert_eq!([1, 2].map(|position| second.ballot_number(1, position)), [2, 3]);
    assert_eq!(plan.file().embargo_ms, BASE_MS + EMBARGO_MS + 14 * 86_400_000);
    assert!(plan.file().origin_prefix.ends_with(&format!("after-{}", &id[..16])));

    // The second round is founded like any election, and its roll is built from the same table with the same two keys.
    let drafted = desk.ceremony("draft", &["--election", "second", "--json"]);
    assert_prints(&drafted, 0, &["rules version 6"]);
    let new = drafted.json()["election_id"].as_str().unwrap().to_owned();
    desk.write("voters.csv", ROLL);
    desk.write("registry.hex", &"03".repeat(32));
    desk.write("commission.hex", &"04".repeat(32));
    let keys = ["--registry-key", "registry.hex", "--commission-key", "commission.hex"];
    let import = ["roll", "import", "voters.csv", "--genesis", &new, "--definition", "second/election.toml"];
    let imported = desk.tamga(&[&import[..], &keys, &["--out", "roll.tamga"]].concat());
    assert_eq!(imported.code, 0, "{imported:?}");
    assert!(made.out.contains("17 voters") && made.out.contains("roll import"), "{made:?}");

    // The registry's key carries over, and so do the four keys of each of six stations. Station 6 has a mobile box's
    // device in place of a scanner.
    assert_eq!((plan.rules_version(), second.carried_keys().unwrap().keys.len()), (6, 1 + 6 * 4));
}

#[test]
fn second_round_is_refused_when_a_candidate_is_elected() {
    let world = World::finished_in(Setting { base_ms: BASE_MS, ..Setting::NEWEST });
    let desk = Desk::new();
    world.save_copy(&desk.path("first"));
    let id = world.scribe.election().to_string();
    let refused =
        desk.tamga(&["election", "second-round", "first", "--genesis", &id, "--day", "2027-02-07", "--out", "second"]);
    assert!(refused.code == 2 && refused.err.contains("no constituency"), "{refused:?}");
    assert!(!desk.path("second").exists());
}
