//! Runs the `tamga` program on intact and tampered copies of a ledger.

use crate::prelude::*;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use tamga_ledger::tree::decode_bundle;
use tamga_test_client::copy::walk;

mod accidents;
mod acts;
mod amend;
mod batches;
mod damaged;
mod embargo;
mod enter;
mod holders;
mod interrupted_roll;
mod log;
mod members;
mod network;
mod pinned;
mod protocols;
mod roll;
mod safe_defaults;
mod station_codes;
mod sums;

struct Ledger {
    world: World,
    folder: TempDir,
}

/// A finished election of more than 256 entries, downloaded into a folder. Tests that change bytes copy it.
fn ledger() -> &'static Ledger {
    static LEDGER: OnceLock<Ledger> = OnceLock::new();
    LEDGER.get_or_init(|| {
        let mut world = World::newest().opened();
        phase_filler(&mut world, 600);
        world.vote_and_count();
        world.seal_results();
        let source = StoreSource::new(&world, world.checkpoint(&ORGANISATIONS));
        let folder = tempfile::tempdir().unwrap();
        let done = download(&source, &world.trust, &OsDisk, folder.path(), |_, _| {}).unwrap();
        assert!(done.confidential);
        Ledger { world, folder }
    })
}

fn copy() -> TempDir {
    let target = tempfile::tempdir().unwrap();
    write(&files_in(ledger().folder.path()), target.path()).unwrap();
    target
}

fn tamga(arguments: &[&str]) -> Ran {
    program().args(arguments).run_blocking()
}

/// Runs a command with the right digest, and returns the exit code and the JSON.
fn run(command: &str, source: &Path, more: &[&str]) -> (i32, Value) {
    let genesis = ledger().world.scribe.election().to_string();
    let source = source.display().to_string();
    let arguments = [&["--json", command, &source, "--genesis", &genesis], more].concat();
    tamga(&arguments).code_and_json()
}

fn bundle(folder: &Path, index: u64) -> PathBuf {
    folder.join(format!("tile/entries/{index:03}"))
}

/// Where entry `place` of a bundle starts.
fn offset_of(bytes: &[u8], place: usize) -> usize {
    decode_bundle(bytes).unwrap()[..place].iter().map(|entry| entry.len() + 2).sum::<usize>() + 2
}

#[test]
fn a_good_copy_verifies() {
    let folder = ledger().folder.path();
    let (code, checkpoint) = run("checkpoint", folder, &[]);
    assert_eq!((code, checkpoint["outcome"].as_str()), (0, Some("verified")));
    assert_eq!(checkpoint["checkpoint"]["organisations"].as_array().unwrap().len(), 3);
    let (code, audit) = run("audit", folder, &[]);
    assert_eq!((code, audit["audit"]["ok"].as_bool()), (0, Some(true)), "{audit:#}");
    assert_eq!(audit["audit"]["entries"], ledger().world.leaves.len());
    assert_eq!(audit["audit"]["verdicts_not_rederived"], 0);
    let (code, results) = run("results", folder, &[]);
    assert_eq!(code, 0);
    let hand = &results["results"]["tally"]["constituencies"][0]["hand"];
    assert_eq!(hand["counts"], serde_json::json!([3, 2, 0, 1, 0]));
    assert_eq!(results["results"]["tally"]["constituencies"][1]["hand"]["counts"], json!([4, 3, 0, 1, 2]));
    assert_eq!(results["results"]["sealed"], true);
}

/// Starts a mock node and returns its URL. `answer` gets each request's path, without the first slash, and its body. It
/// returns the response's status and body, or `None` to drop the connection.
fn serve(mut answer: impl FnMut(&str, &[u8]) -> Option<(u16, Vec<u8>)> + Send + 'static) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = format!("http://{}", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        for stream in listener.incoming() {
            let mut stream = BufReader::new(stream.unwrap());
            let mut head = String::new();
            while !head.ends_with("\r\n\r\n") && stream.read_line(&mut head).unwrap_or(0) > 0 {}
            let lower = head.to_lowercase();
            let length = lower.lines().find_map(|line| line.strip_prefix("content-length:")?.trim().parse().ok());
            let mut request = vec![0; length.unwrap_or(0)];
            stream.read_exact(&mut request).unwrap();
            let path = head.split(' ').nth(1).unwrap_or_default().trim_start_matches('/');
            let Some((status, body)) = answer(path, &request) else { continue };
            let head = format!("HTTP/1.1 {status} -\r\nContent-Length: {}\r\nConnection: close\r\n\r\n", body.len());
            // The program may have ended after another node answered.
            let _ = stream.get_mut().write_all(&[head.as_bytes(), &body].concat());
        }
    });
    address
}

/// Returns the status and body with which a web server would serve this file.
fn respond_with_file(file: &Path) -> (u16, Vec<u8>) {
    std::fs::read(file).map_or((404, Vec::new()), |body| (200, body))
}

/// Serves a copy like a node that has just started, which has no checkpoint for the first few requests.
fn starting_node(folder: PathBuf, mut refusals: usize) -> String {
    serve(move |path, _| match respond_with_file(&folder.join(path)) {
        (200, _) if path == "checkpoint" && refusals > 0 => {
            refusals -= 1;
            Some((503, br#"{"type": "urn:tamga:problem:nothing-published"}"#.to_vec()))
        }
        response => Some(response),
    })
}

#[test]
fn waiting_message_is_printed_separately_from_the_json_output() {
    let genesis = ledger().world.scribe.election().to_string();
    let node = starting_node(ledger().folder.path().to_owned(), 2);
    let output = tamga(&["--json", "--wait", "30", "checkpoint", &node, "--genesis", &genesis]);
    let document = output.json();
    let printed = output.err;
    assert_eq!(document["outcome"], "verified", "{document:#}");
    assert!(printed.contains("waiting for the organisations") && printed.contains("for up to 30 s"), "{printed}");
    // Without waiting, the output is still a JSON document.
    let node = starting_node(ledger().folder.path().to_owned(), usize::MAX);
    let output = tamga(&["--json", "--wait", "0", "checkpoint", &node, "--genesis", &genesis]);
    assert_eq!(output.ended_with(2).json()["outcome"], "unchecked");
}

#[test]
fn results_tables_and_anomalies_are_written_as_spreadsheet_ready_csv_and_xlsx() {
    let folder = ledger().folder.path();
    let files = tempfile::tempdir().unwrap();
    let file = |name: &str| files.path().join(name).display().to_string();
    for (command, heading, row) in [
        ("results", "Название округа;ФИО по-кыргызски;", "\r\nNo 1;Асанов;Асанов;1;2;3;"),
        ("anomalies", "Название участка;Описание;Участок;Пункт;Время;Код;", ""),
        ("tables", "Округ;Расхождение;В таблице;По источникам;Запись\r\n", ""),
    ] {
        let csv = file(&format!("{command}.csv"));
        let book = file("table.xlsx");
        assert_eq!(run(command, folder, &["--lang", "ru", "--out", &csv]).0, 0);
        let table = std::fs::read_to_string(&csv).unwrap();
        assert!(table.starts_with(&format!("\u{feff}{heading}")) && table.contains(row), "{command}: {table}");
        assert_eq!(run(command, folder, &["--out", &book]).0, 0);
        assert!(std::fs::read(&book).unwrap().starts_with(b"PK"), "{command}");
        assert_eq!(run(command, folder, &["--out", &file("table.pdf")]).0, 2);
    }
}

#[test]
fn audit_writes_a_cache_and_an_html_report() {
    let folder = ledger().folder.path();
    let files = tempfile::tempdir().unwrap();
    let [memory, html] = ["memory", "report.html"].map(|name| files.path().join(name).display().to_string());
    let entries = ledger().world.leaves.len();
    for before in [0, entries] {
        let (code, audit) = run("audit", folder, &["--memory", &memory, "--html", &html]);
        assert_eq!((code, &audit["audit"]["entries_before"]), (0, &before.into()), "{audit:#}");
        assert!(audit.get("memory_unused").is_none());
    }
    let page = std::fs::read_to_string(&html).unwrap();
    assert!(
        page.contains("Журналды текшерүү") && page.contains("Проверка журнала") && page.contains("Audit of the ledger")
    );
    // Findings are reported in the requested language.
    let copy = copy();
    let path = bundle(copy.path(), 0);
    let mut bytes = std::fs::read(&path).unwrap();
    let at = offset_of(&bytes, 100) + 40;
    bytes[at] ^= 1;
    std::fs::write(&path, bytes).unwrap();
    let genesis = ledger().world.scribe.election().to_string();
    let source = copy.path().display().to_string();
    for (lang, words) in [("ky", "№100 жазуу"), ("ru", "Запись № 100"), ("en", "Entry 100")] {
        let text = tamga(&["audit", &source, "--genesis", &genesis, "--lang", lang, "--html", &html]).ended_with(1).out;
        assert!(text.contains(words), "{text}");
        assert!(std::fs::read_to_string(&html).unwrap().contains(words));
    }
    let (_, audit) = run("audit", copy.path(), &[]);
    assert!(audit["audit"]["findings"][0]["sentence"]["ky"].as_str().unwrap().contains("100"), "{audit:#}");
}

#[test]
fn a_courts_bundle_is_made_and_verified_offline() {
    let folder = ledger().folder.path();
    let files = tempfile::tempdir().unwrap();
    let [out, html] = ["court", "court.html"].map(|name| files.path().join(name).display().to_string());
    let record = ledger().world.leaves[30].id.to_string();
    for subject in [["--station", "North/2"], ["--constituency", "1"], ["--record", &record]] {
        let (code, made) = run("bundle", folder, &[&subject[..], &["--out", &out]].concat());
        assert_eq!((code, &made["bodies"]), (0, &0.into()), "{made:#}");
        let asked = made["asked"].as_u64().unwrap();
        for command in ["verify", "audit"] {
            let (code, held) = run(command, Path::new(&out), &["--html", &html, "--lang", "ky"]);
            let about = held["entries"].as_array().unwrap().iter().filter(|one| one["about"] == true).count();
            assert_eq!((code, about as u64), (0, asked), "{held:#}");
        }
        assert!(std::fs::read_to_string(&html).unwrap().contains("Что не доказано"));
    }
    let genesis = ledger().world.scribe.election().to_string();
    for (lang, first, words) in [
        ("ky", "ТАСТЫКТАЛДЫ", "Сот үчүн"),
        ("ru", "ПОДТВЕРЖДЕНО", "Пакет для суда"),
        ("en", "VERIFIED", "Court bundle"),
    ] {
        let text = tamga(&["verify", &out, "--genesis", &genesis, "--lang", lang]).ended_with(0).out;
        assert!(text.starts_with(first) && text.contains(words), "{text}");
    }
    // Cases: with a court order, wrong usage, one changed byte, and a subject without entries.
    let (code, made) = run("bundle", folder, &["--station", "North/2", "--order", "7/2026", "--out", &out]);
    assert!(code == 0 && made["bodies"].as_u64() > Some(0), "{made:#}");
    let folder = folder.display().to_string();
    for wrong in [
        &["--station", "North/2", "--record", &record][..],
        &[],
        &["--station", "North/2", "--bodies", "x"],
        &["--station", "0"],
    ] {
        let all = [&["bundle", &folder, "--genesis", &genesis, "--out", &out], wrong].concat();
        assert_eq!(tamga(&all).code, 2, "{wrong:?}");
    }
    assert_eq!(run("bundle", Path::new(&folder), &["--station", "99", "--out", &out]).0, 2);
    change_file(&out, |bytes| flip_middle(bytes));
    assert_ne!(run("verify", Path::new(&out), &[]).0, 0);
}

#[test]
fn results_at_an_earlier_size_use_only_the_entries_up_to_it() {
    let folder = ledger().folder.path();
    let whole = ledger().world.leaves.len().to_string();
    let (code, before) = run("results", folder, &["--size", "2"]);
    assert_eq!((code, &before["size"], &before["results"]["roll"]), (0, &2.into(), &0.into()), "{before:#}");
    assert_eq!(before["results"]["tally"]["hand_protocols"]["n"], 0);
    let (code, last) = run("results", folder, &["--before", &whole]);
    assert_eq!((code, &last["results"]), (0, &run("results", folder, &[]).1["results"]));
    let (code, none) = run("results", folder, &["--size", "999999"]);
    assert_eq!((code, none["outcome"].as_str()), (2, Some("unchecked")), "{none:#}");
    let (code, one) = run("results", folder, &["--constituency", "1"]);
    assert_eq!((code, one["results"]["tally"]["constituencies"].as_array().unwrap().len()), (0, 1));
}

#[test]
fn anomalies_list_every_flag_and_refusal() {
    let (code, found) = run("anomalies", ledger().folder.path(), &["--listed", "1000"]);
    assert_eq!(code, 0, "{found:#}");
    let mut due: Vec<u64> = Vec::new();
    for (leaf, bytes) in (0..).zip(ledger().world.leaves.iter().map(|leaf| &leaf.entry)) {
        let verdict = Entry::from_bytes(bytes).unwrap().verdict;
        due.extend(std::iter::repeat_n(leaf, if verdict.is_accepted() { verdict.flags().len() } else { 1 }));
    }
    let own = ["keys-revoked", "suspended", "late-protocol"];
    let groups = found["anomalies"]["groups"].as_array().unwrap();
    let all = groups.iter().flat_map(|group| group["findings"].as_array().unwrap());
    let by_code = all.filter(|one| !own.contains(&one["code"].as_str().unwrap()));
    let mut shown: Vec<u64> = by_code.map(|one| one["leaf"].as_u64().unwrap()).collect();
    shown.sort_unstable();
    assert_eq!(shown, due, "{found:#}");
    assert_eq!(found["anomalies"]["never_closed"], serde_json::json!([]));
}

#[test]
fn exports_cite_their_checkpoint_and_match_the_results() {
    let out = tempfile::tempdir().unwrap();
    let folder = out.path().join("csv");
    let (code, written) = run("export", ledger().folder.path(), &["--out", folder.to_str().unwrap()]);
    assert_eq!((code, written["files"].as_array().unwrap().len()), (0, 11), "{written:#}");
    assert!(folder.join("territories.csv").exists());
    assert!(std::fs::read(folder.join("tables.xlsx")).unwrap().starts_with(b"PK"));
    let mut reader = csv::Reader::from_path(folder.join("candidates.csv")).unwrap();
    let head = reader.headers().unwrap().clone();
    let column = |name: &str| head.iter().position(|one| one == name).unwrap();
    let size = ledger().world.leaves.len().to_string();
    let mut votes = Vec::new();
    for row in reader.records().map(Result::unwrap) {
        assert_eq!((&row[column("checkpoint_size")], &row[column("rehearsal")]), (size.as_str(), "1"));
        if &row[column("constituency")] == "1" {
            votes.push(row[column("hand")].parse::<u64>().unwrap());
        }
    }
    // The remaining counts are "against all" and invalid ballots.
    let counts: Vec<u64> = [3, 2, 0, 1, 0].into_iter().take(votes.len()).collect();
    assert_eq!(votes, counts);
}

#[test]
fn commands_print_human_readable_output_by_default() {
    let genesis = ledger().world.scribe.election().to_string();
    let folder = ledger().folder.path().display().to_string();
    for (command, words) in [
        ("results", "Elected: "),
        ("audit", "not the paper ballots"),
        ("checkpoint", "3 of 3"),
        ("anomalies", "This list accuses nobody"),
    ] {
        let text = tamga(&[command, &folder, "--genesis", &genesis]).ended_with(0).out;
        assert!(text.starts_with("VERIFIED") && text.contains(words), "{text}");
    }
}

#[test]
fn a_receipt_is_made_found_and_verified_offline() {
    let ledger = ledger();
    let files = tempfile::tempdir().unwrap();
    let out = files.path().join("receipt");
    let record = ledger.world.leaves[300].id.to_string();
    let tlog = files.path().join("leaf.tlog-proof");
    let [to, tlog_to] = [&out, &tlog].map(|path| path.display().to_string());
    let arguments = ["--record", &record, "--out", &to, "--tlog-proof", &tlog_to];
    let (code, proof) = run("prove", ledger.folder.path(), &arguments);
    assert_eq!((code, proof["leaf"].as_u64()), (0, Some(300)), "{proof}");
    let text = std::fs::read_to_string(&tlog).unwrap();
    assert!(text.starts_with("c2sp.org/tlog-proof@v1\nindex 300\n"), "{text}");
    assert!(std::fs::read(files.path().join("leaf.tlog-proof.entry")).is_ok_and(|entry| !entry.is_empty()));
    let (code, verified) = run("verify", &out, &[]);
    assert_eq!((code, verified["record"].as_str()), (0, Some(record.as_str())));
    // A file with any one byte changed never verifies.
    let good = std::fs::read(&out).unwrap();
    for at in (0..good.len()).step_by(good.len() / 40) {
        let mut bad = good.clone();
        bad[at] ^= 1;
        std::fs::write(&out, bad).unwrap();
        // Depending on the byte, the file is either refuted or no longer a receipt.
        assert_ne!(run("verify", &out, &[]).0, 0, "byte {at}");
    }
    let (code, _) = run("prove", ledger.folder.path(), &["--leaf", "100000", "--out", &out.display().to_string()]);
    assert_eq!(code, 2);
}

#[test]
fn wrong_election_or_missing_source_exits_as_unchecked() {
    let folder = ledger().folder.path().display().to_string();
    let other = "00".repeat(32);
    // The receipt is valid but is not the requested one, so it refutes nothing about that one.
    assert_eq!(tamga(&["audit", &folder, "--genesis", &other]).code, 2);
    assert_eq!(tamga(&["audit", "/nonexistent", "--genesis", &other]).code, 2);
    assert_eq!(tamga(&["checkpoint", "http://127.0.0.1:1", "--genesis", &other]).code, 2);
    assert_eq!(tamga(&["checkpoint", &folder]).code, 2, "the digest has to be given");
    assert_eq!(tamga(&["checkpoint", &folder, "--genesis", "abc"]).code, 2);
}

#[test]
fn audit_without_confidential_bodies_reports_the_verdicts_that_it_did_not_rederive() {
    let ledger = ledger();
    let copy = copy();
    std::fs::remove_dir_all(copy.path().join("tile/confidential")).unwrap();
    let (code, audit) = run("audit", copy.path(), &[]);
    assert_eq!((code, audit["confidential"].as_bool()), (0, Some(false)), "{audit:#}");
    assert_eq!(audit["audit"]["verdicts_not_rederived"], 16);
    let source = {
        let mut source = StoreSource::new(&ledger.world, ledger.world.checkpoint(&ORGANISATIONS));
        source.confidential_public = false;
        source
    };
    let folder = tempfile::tempdir().unwrap();
    assert!(!download(&source, &ledger.world.trust, &OsDisk, folder.path(), |_, _| {}).unwrap().confidential);
}

#[test]
fn repeated_download_keeps_the_existing_full_tiles() {
    let target = tempfile::tempdir().unwrap();
    let folder = target.path().display().to_string();
    let (code, first) = run("download", ledger().folder.path(), &[&folder]);
    assert_eq!((code, first["files_kept"].as_u64()), (0, Some(0)), "{first}");
    let (code, second) = run("download", ledger().folder.path(), &[&folder]);
    assert_eq!(code, 0);
    assert!(second["files_kept"].as_u64().unwrap() >= 4);
    assert_eq!(run("audit", target.path(), &[]).0, 0);
}

#[test]
fn evidence_verifies_offline_in_three_languages_and_invalid_evidence_is_rejected() {
    let ledger = ledger();
    let world = &ledger.world;
    let election = *ledger.world.scribe.election();
    let folder = tempfile::tempdir().unwrap();
    let genesis = world.genesis.signed.to_bytes();
    let write = |name: &str, claim: Claim| {
        let path = folder.path().join(name);
        std::fs::write(&path, Evidence::new(election, genesis.clone(), claim).to_bytes()).unwrap();
        path.display().to_string()
    };
    let promise = |record, deadline_ms| {
        let promise = Promise { election, record, node: 1, deadline_ms, judged: None };
        promise.sign(&key("cec/promise"))
    };
    // The checkpoint's cosignatures are dated with the world's time.
    let claim = |record, deadline_ms| Claim::Promise {
        promise: promise(record, deadline_ms),
        checkpoint: world.checkpoint(&ORGANISATIONS),
        entries: Entries::Copy,
    };
    let digest = election.to_string();
    let verify = |file: &str, more: &[&str]| {
        let output = tamga(&[&["verify", file, "--genesis", &digest], more].concat());
        (output.code, output.out)
    };
    let copy = ledger.folder.path().display().to_string();
    let broken = write("broken", claim(RecordId([5; 32]), 1_000));
    for (language, words) in [("en", "What follows"), ("ru", "Что из этого следует"), ("ky", "Мындан эмне келип чыгат")]
    {
        let (code, text) = verify(&broken, &["--ledger", &copy, "--lang", language]);
        assert!(code == 0 && text.contains(words) && text.contains("cec"), "{code} {text}");
    }
    let (code, json) = verify(&broken, &["--ledger", &copy, "--json"]);
    let json: Value = serde_json::from_str(&json).unwrap();
    assert_eq!(
        (code, json["outcome"].as_str(), json["evidence"]["kind"].as_str()),
        (0, Some("verified"), Some("broken-promise"))
    );
    assert_eq!(json["evidence"]["consequence"]["keys"][0]["organisation"], "cec");
    // Without the ledger, nothing is known. A promise that is kept, not yet due or from another election proves
    // nothing.
    assert_eq!(verify(&broken, &[]).0, 2);
    let kept = write("kept", claim(world.leaves[9].id, 1_000));
    assert_eq!(verify(&kept, &["--ledger", &copy]).0, 1);
    let early = write("early", claim(RecordId([5; 32]), world.time_ms * 2));
    assert_eq!(verify(&early, &["--ledger", &copy]).0, 1);
    let other = tamga(&["verify", &broken, "--genesis", &"ab".repeat(32), "--ledger", &copy]);
    assert_eq!(other.code, 2);
    std::fs::write(folder.path().join("noise"), b"noise").unwrap();
    assert_eq!(verify(&folder.path().join("noise").display().to_string(), &[]).0, 2);
}

#[test]
fn a_unit_is_shown_with_its_balance_protocols_and_codes() {
    let folder = ledger().folder.path();
    let (code, unit) = run("unit", folder, &["--station", "North/2"]);
    let report = &unit["report"];
    assert_eq!((code, &unit["outcome"], &report["status"]), (0, &"verified".into(), &"closed".into()), "{unit:#}");
    assert_eq!(report["discrepancies"].as_array().map(Vec::len), Some(0), "{report:#}");
    let protocols = report["protocols"].as_array().unwrap();
    assert_eq!(protocols.len(), 2, "by machine and by hand");
    assert!(protocols.iter().all(|one| one["in_force"] == true && one["code"].as_str().unwrap().len() == 11));
    // Two districts have a station 2, and 5 is only an internal number.
    for (typed, words) in [("99", "99"), ("5", "5"), ("2", "North/2")] {
        let (code, refused) = run("unit", folder, &["--station", typed]);
        assert!(code == 2 && refused["error"].as_str().unwrap().contains(words), "{refused:#}");
    }
    let (code, unit) = run("unit", folder, &["--station", "1"]);
    assert_eq!((code, unit["report"]["protocols"].as_array().unwrap().len()), (0, 2), "{unit:#}");
    assert_eq!(unit["report"]["unit"], "4/1", "only South/1 has the code 1");
    let (code, tables) = run("tables", folder, &[]);
    assert_eq!((code, tables["tables"].as_array().map(Vec::len)), (0, Some(0)));
}

#[test]
fn station_without_a_code_is_typed_and_shown_by_its_number() {
    let saved = SavedLedger::from_world(&World::finished_in(Setting::TIDY));
    assert_says(&saved.output("unit copy --station 1"), &["1/1"], &["4/1"]);
    assert_says(&saved.output("results copy --constituency 1"), &["Elected: K1, K2"], &[]);
    saved.run("bundle copy --station 1 --out court").ended_with(0);
    saved.run("--json unit copy --station 99").failed_with("99/1");
}

/// Every line that a court reads is in the requested language.
#[test]
fn translated_output_contains_no_english_except_names() {
    let genesis = ledger().world.scribe.election().to_string();
    let folder = ledger().folder.path().display().to_string();
    let out = tempfile::tempdir().unwrap();
    let file = |name: &str| out.path().join(name).display().to_string();
    let record = ledger().world.leaves[60].id.to_string();
    tamga(&["prove", &folder, "--genesis", &genesis, "--leaf", "60", "--out", &file("proof")]).ended_with(0);
    // A damaged copy, so that there are findings.
    let damaged = file("damaged");
    tamga(&["download", &folder, &damaged, "--genesis", &genesis]).ended_with(0);
    let bundle =
        walk(Path::new(&damaged)).into_iter().find(|path| path.to_string_lossy().contains("entries/000")).unwrap();
    change_file(&bundle, |bytes| flip_middle(bytes));
    for (lang, first) in [("ky", ["ТАСТЫКТАЛДЫ", "ЖОККО ЧЫГАРЫЛДЫ"]), ("ru", ["ПОДТВЕРЖДЕНО", "ОПРОВЕРГНУТО"])]
    {
        let court = file(&format!("court.{lang}"));
        let copy = file(&format!("copy.{lang}"));
        let copied = if lang == "ky" { "КӨЧҮРҮЛДҮ" } else { "СКОПИРОВАНО" };
        let proof = file("again");
        let asked: [(&[&str], &str); 14] = [
            (&["custody", &folder], first[0]),
            (&["custody", &folder, "--serial", "KEG-1"], first[0]),
            (&["checkpoint", &folder], first[0]),
            (&["prove", &folder, "--leaf", "60", "--out", &proof], first[0]),
            (&["download", &folder, &copy], copied),
            (&["results", &folder, "--constituency", "1"], first[0]),
            (&["results", &damaged], first[1]),
            (&["unit", &folder, "--station", "North/2"], first[0]),
            (&["tables", &folder], first[0]),
            (&["anomalies", &folder], first[0]),
            (&["audit", &folder], first[0]),
            (&["audit", &damaged], first[1]),
            (&["bundle", &folder, "--record", &record, "--out", &court], first[0]),
            (&["verify", &file("proof")], first[0]),
        ];
        for (arguments, first) in asked {
            let text = tamga(&[arguments, &["--genesis", &genesis, "--lang", lang]].concat()).text();
            assert!(text.starts_with(first), "{text}");
            for word in [
                "entries",
                "checkpoint",
                "cosigned",
                "record ",
                "accepted",
                "under",
                "entry ",
                "findings",
                "Station",
                "first",
                "units",
                "hand ",
                "votes",
                "leaf",
                "signed",
                "seats",
                "Unit",
                "table ",
                "final",
                "ballots",
                "rejected",
            ] {
                // Technical details are indented below each finding, and a flag's code is the same in every language.
                let printed: String = text.lines().filter(|line| !line.starts_with("    ")).collect();
                let printed = printed.replace("units-never-opened", "");
                assert!(!printed.contains(word), "{word}: {text}");
            }
        }
    }
}
