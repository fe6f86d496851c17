//! Tests of the program: exit codes, signals and error messages.

#![allow(clippy::unwrap_used, reason = "a test that fails here has found something")]

mod doctor;
mod supervision;
mod support;

use std::path::Path;
use std::process::Stdio;
use tamga_test_support::files::flip_bit;

use rustix::process::{Pid, Signal, kill_process};
use sha2::{Digest as _, Sha256};
use support::Cluster;
use tamga_node::run::{ADDRESSES_FILE, Addresses};
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::OsDisk;
use tamga_store::Retention;
use tamga_test_support::http::get_blocking as get;
use tamga_test_support::program::{Process, Program, ProgramOutput};
use tamga_test_support::snapshot;
use tamga_test_support::wait::until_blocking;

const NODE: &str = env!("CARGO_BIN_EXE_tamga-node");

/// Prepares a command that runs in the folder of node 1, which has its `node.toml`.
fn program(cluster: &Cluster, line: &str) -> Program {
    Program::new(NODE).line(line).in_folder(cluster.path(1))
}

fn run(cluster: &Cluster, line: &str) -> ProgramOutput {
    program(cluster, line).run_blocking()
}

const RUN: &str = "run --config node.toml";

/// Waits until the node has written its listening addresses.
fn wait_until_started(node: &mut Process, data: &Path) -> Addresses {
    let read = || serde_json::from_slice(&std::fs::read(data.join(ADDRESSES_FILE)).ok()?).ok();
    until_blocking("the node to start", || read().is_some() || node.has_ended());
    read().expect("the node did not start")
}

/// Sends a signal, which must make the node exit with 0. Returns its log.
#[track_caller]
fn stop(mut node: Process, signal: Signal) -> String {
    kill_process(Pid::from_raw(node.id().unwrap().cast_signed()).unwrap(), signal).unwrap();
    until_blocking("the node to stop", || node.has_ended());
    node.wait().ended_with(0).err
}

#[test]
fn signals_shut_a_node_down_gracefully_and_leave_its_ledger_clean() {
    let _snapshot = snapshot!();
    let cluster = Cluster::new(1);
    let data = cluster.path(1).join("data");
    for signal in [Signal::TERM, Signal::INT] {
        let mut child = program(&cluster, RUN).spawn();
        let addresses = wait_until_started(&mut child, &data);
        assert!(addresses.admin.ip().is_loopback());
        let log = stop(child, signal);
        assert!(log.contains("shutting down") && log.contains("stopped"), "{log}");
        assert!(log.contains(&cluster.trust.election_id().to_string()), "{log}");
        assert!(!data.join(ADDRESSES_FILE).exists());
    }
    let checked = run(&cluster, "fsck data/ledger").ended_with(0);
    assert!(checked.text().contains("sha256 "), "{checked:?}");
    run(&cluster, "erase --config node.toml").snapshot(1);
}

#[test]
fn doctor_reports_bodies_that_outlive_their_period_until_the_operator_decides() {
    let cluster = Cluster::new(1);
    let data = cluster.path(1).join("data");
    // A folder of an earlier release, in which the node has just begun to withhold the bodies.
    let bodies = data.join("ledger/confidential/1");
    std::fs::create_dir_all(&bodies).unwrap();
    std::fs::write(bodies.join("bodies"), b"a voter's tag").unwrap();
    let retention = Retention::new(&OsDisk, &data);
    retention.set_end(1).unwrap();
    retention.record_time(SystemClock.now_ms()).unwrap();
    let check = |options: &str, stage: &str, state: &str| {
        let shown = run(&cluster, format!("retention --config node.toml --json {options}").trim()).ended_with(0).json();
        assert_eq!(shown["stage"], stage);
        let report = run(&cluster, "doctor --config node.toml --json").json();
        let check = report["checks"].as_array().unwrap().iter().find(|check| check["check"] == "retention");
        assert_eq!(check.unwrap()["state"], state, "{stage}");
    };
    check("", "unconfirmed", "to-do");
    check("--keep 5/2027", "ordered", "well");
    check("--release", "unconfirmed", "to-do");
    check("--confirm", "withheld", "well");
    retention.record_time(1).unwrap();
    check("", "due", "to-do");
    std::fs::remove_dir_all(bodies).unwrap();
    check("", "erased", "well");
    std::fs::create_dir_all(data.join("quarantine/1")).unwrap();
    check("", "erased", "to-do");
}

#[test]
fn two_processes_never_share_a_folder() {
    let _snapshot = snapshot!();
    let cluster = Cluster::new(1);
    let mut child = program(&cluster, RUN).spawn();
    wait_until_started(&mut child, &cluster.path(1).join("data"));
    // Use the same data with another configuration. Its ports are free, but the folder is locked.
    let other = Cluster::new(1);
    let mut config = other.config(1);
    config.data_dir = cluster.path(1).join("data");
    config.genesis = cluster.folder.path().join("genesis.cbor");
    config.keys_dir = cluster.path(1).join("keys");
    let path = other.path(1).join("second.toml");
    tamga_node::provision::write_config(&OsDisk, &path, &config).unwrap();
    run(&other, "run --config second.toml").snapshot(1);
    stop(child, Signal::TERM);
}

#[test]
fn exit_code_distinguishes_usage_errors_from_failures() {
    let _snapshot = snapshot!();
    let cluster = Cluster::new(1);
    run(&cluster, "run --config /nonexistent/node.toml").snapshot(2);
    let key = cluster.path(1).join("keys/log.key");
    std::fs::set_permissions(&key, std::os::unix::fs::PermissionsExt::from_mode(0o644)).unwrap();
    run(&cluster, RUN).snapshot(2);
    let keygen = "keygen --node 7 --organisation observers --out new-keys --plaintext";
    run(&cluster, keygen).ended_with(0);
    let public = std::fs::read_to_string(cluster.path(1).join("new-keys/public.json")).unwrap();
    assert!(public.contains("observers/node-7"));
    assert_eq!(run(&cluster, keygen).code, 1, "keys must never be replaced");
    run(&cluster, "fsck /nonexistent").ended_with(1);
    Program::new(NODE).arg("run").run_blocking().ended_with(2);
}

/// Runs `init --rehearsal` with its output sent to `stdout`, and checks that it sets up every node.
fn init_with_stdout(stdout: impl Into<Stdio>) -> ProgramOutput {
    let folder = tempfile::tempdir().unwrap();
    let init = Program::new(NODE).line("init --rehearsal").arg(folder.path());
    let output = init.spawn_with(|command| command.stdout(stdout)).wait();
    let configured =
        folder.path().read_dir().unwrap().filter(|entry| entry.as_ref().unwrap().path().join("node.toml").exists());
    assert_eq!(configured.count(), 3, "{output:?}");
    output
}

#[test]
fn a_closed_pipe_neither_interrupts_nor_fails_a_command() {
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    init_with_stdout(writer).ended_with(0);
}

#[cfg(target_os = "linux")]
#[test]
fn output_that_cannot_be_stored_fails_the_command_at_its_end() {
    let errors = init_with_stdout(std::fs::File::options().write(true).open("/dev/full").unwrap()).ended_with(1).err;
    assert!(errors.contains("os error 28"), "{errors}");
}

/// Writes files that only their owner may read.
fn write_secrets(folder: &Path, files: &[(&str, &str)]) {
    for (name, text) in files {
        std::fs::write(folder.join(name), format!("{text}\n")).unwrap();
        std::fs::set_permissions(folder.join(name), std::os::unix::fs::PermissionsExt::from_mode(0o600)).unwrap();
    }
}

#[test]
fn a_node_with_encrypted_keys_starts_with_its_passphrase_only() {
    let _snapshot = snapshot!();
    let cluster = Cluster::new(1);
    let data = cluster.path(1).join("data");
    let phrase = "six random words are good here";
    write_secrets(&cluster.path(1), &[("right", phrase), ("wrong", "not that one, surely"), ("short", "short")]);
    run(&cluster, "protect-keys keys --new-passphrase-file short").snapshot(2);
    run(&cluster, "protect-keys keys --new-passphrase-file right").snapshot(0);
    run(&cluster, RUN).snapshot(1);
    let wrong = run(&cluster, &format!("{RUN} --passphrase-file wrong")).snapshot(2);
    assert!(!wrong.text().contains("surely"), "{wrong:?}");
    // Pass the passphrase in a file, through a descriptor, and in the environment.
    let node = || program(&cluster, RUN);
    let file = || std::fs::File::open(cluster.path(1).join("right")).unwrap();
    let starts: [&dyn Fn() -> Process; 3] = [
        &|| node().line("--passphrase-file right").spawn(),
        &|| node().line("--passphrase-fd 0").spawn_with(|command| command.stdin(file())),
        &|| node().env("TAMGA_PASSPHRASE", phrase).spawn(),
    ];
    for start in starts {
        let mut child = start();
        wait_until_started(&mut child, &data);
        let log = stop(child, Signal::TERM);
        assert!(!log.contains("IN THE CLEAR"), "{log}");
    }
}

/// Models `tamga-node run 2>> node.log` on a full disk.
#[test]
fn unwritable_log_does_not_stop_the_node() {
    let cluster = Cluster::new(1);
    let full = || std::fs::OpenOptions::new().write(true).open("/dev/full").unwrap();
    let mut child = program(&cluster, RUN).spawn_with(|command| command.stderr(full()));
    let addresses = wait_until_started(&mut child, &cluster.path(1).join("data"));
    until_blocking("published", || get(addresses.public, "/api/v1/entries/0").status == 200);
    stop(child, Signal::TERM);
    // Only the exit code can report the error.
    program(&cluster, "run --config /nonexistent/node.toml")
        .spawn_with(|command| command.stderr(full()))
        .wait()
        .ended_with(2);
}

/// Shells start programs with a limit of 1,024 open files, and many concurrent readers need more.
#[test]
fn a_node_raises_its_limit_of_open_files_or_takes_fewer_connections() {
    let cluster = Cluster::new(1);
    for (limit, is_short) in [("ulimit -S -n 700", false), ("ulimit -n 700", true)] {
        let script = format!("{limit}; exec \"$0\" {RUN}");
        let mut child = Program::new("sh").args(["-c", &script, NODE]).in_folder(cluster.path(1)).spawn();
        let addresses = wait_until_started(&mut child, &cluster.path(1).join("data"));
        let limits = std::fs::read_to_string(format!("/proc/{}/limits", child.id().unwrap())).unwrap();
        let open_files = limits.lines().find_map(|line| line.strip_prefix("Max open files")).unwrap();
        let [soft, hard] = [0, 1].map(|place| open_files.split_whitespace().nth(place).unwrap());
        assert_eq!(soft, hard);
        let metrics = get(addresses.admin, "/metrics").text().to_owned();
        assert!(metrics.contains(&format!("\ntamga_open_files_max {hard}\n")), "{metrics}");
        let said = run(&cluster, "doctor --config node.toml").text();
        let log = stop(child, Signal::TERM);
        let fewer = "it takes 175 public connections, not 4096";
        assert!(!is_short || log.contains(fewer) && said.contains(fewer), "{log}{said}");
    }
}

#[test]
fn a_node_states_the_digest_of_its_own_executable() {
    let cluster = Cluster::new(1);
    let data = cluster.path(1).join("data");
    let mut child = program(&cluster, RUN).spawn();
    let addresses = wait_until_started(&mut child, &data);
    until_blocking("stated", || get(addresses.public, "/api/v1/entries/1").status == 200);
    let digest = Sha256::digest(std::fs::read(NODE).unwrap());
    let stated = get(addresses.public, "/api/v1/entries/1").text().to_owned();
    assert!(stated.contains(&hex::encode(digest)) && stated.contains("\"program\""), "{stated}");
    stop(child, Signal::TERM);
}

#[test]
fn leader_that_reads_a_damaged_byte_steps_down_reports_it_and_is_repaired_from_peers() {
    let cluster = Cluster::new(3);
    let config = |node: u32| cluster.path(node).join("node.toml").to_str().unwrap().to_owned();
    let data = |node: u32| cluster.path(node).join("data");
    let start = |node: u32| program(&cluster, "run --config").arg(config(node)).spawn();
    let mut nodes: Vec<(u32, Process)> = (1..=3).map(|node| (node, start(node))).collect();
    let addresses: Vec<Addresses> =
        nodes.iter_mut().map(|(node, child)| wait_until_started(child, &data(*node))).collect();
    let at = |node: u32| addresses[node as usize - 1];
    let status = |addresses: Addresses| -> serde_json::Value {
        serde_json::from_slice(&get(addresses.admin, "/status").body).unwrap_or_default()
    };
    let ready = |addresses: Addresses| get(addresses.admin, "/readyz").status == 200;
    let genesis = |addresses: Addresses| get(addresses.public, "/api/v1/entries/0");
    until_blocking("all are ready", || addresses.iter().all(|one| ready(*one)));
    until_blocking("published", || addresses.iter().all(|one| genesis(*one).status == 200));
    let hurt = status(at(1))["leader"].as_u64().unwrap() as u32;
    let others: Vec<u32> = (1..=3).filter(|node| *node != hurt).collect();

    // Damage the genesis record, after the segment header, the frame header and the entry's length.
    let file = data(hurt).join("ledger/entries/00000000.seg");
    flip_bit(&file, 128 + 64 + 2 + 40);
    let answer = genesis(at(hurt));
    assert!(answer.status == 500 && answer.text().contains("urn:tamga:problem:internal"), "{}", answer.text());
    let damaged = "urn:tamga:problem:damaged";
    for (path, says) in [
        ("/checkpoint", damaged),
        ("/api/v1/receipts/0", damaged),
        ("/api/v1/admitted", damaged),
        ("/ru/", "откройте другой"),
    ] {
        let answer = get(at(hurt).public, path);
        assert!(answer.status == 503 && answer.text().contains(says), "{}", answer.text());
    }
    let readiness = get(at(hurt).admin, "/readyz");
    assert!(readiness.status == 503 && readiness.text().contains("00000000.seg"), "{}", readiness.text());
    assert!(
        readiness.text().contains("(leaf 0)") && readiness.text().contains("tamga-node repair --config"),
        "{}",
        readiness.text()
    );
    let said = status(at(hurt));
    assert_eq!((&said["damaged"]["leaf"], &said["fatal"]), (&0.into(), &serde_json::Value::Null));
    assert_eq!(said["damaged"]["file"], file.to_str().unwrap());
    assert!(said["cosigner"].as_str().unwrap().contains("damaged"), "{said}");
    until_blocking("another node leads", || {
        others.iter().any(|node| status(at(*node))["role"] == "leader") && status(at(hurt))["role"] != "leader"
    });
    until_blocking("the others are ready", || others.iter().all(|node| ready(at(*node))));

    let place = nodes.iter().position(|(node, _)| *node == hurt).unwrap();
    let log = stop(nodes.swap_remove(place).1, Signal::TERM);
    assert!(log.contains("ledger is damaged") && log.contains("tamga-node repair --config"), "{log}");
    program(&cluster, "repair --config").arg(config(hurt)).run_blocking().ended_with(0);
    let mut child = start(hurt);
    let again = wait_until_started(&mut child, &data(hurt));
    until_blocking("ready again", || ready(again));
    assert_eq!(genesis(again).status, 200);
    for child in nodes.into_iter().map(|(_, child)| child).chain([child]) {
        stop(child, Signal::TERM);
    }
}

/// A YubiKey's PIN has at most eight characters, too few for a passphrase. SoftHSM stands in for the device.
#[test]
#[ignore = ".ci/run: needs SoftHSM"]
fn hardware_token_accepts_a_pin_shorter_than_a_passphrase() {
    let module = ["/usr/lib/softhsm/libsofthsm2.so", "/usr/local/lib/softhsm/libsofthsm2.so"];
    let module = module.into_iter().find(|path| Path::new(path).exists()).expect("SoftHSM is installed");
    let temporary = tempfile::tempdir().unwrap();
    let folder = temporary.path();
    std::fs::create_dir(folder.join("tokens")).unwrap();
    let configuration = format!("directories.tokendir = {}", folder.join("tokens").display());
    let files = [
        ("softhsm2.conf", configuration.as_str()),
        ("pin", "12345678"),
        ("new-pin", "654321"),
        ("first", "the first long passphrase"),
        ("second", "the second long passphrase"),
    ];
    write_secrets(folder, &files);
    let run = |program: &str, line: &str, succeeds: bool| {
        let program = Program::new(program).line(line).in_folder(folder);
        let output = program.env("SOFTHSM2_CONF", folder.join("softhsm2.conf")).run_blocking();
        assert_eq!(output.code == 0, succeeds, "{output:?}");
        output.err
    };
    run("softhsm2-util", "--init-token --free --label tamga --so-pin 87654321 --pin 12345678", true);
    let device = format!("--device cosigner=pkcs11:token=tamga;object=cosigner?module-path={module}");
    let keygen = "keygen --node 1 --organisation cec --out keys --passphrase-file first --pin-file pin";
    run(NODE, &format!("{keygen} {device}"), true);
    let key_file = std::fs::read_to_string(folder.join("keys/cosigner.key")).unwrap();
    assert!(key_file.contains("pkcs11:") && !key_file.contains("12345678"), "{key_file}");
    run(NODE, "show-keys keys --passphrase-file first", true);

    // A wrong passphrase fails before the device is asked, so it costs none of the device's tries.
    let error = run(NODE, "show-keys keys --passphrase-file second", false);
    assert!(error.contains("cosigner.key") && error.contains("wrong passphrase"), "{error}");
    run(NODE, "protect-keys keys --passphrase-file first --new-passphrase-file second --pin-file new-pin", false);
    assert_eq!(std::fs::read_to_string(folder.join("keys/cosigner.key")).unwrap(), key_file, "a wrong PIN was stored");

    run(NODE, "protect-keys keys --passphrase-file first --new-passphrase-file second", true);
    run(NODE, "show-keys keys --passphrase-file second", true);
}
