//! The rate, latency and memory of `tamga registry serve`: `cargo bench --package tamga-client --bench registry`.
//!
//! | variable | default | |
//! |---|---|---|
//! | `TAMGA_BENCH_VOTERS` | 100,000 | voters on the roll; the national roll has 4,300,000 |
//! | `TAMGA_BENCH_DEVICES` | 2,619 | devices, each with its own key in the ledger |
//! | `TAMGA_BENCH_SECONDS` | 15 | the length of each of the two runs |
//!
//! # Method
//! A real election is founded, with the whole roll and all device keys in its ledger. The roll is imported and the
//! service is started with the commands of docs/guides/registry.md, as a separate process with encrypted keys. It reads
//! the ledger from a local copy, and keeps polling it. Only its rate limit is raised.
//!
//! The load comes from the stations' own client, over loopback. Every request has a new TCP connection, a full TLS 1.3
//! handshake and a signature. Devices take turns, and voters are spread over the whole roll. An answer counts only if
//! it has the voter's station; one in 64 is also checked for the tag and the registry's signature. A wrong or missing
//! answer ends the benchmark. The load generator shares the machine's cores with the service.
//!
//! - *paced*: 1,000 requests a second. Latency is measured from when a request was due, so a backlog counts.
//! - *saturated*: 64 clients, each asking again as soon as it has an answer.
//! - *service CPU*: the processor time that the service alone used in a run, divided by its attestations.
//! - *start*: from spawning the service until it listens, including the comparison of its roll with the ledger.
//! - *peak memory*: the service's highest resident size (`VmHWM`) from its start to the end of both runs.

#![allow(clippy::unwrap_used, missing_docs, reason = "a measurement")]

#[path = "../tests/registry_service/installation.rs"]
mod installation;

use installation::Installation;
use std::fmt::Write as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tamga_author::author::Grant;
use tamga_author::registry::{CommissionKey, RegistryKey, TagKeys};
use tamga_ledger::ids::PublicKey;
use tamga_ledger::kinds::IdentificationMethod;
use tamga_ledger::kinds::{Attestation, AttestedVoter, HolderClass};
use tamga_ledger::record::Scope;
use tamga_ledger::sign::{self, Domain, public_key};
use tamga_registry::RegistryClient;
use tamga_station::{AttestationRequest, Attestor as _};
use tamga_test_client::{key, station_code, unit};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until};

const CLIENTS: usize = 64;
const PACED_INTERVAL: Duration = Duration::from_millis(1);
/// The stations among which the voters are spread.
const STATIONS: [u32; 3] = [1, 2, 4];

struct Load {
    devices: Vec<(RegistryClient, AttestationRequest)>,
    voters: u64,
    tags: TagKeys,
    registry_key: PublicKey,
    duration: Duration,
    service_pid: u32,
}

fn main() {
    let voters = setting("TAMGA_BENCH_VOTERS", 100_000);
    let names: Vec<String> =
        (0..setting("TAMGA_BENCH_DEVICES", 2_619)).map(|device| format!("bench {device}")).collect();
    println!("preparing {voters} voters and {} devices", names.len());
    let started = Instant::now();
    let installation = install(voters, &names);
    println!("prepared in {:.0} s", started.elapsed().as_secs_f64());
    println!("load before: {}", std::fs::read_to_string("/proc/loadavg").unwrap_or_default().trim());
    let started = Instant::now();
    let instance = installation.serve("tls", "--requests-per-minute 1000000");
    println!("start        {:.1} s", started.elapsed().as_secs_f64());
    assert_eq!(instance.printed["voters"], voters);
    let device = |name: &String| {
        let query = AttestationRequest {
            unit: unit(1),
            device: public_key(&key(name)).id(),
            method: IdentificationMethod::Fingerprint.code(),
        };
        (installation.client(&instance, Some(name)), query)
    };
    let load = Arc::new(Load {
        devices: names.iter().map(device).collect(),
        voters,
        tags: TagKeys::new(
            *installation.world.scribe.election(),
            RegistryKey::new([3; 32]),
            CommissionKey::new([4; 32]),
        ),
        registry_key: public_key(&key("registry")),
        duration: Duration::from_secs(setting("TAMGA_BENCH_SECONDS", 15)),
        service_pid: instance.id().unwrap(),
    });
    let runtime = tokio::runtime::Runtime::new().unwrap();
    runtime.block_on(measure("paced", &load, Some(PACED_INTERVAL)));
    runtime.block_on(measure("saturated", &load, None));
    let status = std::fs::read_to_string(format!("/proc/{}/status", instance.id().unwrap())).unwrap();
    let peak_kib = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).unwrap();
    println!("peak memory  {} MiB", peak_kib.trim_end_matches("kB").trim().parse::<u64>().unwrap() / 1_024);
}

fn setting(name: &str, default: u64) -> u64 {
    std::env::var(name).map_or(default, |value| value.parse().unwrap())
}

/// Returns the user and system time of a process. Linux reports both in hundredths of a second.
fn cpu_time(pid: u32) -> Duration {
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).unwrap();
    let ticks: u64 = stat.split(' ').skip(13).take(2).map(|field| field.parse::<u64>().unwrap()).sum();
    Duration::from_millis(ticks * 10)
}

fn personal_number(voter: u64) -> String {
    format!("1{:013}", voter + 1)
}

fn home_station(voter: u64) -> u32 {
    STATIONS[voter as usize % STATIONS.len()]
}

fn install(voters: u64, devices: &[String]) -> Installation {
    let mut table = "pin,station\n".to_owned();
    (0..voters)
        .for_each(|voter| writeln!(table, "{},{}", personal_number(voter), station_code(home_station(voter))).unwrap());
    let mut installation = Installation::new(&table);
    let world = &mut installation.world;
    let election = *world.scribe.election();
    let grant = |name: &String| Grant::new(HolderClass::Device, Scope::Unit(unit(1))).possess(&election, &key(name));
    let grants: Vec<_> = devices.iter().map(grant).collect();
    world.register(&grants);
    installation.publish();
    installation
}

/// Sends one request each `interval`, or as many as possible, and prints the rate and the latencies.
async fn measure(name: &str, load: &Arc<Load>, interval: Option<Duration>) {
    let cpu_before = cpu_time(load.service_pid);
    let started = Instant::now();
    let next_request = Arc::new(AtomicU64::new(0));
    let mut clients = JoinSet::new();
    for _ in 0..CLIENTS {
        let load = Arc::clone(load);
        let next_request = Arc::clone(&next_request);
        clients.spawn(async move {
            let mut latencies = Vec::new();
            while started.elapsed() < load.duration {
                let request = next_request.fetch_add(1, Ordering::Relaxed);
                let due = interval.map_or_else(Instant::now, |interval| started + interval * request as u32);
                if interval.is_some() {
                    sleep_until(due).await;
                }
                load.attest(request).await;
                latencies.push(due.elapsed());
            }
            latencies
        });
    }
    let mut latencies = clients.join_all().await.concat();
    let rate = latencies.len() as f64 / started.elapsed().as_secs_f64();
    latencies.sort_unstable();
    let [median, p99, max] =
        [50, 99, 100].map(|rank| latencies[(latencies.len() - 1) * rank / 100].as_secs_f64() * 1e3);
    println!("{name:<12} {rate:.0} attestations/s; latency: median {median:.1} ms, p99 {p99:.1} ms, max {max:.1} ms");
    let cpu_ms = cpu_time(load.service_pid).saturating_sub(cpu_before).as_secs_f64() * 1e3;
    println!("service CPU  {:.2} ms per attestation", cpu_ms / latencies.len() as f64);
}

impl Load {
    async fn attest(&self, request: u64) {
        let (client, query) = &self.devices[request as usize % self.devices.len()];
        // A large prime step visits the roll in a scattered order.
        let voter = request * 2_654_435_761 % self.voters;
        let number = personal_number(voter).parse().unwrap();
        let attested = client.attest(&number, *query).await.unwrap().unwrap();
        assert_eq!(attested.voter.home_station, home_station(voter));
        if request.is_multiple_of(64) {
            let AttestationRequest { unit, device, method } = *query;
            let facts =
                AttestedVoter { unit, device, tag: self.tags.tag(&number), home_station: home_station(voter), method };
            let Attestation { at_ms, nonce, signature, .. } = attested.attestation;
            let message = Attestation::message(self.tags.election(), &facts, at_ms, &nonce);
            assert!(sign::verify(&self.registry_key, Domain::Attestation, &message, &signature));
        }
    }
}
