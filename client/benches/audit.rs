//! Measures the cost of an audit against the cost of only verifying its signatures.
//!
//! ```text
//! cargo bench --package tamga-client --bench audit [-- ENTRIES [VOTERS memory]]
//! ```
//!
//! VOTERS are added to the small test election's roll. With `memory`, nothing is timed, so that a long ledger is
//! audited only once.
//!
//! # Method
//! A ledger of ENTRIES reports (default 100,000), each signed by two members of a station, is built once and saved with
//! the code of `tamga download`. The measurements below run in this order, three times over, so that other load on the
//! machine affects them all alike. The median of the three is printed, with the machine's load before and after.
//!
//! - *raw*: strict verification of the same signatures on all cores, with the keys decompressed in advance.
//! - *raw, keys too*: the same, but each key is decompressed every time.
//! - *audit*: `tamga_verify::verify::audit` of the copy on disk. It covers reading, parsing, signatures, every verdict,
//!   both trees and all tiles.
//! - *distant*: the same audit, run once, but each file arrives 40 ms after it is requested. Bandwidth is unlimited.
//! - *memory*: the peak resident size of `tamga audit` on the copy, read from `/proc` while it runs. Run with two sizes
//!   to see what grows with the ledger: the state takes 9 to 10¼ bytes per entry and 20 per voter.
//! - *proofs*: inclusion in both trees at 8,388,608 leaves, with 23 hashes each plus the leaf hash, on one core.
//! - *start*: `tamga --version` from spawn to exit, as the median of 50 runs.
//! - *size*: the program as built for this run, and stripped if `strip` is installed.

#![allow(clippy::unwrap_used, missing_docs, reason = "a measurement")]

use tamga_test_client::mirror;

use mirror::StoreSource;
use rayon::prelude::*;
use std::hint::black_box;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tamga_author::author::phase;
use tamga_ledger::entry::{Entry, Payload};
use tamga_ledger::ids::{PublicKey, RecordId, Signature};
use tamga_ledger::kinds::Phase;
use tamga_ledger::sign::{self, Domain, VerificationKey};
use tamga_ledger::submission::KeySource;
use tamga_ledger::tree::{
    Blake3Tree, Hash, InclusionProof, LeafHashes, LeafIndex, Roots, Sha256Tree, TreeHash, TreeHead, TreeSize,
    TwinInclusionProof,
};
use tamga_platform::disk::OsDisk;
use tamga_test_client::{ORGANISATIONS, World};
use tamga_verify::source::{DirectorySource, FetchOutcome, Resource, Source, SourceError, download};
use tamga_verify::verify::{VerifiedSource, audit};

const ROUNDS: usize = 3;
const ROUND_TRIP: Duration = Duration::from_millis(40);

fn main() {
    let mut numbers = std::env::args().skip(1).filter_map(|argument| argument.parse::<usize>().ok());
    let entries = numbers.next().unwrap_or(100_000);
    println!("load before: {}", load_average());
    let mut world = World::with_voters(numbers.next().unwrap_or(0));
    world.seal_roll();
    world.open_all();
    for number in 0..entries {
        let report = world.report((number % 3 + 1) as u32, &phase(Phase::Balance));
        world.time_ms -= 99;
        world.submit(report);
    }
    let folder = tempfile::tempdir().unwrap();
    let source = StoreSource::new(&world, world.checkpoint(&ORGANISATIONS));
    download(&source, &world.trust, &OsDisk, folder.path(), |_, _| {}).unwrap();
    let tamga = Path::new(env!("CARGO_BIN_EXE_tamga"));
    if std::env::args().any(|argument| argument == "memory") {
        drop(source);
        println!(
            "memory:         {} KiB at most, {} entries",
            peak_memory_kib(tamga, folder.path(), &world),
            world.leaves.len()
        );
        return;
    }
    let signatures = signatures(&world);
    println!("{} entries, {} signatures, {} cores", world.leaves.len(), signatures.len(), rayon::current_num_threads());
    let copy = DirectorySource::new(Arc::new(OsDisk), folder.path());
    let mut raw = Vec::new();
    let mut keys = Vec::new();
    let mut whole = Vec::new();
    for _ in 0..ROUNDS {
        raw.push(measure(|| {
            assert!(signatures.par_iter().all(|one| one.point.verify(Domain::Record, &one.record, &one.signature)))
        }));
        keys.push(measure(|| {
            assert!(signatures.par_iter().all(|one| sign::verify(
                &one.key,
                Domain::Record,
                &one.record,
                &one.signature
            )))
        }));
        whole.push(time_audit(&copy, &world));
    }
    let distant = time_audit(&DistantSource(copy), &world);
    println!("distant:        {distant:.1?}, against {:.1?} from disk", median(&mut whole));
    let rate = |times: &mut Vec<Duration>| signatures.len() as f64 / median(times).as_secs_f64();
    let raw = rate(&mut raw);
    let keys = rate(&mut keys);
    let whole = rate(&mut whole);
    println!("raw:            {raw:>9.0} signatures/s");
    println!("raw, keys too:  {keys:>9.0} signatures/s");
    println!(
        "audit:          {whole:>9.0} signatures/s = {:.1} % of raw, {:.1} % of raw with keys",
        100.0 * whole / raw,
        100.0 * whole / keys
    );
    println!(
        "memory:         {} KiB at most, {} entries",
        peak_memory_kib(tamga, folder.path(), &world),
        world.leaves.len()
    );
    println!("proof:          {:.2} us, both trees, 8,388,608 leaves", proof_microseconds());
    println!("start:          {:.1} ms", start_time(tamga).as_secs_f64() * 1e3);
    print_size(tamga, folder.path());
    println!("load after: {}", load_average());
}

fn time_audit(source: &dyn Source, world: &World) -> Duration {
    measure(|| {
        let opened = VerifiedSource::open(source, world.scribe.election()).unwrap();
        assert!(audit(&opened, |_, _| {}).unwrap().report.ok);
    })
}

/// A local copy with the latency of a distant server.
struct DistantSource(DirectorySource);

impl Source for DistantSource {
    fn fetch(&self, resource: &Resource) -> Result<FetchOutcome, SourceError> {
        std::thread::sleep(ROUND_TRIP);
        self.0.fetch(resource)
    }

    fn find(&self, record: &RecordId) -> Result<Option<LeafIndex>, SourceError> {
        self.0.find(record)
    }

    fn name(&self) -> &str {
        self.0.name()
    }
}

struct SignedMessage {
    key: PublicKey,
    point: VerificationKey,
    record: Vec<u8>,
    signature: Signature,
}

/// Returns every signature of every record, with its key.
fn signatures(world: &World) -> Vec<SignedMessage> {
    let mut all = Vec::new();
    for bytes in world.leaves.iter().map(|leaf| &leaf.entry) {
        let Payload::Full(signed) = Entry::from_bytes(bytes).unwrap().payload else { continue };
        let record = signed.parse().unwrap();
        for (id, signature) in record.signers.iter().zip(&signed.signatures) {
            let Some(key) = world.state.key(id).map(|entry| entry.key) else { continue };
            let point = world.state.find(id).unwrap();
            all.push(SignedMessage { key, point, record: signed.record.clone(), signature: *signature });
        }
    }
    all
}

fn measure(work: impl FnOnce()) -> Duration {
    let started = Instant::now();
    work();
    started.elapsed()
}

fn median(times: &mut [Duration]) -> Duration {
    times.sort();
    times[times.len() / 2]
}

fn load_average() -> String {
    std::fs::read_to_string("/proc/loadavg").map_or_else(|_| "unknown".to_owned(), |load| load.trim().to_owned())
}

/// Returns the peak resident size of `tamga audit`, in KiB.
fn peak_memory_kib(tamga: &Path, folder: &Path, world: &World) -> u64 {
    let mut child = Command::new(tamga)
        .args(["--json", "audit", &folder.display().to_string(), "--genesis", &world.scribe.election().to_string()])
        .stdout(Stdio::null())
        .spawn()
        .unwrap();
    let mut highest = 0;
    loop {
        // The kernel's figure is only available while the process is running.
        let status = std::fs::read_to_string(format!("/proc/{}/status", child.id())).unwrap_or_default();
        let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:"));
        let now = line.and_then(|line| line.trim().trim_end_matches(" kB").parse().ok()).unwrap_or(0);
        highest = highest.max(now);
        if let Some(status) = child.try_wait().unwrap() {
            assert!(status.success());
            return highest;
        }
        std::thread::sleep(Duration::from_millis(2));
    }
}

/// Returns the microseconds that verifying one inclusion proof takes.
fn proof_microseconds() -> f64 {
    let leaf = LeafIndex::new(5_555_555).unwrap();
    let entry = vec![7; 350];
    let (sha256, sha256_root) = made_up_proof::<Sha256Tree>(leaf, Sha256Tree::leaf(&entry));
    let (blake3, blake3_root) = made_up_proof::<Blake3Tree>(leaf, Blake3Tree::leaf(&entry));
    let proof = TwinInclusionProof { sha256, blake3 };
    let roots = Roots { sha256: sha256_root, blake3: blake3_root };
    let head = TreeHead { size: TreeSize::new(1 << 23).unwrap(), roots };
    assert!(proof.verify(&entry, leaf, &head).is_ok());
    assert!(proof.verify_leaf(LeafHashes::from_entry(&entry), leaf, &head).is_ok());
    const TIMES: u32 = 20_000;
    let mut rounds: Vec<Duration> = (0..ROUNDS)
        .map(|_| measure(|| (0..TIMES).for_each(|_| black_box(&proof).verify(black_box(&entry), leaf, &head).unwrap())))
        .collect();
    median(&mut rounds).as_secs_f64() * 1e6 / f64::from(TIMES)
}

/// Returns a proof with made-up siblings in a full tree of 2²³ leaves, and the root that it leads to.
fn made_up_proof<H: TreeHash>(leaf: LeafIndex, hash: Hash) -> (InclusionProof<H>, Hash) {
    let mut at = leaf.get();
    let mut node = hash;
    let mut hashes = Vec::new();
    for level in 0..23_u8 {
        let neighbour = Hash::new([level; 32]);
        node = if at & 1 == 0 { H::node(&node, &neighbour) } else { H::node(&neighbour, &node) };
        hashes.push(neighbour);
        at >>= 1;
    }
    (InclusionProof::new(hashes).unwrap(), node)
}

fn start_time(tamga: &Path) -> Duration {
    let once =
        || measure(|| assert!(Command::new(tamga).arg("--version").stdout(Stdio::null()).status().unwrap().success()));
    median(&mut (0..50).map(|_| once()).collect::<Vec<_>>())
}

fn print_size(tamga: &Path, folder: &Path) {
    let stripped = folder.join("tamga-stripped");
    let strip = Command::new("strip").arg("-o").arg(&stripped).arg(tamga).status();
    let bytes = |path: &Path| std::fs::metadata(path).map_or(0, |file| file.len());
    let stripped = match strip {
        Ok(status) if status.success() => format!("{} bytes stripped", bytes(&stripped)),
        _ => "not stripped: there is no strip here".to_owned(),
    };
    println!("size:           {} bytes, {stripped}", bytes(tamga));
}
