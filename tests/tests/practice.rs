//! The practice election (docs/guides/practice.md): its whole course in a real browser (`tests/browser/practice*`),
//! and what keeps it apart from real elections. With `TAMGA_GALLERY=1`, screenshots are saved in `target/browser/`.

use std::net::TcpListener;
use std::path::Path;
use std::process::Command;
use std::time::Duration;
use tamga_test_election::tools;
use tamga_tests::page::Reader;
use tamga_tests::program::{device_example, tamga, tamga_node};
use tokio::time::{sleep, timeout};

/// Runs a command in `folder`, and returns whether it succeeded and what it printed.
fn run(folder: &Path, is_practice: bool, line: &str) -> (bool, String) {
    let mut words = line.split(' ');
    let mut command = Command::new(if words.next() == Some("tamga") { tamga() } else { tamga_node() });
    command.args(words).current_dir(folder).env("XDG_CONFIG_HOME", folder).env("TAMGA_LANG", "en");
    command.envs(is_practice.then(|| ("TAMGA_PRACTICE", folder.join("clock"))));
    let output = command.output().unwrap();
    (output.status.success(), String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned())
}

#[track_caller]
fn expect_success((has_succeeded, printed): (bool, String)) -> String {
    assert!(has_succeeded, "{printed}");
    printed
}

#[track_caller]
fn expect_refusal((has_succeeded, printed): (bool, String), reason: &str) {
    assert!(!has_succeeded && printed.contains(reason), "{printed}");
}

#[test]
fn practice_keys_cannot_found_a_real_election_in_either_mode() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    expect_success(run(folder, true, "tamga-node init --rehearsal"));
    expect_success(run(folder, false, "tamga election copy example-small --day today --out founding/election"));
    let file = folder.join("founding/election/election.toml");
    let mut definition = std::fs::read_to_string(&file).unwrap().replace("rehearsal = true", "rehearsal = false");
    for mark in ["rehearsal.", "Rehearsal: ", "Учения: ", "Машыгуу: "] {
        definition = definition.replace(&format!("\"{mark}"), "\"");
    }
    std::fs::write(&file, definition).unwrap();

    let cannot_found = "cannot found a real election";
    expect_refusal(run(folder, true, "tamga ceremony draft founding"), cannot_found);
    let draft = expect_success(run(folder, false, "tamga --json ceremony draft founding"));
    let draft: serde_json::Value = serde_json::Deserializer::from_str(&draft).into_iter().next().unwrap().unwrap();
    assert_eq!(draft["real"], true);
    let id = draft["election_id"].as_str().unwrap();
    let sign = format!("tamga ceremony sign founding --id {id} --key cec/organisation/record.key");
    expect_refusal(run(folder, true, &sign), cannot_found);
    expect_refusal(run(folder, false, &sign), "is a key of a practice election");
}

#[test]
fn a_real_key_is_refused_in_practice_mode() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    expect_success(run(folder, false, "tamga key new --clear --out real"));
    let genesis = "0".repeat(64);
    let request = format!("tamga key request --key real/record.key --genesis {genesis} --class registry --out request");
    expect_refusal(run(folder, true, &request), "is not a practice key");
    expect_success(run(folder, false, &request));
}

#[test]
fn a_folder_with_other_files_is_refused_and_left_untouched() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    // The command looks for the node's program first.
    let _ = tamga_node();
    std::fs::create_dir_all(folder.join("work/keys")).unwrap();
    expect_refusal(run(folder, false, "tamga practice --folder work --no-browser"), "holds other files");
    assert_eq!(std::fs::read_dir(folder.join("work")).unwrap().count(), 1);
}

#[test]
fn presidential_folder_of_an_earlier_release_is_kept_when_the_parliament_is_asked_for() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let _ = tamga_node();
    let saved = r#"{"rounds":[],"is_second_round":false,"phase":"open","taken":[],"troubles":[],"clock_ms":0}"#;
    std::fs::write(folder.join("practice.json"), saved).unwrap();
    let line = "tamga practice --election parliament --folder . --no-browser";
    expect_refusal(run(folder, false, line), "holds the other practice election");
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
    let mut command = Command::new(tamga());
    command.args(["audit", &ledger_url, "--genesis", &"0".repeat(64)]);
    command.env("ALL_PROXY", proxy_url).env_remove("NO_PROXY").env_remove("no_proxy");
    command.env("XDG_CONFIG_HOME", folder.path()).env("XDG_CACHE_HOME", folder.path()).output().unwrap();
    assert_eq!(contacted.try_recv(), Ok("ledger"));
}

/// Waits until the practice election in `folder` is set up, and returns its genesis digest and the address of its site.
async fn wait_for_first_round(folder: &Path) -> (String, String) {
    loop {
        let saved = std::fs::read(folder.join("practice.json")).unwrap_or_default();
        let round = &serde_json::from_slice::<serde_json::Value>(&saved).unwrap_or_default()["rounds"][0];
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
    for name in ["submit", "verify_receipt", "audit_copy"] {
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
}

/// Runs one of the browser stories that start a practice election.
async fn play(story: &str) {
    let tests = Path::new(env!("CARGO_MANIFEST_DIR"));
    let folder = tempfile::tempdir().unwrap();
    // `tamga practice` runs the node's program from its own folder.
    let _ = tamga_node();
    let mut command = tokio::process::Command::new("node");
    command.arg(tests.join("browser").join(story)).kill_on_drop(true);
    command.args([tamga(), folder.path().to_owned(), tools::chromium(), tests.join("../target/browser")]);
    let ran = command.output().await.unwrap();
    let printed = String::from_utf8_lossy(&ran.stdout);
    assert!(ran.status.success(), "{printed}{}", String::from_utf8_lossy(&ran.stderr));
    println!("{printed}");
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
