//! A coalition follows its guide from two spreadsheets to a published site, with volunteers and typists in a browser
//! (`tests/browser/observers.mjs`). With `TAMGA_GALLERY=1`, screenshots are saved in `target/browser/`.

use crate::prelude::*;
use std::fs;

const STATIONS: &str = "УИК;Область\n1001;Бишкек\n1002;Бишкек\n1003;Ош\n1004;Ош\n";
const CANDIDATES: &str = "ФИО;Пол\nАсанов Азамат;м\nБекова Айгуль;ж\nИсаков Данияр;м\n";
/// At station 1001, 200 of Bekova's votes have gone to Asanov.
const OFFICIAL: &str = "УИК;Асанов;Бекова;Исаков;Против всех;Недействительные\n\
                        1001;411;122;55;7;5\n1002;180;240;60;10;10\n1004;100;150;40;5;5\n";
/// Parts of the names and phone numbers that the coordinator types, and the location in every photograph.
const PRIVATE: [&str; 5] = ["Токтогулова", "Zhumabekov", "555123456", "700987654", "42.8746N"];

fn guide(reader: &Reader) -> Vec<Step> {
    reader.steps("docs/guides/observers.md", "")
}

#[test]
fn guide_has_at_most_ten_commands_and_the_same_ones_in_each_language() {
    let read = |page: &str| {
        let text = fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/guides").join(page)).unwrap();
        tamga_tests::page::steps(page, &text, "").into_iter().map(|step| step.command).collect::<Vec<_>>()
    };
    let commands = read("observers.md");
    assert!((1..=10).contains(&commands.len()), "{commands:#?}");
    assert!(commands.iter().all(|command| !command.contains([';', '|']) && !command.contains("&&")), "{commands:#?}");
    assert_eq!(read("observers.ru.md"), commands);
    assert_eq!(read("observers.ky.md"), commands);
}

async fn browse(part: &str, place: &str) {
    let script =
        Program::from_browser_script("observers.mjs").args([tools::chromium(), repository_path("target/browser")]);
    script.args([part, place]).check().await;
}

fn list_files(path: &Path) -> Vec<PathBuf> {
    match fs::read_dir(path) {
        Ok(entries) => entries.flat_map(|entry| list_files(&entry.unwrap().path())).collect(),
        Err(_) => vec![path.to_owned()],
    }
}

/// Asserts that no file at `path` has a name, a phone number, a location or a photograph's metadata.
fn assert_nothing_private(path: &Path) {
    for file in list_files(path) {
        // A running mirror replaces its files.
        let Ok(bytes) = fs::read(&file) else { continue };
        let text = String::from_utf8_lossy(&bytes);
        let found = PRIVATE.iter().chain(&["Exif\0"]).find(|private| text.contains(**private));
        assert_eq!(found, None, "{}", file.display());
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/run: needs Chromium and the npm packages"]
async fn coalition_publishes_a_falsified_figure_beside_a_volunteers_photograph() {
    let mut reader = Reader::new();
    let desk = reader.desk();
    let steps = <[Step; 10]>::try_from(guide(&reader)).unwrap();
    let [certificate, mut start, sample, init, found, node, connect, mirror, official, erase] = steps;
    assert!(certificate.command.contains("certbot"), "only the public authority is left out");
    reader.set("TAMGA_PASSPHRASE", "six random words for the coalition");
    reader.use_free_ports("127.0.0.1:", &["7000", "8001"]);
    // The election is over, the phones come through loopback, and nobody waits for minutes.
    for (written, used) in [
        ("2027-01-24", "2025-01-26"),
        ("2027-01-25", "2025-01-27"),
        ("0.0.0.0:8443", "127.0.0.1:0"),
        ("--url https://inbox.example.org:8443 --certificate fullchain.pem --key privkey.pem", ""),
        ("--size 300", "--size 3"),
        ("connect inbox", "connect --batch-seconds 1 inbox"),
        ("--every 60", "--every 3"),
    ] {
        reader.substitute(written, used);
    }
    fs::write(desk.join("stations.csv"), STATIONS).unwrap();
    fs::write(desk.join("candidates.csv"), CANDIDATES).unwrap();

    start.prints = vec!["The inbox is running".to_owned()];
    let started = reader.follow_step(&start).await.out;
    let link = started.split_whitespace().find(|word| word.starts_with("http") && word.contains('#')).unwrap();
    reader.follow_step(&sample).await;
    reader.follow_step(&init).await;
    let config = fs::read_to_string(desk.join("node/node.toml")).unwrap();
    fs::write(desk.join("node/node.toml"), config.replace("127.0.0.1:9000", "127.0.0.1:0")).unwrap();
    let founded = reader.follow_step(&found).await.out;
    assert!(founded.starts_with("AN UNOFFICIAL COUNT") && !founded.contains("WARNING"), "{founded}");
    let id = founded.lines().map(str::trim).find(|line| line.len() == 79 && line.split(' ').count() == 16);
    reader.substitute("DIGEST", id.unwrap_or_else(|| panic!("{founded}")));
    reader.follow_step(&node).await;
    reader.follow_step(&connect).await;
    fs::remove_dir_all(desk.join("keys")).unwrap();

    browse("night", link).await;
    fs::write(desk.join("official.csv"), OFFICIAL).unwrap();
    let imported = reader.follow_step(&official).await.out;
    assert!(imported.contains("earlier version: 1001\n"), "{imported}");
    // The mirror starts late, because it would take the processor from the browser.
    reader.follow_step(&mirror).await;
    until("the mirror to publish the difference", async || {
        let page = fs::read_to_string(desk.join("site/en/differences/index.html")).unwrap_or_default();
        if page.contains("station-1001") { Ok(()) } else { Err(page) }
    })
    .await;
    browse("site", desk.join("site").to_str().unwrap()).await;

    // The fourth photograph was taken down with its copy.
    let audit = reader.run(0, "tamga --json audit site --genesis DIGEST").await;
    let documents = audit.json()["documents"].clone();
    assert_eq!([&documents["intact"], &documents["missing"]], [&3.into(), &serde_json::json!([])], "{documents}");
    reader.run(0, "tamga bundle site --genesis DIGEST --station 1001 --out 1001.tamga").await;
    reader.run(0, "tamga verify 1001.tamga --genesis DIGEST --html 1001.html").await;
    let report = fs::read_to_string(desk.join("1001.html")).unwrap();
    assert!(["data:image/jpeg;base64,", "nofficial", "411", "211"].iter().all(|text| report.contains(text)));

    reader.follow_step(&erase).await;
    reader.stop_nodes().await;
    for published in ["site", "node", "1001.tamga", "1001.html", "inbox"] {
        assert_nothing_private(&desk.join(published));
    }
}
