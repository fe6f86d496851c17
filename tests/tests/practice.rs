//! The practice election (docs/guides/practice.md): its whole course in a real browser (`tests/browser/practice*`),
//! and what keeps it apart from real elections. With `TAMGA_GALLERY=1`, screenshots are saved in `target/browser/`.

use crate::prelude::*;
use std::net::TcpListener;
use tamga_test_support::snapshot;
use tamga_tests::program::device_example;
use tokio::time::sleep;

/// Runs a command in `folder`, as part of a practice election or outside it.
fn run(folder: &Path, is_practice: bool, line: &str) -> ProgramOutput {
    let (name, line) = line.split_once(' ').unwrap();
    let program = Program::new(if name == "tamga" { tamga() } else { tamga_node() }).line(line).at_home(folder);
    let program = program.env("TAMGA_LANG", "en");
    if is_practice { program.env("TAMGA_PRACTICE", folder.join("clock")) } else { program }.run_blocking()
}

#[test]
fn practice_keys_cannot_found_a_real_election_in_either_mode() {
    let _snapshot = snapshot!();
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    run(folder, true, "tamga-node init --rehearsal --fourth").ended_with(0);
    run(folder, false, "tamga election copy example-small-v6 --day today --out founding/election").ended_with(0);
    let file = folder.join("founding/election/election.toml");
    let mut definition = std::fs::read_to_string(&file).unwrap().replace("rehearsal = true", "rehearsal = false");
    for mark in ["rehearsal.", "Rehearsal: ", "Тренировка: ", "Машыгуу: "] {
        definition = definition.replace(&format!("\"{mark}"), "\"");
    }
    std::fs::write(&file, definition.replace("\nplaceholders", "\n# placeholders")).unwrap();

    run(folder, true, "tamga ceremony draft founding").snapshot(2);
    let draft = run(folder, false, "tamga --json ceremony draft founding").ended_with(0);
    let draft = draft.json();
    assert_eq!(draft["real"], true);
    let id = draft["election_id"].as_str().unwrap();
    let sign = format!("tamga ceremony sign founding --id {id} --key cec/organisation/record.key");
    run(folder, true, &sign).snapshot(2);
    run(folder, false, &sign).snapshot(2);
}

#[test]
fn a_real_key_is_refused_in_practice_mode() {
    let _snapshot = snapshot!();
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    run(folder, false, "tamga key new --clear --out real").ended_with(0);
    let genesis = "0".repeat(64);
    let request = format!("tamga key request --key real/record.key --genesis {genesis} --class registry --out request");
    run(folder, true, &request).snapshot(2);
    run(folder, false, &request).ended_with(0);
}

#[test]
fn a_folder_with_other_files_is_refused_and_left_untouched() {
    let _snapshot = snapshot!();
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    // The command looks for the node's program first.
    let _ = tamga_node();
    std::fs::create_dir_all(folder.join("work/keys")).unwrap();
    run(folder, false, "tamga practice --folder work --no-browser").snapshot(2);
    assert_eq!(std::fs::read_dir(folder.join("work")).unwrap().count(), 1);
}

#[test]
fn presidential_folder_of_an_earlier_release_is_kept_when_the_parliament_is_asked_for() {
    let _snapshot = snapshot!();
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let _ = tamga_node();
    let saved = r#"{"rounds":[],"is_second_round":false,"phase":"open","taken":[],"troubles":[],"clock_ms":0}"#;
    std::fs::write(folder.join("practice.json"), saved).unwrap();
    let line = "tamga practice --election parliament --folder . --no-browser";
    run(folder, false, line).snapshot(2);
    assert_eq!(std::fs::read_to_string(folder.join("practice.json")).unwrap(), saved);
}

#[test]
fn local_ledger_is_read_without_the_proxy_from_the_environment() {
    let folder = tempfile::tempdir().unwrap();
    let [ledger, proxy] = ["ledger", "proxy"].map(|name| (name, TcpListener::bind("127.0.0.1:0").unwrap()));
    let [ledger_url, proxy_url] =
        [&ledger, &proxy].map(|(_, socket)| format!("http://{}", socket.local_addr().unwrap()));
    let (sender, contacted) = std::sync::mpsc::channel();
    for (name, socket) in [ledger, proxy] {
        let sender = sender.clone();
        std::thread::spawn(move || socket.accept().map(|_| sender.send(name)));
    }
    let mut command = Program::new(tamga()).at_home(&folder).command();
    command.args(["audit", &ledger_url, "--genesis", &"0".repeat(64)]);
    command.env("ALL_PROXY", proxy_url).env_remove("NO_PROXY").env_remove("no_proxy");
    command.output().unwrap();
    assert_eq!(contacted.try_recv(), Ok("ledger"));
}

/// Waits until the practice election in `folder` is set up, and returns its genesis digest and the address of its site.
async fn wait_for_first_round(folder: &Path) -> (String, String) {
    loop {
        let saved = std::fs::read(folder.join("practice.json")).unwrap_or_default();
        let round = &serde_json::from_slice::<Value>(&saved).unwrap_or_default()["rounds"][0];
        if let Some(digest) = round["election"].as_str() {
            return (digest.to_owned(), format!("http://127.0.0.1:{}", round["ports"][0][1]));
        }
        sleep(Duration::from_millis(200)).await;
    }
}

#[tokio::test]
#[ignore = ".ci/run: needs curl"]
async fn newcomer_checks_a_proof_audits_and_submits_by_following_the_page() {
    const PAGE: &str = "docs/guides/three-jobs.md";
    let mut reader = Reader::new();
    reader.add_program(&tamga_node());
    for variable in ["XDG_CONFIG_HOME", "XDG_CACHE_HOME"] {
        reader.set(variable, reader.desk().to_str().unwrap());
    }
    for name in ["submit", "verify_receipt", "audit_copy", "follow", "file"] {
        reader.substitute(&format!("cargo run --bin {name} --"), device_example(name).to_str().unwrap());
    }
    reader.substitute("--folder", "--no-browser --folder");
    reader.follow(PAGE, "Start a practice election").await;
    let folder = reader.desk().join("election");
    let (digest, site) = timeout(Duration::from_secs(600), wait_for_first_round(&folder)).await.unwrap();
    reader.substitute("DIGEST", &digest);
    reader.substitute("URL", &site);
    // The address as a browser shows it.
    reader.substitute("DIGEST URL", &format!("{digest} '{site}/en/stations/1002?at=21:00#records'"));
    reader.follow(PAGE, "Pin it").await;
    for output in reader.follow(PAGE, "Check a proof").await {
        assert!(!output.out.contains("altered"), "{output:?}");
    }
    reader.follow(PAGE, "Audit the history").await;
    assert!(std::fs::read_to_string(reader.desk().join("report.html")).unwrap().contains("1002"));
    reader.follow(PAGE, "Submit a record from Rust").await;
    reader.follow(PAGE, "Follow and file from Rust").await;
}

/// Runs one of the browser stories that start a practice election.
async fn play(story: &str) {
    let folder = tempfile::tempdir().unwrap();
    // `tamga practice` runs the node's program from its own folder.
    let _ = tamga_node();
    let paths = [tamga(), folder.path().to_owned(), tools::chromium(), repository_path("target/browser")];
    Program::from_browser_script(story).args(paths).check().await;
}

#[tokio::test]
#[ignore = ".ci/release: slow; needs Chromium and the npm packages"]
async fn one_person_plays_both_rounds_of_the_practice_election_and_takes_each_role() {
    play("practice.mjs").await;
}

#[tokio::test]
#[ignore = ".ci/release stories: needs Chromium and the npm packages"]
async fn a_volunteers_mistyped_copy_is_corrected_and_shown_beside_the_falsified_protocol() {
    play("practice-volunteer.mjs").await;
}

#[tokio::test]
#[ignore = ".ci/release stories: slow; needs Chromium and the npm packages"]
async fn parliamentary_practice_election_elects_the_winners_of_the_paper_ballots() {
    play("practice-parliament.mjs").await;
}
