//! A court tests paper protocols against a ledger, and checks files in a browser.

use super::{Computer, KEY, pluck};
use crate::prelude::*;

const HEADINGS: &str = "Station,Voters,Took part,Invalid,Misalova,Ulguev\n";

/// Publishes `rows` under a counting rule.
async fn publish(rows: &str, options: &str) -> Computer {
    let mut computer = Computer::new();
    let table = format!("{HEADINGS}{rows}");
    computer.start_rehearsal(&table, options).await;
    computer.publish(0, &table, "--count hand --complete").await;
    computer
}

/// Tests a table of papers, and returns the exhibit's JSON and the report.
async fn test_papers(computer: &Computer, code: i32, papers: &str) -> (Value, String) {
    test_papers_on(computer, "demo", code, papers).await
}

async fn test_papers_on(computer: &Computer, ledger: &str, code: i32, papers: &str) -> (Value, String) {
    computer.write("papers.csv", papers);
    let mut output = computer.run(code, &format!("protocols compare {ledger} papers.csv --html report.html")).await;
    (output["exhibit"].take(), computer.read("report.html"))
}

#[tokio::test]
async fn paper_changes_the_winner_only_if_its_difference_is_large_enough() {
    let computer = publish("1,900,510,10,300,200\n2,700,333,3,130,200\n3,800,405,5,150,250\n", "--rule majority").await;
    let (exhibit, _) = test_papers(&computer, 1, &format!("{HEADINGS}2,700,333,3,230,100\n")).await;
    let results = &exhibit["constituencies"][0];
    assert_eq!(exhibit["effect"], "changes");
    assert_eq!(pluck(&results["published"]["elected"], "position"), json!([2]));
    assert_eq!(pluck(&results["if_papers_right"]["elected"], "position"), json!([1]));
    assert_eq!(results["if_papers_right"]["counts"], json!([680, 550, 0, 18]));
    assert_eq!(results["if_annulled"]["counts"], json!([450, 450, 0, 15]));

    // This table lacks the invalid ballots, which must not be taken for zero.
    let (exhibit, _) = test_papers(&computer, 1, "Station,Misalova,Ulguev\n2,131,199\n").await;
    assert_eq!(exhibit["effect"], "unchanged");
    assert_eq!(exhibit["constituencies"][0]["if_papers_right"]["counts"], json!([581, 649, 0, 18]));

    let (exhibit, _) =
        test_papers(&computer, 1, &format!("{HEADINGS}2,700,333,3,230,100\n2,700,333,3,130,200\n")).await;
    assert_eq!(exhibit["effect"], "undecided");
    assert_eq!(
        pluck(&exhibit["constituencies"][0]["if_each_right"], "counts"),
        json!([[680, 550, 0, 18], [580, 650, 0, 18]])
    );

    // The printed command repeats the report, although the ledger has grown.
    let (_, report) = test_papers(&computer, 1, &format!("{HEADINGS}2,700,333,3,230,100\n")).await;
    let command = report.split("<code>tamga ").nth(1).unwrap().split_once("</code>").unwrap().0;

    computer.write_pdf("scans/2.pdf");
    computer.write_pdf("own.pdf");
    computer.run(0, &format!("protocols publish demo --scans scans --count hand --key {KEY}")).await;
    computer.run(0, "download demo later").await;
    computer.run(1, &command.replace("COPY", "later").replace("report.html", "again.html")).await;
    assert_eq!(computer.read("again.html"), report);
    assert_eq!(computer.run(2, "verify own.pdf --ledger demo").await["outcome"], "not-recorded");
}

#[tokio::test]
async fn paper_moves_seats_between_lists() {
    let rule = "--rule closed-lists --parameter method=dhondt --seats 10 --answer whole-law=yes";
    let computer = publish("1,900,500,0,300,200\n2,700,500,0,110,390\n", rule).await;
    let (exhibit, report) = test_papers(&computer, 1, &format!("{HEADINGS}2,700,500,0,410,90\n")).await;
    assert_eq!(exhibit["effect"], "changes");
    assert!(report.contains("Misalova: 4\u{a0}→\u{a0}7; Ulguev: 6\u{a0}→\u{a0}3"), "{report}");
}

#[tokio::test]
async fn report_is_the_same_whatever_a_hidden_count_says() {
    let computer = publish("1,900,510,0,256,254\n2,20,7,0,1,6\n", "--rule majority").await;
    // A report names the ledger's size, which a running cluster may add to at any time.
    let downloaded = computer.run(0, "download demo copy").await;
    let copy = format!("copy --genesis {}", downloaded["checkpoint"]["election"].as_str().unwrap());
    let (exhibit, report) = test_papers_on(&computer, &copy, 2, &format!("{HEADINGS}2,20,7,0,1,6\n")).await;
    let (other_exhibit, other_report) = test_papers_on(&computer, &copy, 2, &format!("{HEADINGS}2,20,7,0,7,0\n")).await;
    assert_eq!(exhibit["effect"], "undecided");
    assert!(report.contains("256–263") && report.contains("254–261"), "{report}");
    assert_eq!((exhibit, report), (other_exhibit, other_report));
}

#[tokio::test]
#[ignore = ".ci/run: needs Chromium and the npm packages"]
async fn typed_paper_names_the_true_winner_after_a_falsified_correction() {
    play_in_browser("court-paper.mjs", "browser/court").await;
}

#[tokio::test]
#[ignore = ".ci/run: needs Chromium and the npm packages"]
async fn complainant_saves_a_stations_bundle_and_verifies_it_in_the_page() {
    play_in_browser("court-story.mjs", "browser/court-bundle").await;
}

#[tokio::test]
#[ignore = ".ci/run: needs Node.js and the Python checker"]
async fn browser_never_verifies_a_changed_file_that_the_program_does_not() {
    let script = Program::from_browser_script("changed-bytes.mjs").args([tamga(), tamga_node()]);
    script.arg(tools::checker_python()).check().await;
}
