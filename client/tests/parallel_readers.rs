//! The reading commands mark a parallel count as unofficial, name no winner, and carry its differences and photographs.

use crate::prelude::*;
use tamga_ledger::documents::Document;
use tamga_ledger::kinds::Takedown;
use tamga_test_election::parallel::plan;
use tamga_test_election::{EMBARGO_MS, World};

const NOTICE: &str = "Unofficial count by observers";
const LEAD: &str = "Stations counted: 3 of 4. In the lead, with more than half of the votes: K (№ 1).";
const DIFFERENCE: &str = "K (№ 1) 25 → 8; K (№ 2) 3 → 20";
const WINNERS: [&str; 3] = ["Elected", "elected", "Turnout"];

/// Saves a count of three stations, in which the second version of station 2's official figures moves 17 votes.
/// Also returns the path of that station's photograph.
fn save_count() -> (SavedLedger, String) {
    let photograph = Document::from_file(b"%PDF-1.7\nstation 2\n%%EOF").unwrap();
    let digest = photograph.digest();
    let mut world = World::defined_4(&plan());
    world.time_ms = EMBARGO_MS + 60_000;
    // A typing error, which the next copy corrects.
    assert!(world.file_copy(1, 2, &[8, 20, 2, 0, 0], None).is_accepted());
    for station in 1..=3 {
        assert!(world.file_copy(1, station, &[25, 3, 2, 0, 0], (station == 2).then_some(digest)).is_accepted());
        assert!(world.import_figures(1, station, EMBARGO_MS, &[25, 3, 2, 0, 0]).is_accepted());
    }
    assert!(world.import_figures(1, 2, EMBARGO_MS + 60_000, &[8, 20, 2, 0, 0]).is_accepted());
    let ledger = SavedLedger::new(&plan().election(), &world);
    let path = format!("documents/{digest}");
    std::fs::create_dir(ledger.desk.path("copy/documents")).unwrap();
    std::fs::write(ledger.desk.path(&format!("copy/{path}")), photograph.file(&digest).unwrap()).unwrap();
    (ledger, path)
}

#[test]
fn commands_and_exports_report_the_lead_and_the_differences_as_unofficial() {
    let (ledger, _) = save_count();
    assert_says(&ledger.output("results copy"), &[NOTICE, LEAD, DIFFERENCE, "no margin of error"], &WINNERS);
    assert_says(&ledger.output("unit copy --station 2"), &[NOTICE, DIFFERENCE, "accuses nobody"], &WINNERS);
    assert_says(&ledger.output("audit copy --html audit.html"), &[NOTICE, LEAD], &WINNERS);
    assert_says(&ledger.file("audit.html"), &[NOTICE, LEAD], &WINNERS);
    assert_says(&ledger.output("anomalies copy"), &["Unofficial count"], &["never opened", "earlier-copy-differs"]);
    assert_says(&ledger.output("results copy --since 00:00"), &[NOTICE], &WINNERS);
    for command in ["results copy", "results copy --since 00:00", "audit copy", "unit copy --station 2"] {
        let answer = ledger.json(command);
        assert_eq!(answer["checkpoint"]["unofficial"], true, "{command}");
        assert_says(&answer.to_string(), &[], &["elected"]);
    }
    let results = ledger.json("results copy");
    let contest = &results["parallel"]["contests"][0];
    assert_eq!([&contest["lead"], &contest["counts"]], [&json!("majority"), &json!([75, 9, 6, 0, 0])]);
    assert_eq!(results["differences"][0]["station"], 2);

    assert_says(&ledger.output("export copy --out tables"), &["official.csv"], &["nist", "turnout"]);
    for (table, row) in [
        ("candidates", ",1,1,К,75,8333,all-ballots,3,4,1,30,,"),
        ("stations", ",4,1,,,missing,"),
        ("official", ",2,1,2,К,20,"),
        ("differences", ",2,1,2,К,copy,3,,"),
    ] {
        assert_says(&ledger.file(&format!("tables/{table}.csv")), &["unofficial,election,", row], &WINNERS);
    }
}

#[test]
fn court_report_and_mirror_carry_the_difference_and_the_photograph() {
    let (ledger, photograph) = save_count();
    ledger.output("bundle copy --station 2 --out bundle");
    // The bundle alone proves both differences: from the corrected copy, and from the earlier version.
    let text = ledger.output("verify bundle --html court.html");
    assert_says(&text, &[NOTICE, "pages that match the record: 1 of 1"], &WINNERS);
    assert_eq!(text.matches(DIFFERENCE).count(), 2, "{text}");
    let parts = [NOTICE, DIFFERENCE, "imported from: commission.example", "data:application/octet-stream;base64,"];
    assert_says(&ledger.file("court.html"), &parts, &WINNERS);
    assert_says(&ledger.output("verify bundle --ledger copy"), &[LEAD], &WINNERS);
    assert_says(&ledger.json("verify bundle --ledger copy").to_string(), &["\"lead\":\"majority\""], &["elected"]);

    ledger.output("prove copy --leaf 8 --out receipt");
    assert_says(&ledger.output("verify receipt --html receipt.html"), &["Unofficial count"], &[]);
    assert_says(&ledger.file("receipt.html"), &["Unofficial count: "], &[]);

    ledger.output("mirror copy mirror");
    assert_says(&ledger.file("mirror/en/differences/index.html"), &[NOTICE, &photograph, ">+17<"], &WINNERS);
    assert_says(&ledger.file(&format!("mirror/{photograph}")), &["station 2"], &[]);
    assert_says(&ledger.file("mirror/data/differences.csv"), &["earlier-version"], &[]);
}

#[test]
fn votes_moved_abroad_lead_the_site_and_the_report_about_the_whole_country() {
    let mut world = World::defined_4(&plan());
    assert_eq!(world.state.definition().station(4).unwrap().constituency, 0);
    world.time_ms = EMBARGO_MS + 60_000;
    (1..=4).for_each(|station| assert!(world.file_copy(1, station, &[25, 3, 2, 0, 0], None).is_accepted()));
    assert!(world.import_figures(1, 4, EMBARGO_MS, &[8, 20, 2, 0, 0]).is_accepted());
    let ledger = SavedLedger::new(&plan().election(), &world);
    ledger.output("bundle copy --constituency 1 --out bundle");
    let moved = "The official figures compared with the copies: K (№ 2) +17; K (№ 1) −17.";
    assert_says(&ledger.output("verify bundle"), &[moved, "Station 4, copy"], &["no entry about"]);
    let audited = [moved, "Margin of K (№ 1) over K (№ 2): 88.", "This file has every entry"];
    assert_says(&ledger.output("verify bundle --ledger copy"), &audited, &["incomplete"]);
    ledger.output("mirror copy mirror");
    let home = ledger.file("mirror/en/index.html");
    assert_says(home.split("<table").next().unwrap(), &["K (№ 2) +17; K (№ 1) −17", "over K (№ 2): 88."], &[]);

    assert!(world.file_copy(1, 4, &[24, 4, 2, 0, 0], None).is_accepted());
    let later = SavedLedger::new(&plan().election(), &world);
    std::fs::copy(ledger.desk.path("bundle"), later.desk.path("bundle")).unwrap();
    assert_says(&later.output("verify bundle --ledger copy"), &["figures in force for 4/1"], &["has every entry"]);
}

#[test]
fn a_mirror_deletes_a_photograph_that_its_organisation_takes_down() {
    let photograph = Document::from_file(b"%PDF-1.7\na name\n%%EOF").unwrap();
    let digest = photograph.digest();
    let mut plan = plan();
    plan.founding.rules = 6;
    let mut world = World::defined_4(&plan);
    world.time_ms = EMBARGO_MS + 60_000;
    assert!(world.file_copy(2, 1, &[25, 3, 2, 0, 0], Some(digest)).is_accepted());
    let folder = tempfile::tempdir().unwrap();
    let mirror = folder.path().join("mirror");
    // The source keeps serving the file, so only the mirror's own audit can remove it.
    let is_mirrored = |world: &World| {
        let ledger = SavedLedger::new(&plan.election(), world);
        std::fs::create_dir(ledger.desk.path("copy/documents")).unwrap();
        std::fs::write(ledger.desk.path(&format!("copy/documents/{digest}")), photograph.file(&digest).unwrap())
            .unwrap();
        let ran = ledger.desk.tamga(&["mirror", "copy", mirror.to_str().unwrap(), "--genesis", &ledger.genesis]);
        assert_eq!(ran.code, 0, "{ran:?}");
        let page = std::fs::read_to_string(mirror.join("en/stations/1/index.html")).unwrap();
        [mirror.join(format!("documents/{digest}")).exists(), page.contains(&format!("documents/{digest}"))]
    };
    for (organisation, stays) in [(3, true), (2, false)] {
        let takedown = Takedown::new(digest, "a name");
        assert!(world.by_organisations(&[organisation], Scope::Election, &takedown).is_accepted());
        assert_eq!(is_mirrored(&world), [stays; 2]);
    }
}
