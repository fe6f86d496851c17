//! Older rules versions: their files are still read, but no election is founded or continued under them.

use crate::legal_choices::{MainFile, real, shipped_text, without_placeholders};
use crate::prelude::*;
use tamga_author::author::GenesisDraft;
use tamga_author::author::ceremony::organisations;
use tamga_ledger::definition::part_digest;

/// Election files of earlier releases. Each has its rules version, and the BLAKE3 hash of the digests that Tamga 0.5.0
/// listed for its parts in a genesis record. The first file states no version.
const STORED: [(u32, &str, &str); 3] = [
    (
        3,
        include_str!("data/elections/version-3.toml"),
        "4c7dc8d9a343cb5da9d0a862d2fdbde4d089af3a23651abf57bfb4044ff0337a",
    ),
    (
        4,
        include_str!("data/elections/version-4.toml"),
        "02e0ba32c5cbb4ed149a7733ed70090ee8d900492bf451742bf972ae956da02e",
    ),
    (
        5,
        include_str!("data/elections/version-5.toml"),
        "c300d717a06cdde10a9ea6b7a7302e7f8175ddf0f55f69ee44847d708f893d72",
    ),
];
const ADVICE: &str = "write version = 6";

fn read(text: &str) -> ElectionPlan {
    ElectionPlan::read(&MainFile(text.to_owned()), "e").unwrap()
}

#[test]
fn stored_election_files_still_match_their_genesis_records() {
    for (version, text, expected) in STORED {
        let plan = read(text);
        let digests: Vec<u8> = plan.parts().iter().flat_map(|part| part_digest(&part.to_bytes()).0).collect();
        assert_eq!((plan.rules_version(), blake3::hash(&digests).to_hex().as_str()), (version, expected));
    }
}

#[test]
fn older_definition_is_not_drafted_as_a_rehearsal_or_a_real_election() {
    let desk = Desk::new();
    for text in STORED.into_iter().flat_map(|(_, text, _)| [text.to_owned(), real(text)]) {
        desk.write("e/election.toml", &text);
        assert_prints(&desk.run("election check e"), 0, &[ADVICE]);
        for more in [&[][..], &["--rules", "6"]] {
            let refused = desk.ceremony("draft", &[&["--election", "e", "--json"], more].concat());
            assert_prints(&refused, 2, &["ceremony.older_rules", ADVICE]);
        }
    }
    assert!(!desk.path("draft.cbor").exists());
    assert!(!desk.run("election check example-small-v6").ended_with(0).out.contains(ADVICE));
}

#[test]
fn older_draft_of_an_earlier_release_is_shown_with_its_weaknesses_but_not_signed() {
    let desk = Desk::new();
    let press = desk.add_card("press", 4);
    let card = |name| serde_json::from_slice(&desk.read(&format!("{name}.card.json"))).unwrap();
    let founders = organisations(&["cec", "university", "observers", "press"].map(card)).unwrap();
    let key = desk.keys("cec");
    let weaknesses = ["The commission can move votes", "can never be filed", "No further sum"];
    for ((version, text, _), weakness) in STORED.into_iter().zip(weaknesses) {
        let text = real(text);
        desk.write("e/election.toml", &text);
        let plan = read(&text);
        let draft = GenesisDraft::under(version, plan.file().genesis_plan(founders.clone()), plan.parts(), &OsEntropy);
        let draft = draft.unwrap();
        std::fs::write(desk.path("draft.cbor"), draft.draft().bytes()).unwrap();
        let files = ["--election", "e", "--card", &press];
        let id = draft.election_id().to_string();
        let sign = [&files[..], &["--key", &key, "--id", &id, "--out", "share.json"]].concat();
        assert_prints(&desk.ceremony("sign", &sign), 2, &[ADVICE]);
        assert!(!desk.path("share.json").exists());

        for ran in [desk.ceremony("show", &files), desk.run("election check e")] {
            assert!(ran.out.lines().nth(1).unwrap().contains("has known weaknesses"), "{ran:?}");
            assert_eq!(weaknesses.into_iter().find(|one| ran.out.contains(one)), Some(weakness), "{ran:?}");
        }
        assert!(desk.run("election check e --json --lang ru").json()["weaknesses"].to_string().contains(weakness));
    }
}

#[test]
fn every_error_about_a_missing_version_advises_version_6() {
    let text = without_placeholders(&shipped_text("example-president-small-v6")).replace("version = 6\n", "");
    let problems = ElectionPlan::read(&MainFile(format!("{text}\n[parallel]\n")), "e").unwrap_err().to_string();
    let advice: Vec<&str> = problems.split("needs version = ").skip(1).map(|rest| &rest[..1]).collect();
    assert_eq!(advice, ["6"; 3], "{problems}");
}

#[test]
fn commands_write_only_what_keeps_an_older_ledger_served() {
    for (rules, release) in [(3, "Tamga 0.5.0"), (4, "Tamga 0.6.0"), (5, "Tamga 0.6.0")] {
        assert_only_served(rules, release);
    }
}

fn assert_only_served(rules: u32, release: &str) {
    let world = World::finished_in(Setting { majority: true, ..Setting::version(rules) });
    let saved = SavedLedger::from_world(&world);
    let key = saved.desk.keys("cec");
    saved.desk.write("any.txt", "text");
    for command in [
        "record draft suspend copy --station 1 --unit 1 --by cec --out out",
        "record draft seal results copy --out out",
        "record draft act annul copy --station 1 --number 1 --date 2025-12-05 --issuer central --document any.txt \
         --out out",
        "record draft case copy --by cec --category complaint --state filed --document any.txt --out out",
        "record draft keys copy any.txt --out out",
        "record draft holders copy any.txt --out out",
        "paper-audit plan copy --roll-at 23:59 --by cec --out out",
        "paper-audit board copy --folder out",
        "protocols enter copy any.txt --scans . --out out",
        "election second-round copy --day 2027-02-07 --out out",
        &format!("roll amend any.txt copy --basis court --document any.txt --key {key} --records out"),
    ] {
        assert_prints(&saved.run(&format!("{command} --json")), 2, &["author.retired_rules", release]);
        assert!(!saved.desk.path("out").exists(), "{command}");
    }
    let device = public_key(&tamga_test_client::key("device 1")).id();
    let signers = "--by cec --by university --by observers";
    saved
        .run(&format!("record draft governance revoke copy --key {device} --reason lost {signers} --out revocation"))
        .ended_with(0);
    let signers = if rules == 3 { "--by cec" } else { "--by cec --by university" };
    saved.run(&format!("record draft seal archive copy --yes {signers} --out archive.cbor")).ended_with(0);
    saved.run("audit copy").ended_with(0);
}
