//! Tests `tamga ceremony`. Every figure has one source, and nothing is signed if two sources disagree.

use crate::prelude::*;
use cards::Desk;

/// Writes an edited copy of the `example-small-v6` definition to this desk.
fn definition(desk: &Desk, from: &str, to: &str) {
    let shipped = tamga_author::election::shipped_election("example-small-v6").unwrap();
    let text = std::str::from_utf8(shipped.files[0].1).unwrap();
    let changed = text.replacen(from, to, 1);
    assert!(from == to || changed != text, "{from}");
    desk.write("election/election.toml", &changed);
}

/// A plan in the format from before the definition became the only source, with the figures of `example-small-v6`.
const PLAN: &str = r#"
real = false
origin_prefix = "rehearsal.small-v6.example"
embargo_ms = 1779040800000
official_hours = [{ label = "12:00", at_ms = 1778997600000 }, { label = "20:00", at_ms = 1779026400000 }]
checkpoint_interval_ms = 1000
cell_papers_min = 10
attestation_validity_ms = 600000
member_quorum = 2
offline_identifications_max = 100
retention_months = 6
[title]
ky = "Машыгуу: кичинекей мисал"
ru = "Тренировка: малый пример"
en = "Rehearsal: a small example"
[decree]
number = "example"
date = "2026-01-01"
file = "decree.txt"
"#;
const DECREE: &str = "A decision that exists in this example only.";

#[test]
fn genesis_is_drafted_from_the_definition_alone_and_signers_compare_the_two() {
    let _snapshot = snapshot!();
    let desk = Desk::new();
    definition(&desk, "", "");
    assert_prints(&desk.ceremony("draft", &["--election", "election"]), 0, &["rules version 6"]);
    let shown = desk.ceremony("show", &["--election", "election/election.toml"]).ended_with(0);
    snapshot::add("The embargo", shown.out.lines().rfind(|line| line.contains("2026-05-18 00:00")).unwrap());
    // A reader whose definition differs from the drafter's sees the differences, even if the parts are identical.
    for (from, to) in [
        ("embargo = 2026-05-18T00:00:00+06:00", "embargo = 2026-05-18T10:00:00+06:00"),
        ("member_quorum = 2", "member_quorum = 3"),
        ("\"12:00\", \"20:00\"", "\"14:00\", \"20:00\""),
        ("rehearsal.small-v6.example", "rehearsal.other.example"),
        ("date = \"2026-01-01\"", "date = \"2026-01-02\""),
    ] {
        definition(&desk, from, to);
        desk.ceremony("show", &["--election", "election"]).snapshot(1);
    }
}

#[test]
fn ceremony_plan_that_contradicts_the_definition_is_rejected() {
    let _snapshot = snapshot!();
    let desk = Desk::new();
    definition(&desk, "", "");
    desk.write("decree.txt", DECREE);
    desk.write("plan.toml", PLAN);
    let with_plan = |more: &[&str]| desk.ceremony("draft", &[&["--plan", "plan.toml"], more].concat());
    // An old plan that agrees with the definition still works, both with the definition and with only its parts.
    assert_eq!(with_plan(&["--election", "election"]).code, 0);
    desk.run("election parts election --out parts").ended_with(0);
    let count = ElectionPlan::from_shipped("example-small-v6").unwrap().parts().len();
    let parts: Vec<String> =
        (0..count).flat_map(|part| ["--part".to_owned(), format!("parts/part-{part}.cbor")]).collect();
    let parts: Vec<&str> = parts.iter().map(String::as_str).collect();
    assert_eq!(with_plan(&parts).code, 0);
    for (from, to) in [
        // The example of the manual: November of the year before.
        ("embargo_ms = 1779040800000", "embargo_ms = 1764500000000"),
        ("member_quorum = 2", "member_quorum = 3"),
        ("real = false", "real = true"),
        ("number = \"example\"", "number = \"17\""),
    ] {
        desk.write("plan.toml", &PLAN.replacen(from, to, 1));
        for source in [&["--election", "election"][..], &parts] {
            with_plan(source).snapshot(2);
        }
    }
    // If only the parts are available, they still show when the last station closes.
    std::fs::remove_file(desk.path("parts/definition.json")).unwrap();
    desk.write("plan.toml", &PLAN.replacen("1779040800000", "1764500000000", 1));
    with_plan(&parts).snapshot(2);
    desk.write("plan.toml", PLAN);
    desk.write("decree.txt", " \n");
    with_plan(&parts).snapshot(2);
    // A plan only needs the values that no definition has.
    desk.write("plan.toml", "quorum = 3\n");
    assert_eq!(with_plan(&["--election", "election", "--json"]).ended_with(0).json()["quorum"], 3);
    with_plan(&parts).snapshot(2);
}

#[test]
fn election_id_is_accepted_in_its_printed_and_read_aloud_forms() {
    let _snapshot = snapshot!();
    let desk = Desk::new();
    definition(&desk, "", "");
    let read = desk.ceremony("draft", &["--election", "election", "--json"]).json();
    let id = read["election_id"].as_str().unwrap();
    let aloud = read["read_aloud"].as_str().unwrap();
    assert_eq!(aloud.split(' ').count(), 16);
    let keys = desk.keys("cec");
    for (place, typed) in [aloud.to_owned(), aloud.to_uppercase(), id.to_owned(), format!(" {id}\n")].iter().enumerate()
    {
        let out = format!("share-{place}.json");
        desk.ceremony("sign", &["--election", "election", "--id", typed, "--key", &keys, "--out", &out]).ended_with(0);
    }
    desk.ceremony("sign", &["--election", "election", "--id", &aloud[5..], "--key", &keys, "--out", "no"]).snapshot(2);
}

#[test]
fn ceremony_folder_reports_its_stage_and_the_next_command() {
    let _snapshot = snapshot!();
    let desk = Desk::new();
    let step = |due: &str, next: &str| {
        let printed = desk.run("ceremony round --json").ended_with(0).json();
        assert_eq!(printed["stage"], due, "{printed:#}");
        assert!(printed["next"].as_str().unwrap().starts_with(next), "{printed:#}");
        for (lang, word) in [("ky", "Эмки буйрук"), ("ru", "Следующая команда"), ("en", "Next command")]
        {
            let output = desk.run(&format!("ceremony round --lang {lang}"));
            assert!(output.out.contains(word) && output.out.contains(printed["next"].as_str().unwrap()), "{output:?}");
        }
        printed
    };
    let fine = |line: &str| desk.run(line).ended_with(0);
    step("definition", "tamga election copy example-small-v6 --day today --out round/election");
    // Files that macOS leaves in folders and on USB sticks are ignored.
    desk.write("round/election/.DS_Store", "\0\0\0\u{1}Bud1");
    for name in ["._a.card.json", "._cec.share.json"] {
        desk.write(&format!("round/{name}"), "\0\u{5}\u{16}\u{7}\0\u{2}\0\0Mac OS X");
    }
    fine("election copy example-small-v6 --day 2027-02-07 --out round/election");
    assert_eq!(desk.run("election copy example-small-v6 --out round/election").code, 2, "nothing is lost");
    step("cards", "tamga ceremony card");
    // Sorted by name, the commission would come second.
    for (name, file) in [("cec", "z"), ("university", "b"), ("observers", "a")] {
        std::fs::rename(desk.path(&format!("{name}.card.json")), desk.path(&format!("round/{file}.card.json")))
            .unwrap();
    }
    std::fs::copy(desk.path("round/z.card.json"), desk.path("round/z (1).card.json")).unwrap();
    desk.run("ceremony draft round").snapshot(2);
    std::fs::remove_file(desk.path("round/z (1).card.json")).unwrap();
    assert_eq!(step("draft", "tamga ceremony draft round")["organisations"], json!(ORGANISATIONS));
    fine("ceremony draft round");
    let drafted = step("signatures", "tamga ceremony sign round");
    let id = drafted["election_id"].as_str().unwrap();
    let keys = ORGANISATIONS.map(|name| desk.keys(name));
    fine(&format!("ceremony sign round --id {id} --key {}", keys[1]));
    assert_eq!(step("signatures", "tamga ceremony sign")["missing"], json!(["cec", "observers"]));
    // Repeating the command with the same files gives the same draft, so the signature stays valid.
    fine("ceremony draft round");
    let again = step("signatures", "tamga ceremony sign");
    assert_eq!((&again["election_id"], &again["missing"]), (&json!(id), &json!(["cec", "observers"])));
    // A signature over an earlier draft does not count.
    desk.write("plan.toml", "cluster_epoch = 2\n");
    fine("ceremony draft round --plan plan.toml");
    let drafted = step("signatures", "tamga ceremony sign");
    assert_eq!(drafted["missing"], json!(ORGANISATIONS));
    let id = drafted["election_id"].as_str().unwrap();
    let signed = fine(&format!("ceremony sign round --id {id} --key {}", keys.join(" ")));
    snapshot::add("The last signature", signed.out.lines().find(|line| line.contains("genesis.cbor")).unwrap());
    step("founded", "tamga-node join round ");
    assert!(fine(&format!("verify round/genesis.cbor --genesis {id}")).out.contains("this is the genesis record"));
}
