//! The doctor predicts what `run` does with a stopped node, and calls a running one healthy only if it is.

use std::collections::BTreeMap;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use tamga_test_support::files::copy_folder;
use tamga_test_support::files::flip_bit;
use tamga_test_support::files::read_files;

use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use tamga_ledger::ids::Digest;
use tamga_node::config::Config;
use tamga_node::provision::{generate_node, write_config};
use tamga_node::run::{ADDRESSES_FILE, Addresses};
use tamga_platform::disk::OsDisk;
use tamga_platform::entropy::{SeededEntropy, random_bytes};
use tamga_test_support::http::get_blocking as get;
use tamga_test_support::program::Process;
use tamga_test_support::wait::until_blocking;

use crate::support::Cluster;
use crate::{RUN, program, run, stop, wait_until_started};

/// The line that a node logs once the others have shown that its folder is no backup.
const AGREED: &str = "the last-signed state agrees";

/// A published election of three nodes. Node 1 is the patient.
struct Ward {
    others: Vec<Process>,
    cluster: Cluster,
}

impl Ward {
    /// Starts all nodes, and returns the patient's process once its statement of its program is published.
    fn open() -> (Self, Process) {
        let mut ward = Self { others: Vec::new(), cluster: Cluster::new(3) };
        for node in 1..=3 {
            ward.configure(node, |config| config.tuning.executable_sha256 = Some(Digest([1; 32])));
        }
        let start = |node| program(&ward.cluster, RUN).in_folder(ward.cluster.path(node)).spawn();
        ward.others = vec![start(2), start(3)];
        let patient = ward.start();
        ward.wait_for_published(4);
        (ward, patient)
    }

    /// Stops the patient, and keeps two copies of its folder: `backup`, and `intact` with one more entry.
    fn with_stopped_patient() -> Self {
        let (ward, patient) = Self::open();
        stop(patient, Signal::TERM);
        copy_folder(&ward.cluster.path(1), &ward.copy("backup"));
        let patient = ward.start_with_new_entry();
        ward.wait_for_published(5);
        stop(patient, Signal::TERM);
        // From now on the patient calls the others, but they cannot reach it. So `intact` never becomes outdated.
        ward.configure(1, |config| config.listen.peer.set_port(0));
        copy_folder(&ward.cluster.path(1), &ward.copy("intact"));
        ward
    }

    fn configure(&self, node: u32, change: impl FnOnce(&mut Config)) {
        let mut config = self.cluster.config(node);
        change(&mut config);
        write_config(&OsDisk, &self.cluster.path(node).join("node.toml"), &config).unwrap();
    }

    fn data(&self) -> PathBuf {
        self.cluster.path(1).join("data")
    }

    fn copy(&self, name: &str) -> PathBuf {
        self.cluster.folder.path().join(name)
    }

    fn start(&self) -> Process {
        let mut patient = program(&self.cluster, RUN).spawn();
        wait_until_started(&mut patient, &self.data());
        patient
    }

    /// Starts the patient as another program, which it states in the ledger.
    fn start_with_new_entry(&self) -> Process {
        self.configure(1, |config| config.tuning.executable_sha256 = Some(Digest([2; 32])));
        self.start()
    }

    fn wait_for_published(&self, size: u64) {
        let has_published = |node| fetch_status(&self.cluster.path(node).join("data"))["published_size"] == size;
        until_blocking("every node to publish", || (1..=3).all(has_published));
    }

    /// Returns the doctor's exit code, and the text of each check that asks for action.
    fn doctor(&self) -> (i32, BTreeMap<String, String>) {
        let output = run(&self.cluster, "doctor --json");
        let report: Value = serde_json::from_str(&output.out).unwrap_or_default();
        let checks = report["checks"].as_array().into_iter().flatten().filter(|check| check["state"] == "to-do");
        (output.code, checks.map(|check| (check["check"].as_str().unwrap().to_owned(), check.to_string())).collect())
    }

    /// Runs the patient until it exits or the others have accepted it. Returns its exit code, or 0 if it works.
    fn try_run(&self) -> (i32, String) {
        let mut patient = program(&self.cluster, RUN).spawn();
        let mut status = Value::Null;
        until_blocking("the node to exit or to be accepted", || {
            status = fetch_status(&self.data());
            let is_accepted = status["node"] == 1 && status["unborn"].is_null() && patient.err().contains(AGREED);
            patient.has_ended() || is_accepted || status["damaged"].is_object()
        });
        if patient.has_ended() {
            let output = patient.wait();
            return (output.code, output.err);
        }
        patient.kill();
        (i32::from(status["damaged"].is_object()), status.to_string())
    }

    /// Asserts that the doctor changes nothing, and that it and `repair` foresee what `run` then does. Returns the
    /// doctor's findings and the exit code of `run`, and puts the intact folder back.
    fn assert_prediction(&self, case: &str) -> (BTreeMap<String, String>, i32) {
        let before = read_files(&self.cluster.path(1));
        let (doctor_code, findings) = self.doctor();
        assert!(before == read_files(&self.cluster.path(1)), "{case}: the doctor changed a file");
        let repair = run(&self.cluster, "repair --dry-run");
        let (code, log) = self.try_run();
        let story = format!("{case}\ndoctor: {findings:#?}\nrepair: {repair:?}\nrun: {code}: {log}");
        let says_start = findings.get("process").is_some_and(|check| check.contains("start it: "));
        assert_eq!(says_start, code == 0, "{story}");
        assert!(code != 3 || findings.contains_key("identity") && repair.code == 3, "{story}");
        assert!(code == 0 || !repair.out.contains("nothing is damaged"), "{story}");
        assert!(doctor_code == 1 || doctor_code == 2 && code == 2, "{story}");
        copy_folder(&self.copy("intact"), &self.cluster.path(1));
        (findings, code)
    }

    /// Damages the patient's files or settings at random, and says how.
    fn damage(&self, entropy: &SeededEntropy) -> String {
        let pick = |count: usize| u32::from_le_bytes(random_bytes(entropy)) as usize % count;
        let folder = self.cluster.path(1);
        if pick(4) == 0 {
            let (old, new) = SETTINGS[pick(SETTINGS.len())];
            let text = std::fs::read_to_string(folder.join("node.toml")).unwrap();
            std::fs::write(folder.join("node.toml"), text.replacen(old, new, 1)).unwrap();
            return format!("{new:?} is set");
        }
        // Most files are keys or caches, so choose the files of the ledger and the log more often.
        let under = ["data/ledger", "data/raft", "data", "data", "keys"][pick(5)];
        let mut files: Vec<_> = read_files(&folder.join(under)).into_iter().collect();
        if files.is_empty() {
            return String::new();
        }
        let (path, mut bytes) = files.swap_remove(pick(files.len()));
        let at = pick(bytes.iter().rposition(|byte| *byte != 0).unwrap_or(0) + 1);
        let how =
            ["removed", "removed with its folder", "made readable", "cut", "zeroed", "flipped", "flipped"][pick(7)];
        match how {
            "removed" => std::fs::remove_file(&path).unwrap(),
            "removed with its folder" => std::fs::remove_dir_all(path.parent().unwrap()).unwrap(),
            "made readable" => std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o644)).unwrap(),
            _ => {
                match how {
                    "cut" => bytes.truncate(at),
                    "zeroed" => bytes[at..].fill(0),
                    _ => bytes.iter_mut().skip(at).take(1).for_each(|byte| *byte ^= 1),
                }
                std::fs::write(&path, bytes).unwrap();
            }
        }
        format!("{} is {how} (byte {at})", path.display())
    }
}

/// Edits of `node.toml`, some of which are harmless.
const SETTINGS: [(&str, &str); 12] = [
    ("heartbeat_ms = 100", "heartbeat_ms = 0"),
    ("heartbeat_ms = 100", "heartbeat_ms = 400"),
    ("election_ms_max = 800", "election_ms_max = 400"),
    ("election_ms_max = 800", "election_ms_max = 800000"),
    ("raft_segment_bytes = 1048576", "raft_segment_bytes = 64"),
    ("[public]\n", "[public]\ncertificate = 'keys/tls.crt'\nkey = 'keys/tsl.key'\n"),
    ("[public]\n", "[public]\ncertificate = 'keys/tls.crt'\nkey = '../node-2/keys/tls.key'\n"),
    ("[public]\n", "[witnesses]\npolicy = 'absent.txt'\n[public]\n"),
    ("filter = \"info", "filter = \"a=loud"),
    ("node = 1", "node = 1\ncluster_epoch = 7"),
    ("node-1/keys", "node-2/keys"),
    ("node-1/data", "node-1/elsewhere"),
];

/// Returns the status of the node in `data`, or null unless it is serving.
fn fetch_status(data: &Path) -> Value {
    let fetch = || {
        let addresses: Addresses = serde_json::from_slice(&std::fs::read(data.join(ADDRESSES_FILE)).ok()?).ok()?;
        let answer = tamga_test_support::wait::block_on(tamga_test_support::http::get(addresses.admin, "/status"));
        serde_json::from_slice(&answer.ok()?.body).ok()
    };
    fetch().unwrap_or_default()
}

fn assert_predictions(seeds: std::ops::Range<u64>) {
    let ward = Ward::with_stopped_patient();
    let outcomes = seeds.map(|seed| {
        let entropy = SeededEntropy::new(seed);
        let damage: Vec<String> = (0..=seed % 2).map(|_| ward.damage(&entropy)).collect();
        ward.assert_prediction(&format!("seed {seed}: {damage:?}")).1
    });
    assert_eq!(outcomes.collect::<std::collections::BTreeSet<_>>(), [0, 1, 2, 3].into(), "an outcome never occurred");
}

#[test]
fn doctor_predicts_what_run_does_after_random_damage() {
    assert_predictions(0..30);
}

#[test]
#[ignore = ".ci/release stories: slow"]
fn doctor_predicts_what_run_does_for_many_more_seeds() {
    assert_predictions(30..250);
}

#[test]
fn doctor_tells_a_damaged_a_restored_and_a_wiped_node_apart() {
    let ward = Ward::with_stopped_patient();
    assert_eq!(ward.assert_prediction("intact").1, 0);
    flip_bit(&ward.data().join("ledger/entries/00000000.seg"), 300);
    assert!(ward.assert_prediction("damaged").0["ledger"].contains("tamga-node repair"));
    std::fs::write(ward.data().join("damaged"), "{}").unwrap();
    assert!(ward.assert_prediction("marked as damaged").0["ledger"].contains("tamga-node repair"));
    copy_folder(&ward.copy("backup/data"), &ward.data());
    assert!(ward.assert_prediction("restored").0["identity"].contains("an older copy"));
    std::fs::remove_dir_all(ward.data()).unwrap();
    assert!(ward.assert_prediction("wiped").0["identity"].contains("its disk was lost"));
    let taken = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    ward.configure(1, |config| config.listen.public = taken.local_addr().unwrap());
    assert!(ward.assert_prediction("port taken").0["start"].contains("listen.public"));
}

#[test]
fn doctor_of_a_new_node_leaves_no_trace_on_the_others() {
    let cluster = Cluster::new(3);
    let mut second = program(&cluster, RUN).in_folder(cluster.path(2)).spawn();
    wait_until_started(&mut second, &cluster.path(2).join("data"));
    let before = std::fs::read(cluster.path(2).join("data/birth")).unwrap();
    assert!(run(&cluster, "doctor").ended_with(1).out.contains("start it: "));
    assert_eq!(std::fs::read(cluster.path(2).join("data/birth")).unwrap(), before);
    assert!(!cluster.path(1).join("data").exists());
}

#[test]
fn doctor_reports_a_frozen_node() {
    let cluster = Cluster::new(1);
    let mut node = program(&cluster, RUN).spawn();
    wait_until_started(&mut node, &cluster.path(1).join("data"));
    kill_process(Pid::from_raw(node.id().unwrap().cast_signed()).unwrap(), Signal::STOP).unwrap();
    let report = run(&cluster, "doctor").ended_with(1).out;
    node.kill();
    assert!(report.contains("frozen") && !report.contains("start it: "), "{report}");
}

#[test]
fn node_with_an_unlisted_key_is_not_signing_and_stuck_publication_fails_the_doctor() {
    let (ward, patient) = Ward::open();
    until_blocking("a healthy node", || ward.doctor().0 == 0);
    stop(patient, Signal::TERM);
    generate_node(&SeededEntropy::new(7), 1, "other").unwrap().write(&OsDisk, &ward.copy("other")).unwrap();
    std::fs::copy(ward.copy("other/cosigner.key"), ward.cluster.path(1).join("keys/cosigner.key")).unwrap();
    let mut patient = ward.start_with_new_entry();
    until_blocking("stuck publication", || fetch_status(&ward.data())["publication"]["progress"] == "stuck");
    let (code, findings) = ward.doctor();
    assert!(code == 1 && findings["publication"].contains("entry 4 of 5"), "{findings:#?}");
    assert!(findings["cosigners"].contains("does not list"), "{findings:#?}");
    let admin = wait_until_started(&mut patient, &ward.data()).admin;
    assert!(get(admin, "/metrics").text().contains("\ntamga_not_cosigning 1\n"));
}
